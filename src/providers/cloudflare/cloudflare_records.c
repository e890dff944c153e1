/*
 * cloudflare_records.c - DNS records of Cloudflare as sets, and the batch that changes them.
 *
 * Why:   over there each value is a record of its own, with an id, a TTL and a comment. A set of ours is all of one name
 *        and type; its detail keeps what each of them had.
 * How:   a record whose value stays keeps its id, the others take the values that are new; what is left over is deleted,
 *        what is missing is made. A value that an earlier reading knew gets back what it had then.
 * Rules: no value is ever in the zone twice, whichever of the batch's lists comes first.
 * See:   tests/unit/providers/cloudflare/test_cloudflare.c
 */
#include <stdlib.h>
#include <string.h>

#include "cloudflare.h"
#include "farshore/base/text.h"

#define RECORDS_MOST 100 /* of one name and type */
#define NOTE_BYTES 101   /* a comment on each plan has 100 characters */

static const char *const members[] = {"id",          "name",     "type",    "content",
                                      "modified_on", "ttl",      "proxied", "comment",
                                      "tags",        "settings", NULL};

/* The records that the detail of a set keeps. */
struct records {
    struct cloudflare_record rows[RECORDS_MOST];
    size_t count;
    bool is_used[RECORDS_MOST];
};

static bool is_value(const struct cloudflare_record *record, const char *value)
{
    struct strbuf own;
    strbuf_init(&own, alloc_heap());
    (void)provider_put_value(&own, record->type, record->content, strlen(record->content));
    bool is_it = strcmp(own.text, value) == 0;
    strbuf_destroy(&own);
    return is_it;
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

static void tell(struct set_draft *draft, size_t set, const struct records *found)
{
    char note[ERR_TEXT_BYTES] = "";
    struct strbuf detail;
    struct record_set about = {.note = NULL};
    strbuf_init(&detail, alloc_heap());
    struct json_out json = json_out_object(&detail);
    json_open(&json, "records", '[');
    for (size_t i = 0; i < found->count; i++) {
        const struct cloudflare_record *record = &found->rows[i];
        int64_t ttl_s = record->ttl_s == 1 ? CLOUDFLARE_AUTO_TTL_S : record->ttl_s;
        about.ttl_s = ttl_s > about.ttl_s ? ttl_s : about.ttl_s;
        about.is_proxied = about.is_proxied || record->is_proxied;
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
        about.how = about.is_proxied ? "proxied" : "simple";
        about.detail = detail.text;
        draft_tell(draft, set, &about);
    }
    draft->has_failed = draft->has_failed || detail.has_failed;
    strbuf_destroy(&detail);
}

enum fs_status cloudflare_tell_records(struct set_draft *draft, size_t set,
                                       const struct record_set *wanted, const char *array,
                                       size_t bytes, struct err *err)
{
    struct records *found = calloc(1, sizeof(*found));
    if (found == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    found->count = cloudflare_records(json_span(array, bytes), wanted, found->rows, RECORDS_MOST);
    bool is_fine = found->count != SIZE_MAX;
    if (is_fine) {
        tell(draft, set, found);
    }
    free(found);
    return is_fine ? ST_OK
                   : err_set(err, ST_TIMEOUT,
                             "%s: Cloudflare's response is not a list of at most %d records",
                             wanted->name, RECORDS_MOST);
}

/* ---- from a set to records ---- */

/* Those of a set without detail, or with that of something else, are none. */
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
    struct records *old = records_of(before);
    struct records *new = records_of(now);
    bool is_same = old != NULL && new != NULL && old->count == new->count &&
                   before->value_count == now->value_count &&
                   (before->detail == NULL) == (now->detail == NULL);
    for (size_t i = 0; is_same && i < old->count; i++) {
        is_same = has_record(new, &old->rows[i]);
    }
    free(old);
    free(new);
    return is_same;
}

struct batch {
    struct strbuf deletes, patches, posts;
    const char *note;
};

/* The record that is to have a value: the one that has it, else one whose own value goes; NULL: a new one. */
static const struct cloudflare_record *take_record(struct records *now, const char *value,
                                                   const struct record_set *after)
{
    size_t free_one = now->count;
    for (size_t i = 0; i < now->count; i++) {
        if (!now->is_used[i] && is_value(&now->rows[i], value)) {
            free_one = i;
            break;
        }
        if (!now->is_used[i] && free_one == now->count && !is_wanted(&now->rows[i], after)) {
            free_one = i;
        }
    }
    if (free_one == now->count) {
        return NULL;
    }
    now->is_used[free_one] = true;
    return &now->rows[free_one];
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

/* Names over there have no last dot. */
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

/* A comment: null would leave there what is there. */
static void put_comment(struct json_out *json, const struct cloudflare_record *was,
                        const char *note)
{
    char text[NOTE_BYTES];
    if (was != NULL && json_type(was->raw, "comment") == JSON_STRING) {
        json_raw_span(json, "comment", json_get(was->raw, "comment"));
        return;
    }
    text_copy(text, sizeof(text), was != NULL ? "" : note);
    json_text(json, "comment", text);
}

/*
 * One value of a set as it is to be.
 *
 * now   the record that gets it; NULL: one is made, like `like` where there is any.
 * was   what it had at an earlier reading; NULL: unknown.
 */
static void put_record(struct batch *batch, const struct record_change *change, const char *value,
                       const struct cloudflare_record *now, const struct cloudflare_record *like,
                       const struct cloudflare_record *was)
{
    static const char *const whole[] = {"proxied", "tags", "settings", NULL};
    static const char *const like_it[] = {"proxied", NULL};
    const struct record_set *after = &change->after;
    struct strbuf *out = now != NULL ? &batch->patches : &batch->posts;
    const struct cloudflare_record *model = was != NULL ? was : like;
    bool is_ttl_kept = model != NULL && (was != NULL || change->before.ttl_s == after->ttl_s);
    struct json_out json = {.buf = out, .needs_comma = out->length > 0};
    json_open(&json, NULL, '{');
    if (now != NULL) {
        json_text(&json, "id", now->id);
    } else {
        put_name(&json, "name", after->name);
        json_text(&json, "type", after->type);
    }
    if (model != NULL && (now == NULL || (was != NULL && strcmp(now->id, was->id) != 0))) {
        cloudflare_put_members(&json, model->raw, was != NULL ? whole : like_it);
    }
    put_name(&json, "content", value);
    if (now == NULL || was != NULL || !is_ttl_kept) {
        json_int(&json, "ttl", is_ttl_kept ? model->ttl_s : after->ttl_s);
    }
    put_comment(&json, was, after->note != NULL ? after->note : batch->note);
    json_close(&json, '}');
}

static void put_change(struct batch *batch, const struct record_change *change)
{
    const struct record_set *after = &change->after;
    struct records *now = records_of(&change->before);
    struct records *was = records_of(after);
    bool is_back = !text_equal(change->before.detail, after->detail);
    if (now == NULL || was == NULL) {
        batch->posts.has_failed = true;
    }
    for (size_t i = 0; !batch->posts.has_failed && i < after->value_count; i++) {
        const char *value = after->values[i];
        put_record(batch, change, value, take_record(now, value, after),
                   now->count > 0 ? now->rows : NULL, is_back ? find_value(was, value) : NULL);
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
    free(now);
    free(was);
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
