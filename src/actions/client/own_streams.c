/*
 * own_streams.c - define farshore's own streams, and create those that are missing.
 *
 * Why:   every other change needs the lock, and the lock needs its bucket.
 * How:   send_create() is the gate: it checks the permit and builds subject and body from the table,
 *        so no caller can send another request through it. Only STREAM.INFO decides the outcome: the
 *        reply to a create may be lost, or be a refusal because another operator was faster.
 * Rules: a create is repeated only after a refusal that passes by itself, never after a timeout.
 * See:   include/farshore/actions/own_streams.h; tests/integration/setup/setup_command.py
 */
#include "farshore/actions/own_streams.h"

#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "lock_impl.h"
#include "own_impl.h"

#define MIB (INT64_C(1) << 20)
#define REPLICAS_MOST 3u
#define INFO_WAIT_NS (2 * NS_PER_S)

const struct own_stream_info own_stream_table[OWN_STREAM_COUNT] = {
    [OWN_LOCK] = {"KV_FARSHORE_LOCK", "KV bucket FARSHORE_LOCK", "$KV.FARSHORE_LOCK.>", MIB},
    [OWN_STATE] = {"KV_FARSHORE_STATE", "KV bucket FARSHORE_STATE", "$KV.FARSHORE_STATE.>",
                   32 * MIB},
    [OWN_JOURNAL] = {"FARSHORE_JOURNAL", "stream FARSHORE_JOURNAL", "farshore.journal.>", 32 * MIB},
};

unsigned own_streams_replicas(unsigned servers)
{
    unsigned replicas = servers < REPLICAS_MOST ? servers : REPLICAS_MOST;
    return replicas > 0 ? replicas : 1;
}

void own_stream_config(enum own_stream which, const char *region, unsigned servers,
                       int64_t max_bytes, struct strbuf *out)
{
    const struct own_stream_info *info = &own_stream_table[which];
    bool is_bucket = which != OWN_JOURNAL;
    JSON_PUT(out, JSON_TEXT("name", info->stream),
             JSON_LIST("subjects", JSON_TEXT(NULL, info->subject)),
             JSON_TEXT("retention", "limits"), JSON_TEXT("storage", "file"),
             JSON_BOOL("deny_delete", true), JSON_BOOL("allow_direct", true),
             JSON_TEXT("discard", is_bucket ? "new" : "old"),
             JSON_IF(is_bucket, JSON_INT("max_msgs_per_subject", 1)),
             JSON_IF(is_bucket, JSON_BOOL("allow_rollup_hdrs", true)),
             JSON_UINT("num_replicas", own_streams_replicas(servers)),
             JSON_INT("max_bytes", max_bytes > 0 ? max_bytes : -1),
             JSON_IF(region != NULL, JSON_NESTED("placement", JSON_TEXT("cluster", region))));
}

const char *own_streams_cluster(const struct own_streams_options *options)
{
    return api_strategy(options->api)->cluster(options->region);
}

static struct wait begin_wait(const struct own_streams_options *options)
{
    return options->wait_ns > 0 ? wait_begin_for(WAIT_OWN_CREATED, options->wait_ns)
                                : wait_begin(WAIT_OWN_CREATED);
}

/* ---- reading ---- */

bool own_read(const struct own_streams_options *options, const char *stream,
              struct own_stream_report *report, struct strbuf *info)
{
    struct api *api = options->api;
    API_REPLY(reply);
    struct err err = {0};
    bool has_leader = false;
    const struct api_request request = {.region = api_route_to(api, options->region),
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, stream),
                                        .wait_ns = INFO_WAIT_NS};
    *report = (struct own_stream_report){.state = OWN_UNKNOWN};
    if (api_read(api, &request, &reply, &err) != ST_OK) {
        text_copy(report->why, sizeof(report->why), err.text);
    } else if (reply.outcome == OUTCOME_OK) {
        report->state = OWN_EXISTS;
        const struct stream_info found = stream_info_of(json_span_buf(&reply.body));
        report->replicas = (unsigned)found.config.num_replicas;
        (void)json_get_text(found.cluster.name, "", report->region, sizeof(report->region));
        has_leader = found.is_led;
    } else if (reply.code == JS_ERR_NO_STREAM || reply.code == JS_ERR_NOT_ENABLED) {
        report->state = OWN_MISSING;
    } else {
        report->state = reply.code == JS_ERR_STREAM_OFFLINE ? OWN_EXISTS : OWN_UNKNOWN;
        text_copy(report->why, sizeof(report->why), reply.text);
    }
    if (info != NULL) {
        strbuf_reset(info);
        strbuf_put_bytes(info, reply.body.length > 0 ? reply.body.text : "", reply.body.length);
    }
    return has_leader;
}

