/*
 * reduced_mirror.c - lower a mirror's max_bytes, and restore it from the note in its metadata.
 *
 * See:   include/farshore/core/formats/reduced_mirror.h; tests/unit/core/plan/limits/test_plan_space.c
 */
#include "farshore/core/formats/reduced_mirror.h"

#include "farshore/base/number.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define NOTE_KEY "farshore.max_bytes" /* JSON in a string: {"full":N,"reduced":N} */
#define NOTE_BYTES 128

static int64_t read_bytes(struct json_span json, const char *name)
{
    return wide_signed(json_u64(json, name));
}

int64_t reduced_limit(int64_t bytes, int64_t headroom)
{
    return wide_add(wide_add(bytes, bytes / 10), headroom);
}

int64_t reduced_read_full(struct json_span config)
{
    char text[NOTE_BYTES];
    if (!json_get_text(json_member(json_get(config, "metadata"), NOTE_KEY), "", text,
                       sizeof(text))) {
        return 0;
    }
    struct json_span note = json_span_text(text);
    int64_t now = read_bytes(config, "max_bytes"), full = read_bytes(note, "full");
    return now > 0 && now == read_bytes(note, "reduced") && full > now ? full : 0;
}

/* note: its text, or NULL to remove it. */
static enum fs_status put_limit(struct json_span config, int64_t max_bytes, const char *note,
                                struct strbuf *out, struct err *err)
{
    char number[NUMBER_TEXT_BYTES];
    number_print_i64(number, max_bytes);
    const struct edit edit = {"max_bytes", number};
    return edit_with_note(config.text, config.length, max_bytes > 0 ? &edit : NULL, NOTE_KEY, note,
                          out, err);
}

enum fs_status reduced_put(struct json_span config, int64_t max_bytes, struct strbuf *out,
                           struct err *err)
{
    int64_t own = read_bytes(config, "max_bytes");
    if (max_bytes <= 0 || own <= max_bytes) {
        return edit_object(config.text, config.length, NULL, 0, out, err);
    }
    int64_t full = wide_later(own, reduced_read_full(config));
    const char *note = JSON_BODY(JSON_INT("full", full), JSON_INT("reduced", max_bytes));
    return put_limit(config, max_bytes, note, out, err);
}

enum fs_status reduced_restore(struct json_span config, struct strbuf *out, struct err *err)
{
    return put_limit(config, reduced_read_full(config), NULL, out, err);
}
