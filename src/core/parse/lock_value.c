/*
 * lock_value.c - read who holds the lock.
 *
 * See: include/farshore/core/lock_value.h; tests/fuzz/fuzz_feeds_run.c
 */
#include "farshore/core/lock_value.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/json.h"

static void read_member(struct json_reader *in, struct lock_value *out)
{
    char at[DURATION_TEXT_BYTES] = "";
    if (json_key_is(in, "operator")) {
        (void)json_read_text(in, out->operator_, sizeof(out->operator_));
    } else if (json_key_is(in, "host")) {
        (void)json_read_text(in, out->host, sizeof(out->host));
    } else if (json_key_is(in, "run")) {
        (void)json_read_text(in, out->run, sizeof(out->run));
    } else if (json_key_is(in, "holding")) {
        (void)json_read_text(in, out->holding, sizeof(out->holding));
    } else if (json_key_is(in, "is_held")) {
        (void)json_read_bool(in, &out->is_held);
    } else if (json_key_is(in, "epoch")) {
        (void)json_read_u64(in, &out->epoch);
    } else if (json_key_is(in, "at")) {
        if (!json_read_text(in, at, sizeof(at)) ||
            !time_parse_rfc3339(at, strlen(at), &out->at_ns)) {
            out->at_ns = 0;
        }
    } else {
        (void)json_skip(in);
    }
}

void lock_value_read(const char *text, size_t length, struct lock_value *out)
{
    struct json_reader in;
    *out = (struct lock_value){0};
    json_begin(&in, text, length);
    if (length > 0 && json_enter_object(&in)) {
        while (json_key(&in)) {
            read_member(&in, out);
        }
    }
}
