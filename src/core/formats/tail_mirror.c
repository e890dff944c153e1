/*
 * tail_mirror.c - the name and the config of a tail mirror.
 *
 * Rules: it has no max_age, because a server drops expired messages when it starts, before it
 *        learns that the stream is held.
 * Facts: measured on 2.10.27, 2.12.15 and 2.15.3 with three replicas. A work queue removes a job
 *        that only a source has a consumer for. On 2.12.15 a source of an interest stream removes
 *        messages that a durable consumer still needs, and a source stops at a message with
 *        Nats-Schedule.
 * See:   include/farshore/core/formats/tail_mirror.h; tests/unit/core/formats/test_tail_mirror.c
 */
#include "farshore/core/formats/tail_mirror.h"

#include <string.h>

#include "core/util/versions.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define PREFIX_LENGTH (sizeof(TAIL_MIRROR_PREFIX) - 1)
#define REPLICAS_MOST 3
#define SHORTEST_WINDOW_NS (100 * NS_PER_MS) /* it must keep every id that its origin stored */

bool tail_mirror_name(const char *origin, char out[STREAM_NAME_BYTES])
{
    text_copy(out, STREAM_NAME_BYTES, TAIL_MIRROR_PREFIX);
    text_copy(out + PREFIX_LENGTH, STREAM_NAME_BYTES - PREFIX_LENGTH, origin);
    return PREFIX_LENGTH + strlen(origin) < STREAM_NAME_BYTES;
}

const char *tail_mirror_origin(const char *stream)
{
    return strncmp(stream, TAIL_MIRROR_PREFIX, PREFIX_LENGTH) == 0 && stream[PREFIX_LENGTH] != '\0'
               ? stream + PREFIX_LENGTH
               : NULL;
}

static bool is_from(const char *server_version, int64_t major, int64_t minor)
{
    struct version version;
    return version_parse(server_version, &version) &&
           version_compare(&version, &(struct version){major, minor, 0}) >= 0;
}

bool tail_mirror_is_too_old(const char *server_version)
{
    return is_from(server_version, 0, 0) && !is_from(server_version, 2, 10);
}

const char *tail_mirror_obstacle(struct json_span config, struct json_span consumers,
                                 const char *server_version)
{
    const struct stream_config origin = stream_config_of(config);
    if (origin.is_queue && !queue_has_workers(config, consumers)) {
        return "it is a work queue whose durable consumers do not cover all its subjects, and a "
               "tail mirror would remove the other jobs";
    }
    if (origin.retention == RETENTION_INTEREST && !is_from(server_version, 2, 15)) {
        return "it is an interest stream, and before nats-server 2.15 a tail mirror can remove "
               "messages that its consumers have not received";
    }
    if (origin.allow_msg_schedules && !is_from(server_version, 2, 15)) {
        return "it allows schedules, and before nats-server 2.15 a tail mirror can stop at the "
               "first one";
    }
    if (counters_are_in_memory(config)) {
        return "it has counters in memory, so it cannot keep its name and a failover never deletes "
               "it";
    }
    return NULL;
}

/* The origin proves that its account, its region and its tags allow that many. */
int64_t tail_mirror_replicas(struct json_span origin_config)
{
    const struct stream_config origin = stream_config_of(origin_config);
    return origin.is_in_memory ? wide_clamp(wide_signed(origin.num_replicas), 1, REPLICAS_MOST) : 1;
}

void tail_mirror_put_config(const struct tail_mirror_spec *spec, struct strbuf *out)
{
    const struct json_item source =
        JSON_NESTED(NULL, JSON_TEXT("name", spec->origin),
                    JSON_IF(spec->start_seq > 1, JSON_UINT("opt_start_seq", spec->start_seq)));
    JSON_PUT(
        out, JSON_TEXT("name", spec->name),
        JSON_TEXT("description", "farshore: the newest messages, for reconcile after a failover"),
        JSON_TEXT("retention", "limits"), JSON_TEXT("storage", "file"), JSON_TEXT("discard", "old"),
        JSON_INT("max_bytes", spec->max_bytes),
        JSON_INT("num_replicas", wide_later(spec->replicas, 1)),
        JSON_INT("duplicate_window", SHORTEST_WINDOW_NS),
        JSON_BOOL("allow_rollup_hdrs", true), /* an object store's roll-up would stall it */
        JSON_SPAN("placement", spec->placement), JSON_LIST("sources", source));
}

void tail_mirror_put_held_subjects(const char *name, uint64_t after_seq, struct strbuf *out)
{
    TEXT_BUF_IN(subject, out->alloc);
    strbuf_put_parts(&subject, (const char *const[]){TAIL_MIRROR_HELD, name, ".", NULL});
    strbuf_put_u64(&subject, after_seq);
    strbuf_put_char(out, '[');
    strbuf_put_json(out, subject.text);
    strbuf_put_char(out, ']');
    out->has_failed = out->has_failed || subject.has_failed;
}

bool tail_mirror_has_source(struct json_span config, const char *origin)
{
    struct json_list sources = json_list(config, "sources");
    return json_list_object(&sources) && json_is_text(sources.item, "name", origin);
}

bool tail_mirror_is_held(struct json_span config, uint64_t *after_seq)
{
    char subject[2 * STREAM_NAME_BYTES];
    uint64_t seq = 0;
    struct json_list subjects = json_list(config, "subjects");
    if (!json_list_string(&subjects) ||
        !json_get_text(subjects.item, "", subject, sizeof(subject)) ||
        strncmp(subject, TAIL_MIRROR_HELD, sizeof(TAIL_MIRROR_HELD) - 1) != 0) {
        return false;
    }
    const char *number = strrchr(subject, '.') + 1;
    bool is_held = number_parse_u64(number, strlen(number), &seq);
    if (is_held && after_seq != NULL) {
        *after_seq = seq;
    }
    return is_held;
}
