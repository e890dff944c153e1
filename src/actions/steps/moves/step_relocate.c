/*
 * step_relocate.c - move a stream to another region by an update of its placement.
 *
 * Facts: the servers add the new replicas to the stream's Raft group, copy the messages, hand over the
 *        leadership, and remove the old replicas. Meanwhile the group needs both regions: if one dies,
 *        the stream has no leader until that region returns or the move is cancelled. Before 2.15 a
 *        cancelled move leaves the new placement in the config, and only a changed placement starts a move.
 *        Before 2.15 the old replicas also stay while a consumer is on one of them, and a consumer that is
 *        created during the move gets random servers of both regions, and never moves.
 *        An update without a placement neither starts nor stops a move. One with only tags moves the stream
 *        to its sender's region. From 2.15 on, the retention can change neither with a move nor during one.
 *        Before 2.15 an update can harm a move in two ways: see relocate_old_servers.c.
 * Rules: applications may update the stream at any moment, so only its replicas show where it is.
 *        A move is cancelled only while the old replicas are known to have every acknowledged message:
 *        the last leader that this step saw was one of them. And only if a region is silent: busy servers
 *        can leave a move without a leader for long, and a cancel resets the consumers that have moved.
 * See:   src/core/plan/moves/plan_relocate.c; docs/guide/switch-over.md "Switchover"
 */
#include "step_relocate.h"

#include <inttypes.h>
#include <string.h>

#include "actions/steps/step.h"
#include "actions/streams/move_space.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/placement.h"
#include "farshore/core/formats/server_space.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/util/wide.h"

#define QUERY_MOST_NS (2 * NS_PER_S)
#define GATHER_FIRST_NS (100 * NS_PER_MS) /* four times as long while too few servers reply */
#define GATHER_MOST_NS (1600 * NS_PER_MS)
#define SERVERS_MOST 256                /* of a region, whose free space is compared */
#define LEADERLESS_NS (20 * NS_PER_S)   /* longer than an election */
#define LOSSES_MOST 120                 /* leader losses, which take about 5 s each */
#define STEP_DOWN_NS (30 * NS_PER_S)    /* for an old replica to step down after the copy */
#define RESTING_NS (10 * NS_PER_S)      /* for an accepted update to show as a move */
#define STARTS_MOST 5                   /* accepted updates, if other clients keep undoing them */
#define WAKE_FIRST_NS (400 * NS_PER_MS) /* a leader queries its new replicas again no sooner */
#define WAKE_AGAIN_NS NS_PER_S
#define POLL_DELAYS 6 /* the pause between two polls, in response times */
#define WAKES_MOST 3
#define DISRUPTIONS_MOST 2
#define LIVELOCKS_MOST 3

/* ---- where a stream is ---- */

static void read_text(struct json_span from, const char *path, char out[NAME_BYTES])
{
    char raw[NAME_BYTES];
    bool is_read = json_get_text(from, path, raw, sizeof(raw));
    text_clean(out, NAME_BYTES, raw, is_read ? strlen(raw) : 0);
}

static bool keeps_newest(const struct stream_info *info)
{
    uint64_t age_ns = info->config.max_age_ns;
    bool is_young = info->last_ns > 0 &&
                    (uint64_t)(clock_wall_ns() - info->last_ns + 60 * NS_PER_MINUTE) < age_ns;
    bool may_expire = info->config.allow_msg_ttl || (age_ns > 0 && !is_young);
    return info->config.retention == RETENTION_LIMITS && !may_expire;
}

void relocate_read_position(const struct step_ctx *ctx, struct json_span info, struct position *out)
{
    const struct stream_info view = stream_info_of(info);
    const struct stream_config *config = &view.config;
    uint64_t peers = 1, current = 1;
    int64_t lag = 0;
    *out = (struct position){
        .is_placed = stream_config_is_placed_in(config, ctx->step->expect),
        .is_in_memory = config->is_in_memory,
        .removes_acked = config->removes_acked,
        .is_over_limit = config->discards_new && step_refuses_own_messages(info),
        .has_desired = view.cluster.is_moving,
        .is_blocked = json_is_text(view.cluster.raw, "desired.status.type", "blocked"),
        .replicas = config->num_replicas > 0 ? config->num_replicas : 1,
        .keeps_newest = keeps_newest(&view),
        .is_bounded = config->max_bytes > 0 || config->max_msgs > 0 || config->replaces_messages,
        .first_seq = view.state.first_seq,
        .last_seq = view.state.last_seq,
        .max_bytes = config->max_bytes,
        .consumers = view.consumer_count,
        .max_consumers = config->max_consumers,
        .messages = view.state.messages,
        .bytes = view.state.bytes};
    read_text(view.cluster.name, "", out->region);
    read_text(view.cluster.leader, "", out->leader);
    read_text(view.cluster.raw, "desired.status.description", out->status);
    read_text(config->placement.cluster, "", out->placed);
    for (struct stream_peers peer = stream_peers_of(view.cluster.replicas);
         stream_peers_next(&peer);) {
        peers++;
        current += peer.is_current ? 1 : 0;
        lag = wide_add(lag, wide_signed(peer.lag));
    }
    out->missing = ((uint64_t)lag + out->replicas - 1) / out->replicas;
    out->missing = out->missing < out->messages ? out->missing : out->messages;
    out->is_moving = peers > out->replicas || out->has_desired;
    out->has_quorum = 2 * current > peers;
}

enum step_check relocate_query_position(struct step_ctx *ctx, struct position *out)
{
    API_REPLY(reply);
    *out = (struct position){0};
    TRY_CHECK(step_query_stream(ctx, ctx->step->stream, &reply));
    relocate_read_position(ctx, json_span_buf(&reply.body), out);
    if (out->leader[0] == '\0' || out->region[0] == '\0') {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%.100s has no leader", ctx->step->stream);
    }
    return STEP_CHECK_YES;
}

struct json_span relocate_declared_of(const struct step_ctx *ctx)
{
    return step_planned(ctx, RELOCATE_DECLARED);
}

/* After a cancelled move, the returning servers of its target may rejoin the stream's Raft group
 * and then leave it without a quorum (seen on 2.12.15). Any update repairs that, so no leader is
 * required here. */
static bool is_cancelled(const struct step_ctx *ctx, const struct position *at)
{
    return at->is_placed && !at->is_moving && at->region[0] != '\0' &&
           !text_equal(at->region, ctx->step->expect);
}

/* ---- the servers of a region ---- */

struct servers {
    size_t count;                     /* that responded */
    size_t tagged;                    /* of those, with all tags of the declared placement */
    int64_t free_bytes[SERVERS_MOST]; /* largest first */
};

static void add_server(struct servers *servers, int64_t free_bytes)
{
    size_t at = servers->count++;
    for (; at > 0 && servers->free_bytes[at - 1] < free_bytes; at--) {
        servers->free_bytes[at] = servers->free_bytes[at - 1];
    }
    servers->free_bytes[at] = free_bytes;
}

