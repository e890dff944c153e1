/*
 * relocate_old_servers.c - work around what can harm or stall a move before nats-server 2.15.
 *
 * See: step_relocate.c; docs/variants/older-servers.md; tests/integration/keep_names/move_declaring.py
 */
#include "step_relocate.h"

#include <inttypes.h>
#include <stdio.h>

#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define QUIET_KEY "farshore.quiet"
#define QUIET_TRIES 6
#define ANCHOR_IDLE_NS (60 * NS_PER_MINUTE) /* then the servers delete those of a dead run */
#define SILENT_NS NS_PER_S                  /* until the servers are asked why a move is silent */
#define SHRINK_NS (15 * NS_PER_S) /* the end of WAIT_REJOIN, in which consumers are not awaited */
#define ELECTION_LEAST_NS (3 * NS_PER_S) /* without a leader; anything shorter is a slow reply */
#define RETURNS_MOST 3                   /* of the old leader, after it has handed over */

/* ---- anchors ---- */

bool relocate_needs_anchors(const struct step_ctx *ctx)
{
    return step_has_planned(ctx, RELOCATE_OLD_SERVERS) &&
           stream_config_of(step_body(ctx)).retention != RETENTION_UNSTATED;
}

void relocate_warn_of_limit(const struct step_ctx *ctx, const struct position *at,
                            const struct account_tier *tier)
{
    int64_t limit = account_tier_consumer_limit(tier, at->max_consumers);
    if (relocate_needs_anchors(ctx) && limit > 0 &&
        limit - wide_signed(at->consumers) < RELOCATE_ANCHORS) {
        step_show_status(ctx,
                         "max_consumers %" PRId64
                         " leaves no room for %d temporary consumers: an update of %.100s during "
                         "the move can delete its messages",
                         limit, RELOCATE_ANCHORS, ctx->step->stream);
    }
}

void relocate_create_anchors(struct step_ctx *ctx)
{
    const char *stream = ctx->step->stream;
    for (int i = 1; i <= RELOCATE_ANCHORS; i++) {
        char name[NAME_BYTES];
        API_REPLY(reply);
        (void)snprintf(name, sizeof(name), RELOCATE_ANCHOR_PREFIX "%d", i);
        const char *body = JSON_BODY(JSON_TEXT("stream_name", stream),
                                     JSON_NESTED("config", JSON_TEXT("durable_name", name),
                                                 JSON_TEXT("ack_policy", "explicit"),
                                                 JSON_INT("inactive_threshold", ANCHOR_IDLE_NS)));
        const struct api_request request = {.region = ctx->step->region,
                                            .subject = JS_SUBJECT(JS_DURABLE_CREATE, stream, name),
                                            .body = body,
                                            .is_unanswered = true};
        (void)api_change(ctx->api, &ctx->right, &request, &reply, NULL);
    }
}

void relocate_delete_consumer(struct step_ctx *ctx, const char *name)
{
    const char *subject = JS_SUBJECT(JS_CONSUMER_DELETE, ctx->step->stream, name);
    API_REPLY(reply);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .wait_ns = NS_PER_S};
    (void)api_change(ctx->api, &ctx->right, &request, &reply, NULL);
}

void relocate_delete_anchors(struct step_ctx *ctx)
{
    API_REPLY(reply);
    const char *subject = JS_SUBJECT(JS_CONSUMER_NAMES, ctx->step->stream);
    char name[NAME_BYTES];
    if (relocate_needs_anchors(ctx) && step_query(ctx, subject, NULL, &reply) == STEP_CHECK_YES) {
        for (int i = 1; i <= RELOCATE_ANCHORS; i++) {
            (void)snprintf(name, sizeof(name), RELOCATE_ANCHOR_PREFIX "%d", i);
            if (json_lists_text(json_span_buf(&reply.body), "consumers", name)) {
                relocate_delete_consumer(ctx, name);
            }
        }
    }
}

/* ---- one replica ---- */

