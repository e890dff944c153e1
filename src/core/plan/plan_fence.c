/*
 * plan_fence.c -  steps that keep two regions from writing: rescue, reopen, fence, unfence, keeper.
 *
 * Facts: servers from 2.11.4 on refuse to update a stream all of whose peers they have flagged
 *        offline. They believe in a peer again when its last STATSZ comes with the next number;
 *        without its `jetstream` nothing can be placed there meanwhile. Its own goodbye takes that
 *        back. Measured on 2.12.15 and 2.15.2.
 * Rules: whether the window is open by now changes no step, so that a plan made before it closed is
 *        the same plan after: the step finds out by itself whether it is needed.
 * See:   plan.c; tests/unit/core/plan/test_plan.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/util/versions.h"
#include "core/util/wide.h"
#include "farshore/base/number.h"
#include "plan_impl.h"
#include "plan_unseen.h"

/* ---- rescue ---- */

struct peers {
    int64_t all, elsewhere, answering; /* elsewhere: neither in the region that is lost, nor lost */
};

static struct peers count_peers(const struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct peers peers = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || !row->has_jetstream) {
            continue;
        }
        peers.all++;
        bool is_lost = row->state == SERVER_DOWN || row->state == SERVER_GONE;
        peers.elsewhere += row->region != ctx->from && !is_lost ? 1 : 0;
        peers.answering += row->region != ctx->from && row->state == SERVER_UP ? 1 : 0;
    }
    peers.all = model->meta.size > peers.all ? model->meta.size : peers.all;
    return peers;
}

/* By the numbers of peers, not by the moment: a leader is believed in for 17 s after its death. */
static bool needs_rescue(const struct plan_ctx *ctx, const struct peers *peers)
{
    return peers->elsewhere <= peers->all / 2 &&
           versions_all_from(ctx->model, ctx->from, 2, 15, 0) == TRI_YES;
}

/* META.RESCUE in the system account, until there is a meta leader. */
DEFINE_STEP_KIND(rescue, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_ASSUMES_DEATH);

void plan_add_rescue(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct peers peers = count_peers(ctx);
    char count[NUMBER_TEXT_BYTES];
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
    number_print_i64(count, peers.answering);
    struct plan_step *step =
        plan_add_step(ctx, DO_RESCUE, "rescue",
                      JOIN(plan, "give the ", count,
                           peers.answering == 1 ? " remaining server" : " remaining servers",
                           " a meta quorum for 5 minutes"));
    step->region = plan->to;
    step->subject = "$JS.API.META.RESCUE";
    step->body = "{\"quorum_needed\":{quorum}}";
    step->values[0] = (struct plan_value){"quorum", plan_keep(plan, count)};
    step->value_count = 1;
    step->undo = "the rescue expires after 5 minutes";
}

/* ---- reopen ---- */

static bool may_hold_streams(const struct plan_ctx *ctx, const struct server_row *row)
{
    return row->name != NULL && row->region == ctx->from && row->has_jetstream;
}

/* The last push of a server of the region, the first by name behind that one. */
static const char *find_push(const struct plan_ctx *ctx, const char **server)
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
 * Servers take a fence once they believe one of the stream's own servers to be there. Which those are
 * is not told: one server is enough only where it has every stream.
 */
static bool is_one_enough(struct plan_ctx *ctx)
{
    uint64_t servers = 0;
    bool is_enough = true;
    for (uint32_t i = 0; i < ctx->model->server_count; i++) {
        servers += may_hold_streams(ctx, &ctx->model->servers[i]) ? 1 : 0;
    }
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const char *raw = plan_raws_of(ctx, &ctx->plan->streams[i]).now;
        uint64_t replicas = 0;
        bool is_reported = json_get_u64(json_span_text(raw), "num_replicas", &replicas);
        bool has_tail = ctx->plan->streams[i].naming.tail != PLAN_TAIL_MISSING; /* one replica */
        is_enough = is_enough && (!is_reported || replicas >= servers) && !has_tail;
    }
    return is_enough;
}

