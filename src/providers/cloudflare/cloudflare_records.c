/*
 * cloudflare_records.c - Cloudflare's DNS records as sets, and the batch that changes them.
 *
 * Why:   at Cloudflare each value is a record with its own id, TTL and comment. Our set has all
 *        records of one name and type, and its detail stores their attributes.
 * How:   a record whose value stays keeps its id, and the others take the new values. Surplus
 *        records are deleted, and missing ones created. A value from an earlier read regains its
 *        attributes.
 * Rules: no value is ever in the zone twice, in whatever order the batch's lists are applied. A
 *        proxied name stays proxied. farshore's note never replaces a user's comment.
 * See:   tests/unit/providers/cloudflare/test_cloudflare.c
 */
#include <stdlib.h>
#include <string.h>

#include "cloudflare.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"

#define RECORDS_MOST 100 /* of one name and type */
#define NOTE_BYTES 101   /* every pricing plan allows 100 characters */

static const char *const members[] = {"id",          "name",     "type",    "content",
                                      "modified_on", "ttl",      "proxied", "comment",
                                      "tags",        "settings", NULL};

/* The records stored in a set's detail. */
struct records {
    struct cloudflare_record rows[RECORDS_MOST];
    size_t count;
    bool is_used[RECORDS_MOST];
};

static bool is_value(const struct cloudflare_record *record, const char *value)
{
    TEXT_BUF(own);
    (void)provider_put_value(&own, record->type, record->content, strlen(record->content));
    return strcmp(own.text, value) == 0;
}

static bool is_wanted(const struct cloudflare_record *record, const struct record_set *set)
{
    for (size_t i = 0; i < set->value_count; i++) {
        if (is_value(record, set->values[i])) {
            return true;
        }
    }
    return false;
}

/* ---- from records to a set ---- */

static bool is_flattened(const struct cloudflare_zone *zone, const struct cloudflare_record *record)
{
    return json_is_true(record->raw, "settings.flatten_cname") ||
           cloudflare_zone_flattens(zone, record->name, record->content);
}

/* Set is_flattened, and write into the status what the token could not see. */
static void put_visibility(struct json_out *json, const struct cloudflare_zone *zone,
                           const struct cloudflare_record *first, struct record_set *about)
{
    bool may_flatten = !about->is_proxied && strcmp(first->type, "CNAME") == 0;
    about->is_flattened = may_flatten && is_flattened(zone, first);
    if (zone->are_balancers_hidden) {
        json_bool(json, "balancers_hidden", true);
        json_bool(json, "dns_hides_values", about->is_proxied || about->is_flattened);
    }
    if (may_flatten && !about->is_flattened && zone->is_flattening_hidden) {
        json_bool(json, "flattening_hidden", true);
    }
}

void cloudflare_warn_records(const struct record_set *set, struct record_warning *out)
{
    struct json_span status = json_span_text(set->status);
    const char *text = "";
    out->is_unwell = json_is_true(status, "dns_hides_values");
    if (out->is_unwell) {
        text = "the token cannot read load balancers, and DNS cannot confirm this flip: a load "
               "balancer of this name would keep users where they are; grant Load Balancers Read";
    } else if (json_is_true(status, "flattening_hidden")) {
        text = "the token cannot read the zone or its DNS settings: if Cloudflare flattens this "
               "CNAME, DNS answers will not confirm the flip";
    } else if (json_is_true(status, "balancers_hidden")) {
        text = "the token cannot read load balancers: only DNS answers after the flip will show "
               "whether a load balancer overrides this record";
    }
    text_copy(out->text, sizeof(out->text), text);
}

