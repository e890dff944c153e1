/*
 * account_scan.c - USER.INFO, STREAM.NAMES, and then STREAM.INFO and CONSUMER.LIST side by side.
 */
#include "farshore/feeds/account_scan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "farshore/net/nats_queue.h"
#include "feeds/decode/decode_account.h"

#define RESPONSE_NS (3 * NS_PER_S)
#define CONSUMERS_NS (5 * NS_PER_S) /* the meta leader waits 4 s for silent consumers */
#define WINDOW 256

/* A stream whose requests are open. */
struct scan_slot {
    bool is_used;
    const char *name;
    struct nats_event *info; /* NULL until it has come */
    struct strbuf consumers; /* the elements of a JSON array */
};

struct scan_ctx {
    const struct account_scan_options *options;
    struct account_scan *out;
    struct nats_queue *queue;
    struct strbuf names; /* each with its NUL */
    bool has_failed;     /* no memory */
    struct scan_slot slots[WINDOW];
};

static bool send_request(struct scan_ctx *ctx, const char *prefix, const char *name, int64_t offset,
                         int64_t timeout_ns, size_t slot)
{
    char subject[2 * JSZ_NAME_BYTES];
    (void)snprintf(subject, sizeof(subject), "%s%s", prefix, name);
    const char *body = JSON_BODY(JSON_INT("offset", offset));
    const struct nats_outgoing message = {.subject = subject, .body = offset > 0 ? body : NULL};
    const struct nats_request_options options = {.timeout_ns = timeout_ns,
                                                 .tag = &slot,
                                                 .tag_bytes = sizeof(slot),
                                                 .send_wait_ns = NS_PER_S};
    return nats_queue_send(ctx->queue, ctx->options->link, &message, &options) == ST_OK;
}

/* One request alone. The caller frees the reply; NULL when there is none. */
static struct nats_event *request(struct scan_ctx *ctx, const char *subject, int64_t offset)
{
    struct nats_event *event = NULL;
    if (!send_request(ctx, subject, "", offset, RESPONSE_NS, 0) ||
        nats_queue_next(ctx->queue, INT64_MAX, &event) != ST_OK) {
        return NULL;
    }
    if (event->kind != NATS_EVENT_REPLY) {
        free(event);
        return NULL;
    }
    return event;
}

static struct json_span body_of(const struct nats_event *reply)
{
    return reply != NULL ? json_span(reply->bytes, reply->length) : json_span_text(NULL);
}

static enum fs_status identify(struct scan_ctx *ctx, struct err *err)
{
    AUTO_FREE struct nats_event *reply = request(ctx, SYS_USER_INFO, 0);
    bool is_known = decode_user_info(body_of(reply), &ctx->out->server, &ctx->out->account);
    return is_known ? ST_OK
                    : err_set(err, ST_TIMEOUT,
                              SYS_USER_INFO
                              " got no response: it needs nats-server 2.10, and permission");
}

static enum fs_status list_names(struct scan_ctx *ctx, struct err *err)
{
    char name[JSZ_NAME_BYTES];
    enum fs_status status = ST_OK;
    int64_t offset = 0, last = -1;
    while (status == ST_OK && offset > last) {
        struct api_envelope page;
        AUTO_FREE struct nats_event *reply = request(ctx, JS_STREAM_NAMES, offset);
        if (!decode_api_envelope(body_of(reply), &page) || page.has_error || !page.has_names) {
            status = err_set(err, page.has_error ? ST_REFUSED : ST_TIMEOUT, "STREAM.NAMES: %s",
                             page.has_error ? page.error : "no response");
        }
        for (struct json_list names = json_list(page.names, "");
             decode_next_stream_name(&names, name);) {
            ctx->out->silent += name[0] == '\0' ? 1 : 0;
            strbuf_put_bytes(&ctx->names, name, name[0] != '\0' ? strlen(name) + 1 : 0);
        }
        last = offset;
        offset = decode_next_page(&page);
    }
    return status;
}

/* ---- one stream ---- */

static void write_jsz(const struct scan_ctx *ctx, const struct scan_slot *slot,
                      const struct polled_stream *info, const char *cluster, struct strbuf *text)
{
    static const char *const copied[] = {"created", "cluster", "state",
                                         "config",  "mirror",  "sources"};
    char endpoint[JSZ_NAME_BYTES + sizeof(ACCOUNT_API_SUFFIX)];
    (void)snprintf(endpoint, sizeof(endpoint), "%s" ACCOUNT_API_SUFFIX, cluster);
    struct json_out out = json_out_object(text);
    json_open(&out, "server", '{');
    json_text(&out, "name", endpoint);
    json_text(&out, "id", cluster);
    json_text(&out, "cluster", cluster);
    json_text(&out, "ver", info->version[0] != '\0' ? info->version : ctx->out->server.version);
    json_close(&out, '}');
    json_open(&out, "data", '{');
    json_open(&out, "account_details", '[');
    json_open(&out, NULL, '{');
    json_text(&out, "name", ctx->out->account.name);
    json_text(&out, "id", ctx->out->account.key);
    json_open(&out, "stream_detail", '[');
    json_open(&out, NULL, '{');
    json_text(&out, "name", info->stream.name);
    for (size_t i = 0; i < ARRAY_COUNT(copied); i++) {
        if (json_has(body_of(slot->info), copied[i])) {
            json_raw_span(&out, copied[i], json_get(body_of(slot->info), copied[i]));
        }
    }
    strbuf_printf(text, ",\"consumer_detail\":[%s]}]}]}}", slot->consumers.text);
}

