/*
 * plan_retire.c - give up a region that is gone for good.
 *
 * Why:   its peers count against the meta quorum, its streams hold names and subjects, and a server
 *        that is later built under an old name would inherit them.
 * How:   delete the streams that the meta leader lists and no running server has, remove the silent
 *        peers, and then mark each mirror's PLAN_HOME. That mark tells every process that the region
 *        is retired. A promoted stream without a mirror first gets one, so that demote and failback
 *        find the same pairs after either kind of failover.
 * See:   guard_retire.c; step_retire.c; docs/guide/fail-back.md "Retiring a region";
 *        tests/unit/core/plan/regions/test_plan_retire.c
 */
#include "farshore/core/plan/plan_retire.h"
#include "farshore/core/plan/step_kind.h"

#include <string.h>

#include "core/plan/logins/plan_accounts.h"
#include "core/plan/mirrors/plan_quiet.h"
#include "core/plan/moves/plan_relocate.h"
#include "core/util/store.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define PEER_ID_BYTES 64

static void add_leftover(struct plan *plan, enum leftover_kind kind, const char *account,
                         const char *name, int64_t messages)
{
    struct plan_retirement *retirement = &plan->retirement;
    struct plan_leftover *row =
        table_add(plan->alloc, (void **)&retirement->leftovers, &retirement->leftover_count,
                  &retirement->leftover_capacity, sizeof(*retirement->leftovers));
    if (row == NULL) {
        plan->has_failed = true;
        return;
    }
    *row = (struct plan_leftover){kind, account != NULL ? plan_keep(plan, account) : NULL,
                                  plan_keep_clean(plan, name), messages};
}

/* A member of the PLAN_HOME in a stream's config; NULL if there is none. */
static const char *read_home_text(struct plan *plan, const char *config, const char *member)
{
    char home[PLAN_HOME_BYTES], text[STREAM_NAME_BYTES];
    return json_get_text(plan_find_home(json_span_text(config)), "", home, sizeof(home)) &&
                   json_get_text(json_span_text(home), member, text, sizeof(text))
               ? plan_keep(plan, text)
               : NULL;
}

/* ---- the streams that were failed over ---- */

static bool is_running(const struct plan_ctx *ctx, const struct stream_row *row)
{
    return row != NULL && row->region != ROW_NONE && row->region != ctx->from &&
           row->gone_mono_ns == NEVER;
}

/* The end of a dead origin is never known, so every loss is a lower bound. */
static int64_t count_lost(const struct plan_ctx *ctx, const struct plan_stream *stream,
                          const char *config)
{
    const struct stream_row *origin = plan_row_named(ctx->model, stream->account, stream->origin);
    struct tail_record record;
    if (!stream->is_promoted) {
        return tail_record_read(json_span_text(config), &record)
                   ? wide_signed(tail_record_missing(&record))
                   : -1;
    }
    if (origin == NULL || origin->successor == NULL || origin->sample_mono_ns == NEVER) {
        return -1;
    }
    return origin->last_seq > origin->successor_seq
               ? wide_signed(origin->last_seq - origin->successor_seq)
               : 0;
}

/* copy is the stream's mirror in the surviving region, or the promoted stream that replaced it. */
static void add_stream(struct plan_ctx *ctx, const char *origin, const struct stream_row *copy)
{
    struct plan *plan = ctx->plan;
    struct plan_stream *stream = plan_new_stream(plan);
    if (stream == NULL) {
        return;
    }
    *stream = (struct plan_stream){.account = plan_keep(plan, copy->account),
                                   .origin = plan_keep(plan, origin),
                                   .mirror = plan_keep(plan, copy->stream),
                                   .is_promoted = copy->mirror == ROW_NONE &&
                                                  home_marker_origin(copy->stream) == NULL,
                                   .holes = -1};
    stream->account_key = plan_keep(plan, view_account_key(ctx->model, copy->account));
    stream->successor = stream->is_promoted ? stream->mirror : stream->origin;
    const char *config = plan_raws_of(ctx, stream).copy;
    int64_t lost = count_lost(ctx, stream, config);
    stream->read_config = config != NULL ? plan_keep(plan, config) : NULL;
    stream->is_unread = config == NULL;
    stream->loss = (struct loss_view){.is_known = lost >= 0,
                                      .low = wide_count(lost),
                                      .high = -1,
                                      .sample_age_ns = -1,
                                      .rpo_ns = -1};
    stream->lack = plan_obstacle_of_login(ctx, stream->account);
    if (stream->lack == NULL && config == NULL) {
        stream->lack = JOIN(plan, "the config of ", stream->mirror, " is not known yet");
    }
}

