/*
 * audit_streams.c - list a lab's streams, and read the ids of all their messages.
 *
 * How:   an ephemeral headers-only consumer reads each stream that has one of the workload's
 *        subjects, up to the stream's last message at the start.
 * Rules: a gap in the deliveries is an error. Subscriptions last until the connection closes,
 *        because nats.c 3.4.1 may abort if one ends while messages arrive. farshore's own streams
 *        are skipped.
 */
#include <stdio.h>
#include <string.h>

#include <nats/nats.h>

#include "audit.h"
#include "audit_apps.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/json_out.h"
#include "lab/auth/login.h"
#include "lab/env/layout.h"
#include "lab/workload/worker_ledger.h"
#include "lab/workload/worker_link.h"
#include "up.h"

#define SILENCE_MS 20000 /* servers wait 4 s for a dead region before they list the others */

/* Of one account: a message that was copied into another account counts as missing. */
struct audit {
    const struct lab_account *account;
    bool in_mirrors;
    natsConnection *nc;
    jsCtx *js;
    natsSubscription *subs[LAB_ORIGINS_MAX];
    size_t sub_count;
    bool is_read[LAB_ORIGINS_MAX]; /* a stream with this origin's subject was found */
    bool has_work_queue;           /* the connection's domain has the work queue's subject */
    struct audit_run runs[AUDIT_RUNS];
    size_t run_count;
    struct json_out *json;
    struct err *err;
};

static enum fs_status fail(struct audit *audit, const char *what, natsStatus status)
{
    return err_set(audit->err, ST_IO, "account %s: %s: %s", audit->account->name, what,
                   natsStatus_GetText(status));
}

/* ---- messages ---- */

/* Count a delivery, which must have the consumer sequence `number`, and destroy msg. */
static natsStatus count_message(struct audit *audit, natsMsg *msg, uint64_t number,
                                uint64_t last_seq, bool *is_last)
{
    const char *id = NULL;
    jsMsgMetaData *meta = NULL;
    if (natsMsgHeader_Get(msg, "Nats-Msg-Id", &id) == NATS_OK) {
        audit_see(audit->runs, audit->run_count, id);
    }
    natsStatus status = natsMsg_GetMetaData(&meta, msg);
    if (status == NATS_OK) {
        *is_last = meta->Sequence.Stream >= last_seq || meta->NumPending == 0;
        status = meta->Sequence.Consumer == number ? NATS_OK : NATS_MISMATCH;
    }
    jsMsgMetaData_Destroy(meta);
    natsMsg_Destroy(msg);
    return status;
}

/* The consumer would expire in seconds, but a 2.9 server that dies first lists it for ever. */
static natsStatus delete_consumer(struct audit *audit, const char *stream, natsSubscription *sub)
{
    jsConsumerInfo *info = NULL;
    jsErrCode code = 0;
    natsStatus status = natsSubscription_GetConsumerInfo(&info, sub, NULL, &code);
    if (status == NATS_OK) {
        status = js_DeleteConsumer(audit->js, stream, info->Name, NULL, &code);
    }
    jsConsumerInfo_Destroy(info);
    return status;
}

static enum fs_status read_stream(struct audit *audit, const char *stream, const char *subject,
                                  uint64_t last_seq)
{
    jsSubOptions options;
    natsSubscription *sub = NULL;
    natsMsg *msg = NULL;
    jsErrCode code = 0;
    jsSubOptions_Init(&options);
    options.Stream = stream;
    options.Config.AckPolicy = js_AckNone;
    options.Config.HeadersOnly = true;
    options.Config.MemoryStorage = true;
    options.Config.Replicas = 1;
    natsStatus status = js_SubscribeSync(&sub, audit->js, subject, NULL, &options, &code);
    if (status == NATS_OK) {
        audit->subs[audit->sub_count++] = sub;
        status = natsSubscription_SetPendingLimits(sub, -1, -1);
    }
    bool is_last = false;
    for (uint64_t number = 1; status == NATS_OK && !is_last; number++) {
        status = natsSubscription_NextMsg(&msg, sub, SILENCE_MS);
        if (status == NATS_OK) {
            status = count_message(audit, msg, number, last_seq, &is_last);
        }
    }
    if (status == NATS_OK) {
        status = delete_consumer(audit, stream, sub);
    }
    return status == NATS_OK ? ST_OK : fail(audit, stream, status);
}

/* ---- streams ---- */

static bool has_subject(const jsStreamConfig *config, const char *subject)
{
    for (int i = 0; i < config->SubjectsLen; i++) {
        if (strcmp(config->Subjects[i], subject) == 0) {
            return true;
        }
    }
    return false;
}

/* Write a string from a server, cleaned; NULL becomes null. */
static void put_name(struct json_out *out, const char *key, const char *name)
{
    char clean[256];
    (void)text_clean(clean, sizeof clean, name != NULL ? name : "",
                     name != NULL ? strlen(name) : 0);
    json_text(out, key, name != NULL ? clean : NULL);
}

