/*
 * decode_stream.c - one stream of a JSZ reply: its state, its mirror, its config.
 *
 * Why:   true lag needs each replica's own last sequence; loss needs creation times and counts;
 *        a failover needs the config's own bytes.
 * How:   members into one struct, then up to three events.
 * Rules: sequences are exact. The mirror's state is believed from the stream's leader only. The
 *        config's raw text is never changed: a promotion edits it as text.
 * See:   src/feeds/decode/decode_jsz.c; nats-server server/monitor.go StreamDetail
 */
#include "decode.h"

#include <string.h>

#include "farshore/base/hash.h"

struct stream {
    char name[DECODE_NAME_BYTES];
    char leader[DECODE_NAME_BYTES];
    bool has_cluster;
    bool has_mirror;
    struct evt_stream state;
    char origin[DECODE_NAME_BYTES];
    char external[DECODE_NAME_BYTES];
    char error[DECODE_NAME_BYTES];
    int64_t mirror_lag;
    int64_t mirror_active_ns;
    const char *config, *consumers;
    size_t config_bytes, consumers_bytes;
};

struct config {
    char subjects[DECODE_SUBJECTS_BYTES];
    char origin[DECODE_NAME_BYTES];
    char external[DECODE_NAME_BYTES];
    char retention[32];
    char storage[32];
    int64_t replicas;
    char sources[DECODE_SUBJECTS_BYTES]; /* names, joined by blanks */
};

/* What a server says of a peer whose name it has not heard yet (nats-server
 * server/jetstream_cluster.go). */
static const char nameless[] = "Server name unknown at this time";

static void put_replica(struct decode *decode, const char *peer)
{
    const struct decode_server *server = &decode->result->server;
    uint64_t hash = hash_finish(hash_text(HASH_SEED, peer));
    if (peer[0] == '\0' || strcmp(peer, server->name) == 0 ||
        strncmp(peer, nameless, sizeof(nameless) - 1) == 0 ||
        decode->replica_count == DECODE_REPLICAS) {
        return;
    }
    for (size_t i = 0; i < decode->replica_count; i++) {
        if (decode->replicas[i] == hash) {
            return;
        }
    }
    decode->replicas[decode->replica_count++] = hash;
    decode_put(decode, &(struct event){.type = EVT_REPLICA,
                                       .u.replica = {.server = server->name,
                                                     .cluster = server->cluster,
                                                     .peer = peer}});
}

/* Names of the group's other servers; each once a reply. */
static void read_replicas(struct decode *decode, struct json_reader *in)
{
    enum json_token token;
    if (!json_enter_array(in)) {
        return;
    }
    while (json_element(in, &token)) {
        char peer[DECODE_NAME_BYTES] = "";
        if (token != JSON_OBJECT) {
            json_skip_rest(in, token);
            continue;
        }
        while (json_key(in)) {
            if (json_key_is(in, "name")) {
                decode_name(in, peer);
            } else {
                json_skip(in);
            }
        }
        if (!in->has_failed) {
            put_replica(decode, peer);
        }
    }
}

/* The stream's group; its members are of this server's region only when the cluster is. */
static void read_cluster(struct decode *decode, struct json_reader *in, struct stream *stream)
{
    const char *replicas = NULL;
    size_t replicas_bytes = 0;
    char cluster[DECODE_NAME_BYTES] = "";
    if (!json_enter_object(in)) {
        return;
    }
    stream->has_cluster = true;
    while (json_key(in)) {
        if (json_key_is(in, "leader")) {
            decode_name(in, stream->leader);
        } else if (json_key_is(in, "name")) {
            decode_name(in, cluster);
        } else if (json_key_is(in, "replicas")) {
            json_read_raw(in, &replicas, &replicas_bytes);
        } else {
            json_skip(in);
        }
    }
    bool is_ours = cluster[0] != '\0' && strcmp(cluster, decode->result->server.cluster) == 0;
    if (!in->has_failed && is_ours && replicas != NULL) {
        struct json_reader list;
        json_begin(&list, replicas, replicas_bytes);
        read_replicas(decode, &list);
    }
}