static void describe_set(struct set_draft *draft, size_t set, const struct cloudflare_zone *zone,
                         const struct records *found, bool is_proxied)
{
    char note[ERR_TEXT_BYTES] = "";
    struct record_set about = {.is_proxied = is_proxied};
    TEXT_BUF(detail);
    TEXT_BUF(status);
    struct json_out json = json_out_object(&detail);
    json_open(&json, "records", '[');
    for (size_t i = 0; i < found->count; i++) {
        const struct cloudflare_record *record = &found->rows[i];
        int64_t ttl_s = record->ttl_s == 1 ? CLOUDFLARE_AUTO_TTL_S : record->ttl_s;
        about.ttl_s = ttl_s > about.ttl_s ? ttl_s : about.ttl_s;
        if (about.note == NULL && json_get_text(record->raw, "comment", note, sizeof(note)) &&
            note[0] != '\0') {
            about.note = note;
        }
        json_open(&json, NULL, '{');
        cloudflare_put_members(&json, record->raw, members);
        json_close(&json, '}');
        draft_put(draft, set, record->content, strlen(record->content));
    }
    json_close(&json, ']');
    json_close(&json, '}');
    if (found->count > 0) {
        json = json_out_object(&status);
        put_visibility(&json, zone, found->rows, &about);
        json_close(&json, '}');
        about.how = about.is_proxied ? "proxied" : "simple";
        about.detail = detail.text;
        about.status = status.text;
        draft_describe(draft, set, &about);
    }
    draft->has_failed = draft->has_failed || detail.has_failed || status.has_failed;
}

enum fs_status cloudflare_describe_records(struct set_draft *draft, size_t set,
                                           const struct record_set *wanted,
                                           const struct cloudflare_zone *zone,
                                           struct json_span array, struct err *err)
{
    AUTO_FREE struct records *found = calloc(1, sizeof(*found));
    if (found == NULL) {
        return err_no_memory(err);
    }
    found->count = cloudflare_records(array, wanted, found->rows, RECORDS_MOST);
    bool is_fine = found->count != SIZE_MAX;
    if (is_fine) {
        describe_set(draft, set, zone, found, cloudflare_is_name_proxied(array, wanted->name));
    }
    return is_fine ? ST_OK
                   : err_set(err, ST_TIMEOUT,
                             "%s: Cloudflare's response is not a list of at most %d records",
                             wanted->name, RECORDS_MOST);
}

/* ---- from a set to records ---- */

/* The result is empty if the set has no detail, or one of another kind. */
static struct records *records_of(const struct record_set *set)
{
    struct json_span array = json_get(json_span_text(set->detail), "records");
    struct records *out = calloc(1, sizeof(*out));
    if (out != NULL) {
        out->count = cloudflare_records(array, set, out->rows, RECORDS_MOST);
        out->count = out->count == SIZE_MAX ? 0 : out->count;
    }
    return out;
}

static bool has_record(const struct records *records, const struct cloudflare_record *wanted)
{
    for (size_t i = 0; i < records->count; i++) {
        const struct cloudflare_record *record = &records->rows[i];
        if (strcmp(record->id, wanted->id) == 0) {
            return strcmp(record->modified, wanted->modified) == 0 &&
                   strcmp(record->content, wanted->content) == 0;
        }
    }
    return false;
}

bool cloudflare_is_same_records(const struct record_set *before, const struct record_set *now)
{
    AUTO_FREE struct records *old = records_of(before);
    AUTO_FREE struct records *new = records_of(now);
    bool is_same = old != NULL && new != NULL && old->count == new->count &&
                   before->value_count == now->value_count &&
                   (before->detail == NULL) == (now->detail == NULL);
    for (size_t i = 0; is_same && i < old->count; i++) {
        is_same = has_record(new, &old->rows[i]);
    }
    return is_same;
}

struct batch {
    struct strbuf deletes, patches, posts;
    const char *note;
};

/* One value of the new set. */
struct slot {
    const char *value;
    const struct cloudflare_record *now;  /* the record that gets it; NULL: one is created */
    const struct cloudflare_record *like; /* the template for a new record; NULL if none */
    const struct cloudflare_record *was;  /* its state in an earlier read; NULL if unknown */
    bool must_proxy;                      /* the name would else lose its last proxied record */
};

