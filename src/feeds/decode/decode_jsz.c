/*
 * decode_jsz.c - a JSZ reply into events: the meta group, streams, mirrors, configs and consumers.
 *
 * How:   a visitor of core/formats/jsz.h. Streams are reported in the order of their names, which makes a
 *        recording a fifth smaller; but not where only leaders were requested: those lists are
 *        long, and each stream comes once.
 * Rules: only a server that names itself leader is believed about the meta group's peers: followers
 *        of 2.15 list their own view. A mirror's state is believed from the stream's leader only.
 *        A config's raw text is never changed: a promotion edits it as text.
 * See:   tests/unit/feeds/decode/test_decode.c
 */
#include "decode.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/meta_members.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_storage.h"

#define SETTLED_NS (15 * NS_PER_S)
#define BUSY_NS (5 * NS_PER_S) /* a client that works on a message has no request waiting */
#define SORTED_STREAMS 256     /* together; a longer list is sorted by parts */

/* A stream that waits to be sorted. */
struct unsorted {
    struct json_span stream, name;
};

struct jsz {
    struct decode *decode;
    const char *server, *cluster;      /* that replied; the cluster may be NULL */
    const char *account, *account_key; /* being visited; the key is NULL where it is the name */
    int64_t streams;                   /* reported */
    int64_t lost;                      /* streams beyond the limit */
    bool has_other_leaders;
    uint64_t replicas[DECODE_REPLICAS]; /* hashes of the names that were reported */
    size_t replica_count;
    struct unsorted unsorted[SORTED_STREAMS];
    size_t unsorted_count;
    char sole_durables[SOLE_DURABLES_BYTES];
};

/* ---- the meta group ---- */

/* Returns how many were reported. */
static int64_t put_peers(const struct jsz *jsz, struct json_span peers)
{
    int64_t count = 0;
    struct jsz_peer peer;
    struct json_reader in = json_reader(peers);
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        if (jsz_read_peer(&in, &peer) && count++ < DECODE_PEERS) {
            decode_put(jsz->decode, &(struct event){.type = EVT_META_PEER,
                                                    .u.meta_peer = {
                                                        .server = jsz->server,
                                                        .peer = peer.name,
                                                        .is_current = peer.is_current,
                                                        .is_offline = peer.is_offline,
                                                        .active_ns = peer.active_ns,
                                                        .lag = peer.lag,
                                                        .cluster = jsz->cluster,
                                                    }});
        }
    }
    decode_put_lost(jsz->decode, "peers of the meta group", count - DECODE_PEERS);
    return count < DECODE_PEERS ? count : DECODE_PEERS;
}

static void on_meta(void *context, const struct jsz_meta *meta)
{
    const struct jsz *jsz = context;
    bool is_leader = strcmp(meta->leader, jsz->server) == 0;
    jsz->decode->result->lacks_meta_leader = meta->leader[0] == '\0' && meta->quorum_needed > 0;
    int64_t peers = is_leader || meta->leader[0] == '\0' ? put_peers(jsz, meta->peers) : 0;
    decode_put(jsz->decode, &(struct event){.type = EVT_META,
                                            .u.meta = {
                                                .server = jsz->server,
                                                .cluster = jsz->cluster,
                                                .leader = decode_text_or_null(meta->leader),
                                                .is_leader = is_leader,
                                                .size = meta->size,
                                                .quorum_needed = meta->quorum_needed,
                                                .pending = meta->pending,
                                                .peers = peers,
                                                .is_rescued = meta->is_rescued,
                                            }});
}

/* ---- one stream ---- */

