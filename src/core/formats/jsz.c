/*
 * jsz.c - the tables of a JSZ reply, and the walk over its accounts.
 *
 * How: servers write an account's name and key before its streams, which are then visited in place.
 *      In any other order the streams wait as a span until the account's object ends.
 * See: tests/unit/core/formats/test_jsz.c
 */
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/stream_limits.h"

#include <string.h>

/* Servers report their tags in lower case. */
static void read_tags(struct json_reader *in, void *target)
{
    struct jsz_server *server = target;
    server->tags = json_read_span(in);
    for (struct json_list tags = json_list(server->tags, ""); json_list_string(&tags);) {
        server->has_gate = server->has_gate || json_is_text(tags.item, "", GATE_SERVER_TAG);
    }
}

const struct json_field jsz_server_fields[] = {
    {"name", JSON_AS_NAME(struct jsz_server, name)},
    {"id", JSON_AS_NAME(struct jsz_server, id)},
    {"cluster", JSON_AS_NAME(struct jsz_server, cluster)},
    {"host", JSON_AS_NAME(struct jsz_server, host)},
    {"domain", JSON_AS_NAME(struct jsz_server, domain)},
    {"ver", JSON_AS_TEXT(struct jsz_server, version)},
    {"jetstream", JSON_AS_BOOL(struct jsz_server, has_jetstream)},
    {"tags", JSON_AS_CALL(read_tags)},
    {"seq", JSON_AS_U64(struct jsz_server, seq)},
    {"time", JSON_AS_TIME(struct jsz_server, time_ns)},
    {0},
};

bool jsz_decode_reply(struct json_span text, struct jsz_reply *out)
{
    static const struct json_field fields[] = {
        {"server", JSON_AS_OBJECT(jsz_server_fields), JSON_IN(struct jsz_reply, server)},
        {"data", JSON_AS_SPAN(struct jsz_reply, data)},
        {"statsz", JSON_AS_SPAN(struct jsz_reply, statsz)},
        {0},
    };
    *out = (struct jsz_reply){0};
    return json_decode(text, fields, out);
}

bool jsz_read_peer(struct json_reader *in, struct jsz_peer *out)
{
    static const struct json_field fields[] = {
        {"name", JSON_AS_NAME(struct jsz_peer, name)},
        {"current", JSON_AS_BOOL(struct jsz_peer, is_current)},
        {"offline", JSON_AS_BOOL(struct jsz_peer, is_offline)},
        {"active", JSON_AS_I64(struct jsz_peer, active_ns)},
        {"lag", JSON_AS_I64(struct jsz_peer, lag)},
        {0},
    };
    *out = (struct jsz_peer){0};
    return json_read_object(in, fields, out) && out->name[0] != '\0';
}

/* ---- streams ---- */

static void read_filter(struct json_reader *in, void *target)
{
    struct jsz_mirror *mirror = target;
    char filter[JSZ_NAME_BYTES] = "";
    (void)json_read_text(in, filter, sizeof(filter));
    mirror->is_filtered = mirror->is_filtered || (filter[0] != '\0' && strcmp(filter, ">") != 0);
}

static void note_transform(struct json_reader *, void *target)
{
    ((struct jsz_mirror *)target)->is_filtered = true;
}

/* A quiet mirror names a prefix, but its origin is in its own account. */
static void read_external(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"api", JSON_AS_NAME(struct jsz_mirror, external_api)}, {0}};
    struct jsz_mirror *mirror = target;
    mirror->is_external = json_read_object(in, fields, mirror);
    if (strcmp(mirror->external_api, SHARE_MIRROR_API) == 0) {
        mirror->is_external = false;
        mirror->external_api[0] = '\0';
    }
}

static const struct json_field mirror_fields[] = {
    {"name", JSON_AS_NAME(struct jsz_mirror, name)},
    {"external", JSON_AS_CALL(read_external)},
    {"filter_subject", JSON_AS_CALL(read_filter)},
    {"subject_transforms", JSON_AS_EACH(note_transform)},
    {"lag", JSON_AS_I64(struct jsz_mirror, lag)},
    {"active", JSON_AS_I64(struct jsz_mirror, active_ns)},
    {"error", JSON_AS_MEMBERS({"description", JSON_AS_NAME(struct jsz_mirror, error)})},
    {0},
};

/* The numbers and the bytes in one pass. */
static void read_state(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"messages", JSON_AS_I64(struct jsz_state, messages)},
        {"bytes", JSON_AS_I64(struct jsz_state, bytes)},
        {"first_seq", JSON_AS_U64(struct jsz_state, first_seq)},
        {"last_seq", JSON_AS_U64(struct jsz_state, last_seq)},
        {"first_ts", JSON_AS_TIME(struct jsz_state, first_ns)},
        {"last_ts", JSON_AS_TIME(struct jsz_state, last_ns)},
        {"num_deleted", JSON_AS_I64(struct jsz_state, deleted)},
        {"consumer_count", JSON_AS_I64(struct jsz_state, consumers)},
        {0},
    };
    struct jsz_state *state = target;
    size_t begin = in->at;
    if (json_read_object(in, fields, state)) {
        state->raw = json_span(in->text + begin, in->at - begin);
    }
}

