/*
 * decode_jsz.c - JSZ: the meta group and every stream of a server.
 *
 * Why:   one reply may be megabytes and thousands of streams; no tree is ever built of it.
 * How:   members are decoded where they stand when what they need came before (it always does in
 *        real replies), else their span is read at the end of the object.
 *        Streams are told in the order of their names, but where only leaders were asked: those
 *        lists are long, and each stream is told once.
 * Rules: only a server that names itself leader is believed about the peers: followers of 2.15 list
 *        their own view.
 * See:   src/feeds/decode/decode_stream.c; nats-server server/monitor.go Jsz
 */
#include "decode.h"

#include <stdlib.h>
#include <string.h>

#define SORTED_STREAMS 256 /* together; a longer list is sorted by parts */

struct jsz {
    struct decode *decode;
    int64_t streams; /* put */
    bool has_other_leaders;
    int64_t lost; /* streams beyond the limit */
    int64_t accounts;
    int64_t accounts_total; /* -1 not said */
    bool is_disabled;
};

/* ---- meta_cluster ---- */

struct meta {
    char leader[DECODE_NAME_BYTES];
    bool is_leader;
    int64_t size;
    int64_t quorum_needed;
    int64_t pending;
    int64_t peers;
    int64_t lost; /* peers beyond the limit */
};

static void read_peer(const struct decode *decode, struct json_reader *in, struct meta *meta)
{
    char peer[DECODE_NAME_BYTES] = "";
    struct event event = {.type = EVT_META_PEER,
                          .u.meta_peer = {.server = decode->result->server.name, .peer = peer}};
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            decode_name(in, peer);
        } else if (json_key_is(in, "current")) {
            json_read_bool(in, &event.u.meta_peer.is_current);
        } else if (json_key_is(in, "offline")) {
            json_read_bool(in, &event.u.meta_peer.is_offline);
        } else if (json_key_is(in, "active")) {
            json_read_i64(in, &event.u.meta_peer.active_ns);
        } else if (json_key_is(in, "lag")) {
            json_read_i64(in, &event.u.meta_peer.lag);
        } else {
            json_skip(in);
        }
    }
    if (in->has_failed || peer[0] == '\0') {
        return;
    }
    if (meta->peers < DECODE_PEERS) {
        decode_put(decode, &event);
        meta->peers++;
    } else {
        meta->lost++;
    }
}

static void read_peers(const struct decode *decode, struct json_reader *in, struct meta *meta)
{
    enum json_token token;
    if (!json_enter_array(in)) {
        return;
    }
    while (json_element(in, &token)) {
        if (token == JSON_OBJECT) {
            read_peer(decode, in, meta);
        } else {
            json_skip_rest(in, token);
        }
    }
}

static void put_meta(const struct decode *decode, const struct meta *meta)
{
    const struct decode_server *server = &decode->result->server;
    decode_put(decode, &(struct event){.type = EVT_META,
                                       .u.meta = {
                                           .server = server->name,
                                           .cluster = decode_text_or_null(server->cluster),
                                           .leader = decode_text_or_null(meta->leader),
                                           .is_leader = meta->is_leader,
                                           .size = meta->size,
                                           .quorum_needed = meta->quorum_needed,
                                           .pending = meta->pending,
                                           .peers = meta->peers,
                                       }});
}

static void read_meta(const struct decode *decode, struct json_reader *in)
{
    struct meta meta;
    const char *peers = NULL;
    size_t peers_bytes = 0;
    memset(&meta, 0, sizeof(meta));
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "leader")) {
            decode_name(in, meta.leader);
        } else if (json_key_is(in, "replicas")) {
            json_read_raw(in, &peers, &peers_bytes);
        } else if (json_key_is(in, "cluster_size")) {
            json_read_i64(in, &meta.size);
        } else if (json_key_is(in, "quorum_needed")) {
            json_read_i64(in, &meta.quorum_needed);
        } else if (json_key_is(in, "pending")) {
            json_read_i64(in, &meta.pending);
        } else {
            json_skip(in);
        }
    }
    if (in->has_failed) {
        return;
    }
    meta.is_leader =
        meta.leader[0] != '\0' && strcmp(meta.leader, decode->result->server.name) == 0;
    if (meta.is_leader && peers != NULL) {
        struct json_reader list;
        json_begin(&list, peers, peers_bytes);
        read_peers(decode, &list, &meta);
        decode_put_lost(decode, "peers of the meta group", meta.lost);
    }
    put_meta(decode, &meta);
}

/* ---- account_details ---- */

static void read_stream(struct jsz *jsz, struct json_reader *in,
                        const struct decode_account *account)
{
    bool is_leader = false;
    if (decode_stream(jsz->decode, in, account, &is_leader)) {
        jsz->streams++;
        jsz->has_other_leaders = jsz->has_other_leaders || !is_leader;
    }
}

/* A stream of the list: its text, and its name as it stands there. */
struct listed {
    const char *text, *name;
    size_t bytes, name_bytes;
};

static int by_name(const void *a, const void *b)
{
    const struct listed *one = a;
    const struct listed *other = b;
    size_t least = one->name_bytes < other->name_bytes ? one->name_bytes : other->name_bytes;
    int order = least > 0 ? memcmp(one->name, other->name, least) : 0;
    return order != 0
               ? order
               : (one->name_bytes > other->name_bytes) - (one->name_bytes < other->name_bytes);
}