/* The watchers' reports, one on each line. Those that are missing leave their disks unknown. */
static void query_disks(struct step_ctx *ctx, struct api_reply *reply)
{
    uint64_t count = step_planned_u64(ctx, RELOCATE_WATCHERS);
    const struct api_request request = {.region = ctx->step->expect,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .is_shared = true,
                                        .subject = WATCHER_STATUS_SUBJECT,
                                        .wait_ns = GATHER_MOST_NS,
                                        .reply_count = count};
    if (count > 0) {
        (void)api_read(ctx->api, &request, reply, NULL);
    }
}

/* What the server may take by its limit, unless its disk has less. max_bytes takes nothing there. */
static int64_t free_bytes_of(struct json_span jsz, const struct position *at,
                             const struct api_reply *disks)
{
    const struct server_space space = server_space_read(json_get(jsz, "data"), at->is_in_memory);
    int64_t bytes = wide_signed(at->bytes), unused = wide_count(wide_signed(at->max_bytes) - bytes);
    for (struct json_lines lines = json_lines(json_span_buf(&disks->body));
         json_lines_next(&lines);) {
        struct watcher_report report;
        if (watcher_report_parse(lines.item, &report) && report.disk.is_known &&
            json_is_text(jsz, "server.name", report.server)) {
            return wide_least(server_space_free(&space),
                              wide_add(wide_signed(report.disk.free_bytes), unused));
        }
    }
    return server_space_free(&space);
}

/* Concurrent moves share the requests. They go through that region, so no backlog delays a reply.
 * at: the stream that needs space; NULL if the servers are only counted.
 * enough: so many replies end the wait; 0 if none do. */
static enum fs_status query_servers(struct step_ctx *ctx, const char *region,
                                    const struct position *at, int64_t wait_ns, size_t enough,
                                    struct servers *out, struct err *err)
{
    API_REPLY(reply);
    API_REPLY(disks);
    TEXT_BUF(filter);
    JSON_PUT(&filter, JSON_TEXT("cluster", region));
    if (at != NULL && !at->is_in_memory) {
        query_disks(ctx, &disks);
    }
    const struct api_request request = {.region = region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .is_shared = true,
                                        .subject = SYS_PING_JSZ,
                                        .body =
                                            enough > 0 && !filter.has_failed ? filter.text : NULL,
                                        .wait_ns = wait_ns,
                                        .reply_count = enough};
    enum fs_status status = api_read(ctx->api, &request, &reply, err);
    out->count = out->tagged = 0;
    struct json_span tags = json_get(relocate_declared_of(ctx), "tags");
    for (struct json_lines jsz = json_lines(json_span_buf(&reply.body));
         status == ST_OK && json_lines_next(&jsz);) {
        if (json_is_text(jsz.item, "server.cluster", region) && out->count < SERVERS_MOST) {
            add_server(out, at != NULL ? free_bytes_of(jsz.item, at, &disks) : 0);
            out->tagged += placement_matches_tags(json_get(jsz.item, "server.tags"), tags) ? 1 : 0;
        }
    }
    return status;
}

/* ---- the goal ---- */

/* True if the stream is to move with its declared placement of only tags: the planned placement has
 * the same tags, or enough servers in the step's region do. Otherwise it keeps the planned one. */
static bool moves_by_tags(struct step_ctx *ctx, const struct position *at)
{
    struct json_span tags = json_get(relocate_declared_of(ctx), "tags");
    if (tags.length == 0) {
        return false;
    }
    struct json_span planned = stream_config_of_text(ctx->body).placement.tags;
    if (tags.length == planned.length && memcmp(tags.text, planned.text, tags.length) == 0) {
        return true;
    }
    struct servers servers;
    return query_servers(ctx, ctx->step->expect, NULL, GATHER_MOST_NS, 0, &servers, NULL) ==
               ST_OK &&
           servers.tagged >= at->replicas;
}

/* True if the stream still has the placement that moved it, although its owner declares none. */
static bool has_stray_placement(const struct step_ctx *ctx, const struct position *at)
{
    return at->is_placed && relocate_declared_of(ctx).length > 0 &&
           !json_has(relocate_declared_of(ctx), "tags");
}

/* True if the stream is in the step's region, and no other move has to follow. */
static bool is_in_region(struct step_ctx *ctx, const struct position *at)
{
    return !at->is_moving && text_equal(at->region, ctx->step->expect) &&
           (at->is_placed ? !moves_by_tags(ctx, at) : at->placed[0] == '\0');
}

bool relocate_is_fragile(const struct step_ctx *ctx)
{
    return text_equal(plan_step_value(ctx->step, RELOCATE_OLD_SERVERS), "1");
}

static bool is_mirror(const struct step_ctx *ctx)
{
    return step_has_planned(ctx, RELOCATE_APART_FROM);
}

bool relocate_is_doubled(const struct step_ctx *ctx, const struct position *at)
{
    return relocate_is_fragile(ctx) && at->replicas == 2;
}

static bool has_arrived(struct step_ctx *ctx, const struct position *at)
{
    return at->has_quorum && !has_stray_placement(ctx, at) && !relocate_is_doubled(ctx, at) &&
           is_in_region(ctx, at);
}

/* For a mirror: NO if another client has meanwhile sent its origin to the mirror's region. */
static enum step_check query_apart(struct step_ctx *ctx)
{
    char origin[STREAM_NAME_BYTES];
    const char *region = ctx->step->expect;
    if (!step_planned_text(ctx, RELOCATE_APART_FROM, origin, sizeof(origin))) {
        return STEP_CHECK_YES;
    }
    API_REPLY(reply);
    enum step_check checked = step_query_stream(ctx, origin, &reply);
    const struct stream_info info = step_info_of(&reply);
    bool is_led_there = stream_info_is_in(&info, region) && info.cluster.has_leader;
    TRY_CHECK(checked);
    if (is_led_there || stream_config_is_placed_in(&info.config, region)) {
        return step_report(
            ctx, STEP_CHECK_NO,
            "%.100s goes back to %.60s, because another client has updated its "
            "placement. Remove `placement` from that application or NACK object, then "
            "plan the move again",
            origin, region);
    }
    return STEP_CHECK_YES;
}

/* A busy server that has just given up the origin can still respond as if it had it. */
static enum step_check check_apart(struct step_ctx *ctx)
{
    struct wait wait = step_wait(ctx, WAIT_OLD_REPLICA);
    enum step_check checked = query_apart(ctx);
    while (checked == STEP_CHECK_NO && wait_pause(&wait)) {
        checked = query_apart(ctx);
    }
    return checked;
}

