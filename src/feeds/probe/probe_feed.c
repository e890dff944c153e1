/*
 * probe_feed.c - run every probe at its interval, with one call at a time for each.
 *
 * Why:   these health signals do not depend on NATS, and the controls test our own network.
 * How:   each probe's timer starts a call (net/http.h). Its end becomes an EVT_PROBE and sets the
 *        timer to one interval after the call was due.
 * Rules: a probe that cannot start reports PROBE_ERROR at every interval. After a hung DNS lookup
 *        it pauses (LOOKUP_REST_NS), because each such lookup leaves a thread running.
 * See:   probe_judge.c for what an answer means; tests/unit/feeds/probe/test_probe_feed.c
 */
#include "farshore/feeds/probe_feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/http.h"
#include "farshore/net/url.h"
#include "probe_judge.h"

#define SPREAD_NS NS_PER_S
#define GROUP_PROBES                                                                               \
    4 /* start together, to share wake-ups; more TLS handshakes would delay each other */
#define LOOKUP_REST_NS (5 * NS_PER_S)
#define ADDRESS_BYTES 1100

struct probe {
    struct probe_feed *feed;
    struct probe_feed_target target; /* its texts are our own copies */
    ev_timer timer;
    struct http_call *call;
    int64_t due_ns; /* of the present or the next call */
};

struct probe_feed {
    struct ev_loop *loop;
    struct event_sink sink;
    struct http_client *client;
    struct probe *probes;
    size_t count;
};

static void begin_at(struct probe *probe, int64_t due_ns)
{
    struct ev_loop *loop = probe->feed->loop;
    int64_t wait_ns = due_ns - clock_mono_ns();
    probe->due_ns = due_ns;
    ev_now_update(loop);
    ev_timer_stop(loop, &probe->timer);
    ev_timer_set(&probe->timer, (double)(wait_ns > 0 ? wait_ns : 0) / (double)NS_PER_S, 0.);
    ev_timer_start(loop, &probe->timer);
}

static void wait_for_next(struct probe *probe, int64_t least_ns)
{
    int64_t due_ns = probe->due_ns + probe->target.interval_ns;
    int64_t earliest_ns = clock_mono_ns() + least_ns;
    begin_at(probe, due_ns > earliest_ns ? due_ns : earliest_ns);
}

static void post(const struct probe *probe, const struct probe_finding *word)
{
    struct event event = {.type = EVT_PROBE,
                          .u.probe = {.name = probe->target.name,
                                      .region = probe->target.region,
                                      .result = word->result,
                                      .status = word->status,
                                      .rtt_ns = word->rtt_ns,
                                      .detail = word->detail[0] != '\0' ? word->detail : NULL}};
    probe->feed->sink.put(probe->feed->sink.context, &event);
}

static void on_done(void *context, const struct http_answer *answer)
{
    struct probe *probe = context;
    struct probe_expect wish = {.status = probe->target.expect_status,
                                .text = probe->target.expect_text,
                                .timeout_ns = probe->target.timeout_ns,
                                .slow_ns = probe->target.slow_ns};
    struct probe_finding word;
    bool is_lookup_late = answer->outcome == HTTP_UNRESOLVED &&
                          answer->elapsed_ns >= probe->target.timeout_ns - NS_PER_MS;
    probe->call = NULL;
    probe_evaluate(&wish, answer, &word);
    /* A lookup cannot be cancelled: pause, but report again before the last result is stale. */
    int64_t rest_ns = LOOKUP_REST_NS - probe->target.timeout_ns - NS_PER_S / 2;
    wait_for_next(probe, is_lookup_late && rest_ns > 0 ? rest_ns : 0);
    post(probe, &word);
}

static void on_begin(struct ev_loop *, ev_timer *timer, int)
{
    struct probe *probe = timer->data;
    struct err err = {0};
    char url[ADDRESS_BYTES];
    bool is_tcp = probe->target.kind == PROBE_TCP;
    snprintf(url, sizeof(url), "%s%s", is_tcp ? "http://" : "", probe->target.address);
    struct http_request request = {.url = url,
                                   .pin = probe->target.pin,
                                   .ca_file = probe->target.ca_file,
                                   .timeout_ns = probe->target.timeout_ns,
                                   .is_connect_only = is_tcp,
                                   .done = on_done,
                                   .context = probe};
    if (http_start(probe->feed->client, &request, &probe->call, &err) != ST_OK) {
        struct probe_finding word = {.result = PROBE_ERROR, .rtt_ns = -1};
        (void)text_clean(word.detail, sizeof(word.detail), err.text, strlen(err.text));
        probe->call = NULL;
        wait_for_next(probe, 0);
        post(probe, &word);
    }
}

