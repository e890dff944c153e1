/*
 * api_list.c - a list that servers tell in pages, as one.
 *
 * Facts: a page has at most 256 consumers; those whose leader is silent are left out of it, and named as missing.
 * See:   api.h
 */
#include <stdio.h>

#include "farshore/actions/api.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"

#define NAME_BYTES 256

/* Those whose leader was silent: right behind a region's return that may be all of them, and the total 0. */
static uint64_t take_missing(const struct api_reply *reply, bool is_first, struct strbuf *out)
{
    const char *names = NULL;
    size_t length = 0;
    uint64_t count = 0;
    struct json_reader in;
    char name[NAME_BYTES];
    if (!edit_find(reply->body.text, reply->body.length, "missing", &names, &length)) {
        return 0;
    }
    json_begin(&in, names, length);
    for (bool is_in = json_next(&in) == JSON_ARRAY; is_in && json_text_element(&in); count++) {
        (void)json_token_text(&in, name, sizeof(name));
        strbuf_put(out, is_first && count == 0 ? "" : ",");
        strbuf_put(out, "{\"config\":{\"durable_name\":");
        strbuf_put_json(out, name);
        strbuf_put(out, "}}");
    }
    return count;
}

/* Append the rows of a page; how many. */
static uint64_t take_page(const struct api_reply *reply, bool is_first, struct strbuf *out)
{
    const char *row = NULL;
    size_t length = 0;
    uint64_t count = 0;
    struct json_reader in;
    if (!edit_find(reply->body.text, reply->body.length, "consumers", &row, &length)) {
        return 0;
    }
    json_begin(&in, row, length);
    (void)json_next(&in);
    while (json_object_element(&in, &row, &length)) {
        if (!is_first || count > 0) {
            strbuf_put_char(out, ',');
        }
        strbuf_put_bytes(out, row, length);
        count++;
    }
    return count;
}

enum fs_status api_list_consumers(struct api *api, const char *region, const char *stream,
                                  struct strbuf *out, bool *is_named, struct err *err)
{
    char subject[NATS_SUBJECT_BYTES];
    char body[48];
    uint64_t count = 0, all = 1;
    enum fs_status status = ST_OK;
    if (is_named != NULL) {
        *is_named = false;
    }
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.LIST.%s", stream);
    strbuf_put_char(out, '[');
    while (status == ST_OK && count < all) {
        struct api_reply reply = {0};
        const struct api_request request = {.region = region, .subject = subject, .body = body};
        (void)snprintf(body, sizeof(body), "{\"offset\":%llu}", (unsigned long long)count);
        status = api_read(api, &request, &reply, err);
        if (status == ST_OK && reply.outcome != OUTCOME_OK) {
            status =
                err_set(err, ST_TIMEOUT, "the consumers of %.200s: %.200s", stream, reply.text);
        } else if (status == ST_OK) {
            uint64_t more = take_page(&reply, count == 0, out);
            all = json_member_u64(reply.body.text, reply.body.length, "total");
            count += more;
            uint64_t named = take_missing(&reply, count == 0, out);
            all = named > 0 && more == 0 ? 0 : all; /* they may be counted in it */
            if (is_named != NULL) {
                *is_named = *is_named || named > 0;
            }
            if ((more == 0 && count < all) || (named > 0 && is_named == NULL)) {
                status = err_set(err, ST_TIMEOUT, "not all consumers of %.200s were told", stream);
            }
        }
        api_reply_end(&reply);
    }
    strbuf_put_char(out, ']');
    return status == ST_OK && out->has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : status;
}
