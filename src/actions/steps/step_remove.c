/*
 * step_remove.c - an origin that is deleted, so that it can be made again as the mirror of its successor.
 *
 * Why:   no server makes a mirror of a stream that takes writes.
 * Rules: it is deleted only while all of this holds, read right before: it is fenced; it holds what a
 *        step of this run found to be in its successor, and nothing more but what its server wrote by
 *        itself; that one has lost nothing since, has the history that it took over, takes the writes,
 *        and has each of its durable consumers but those that stay with the mirror; a snapshot that the
 *        run took is whole. Then the meta group proves its quorum.
 * See:   core/plan_step.h; step_drain.c; step_mirror.c; docs/SWITCHOVER.md
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "farshore/core/view_subjects.h"
#include "step_snapshot.h"

#define NAME_BYTES 1024 /* 255 bytes, each perhaps shown as \xNN */
#define LISTS_MOST 3    /* of the consumers, while one of them does not respond */

/* Is it the mirror of the one that took its place? */
bool step_is_mirror_of(const char *info, size_t length, const char *heir)
{
    const char *value = NULL;
    size_t bytes = 0;
    return edit_find(info, length, "config", &value, &bytes) &&
           edit_find(value, bytes, "mirror", &value, &bytes) &&
           json_member_is(value, bytes, "name", heir);
}

/* ---- REMOVE ---- */

enum step_truth step_look_removed(struct stepping *stepping)
{
    const struct plan_step *step = stepping->step;
    struct api_reply reply = {0};
    enum step_truth truth = step_ask_stream(stepping, step->stream, &reply);
    if (truth == TRUTH_YES) {
        truth = step_is_mirror_of(reply.body.text, reply.body.length, step->expect) ? TRUTH_YES
                                                                                    : TRUTH_NO;
        text_copy(stepping->text, sizeof(stepping->text),
                  truth == TRUTH_YES ? "it is a mirror already" : "it is there");
    } else if (truth == TRUTH_NO && reply.code == API_NO_STREAM) {
        truth = TRUTH_YES;
        text_copy(stepping->text, sizeof(stepping->text), "it is gone");
    }
    api_reply_end(&reply);
    return truth;
}

/* What it held when a step of this run found all of it in its successor, which went up to heir_seq. */
static enum fs_status read_found(struct stepping *stepping, struct stream_state *found,
                                 uint64_t *heir_seq, struct err *err)
{
    const struct plan_step *step = stepping->step;
    const char *json = step_value(stepping, "drained");
    if (json == NULL) {
        return err_set(err, ST_REFUSED, "this run has not compared %s with %s", step->stream,
                       step->expect);
    }
    found->messages = json_member_u64(json, strlen(json), "messages");
    found->last_seq = json_member_u64(json, strlen(json), "last_seq");
    *heir_seq = json_member_u64(json, strlen(json), "heir_seq");
    return ST_OK;
}

/* Is nothing in it that was not found elsewhere? found: what was; then what it has now. */
static enum fs_status check_content(struct stepping *stepping, struct stream_state *found,
                                    struct err *err)
{
    const struct plan_step *step = stepping->step;
    struct stream_state now = {0};
    uint64_t by_server = 0;
    enum step_truth truth = step_ask_state(stepping, step->stream, &now);
    if (truth == TRUTH_YES && now.last_seq > found->last_seq) {
        truth = step_is_untouched(stepping, found->last_seq, now.last_seq, &by_server);
    } else if (truth == TRUTH_NO) {
        truth = TRUTH_UNTOLD;
    }
    if (truth == TRUTH_UNTOLD) {
        return err_set(err, ST_TIMEOUT, "%s: %.300s", step->stream, stepping->text);
    }
    if (truth == TRUTH_NO || now.last_seq < found->last_seq ||
        now.messages > found->messages + by_server) { /* old ones may be dropped by age */
        return err_set(err, ST_REFUSED,
                       "%s has %" PRIu64 " messages up to %" PRIu64 ", and %" PRIu64
                       " up to %" PRIu64 " were compared: something was written to it since",
                       step->stream, now.messages, now.last_seq, found->messages, found->last_seq);
    }
    *found = now;
    return ST_OK;
}

/* Has its successor what it had then? */
static enum fs_status check_end(struct stepping *stepping, uint64_t heir_seq, struct err *err)
{
    const struct plan_step *step = stepping->step;
    struct stream_state heir = {0};
    if (step_ask_state(stepping, step->expect, &heir) != TRUTH_YES) {
        return err_set(err, ST_TIMEOUT, "%s: %.300s", step->expect, stepping->text);
    }
    if (heir.last_seq < heir_seq) { /* one in memory, whose servers began anew */
        return err_set(err, ST_REFUSED,
                       "%s had messages up to %" PRIu64 ", and has them up to %" PRIu64
                       " alone: it lost some, which %s has",
                       step->expect, heir_seq, heir.last_seq, step->stream);
    }
    return ST_OK;
}