/*
 * Before 2.15, any update of a moving stream with one replica detaches it from its Raft group, and
 * the next one attaches it again. Its two servers diverge, and it may never respond or arrive. An
 * update to two replicas ends the move, and one back to a single replica keeps the leader's copy.
 * That is too slow for a client that keeps updating, so the move begins only while none does.
 *
 * The same repair ends a livelock. If the new replica has not requested its copy within half a
 * second, the old one hands over to it. That replica cannot lead, and its request, which it repeats
 * every 5 s, finds no leader. The old one is elected again, and hands over again.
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
    bool is_quiet = false, is_confirmed = false;
    for (int i = 0; i < QUIET_TRIES && !is_quiet && !(i > 0 && step_is_stopping(ctx)); i++) {
        struct json_span config = {0};
        API_REPLY(info);
        ctx->body = "\"true\"";
        status = step_update(ctx, renew_quiet, reply, err);
        if (status == ST_OK && reply->outcome != OUTCOME_REFUSED) {
            ctx->was_sent = true;
            is_confirmed = reply->outcome == OUTCOME_OK;
            step_show_status(ctx, "checking that no application is updating the stream");
            wait_sleep(DELAY_QUIET_NS);
            status = step_query_config(ctx, &info, &config, err);
            is_quiet = json_member(stream_config_of(config).metadata, QUIET_KEY).length > 0;
            ctx->body = "";
            status = is_quiet ? step_send_renewed(ctx, renew_quiet, config, reply, err) : status;
        }
        ctx->body = planned;
        if (status != ST_OK || reply->outcome == OUTCOME_REFUSED) {
            return status;
        }
    }
    if (!is_quiet && !is_confirmed) { /* the key may never have been set */
        return err_set(err, ST_TIMEOUT,
                       "%.100s stays in %.60s: the servers did not confirm an update of its "
                       "metadata. Resume the run when they respond again",
                       ctx->step->stream, at->region);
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
        stream_config_of(json_span(row->config, row->length)).placement.raw.length == 0) {
        search->is_found = true;
        strbuf_reset(search->config);
        strbuf_put_bytes(search->config, row->config, row->length);
    }
}

static enum fs_status renew_replicas(const char *config, size_t config_bytes, const char *count,
                                     size_t, struct strbuf *out, struct err *err)
{
    const struct edit edit = {"num_replicas", count};
    TEXT_BUF_IN(read, out->alloc);
    TRY(plan_read_config(config, config_bytes, &read, err));
    return edit_object(read.text, read.length, &edit, 1, out, err);
}

/* True if two servers list the stream without a placement, as after an application's update during
 * its move. A detached stream does not respond, so its config comes from their JSZ. */
static bool find_detached(struct step_ctx *ctx, struct strbuf *config)
{
    API_REPLY(reply);
    struct config_search search = {.step = ctx->step, .config = config};
    size_t holders = 0;
    if (ctx->options != NULL && ctx->options->has_no_system_account) {
        return false;
    }
    (void)step_query_servers(ctx, NULL, QUERY_LEAST_NS, &reply);
    for (struct json_lines lines = json_lines(json_span_buf(&reply.body));
         json_lines_next(&lines);) {
        struct json_span data = json_get(lines.item, "data");
        search.is_found = false;
        listed_configs(data.text, data.length, take_unplaced, &search);
        holders += search.is_found ? 1 : 0;
    }
    return holders > 1 && !config->has_failed;
}

bool relocate_is_detached(struct step_ctx *ctx)
{
    TEXT_BUF(config);
    return relocate_is_fragile(ctx) && find_detached(ctx, &config);
}

static bool is_halted(void *context)
{
    struct position at;
    (void)relocate_query_position(context, &at);
    return relocate_is_doubled(context, &at);
}

/* End the move by an update to two replicas. False if that was not sent, or was refused. With
 * is_seen, api_change() also sends it to a stream that it cannot read first. */
static bool send_halt(struct step_ctx *ctx, struct json_span config)
{
    API_REPLY(reply);
    TEXT_BUF(body);
    enum fs_status status = renew_replicas(config.text, config.length, "2", 1, &body, NULL);
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = ctx->step->subject,
                                        .body = body.text,
                                        .is_seen = is_halted,
                                        .context = ctx};
    bool is_sent = status == ST_OK &&
                   api_change(ctx->api, &ctx->right, &request, &reply, NULL) == ST_OK &&
                   reply.outcome != OUTCOME_REFUSED;
    ctx->was_sent = ctx->was_sent || is_sent;
    return is_sent;
}

