/*
 * survey_decode.c - decode the replies to a survey into facts.
 *
 * Why:   a failover depends on details that the feed does not carry: retention, metadata,
 *        consumers, stores, limits and permissions.
 * Rules: numbers stay integers; unknown members are ignored; missing ones stay -1 or NULL.
 * See:   nats-server events.go UserInfo; jetstream_api.go JSApiAccountInfoResponse
 */
#include "survey_decode.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/monitor.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"

const char *survey_copy_json(struct ready_facts *facts, struct json_span json)
{
    TEXT_BUF_IN(copy, facts->alloc);
    strbuf_put_bytes(&copy, json.text, json.length);
    const char *text = copy.length > 0 ? ready_text(facts, copy.text) : NULL;
    facts->has_failed = facts->has_failed || copy.has_failed;
    return text;
}

struct ready_server *survey_server_of(struct ready_facts *facts, const char *name,
                                      const char *region)
{
    for (uint32_t i = 0; i < facts->server_count; i++) {
        if (strcmp(facts->servers[i].name, name) == 0 &&
            text_equal(facts->servers[i].region, region)) {
            return &facts->servers[i];
        }
    }
    const char *copy = ready_text(facts, name);
    struct ready_server *row = copy != NULL ? ready_add_server(facts) : NULL;
    if (row != NULL) {
        row->name = copy;
        row->region = region;
    }
    return row;
}

bool survey_decode_ping(const char *text, size_t length, struct survey_server *out)
{
    struct jsz_reply reply;
    bool is_reply = jsz_decode_reply(json_span(text, length), &reply);
    *out = (struct survey_server){.has_jetstream = reply.server.has_jetstream,
                                  .has_gate = reply.server.has_gate,
                                  .time_ns = reply.server.time_ns};
    text_copy(out->name, sizeof(out->name), reply.server.name);
    text_copy(out->cluster, sizeof(out->cluster), reply.server.cluster);
    text_copy(out->domain, sizeof(out->domain), reply.server.domain);
    (void)json_get_i64(reply.statsz, "jetstream.stats.ha_assets", &out->assets);
    return is_reply && out->name[0] != '\0';
}

/* ---- streams and servers ---- */

struct jsz {
    struct ready_facts *facts;
    const char *server, *version;
    int64_t at_ns;                /* of the reply, by the server's clock */
    const char *region, *account; /* strings owned by the facts */
    bool is_from_leaders; /* built from STREAM.LIST, in which each stream's leader answers */
    bool has_meta_group;
};

static bool is_left_out(struct ready_facts *facts, const char *stream)
{
    facts->has_rehearsal_streams = facts->has_rehearsal_streams || rehearsal_is_stream(stream);
    return rehearsal_hides(stream);
}

static const char *text_or_null(struct ready_facts *facts, const char *text)
{
    return text[0] != '\0' ? ready_text(facts, text) : NULL;
}

/* The string at a path in each element, joined by spaces. Never truncated: any may overlap. */
static const char *join_texts(struct ready_facts *facts, struct json_span array, const char *path)
{
    TEXT_BUF_IN(joined, facts->alloc);
    for (struct json_list list = json_list(array, ""); json_list_next(&list);) {
        struct json_reader in = json_reader(json_get(list.item, path));
        size_t length = json_next(&in) == JSON_STRING ? json_token_text(&in, NULL, 0) : 0;
        if (length > 0 && strbuf_reserve(&joined, length + 1)) {
            strbuf_put(&joined, joined.length > 0 ? " " : "");
            joined.length += json_token_text(&in, joined.text + joined.length, length + 1);
        }
    }
    const char *text = text_or_null(facts, joined.text);
    facts->has_failed = facts->has_failed || joined.has_failed;
    return text;
}

static const struct json_field limit_fields[] = {
    {"max_msgs", JSON_AS_I64(struct ready_stream, limits.msgs)},
    {"max_bytes", JSON_AS_I64(struct ready_stream, limits.bytes)},
    {"max_age", JSON_AS_I64(struct ready_stream, limits.age_ns)},
    {"max_msgs_per_subject", JSON_AS_I64(struct ready_stream, limits.msgs_per_subject)},
    {"max_msg_size", JSON_AS_I64(struct ready_stream, limits.msg_bytes)},
    {"first_seq", JSON_AS_I64(struct ready_stream, config_first_seq)},
    {"allow_msg_counter", JSON_AS_BOOL(struct ready_stream, has_counters)},
    {"allow_msg_schedules", JSON_AS_BOOL(struct ready_stream, has_schedules)},
    {"deny_purge", JSON_AS_BOOL(struct ready_stream, denies_purge)},
    {0},
};