/* Retries, because the meta group may be replacing a leader that was in the failed region. */
static void read_until_known(struct api *api, const char *region, enum own_stream which,
                             struct wait *wait, struct own_stream_report *report)
{
    do {
        (void)own_read(&(struct own_streams_options){.api = api, .region = region},
                       own_stream_table[which].stream, report, NULL);
    } while (report->state == OWN_UNKNOWN && wait_retry(wait));
}

/* Two accounts with a lock each would let two operators act at once. */
static enum fs_status check_other_account(const struct own_streams_options *options,
                                          const char *key,
                                          const struct own_stream_report own[OWN_STREAM_COUNT],
                                          struct wait *wait, struct err *err)
{
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        const char *title = own_stream_table[which].title;
        struct own_stream_report other;
        if (own[which].state != OWN_MISSING) {
            continue;
        }
        read_until_known(api_in_account(options->api, key), options->region, which, wait, &other);
        if (other.state == OWN_EXISTS) {
            return err_set(err, ST_REFUSED,
                           "the %s already exists in account %.200s: list that account's "
                           "credentials first in nats.operator.app and nats.observe",
                           title, key);
        }
        if (other.state == OWN_UNKNOWN) {
            return err_set(err, ST_TIMEOUT,
                           "cannot read whether the %s exists in account %.100s: %.300s", title,
                           key, other.why);
        }
    }
    return ST_OK;
}

static enum fs_status check_other_accounts(const struct own_streams_options *options,
                                           const struct own_stream_report own[OWN_STREAM_COUNT],
                                           struct err *err)
{
    struct api_accounts accounts;
    enum fs_status status = ST_OK;
    api_accounts(options->api, options->region, &accounts);
    if (accounts.unknown[0] != '\0') {
        status = err_set(err, ST_TIMEOUT,
                         "cannot check that no other account has farshore's lock; fix or remove "
                         "this entry of nats.operator.app: %.380s",
                         accounts.unknown);
    }
    struct wait wait = begin_wait(options);
    const char *key = accounts.keys.text;
    for (size_t i = 0; status == ST_OK && i < accounts.count; i++, key += strlen(key) + 1) {
        if (i != accounts.home) {
            status = check_other_account(options, key, own, &wait, err);
        }
    }
    strbuf_destroy(&accounts.keys);
    return status;
}

enum fs_status own_streams_read(const struct own_streams_options *options,
                                struct own_stream_report out[OWN_STREAM_COUNT], struct err *err)
{
    struct wait wait = begin_wait(options);
    enum fs_status status = ST_OK;
    bool is_any_missing = false;
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        read_until_known(options->api, options->region, which, &wait, &out[which]);
        is_any_missing = is_any_missing || out[which].state == OWN_MISSING;
        if (out[which].state == OWN_UNKNOWN) {
            status = err_set(err, ST_TIMEOUT, "cannot read whether the %s exists: %.300s",
                             own_stream_table[which].title, out[which].why);
        }
    }
    TRY(status);
    return is_any_missing ? check_other_accounts(options, out, err) : ST_OK;
}

/* ---- creating ---- */

static const char *name_of_variant(const struct own_variant *variant)
{
    return variant->name != NULL ? variant->name : own_stream_table[variant->like].stream;
}

static enum fs_status put_config(const struct own_streams_options *options,
                                 const struct own_variant *variant, int64_t max_bytes,
                                 struct strbuf *out, struct err *err)
{
    char name[OWN_NAME_BYTES + 2];
    struct edit edits[OWN_EDITS_MOST + 1] = {{"name", name}};
    (void)snprintf(name, sizeof(name), "\"%s\"", name_of_variant(variant));
    memcpy(edits + 1, variant->edits, sizeof(variant->edits));
    TEXT_BUF(base);
    own_stream_config(variant->like, own_streams_cluster(options), options->servers, max_bytes,
                      &base);
    TRY(strbuf_check(&base, err));
    return edit_object(base.text, base.length, edits, own_edit_count(variant) + 1, out, err);
}

/* The gate for creates: it checks the permit, and sends only variants of own_stream_table. */
static enum fs_status send_create(const struct own_streams_options *options,
                                  const struct permit *permit, const struct own_variant *variant,
                                  int64_t max_bytes, struct api_reply *reply, struct err *err)
{
    TRY(permit_check(permit, err));
    TEXT_BUF(body);
    enum fs_status status = put_config(options, variant, max_bytes, &body, err);
    const struct api_request request = {.region = api_route_to(options->api, options->region),
                                        .subject =
                                            JS_SUBJECT(JS_STREAM_CREATE, name_of_variant(variant)),
                                        .body = body.text};
    TRY(status);
    return api_send(options->api, &request, reply, err);
}

