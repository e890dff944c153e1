/*
 * step_promote.c - a mirror that becomes a stream, and who takes the writes in the end.
 *
 * Rules: what is sent is the config that the stream has right now, with the plan's few members. One
 *        that is hours old would bring back limits that somebody raised to save messages. The same
 *        holds for an origin that is fenced or gets its subjects back, where it lives.
 * See:   core/plan_step.h
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "farshore/core/stream_ref.h"
#include "step_ops.h"

#define CONFIG "config" /* the value that a mirror leaves behind when it is deleted */

/* Servers write ">" as an escape, others do not: what is meant is compared. */
static bool has_text(const char *array, size_t length, const char *wanted)
{
    struct json_reader in;
    json_begin(&in, array, length);
    (void)json_next(&in);
    while (json_text_element(&in)) {
        if (json_key_is(&in, wanted)) {
            return true;
        }
    }
    return false;
}

/* Each of these subjects among those? Both are JSON arrays. */
static bool has_all(const char *array, size_t length, const char *wanted, size_t wanted_length)
{
    struct json_reader in;
    json_begin(&in, wanted, wanted_length);
    (void)json_next(&in);
    while (json_text_element(&in)) {
        char text[STEP_SUBJECT_BYTES];
        if (json_token_text(&in, text, sizeof(text)) >= sizeof(text) ||
            !has_text(array, length, text)) {
            return false;
        }
    }
    return !in.has_failed;
}

static bool has_leader(const char *info, size_t length)
{
    const char *cluster = NULL, *leader = NULL;
    size_t cluster_length = 0, leader_length = 0;
    return !edit_find(info, length, "cluster", &cluster, &cluster_length) ||
           (edit_find(cluster, cluster_length, "leader", &leader, &leader_length) &&
            leader_length > 2);
}

/* The subjects that the step's request gives it. */
static bool find_wanted(const struct stepping *stepping, const char **out, size_t *length)
{
    const char *config = stepping->body;
    size_t config_length = strlen(config);
    return (stepping->step->kind != DO_RESTORE ||
            edit_find(config, config_length, "config", &config, &config_length)) &&
           edit_find(config, config_length, "subjects", out, length);
}

bool step_is_restored_apart(const struct stepping *stepping)
{
    const char *subjects = NULL;
    size_t length = 0, count = 0;
    struct json_reader in;
    if (stepping->body == NULL || !find_wanted(stepping, &subjects, &length)) {
        return false;
    }
    json_begin(&in, subjects, length);
    (void)json_next(&in);
    while (json_text_element(&in)) {
        char text[STEP_SUBJECT_BYTES];
        if (json_token_text(&in, text, sizeof(text)) >= sizeof(text) ||
            strncmp(text, PLAN_RESTORED, sizeof(PLAN_RESTORED) - 1) != 0) {
            return false;
        }
        count++;
    }
    return count > 0 && !in.has_failed;
}

static bool are_wanted(const struct stepping *stepping, const char *config, size_t length)
{
    const char *has = NULL, *wants = NULL;
    size_t has_length = 0, wants_length = 0;
    return find_wanted(stepping, &wants, &wants_length) &&
           edit_find(config, length, "subjects", &has, &has_length) &&
           has_all(has, has_length, wants, wants_length) &&
           has_all(wants, wants_length, has, has_length);
}

bool step_has_subjects(const struct stepping *stepping, const char *info, size_t length)
{
    const char *config = NULL, *mirror = NULL;
    size_t config_length = 0, mirror_length = 0;
    return edit_find(info, length, "config", &config, &config_length) &&
           !edit_find(config, config_length, "mirror", &mirror, &mirror_length) &&
           are_wanted(stepping, config, config_length);
}

/* All that its snapshot had, but for what was too old? It may have taken writes since. */
static bool has_content(const struct stepping *stepping, const char *info, size_t length)
{
    struct stream_state had, has;
    const char *state = step_value(stepping, "state");
    const char *now = NULL;
    size_t now_length = 0;
    return stepping->step->kind != DO_RESTORE ||
           (state != NULL && step_read_state(state, strlen(state), &had) &&
            edit_find(info, length, "state", &now, &now_length) &&
            step_read_state(now, now_length, &has) && has.last_seq >= had.last_seq &&
            (has.messages >= had.messages || has.first_seq > had.first_seq));
}