/* Servers write "no limit" as -1 or as 0. */
static void take_limits(struct json_span config, struct ready_stream *row)
{
    struct ready_limits *limits = &row->limits;
    int64_t *const all[] = {&limits->msgs, &limits->bytes, &limits->age_ns,
                            &limits->msgs_per_subject, &limits->msg_bytes};
    (void)json_decode(config, limit_fields, row);
    for (size_t i = 0; i < ARRAY_COUNT(all); i++) {
        *all[i] = *all[i] > 0 ? *all[i] : 0;
    }
    limits->discards_new = json_is_text(config, "discard", "new");
}

static void take_tail(struct ready_facts *facts, struct json_span detail, struct ready_tail *tail)
{
    char error[JSZ_NAME_BYTES] = "";
    struct json_list wanted = json_list(detail, "config.sources");
    struct json_list state = json_list(detail, "sources");
    tail->active_ns = -1;
    tail->is_held = tail_mirror_is_held(json_get(detail, "config"), &tail->after_seq);
    if (!tail->is_held && json_list_object(&wanted)) {
        uint64_t start_seq = json_u64(wanted.item, "opt_start_seq");
        tail->after_seq = start_seq > 0 ? start_seq - 1 : 0;
    }
    if (json_list_object(&state)) {
        (void)json_get_i64(state.item, "active", &tail->active_ns);
        (void)json_get_text(state.item, "error.description", error, sizeof(error));
    }
    tail->error = text_or_null(facts, error);
}

static void take_config(struct ready_facts *facts, struct json_span raw, struct ready_stream *row)
{
    struct jsz_config config;
    struct monitor_limits limits;
    row->has_config = jsz_decode_config(raw, &config);
    row->replicas = config.replicas;
    row->max_consumers = config.max_consumers;
    row->subjects = join_texts(facts, config.subjects, "");
    row->sources = join_texts(facts, config.sources, "name");
    row->origin = text_or_null(facts, config.mirror.name);
    row->external = text_or_null(facts, config.mirror.external_api);
    row->is_filtered = config.mirror.is_filtered;
    row->is_queue_copy = stream_config_of(raw).is_queue_copy;
    row->retention = text_or_null(facts, config.retention);
    row->storage = text_or_null(facts, config.storage);
    monitor_read_metadata(config.metadata, &limits);
    row->lag_critical = limits.lag_critical;
    row->seen_critical_ns = limits.seen_critical_ns;
    row->peer_expect = limits.peer_expect;
    row->has_bad_monitor = limits.is_bad;
    take_limits(raw, row);
}

static void add_consumer(struct ready_facts *facts, const struct ready_stream *stream,
                         const struct jsz_consumer *consumer)
{
    char policy[32] = "all";
    (void)json_get_text(consumer->config, "deliver_policy", policy, sizeof(policy));
    const struct ready_consumer copy = {
        .account = stream->account,
        .stream = stream->name,
        .scope = ready_scope(facts, stream->region),
        .name = ready_text(facts, consumer->name),
        .deliver_policy = ready_text(facts, policy),
        .ack_seq = consumer->ack_seq,
        .delivered_seq = consumer->deliveries > 0 ? consumer->delivered_seq : 0,
        .replicas = json_u64(consumer->config, "num_replicas"),
        .is_push = json_has(consumer->config, "deliver_subject"),
        .is_paced = json_has(consumer->config, "priority_groups") ||
                    json_is_text(consumer->config, "replay_policy", "original")};
    struct ready_consumer *row = facts->has_failed ? NULL : ready_add_consumer(facts);
    if (row != NULL) {
        *row = copy;
    }
}

static void take_consumers(struct ready_facts *facts, struct json_span consumers,
                           struct ready_stream *row)
{
    struct json_reader in = json_reader(consumers);
    struct jsz_consumer consumer;
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        if (!jsz_read_consumer(&in, &consumer)) {
            continue;
        }
        if (queue_is_own_consumer(consumer.name)) {
            row->consumers = wide_minus(row->consumers, 1);
            continue;
        }
        row->consumers_known++;
        row->consumers_durable += consumer.is_durable ? 1 : 0;
        row->has_ephemerals =
            row->has_ephemerals || (!consumer.is_durable && !consumer.is_ephemeral);
        if (consumer.is_durable) {
            add_consumer(facts, row, &consumer);
        }
    }
}

