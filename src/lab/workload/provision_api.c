/*
 * provision_api.c - send a list of JetStream API create requests over one connection.
 *
 * Why:   each replicated stream needs an election of half a second, so they are created
 *        concurrently.
 * How:   replies arrive on <inbox>.<item>. After a temporary error (10005 no suitable peers, 503
 *        such as 10008, no response) a request is resent until CALL_LIMIT_MS. That is safe, because
 *        an identical create succeeds again. Any success completes an item, however late it
 *        arrives.
 * Rules: every wait is bounded; the first failure ends the round, and its error names the item.
 * See:   provision.c; tests/unit/lab/workload/test_provision.c
 */
#include "provision_api.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "lab/env/accounts.h"

#define CALLS_IN_FLIGHT_MAX 8
#define CALL_LIMIT_MS 60000 /* from an item's first send to giving it up */
#define REPLY_LIMIT_MS 6000 /* the servers themselves give up after 5 s */
#define RETRY_PAUSE_MS 250
#define IDLE_WAIT_MS 50

enum call_state {
    CALL_NEW,
    CALL_SENT,
    CALL_PAUSED,
    CALL_DONE
};

struct call {
    enum call_state state;
    int64_t first_mono_ms;
    int64_t due_mono_ms; /* SENT: the reply's limit; PAUSED: when to send again */
};

struct round {
    natsConnection *nc;
    natsSubscription *replies;
    const struct provision_item *items;
    struct call *calls;
    size_t count;
    size_t done;
    size_t first_open; /* every item before it is done */
    size_t in_flight;
    char inbox[64];
    char last_error[256]; /* the last temporary error */
    struct strbuf subject;
    struct strbuf body;
    struct err *err;
};

/*
 * ---- requests ----
 *
 * These are raw JSON, because nats.c's structures drop unknown fields and differ by version. They
 * use only fields that 2.9 knows (from 2.12 on, a server refuses unknown ones), and spell out every
 * default that matters, so that a repeated request equals the stored configuration.
 */

void provision_print_subject(struct strbuf *out, const struct provision_item *item)
{
    strbuf_put(out, item->durable != NULL
                        ? JS_SUBJECT(JS_DURABLE_CREATE, item->stream, item->durable)
                        : JS_SUBJECT(JS_STREAM_CREATE, item->stream));
}

static void put_consumer(struct json_out *out, const struct provision_item *item)
{
    json_text(out, "stream_name", item->stream);
    json_open(out, "config", '{');
    json_text(out, "durable_name", item->durable);
    json_text(out, "deliver_policy", "all");
    json_text(out, "ack_policy", "explicit");
    json_int(out, "ack_wait", 30 * NS_PER_S);
    json_int(out, "max_deliver", -1);
    json_int(out, "max_ack_pending", 1000);
    json_text(out, "replay_policy", "instant");
    json_text_if_any(out, "filter_subject", item->subject);
    json_close(out, '}');
}

/* A mirror has no subjects, and the server drops its duplicate window. */
static void put_mirror(struct json_out *out, const struct provision_item *item)
{
    json_open(out, "mirror", '{');
    json_text(out, "name", item->mirror);
    if (item->mirror_domain == NULL) {
        JSON_ADD(out, JSON_IF(item->is_quiet,
                              JSON_NESTED("external", JSON_TEXT("api", SHARE_MIRROR_API))));
        json_close(out, '}');
        json_bool(out, "mirror_direct", !item->is_quiet);
        JSON_ADD(out, JSON_IF(item->is_quiet,
                              JSON_NESTED("metadata", JSON_TEXT(QUIET_MIRROR_KEY, "true"))));
        return;
    }
    JSON_ADD(out, JSON_NESTED("external", JSON_TEXT("api", JS_DOMAIN_API(item->mirror_domain))));
    json_close(out, '}');
}

static void put_stream(struct json_out *out, const struct provision_item *item)
{
    bool is_bucket = item->kind == PROVISION_BUCKET; /* with a history of 1 */
    bool is_store = is_bucket || item->kind == PROVISION_OBJECTS;
    json_text(out, "name", item->stream);
    if (item->mirror[0] != '\0') {
        put_mirror(out, item);
    } else {
        json_open(out, "subjects", '[');
        if (item->kind == PROVISION_OBJECTS) {
            json_text(out, NULL, LAB_OBJECT_CHUNK_PREFIX ">");
            json_text(out, NULL, LAB_OBJECT_META_PREFIX ">");
        } else {
            json_text(out, NULL, item->subject);
        }
        json_close(out, ']');
        json_int(out, "duplicate_window", 2 * NS_PER_MINUTE);
    }
    json_text(out, "retention", item->kind == PROVISION_QUEUE ? "workqueue" : "limits");
    json_text(out, "storage", "file");
    json_int(out, "num_replicas", item->replicas);
    json_open(out, "placement", '{');
    json_text(out, "cluster", item->cluster);
    json_close(out, '}');
    json_int(out, "max_consumers", -1);
    json_int(out, "max_msgs", -1);
    json_int(out, "max_bytes", -1);
    json_int(out, "max_age", 0);
    json_int(out, "max_msg_size", -1);
    json_bool(out, "allow_direct", true);
    json_text(out, "discard", is_store ? "new" : "old");
    json_int(out, "max_msgs_per_subject", is_bucket ? 1 : -1);
    if (is_bucket || item->kind == PROVISION_JOURNAL) {
        json_bool(out, "deny_delete", true);
    }
    if (is_store) {
        json_bool(out, "allow_rollup_hdrs", true);
    }
}

