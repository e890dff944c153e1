/*
 * stream_info.c - decode a stream's config and its STREAM.INFO.
 *
 * How:   one table for each object. A nested object is decoded while its span is measured, so that the
 *        text is read once; only the short lists of subjects are read again.
 * See:   include/farshore/core/formats/stream_info.h; tests/unit/core/formats/test_stream_info.c
 */
#include "farshore/core/formats/stream_info.h"

#include <string.h>

#include "farshore/base/number.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/queue_copy.h"

/* Decode the reader's next value into a zeroed target, and return its span. */
static struct json_span read_nested(struct json_reader *in, const struct json_field *fields,
                                    void *target, size_t target_bytes)
{
    size_t start = in->at;
    memset(target, 0, target_bytes);
    (void)json_read_object(in, fields, target);
    if (in->has_failed) {
        memset(target, 0, target_bytes);
        return json_span(NULL, 0);
    }
    while (in->text[start] <= ' ') {
        start++;
    }
    return json_span(in->text + start, in->at - start);
}

static bool is_object(struct json_span value)
{
    return value.length > 0 && value.text[0] == '{';
}

/* Consume the reader's next value. True if it is a string, which is then the reader's token. */
static bool read_string(struct json_reader *in)
{
    enum json_token token = json_next(in);
    return json_skip_rest(in, token) && token == JSON_STRING;
}

/* ---- the config ---- */

static void read_mirror(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"name", JSON_AS_SPAN(struct stream_mirror, name)},
        {"external", JSON_AS_SPAN(struct stream_mirror, external)},
        {"subject_transforms", JSON_AS_SPAN(struct stream_mirror, subject_transforms)},
        {"opt_start_seq", JSON_AS_U64(struct stream_mirror, opt_start_seq)},
        {0}};
    struct stream_mirror *mirror = target;
    mirror->raw = read_nested(in, fields, mirror, sizeof(*mirror));
    mirror->is_quiet = json_is_text(mirror->external, "api", SHARE_MIRROR_API);
    mirror->external = mirror->is_quiet ? json_span(NULL, 0) : mirror->external;
    mirror->is_external = is_object(mirror->external);
}

static void read_placement(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"cluster", JSON_AS_SPAN(struct stream_placement, cluster)},
        {"tags", JSON_AS_SPAN(struct stream_placement, tags)},
        {0}};
    struct stream_placement *placement = target;
    placement->raw = read_nested(in, fields, placement, sizeof(*placement));
}

static void read_retention(struct json_reader *in, void *target)
{
    static const char *const names[] = {[RETENTION_LIMITS] = "limits",
                                        [RETENTION_INTEREST] = "interest",
                                        [RETENTION_WORKQUEUE] = "workqueue"};
    enum stream_retention retention = read_string(in) ? RETENTION_LIMITS : RETENTION_OTHER;
    while (retention != RETENTION_OTHER && !json_key_is(in, names[retention])) {
        retention++;
    }
    ((struct stream_config *)target)->retention = retention;
}

/* Read a value. Is it this string? */
static bool reads_as(struct json_reader *in, const char *text)
{
    return read_string(in) && json_key_is(in, text);
}

static void read_storage(struct json_reader *in, void *target)
{
    ((struct stream_config *)target)->is_in_memory = reads_as(in, "memory");
}

static void read_discard(struct json_reader *in, void *target)
{
    ((struct stream_config *)target)->discards_new = reads_as(in, "new");
}

