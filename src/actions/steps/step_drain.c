/*
 * step_drain.c - has the mirror all that its fenced, living origin has?
 *
 * Why:   a promotion a moment too early loses what was still on its way.
 * How:   each replica of the origin is asked for its own configuration: one that has not heard of the
 *        fence could still take a write. From then on the origin stands still, and two equal reads of
 *        both streams, half a second apart, are the whole of it.
 *        Messages go by age all the while, and in each region at its own moment: then both are counted
 *        from the first that both have. What the mirror alone has dropped its origin must drop, too.
 *        Its server may go on writing by itself: that is no client's, and the next ones may miss it.
 *        A drain that can never end is found before the fence, by the same step with a value of its plan.
 * Facts: STREAM.INFO is the leader's word alone; a server's own is in its JSZ.
 * See:   core/plan_step.h
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/stream/stream_reader.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "farshore/core/listed.h"
#include "step_ops.h"

#define STILL_NS (500 * NS_PER_MS) /* between the two reads */
#define ANSWER_NS NS_PER_S
#define REPLICAS_MOST 16
#define NAME_BYTES 256

/* ---- one server's own word ---- */

struct asked_server {
    const struct plan_step *step;
    enum step_truth truth;
};

static void take_config(void *context, const struct listed_config *row)
{
    struct asked_server *asked = context;
    if (listed_is_stream(row, asked->step->account_key, asked->step->account,
                         asked->step->stream)) {
        asked->truth = config_is_fenced(row->config, row->length) ? TRUTH_YES : TRUTH_NO;
    }
}

/* Does this answer to JSZ come from the server, and show the fence there? */
static enum step_truth judge_server(const struct stepping *stepping, const struct api_reply *reply,
                                    const char *server)
{
    struct asked_server asked = {.step = stepping->step, .truth = TRUTH_UNTOLD};
    const char *at = NULL;
    size_t length = 0;
    struct json_reader in;
    if (!edit_find(reply->body.text, reply->body.length, "server", &at, &length) ||
        !edit_find(at, length, "name", &at, &length)) {
        return TRUTH_UNTOLD;
    }
    json_begin(&in, at, length);
    if (json_next(&in) == JSON_STRING && json_key_is(&in, server) &&
        edit_find(reply->body.text, reply->body.length, "data", &at, &length)) {
        listed_configs(at, length, take_config, &asked);
    }
    return asked.truth;
}

bool step_ask_servers(struct stepping *stepping, const char *server, int64_t wait_ns,
                      struct api_reply *reply)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    strbuf_put(&body, "{\"account\":");
    strbuf_put_json(&body, plan_step_key(stepping->step)); /* JSZ filters by key */
    strbuf_put(&body, ",\"streams\":true,\"config\":true");
    if (server != NULL) {
        strbuf_put(&body, ",\"exact_match\":true,\"server_name\":");
        strbuf_put_json(&body, server);
    }
    strbuf_put_char(&body, '}');
    const struct api_request request = {.region = stepping->step->region,
                                        .is_system = true,
                                        .is_gathered = server == NULL,
                                        .subject = "$SYS.REQ.SERVER.PING.JSZ",
                                        .body = body.text,
                                        .wait_ns = wait_ns};
    bool is_asked = !body.has_failed && api_read(stepping->api, &request, reply, NULL) == ST_OK;
    strbuf_destroy(&body);
    return is_asked;
}

static enum step_truth ask_server(struct stepping *stepping, const char *server)
{
    struct api_reply reply = {0};
    bool is_told =
        step_ask_servers(stepping, server, ANSWER_NS, &reply) && reply.outcome == OUTCOME_OK;
    enum step_truth truth = is_told ? judge_server(stepping, &reply, server) : TRUTH_UNTOLD;
    if (truth != TRUTH_YES) {
        (void)snprintf(stepping->text, sizeof(stepping->text), "%.255s %s", server,
                       truth == TRUTH_NO ? "still shows the old subjects"
                                         : "has not said which subjects it knows");
    }
    api_reply_end(&reply);
    return truth;
}

/* ---- all of a stream's ---- */

/* Names of its leader and its other replicas; 0 when they are not told. */
static size_t read_replicas(const char *info, size_t length, char names[][NAME_BYTES])
{
    const char *cluster = NULL, *value = NULL;
    size_t cluster_length = 0, value_length = 0, count = 1;
    struct json_reader in;
    if (!edit_find(info, length, "cluster", &cluster, &cluster_length) ||
        !edit_find(cluster, cluster_length, "leader", &value, &value_length) ||
        !json_value_text(value, value_length, names[0], NAME_BYTES)) {
        return 0;
    }
    if (!edit_find(cluster, cluster_length, "replicas", &value, &value_length)) {
        return count; /* one replica alone names no others */
    }
    json_begin(&in, value, value_length);
    (void)json_next(&in);
    while (count < REPLICAS_MOST && json_object_element(&in, &cluster, &cluster_length)) {
        if (!edit_find(cluster, cluster_length, "name", &value, &value_length) ||
            !json_value_text(value, value_length, names[count], NAME_BYTES)) {
            return 0;
        }
        count++;
    }
    return count;
}