enum step_truth step_judge_info(struct stepping *stepping, const char *info, size_t length)
{
    const char *config = NULL, *wants = NULL, *mirror = NULL;
    size_t config_length = 0, wants_length = 0, mirror_length = 0;
    const char *text = "it has its subjects and a leader";
    enum step_truth truth = TRUTH_NO;
    if (!edit_find(info, length, "config", &config, &config_length) ||
        !find_wanted(stepping, &wants, &wants_length)) {
        text = "its configuration was not told";
        truth = TRUTH_UNTOLD;
    } else if (edit_find(config, config_length, "mirror", &mirror, &mirror_length)) {
        text = "it is still a mirror";
    } else if (!are_wanted(stepping, config, config_length)) {
        text = "it has other subjects";
    } else if (!has_leader(info, length)) {
        text = "it has no leader yet";
    } else if (!has_content(stepping, info, length)) {
        text = "it has not what its snapshot has";
    } else {
        truth = TRUTH_YES;
    }
    text_copy(stepping->text, sizeof(stepping->text), text);
    return truth;
}

enum step_truth step_look_promoted(struct stepping *stepping)
{
    struct api_reply reply = {0};
    enum step_truth truth = step_ask_stream(stepping, stepping->step->stream, &reply);
    if (truth == TRUTH_YES) {
        truth = step_judge_info(stepping, reply.body.text, reply.body.length);
    }
    api_reply_end(&reply);
    return truth;
}

/* Its config as its leader tells it now, within reply. */
static enum fs_status ask_config(struct stepping *stepping, struct api_reply *reply,
                                 const char **config, size_t *length, struct err *err)
{
    enum step_truth truth = step_ask_stream(stepping, stepping->step->stream, reply);
    if (truth != TRUTH_YES) {
        return err_set(err, truth == TRUTH_UNTOLD ? ST_TIMEOUT : ST_REFUSED,
                       "the config of %.100s was not told: %.300s", stepping->step->stream,
                       stepping->text);
    }
    return edit_find(reply->body.text, reply->body.length, "config", config, length)
               ? ST_OK
               : err_set(err, ST_CORRUPT, "%.100s tells no config", stepping->step->stream);
}

/* The step's request with the config of now, but for what the plan changes. */
static enum fs_status send_fresh(struct stepping *stepping, const char *config, size_t length,
                                 struct api_reply *reply, struct err *err)
{
    const char *planned = stepping->body;
    enum plan_kind kind = stepping->step->kind;
    bool is_origin = kind == DO_FENCE || kind == DO_UNFENCE;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    enum fs_status status =
        (is_origin           ? plan_renew_subjects
         : kind == DO_FOLLOW ? plan_renew_place
                             : plan_renew)(config, length, planned, strlen(planned), &body, err);
    if (status == ST_OK) {
        stepping->body = body.text;
        status = step_send(stepping, reply, err);
        stepping->body = planned;
    }
    strbuf_destroy(&body);
    return status;
}

enum fs_status step_promote(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    const char *config = NULL;
    size_t length = 0;
    struct api_reply told = {0};
    enum fs_status status = ask_config(stepping, &told, &config, &length, err);
    if (status == ST_OK) {
        status = send_fresh(stepping, config, length, reply, err);
    }
    api_reply_end(&told);
    return status;
}

enum fs_status step_move(struct stepping *stepping, struct api_reply *reply, struct err *err)
{
    const char *config = NULL;
    size_t length = 0;
    struct api_reply told = {0};
    enum fs_status status = ST_TIMEOUT;
    if (stepping->step->kind == DO_UNFENCE || *stepping->asks_origins) {
        status = ask_config(stepping, &told, &config, &length, NULL);
        *stepping->asks_origins = *stepping->asks_origins && status != ST_TIMEOUT;
    }
    status = status == ST_OK ? send_fresh(stepping, config, length, reply, err)
                             : step_send(stepping, reply, err); /* a dead one's are the plan's */
    api_reply_end(&told);
    return status;
}