/* Report another server of this cluster, once for each reply. */
static void put_replica(struct jsz *jsz, const char *peer)
{
    uint64_t hash = hash_finish(hash_text(HASH_SEED, peer));
    if (strcmp(peer, jsz->server) == 0 ||
        strncmp(peer, JSZ_NAMELESS, sizeof(JSZ_NAMELESS) - 1) == 0 ||
        jsz->replica_count == DECODE_REPLICAS) {
        return;
    }
    for (size_t i = 0; i < jsz->replica_count; i++) {
        if (jsz->replicas[i] == hash) {
            return;
        }
    }
    jsz->replicas[jsz->replica_count++] = hash;
    decode_put(jsz->decode,
               &(struct event){
                   .type = EVT_REPLICA,
                   .u.replica = {.server = jsz->server, .cluster = jsz->cluster, .peer = peer}});
}

/* A moving stream has members in two regions. Without its config, more than three may mean that. */
static bool may_be_moving(const struct jsz_stream *stream)
{
    uint64_t replicas = 3, members = stream->leader[0] != '\0' ? 1 : 0;
    (void)json_get_u64(stream->config, "num_replicas", &replicas);
    for (struct json_list list = json_list(stream->replicas, ""); json_list_object(&list);) {
        members++;
    }
    return members > replicas;
}

/* The group's servers are in this server's region only when the group's cluster is. */
static void put_replicas(struct jsz *jsz, const struct jsz_stream *stream)
{
    struct jsz_peer peer;
    struct json_reader in = json_reader(stream->replicas);
    bool is_listed = text_equal(stream->cluster, jsz->cluster) && !may_be_moving(stream) &&
                     json_enter_array(&in);
    while (is_listed && json_has_element(&in)) {
        if (jsz_read_peer(&in, &peer)) {
            put_replica(jsz, peer.name);
        }
    }
}

/* This server and the other replicas, joined by blanks; a peer that has no name yet is "?". */
static const char *join_peers(const struct jsz *jsz, const struct jsz_stream *stream,
                              char out[DECODE_SUBJECTS_BYTES])
{
    struct jsz_peer peer;
    struct json_reader in = json_reader(stream->replicas);
    text_copy(out, DECODE_SUBJECTS_BYTES, jsz->server);
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        bool is_named = jsz_read_peer(&in, &peer) && strchr(peer.name, ' ') == NULL;
        size_t used = strlen(out);
        if (used + 2 < DECODE_SUBJECTS_BYTES) {
            out[used] = ' ';
            text_copy(out + used + 1, DECODE_SUBJECTS_BYTES - used - 1, is_named ? peer.name : "?");
        }
    }
    return out;
}

static bool has_one_replica(const struct jsz_stream *stream)
{
    struct json_list others = json_list(stream->replicas, "");
    return !json_list_object(&others);
}

static void put_state(const struct jsz *jsz, const struct jsz_stream *stream, bool is_leader)
{
    char peers[DECODE_SUBJECTS_BYTES];
    char raft[DECODE_SUBJECTS_BYTES];
    bool has_peers = (is_leader || stream->leader[0] == '\0') && jsz->decode->context->lists_peers;
    const char *leader = is_leader ? jsz->server : decode_text_or_null(stream->leader);
    decode_put(jsz->decode,
               &(struct event){.type = EVT_STREAM,
                               .u.stream = {
                                   .server = jsz->server,
                                   .cluster = jsz->cluster,
                                   .account = jsz->account,
                                   .account_key = jsz->account_key,
                                   .stream = stream->name,
                                   .leader = leader,
                                   .is_leader = is_leader,
                                   .created_ns = stream->created_ns,
                                   .msgs = stream->state.messages,
                                   .bytes = stream->state.bytes,
                                   .first_seq = stream->state.first_seq,
                                   .last_seq = stream->state.last_seq,
                                   .last_ts_ns = stream->state.last_ns,
                                   .deleted = stream->state.deleted,
                                   .consumers = stream->state.consumers,
                                   .peers = has_peers ? join_peers(jsz, stream, peers) : NULL,
                                   .raft = decode_raft_members(stream, jsz->server, raft),
                                   .lost_leader = decode_raft_lost_leader(stream, jsz->server),
                                   .group = decode_text_or_null(stream->group),
                                   .is_sole = has_one_replica(stream),
                               }});
}