enum step_truth step_ask_replicas(struct stepping *stepping, const char *info, size_t length)
{
    char names[REPLICAS_MOST][NAME_BYTES] = {{0}};
    size_t count = read_replicas(info, length, names);
    if (count == 0) {
        text_copy(stepping->text, sizeof(stepping->text),
                  "it has no leader that names its servers");
        return TRUTH_UNTOLD;
    }
    for (size_t i = 0; i < count; i++) {
        enum step_truth truth = ask_server(stepping, names[i]);
        if (truth != TRUTH_YES) {
            return truth;
        }
    }
    return TRUTH_YES;
}

/* ---- the step ---- */

enum fs_status step_keep_drained(struct stepping *stepping, const struct stream_state *state,
                                 uint64_t heir_seq, struct err *err)
{
    char json[128];
    (void)snprintf(json, sizeof(json),
                   "{\"messages\":%" PRIu64 ",\"last_seq\":%" PRIu64 ",\"heir_seq\":%" PRIu64 "}",
                   state->messages, state->last_seq, heir_seq);
    return step_keep(stepping, "drained", json, err);
}

/* What one of the two holds; keeps_all: nobody's reading takes messages away; replaces: a new one may. */
struct held {
    struct stream_state state;
    bool keeps_all, replaces;
};

static enum step_truth ask_held(struct stepping *stepping, const char *stream, struct held *out)
{
    struct api_reply reply = {0};
    const char *state = NULL, *config = NULL, *retention = NULL;
    size_t length = 0, config_length = 0, bytes = 0;
    enum step_truth truth = step_ask_stream(stepping, stream, &reply);
    if (truth == TRUTH_YES &&
        (!edit_find(reply.body.text, reply.body.length, "state", &state, &length) ||
         !step_read_state(state, length, &out->state))) {
        text_copy(stepping->text, sizeof(stepping->text), "its state was not told");
        truth = TRUTH_UNTOLD;
    }
    out->keeps_all =
        truth == TRUTH_YES &&
        edit_find(reply.body.text, reply.body.length, "config", &config, &config_length) &&
        edit_find(config, config_length, "retention", &retention, &bytes) &&
        bytes == strlen("\"limits\"") && memcmp(retention, "\"limits\"", bytes) == 0;
    out->replaces = out->keeps_all &&
                    (json_member_u64(config, config_length, "max_msgs_per_subject") > 0 ||
                     (edit_find(config, config_length, "allow_rollup_hdrs", &retention, &bytes) &&
                      bytes == strlen("true")));
    api_reply_end(&reply);
    return truth;
}

/* Has the stream so many messages from there on? */
static bool has_count(struct stepping *stepping, const char *stream, uint64_t first,
                      const struct stream_state *other)
{
    const struct stream_range range = {.region = stepping->step->region,
                                       .stream = stream,
                                       .first = first,
                                       .last = other->last_seq};
    uint64_t count = 0;
    return first > other->last_seq
               ? other->messages == 0
               : stream_reader_count(stepping->api, &range, &count, NULL) == ST_OK &&
                     count == other->messages;
}

/* Has the mirror all that its origin has by now? Neither gets anything new. */
static bool is_whole(struct stepping *stepping, const struct held *origin,
                     const struct held *mirror)
{
    const struct plan_step *step = stepping->step;
    struct held again = {0};
    if (origin->state.last_seq != mirror->state.last_seq) {
        return false;
    }
    if (origin->state.first_seq == mirror->state.first_seq || !origin->keeps_all ||
        !mirror->keeps_all) {
        return origin->state.messages == mirror->state.messages;
    }
    if (origin->state.first_seq > mirror->state.first_seq) {
        return has_count(stepping, step->expect, origin->state.first_seq, &origin->state);
    }
    /* The origin must not have gone beyond it while it was counted. */
    return origin->state.first_seq >= stepping->drain.mirror_first &&
           has_count(stepping, step->stream, mirror->state.first_seq, &mirror->state) &&
           ask_held(stepping, step->stream, &again) == TRUTH_YES &&
           again.state.first_seq <= mirror->state.first_seq;
}

static enum step_truth show_fence(struct stepping *stepping)
{
    struct api_reply reply = {0};
    enum step_truth truth = step_ask_stream(stepping, stepping->step->stream, &reply);
    if (truth == TRUTH_YES) {
        truth = step_ask_replicas(stepping, reply.body.text, reply.body.length);
    }
    api_reply_end(&reply);
    stepping->drain.is_shown = truth == TRUTH_YES;
    return truth;
}

/* Both were equal a moment ago: it is too early to read them once more. */
static bool is_early(const struct step_drain *drain)
{
    return drain->since_ns != 0 && clock_mono_ns() - drain->since_ns < STILL_NS;
}