bool relocate_halt_detached(struct step_ctx *ctx)
{
    TEXT_BUF(config);
    bool is_sent = relocate_is_fragile(ctx) && find_detached(ctx, &config) &&
                   send_halt(ctx, json_span_buf(&config));
    if (is_sent) {
        step_show_status(ctx,
                         "another client's update has disrupted the move: repairing the stream");
    }
    return is_sent;
}

static bool halt_if_circling(struct step_ctx *ctx, struct watch *watch, const struct position *at)
{
    struct json_span config = {0};
    API_REPLY(info);
    if (!watch->has_seen_move || text_equal(at->region, ctx->step->expect) ||
        clock_mono_ns() - watch->led_ns < ELECTION_LEAST_NS || ++watch->returns < RETURNS_MOST) {
        return false;
    }
    bool is_sent = step_query_config(ctx, &info, &config, NULL) == ST_OK && send_halt(ctx, config);
    if (is_sent) {
        step_show_status(ctx, "the new replica gets no copy, because the leader keeps "
                              "changing: repairing the stream");
    }
    return is_sent;
}

enum halt relocate_halt_if_needed(struct step_ctx *ctx, struct watch *watch,
                                  const struct position *at)
{
    if (at != NULL && relocate_is_doubled(ctx, at)) {
        return HALT_FOUND;
    }
    if (!relocate_is_fragile(ctx) || (at != NULL && (!at->is_moving || at->has_desired))) {
        return HALT_NONE;
    }
    if (at != NULL && (at->is_placed || json_has(relocate_declared_of(ctx), "tags"))) {
        return halt_if_circling(ctx, watch, at) ? HALT_CIRCLING : HALT_NONE;
    }
    if (at == NULL && clock_mono_ns() - wide_later(watch->led_ns, watch->probed_ns) < SILENT_NS) {
        return HALT_NONE;
    }
    bool is_sent = relocate_halt_detached(ctx);
    watch->probed_ns = clock_mono_ns();
    return is_sent ? HALT_UPDATED : HALT_NONE;
}

/* True if each consumer has a leader, and its state on all of its replicas. */
static bool are_consumers_current(struct step_ctx *ctx)
{
    TEXT_BUF(list);
    bool is_current = api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &list,
                                         NULL, NULL) == ST_OK;
    for (struct json_list rows = json_list(json_span_buf(&list), "");
         is_current && json_list_object(&rows);) {
        is_current = json_has(rows.item, "cluster.leader");
        struct stream_peers peer = stream_peers_of(json_get(rows.item, "cluster.replicas"));
        while (is_current && stream_peers_next(&peer)) {
            is_current = peer.is_current;
        }
    }
    return is_current;
}

enum fs_status relocate_finish_halt(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct position at = {0};
    for (struct wait wait = wait_begin(WAIT_REJOIN); wait_retry(&wait);) {
        const struct position before = at;
        /* A detached replica may answer once as the leader, and one that lacks messages steps down. */
        if (relocate_query_position(ctx, &at) != STEP_CHECK_YES ||
            !text_equal(at.leader, before.leader)) {
            continue;
        }
        if (!at.is_moving && !relocate_is_doubled(ctx, &at)) {
            return ST_OK;
        }
        bool is_overdue = wait_elapsed_ns(&wait) >= wait.time.limit_ns - SHRINK_NS;
        if (relocate_is_doubled(ctx, &at) &&
            (is_overdue || (at.has_quorum && are_consumers_current(ctx)))) {
            const char *planned = ctx->body;
            ctx->body = "1";
            (void)step_update(ctx, renew_replicas, reply, NULL);
            ctx->body = planned;
        }
    }
    return err_set(
        err, ST_REFUSED,
        "%.100s %s after its move was ended by an update to two replicas. Check the logs "
        "of its servers, and resume the run, which gives it one replica again",
        ctx->step->stream, at.leader[0] == '\0' ? "has no leader" : "is still on two servers");
}
