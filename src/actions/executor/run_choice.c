/*
 * run_choice.c - decide which steps a run executes: those that are supported, not done and not
 * skipped.
 *
 * See:   run.c; include/farshore/actions/run.h
 */
#include <string.h>

#include "executor.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/util/stream_ref.h"

enum fs_status run_check_steps(const struct plan_step *steps, size_t step_count, struct err *err)
{
    for (size_t i = 0; i < step_count; i++) {
        if ((steps[i].stream != NULL && !stream_name_is_intact(steps[i].stream)) ||
            (steps[i].consumer != NULL && !stream_name_is_intact(steps[i].consumer))) {
            return err_set(
                err, ST_UNSUPPORTED,
                "cannot run step %.300s: a name contains control or invisible characters",
                steps[i].id);
        }
    }
    return ST_OK;
}

const char *run_stream_of(const char *id, size_t *length)
{
    for (enum plan_kind kind = 0; kind < PLAN_KINDS; kind++) {
        const char *prefix = step_kind_of(kind)->non_stream_prefix;
        if (prefix != NULL && strncmp(id, prefix, strlen(prefix)) == 0) {
            return NULL;
        }
    }
    struct step_stream stream = step_stream_of(id);
    *length = stream.label_bytes;
    return *length > 0 ? stream.label : NULL;
}

/* Copy the stream's name from a step's id, without its account. False: the id names no stream. */
static bool read_stream(const struct plan_step *step, char out[STREAM_NAME_BYTES])
{
    size_t length = 0;
    if (run_stream_of(step->id, &length) == NULL) {
        return false;
    }
    struct step_stream stream = step_stream_of(step->id);
    length = stream.name_bytes;
    text_copy(out, length < STREAM_NAME_BYTES ? length + 1 : STREAM_NAME_BYTES, stream.name);
    return true;
}

bool run_is_about(const struct plan_step *step, const char *ref)
{
    char stream[STREAM_NAME_BYTES];
    return read_stream(step, stream) &&
           stream_ref_matches(ref, step->account, step->account_key, stream);
}

/* Is this the first step of its account that the reference matches? */
static bool is_first_match(const struct journal_state *logged, size_t index, const char *ref)
{
    const struct plan_step *step = &logged->steps[index].plan;
    bool is_first = run_is_about(step, ref);
    for (size_t i = 0; i < index && is_first; i++) {
        const struct plan_step *earlier = &logged->steps[i].plan;
        is_first = !text_equal(earlier->account, step->account) || !run_is_about(earlier, ref);
    }
    return is_first;
}

enum fs_status run_check_skip(const struct journal_state *logged, const char *ref, struct err *err)
{
    size_t count = 0;
    TEXT_BUF(candidates);
    for (size_t i = 0; i < logged->step_count; i++) {
        const char *account = logged->steps[i].plan.account;
        if (account != NULL && is_first_match(logged, i, ref)) {
            strbuf_printf(&candidates, "%s%s/%s", count++ > 0 ? ", " : "", account, ref);
        }
    }
    if (count == 0) {
        return err_set(err, ST_NOT_FOUND, "%s: that run has no step for this stream", ref);
    } else if (count > 1) {
        return err_set(err, ST_INVALID, "%s is a stream in several accounts; name one of: %s", ref,
                       candidates.text);
    }
    return ST_OK;
}

/* The length of the longest stream of the run that the text begins with, up to a comma or its end. */
static size_t stream_length_at(const struct journal_state *logged, const char *text)
{
    size_t longest = 0;
    for (size_t i = 0; i < logged->step_count; i++) {
        size_t length = 0;
        const char *label = run_stream_of(logged->steps[i].plan.id, &length);
        if (label != NULL && length > longest && strncmp(text, label, length) == 0 &&
            (text[length] == ',' || text[length] == '\0')) {
            longest = length;
        }
    }
    return longest;
}

