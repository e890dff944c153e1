/*
 * plan_fence.c - steps that prevent split brain: rescue, reopen, fence, unfence and the fence
 * watchdog.
 *
 * Facts: from 2.11.4 on, servers refuse to update a stream whose peers are all flagged offline.
 *        They consider a peer online again if its last STATSZ is republished with the next sequence
 *        number. Removing `jetstream` from that message prevents new placements on the peer, and
 *        publishing the peer's SHUTDOWN event marks it offline again. Measured on 2.12.15 and
 *        2.15.2.
 * Rules: the steps do not depend on whether the fence window is still open, so a plan stays valid
 *        after it closes. The announce step decides at run time whether it is needed.
 * See:   plan.c; tests/unit/core/plan/test_plan.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/origin_quorum.h"
#include "core/plan/plan_impl.h"
#include "core/util/versions.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_rescue.h"
#include "plan_evacuate.h"
#include "plan_unseen.h"

/* ---- rescue ---- */

/* Members of the meta group. A server whose membership is unknown counts as one. */
struct peers {
    int64_t all, elsewhere, answering; /* elsewhere: outside the dead region, and not down */
};

static struct peers count_peers(const struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct peers peers = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || !row->has_jetstream || judge_is_member(model, i) == TRI_NO) {
            continue;
        }
        peers.all++;
        /* A server that died before this process began stays UNKNOWN while the others of its region respond. */
        bool is_lost = row->state == SERVER_DOWN || row->state == SERVER_GONE ||
                       (row->state == SERVER_UNKNOWN && view_region_responds(model, row->region));
        peers.elsewhere += row->region != ctx->from && !is_lost ? 1 : 0;
        peers.answering += row->region != ctx->from && row->state == SERVER_UP ? 1 : 0;
    }
    bool is_size_known = model->meta.size > 0 && !model->meta.is_size_guessed;
    peers.all = is_size_known || model->meta.size > peers.all ? model->meta.size : peers.all;
    return peers;
}

/* Decide by peer counts, not by the meta state: a dead leader is still reported for 17 s. */
static bool needs_rescue(const struct plan_ctx *ctx, const struct peers *peers)
{
    return peers->elsewhere <= peers->all / 2 && plan_survivors_have(ctx, 15) &&
           !plan_leaves_living(ctx->plan, ctx->model, ctx->from);
}

/* Send META.RESCUE in the system account, and wait for a meta leader. */
DEFINE_STEP_KIND(rescue, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_ASSUMES_DEATH);

void plan_add_rescue(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct peers peers = count_peers(ctx);
    if (!model_has_system_account(ctx->model)) {
        return;
    }
    if (!needs_rescue(ctx, &peers)) {
        if (verb_has(plan->verb, VERB_ONLY_RESCUES)) {
            plan->lack = peers.elsewhere > peers.all / 2
                             ? JOIN(plan, "the meta group keeps its quorum without ", plan->from)
                             : JOIN(plan, "a rescue needs nats-server 2.15 or later: without ",
                                    plan->from, " the meta group has no quorum");
        }
        return;
    }
    const char *count = plan_print(plan, (uint64_t)peers.answering);
    struct plan_step *step =
        STEP_IN(ctx, plan->to, DO_RESCUE, "rescue", "give the ", count,
                peers.answering == 1 ? " remaining server" : " remaining servers",
                " a meta quorum for 5 minutes");
    step->subject = JS_META_RESCUE;
    step->body = "{\"quorum_needed\":{quorum}}";
    step_add_json(plan, step, "quorum", count);
    step->undo = "the rescue expires after 5 minutes";
}

/* ---- reopen ---- */

/* An evacuation must not announce a running server: the withdrawal would flag it offline. */
static bool may_hold_streams(const struct plan_ctx *ctx, const struct server_row *row)
{
    return row->name != NULL && row->region == ctx->from && row->has_jetstream &&
           (server_is_silent(row) || !plan_leaves_living(ctx->plan, ctx->model, ctx->from));
}

/* Find the old region's next server after *server, by name, that has a recorded STATSZ. Updates
 * *server, and returns that STATSZ or NULL. */