/* What servers always report comes first, because the table is searched row by row. */
static const struct json_field config_fields[] = {
    {"name", JSON_AS_SPAN(struct stream_config, name)},
    {"subjects", JSON_AS_SPAN(struct stream_config, subjects)},
    {"retention", JSON_AS_CALL(read_retention)},
    {"max_consumers", JSON_AS_U64(struct stream_config, max_consumers)},
    {"max_msgs", JSON_AS_U64(struct stream_config, max_msgs)},
    {"max_bytes", JSON_AS_U64(struct stream_config, max_bytes)},
    {"max_age", JSON_AS_U64(struct stream_config, max_age_ns)},
    {"max_msgs_per_subject", JSON_AS_U64(struct stream_config, max_msgs_per_subject)},
    {"max_msg_size", JSON_AS_U64(struct stream_config, max_msg_size)},
    {"discard", JSON_AS_CALL(read_discard)},
    {"storage", JSON_AS_CALL(read_storage)},
    {"num_replicas", JSON_AS_U64(struct stream_config, num_replicas)},
    {"duplicate_window", JSON_AS_U64(struct stream_config, duplicate_window_ns)},
    {"allow_direct", JSON_AS_BOOL(struct stream_config, allow_direct)},
    {"mirror_direct", JSON_AS_BOOL(struct stream_config, mirror_direct)},
    {"sealed", JSON_AS_BOOL(struct stream_config, sealed)},
    {"deny_delete", JSON_AS_BOOL(struct stream_config, deny_delete)},
    {"deny_purge", JSON_AS_BOOL(struct stream_config, deny_purge)},
    {"allow_rollup_hdrs", JSON_AS_BOOL(struct stream_config, allow_rollup_hdrs)},
    {"consumer_limits", JSON_AS_SPAN(struct stream_config, consumer_limits)},
    {"allow_msg_ttl", JSON_AS_BOOL(struct stream_config, allow_msg_ttl)},
    {"metadata", JSON_AS_SPAN(struct stream_config, metadata)},
    {"placement", JSON_AS_CALL(read_placement), JSON_IN(struct stream_config, placement)},
    {"mirror", JSON_AS_CALL(read_mirror), JSON_IN(struct stream_config, mirror)},
    {"description", JSON_AS_SPAN(struct stream_config, description)},
    {"sources", JSON_AS_SPAN(struct stream_config, sources)},
    {"first_seq", JSON_AS_U64(struct stream_config, first_seq)},
    {"subject_transform", JSON_AS_SPAN(struct stream_config, subject_transform)},
    {"republish", JSON_AS_SPAN(struct stream_config, republish)},
    {"no_ack", JSON_AS_BOOL(struct stream_config, no_ack)},
    {"discard_new_per_subject", JSON_AS_BOOL(struct stream_config, discard_new_per_subject)},
    {"allow_msg_counter", JSON_AS_BOOL(struct stream_config, allow_msg_counter)},
    {"allow_msg_schedules", JSON_AS_BOOL(struct stream_config, allow_msg_schedules)},
    {"subject_delete_marker_ttl", JSON_AS_U64(struct stream_config, subject_delete_marker_ttl_ns)},
    {0},
};

static void derive_predicates(struct stream_config *config)
{
    bool is_limited =
        config->max_msgs > 0 || config->max_bytes > 0 || config->discard_new_per_subject;
    struct json_span copied = queue_copy_origin(config->subjects, config->metadata);
    config->is_queue_copy = copied.length > 0;
    config->mirror.name = config->is_queue_copy ? copied : config->mirror.name;
    config->is_mirror = is_object(config->mirror.raw) || config->is_queue_copy;
    config->has_subjects = config->subjects.length > 0 && !config->is_queue_copy;
    config->has_sources = config->sources.length > 0;
    config->is_queue = config->retention == RETENTION_WORKQUEUE;
    config->removes_acked = config->is_queue || config->retention == RETENTION_INTEREST;
    config->replaces_messages = config->max_msgs_per_subject > 0 || config->allow_rollup_hdrs;
    config->rejects_when_full = config->discards_new && is_limited;
    if (config->has_subjects) {
        config->is_fenced = config_is_fenced(config->raw.text, config->raw.length);
        config->is_half_restored = move_is_half_restored(config->raw);
        config->is_open = !config->is_mirror && !config->is_fenced && !config->is_half_restored;
    }
}

struct stream_config stream_config_of(struct json_span config)
{
    struct stream_config view = {.raw = config};
    (void)json_decode(config, config_fields, &view);
    derive_predicates(&view);
    return view;
}

struct stream_config stream_config_of_text(const char *config)
{
    return stream_config_of(json_span_text(config));
}

bool stream_config_mirrors(const struct stream_config *config, const char *origin)
{
    return json_is_text(config->mirror.name, "", origin);
}

bool stream_config_refuses(const struct stream_config *config, uint64_t messages, uint64_t bytes)
{
    /* A store refuses the message that would reach max_bytes exactly. */
    return config->discards_new && ((config->max_msgs > 0 && messages > config->max_msgs) ||
                                    (config->max_bytes > 0 && bytes >= config->max_bytes));
}

bool stream_config_is_placed_in(const struct stream_config *config, const char *cluster)
{
    return json_is_text(config->placement.cluster, "", cluster);
}

uint64_t stream_config_api_level(const struct stream_config *config)
{
    char level[NUMBER_TEXT_BYTES] = "";
    (void)json_get_text(json_member(config->metadata, "_nats.level"), "", level, sizeof(level));
    return json_u64(json_span_text(level), "");
}

/* ---- the state ---- */

struct state_reply {
    struct stream_state state;
    uint64_t consumer_count, num_subjects, num_deleted;
    int64_t first_ns, last_ns;
    bool has_messages, has_bytes, has_first_seq, has_last_seq, has_first_ts, has_last_ts;
};

