/*
 * approval_request.c - what a run shows the second person: who runs what, what is done, and what follows.
 *
 * How:   the run's own journal has all of it, also for steps that an earlier process completed.
 * See:   approval_impl.h; include/farshore/core/approval_value.h
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "approval_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/json_decode.h"
#include "farshore/core/step_kind.h"
#include "farshore/core/view_run.h"

#define ELLIPSIS "..."

/* Steps by kind, in the order of their first appearance. */
struct tally {
    enum plan_kind order[PLAN_KINDS];
    size_t kinds;
    size_t counts[PLAN_KINDS];
};

static void tally_add(struct tally *tally, enum plan_kind kind)
{
    if (tally->counts[kind]++ == 0) {
        tally->order[tally->kinds++] = kind;
    }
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

static void tally_print(const struct tally *tally, char out[APPROVAL_TEXT_BYTES])
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    for (size_t i = 0; i < tally->kinds; i++) {
        strbuf_printf(&text, "%s%zu %s", i > 0 ? ", " : "", tally->counts[tally->order[i]],
                      name_of(&names_plan_kind, tally->order[i]));
    }
    copy_shortened(out, APPROVAL_TEXT_BYTES, text.text);
    strbuf_destroy(&text);
}

static void describe_steps(const struct journal_story *story, size_t own,
                           struct approval_value *out)
{
    struct tally done = {0}, remaining = {0};
    for (size_t i = 0; i < story->step_count; i++) {
        const struct plan_step *step = &story->steps[i].plan;
        if (story->steps[i].state == STEP_DONE) {
            tally_add(&done, step->kind);
            out->done_count++;
        } else if (i != own) {
            tally_add(&remaining, step->kind);
            out->remaining_count++;
            out->irreversible_count += step_kind_has(step->kind, STEP_IRREVERSIBLE) ? 1 : 0;
            if (i > own && out->next_count < APPROVAL_NEXT_MOST) {
                copy_shortened(out->next[out->next_count++], APPROVAL_TEXT_BYTES, step->title);
            }
        }
    }
    tally_print(&done, out->done);
    tally_print(&remaining, out->remaining);
}

static void describe_run(const struct journal_head *head, struct approval_value *out)
{
    const char *from = head->from, *to = head->to;
    run_turn_way(head->verb, &from, &to);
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

enum fs_status approval_request_make(const struct run_options *options,
                                     const struct plan_step *step, struct approval_value *out,
                                     struct err *err)
{
    struct journal_story *story = NULL;
    size_t index = (size_t)(step - options->steps);
    uint64_t id = 0;
    *out = (struct approval_value){0};
    if (getrandom(&id, sizeof(id), 0) != (ssize_t)sizeof(id)) {
        return err_set_errno(err, ST_IO, errno, "cannot create an id for the approval request");
    }
    enum fs_status status = journal_read(journal_path(options->journal), &story, err);
    if (status == ST_OK && (story->broken_line != 0 || index >= story->step_count)) {
        status =
            err_set(err, ST_CORRUPT, "the journal %s is damaged", journal_path(options->journal));
    }
    if (status == ST_OK) {
        (void)snprintf(out->id, sizeof(out->id), "%016" PRIx64, id);
        text_copy(out->step, sizeof(out->step), step->id);
        (void)json_get_text(json_span_text(step->body), "prompt", out->prompt, sizeof(out->prompt));
        describe_run(&story->head, out);
        describe_steps(story, index, out);
        approval_list_operators(options, &story->steps[index], &out->operators);
    }
    journal_story_free(story);
    return status;
}
