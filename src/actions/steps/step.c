/*
 * step.c - the table of steps, and what most of them have in common.
 *
 * See:   step.h; core/plan_step.h says what "so" means for each kind
 */
#include "step.h"

#include <stdio.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "step_copy.h"
#include "step_leader.h"
#include "step_ops.h"
#include "step_setup.h"

#define SECONDS(count) ((count)*INT64_C(1000000000))

/* Only run.c knows whether a fence was refused: it sends these, and nobody answers. */
static const char *said(enum plan_kind kind)
{
    return kind == DO_ANNOUNCE ? "not needed by now: a fence that is refused asks for it"
                               : "nothing was announced";
}

static enum step_truth look_announced(struct stepping *stepping)
{
    text_copy(stepping->text, sizeof(stepping->text), said(stepping->step->kind));
    return TRUTH_YES;
}

static enum step_truth look_keeper(struct stepping *stepping)
{
    text_copy(stepping->text, sizeof(stepping->text),
              "no keeper is left behind: servers older than 2.9.12 may lose the fence");
    return TRUTH_YES;
}

/* A fence of a dead region is never answered; the meta group shows it within 3 s. */
static const struct step_way ways[] = {
    {.kind = DO_RESCUE,
     .look = step_look_quorum,
     .make = step_make_rescue,
     .patience_ns = SECONDS(20)},
    {.kind = DO_FENCE, .look = step_look_subjects, .make = step_move, .patience_ns = SECONDS(20)},
    {.kind = DO_UNFENCE, .look = step_look_subjects, .make = step_move, .patience_ns = SECONDS(20)},
    {.kind = DO_PROMOTE,
     .look = step_look_promoted,
     .make = step_promote,
     .patience_ns = SECONDS(20)},
    {.kind = DO_OPEN, .look = step_look_promoted, .make = step_promote, .patience_ns = SECONDS(20)},
    {.kind = DO_SNAPSHOT,
     .look = step_look_snapshot,
     .make = step_take_snapshot,
     .fill = step_fill_later,
     .patience_ns = SECONDS(1)},
    {.kind = DO_PROVE, .make = step_prove, .fill = step_fill_later},
    {.kind = DO_DELETE, .look = step_look_deleted, .make = step_delete, .patience_ns = SECONDS(20)},
    {.kind = DO_RESTORE,
     .look = step_look_promoted,
     .make = step_restore,
     .fill = step_fill_restore,
     .patience_ns = SECONDS(60)},
    {.kind = DO_GIVE, .look = step_look_promoted, .make = step_promote, .patience_ns = SECONDS(20)},
    {.kind = DO_SOURCE, .look = step_look_copied, .patience_ns = SECONDS(20)},
    {.kind = DO_SETUP, .look = step_look_setup},
    {.kind = DO_KEEP, .look = look_keeper},
    {.kind = DO_ANNOUNCE, .look = look_announced},
    {.kind = DO_WITHDRAW, .look = look_announced},
    {.kind = DO_CONSUMER,
     .look = step_look_consumer,
     .make = step_make_consumer,
     .fill = step_fill_consumer,
     .patience_ns = SECONDS(20)},
    {.kind = DO_COPY, .look = step_look_tail, .make = step_copy_tail, .patience_ns = SECONDS(10)},
    {.kind = DO_VERIFY, .look = step_look_owner, .patience_ns = SECONDS(15)},
    /* Nobody takes the writes meanwhile. */
    {.kind = DO_DRAIN, .look = step_look_drained, .patience_ns = SECONDS(5)},
    {.kind = DO_REMOVE, .look = step_look_removed, .make = step_remove, .patience_ns = SECONDS(20)},
    {.kind = DO_MIRROR,
     .look = step_look_mirrored,
     .make = step_mirror,
     .fill = step_fill_mirror,
     .patience_ns = SECONDS(60)},
    /* Clients write elsewhere by now: it may take the time that an election on a busy server takes. */
    {.kind = DO_FOLLOW,
     .look = step_look_followed,
     .make = step_promote,
     .patience_ns = SECONDS(180)},
    {.kind = DO_WAKE, .look = step_look_awake, .make = step_wake, .patience_ns = SECONDS(20)},
    {.kind = DO_FLIP, .look = step_look_flipped, .make = step_flip, .patience_ns = SECONDS(20)},
    {.kind = DO_LEAD, .look = step_look_led, .make = step_lead, .patience_ns = SECONDS(1)},
};

