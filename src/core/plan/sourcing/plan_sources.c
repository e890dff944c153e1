/*
 * plan_sources.c - steps that keep sourcing streams whole while the servers move streams.
 *
 * Repair:    a move removes the replica whose identity the sourcing streams of a split origin may have stored
 *            (split_identity.h). So they are paused, another replica becomes the leader, and they resume with
 *            `opt_start_seq` after their last message. No stream moves before that has ended, because both
 *            update a sourcing stream's config.
 * Starts:    the new leader of a moved stream knows its sources' positions only from the messages that it has.
 * Reconnect: a source's consumer ends with the replica that had it. The sourcing stream notices that after 10
 *            to 20 s, and waits another 40 s if it then asks while the source has no leader.
 * See:       plan_fan_in.c does the same for a failover; src/actions/steps/sourcing/step_sources.c;
 *            tests/unit/core/plan/sourcing/test_plan_sources.c
 */
#include "plan_sources.h"

#include <string.h>

#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_index.h"
#include "core/plan/plan_select.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/plan_source_values.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_streams.h"

/* From 2.15 on, servers report a source's position, and keep it when its messages are gone. */
#define POSITIONS_MINOR 15

const struct stream_row *plan_moving_origin(const struct model *model, const struct plan *plan,
                                            const struct plan_stream *stream)
{
    if (!verb_has(plan->verb, VERB_MOVES_LIVE) || !stream->is_relocated ||
        !plan_takes_over(stream)) {
        return NULL;
    }
    uint32_t at = plan_origin_row(model, stream);
    const char *goal = plan_next_primary(plan);
    return at != ROW_NONE && model->streams[at].region != model_find_region(model, goal)
               ? &model->streams[at]
               : NULL;
}

bool plan_can_update(const struct model *model, const struct plan_facts *facts,
                     const struct stream_row *row)
{
    return row->region != ROW_NONE && judge_answers(model, row->region) &&
           !plan_lacks_login(model, &facts->logins, row->account);
}

/* The sourcing stream as plan_add_relink() takes it. */
static struct json_span describe(struct plan_ctx *ctx, const struct split_reader *reader)
{
    const struct stream_row *row = reader->stream;
    if (reader->api == NULL) {
        return json_span_text(PLAN_JSON(ctx->plan, JSON_TEXT("name", row->stream)));
    }
    return json_span_text(
        PLAN_JSON(ctx->plan, JSON_TEXT("name", row->stream), JSON_TEXT("account", row->account),
                  JSON_TEXT("account_key", view_account_key(ctx->model, row->account)),
                  JSON_TEXT("api", reader->api)));
}

/* Remove the last step if an earlier one since `first` has its id. */
static void drop_repeat(struct plan *plan, uint32_t first)
{
    for (uint32_t i = first; !plan->has_failed && i + 1 < plan->step_count; i++) {
        if (text_equal(plan->steps[i].id, plan->steps[plan->step_count - 1].id)) {
            plan->step_count--;
            return;
        }
    }
}

/* ---- repairs ---- */

struct relinks {
    bool is_pause;
    bool is_only_paused; /* only the streams that an interrupted run has left paused */
    bool is_before_moves;
    const char *until; /* ends the title of a pause */
};

/* For the streams that source stream->origin, which is alive. True if there was any. */
static bool add_relinks(struct plan_ctx *ctx, const struct plan_stream *stream, struct relinks how)
{
    struct split_reader reader;
    uint32_t first = ctx->plan->step_count;
    for (uint32_t at = 0;
         split_next_reader(ctx->model, stream->account, stream->origin, &at, &reader);) {
        if ((how.is_only_paused && !reader.is_paused) ||
            !plan_can_update(ctx->model, ctx->facts, reader.stream)) {
            continue;
        }
        struct plan_step *step = plan_add_relink(ctx, stream, describe(ctx, &reader),
                                                 how.is_pause ? "detach-source" : "reattach-source",
                                                 how.is_pause, how.until);
        step_add_bool(ctx->plan, step, PLAN_IS_LIVE, true);
        step_add_flag(ctx->plan, step, PLAN_BEFORE, how.is_before_moves);
        drop_repeat(ctx->plan, first);
    }
    return ctx->plan->step_count > first;
}

void plan_add_mirror_relinks(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_pause)
{
    struct plan_stream mirror = *stream;
    mirror.origin = stream->mirror;
    if (versions_any_from(ctx->model, ROW_NONE, 2, 15, 0) == TRI_YES) {
        (void)add_relinks(
            ctx, &mirror,
            (struct relinks){.is_pause = is_pause, .until = " until that is recreated"});
    }
}

static void add_step_down(struct plan_ctx *ctx, const struct plan_stream *stream,
                          int64_t restored_ns)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_NUDGE, "step-down", "step down the leader of ", stream->origin,
                ", if it is the replica that has another creation time than the others");
    step_sends(plan, step, JS_STREAM_STEPDOWN, stream->origin, NULL);
    step->expect = stream->origin;
    step->undo = "nothing to undo";
    step_add_number(plan, step, PLAN_RESTORED_NS, (uint64_t)restored_ns);
    step_add_bool(plan, step, PLAN_BEFORE, true);
}