static void take_stream(struct plan_ctx *ctx, uint32_t at)
{
    const struct model *model = ctx->model;
    const struct stream_row *row = &model->streams[at];
    uint32_t successor = is_running(ctx, row) ? ROW_NONE : moved_successor_of(model, row);
    uint32_t mirror = plan_find_displaced(ctx, at, ctx->from, ctx->to);
    if (successor != ROW_NONE && model->streams[successor].region == ctx->to) {
        add_stream(ctx, row->stream, &model->streams[successor]);
    } else if (mirror != ROW_NONE) {
        add_stream(ctx, row->stream, &model->streams[mirror]);
    } else if (row->region == ctx->to && row->mirror == ROW_NONE && row->gone_mono_ns == NEVER) {
        /* An interrupted run may have deleted the origin, and left only this note of its name. */
        const char *origin = read_home_text(ctx->plan, row->raw_config, PLAN_HOME_ORIGIN);
        const struct stream_row *old =
            origin != NULL ? plan_row_named(model, row->account, origin) : NULL;
        if (origin != NULL && (old == NULL || (old->successor == NULL && !is_running(ctx, old)))) {
            add_stream(ctx, origin, row);
        }
    }
}

static void select_streams(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    if (ctx->request->stream_count > 0) {
        plan->lack = "retire gives up a whole region: leave out --streams";
    } else if (!model_has_system_account(ctx->model)) {
        plan->lack =
            "retire needs the system account, to remove the dead servers from the meta group";
    } else if (versions_all_from(ctx->model, ctx->from, 2, 10, 0) == TRI_NO) {
        plan->lack =
            "retire needs nats-server 2.10 or later, because it is recorded in stream metadata";
    } else {
        plan->lack = plan_lack_of_news(ctx);
    }
    for (uint32_t i = 0; i < ctx->model->stream_count && plan->lack == NULL; i++) {
        const char *account = ctx->model->streams[i].account;
        if (account != NULL && !plan_is_foreign(ctx, account)) {
            take_stream(ctx, i);
        }
    }
    table_sort(plan->streams, plan->stream_count, sizeof(*plan->streams), plan_is_origin_before);
    plan_name_streams(plan);
    plan_add_up_loss(plan);
}

/* ---- the streams that only the dead region has ---- */

/* STREAM.DELETE of a stream that no running server has. */
DEFINE_STEP_KIND(discard, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_ASSUMES_DEATH);

/* True if a failover or a reclaim can still make one of the stream's mirrors take over. */
static bool can_fail_over(const struct plan_ctx *ctx, const struct stream_row *row)
{
    const struct model *model = ctx->model;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct mirror_row *mirror = &model->mirrors[m];
        if (!mirror->is_gone && !mirror->is_partial && !stream_cannot_move(row) &&
            is_running(ctx, &model->streams[mirror->stream])) {
            return true;
        }
    }
    return false;
}

static bool mirrors_running_stream(const struct plan_ctx *ctx, const struct stream_row *row)
{
    const struct model *model = ctx->model;
    return row != NULL && row->mirror != ROW_NONE &&
           is_running(ctx, &model->streams[model->mirrors[row->mirror].origin]);
}

/* Record what the stream's deletion would cost, unless that is only its unreplicated tail. */
static void judge_dead_stream(struct plan_ctx *ctx, const char *account, const char *name)
{
    struct plan *plan = ctx->plan;
    const struct stream_row *row = plan_row_named(ctx->model, account, name);
    bool is_own_copy = tail_mirror_origin(name) != NULL || own_is_copy(name);
    if (is_own_copy || mirrors_running_stream(ctx, row) ||
        plan_find_stream(plan, account, name) != NULL) {
        return;
    }
    enum leftover_kind kind = LEFTOVER_ONLY_COPY;
    if (coverage_is_own(name)) {
        kind = LEFTOVER_OWN;
    } else if (row != NULL && can_fail_over(ctx, row)) {
        kind = LEFTOVER_NOT_FAILED_OVER;
    }
    add_leftover(plan, kind, account, name,
                 row != NULL && row->sample_mono_ns != NEVER ? row->msgs : -1);
}