static void note_place(struct step_ctx *ctx, const struct position *at)
{
    step_note(ctx, "%.100s is %s %.100s, leader %.100s", ctx->step->stream,
              at->is_moving ? "moving, with its leader in" : "in", at->region, at->leader);
}

static enum step_check check_moved(struct step_ctx *ctx)
{
    struct position at;
    enum step_check checked = relocate_query_position(ctx, &at);
    if (checked != STEP_CHECK_YES) {
        bool can_repair = is_cancelled(ctx, &at) ||
                          (checked == STEP_CHECK_NO_RESPONSE && relocate_is_detached(ctx));
        return can_repair ? STEP_CHECK_NO : checked;
    }
    note_place(ctx, &at);
    return has_arrived(ctx, &at) ? check_apart(ctx) : STEP_CHECK_NO;
}

/* ---- space for the new replicas: servers check only a stream's max_bytes ---- */

/* Whose free space counts. The first replies need no timeout, but may show less than there is. */
enum space_sample {
    SPACE_OF_FIRST, /* as many servers as the stream has replicas */
    SPACE_OF_ALL,
};

/* *out: the bytes that are free on each of as many servers as the stream has replicas. */
static enum fs_status check_server_space(struct step_ctx *ctx, const struct position *at,
                                         enum space_sample sample, int64_t bytes, int64_t *out,
                                         struct err *err)
{
    const char *region = ctx->step->expect;
    struct servers servers = {0};
    size_t fitting = 0, enough = sample == SPACE_OF_FIRST ? at->replicas : 0;
    for (int64_t wait_ns = enough > 0 ? GATHER_MOST_NS : GATHER_FIRST_NS; wait_ns <= GATHER_MOST_NS;
         wait_ns *= 4) {
        TRY(query_servers(ctx, region, at, wait_ns, enough, &servers, err));
        for (fitting = 0; fitting < servers.count && servers.free_bytes[fitting] > 0 &&
                          servers.free_bytes[fitting] >= bytes;) {
            fitting++;
        }
        if (fitting >= at->replicas) {
            *out = servers.free_bytes[at->replicas - 1];
            return ST_OK;
        }
    }
    char size[NUMBER_TEXT_BYTES];
    number_print_bytes(size, bytes);
    return err_set(err, servers.count < at->replicas ? ST_TIMEOUT : ST_REFUSED,
                   "%.100s needs %s on each of %" PRIu64 " servers in %.100s. %zu responded, and "
                   "%zu have that much JetStream storage free and not reserved",
                   ctx->step->stream, size, at->replicas, region, servers.count, fitting);
}

/* Old and new replicas both count against the account's limit. Above it, all publishes fail. */
static enum fs_status claim_space(struct step_ctx *ctx, const struct position *at,
                                  enum space_sample sample, struct move_claim **out,
                                  struct err *err)
{
    const struct move_need need = {
        .region = ctx->step->expect,
        .account = plan_step_key(ctx->step),
        .is_in_memory = at->is_in_memory,
        .server_bytes = wide_signed(at->max_bytes > at->bytes ? at->max_bytes : at->bytes),
        .account_bytes = wide_scale(wide_signed(at->bytes), wide_signed(at->replicas), 1)};
    struct account_tier tier;
    int64_t server_free = -1;
    uint64_t mark = move_space_mark(ctx->space);
    TRY(step_check_account_space(ctx, wide_signed(at->replicas), wide_signed(at->bytes),
                                 at->is_in_memory, &tier, err));
    if (!text_equal(at->region, ctx->step->expect) &&
        (ctx->options == NULL || !ctx->options->has_no_system_account)) {
        TRY(check_server_space(ctx, at, sample, need.server_bytes, &server_free, err));
    }
    if (!move_space_claim(ctx->space, mark, &need, server_free,
                          tier.free_bytes[at->is_in_memory ? 1 : 0], out)) {
        return err_set(err, ST_REFUSED,
                       "%.100s does not fit into %.100s or into its account's limit beside the "
                       "streams that are still moving. Resume the run when they have arrived",
                       ctx->step->stream, ctx->step->expect);
    }
    relocate_warn_of_limit(ctx, at, &tier);
    return ST_OK;
}

static enum fs_status refuse_stopped(const struct step_ctx *ctx, struct err *err)
{
    return err_set(err, ST_REFUSED, "the run was stopped before %.200s began to move",
                   ctx->step->stream);
}

/* Other streams free space when their mirrors leave the target, so give up only once none of them can. */
static enum fs_status await_space(struct step_ctx *ctx, const struct position *at,
                                  struct move_claim **out, struct err *err)
{
    if (claim_space(ctx, at, SPACE_OF_FIRST, out, NULL) == ST_OK) {
        return ST_OK;
    }
    enum fs_status status = claim_space(ctx, at, SPACE_OF_ALL, out, err);
    if (status != ST_REFUSED || ctx->space == NULL) {
        return status;
    }
    step_show_status(ctx, "not enough free space: waiting for the other moves");
    move_space_count_waiting(ctx->space, 1);
    if (ctx->ticket != NULL) { /* the other moves need the link to free that space */
        link_pace_leave(ctx->link, ctx->ticket);
    }
    struct wait wait = step_wait(ctx, WAIT_MOVE_SPACE);
    while (status == ST_REFUSED && !wait_is_over(&wait)) {
        if (move_space_may_grow(ctx->space)) {
            wait.time.limit_ns = WAIT_NO_LIMIT;
        } else if (wait.time.limit_ns == WAIT_NO_LIMIT) {
            wait = step_wait(ctx, WAIT_MOVE_SPACE);
        }
        (void)wait_pause(&wait);
        *err = (struct err){0};
        status = claim_space(ctx, at, SPACE_OF_ALL, out, err);
    }
    move_space_count_waiting(ctx->space, -1);
    TRY(status);
    while (!step_await_link(ctx)) {
        if (step_is_stopping(ctx)) {
            TRY(refuse_stopped(ctx, err));
        }
    }
    return ST_OK;
}

/* ---- waiting for the servers ---- */

static void report_progress(struct step_ctx *ctx, const struct watch *watch,
                            const struct position *at)
{
    char done[NUMBER_TEXT_BYTES], all[NUMBER_TEXT_BYTES];
    char rate[NUMBER_TEXT_BYTES], left[DURATION_TEXT_BYTES];
    double each = at->messages > 0 ? (double)at->bytes / (double)at->messages : 0;
    double seconds = (double)(watch->led_ns - watch->begun_ns) / (double)NS_PER_S;
    double per_s = seconds > 0 ? (double)(watch->copied - watch->first_copied) / seconds : 0;
    number_print_bytes(done, (int64_t)(each * (double)(at->messages - at->missing)));
    number_print_bytes(all, (int64_t)at->bytes);
    if (at->missing > 0 && per_s > 0) {
        double left_s = (double)at->missing / per_s;
        number_print_bytes(rate, (int64_t)(each * per_s));
        duration_print_age(left, (int64_t)(left_s < 1e9 ? left_s : 1e9) * NS_PER_S);
        step_show_status(ctx, "copied about %s of %s, %s/s, %s left", done, all, rate, left);
    } else {
        step_show_status(ctx, "moving %s, leader %.100s%s%.200s", all, at->leader,
                         at->status[0] != '\0' ? ": " : "", at->status);
    }
}

