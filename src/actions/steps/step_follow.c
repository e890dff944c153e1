/*
 * step_follow.c - one of farshore's own streams on its way to the region that stands by.
 *
 * Facts: servers copy it to its new ones first; then they lead it, and the old ones leave. All the while
 *        direct gets are answered; writes are not for up to a second (seen on 2.9.10 and 2.15.3), and a
 *        lock outlives 15 s.
 * See:   core/plan_step.h; src/core/plan/plan_follow.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "step_ops.h"

#define NAME_BYTES 256

/* A member of a member; "" when there is none. */
static void read_text(const char *json, size_t length, const char *member, const char *name,
                      char out[NAME_BYTES])
{
    const char *value = NULL;
    size_t bytes = 0;
    if (!edit_find(json, length, member, &value, &bytes) ||
        !edit_find(value, bytes, name, &value, &bytes) ||
        !json_value_text(value, bytes, out, NAME_BYTES)) {
        out[0] = '\0';
    }
}

static bool has_tags(const char *config, size_t length)
{
    const char *value = NULL;
    size_t bytes = 0;
    struct json_reader in;
    if (!edit_find(config, length, "placement", &value, &bytes) ||
        !edit_find(value, bytes, "tags", &value, &bytes)) {
        return false;
    }
    json_begin(&in, value, bytes);
    return json_next(&in) == JSON_ARRAY && json_text_element(&in);
}

/* Followers that have all; -1: one has not. */
static int count_current(const char *info, size_t length)
{
    const char *value = NULL, *row = NULL, *current = NULL;
    size_t bytes = 0, row_bytes = 0, current_bytes = 0;
    struct json_reader in;
    int count = 0;
    if (!edit_find(info, length, "cluster", &value, &bytes) ||
        !edit_find(value, bytes, "replicas", &value, &bytes)) {
        return 0; /* it has its leader alone */
    }
    json_begin(&in, value, bytes);
    (void)json_next(&in);
    while (json_object_element(&in, &row, &row_bytes)) {
        if (!edit_find(row, row_bytes, "current", &current, &current_bytes) ||
            current_bytes != 4) { /* true */
            return -1;
        }
        count++;
    }
    return count;
}

static enum step_truth judge(struct stepping *stepping, const char *info, size_t length)
{
    const struct plan_step *step = stepping->step;
    char region[NAME_BYTES], leader[NAME_BYTES];
    const char *config = NULL;
    const char *away = step_planned(step, "away");
    size_t config_length = 0;
    struct json_reader in;
    read_text(info, length, "cluster", "name", region);
    read_text(info, length, "cluster", "leader", leader);
    if (!edit_find(info, length, "config", &config, &config_length) || region[0] == '\0') {
        text_copy(stepping->text, sizeof(stepping->text), "its place was not told");
        return TRUTH_UNTOLD;
    }
    uint64_t replicas = json_member_u64(config, config_length, "num_replicas");
    json_begin(&in, away != NULL ? away : "", away != NULL ? strlen(away) : 0);
    bool is_away = json_next(&in) == JSON_STRING && json_key_is(&in, region);
    bool is_there = text_equal(region, step->expect);
    int current = count_current(info, length);
    if (!is_there && (!is_away || has_tags(config, config_length))) {
        (void)snprintf(stepping->text, sizeof(stepping->text), "it stays in %.100s%s", region,
                       is_away ? ", where its tags put it" : "");
        return TRUTH_YES;
    }
    bool is_whole = is_there && leader[0] != '\0' && current >= 0 &&
                    (uint64_t)current + 1 == (replicas > 0 ? replicas : 1);
    (void)snprintf(stepping->text, sizeof(stepping->text), "it is in %.100s%s%.100s", region,
                   leader[0] != '\0' ? ", leader " : ", without a leader", leader);
    return is_whole ? TRUTH_YES : TRUTH_NO;
}

enum step_truth step_look_followed(struct stepping *stepping)
{
    struct api_reply reply = {0};
    enum step_truth truth = step_ask_stream(stepping, stepping->step->stream, &reply);
    if (truth == TRUTH_YES) {
        truth = judge(stepping, reply.body.text, reply.body.length);
    } else if (truth == TRUTH_NO && reply.code == API_NO_STREAM) {
        truth = TRUTH_YES;
        text_copy(stepping->text, sizeof(stepping->text), "there is none");
    }
    api_reply_end(&reply);
    return truth;
}
