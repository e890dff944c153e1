/*
 * step_leader.c - another leader: for a mirror that sleeps, and for the meta group.
 *
 * Facts: a mirror's `active` is the time since it heard anything, heartbeats of each second included;
 *        its `lag` is the one of the last message, and stands still with a dead origin. A new leader
 *        begins with a fresh `active`, so that only messages, or none that are missing, prove it.
 *        The meta group elects whom its old leader names, mostly.
 * Rules: whether a nudge helped is looked at by a step of its own, behind all nudges.
 * See:   core/plan_step.h; docs/NUDGE.md; tests/integration/actions/leaders.py
 */
#include "step_leader.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"

#define HEARD_NS (1500 * NS_PER_MS) /* heartbeats come each second */
#define ELECTED_NS (3 * NS_PER_S)   /* another one's word counts by then */
#define PATIENCE_NS (20 * NS_PER_S)
#define PAUSE_NS (50 * NS_PER_MS)
#define NO_PEER 10005 /* the servers' code: none of that region can lead */

/* ---- a mirror ---- */

struct hearing {
    int64_t active_ns; /* since it heard its origin; -1 never */
    bool is_partial;   /* it takes a part of the origin's messages */
    struct stream_state state;
};

static bool read_hearing(const struct strbuf *info, struct hearing *out)
{
    const char *mirror = NULL, *state = NULL, *value = NULL;
    size_t mirror_bytes = 0, state_bytes = 0, bytes = 0;
    if (!edit_find(info->text, info->length, "mirror", &mirror, &mirror_bytes) ||
        !edit_find(info->text, info->length, "state", &state, &state_bytes) ||
        !edit_find(mirror, mirror_bytes, "active", &value, &bytes) ||
        !number_parse_i64(value, bytes, &out->active_ns)) {
        return false;
    }
    out->is_partial = edit_find(mirror, mirror_bytes, "filter_subject", &value, &bytes) ||
                      edit_find(mirror, mirror_bytes, "subject_transforms", &value, &bytes);
    return step_read_state(state, state_bytes, &out->state);
}

static enum step_truth judge_hearing(struct stepping *stepping, const struct hearing *mirror,
                                     uint64_t origin_seq)
{
    const struct plan_step *step = stepping->step;
    uint64_t before = stepping->progress;
    bool is_heard = mirror->active_ns >= 0 && mirror->active_ns < HEARD_NS;
    bool is_growing = before > 0 && mirror->state.last_seq > before;
    stepping->progress = mirror->state.last_seq;
    if (is_heard && (mirror->is_partial || is_growing || mirror->state.last_seq >= origin_seq)) {
        uint64_t behind =
            origin_seq > mirror->state.last_seq ? origin_seq - mirror->state.last_seq : 0;
        (void)snprintf(stepping->text, sizeof(stepping->text),
                       "%s hears %s, %" PRIu64 " messages behind", step->stream, step->expect,
                       mirror->is_partial ? 0 : behind);
        return TRUTH_YES;
    }
    (void)snprintf(stepping->text, sizeof(stepping->text), "%s does not hear %s yet", step->stream,
                   step->expect);
    return TRUTH_NO;
}

enum step_truth step_look_awake(struct stepping *stepping)
{
    const struct plan_step *step = stepping->step;
    struct stream_state origin = {0};
    struct hearing mirror = {0};
    struct api_reply reply = {0};
    if (stepping->is_answered) {
        return TRUTH_YES; /* what came of it is looked at behind the others */
    }
    if (step_ask_state(stepping, step->expect, &origin) != TRUTH_YES) {
        (void)snprintf(stepping->text, sizeof(stepping->text),
                       "%s does not answer: no nudge helps before it does", step->expect);
        return TRUTH_UNTOLD;
    }
    enum step_truth truth = step_ask_stream(stepping, step->stream, &reply);
    if (truth == TRUTH_YES && !read_hearing(&reply.body, &mirror)) {
        (void)snprintf(stepping->text, sizeof(stepping->text), "%s is no mirror", step->stream);
        truth = TRUTH_UNTOLD;
    } else if (truth == TRUTH_YES) {
        truth = judge_hearing(stepping, &mirror, origin.last_seq);
    }
    api_reply_end(&reply);
    return truth;
}

enum fs_status step_wake(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    if (stepping->step->is_read) {
        reply->outcome = OUTCOME_UNKNOWN; /* nothing is sent: it is looked at until it is so */
        return ST_OK;
    }
    enum fs_status status = step_send(stepping, reply, err);
    stepping->is_answered = status == ST_OK && reply->outcome == OUTCOME_OK;
    if (stepping->is_answered) {
        text_copy(stepping->text, sizeof(stepping->text), "its leader stepped down");
    }
    return status;
}

/* ---- the meta group ---- */

enum step_truth step_look_led(struct stepping *stepping)
{
    struct meta_leader leader = {0};
    if (!step_hear_leader(stepping, &leader)) {
        text_copy(stepping->text, sizeof(stepping->text), "no meta leader says that it leads");
        return TRUTH_UNTOLD;
    }
    (void)snprintf(stepping->text, sizeof(stepping->text), "%s in %s leads the meta group",
                   leader.name, leader.cluster);
    return strcmp(leader.cluster, stepping->step->expect) == 0 ? TRUTH_YES : TRUTH_NO;
}

/* An election takes a moment, in which the old one may still speak. */
static enum step_truth await_leader(struct stepping *stepping)
{
    const struct timespec pause = {0, (long)PAUSE_NS};
    int64_t begun_ns = clock_mono_ns();
    for (;;) {
        enum step_truth truth = step_look_led(stepping);
        int64_t for_ns = clock_mono_ns() - begun_ns;
        if (truth == TRUTH_YES || (truth == TRUTH_NO && for_ns >= ELECTED_NS) ||
            for_ns >= PATIENCE_NS) {
            return truth;
        }
        (void)nanosleep(&pause, NULL);
    }
}

enum fs_status step_lead(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + PATIENCE_NS;
    for (;;) {
        enum fs_status status = step_send(stepping, reply, err);
        /* A leader that is new itself may not have heard of all servers. */
        bool has_no_peer = reply->outcome == OUTCOME_REFUSED && reply->code == NO_PEER;
        bool is_refused = reply->outcome == OUTCOME_REFUSED && !has_no_peer;
        if (status != ST_OK || is_refused || await_leader(stepping) == TRUTH_YES) {
            return status;
        }
        if (clock_mono_ns() >= until_ns) {
            if (has_no_peer) {
                (void)snprintf(reply->text, sizeof(reply->text),
                               "no server of %s can lead: the meta leader knows no current peer "
                               "there; one that just started is known after a minute",
                               stepping->step->expect);
            }
            return status;
        }
    }
}