/* Is any subject of this JSON array one that a fence or a restore gave the stream? */
static bool has_placeholder(const char *subjects, size_t length)
{
    struct json_reader in;
    json_begin(&in, subjects, length);
    for (bool is_array = json_next(&in) == JSON_ARRAY; is_array && json_text_element(&in);) {
        char start[16];
        (void)json_token_text(&in, start, sizeof(start));
        if (subject_is_parking(start, strlen(start)) ||
            strncmp(start, PLAN_RESTORED, strlen(PLAN_RESTORED)) == 0) {
            return true;
        }
    }
    return false;
}

/* Does its successor take the writes? */
static enum fs_status check_heir(struct stepping *stepping, struct err *err)
{
    const struct plan_step *step = stepping->step;
    struct api_reply reply = {0};
    const char *config = NULL, *value = NULL;
    size_t length = 0, bytes = 0;
    enum fs_status status = ST_OK;
    if (step_ask_stream(stepping, step->expect, &reply) != TRUTH_YES ||
        !edit_find(reply.body.text, reply.body.length, "config", &config, &length)) {
        status = err_set(err, ST_TIMEOUT, "%s: %.300s", step->expect, stepping->text);
    } else if (edit_find(config, length, "mirror", &value, &bytes) ||
               !edit_find(config, length, "subjects", &value, &bytes) ||
               has_placeholder(value, bytes)) {
        status = err_set(err, ST_REFUSED, "%s does not take the writes", step->expect);
    }
    api_reply_end(&reply);
    return status;
}

/* ---- its consumers ---- */

/* Does it stay with the mirror that is made? */
static bool is_reader(const struct plan_step *step, const char *name)
{
    const char *readers = step_planned(step, PLAN_READERS_OF);
    struct json_reader in;
    json_begin(&in, readers != NULL ? readers : "[]", readers != NULL ? strlen(readers) : 2);
    (void)json_next(&in);
    while (json_text_element(&in)) {
        if (json_key_is(&in, name)) {
            return true;
        }
    }
    return false;
}

static enum step_truth ask_consumer(struct stepping *stepping, const char *stream, const char *name,
                                    struct api_reply *reply)
{
    struct strbuf subject;
    strbuf_init(&subject, alloc_heap());
    strbuf_printf(&subject, "$JS.API.CONSUMER.INFO.%s.%s", stream, name);
    enum step_truth truth =
        subject.has_failed ? TRUTH_UNTOLD : step_ask(stepping, subject.text, NULL, reply);
    strbuf_destroy(&subject);
    return truth;
}

/* Does the consumer itself report a config without a durable name? */
static bool is_ephemeral(struct stepping *stepping, const char *name)
{
    struct api_reply reply = {0};
    const char *config = NULL, *durable = NULL;
    size_t length = 0, bytes = 0;
    bool is_it = ask_consumer(stepping, stepping->step->stream, name, &reply) == TRUTH_YES &&
                 edit_find(reply.body.text, reply.body.length, "config", &config, &length) &&
                 !edit_find(config, length, "durable_name", &durable, &bytes);
    api_reply_end(&reply);
    return is_it;
}

/*
 * Does the successor have this consumer?
 *
 * is_missing  CONSUMER.LIST gave only its name, under "missing". That is how it lists a durable
 *             without a leader, but also an ephemeral that is deleted while the list is gathered.
 * Returns     ST_AGAIN when it may be either. "Consumer not found" does not settle that: a server
 *             that lost a durable's state answers so, too. Only a list without the name does.
 */
static enum fs_status check_follower(struct stepping *stepping, const char *name, bool is_missing,
                                     struct err *err)
{
    const struct plan_step *step = stepping->step;
    struct api_reply reply = {0};
    enum step_truth truth = ask_consumer(stepping, step->expect, name, &reply);
    api_reply_end(&reply);
    if (truth == TRUTH_YES || (is_missing && is_ephemeral(stepping, name))) {
        return ST_OK;
    }
    if (is_missing) {
        return err_set(err, ST_AGAIN,
                       "consumer %.120s of %.120s does not respond, may be durable, and was not "
                       "found on %.120s. Create it there or delete it, then resume the run",
                       name, step->stream, step->expect);
    }
    return err_set(err, truth == TRUTH_NO ? ST_REFUSED : ST_TIMEOUT,
                   "its consumer %s is not on %s: `farshore run consumers --to %s` makes it there",
                   name, step->expect, step->region);
}

