/*
 * decode_stats.c - STATSZ (polled and pushed) and VARZ: a server's load and topology.
 *
 * Both have the same numbers, but only VARZ lists the configured gateways. cpu is stored in
 * thousandths of a percent. "sent" means outbound, and "received" inbound.
 *
 * See:   nats-server server/events.go ServerStats, server/monitor.go Varz
 */
#include "decode.h"

#include <string.h>

struct stats {
    struct decode *decode;
    struct evt_stats event;
    int64_t max_pending_bytes;
    int64_t remotes; /* gateways in the config so far */
    int64_t cluster_port, gateway_port, leaf_port, leaf_remotes;
    bool has_leaf; /* every VARZ has this member, even if empty */
};

/* A decimal number, in thousandths. */
static void read_milli(struct json_reader *in, void *target)
{
    int64_t *out = target;
    enum json_token token = json_next(in);
    if (token != JSON_NUMBER) {
        json_skip_rest(in, token);
        return;
    }
    int64_t value = 0;
    int fraction = -1; /* digits after the point, -1 before it */
    for (size_t i = 0; i < in->token_length; i++) {
        char c = in->token[i];
        if (c == '.') {
            fraction = 0;
        } else if (c < '0' || c > '9') {
            *out = 0; /* negative, or an exponent: Go writes one only below a millionth */
            return;
        } else if (fraction < 3) {
            if (value > INT64_MAX / 100000) {
                return;
            }
            value = value * 10 + (c - '0');
            fraction += fraction >= 0 ? 1 : 0;
        }
    }
    for (int digits = fraction < 0 ? 0 : fraction; digits < 3; digits++) {
        value *= 10;
    }
    *out = value;
}

/* One element of gateway.gateways. */
static void read_remote(struct json_reader *in, void *target)
{
    struct stats *stats = target;
    const struct jsz_server *server = &stats->decode->result->server;
    char remote[DECODE_NAME_BYTES] = "";
    struct json_reader name = json_reader(json_get(json_read_span(in), "name"));
    (void)json_read_name(&name, remote, sizeof(remote));
    if (stats->remotes++ >= DECODE_GATEWAYS || remote[0] == '\0' ||
        strcmp(remote, server->cluster) == 0) {
        return;
    }
    decode_put(stats->decode, &(struct event){.type = EVT_GATEWAY_CONFIG,
                                              .u.gateway_config = {
                                                  .server = server->name,
                                                  .cluster = decode_text_or_null(server->cluster),
                                                  .remote = remote,
                                              }});
}

static const struct json_field common_fields[] = {
    {"start", JSON_AS_TIME(struct stats, event.start_ns)},
    {"mem", JSON_AS_I64(struct stats, event.mem_bytes)},
    {"cpu", JSON_AS_CALL(read_milli), JSON_IN(struct stats, event.cpu_milli_pct)},
    {"connections", JSON_AS_I64(struct stats, event.connections)},
    {"subscriptions", JSON_AS_I64(struct stats, event.subscriptions)},
    {"slow_consumers", JSON_AS_I64(struct stats, event.slow_consumers)},
    {0},
};

static const struct json_field statsz_fields[] = {
    {"sent", JSON_AS_MEMBERS({"msgs", JSON_AS_I64(struct stats, event.out_msgs)},
                             {"bytes", JSON_AS_I64(struct stats, event.out_bytes)})},
    {"received", JSON_AS_MEMBERS({"msgs", JSON_AS_I64(struct stats, event.in_msgs)},
                                 {"bytes", JSON_AS_I64(struct stats, event.in_bytes)})},
    {"active_servers", JSON_AS_I64(struct stats, event.active_servers)},
    {JSON_ALSO(common_fields)},
};

static const struct json_field varz_fields[] = {
    {"max_pending", JSON_AS_I64(struct stats, max_pending_bytes)},
    {"gateway", JSON_AS_MEMBERS({"gateways", JSON_AS_EACH(read_remote)},
                                {"port", JSON_AS_I64(struct stats, gateway_port)})},
    {"cluster", JSON_AS_MEMBERS({"cluster_port", JSON_AS_I64(struct stats, cluster_port)})},
    {"leaf",
     JSON_AS_MEMBERS({"port", JSON_AS_I64(struct stats, leaf_port)},
                     {"remotes", JSON_AS_COUNT(struct stats, leaf_remotes)}),
     JSON_SEEN(struct stats, has_leaf)},
    {"in_msgs", JSON_AS_I64(struct stats, event.in_msgs)},
    {"in_bytes", JSON_AS_I64(struct stats, event.in_bytes)},
    {"out_msgs", JSON_AS_I64(struct stats, event.out_msgs)},
    {"out_bytes", JSON_AS_I64(struct stats, event.out_bytes)},
    {JSON_ALSO(common_fields)},
};

static void put_wiring(const struct stats *stats)
{
    const struct jsz_server *server = &stats->decode->result->server;
    const struct evt_wiring wiring = {
        .server = server->name,
        .cluster = decode_text_or_null(server->cluster),
        .domain = decode_text_or_null(server->domain),
        .has_jetstream = server->has_jetstream,
        .is_clustered = stats->cluster_port != 0,
        .has_gateway = stats->gateway_port != 0 || stats->remotes > 0,
        .accepts_leaf_nodes = stats->leaf_port != 0,
        .leaf_remotes = stats->leaf_remotes,
    };
    decode_put(stats->decode, &(struct event){.type = EVT_WIRING, .u.wiring = wiring});
}

static void put_stats(struct decode *decode, struct json_reader *in,
                      const struct json_field *fields, const char *raw)
{
    const struct jsz_server *server = &decode->result->server;
    struct stats stats = {.decode = decode,
                          .event = {.server = server->name,
                                    .cluster = decode_text_or_null(server->cluster),
                                    .active_servers = -1,
                                    .is_push = decode->context->kind == ASK_PUSH,
                                    .raw = raw}};
    if (!json_read_object(in, fields, &stats)) {
        return;
    }
    decode->result->max_pending_bytes = stats.max_pending_bytes;
    decode_put(decode, &(struct event){.type = EVT_STATS, .u.stats = stats.event});
    if (stats.has_leaf) {
        put_wiring(&stats);
    }
}

void decode_statsz(struct decode *decode, struct json_reader *in, const char *raw)
{
    put_stats(decode, in, statsz_fields, raw);
}

void decode_varz(struct decode *decode, struct json_reader *in)
{
    put_stats(decode, in, varz_fields, NULL);
}