static const char *find_next_statsz(const struct plan_ctx *ctx, const char **server)
{
    const char *raw = NULL;
    const char *after = *server;
    for (uint32_t i = 0; i < ctx->model->server_count; i++) {
        const struct server_row *row = &ctx->model->servers[i];
        if (may_hold_streams(ctx, row) && row->raw_stats != NULL && strcmp(row->name, after) > 0 &&
            (raw == NULL || strcmp(row->name, *server) < 0)) {
            raw = row->raw_stats;
            *server = row->name;
        }
    }
    return raw;
}

/*
 * Servers accept a fence once any of the stream's own servers appears online. Which servers hold a
 * stream is unknown, so announcing one is enough only if every stream has a replica on every
 * server. A server that is removed from the meta group is no stream's peer any more, and a resumed run
 * may fence after the removal that follows its own rescue.
 */
static bool is_one_enough(struct plan_ctx *ctx)
{
    uint64_t servers = 0;
    bool is_enough = plan_find_step(ctx->plan, "rescue") == SIZE_MAX &&
                     judge_awaited_server(ctx->model) == ROW_NONE;
    for (uint32_t i = 0; i < ctx->model->server_count; i++) {
        servers += may_hold_streams(ctx, &ctx->model->servers[i]) ? 1 : 0;
    }
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const char *raw = plan_raws_of(ctx, &ctx->plan->streams[i]).now;
        uint64_t replicas = 0;
        bool is_reported = json_get_u64(json_span_text(raw), "num_replicas", &replicas);
        /* A tail mirror has only one replica, which may be on any server. */
        bool has_tail = ctx->plan->streams[i].naming.has_tail_mirror;
        is_enough = is_enough && (!is_reported || replicas >= servers) && !has_tail;
    }
    return is_enough;
}

/* The announcement of one dead server. */
struct announcement {
    const char *name, *id;       /* name is "" before the first server is found */
    const char *server, *statsz; /* JSON; `server` has seq + 1, and `statsz` lacks `jetstream` */
};

static bool build_announcement(struct plan_ctx *ctx, const char *raw,
                               struct announcement *announcement)
{
    struct plan *plan = ctx->plan;
    struct json_span event = json_span_text(raw), id = json_get(event, "server.id");
    const char *server = plan_keep_json(plan, json_get(event, "server"));
    const char *statsz = plan_keep_json(plan, json_get(event, "statsz"));
    uint64_t number = 0;
    if (server == NULL || statsz == NULL || statsz[0] != '{' || id.length < 3 ||
        id.text[0] != '"' || !json_get_u64(event, "server.seq", &number) || number == UINT64_MAX) {
        return false;
    }
    announcement->id =
        plan_keep_json(plan, json_span(id.text + 1, id.length - 2)); /* without its quotes */
    announcement->server = EDITED(plan, server, {"seq", plan_print(plan, number + 1)});
    announcement->statsz = EDITED(plan, statsz, {"jetstream", NULL});
    return !plan->has_failed;
}

/* Publish a dead server's last STATSZ again, so that the fence is accepted. */
DEFINE_STEP_KIND(announce, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_ANNOUNCES | STEP_ASSUMES_DEATH, .non_stream_prefix = "announce.");

/* Publish the server's SHUTDOWN event, which undoes the announcement. */
DEFINE_STEP_KIND(withdraw, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = STEP_ANNOUNCES,
                 .non_stream_prefix = "withdraw.");

static void add_announcement(struct plan_ctx *ctx, const struct announcement *announcement,
                             bool is_undo, bool is_only)
{
    struct plan *plan = ctx->plan;
    const char *name = announcement->name;
    const char *suffix = is_only ? "" : JOIN(plan, ".", name);
    const char *shutdown = JOIN(plan, SYS_SERVER_EVENT, announcement->id, ".SHUTDOWN");
    if (is_undo) {
        struct plan_step *step = STEP_IN(ctx, plan->to, DO_WITHDRAW, JOIN(plan, "withdraw", suffix),
                                         "mark ", name, " as offline again");
        step->subject = shutdown;
        step->body = "{server}";
        step->undo = "not needed: the server is offline";
        step_add_json(plan, step, "server", announcement->server);
        return;
    }
    struct plan_step *step =
        STEP_IN(ctx, plan->to, DO_ANNOUNCE, JOIN(plan, "announce", suffix),
                "if the servers refuse the fence, announce ", name, " as online");
    step->subject = JOIN(plan, SYS_SERVER_EVENT, announcement->id, ".STATSZ");
    step->body = "{\"server\":{server},\"statsz\":{statsz}}";
    step->undo = "the withdraw step reverts this";
    step->undo_subject = shutdown;
    step->undo_body = "{server}";
    step_add_json(plan, step, "server", announcement->server);
    step_add_json(plan, step, "statsz", announcement->statsz);
}

