/*
 * queue_window.c - see queue_window.h.
 *
 * Facts: a copy that names its consumer only resets it, and may set neither a start nor a filter. It
 *        acknowledges when the window is full, or a second after the last job. So it follows one window
 *        in each round trip. A `sourcing` consumer counts for neither max_consumers nor a work queue's
 *        rule that consumers must not overlap.
 * See:   queue_hold.h; tests/unit/core/formats/test_queue_window.c; tests/bench/queue_window.py
 */
#include "farshore/core/formats/queue_window.h"

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/hex.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_hold.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define API_LEVEL_OF_2_15 5
#define DELIVERY_BYTES (sizeof(JS_MIRROR_DELIVERY) + QUEUE_WINDOW_NAME_BYTES)
#define WINDOW_NS (2 * NS_PER_S)
#define DAY_NS (86400 * NS_PER_S)
#define SHORTEST_SPAN_NS (60 * NS_PER_S) /* a burst is not a rate */
#define OUTGROWN_PER_S 4                 /* windows; a round trip of 70 ms allows 14 */

bool queue_suits_window(const struct stream_config *origin)
{
    /* Every consumer inherits that threshold, and a copy cannot create its window again. */
    bool expires_consumers = json_u64(origin->consumer_limits, "inactive_threshold") > 0;
    return origin->removes_acked && !origin->is_mirror && !expires_consumers;
}

bool queue_takes_window(const struct stream_config *origin)
{
    return queue_suits_window(origin) && stream_config_api_level(origin) >= API_LEVEL_OF_2_15;
}

/* A mirror's `mirror`, or a tail mirror's only source. */
static struct json_span link_of(struct json_span config)
{
    struct json_list sources = json_list(config, "sources");
    return json_list_object(&sources) ? sources.item : json_get(config, "mirror");
}

bool queue_window_origin(struct json_span config, char *out, size_t out_bytes)
{
    return json_get_text(link_of(config), "name", out, out_bytes);
}

const char *queue_window_name(const char *copy, char out[QUEUE_WINDOW_NAME_BYTES])
{
    uint64_t hash = hash_finish(hash_text(HASH_SEED, copy));
    text_copy(out, QUEUE_WINDOW_NAME_BYTES, QUEUE_WINDOW_PREFIX);
    for (size_t i = sizeof(QUEUE_WINDOW_PREFIX) - 1; i < QUEUE_WINDOW_NAME_BYTES - 1; i++) {
        out[i] = HEX_DIGITS[hash & 15];
        hash >>= 4;
    }
    out[QUEUE_WINDOW_NAME_BYTES - 1] = '\0';
    return out;
}

static const char *delivery_of(const char *window, char out[DELIVERY_BYTES])
{
    text_copy(out, DELIVERY_BYTES, JS_MIRROR_DELIVERY);
    text_copy(out + sizeof(JS_MIRROR_DELIVERY) - 1, QUEUE_WINDOW_NAME_BYTES, window);
    return out;
}

bool queue_has_window(struct json_span config)
{
    char copy[STREAM_NAME_BYTES], window[QUEUE_WINDOW_NAME_BYTES];
    return json_get_text(config, "name", copy, sizeof(copy)) &&
           json_is_text(link_of(config), "consumer.name", queue_window_name(copy, window));
}

enum fs_status queue_put_window(struct json_span config, struct strbuf *out, struct err *err)
{
    char copy[STREAM_NAME_BYTES], queue[STREAM_NAME_BYTES];
    char window[QUEUE_WINDOW_NAME_BYTES], delivery[DELIVERY_BYTES];
    if (!json_get_text(config, "name", copy, sizeof(copy)) ||
        !queue_window_origin(config, queue, sizeof(queue))) {
        return err_set(err, ST_INVALID, "the config does not describe a copy of a queue");
    }
    bool is_mirror = json_type(config, "mirror") == JSON_OBJECT;
    TEXT_BUF_IN(link, out->alloc);
    strbuf_put(&link, is_mirror ? "" : "[");
    queue_window_name(copy, window);
    JSON_PUT(&link, JSON_TEXT("name", queue),
             JSON_NESTED("consumer", JSON_TEXT("name", window),
                         JSON_TEXT("deliver_subject", delivery_of(window, delivery))));
    strbuf_put(&link, is_mirror ? "" : "]");
    const struct edit edit = {is_mirror ? "mirror" : "sources", link.text};
    TRY(strbuf_check(&link, err));
    return edit_object(config.text, config.length, &edit, 1, out, err);
}