const struct step_way *step_find(enum plan_kind kind)
{
    for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]); i++) {
        if (ways[i].kind == kind) {
            return &ways[i];
        }
    }
    return NULL;
}

static bool is_fenced(void *context)
{
    return step_look_subjects(context) == TRUTH_YES;
}

enum fs_status step_send(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = stepping->step;
    bool is_fence = step->kind == DO_FENCE || step->kind == DO_UNFENCE;
    const struct api_request request = {.region = step->region,
                                        .is_system = step->account == NULL,
                                        .is_seen = is_fence ? is_fenced : NULL,
                                        .context = stepping,
                                        .subject = step->subject,
                                        .body = stepping->body,
                                        .is_unanswered =
                                            step->kind == DO_ANNOUNCE || step->kind == DO_WITHDRAW};
    return api_change(stepping->api, &stepping->right, &request, reply, err);
}

enum step_truth step_ask_stream(struct stepping *stepping, const char *stream,
                                struct api_reply *reply)
{
    char subject[NATS_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.INFO.%s", stream);
    return step_ask(stepping, subject, NULL, reply);
}

static bool read_count(const char *json, size_t length, const char *name, uint64_t *out)
{
    const char *value = NULL;
    size_t bytes = 0;
    return edit_find(json, length, name, &value, &bytes) && number_parse_u64(value, bytes, out);
}

bool step_read_state(const char *json, size_t length, struct stream_state *out)
{
    return read_count(json, length, "messages", &out->messages) &&
           read_count(json, length, "bytes", &out->bytes) &&
           read_count(json, length, "first_seq", &out->first_seq) &&
           read_count(json, length, "last_seq", &out->last_seq);
}

enum step_truth step_ask_state(struct stepping *stepping, const char *stream,
                               struct stream_state *out)
{
    struct api_reply reply = {0};
    const char *state = NULL;
    size_t length = 0;
    enum step_truth truth = step_ask_stream(stepping, stream, &reply);
    if (truth == TRUTH_YES &&
        (!edit_find(reply.body.text, reply.body.length, "state", &state, &length) ||
         !step_read_state(state, length, out))) {
        text_copy(stepping->text, sizeof(stepping->text), "its state was not told");
        truth = TRUTH_UNTOLD;
    }
    api_reply_end(&reply);
    return truth;
}

enum step_truth step_ask(struct stepping *stepping, const char *subject, const char *body,
                         struct api_reply *reply)
{
    struct err err = {0};
    const struct api_request request = {.region = stepping->step->region,
                                        .is_system = stepping->step->account == NULL,
                                        .subject = subject,
                                        .body = body,
                                        .wait_ns =
                                            stepping->ask_ns != 0 ? stepping->ask_ns : SECONDS(2)};
    if (api_read(stepping->api, &request, reply, &err) != ST_OK) {
        text_copy(stepping->text, sizeof(stepping->text), err.text);
        return TRUTH_UNTOLD;
    }
    if (reply->outcome == OUTCOME_OK) {
        return TRUTH_YES;
    }
    text_copy(stepping->text, sizeof(stepping->text), reply->text);
    /* Without a leader, or a way there, nobody said anything about the stream. */
    bool is_answer = reply->outcome == OUTCOME_REFUSED && !reply->is_unsent && reply->status < 500;
    return is_answer ? TRUTH_NO : TRUTH_UNTOLD;
}
