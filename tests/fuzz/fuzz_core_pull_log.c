/*
 * fuzz_core_pull_log.c - any bytes as a pull request, a stored shard and a consumer's info.
 *
 * Rules: whatever is accepted has an inbox without wildcards, and is stored as valid JSON.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/plan/pull_log.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_stored(const struct pull *pull)
{
    struct pull_shard *shard = calloc(1, sizeof(*shard));
    struct strbuf value;
    FS_ASSERT(shard != NULL);
    FS_ASSERT(strncmp(pull->inbox, "_INBOX", 6) == 0 && strpbrk(pull->inbox, "*> \r\n") == NULL);
    strbuf_init(&value, alloc_heap());
    FS_ASSERT(pull_shard_add(shard, pull));
    pull_shard_put(shard, (const char *const[]){""}, 1, &value);
    FS_ASSERT(json_is_valid(json_span_buf(&value)));
    strbuf_destroy(&value);
    free(shard);
}

/* The request's first line is its subject, and its second line its reply subject. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span all = json_span((const char *)data, size);
    struct pull pull = {0};
    struct pull_shard *shard = calloc(1, sizeof(*shard));
    FS_ASSERT(shard != NULL);
    pull_shard_read(all, "A", "S", shard);
    for (size_t i = 0; i < shard->count; i++) {
        pull = shard->rows[i];
        check_stored(&pull);
    }
    free(shard);
    FS_ASSERT(pull_doubt_ns(&pull, all) <= 1000000000);
    struct strbuf repeated;
    strbuf_init(&repeated, alloc_heap());
    pull_put_expired(&pull, all, &repeated);
    strbuf_destroy(&repeated);
    char *subject = strndup(size > 0 ? (const char *)data : "", size);
    FS_ASSERT(subject != NULL);
    char *reply = strchr(subject, '\n');
    char *body = reply != NULL ? strchr(reply + 1, '\n') : NULL;
    if (body != NULL) {
        *reply = *body = '\0';
        if (pull_parse(subject, reply + 1, json_span_text(body + 1), &pull)) {
            check_stored(&pull);
        }
    }
    free(subject);
    return 0;
}