/* How well a record suits a value; 0 not at all. Records that are left over are deleted. */
static int suitability(const struct cloudflare_record *record, const struct slot *slot,
                       const struct record_set *after)
{
    if (is_value(record, slot->value)) {
        return 4;
    }
    if (is_wanted(record, after)) {
        return 0;
    }
    if (slot->was != NULL && strcmp(slot->was->id, record->id) == 0) {
        return 3;
    }
    return record->is_proxied ? 2 : 1;
}

/* The record that is to have a value; NULL: a new one. */
static const struct cloudflare_record *take_record(struct records *now, const struct slot *slot,
                                                   const struct record_set *after)
{
    size_t best = 0;
    int most = 0;
    for (size_t i = 0; i < now->count; i++) {
        int suits = now->is_used[i] ? 0 : suitability(&now->rows[i], slot, after);
        if (suits > most) {
            most = suits;
            best = i;
        }
    }
    if (most == 0) {
        return NULL;
    }
    now->is_used[best] = true;
    return &now->rows[best];
}

/* A proxied record if there is one, else the first; NULL none. */
static const struct cloudflare_record *find_model(const struct records *records)
{
    for (size_t i = 0; i < records->count; i++) {
        if (records->rows[i].is_proxied) {
            return &records->rows[i];
        }
    }
    return records->count > 0 ? records->rows : NULL;
}

static const struct cloudflare_record *find_value(const struct records *records, const char *value)
{
    for (size_t i = 0; i < records->count; i++) {
        if (is_value(&records->rows[i], value)) {
            return &records->rows[i];
        }
    }
    return NULL;
}

/* Cloudflare's names have no final dot. */
static void put_name(struct json_out *json, const char *key, const char *name)
{
    char text[sizeof(((struct cloudflare_record *)NULL)->name)];
    size_t length = strlen(name);
    text_copy(text, sizeof(text), name);
    if (length > 1 && length < sizeof(text) && text[length - 1] == '.') {
        text[length - 1] = '\0';
    }
    json_text(json, key, text);
}

/* Is there a comment that is not a note like "farshore RUN epoch=17 by anna"? */
static bool has_owner_comment(const struct cloudflare_record *record)
{
    char text[ERR_TEXT_BYTES] = "";
    (void)json_get_text(record->raw, "comment", text, sizeof(text));
    bool is_note =
        strncmp(text, "farshore ", strlen("farshore ")) == 0 && strstr(text, " epoch=") != NULL;
    return text[0] != '\0' && !is_note;
}

/* "" removes a comment; null would leave it unchanged. */
static void put_comment(struct json_out *json, const struct slot *slot, const char *note)
{
    char text[NOTE_BYTES];
    const struct cloudflare_record *was = slot->was;
    if (was != NULL && json_type(was->raw, "comment") == JSON_STRING) {
        json_raw_span(json, "comment", json_get(was->raw, "comment"));
    } else if (was != NULL || slot->now == NULL || !has_owner_comment(slot->now)) {
        text_copy(text, sizeof(text), was != NULL ? "" : note);
        json_text(json, "comment", text);
    }
}

/* The members of model that the record does not have already. */
static void put_attributes(struct json_out *json, const struct cloudflare_record *model,
                           const struct cloudflare_record *now)
{
    static const char *const names[] = {"proxied", "tags", "settings"};
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        struct json_span wanted = json_member(model->raw, names[i]);
        struct json_span own = now != NULL ? json_member(now->raw, names[i]) : json_span(NULL, 0);
        if (own.length == 0 || own.length != wanted.length ||
            memcmp(own.text, wanted.text, own.length) != 0) {
            cloudflare_put_members(json, model->raw, (const char *const[]){names[i], NULL});
        }
    }
}