static void note_position(struct step_ctx *ctx, struct watch *watch, const struct position *at)
{
    uint64_t copied = at->messages - at->missing;
    watch->led_ns = clock_mono_ns();
    watch->is_led_from_source = !text_equal(at->region, ctx->step->expect);
    watch->is_inbound = at->placed[0] != '\0' ? at->is_placed : watch->is_inbound;
    if (at->is_moving && watch->is_led_from_source && !watch->has_seen_move) {
        watch->ends->kept = watch->ends->kept.keeps_newest ? watch->ends->kept : *at;
        if (relocate_needs_anchors(ctx) && relocate_is_fragile(ctx)) {
            relocate_create_anchors(ctx);
        }
    }
    watch->has_seen_move = watch->has_seen_move || at->is_moving;
    if (at->missing > 0 && (!watch->is_begun || copied < watch->copied)) {
        watch->is_begun = true; /* the lag is not reported before the copy has begun */
        watch->begun_ns = watch->led_ns;
        watch->first_copied = watch->copied = copied;
        watch->backlog = at->messages;
        watch->least_missing = at->missing;
    } else if (at->missing > 0 && copied > watch->copied) {
        /* A replica that only keeps up with the publishers brings the move no closer to its end. */
        if (copied <= watch->backlog || at->missing < watch->least_missing) {
            watch->progress_ns = watch->led_ns;
            link_pace_note_progress(ctx->link);
        }
        watch->copied = copied;
        watch->least_missing =
            at->missing < watch->least_missing ? at->missing : watch->least_missing;
    }
    /* The leader change takes several round trips without writes, so the next copy waits for it. */
    if (at->is_moving && !watch->is_led_from_source && at->missing == 0 && ctx->ticket != NULL) {
        link_pace_note_copied(ctx->link, ctx->ticket);
    }
    if (watch->led_ns - watch->reported_ns >= REPORT_NS) {
        watch->reported_ns = watch->led_ns;
        report_progress(ctx, watch, at);
    }
}

/* On 2.12, an old replica may hand over to a new one that is still catching up, repeatedly, until a
 * catch-up request happens to find a leader. The move must not be cancelled then: consumers that
 * have moved would lose their state. Behind a backlog, a lost leader is no sign of progress. */
static void note_leader(struct watch *watch, bool has_leader)
{
    if (watch->has_leader && !has_leader && !watch->is_link_slow && watch->losses++ < LOSSES_MOST) {
        watch->progress_ns = watch->waiting_ns = watch->led_ns;
    }
    watch->has_leader = has_leader;
}

static bool is_region_up(struct step_ctx *ctx, const char *region)
{
    struct servers servers;
    return query_servers(ctx, region, NULL, API_WAIT_NS, 1, &servers, NULL) == ST_OK &&
           servers.count > 0;
}

/* After too long without a leader: cancel the move if that is safe. Always returns an error. */
static enum fs_status cancel_move(struct step_ctx *ctx, const struct watch *watch,
                                  const char *source, struct err *err)
{
    const char *const regions[] = {source, ctx->step->expect};
    AUTO(api_reply_end) struct api_reply reply = {.outcome = OUTCOME_REFUSED, .is_unsent = true};
    bool is_safe = watch->is_inbound && watch->is_led_from_source;
    enum fs_status status = ST_OK;
    for (size_t i = 0; i < 2 && is_safe && status == ST_OK && reply.is_unsent; i++) {
        status = step_send_cancel(ctx, regions[i], &reply, NULL);
    }
    bool is_sent = status == ST_OK && reply.outcome != OUTCOME_REFUSED;
    if (is_sent || lock_check(ctx->right.lock, NULL) == ST_OK) {
        return err_set(
            err, ST_REFUSED,
            "%.60s lost its leader while it moved%s%.40s. If a region is down, run "
            "`farshore plan failover`. Otherwise resume this run when both regions are up",
            ctx->step->stream, is_sent ? ", so the move was cancelled: it stays in " : "",
            is_sent ? source : "");
    }
    /* No failover can start without the lock. */
    TEXT_BUF(command);
    move_put_cancel(plan_step_key(ctx->step), ctx->step->stream, &command);
    (void)err_set(err, ST_REFUSED,
                  "%.60s lost its leader while it moved, and the lock does not respond. To try to "
                  "keep it in %.40s%s, send as a system user: %.220s",
                  ctx->step->stream, source, is_safe ? "" : ", at the risk of its newest writes",
                  command.text);
    return ST_REFUSED;
}

/* Step down an old replica that still leads after the copy: once re-elected, it never hands over a
 * second time (2.12.15). */
static void force_step_down(struct step_ctx *ctx, struct watch *watch, const struct position *at)
{
    API_REPLY(reply);
    if (!watch->is_led_from_source || at->missing > 0 || !at->is_moving) {
        watch->waiting_ns = watch->led_ns;
    }
    if (watch->led_ns - watch->waiting_ns < api_stretch(ctx->api, STEP_DOWN_NS)) {
        return;
    }
    watch->waiting_ns = watch->led_ns;
    (void)step_change(ctx, JS_SUBJECT(JS_STREAM_STEPDOWN, ctx->step->stream), NULL, &reply, NULL);
}

/* Send the config that the stream has now. The reply decides nothing, so the polls wait for it no
 * longer than for one of their own. */
static void resend_config(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct position at = {0};
    TEXT_BUF(body);
    ctx->query_wait_ns = QUERY_LEAST_NS;
    if (step_query_stream(ctx, ctx->step->stream, &reply) == STEP_CHECK_YES) {
        relocate_read_position(ctx, json_span_buf(&reply.body), &at);
    }
    ctx->query_wait_ns = 0;
    struct json_span config = step_info_of(&reply).config.raw;
    if (at.is_blocked && plan_read_config(config.text, config.length, &body, NULL) == ST_OK) {
        const struct api_request request = {.region = ctx->step->region,
                                            .subject = ctx->step->subject,
                                            .body = body.text,
                                            .wait_ns = QUERY_LEAST_NS};
        (void)api_change(ctx->api, &ctx->right, &request, &reply, NULL);
    }
}

/*
 * The consumers move only after the stream's leader has reported that the new replicas have the
 * messages. A leader that waits for the consumers checks that only every 5 s, so each waits for the
 * other (2.15.3). An update that changes nothing makes the leader check at once.
 */