static void put_tail_mirror(struct strbuf *out, const struct provision_item *item)
{
    const char *placement = JSON_BODY(JSON_TEXT("cluster", item->cluster));
    const struct tail_mirror_spec spec = {.name = item->stream,
                                          .origin = item->mirror,
                                          .placement = json_span_text(placement),
                                          .max_bytes = TAIL_MIRROR_BYTES};
    tail_mirror_put_config(&spec, out);
}

static void put_plain_body(struct strbuf *out, const struct provision_item *item)
{
    if (item->kind == PROVISION_TAIL) {
        put_tail_mirror(out, item);
        return;
    }
    struct json_out json = json_out_object(out);
    if (item->durable != NULL) {
        put_consumer(&json, item);
    } else {
        put_stream(&json, item);
    }
    json_close(&json, '}');
}

void provision_print_body(struct strbuf *out, const struct provision_item *item)
{
    if (item->kind != PROVISION_COPY && item->kind != PROVISION_PAGES) {
        put_plain_body(out, item);
        return;
    }
    char name[STREAM_NAME_BYTES];
    TEXT_BUF_IN(plain, out->alloc);
    TEXT_BUF_IN(marked, out->alloc);
    TEXT_BUF_IN(copy, out->alloc);
    put_plain_body(&plain, item);
    out->has_failed = !queue_copy_other_name(item->mirror, "", name) ||
                      auto_mark_put(json_span_buf(&plain), &marked, NULL) != ST_OK ||
                      queue_copy_put(json_span_buf(&marked), item->mirror, name,
                                     item->kind == PROVISION_COPY ? out : &copy, NULL) != ST_OK ||
                      (item->kind == PROVISION_PAGES &&
                       queue_copy_put_pages(json_span_buf(&copy), out, NULL) != ST_OK);
}

/* ---- sending them ---- */

static const char *item_kind(const struct provision_item *item)
{
    return item->durable != NULL ? "consumer " : "stream ";
}

static enum fs_status item_failed(struct round *round, size_t i, enum fs_status status,
                                  const char *why)
{
    const struct provision_item *item = &round->items[i];
    return err_set(round->err, status, "%s%s%s%s: %s", item_kind(item), item->stream,
                   item->durable != NULL ? "/" : "", item->durable != NULL ? item->durable : "",
                   why);
}

/* Schedule a retry, unless the item's time is up. */
static enum fs_status retry_later(struct round *round, size_t i, const char *why)
{
    struct call *call = &round->calls[i];
    int64_t now_ms = clock_mono_ms();
    if (call->state == CALL_SENT) {
        round->in_flight--;
    }
    text_copy(round->last_error, sizeof round->last_error, why);
    if (now_ms - call->first_mono_ms >= CALL_LIMIT_MS) {
        char text[320];
        snprintf(text, sizeof text, "not created within 60 s; last error: %s", why);
        return item_failed(round, i, ST_TIMEOUT, text);
    }
    call->state = CALL_PAUSED;
    call->due_mono_ms = now_ms + RETRY_PAUSE_MS;
    return ST_OK;
}

static enum fs_status send_call(struct round *round, size_t i)
{
    struct call *call = &round->calls[i];
    int64_t now_ms = clock_mono_ms();
    char reply[96];
    if (call->state == CALL_NEW) {
        call->first_mono_ms = now_ms;
    }
    strbuf_reset(&round->subject);
    strbuf_reset(&round->body);
    provision_print_subject(&round->subject, &round->items[i]);
    provision_print_body(&round->body, &round->items[i]);
    if (round->subject.has_failed || round->body.has_failed) {
        return item_failed(round, i, ST_NO_MEMORY, "out of memory");
    }
    if (natsConnection_Status(round->nc) != NATS_CONN_STATUS_CONNECTED) {
        return retry_later(round, i, "not connected");
    }
    snprintf(reply, sizeof reply, "%s.%zu", round->inbox, i);
    natsStatus sent = natsConnection_PublishRequest(round->nc, round->subject.text, reply,
                                                    round->body.text, (int)round->body.length);
    if (sent != NATS_OK) {
        return retry_later(round, i, natsStatus_GetText(sent));
    }
    call->state = CALL_SENT;
    call->due_mono_ms = now_ms + REPLY_LIMIT_MS;
    round->in_flight++;
    return ST_OK;
}

static void mark_done(struct round *round, size_t i)
{
    if (round->calls[i].state == CALL_SENT) {
        round->in_flight--;
    }
    round->calls[i].state = CALL_DONE;
    round->done++;
    while (round->first_open < round->count && round->calls[round->first_open].state == CALL_DONE) {
        round->first_open++;
    }
}