/*
 * The applications' durables, in the order of their names. On 2.15, a mirror of a work queue has a
 * durable of its own, with an ack policy that nats.c cannot parse.
 */
static enum fs_status put_consumers(struct audit *audit, const char *stream)
{
    const char *subject = JS_SUBJECT(JS_CONSUMER_LIST, stream);
    natsMsg *msg = NULL;
    natsStatus status = natsConnection_RequestString(&msg, audit->nc, subject, "", SILENCE_MS);
    if (status != NATS_OK) {
        return fail(audit, stream, status);
    }
    struct json_span reply = json_span(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg));
    bool has_failed = json_has(reply, "error") && json_u64(reply, "error.code") != 404;
    json_open(audit->json, "consumers", '[');
    for (struct json_list list = json_list(reply, "consumers"); json_list_object(&list);) {
        char durable[256];
        if (json_get_text(list.item, "config.durable_name", durable, sizeof durable) &&
            !consumer_is_of_mirror(json_get(list.item, "config"))) {
            json_text(audit->json, NULL, durable);
        }
    }
    json_close(audit->json, ']');
    natsMsg_Destroy(msg);
    return has_failed ? fail(audit, stream, NATS_ERR) : ST_OK;
}

static enum fs_status put_stream(struct audit *audit, const jsStreamInfo *info)
{
    const jsStreamConfig *config = info->Config;
    struct json_out *out = audit->json;
    json_open(out, NULL, '{');
    put_name(out, "name", config->Name);
    json_text(out, "account", audit->account->name);
    put_name(out, "region", info->Cluster != NULL ? info->Cluster->Name : NULL);
    put_name(out, "mirror_of", config->Mirror != NULL ? config->Mirror->Name : NULL);
    json_open(out, "subjects", '[');
    for (int i = 0; i < config->SubjectsLen; i++) {
        put_name(out, NULL, config->Subjects[i]);
    }
    json_close(out, ']');
    enum fs_status status = put_consumers(audit, config->Name);
    json_uint(out, "messages", info->State.Msgs);
    json_close(out, '}');
    return status;
}

/* A tail mirror is in its origin's region, and does not count. */
static bool is_standby_mirror(const jsStreamInfo *info, const char *origin)
{
    return info->Config->Mirror != NULL && text_equal(info->Config->Mirror->Name, origin) &&
           info->Cluster != NULL && text_equal(info->Cluster->Name, "rg2");
}

static enum fs_status audit_stream(struct audit *audit, const jsStreamInfo *info)
{
    enum fs_status status = put_stream(audit, info);
    audit->has_work_queue |= has_subject(info->Config, lab_work_queue.origins[0].subject);
    TRY(status);
    for (size_t i = 0; i < audit->account->origin_count; i++) {
        const char *subject = audit->account->origins[i].subject;
        bool is_wanted = audit->in_mirrors
                             ? is_standby_mirror(info, audit->account->origins[i].stream)
                             : has_subject(info->Config, subject);
        if (is_wanted && audit->is_read[i]) {
            return err_set(audit->err, ST_CORRUPT,
                           "account %s: two streams have the messages of %s", audit->account->name,
                           subject);
        }
        audit->is_read[i] |= is_wanted;
        if (info->State.Msgs > 0 && is_wanted) {
            TRY(read_stream(audit, info->Config->Name, subject, info->State.LastSeq));
        }
    }
    return ST_OK;
}

static bool is_farshore_stream(const char *name)
{
    return strncmp(name, "FARSHORE_", 9) == 0 || strncmp(name, "KV_FARSHORE_", 12) == 0;
}

static enum fs_status audit_streams(struct audit *audit)
{
    jsStreamInfoList *list = NULL;
    jsErrCode code = 0;
    natsStatus listed = js_Streams(&list, audit->js, NULL, &code);
    enum fs_status status = listed == NATS_OK ? ST_OK : fail(audit, "the list of streams", listed);
    for (int i = 0; status == ST_OK && i < list->Count; i++) {
        if (!is_farshore_stream(list->List[i]->Config->Name)) {
            status = audit_stream(audit, list->List[i]);
        }
    }
    jsStreamInfoList_Destroy(list);
    return status;
}

/* ---- the audit ---- */

/* A super-cluster is one domain, with the servers of rg1 and rg2. */
static natsStatus connect_to(struct audit *audit, const struct lab_layout *layout, int domain)
{
    char urls[LOGIN_URLS_BYTES];
    struct lab_login login;
    jsOptions options;
    login_urls(layout, domain, layout_jetstreams(layout) > 1 ? 1 : 2, LAB_PORT_CLIENT, urls);
    login_of_user(layout, audit->account->app_user, &login);
    natsStatus status =
        worker_link_connect(&audit->nc, "farshore-lab-audit", urls, &login, NULL, NULL);
    if (status == NATS_OK) {
        status = jsOptions_Init(&options);
        options.Wait = SILENCE_MS;
    }
    if (status == NATS_OK) {
        status = natsConnection_JetStream(&audit->js, audit->nc, &options);
    }
    return status;
}

