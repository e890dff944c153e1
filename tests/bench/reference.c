/*
 * reference.c - the events of a healthy reference deployment, made up second by second.
 *
 * How:   messages arrive at each stream at random; a mirror has what its origin had 40 ms before.
 *        What a server says is worked out for the moment at which it answers, so that replicas
 *        mostly agree and sometimes do not, as real ones. Times and counters carry the noise of
 *        real ones, down to the nanosecond where servers tell it.
 */
#include "reference.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "reference_impl.h"

#define MONO_BEGIN_NS (86400 * NS_PER_S)
#define CALM 10 /* seconds between configs and statistics */
#define PUSH 16 /* between pushes, as seen; servers go up to 30 */

const char *const ref_servers[REFERENCE_SERVERS] = {"rg1-n1", "rg1-n2", "rg1-n3", "rg2-n1",
                                                    "rg2-n2", "rg2-n3", "rg3-n1"};
const char *const ref_regions[3] = {"rg1", "rg2", "rg3"};
const char *const ref_ids[REFERENCE_SERVERS] = {
    "NCEHUW4SB2GS7P36MTE4A25C5EX5HVHVJLHBXGV4RYCC7L3UPH5ONLTH",
    "NDGJYS6ALRI4MEUPMSJICGFOUWXWRD7R6633IN3VBFS4YB7X5E5I4IMX",
    "NAIIGGNIIAJTP5S3UP4UKQTIP6YM53JIQFC76MI7IRLHABMXVLQSYC3T",
    "NDJJY5LOQNVAKRK75MEM2YJQWCQFMXZSSZRUXU7YOWR2LX6SR5LYD6CK",
    "NCYEJYQMS22FWR53IQZVBYDZLTFRCT5RH2NBDNFFW4LQ5MP6GYFZ7GDR",
    "NA6PQ6QUGVXUGKVL5UOHMBV6CFDYEUVBYOIQ5SMSREUU6L3HUW4RS3LW",
    "NBU6OETIGI72Z74ZKGRYCSIHIEVCZRFUHWBOIH6O7RJDA5UOXNLDXGPR"};
const char *const ref_names[REFERENCE_STREAMS] = {"AGENTESE", "ALERTS", "AUDIT",    "BILLING",
                                                  "CATALOG",  "EVENTS", "MEMORY",   "ORDERS",
                                                  "PAYMENTS", "PLANS",  "SESSIONS", "TRACES"};
static const double busy_rates[] = {180, 4, 30, 2, 3, 120, 12, 60, 40, 8, 20, 6};
static const double calm_rates[] = {60, 0.05, 1, 0.01, 0.02, 25, 0.3, 8, 3, 0.2, 0.5, 0.1};

/* ---- chance ---- */

uint64_t ref_roll(struct reference *reference)
{
    reference->random ^= reference->random << 13;
    reference->random ^= reference->random >> 7;
    reference->random ^= reference->random << 17;
    return reference->random;
}

static double chance(struct reference *reference)
{
    return ((double)(ref_roll(reference) >> 11) + 0.5) / 9007199254740992.0;
}

int64_t ref_around(struct reference *reference, int64_t most)
{
    return (int64_t)(chance(reference) * (double)most);
}

/* A round trip: a floor, and a tail that is seldom long. */
int64_t ref_trip(struct reference *reference, int64_t least_ns)
{
    return least_ns + (int64_t)(-log(chance(reference)) * (double)least_ns / 5);
}

/* ---- time ---- */

int ref_region_of(int server)
{
    return server / 3;
}

static int64_t floor_ms(int64_t ns)
{
    return ns / NS_PER_MS * NS_PER_MS;
}

/* Put an event at a moment after the second's begin; never before the one put last. */
void ref_put_at(struct reference *reference, int64_t after_ns, struct event *event)
{
    int64_t mono_ns = MONO_BEGIN_NS + floor_ms(reference->second * NS_PER_S + after_ns);
    if (mono_ns > reference->mono_ns) {
        reference->at_ns += mono_ns - reference->mono_ns;
        reference->mono_ns = mono_ns;
    }
    event->seq = ++reference->seq;
    event->mono_ns = reference->mono_ns;
    event->at_ns = reference->at_ns;
    reference->sink.put(reference->sink.context, event);
}

void reference_put(struct reference *reference, const struct event *event)
{
    struct event copy = *event;
    ref_put_at(reference, 0, &copy);
}

/* ---- messages ---- */

int64_t ref_wall_of(const struct reference *reference, double s)
{
    return reference->at_ns - (reference->mono_ns - MONO_BEGIN_NS) + (int64_t)(s * 1e9);
}

