/*
 * api_list.c - a list that servers tell in pages, as one.
 *
 * Facts: a page has at most 256 consumers; those whose leader is silent are left out of it, and named as missing.
 * See:   api.h
 */
#include <stdio.h>

#include "farshore/actions/api.h"
#include "farshore/core/json_out.h"

#define NAME_BYTES 256

/* Those whose leader was silent: right after a region's return that may be all of them, and the total 0. */
static uint64_t take_missing(struct json_span page, struct json_out *out)
{
    uint64_t count = 0;
    char name[NAME_BYTES];
    for (struct json_list names = json_list(page, "missing"); json_list_string(&names); count++) {
        (void)json_get_text(names.item, "", name, sizeof(name));
        json_open(out, NULL, '{');
        json_open(out, "config", '{');
        json_text(out, "durable_name", name);
        json_close(out, '}');
        json_close(out, '}');
    }
    return count;
}

/* Append the rows of a page; how many. */
static uint64_t take_page(struct json_span page, struct json_out *out)
{
    uint64_t count = 0;
    for (struct json_list rows = json_list(page, "consumers"); json_list_object(&rows); count++) {
        json_raw_span(out, NULL, rows.item);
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
    struct json_out list = json_out(out);
    json_open(&list, NULL, '[');
    while (status == ST_OK && count < all) {
        struct api_reply reply = {0};
        const struct api_request request = {.region = region, .subject = subject, .body = body};
        (void)snprintf(body, sizeof(body), "{\"offset\":%llu}", (unsigned long long)count);
        status = api_read(api, &request, &reply, err);
        if (status == ST_OK && reply.outcome != OUTCOME_OK) {
            status =
                err_set(err, ST_TIMEOUT, "the consumers of %.200s: %.200s", stream, reply.text);
        } else if (status == ST_OK) {
            struct json_span page = json_span_buf(&reply.body);
            uint64_t more = take_page(page, &list);
            all = json_u64(page, "total");
            count += more;
            uint64_t named = take_missing(page, &list);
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
    json_close(&list, ']');
    return status == ST_OK && out->has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : status;
}