/* Only a server's own JSZ shows the meta group. An unclustered leaf node names its cluster after itself. */
static bool is_unclustered(const struct jsz *jsz, const struct jsz_stream *stream)
{
    return jsz->is_from_leaders
               ? stream->cluster[0] == '\0' || text_equal(stream->cluster, stream->leader)
               : !jsz->has_meta_group;
}

/* Releases up to 0.5.0 did not record the starts that they set. */
static bool may_have_overrides(const struct ready_stream *row, struct json_span config)
{
    bool is_owners = row->sources != NULL && tail_mirror_origin(row->name) == NULL;
    for (struct json_list list = json_list(config, "sources");
         is_owners && json_list_object(&list);) {
        if (json_has(list.item, "opt_start_seq")) {
            return !json_is_true(config, "sealed");
        }
    }
    return overrides_are_recorded(config);
}

/* start: at the object that `stream` was read from. NULL without memory. */
static struct ready_stream *add_stream(const struct jsz *jsz, const struct jsz_stream *stream,
                                       struct json_reader start)
{
    struct ready_facts *facts = jsz->facts;
    const char *name = ready_text(facts, stream->name);
    struct ready_stream *row = facts->has_failed ? NULL : ready_add_stream(facts);
    if (row == NULL) {
        return NULL;
    }
    const char *leader = stream->has_cluster ? stream->leader : jsz->server;
    *row = (struct ready_stream){.account = jsz->account,
                                 .name = name,
                                 .region = jsz->region,
                                 .leader = text_or_null(facts, leader),
                                 .is_leader = jsz_is_leader(stream, jsz->server),
                                 .is_unclustered = is_unclustered(jsz, stream),
                                 .peers = leader[0] != '\0' ? 1 : 0,
                                 .msgs = stream->state.messages,
                                 .bytes = stream->state.bytes,
                                 .first_seq = stream->state.first_seq,
                                 .last_seq = stream->state.last_seq,
                                 .created_ns = stream->created_ns,
                                 .first_ns = stream->state.first_ns,
                                 .last_ns = stream->state.last_ns,
                                 .consumers = stream->state.consumers};
    for (struct json_list peers = json_list(stream->replicas, ""); json_list_next(&peers);) {
        row->peers++;
    }
    take_config(facts, stream->config, row);
    row->sources = own_is_copy(name) ? NULL : row->sources; /* only the check `buckets` judges it */
    take_consumers(facts, stream->consumers, row);
    if (row->origin == NULL && jsz->version[0] != '\0') {
        row->hazard = queue_mirror_hazard(stream->config, stream->consumers, jsz->version,
                                          jsz->version, row->is_unclustered);
    }
    if (text_is_one_of(row->retention, TEXT_PARTS("workqueue", "interest")) &&
        strverscmp(jsz->version, "2.15") >= 0) {
        row->hazard.config = survey_copy_json(facts, stream->config);
        row->hazard.consumers = row->consumers_known == row->consumers
                                    ? survey_copy_json(facts, stream->consumers)
                                    : NULL;
    }
    if (may_have_overrides(row, stream->config)) {
        struct json_reader whole = start;
        row->override_info = survey_copy_json(facts, json_read_span(&whole));
    }
    if (tail_mirror_origin(name) != NULL) {
        take_tail(facts, json_read_span(&start), &row->tail);
    } else if (row->origin == NULL && strategy_erases_origins(ready_strategy(facts))) {
        row->tail_obstacle = tail_mirror_obstacle(stream->config, stream->consumers, jsz->version);
    }
    return row;
}

static void add_replica(const struct jsz *jsz, const struct jsz_stream *stream)
{
    struct ready_facts *facts = jsz->facts;
    struct ready_replica copy = {
        .account = jsz->account,
        .stream = ready_text(facts, stream->name),
        .scope = ready_scope(facts, jsz->region),
        .server = ready_text(facts, jsz->server),
        .is_second = facts->replicas.is_second,
        .is_leader = jsz_is_leader(stream, jsz->server) ||
                     (jsz->is_from_leaders && stream->leader[0] != '\0'),
        .are_peers_current = true,
        .state = {.msgs = stream->state.messages > 0 ? (uint64_t)stream->state.messages : 0,
                  .first_seq = stream->state.first_seq,
                  .last_seq = stream->state.last_seq,
                  .first_ns = stream->state.first_ns,
                  .last_ns = stream->state.last_ns,
                  .created_ns = stream->created_ns,
                  .at_ns = jsz->at_ns}};
    for (struct json_list peers = json_list(stream->replicas, ""); json_list_object(&peers);) {
        copy.are_peers_current = copy.are_peers_current && json_is_true(peers.item, "current");
    }
    copy.config =
        copy.is_leader && !copy.is_second ? survey_copy_json(facts, stream->config) : NULL;
    struct ready_replica *row = facts->has_failed ? NULL : ready_add_replica(facts);
    if (row != NULL) {
        *row = copy;
    }
}