/* Announce a server without a recorded STATSZ. Servers match peers by name, and accept any ID. */
static void add_announcement_by_name(struct plan_ctx *ctx, const char *name, uint64_t index,
                                     bool is_undo)
{
    struct plan *plan = ctx->plan;
    const char *number = plan_print(plan, index);
    struct announcement announcement = {
        .name = name, .id = JOIN(plan, "FARSHORE", number), .statsz = "{}"};
    announcement.server = PLAN_JSON(plan, JSON_TEXT("name", name), JSON_TEXT("id", announcement.id),
                                    JSON_TEXT("cluster", plan->from), JSON_BOOL("jetstream", true),
                                    JSON_INT("seq", 1));
    add_announcement(ctx, &announcement, is_undo, false);
}

/* The region was never seen, so announce every unresponsive meta peer: any may hold streams. */
static void add_silent_peers(struct plan_ctx *ctx, bool is_undo)
{
    const char *name = plan_next_silent_peer(ctx, "");
    for (uint64_t i = 1; name != NULL && !ctx->plan->has_failed; i++) {
        add_announcement_by_name(ctx, name, i, is_undo);
        name = plan_next_silent_peer(ctx, name);
    }
}

/* Announce the servers that died before farshore received a STATSZ from them. */
static void add_unrecorded_servers(struct plan_ctx *ctx, bool is_undo)
{
    const char *last = "";
    for (uint64_t index = 1; !ctx->plan->has_failed; index++) {
        const char *next = NULL; /* in the order of names, so that the plan's hash is stable */
        for (uint32_t i = 0; i < ctx->model->server_count; i++) {
            const struct server_row *row = &ctx->model->servers[i];
            if (may_hold_streams(ctx, row) && row->raw_stats == NULL &&
                strcmp(row->name, last) > 0 && (next == NULL || strcmp(row->name, next) < 0)) {
                next = row->name;
            }
        }
        if (next == NULL) {
            return;
        }
        add_announcement_by_name(ctx, next, index, is_undo);
        last = next;
    }
}

static bool has_unseen_origin(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].unseen.is_unseen) {
            return true;
        }
    }
    return false;
}

static void add_announcements(struct plan_ctx *ctx, bool is_undo)
{
    struct announcement announcement = {.name = ""};
    bool is_only = is_one_enough(ctx);
    const char *raw = find_next_statsz(ctx, &announcement.name);
    if (raw == NULL && has_unseen_origin(ctx->plan)) {
        add_silent_peers(ctx, is_undo);
    } else if (raw == NULL || !is_only) {
        add_unrecorded_servers(ctx, is_undo);
    }
    for (bool is_over = false; raw != NULL && !is_over;
         raw = find_next_statsz(ctx, &announcement.name)) {
        if (build_announcement(ctx, raw, &announcement)) {
            add_announcement(ctx, &announcement, is_undo, is_only);
            is_over = is_only;
        }
    }
}

/* ---- fence ---- */

const char *plan_parking_subjects(struct plan *plan, const char *stream)
{
    return ONE_SUBJECT(plan, SUBJECT_PARKING, stream, ".>");
}

/* A UTC time during the past outage of the origin's region. 0 if none is known. */
static uint64_t outage_time_of(const struct model *model, const struct plan_stream *stream)
{
    const struct stream_row *row = plan_origin_of(model, stream);
    return row != NULL && row->successor != NULL ? (uint64_t)wide_count(row->end.away_at_ns) : 0;
}

/* STREAM.UPDATE that replaces the origin's subjects with an unused parking subject. */
DEFINE_STEP_KIND(fence, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_FENCES | STEP_UPDATES_DEAD);