static void wake_leader(struct step_ctx *ctx, struct watch *watch, const struct position *at)
{
    if (!at->is_blocked) {
        watch->blocked_ns = watch->led_ns;
    }
    int64_t due_ns = watch->blocked_ns +
                     api_stretch(ctx->api, watch->wakes == 0 ? WAKE_FIRST_NS : WAKE_AGAIN_NS);
    bool is_updated_anyway = has_stray_placement(ctx, at);
    if (watch->led_ns < due_ns || at->missing > 0 || watch->wakes >= WAKES_MOST ||
        is_updated_anyway) {
        return;
    }
    watch->wakes++;
    resend_config(ctx);
    watch->blocked_ns = clock_mono_ns();
}

/* ---- consumers that hold the old replicas ---- */

/* The config that client libraries give an ordered consumer, which also serves KV watchers and
 * object reads. The server keeps no state for it: its client creates it again, and continues. */
static bool is_ordered(struct json_span consumer)
{
    return !json_has(consumer, "config.durable_name") &&
           json_is_text(consumer, "config.ack_policy", "none") &&
           json_u64(consumer, "config.num_replicas") == 1;
}

static void delete_if_stranded(struct step_ctx *ctx, struct watch *watch, struct json_span consumer)
{
    char name[NAME_BYTES], region[NAME_BYTES];
    read_text(consumer, "name", name);
    read_text(consumer, "cluster.name", region);
    if (name[0] == '\0' || region[0] == '\0' || text_equal(region, ctx->step->expect)) {
        return;
    }
    if (!is_ordered(consumer) || !stream_name_is_intact(name)) {
        text_copy(watch->holder, sizeof(watch->holder), name);
        return;
    }
    struct json_list peers = json_list(consumer, "cluster.replicas");
    if (json_list_object(&peers)) { /* with a peer, it is moving */
        return;
    }
    relocate_delete_consumer(ctx, name);
}

/* Delete the ordered consumers that were created on an old replica during the move. Each read of an
 * object creates one, so a bucket that is in use would keep its old replicas for ever. One that
 * still delivers is not spared: the servers need a moment without any. */
static void release_old_replicas(struct step_ctx *ctx, struct watch *watch,
                                 const struct position *at)
{
    if (watch->is_led_from_source || !at->is_moving || at->has_desired) {
        watch->held_ns = watch->led_ns;
    }
    watch->is_held = watch->led_ns - watch->held_ns >= RELEASE_NS;
    if (!watch->is_held) {
        return;
    }
    bool is_named = false;
    relocate_delete_anchors(ctx);
    TEXT_BUF(list);
    if (api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &list, &is_named,
                           NULL) == ST_OK) {
        int64_t begun_ns = clock_mono_ns(); /* the stream is polled again after REPORT_NS */
        watch->holder[0] = '\0';
        for (struct json_list rows = json_list(json_span_buf(&list), "");
             json_list_object(&rows) && clock_mono_ns() - begun_ns < REPORT_NS;) {
            delete_if_stranded(ctx, watch, rows.item);
        }
    }
    watch->led_ns = clock_mono_ns(); /* a slow list is not time without a leader */
}

static enum fs_status stop_waiting(const struct step_ctx *ctx, const struct watch *watch,
                                   const char *source, struct err *err)
{
    const struct plan_step *step = ctx->step;
    if (step_is_stopping(ctx) || !watch->is_held) {
        return err_set(err, ST_REFUSED,
                       "%s%.100s has not arrived in %.100s%s. The servers continue the move; "
                       "--resume waits for it",
                       step_is_stopping(ctx) ? "the run was interrupted, and " : "", step->stream,
                       step->expect,
                       step_is_stopping(ctx) ? " yet"
                       : watch->is_link_slow ? ", and no replica advanced for 5 minutes on a "
                                               "congested link"
                                             : ", and nothing was copied for 3 minutes");
    }
    return err_set(err, ST_REFUSED,
                   "%.60s is led from %.40s, but keeps its old replicas while a consumer is in "
                   "%.40s%s%.60s. Stop the clients that create consumers, delete those that `nats "
                   "consumer report` shows there, and resume the run",
                   step->stream, step->expect, source, watch->holder[0] != '\0' ? ", such as " : "",
                   watch->holder);
}

/* The timeout follows the servers' response time. */
static enum step_check poll_position(struct step_ctx *ctx, struct watch *watch,
                                     const struct plan_step *routed, struct position *out)
{
    const struct plan_step *step = ctx->step;
    int64_t begun_ns = clock_mono_ns();
    ctx->step = routed;
    ctx->query_wait_ns = wide_clamp(watch->query_ns, QUERY_LEAST_NS, QUERY_MOST_NS);
    enum step_check checked = relocate_query_position(ctx, out);
    ctx->query_wait_ns = 0;
    ctx->step = step;
    watch->query_ns = 2 * (clock_mono_ns() - begun_ns);
    return checked;
}

/* STREAM.UPDATE with the members of body (placement, retention) in place of the config's. */
static enum fs_status renew_move(const char *config, size_t config_bytes, const char *body,
                                 size_t body_bytes, struct strbuf *out, struct err *err)
{
    if (!json_has(json_span(body, body_bytes), "retention")) {
        return plan_renew_place(config, config_bytes, body, body_bytes, out, err);
    }
    TEXT_BUF_IN(placed, out->alloc);
    TRY(plan_renew_place(config, config_bytes, body, body_bytes, &placed, err));
    return plan_renew_retention(placed.text, placed.length, body, body_bytes, out, err);
}

/* Applications cannot create the stream while it has a placement that they do not declare, and the
 * move does not need it any more. Before 2.15 an update can harm a move, so it waits for the end. */
static enum fs_status remove_stray_placement(struct step_ctx *ctx, struct watch *watch,
                                             const struct position *at, struct err *err)
{
    bool is_due = watch->unplaced_ns == 0 || watch->led_ns - watch->unplaced_ns >= REPORT_NS;
    if (!is_due || !has_stray_placement(ctx, at) || !(at->has_desired || is_in_region(ctx, at))) {
        return ST_OK;
    }
    API_REPLY(reply);
    const char *planned = ctx->body;
    ctx->body = "{}";
    ctx->query_wait_ns = QUERY_LEAST_NS;
    enum fs_status status = step_update(ctx, renew_move, &reply, err);
    ctx->query_wait_ns = 0;
    ctx->body = planned;
    watch->unplaced_ns = clock_mono_ns();
    bool is_refused = status == ST_OK && reply.outcome == OUTCOME_REFUSED && !reply.is_unsent &&
                      reply.code != JS_ERR_NO_META_LEADER && !at->is_moving;
    if (is_refused) {
        status = err_set(err, ST_REFUSED,
                         "%.100s is in %.60s, but its placement was not removed: %.250s",
                         ctx->step->stream, ctx->step->expect, reply.text);
    } else if (status != ST_REFUSED || at->is_moving) {
        status = ST_OK; /* it is sent again */
    }
    return status;
}