static void read_state(struct json_reader *in, struct evt_stream *state)
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "messages")) {
            json_read_i64(in, &state->msgs);
        } else if (json_key_is(in, "bytes")) {
            json_read_i64(in, &state->bytes);
        } else if (json_key_is(in, "first_seq")) {
            json_read_u64(in, &state->first_seq);
        } else if (json_key_is(in, "last_seq")) {
            json_read_u64(in, &state->last_seq);
        } else if (json_key_is(in, "last_ts")) {
            decode_time(in, &state->last_ts_ns);
        } else if (json_key_is(in, "num_deleted")) {
            json_read_i64(in, &state->deleted);
        } else if (json_key_is(in, "consumer_count")) {
            json_read_i64(in, &state->consumers);
        } else {
            json_skip(in);
        }
    }
}

/* The member "external" of a mirror: its API prefix. */
static void read_external(struct json_reader *in, char out[DECODE_NAME_BYTES])
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "api")) {
            decode_name(in, out);
        } else {
            json_skip(in);
        }
    }
}

static void read_mirror_error(struct json_reader *in, char out[DECODE_NAME_BYTES])
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "description")) {
            decode_name(in, out);
        } else {
            json_skip(in);
        }
    }
}

static void read_mirror(struct json_reader *in, struct stream *stream)
{
    if (!json_enter_object(in)) {
        return;
    }
    stream->has_mirror = true;
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            decode_name(in, stream->origin);
        } else if (json_key_is(in, "external")) {
            read_external(in, stream->external);
        } else if (json_key_is(in, "lag")) {
            json_read_i64(in, &stream->mirror_lag);
        } else if (json_key_is(in, "active")) {
            json_read_i64(in, &stream->mirror_active_ns);
        } else if (json_key_is(in, "error")) {
            read_mirror_error(in, stream->error);
        } else {
            json_skip(in);
        }
    }
}

static void read_members(struct decode *decode, struct json_reader *in, struct stream *stream)
{
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            decode_name(in, stream->name);
        } else if (json_key_is(in, "created")) {
            decode_time(in, &stream->state.created_ns);
        } else if (json_key_is(in, "cluster")) {
            read_cluster(decode, in, stream);
        } else if (json_key_is(in, "state")) {
            read_state(in, &stream->state);
        } else if (json_key_is(in, "mirror")) {
            read_mirror(in, stream);
        } else if (json_key_is(in, "config")) {
            json_read_raw(in, &stream->config, &stream->config_bytes);
        } else if (json_key_is(in, "consumer_detail")) {
            json_read_raw(in, &stream->consumers, &stream->consumers_bytes);
        } else {
            json_skip(in);
        }
    }
}

/* ---- config ---- */

/* Words joined by blanks; what does not fit is an ellipsis. */
struct joined {
    char *out; /* DECODE_SUBJECTS_BYTES */
    size_t used;
    bool is_full;
};

static void join(struct joined *joined, const char *word)
{
    static const char mark[] = " \xe2\x80\xa6";
    size_t length = strlen(word);
    if (joined->is_full) {
        return;
    }
    joined->is_full = joined->used + 1 + length + sizeof(mark) > DECODE_SUBJECTS_BYTES;
    if (joined->is_full) {
        memcpy(joined->out + joined->used, mark, sizeof(mark));
        return;
    }
    if (joined->used > 0) {
        joined->out[joined->used++] = ' ';
    }
    memcpy(joined->out + joined->used, word, length + 1);
    joined->used += length;
}

static void read_subjects(struct json_reader *in, char *out)
{
    struct joined joined = {.out = out};
    if (!json_enter_array(in)) {
        return;
    }
    while (json_text_element(in)) {
        char subject[DECODE_NAME_BYTES];
        decode_name_token(in, subject);
        join(&joined, subject);
    }
}

static void read_config_mirror(struct json_reader *in, struct config *config)
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            decode_name(in, config->origin);
        } else if (json_key_is(in, "external")) {
            read_external(in, config->external);
        } else {
            json_skip(in);
        }
    }
}

static void read_config_sources(struct json_reader *in, struct config *config)
{
    struct joined joined = {.out = config->sources};
    enum json_token token;
    if (!json_enter_array(in)) {
        return;
    }
    while (json_element(in, &token)) {
        char name[DECODE_NAME_BYTES] = "";
        if (token != JSON_OBJECT) {
            json_skip_rest(in, token);
            continue;
        }
        while (json_key(in)) {
            if (json_key_is(in, "name")) {
                decode_name(in, name);
            } else {
                json_skip(in);
            }
        }
        join(&joined, name);
    }
}

