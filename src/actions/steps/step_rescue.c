/*
 * step_rescue.c - a meta group that lost its quorum with a region gets a smaller one for five minutes.
 *
 * Facts: servers from 2.15 on take it, each for itself, and refuse it as long as they believe in a
 *        leader: 5 s after a crash of the leader, 17 s where it survived. One of them leads within a
 *        second then. It ends after five minutes, and is refused while a leader is there.
 * Rules: a leader that names itself is none while it hears fewer peers than it needs.
 * See:   core/plan_step.h; run.c asks again where it lapsed
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "step_leader.h"
#include "step_ops.h"

#define GATHER_NS (400 * NS_PER_MS) /* for the words of all servers */
#define ALIVE_NS (3 * NS_PER_S)     /* the leader hears a peer each second */
#define FORGOTTEN_NS NS_PER_MINUTE  /* every old leader is forgotten by then */
#define PAUSE_NS (600 * NS_PER_MS)
#define RESCUED_NS (300 * NS_PER_S) /* how long servers keep it */
#define LAPSE_NS (20 * NS_PER_S)    /* longer than any request of a step is waited for */
#define AGAIN_NS (100 * NS_PER_MS)

#define HEARD "a meta leader hears its quorum"

struct part {
    const char *text;
    size_t length;
};

static struct part member(struct part of, const char *name)
{
    struct part found = {0};
    if (of.text != NULL && !edit_find(of.text, of.length, name, &found.text, &found.length)) {
        found = (struct part){0};
    }
    return found;
}

static int64_t number_of(struct part part)
{
    int64_t number = 0;
    return part.text != NULL && number_parse_i64(part.text, part.length, &number) ? number : 0;
}

/* Peers that the leader heard lately; `active` 0 is never. */
static int64_t count_alive(struct part replicas)
{
    struct json_reader in;
    enum json_token token;
    int64_t alive = 0;
    json_begin(&in, replicas.text, replicas.length);
    if (replicas.text == NULL || !json_enter_array(&in)) {
        return 0;
    }
    while (json_element(&in, &token)) {
        int64_t active_ns = 0;
        if (token != JSON_OBJECT) {
            json_skip_rest(&in, token);
            continue;
        }
        while (json_key(&in)) {
            (void)(json_key_is(&in, "active") ? json_read_i64(&in, &active_ns) : json_skip(&in));
        }
        alive += active_ns > 0 && active_ns < ALIVE_NS ? 1 : 0;
    }
    return alive;
}

/* Is it the leader's own word, and does it hear enough? */
static bool leads(struct part answer)
{
    struct part name = member(member(answer, "server"), "name");
    struct part meta = member(member(answer, "data"), "meta_cluster");
    struct part leader = member(meta, "leader");
    int64_t size = number_of(member(meta, "cluster_size"));
    int64_t needed = number_of(member(meta, "quorum_needed"));
    bool is_leader = name.text != NULL && leader.text != NULL && name.length == leader.length &&
                     memcmp(name.text, leader.text, name.length) == 0;
    return is_leader && size > 0 &&
           1 + count_alive(member(meta, "replicas")) >= (needed > 0 ? needed : size / 2 + 1);
}

static bool is_said(const struct api_reply *reply)
{
    const char *end = NULL;
    for (const char *at = reply->body.text; (end = strchr(at, '\n')) != NULL; at = end + 1) {
        if (leads((struct part){at, (size_t)(end - at)})) {
            return true;
        }
    }
    return false;
}

static void copy_text(struct part json, char *out, size_t out_bytes)
{
    out[0] = '\0';
    if (json.text != NULL && json.length >= 2 && json.length < out_bytes + 1) {
        text_copy(out, json.length - 1, json.text + 1); /* without its quotes */
    }
}

