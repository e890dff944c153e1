/*
 * overrides.c - record what a run changes in an owner's stream config, and revert it when it has done its job.
 *
 * Facts: an update that changes only a source's start leaves its consumer and its position alone. The servers
 *        use the start only if they have no position, or find that the source was recreated.
 * See:   include/farshore/core/formats/overrides.h; tests/unit/core/formats/test_overrides.c
 */
#include "farshore/core/formats/overrides.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define START "opt_start_seq"
#define START_TIME "opt_start_time"
#define PATTERN_BYTES 1024

/* Change a member in place. A missing value removes it. */
static void set_member(struct strbuf *object, const char *name, struct json_span value)
{
    struct strbuf edited;
    TEXT_BUF_IN(text, object->alloc);
    strbuf_init(&edited, object->alloc);
    strbuf_put_bytes(&text, value.text, value.length);
    const struct edit edit = {name, value.length > 0 ? text.text : NULL};
    enum fs_status status = edit_object(object->text, object->length, &edit, 1, &edited, NULL);
    edited.has_failed = status != ST_OK || text.has_failed || object->has_failed;
    strbuf_destroy(object);
    *object = edited;
}

/* ---- sources ---- */

static uint64_t hash_member(uint64_t hash, struct json_span object, const char *path)
{
    char text[PATTERN_BYTES] = "";
    (void)json_get_text(object, path, text, sizeof(text));
    return hash_text(hash, text);
}

/* A stream may have one source several times, with different filters. A pause does not change the id. */
static uint64_t source_id(struct json_span source)
{
    char name[PATTERN_BYTES] = "";
    (void)json_get_text(source, "name", name, sizeof(name));
    bool is_paused = strncmp(name, PLAN_PAUSED, strlen(PLAN_PAUSED)) == 0;
    uint64_t hash = hash_text(HASH_SEED, is_paused ? name + strlen(PLAN_PAUSED) : name);
    hash = hash_member(hash, source, "external.api");
    hash = hash_member(hash, source, "filter_subject");
    for (struct json_list list = json_list(source, "subject_transforms");
         json_list_object(&list);) {
        hash = hash_member(hash, list.item, "src");
        hash = hash_member(hash, list.item, "dest");
    }
    return hash;
}

struct json_span overrides_find_link(const struct stream_info *info, struct json_span source)
{
    uint64_t id = source_id(source);
    for (struct json_list links = json_list(info->sources, ""); json_list_object(&links);) {
        if (source_id(links.item) == id) {
            return links.item;
        }
    }
    return json_span(NULL, 0);
}

/*
 * True if the stream's own position has replaced the start. Until its first contact, a leader also reports
 * a position in the source's predecessor, which is right before the start. And after a move, a stream
 * that does not keep its messages needs a new one, before all its replicas are sure to have the position.
 */
static bool has_passed(const struct stream_info *info, struct json_span source, uint64_t start)
{
    struct json_span link = overrides_find_link(info, source);
    int64_t active_ns = -1;
    uint64_t position = json_u64(link, "seq");
    (void)json_get_i64(link, "active", &active_ns);
    bool is_connected = active_ns >= 0 && !json_has(link, "error");
    bool keeps_messages = info->state.messages > 0 && !info->config.removes_acked;
    return position > 0 &&
           (position >= start || (is_connected && keeps_messages && position == start - 1));
}

/* ---- the record ---- */

static struct json_span find_record(struct json_span config)
{
    return json_member(json_get(config, "metadata"), OVERRIDES_KEY);
}

bool overrides_are_recorded(struct json_span config)
{
    return find_record(config).length > 0 && !json_has(config, "mirror") &&
           !json_is_true(config, "sealed");
}

/* A missing or malformed record is read as an empty one. */
static void read_record(struct json_span config, const struct fs_alloc *alloc, struct strbuf *out)
{
    struct json_span quoted = find_record(config);
    char *text = alloc_zeroed(alloc, quoted.length + 1, 1);
    bool is_valid = text != NULL && json_get_text(quoted, "", text, quoted.length + 1) &&
                    text[0] == '{' && json_is_valid(json_span_text(text));
    strbuf_init(out, alloc);
    strbuf_put(out, is_valid ? text : "{}");
    out->has_failed = out->has_failed || text == NULL;
    alloc_release(alloc, text, quoted.length + 1);
}

