/*
 * closed_mirror.c - set a promoted mirror's max_consumers to 1, and restore it from its metadata.
 *
 * See:   include/farshore/core/formats/closed_mirror.h; tests/unit/core/formats/test_closed_mirror.c
 */
#include "farshore/core/formats/closed_mirror.h"

#include "farshore/base/number.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"

#define NOTE_KEY "farshore.max_consumers" /* a number in a string */

static struct json_span find_note(struct json_span config)
{
    return json_member(json_get(config, "metadata"), NOTE_KEY);
}

bool mirror_is_closed(struct json_span config)
{
    return find_note(config).length > 0;
}

/* A limit that someone has changed since the closing stays. */
int64_t closed_read_limit(struct json_span config)
{
    char text[NUMBER_TEXT_BYTES];
    int64_t limit = stream_limit_read(config, "max_consumers");
    bool is_noted = limit == 1 && json_get_text(find_note(config), "", text, sizeof(text));
    return is_noted ? stream_limit_read(json_span_text(text), "") : limit;
}

enum fs_status closed_put(struct json_span config, struct strbuf *out, struct err *err)
{
    char number[NUMBER_TEXT_BYTES];
    number_print_i64(number, closed_read_limit(config));
    return edit_with_note(config.text, config.length, &(struct edit){"max_consumers", "1"},
                          NOTE_KEY, number, out, err);
}

enum fs_status closed_undo(struct json_span config, struct strbuf *out, struct err *err)
{
    char number[NUMBER_TEXT_BYTES];
    int64_t limit = closed_read_limit(config);
    if (!mirror_is_closed(config)) {
        return edit_object(config.text, config.length, NULL, 0, out, err);
    }
    number_print_i64(number, limit > 0 ? limit : -1);
    return edit_with_note(config.text, config.length, &(struct edit){"max_consumers", number},
                          NOTE_KEY, NULL, out, err);
}
