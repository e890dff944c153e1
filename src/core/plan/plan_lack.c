/*
 * plan_lack.c - the reasons why a stream cannot be planned; a guard then stops the plan.
 *
 * See:   plan_streams.c; tests/unit/core/plan/test_plan.c
 */
#include <string.h>

#include "core/plan/logins/plan_accounts.h"
#include "core/plan/promotion/plan_unseen.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/stream_ref.h"

/* ---- names ---- */

/*
 * The model holds names as they are safe to display. Where that changed a name, a request would miss its
 * stream, or create a consumer under a name that no application uses.
 */
#define UNSENDABLE " contains control or invisible characters, which farshore does not send"

/* A consumer of the stream or its mirror, as a living region listed it, whose name is not intact. */
static const char *find_listed(const struct plan_facts *facts, const struct plan_stream *stream)
{
    for (size_t i = 0; i < facts->consumer_count; i++) {
        const struct plan_consumer *row = &facts->consumers[i];
        if (row->consumer != NULL && !stream_name_is_intact(row->consumer) &&
            strcmp(row->account, stream->account) == 0 &&
            (strcmp(row->stream, stream->origin) == 0 ||
             strcmp(row->stream, stream->mirror) == 0)) {
            return row->consumer;
        }
    }
    return NULL;
}

static const char *plan_obstacle_of_names(const struct plan_ctx *ctx,
                                          const struct plan_stream *stream)
{
    enum plan_verb verb = ctx->request->verb;
    if (!stream_name_is_intact(stream->origin) || !stream_name_is_intact(stream->mirror)) {
        return "the name of the stream or its mirror" UNSENDABLE;
    }
    if (verb_has(verb, VERB_PROMOTES) && !stream->is_promoted && stream->recipe == RECIPE_SOURCES &&
        strlen(stream->mirror) + strlen(SOURCED) >= STREAM_NAME_BYTES) {
        return "the mirror's name is too long for --recipe sources, which appends " SOURCED
               " to it: use another recipe";
    }
    const char *name = verb_has(verb, VERB_MOVES_LIVE) ? find_listed(ctx->facts, stream) : NULL;
    return name == NULL ? NULL
                        : JOIN(ctx->plan, "the name of consumer ", name,
                               UNSENDABLE ": replace that consumer first");
}

/* ---- configs ---- */

static const char *lack_of_mirror(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const struct plan_raws *raws)
{
    uint32_t copy = plan_mirror_row(ctx->model, stream);
    if (copy == ROW_NONE || ctx->model->streams[copy].gone_mono_ns != NEVER) {
        return "its mirror was deleted, so there is nothing to promote";
    }
    if (raws->copy == NULL) {
        return "its mirror's config was not reported yet";
    }
    if (stream->recipe == RECIPE_BY_VERSION) {
        return "cannot choose a promotion recipe: the lowest server version is unknown";
    }
    if (stream->recipe == RECIPE_RESTORE && stream_config_of_text(raws->copy).is_in_memory) {
        return "its mirror uses memory storage: before nats-server 2.12, use --recipe sources";
    }
    return NULL;
}

static const char *lack_after_failover(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                       const struct plan_raws *raws)
{
    uint32_t copy = plan_mirror_row(ctx->model, stream);
    if (copy != ROW_NONE && ctx->model->streams[copy].is_restored) {
        return "its failover is unfinished: run `farshore run failover` first";
    }
    if (!strategy_is_across_domains(ctx->plan->strategy) &&
        stream_config_of_text(raws->now).removes_acked) {
        return "it deletes consumed messages, so it cannot be compared with its promoted stream: "
               "choose only other streams";
    }
    if (!verb_has(ctx->request->verb, VERB_DEMOTES)) {
        return NULL; /* no config is changed */
    }
    if (raws->copy == NULL) {
        return "its promoted stream's config was not reported yet";
    }
    if (stream->subjects == NULL) {
        return "its promoted stream has no subjects";
    }
    return stream->has_unreported_consumers ? "its consumers were not reported yet"
                                            : plan_obstacle_of_return(ctx, stream, raws);
}

/* As in a failover, a bucket loses its name only if --streams asks for that. */
static const char *obstacle_of_live_move(const struct plan_ctx *ctx,
                                         const struct plan_stream *stream,
                                         const struct plan_raws *raws)
{
    bool gets_name_back = strstr(stream->origin, stream->mirror) != NULL;
    if (stream_is_bucket(stream->origin) && !gets_name_back && !plan_spans_domains(stream) &&
        ctx->request->stream_count == 0) {
        return "it is a bucket, which only works under its own name: add --keep-names, or leave "
               "it out with --except";
    }
    return plan_obstacle_of_move(stream, raws);
}

const char *plan_obstacle_of_stream(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct plan_raws *raws)
{
    const char *bad_name = plan_obstacle_of_names(ctx, stream);
    if (bad_name != NULL) {
        return bad_name;
    }
    const char *no_login = plan_obstacle_of_login(ctx, stream->account);
    if (no_login != NULL) {
        return no_login;
    }
    uint32_t copy = plan_mirror_row(ctx->model, stream);
    if (verb_has(ctx->request->verb, VERB_AFTER_FAILOVER) && copy != ROW_NONE &&
        ctx->model->streams[copy].sources != NULL) {
        return JOIN(ctx->plan, "its promoted stream ", stream->mirror,
                    " sources the mirror, so it receives the unreplicated messages automatically: "
                    "see docs/variants/names-not-kept.md to fail back such a stream");
    }
    if (raws->now == NULL) {
        return PLAN_NEVER_SEEN;
    }
    const char *bad_file = plan_obstacle_of_unseen(ctx, stream);
    if (bad_file != NULL) {
        return bad_file;
    }
    if (verb_has(ctx->request->verb,
                 VERB_PROMOTES | VERB_AFTER_FAILOVER | VERB_RECREATES_CONSUMERS) &&
        copy != ROW_NONE && ctx->model->streams[copy].is_restored &&
        ctx->plan->strategy->restored == STREAM_IS_RESTORING) {
        return JOIN(ctx->plan, stream->mirror,
                    " was restored but has no subjects yet, and may be empty: finish that run with "
                    "`farshore run --resume RUN`");
    }
    if (verb_has(ctx->request->verb, VERB_AFTER_FAILOVER)) {
        return lack_after_failover(ctx, stream, raws);
    }
    if (raws->own == NULL) {
        return "it is fenced, and farshore never saw its original subjects";
    }
    if (stream->subjects == NULL) {
        return "it has no subjects and only sources other streams, so farshore cannot move it";
    }

    if (verb_has(ctx->request->verb, VERB_PROMOTES) && !stream->is_promoted) {
        const char *lack = lack_of_mirror(ctx, stream, raws);
        bool is_live_move = lack == NULL && verb_has(ctx->request->verb, VERB_MOVES_LIVE);
        lack = is_live_move ? obstacle_of_live_move(ctx, stream, raws) : lack;
        return is_live_move && lack == NULL ? plan_obstacle_of_consumers(ctx, stream) : lack;
    }
    return NULL;
}