/* Put the record into the config, or remove an empty one from there. Destroys the record. */
static void store_record(struct strbuf *record, struct strbuf *config)
{
    struct strbuf edited;
    TEXT_BUF_IN(quoted, config->alloc);
    strbuf_init(&edited, config->alloc);
    strbuf_put_json(&quoted, record->text);
    const struct edit edit = {OVERRIDES_KEY, text_equal(record->text, "{}") ? NULL : quoted.text};
    enum fs_status status = edit_metadata(config->text, config->length, &edit, 1, &edited, NULL);
    edited.has_failed = status != ST_OK || record->has_failed || config->has_failed;
    strbuf_destroy(record);
    strbuf_destroy(config);
    *config = edited;
}

/* The record's entry under this key, if `value` is still the one that a run has set. */
static struct json_span find_entry(const struct strbuf *record, const char *key, uint64_t value)
{
    struct json_span entry = json_member(json_span_buf(record), key);
    return value > 0 && json_u64(entry, "set") == value ? entry : json_span(NULL, 0);
}

/* before and after are two configs, or two sources. A second override keeps the owner's value of the first. */
static void record_change(struct strbuf *record, const char *key, const char *field,
                          struct json_span before, struct json_span after)
{
    uint64_t old = json_u64(before, field), value = json_u64(after, field);
    if (value == old) {
        return;
    }
    struct json_span earlier = find_entry(record, key, old);
    struct json_span owners = earlier.length > 0 ? earlier : before;
    uint64_t own = json_u64(owners, field);
    struct json_span time = json_get(owners, START_TIME);
    set_member(
        record, key,
        json_span_text(JSON_BODY(JSON_UINT("set", value), JSON_IF(own > 0, JSON_UINT(field, own)),
                                 JSON_IF(time.length > 0, JSON_SPAN(START_TIME, time)))));
}

void overrides_record_starts(struct json_span before, struct strbuf *config)
{
    char key[NUMBER_TEXT_BYTES];
    struct strbuf record;
    struct json_list old = json_list(before, ""), now = json_list(json_span_buf(config), "sources");
    read_record(json_span_buf(config), config->alloc, &record);
    while (json_list_object(&old) && json_list_object(&now)) {
        number_print_u64(key, source_id(now.item));
        record_change(&record, key, START, old.item, now.item);
    }
    store_record(&record, config);
}

void overrides_record_limits(struct json_span before, struct strbuf *config)
{
    struct strbuf record;
    read_record(json_span_buf(config), config->alloc, &record);
    record_change(&record, "max_msgs", "max_msgs", before, json_span_buf(config));
    record_change(&record, "max_bytes", "max_bytes", before, json_span_buf(config));
    store_record(&record, config);
}

/* ---- room for a step's own messages ---- */

/* These have their own keys, because the value to return to may itself be an override. */
static const struct {
    const char *key, *field;
} rooms[] = {{"room_msgs", "max_msgs"},
             {"room_per_subject", "max_msgs_per_subject"},
             {"room_bytes", "max_bytes"}};

void overrides_add_room(struct overrides_room room, struct strbuf *config)
{
    const uint64_t more[] = {room.msgs, room.per_subject, room.bytes};
    struct strbuf record;
    read_record(json_span_buf(config), config->alloc, &record);
    for (size_t i = 0; i < ARRAY_COUNT(rooms); i++) {
        uint64_t own = json_u64(json_span_buf(config), rooms[i].field);
        if (own > 0 && own < INT64_MAX / 2 && more[i] > 0) {
            struct json_span entry = json_span_text(
                JSON_BODY(JSON_UINT("set", own + more[i]), JSON_UINT(rooms[i].field, own)));
            set_member(config, rooms[i].field, json_get(entry, "set"));
            set_member(&record, rooms[i].key, entry);
        }
    }
    store_record(&record, config);
}

bool overrides_remove_room(struct strbuf *config)
{
    struct strbuf record;
    bool has_room = false;
    read_record(json_span_buf(config), config->alloc, &record);
    for (size_t i = 0; i < ARRAY_COUNT(rooms); i++) {
        const char *key = rooms[i].key, *field = rooms[i].field;
        struct json_span entry = find_entry(&record, key, json_u64(json_span_buf(config), field));
        if (json_u64(entry, field) > 0) {
            set_member(config, field, json_get(entry, field));
        }
        has_room = has_room || json_has(json_span_buf(&record), key);
        set_member(&record, key, json_span(NULL, 0));
    }
    if (has_room) {
        store_record(&record, config);
    } else {
        strbuf_destroy(&record);
    }
    return has_room;
}

/* ---- the review ---- */