/* The model does not have farshore's copies, and taking the lock deletes a dead lock stream. */
static bool is_spared(const struct plan *plan, const char *name)
{
    char state[OWN_NAME_BYTES], journal[OWN_NAME_BYTES];
    bool is_dead_copy = strcmp(name, own_name(state, OWN_STATE_COPY, plan->from)) == 0 ||
                        strcmp(name, own_name(journal, OWN_JOURNAL_COPY, plan->from)) == 0;
    return rehearsal_hides(name) || move_is_trial(name) || own_is_regional_lock(name) ||
           (own_is_copy(name) && !is_dead_copy);
}

static void add_discards(struct plan_ctx *ctx, const struct plan_assigned *assigned)
{
    struct plan *plan = ctx->plan;
    const char *account = plan_keep(plan, view_account_name(ctx->model, assigned->account_key));
    for (struct json_list list = json_list(json_span_text(assigned->names), "");
         json_list_string(&list);) {
        char raw[STREAM_NAME_BYTES] = "";
        (void)json_get_text(list.item, "", raw, sizeof(raw));
        char name[NAME_MAX_BYTES];
        text_clean(name, sizeof(name), raw, strlen(raw));
        if (is_spared(plan, name) || is_running(ctx, plan_row_named(ctx->model, account, name))) {
            continue;
        }
        if (strcmp(name, raw) != 0) { /* farshore sends no name with control characters */
            add_leftover(plan, LEFTOVER_NO_LOGIN, account, raw, -1);
            continue;
        }
        judge_dead_stream(ctx, account, name);
        struct plan_step *step =
            STEP_IN(ctx, plan->to, DO_DISCARD, JOIN(plan, "discard.", account, "/", name),
                    "delete ", name, ", which only ", plan->from, " has");
        step->account = account;
        step_sends(plan, step, JS_STREAM_DELETE, plan_keep(plan, name), NULL);
    }
}

static void find_foreign_streams(struct plan_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        bool is_dead =
            row->region == ctx->from || (row->region == ROW_NONE && row->first_mirror != ROW_NONE);
        if (row->account != NULL && is_dead && row->gone_mono_ns == NEVER &&
            plan_obstacle_of_login(ctx, row->account) != NULL) {
            add_leftover(ctx->plan, LEFTOVER_NO_LOGIN, row->account, row->stream, -1);
        }
    }
}

/* ---- peers ---- */

/* SERVER.REMOVE of one silent peer. The servers allow one change of the group at a time. */
DEFINE_STEP_KIND(remove_peer_to_retire, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_ASSUMES_DEATH | STEP_AFTER_STREAMS,
                 .non_stream_prefix = "remove-peer.");

/* A leader that was started after a peer's death knows only its id, so the id is always sent. */
static void take_peer(struct plan_ctx *ctx, struct json_span peer, const char *id)
{
    struct plan *plan = ctx->plan;
    char raw[STREAM_NAME_BYTES] = "";
    (void)json_get_text(peer, "name", raw, sizeof(raw));
    const char *name = strstr(raw, id) != NULL ? id : plan_keep_clean(plan, raw);
    uint32_t server = model_find_server(ctx->model, name);
    uint32_t region = server != ROW_NONE ? ctx->model->servers[server].region : ROW_NONE;
    uint64_t active_ns = json_u64(peer, "active");
    bool is_alive = (active_ns > 0 && active_ns < (uint64_t)PEER_ALIVE_NS) ||
                    (server != ROW_NONE && ctx->model->servers[server].state == SERVER_UP &&
                     judge_answers(ctx->model, region));
    if (region != ctx->from && is_alive) {
        plan->retirement.alive_peers++;
        return;
    }
    if (region != ctx->from) {
        add_leftover(plan, region == ROW_NONE ? LEFTOVER_UNPLACED_PEER : LEFTOVER_OTHER_PEER, NULL,
                     name, -1);
    }
    if (region == ctx->from || region == ROW_NONE) {
        struct plan_step *step =
            STEP_IN(ctx, plan->to, DO_REMOVE_PEER_TO_RETIRE, JOIN(plan, "remove-peer.", id),
                    "remove the server ", name, " from the meta group");
        step->subject = JS_SERVER_REMOVE;
        step->body = PLAN_JSON(plan, JSON_TEXT("peer", ""), JSON_TEXT("peer_id", id));
        step->expect = id;
        plan->retirement.removed_peers++;
    }
}