/* What is announced, and for whom. */
struct push {
    const char *name, *id;       /* name: "" before the first */
    const char *server, *statsz; /* JSON: with the next number; without jetstream */
};

static bool read_push(struct plan_ctx *ctx, const char *raw, struct push *push)
{
    struct plan *plan = ctx->plan;
    struct json_span push_json = json_span_text(raw), id = json_get(push_json, "server.id");
    const char *server = plan_keep_json(plan, json_get(push_json, "server"));
    const char *statsz = plan_keep_json(plan, json_get(push_json, "statsz"));
    uint64_t number = 0;
    char next[NUMBER_TEXT_BYTES];
    if (server == NULL || statsz == NULL || statsz[0] != '{' || id.length < 3 ||
        id.text[0] != '"' || !json_get_u64(push_json, "server.seq", &number) ||
        number == UINT64_MAX) {
        return false;
    }
    number_print_u64(next, number + 1);
    struct edit edits[] = {{"seq", next}, {"jetstream", NULL}};
    push->id = plan_keep_json(plan, json_span(id.text + 1, id.length - 2)); /* without its quotes */
    push->server = plan_edit(plan, server, edits, 1);
    push->statsz = plan_edit(plan, statsz, edits + 1, 1);
    return !plan->has_failed;
}

/* Publish a dead server's last STATSZ again, so that the fence is accepted. */
DEFINE_STEP_KIND(announce, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_ANNOUNCES | STEP_ASSUMES_DEATH, .non_stream_prefix = "announce.");

/* Publish its SHUTDOWN, which undoes the announcement. */
DEFINE_STEP_KIND(withdraw, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = STEP_ANNOUNCES,
                 .non_stream_prefix = "withdraw.");

static void add_announcement(struct plan_ctx *ctx, const struct push *push, bool is_back,
                             bool is_only)
{
    struct plan *plan = ctx->plan;
    const char *dot = is_only ? "" : ".";
    const char *name = is_only ? "" : push->name;
    const char *announce = JOIN(plan, "$SYS.SERVER.", push->id, ".STATSZ");
    const char *withdraw = JOIN(plan, "$SYS.SERVER.", push->id, ".SHUTDOWN");
    struct plan_step *step =
        is_back ? plan_add_step(ctx, DO_WITHDRAW, JOIN(plan, "withdraw", dot, name),
                                JOIN(plan, "mark ", push->name, " as offline again"))
                : plan_add_step(ctx, DO_ANNOUNCE, JOIN(plan, "announce", dot, name),
                                JOIN(plan, "if the servers refuse the fence, announce ", push->name,
                                     " as online"));
    step->region = plan->to;
    step->subject = is_back ? withdraw : announce;
    step->body = is_back ? "{server}" : "{\"server\":{server},\"statsz\":{statsz}}";
    step->values[0] = (struct plan_value){"server", push->server};
    step->values[1] = (struct plan_value){"statsz", push->statsz};
    step->value_count = is_back ? 1 : 2;
    step->undo = is_back ? "not needed: the server is offline" : "the withdraw step reverts this";
    step->undo_subject = is_back ? NULL : withdraw;
    step->undo_body = is_back ? NULL : "{server}";
}

/* For a server without a recorded STATSZ: servers find a peer by its name, and take any ID. */
static void add_announcement_by_name(struct plan_ctx *ctx, const char *name, uint64_t index,
                                     bool is_back)
{
    struct plan *plan = ctx->plan;
    char number[NUMBER_TEXT_BYTES];
    number_print_u64(number, index);
    struct push push = {.name = name, .id = JOIN(plan, "FARSHORE", number), .statsz = "{}"};
    push.server =
        JOIN(plan, "{\"name\":", plan_quote(plan, name), ",\"id\":\"", push.id,
             "\",\"cluster\":", plan_quote(plan, plan->from), ",\"jetstream\":true,\"seq\":1}");
    add_announcement(ctx, &push, is_back, false);
}

