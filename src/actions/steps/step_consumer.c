/*
 * step_consumer.c - a consumer that was made again behind what the lost one acknowledged.
 *
 * How:   one whose origin lives goes on behind what that has acknowledged this moment, and the old one
 *        is deleted as soon as the new one is there: nobody reads the same message from both for long.
 * Rules: one of that name that begins elsewhere is another one: it is never deleted here. While both regions live the
 *        server refuses to make it twice, and the operator decides.
 * Facts: up to 2.11 a consumer begins no later than at the end of what its own server has of the stream. Behind a
 *        restore that may be nothing yet, and all of it would be delivered again (seen with 2.9.10; never with 2.12.15).
 * See:   core/plan_step.h
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "farshore/core/plan_origin.h"
#include "farshore/core/stream_ref.h"
#include "step_ops.h"

#define TRIES 10 /* to begin where it should */
#define NO_CONSUMER 10014
#define BETWEEN_NS (500 * NS_PER_MS)

/* The same number in both, or none in both. */
static bool has_same(const char *a, size_t a_length, const char *b, size_t b_length,
                     const char *name)
{
    const char *of_a = NULL, *of_b = NULL;
    size_t of_a_length = 0, of_b_length = 0;
    bool is_in_a = edit_find(a, a_length, name, &of_a, &of_a_length);
    bool is_in_b = edit_find(b, b_length, name, &of_b, &of_b_length);
    return is_in_a == is_in_b &&
           (!is_in_a || (of_a_length == of_b_length && memcmp(of_a, of_b, of_a_length) == 0));
}

/* ---- of an origin that lives ---- */

/* The stream that it is on; false: the plan says none, it is dead. */
static bool read_origin(const struct plan_step *step, char out[STREAM_NAME_BYTES])
{
    const char *json = step_planned(step, "origin");
    return json != NULL && json_value_text(json, strlen(json), out, STREAM_NAME_BYTES);
}

static enum step_truth ask_old(struct stepping *stepping, struct api_reply *reply)
{
    char subject[STEP_SUBJECT_BYTES]; /* a longer one than can be sent is refused there */
    char origin[STREAM_NAME_BYTES];
    if (!read_origin(stepping->step, origin)) {
        return TRUTH_UNTOLD;
    }
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.INFO.%s.%s", origin,
                   stepping->step->consumer);
    return step_ask(stepping, subject, NULL, reply);
}

/* What it is done with. One that waits for nobody's word is done with all that it gave out. */
bool step_read_done(const char *info, size_t length, uint64_t *out)
{
    const char *floor = NULL, *delivered = NULL;
    size_t floor_length = 0, delivered_length = 0;
    if (!edit_find(info, length, "ack_floor", &floor, &floor_length) ||
        !edit_find(info, length, "delivered", &delivered, &delivered_length)) {
        return false;
    }
    uint64_t acked = json_member_u64(floor, floor_length, "stream_seq");
    uint64_t given = json_member_u64(delivered, delivered_length, "stream_seq");
    bool has_all = json_member_u64(info, length, "num_ack_pending") == 0;
    *out = has_all && given > acked ? given : acked;
    return true;
}

enum fs_status step_fill_moved(struct stepping *stepping, struct strbuf *out, struct err *err)
{
    const struct plan_step *step = stepping->step;
    const char *known = step_own_value(stepping, "start_seq");
    struct plan_value start = {"start_seq", known};
    struct api_reply reply = {0};
    char text[NUMBER_TEXT_BYTES];
    uint64_t done = 0;
    enum fs_status status = ST_OK;
    if (known == NULL || !stepping->was_sent) {
        enum step_truth truth = ask_old(stepping, &reply);
        bool is_gone = truth == TRUTH_NO && reply.code == NO_CONSUMER; /* its owner deleted it */
        if (!is_gone &&
            (truth != TRUTH_YES || !step_read_done(reply.body.text, reply.body.length, &done))) {
            status = err_set(err, truth == TRUTH_UNTOLD ? ST_TIMEOUT : ST_REFUSED,
                             "what %s acknowledged was not told: %.300s", step->consumer,
                             stepping->text);
        } else {
            number_print_u64(text, done + 1);
            start.json = text;
            status = step_keep(stepping, start.name, text, err);
        }
        api_reply_end(&reply);
    }
    return status == ST_OK
               ? plan_fill(step->body, step->values, step->value_count, &start, 1, out, err)
               : status;
}

enum fs_status step_fill_reader(struct stepping *stepping, struct strbuf *out, struct err *err)
{
    const struct plan_step *step = stepping->step;
    const char *starts = step_value(stepping, STEP_STARTS);
    char text[NUMBER_TEXT_BYTES];
    uint64_t from = starts != NULL ? json_member_u64(starts, strlen(starts), step->consumer) : 0;
    const struct plan_value start = {"start_seq", text};
    if (from == 0) { /* before its stream was deleted, or it was gone by then */
        return err_set(err, ST_NOT_FOUND, "where %s stood is not known", step->consumer);
    }
    number_print_u64(text, from);
    return plan_fill(step->body, step->values, step->value_count, &start, 1, out, err);
}

