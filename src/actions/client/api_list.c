/*
 * api_list.c - all consumers of a stream, each once, from lists that servers send in pages.
 *
 * A page of CONSUMER.LIST covers 256 consumers. Those that do not respond are named as missing; those whose
 * servers are offline are both listed and named. nats-server 2.10 sorts by a member that a config need not
 * have, so its pages may overlap, and 2.9 reports the page's size as the total. CONSUMER.NAMES has neither
 * fault, so it says what a list of several pages must contain. Once the total is known, several pages are
 * requested together.
 *
 * See: api.h; tests/unit/actions/client/test_api_list.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/api.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"

#define NAME_BYTES 1024 /* 255 bytes, each perhaps shown as \xNN */
#define PAGE 256
#define NAMES_PAGE 1024
#define PAGES_AHEAD 4 /* about 1 MB, which fits any max_pending */
#define CONSUMERS_MOST 1000000

/* Pages that were requested together. */
struct pages {
    const char *prefix;   /* JS_CONSUMER_LIST or JS_CONSUMER_NAMES */
    uint64_t first, size; /* the first one's offset, and the consumers on each */
    size_t count;
    struct api_reply replies[PAGES_AHEAD];
    struct err errs[PAGES_AHEAD];
};

struct listing {
    uint64_t total; /* as last reported */
    struct pages pages;
    struct api *api;
    const char *region, *stream;
    struct json_out out;
    char **names; /* that were appended, sorted */
    size_t count;
    bool has_missing, has_failed;
    bool is_silent; /* a CONSUMER.INFO had no response: no more are sent */
    struct err *err;
};

/* at: where the name is, or belongs. */
static bool find_name(const struct listing *listing, const char *name, size_t *at)
{
    size_t low = 0, high = listing->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        bool is_before = strcmp(listing->names[middle], name) < 0;
        low = is_before ? middle + 1 : low;
        high = is_before ? high : middle;
    }
    *at = low;
    return low < listing->count && strcmp(listing->names[low], name) == 0;
}

/* False: the name was appended before. */
static bool add_name(struct listing *listing, const char *name)
{
    size_t low = 0;
    if (find_name(listing, name, &low)) {
        return false;
    }
    char *copy = strdup(name);
    char **names = (char **)realloc((void *)listing->names, (listing->count + 1) * sizeof(*names));
    listing->names = names != NULL ? names : listing->names;
    if (copy == NULL || names == NULL) {
        free(copy);
        listing->has_failed = true;
        return false;
    }
    memmove((void *)(names + low + 1), (void *)(names + low),
            (listing->count++ - low) * sizeof(*names));
    names[low] = copy;
    return true;
}

/* An offline consumer's row has its name only in its config; an ephemeral one's may have none. */
static void put_row(struct listing *listing, struct json_span row)
{
    char name[NAME_BYTES] = "";
    if (!json_get_text(row, "name", name, sizeof(name)) || name[0] == '\0') {
        (void)consumer_read_name(json_get(row, "config"), name, sizeof(name));
    }
    if (name[0] == '\0' || add_name(listing, name)) {
        json_raw_span(&listing->out, NULL, row);
    }
}

static void put_missing(struct listing *listing, const char *name)
{
    if (text_equal(name, CLOSED_PLACEHOLDER)) { /* it has one replica, and nothing needs it */
        (void)add_name(listing, name);
        return;
    }
    listing->has_missing = true;
    if (add_name(listing, name)) {
        JSON_ADD(&listing->out,
                 JSON_NESTED(NULL, JSON_NESTED("config", JSON_TEXT("durable_name", name))));
    }
}

static void request_page(void *context, size_t index)
{
    struct listing *listing = context;
    struct pages *pages = &listing->pages;
    const struct api_request request = {
        .region = listing->region,
        .subject = JS_SUBJECT(pages->prefix, listing->stream),
        .body = JSON_BODY(JSON_UINT("offset", pages->first + index * pages->size))};
    pages->errs[index].status =
        api_read(listing->api, &request, &pages->replies[index], &pages->errs[index]);
}

static void drop_pages(struct pages *pages)
{
    while (pages->count > 0) {
        api_reply_end(&pages->replies[--pages->count]);
    }
}

