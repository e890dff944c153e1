/*
 * copy_compare.c - how a copy differs from its stream.
 *
 * Facts: a mirror keeps its origin's sequences and timestamps, and applies its own limits. It
 *        performs the roll-ups and message TTLs in the headers that it copies, if it allows them.
 * See:   include/farshore/core/formats/copy_compare.h; tests/unit/core/formats/test_copy_compare.c
 */
#include "farshore/core/formats/copy_compare.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/created_time.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/setting_rules.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_out.h"

#define VALUE_BYTES 64
#define EDITS_MOST 16 /* more than a mirror shares with its origin */

/* Can that many messages lie between the first and the last sequence? */
static bool is_consistent(const struct copy_state *state)
{
    bool has_range = state->first_seq > 0 && state->first_seq <= state->last_seq;
    bool fits = has_range && state->msgs <= state->last_seq - state->first_seq + 1;
    return state->last_seq < INT64_MAX && (state->msgs == 0 || fits);
}

static bool read_state(const struct stream_info *info, struct copy_state *out)
{
    *out = (struct copy_state){.first_ns = info->first_ns,
                               .last_ns = info->last_ns,
                               .created_ns = info->created_ns,
                               .at_ns = info->ts_ns};
    return json_get_u64(info->raw_state, "messages", &out->msgs) &&
           json_get_u64(info->raw_state, "first_seq", &out->first_seq) &&
           json_get_u64(info->raw_state, "last_seq", &out->last_seq) && is_consistent(out);
}

bool copy_state_read(struct json_span info, struct copy_state *out)
{
    const struct stream_info view = stream_info_of(info);
    return read_state(&view, out);
}

bool copy_is_comparable(struct json_span origin_config, struct json_span mirror_config)
{
    struct jsz_config mirror;
    return stream_config_of(origin_config).retention == RETENTION_LIMITS &&
           jsz_decode_config(mirror_config, &mirror) && strcmp(mirror.retention, "limits") == 0 &&
           mirror.mirror.name[0] != '\0' && !mirror.mirror.is_filtered;
}

static bool drops_inside(const struct stream_config *config)
{
    return config->retention != RETENTION_LIMITS || config->replaces_messages ||
           config->allow_msg_ttl || config->allow_msg_schedules;
}

bool copy_drops_inside(struct json_span config)
{
    const struct stream_config view = stream_config_of(config);
    return drops_inside(&view);
}

bool copy_drops_messages(struct json_span config)
{
    const struct stream_config view = stream_config_of(config);
    bool is_bounded = view.max_msgs > 0 || view.max_bytes > 0;
    return drops_inside(&view) || view.max_age_ns > 0 || (is_bounded && !view.discards_new);
}

/* A setting as a number: its limit, or 1 if it is on. */
static int64_t read_setting(struct json_span config, const struct setting *at)
{
    const char *name = at->field;
    return at->rule->copy <= SETTING_COPY_SIZE
               ? stream_limit_read(config, name)
               : json_is_true(config, name) || json_is_text(config, name, "new");
}

static const char *print_setting(char out[VALUE_BYTES], const struct setting *at, int64_t value)
{
    if (strcmp(at->field, "discard") == 0) {
        return value != 0 ? "new" : "old";
    }
    if (at->rule->copy > SETTING_COPY_SIZE) {
        return value != 0 ? "true" : "false";
    }
    if (value == 0) {
        return "unlimited";
    }
    (void)(strcmp(at->field, "max_age") == 0 ? duration_print_exact : number_print_grouped)(out,
                                                                                            value);
    return out;
}

static bool is_shared(struct json_span origin, struct json_span mirror, const struct setting *at)
{
    char name[JSZ_NAME_BYTES] = "";
    if (strcmp(at->field, "max_bytes") == 0) {
        /* The mirror of an object store keeps replaced chunks, and a message's size depends on the storage. */
        (void)json_get_text(origin, "name", name, sizeof(name));
        bool is_of_objects = stream_is_bucket(name) && !stream_is_kv(name);
        return !(is_of_objects && read_setting(mirror, at) == 0) &&
               stream_config_of(origin).is_in_memory == stream_config_of(mirror).is_in_memory;
    }
    /* Servers refuse roll-ups with deny_purge, which cannot be turned off. */
    if (strcmp(at->field, "allow_rollup_hdrs") == 0 && stream_config_of(mirror).deny_purge) {
        return false;
    }
    return at->rule->copy != SETTING_COPY_FEATURE || read_setting(origin, at) != 0;
}