/* ---- the wait ---- */

/* True once the stream has rested for so long that only another update can bring it to its goal. */
static bool is_at_rest(struct step_ctx *ctx, struct watch *watch, const struct position *at)
{
    if (at->is_moving || is_in_region(ctx, at)) {
        watch->resting_ns = watch->led_ns;
    }
    return watch->led_ns - watch->resting_ns >= api_stretch(ctx->api, RESTING_NS);
}

/* Each poll makes busy servers busier. A fragile stream must be halted in time, though. */
static void pause_polls(const struct step_ctx *ctx)
{
    int64_t paced_ns = relocate_is_fragile(ctx) ? 0 : POLL_DELAYS * api_delay_ns(ctx->api);
    wait_sleep(wide_clamp(paced_ns, WAIT_MOVE.pause_ns, REPORT_NS));
}

/* An error once the move has had no leader, or has made no progress, for too long. */
static enum fs_status check_silence(struct step_ctx *ctx, struct watch *watch,
                                    enum step_check checked, const char *source, struct err *err)
{
    bool is_link_slow = link_pace_is_slow(ctx->link);
    watch->is_link_slow = watch->is_link_slow || is_link_slow;
    note_leader(watch, checked == STEP_CHECK_YES);
    int64_t now_ns = clock_mono_ns();
    int64_t leaderless_ns = api_stretch(ctx->api, LEADERLESS_NS);
    if (!is_link_slow && now_ns - wide_later(watch->led_ns, watch->regions_ns) >= leaderless_ns) {
        if (checked == STEP_CHECK_NO) {
            return err_set(err, ST_REFUSED, "%s", ctx->text);
        }
        if (!is_region_up(ctx, source) || !is_region_up(ctx, ctx->step->expect)) {
            return cancel_move(ctx, watch, source, err);
        }
        watch->regions_ns = now_ns;
        step_show_status(ctx, "the stream has no leader; waiting, because both regions are up");
    }
    int64_t limit_ns =
        watch->is_link_slow ? WAIT_SLOW_LINK.limit_ns : api_stretch(ctx->api, WAIT_MOVE.limit_ns);
    return step_is_stopping(ctx) || now_ns - watch->progress_ns >= limit_ns
               ? stop_waiting(ctx, watch, source, err)
               : ST_OK;
}

/* Returns ST_END if the stream has come to rest without arriving. */
static enum fs_status await_move(struct step_ctx *ctx, struct watch *watch, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct plan_step routed = *step; /* either region may be the one that still responds */
    char source[NAME_BYTES];
    read_text(step_planned(ctx, PLAN_SOURCE), "", source);
    watch->led_ns = watch->progress_ns = watch->reported_ns = watch->waiting_ns = clock_mono_ns();
    watch->held_ns = watch->resting_ns = watch->blocked_ns = watch->led_ns;
    for (unsigned arrivals = 0;; pause_polls(ctx)) {
        struct position at;
        enum step_check checked = poll_position(ctx, watch, &routed, &at);
        /* While its replica is updated, a fragile stream may answer once as if it had arrived. */
        arrivals = checked == STEP_CHECK_YES && has_arrived(ctx, &at) ? arrivals + 1 : 0;
        if (arrivals > (relocate_is_fragile(ctx) ? 1 : 0)) {
            watch->ends->arrived = at;
            ctx->progress++;
            move_space_note_arrival(ctx->space, clock_mono_ns());
            return ST_OK;
        }
        watch->halt = relocate_halt_if_needed(ctx, watch, checked == STEP_CHECK_YES ? &at : NULL);
        if (watch->halt != HALT_NONE) {
            return ST_END;
        }
        if (checked == STEP_CHECK_YES) {
            note_position(ctx, watch, &at);
            force_step_down(ctx, watch, &at);
            wake_leader(ctx, watch, &at);
            release_old_replicas(ctx, watch, &at);
            if (is_at_rest(ctx, watch, &at)) {
                return ST_END;
            }
            TRY(remove_stray_placement(ctx, watch, &at, err));
        } else {
            routed.region = text_equal(routed.region, source) ? step->expect : source;
        }
        TRY(check_silence(ctx, watch, checked, source, err));
    }
}

/* ---- the move ---- */

/* A new replica replays the Raft log under the stream's present config. It would drop or transform
 * messages that were copied under an earlier one (seen on 2.12.15 and 2.15.3), and no request
 * compacts the log. The config is older than this run, whatever the servers' clocks say, so all of
 * the run's waits end within PLAN_COMPACTED_NS of its start. */
static enum fs_status await_compaction(struct step_ctx *ctx, const struct position *at,
                                       struct err *err)
{
    int64_t configured_ns = 0;
    (void)json_get_i64(step_planned(ctx, PLAN_CONFIGURED_NS), "", &configured_ns);
    int64_t age_ns = configured_ns > 0 ? clock_wall_ns() - configured_ns : PLAN_COMPACTED_NS;
    age_ns = wide_later(age_ns, ctx->space != NULL ? clock_mono_ns() - ctx->space->begun_ns : 0);
    int64_t left_ns = at->replicas > 1 ? PLAN_COMPACTED_NS - age_ns : 0;
    if (left_ns > 0) {
        step_show_status(
            ctx,
            "waiting %d s until the servers have compacted the Raft log of the failover's copy",
            (int)(left_ns / NS_PER_S) + 1);
    }
    for (struct wait wait = wait_begin_for(WAIT_STOPPABLE, left_ns); !wait_is_over(&wait);
         (void)wait_pause(&wait)) {
        if (step_is_stopping(ctx)) {
            return refuse_stopped(ctx, err);
        }
    }
    return ST_OK;
}

/* True if both name the step's region, or both have only tags. */
static bool is_placed_alike(const struct step_ctx *ctx, const struct stream_config *config,
                            const struct stream_config *wanted)
{
    return wanted->placement.cluster.length > 0
               ? stream_config_is_placed_in(config, ctx->step->expect)
               : config->placement.raw.length > 0 && config->placement.cluster.length == 0;
}

/*
 * Send the update that starts the move. Another one goes first if the servers would not see a
 * changed placement, or if the retention changes too. Both are built from one reading, so that an
 * application's update has little time to come between them.
 */