/* STREAM.UPDATE that restores the origin's subjects. */
DEFINE_STEP_KIND(unfence, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = STEP_UNFENCES);

struct plan_step *plan_add_fence(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 bool is_undo)
{
    struct plan *plan = ctx->plan;
    const char *config = plan_raws_of(ctx, stream).now;
    bool has_only_sources = plan_has_lent_subject(stream) && ctx->raws == NULL;
    const char *fenced =
        EDITED(plan, config, {"subjects", plan_parking_subjects(plan, stream->origin)});
    const char *own =
        EDITED(plan, config, {"subjects", has_only_sources ? NULL : stream->subjects});
    struct plan_step *step = is_undo ? STEP_OF(ctx, stream, DO_UNFENCE, "unfence", "unfence ",
                                               stream->name, ": restore its subjects")
                                     : STEP_OF(ctx, stream, DO_FENCE, "fence", "fence ",
                                               stream->name, ": remove its subjects");
    step_goes_to_origin(step, stream);
    step_sends(plan, step, JS_STREAM_UPDATE, stream->origin, is_undo ? own : fenced);
    step_undoes(plan, step,
                is_undo ? "fence the stream again" : "unfence restores the stream's subjects",
                JS_STREAM_UPDATE, is_undo ? fenced : own);
    step->expect = stream->origin;
    if (!is_undo && plan_from_responds(ctx)) {
        step_add_number(plan, step, PLAN_AWAY, outage_time_of(ctx->model, stream));
    }
    return step;
}

static bool may_be_refused(const struct plan_ctx *ctx)
{
    return versions_any_from(ctx->model, ctx->from, 2, 11, 4) != TRI_NO;
}

/* Start the fence watchdog, `farshore keep`. */
DEFINE_STEP_KIND(keep, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

void plan_add_watchdog(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step =
        STEP_IN(ctx, plan->to, DO_KEEP, "keep",
                "start the fence watchdog: it repeats the fence until every server of ", plan->from,
                " has applied it");
    step->undo = "the watchdog exits when it is done, or after an unfence";
}

/* In a `reclaim` or a continued run, a promoted stream's origin is already fenced. */
bool plan_needs_fence(const struct plan *plan, const struct plan_stream *stream)
{
    return plan_takes_over(stream) && !plan_promotes_orphan(stream) &&
           !(stream->is_promoted &&
             (verb_has(plan->verb, VERB_RECLAIMS) || plan_continues(stream)));
}

static bool may_need_announcements(const struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool is_any = false,
         has_tails = false; /* the HOLD step of a tail mirror may also need an announcement */
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        is_any = is_any || plan_needs_fence(plan, stream);
        has_tails = has_tails || (plan_takes_over(stream) && !plan_is_past_origin(stream) &&
                                  stream->naming.has_tail_mirror);
    }
    if (plan_leaves_living(plan, ctx->model, ctx->from)) {
        return (is_any || has_tails) && may_be_refused(ctx) && plan_has_cut_off(plan, ctx->model);
    }
    return model_has_system_account(ctx->model) && may_be_refused(ctx) &&
           (is_any || (has_tails && !plan_from_responds(ctx)));
}

void plan_add_withdrawals(struct plan_ctx *ctx)
{
    if (may_need_announcements(ctx)) {
        add_announcements(ctx, true);
    }
}

void plan_add_fences(struct plan_ctx *ctx, bool may_reopen, struct plan_wave wave)
{
    struct plan *plan = ctx->plan;
    if (may_reopen && may_need_announcements(ctx)) {
        add_announcements(ctx, false);
    }
    uint32_t before = plan->step_count;
    for (uint32_t i = wave.first; i < wave.end; i++) {
        if (plan_needs_fence(plan, &plan->streams[i])) {
            plan_add_fence(ctx, &plan->streams[i], false);
        }
    }
    bool has_fenced = plan->step_count > before;
    if (may_reopen && wave.end == plan->stream_count) {
        plan_add_withdrawals(ctx);
    }
    /* The watchdog picks up later fences from the journal. Its checks need the system account. */
    if (has_fenced && model_has_system_account(ctx->model)) {
        plan_add_watchdog(ctx);
    }
}

