/*
 * guard_accepted.c - the set of reasons that a run's waivers cover.
 *
 * How: keys are kept sorted, because each finding is looked up before each step of a run.
 * See: tests/unit/core/guards/test_guard_accepted.c
 */
#include "farshore/core/guards/guard_accepted.h"

#include <string.h>

#include "core/util/store.h"
#include "farshore/base/array.h"
#include "farshore/core/views/view_account.h"
#include "guard_impl.h"

/* Begins the key of a reason that is accepted only while it is a WARN. */
#define ONLY_WARN "WARN "

/* Omit the stream in an id such as "G23:JOBS": its spelling depends on the other streams. */
static void build_key(const struct model *model, const struct guard_finding *finding,
                      const char *prefix, struct strbuf *out)
{
    const struct guard_reason *reason = &finding->reason;
    const char *const parts[] = {reason->kind, view_account_key(model, reason->account),
                                 reason->subject};
    const char *colon = strchr(finding->id, ':');
    strbuf_reset(out);
    strbuf_put(out, prefix);
    strbuf_put_bytes(out, finding->id,
                     colon != NULL ? (size_t)(colon - finding->id) : strlen(finding->id));
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        strbuf_put_char(out, ' ');
        strbuf_put(out, parts[i] != NULL ? parts[i] : "-");
    }
}

static bool has_key(const struct guard_accepted *accepted, const char *key)
{
    uint32_t low = 0, high = accepted->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = strcmp(accepted->keys[middle], key);
        if (order == 0) {
            return true;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return false;
}

/* `key` is a buffer to work in. */
static bool covers(const struct guard_accepted *accepted, const struct model *model,
                   const struct guard_finding *row, struct strbuf *key)
{
    build_key(model, row, ONLY_WARN, key);
    return !key->has_failed && (has_key(accepted, key->text + strlen(ONLY_WARN)) ||
                                (row->state == GUARD_WARN && has_key(accepted, key->text)));
}

static void append_key(struct guard_accepted *accepted, const char *key, size_t length)
{
    const char *copy = texts_keep(accepted->alloc, &accepted->texts, key, length);
    const char **row = copy != NULL ? table_add(accepted->alloc, (void **)&accepted->keys,
                                                &accepted->count, &accepted->capacity, sizeof(*row))
                                    : NULL;
    if (row == NULL) {
        accepted->has_failed = true;
        return;
    }
    *row = copy;
}

static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const char *const *keys = rows;
    return strcmp(keys[a], keys[b]) < 0;
}

static void sort_unique(struct guard_accepted *accepted)
{
    uint32_t count = 0;
    table_sort((void *)accepted->keys, accepted->count, sizeof(*accepted->keys), is_before);
    for (uint32_t i = 0; i < accepted->count; i++) {
        if (count == 0 || strcmp(accepted->keys[count - 1], accepted->keys[i]) != 0) {
            accepted->keys[count++] = accepted->keys[i];
        }
    }
    accepted->count = count;
}

void guard_accepted_add(struct guard_accepted *accepted, const struct model *model,
                        const struct guard_report *report)
{
    TEXT_BUF_IN(key, accepted->alloc);
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row->is_waived || (row->has_risk && row->state == GUARD_GO)) {
            build_key(model, row, row->is_waived_by_phrase ? ONLY_WARN : "", &key);
            accepted->has_failed = accepted->has_failed || key.has_failed;
            append_key(accepted, key.text, key.length);
        }
    }
    sort_unique(accepted);
}

void guard_accepted_print(const struct guard_accepted *accepted, struct strbuf *out)
{
    for (uint32_t i = 0; i < accepted->count; i++) {
        strbuf_put(out, accepted->keys[i]);
        strbuf_put_char(out, '\n');
    }
    out->has_failed = out->has_failed || accepted->has_failed;
}

void guard_accepted_parse(struct guard_accepted *accepted, const char *text)
{
    for (const char *end = strchr(text, '\n'); end != NULL; end = strchr(text, '\n')) {
        append_key(accepted, text, (size_t)(end - text));
        text = end + 1;
    }
    sort_unique(accepted);
}

uint32_t guard_accepted_apply(const struct guard_accepted *accepted, const struct model *model,
                              struct guard_report *report)
{
    uint32_t count = 0;
    TEXT_BUF_IN(key, accepted->alloc);
    for (uint32_t i = 0; i < report->count; i++) {
        struct guard_finding *row = &report->rows[i];
        if (row->is_waived && !covers(accepted, model, row, &key)) {
            row->is_waived = row->is_waived_by_phrase = false;
            row->is_new = true;
            report->worst = row->state > report->worst ? row->state : report->worst;
            count++;
        }
    }
    return count;
}

void guard_accepted_keep_risks(const struct guard_accepted *accepted, const struct model *model,
                               struct guard_report *report)
{
    bool has_changed = false;
    TEXT_BUF_IN(key, accepted->alloc);
    for (uint32_t i = 0; i < report->count; i++) {
        struct guard_finding *row = &report->rows[i];
        if (row->is_waivable && !row->is_waived) {
            row->is_waived = covers(accepted, model, row, &key);
            has_changed = has_changed || row->is_waived;
        }
    }
    if (has_changed) {
        guard_find_worst(report);
    }
}

void guard_accepted_end(struct guard_accepted *accepted)
{
    if (accepted->alloc != NULL) {
        alloc_release(accepted->alloc, (void *)accepted->keys,
                      accepted->capacity * sizeof(*accepted->keys));
        texts_drop(accepted->alloc, &accepted->texts);
    }
    *accepted = (struct guard_accepted){.alloc = accepted->alloc};
}