static void on_stream(void *context, const struct jsz_account *, struct json_reader *in)
{
    const struct jsz *jsz = context;
    struct jsz_stream stream;
    struct json_reader start = *in;
    if (!jsz_read_stream(in, &stream) || is_left_out(jsz->facts, stream.name)) {
        return;
    }
    add_replica(jsz, &stream);
    if (!jsz->facts->replicas.is_second) {
        (void)add_stream(jsz, &stream, start);
    }
}

static bool on_account(void *context, const struct jsz_account *account)
{
    struct jsz *jsz = context;
    const char *key = account->key[0] != '\0' ? account->key : account->name;
    if (key[0] == '\0') {
        return false;
    }
    ready_name_account(jsz->facts, key, account->name);
    jsz->account = ready_text(jsz->facts, key);
    return jsz->account != NULL;
}

static void take_server(const struct jsz *jsz, const struct jsz_reply *reply,
                        const struct jsz_summary *summary)
{
    struct json_span data = reply->data;
    struct ready_server *row = survey_server_of(jsz->facts, jsz->server, jsz->region);
    if (row == NULL) {
        return;
    }
    row->version = ready_text(jsz->facts, reply->server.version);
    row->domain = ready_text(jsz->facts, reply->server.domain);
    row->cluster = text_or_null(jsz->facts, reply->server.cluster);
    row->tags =
        reply->server.tags.length > 0 ? survey_copy_json(jsz->facts, reply->server.tags) : NULL;
    row->meta_size = summary->meta.size;
    row->has_jetstream = true;
    row->has_gate = reply->server.has_gate;
    row->has_listed = true;
    row->has_store = summary->limit_bytes > 0;
    row->space[0] = server_space_read(data, false);
    row->space[1] = server_space_read(data, true);
    (void)json_get_i64(data, "ha_assets", &row->ha_assets);
    (void)json_get_i64(data, "limits.max_ha_assets", &row->ha_assets_limit);
}

static bool take_reply(const struct jsz_reply *reply, const char *region, bool is_from_leaders,
                       struct ready_facts *facts)
{
    if (reply->server.name[0] == '\0') {
        return false;
    }
    struct jsz jsz = {.facts = facts,
                      .server = reply->server.name,
                      .version = reply->server.version,
                      .at_ns = reply->server.time_ns,
                      .region = ready_text(facts, region),
                      .is_from_leaders = is_from_leaders,
                      .has_meta_group = !is_from_leaders && json_has(reply->data, "meta_cluster")};
    const struct jsz_visitor visitor = {
        .context = &jsz, .on_account = on_account, .on_stream = on_stream};
    struct jsz_summary summary;
    bool is_listed =
        jsz.region != NULL && jsz_decode(reply->data, &visitor, &summary) && !summary.is_disabled;
    if (is_listed && !facts->replicas.is_second) {
        take_server(&jsz, reply, &summary);
    }
    return is_listed;
}

bool survey_decode_jsz(const char *text, size_t length, const char *region,
                       struct ready_facts *facts)
{
    struct jsz_reply reply;
    if (!jsz_decode_reply(json_span(text, length), &reply)) {
        return false;
    }
    const char *own = ready_region_of_server(facts, reply.server.cluster, reply.server.domain);
    return (region == NULL || strcmp(own, region) == 0) && take_reply(&reply, own, false, facts);
}

bool survey_decode_jsz_of(const char *text, size_t length, const char *region,
                          struct ready_facts *facts)
{
    struct jsz_reply reply;
    return jsz_decode_reply(json_span(text, length), &reply) &&
           take_reply(&reply, region, true, facts);
}

