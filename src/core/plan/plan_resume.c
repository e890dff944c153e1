/*
 * plan_resume.c - recover the streams of an interrupted run from its steps.
 *
 * Why:   during a restore the mirror is gone, so a new plan omits the stream. The guards must still
 *        check who owns its subjects, and whether the old region is still down.
 * How:   the model's facts come first, and the steps' requests supply the rest. The journal has no
 *        list of streams, so only those that its steps name are checked.
 * See:   plan.h; tests/unit/core/plan/test_plan_resume.c
 */
#include <string.h>

#include "core/util/store.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_stream.h"
#include "plan_impl.h"
#include "plan_index.h"

/* The subjects in a step's request; NULL when it sends none. */
static const char *find_subjects(struct plan *plan, const struct plan_step *step)
{
    const char *path = step->kind == DO_RESTORE ? "config.subjects" : "subjects";
    return plan_keep_json(plan, json_get(json_span_text(step->body), path));
}

/* Find or add the stream. In a failback the successor is the fenced origin, so the names are
 * swapped. */
static struct plan_stream *find_stream(struct plan *plan, const struct plan_step *step,
                                       const char *origin)
{
    const char *account = step->account, *successor = step->stream;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_stream *stream = &plan->streams[i];
        bool is_swapped =
            text_equal(stream->mirror, origin) && text_equal(stream->origin, successor);
        if ((is_swapped || strcmp(stream->origin, origin) == 0) &&
            strcmp(stream->account, account) == 0) {
            return stream;
        }
    }
    struct plan_stream *stream = plan_new_stream(plan);
    if (stream == NULL) {
        return NULL;
    }
    stream->account = plan_keep(plan, account);
    stream->account_key = plan_keep(plan, plan_step_key(step));
    stream->origin = plan_keep(plan, origin);
    stream->loss = (struct loss_view){.sample_age_ns = -1, .high = -1, .rpo_ns = -1};
    stream->config_age_ns = -1;
    return stream;
}

static bool is_named(const struct plan_stream *stream, const struct plan_step *steps, size_t count)
{
    size_t at = 0;
    while (at < count && !plan_is_about(&steps[at], stream)) {
        at++;
    }
    return at < count;
}

/* Remove the streams that are not part of the run, and their loss. */
static void drop_other_streams(struct plan *plan, const struct plan_step *steps, size_t count)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (!is_named(&plan->streams[i], steps, count)) {
            continue;
        }
        plan->streams[kept++] = plan->streams[i];
    }
    plan->stream_count = kept;
    kept = 0;
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        /* In the middle of a promotion, a stream of the run can look like one without a mirror. */
        if (fate->action != FATE_LOSE &&
            plan_find_stream(plan, fate->account, fate->stream) != NULL) {
            plan->fates[kept++] = *fate;
        }
    }
    plan->fate_count = kept;
    plan_add_up_loss(plan);
}

/* A step that gives a successor the writes names a stream of the run, and has its subjects. */
static void take_up_successor(struct plan *plan, const struct plan_step *step)
{
    const struct step_stream named = step_stream_of(step->id);
    const char *origin = plan_keep_json(plan, json_span(named.name, named.name_bytes));
    struct plan_stream *stream = origin != NULL ? find_stream(plan, step, origin) : NULL;
    if (stream == NULL) {
        return;
    }
    if (strcmp(stream->origin, origin) == 0) {
        /* the name that waivers use */
        stream->name = plan_keep_json(plan, json_span(named.label, named.label_bytes));
        stream->successor = plan_keep(plan, step->stream);
        stream->mirror = stream->mirror != NULL ? stream->mirror : stream->successor;
    }
    stream->recipe = step_kind_of(step->kind)->recipe;
    stream->subjects = find_subjects(plan, step);
    stream->lack = NULL;
}

/* Once its origins are mirrors, a demote finds no stream either. What is left to do is in the steps. */
static bool resumes_without_streams(enum plan_verb verb)
{
    bool only_demotes = verb_has(verb, VERB_DEMOTES) && !verb_has(verb, VERB_RETURNS_HOME);
    return verb_of(verb)->select == NULL || verb_has(verb, VERB_RETIRES) || only_demotes;
}

void plan_take_up(struct plan *plan, const struct plan_step *steps, size_t count)
{
    bool had_streams = plan->stream_count > 0;
    bool moves_or_creates = false;
    plan->is_resumed = true;
    plan_index_drop(plan);
    drop_other_streams(plan, steps, count);
    for (size_t i = 0; i < count; i++) {
        const struct plan_step *step = &steps[i];
        bool has_account = step->account != NULL && step->account[0] != '\0';
        if (has_account && step_kind_has(step->kind, STEP_SETS_SUCCESSOR)) {
            take_up_successor(plan, step);
        }
        if (step_kind_has(step->kind, STEP_MOVES_STREAM) || step->kind == DO_CREATE_EMPTY) {
            moves_or_creates = true;
        }
    }
    plan_index_streams(plan);
    bool has_streams = had_streams || moves_or_creates || plan->stream_count > 0;
    if (has_streams || resumes_without_streams(plan->verb)) {
        plan->lack = NULL;
    }
}
