/*
 * lock_value.c - read who holds the lock.
 *
 * See: include/farshore/core/formats/lock_value.h; tests/fuzz/fuzz_feeds_run.c
 */
#include "farshore/core/formats/lock_value.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"

void lock_value_read(const char *text, size_t length, struct lock_value *out)
{
    static const struct json_field fields[] = {
        {"operator", JSON_AS_TEXT(struct lock_value, operator_)},
        {"host", JSON_AS_TEXT(struct lock_value, host)},
        {"run", JSON_AS_TEXT(struct lock_value, run)},
        {"holding", JSON_AS_TEXT(struct lock_value, holding)},
        {"is_held", JSON_AS_BOOL(struct lock_value, is_held)},
        {"is_regional", JSON_AS_BOOL(struct lock_value, is_regional)},
        {"epoch", JSON_AS_U64(struct lock_value, epoch)},
        {"at", JSON_AS_TIME(struct lock_value, at_ns)},
        {0},
    };
    static const struct json_field mark_fields[] = {
        {"count", JSON_AS_U64(struct lock_mark, count)},
        {"run", JSON_AS_TEXT(struct lock_mark, run)},
        {"operator", JSON_AS_TEXT(struct lock_mark, operator_)},
        {"host", JSON_AS_TEXT(struct lock_mark, host)},
        {0},
    };
    *out = (struct lock_value){0};
    (void)json_decode(json_span(text, length), fields, out);
    (void)json_decode(json_get(json_span(text, length), "alone"), mark_fields, &out->mark);
}

void lock_mark_add(struct lock_mark *mark, const char *run, const char *operator_, const char *host)
{
    if (mark->count == 0 || strcmp(mark->run, run) != 0) {
        mark->count += mark->count < UINT32_MAX ? 1 : 0;
        text_copy(mark->run, sizeof(mark->run), run);
        text_copy(mark->operator_, sizeof(mark->operator_), operator_);
        text_copy(mark->host, sizeof(mark->host), host);
    }
}

/* One run that was resumed on the other side knows what it did. */
static bool are_split(const struct lock_mark *a, const struct lock_mark *b)
{
    return a->count > 0 && b->count > 0 &&
           (a->count > 1 || b->count > 1 || strcmp(a->run, b->run) != 0);
}

static void add_mark(char out[LOCK_SPLIT_BYTES], const char *before, const struct lock_mark *mark,
                     const char *region)
{
    LINE_ADD(out, LOCK_SPLIT_BYTES, before, mark->run, " (", mark->operator_, "@", mark->host,
             mark->count > 1 ? ", and earlier runs" : "", ") in ", region);
}

bool lock_marks_split(const struct lock_mark *marks, const char *const *regions, size_t count,
                      char out[LOCK_SPLIT_BYTES])
{
    out[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        for (size_t k = i + 1; k < count; k++) {
            if (are_split(&marks[i], &marks[k])) {
                add_mark(out, "two runs each held only one lock: ", &marks[i], regions[i]);
                add_mark(out, " and ", &marks[k], regions[k]);
                return true;
            }
        }
    }
    return false;
}

bool lock_run_is_brief(const char *run)
{
    const char *verb = run != NULL ? strchr(run, '-') : NULL;
    return verb != NULL && strncmp(verb + 1, LOCK_BRIEF_VERB "-", sizeof(LOCK_BRIEF_VERB)) == 0;
}