struct review_ctx {
    const struct stream_info *info;
    struct strbuf record, remaining; /* before and after the revert */
    struct overrides_review *out;
};

static void list_field(struct strbuf *list, struct json_span object, const char *field)
{
    char name[STREAM_NAME_BYTES], clean[STREAM_NAME_BYTES];
    STRBUF_PUT(list, list->length > 0 ? ", " : "", field, " ");
    strbuf_put_u64(list, json_u64(object, field));
    if (text_equal(field, START) && json_get_text(object, "name", name, sizeof(name))) {
        (void)text_clean(clean, sizeof(clean), name, strlen(name));
        STRBUF_PUT(list, " of the source ", clean);
    }
}

/* A lower limit removes the excess, so half of it must be free for what arrives before the update. */
static void review_limit(struct review_ctx *ctx, const char *field, uint64_t held)
{
    struct json_span config = json_span_buf(&ctx->out->config);
    struct json_span entry = find_entry(&ctx->record, field, json_u64(config, field));
    uint64_t own = json_u64(entry, field);
    if (own > 0 && ctx->info->has_state && held <= own / 2) {
        list_field(&ctx->out->obsolete, config, field);
        set_member(&ctx->out->config, field, json_get(entry, field));
    } else if (own > 0) {
        list_field(&ctx->out->needed, config, field);
        set_member(&ctx->remaining, field, entry);
    }
}

/* Append the source to `sources`, with its owner's start if the override is obsolete. */
static void review_source(struct review_ctx *ctx, struct json_span source, struct strbuf *sources)
{
    char key[NUMBER_TEXT_BYTES];
    number_print_u64(key, source_id(source));
    uint64_t start = json_u64(source, START);
    struct json_span entry = find_entry(&ctx->record, key, start);
    bool is_passed = start > 0 && has_passed(ctx->info, source, start);
    TEXT_BUF_IN(reverted, sources->alloc);
    strbuf_put_bytes(&reverted, source.text, source.length);
    if (entry.length > 0 && is_passed) {
        list_field(&ctx->out->obsolete, source, START);
        set_member(&reverted, START, json_get(entry, START));
        if (!json_has(source, START_TIME)) {
            set_member(&reverted, START_TIME, json_get(entry, START_TIME));
        }
    } else if (entry.length > 0) {
        list_field(&ctx->out->needed, source, START);
        set_member(&ctx->remaining, key, entry);
    } else if (is_passed && start > 1) {
        list_field(&ctx->out->unrecorded, source, START);
    }
    STRBUF_PUT(sources, sources->length > 0 ? "," : "[", reverted.text);
    sources->has_failed = sources->has_failed || reverted.has_failed;
}

bool overrides_review(const struct stream_info *info, const struct fs_alloc *alloc,
                      struct overrides_review *out)
{
    struct review_ctx ctx = {.info = info, .out = out};
    struct json_span config = info->config.raw;
    strbuf_init(&out->obsolete, alloc);
    strbuf_init(&out->needed, alloc);
    strbuf_init(&out->unrecorded, alloc);
    strbuf_init(&out->config, alloc);
    TEXT_BUF_IN(sources, alloc);
    strbuf_put_bytes(&out->config, config.text, config.length);
    read_record(config, alloc, &ctx.record);
    read_record(json_span(NULL, 0), alloc, &ctx.remaining);

    if (overrides_remove_room(&out->config)) {
        strbuf_put(&out->obsolete, "the higher limits of an interrupted run");
    }
    review_limit(&ctx, "max_msgs", info->state.messages);
    review_limit(&ctx, "max_bytes", info->state.bytes);
    for (struct json_list list = json_list(config, "sources"); json_list_object(&list);) {
        review_source(&ctx, list.item, &sources);
    }
    if (sources.length > 0) {
        strbuf_put_char(&sources, ']');
        set_member(&out->config, "sources", json_span_buf(&sources));
    }
    if (out->obsolete.length == 0 && out->needed.length == 0 && find_record(config).length > 0) {
        strbuf_put(&out->obsolete, "the metadata " OVERRIDES_KEY);
    }
    store_record(&ctx.remaining, &out->config);

    bool has_failed = ctx.record.has_failed || sources.has_failed || out->config.has_failed;
    strbuf_destroy(&ctx.record);
    return !has_failed;
}

void overrides_review_end(struct overrides_review *review)
{
    strbuf_destroy(&review->obsolete);
    strbuf_destroy(&review->needed);
    strbuf_destroy(&review->unrecorded);
    strbuf_destroy(&review->config);
}
