/*
 * feed_pace.c - set each region's poll intervals, so that polling costs its servers very little.
 *
 * Why:   a server answers JSZ in the goroutine that also tracks the cluster's state, and thousands
 *        of streams take tens of milliseconds.
 * How:   a request's cost is its slowest reply's latency, less the round trip of small requests and
 *        our own decoding time, smoothed over requests. The interval is a multiple of the cost:
 *        streams use 0.8 % of a core, configs 0.15 %. Below STREAMS_LARGE, polls give way only to a run
 *        that keeps the servers busy.
 * Rules: meta and gateways stay at the configured interval. EVT_PACE reports each slowdown.
 * See:   docs/develop/architecture.md "Polling"; measured on nats-server 2.15
 */
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "feed_impl.h"

#define STREAMS_LARGE 1000 /* above this many on a server, streams are polled separately */
#define STREAMS_SMALL 900  /* below this, together with meta again */
#define STREAMS_FEW 100    /* their list costs little, however slow its reply is */
#define RUN_FACTOR 40
#define RUN_INTERVAL_MOST_NS (5 * NS_PER_S)
#define CALM_INTERVAL_NS (10 * NS_PER_S)
#define STREAMS_FACTOR 125
#define CONFIGS_FACTOR 667
#define MAX_INTERVAL_NS (10 * NS_PER_MINUTE)
#define LEAST_NS 5000 /* a server's minimum time for one stream */
#define MAX_STREAMS 1000000
#define RISING 4  /* smoothing divisor for a higher cost */
#define FALLING 2 /* for a lower cost, so that a spike fades soon */

void feed_pace_init(struct feed_region *region, int64_t interval_ns, int64_t now_ns)
{
    for (int kind = 0; kind < ASK_KINDS; kind++) {
        region->pace[kind].interval_ns = interval_ns;
        region->pace[kind].next_ns = now_ns;
    }
    region->pace[ASK_CONFIGS].interval_ns = CALM_INTERVAL_NS;
    region->pace[ASK_STATS].interval_ns = CALM_INTERVAL_NS;
    region->pace[ASK_VARS].interval_ns = CALM_INTERVAL_NS;
    region->pace[ASK_STATS].next_ns = now_ns + 3 * NS_PER_S + NS_PER_S / 2;
    region->streams = -1;
    region->streams_next = -1;
}

/* During a run, each list of streams has their configs. */
static int64_t interval_beside_run(const struct feed_region *region)
{
    bool gives_way = region->streams > STREAMS_FEW && clock_mono_ns() < region->feed->run_until_ns;
    int64_t paced_ns = wide_scale(region->pace[ASK_CONFIGS].cost_ns, RUN_FACTOR, 1);
    return gives_way ? wide_least(paced_ns, RUN_INTERVAL_MOST_NS) : 0;
}

static int64_t wanted_interval(const struct feed_region *region, enum ask_kind kind)
{
    int64_t least_ns = kind == ASK_CONFIGS ? CALM_INTERVAL_NS : region->feed->interval_ns;
    int64_t factor = kind == ASK_CONFIGS ? CONFIGS_FACTOR : STREAMS_FACTOR;
    if (!region->is_large) {
        return wide_later(least_ns, interval_beside_run(region));
    }
    /* Our own decoding time can hide the latency, so assume a minimum cost for each stream. */
    int64_t cost_ns = region->pace[kind].cost_ns;
    int64_t known_ns = (region->streams < MAX_STREAMS ? region->streams : MAX_STREAMS) * LEAST_NS;
    cost_ns = cost_ns > known_ns ? cost_ns : known_ns;
    int64_t wanted_ns = cost_ns > MAX_INTERVAL_NS / factor ? MAX_INTERVAL_NS : cost_ns * factor;
    return wanted_ns > least_ns ? wanted_ns : least_ns;
}

void feed_pace_emit(struct feed_region *region, enum ask_kind kind)
{
    struct feed_pace *pace = &region->pace[kind];
    struct nats_feed *feed = region->feed;
    pace->is_reported = true;
    feed->sink.put(feed->sink.context, &(struct event){.type = EVT_PACE,
                                                       .u.pace = {
                                                           .region = region->name,
                                                           .kind = kind,
                                                           .interval_ns = pace->interval_ns,
                                                           .cost_ns = pace->cost_ns,
                                                           .streams = region->streams,
                                                           .is_slowed = pace->is_slowed,
                                                       }});
}

