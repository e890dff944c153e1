/*
 * stream_traits.c - the parts of a stream's config that decide which messages it holds.
 *
 * See: tests/unit/core/health/loss/test_fate.c
 */
#include "stream_traits.h"

#include <string.h>

#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/orphan.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"

#define PATTERN_BYTES 1024

static bool has_element(struct json_span array)
{
    struct json_list list = json_list(array, "");
    return json_list_next(&list);
}

void stream_traits_read(const char *raw, struct stream_traits *out)
{
    struct config {
        struct stream_traits traits;
        char retention[16], storage[16], discard[16];
        struct json_span subjects, sources, mirror, metadata;
    } config = {.retention = "limits"};
    static const struct json_field fields[] = {
        {"max_msgs", JSON_AS_I64(struct config, traits.max_msgs)},
        {"max_bytes", JSON_AS_I64(struct config, traits.max_bytes)},
        {"max_age", JSON_AS_I64(struct config, traits.max_age_ns)},
        {"max_msgs_per_subject", JSON_AS_I64(struct config, traits.max_per_subject)},
        {"max_msg_size", JSON_AS_I64(struct config, traits.max_msg_bytes)},
        {"sealed", JSON_AS_BOOL(struct config, traits.is_sealed)},
        {"allow_rollup_hdrs", JSON_AS_BOOL(struct config, traits.has_rollups)},
        {"allow_msg_ttl", JSON_AS_BOOL(struct config, traits.has_ttls)},
        {"mirror_direct", JSON_AS_BOOL(struct config, traits.answers_gets)},
        {"retention", JSON_AS_TEXT(struct config, retention)},
        {"storage", JSON_AS_TEXT(struct config, storage)},
        {"discard", JSON_AS_TEXT(struct config, discard)},
        {"num_replicas", JSON_AS_I64(struct config, traits.replicas)},
        {"subjects", JSON_AS_SPAN(struct config, subjects)},
        {"sources", JSON_AS_SPAN(struct config, sources)},
        {"mirror", JSON_AS_SPAN(struct config, mirror)},
        {"metadata", JSON_AS_SPAN(struct config, metadata)},
        {0},
    };
    if (!json_decode(json_span_text(raw), fields, &config)) {
        return;
    }
    *out = config.traits;
    out->is_known = true;
    out->max_msgs = wide_count(out->max_msgs);
    out->max_bytes = wide_count(out->max_bytes);
    out->max_age_ns = wide_count(out->max_age_ns);
    out->max_per_subject = wide_count(out->max_per_subject);
    out->max_msg_bytes = wide_count(out->max_msg_bytes);
    out->replicas = wide_clamp(out->replicas, 1, INT8_MAX);
    out->is_in_memory = strcmp(config.storage, "memory") == 0;
    out->discards_new = strcmp(config.discard, "new") == 0;
    out->drops_consumed = strcmp(config.retention, "limits") != 0;
    out->is_work_queue = strcmp(config.retention, "workqueue") == 0;
    out->is_queue_copy = queue_copy_origin(config.subjects, config.metadata).length > 0;
    /* Most configs lack the mark, and need no second pass. */
    out->is_auto = strstr(raw, AUTO_MARK_KEY) != NULL && auto_mark_is_set(json_span_text(raw));
    out->deleted_at_ns = out->is_auto ? orphan_read_time(json_span_text(raw)) : 0;
    out->compared_ns =
        strstr(raw, COPY_COMPARED_KEY) != NULL ? copy_read_compared(json_span_text(raw)) : 0;
    out->is_aggregate = has_element(config.sources) && !has_element(config.subjects);
    out->has_start = json_u64(config.mirror, "opt_start_seq") > 1 ||
                     json_type(config.mirror, "opt_start_time") == JSON_STRING;
    out->has_filter = json_get(config.mirror, "filter_subject").length > strlen("\"\"") ||
                      has_element(json_get(config.mirror, "subject_transforms"));
}

static bool is_smaller(int64_t limit, int64_t than)
{
    return limit > 0 && (than == 0 || limit < than);
}