/* Does it, by its CONSUMER.INFO, stand before the message that its request names? */
static bool is_too_early(const struct stepping *stepping, const struct api_reply *reply)
{
    const char *config = NULL, *delivered = NULL;
    size_t config_length = 0, delivered_length = 0;
    if (!edit_find(stepping->body, strlen(stepping->body), "config", &config, &config_length) ||
        !edit_find(reply->body.text, reply->body.length, "delivered", &delivered,
                   &delivered_length)) {
        return false;
    }
    return json_member_u64(delivered, delivered_length, "stream_seq") + 1 <
           json_member_u64(config, config_length, "opt_start_seq");
}

/*
 * Is it on its new stream, and begins where the plan says? Behind a region's death one of that name that is there
 * already stays what it is, an earlier failover's or a reader's of the mirror: whoever waits for writes must not wait
 * for its owner.
 */
static enum step_truth ask_new(struct stepping *stepping)
{
    const struct plan_step *step = stepping->step;
    char subject[NATS_SUBJECT_BYTES];
    struct api_reply reply = {0};
    const char *has = NULL, *wants = NULL;
    size_t has_length = 0, wants_length = 0;
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.INFO.%s.%s", step->stream,
                   step->consumer);
    enum step_truth truth = step_ask(stepping, subject, NULL, &reply);
    if (truth == TRUTH_YES) {
        bool is_it =
            edit_find(reply.body.text, reply.body.length, "config", &has, &has_length) &&
            edit_find(stepping->body, strlen(stepping->body), "config", &wants, &wants_length) &&
            has_same(has, has_length, wants, wants_length, "opt_start_seq");
        bool is_kept = !is_it && step_planned(step, "ack_seq") != NULL;
        truth = is_it || is_kept ? TRUTH_YES : TRUTH_NO;
        text_copy(stepping->text, sizeof(stepping->text),
                  is_kept
                      ? "one of that name was there, and stays where it is: see whether it has all"
                  : !is_it ? "one of that name is there that begins elsewhere"
                  : step_planned(step, PLAN_FLOOR) != NULL
                      ? "the consumer exists, and starts where --unknown-floors says"
                  : is_too_early(stepping, &reply)
                      ? "it is there, and gives out again what the lost one had acknowledged: its "
                        "server had less "
                        "of the stream"
                      : "it is there, and begins where the lost one ended");
    }
    api_reply_end(&reply);
    return truth;
}

static enum fs_status delete_from(struct stepping *stepping, const char *stream,
                                  struct api_reply *reply, struct err *err)
{
    char subject[STEP_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.DELETE.%s.%s", stream,
                   stepping->step->consumer);
    const struct api_request request = {.region = stepping->step->region, .subject = subject};
    return api_change(stepping->api, &stepping->right, &request, reply, err);
}

/* Made again until it begins where it should: all before that place was acknowledged, so none is left out. */
static enum fs_status make_new(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    const struct timespec pause = {0, BETWEEN_NS};
    enum fs_status status = step_send(stepping, reply, err);
    for (int i = 1; i < TRIES && status == ST_OK && reply->outcome == OUTCOME_OK &&
                    is_too_early(stepping, reply);
         i++) {
        status = delete_from(stepping, stepping->step->stream, reply, err);
        if (status == ST_OK && reply->outcome == OUTCOME_OK) {
            (void)nanosleep(&pause, NULL);
            status = step_send(stepping, reply, err);
        }
    }
    return status;
}

enum fs_status step_make_consumer(struct stepping *stepping, struct api_reply *reply,
                                  struct err *err)
{
    char origin[STREAM_NAME_BYTES];
    /* Of an interrupted run's two requests the first may be all that was made. */
    if (!stepping->was_sent || ask_new(stepping) != TRUTH_YES) {
        enum fs_status status = make_new(stepping, reply, err);
        if (status != ST_OK || reply->outcome != OUTCOME_OK) {
            return status;
        }
        stepping->was_sent = true; /* it begins there from now on, wherever the old one goes yet */
    }
    return read_origin(stepping->step, origin) ? delete_from(stepping, origin, reply, err) : ST_OK;
}

/* ---- any ---- */

enum step_truth step_look_consumer(struct stepping *stepping)
{
    struct api_reply reply = {0};
    enum step_truth truth = ask_new(stepping);
    bool is_moved = step_planned(stepping->step, "origin") != NULL;
    if (truth == TRUTH_NO && is_moved && !stepping->was_sent) {
        truth = ask_old(stepping, &reply);
        bool is_gone = truth == TRUTH_NO && reply.code == NO_CONSUMER;
        if (is_gone) {
            text_copy(stepping->text, sizeof(stepping->text),
                      "its owner deleted it: none is to move");
        }
        truth = truth == TRUTH_UNTOLD ? truth : is_gone ? TRUTH_YES : TRUTH_NO;
    } else if (truth == TRUTH_YES && is_moved) {
        truth = ask_old(stepping, &reply) == TRUTH_YES ? TRUTH_NO : TRUTH_YES;
        text_copy(stepping->text, sizeof(stepping->text),
                  truth == TRUTH_YES ? "it goes on where the old one was, which is gone"
                                     : "the old one is there still");
    }
    api_reply_end(&reply);
    return truth;
}
