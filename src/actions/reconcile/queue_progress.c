/*
 * queue_progress.c - see queue_progress.h.
 *
 * See:   tests/integration/domains/failback.py
 */
#include "queue_progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/edit.h"

static uint64_t read_number(struct json_span config, const char *key)
{
    char text[NUMBER_TEXT_BYTES];
    uint64_t number = 0;
    return json_get_text(json_member(json_get(config, "metadata"), key), "", text, sizeof(text)) &&
                   number_parse_u64(text, strlen(text), &number) && number <= INT64_MAX
               ? number
               : 0;
}

struct queue_progress queue_progress_read(struct json_span note, struct json_span config)
{
    char text[4 * NUMBER_TEXT_BYTES] = "";
    struct queue_progress own = {read_number(config, PLAN_COPIED_SEQ),
                                 (int64_t)read_number(config, PLAN_COPIED_NS)};
    struct queue_progress noted = {0};
    (void)json_get_text(note, "", text, sizeof(text));
    bool is_later = json_get_u64(json_span_text(text), "seq", &noted.seq) &&
                    json_get_i64(json_span_text(text), "at", &noted.at_ns) &&
                    noted.seq <= INT64_MAX &&
                    (noted.at_ns > own.at_ns || (noted.at_ns == own.at_ns && noted.seq > own.seq));
    return is_later ? noted : own;
}

void queue_progress_put(const struct queue_progress *progress, struct strbuf *out)
{
    strbuf_printf(out, "\"{\\\"seq\\\":%" PRIu64 ",\\\"at\\\":%" PRId64 "}\"", progress->seq,
                  progress->at_ns);
}

enum fs_status queue_progress_store(const struct queue_progress *progress, struct json_span config,
                                    struct strbuf *out, struct err *err)
{
    char seq[NUMBER_TEXT_BYTES + 2], at[NUMBER_TEXT_BYTES + 2];
    (void)snprintf(seq, sizeof(seq), "\"%" PRIu64 "\"", progress->seq);
    (void)snprintf(at, sizeof(at), "\"%" PRId64 "\"", progress->at_ns);
    const struct edit edits[] = {
        {"_nats.ver", NULL}, {"_nats.level", NULL}, {PLAN_COPIED_SEQ, seq}, {PLAN_COPIED_NS, at}};
    return edit_metadata(config.text, config.length, edits, ARRAY_COUNT(edits), out, err);
}

static bool covers(struct json_span filter, const char *subject)
{
    char text[PERMISSION_SUBJECT_BYTES];
    return json_get_text(filter, "", text, sizeof(text)) && permission_covers(text, subject);
}

static bool receives(struct json_span config, const char *subject)
{
    for (struct json_list list = json_list(config, "filter_subjects"); json_list_string(&list);) {
        if (covers(list.item, subject)) {
            return true;
        }
    }
    return json_has(config, "filter_subject") ? covers(json_get(config, "filter_subject"), subject)
                                              : !json_has(config, "filter_subjects");
}

static bool has_passed(struct json_span consumer, uint64_t seq)
{
    bool is_so = json_u64(consumer, "ack_floor.stream_seq") >= seq;
    uint64_t first = 0, last = 0;
    for (struct json_list list = json_list(consumer, "acked");
         !is_so && last < seq && json_list_next(&list) &&
         tail_read_range(list.item, &first, &last);) {
        is_so = first <= seq && seq <= last;
    }
    return is_so;
}

/* A consumer also passes a message that has exceeded max_deliver. */
static bool is_past(struct json_span consumer, uint64_t seq)
{
    return has_passed(consumer, seq) && json_u64(consumer, "config.max_deliver") == 0;
}

/* False if the consumer may have begun after the message, and so has passed it unseen. */
static bool began_before(struct json_span consumer, const struct stream_message *message)
{
    struct json_span policy = json_get(consumer, "config.deliver_policy");
    int64_t start_ns = 0;
    if (policy.length == 0 || json_is_text(policy, "", "all") ||
        json_is_text(policy, "", "by_start_sequence")) {
        return json_u64(consumer, "config.opt_start_seq") <= message->seq;
    }
    return (json_get_time(consumer, "config.opt_start_time", &start_ns) ||
            json_get_time(consumer, "created", &start_ns)) &&
           start_ns <= message->at_ns;
}

static bool has_name(struct json_span consumer, struct json_span name)
{
    struct json_span own = json_get(consumer, "name");
    return name.length > 0 && own.length == name.length &&
           memcmp(own.text, name.text, name.length) == 0;
}

bool queue_is_finished(struct json_span consumers, bool is_exclusive,
                       const struct stream_message *message)
{
    bool is_acked = false, is_needed = false, is_passed = false; /* the last two: by this name */
    struct json_span name = {0};
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        struct json_span config = json_get(rows.item, "config");
        if (!has_name(rows.item, name)) {
            if (is_needed && !is_passed && !is_exclusive) {
                return false;
            }
            name = json_get(rows.item, "name");
            is_needed = is_passed = false;
        }
        if (!consumer_is_of_mirror(config) && receives(config, message->subject)) {
            bool is_so = is_past(rows.item, message->seq);
            is_needed = true;
            is_passed = is_passed || is_so;
            is_acked = is_acked || (is_so && began_before(rows.item, message));
        }
    }
    return is_acked && (is_exclusive || is_passed || !is_needed);
}

bool queue_is_awaited(struct json_span readers, struct json_span durables,
                      const struct stream_message *message)
{
    for (struct json_list names = json_list(durables, ""); json_list_object(&names);) {
        bool is_needed = false, is_passed = false;
        for (struct json_list rows = json_list(readers, ""); json_list_object(&rows);) {
            if (has_name(rows.item, json_get(names.item, "name"))) {
                is_needed =
                    is_needed || (receives(json_get(rows.item, "config"), message->subject) &&
                                  began_before(rows.item, message));
                is_passed = is_passed || has_passed(rows.item, message->seq);
            }
        }
        if (is_needed && !is_passed) {
            return true;
        }
    }
    return false;
}

bool queue_has_given_up(struct json_span consumers, uint64_t seq)
{
    uint64_t first = 0, last = 0;
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        for (struct json_list list = json_list(rows.item, "given_up");
             json_list_next(&list) && tail_read_range(list.item, &first, &last);) {
            if (first <= seq && seq <= last) {
                return true;
            }
        }
    }
    return false;
}

void queue_group_consumers(struct json_span consumers, struct strbuf *out)
{
    struct json_out json = json_out(out);
    json_open(&json, NULL, '[');
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        struct json_span name = json_get(rows.item, "name");
        struct json_list others = json_list(consumers, "");
        while (json_list_object(&others) && others.item.text != rows.item.text &&
               !has_name(others.item, name)) {
        }
        for (bool is_left = others.item.text == rows.item.text; is_left;
             is_left = json_list_object(&others)) {
            if (others.item.text == rows.item.text || has_name(others.item, name)) {
                json_raw_span(&json, NULL, others.item);
            }
        }
    }
    json_close(&json, ']');
}
