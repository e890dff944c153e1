/*
 * flip_changes.c - read a flip's records back from the body of their step.
 *
 * Why:   who goes on with an interrupted run has the journal alone.
 * Rules: an empty set is no change but damage: nobody is ever led nowhere.
 * See:   flip_changes.h; core/plan_flip.c writes it; tests/unit/actions/steps/test_flip_changes.c
 */
#include "flip_changes.h"

#include <stdlib.h>

#include "actions/journal/journal_text.h"
#include "farshore/core/json_decode.h"

/* A record, or the whole body, before its texts are copied. */
struct parts {
    struct json_span provider, records, details;
    struct json_span name, type, before, after;
    int64_t ttl_s;
};

/* Two lists under one name are damage: neither may be chosen. */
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
    {0},
};

static const struct json_field record_fields[] = {
    {"name", JSON_AS_SPAN(struct parts, name)},
    {"type", JSON_AS_SPAN(struct parts, type)},
    {"ttl_s", JSON_AS_I64(struct parts, ttl_s)},
    {"before", JSON_AS_CALL(read_once), JSON_IN(struct parts, before)},
    {"after", JSON_AS_CALL(read_once), JSON_IN(struct parts, after)},
    {0},
};

/* NULL: it is no string, or there is no memory. */
static const char *keep_text(struct json_span value, void **blocks)
{
    struct json_reader in = json_reader(value);
    return journal_text(&in, false, blocks);
}

static size_t count_items(struct json_span array, bool (*next)(struct json_list *list))
{
    size_t count = 0;
    for (struct json_list list = json_list(array, ""); next(&list);) {
        count++;
    }
    return count;
}

/* Texts of an array; they are sorted as they were written. False: none, or no memory. */
static bool read_set(struct json_span array, struct record_set *out, void **blocks)
{
    size_t count = count_items(array, json_list_string);
    const char **values = count > 0 ? calloc(count, sizeof(*values)) : NULL;
    if (values == NULL) {
        return false;
    }
    out->values = values;
    for (struct json_list list = json_list(array, ""); json_list_string(&list);) {
        values[out->value_count] = keep_text(list.item, blocks);
        out->value_count += values[out->value_count] != NULL ? 1 : 0;
    }
    return out->value_count == count;
}

static bool read_record(struct json_span record, struct record_change *out, void **blocks)
{
    struct parts parts = {0};
    bool is_read = json_decode(record, record_fields, &parts);
    out->before.name = out->after.name = keep_text(parts.name, blocks);
    out->before.type = out->after.type = keep_text(parts.type, blocks);
    out->before.ttl_s = out->after.ttl_s = parts.ttl_s;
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
    /* What the driver remembers of each record, in their order. */
    struct json_list details = json_list(body->details, "");
    for (struct json_list list = json_list(body->records, "");
         is_good && json_list_object(&list);) {
        struct record_change *row = &out->rows[out->count];
        is_good = read_record(list.item, row, &out->blocks);
        if (json_list_next(&details) && json_type(details.item, "") == JSON_OBJECT) {
            row->before.detail = journal_keep(details.item.text, details.item.length, &out->blocks);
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
    out->provider = keep_text(parts.provider, &out->blocks);
    if (!is_read || out->provider == NULL || !read_records(&parts, out)) {
        flip_changes_free(out);
        return err_set(err, ST_INVALID, "cannot parse the step's DNS records");
    }
    return ST_OK;
}

void flip_changes_free(struct flip_changes *changes)
{
    for (size_t i = 0; changes->rows != NULL && i < changes->count; i++) {
        free((void *)(uintptr_t)changes->rows[i].before.values);
        free((void *)(uintptr_t)changes->rows[i].after.values);
    }
    free(changes->rows);
    free(changes->wanted);
    journal_texts_free(changes->blocks);
    *changes = (struct flip_changes){0};
}