void queue_put_window_request(const char *queue, const char *copy, int64_t jobs, struct strbuf *out)
{
    char window[QUEUE_WINDOW_NAME_BYTES], delivery[DELIVERY_BYTES];
    TEXT_BUF_IN(description, out->alloc);
    STRBUF_PUT(&description, "farshore: feeds ", copy);
    queue_window_name(copy, window);
    JSON_PUT(out, JSON_TEXT("stream_name", queue),
             JSON_NESTED("config", JSON_TEXT("durable_name", window),
                         JSON_TEXT("description", description.text),
                         JSON_TEXT("deliver_subject", delivery_of(window, delivery)),
                         JSON_TEXT("ack_policy", "flow_control"), JSON_BOOL("flow_control", true),
                         JSON_INT("idle_heartbeat", NS_PER_S), JSON_INT("max_ack_pending", jobs),
                         JSON_BOOL("sourcing", true)));
    out->has_failed = out->has_failed || description.has_failed;
}

struct queue_feeds queue_feeds_of(struct json_span consumers)
{
    struct queue_feeds feeds = {0};
    struct queue_feed feed;
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        if (!json_get_text(rows.item, "name", feed.name, sizeof(feed.name)) ||
            !queue_is_own_consumer(feed.name)) {
            continue;
        }
        if (text_equal(feed.name, QUEUE_HOLD)) {
            feeds.has_hold = true;
        } else if (feeds.count < QUEUE_WINDOWS_MOST) {
            feed.jobs = wide_signed(json_u64(rows.item, "config.max_ack_pending"));
            feeds.windows[feeds.count++] = feed;
        }
    }
    return feeds;
}

const struct queue_feed *queue_feed_of(const struct queue_feeds *feeds, const char *copy)
{
    char name[QUEUE_WINDOW_NAME_BYTES];
    queue_window_name(copy, name);
    for (size_t i = 0; i < feeds->count; i++) {
        if (text_equal(feeds->windows[i].name, name)) {
            return &feeds->windows[i];
        }
    }
    return NULL;
}

/* ---- sizes ---- */

struct queue_flow queue_flow_of_queue(const struct stream_config *config, uint64_t last_seq,
                                      int64_t created_ns, int64_t last_ns)
{
    int64_t before = wide_count(wide_signed(config->first_seq) - 1);
    bool is_known = created_ns > 0 && last_ns > 0;
    return (struct queue_flow){is_known ? wide_minus(wide_signed(last_seq), before) : 0,
                               is_known ? wide_minus(last_ns, created_ns) : 0};
}

struct queue_flow queue_flow_of_mirror(uint64_t first_seq, uint64_t last_seq, int64_t first_ns,
                                       int64_t last_ns)
{
    return queue_flow_of_queue(&(struct stream_config){.first_seq = first_seq}, last_seq, first_ns,
                               last_ns);
}

static int64_t count_jobs_in(struct queue_flow flow, int64_t time_ns)
{
    return wide_scale(flow.jobs, time_ns, wide_later(flow.span_ns, SHORTEST_SPAN_NS));
}

int64_t queue_window_for(const struct stream_config *config, struct queue_flow flow)
{
    int64_t allowed = wide_signed(json_u64(config->consumer_limits, "max_ack_pending"));
    int64_t jobs =
        wide_clamp(count_jobs_in(flow, WINDOW_NS), QUEUE_WINDOW_LEAST, QUEUE_WINDOW_MOST);
    return allowed > 0 ? wide_least(jobs, allowed) : jobs;
}

bool queue_window_is_outgrown(const struct stream_config *config, int64_t window,
                              struct queue_flow flow)
{
    return count_jobs_in(flow, NS_PER_S) / OUTGROWN_PER_S > window &&
           queue_window_for(config, flow) > window;
}

static bool is_below(uint64_t limit, int64_t needed)
{
    return limit > 0 && wide_signed(limit) < needed;
}

bool queue_is_too_small(const struct stream_config *config, struct queue_flow flow,
                        int64_t job_bytes)
{
    if (!config->is_queue ||
        json_is_text(json_member(config->metadata, QUEUE_MIRROR_KEY), "", "always")) {
        return false;
    }
    int64_t kept_ns = is_below(config->max_age_ns, DAY_NS) ? (int64_t)config->max_age_ns : DAY_NS;
    int64_t jobs = wide_later(count_jobs_in(flow, kept_ns), QUEUE_WINDOW_MOST);
    int64_t bytes = wide_scale(jobs, job_bytes > 0 ? job_bytes : QUEUE_ASSUMED_JOB_BYTES, 1);
    /* With one job for each subject, a new one replaces the last, with or without a mirror. */
    bool crowds_subject =
        config->max_msgs_per_subject > 1 && is_below(config->max_msgs_per_subject, jobs);
    return is_below(config->max_msgs, jobs) || is_below(config->max_bytes, bytes) || crowds_subject;
}
