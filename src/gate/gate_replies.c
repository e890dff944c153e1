/*
 * gate_replies.c - decode the servers' JSZ replies, and decide when there are enough of them.
 *
 * See: gate_replies.h; tests/unit/gate/test_gate.c
 */
#include "farshore/gate/gate_replies.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/feeds/survey.h"
#include "farshore/store/store.h"

#define STAGES_CATCH_UP "2.12.4"
#define IN_CONTACT_NS (3 * NS_PER_S) /* the meta leader sends a heartbeat each second */

void gate_replies_begin(struct gate_replies *replies, const char *region, const char *name)
{
    *replies = (struct gate_replies){.region = region, .name = name};
    ready_facts_begin(&replies->others, alloc_heap());
}

void gate_replies_end(struct gate_replies *replies)
{
    ready_facts_end(&replies->others);
    free(replies->servers);
    free(replies->mirrors);
    free(replies->replicas);
    gate_records_end(&replies->records);
    *replies = (struct gate_replies){0};
}

static const char *keep(struct gate_replies *replies, const char *text)
{
    const char *copy = ready_text(&replies->others, text);
    return copy != NULL ? copy : "";
}

/* Room for one more row; NULL without memory. */
static void *grow(struct gate_replies *replies, void *rows, size_t count, size_t size)
{
    void *more = reallocarray(rows, count + 1, size);
    replies->others.has_failed = replies->others.has_failed || more == NULL;
    return more;
}

struct reading {
    struct gate_replies *replies;
    const char *region;
    int64_t most_replicas;
};

static void take_mirror(struct gate_replies *replies, const struct gate_replica *replica,
                        const struct jsz_stream *stream)
{
    struct tail_record tail;
    char home[PLAN_HOME_BYTES], mirrored[JSZ_NAME_BYTES];
    const char *origin =
        json_get_text(stream_config_of(stream->config).mirror.name, "", mirrored, sizeof(mirrored))
            ? mirrored
            : home_marker_origin(stream->name);
    if (origin == NULL || !json_get_text(plan_find_home(stream->config), "", home, sizeof(home)) ||
        !json_is_text(json_span_text(home), "cluster", replies->region)) {
        return;
    }
    struct gate_mirror *rows =
        grow(replies, replies->mirrors, replies->mirror_count, sizeof(*rows));
    if (rows != NULL) {
        bool has_record = tail_record_read(stream->config, &tail);
        replies->mirrors = rows;
        rows[replies->mirror_count++] =
            (struct gate_mirror){.name = {replica->name.account, keep(replies, origin)},
                                 .replica = *replica,
                                 .created_ns = stream->created_ns,
                                 .origin_created_ns = tail.origin_created_ns,
                                 .has_after_seq = has_record,
                                 .after_seq = tail_record_needed_after(&tail)};
    }
}

static uint64_t hash_version(struct json_span config)
{
    const struct json_span parts[] = {json_get(config, "subjects"), plan_find_home(config),
                                      replaced_read(config)};
    uint64_t hash = HASH_SEED;
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        hash = hash_bytes(hash_u64(hash, parts[i].length), parts[i].text, parts[i].length);
    }
    return hash;
}

static void take_journal(struct gate_replies *replies, struct gate_replica *replica,
                         const struct jsz_stream *stream)
{
    struct gate_records *records = &replies->records;
    gate_records_add(records, replica->name.account,
                     replica->is_elsewhere ? replaced_read(stream->config) : (struct json_span){0});
    replies->others.has_failed = replies->others.has_failed || records->has_failed;
    replica->record = records->has_failed ? NULL : records->rows[records->count - 1].entries;
}