static void put_member(struct json_out *out, const struct setting *at, int64_t value)
{
    char text[VALUE_BYTES];
    const char *name = at->field;
    if (at->rule->copy <= SETTING_COPY_SIZE) {
        json_int(out, name, value > 0 || strcmp(name, "max_age") == 0 ? value : -1);
    } else if (strcmp(name, "discard") == 0) {
        json_text(out, name, print_setting(text, at, value));
    } else {
        json_bool(out, name, value != 0);
    }
}

bool copy_compare_settings(struct json_span origin_config, struct json_span mirror_config,
                           struct strbuf *members, struct strbuf *text)
{
    struct json_out out = {0};
    bool keeps_more = false;
    size_t count = 0;
    for (struct setting at = setting_first(SETTINGS_OF_STREAM); at.field != NULL;
         setting_next(&at)) {
        if (at.rule->copy == SETTING_COPY_NONE) {
            continue;
        }
        char has_text[VALUE_BYTES], wanted_text[VALUE_BYTES];
        int64_t has = read_setting(mirror_config, &at), wanted = read_setting(origin_config, &at);
        if (has == wanted || !is_shared(origin_config, mirror_config, &at)) {
            continue;
        }
        keeps_more =
            keeps_more || at.rule->copy == SETTING_COPY_FEATURE ||
            (at.rule->copy == SETTING_COPY_LIMIT && wanted > 0 && (has == 0 || has > wanted));
        if (members != NULL) {
            out = count == 0 ? json_out_object(members) : out;
            put_member(&out, &at, wanted);
        }
        if (text != NULL) {
            STRBUF_PUT(text, count > 0 ? ", " : "", at.field, " ",
                       print_setting(has_text, &at, has), " instead of ",
                       print_setting(wanted_text, &at, wanted));
        }
        count++;
    }
    if (members != NULL && count > 0) {
        json_close(&out, '}');
    }
    return keeps_more;
}

static bool apply_limits(struct json_span mirror_config, struct json_span members,
                         struct strbuf *out)
{
    char values[EDITS_MOST + 1][VALUE_BYTES] = {""};
    struct edit edits[EDITS_MOST + 1];
    size_t count = 0;
    for (struct setting at = setting_first(SETTINGS_OF_STREAM); at.field != NULL;
         setting_next(&at)) {
        if (at.rule->copy == SETTING_COPY_NONE) {
            continue;
        }
        struct json_span value = json_get(members, at.field);
        if (value.length >= VALUE_BYTES || count == EDITS_MOST) {
            return false;
        }
        if (value.length > 0) {
            memcpy(values[count], value.text, value.length);
            edits[count] = (struct edit){at.field, values[count]};
            count++;
        }
    }
    int64_t age_ns = stream_limit_read(members, "max_age");
    if (age_ns > 0 && stream_limit_read(mirror_config, "duplicate_window") > age_ns) {
        (void)number_print_i64(values[count], age_ns); /* servers refuse a longer window */
        edits[count] = (struct edit){"duplicate_window", values[count]};
        count++;
    }
    return json_is_valid(members) && mirror_config.length > 0 &&
           edit_object(mirror_config.text, mirror_config.length, edits, count, out, NULL) == ST_OK;
}

bool copy_apply_settings(struct json_span mirror_config, struct json_span members,
                         struct strbuf *out)
{
    char value[VALUE_BYTES] = "";
    struct json_span compared = json_member(members, COPY_COMPARED_KEY);
    if (compared.length == 0 || compared.length >= sizeof(value)) {
        return compared.length == 0 && apply_limits(mirror_config, members, out);
    }
    TEXT_BUF_IN(limited, out->alloc);
    memcpy(value, compared.text, compared.length);
    bool is_applied =
        apply_limits(mirror_config, members, &limited) &&
        edit_metadata(limited.text, limited.length, &(struct edit){COPY_COMPARED_KEY, value}, 1,
                      out, NULL) == ST_OK;
    return is_applied;
}

uint64_t copy_count_excess(struct json_span config, const struct copy_state *stream,
                           const struct copy_state *copy, bool is_later)
{
    bool has_caught_up = copy->last_seq >= stream->last_seq;
    int64_t age_ns = stream_limit_read(config, "max_age");
    if (copy_drops_messages(config) && !(is_later && has_caught_up)) {
        return 0;
    }
    if (age_ns > 0 && (stream->at_ns <= 0 || copy->first_ns <= stream->at_ns - age_ns)) {
        return 0; /* the copy is late with its expiry */
    }
    uint64_t newer = has_caught_up ? copy->last_seq - stream->last_seq : 0;
    uint64_t shared = copy->msgs > newer ? copy->msgs - newer : 0;
    return shared > stream->msgs ? shared - stream->msgs : 0;
}