static void put_mirror(const struct jsz *jsz, const struct jsz_stream *stream)
{
    const struct jsz_mirror *mirror = &stream->mirror;
    decode_put(jsz->decode,
               &(struct event){.type = EVT_MIRROR,
                               .u.mirror = {
                                   .server = jsz->server,
                                   .cluster = jsz->cluster,
                                   .account = jsz->account,
                                   .account_key = jsz->account_key,
                                   .stream = stream->name,
                                   .origin = decode_text_or_null(mirror->name),
                                   .external = decode_text_or_null(mirror->external_api),
                                   .lag = mirror->lag,
                                   .active_ns = mirror->active_ns,
                                   .error = decode_text_or_null(mirror->error),
                               }});
}

/* The name at a path in each element, joined by spaces; an ellipsis replaces what does not fit. */
static const char *join_names(struct json_list list, bool (*next)(struct json_list *list),
                              const char *path, char out[DECODE_SUBJECTS_BYTES])
{
    static const char ellipsis[] = " \xe2\x80\xa6";
    size_t used = 0;
    out[0] = '\0';
    while (next(&list)) {
        char name[JSZ_NAME_BYTES] = "";
        struct json_reader in = json_reader(json_get(list.item, path));
        (void)json_read_name(&in, name, sizeof(name));
        size_t length = strlen(name);
        if (used + 1 + length + sizeof(ellipsis) > DECODE_SUBJECTS_BYTES) {
            memcpy(out + used, ellipsis, sizeof(ellipsis));
            break;
        }
        if (used > 0) {
            out[used++] = ' ';
        }
        memcpy(out + used, name, length + 1);
        used += length;
    }
    return decode_text_or_null(out);
}

/* Are the stream's raw config and its consumers needed, as those of an origin? */
static bool is_origin_wanted(const struct jsz *jsz, const struct jsz_stream *stream)
{
    const struct decode_context *context = jsz->decode->context;
    return context->keeps_raw || mqtt_is_stream(stream->name) ||
           home_marker_origin(stream->name) != NULL || strcmp(stream->name, PAIR_NOTES) == 0 ||
           json_member(json_get(stream->config, "metadata"), PROMOTED_KEY).length > 0 ||
           (context->is_origin != NULL &&
            context->is_origin(context->origin_context, jsz->account, stream->name));
}

static void put_config(const struct jsz *jsz, const struct jsz_stream *stream, struct json_span raw)
{
    char subjects[DECODE_SUBJECTS_BYTES];
    char sources[DECODE_SUBJECTS_BYTES];
    char removed[REMOVED_RECORD_BYTES];
    struct jsz_config config;
    if (raw.length == 0 || !jsz_decode_config(raw, &config)) {
        return;
    }
    bool has_oldest = stream->state.messages > 0 && jsz_is_leader(stream, jsz->server);
    bool has_removed =
        strcmp(stream->name, REPLACED_STREAM) == 0 && removed_server_find(raw, removed);
    bool has_raw = config.mirror.name[0] != '\0' || is_origin_wanted(jsz, stream);
    const struct event event = {
        .type = EVT_STREAM_CONFIG,
        .u.stream_config = {
            .server = jsz->server,
            .cluster = jsz->cluster,
            .account = jsz->account,
            .account_key = jsz->account_key,
            .stream = stream->name,
            .subjects = join_names(json_list(config.subjects, ""), json_list_string, "", subjects),
            .origin = decode_text_or_null(config.mirror.name),
            .external = decode_text_or_null(config.mirror.external_api),
            .retention = decode_text_or_null(config.retention),
            .storage = decode_text_or_null(config.storage),
            .replicas = config.replicas,
            .oldest_seq = has_oldest ? stream->state.first_seq : 0,
            .oldest_ts_ns = has_oldest ? stream->state.first_ns : 0,
            .sources = join_names(json_list(config.sources, ""), json_list_object, "name", sources),
            .raw = has_raw ? decode_raw(jsz->decode, raw) : NULL,
            .removed = has_removed ? removed : NULL,
        }};
    decode_put(jsz->decode, &event);
}