static void take_stream(void *context, const struct jsz_account *account, struct json_reader *in)
{
    struct reading *reading = context;
    struct gate_replies *replies = reading->replies;
    struct json_span text = json_read_span(in);
    struct json_reader again = json_reader(text);
    struct jsz_stream stream;
    char group[JSZ_NAME_BYTES] = "";
    struct gate_replica *rows =
        jsz_read_stream(&again, &stream)
            ? grow(replies, replies->replicas, replies->replica_count, sizeof(*rows))
            : NULL;
    if (rows == NULL) {
        return;
    }
    const char *key = keep(replies, account->key[0] != '\0' ? account->key : account->name);
    (void)json_get_text(text, "stream_raft_group", group, sizeof(group));
    replies->replicas = rows;
    struct gate_replica *replica = &rows[replies->replica_count++];
    *replica = (struct gate_replica){.name = {key, keep(replies, stream.name)},
                                     .group = keep(replies, group),
                                     .created_ns = stream.created_ns,
                                     .region = reading->region,
                                     .is_elsewhere = strcmp(reading->region, replies->region) != 0,
                                     .has_leader = stream.leader[0] != '\0',
                                     .has_subjects = json_has(stream.config, "subjects"),
                                     .version = hash_version(stream.config)};
    (void)json_get_i64(stream.config, "num_replicas", &replica->replicas);
    if (replica->replicas > reading->most_replicas) {
        reading->most_replicas = replica->replicas;
    }
    if (strcmp(stream.name, REPLACED_STREAM) == 0) {
        take_journal(replies, replica, &stream);
    } else if (replica->is_elsewhere) {
        take_mirror(replies, replica, &stream);
    }
}

static bool wants_account(void *, const struct jsz_account *)
{
    return true;
}

static void take_leader(struct gate_replies *replies, const struct jsz_server *server,
                        struct json_span peers)
{
    AUTO_FREE char *text = strndup(peers.length > 0 ? peers.text : "", peers.length);
    replies->others.has_failed = replies->others.has_failed || text == NULL;
    replies->leader = keep(replies, server->name);

    replies->leader_peers = keep(replies, text);
    replies->leader_time_ns = server->time_ns;
}

static bool lists_own_peer(const struct gate_replies *replies, struct json_span peers)
{
    struct json_reader in = json_reader(peers);
    struct jsz_peer peer;
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        if (jsz_read_peer(&in, &peer) && store_has_peer(replies->own_peers, peer.name)) {
            return true;
        }
    }
    return false;
}

/*
 * Leaf nodes reply too if they share the system account, with or without a domain name. A server that
 * has joined since the store was written is known by its leader, at the latest in the next round.
 */
static bool is_in_other_domain(const struct gate_replies *replies, const struct jsz_reply *reply)
{
    struct jsz_summary summary;
    if (replies->own_peers == NULL || store_has_peer(replies->own_peers, reply->server.name) ||
        !jsz_decode(reply->data, &(struct jsz_visitor){0}, &summary) || summary.is_disabled) {
        return false;
    }
    return !summary.has_meta || !(store_has_peer(replies->own_peers, summary.meta.leader) ||
                                  text_equal(replies->own_leader, summary.meta.leader) ||
                                  lists_own_peer(replies, summary.meta.peers));
}

void gate_replies_take(struct gate_replies *replies, const char *text, size_t length)
{
    struct jsz_reply reply;
    struct jsz_summary summary;
    if (!jsz_decode_reply(json_span(text, length), &reply) || reply.server.name[0] == '\0' ||
        gate_replies_find(replies, reply.server.name) != NULL) {
        return;
    }
    if (is_in_other_domain(replies, &reply)) {
        replies->has_other_domain = true;
        return;
    }
    bool is_other = strcmp(reply.server.cluster, replies->region) != 0;
    struct reading reading = {.replies = replies, .region = keep(replies, reply.server.cluster)};
    const struct jsz_visitor visitor = {
        .context = &reading, .on_account = wants_account, .on_stream = take_stream};
    if (!jsz_decode(reply.data, &visitor, &summary) || summary.is_disabled || !summary.has_meta ||
        (is_other && !survey_decode_jsz(text, length, NULL, &replies->others))) {
        return;
    }
    struct gate_server *rows =
        grow(replies, replies->servers, replies->server_count, sizeof(*rows));
    if (rows == NULL) {
        return;
    }
    replies->servers = rows;
    rows[replies->server_count++] =
        (struct gate_server){keep(replies, reply.server.name), reading.region,
                             keep(replies, summary.meta.leader), reading.most_replicas};
    replies->has_old_server =
        replies->has_old_server || strverscmp(reply.server.version, STAGES_CATCH_UP) < 0;
    if (summary.meta.size > replies->meta_size) {
        replies->meta_size = summary.meta.size;
    }
    if (strcmp(summary.meta.leader, reply.server.name) == 0) {
        take_leader(replies, &reply.server, summary.meta.peers);
    }
}