/* It comes in a moment; without a leader nobody answers this. */
bool step_hear_leader(struct stepping *stepping, struct meta_leader *out)
{
    struct api_reply reply = {0};
    const struct api_request request = {.region = stepping->step->region,
                                        .is_system = true,
                                        .subject = "$SYS.REQ.SERVER.PING.JSZ",
                                        .body = "{\"leader_only\":true}",
                                        .wait_ns = GATHER_NS};
    enum fs_status status = api_read(stepping->api, &request, &reply, NULL);
    struct part answer = {reply.body.text, reply.body.length};
    bool is_there = status == ST_OK && answer.length > 0 && leads(answer);
    if (is_there) {
        copy_text(member(member(answer, "server"), "name"), out->name, sizeof(out->name));
        copy_text(member(member(answer, "server"), "cluster"), out->cluster, sizeof(out->cluster));
    }
    api_reply_end(&reply);
    return is_there;
}

enum step_truth step_look_quorum(struct stepping *stepping)
{
    struct err err = {0};
    struct api_reply reply = {0};
    struct meta_leader leader;
    const struct api_request request = {.region = stepping->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = "$SYS.REQ.SERVER.PING.JSZ",
                                        .wait_ns = GATHER_NS};
    enum step_truth truth = TRUTH_UNTOLD;
    if (step_hear_leader(stepping, &leader)) {
        text_copy(stepping->text, sizeof(stepping->text), HEARD);
        return TRUTH_YES;
    }
    if (api_read(stepping->api, &request, &reply, &err) != ST_OK) {
        text_copy(stepping->text, sizeof(stepping->text), err.text);
    } else if (reply.body.length == 0) {
        text_copy(stepping->text, sizeof(stepping->text), reply.text);
    } else {
        truth = is_said(&reply) ? TRUTH_YES : TRUTH_NO;
        text_copy(stepping->text, sizeof(stepping->text),
                  truth == TRUTH_YES ? HEARD : "no meta leader hears its quorum");
    }
    api_reply_end(&reply);
    return truth;
}

enum fs_status step_make_rescue(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    const struct timespec pause = {0, (long)PAUSE_NS};
    int64_t until_ns = clock_mono_ns() + FORGOTTEN_NS;
    const struct api_request request = {.region = stepping->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = stepping->step->subject,
                                        .body = stepping->body,
                                        .wait_ns = GATHER_NS};
    for (;;) {
        enum fs_status status = api_change(stepping->api, &stepping->right, &request, reply, err);
        bool is_over = status != ST_OK || reply->outcome == OUTCOME_OK || reply->is_unsent ||
                       clock_mono_ns() >= until_ns;
        if (is_over) {
            return status;
        }
        if (step_look_quorum(stepping) == TRUTH_YES) { /* all by itself */
            reply->outcome = OUTCOME_OK;
            return ST_OK;
        }
        (void)nanosleep(&pause, NULL);
    }
}

/* ---- the steps behind it ---- */

/* What would be sent now may be in the air when it lapses, and executed much later: wait for its end. */
bool step_has_lapsed(struct stepping *stepping, int64_t rescued_ns, bool is_unsure)
{
    const struct timespec pause = {0, (long)AGAIN_NS};
    int64_t end_ns = rescued_ns + RESCUED_NS;
    bool is_near = rescued_ns != 0 && clock_mono_ns() >= end_ns - LAPSE_NS;
    if (rescued_ns != 0 && !is_near && !is_unsure) {
        return false;
    }
    enum step_truth truth = step_look_quorum(stepping);
    while (is_near && truth != TRUTH_NO && clock_mono_ns() < end_ns + LAPSE_NS) {
        (void)nanosleep(&pause, NULL);
        truth = step_look_quorum(stepping);
    }
    return truth == TRUTH_NO;
}

int64_t step_note_rescue(struct stepping *stepping)
{
    char end[DURATION_TEXT_BYTES];
    (void)time_print_clock(end, clock_wall_ns() + RESCUED_NS);
    (void)snprintf(stepping->text, sizeof(stepping->text),
                   "the servers that are left are a quorum until %s", end);
    return clock_mono_ns();
}

int64_t step_rescue_again(struct stepping *stepping)
{
    struct api_reply reply = {0};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    if (step_fill(stepping, &body, NULL) == ST_OK) {
        stepping->body = body.text;
        (void)step_make_rescue(stepping, &reply, NULL);
        api_reply_end(&reply);
    }
    strbuf_destroy(&body);
    return clock_mono_ns();
}