static bool copy_text(const char **text)
{
    if (*text == NULL) {
        return true;
    }
    *text = strdup(*text);
    return *text != NULL;
}

/* Every string becomes a copy or NULL, so that a partly copied target can be freed. */
static bool copy_target(struct probe_feed_target *out, const struct probe_feed_target *target)
{
    *out = *target;
    bool is_whole = copy_text(&out->name);
    is_whole = copy_text(&out->region) && is_whole;
    is_whole = copy_text(&out->address) && is_whole;
    is_whole = copy_text(&out->pin) && is_whole;
    is_whole = copy_text(&out->expect_text) && is_whole;
    return copy_text(&out->ca_file) && is_whole;
}

static void free_text(const char *text)
{
    union {
        const char *is_const;
        char *is_ours;
    } copy = {text};
    free(copy.is_ours);
}

static void free_target(const struct probe_feed_target *target)
{
    free_text(target->name);
    free_text(target->region);
    free_text(target->address);
    free_text(target->pin);
    free_text(target->expect_text);
    free_text(target->ca_file);
}

static void report_config(const struct probe *probe)
{
    char address[ADDRESS_BYTES];
    const struct probe_feed_target *target = &probe->target;
    url_public(address, sizeof(address), target->address);
    struct event event = {.type = EVT_PROBE_CONFIG,
                          .u.probe_config = {.name = target->name,
                                             .region = target->region,
                                             .kind = target->kind,
                                             .target = address,
                                             .pin = target->pin,
                                             .is_third_party = target->is_third_party,
                                             .interval_ns = target->interval_ns}};
    probe->feed->sink.put(probe->feed->sink.context, &event);
}

static enum fs_status add_probes(struct probe_feed *feed, const struct probe_feed_options *options,
                                 struct err *err)
{
    feed->probes =
        calloc(options->target_count > 0 ? options->target_count : 1, sizeof(*feed->probes));
    if (feed->probes == NULL) {
        return err_set(err, ST_NO_MEMORY, "probes: no memory");
    }
    for (size_t i = 0; i < options->target_count; i++) {
        struct probe *probe = &feed->probes[feed->count++];
        probe->feed = feed;
        ev_init(&probe->timer, on_begin);
        probe->timer.data = probe;
        if (!copy_target(&probe->target, &options->targets[i])) {
            return err_set(err, ST_NO_MEMORY, "probes: no memory");
        }
    }
    return http_open(&feed->client, feed->loop, err);
}

DEFINE_AUTO(probe_feed_close, struct probe_feed *)

enum fs_status probe_feed_open(struct probe_feed **out, const struct probe_feed_options *options,
                               struct err *err)
{
    AUTO(probe_feed_close_at) struct probe_feed *feed = calloc(1, sizeof(*feed));
    if (feed == NULL) {
        return err_set(err, ST_NO_MEMORY, "probes: no memory");
    }
    feed->loop = options->loop;
    feed->sink = options->sink;
    TRY(add_probes(feed, options, err));
    int64_t now_ns = clock_mono_ns();
    for (size_t i = 0; i < feed->count; i++) {
        struct probe *probe = &feed->probes[i];
        size_t first_of_group = i - i % GROUP_PROBES;
        int64_t within_ns =
            probe->target.interval_ns < SPREAD_NS ? probe->target.interval_ns : SPREAD_NS;
        report_config(probe);
        begin_at(probe, now_ns + within_ns / (int64_t)feed->count * (int64_t)first_of_group);
    }
    *out = TAKE(feed);
    return ST_OK;
}

void probe_feed_start_all(struct probe_feed *feed)
{
    int64_t now_ns = clock_mono_ns();
    for (size_t i = 0; i < feed->count; i++) {
        begin_at(&feed->probes[i], now_ns);
    }
}

void probe_feed_close(struct probe_feed *feed)
{
    if (feed == NULL) {
        return;
    }
    for (size_t i = 0; i < feed->count; i++) {
        ev_timer_stop(feed->loop, &feed->probes[i].timer);
        http_cancel(feed->probes[i].call);
        free_target(&feed->probes[i].target);
    }
    http_close(feed->client);
    free(feed->probes);
    free(feed);
}