/* All messages up to a moment, in seconds since the begin. */
static void arrive(struct reference *reference, double until_s)
{
    for (int i = 0; i < REFERENCE_STREAMS; i++) {
        struct reference_stream *stream = &reference->streams[i];
        while (stream->next_s <= until_s) {
            stream->seq++;
            stream->bytes += 220 + ref_around(reference, 900);
            stream->last_ts_ns = ref_wall_of(reference, stream->next_s);
            stream->past_seq[stream->seq % 64] = stream->seq;
            stream->past_bytes[stream->seq % 64] = stream->bytes;
            stream->past_ts_ns[stream->seq % 64] = stream->last_ts_ns;
            stream->next_s += -log(chance(reference)) / stream->rate;
        }
    }
}

/* What a replica holds that has all messages up to a wall time. */
void ref_look(const struct reference_stream *stream, int64_t wall_ns, struct evt_stream *out)
{
    uint64_t seq = stream->seq;
    while (seq > 1 && seq + 60 > stream->seq && stream->past_ts_ns[seq % 64] > wall_ns &&
           stream->past_seq[(seq - 1) % 64] == seq - 1) {
        seq--;
    }
    out->first_seq = 1;
    out->last_seq = seq;
    out->msgs = (int64_t)seq;
    out->bytes = stream->past_bytes[seq % 64];
    out->last_ts_ns = stream->past_ts_ns[seq % 64];
}

/* ---- questions ---- */

static void put_ask(struct reference *reference, int64_t after_ns, int region, enum ask_kind kind)
{
    struct event event = {.type = EVT_ASK};
    event.u.ask =
        (struct evt_ask){.region = ref_regions[region], .via = ref_regions[region], .kind = kind};
    ref_put_at(reference, after_ns, &event);
}

static void put_window(struct reference *reference, int64_t after_ns, int region,
                       enum ask_kind kind, int64_t rtt_ns)
{
    struct event event = {.type = EVT_WINDOW};
    event.u.window = (struct evt_window){.region = ref_regions[region],
                                         .via = ref_regions[region],
                                         .kind = kind,
                                         .replies = region == 2 ? 1 : 3,
                                         .window_ns = 250 * NS_PER_MS,
                                         .rtt_ns = rtt_ns};
    ref_put_at(reference, after_ns, &event);
}

static const int64_t least_ns[] = {400000, 21000000, 9000000};

/* One question to one region: answers in any order, then the window. */
static void ask(struct reference *reference, int64_t after_ns, int region, enum ask_kind kind)
{
    int count = region == 2 ? 1 : 3;
    int first = (int)(ref_roll(reference) % 3);
    int64_t first_rtt_ns = ref_trip(reference, least_ns[region]);
    int64_t rtt_ns = first_rtt_ns;
    for (int i = 0; i < count; i++) {
        int server = region * 3 + (first + i) % count;
        int64_t at_ns = after_ns + rtt_ns;
        ref_put_server(reference, at_ns, server, kind, rtt_ns);
        if (kind == ASK_STREAMS || kind == ASK_CONFIGS) {
            ref_put_streams(reference, at_ns, server, after_ns + rtt_ns / 2, kind == ASK_CONFIGS);
        } else if (kind == ASK_GATEWAYS) {
            ref_put_gateways(reference, at_ns, server);
        } else {
            ref_put_stats(reference, at_ns, server, false);
        }
        rtt_ns += 20000 + ref_around(reference, 600000);
    }
    reference->link_rtt_ns[region][15] = first_rtt_ns;
}

static void put_tick(struct reference *reference, int64_t after_ns)
{
    struct event event = {.type = EVT_TICK};
    event.u.tick.late_ns = 40000 + ref_around(reference, 120000);
    ref_put_at(reference, after_ns + event.u.tick.late_ns, &event);
}

static void put_probe(struct reference *reference, int64_t after_ns, const char *name,
                      const char *region, int64_t floor_ns)
{
    struct event event = {.type = EVT_PROBE};
    event.u.probe = (struct evt_probe){.name = name,
                                       .region = region,
                                       .result = PROBE_OK,
                                       .status = region != NULL ? 200 : 0,
                                       .rtt_ns = ref_trip(reference, floor_ns)};
    ref_put_at(reference, after_ns + event.u.probe.rtt_ns, &event);
}

static void put_writes(struct reference *reference, int64_t after_ns, int region)
{
    for (int i = 0; i < REFERENCE_STREAMS; i++) {
        char subject[64];
        (void)snprintf(subject, sizeof(subject), "%s.farshore-probe", ref_names[i]);
        struct event event = {.type = EVT_WRITE};
        event.u.write =
            (struct evt_write){.via = ref_regions[region],
                               .subject = subject,
                               .result = WRITE_TAKEN,
                               .stream = ref_names[i],
                               .code = 10071,
                               .rtt_ns = ref_trip(reference, least_ns[region] + i * 30000)};
        ref_put_at(reference, after_ns + event.u.write.rtt_ns, &event);
    }
}

/* ---- sessions ---- */