static bool read_config(const char *bytes, size_t count, struct config *config)
{
    struct json_reader in;
    memset(config, 0, sizeof(*config));
    json_begin(&in, bytes, count);
    if (!json_enter_object(&in)) {
        return false;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "subjects")) {
            read_subjects(&in, config->subjects);
        } else if (json_key_is(&in, "mirror")) {
            read_config_mirror(&in, config);
        } else if (json_key_is(&in, "sources")) {
            read_config_sources(&in, config);
        } else if (json_key_is(&in, "retention")) {
            json_read_text(&in, config->retention, sizeof(config->retention));
        } else if (json_key_is(&in, "storage")) {
            json_read_text(&in, config->storage, sizeof(config->storage));
        } else if (json_key_is(&in, "num_replicas")) {
            json_read_i64(&in, &config->replicas);
        } else {
            json_skip(&in);
        }
    }
    return !in.has_failed;
}

static bool wants_raw(const struct decode_context *context, const char *account, const char *stream,
                      bool is_mirror)
{
    return context->keeps_raw || is_mirror ||
           (context->is_origin != NULL &&
            context->is_origin(context->origin_context, account, stream));
}

static void put_config(struct decode *decode, const struct stream *stream,
                       const struct decode_account *account)
{
    const struct decode_server *server = &decode->result->server;
    struct config config;
    if (stream->config == NULL || !read_config(stream->config, stream->config_bytes, &config)) {
        return;
    }
    bool is_mirror = config.origin[0] != '\0';
    const char *raw = wants_raw(decode->context, account->name, stream->name, is_mirror)
                          ? decode_raw(decode, stream->config, stream->config_bytes)
                          : NULL;
    decode_put(decode, &(struct event){.type = EVT_STREAM_CONFIG,
                                       .u.stream_config = {
                                           .server = server->name,
                                           .cluster = decode_text_or_null(server->cluster),
                                           .account = account->name,
                                           .account_key = account->key,
                                           .stream = stream->name,
                                           .subjects = decode_text_or_null(config.subjects),
                                           .origin = decode_text_or_null(config.origin),
                                           .external = decode_text_or_null(config.external),
                                           .retention = decode_text_or_null(config.retention),
                                           .storage = decode_text_or_null(config.storage),
                                           .replicas = config.replicas,
                                           .sources = decode_text_or_null(config.sources),
                                           .raw = raw,
                                       }});
}

/* ---- events ---- */

static void put_mirror(const struct decode *decode, const struct stream *stream,
                       const struct decode_account *account)
{
    const struct decode_server *server = &decode->result->server;
    decode_put(decode, &(struct event){.type = EVT_MIRROR,
                                       .u.mirror = {
                                           .server = server->name,
                                           .cluster = decode_text_or_null(server->cluster),
                                           .account = account->name,
                                           .account_key = account->key,
                                           .stream = stream->name,
                                           .origin = decode_text_or_null(stream->origin),
                                           .external = decode_text_or_null(stream->external),
                                           .lag = stream->mirror_lag,
                                           .active_ns = stream->mirror_active_ns,
                                           .error = decode_text_or_null(stream->error),
                                       }});
}

bool decode_stream(struct decode *decode, struct json_reader *in,
                   const struct decode_account *account, bool *is_leader)
{
    const struct decode_server *server = &decode->result->server;
    struct stream stream;
    memset(&stream, 0, sizeof(stream));
    stream.mirror_active_ns = -1;
    read_members(decode, in, &stream);
    if (in->has_failed || stream.name[0] == '\0') {
        return false;
    }
    if (!stream.has_cluster) {
        memcpy(stream.leader, server->name, sizeof(stream.leader)); /* a server on its own */
    }
    *is_leader = strcmp(stream.leader, server->name) == 0;
    struct event event = {.type = EVT_STREAM, .u.stream = stream.state};
    event.u.stream.server = server->name;
    event.u.stream.cluster = decode_text_or_null(server->cluster);
    event.u.stream.account = account->name;
    event.u.stream.account_key = account->key;
    event.u.stream.stream = stream.name;
    event.u.stream.leader = decode_text_or_null(stream.leader);
    event.u.stream.is_leader = *is_leader;
    decode_put(decode, &event);
    if (stream.has_mirror && *is_leader) {
        put_mirror(decode, &stream, account);
    }
    put_config(decode, &stream, account);
    bool is_origin =
        !stream.has_mirror && wants_raw(decode->context, account->name, stream.name, false);
    if (stream.consumers != NULL && is_origin) {
        decode_consumers(decode, &(struct decode_list){.account = account,
                                                       .stream = stream.name,
                                                       .text = stream.consumers,
                                                       .bytes = stream.consumers_bytes,
                                                       .is_leader = *is_leader});
    }
    return true;
}