/* Take the wanted interval when it differs by more than a fifth, or slowing began or ended. */
static void update_interval(struct feed_region *region, enum ask_kind kind)
{
    struct feed_pace *pace = &region->pace[kind];
    int64_t least_ns = kind == ASK_CONFIGS ? CALM_INTERVAL_NS : region->feed->interval_ns;
    int64_t wanted_ns = wanted_interval(region, kind);
    bool is_slowed = region->is_large && wanted_ns > least_ns;
    int64_t apart_ns = wanted_ns - pace->interval_ns;
    bool is_far =
        (apart_ns < 0 ? -apart_ns : apart_ns) > (wanted_ns > least_ns ? pace->interval_ns / 5 : 0);
    if (!is_far && is_slowed == pace->is_slowed && pace->is_reported) {
        return;
    }
    pace->next_ns += !region->is_large && apart_ns < 0 ? apart_ns : 0;
    pace->interval_ns = wanted_ns;
    pace->is_slowed = is_slowed;
    feed_pace_emit(region, kind);
}

/* A request's slowest reply is known once replies to the next request arrive. */
static void close_cost(struct feed_pace *pace)
{
    if (pace->cost_ask_id == 0) {
        return;
    }
    int64_t apart_ns = pace->ask_cost_ns - pace->cost_ns;
    if (pace->cost_ns == 0) {
        pace->cost_ns = pace->ask_cost_ns;
    } else {
        pace->cost_ns += apart_ns / (apart_ns < 0 ? FALLING : RISING);
    }
    pace->ask_cost_ns = 0;
}

void feed_pace_cost(struct feed_region *region, uint64_t request_id, enum ask_kind kind,
                    int64_t cost_ns)
{
    struct feed_pace *pace = &region->pace[kind];
    if (kind != ASK_STREAMS && kind != ASK_CONFIGS) {
        return;
    }
    if (request_id > pace->cost_ask_id) {
        close_cost(pace);
        pace->cost_ask_id = request_id;
        update_interval(region, kind);
        if (region->streams > STREAMS_FEW || region->pace[ASK_STREAMS].is_reported) {
            update_interval(region, ASK_STREAMS);
        }
    }
    if (request_id == pace->cost_ask_id && cost_ns > pace->ask_cost_ns) {
        pace->ask_cost_ns = cost_ns;
        if (pace->ask_cost_ns > 2 * pace->cost_ns) { /* much slower: adopt it at once */
            pace->cost_ns = pace->ask_cost_ns;
            update_interval(region, kind);
        }
    }
}

void feed_pace_streams(struct feed_region *region, int64_t streams)
{
    region->streams = streams;
    bool is_large = streams > (region->is_large ? STREAMS_SMALL : STREAMS_LARGE);
    if (is_large != region->is_large) {
        region->is_large = is_large;
        update_interval(region, ASK_STREAMS);
        update_interval(region, ASK_CONFIGS);
    }
}

/* ---- round trips ---- */

void feed_rtt_add(struct feed_region *region, int64_t rtt_ns)
{
    region->rtts[region->rtt_count++ % FEED_RTTS] = rtt_ns;
}

static unsigned rtts_held(const struct feed_region *region)
{
    return region->rtt_count < FEED_RTTS ? region->rtt_count : FEED_RTTS;
}

int64_t feed_rtt_best(const struct feed_region *region)
{
    int64_t best_ns = 0;
    for (unsigned i = 0; i < rtts_held(region); i++) {
        best_ns = i == 0 || region->rtts[i] < best_ns ? region->rtts[i] : best_ns;
    }
    return best_ns;
}

int64_t feed_rtt_worst(const struct feed_region *region)
{
    int64_t worst_ns = 0;
    for (unsigned i = 0; i < rtts_held(region); i++) {
        worst_ns = region->rtts[i] > worst_ns ? region->rtts[i] : worst_ns;
    }
    return worst_ns;
}