/* Pass over the object that in stands in, and say where it is. */
static struct listed take_listed(struct json_reader *in)
{
    struct listed listed = {.text = in->text + in->at - 1};
    json_skip_rest(in, JSON_OBJECT);
    listed.bytes = (size_t)(in->text + in->at - listed.text);
    struct json_reader one;
    json_begin(&one, listed.text, listed.bytes);
    json_next(&one);
    while (json_key(&one)) {
        if (json_key_is(&one, "name")) {
            if (json_next(&one) == JSON_STRING) {
                listed.name = one.token;
                listed.name_bytes = one.token_length;
            }
            break;
        }
        json_skip(&one);
    }
    return listed;
}

static void put_sorted(struct jsz *jsz, const struct decode_account *account, struct listed *list,
                       size_t count)
{
    qsort(list, count, sizeof(*list), by_name);
    for (size_t i = 0; i < count; i++) {
        struct json_reader one;
        json_begin(&one, list[i].text, list[i].bytes);
        json_next(&one);
        read_stream(jsz, &one, account);
    }
}

/* Servers list streams in any order; told in the order of their names a recording is a fifth
 * smaller.
 */
static void read_streams(struct jsz *jsz, struct json_reader *in,
                         const struct decode_account *account)
{
    struct listed list[SORTED_STREAMS];
    size_t count = 0;
    enum json_token token;
    if (!json_enter_array(in)) {
        return;
    }
    while (json_element(in, &token)) {
        int64_t taken = jsz->streams + (int64_t)count;
        if (token != JSON_OBJECT || taken >= DECODE_STREAMS) {
            jsz->lost += token == JSON_OBJECT ? 1 : 0;
            json_skip_rest(in, token);
        } else if (jsz->decode->context->asked_leaders_only) {
            read_stream(jsz, in, account);
        } else {
            list[count] = take_listed(in);
            count += in->has_failed ? 0 : 1;
        }
        if (count == SORTED_STREAMS) {
            put_sorted(jsz, account, list, count);
            count = 0;
        }
    }
    put_sorted(jsz, account, list, count);
}

static struct decode_account account_of(const char *name, const char *key)
{
    return (struct decode_account){name, key[0] != '\0' && strcmp(key, name) != 0 ? key : NULL};
}

/* One account; in stands inside. Servers write name and key first, which saves a second pass. */
static void read_account(struct jsz *jsz, struct json_reader *in)
{
    char name[DECODE_NAME_BYTES] = "";
    char key[DECODE_NAME_BYTES] = "";
    const char *streams = NULL;
    size_t streams_bytes = 0;
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            decode_name(in, name);
        } else if (json_key_is(in, "id")) {
            decode_name(in, key);
        } else if (json_key_is(in, "stream_detail") && name[0] != '\0' && key[0] != '\0') {
            const struct decode_account account = account_of(name, key);
            read_streams(jsz, in, &account);
        } else if (json_key_is(in, "stream_detail")) {
            json_read_raw(in, &streams, &streams_bytes);
        } else {
            json_skip(in);
        }
    }
    if (!in->has_failed && streams != NULL && name[0] != '\0') {
        const struct decode_account account = account_of(name, key);
        struct json_reader list;
        json_begin(&list, streams, streams_bytes);
        read_streams(jsz, &list, &account);
    }
    jsz->accounts++;
}

static void read_accounts(struct jsz *jsz, struct json_reader *in)
{
    enum json_token token;
    if (!json_enter_array(in)) {
        return;
    }
    while (json_element(in, &token)) {
        if (token == JSON_OBJECT) {
            read_account(jsz, in);
        } else {
            json_skip_rest(in, token);
        }
    }
}

static void put_streams(const struct jsz *jsz, bool has_failed)
{
    const struct decode *decode = jsz->decode;
    const struct decode_server *server = &decode->result->server;
    bool is_complete =
        !has_failed && !jsz->is_disabled && jsz->lost == 0 && jsz->accounts >= jsz->accounts_total;
    decode_put(decode, &(struct event){.type = EVT_STREAMS,
                                       .u.streams = {
                                           .server = server->name,
                                           .cluster = decode_text_or_null(server->cluster),
                                           .streams = jsz->streams,
                                           .is_leaders_only = decode->context->asked_leaders_only &&
                                                              !jsz->has_other_leaders,
                                           .has_config = decode->context->kind == ASK_CONFIGS,
                                           .is_complete = is_complete,
                                           .is_disabled = jsz->is_disabled,
                                           .has_consumers = decode->context->asked_consumers,
                                       }});
}

void decode_jsz(struct decode *decode, struct json_reader *in)
{
    struct jsz jsz = {.decode = decode, .accounts_total = -1};
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        if (json_key_is(in, "meta_cluster")) {
            read_meta(decode, in);
        } else if (json_key_is(in, "account_details")) {
            read_accounts(&jsz, in);
        } else if (json_key_is(in, "streams")) {
            json_read_i64(in, &decode->result->streams);
        } else if (json_key_is(in, "disabled")) {
            json_read_bool(in, &jsz.is_disabled);
        } else if (json_key_is(in, "total")) {
            json_read_i64(in, &jsz.accounts_total);
        } else {
            json_skip(in);
        }
    }
    if (decode->context->kind != ASK_META) {
        decode_put_lost(decode, "streams of a reply", jsz.lost);
        put_streams(&jsz, in->has_failed);
    }
}