/* An origin that a failover or a restore made is younger than its messages, but older than its mirror. */
bool copy_is_of_predecessor(const struct copy_state *origin, const struct copy_state *mirror)
{
    return mirror->msgs > 0 && origin->created_ns > mirror->created_ns &&
           origin->created_ns > mirror->first_ns;
}

int64_t copy_read_compared(struct json_span mirror_config)
{
    int64_t at_ns = 0;
    struct json_span value = json_member(json_get(mirror_config, "metadata"), COPY_COMPARED_KEY);
    return json_get_time(value, "", &at_ns) && at_ns > 0 ? at_ns : 0;
}

bool copy_is_compared(int64_t compared_ns, int64_t origin_created_ns)
{
    return compared_ns > 0 && origin_created_ns > 0 &&
           origin_created_ns - CREATED_BLUR_NS <= compared_ns;
}

bool copy_has_restored_end(const struct copy_state *origin, const struct copy_state *mirror)
{
    return origin->last_seq == mirror->last_seq && origin->last_ns == mirror->last_ns &&
           origin->last_ns > 0 && origin->last_ns < origin->created_ns;
}

/* Does the stream have a leader and exactly its replicas, all online, where it is placed? */
static bool is_settled(const struct stream_info *info)
{
    char placed[JSZ_NAME_BYTES] = "";
    uint64_t servers = 1, wanted = info->config.num_replicas > 0 ? info->config.num_replicas : 1;
    for (struct stream_peers peer = stream_peers_of(info->cluster.replicas);
         stream_peers_next(&peer); servers++) {
        if (peer.is_offline) {
            return false;
        }
    }
    (void)json_get_text(info->config.placement.cluster, "", placed, sizeof(placed));
    bool is_in_place = placed[0] == '\0' || stream_info_is_in(info, placed);
    return info->is_clustered && info->is_led && servers == wanted && is_in_place;
}

/* Does the mirror copy from the domain that replied for the origin? Any other has its own streams. */
static bool is_from_domain_of(const struct stream_info *origin, const struct stream_info *mirror)
{
    char domain[JSZ_NAME_BYTES] = "", own[JSZ_NAME_BYTES] = "";
    struct json_span external = mirror->config.mirror.external;
    (void)json_get_text(origin->domain, "", domain, sizeof(domain));
    (void)json_get_text(mirror->domain, "", own, sizeof(own));
    return strcmp(domain, own) == 0 ? external.length == 0
                                    : json_is_text(external, "api", JS_DOMAIN_API(domain));
}

static const char *find_obstacle(struct json_span origin_info, struct json_span mirror_info,
                                 bool may_be_queue)
{
    const struct stream_info origin = stream_info_of(origin_info);
    const struct stream_info mirror = stream_info_of(mirror_info);
    struct copy_state origin_state, mirror_state;
    char name[JSZ_NAME_BYTES];
    if (!read_state(&origin, &origin_state) || !read_state(&mirror, &mirror_state) ||
        !json_get_text(origin.config.name, "", name, sizeof(name)) || origin.created_ns <= 0) {
        return "the servers did not report both streams";
    }
    if (!stream_config_mirrors(&mirror.config, name)) {
        return "it is no longer a mirror of its origin";
    }
    if (!is_from_domain_of(&origin, &mirror)) {
        return "it mirrors another JetStream domain or account than the one that replied for its "
               "origin";
    }
    if (origin.config.is_mirror || origin.config.is_fenced) {
        return "its origin is fenced, or is a mirror itself";
    }
    if (!may_be_queue && origin.config.retention != RETENTION_LIMITS) {
        return "its origin is a work queue or an interest stream";
    }
    if (mirror.config.sealed) {
        return "it is sealed";
    }
    if (!is_settled(&origin) || !is_settled(&mirror)) {
        return "it or its origin is moving, or lacks a leader or a replica";
    }
    if (mirror.state.last_seq > origin.state.last_seq) {
        return copy_is_of_predecessor(&origin_state, &mirror_state)
                   ? COPY_RECREATED
                   : "it is ahead of its origin, which was rolled back or lost its disks";
    }
    return json_has(origin.raw_state, "lost")
               ? "the server of its origin reports messages that its disk has lost"
               : NULL;
}

const char *copy_find_obstacle(struct json_span origin_info, struct json_span mirror_info)
{
    return find_obstacle(origin_info, mirror_info, false);
}

const char *copy_find_doubt(struct json_span origin_info, struct json_span mirror_info)
{
    return find_obstacle(origin_info, mirror_info, true);
}