/* Is another attempt useful after this refusal? Adjusts max_bytes to what the account demands. */
static bool should_retry(const struct api_reply *reply, int64_t wanted_bytes, int64_t *max_bytes,
                         struct wait *wait)
{
    if (reply->code == JS_ERR_NEEDS_MAX_BYTES && *max_bytes == 0) {
        *max_bytes = wanted_bytes;
        return true;
    }
    if ((reply->code == JS_ERR_MAX_BYTES_TOO_LARGE || reply->code == JS_ERR_NO_STORAGE) &&
        *max_bytes > MIB) {
        *max_bytes /= 2;
        return true;
    }
    /* A new meta leader places nothing on a server until it has that server's statistics. */
    return (reply->is_unsent || reply->code == JS_ERR_NO_META_LEADER ||
            reply->code == JS_ERR_NO_PEERS) &&
           wait_retry(wait);
}

/* Poll until the stream has a leader. After a definite refusal, one read is enough. */
static void read_back(const struct own_streams_options *options, const char *stream,
                      const struct api_reply *reply, struct own_stream_report *report)
{
    struct wait wait = begin_wait(options);
    bool is_refused = reply->outcome == OUTCOME_REFUSED && reply->code != JS_ERR_NAME_IN_USE;
    bool is_missing = false;
    do {
        if (own_read(options, stream, report, NULL)) {
            report->state = OWN_CREATED;
            return;
        }
        is_missing = is_refused && report->state != OWN_EXISTS;
    } while (!is_missing && wait_retry(&wait));
    const char *why = reply->text;
    if (report->state == OWN_EXISTS) {
        why = "the stream has elected no leader yet";
    } else if (reply->outcome == OUTCOME_OK) {
        why = "the servers accepted it, but do not list it";
    }
    report->state = is_missing ? OWN_MISSING : OWN_UNKNOWN;
    text_copy(report->why, sizeof(report->why), why);
}

enum fs_status own_create(const struct own_streams_options *options, const struct permit *permit,
                          const struct own_variant *variant, struct own_stream_report *report,
                          struct err *err)
{
    struct wait wait = begin_wait(options);
    int64_t max_bytes = 0, wanted_bytes = own_stream_table[variant->like].max_bytes;
    if (options->most_bytes > 0 && options->most_bytes < wanted_bytes) {
        wanted_bytes = options->most_bytes;
    }
    API_REPLY(reply);
    enum fs_status status = ST_OK;
    do {
        status = send_create(options, permit, variant, max_bytes, &reply, err);
    } while (status == ST_OK && reply.outcome == OUTCOME_REFUSED &&
             should_retry(&reply, wanted_bytes, &max_bytes, &wait));
    TRY(status);
    read_back(options, name_of_variant(variant), &reply, report);
    if (report->state == OWN_CREATED) {
        return ST_OK;
    }
    bool is_refused = report->state == OWN_MISSING;
    return err_set(err, is_refused ? ST_REFUSED : ST_TIMEOUT, "%s the %s%s in %.64s: %.300s",
                   is_refused ? "cannot create" : "cannot confirm the creation of",
                   variant->name != NULL ? "stream " : "",
                   variant->name != NULL ? variant->name : own_stream_table[variant->like].title,
                   options->region, report->why);
}

/* An interrupted own_spread(), or two runs that deleted each other's lock stream, can leave none. */
static enum fs_status create_first_lock(const struct own_streams_options *options,
                                        const struct permit *permit, struct err *err)
{
    struct own_streams_options like;
    TEXT_BUF(metadata);
    bool is_known = own_read_deployment(options, &metadata, &like);
    return own_create_lock(&like, permit, is_known ? metadata.text : NULL, err);
}

enum fs_status own_streams_create(const struct own_streams_options *options,
                                  const struct permit *permit,
                                  struct own_stream_report out[OWN_STREAM_COUNT], struct err *err)
{
    struct lock_streams streams;
    TRY(own_streams_read(options, out, err));
    if (out[OWN_LOCK].state == OWN_EXISTS && !own_regions_are_many(options->api) &&
        lock_list(options->api, options->region, &streams) == LAYOUT_NONE) {
        TRY(create_first_lock(options, permit, err));
    }
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        if (out[which].state == OWN_MISSING) {
            TRY(own_create(options, permit, &(struct own_variant){.like = which}, &out[which],
                           err));
        }
    }
    return ST_OK;
}