static enum fs_status send_move(struct step_ctx *ctx, const char *body, struct api_reply *reply,
                                struct err *err)
{
    const struct stream_config wanted = stream_config_of_text(body);
    struct json_span raw = {0};
    API_REPLY(info);
    const char *planned = ctx->body;
    bool sets_retention = wanted.retention != RETENTION_UNSTATED;
    enum fs_status status = sets_retention ? step_await_record(ctx, err) : ST_OK;
    if (status == ST_OK) {
        status = step_query_config(ctx, &info, &raw, err);
    }
    const struct stream_config config = stream_config_of(raw);
    bool must_unplace = is_placed_alike(ctx, &config, &wanted);
    bool is_prepared = !must_unplace && (!sets_retention || config.retention == wanted.retention);
    if (status == ST_OK && !is_prepared) {
        const char *unplaced = sets_retention ? "{\"retention\":\"limits\"}" : "{}";
        ctx->body = must_unplace ? unplaced : body;
        status = step_send_renewed(ctx, must_unplace ? renew_move : plan_renew_retention, raw,
                                   reply, err);
        is_prepared = status == ST_OK && reply->outcome != OUTCOME_REFUSED;
        ctx->was_sent = ctx->was_sent || is_prepared;
    }
    if (status == ST_OK && is_prepared) {
        ctx->body = body;
        status = step_send_renewed(ctx, renew_move, raw, reply, err);
    }
    ctx->body = planned;
    return status;
}

/* A placement of only tags moves the stream to the region of the update's sender. */
static enum fs_status send_move_by_tags(struct step_ctx *ctx, struct api_reply *reply,
                                        struct err *err)
{
    const struct plan_step *step = ctx->step;
    const struct edit edit = {"placement", plan_step_value(step, RELOCATE_DECLARED)};
    struct plan_step routed = *step;
    TEXT_BUF(body);
    routed.region = step->expect;
    ctx->step = &routed;
    enum fs_status status = edit_object(ctx->body, strlen(ctx->body), &edit, 1, &body, err);
    if (status == ST_OK) {
        status = send_move(ctx, body.text, reply, err);
    }
    ctx->step = step;
    return status;
}

static enum fs_status start_move(struct step_ctx *ctx, const struct position *at,
                                 struct move_claim **claim, struct api_reply *reply,
                                 struct err *err)
{
    if (at->is_over_limit) { /* its own max_msgs or max_bytes: a new replica never catches up */
        return err_set(err, ST_REFUSED,
                       "%.200s holds more than its max_msgs or max_bytes allows, and a new replica "
                       "would refuse the excess: raise the limit, then resume the run",
                       ctx->step->stream);
    }
    /* The servers drop a moving queue's messages while it has a deleted mirror's consumer. This run
     * has waited after its own delete, but an earlier run may have died during that wait. */
    int64_t lingers_ns = ctx->run_begun_ns + PLAN_LINGER_S * NS_PER_S;
    while (at->removes_acked && ctx->run_begun_ns != 0 && clock_mono_ns() < lingers_ns) {
        wait_sleep(lingers_ns - clock_mono_ns());
    }
    TRY(await_compaction(ctx, at, err));
    if (*claim == NULL) {
        TRY(await_space(ctx, at, claim, err));
    }
    if (relocate_is_fragile(ctx) && !is_mirror(ctx)) {
        TRY(relocate_await_quiet(ctx, at, reply, err));
    }
    if (reply->outcome == OUTCOME_REFUSED) {
        return ST_OK;
    }
    return moves_by_tags(ctx, at) ? send_move_by_tags(ctx, reply, err)
                                  : send_move(ctx, ctx->body, reply, err);
}

/* True if all messages from before the move are gone, and none of the stream's limits explains it. */
static bool has_lost_old_messages(const struct position *before, const struct position *kept,
                                  const struct position *now)
{
    bool had_old = kept->messages > 0 && kept->first_seq <= before->last_seq;
    bool has_old = now->first_seq <= before->last_seq;
    bool may_have_expired = !kept->keeps_newest || (now->messages > 0 && !now->keeps_newest);
    bool has_shrunk = now->messages < kept->messages && now->bytes < kept->bytes;
    bool may_be_displaced = kept->is_bounded && !has_shrunk;
    return had_old && !has_old && !may_have_expired && !may_be_displaced;
}

/*
 * Detect lost messages. Before 2.15, the new replica of a stream with one replica skips the copy if
 * a published message reaches it before the leader's snapshot. Before 2.12 it can also become the
 * leader while it is empty.
 */
static enum fs_status check_kept(const struct step_ctx *ctx, const struct position *before,
                                 const struct move_ends *ends, struct err *err)
{
    const struct position *now = &ends->arrived;
    bool has_gone_back = now->last_seq < before->last_seq;
    if (before->messages == 0 && has_gone_back && !is_mirror(ctx)) {
        return err_set(err, ST_REFUSED,
                       "the last sequence of %.200s HAS GONE BACK from %" PRIu64 " TO %" PRIu64
                       " in the move, so its consumers may skip new messages. Create them again, "
                       "and resume the run",
                       ctx->step->stream, before->last_seq, now->last_seq);
    }
    bool is_emptied = now->messages == 0 && before->keeps_newest;
    bool has_skipped_copy = now->replicas == 1 && has_lost_old_messages(before, &ends->kept, now);
    bool is_lost = has_gone_back || is_emptied || has_skipped_copy;
    return before->messages == 0 || !is_lost
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "%.200s HAS LOST THE %" PRIu64 " MESSAGES that it had before it moved, "
                         "unless a client purged it. If its mirror or origin still has them, save "
                         "that stream with `nats stream backup` before you resume",
                         ctx->step->stream, before->messages);
}

static enum fs_status require_position(struct step_ctx *ctx, struct position *out, struct err *err)
{
    enum step_check checked = relocate_query_position(ctx, out);
    if (checked == STEP_CHECK_NO_RESPONSE && relocate_halt_detached(ctx)) {
        API_REPLY(reply);
        TRY(relocate_finish_halt(ctx, &reply, err));
        checked = relocate_query_position(ctx, out);
    }
    return is_cancelled(ctx, out) ? ST_OK : step_require(ctx, checked, err);
}

/* What other clients and the servers have done to a move so far. */
struct setbacks {
    unsigned starts;       /* accepted updates */
    unsigned halts[HALTS]; /* of a stream with one replica */
    int64_t crossed_ns;    /* since when other updates have made the servers refuse ours; else 0 */
};

static enum fs_status check_setbacks(const struct step_ctx *ctx, const struct position *at,
                                     const struct setbacks *setbacks, struct err *err)
{
    const char *stream = ctx->step->stream;
    if (setbacks->halts[HALT_UPDATED] >= DISRUPTIONS_MOST) {
        return relocate_refuse_fragile(ctx, at, err);
    }
    if (setbacks->halts[HALT_CIRCLING] >= LIVELOCKS_MOST) {
        return err_set(err, ST_REFUSED,
                       "%.100s stays in %.60s: in %d moves, the new server was too slow to begin "
                       "its copy, which stalls a stream with one replica before nats-server 2.15. "
                       "Resume the run when the servers are less busy, or upgrade them",
                       stream, at->region, LIVELOCKS_MOST);
    }
    if (setbacks->crossed_ns != 0 &&
        (step_is_stopping(ctx) || clock_mono_ns() - setbacks->crossed_ns >= WAIT_MOVE.limit_ns)) {
        return err_set(err, ST_REFUSED,
                       "%.100s has not begun to move, because another client keeps changing its "
                       "retention or placement. Stop that application, and resume the run",
                       stream);
    }
    return setbacks->starts < STARTS_MOST
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "%.100s is in %.60s after %d accepted updates that move it to %.60s: "
                         "another client keeps setting its placement%s%.60s. Remove `placement` "
                         "from that application or NACK object, and resume the run",
                         stream, at->region, STARTS_MOST, ctx->step->expect,
                         at->placed[0] != '\0' ? " to " : "", at->placed);
}