/* The region was never seen. Which silent meta peers hold the streams is unknown: all are announced. */
static void add_silent_peers(struct plan_ctx *ctx, bool is_back)
{
    const char *name = plan_next_silent_peer(ctx, "");
    for (uint64_t i = 1; name != NULL && !ctx->plan->has_failed; i++) {
        add_announcement_by_name(ctx, name, i, is_back);
        name = plan_next_silent_peer(ctx, name);
    }
}

/* The region died before each of its servers had sent a STATSZ. */
static void add_unrecorded_servers(struct plan_ctx *ctx, bool is_back)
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
        add_announcement_by_name(ctx, next, index, is_back);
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

static void add_announcements(struct plan_ctx *ctx, bool is_back)
{
    struct push push = {.name = ""};
    bool is_only = is_one_enough(ctx);
    const char *raw = find_push(ctx, &push.name);
    if (raw == NULL && has_unseen_origin(ctx->plan)) {
        add_silent_peers(ctx, is_back);
    } else if (raw == NULL || !is_only) {
        add_unrecorded_servers(ctx, is_back);
    }
    for (bool is_over = false; raw != NULL && !is_over; raw = find_push(ctx, &push.name)) {
        if (read_push(ctx, raw, &push)) {
            add_announcement(ctx, &push, is_back, is_only);
            is_over = is_only;
        }
    }
}

/* ---- fence ---- */

static const char *update_subject(struct plan *plan, const char *stream)
{
    return JOIN(plan, "$JS.API.STREAM.UPDATE.", stream);
}

static const char *with_subjects(struct plan *plan, const char *raw, const char *subjects)
{
    struct edit edit = {"subjects", subjects};
    return plan_edit(plan, raw, &edit, 1);
}

static const char *parking(struct plan *plan, const char *stream)
{
    return JOIN(plan, "[", plan_quote(plan, JOIN(plan, "_FENCED.", stream, ".>")), "]");
}

/* When was the region away that lives now? 0: it was not, or nobody knows. */
static uint64_t away_of(const struct model *model, const struct plan_stream *stream)
{
    uint32_t origin = model_find_stream(model, stream->account, stream->origin);
    const struct stream_row *row = origin != ROW_NONE ? &model->streams[origin] : NULL;
    return row != NULL && row->successor != NULL ? (uint64_t)wide_count(row->end.away_at_ns) : 0;
}

/* STREAM.UPDATE of the origin: only a parking subject. */
DEFINE_STEP_KIND(fence, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_FENCES | STEP_UPDATES_DEAD);

/* STREAM.UPDATE of the origin: its own subjects. */
DEFINE_STEP_KIND(unfence, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = STEP_UNFENCES);

void plan_add_fence(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_back)
{
    struct plan *plan = ctx->plan;
    struct plan_raws raws = plan_raws_of(ctx, stream);
    const char *name = stream->name;
    const char *fenced = with_subjects(plan, raws.now, parking(plan, stream->origin));
    const char *own = with_subjects(plan, raws.now, stream->subjects);
    struct plan_step *step =
        is_back ? plan_add_step(ctx, DO_UNFENCE, JOIN(plan, "unfence.", name),
                                JOIN(plan, "unfence ", name, ": restore its subjects"))
                : plan_add_step(ctx, DO_FENCE, JOIN(plan, "fence.", name),
                                JOIN(plan, "fence ", name, ": remove its subjects"));
    step->account = stream->account;
    step->stream = stream->origin;
    step->region = ctx->way;
    step->subject = update_subject(plan, stream->origin);
    step->body = is_back ? own : fenced;
    step->expect = stream->origin;
    step->undo = is_back ? "fence the stream again" : "unfence restores the stream's subjects";
    step->undo_subject = step->subject;
    step->undo_body = is_back ? fenced : own;
    if (!is_back && judge_answers(ctx->model, ctx->from)) {
        plan_add_number(plan, step, PLAN_AWAY, away_of(ctx->model, stream));
    }
}