const char *stream_traits_smaller(const struct stream_traits *mirror,
                                  const struct stream_traits *origin)
{
    if (!origin->is_known || mirror->is_queue_copy) {
        return NULL;
    }
    /* An interest mirror lacks its origin's consumers, so it drops more even than an interest stream. */
    bool drops_more = mirror->drops_consumed && (!origin->drops_consumed || !mirror->is_work_queue);
    return is_smaller(mirror->max_msgs, origin->max_msgs)                 ? "max_msgs"
           : is_smaller(mirror->max_bytes, origin->max_bytes)             ? "max_bytes"
           : is_smaller(mirror->max_age_ns, origin->max_age_ns)           ? "max_age"
           : is_smaller(mirror->max_per_subject, origin->max_per_subject) ? "max_msgs_per_subject"
           : is_smaller(mirror->max_msg_bytes, origin->max_msg_bytes)     ? "max_msg_size"
           : drops_more                                                   ? "retention"
                                                                          : NULL;
}

/* ---- filters and transforms ---- */

static size_t token_length(const char *subject)
{
    const char *dot = strchr(subject, '.');
    return dot != NULL ? (size_t)(dot - subject) : strlen(subject);
}

bool subject_covers(const char *filter, const char *pattern)
{
    while (strcmp(filter, ">") != 0) {
        size_t wanted = token_length(filter), length = token_length(pattern);
        bool is_any = wanted == 1 && filter[0] == '*' && strcmp(pattern, ">") != 0;
        if (!is_any && (wanted != length || memcmp(filter, pattern, length) != 0)) {
            return false;
        }
        if (filter[wanted] == '\0' || pattern[length] == '\0') {
            return filter[wanted] == pattern[length];
        }
        filter += wanted + 1;
        pattern += length + 1;
    }
    return true;
}

/* An absent or empty filter matches everything. One that is too long matches nothing. */
static bool filter_covers(struct json_span holder, const char *member, const char *pattern)
{
    char filter[PATTERN_BYTES] = "";
    return json_type(holder, member) != JSON_STRING ||
           (json_get_text(holder, member, filter, sizeof(filter)) &&
            (filter[0] == '\0' || subject_covers(filter, pattern)));
}

static bool is_copied(struct json_span mirror, const char *pattern)
{
    bool has_transforms = false;
    for (struct json_list list = json_list(mirror, "subject_transforms");
         json_list_object(&list);) {
        has_transforms = true;
        if (filter_covers(list.item, "src", pattern)) {
            return true;
        }
    }
    return !has_transforms && filter_covers(mirror, "filter_subject", pattern);
}

static bool copies_all_subjects(struct json_span mirror, struct json_span origin)
{
    /* Then the origin stores other subjects than those that it listens on. */
    if (has_element(json_get(origin, "sources")) ||
        json_type(origin, "subject_transform") == JSON_OBJECT) {
        return false;
    }
    size_t count = 0;
    for (struct json_list list = json_list(origin, "subjects"); json_list_string(&list); count++) {
        char subject[PATTERN_BYTES];
        if (!json_get_text(list.item, "", subject, sizeof(subject)) ||
            !is_copied(mirror, subject)) {
            return false;
        }
    }
    return count > 0;
}

static bool renames(struct json_span transform)
{
    char from[PATTERN_BYTES] = "", to[PATTERN_BYTES] = "";
    (void)json_get_text(transform, "src", from, sizeof(from));
    (void)json_get_text(transform, "dest", to, sizeof(to));
    return to[0] != '\0' && strcmp(from[0] != '\0' ? from : ">", to) != 0;
}

struct mirror_scope mirror_scope_of(const char *mirror_raw, const char *origin_raw)
{
    struct json_span mirror = json_get(json_span_text(mirror_raw), "mirror");
    struct mirror_scope scope = {.skips = !is_copied(mirror, ">") &&
                                          !copies_all_subjects(mirror, json_span_text(origin_raw))};
    for (struct json_list list = json_list(mirror, "subject_transforms");
         json_list_object(&list);) {
        scope.renames = scope.renames || renames(list.item);
    }
    return scope;
}