static void put_record(struct batch *batch, const struct record_change *change,
                       const struct slot *slot)
{
    const struct record_set *after = &change->after;
    const struct cloudflare_record *now = slot->now, *was = slot->was;
    struct strbuf *out = now != NULL ? &batch->patches : &batch->posts;
    const struct cloudflare_record *model = was != NULL ? was : slot->like;
    bool is_ttl_kept = model != NULL && (was != NULL || change->before.ttl_s == after->ttl_s);
    struct json_out json = {.buf = out, .needs_comma = out->length > 0};
    json_open(&json, NULL, '{');
    if (now != NULL) {
        json_text(&json, "id", now->id);
    } else {
        put_name(&json, "name", after->name);
        json_text(&json, "type", after->type);
    }
    if (model != NULL && (now == NULL || was != NULL)) {
        put_attributes(&json, model, now);
    }
    put_name(&json, "content", slot->value);
    if (slot->must_proxy) {
        json_bool(&json, "proxied", true);
        json_int(&json, "ttl", 1); /* the only TTL of a proxied record */
    } else if (now == NULL || was != NULL || !is_ttl_kept) {
        json_int(&json, "ttl", is_ttl_kept ? model->ttl_s : after->ttl_s);
    }
    put_comment(&json, slot, after->note != NULL ? after->note : batch->note);
    json_close(&json, '}');
}

/* was: the earlier reading that is restored; it has no records otherwise. */
static void put_values(struct batch *batch, const struct record_change *change, struct records *now,
                       const struct records *was)
{
    const struct record_set *after = &change->after;
    const struct cloudflare_record *like = find_model(now);
    bool needs_proxy = like != NULL && like->is_proxied;
    for (size_t i = 0; i < after->value_count; i++) {
        struct slot slot = {
            .value = after->values[i], .like = like, .was = find_value(was, after->values[i])};
        slot.now = take_record(now, &slot, after);
        needs_proxy = needs_proxy && slot.was == NULL && slot.now != NULL && !slot.now->is_proxied;
        slot.must_proxy = needs_proxy && i + 1 == after->value_count;
        put_record(batch, change, &slot);
    }
}

static void put_change(struct batch *batch, const struct record_change *change)
{
    AUTO_FREE struct records *now = records_of(&change->before);
    AUTO_FREE struct records *was = records_of(&change->after);
    if (now == NULL || was == NULL) {
        batch->posts.has_failed = true;
    } else {
        was->count = text_equal(change->before.detail, change->after.detail) ? 0 : was->count;
        put_values(batch, change, now, was);
    }
    for (size_t i = 0; now != NULL && i < now->count; i++) {
        if (!now->is_used[i]) {
            struct json_out json = {.buf = &batch->deletes,
                                    .needs_comma = batch->deletes.length > 0};
            json_open(&json, NULL, '{');
            json_text(&json, "id", now->rows[i].id);
            json_close(&json, '}');
        }
    }
}

void cloudflare_put_batch(struct strbuf *out, const struct record_change *changes, size_t count,
                          const char *note)
{
    struct batch batch = {.note = note != NULL ? note : ""};
    struct strbuf *lists[] = {&batch.deletes, &batch.patches, &batch.posts};
    static const char *const names[] = {"\"deletes\":[", "\"patches\":[", "\"posts\":["};
    const char *before = "{";
    for (size_t i = 0; i < 3; i++) {
        strbuf_init(lists[i], alloc_heap());
    }
    for (size_t i = 0; i < count; i++) {
        if (!cloudflare_is_balancer(&changes[i].before)) {
            put_change(&batch, &changes[i]);
        }
    }
    for (size_t i = 0; i < 3; i++) {
        if (lists[i]->length > 0) {
            strbuf_put_parts(out,
                             (const char *const[]){before, names[i], lists[i]->text, "]", NULL});
            before = ",";
        }
        out->has_failed = out->has_failed || lists[i]->has_failed;
        strbuf_destroy(lists[i]);
    }
    if (before[0] == ',') {
        strbuf_put_char(out, '}');
    }
}