/* Hand over what the slot has, and free it. is_gone: the stream was deleted since it was listed. */
static void finish(struct scan_ctx *ctx, struct scan_slot *slot, bool is_gone)
{
    struct polled_stream info;
    TEXT_BUF(text);
    if (decode_stream_info(body_of(slot->info), &info)) {
        const char *cluster =
            info.stream.cluster[0] != '\0' ? info.stream.cluster : ctx->out->server.cluster;
        write_jsz(ctx, slot, &info, cluster, &text);
        ctx->has_failed = ctx->has_failed || text.has_failed || slot->consumers.has_failed;
        ctx->options->take_jsz(ctx->options->context, cluster, text.text, text.length);
    } else if (!is_gone) {
        ctx->out->silent++;
    }
    strbuf_destroy(&slot->consumers);
    free(slot->info);
    *slot = (struct scan_slot){0};
}

/* Takes ownership of the event. */
static void take_event(struct scan_ctx *ctx, struct nats_event *event)
{
    size_t index;
    struct api_envelope page;
    memcpy(&index, event->request.tag, sizeof(index));
    struct scan_slot *slot = &ctx->slots[index];
    struct json_span body = body_of(event->kind == NATS_EVENT_REPLY ? event : NULL);
    bool has_more = decode_api_envelope(body, &page) && !page.has_error;
    int64_t offset = 0;
    if (slot->info == NULL && has_more) {
        slot->info = event;
        has_more = ctx->options->wants_consumers && json_u64(body, "state.consumer_count") > 0;
    } else {
        for (struct json_list list = json_list(page.consumers, ""); json_list_object(&list);) {
            strbuf_put(&slot->consumers, slot->consumers.length > 0 ? "," : "");
            strbuf_put_bytes(&slot->consumers, list.item.text, list.item.length);
        }
        offset = decode_next_page(&page);
        has_more = has_more && offset > 0;
        free(event);
    }
    if (!has_more ||
        !send_request(ctx, JS_CONSUMER_LIST, slot->name, offset, CONSUMERS_NS, index)) {
        finish(ctx, slot, page.code == JS_ERR_NO_STREAM);
    }
}

static void read_streams(struct scan_ctx *ctx)
{
    const atomic_bool *is_stopping = ctx->options->is_stopping;
    struct nats_event *event = NULL;
    size_t at = 0;
    do {
        for (size_t i = 0; i < WINDOW && at < ctx->names.length; i++) {
            struct scan_slot *slot = &ctx->slots[i];
            if (slot->is_used) {
                continue;
            }
            *slot = (struct scan_slot){.is_used = true, .name = ctx->names.text + at};
            strbuf_init(&slot->consumers, alloc_heap());
            at += strlen(slot->name) + 1;
            if (!send_request(ctx, JS_STREAM_INFO, slot->name, 0, RESPONSE_NS, i)) {
                finish(ctx, slot, false);
            }
        }
        if (nats_queue_pending(ctx->queue) > 0) {
            if (nats_queue_next(ctx->queue, INT64_MAX, &event) == ST_OK) {
                take_event(ctx, event);
            } else {
                ctx->has_failed = true;
            }
        }
    } while ((at < ctx->names.length || nats_queue_pending(ctx->queue) > 0) && !ctx->has_failed &&
             (is_stopping == NULL || !atomic_load(is_stopping)));
    for (size_t i = 0; i < WINDOW; i++) {
        if (ctx->slots[i].is_used) {
            finish(ctx, &ctx->slots[i], false);
        }
    }
}

enum fs_status account_scan(const struct account_scan_options *options, struct account_scan *out,
                            struct err *err)
{
    struct scan_ctx ctx = {
        .options = options, .out = out, .queue = nats_queue_open(options->client)};
    *out = (struct account_scan){0};
    if (ctx.queue == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    strbuf_init(&ctx.names, alloc_heap());
    enum fs_status status = identify(&ctx, err);
    if (status == ST_OK) {
        status = list_names(&ctx, err);
    }
    if (status == ST_OK && !ctx.names.has_failed) {
        read_streams(&ctx);
    }
    if (ctx.has_failed || ctx.names.has_failed) {
        status = err_set(err, ST_NO_MEMORY, "no memory");
    }
    nats_queue_close(ctx.queue);
    strbuf_destroy(&ctx.names);
    return status;
}