/* Start the move if the stream rests elsewhere, and wait for it. Returns ST_END if another client
 * has interfered, so that the position must be read again. The caller releases *claim. */
static enum fs_status try_move(struct step_ctx *ctx, const struct position *at,
                               struct setbacks *setbacks, struct move_ends *ends,
                               struct move_claim **claim, struct api_reply *reply, struct err *err)
{
    bool is_needed = !at->is_moving && !is_in_region(ctx, at);
    if (is_needed) {
        TRY(check_setbacks(ctx, at, setbacks, err));
    }
    if (is_needed) {
        TRY(start_move(ctx, at, claim, reply, err));
    }
    if (reply->code == JS_ERR_MOVE_AND_SCALE || reply->code == JS_ERR_MOVE_IN_PROGRESS) {
        setbacks->crossed_ns = setbacks->crossed_ns != 0 ? setbacks->crossed_ns : clock_mono_ns();
        wait_sleep(reply->code == JS_ERR_MOVE_IN_PROGRESS ? WAIT_MOVE_SPACE.pause_ns
                                                          : WAIT_MOVE.pause_ns);
        return ST_END;
    }
    if (reply->outcome == OUTCOME_REFUSED) {
        return ST_OK;
    }
    struct watch watch = {.is_led_from_source = !text_equal(at->region, ctx->step->expect),
                          .is_inbound = is_needed || at->is_placed,
                          .ends = ends};
    if (relocate_needs_anchors(ctx) && !relocate_is_fragile(ctx) && watch.is_led_from_source) {
        relocate_create_anchors(ctx);
    }
    ctx->was_sent = true;
    setbacks->starts += is_needed ? 1 : 0;
    setbacks->crossed_ns = 0;
    enum fs_status status = await_move(ctx, &watch, err);
    if (watch.halt != HALT_NONE) {
        setbacks->halts[watch.halt]++;
        status = relocate_finish_halt(ctx, reply, err);
        if (status == ST_OK) {
            status = ST_END;
        }
    }
    /* After a failure or a crash the servers may continue the move, and an old replica may still
     * have the only complete copy. So any anchors then stay until they expire. */
    if (status == ST_OK || status == ST_END) {
        relocate_delete_anchors(ctx);
    } else {
        *claim = NULL; /* the servers may continue the move, so its space stays claimed */
    }
    return status;
}

static enum fs_status pursue_move(struct step_ctx *ctx, struct position at, struct move_ends *ends,
                                  struct move_claim **claim, struct api_reply *reply,
                                  struct err *err)
{
    struct setbacks setbacks = {0};
    for (;;) {
        api_reply_end(reply);
        reply->outcome = OUTCOME_OK;
        bool is_halted = relocate_is_doubled(ctx, &at);
        enum fs_status status = is_halted ? relocate_finish_halt(ctx, reply, err)
                                          : try_move(ctx, &at, &setbacks, ends, claim, reply, err);
        if (status != (is_halted ? ST_OK : ST_END)) {
            return status;
        }
        status = require_position(ctx, &at, err);
        TRY(status);
    }
}

static enum fs_status execute_move(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct position at = {0};
    struct move_claim *claim = NULL;
    TRY(step_require(ctx, check_apart(ctx), err));
    TRY(require_position(ctx, &at, err));
    struct move_ends ends = {at, at};
    enum fs_status status = pursue_move(ctx, at, &ends, &claim, reply, err);
    move_space_release(ctx->space, claim);
    if (status != ST_OK || reply->outcome == OUTCOME_REFUSED) {
        return status;
    }
    TRY(check_kept(ctx, &at, &ends, err));
    note_place(ctx, &ends.arrived);
    enum step_check apart = check_apart(ctx);
    /* Older servers may have had their anchors deleted since, so they are queried again. */
    reply->is_confirmed = apart == STEP_CHECK_YES && !step_has_planned(ctx, RELOCATE_OLD_SERVERS);
    return apart == STEP_CHECK_NO ? step_require(ctx, apart, err) : ST_OK;
}

const struct step_ops step_ops_move = {
    .check = check_moved,
    .execute = execute_move,
    .timeout_ns = LEADERLESS_NS,
    .is_one_request = true,
};

/* ---- the origin's placement in its mirror's metadata ---- */

/* True if the config has this metadata key as the step's body does, where null means absent. */
static bool has_metadata(const struct step_ctx *ctx, const struct stream_config *config,
                         const char *key)
{
    char wanted[PLAN_HOME_BYTES];
    struct json_span has = json_member(config->metadata, key);
    return json_get_text(json_member(json_get(step_body(ctx), "metadata"), key), "", wanted,
                         sizeof(wanted))
               ? json_is_text(has, "", wanted)
               : has.length == 0;
}

static enum step_check evaluate_home(struct step_ctx *ctx, const struct api_reply *info)
{
    const struct stream_config config = step_info_of(info).config;
    struct tail_record record;
    bool has_home = plan_find_home(config.raw).length > 0;
    bool is_done = has_metadata(ctx, &config, PLAN_HOME) &&
                   (has_home || (!tail_record_read(config.raw, &record) &&
                                 has_metadata(ctx, &config, RELOCATE_NOTE)));
    return step_report(ctx, step_check_of(is_done), "%.100s %s the metadata " PLAN_HOME,
                       ctx->step->stream,
                       has_home  ? "has"
                       : is_done ? "no longer has"
                                 : "lacks");
}

static enum step_check check_home(struct step_ctx *ctx)
{
    TRY_CHECK(step_check_stream(ctx));
    return evaluate_home(ctx, &ctx->info);
}

/* The stream's leader answers an update with its STREAM.INFO. */
static enum fs_status execute_home(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    enum fs_status status = step_update(ctx, plan_renew_home, reply, err);
    bool has_info =
        status == ST_OK && reply->outcome == OUTCOME_OK && step_info_of(reply).has_config;
    reply->is_confirmed = has_info && evaluate_home(ctx, reply) == STEP_CHECK_YES;
    return status;
}

const struct step_ops step_ops_home = {
    .check = check_home,
    .execute = execute_home,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
};