/* True for a temporary error. A consumer's stream may not have reached every server yet. */
static bool is_temporary(const struct provision_item *item, uint64_t code, uint64_t err_code)
{
    return code == 503 || err_code == JS_ERR_NO_PEERS || err_code == JS_ERR_NOT_LEADER ||
           (item->durable != NULL && err_code == JS_ERR_NO_STREAM);
}

static enum fs_status handle_error(struct round *round, size_t i, struct json_span error)
{
    uint64_t code = json_u64(error, "code");
    uint64_t err_code = json_u64(error, "err_code");
    char description[192] = "no description";
    char why[256];
    (void)json_get_text(error, "description", description, sizeof description);
    snprintf(why, sizeof why, "%" PRIu64 "/%" PRIu64 " %s", code, err_code, description);
    return is_temporary(&round->items[i], code, err_code) ? retry_later(round, i, why)
                                                          : item_failed(round, i, ST_REFUSED, why);
}

/* Which item a reply is for: the last token of its subject. */
static bool reply_item(const struct round *round, natsMsg *msg, size_t *out)
{
    const char *subject = natsMsg_GetSubject(msg);
    const char *dot = subject == NULL ? NULL : strrchr(subject, '.');
    uint64_t number = 0;
    if (dot == NULL || !number_parse_u64(dot + 1, strlen(dot + 1), &number) ||
        number >= round->count) {
        return false;
    }
    *out = (size_t)number;
    return true;
}

static enum fs_status handle_reply(struct round *round, natsMsg *msg)
{
    size_t i = 0;
    if (!reply_item(round, msg, &i) || round->calls[i].state == CALL_DONE) {
        return ST_OK;
    }
    if (natsMsg_IsNoResponders(msg)) {
        return retry_later(round, i, "no server answers the JetStream API");
    }
    struct json_span reply = json_span(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg));
    if (!json_is_valid(reply) || json_type(reply, "") != JSON_OBJECT) {
        return item_failed(round, i, ST_INVALID, "the server's reply is not a JSON object");
    }
    if (json_has(reply, "error")) {
        return handle_error(round, i, json_get(reply, "error"));
    }
    mark_done(round, i);
    return ST_OK;
}

/* Send what is due and mark what went unanswered. */
static enum fs_status advance_calls(struct round *round)
{
    int64_t now_ms = clock_mono_ms();
    for (size_t i = round->first_open; i < round->count; i++) {
        struct call *call = &round->calls[i];
        if (call->state == CALL_SENT && now_ms >= call->due_mono_ms) {
            TRY(retry_later(round, i, "no answer"));
        }
        bool is_due =
            call->state == CALL_NEW || (call->state == CALL_PAUSED && now_ms >= call->due_mono_ms);
        if (is_due && round->in_flight < CALLS_IN_FLIGHT_MAX) {
            TRY(send_call(round, i));
        }
        if (call->state == CALL_NEW) {
            break; /* the window is full, and all later items are new too */
        }
    }
    return ST_OK;
}

static enum fs_status run_round(struct round *round)
{
    enum fs_status status = ST_OK;
    while (status == ST_OK && round->done < round->count) {
        natsMsg *msg = NULL;
        TRY(advance_calls(round));
        natsStatus got = natsSubscription_NextMsg(&msg, round->replies, IDLE_WAIT_MS);
        if (got == NATS_OK) {
            status = handle_reply(round, msg);
            natsMsg_Destroy(msg);
        } else if (got != NATS_TIMEOUT) {
            return err_set(round->err, ST_IO, "lab provision: %s%s%s", natsStatus_GetText(got),
                           round->last_error[0] != '\0' ? "; last: " : "", round->last_error);
        }
    }
    return status;
}

static void round_end(struct round *round)
{
    natsSubscription_Destroy(round->replies);
    free(round->calls);
    strbuf_destroy(&round->subject);
    strbuf_destroy(&round->body);
}

DEFINE_AUTO(natsInbox_Destroy, natsInbox *)

enum fs_status provision_create(natsConnection *nc, const struct provision_item *items,
                                size_t count, struct err *err)
{
    AUTO(natsInbox_Destroy_at) natsInbox *inbox = NULL;
    char wildcard[80];
    AUTO(round_end) struct round round = {.nc = nc, .items = items, .count = count, .err = err};
    strbuf_init(&round.subject, alloc_heap());
    strbuf_init(&round.body, alloc_heap());
    round.calls = calloc(count + 1, sizeof *round.calls);
    if (round.calls == NULL || natsInbox_Create(&inbox) != NATS_OK) {
        return err_set(err, ST_NO_MEMORY, "lab provision: out of memory");
    }
    text_copy(round.inbox, sizeof round.inbox, inbox);
    snprintf(wildcard, sizeof wildcard, "%s.*", round.inbox);
    natsStatus made = natsConnection_SubscribeSync(&round.replies, nc, wildcard);
    if (made != NATS_OK) {
        return err_set(err, ST_IO, "lab provision: %s", natsStatus_GetText(made));
    }
    return run_round(&round);
}
