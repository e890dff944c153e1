/*
 * queue_mirror.c - the harm that a mirror can do to a work queue or an interest stream.
 *
 * Facts: measured on 2.10.27, 2.12.15 and 2.15.3 with one and three replicas. 2.11 is judged as 2.12,
 *        and so is 2.14, whose durable mirror consumers were not measured.
 *        An unclustered 2.14.10 or 2.15.3 loads a stream's consumers by name when it restarts, and
 *        applies the acknowledgements of JS_MIRROR_* at once, before it has loaded the later ones. The
 *        names are not judged, because an application can add or replace a consumer at any time.
 * See:   include/farshore/core/formats/queue_mirror.h; tests/bench/queue_mirrors.py
 */
#include "farshore/core/formats/queue_mirror.h"

#include <string.h>

#include "core/util/versions.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

static bool is_of_workers(struct json_span config)
{
    return json_is_text(config, "ack_policy", "explicit") && !consumer_is_of_mirror(config);
}

/* Does the consumer with this config receive every job on that subject, and outlive its client? */
static bool is_worker_for(struct json_span config, const char *subject)
{
    struct json_list filters = json_list(config, "filter_subjects");
    bool is_filtered = json_has(config, "filter_subject");
    bool is_listed = json_is_text(config, "filter_subject", subject) ||
                     json_is_text(config, "filter_subject", ">");
    while (json_list_string(&filters)) {
        is_filtered = true;
        is_listed = is_listed || json_is_text(filters.item, "", subject);
    }
    return (is_listed || !is_filtered) && json_has(config, "durable_name") &&
           json_u64(config, "inactive_threshold") == 0 && is_of_workers(config);
}

bool queue_has_workers(struct json_span config, struct json_span consumers)
{
    char subject[2 * STREAM_NAME_BYTES];
    const struct stream_config queue = stream_config_of(config);
    bool is_covered = false;
    for (struct json_list subjects = json_list(queue.subjects, ""); json_list_string(&subjects);) {
        /* Consumers filter by the transformed subject. */
        if (queue.subject_transform.length > 0 ||
            !json_get_text(subjects.item, "", subject, sizeof(subject))) {
            text_copy(subject, sizeof(subject), ">");
        }
        is_covered = false;
        for (struct json_list list = json_list(consumers, ""); json_list_object(&list);) {
            is_covered = is_covered || is_worker_for(json_get(list.item, "config"), subject);
        }
        if (!is_covered) {
            break;
        }
    }
    return is_covered;
}

/* As 210 for 2.10.x; 0 if it is unknown. */
static int release_of(const char *text)
{
    struct version version;
    return version_parse(text, &version) && version.major < 100 && version.minor < 100
               ? (int)(version.major * 100 + version.minor)
               : 0;
}

struct queue_hazard queue_mirror_hazard(struct json_span config, struct json_span consumers,
                                        const char *lowest, const char *highest,
                                        bool is_unclustered)
{
    const struct stream_config origin = stream_config_of(config);
    bool is_queue = origin.is_queue;
    int oldest = release_of(lowest), newest = release_of(highest);
    if (!origin.removes_acked) {
        return (struct queue_hazard){0};
    }
    if (is_queue && !queue_has_workers(config, consumers)) {
        return (struct queue_hazard){
            .why = "a work queue whose durable consumers do not cover all its "
                   "subjects, and a mirror removes the other jobs",
            .loses_messages = true,
            .fix = oldest >= 215 && !origin.rejects_when_full
                       ? "narrow the queue's subjects to its durable consumers' filters, or add a "
                         "durable consumer for each subject"
                       : NULL};
    }
    bool is_safe_with_replicas = oldest >= 215 || (oldest == 210 && newest == 210);
    if (!is_queue && origin.num_replicas > 1 && !is_safe_with_replicas) {
        return (struct queue_hazard){
            .why = "an interest stream with replicas, and except on nats-server "
                   "2.10 and from 2.15 on, a mirror can remove messages that a "
                   "consumer has not received",
            .loses_messages = true};
    }
    if (!is_queue && is_unclustered && !origin.is_in_memory && (newest >= 214 || newest == 0)) {
        return (struct queue_hazard){
            .why = "an interest stream on an unclustered server, and from nats-server 2.14 on, a "
                   "restart can remove the unread messages that a mirror has copied",
            .loses_messages = true,
            .fix = "run a cluster in each JetStream domain"};
    }
    if (is_queue && oldest < 215) {
        return (struct queue_hazard){
            .why = "a work queue, and before nats-server 2.15 no consumer can be "
                   "created on it while it has a mirror"};
    }
    if (oldest < 210) {
        return (struct queue_hazard){
            .why =
                "an interest stream, and a mirror is not known to be safe before nats-server 2.10"};
    }
    if (origin.rejects_when_full) {
        return (struct queue_hazard){
            .why = "a queue with a limit and `discard: new`, which fills up and "
                   "refuses publishers while its mirror is down"};
    }
    return (struct queue_hazard){0};
}