/* In the order of their ids, because the leader lists peers in any order. */
static void add_peer_removals(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct json_span meta = json_span_text(ctx->facts->membership.meta);
    plan->retirement.peers = wide_signed(json_u64(meta, "cluster_size"));
    plan->retirement.alive_peers = 1;
    for (const char *last = ""; !plan->has_failed;) {
        char id[PEER_ID_BYTES], least[PEER_ID_BYTES] = "";
        struct json_span peer = {0};
        for (struct json_list list = json_list(meta, "replicas"); json_list_object(&list);) {
            if (json_get_text(list.item, "peer", id, sizeof(id)) && stream_name_is_intact(id) &&
                strcmp(id, last) > 0 && (least[0] == '\0' || strcmp(id, least) < 0)) {
                text_copy(least, sizeof(least), id);
                peer = list.item;
            }
        }
        if (least[0] == '\0') {
            return;
        }
        last = plan_keep(plan, least);
        take_peer(ctx, peer, last);
    }
}

/* ---- the marks ---- */

/* The old placement's tags are left out: they named servers that no longer exist. A declared
 * placement stays, because a move uses its tags only where servers have them. */
static const char *home_with(struct plan *plan, const struct plan_stream *stream,
                             const char *member, const char *value)
{
    char old[PLAN_HOME_BYTES];
    bool has_declared =
        json_get_text(plan_find_home(json_span_text(stream->read_config)), "", old, sizeof(old)) &&
        json_is_valid(json_span_text(old)) &&
        json_type(json_span_text(old), RELOCATE_DECLARED) == JSON_OBJECT;
    return PLAN_JSON(
        plan, JSON_TEXT("cluster", plan->from), JSON_TEXT(member, value),
        JSON_IF(has_declared,
                JSON_SPAN(RELOCATE_DECLARED, json_get(json_span_text(old), RELOCATE_DECLARED))));
}

/* A NULL home removes PLAN_HOME. */
static void add_home(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id,
                     const char *target, const char *home, const char *title)
{
    plan_add_home(ctx, stream, id, target, PLAN_JSON(ctx->plan, JSON_TEXT(PLAN_HOME, home)), title);
}

/* False for a stream with counters, which no mirror can have. */
static bool gets_mirror(const struct plan_stream *stream)
{
    return stream->lack == NULL && stream->is_promoted &&
           !stream_config_of_text(stream->read_config).allow_msg_counter;
}

static void add_note(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    add_home(
        ctx, stream, "note-origin", stream->mirror,
        home_with(plan, stream, PLAN_HOME_ORIGIN, stream->origin),
        JOIN(plan, "record the name ", stream->origin, " in the metadata of ", stream->mirror));
}

static void add_note_removal(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    add_home(ctx, stream, "clear-origin", stream->successor, NULL,
             JOIN(ctx->plan, "remove " PLAN_HOME " from the metadata of ", stream->successor));
}

static void add_mirror(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *home = home_with(plan, stream, PLAN_HOME_SURVIVOR, plan->to);
    /* A mirror has no consumers that would hold its messages. */
    const char *config =
        EDITED(plan, plan_mirror_config(plan, stream->read_config, stream->mirror),
               {"name", plan_quote(plan, stream->origin)}, {"retention", "\"limits\""},
               {"placement", plan_placement(plan, plan->to)});
    config = plan_keep_quiet(plan, config, stream->read_config);
    struct plan_step *step = STEP_OF(ctx, stream, DO_CLONE, "mirror", "create ", stream->origin,
                                     " in ", plan->to, " as a mirror of ", stream->mirror);
    step_sends(plan, step, JS_STREAM_CREATE, stream->origin,
               plan_edit_metadata(plan, config, PLAN_HOME, plan_quote(plan, home)));
    step->expect = stream->mirror;
    step->undo = "delete the mirror; it is only a copy";
}