/*
 * A consumer is reported by its own leader, which knows its ack floor (a follower's lags, and is 0
 * on 2.9), and by the stream's leader, which knows that it exists. Ordered consumers are skipped.
 */
static void put_consumer(const struct jsz *jsz, const struct jsz_stream *stream,
                         const struct jsz_consumer *consumer, bool is_fenced)
{
    bool is_leader = !consumer->has_cluster || strcmp(consumer->leader, jsz->server) == 0;
    if (consumer->name[0] == '\0' || (!consumer->is_durable && !consumer->is_ephemeral) ||
        (!is_leader && !jsz_is_leader(stream, jsz->server) && consumer->leader[0] != '\0')) {
        return;
    }
    /* Only on a fenced stream, where any client is an alarm. */
    const char *clients = consumer->waiting > 0 ? "pull" : consumer->is_push_bound ? "push" : NULL;
    bool has_deliveries =
        (is_leader || consumer->ack_seq == 0) && consumer->deliveries <= INT64_MAX;
    bool has_open = consumer->unacked > 0 && consumer->deliveries <= INT64_MAX &&
                    consumer->deliveries > consumer->acked_deliveries;
    uint64_t open_deliveries = has_open ? consumer->deliveries - consumer->acked_deliveries : 0;
    decode_put(jsz->decode,
               &(struct event){.type = EVT_CONSUMER,
                               .u.consumer = {
                                   .server = jsz->server,
                                   .cluster = jsz->cluster,
                                   .account = jsz->account,
                                   .account_key = jsz->account_key,
                                   .stream = stream->name,
                                   .consumer = consumer->name,
                                   .is_leader = is_leader,
                                   .created_ns = consumer->created_ns,
                                   .delivered_seq = consumer->delivered_seq,
                                   .ack_seq = consumer->ack_seq,
                                   .unacked = consumer->unacked,
                                   .pending = consumer->pending,
                                   .raw = decode_raw(jsz->decode, consumer->config),
                                   .clients = is_fenced ? clients : NULL,
                                   .redelivered = consumer->redelivered,
                                   .has_redelivered = true,
                                   .has_pull_request = consumer->waiting > 0,
                                   .is_push_bound = consumer->is_push_bound,
                                   .deliveries = has_deliveries ? (int64_t)consumer->deliveries : 0,
                                   .open_deliveries = (int64_t)open_deliveries,
                                   .is_leaderless = !is_leader && consumer->leader[0] == '\0',
                               }});
}

static bool is_settled(const struct jsz_consumer *consumer)
{
    return consumer->created_ns > 0 && consumer->now_ns > consumer->created_ns &&
           consumer->now_ns - consumer->created_ns > SETTLED_NS;
}

/* Listings and object reads use ordered consumers too, but briefly. */
static void count_ordered(const struct jsz_consumer *consumer, struct evt_readers *out)
{
    /* Its watchers are the only ones that are not in memory. */
    bool is_of_nats_js = json_u64(consumer->config, "max_deliver") == 1 &&
                         json_u64(consumer->config, "num_replicas") == 1 &&
                         !consumer_is_of_mirror(consumer->config);
    if (!consumer->is_durable && !queue_is_own_consumer(consumer->name) &&
        (consumer->waiting > 0 || consumer->is_push_bound) &&
        json_is_text(consumer->config, "ack_policy", "none") &&
        (json_is_true(consumer->config, "mem_storage") || is_of_nats_js)) {
        out->count++;
        out->settled += is_settled(consumer) ? 1 : 0;
    }
}