static bool may_be_refused(const struct plan_ctx *ctx)
{
    return versions_any_from(ctx->model, ctx->from, 2, 11, 4) != TRI_NO;
}

/* Start `farshore keep`. */
DEFINE_STEP_KIND(keep, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

static void add_keeper(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = plan_add_step(
        ctx, DO_KEEP, "keep",
        JOIN(plan, "start the fence watchdog: it repeats the fence until every server of ",
             plan->from, " has applied it"));
    step->region = plan->to;
    step->undo = "the watchdog exits when it is done, or after an unfence";
}

/* What `reclaim` finds promoted was fenced before that, and so was what an earlier run has left. */
static bool needs_fence(const struct plan *plan, const struct plan_stream *stream)
{
    return plan_takes_over(stream) &&
           !(stream->is_promoted &&
             (verb_has(plan->verb, VERB_RECLAIMS) || plan_continues(stream)));
}

void plan_add_fences(struct plan_ctx *ctx, bool may_reopen, struct plan_wave wave)
{
    struct plan *plan = ctx->plan;
    bool is_any = false,
         has_tails = false; /* holding a tail mirror may need the announcement, too */
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        is_any = is_any || needs_fence(plan, stream);
        has_tails = has_tails || (plan_reclaims(stream) && !plan_is_past_origin(stream) &&
                                  stream->naming.tail != PLAN_TAIL_MISSING);
    }
    /* Announcements, and the keeper's view of each server, need the system account. */
    bool has_system = model_has_system_account(ctx->model);
    bool is_reopened = has_system && may_reopen && may_be_refused(ctx) &&
                       (is_any || (has_tails && !judge_answers(ctx->model, ctx->from)));
    if (is_reopened && wave.first == 0) {
        add_announcements(ctx, false);
    }
    uint32_t before = plan->step_count;
    for (uint32_t i = wave.first; i < wave.end; i++) {
        if (needs_fence(plan, &plan->streams[i])) {
            plan_add_fence(ctx, &plan->streams[i], false);
        }
    }
    bool has_fenced = plan->step_count > before;
    if (is_reopened && wave.end == plan->stream_count) {
        add_announcements(ctx, true);
    }
    /* A keeper that runs takes up later fences from the journal. */
    if (has_fenced && has_system && plan_find_step(plan, "keep") == SIZE_MAX) {
        add_keeper(ctx);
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
    .help = "remove the subjects from a dead region's streams; unfence restores them",
    .form_help = "form: remove a dead region's stream subjects",
    .button = "Fence",
    .undo = "unfence restores the streams' subjects",
};

const struct verb verb_unfence = {
    .traits = VERB_ONLY_UNFENCES | VERB_NAMES_FROM | VERB_TAKES_STREAM_CONFIG,
    .select = plan_take_streams,
    .add_steps = add_unfences,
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
    .help = "fence a region that has been down so long that servers refuse a plain fence",
    .button = "Reopen",
    .undo = "the announcement is withdrawn at the end; unfence restores the subjects",
};

static void add_rescue_steps(struct plan_ctx *ctx)
{
    if (model_has_system_account(ctx->model)) {
        plan_add_rescue(ctx);
    } else {
        ctx->plan->lack = "a rescue needs the system account, and no_system_account is set";
    }
}

const struct verb verb_rescue = {
    .traits = VERB_NEEDS_DEATH | VERB_ONLY_RESCUES,
    .select = plan_take_streams,
    .add_steps = add_rescue_steps,
    .help = "restore the meta quorum that was lost with the region (nats-server 2.15 or later)",
    .button = "Rescue",
    .undo = "not possible: the quorum no longer counts the lost servers",
};
