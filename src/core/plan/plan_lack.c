/*
 * plan_lack.c - why no step can be planned for a stream, in words; a guard stops the plan for it.
 *
 * See: plan_streams.c; tests/unit/core/plan/test_plan.c
 */
#include "plan_lack.h"

#include <string.h>

#include "plan_accounts.h"
#include "plan_lack_name.h"
#include "plan_unseen.h"

static bool is_value(const char *raw, const char *name, const char *json)
{
    const char *value = NULL;
    size_t bytes = 0;
    return raw != NULL && edit_find(raw, strlen(raw), name, &value, &bytes) &&
           bytes == strlen(json) && memcmp(value, json, bytes) == 0;
}

bool plan_takes_mirrors(enum plan_verb verb)
{
    return verb == VERB_PROMOTE || verb == VERB_FAILOVER || verb == VERB_SWITCHOVER;
}

/* Or make use of streams that take writes. */
static bool makes_writers(enum plan_verb verb)
{
    return plan_takes_mirrors(verb) || plan_is_homing(verb) || verb == VERB_CONSUMERS;
}

static const char *lack_of_mirror(const struct planning *planning, const struct plan_stream *stream,
                                  const struct plan_raws *raws)
{
    uint32_t copy = model_find_stream(planning->model, stream->account, stream->mirror);
    if (copy == ROW_NONE || planning->model->streams[copy].gone_mono_ns != NEVER) {
        return "its mirror was deleted: nothing is there to promote";
    }
    if (raws->copy == NULL) {
        return "its mirror's config was not told yet";
    }
    if (stream->recipe == RECIPE_BY_VERSION) {
        return "how it is promoted hangs on the lowest version of all servers, which is not known";
    }
    if (stream->recipe == RECIPE_RESTORE && is_value(raws->copy, "storage", "\"memory\"")) {
        return "its mirror is in memory, which only --recipe sources promotes before 2.12";
    }
    return NULL;
}

const char *plan_lack_of_stream(const struct planning *planning, const struct plan_stream *stream,
                                const struct plan_raws *raws)
{
    const char *bad_name = plan_lack_of_names(planning, stream);
    if (bad_name != NULL) {
        return bad_name;
    }
    const char *no_login = plan_lack_of_login(planning, stream->account);
    if (no_login != NULL) {
        return no_login;
    }
    uint32_t copy = model_find_stream(planning->model, stream->account, stream->mirror);
    if (plan_is_homing(planning->request->verb) && copy != ROW_NONE &&
        planning->model->streams[copy].sources != NULL) {
        return JOIN(planning->plan, "its successor ", stream->mirror,
                    " copies its mirror, and gets by itself what only the origin had: "
                    "docs/SWITCHOVER.md says how such a stream comes home");
    }
    if (raws->now == NULL) {
        return PLAN_NEVER_SEEN;
    }
    const char *bad_file = plan_lack_of_unseen(planning, stream);
    if (bad_file != NULL) {
        return bad_file;
    }
    if (makes_writers(planning->request->verb) && copy != ROW_NONE &&
        planning->model->streams[copy].is_restored) {
        return JOIN(
            planning->plan, stream->mirror,
            " was restored and not opened, and may be empty: the run that did it knows how to "
            "go on, `farshore run --resume RUN`");
    }
    if (plan_is_homing(planning->request->verb) &&
        (is_value(raws->now, "retention", "\"workqueue\"") ||
         is_value(raws->now, "retention", "\"interest\""))) {
        return "it deletes consumed messages, so it cannot be compared with its successor: leave "
               "it out with --streams";
    }
    if (planning->request->verb == VERB_RECONCILE) {
        return NULL; /* no config is changed */
    }
    if (plan_is_homing(planning->request->verb)) {
        return raws->copy == NULL         ? "its successor's config was not told yet"
               : stream->subjects == NULL ? "its successor has no subjects"
               : stream->is_unheard       ? "its consumers were not told yet"
                                          : plan_lack_of_return(planning, stream, raws);
    }
    if (raws->own == NULL) {
        return "it is fenced, and its own subjects were never seen here";
    }
    if (stream->subjects == NULL) {
        return "it has no subjects: it takes from other streams, which no plan moves";
    }
    if (plan_takes_mirrors(planning->request->verb) && !stream->is_promoted) {
        const char *lack = lack_of_mirror(planning, stream, raws);
        bool is_moving = lack == NULL && plan_is_moving(planning->request->verb);
        lack = is_moving ? plan_lack_of_move(stream, raws) : lack;
        return is_moving && lack == NULL ? plan_lack_of_consumers(planning, stream) : lack;
    }
    return NULL;
}