static bool is_in_use(const struct jsz_consumer *consumer)
{
    bool has_delivered = consumer->delivered_ns > 0 && consumer->now_ns >= consumer->delivered_ns &&
                         consumer->now_ns - consumer->delivered_ns < BUSY_NS;
    return consumer->waiting > 0 || consumer->is_push_bound || has_delivered;
}

static void put_mirror_reader(const struct jsz *jsz, const struct jsz_stream *mirror,
                              const struct jsz_consumer *consumer)
{
    const struct evt_consumer reader = {.server = jsz->server,
                                        .cluster = jsz->cluster,
                                        .account = jsz->account,
                                        .account_key = jsz->account_key,
                                        .stream = mirror->name,
                                        .consumer = consumer->name,
                                        .clients = JSZ_CLIENTS_OF_MIRROR};
    if (consumer->is_durable && is_in_use(consumer)) {
        decode_put(jsz->decode, &(struct event){.type = EVT_CONSUMER, .u.consumer = reader});
    }
}

/* A short-lived one does not count, because it would hide a subscriber that gets nothing. */
static void count_ephemeral(const struct jsz_consumer *consumer, struct evt_readers *out)
{
    if (consumer->is_ephemeral && is_in_use(consumer) &&
        (is_settled(consumer) || ephemeral_is_recreated(consumer->config))) {
        out->count++;
        out->settled++;
    }
}

static void put_readers(const struct jsz *jsz, const struct evt_readers *readers)
{
    if (readers->count > 0) {
        decode_put(jsz->decode, &(struct event){.type = EVT_READERS, .u.readers = *readers});
    }
}

static void put_consumers(const struct jsz *jsz, const struct jsz_stream *stream)
{
    struct json_reader in = json_reader(stream->consumers);
    struct jsz_consumer consumer;
    bool is_fenced = stream->consumers.length > 0 && stream->config.length > 0 &&
                     config_is_fenced(stream->config.text, stream->config.length);
    struct evt_readers ordered = {.server = jsz->server,
                                  .account = jsz->account,
                                  .account_key = jsz->account_key,
                                  .stream = stream->name};
    struct evt_readers ephemeral = ordered;
    ephemeral.are_ephemeral = true;
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        if (!jsz_read_consumer(&in, &consumer)) {
            continue;
        }
        if (stream->has_mirror) {
            put_mirror_reader(jsz, stream, &consumer);
        } else {
            put_consumer(jsz, stream, &consumer, is_fenced);
        }
        if (!consumer.has_cluster || strcmp(consumer.leader, jsz->server) == 0) {
            count_ordered(&consumer, &ordered);
            count_ephemeral(&consumer, &ephemeral);
        }
    }
    put_readers(jsz, &ordered);
    put_readers(jsz, &ephemeral);
}

/* Only the server that has a consumer lists it. A client recreates an ordered one by itself. */
static bool has_sole_consumer(const struct jsz_stream *stream)
{
    for (struct json_list list = json_list(stream->consumers, ""); json_list_object(&list);) {
        struct json_span config = json_get(list.item, "config");
        struct json_list others = json_list(list.item, "cluster.replicas");
        if (!json_list_object(&others) &&
            (consumer_outlives_client(config) || consumer_is_ephemeral(config))) {
            return true;
        }
    }
    return false;
}

/* The row of a stream names the server of its only replica, but no mirror's row is handed over. */
static void note_sole_durables(struct jsz *jsz, const struct jsz_stream *stream)
{
    bool is_listed = has_one_replica(stream) ? stream->has_mirror : has_sole_consumer(stream);
    if (is_listed && !coverage_is_own(stream->name)) {
        sole_durables_add(jsz->sole_durables,
                          jsz->account_key != NULL ? jsz->account_key : jsz->account, stream->name);
    }
}