#define STATE_NUMBER(member)                                                                       \
    JSON_AS_U64(struct state_reply, state.member), JSON_SEEN(struct state_reply, has_##member)

static const struct json_field state_fields[] = {
    {"messages", STATE_NUMBER(messages)},
    {"bytes", STATE_NUMBER(bytes)},
    {"first_seq", STATE_NUMBER(first_seq)},
    {"last_seq", STATE_NUMBER(last_seq)},
    {"first_ts", JSON_AS_TIME(struct state_reply, first_ns),
     JSON_SEEN(struct state_reply, has_first_ts)},
    {"last_ts", JSON_AS_TIME(struct state_reply, last_ns),
     JSON_SEEN(struct state_reply, has_last_ts)},
    {"consumer_count", JSON_AS_U64(struct state_reply, consumer_count)},
    {"num_subjects", JSON_AS_U64(struct state_reply, num_subjects)},
    {"num_deleted", JSON_AS_U64(struct state_reply, num_deleted)},
    {0},
};

static bool has_all_numbers(const struct state_reply *reply)
{
    return reply->has_messages && reply->has_bytes && reply->has_first_seq && reply->has_last_seq;
}

bool stream_state_read(struct json_span state, struct stream_state *out)
{
    struct state_reply reply = {.state = *out};
    (void)json_decode(state, state_fields, &reply);
    *out = reply.state;
    return has_all_numbers(&reply);
}

static void read_state(struct json_reader *in, void *target)
{
    struct stream_info *info = target;
    struct state_reply reply;
    info->raw_state = read_nested(in, state_fields, &reply, sizeof(reply));
    info->state = reply.state;
    info->consumer_count = reply.consumer_count;
    info->num_subjects = reply.num_subjects;
    info->num_deleted = reply.num_deleted;
    info->first_ns = reply.first_ns;
    info->last_ns = reply.last_ns;
    info->has_state = has_all_numbers(&reply);
    info->has_messages = reply.has_messages;
    info->has_last_seq = reply.has_last_seq;
    info->has_first_ts = reply.has_first_ts;
    info->has_last_ts = reply.has_last_ts;
}

/* ---- the info ---- */

static void read_config(struct json_reader *in, void *target)
{
    struct stream_config *config = target;
    config->raw = read_nested(in, config_fields, config, sizeof(*config));
    derive_predicates(config);
}

static void read_cluster(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"name", JSON_AS_SPAN(struct stream_cluster, name)},
        {"leader", JSON_AS_SPAN(struct stream_cluster, leader),
         JSON_SEEN(struct stream_cluster, has_leader)},
        {"raft_group", JSON_AS_SPAN(struct stream_cluster, raft_group)},
        {"replicas", JSON_AS_SPAN(struct stream_cluster, replicas)},
        {"desired", JSON_SEEN(struct stream_cluster, is_moving)},
        {0}};
    struct stream_cluster *cluster = target;
    cluster->raw = read_nested(in, fields, cluster, sizeof(*cluster));
}

static void read_link(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {{"lag", JSON_AS_U64(struct stream_link, lag)},
                                               {"active",
                                                JSON_AS_I64(struct stream_link, active_ns),
                                                JSON_SEEN(struct stream_link, has_active)},
                                               {"error", JSON_AS_SPAN(struct stream_link, error)},
                                               {0}};
    struct stream_link *link = target;
    link->raw = read_nested(in, fields, link, sizeof(*link));
}

static const struct json_field info_fields[] = {
    {"config", JSON_AS_CALL(read_config), JSON_IN(struct stream_info, config)},
    {"created", JSON_AS_TIME(struct stream_info, created_ns),
     JSON_SEEN(struct stream_info, has_created)},
    {"state", JSON_AS_CALL(read_state)},
    {"domain", JSON_AS_SPAN(struct stream_info, domain)},
    {"cluster", JSON_AS_CALL(read_cluster), JSON_IN(struct stream_info, cluster)},
    {"mirror", JSON_AS_CALL(read_link), JSON_IN(struct stream_info, mirror)},
    {"sources", JSON_AS_SPAN(struct stream_info, sources)},
    {"ts", JSON_AS_TIME(struct stream_info, ts_ns), JSON_SEEN(struct stream_info, has_ts)},
    {0},
};

struct stream_info stream_info_of(struct json_span reply)
{
    struct stream_info info = {.raw = reply};
    (void)json_decode(reply, info_fields, &info);
    bool names_leader = info.cluster.leader.length > strlen("\"\"");
    info.has_config = info.config.raw.length > 0;
    info.is_clustered = info.cluster.raw.length > 0;
    info.is_led = !info.is_clustered || names_leader;
    if (!info.mirror.has_active) {
        info.mirror.active_ns = -1;
    }
    return info;
}

bool stream_info_is_in(const struct stream_info *info, const char *cluster)
{
    return json_is_text(info->cluster.name, "", cluster);
}

struct stream_peers stream_peers_of(struct json_span replicas)
{
    return (struct stream_peers){.list = json_list(replicas, "")};
}

bool stream_peers_next(struct stream_peers *peer)
{
    static const struct json_field fields[] = {
        {"name", JSON_AS_SPAN(struct stream_peers, name)},
        {"current", JSON_AS_BOOL(struct stream_peers, is_current)},
        {"offline", JSON_AS_BOOL(struct stream_peers, is_offline)},
        {"active", JSON_AS_U64(struct stream_peers, active_ns)},
        {"lag", JSON_AS_U64(struct stream_peers, lag)},
        {0}};
    struct json_list list = peer->list;
    bool has_more = json_list_object(&list);
    *peer = (struct stream_peers){.list = list};
    return has_more && json_decode(list.item, fields, peer);
}