static const struct json_field group_fields[] = {
    {"name", JSON_AS_NAME(struct jsz_stream, cluster)},
    {"leader", JSON_AS_NAME(struct jsz_stream, leader)},
    {"raft_group", JSON_AS_NAME(struct jsz_stream, group)},
    {"replicas", JSON_AS_SPAN(struct jsz_stream, replicas)},
    {0},
};

bool jsz_read_stream(struct json_reader *in, struct jsz_stream *out)
{
    static const struct json_field fields[] = {
        {"name", JSON_AS_NAME(struct jsz_stream, name)},
        {"created", JSON_AS_TIME(struct jsz_stream, created_ns)},
        {"cluster", JSON_AS_OBJECT(group_fields), JSON_SEEN(struct jsz_stream, has_cluster)},
        {"state", JSON_AS_CALL(read_state), JSON_IN(struct jsz_stream, state)},
        {"mirror", JSON_AS_OBJECT(mirror_fields), JSON_IN(struct jsz_stream, mirror),
         JSON_SEEN(struct jsz_stream, has_mirror)},
        {"config", JSON_AS_SPAN(struct jsz_stream, config)},
        {"sources", JSON_AS_SPAN(struct jsz_stream, sources)},
        {"consumer_detail", JSON_AS_SPAN(struct jsz_stream, consumers)},
        {"direct_consumer_detail", JSON_AS_SPAN(struct jsz_stream, direct_consumers)},
        {0},
    };
    *out = (struct jsz_stream){.mirror.active_ns = -1};
    return json_read_object(in, fields, out) && out->name[0] != '\0';
}

bool jsz_is_leader(const struct jsz_stream *stream, const char *server)
{
    return !stream->has_cluster || strcmp(stream->leader, server) == 0;
}

bool jsz_decode_config(struct json_span config, struct jsz_config *out)
{
    static const struct json_field fields[] = {
        {"subjects", JSON_AS_SPAN(struct jsz_config, subjects)},
        {"retention", JSON_AS_TEXT(struct jsz_config, retention)},
        {"storage", JSON_AS_TEXT(struct jsz_config, storage)},
        {"num_replicas", JSON_AS_I64(struct jsz_config, replicas)},
        {"max_consumers", JSON_AS_I64(struct jsz_config, max_consumers)},
        {"mirror", JSON_AS_OBJECT(mirror_fields), JSON_IN(struct jsz_config, mirror)},
        {"sources", JSON_AS_SPAN(struct jsz_config, sources)},
        {"metadata", JSON_AS_SPAN(struct jsz_config, metadata)},
        {0},
    };
    *out = (struct jsz_config){.max_consumers = -1};
    bool is_whole = json_decode(config, fields, out);
    struct json_reader copied = json_reader(queue_copy_origin(out->subjects, out->metadata));
    if (json_read_name(&copied, out->mirror.name, sizeof(out->mirror.name))) {
        out->subjects = json_span(NULL, 0);
    }
    return is_whole;
}

/* ---- consumers ---- */

/* A "cluster" that is no object still counts, so that the server is not taken for the leader. */
static void read_consumer_group(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"leader", JSON_AS_NAME(struct jsz_consumer, leader)}, {0}};
    (void)json_read_object(in, fields, target);
}

static const struct json_field consumer_fields[] = {
    {"name", JSON_AS_NAME(struct jsz_consumer, name)},
    {"created", JSON_AS_TIME(struct jsz_consumer, created_ns)},
    {"ts", JSON_AS_TIME(struct jsz_consumer, now_ns)},
    {"config", JSON_AS_SPAN(struct jsz_consumer, config)},
    {"delivered",
     JSON_AS_MEMBERS({"stream_seq", JSON_AS_U64(struct jsz_consumer, delivered_seq)},
                     {"consumer_seq", JSON_AS_U64(struct jsz_consumer, deliveries)},
                     {"last_active", JSON_AS_TIME(struct jsz_consumer, delivered_ns)})},
    {"ack_floor",
     JSON_AS_MEMBERS({"stream_seq", JSON_AS_U64(struct jsz_consumer, ack_seq)},
                     {"consumer_seq", JSON_AS_U64(struct jsz_consumer, acked_deliveries)})},
    {"num_ack_pending", JSON_AS_I64(struct jsz_consumer, unacked)},
    {"num_pending", JSON_AS_I64(struct jsz_consumer, pending)},
    {"num_redelivered", JSON_AS_I64(struct jsz_consumer, redelivered)},
    {"num_waiting", JSON_AS_I64(struct jsz_consumer, waiting)},
    {"push_bound", JSON_AS_BOOL(struct jsz_consumer, is_push_bound)},
    {"cluster", JSON_AS_CALL(read_consumer_group), JSON_SEEN(struct jsz_consumer, has_cluster)},
    {0},
};