struct ready_stream *survey_decode_stream(struct json_span info, const char *account,
                                          struct ready_facts *facts)
{
    struct jsz_stream stream;
    struct json_reader in = json_reader(info);
    (void)jsz_read_stream(&in, &stream); /* it misses the name, which is only in the config here */
    (void)json_get_text(stream.config, "name", stream.name, sizeof(stream.name));
    if (stream.name[0] == '\0') {
        return NULL;
    }
    const struct jsz jsz = {.facts = facts,
                            .server = "",
                            .version = "",
                            .region = ready_text(facts, stream.cluster),
                            .account = ready_text(facts, account),
                            .is_from_leaders = true};
    const char *config = survey_copy_json(facts, stream.config);
    struct ready_stream *row = add_stream(&jsz, &stream, json_reader(info));
    if (row != NULL) {
        row->config = config;
    }
    return row;
}

size_t survey_decode_list(struct json_span page, const char *account, struct ready_facts *facts,
                          char why[ERR_TEXT_BYTES])
{
    char name[JSZ_NAME_BYTES];
    size_t count = 0;
    for (struct json_list list = json_list(page, "streams"); json_list_object(&list); count++) {
        bool is_hidden =
            json_get_text(list.item, "config.name", name, sizeof(name)) && is_left_out(facts, name);
        if (!is_hidden && survey_decode_stream(list.item, account, facts) == NULL) {
            text_copy(why, ERR_TEXT_BYTES, "STREAM.LIST returned a stream without a config");
        }
    }
    for (struct json_list list = json_list(page, "missing"); json_list_string(&list); count++) {
        (void)json_get_text(list.item, "", name, sizeof(name));
        if (!rehearsal_hides(name)) {
            (void)snprintf(why, ERR_TEXT_BYTES, "the stream %s did not respond", name);
        }
    }
    return count;
}

/* ---- replies to an operator's login ---- */

static const struct survey_answer no_answer = {.storage = -1, .storage_limit = -1};

/* An error is an object, or in some replies a text. */
static void read_error(struct json_reader *in, void *target)
{
    struct survey_answer *out = target;
    struct json_span error = json_read_span(in);
    if (json_type(error, "") == JSON_OBJECT) {
        text_copy(out->error, sizeof(out->error), "an error without a description");
        (void)json_get_i64(error, "err_code", &out->code);
        error = json_get(error, "description");
    }
    (void)json_get_text(error, "", out->error, sizeof(out->error));
}

void survey_decode_user(const char *text, size_t length, struct survey_answer *out)
{
    struct json_span reply = json_span(text, length);
    *out = no_answer;
    out->is_answer = permission_read(reply).length > 0;
    (void)json_get_text(reply, "data.user", out->user, sizeof(out->user));
}

/* Of an account, or of one of its tiers. */
static const struct json_field usage_fields[] = {
    {"storage", JSON_AS_I64(struct survey_answer, storage)},
    {"limits", JSON_AS_MEMBERS({"max_storage", JSON_AS_I64(struct survey_answer, storage_limit)})},
    {0},
};

static double share_of(const struct survey_answer *usage)
{
    return usage->storage_limit > 0 ? (double)usage->storage / (double)usage->storage_limit : -1.0;
}

/* A tier's usage counts every replica, but its limit counts one (jetstream.go wouldExceedLimits). */
static void read_tier(struct json_reader *in, void *target)
{
    struct survey_answer *fullest = target;
    struct survey_answer tier = no_answer;
    char name[3];
    bool is_replicated = json_token_text(in, name, sizeof(name)) == 2 && name[0] == 'R' &&
                         name[1] >= '2' && name[1] <= '5';
    int64_t replicas = is_replicated ? name[1] - '0' : 1;
    (void)json_read_object(in, usage_fields, &tier);
    if (tier.storage_limit > 0 && tier.storage_limit < INT64_MAX / replicas) {
        tier.storage_limit *= replicas;
    }
    if (share_of(&tier) > share_of(fullest)) {
        *fullest = tier;
    }
}

void survey_decode_api(const char *text, size_t length, struct survey_answer *out)
{
    static const struct json_field fields[] = {{"error", JSON_AS_CALL(read_error)},
                                               {JSON_ALSO(usage_fields)}};
    static const struct json_field tier_fields[] = {{"tiers", JSON_AS_MAP(read_tier)}, {0}};
    struct json_span reply = json_span(text, length);
    struct survey_answer fullest = no_answer;
    *out = no_answer;
    out->is_answer = json_decode(reply, fields, out) && out->error[0] == '\0';
    (void)json_decode(reply, tier_fields, &fullest);
    if (fullest.storage_limit > 0) {
        out->storage = fullest.storage;
        out->storage_limit = fullest.storage_limit;
    }
}
