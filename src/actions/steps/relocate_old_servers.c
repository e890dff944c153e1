/*
 * relocate_old_servers.c - keep an application's update from harming a move before nats-server 2.15.
 *
 * See: step_relocate.c; docs/SERVERS.md; tests/integration/keep_names/move_declaring.py
 */
#include "step_relocate.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/core/edit.h"
#include "farshore/core/json_out.h"
#include "farshore/core/listed.h"
#include "farshore/core/relocate.h"
#include "farshore/core/wide.h"

#define QUIET_KEY "farshore.quiet"
#define QUIET_NS (5 * NS_PER_S) /* without another client's update, before one replica may move */
#define QUIET_TRIES 6
#define ANCHOR_PREFIX "FARSHORE_MOVE_"
#define ANCHORS 12 /* each lands on half of the servers, so 1 in 4096 servers gets none */
#define ANCHOR_IDLE_NS (60 * NS_PER_MINUTE) /* then the servers delete those of a dead run */
#define SILENT_NS NS_PER_S                  /* until the servers are asked why a move is silent */
#define REJOIN_NS (60 * NS_PER_S)           /* for a disrupted stream and its consumers to elect */

/* ---- anchors ---- */

bool relocate_needs_anchors(const struct step_ctx *ctx)
{
    return plan_step_value(ctx->step, RELOCATE_OLD_SERVERS) != NULL &&
           json_has(json_span_text(ctx->body), "retention");
}

void relocate_create_anchors(struct step_ctx *ctx)
{
    for (int i = 1; i <= ANCHORS; i++) {
        char name[NAME_BYTES], subject[STEP_SUBJECT_BYTES];
        struct api_reply reply = {0};
        struct strbuf body;
        (void)snprintf(name, sizeof(name), ANCHOR_PREFIX "%d", i);
        (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.DURABLE.CREATE.%s.%s",
                       ctx->step->stream, name);
        strbuf_init(&body, alloc_heap());
        struct json_out out = json_out_object(&body);
        json_text(&out, "stream_name", ctx->step->stream);
        json_open(&out, "config", '{');
        json_text(&out, "durable_name", name);
        json_text(&out, "ack_policy", "explicit");
        json_int(&out, "inactive_threshold", ANCHOR_IDLE_NS);
        json_close(&out, '}');
        json_close(&out, '}');
        const struct api_request request = {.region = ctx->step->region,
                                            .subject = subject,
                                            .body = body.text,
                                            .is_unanswered = true};
        if (!body.has_failed) {
            (void)api_change(ctx->api, &ctx->right, &request, &reply, NULL);
        }
        api_reply_end(&reply);
        strbuf_destroy(&body);
    }
}

void relocate_delete_consumer(struct step_ctx *ctx, const char *name)
{
    char subject[STEP_SUBJECT_BYTES];
    struct api_reply reply = {0};
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.DELETE.%s.%s", ctx->step->stream,
                   name);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .wait_ns = NS_PER_S};
    (void)api_change(ctx->api, &ctx->right, &request, &reply, NULL);
    api_reply_end(&reply);
}