char *run_next_waiver(const struct journal_state *logged, char **rest)
{
    char *id = *rest;
    char *end = id + strcspn(id, ":,");
    if (*end == ':') {
        end += 1 + stream_length_at(logged, end + 1);
        end += strcspn(end, ",");
    }
    *rest = *end != '\0' ? end + 1 : NULL;
    *end = '\0';
    return id;
}

static bool is_named_by_skip(const struct run_options *options, const struct plan_step *step)
{
    size_t at = 0;
    while (at < options->skip_count && !run_is_about(step, options->skips[at])) {
        at++;
    }
    return at < options->skip_count;
}

bool run_is_skipped(const struct run_options *options, size_t index)
{
    const struct plan_step *step = &options->steps[index];
    if (options->skip_count == 0) {
        return false;
    }
    /* Any skip also skips the cutover: DNS moves only once every stream has moved. */
    bool is_it = run_is_cutover(step) || is_named_by_skip(options, step);
    for (size_t i = 0; i < index && !is_it; i++) {
        const struct plan_step *made = &options->steps[i];
        is_it = (made->kind == DO_MIRROR || made->kind == DO_CLONE) &&
                is_named_by_skip(options, made) && text_equal(made->account, step->account) &&
                run_is_about(step, made->expect);
    }
    return is_it;
}

/* Has the reclaim of the step's stream begun? It may go before a flip that waits for Kubernetes. */
static bool is_reclaim_begun(const struct run_options *options, size_t index)
{
    const struct plan_step *step = &options->steps[index];
    for (size_t i = index; i < options->step_count; i++) {
        const struct plan_step *later = &options->steps[i];
        if (step_kind_has(later->kind, STEP_DELETES_ORIGIN) &&
            text_equal(later->account, step->account) && text_equal(later->expect, step->stream)) {
            return options->logged->steps[i].state != STEP_NOT_STARTED;
        }
    }
    return false;
}

/* True if a DNS flip after this step is still to be done. */
static bool is_flip_left(const struct run_options *options, size_t index)
{
    size_t at = index;
    while (at < options->step_count && (!step_kind_has(options->steps[at].kind, STEP_CHANGES_DNS) ||
                                        options->logged->steps[at].state == STEP_DONE)) {
        if (step_kind_has(options->steps[at].kind, STEP_DELETES_ORIGIN) &&
            text_equal(options->steps[at].expect, options->steps[index].stream)) {
            return false; /* a later step verifies the stream under its own name */
        }
        at++;
    }
    return at < options->step_count;
}

/* True if the promotion that relies on this QUIESCE is still to be done. A snapshot has built on a drain's end. */
static bool is_promotion_left(const struct run_options *options, size_t index)
{
    const struct plan_step *quiesce = &options->steps[index];
    bool drains = plan_step_value(quiesce, PLAN_CATCH_UP) != NULL;
    for (size_t i = index; i < options->step_count; i++) {
        const struct plan_step *later = &options->steps[i];
        bool relies =
            step_kind_has(later->kind, STEP_OPENS_WRITES) || (drains && later->kind == DO_SNAPSHOT);
        if (relies && text_equal(later->account, quiesce->account) &&
            text_equal(strchr(later->id, '.'), strchr(quiesce->id, '.'))) {
            return options->logged->steps[i].state != STEP_DONE;
        }
    }
    return false;
}

bool run_is_done(const struct run_options *options, size_t index)
{
    enum plan_kind kind = options->steps[index].kind;
    if (options->logged == NULL || options->logged->steps[index].state != STEP_DONE) {
        return false;
    }
    if (kind == DO_QUIESCE) { /* the fence may have been lifted and renewed since */
        return !is_promotion_left(options, index);
    }
    /* Repeat a VERIFY before a pending flip: its result from before the resume may be stale. */
    return !(kind == DO_VERIFY && is_flip_left(options, index) &&
             !is_reclaim_begun(options, index));
}