static void disconnect(struct audit *audit)
{
    natsConnection_Close(audit->nc);
    for (size_t i = 0; i < audit->sub_count; i++) {
        natsSubscription_Destroy(audit->subs[i]);
    }
    jsCtx_Destroy(audit->js);
    natsConnection_Destroy(audit->nc);
    audit->nc = NULL;
    audit->js = NULL;
    audit->sub_count = 0;
    audit->has_work_queue = false;
}

/* A domain that is down is left out, like a dead region's streams in a super-cluster. apps may be NULL. */
static enum fs_status audit_domains(struct audit *audit, const struct lab_layout *layout,
                                    struct audit_apps *apps)
{
    int count = layout_jetstreams(layout);
    enum fs_status status = ST_OK;
    natsStatus reached = NATS_NO_SERVER;
    for (int i = 0; i < count && status == ST_OK; i++) {
        natsStatus connected = connect_to(audit, layout, i);
        reached = reached == NATS_OK ? reached : connected;
        status = connected == NATS_OK ? audit_streams(audit) : ST_OK;
        bool has_apps = count > 1 ? audit->has_work_queue : connected == NATS_OK;
        if (status == ST_OK && apps != NULL && has_apps) {
            status = audit_apps_read(audit->nc, audit->js, layout->dir, apps, audit->err);
        }
        disconnect(audit);
    }
    TRY(status);
    if (reached != NATS_OK) {
        return fail(audit, "no server of the lab", reached);
    }
    return apps != NULL && !apps->is_present
               ? err_set(audit->err, ST_IO,
                         "no region that responds accepts writes to the work queue %s",
                         lab_work_queue.origins[0].stream)
               : ST_OK;
}

/* Write the sum, and close the object. */
static void put_sum(struct json_out *out, const struct audit_sum *sum)
{
    json_uint(out, "acked", sum->acked);
    json_uint(out, "missing", sum->missing);
    json_int(out, "oldest_missing_ms", sum->oldest_missing_ms);
    json_uint(out, "twice", sum->twice);
    json_uint(out, "twice_unexplained", sum->twice_unexplained);
    json_close(out, '}');
}

/* Appends the account's streams to the open list in json. */
static enum fs_status audit_account(const struct lab_layout *layout, int account, bool in_mirrors,
                                    struct audit_sum *sum, struct audit_apps *apps,
                                    struct json_out *json, struct err *err)
{
    struct audit audit = {
        .account = &lab_accounts[account], .in_mirrors = in_mirrors, .json = json, .err = err};
    char folder[WORKER_LEDGER_NAME_BYTES];
    char ledgers[LOGIN_PATH_BYTES];
    worker_ledger_folder(folder, account);
    (void)snprintf(ledgers, sizeof ledgers, "%s/%s", layout->dir, folder);
    enum fs_status status = audit_runs_read(ledgers, audit.runs, &audit.run_count, err);
    if (status == ST_OK) {
        status = audit_domains(&audit, layout, layout_has_apps(layout, account) ? apps : NULL);
    }
    audit_add_up(audit.runs, audit.run_count, sum);
    audit_runs_free(audit.runs, audit.run_count);
    return status;
}

enum fs_status audit_lab(const char *dir, bool in_mirrors, struct audit_sum *sum,
                         struct audit_apps *apps, struct strbuf *json, struct err *err)
{
    struct audit_sum sums[LAB_ACCOUNTS_MAX];
    struct lab_layout layout = {.dir = ""};
    char found[LAB_PATH_BYTES];
    TRY(up_resolve_dir(dir, found, sizeof found, err));
    TRY(layout_load(found, &layout, err));
    int count = layout_account_count(&layout);
    struct json_out out = json_out_object(json);
    json_open(&out, "streams", '[');
    for (int i = 0; i < count; i++) {
        TRY(audit_account(&layout, i, in_mirrors, &sums[i], apps, &out, err));
    }
    *sum = (struct audit_sum){.acked = 0};
    json_close(&out, ']');
    json_open(&out, "accounts", '[');
    for (int i = 0; i < count; i++) {
        json_open(&out, NULL, '{');
        json_text(&out, "account", accounts_name(i));
        audit_put_ranges(&out, &sums[i].ranges, &lab_accounts[i]);
        put_sum(&out, &sums[i]);
        audit_merge(sum, &sums[i]);
    }
    json_close(&out, ']');
    audit_apps_put(&out, apps);
    put_sum(&out, sum);
    return json->has_failed ? err_set(err, ST_IO, "out of memory") : ST_OK;
}