/* One that works there by name; what has none ends with its client. starts: where readers go on. */
static enum fs_status check_consumer(struct stepping *stepping, const char *row, size_t length,
                                     struct strbuf *starts, struct err *err)
{
    char name[NAME_BYTES];
    const char *config = NULL, *value = NULL;
    size_t config_length = 0, bytes = 0;
    uint64_t done = 0;
    struct json_reader in;
    if (!edit_find(row, length, "config", &config, &config_length) ||
        !edit_find(config, config_length, "durable_name", &value, &bytes) || bytes <= 2) {
        return ST_OK;
    }
    json_begin(&in, value, bytes);
    (void)json_next(&in);
    (void)json_token_text(&in, name, sizeof(name));
    if (!is_reader(stepping->step, name)) {
        bool is_missing = !edit_find(row, length, "created", &value, &bytes);
        return check_follower(stepping, name, is_missing, err);
    }
    if (!step_read_done(row, length, &done)) {
        return err_set(err, ST_TIMEOUT, "what %s acknowledged was not told", name);
    }
    strbuf_put(starts, starts->length > 1 ? "," : "");
    strbuf_put_json(starts, name);
    strbuf_printf(starts, ":%" PRIu64, done + 1);
    return ST_OK;
}

static enum fs_status check_list(struct stepping *stepping, struct err *err)
{
    const struct plan_step *step = stepping->step;
    const char *row = NULL;
    size_t length = 0;
    struct json_reader in;
    struct strbuf list, starts;
    strbuf_init(&list, alloc_heap());
    strbuf_init(&starts, alloc_heap());
    strbuf_put_char(&starts, '{');
    bool is_named = false; /* then their names are enough: are they there? */
    enum fs_status status =
        api_list_consumers(stepping->api, step->region, step->stream, &list, &is_named, err);
    json_begin(&in, list.text, list.length);
    (void)json_next(&in);
    while (status == ST_OK && json_object_element(&in, &row, &length)) {
        status = check_consumer(stepping, row, length, &starts, err);
    }
    strbuf_put_char(&starts, '}');
    if (status == ST_OK && step_planned(step, PLAN_READERS_OF) != NULL) {
        status = starts.has_failed ? err_set(err, ST_NO_MEMORY, "no memory")
                                   : step_keep(stepping, STEP_STARTS, starts.text, err);
    }
    strbuf_destroy(&starts);
    strbuf_destroy(&list);
    return status;
}

static enum fs_status check_consumers(struct stepping *stepping, struct err *err)
{
    enum fs_status status = ST_AGAIN;
    struct err last = {0};
    for (int i = 0; i < LISTS_MOST && status == ST_AGAIN; i++) {
        last = (struct err){0};
        status = check_list(stepping, &last);
    }
    return status == ST_OK
               ? ST_OK
               : err_set(err, status == ST_AGAIN ? ST_REFUSED : status, "%s", last.text);
}

/* Where the run saved it first: is all of that on this disk? */
static enum fs_status check_snapshot(const struct stepping *stepping, struct err *err)
{
    struct snapshot_note note;
    if (step_value(stepping, "snapshot") == NULL) {
        return ST_OK;
    }
    enum fs_status status = snapshot_find(stepping, &note, err);
    return status == ST_OK ? snapshot_verify(&note, err) : status;
}

enum fs_status step_remove(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    struct api_reply info = {0};
    struct stream_state found = {0};
    uint64_t heir_seq = 0;
    enum step_truth truth = step_ask_stream(stepping, stepping->step->stream, &info);
    truth =
        truth == TRUTH_YES ? step_ask_replicas(stepping, info.body.text, info.body.length) : truth;
    api_reply_end(&info);
    enum fs_status status = truth == TRUTH_YES
                                ? ST_OK
                                : err_set(err, truth == TRUTH_NO ? ST_REFUSED : ST_TIMEOUT,
                                          "%s: %.300s", stepping->step->stream, stepping->text);
    status = status == ST_OK ? check_snapshot(stepping, err) : status;
    status = status == ST_OK ? check_heir(stepping, err) : status;
    status = status == ST_OK ? step_check_history(stepping, err) : status;
    status = status == ST_OK ? check_consumers(stepping, err) : status;
    status = status == ST_OK ? read_found(stepping, &found, &heir_seq, err) : status;
    status = status == ST_OK ? check_content(stepping, &found, err) : status;
    status = status == ST_OK ? step_keep_config(stepping, err) : status;
    status = status == ST_OK ? step_prove(stepping, reply, err) : status;
    if (status != ST_OK || reply->outcome != OUTCOME_OK) {
        return status;
    }
    status = check_content(stepping, &found, err); /* last of all: as near to its end as can be */
    status = status == ST_OK ? check_end(stepping, heir_seq, err) : status;
    return status == ST_OK ? step_send(stepping, reply, err) : status;
}