/* Has nobody but its server written to the origin since both were equal? They are again. */
static bool stood_still(struct stepping *stepping, const struct stream_state *origin)
{
    struct step_drain *drain = &stepping->drain;
    uint64_t count = 0;
    bool is_still =
        drain->since_ns != 0 &&
        (drain->last_seq == origin->last_seq ||
         step_is_untouched(stepping, drain->last_seq, origin->last_seq, &count) == TRUTH_YES);
    drain->since_ns = clock_mono_ns();
    drain->last_seq = origin->last_seq;
    return is_still;
}

/* Messages that were deleted between the first and the last. */
static int64_t holes(const struct stream_state *state)
{
    return state->messages == 0
               ? 0
               : (int64_t)(state->last_seq - state->first_seq + 1 - state->messages);
}

static void say_more(struct stepping *stepping, int64_t more)
{
    const struct plan_step *step = stepping->step;
    (void)snprintf(
        stepping->text, sizeof(stepping->text),
        "%.100s has %" PRId64 " messages %s than %.100s: a mirror keeps what was deleted "
        "by hand, and never gets what it missed; delete them there, too, or make it anew",
        step->expect, more < 0 ? -more : more, more < 0 ? "fewer" : "more", step->stream);
}

/*
 * Will both be equal once the origin stands still? While it takes writes its mirror is a little behind, but
 * has the same holes. Where the oldest just go, or new ones replace old ones, only the drain can tell.
 */
static enum step_truth look_before(struct stepping *stepping)
{
    const struct plan_step *step = stepping->step;
    struct held origin = {0}, mirror = {0};
    enum step_truth truth = ask_held(stepping, step->stream, &origin);
    truth = truth == TRUTH_YES ? ask_held(stepping, step->expect, &mirror) : truth;
    if (truth != TRUTH_YES) {
        return truth;
    }
    bool is_told = origin.state.first_seq == mirror.state.first_seq && mirror.state.messages > 0 &&
                   (!origin.replaces || origin.state.last_seq == mirror.state.last_seq);
    int64_t more = holes(&origin.state) - holes(&mirror.state);
    if (is_told && more != 0) {
        say_more(stepping, more);
        return TRUTH_NO;
    }
    (void)snprintf(stepping->text, sizeof(stepping->text), "%.200s follows it", step->expect);
    return TRUTH_YES;
}

enum step_truth step_look_drained(struct stepping *stepping)
{
    const struct plan_step *step = stepping->step;
    if (step_planned(step, PLAN_BEFORE) != NULL) {
        return look_before(stepping);
    }
    struct step_drain *drain = &stepping->drain;
    struct held origin = {0}, mirror = {0};
    struct err err = {0};
    enum step_truth truth = drain->is_shown ? TRUTH_YES : show_fence(stepping);
    truth = truth == TRUTH_YES ? ask_held(stepping, step->stream, &origin) : truth;
    truth = truth == TRUTH_YES ? ask_held(stepping, step->expect, &mirror) : truth;
    if (truth != TRUTH_YES) {
        return truth;
    }
    drain->goal = drain->goal == 0 ? origin.state.last_seq : drain->goal;
    stepping->progress = mirror.state.last_seq < drain->goal ? mirror.state.last_seq : drain->goal;
    drain->mirror_first = drain->mirror_first == 0 ? mirror.state.first_seq : drain->mirror_first;
    bool is_read_again = !is_early(drain);
    if (is_read_again && !is_whole(stepping, &origin, &mirror)) {
        int64_t more = (int64_t)(mirror.state.messages - origin.state.messages);
        if (more != 0 && origin.state.first_seq == mirror.state.first_seq &&
            origin.state.last_seq == mirror.state.last_seq) {
            say_more(stepping, more);
            return TRUTH_NO;
        }
        (void)snprintf(stepping->text, sizeof(stepping->text),
                       "%s has %" PRIu64 " messages up to %" PRIu64 ", %s %" PRIu64
                       " up to %" PRIu64,
                       step->expect, mirror.state.messages, mirror.state.last_seq, step->stream,
                       origin.state.messages, origin.state.last_seq);
        return TRUTH_NO;
    }
    if (!is_read_again || !stood_still(stepping, &origin.state)) {
        text_copy(stepping->text, sizeof(stepping->text), "both are equal; read once more");
        return TRUTH_NO;
    }
    if (step_keep_drained(stepping, &origin.state, mirror.state.last_seq, &err) != ST_OK) {
        text_copy(stepping->text, sizeof(stepping->text), err.text);
        return TRUTH_UNTOLD;
    }
    (void)snprintf(stepping->text, sizeof(stepping->text),
                   "%s has all %" PRIu64 " messages up to %" PRIu64, step->expect,
                   origin.state.messages, origin.state.last_seq);
    return TRUTH_YES;
}