bool jsz_read_consumer(struct json_reader *in, struct jsz_consumer *out)
{
    *out = (struct jsz_consumer){0};
    bool is_whole = json_read_object(in, consumer_fields, out);
    out->is_durable = consumer_outlives_client(out->config) && !consumer_is_of_mirror(out->config);
    out->is_ephemeral = !out->is_durable && consumer_is_ephemeral(out->config);
    return is_whole && json_type(out->config, "") == JSON_OBJECT;
}

/* ---- the walk ---- */

struct walk {
    const struct jsz_visitor *visitor;
    struct jsz_summary summary;
};

struct account_walk {
    const struct jsz_visitor *visitor;
    struct jsz_account account;
    struct json_span streams; /* that came before the name or the key */
    bool is_visited;
};

/* The reader is before the account's array of streams. */
static void visit_account(struct account_walk *walk, struct json_reader *in)
{
    const struct jsz_visitor *visitor = walk->visitor;
    walk->is_visited = true;
    if (visitor->on_account != NULL && !visitor->on_account(visitor->context, &walk->account)) {
        return;
    }
    bool is_array = visitor->on_stream != NULL && json_enter_array(in);
    while (is_array && json_has_element(in)) {
        visitor->on_stream(visitor->context, &walk->account, in);
    }
    if (visitor->on_account_end != NULL) {
        visitor->on_account_end(visitor->context, &walk->account);
    }
}

static void read_streams(struct json_reader *in, void *target)
{
    struct account_walk *walk = target;
    if (walk->account.name[0] != '\0' && walk->account.key[0] != '\0') {
        visit_account(walk, in);
    } else {
        walk->streams = json_read_span(in);
    }
}

static void read_account(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"name", JSON_AS_NAME(struct account_walk, account.name)},
        {"id", JSON_AS_NAME(struct account_walk, account.key)},
        {"storage", JSON_AS_U64(struct account_walk, account.file_bytes)},
        {"reserved_storage", JSON_AS_U64(struct account_walk, account.file_limit_bytes)},
        {"memory", JSON_AS_U64(struct account_walk, account.memory_bytes)},
        {"reserved_memory", JSON_AS_U64(struct account_walk, account.memory_limit_bytes)},
        {"stream_detail", JSON_AS_CALL(read_streams)},
        {0},
    };
    struct walk *whole = target;
    struct account_walk walk = {.visitor = whole->visitor};
    if (!json_read_object(in, fields, &walk)) {
        return;
    }
    whole->summary.accounts++;
    if (!walk.is_visited) {
        struct json_reader streams = json_reader(walk.streams);
        visit_account(&walk, &streams);
    }
}

static void read_meta(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"leader", JSON_AS_NAME(struct jsz_meta, leader)},
        {"replicas", JSON_AS_SPAN(struct jsz_meta, peers)},
        {"cluster_size", JSON_AS_I64(struct jsz_meta, size)},
        {"quorum_needed", JSON_AS_I64(struct jsz_meta, quorum_needed)},
        {"pending", JSON_AS_I64(struct jsz_meta, pending)},
        {"rescue", JSON_AS_BOOL(struct jsz_meta, is_rescued)},
        {0},
    };
    struct walk *walk = target;
    walk->summary.meta = (struct jsz_meta){0};
    walk->summary.has_meta = json_read_object(in, fields, &walk->summary.meta);
    if (walk->summary.has_meta && walk->visitor->on_meta != NULL) {
        walk->visitor->on_meta(walk->visitor->context, &walk->summary.meta);
    }
}

static const struct json_field data_fields[] = {
    {"meta_cluster", JSON_AS_CALL(read_meta)},
    {"account_details", JSON_AS_EACH(read_account)},
    {"disabled", JSON_AS_BOOL(struct walk, summary.is_disabled)},
    {"streams", JSON_AS_I64(struct walk, summary.streams)},
    {"consumers", JSON_AS_I64(struct walk, summary.consumers)},
    {"limits", JSON_AS_SPAN(struct walk, summary.limits)},
    {"total", JSON_AS_I64(struct walk, summary.accounts_total)},
    {"storage", JSON_AS_I64(struct walk, summary.used_bytes)},
    {"reserved_storage", JSON_AS_I64(struct walk, summary.reserved_bytes)},
    {"memory", JSON_AS_I64(struct walk, summary.memory_bytes)},
    {"config",
     JSON_AS_MEMBERS({"max_storage", JSON_AS_I64(struct walk, summary.limit_bytes)},
                     {"max_memory", JSON_AS_I64(struct walk, summary.memory_limit_bytes)})},
    {0},
};

bool jsz_read(struct json_reader *in, const struct jsz_visitor *visitor, struct jsz_summary *out)
{
    struct walk walk = {visitor,
                        {.streams = -1, .consumers = -1, .accounts_total = -1, .limit_bytes = -1}};
    bool is_whole = json_read_object(in, data_fields, &walk);
    *out = walk.summary;
    return is_whole;
}

bool jsz_decode(struct json_span data, const struct jsz_visitor *visitor, struct jsz_summary *out)
{
    struct json_reader in = json_reader(data);
    return jsz_read(&in, visitor, out);
}
