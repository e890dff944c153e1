/*
 * survey_answer.c - what an operator's login is told: who it is, what it may do, what it uses.
 *
 * Rules: permissions are judged by overlap: a list that allows one stream's update allows updates;
 *        which stream is the plan's affair. A deny counts when it covers all of them.
 * See:   nats-server events.go UserInfo; jetstream_api.go JSApiAccountInfoResponse
 */
#include <string.h>

#include "farshore/core/json.h"
#include "survey_decode.h"

static void begin(struct survey_answer *out)
{
    memset(out, 0, sizeof(*out));
    out->storage = -1;
    out->storage_limit = -1;
    out->consumers = -1;
    out->consumers_limit = -1;
}

static void read_error(struct json_reader *in, struct survey_answer *out)
{
    enum json_token token = json_next(in);
    if (token == JSON_STRING) {
        json_token_text(in, out->error, sizeof(out->error));
        return;
    }
    if (token != JSON_OBJECT) {
        json_skip_rest(in, token);
        return;
    }
    memcpy(out->error, "an error without words", sizeof("an error without words"));
    while (json_key(in)) {
        if (json_key_is(in, "err_code")) {
            json_read_i64(in, &out->code);
        } else if (json_key_is(in, "description")) {
            json_read_text(in, out->error, sizeof(out->error));
        } else {
            json_skip(in);
        }
    }
}

/* ---- permissions ---- */

/* One list of subjects against all that is needed; a bit for each that it touches. */
struct listed {
    bool is_there;
    unsigned touched;
};

static void read_subjects(struct json_reader *in, const char *const *needed, bool must_cover,
                          struct listed *out)
{
    char subject[SURVEY_TEXT_BYTES];
    if (!json_enter_array(in)) {
        return;
    }
    while (json_text_element(in)) {
        out->is_there = true;
        size_t length = json_token_text(in, subject, sizeof(subject));
        length = length < sizeof(subject) ? length : sizeof(subject) - 1;
        if (length == 0) {
            continue; /* no subject */
        }
        for (unsigned i = 0; needed[i] != NULL; i++) {
            size_t count = strlen(needed[i]);
            bool is_wider = memchr(subject, '*', length) != NULL || subject[length - 1] == '>' ||
                            strcmp(subject, needed[i]) == 0;
            if ((!must_cover || is_wider) &&
                ready_subjects_overlap(subject, length, needed[i], count)) {
                out->touched |= 1u << i;
            }
        }
    }
}

static void read_publish(struct json_reader *in, const char *const *needed,
                         struct survey_answer *out)
{
    struct listed allow = {false, 0};
    struct listed deny = {false, 0};
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "allow")) {
            read_subjects(in, needed, false, &allow);
        } else if (json_key_is(in, "deny")) {
            read_subjects(in, needed, true, &deny);
        } else {
            json_skip(in);
        }
    }
    for (unsigned i = 0; needed[i] != NULL && out->forbidden[0] == '\0'; i++) {
        bool is_allowed = !allow.is_there || (allow.touched & (1u << i)) != 0;
        if (!is_allowed || (deny.touched & (1u << i)) != 0) {
            size_t length = strlen(needed[i]);
            if (length < sizeof(out->forbidden)) {
                memcpy(out->forbidden, needed[i], length + 1);
            }
        }
    }
}

static void read_user(struct json_reader *in, const char *const *needed, struct survey_answer *out)
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "user")) {
            json_read_text(in, out->user, sizeof(out->user));
        } else if (!json_key_is(in, "permissions")) {
            json_skip(in);
        } else if (json_enter_object(in)) {
            while (json_key(in)) {
                if (json_key_is(in, "publish")) {
                    read_publish(in, needed, out);
                } else {
                    json_skip(in);
                }
            }
        }
    }
}

void survey_decode_user(const char *text, size_t length, const char *const *needed,
                        struct survey_answer *out)
{
    struct json_reader in;
    bool has_data = false;
    begin(out);
    json_begin(&in, text, length);
    if (json_next(&in) != JSON_OBJECT) {
        return;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "data")) {
            has_data = true;
            read_user(&in, needed, out);
        } else if (json_key_is(&in, "error")) {
            read_error(&in, out);
        } else {
            json_skip(&in);
        }
    }
    out->is_answer = !in.has_failed && out->error[0] == '\0' && has_data;
}

/* ---- the JetStream API ---- */

static void read_limits(struct json_reader *in, struct survey_answer *out)
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "max_storage")) {
            json_read_i64(in, &out->storage_limit);
        } else if (json_key_is(in, "max_consumers")) {
            json_read_i64(in, &out->consumers_limit);
        } else {
            json_skip(in);
        }
    }
}

/* One member of an account's or a tier's usage. */
static void read_usage(struct json_reader *in, struct survey_answer *out)
{
    if (json_key_is(in, "storage")) {
        json_read_i64(in, &out->storage);
    } else if (json_key_is(in, "consumers")) {
        json_read_i64(in, &out->consumers);
    } else if (json_key_is(in, "limits")) {
        read_limits(in, out);
    } else {
        json_skip(in);
    }
}

static int64_t replicas_of_tier(const struct json_reader *in)
{
    static const char *const tiers[] = {"R2", "R3", "R4", "R5"};
    for (int64_t i = 0; i < 4; i++) {
        if (json_key_is(in, tiers[i])) {
            return i + 2;
        }
    }
    return 1;
}

static double share_of(const struct survey_answer *usage)
{
    return usage->storage_limit > 0 ? (double)usage->storage / (double)usage->storage_limit : -1.0;
}

/* A tier's usage counts every replica, but its limit counts one (jetstream.go wouldExceedLimits). */
static void read_tiers(struct json_reader *in, struct survey_answer *fullest)
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        struct survey_answer tier;
        int64_t replicas = replicas_of_tier(in);
        begin(&tier);
        if (!json_enter_object(in)) {
            continue;
        }
        while (json_key(in)) {
            read_usage(in, &tier);
        }
        if (tier.storage_limit > 0 && tier.storage_limit < INT64_MAX / replicas) {
            tier.storage_limit *= replicas;
        }
        if (share_of(&tier) > share_of(fullest)) {
            *fullest = tier;
        }
    }
}

void survey_decode_api(const char *text, size_t length, struct survey_answer *out)
{
    struct json_reader in;
    struct survey_answer fullest;
    begin(&fullest);
    begin(out);
    json_begin(&in, text, length);
    if (json_next(&in) != JSON_OBJECT) {
        return;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "error")) {
            read_error(&in, out);
        } else if (json_key_is(&in, "tiers")) {
            read_tiers(&in, &fullest);
        } else {
            read_usage(&in, out);
        }
    }
    if (fullest.storage_limit > 0) {
        out->storage = fullest.storage;
        out->storage_limit = fullest.storage_limit;
    }
    out->is_answer = !in.has_failed && out->error[0] == '\0';
}