static void report_stream(struct jsz *jsz, const struct jsz_stream *stream)
{
    note_sole_durables(jsz, stream);
    bool is_leader = jsz_is_leader(stream, jsz->server);
    const struct decode_context *context = jsz->decode->context;
    bool wants_consumers = stream->has_mirror || is_origin_wanted(jsz, stream);
    if (context->asked_leaders_only && context->asked_consumers && !is_leader) {
        if (wants_consumers) { /* one with fewer replicas than its stream may run only here */
            put_consumers(jsz, stream);
        }
        return;
    }
    jsz->streams++;
    jsz->has_other_leaders = jsz->has_other_leaders || !is_leader;
    put_replicas(jsz, stream);
    put_state(jsz, stream, is_leader);
    if (stream->has_mirror && is_leader) {
        put_mirror(jsz, stream);
    }
    if (is_leader) {
        const struct evt_source shared = {.server = jsz->server,
                                          .account = jsz->account,
                                          .account_key = jsz->account_key,
                                          .stream = stream->name};
        decode_sources(jsz->decode, stream->sources, &shared);
    }
    TEXT_BUF(restored); /* the model knows a fenced stream by its owner's limits */
    put_config(jsz, stream, lifted_restore(stream->config, 0, &restored));
    if (wants_consumers) {
        put_consumers(jsz, stream);
    }
    if (wants_consumers && is_leader && context->asked_copies) {
        decode_copies(jsz->decode, stream,
                      &(struct evt_edge_copies){.cluster = jsz->cluster,
                                                .account = jsz->account,
                                                .account_key = jsz->account_key,
                                                .stream = stream->name});
    }
}

static void put_stream(struct jsz *jsz, struct json_reader *in)
{
    struct jsz_stream stream;
    if (jsz_read_stream(in, &stream)) {
        report_stream(jsz, &stream);
    }
}

/* ---- all streams ---- */

static int by_name(const void *a, const void *b)
{
    struct json_span one = ((const struct unsorted *)a)->name;
    struct json_span other = ((const struct unsorted *)b)->name;
    size_t least = one.length < other.length ? one.length : other.length;
    int order = least > 0 ? memcmp(one.text, other.text, least) : 0;
    return order != 0 ? order : (one.length > other.length) - (one.length < other.length);
}

static void put_sorted(void *context, const struct jsz_account *)
{
    struct jsz *jsz = context;
    qsort(jsz->unsorted, jsz->unsorted_count, sizeof(jsz->unsorted[0]), by_name);
    for (size_t i = 0; i < jsz->unsorted_count; i++) {
        struct json_reader in = json_reader(jsz->unsorted[i].stream);
        put_stream(jsz, &in);
    }
    jsz->unsorted_count = 0;
}

static bool is_nearly_full(int64_t bytes, int64_t limit_bytes)
{
    return wide_scale(bytes, 100, limit_bytes) >= FILL_WARN_PCT;
}

/* Far from its limits, an account is reported only with the configs, which keeps recordings small. */
static void put_storage(const struct jsz *jsz, const struct jsz_account *account)
{
    const struct evt_account_storage use = {
        .account_key = account->key,
        .file_bytes = wide_unwrapped(account->file_bytes),
        .file_limit_bytes = wide_unwrapped(account->file_limit_bytes),
        .memory_bytes = wide_unwrapped(account->memory_bytes),
        .memory_limit_bytes = wide_unwrapped(account->memory_limit_bytes)};
    bool has_limit = use.file_limit_bytes > 0 || use.memory_limit_bytes > 0;
    if ((has_limit && jsz->decode->context->kind == ASK_CONFIGS) ||
        is_nearly_full(use.file_bytes, use.file_limit_bytes) ||
        is_nearly_full(use.memory_bytes, use.memory_limit_bytes)) {
        decode_put(jsz->decode,
                   &(struct event){.type = EVT_ACCOUNT_STORAGE, .u.account_storage = use});
    }
}

static bool on_account(void *context, const struct jsz_account *account)
{
    struct jsz *jsz = context;
    jsz->account = account->name;
    jsz->account_key =
        strcmp(account->key, account->name) != 0 ? decode_text_or_null(account->key) : NULL;
    put_storage(jsz, account);
    return account->name[0] != '\0';
}