static bool filter_covers(struct json_span filter, const char *subject)
{
    char text[QUEUE_SUBJECT_BYTES];
    return json_get_text(filter, "", text, sizeof(text)) && permission_covers(text, subject);
}

bool queue_consumer_covers(struct json_span config, const char *subject)
{
    struct json_span filter = json_get(config, "filter_subject");
    bool is_filtered = json_type(filter, "") == JSON_STRING && !json_is_text(filter, "", "");
    bool is_listed = subject == NULL || (is_filtered && filter_covers(filter, subject));
    for (struct json_list list = json_list(config, "filter_subjects");
         !is_listed && json_list_string(&list);) {
        is_filtered = true;
        is_listed = filter_covers(list.item, subject);
    }
    return (is_listed || !is_filtered) && is_of_workers(config);
}

bool queue_find_uncovered(struct json_span config,
                          bool (*is_covered)(void *context, const char *subject), void *context,
                          char out[QUEUE_SUBJECT_BYTES])
{
    const struct stream_config queue = stream_config_of(config);
    bool stores_others = json_type(queue.subject_transform, "") == JSON_OBJECT;
    for (struct json_list list = json_list(queue.subjects, ""); json_list_string(&list);) {
        bool is_whole = json_get_text(list.item, "", out, QUEUE_SUBJECT_BYTES);
        if (!is_covered(context, is_whole && !stores_others ? out : NULL)) {
            return true;
        }
    }
    text_copy(out, QUEUE_SUBJECT_BYTES, ">");
    return json_type(queue.sources, "") == JSON_ARRAY && !is_covered(context, NULL);
}

bool queue_accepts_mirror(const struct stream_config *queue)
{
    return json_is_text(json_member(queue->metadata, QUEUE_MIRROR_KEY), "", "always");
}

static bool is_below(uint64_t limit, int64_t needed)
{
    return limit > 0 && wide_signed(limit) < needed;
}

bool queue_is_too_small(const struct stream_config *queue, uint64_t last_seq, int64_t used_ns,
                        int64_t job_bytes)
{
    constexpr int64_t DAY_NS = 86400 * NS_PER_S;
    constexpr int64_t JOBS_LEAST = 1000; /* a mirror acknowledges so many at a time */
    constexpr int64_t JOB_BYTES_LEAST = 1024;
    int64_t kept_ns = is_below(queue->max_age_ns, DAY_NS) ? (int64_t)queue->max_age_ns : DAY_NS;
    int64_t jobs = wide_minus(wide_signed(last_seq), wide_count(wide_signed(queue->first_seq) - 1));
    /* A burst is not a rate. */
    jobs = wide_later(wide_scale(jobs, kept_ns, wide_later(used_ns, NS_PER_MINUTE)), JOBS_LEAST);
    int64_t bytes = wide_scale(jobs, wide_later(job_bytes, JOB_BYTES_LEAST), 1);
    /* With one job for each subject, a new one replaces the last, with or without a mirror. */
    bool crowds_subject =
        queue->max_msgs_per_subject > 1 && is_below(queue->max_msgs_per_subject, jobs);
    return queue->is_queue && !queue_accepts_mirror(queue) &&
           (is_below(queue->max_msgs, jobs) || is_below(queue->max_bytes, bytes) || crowds_subject);
}

/* ---- what releases up to 0.8.0 have left on a mirrored queue ---- */

bool queue_is_own_consumer(const char *name)
{
    return text_equal(name, QUEUE_HOLD) ||
           strncmp(name, QUEUE_WINDOW_PREFIX, strlen(QUEUE_WINDOW_PREFIX)) == 0;
}

bool queue_read_window(struct json_span config, char queue[STREAM_NAME_BYTES],
                       char window[STREAM_NAME_BYTES])
{
    struct json_list sources = json_list(config, "sources");
    struct json_span link = json_list_object(&sources) ? sources.item : json_get(config, "mirror");
    return json_get_text(link, "name", queue, STREAM_NAME_BYTES) &&
           json_get_text(link, "consumer.name", window, STREAM_NAME_BYTES) &&
           queue_is_own_consumer(window);
}

enum fs_status queue_put_without_window(struct json_span config, struct strbuf *out,
                                        struct err *err)
{
    char queue[STREAM_NAME_BYTES] = "", window[STREAM_NAME_BYTES];
    bool has_window = queue_read_window(config, queue, window);
    const struct edit edit = {"mirror", JSON_BODY(JSON_TEXT("name", queue))};
    return edit_object(config.text, config.length, &edit, has_window ? 1 : 0, out, err);
}
