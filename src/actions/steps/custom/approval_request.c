/*
 * approval_request.c - what a run shows the second person: who runs what, what is done, and what follows.
 *
 * How:   the run's own journal has all of it, also for steps that an earlier process completed.
 * See:   approval_impl.h; include/farshore/core/formats/approval_value.h
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "approval_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/plan/custom_placeholders.h"
#include "farshore/core/plan/plan_custom.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/views/view_run.h"

#define ELLIPSIS "..."

/* Count a step in `part`. Its phase depends on the steps before it, so `all` counts every step. */
static void count_step(struct phases *all, struct phases *part, const char *step_id)
{
    const struct phases before = *all;
    enum phase phase = phases_add(all, step_id);
    if (part->steps[phase]++ == 0) {
        part->order[part->count++] = phase;
    }
    part->objects[phase] += all->objects[phase] - before.objects[phase];
}

/* A text that is too long ends in an ellipsis. */
static void copy_shortened(char *out, size_t out_bytes, const char *text)
{
    text_copy(out, out_bytes, text);
    if (text != NULL && strlen(text) >= out_bytes) {
        text_copy(out, out_bytes - strlen(ELLIPSIS), text);
        memcpy(out + strlen(out), ELLIPSIS, sizeof(ELLIPSIS));
    }
}

static void print_phases(const struct phases *phases, char out[APPROVAL_TEXT_BYTES])
{
    TEXT_BUF(text);
    for (uint32_t i = 0; i < phases->count; i++) {
        strbuf_put(&text, i > 0 ? ", " : "");
        phase_put_label(phases, phases->order[i], &text);
    }
    copy_shortened(out, APPROVAL_TEXT_BYTES, text.text);
}

static void describe_steps(const struct journal_state *logged, size_t own,
                           struct approval_value *out)
{
    struct phases all = {0}, done = {0}, remaining = {0};
    for (size_t i = 0; i < logged->step_count; i++) {
        const struct plan_step *step = &logged->steps[i].plan;
        if (logged->steps[i].state == STEP_DONE) {
            count_step(&all, &done, step->id);
            out->done_count++;
        } else if (i != own) {
            count_step(&all, &remaining, step->id);
            out->remaining_count++;
            out->irreversible_count += step_kind_has(step->kind, STEP_IRREVERSIBLE) ? 1 : 0;
            if (i > own && out->next_count < APPROVAL_NEXT_MOST) {
                copy_shortened(out->next[out->next_count++], APPROVAL_TEXT_BYTES, step->title);
            }
        }
    }
    print_phases(&done, out->done);
    print_phases(&remaining, out->remaining);
}

static void describe_run(const struct journal_head *head, struct approval_value *out)
{
    const char *from = head->from, *to = head->to;
    run_switch_route(head->verb, &from, &to);
    text_copy(out->run, sizeof(out->run), head->run);
    text_copy(out->hash, sizeof(out->hash), head->hash);
    text_copy(out->verb, sizeof(out->verb), head->verb);
    text_copy(out->from, sizeof(out->from), from);
    text_copy(out->to, sizeof(out->to), to);
    text_copy(out->host, sizeof(out->host), head->host);
    copy_shortened(out->reason, sizeof(out->reason), head->reason);
    copy_shortened(out->confirmed, sizeof(out->confirmed), head->sentence);
    copy_shortened(out->death, sizeof(out->death), head->death);
}

/* Call it after describe_run(). */
static void describe_prompt(const struct plan_step *step, struct approval_value *out)
{
    const char *const values[] = {out->run, out->verb, out->from, out->to, custom_step_name(step)};
    TEXT_BUF(text);
    (void)json_get_text(json_span_text(step->body), "prompt", out->prompt, sizeof(out->prompt));
    placeholders_fill(out->prompt, values, &text);
    if (!text.has_failed) {
        copy_shortened(out->prompt, sizeof(out->prompt), text.text);
    }
}

enum fs_status approval_request_make(const struct run_options *options,
                                     const struct plan_step *step, struct approval_value *out,
                                     struct err *err)
{
    AUTO(journal_state_free_at) struct journal_state *logged = NULL;
    size_t index = (size_t)(step - options->steps);
    uint64_t id = 0;
    *out = (struct approval_value){0};
    if (getentropy(&id, sizeof(id)) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot create an id for the approval request");
    }
    TRY(journal_read(journal_path(options->journal), &logged, err));
    if (logged->broken_line != 0 || index >= logged->step_count) {
        return err_set(err, ST_CORRUPT, "the journal %s is damaged",
                       journal_path(options->journal));
    }
    (void)snprintf(out->id, sizeof(out->id), "%016" PRIx64, id);
    text_copy(out->step, sizeof(out->step), step->id);
    describe_run(&logged->head, out);
    describe_prompt(step, out);
    describe_steps(logged, index, out);
    approval_list_operators(options, &logged->steps[index], &out->operators);
    return ST_OK;
}