static int compare_names(const void *left, const void *right)
{
    const struct gate_name *a = left, *b = right;
    int order = strcmp(a->stream, b->stream);
    return order != 0 ? order : strcmp(a->account, b->account);
}

void gate_sort(void *rows, size_t count, size_t size)
{
    if (count > 0) {
        qsort(rows, count, size, compare_names);
    }
}

const void *gate_find(const void *rows, size_t count, size_t size, struct gate_name name,
                      size_t *found)
{
    const char *first = count > 0 ? bsearch(&name, rows, count, size, compare_names) : NULL;
    *found = 0;
    if (first == NULL) {
        return NULL;
    }
    while (first != rows && compare_names(first - size, &name) == 0) {
        first -= size;
    }
    size_t most = count - (size_t)(first - (const char *)rows) / size;
    while (*found < most && compare_names(first + *found * size, &name) == 0) {
        ++*found;
    }
    return first;
}

void gate_replies_settle(struct gate_replies *replies)
{
    ready_facts_settle(&replies->others);
    gate_sort(replies->mirrors, replies->mirror_count, sizeof(*replies->mirrors));
    gate_sort(replies->replicas, replies->replica_count, sizeof(*replies->replicas));
}

const struct gate_server *gate_replies_find(const struct gate_replies *replies, const char *name)
{
    for (size_t i = 0; i < replies->server_count; i++) {
        if (text_equal(replies->servers[i].name, name)) {
            return &replies->servers[i];
        }
    }
    return NULL;
}

/* leader: count only its followers, and the leader itself; NULL counts all. */
static int64_t count_others(const struct gate_replies *replies, const char *leader)
{
    int64_t count = 0;
    for (size_t i = 0; i < replies->server_count; i++) {
        const struct gate_server *server = &replies->servers[i];
        bool is_counted = strcmp(server->region, replies->region) != 0 &&
                          (leader == NULL || strcmp(server->leader, leader) == 0);
        count += is_counted ? 1 : 0;
    }
    return count;
}

int64_t gate_replies_count_others(const struct gate_replies *replies)
{
    return count_others(replies, NULL);
}

static bool have_live_peers_replied(const struct gate_replies *replies)
{
    struct json_reader in = json_reader(json_span_text(replies->leader_peers));
    struct jsz_peer peer;
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        /* A new leader reports a peer that it has never had contact with as active 0 s ago. */
        if (jsz_read_peer(&in, &peer) && !peer.is_offline && peer.active_ns > 0 &&
            peer.active_ns < IN_CONTACT_NS && !text_equal(peer.name, replies->name) &&
            gate_replies_find(replies, peer.name) == NULL) {
            return false;
        }
    }
    return true;
}

bool gate_replies_are_complete(const struct gate_replies *replies, bool is_final)
{
    int64_t others = gate_replies_count_others(replies);
    if (others == 0 || replies->others.has_failed) {
        return false;
    }
    bool is_running = gate_replies_find(replies, replies->name) != NULL;
    /* A server that was removed from the meta group replies too, or is the gate's own. */
    int64_t servers = replies->own_peers != NULL ? store_count_peers(replies->own_peers) : 0;
    servers = servers > replies->meta_size ? servers : replies->meta_size;
    if ((int64_t)replies->server_count >= servers - (is_running ? 0 : 1)) {
        return true;
    }
    if (replies->leader != NULL) {
        /* During a rescue, half of the meta group has a leader. */
        return ((int64_t)replies->server_count > replies->meta_size / 2 ||
                others > (replies->meta_size - 1) / 2) &&
               have_live_peers_replied(replies);
    }
    return is_final && others >= replies->meta_size / 2;
}

bool gate_replies_have_majority(const struct gate_replies *replies)
{
    return gate_replies_count_others(replies) > replies->meta_size / 2;
}

bool gate_replies_await_server(const struct gate_replies *replies)
{
    int64_t others = gate_replies_count_others(replies), all = (int64_t)replies->server_count;
    return others > 0 && others < all && count_others(replies, "") == others &&
           all + 1 > replies->meta_size / 2;
}
