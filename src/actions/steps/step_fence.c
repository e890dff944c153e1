/*
 * step_subjects.c - fence and unfence: who has which subjects, as the meta group says.
 *
 * Why:   a stream whose servers are dead answers nothing, STREAM.INFO least of all; the meta leader
 *        knows its configuration all the same, and STREAM.NAMES by subject tells it in one read.
 * Rules: where the stream lives, its own leader's word counts, too: servers older than 2.9.12 may come
 *        back without a fence that the meta group has.
 * See:   core/plan_step.h
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "step_ops.h"

/* Is the stream among the names that answer? */
static bool has_name(const struct api_reply *reply, const char *stream)
{
    struct json_reader in;
    bool is_there = false;
    json_begin(&in, reply->body.text, reply->body.length);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        if (!json_key_is(&in, "streams") || !json_enter_array(&in)) {
            (void)(json_key_is(&in, "streams") || json_skip(&in));
            continue;
        }
        while (json_text_element(&in)) {
            is_there = is_there || json_key_is(&in, stream);
        }
    }
    return is_there;
}

/* Does the step's stream have the subject that was just read? */
static enum step_truth look_at(struct stepping *stepping, const struct json_reader *subject)
{
    char text[STEP_SUBJECT_BYTES];
    struct api_reply reply = {0};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    strbuf_printf(&body, "{\"subject\":\"%.*s\"}", (int)subject->token_length, subject->token);
    (void)json_token_text(subject, text, sizeof(text));
    enum step_truth truth = body.has_failed
                                ? TRUTH_UNTOLD
                                : step_ask(stepping, "$JS.API.STREAM.NAMES", body.text, &reply);
    strbuf_destroy(&body);
    if (truth == TRUTH_YES) {
        truth = has_name(&reply, stepping->step->expect) ? TRUTH_YES : TRUTH_NO;
        (void)snprintf(stepping->text, sizeof(stepping->text), "%.200s %s %.250s",
                       stepping->step->expect, truth == TRUTH_YES ? "has" : "has not", text);
    }
    api_reply_end(&reply);
    return truth;
}

/* Are all subjects of a configuration the stream's, or none? */
static enum step_truth look_at_all(struct stepping *stepping, const char *config, bool is_wanted)
{
    struct json_reader in;
    const char *subjects = NULL;
    size_t length = 0, count = 0;
    if (config == NULL || !edit_find(config, strlen(config), "subjects", &subjects, &length)) {
        return is_wanted ? TRUTH_UNTOLD : TRUTH_YES;
    }
    json_begin(&in, subjects, length);
    (void)json_next(&in);
    while (json_text_element(&in)) {
        enum step_truth truth = look_at(stepping, &in);
        if (truth == TRUTH_UNTOLD || (truth == TRUTH_YES) != is_wanted) {
            return truth == TRUTH_UNTOLD ? truth : TRUTH_NO;
        }
        count++;
    }
    return count > 0 || !is_wanted ? TRUTH_YES : TRUTH_UNTOLD;
}

/* What the stream's own leader says of its subjects. */
static enum step_truth ask_leader(struct stepping *stepping)
{
    struct api_reply reply = {0};
    enum step_truth truth = TRUTH_UNTOLD;
    if (step_ask_stream(stepping, stepping->step->stream, &reply) == TRUTH_YES) {
        truth = step_judge_info(stepping, reply.body.text, reply.body.length);
    }
    api_reply_end(&reply);
    return truth;
}

enum step_truth step_look_assigned(struct stepping *stepping)
{
    enum step_truth truth = look_at_all(stepping, stepping->body, true);
    return truth == TRUTH_YES ? look_at_all(stepping, stepping->step->undo_body, false) : truth;
}

enum step_truth step_look_subjects(struct stepping *stepping)
{
    char text[ERR_TEXT_BYTES];
    enum step_truth truth = step_look_assigned(stepping);
    /* A dead one would be waited for: it is asked once, and never while its request is on its way. */
    bool is_asked = truth == TRUTH_YES && (stepping->has_leader || !stepping->was_looked_at);
    stepping->was_looked_at = true;
    if (!is_asked) {
        return truth;
    }
    text_copy(text, sizeof(text), stepping->text);
    truth = ask_leader(stepping);
    stepping->has_leader = truth != TRUTH_UNTOLD;
    if (truth != TRUTH_NO) {
        text_copy(stepping->text, sizeof(stepping->text), text);
    }
    return truth == TRUTH_NO ? TRUTH_NO : TRUTH_YES;
}