void relocate_delete_anchors(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    char subject[STEP_SUBJECT_BYTES], name[NAME_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.NAMES.%s", ctx->step->stream);
    if (relocate_needs_anchors(ctx) && step_query(ctx, subject, NULL, &reply) == STEP_CHECK_YES) {
        for (int i = 1; i <= ANCHORS; i++) {
            (void)snprintf(name, sizeof(name), ANCHOR_PREFIX "%d", i);
            if (step_lists(json_get(json_span_buf(&reply.body), "consumers"), name)) {
                relocate_delete_consumer(ctx, name);
            }
        }
    }
    api_reply_end(&reply);
}

/* ---- one replica ---- */

/*
 * Before 2.15, any update of a moving stream with one replica detaches it from its Raft group, and
 * the next one attaches it again. Its two servers diverge, and it may never respond or arrive. An
 * update to two replicas ends the move, and one back to a single replica keeps the leader's copy.
 * That is too slow for a client that keeps updating, so the move begins only while none does.
 */

enum fs_status relocate_refuse_fragile(const struct step_ctx *ctx, const struct position *at,
                                       struct err *err)
{
    return err_set(err, ST_REFUSED,
                   "%.100s stays in %.60s: another client keeps updating it, and before 2.15 "
                   "nats-server can lose a stream with one replica that is updated while it moves. "
                   "Stop that application, and resume the run",
                   ctx->step->stream, at->region);
}

/* value: that of QUIET_KEY, or "" to remove it. */
static enum fs_status renew_quiet(const char *config, size_t config_bytes, const char *value,
                                  size_t value_bytes, struct strbuf *out, struct err *err)
{
    const struct edit edits[] = {
        {"_nats.ver", NULL}, {"_nats.level", NULL}, {QUIET_KEY, value_bytes > 0 ? value : NULL}};
    return edit_metadata(config, config_bytes, edits, ARRAY_COUNT(edits), out, err);
}

enum fs_status relocate_await_quiet(struct step_ctx *ctx, const struct position *at,
                                    struct api_reply *reply, struct err *err)
{
    const char *planned = ctx->body;
    enum fs_status status = ST_OK;
    bool is_quiet = false;
    for (int i = 0; i < QUIET_TRIES && !is_quiet && !(i > 0 && step_is_stopping(ctx)); i++) {
        struct json_span config = {0};
        struct api_reply info = {0};
        ctx->body = "\"true\"";
        status = step_update(ctx, renew_quiet, reply, err);
        if (status == ST_OK && reply->outcome != OUTCOME_REFUSED) {
            ctx->was_sent = true;
            relocate_report_status(ctx, "checking that no application is updating the stream");
            clock_sleep_ns(QUIET_NS);
            status = step_query_config(ctx, &info, &config, err);
            is_quiet = json_member(json_get(config, "metadata"), QUIET_KEY).length > 0;
            ctx->body = "";
            status = is_quiet ? step_send_renewed(ctx, renew_quiet, config, reply, err) : status;
        }
        api_reply_end(&info);
        ctx->body = planned;
        if (status != ST_OK || reply->outcome == OUTCOME_REFUSED) {
            return status;
        }
    }
    return is_quiet ? ST_OK : relocate_refuse_fragile(ctx, at, err);
}

struct config_search {
    const struct plan_step *step;
    struct strbuf *config;
    bool is_found;
};

static void take_unplaced(void *context, const struct listed_config *row)
{
    struct config_search *search = context;
    const struct plan_step *step = search->step;
    if (listed_is_stream(row, step->account_key, step->account, step->stream) &&
        !json_has(json_span(row->config, row->length), "placement")) {
        search->is_found = true;
        strbuf_reset(search->config);
        strbuf_put_bytes(search->config, row->config, row->length);
    }
}

static enum fs_status renew_replicas(const char *config, size_t config_bytes, const char *count,
                                     size_t count_bytes, struct strbuf *out, struct err *err)
{
    (void)count_bytes;
    const struct edit edit = {"num_replicas", count};
    struct strbuf read;
    strbuf_init(&read, out->alloc);
    enum fs_status status = plan_read_config(config, config_bytes, &read, err);
    status = status == ST_OK ? edit_object(read.text, read.length, &edit, 1, out, err) : status;
    strbuf_destroy(&read);
    return status;
}

bool relocate_halt_if_disrupted(struct step_ctx *ctx, struct watch *watch,
                                const struct position *at)
{
    int64_t quiet_ns = clock_mono_ns() - wide_later(watch->led_ns, watch->probed_ns);
    if (!relocate_is_fragile(ctx) ||
        (at != NULL ? !at->is_moving || at->has_desired || at->is_placed ||
                          json_has(relocate_declared_of(ctx), "tags")
                    : quiet_ns < SILENT_NS)) {
        return false;
    }
    struct api_reply reply = {0};
    struct strbuf config;
    struct config_search search = {.step = ctx->step, .config = &config};
    size_t holders = 0;
    strbuf_init(&config, alloc_heap());
    (void)step_query_servers(ctx, NULL, QUERY_LEAST_NS, &reply);
    for (const char *line = reply.body.text; line != NULL && *line != '\0';) {
        struct json_span jsz = json_span(line, strcspn(line, "\n")), data = json_get(jsz, "data");
        search.is_found = false;
        listed_configs(data.text, data.length, take_unplaced, &search);
        holders += search.is_found ? 1 : 0;
        line += jsz.length + (line[jsz.length] != '\0' ? 1 : 0);
    }
    watch->is_disrupted = holders > 1 && !config.has_failed;
    if (watch->is_disrupted) {
        const char *planned = ctx->body;
        ctx->body = "2";
        (void)step_send_renewed(ctx, renew_replicas, json_span_buf(&config), &reply, NULL);
        ctx->body = planned;
    }
    watch->probed_ns = clock_mono_ns();
    api_reply_end(&reply);
    strbuf_destroy(&config);
    return watch->is_disrupted;
}

/* True if each consumer has a leader, and its state on all of its replicas. */
static bool are_consumers_current(struct step_ctx *ctx)
{
    struct strbuf list;
    strbuf_init(&list, alloc_heap());
    bool is_current = api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &list,
                                         NULL, NULL) == ST_OK;
    for (struct json_list rows = json_list(json_span_buf(&list), "");
         is_current && json_list_object(&rows);) {
        is_current = json_has(rows.item, "cluster.leader");
        for (struct json_list peers = json_list(rows.item, "cluster.replicas");
             is_current && json_list_object(&peers);) {
            is_current = json_is_true(peers.item, "current");
        }
    }
    strbuf_destroy(&list);
    return is_current;
}

enum fs_status relocate_finish_halt(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct position at;
    relocate_report_status(ctx,
                           "another client's update has disrupted the move: repairing the stream");
    for (int64_t until_ns = clock_mono_ns() + REJOIN_NS;;) {
        clock_sleep_ns(REPORT_NS);
        enum step_check checked = relocate_query_position(ctx, &at);
        bool is_late = clock_mono_ns() >= until_ns;
        if (checked == STEP_CHECK_YES && !at.is_moving && !relocate_is_doubled(ctx, &at)) {
            return ST_OK;
        }
        if (checked == STEP_CHECK_YES && relocate_is_doubled(ctx, &at) &&
            (is_late || (at.has_quorum && are_consumers_current(ctx)))) {
            const char *planned = ctx->body;
            ctx->body = "1";
            enum fs_status status = step_update(ctx, renew_replicas, reply, err);
            ctx->body = planned;
            if (status == ST_OK && reply->outcome != OUTCOME_REFUSED && !is_late) {
                continue;
            }
        }
        if (is_late) {
            return err_set(err, ST_REFUSED,
                           "%.100s has not recovered from another client's update during its move, "
                           "which nats-server cannot handle for one replica before 2.15. Stop that "
                           "application, and resume the run",
                           ctx->step->stream);
        }
    }
}