static void on_stream(void *context, const struct jsz_account *account, struct json_reader *in)
{
    struct jsz *jsz = context;
    bool is_full = jsz->streams + (int64_t)jsz->unsorted_count >= DECODE_STREAMS;
    if (!is_full && jsz->decode->context->asked_leaders_only) {
        put_stream(jsz, in);
        return;
    }
    struct json_span stream = json_read_span(in);
    if (json_type(stream, "") != JSON_OBJECT) {
        return;
    }
    if (is_full) {
        jsz->lost++;
        return;
    }
    struct json_reader name = json_reader(json_get(stream, "name"));
    (void)json_next(&name); /* its bytes without the quotes, escapes and all */
    jsz->unsorted[jsz->unsorted_count++] =
        (struct unsorted){stream, json_span(name.token, name.token_length)};
    if (jsz->unsorted_count == SORTED_STREAMS) {
        put_sorted(jsz, account);
    }
}

void decode_jsz(struct decode *decode, struct json_reader *in)
{
    const struct decode_context *context = decode->context;
    struct jsz jsz = {.decode = decode,
                      .sole_durables = SOLE_DURABLES_NONE,
                      .server = decode->result->server.name,
                      .cluster = decode_text_or_null(decode->result->server.cluster)};
    const struct jsz_visitor visitor = {.context = &jsz,
                                        .on_meta = on_meta,
                                        .on_account = on_account,
                                        .on_stream = on_stream,
                                        .on_account_end = put_sorted};
    struct json_reader ahead = *in;
    bool is_object = json_next(&ahead) == JSON_OBJECT;
    struct jsz_summary summary;
    bool is_whole = jsz_read(in, &visitor, &summary);
    decode->result->streams = summary.streams;
    decode->result->consumers = summary.consumers;
    if (!is_object || context->kind == ASK_META) {
        return;
    }
    decode_put_lost(decode, "streams of a reply", jsz.lost);
    const struct event event = {
        .type = EVT_STREAMS,
        .u.streams = {
            .server = jsz.server,
            .cluster = jsz.cluster,
            .streams = jsz.streams,
            .is_leaders_only = context->asked_leaders_only && !jsz.has_other_leaders,
            .has_config = context->kind == ASK_CONFIGS,
            .is_complete = is_whole && !summary.is_disabled && jsz.lost == 0 &&
                           summary.accounts >= summary.accounts_total,
            .is_disabled = summary.is_disabled,
            .has_consumers = context->asked_consumers,
            .file_bytes = summary.used_bytes,
            .file_limit_bytes = summary.limit_bytes > 0 ? summary.limit_bytes : 0,
            .memory_bytes = summary.memory_bytes,
            .memory_limit_bytes = summary.memory_limit_bytes,
            .sole_durables = context->asked_consumers ? jsz.sole_durables : NULL,
            .limits = context->asked_consumers && summary.limits.length > strlen("{}")
                          ? decode_raw(decode, summary.limits)
                          : NULL,
        }};
    decode_put(decode, &event);
}

/* ---- a stream from another reply ---- */

static void begin_account(struct jsz *jsz, struct decode *decode, const struct jsz_account *account)
{
    *jsz = (struct jsz){.decode = decode,
                        .server = decode->result->server.name,
                        .cluster = decode_text_or_null(decode->result->server.cluster)};
    (void)on_account(jsz, account);
}

void decode_jsz_stream(struct decode *decode, const struct jsz_account *account,
                       const struct jsz_stream *stream)
{
    struct jsz jsz;
    begin_account(&jsz, decode, account);
    report_stream(&jsz, stream);
}

void decode_jsz_consumers(struct decode *decode, const struct jsz_account *account,
                          const struct jsz_stream *stream)
{
    struct jsz jsz;
    begin_account(&jsz, decode, account);
    put_consumers(&jsz, stream);
}
