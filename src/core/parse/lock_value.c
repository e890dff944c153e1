/*
 * lock_value.c - read who holds the lock.
 *
 * See: include/farshore/core/lock_value.h; tests/fuzz/fuzz_feeds_run.c
 */
#include "farshore/core/lock_value.h"

#include "farshore/core/json_decode.h"

void lock_value_read(const char *text, size_t length, struct lock_value *out)
{
    static const struct json_field fields[] = {
        {"operator", JSON_AS_TEXT(struct lock_value, operator_)},
        {"host", JSON_AS_TEXT(struct lock_value, host)},
        {"run", JSON_AS_TEXT(struct lock_value, run)},
        {"holding", JSON_AS_TEXT(struct lock_value, holding)},
        {"is_held", JSON_AS_BOOL(struct lock_value, is_held)},
        {"epoch", JSON_AS_U64(struct lock_value, epoch)},
        {"at", JSON_AS_TIME(struct lock_value, at_ns)},
        {0},
    };
    *out = (struct lock_value){0};
    (void)json_decode(json_span(text, length), fields, out);
}