void plan_add_source_repairs(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count && ctx->model->sourcing.count > 0; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        const struct stream_row *origin = plan_moving_origin(ctx->model, plan, stream);
        if (origin == NULL) {
            continue;
        }
        int64_t restored_ns = split_restored_ns(ctx->model, origin);
        const struct relinks pause = {
            .is_pause = true, .is_before_moves = true, .until = " until that has another leader"};
        if (restored_ns != 0 && add_relinks(ctx, stream, pause)) {
            add_step_down(ctx, stream, restored_ns);
        }
        (void)add_relinks(
            ctx, stream,
            (struct relinks){.is_only_paused = restored_ns == 0, .is_before_moves = true});
    }
}

/* ---- starts ---- */

/* STREAM.UPDATE that raises `opt_start_seq` of each source from which a new leader would copy again. */
DEFINE_STEP_KIND(advance, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

void plan_add_source_starts(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct stream_row *origin = plan_moving_origin(ctx->model, plan, stream);
    bool is_after_failover = verb_has(plan->verb, VERB_AFTER_FAILOVER), is_needed = false;
    for (struct json_list sources =
             json_list(json_span_text(origin != NULL ? origin->raw_config : NULL), "sources");
         json_list_object(&sources);) {
        is_needed = is_needed || is_after_failover || json_has(sources.item, "opt_start_seq");
    }
    if (!is_needed || !plan_servers_have(ctx, POSITIONS_MINOR)) {
        return;
    }
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_ADVANCE, "advance-sources", "let the sources of ", stream->origin,
                " start after their last copied messages, where a new leader needs that");
    step_sends(plan, step, JS_STREAM_UPDATE, stream->origin, NULL);
    step->expect = stream->origin;
    step->undo = "not needed: it skips only messages that the stream has copied";
    step_add_bool(plan, step, PLAN_AFTER_FAILOVER, is_after_failover);
}

/* ---- reconnects ---- */

/* LEADER.STEPDOWN of a sourcing stream, once it and its sources have moved. */
DEFINE_STEP_KIND(reconnect, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_AFTER_NAMES);

/* The streams that the step waits for, in the form that STEP_AFTER_NAMES reads. */
static const char *list_awaited(struct plan *plan, const struct stream_row *row)
{
    char name[STREAM_NAME_BYTES];
    struct plan_array sources = plan_array(plan);
    PLAN_ARRAY_ADD(&sources, JSON_TEXT("name", row->stream));
    for (const char *at = row->sources; *at != '\0'; at += strspn(at, " ")) {
        size_t length = strcspn(at, " ");
        text_copy(name, length < sizeof(name) ? length + 1 : sizeof(name), at);
        bool is_paused = strncmp(name, PLAN_PAUSED, strlen(PLAN_PAUSED)) == 0;
        PLAN_ARRAY_ADD(&sources, JSON_TEXT("name", is_paused ? name + strlen(PLAN_PAUSED) : name));
        at += length;
    }
    return PLAN_JSON(plan, JSON_RAW("sources", plan_array_end(&sources)));
}

/* Is the step's sourcing stream in this account? See plan_aim_at_sourcing(). */
static bool is_aimed_at(const struct plan_step *step, const char *account)
{
    const char *importer = plan_step_value(step, "importer");
    return importer != NULL ? json_is_text(json_span_text(importer), "account", account)
                            : text_equal(step->account, account);
}

static void add_reconnect(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct split_reader *reader, uint32_t first)
{
    struct plan *plan = ctx->plan;
    const struct stream_row *row = reader->stream;
    const char *subject = JOIN(plan, JS_STREAM_STEPDOWN, row->stream);
    for (uint32_t i = first; i < plan->step_count; i++) {
        if (text_equal(plan->steps[i].subject, subject) &&
            is_aimed_at(&plan->steps[i], row->account)) {
            return; /* another of its sources has the step */
        }
    }
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_RECONNECT, "reconnect", "step down the leader of ", row->stream,
                " of account ", row->account, ", so that its sources reconnect at once");
    step->stream = stream->origin;
    step->subject = subject;
    step->body = list_awaited(plan, row);
    step->undo = "nothing to undo";
    plan_aim_at_sourcing(plan, step, describe(ctx, reader));
}

void plan_add_source_reconnects(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    const struct plan *plan = ctx->plan;
    struct split_reader reader;
    uint32_t first = plan->step_count;
    bool may_have_any = model->sourcing.count > 0 && plan_servers_have(ctx, POSITIONS_MINOR);
    for (uint32_t i = 0; may_have_any && i < plan->stream_count; i++) {
        const struct stream_row *origin = plan_moving_origin(model, plan, &plan->streams[i]);
        for (uint32_t at = 0; origin != NULL && split_next_reader(model, origin->account,
                                                                  origin->stream, &at, &reader);) {
            if (view_stream_replicas(model, (uint32_t)(reader.stream - model->streams)) > 1 &&
                plan_can_update(model, ctx->facts, reader.stream)) {
                add_reconnect(ctx, &plan->streams[i], &reader, first);
            }
        }
    }
}