enum fs_status step_keep_config(struct stepping *stepping, struct err *err)
{
    const char *known = step_value(stepping, CONFIG);
    const char *config = NULL;
    size_t length = 0;
    struct api_reply told = {0};
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    enum fs_status status = ask_config(stepping, &told, &config, &length, err);
    if (status == ST_OK) {
        strbuf_put_bytes(&text, config, length);
        status = text.has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : ST_OK;
    }
    if (status == ST_OK && (known == NULL || strcmp(known, text.text) != 0)) {
        status = step_keep(stepping, CONFIG, text.text, err);
    }
    api_reply_end(&told);
    strbuf_destroy(&text);
    return status;
}

enum fs_status step_fill_restore(struct stepping *stepping, struct strbuf *out, struct err *err)
{
    const char *fresh = step_value(stepping, CONFIG);
    const char *planned = NULL;
    size_t length = 0;
    struct strbuf body, config;
    if (fresh == NULL) { /* before the mirror was deleted */
        return step_fill(stepping, out, err);
    }
    strbuf_init(&body, alloc_heap());
    strbuf_init(&config, alloc_heap());
    enum fs_status status = step_fill(stepping, &body, err);
    if (status == ST_OK && !edit_find(body.text, body.length, "config", &planned, &length)) {
        status = err_set(err, ST_INVALID, "the restore has no config");
    }
    if (status == ST_OK) {
        status = plan_renew(fresh, strlen(fresh), planned, length, &config, err);
    }
    if (status == ST_OK) {
        const struct edit edit = {"config", config.text};
        status = edit_object(body.text, body.length, &edit, 1, out, err);
    }
    strbuf_destroy(&config);
    strbuf_destroy(&body);
    return status;
}

/* Where no write can be tried (that is waived by then, G16) its leader's word must do. */
static enum step_truth look_unprobed(struct stepping *stepping)
{
    struct api_reply reply = {0};
    const char *config = NULL, *value = NULL;
    size_t length = 0, value_length = 0;
    enum step_truth truth = step_ask_stream(stepping, stepping->step->expect, &reply);
    if (truth == TRUTH_YES) {
        bool is_well = edit_find(reply.body.text, reply.body.length, "config", &config, &length) &&
                       !edit_find(config, length, "mirror", &value, &value_length) &&
                       has_leader(reply.body.text, reply.body.length);
        truth = is_well ? TRUTH_YES : TRUTH_NO;
        text_copy(stepping->text, sizeof(stepping->text),
                  is_well ? "it has its subjects and a leader; no write can be tried on them"
                          : "it is a mirror, or has no leader");
    }
    api_reply_end(&reply);
    return truth;
}

/* Who answers a write that is stored nowhere? */
enum step_truth step_look_owner(struct stepping *stepping)
{
    const struct plan_step *step = stepping->step;
    struct err err = {0};
    struct api_reply reply = {0};
    const char *name = NULL;
    char owner[STREAM_NAME_BYTES];
    size_t length = 0;
    enum step_truth truth = TRUTH_NO;
    if (step->subject == NULL) {
        return look_unprobed(stepping);
    }
    if (api_probe(stepping->api, step->region, step->subject, &reply, &err) != ST_OK) {
        text_copy(stepping->text, sizeof(stepping->text), err.text);
        truth = TRUTH_UNTOLD;
    } else if (reply.outcome != OUTCOME_OK) {
        text_copy(stepping->text, sizeof(stepping->text), reply.text);
        truth = reply.outcome == OUTCOME_UNKNOWN || reply.is_unsent ? TRUTH_UNTOLD : TRUTH_NO;
    } else if (edit_find(reply.body.text, reply.body.length, "stream", &name, &length) &&
               json_value_text(name, length, owner, sizeof(owner))) {
        truth = strcmp(owner, step->expect) == 0 ? TRUTH_YES : TRUTH_NO;
        (void)snprintf(stepping->text, sizeof(stepping->text), "%s accepts the writes", owner);
    }
    api_reply_end(&reply);
    return truth;
}