static void add_marks(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    if (gets_mirror(stream)) {
        add_mirror(ctx, stream);
        add_note_removal(ctx, stream);
    }
    if (stream->lack != NULL || stream->is_promoted) {
        return;
    }
    if (read_home_text(plan, stream->read_config, PLAN_HOME_SURVIVOR) == NULL) {
        add_home(ctx, stream, "retire", stream->mirror,
                 home_with(plan, stream, PLAN_HOME_SURVIVOR, plan->to),
                 JOIN(plan, "record in the metadata of ", stream->mirror, " that ", plan->from,
                      " is retired, and drop its placement tags there"));
    }
    if (read_home_text(plan, plan_raws_of(ctx, stream).now, PLAN_HOME_ORIGIN) != NULL) {
        add_note_removal(ctx, stream);
    }
}

/* ---- the verb ---- */

static const char *describe_loss(struct plan *plan)
{
    struct ready_number number;
    struct strbuf text;
    int64_t lost = 0, unknown = 0, whole = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        lost = wide_add(lost, plan->streams[i].loss.low);
        unknown += plan->streams[i].loss.is_known ? 0 : 1;
    }
    for (uint32_t i = 0; i < plan->retirement.leftover_count; i++) {
        whole += plan->retirement.leftovers[i].kind == LEFTOVER_ONLY_COPY ? 1 : 0;
    }
    strbuf_init(&text, plan->alloc);
    STRBUF_PUT(&text, "FOR GOOD what ", plan->from, " had not replicated: ");
    if (lost == 0) {
        strbuf_put(&text, "an unknown number of messages");
        strbuf_put(&text, unknown == 0 && plan->stream_count > 0 ? " (0 at its last sample)" : "");
    } else {
        STRBUF_PUT(&text, ready_print(&number, lost), " or more messages");
        if (unknown > 0) {
            STRBUF_PUT(&text, ", and an unknown number in ", ready_print(&number, unknown),
                       unknown == 1 ? " stream" : " streams");
        }
    }
    if (whole > 0) {
        STRBUF_PUT(&text, "; and all of ", ready_print(&number, whole),
                   whole == 1 ? " stream that was" : " streams that were", " not failed over");
    }
    return plan_keep_end(plan, &text);
}

static void add_retire_steps(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_membership *membership = &ctx->facts->membership;
    uint32_t before = plan->step_count;
    bool is_complete = membership->is_asked && membership->error == NULL;
    for (uint32_t i = 0; is_complete && i < plan->stream_count; i++) {
        if (gets_mirror(&plan->streams[i])) {
            add_note(ctx, &plan->streams[i]);
        }
    }
    if (is_complete) {
        /* Streams go before peers, because the servers would reassign a removed peer's streams. The
         * marks come last, so a run that dies earlier does not show the region as retired. */
        for (size_t i = 0; i < membership->account_count; i++) {
            add_discards(ctx, &membership->accounts[i]);
        }
        find_foreign_streams(ctx);
        add_peer_removals(ctx);
        plan_add_rejoin(ctx);
    }
    for (uint32_t i = 0; i < plan->stream_count && is_complete; i++) {
        add_marks(ctx, &plan->streams[i]);
        is_complete = plan->streams[i].lack == NULL;
    }
    plan->retirement.loss = describe_loss(plan);
    if (is_complete && plan->step_count == before && plan->stream_count > 0 &&
        !judge_answers(ctx->model, ctx->from)) {
        plan->lack = JOIN(plan, plan->from, " is already retired: build a new standby, then run ",
                          "`farshore plan demote`");
    }
}

const struct verb verb_retire = {
    .traits = VERB_NEEDS_DEATH | VERB_RETIRES | VERB_NAMES_FROM,
    .select = select_streams,
    .add_steps = add_retire_steps,
    .help = "give up a failed-over region that is gone for good",
    .when_done = "Build a new standby with empty disks, then run `farshore plan demote`.",
    .form_help = "form: give up a region that is gone for good",
    .button = "Retire",
    .undo = "not possible: never start the region's servers with their old disks",
    .promoted_prefix = "becomes the mirror of ",
};