static void add_unfences(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].lack == NULL) {
            plan_add_fence(ctx, &plan->streams[i], true);
        }
    }
}

/* ---- verbs ---- */

static void add_fence_steps(struct plan_ctx *ctx)
{
    plan_add_fences(ctx, false, plan_all_streams(ctx->plan));
}

const struct verb verb_fence = {
    .traits = VERB_NEEDS_DEATH | VERB_ONLY_FENCES | VERB_NAMES_FROM | VERB_TAKES_STREAM_CONFIG,
    .select = plan_take_streams,
    .add_steps = add_fence_steps,
    .help = "remove the subjects from a dead region's streams",
    .form_help = "form: remove a dead region's stream subjects",
    .button = "Fence",
    .undo = "unfence restores the streams' subjects",
};

const struct verb verb_unfence = {
    .traits = VERB_ONLY_UNFENCES | VERB_NAMES_FROM | VERB_TAKES_STREAM_CONFIG,
    .select = plan_take_streams,
    .add_steps = add_unfences,
    .help = "give fenced streams their subjects back",
    .form_help = "form: restore the subjects of fenced streams",
    .button = "Unfence",
    .undo = "fence removes the subjects again",
};

static void add_reopen_steps(struct plan_ctx *ctx)
{
    if (model_has_system_account(ctx->model)) {
        plan_add_fences(ctx, true, plan_all_streams(ctx->plan));
    } else {
        ctx->plan->lack = "reopen needs the system account, and no_system_account is set";
    }
}

const struct verb verb_reopen = {
    .traits = VERB_NEEDS_DEATH | VERB_ONLY_FENCES | VERB_NAMES_FROM | VERB_TAKES_STREAM_CONFIG,
    .select = plan_take_streams,
    .add_steps = add_reopen_steps,
    .help = "fence a region that has been down too long for a plain fence",
    .button = "Reopen",
    .undo = "the announcement is withdrawn at the end; unfence restores the subjects",
};

/*
 * A rescue changes no stream, but its phrase counts those that a failover would take. Without any,
 * `from` must be the primary or have been failed over: to a primary that is cut off, and was failed
 * over meanwhile, its standby looks dead too.
 */
static void select_for_rescue(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct model *model = ctx->model;
    plan_take_streams(ctx);
    if (view_has_failed_over(model, ctx->to)) {
        plan->lack = JOIN(plan, plan->to, " was failed over, so a rescue there could elect a ",
                          "second meta leader: start the servers of ", plan->from);
    } else if (view_has_failed_over(model, ctx->from) ||
               (plan->stream_count == 0 && ctx->from == model_roles(model).primary)) {
        plan->lack = NULL;
    }
}

static void add_rescue_steps(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct rescue_view rescue;
    view_rescue(ctx->model, &rescue);
    if (!model_has_system_account(ctx->model)) {
        plan->lack = "a rescue needs the system account, and no_system_account is set";
        return;
    }
    plan_add_rescue(ctx);
    /* A server is removed only after the fences, and only while its whole region is away. */
    bool may_remove =
        view_has_failed_over(ctx->model, ctx->from) && !judge_answers(ctx->model, ctx->from);
    if (may_remove) {
        plan_add_peer_removal(ctx);
    } else if (ctx->request->removed_server != NULL) {
        plan->lack =
            JOIN(plan, "--remove-server needs ", plan->from, " to be down and failed over");
    }
    if (rescue.is_active == TRI_YES && !plan->peer_removal.is_planned &&
        ctx->request->removed_server == NULL) {
        plan->lack =
            JOIN(plan, "a rescue is active, and the servers refuse another until it has ended",
                 may_remove ? "; --remove-server NAME can make the quorum last" : "");
    }
}

const struct verb verb_rescue = {
    .traits = VERB_NEEDS_DEATH | VERB_ONLY_RESCUES | VERB_RESCUES_QUORUM,
    .select = select_for_rescue,
    .add_steps = add_rescue_steps,
    .help = "restore a lost meta quorum (nats-server 2.15 or later)",
    .form_help = "form: restore the meta quorum without a dead region",
    .button = "Rescue",
    .undo = "not needed: a rescue ends after 5 minutes",
};