void reference_init(struct reference *reference, struct event_sink sink, int64_t at_ns,
                    bool is_busy)
{
    memset(reference, 0, sizeof(*reference));
    reference->sink = sink;
    reference->random = UINT64_C(88172645463325252);
    reference->mono_ns = MONO_BEGIN_NS;
    reference->at_ns = at_ns;
    reference->is_busy = is_busy;
    for (int i = 0; i < REFERENCE_STREAMS; i++) {
        struct reference_stream *stream = &reference->streams[i];
        stream->rate = is_busy ? busy_rates[i] : calm_rates[i];
        stream->seq = 1000000 + (uint64_t)i * 654321;
        stream->bytes = (int64_t)stream->seq * 640;
        stream->next_s = 0.001 * i;
        stream->last_ts_ns = at_ns;
    }
}

void reference_begin(struct reference *reference)
{
    struct event event = {.type = EVT_START};
    event.u.start = (struct evt_start){.program = "farshore",
                                       .version = "0.8.0",
                                       .mode = "live",
                                       .context = "bench",
                                       .operator_name = "bench",
                                       .host = "bench"};
    ref_put_at(reference, 0, &event);
    event = (struct event){.type = EVT_SETTINGS};
    event.u.settings = (struct evt_settings){.interval_ns = NS_PER_S,
                                             .hold_ns = 60 * NS_PER_S,
                                             .clear_ns = 120 * NS_PER_S,
                                             .lag_warn_ns = 180 * NS_PER_S,
                                             .rpo_ns = 300 * NS_PER_S,
                                             .api_rto_ns = 300 * NS_PER_S,
                                             .stream_rto_ns = 900 * NS_PER_S};
    ref_put_at(reference, 0, &event);
    for (unsigned i = 0; i < 3; i++) {
        event = (struct event){.type = EVT_REGION};
        event.u.region = (struct evt_region){ref_regions[i],
                                             i == 0   ? ROLE_PRIMARY
                                             : i == 1 ? ROLE_STANDBY
                                                      : ROLE_ARBITER,
                                             NULL, NULL};
        ref_put_at(reference, 0, &event);
        event = (struct event){.type = EVT_CONN};
        event.u.conn = (struct evt_conn){.region = ref_regions[i],
                                         .state = CONN_UP,
                                         .url = "nats://10.0.0.1:4222",
                                         .server = ref_ids[i * 3]};
        ref_put_at(reference, 0, &event);
    }
}

/* Questions leave together and answers come one region after the other: rounds of a few ms. */
void reference_second(struct reference *reference)
{
    bool is_calm = reference->second % CALM == 0;
    enum ask_kind streams = is_calm ? ASK_CONFIGS : ASK_STREAMS;
    arrive(reference, (double)reference->second + 0.001);
    put_tick(reference, 0);
    for (int region = 0; region < 3; region++) {
        put_ask(reference, NS_PER_MS, region, ASK_GATEWAYS);
        put_ask(reference, NS_PER_MS, region, streams);
        if (is_calm) {
            put_ask(reference, NS_PER_MS, region, ASK_STATS);
            put_ask(reference, NS_PER_MS, region, ASK_VARS);
        }
    }
    static const int order[] = {0, 2, 1};
    for (int i = 0; i < 3; i++) {
        int region = order[i];
        ask(reference, 2 * NS_PER_MS, region, ASK_GATEWAYS);
        arrive(reference, (double)reference->second + 0.003 + (double)i * 0.01);
        ask(reference, 3 * NS_PER_MS, region, streams);
        if (is_calm) {
            ask(reference, 4 * NS_PER_MS, region, ASK_STATS);
            ask(reference, 5 * NS_PER_MS, region, ASK_VARS);
        }
    }
    put_tick(reference, 250 * NS_PER_MS);
    for (int region = 0; region < 3; region++) {
        put_window(reference, 252 * NS_PER_MS, region, ASK_GATEWAYS,
                   ref_trip(reference, least_ns[region]));
        put_window(reference, 253 * NS_PER_MS, region, streams,
                   ref_trip(reference, least_ns[region]));
    }
    put_probe(reference, 300 * NS_PER_MS, "api", "rg1", 3 * NS_PER_MS);
    put_probe(reference, 301 * NS_PER_MS, "api", "rg2", 24 * NS_PER_MS);
    put_probe(reference, 330 * NS_PER_MS, "dns1", NULL, 2 * NS_PER_MS);
    put_probe(reference, 331 * NS_PER_MS, "dns2", NULL, 8 * NS_PER_MS);
    put_writes(reference, 400 * NS_PER_MS, 0);
    put_writes(reference, 405 * NS_PER_MS, 1);
    put_tick(reference, 500 * NS_PER_MS);
    put_tick(reference, 750 * NS_PER_MS);
    bool is_push = reference->second % PUSH == 0;
    for (int server = 0; is_push && server < REFERENCE_SERVERS; server++) {
        int64_t after_ns = (760 + server * 20) * NS_PER_MS;
        ref_put_server(reference, after_ns, server, ASK_PUSH, -1);
        ref_put_stats(reference, after_ns, server, true);
    }
    arrive(reference, (double)reference->second + 1.0);
    reference->second++;
}
