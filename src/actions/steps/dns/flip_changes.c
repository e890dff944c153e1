/*
 * flip_changes.c - parse a flip's records from the body of its step.
 *
 * Why:   a resumed run has only the journal.
 * Rules: an empty record set is rejected as corrupt, so that a flip never leaves a name without a
 *        target.
 * See:   flip_changes.h; core/plan/dns/plan_flip.c writes it; tests/unit/actions/steps/test_flip_changes.c
 */
#include "flip_changes.h"

#include <stdlib.h>

#include "actions/journal/journal_text.h"
#include "farshore/core/util/json_decode.h"

/* A record, or the whole body, before its texts are copied. */
struct parts {
    struct json_span provider, records, details, restores;
    struct json_span name, type, before, after;
    int64_t ttl_s, after_ttl_s;
    bool has_after_ttl;
};

/* A duplicate key fails the parse: neither value can be trusted. */
static void read_once(struct json_reader *in, void *target)
{
    struct json_span *value = target;
    in->has_failed = in->has_failed || value->text != NULL;
    *value = json_read_span(in);
}

static const struct json_field body_fields[] = {
    {"provider", JSON_AS_SPAN(struct parts, provider)},
    {"records", JSON_AS_CALL(read_once), JSON_IN(struct parts, records)},
    {"details", JSON_AS_SPAN(struct parts, details)},
    {"restores", JSON_AS_SPAN(struct parts, restores)},
    {0},
};

static const struct json_field record_fields[] = {
    {"name", JSON_AS_SPAN(struct parts, name)},
    {"type", JSON_AS_SPAN(struct parts, type)},
    {"ttl_s", JSON_AS_I64(struct parts, ttl_s)},
    {"after_ttl_s", JSON_AS_I64(struct parts, after_ttl_s), JSON_SEEN(struct parts, has_after_ttl)},
    {"before", JSON_AS_CALL(read_once), JSON_IN(struct parts, before)},
    {"after", JSON_AS_CALL(read_once), JSON_IN(struct parts, after)},
    {0},
};

const char *flip_keep_text(struct json_span value, void **blocks)
{
    struct json_reader in = json_reader(value);
    return journal_text(&in, false, blocks);
}

const char *flip_keep_detail(struct json_span value, void **blocks)
{
    return json_type(value, "") == JSON_OBJECT ? journal_keep(value.text, value.length, blocks)
                                               : NULL;
}

static size_t count_items(struct json_span array, bool (*next)(struct json_list *list))
{
    size_t count = 0;
    for (struct json_list list = json_list(array, ""); next(&list);) {
        count++;
    }
    return count;
}

/* Read an array of strings, in their stored order. False if it is empty or memory runs out. */
static bool read_set(struct json_span array, struct record_set *out, void **blocks)
{
    size_t count = count_items(array, json_list_string);
    const char **values = count > 0 ? calloc(count, sizeof(*values)) : NULL;
    if (values == NULL) {
        return false;
    }
    out->values = values;
    for (struct json_list list = json_list(array, ""); json_list_string(&list);) {
        values[out->value_count] = flip_keep_text(list.item, blocks);
        out->value_count += values[out->value_count] != NULL ? 1 : 0;
    }
    return out->value_count == count;
}

bool flip_change_read(struct json_span record, struct record_change *out, void **blocks)
{
    struct parts parts = {0};
    bool is_read = json_decode(record, record_fields, &parts);
    out->before.name = out->after.name = flip_keep_text(parts.name, blocks);
    out->before.type = out->after.type = flip_keep_text(parts.type, blocks);
    out->before.ttl_s = parts.ttl_s;
    out->after.ttl_s = parts.has_after_ttl ? parts.after_ttl_s : parts.ttl_s;
    return is_read && out->before.name != NULL && out->before.type != NULL &&
           read_set(parts.before, &out->before, blocks) &&
           read_set(parts.after, &out->after, blocks);
}

static bool read_records(const struct parts *body, struct flip_changes *out)
{
    size_t count = count_items(body->records, json_list_object);
    out->rows = count > 0 ? calloc(count, sizeof(*out->rows)) : NULL;
    out->wanted = count > 0 ? calloc(count, sizeof(*out->wanted)) : NULL;
    bool is_good = out->rows != NULL && out->wanted != NULL;
    /* Provider-specific data for each record, in the records' order. */
    struct json_list details = json_list(body->details, "");
    struct json_list restores = json_list(body->restores, "");
    for (struct json_list list = json_list(body->records, "");
         is_good && json_list_object(&list);) {
        struct record_change *row = &out->rows[out->count];
        is_good = flip_change_read(list.item, row, &out->blocks);
        if (json_list_next(&details)) {
            row->before.detail = flip_keep_detail(details.item, &out->blocks);
        }
        if (json_list_next(&restores)) {
            row->after.note = flip_keep_text(json_get(restores.item, "note"), &out->blocks);
            row->after.detail = flip_keep_detail(json_get(restores.item, "detail"), &out->blocks);
        }
        out->wanted[out->count].name = row->before.name;
        out->wanted[out->count].type = row->before.type;
        out->count++;
    }
    return is_good;
}

enum fs_status flip_changes_read(const char *body, struct flip_changes *out, struct err *err)
{
    struct parts parts = {0};
    *out = (struct flip_changes){0};
    bool is_read = json_decode(json_span_text(body), body_fields, &parts);
    out->provider = flip_keep_text(parts.provider, &out->blocks);
    if (!is_read || out->provider == NULL || !read_records(&parts, out)) {
        flip_changes_free(out);
        return err_set(err, ST_INVALID, "cannot parse the step's DNS records");
    }
    return ST_OK;
}

enum fs_status flip_changes_of_step(const struct plan_step *step, struct flip_changes *out,
                                    struct err *err)
{
    *out = (struct flip_changes){0};
    TEXT_BUF(body);
    TRY(plan_fill(step->body != NULL ? step->body : "", step->values, step->value_count, NULL, 0,
                  &body, err));
    return flip_changes_read(body.text, out, err);
}

void flip_change_free(struct record_change *change)
{
    free((void *)(uintptr_t)change->before.values);
    free((void *)(uintptr_t)change->after.values);
}

void flip_changes_free(struct flip_changes *changes)
{
    for (size_t i = 0; changes->rows != NULL && i < changes->count; i++) {
        flip_change_free(&changes->rows[i]);
    }
    free(changes->rows);
    free(changes->wanted);
    journal_texts_free(changes->blocks);
    *changes = (struct flip_changes){0};
}
