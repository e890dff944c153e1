/*
 * flip_changes.c - read a flip's records back from the body of their step.
 *
 * Why:   who goes on with an interrupted run has the journal alone.
 * Rules: an empty set is no change but damage: nobody is ever led nowhere.
 * See:   flip_changes.h; core/plan_flip.c writes it; tests/unit/actions/steps/test_flip_changes.c
 */
#include "flip_changes.h"

#include <stdlib.h>
#include <string.h>

#include "actions/journal/journal_text.h"
#include "farshore/core/json.h"

/* Texts of an array; they are sorted as they were written. False: none, or no memory. */
static bool read_set(struct json_reader *in, struct record_set *out, void **blocks)
{
    const char *bytes = NULL;
    size_t length = 0;
    size_t count = 0;
    struct json_reader array;
    if (!json_read_raw(in, &bytes, &length)) {
        return false;
    }
    json_begin(&array, bytes, length);
    for (bool is_in = json_next(&array) == JSON_ARRAY; is_in && json_text_element(&array);) {
        count++;
    }
    const char **values = out->values == NULL && count > 0 ? calloc(count, sizeof(*values)) : NULL;
    if (values == NULL) {
        return false;
    }
    out->values = values;
    json_begin(&array, bytes, length);
    for (bool is_in = json_next(&array) == JSON_ARRAY; is_in && json_text_element(&array);) {
        values[out->value_count] = journal_token(&array, false, blocks);
        out->value_count += values[out->value_count] != NULL ? 1 : 0;
    }
    return out->value_count == count;
}

static bool read_record(const char *bytes, size_t length, struct record_change *out, void **blocks)
{
    struct json_reader in;
    const char *name = NULL;
    const char *type = NULL;
    int64_t ttl_s = 0;
    bool is_good = true;
    json_begin(&in, bytes, length);
    for (bool is_in = json_next(&in) == JSON_OBJECT; is_in && json_key(&in);) {
        if (json_key_is(&in, "name")) {
            name = journal_text(&in, false, blocks);
        } else if (json_key_is(&in, "type")) {
            type = journal_text(&in, false, blocks);
        } else if (json_key_is(&in, "ttl_s")) {
            (void)json_read_i64(&in, &ttl_s);
        } else if (json_key_is(&in, "before")) {
            is_good = read_set(&in, &out->before, blocks) && is_good;
        } else if (json_key_is(&in, "after")) {
            is_good = read_set(&in, &out->after, blocks) && is_good;
        } else {
            (void)json_skip(&in);
        }
    }
    out->before.name = out->after.name = name;
    out->before.type = out->after.type = type;
    out->before.ttl_s = out->after.ttl_s = ttl_s;
    return is_good && !in.has_failed && name != NULL && type != NULL &&
           out->before.value_count > 0 && out->after.value_count > 0;
}

static bool read_records(struct json_reader *in, struct flip_changes *out)
{
    const char *bytes = NULL;
    const char *record = NULL;
    size_t length = 0;
    size_t record_length = 0;
    size_t count = 0;
    struct json_reader array;
    if (out->rows != NULL || !json_read_raw(in, &bytes, &length)) {
        return false;
    }
    json_begin(&array, bytes, length);
    for (bool is_in = json_next(&array) == JSON_ARRAY;
         is_in && json_object_element(&array, &record, &record_length);) {
        count++;
    }
    out->rows = count > 0 ? calloc(count, sizeof(*out->rows)) : NULL;
    out->wanted = count > 0 ? calloc(count, sizeof(*out->wanted)) : NULL;
    if (out->rows == NULL || out->wanted == NULL) {
        return false;
    }
    bool is_good = true;
    json_begin(&array, bytes, length);
    for (bool is_in = json_next(&array) == JSON_ARRAY;
         is_in && json_object_element(&array, &record, &record_length);) {
        struct record_change *row = &out->rows[out->count];
        is_good = read_record(record, record_length, row, &out->blocks) && is_good;
        out->wanted[out->count].name = row->before.name;
        out->wanted[out->count].type = row->before.type;
        out->count++;
    }
    return is_good;
}

/* What the driver remembers of each record, in their order. */
static bool read_details(const char *bytes, size_t length, struct flip_changes *out)
{
    struct json_reader in;
    enum json_token token;
    size_t at = 0;
    json_begin(&in, bytes, length);
    for (bool is_in = json_next(&in) == JSON_ARRAY; is_in && json_element(&in, &token); at++) {
        const char *begin = bytes + in.at - 1;
        if (!json_skip_rest(&in, token)) {
            return false;
        }
        if (token == JSON_OBJECT && at < out->count) {
            out->rows[at].before.detail =
                journal_keep(begin, (size_t)(bytes + in.at - begin), &out->blocks);
        }
    }
    return !in.has_failed;
}

enum fs_status flip_changes_read(const char *body, struct flip_changes *out, struct err *err)
{
    struct json_reader in;
    const char *details = NULL;
    size_t length = 0;
    bool is_good = true;
    *out = (struct flip_changes){0};
    json_begin(&in, body, strlen(body));
    for (bool is_in = json_next(&in) == JSON_OBJECT; is_in && json_key(&in);) {
        if (json_key_is(&in, "provider")) {
            out->provider = journal_text(&in, false, &out->blocks);
        } else if (json_key_is(&in, "records")) {
            is_good = read_records(&in, out) && is_good;
        } else if (json_key_is(&in, "details")) {
            (void)json_read_raw(&in, &details, &length);
        } else {
            (void)json_skip(&in);
        }
    }
    is_good = is_good && !in.has_failed && out->provider != NULL && out->count > 0 &&
              (details == NULL || read_details(details, length, out));
    if (!is_good) {
        flip_changes_free(out);
        return err_set(err, ST_INVALID, "the step's records cannot be read");
    }
    return ST_OK;
}

void flip_changes_free(struct flip_changes *changes)
{
    for (size_t i = 0; i < changes->count; i++) {
        free((void *)(uintptr_t)changes->rows[i].before.values);
        free((void *)(uintptr_t)changes->rows[i].after.values);
    }
    free(changes->rows);
    free(changes->wanted);
    journal_texts_free(changes->blocks);
    *changes = (struct flip_changes){0};
}