/* Take the page at this offset. If it has not been requested, request those after it too. */
static enum fs_status query_page(struct listing *listing, const char *prefix, uint64_t size,
                                 uint64_t offset, struct api_reply *reply)
{
    struct pages *pages = &listing->pages;
    uint64_t index = (offset - pages->first) / size;
    if (pages->size != size || index >= pages->count || pages->first + index * size != offset) {
        uint64_t left = listing->total > offset ? (listing->total - offset - 1) / size + 1 : 1;
        drop_pages(pages);
        pages->prefix = prefix;
        pages->first = offset;
        pages->size = size;
        pages->count = left < PAGES_AHEAD ? (size_t)left : PAGES_AHEAD;
        api_together(listing->api, pages->count, request_page, listing);
        index = 0;
    }
    enum fs_status status = pages->errs[index].status;
    *reply = pages->replies[index];
    pages->replies[index] = (struct api_reply){0};
    if (status != ST_OK) {
        return err_set(listing->err, status, "%s", pages->errs[index].text);
    }
    return reply->outcome != OUTCOME_OK
               ? err_set(listing->err, ST_TIMEOUT, "cannot list the consumers of %.200s: %.200s",
                         listing->stream, reply->text)
               : ST_OK;
}

/* has_more: whether a page may follow this one. */
static enum fs_status take_page(struct listing *listing, uint64_t offset, bool *has_more)
{
    API_REPLY(reply);
    enum fs_status status = query_page(listing, JS_CONSUMER_LIST, PAGE, offset, &reply);
    struct json_span page = json_span_buf(&reply.body);
    uint64_t count = 0;
    for (struct json_list rows = json_list(page, "consumers"); json_list_object(&rows); count++) {
        put_row(listing, rows.item);
    }
    for (struct json_list names = json_list(page, "missing"); json_list_string(&names); count++) {
        char name[NAME_BYTES];
        (void)json_get_text(names.item, "", name, sizeof(name));
        put_missing(listing, name);
    }
    listing->total = json_u64(page, "total");
    *has_more = count >= PAGE || listing->total > offset + count;
    *has_more = *has_more && (count > 0 || offset == 0);
    return status;
}

/* Query a consumer that no page listed. "Not found" is not trusted: a server that lost a consumer's
 * state replies that, too. */
static void query_unlisted_consumer(struct listing *listing, const char *name)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = listing->region, .subject = JS_SUBJECT(JS_CONSUMER_INFO, listing->stream, name)};
    if (!listing->is_silent && api_read(listing->api, &request, &reply, NULL) == ST_OK &&
        reply.outcome == OUTCOME_OK) {
        put_row(listing, json_span_buf(&reply.body));
    } else {
        listing->is_silent = listing->is_silent || reply.code != JS_ERR_NO_CONSUMER;
        put_missing(listing, name);
    }
}

static enum fs_status take_unlisted(struct listing *listing)
{
    for (uint64_t offset = 0, total = 1; offset < total;) {
        API_REPLY(reply);
        uint64_t before = offset;
        TRY(query_page(listing, JS_CONSUMER_NAMES, NAMES_PAGE, offset, &reply));
        struct json_span page = json_span_buf(&reply.body);
        total = json_u64(page, "total");
        for (struct json_list names = json_list(page, "consumers"); json_list_string(&names);
             offset++) {
            char name[NAME_BYTES];
            (void)json_get_text(names.item, "", name, sizeof(name));
            size_t at = 0;
            if (!find_name(listing, name, &at)) {
                query_unlisted_consumer(listing, name);
            }
        }
        if (total > CONSUMERS_MOST || (offset == before && offset < total)) {
            return err_set(listing->err, ST_TIMEOUT, "the consumer list of %.200s is incomplete",
                           listing->stream);
        }
    }
    return ST_OK;
}

enum fs_status api_list_consumers(struct api *api, const char *region, const char *stream,
                                  struct strbuf *out, bool *is_named, struct err *err)
{
    struct listing listing = {
        .api = api, .region = region, .stream = stream, .out = json_out(out), .err = err};
    enum fs_status status = ST_OK;
    bool has_more = true;
    uint64_t offset = 0;
    json_open(&listing.out, NULL, '[');
    for (; status == ST_OK && has_more && offset < CONSUMERS_MOST; offset += PAGE) {
        status = take_page(&listing, offset, &has_more);
    }
    if (status == ST_OK && offset > PAGE) {
        status = take_unlisted(&listing);
    }
    json_close(&listing.out, ']');
    drop_pages(&listing.pages);
    for (size_t i = 0; i < listing.count; i++) {
        free(listing.names[i]);
    }
    free((void *)listing.names);
    if (is_named != NULL) {
        *is_named = listing.has_missing;
    } else if (status == ST_OK && listing.has_missing) {
        return err_set(err, ST_TIMEOUT, "some consumers of %.200s do not respond", stream);
    }
    TRY(status);
    return (out->has_failed || listing.has_failed) ? err_no_memory(err) : ST_OK;
}
