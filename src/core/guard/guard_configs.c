/*
 * guard_configs.c - G7: whether steps could be planned for each stream.
 */
#include "core/plan/plan_unseen.h"
#include "farshore/base/text.h"
#include "guard_impl.h"

static void remedy_config(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    bool is_missing = text_equal(stream->lack, PLAN_NEVER_SEEN);
    if (!stream->unseen.is_unseen) {
        return;
    }
    if (stream->unseen.is_assigned == TRI_NO) {
        SET_REMEDY(ctx, "The servers have no stream ", stream->origin,
                   ": delete its mirror, or name only the other streams with --streams.");
    } else if (is_missing && judge_answers(ctx->model, ctx->from)) {
        SET_REMEDY(ctx, ctx->plan->from,
                   " answers, and has not reported the config yet: ", "try again with --for 15s.");
    } else if (is_missing) {
        SET_REMEDY(ctx, "Wait: the meta leader lists a dead stream's config within 4 minutes of ",
                   "the crash, and farshore waits for it unless --for is given. Or add ",
                   "--stream-config FILE, the saved output of `nats stream info STREAM --json`.");
    } else if (stream->subjects == NULL || stream->unseen.is_from_file) {
        SET_REMEDY(ctx, "Add --stream-config FILE with the stream's last config from before the ",
                   "outage, or name only the other streams with --streams.");
    }
}

static void check_configs(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_stream *first = NULL;
    struct ready_number more;
    struct ready_number files;
    int64_t lacking = 0;
    int64_t from_files = 0;
    int64_t age_ns = -1;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        age_ns = stream->config_age_ns > age_ns ? stream->config_age_ns : age_ns;
        from_files += stream->unseen.is_from_file ? 1 : 0;
        if (stream->lack != NULL) {
            first = lacking++ == 0 ? stream : first;
        }
    }
    if (first == NULL) {
        FIND(ctx, GUARD_GO, age_ns, ready_print(&more, plan->stream_count),
             " streams; a mirror's is read again when it is promoted", from_files > 0 ? "; " : "",
             from_files > 0 ? ready_print(&files, from_files) : "",
             from_files > 0 ? " from --stream-config, which the fence writes to the origin" : "");
        return;
    }
    FIND(ctx, GUARD_STOP, age_ns, first->origin, ": ", first->lack, lacking > 1 ? "; +" : "",
         lacking > 1 ? ready_print(&more, lacking - 1) : "", lacking > 1 ? " more" : "");
    remedy_config(ctx, first);
}

const struct guard guard_configs = {
    .id = "G7",
    .title = "every config is known",
    .judge = check_configs,
    .except = VERB_ONLY_RESCUES | VERB_ONLY_DNS | VERB_ONLY_ELECTS,
    .remedy = "Correct what the plan lists for the stream, or name only the other streams with "
              "--streams.",
    .go = "Each origin's config was observed, is listed by the meta leader, or is in a "
          "`--stream-config` file. A mirror's config is read again when it is promoted.",
    .stop = "A config was never seen, a `--stream-config` file is out of date, or no step can be "
            "planned for a stream.",
};
