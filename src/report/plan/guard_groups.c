/*
 * guard_groups.c - group the findings of a guard by their kind of reason.
 */
#include "guard_groups.h"

#include <string.h>

#include "farshore/base/text.h"

/* A finding without a kind or a subject is a group by itself. */
static bool is_alike(const struct guard_finding *a, const struct guard_finding *b)
{
    size_t length = strcspn(a->id, ":");
    return a->reason.kind != NULL && a->reason.subject != NULL && b->reason.subject != NULL &&
           a->state == b->state && a->is_waived == b->is_waived && a->accepted == b->accepted &&
           text_equal(a->reason.kind, b->reason.kind) && length == strcspn(b->id, ":") &&
           strncmp(a->id, b->id, length) == 0;
}

uint32_t guard_group_next(const struct guard_report *report, uint32_t at)
{
    uint32_t next = at + 1;
    while (next < report->count && !is_alike(&report->rows[at], &report->rows[next])) {
        next++;
    }
    return next;
}

uint32_t guard_group_size(const struct guard_report *report, uint32_t at)
{
    uint32_t size = 0;
    for (uint32_t before = at; before > 0; before--) {
        if (is_alike(&report->rows[at], &report->rows[before - 1])) {
            return 0;
        }
    }
    for (; at < report->count; at = guard_group_next(report, at)) {
        size++;
    }
    return size;
}
