/*
 * lifted_limits.c - lift a stream config's limits, and restore them from the note in its description.
 *
 * See:   include/farshore/core/formats/lifted_limits.h; tests/unit/core/formats/test_lifted_limits.c
 */
#include "farshore/core/formats/lifted_limits.h"

#include <string.h>

#include "farshore/base/number.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/wide.h"

#define NOTE "\"farshore lifted the limits:"
#define DESCRIPTION_BYTES 4096 /* the servers' limit */

static const struct {
    const char *name;
    const char *lifted; /* JSON; NULL removes the member */
    const char *set;    /* JSON of a flag; NULL for a number */
} members[LIFTED_LIMITS] = {
    [LIFTED_MSGS] = {"max_msgs", "-1", NULL},
    [LIFTED_BYTES] = {"max_bytes", "-1", NULL},
    [LIFTED_AGE] = {"max_age", "0", NULL},
    [LIFTED_PER_SUBJECT] = {"max_msgs_per_subject", "-1", NULL},
    [LIFTED_DISCARD_PER_SUBJECT] = {"discard_new_per_subject", NULL, "true"},
    [LIFTED_INTEREST] = {"retention", "\"limits\"", "\"interest\""},
};

const char *lifted_name(enum lifted_limit limit)
{
    return members[limit].name;
}

static bool is_text(const char *text, size_t length, const char *other)
{
    return length == strlen(other) && memcmp(text, other, length) == 0;
}

/* 0 if the config does not have the limit. */
static uint64_t read_limit(struct json_span config, enum lifted_limit limit)
{
    struct json_span value = json_get(config, members[limit].name);
    if (members[limit].set == NULL) {
        return json_u64(value, "");
    }
    return is_text(value.text, value.length, members[limit].set) ? 1 : 0;
}

/* Take one "name=number" of the note. A name of a later release is ignored. */
static bool read_pair(const char *text, size_t length, struct lifted *out)
{
    const char *sign = memchr(text, '=', length);
    uint64_t number = 0;
    size_t name_length = sign != NULL ? (size_t)(sign - text) : 0;
    if (sign == NULL || !number_parse_u64(sign + 1, length - name_length - 1, &number)) {
        return false;
    }
    out->at_ns = is_text(text, name_length, "at") ? wide_signed(number) : out->at_ns;
    for (enum lifted_limit i = 0; i < LIFTED_LIMITS; i++) {
        out->limits[i] = is_text(text, name_length, members[i].name) ? number : out->limits[i];
    }
    return true;
}

/* *own receives the owner's description, without its opening quote. */
static bool read_note(struct json_span config, struct lifted *out, struct json_span *own)
{
    struct json_span text = json_get(config, "description");
    *out = (struct lifted){0};
    if (text.length <= strlen(NOTE) || memcmp(text.text, NOTE, strlen(NOTE)) != 0) {
        return false;
    }
    const char *end = memchr(text.text, ';', text.length);
    if (end == NULL || end[1] != ' ') { /* at least the closing quote follows */
        return false;
    }
    for (const char *at = text.text + strlen(NOTE); at < end;) {
        const char *next = memchr(at + 1, ' ', (size_t)(end - at - 1));
        next = next != NULL ? next : end;
        if (!read_pair(at + 1, (size_t)(next - at - 1), out)) {
            return false;
        }
        at = next;
    }
    for (enum lifted_limit i = 0; i < LIFTED_LIMITS; i++) {
        out->limits[i] = read_limit(config, i) == 0 ? out->limits[i] : 0;
    }
    *own = json_span(end + 2, (size_t)(text.text + text.length - end - 2));
    return true;
}

bool lifted_read(struct json_span config, struct lifted *out)
{
    struct json_span own;
    return read_note(config, out, &own);
}

/* The servers would refuse a description that is too long with the note, so that one is left out. */
static void put_description(struct json_span config, struct strbuf *note)
{
    struct json_span own = json_get(config, "description");
    strbuf_put(note, "; ");
    if (json_type(own, "") == JSON_STRING && note->length + own.length <= DESCRIPTION_BYTES) {
        strbuf_put_bytes(note, own.text + 1, own.length - 1);
    } else {
        strbuf_put_char(note, '"');
    }
}

enum fs_status lifted_put(struct json_span config, int64_t at_ns, unsigned except,
                          struct strbuf *out, struct err *err)
{
    struct edit edits[LIFTED_LIMITS + 1];
    struct lifted earlier;
    size_t count = 0;
    bool is_lifted = lifted_read(config, &earlier);
    TEXT_BUF_IN(note, out->alloc);
    strbuf_put(&note, NOTE " at=");
    strbuf_put_i64(&note, wide_count(at_ns));
    for (enum lifted_limit i = 0; i < LIFTED_LIMITS && !is_lifted; i++) {
        uint64_t limit = (except & LIFTED_BIT(i)) == 0 ? read_limit(config, i) : 0;
        if (limit > 0) {
            STRBUF_PUT(&note, " ", members[i].name, "=");
            strbuf_put_u64(&note, limit);
            edits[count++] = (struct edit){members[i].name, members[i].lifted};
        }
    }
    put_description(config, &note);
    edits[count] = (struct edit){"description", note.text};
    TRY(strbuf_check(&note, err));
    return edit_object(config.text, config.length, edits, count > 0 ? count + 1 : 0, out, err);
}

struct json_span lifted_restore(struct json_span config, unsigned except, struct strbuf *buffer)
{
    char numbers[LIFTED_LIMITS][NUMBER_TEXT_BYTES];
    struct edit edits[LIFTED_LIMITS + 1];
    struct lifted lifted;
    struct json_span own;
    size_t count = 0;
    if (!read_note(config, &lifted, &own)) {
        return config;
    }
    if ((except & LIFTED_BIT(LIFTED_PER_SUBJECT)) != 0) {
        except |= LIFTED_BIT(LIFTED_DISCARD_PER_SUBJECT);
    }
    for (enum lifted_limit i = 0; i < LIFTED_LIMITS; i++) {
        if (lifted.limits[i] > 0 && (except & LIFTED_BIT(i)) == 0) {
            number_print_u64(numbers[i], lifted.limits[i]);
            edits[count++] = (struct edit){members[i].name,
                                           members[i].set != NULL ? members[i].set : numbers[i]};
        }
    }
    TEXT_BUF_IN(description, buffer->alloc);
    strbuf_put_char(&description, '"');
    strbuf_put_bytes(&description, own.text, own.length);
    edits[count++] = (struct edit){"description", own.length > 1 ? description.text : NULL};
    bool is_edited = !description.has_failed &&
                     edit_object(config.text, config.length, edits, count, buffer, NULL) == ST_OK;
    return is_edited ? json_span_buf(buffer) : config;
}
