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
#include "farshore/core/edit.h"
#include "farshore/core/permission.h"
#include "farshore/core/plan_step.h"
#include "farshore/core/stream_limits.h"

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

bool queue_is_finished(struct json_span consumers, const struct stream_message *message)
{
    bool is_received = false;
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        struct json_span config = json_get(rows.item, "config");
        if (consumer_is_of_mirror(config) || !receives(config, message->subject)) {
            continue;
        }
        /* The floor also passes a message that has exceeded max_deliver. */
        if (json_u64(rows.item, "ack_floor.stream_seq") < message->seq ||
            json_u64(config, "max_deliver") > 0) {
            return false;
        }
        is_received = true;
    }
    return is_received;
}
