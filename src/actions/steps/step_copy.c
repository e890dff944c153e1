/*
 * step_copy.c - COPY: what only a fenced stream has goes to the one that took its place.
 *
 * How:   looking is comparing both streams (copying.h), so that it is so as soon as nothing is missing,
 *        whoever copied it. What was read stays with the step while it is made: the next look reads only
 *        what is new.
 * Rules: once all is there the step keeps `drained`: what the fenced stream held. It may be deleted only
 *        while it holds exactly that.
 * See:   docs/RECONCILE.md
 */
#include "step_copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/reconcile/copying.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/json.h"
#include "step_ops.h"

/* ---- what the plan says ---- */

uint64_t step_heir_seq(const struct plan_step *step)
{
    const char *json = step_planned(step, PLAN_HEIR_SEQ);
    uint64_t seq = 0;
    return json != NULL && number_parse_u64(json, strlen(json), &seq) ? seq : 0;
}

/* Where the fenced one is; "" unknown. */
static void read_home(const struct plan_step *step, char *out, size_t out_bytes)
{
    const char *json = step_planned(step, "home");
    if (json == NULL || !json_value_text(json, strlen(json), out, out_bytes)) {
        out[0] = '\0';
    }
}

static struct copying *begin(const struct plan_step *step, const struct copying_options *rest)
{
    char home[COPYING_REGION_BYTES];
    struct copying_options options = *rest;
    read_home(step, home, sizeof(home));
    options.stream = step->stream;
    options.region = home;
    options.heir = step->expect;
    options.heir_region = step->region;
    options.heir_seq = step_heir_seq(step);
    return copying_new(&options);
}

struct copying *step_begin_copying(const struct plan_step *step, struct api *api)
{
    return begin(step, &(struct copying_options){.api = api});
}

void step_end(struct stepping *stepping)
{
    copying_free(stepping->copying);
    stepping->copying = NULL;
}

/* ---- what is so ---- */

static void say_left_out(struct stepping *stepping, uint64_t count, const char *why)
{
    char number[NUMBER_TEXT_BYTES];
    size_t length = strlen(stepping->text);
    if (count > 0) {
        number_print_grouped(number, (int64_t)count);
        (void)snprintf(stepping->text + length, sizeof(stepping->text) - length,
                       "; %s left out, %s", number, why);
    }
}

static void say(struct stepping *stepping, const struct copying_state *state)
{
    const struct copy_counts *counts = &state->counts;
    char all[NUMBER_TEXT_BYTES], missing[NUMBER_TEXT_BYTES], copied[NUMBER_TEXT_BYTES];
    number_print_grouped(all, (int64_t)counts->all);
    number_print_grouped(missing, (int64_t)counts->missing);
    number_print_grouped(copied, (int64_t)state->copied);
    if (counts->missing > 0) {
        (void)snprintf(stepping->text, sizeof(stepping->text),
                       "%s of %s messages are not in %.200s", missing, all, stepping->step->expect);
    } else {
        (void)snprintf(stepping->text, sizeof(stepping->text),
                       "%.200s has all %s messages: %s copied now", stepping->step->expect, all,
                       copied);
        say_left_out(stepping, counts->old, "newer ones of their subjects are there");
        say_left_out(stepping, state->by_server, "the old region's server wrote them by itself");
    }
}

/* What was missing before the stream was taken over is in no tail: it is not copied, and must not be forgotten. */
static void say_history(struct stepping *stepping)
{
    struct err err = {0};
    if (step_check_history(stepping, &err) == ST_REFUSED) {
        size_t length = strlen(stepping->text);
        (void)snprintf(stepping->text + length, sizeof(stepping->text) - length, "; BUT %.400s",
                       err.text);
    }
}

enum step_truth step_look_tail(struct stepping *stepping)
{
    struct copying_state state = {0};
    struct stream_state heir = {0};
    struct err err = {0};
    if (stepping->copying == NULL) {
        stepping->copying =
            begin(stepping->step, &(struct copying_options){.api = stepping->api,
                                                            .is_stopping = stepping->is_stopping,
                                                            .tell = stepping->tell,
                                                            .context = stepping->listener});
    }
    enum fs_status status = stepping->copying == NULL ? err_set(&err, ST_NO_MEMORY, "no memory")
                                                      : copying_compare(stepping->copying, &err);
    if (stepping->copying != NULL) {
        copying_state(stepping->copying, &state);
        /* Clients go on writing to the successor: what is read of that in another look is none. */
        stepping->progress = state.copied + (status == ST_OK ? 0 : state.read);
    }
    if (status == ST_OK) {
        say(stepping, &state);
        if (state.counts.missing > 0) {
            return TRUTH_NO;
        }
        if (step_ask_state(stepping, stepping->step->expect, &heir) != TRUTH_YES) {
            return TRUTH_UNTOLD;
        }
        status = step_keep_drained(stepping, &state.held, heir.last_seq, &err);
        if (status == ST_OK) {
            say_history(stepping);
        }
    }
    if (status != ST_OK) {
        text_copy(stepping->text, sizeof(stepping->text), err.text);
        return status == ST_REFUSED || status == ST_NOT_FOUND ? TRUTH_NO : TRUTH_UNTOLD;
    }
    return TRUTH_YES;
}

/* ---- making it so ---- */

/* Until nothing is missing, or nothing more is taken. */
enum fs_status step_copy_tail(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    struct copying_state before, now = {0};
    enum fs_status status = ST_OK;
    do {
        before = now;
        status = copying_compare(stepping->copying, err);
        if (status == ST_OK) {
            status = copying_send(stepping->copying, &stepping->right, err);
        }
        copying_state(stepping->copying, &now);
        stepping->was_sent = stepping->was_sent || now.copied > 0;
    } while (status == ST_OK && now.counts.missing > 0 &&
             now.copied + now.renamed > before.copied + before.renamed);
    if (status == ST_OK &&
        now.counts.missing > 0) { /* by age, or by a TTL, while others were copied */
        copying_forget(stepping->copying);
    }
    reply->outcome = status == ST_OK ? OUTCOME_OK : OUTCOME_REFUSED;
    return status;
}
