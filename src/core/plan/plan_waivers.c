/*
 * plan_waivers.c - resolve each waiver once, for the confirmation phrase and for all findings of a report.
 *
 * See:   tests/unit/core/plan/test_plan_text.c
 */
#include "plan_waivers.h"

#include <string.h>

#include "core/util/store.h"
#include "farshore/base/number.h"
#include "farshore/core/guards/guard.h"
#include "plan_select.h"

/* The number in a guard id: 23 for "G23:JOBS". UINT64_MAX for a malformed id, which thus sorts
 * last. */
static uint64_t number_of(const char *id)
{
    size_t digits = 0;
    uint64_t number = 0;
    while (id[0] == 'G' && id[digits + 1] >= '0' && id[digits + 1] <= '9') {
        digits++;
    }
    return number_parse_u64(id + 1, digits, &number) ? number : UINT64_MAX;
}

static int compare_ids(const char *a, const char *b)
{
    uint64_t first = number_of(a);
    uint64_t second = number_of(b);
    return first != second ? (first < second ? -1 : 1) : strcmp(a, b);
}

static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const char *const *ids = rows;
    return compare_ids(ids[a], ids[b]) < 0;
}

static void add_id(struct waiver_ids *set, const char *id)
{
    const char *copy = texts_keep(set->alloc, &set->texts, id, strlen(id));
    const char **row = copy != NULL ? table_add(set->alloc, (void **)&set->ids, &set->count,
                                                &set->capacity, sizeof(*row))
                                    : NULL;
    if (row != NULL) {
        *row = copy;
    }
    set->has_failed = set->has_failed || row == NULL;
}

void waiver_ids_begin(struct waiver_ids *out, const struct plan *plan,
                      const struct plan_waiver *waivers, size_t count, const struct fs_alloc *alloc)
{
    char id[GUARD_ID_BYTES];
    uint32_t kept = 0;
    *out = (struct waiver_ids){.alloc = alloc};
    for (size_t i = 0; i < count; i++) {
        plan_waiver_id(plan, waivers[i].id, id, sizeof(id));
        if (id[0] != '\0') {
            add_id(out, id);
        }
    }
    table_sort((void *)out->ids, out->count, sizeof(*out->ids), is_before);
    for (uint32_t i = 0; i < out->count; i++) {
        if (kept == 0 || strcmp(out->ids[kept - 1], out->ids[i]) != 0) {
            out->ids[kept++] = out->ids[i];
        }
    }
    out->count = kept;
}

bool waiver_ids_has(const struct waiver_ids *set, const char *id)
{
    uint32_t low = 0, high = set->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = compare_ids(set->ids[middle], id);
        if (order == 0) {
            return true;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return false;
}

void waiver_ids_end(struct waiver_ids *set)
{
    if (set->alloc != NULL) {
        alloc_release(set->alloc, (void *)set->ids, set->capacity * sizeof(*set->ids));
        texts_drop(set->alloc, &set->texts);
    }
    *set = (struct waiver_ids){0};
}
