/*
 * guard_groups.c - group the findings of a guard by their kind of reason.
 *
 * How:   the findings of one guard are adjacent, so no search goes beyond them.
 */
#include "farshore/report/guard_groups.h"

#include <string.h>

#include "farshore/base/text.h"

bool guard_is_listed(const struct guard_finding *finding)
{
    return finding->check != GUARD_NOT_APPLICABLE && !finding->is_uncheckable &&
           strcmp(finding->id, "G11") != 0;
}

enum severity guard_severity(const struct guard_finding *finding)
{
    if (finding->check != GUARD_CHECKED) {
        return SEV_UNKNOWN;
    }
    if (finding->accepted != NULL) {
        return SEV_WARN;
    }
    if (finding->is_note) {
        return SEV_INFO;
    }
    if (finding->state == GUARD_GO) {
        return SEV_OK;
    }
    return finding->state == GUARD_WARN || finding->is_waived ? SEV_WARN : SEV_CRIT;
}

bool guard_has_number(const struct guard_finding *finding, const char *id)
{
    size_t length = strcspn(id, ":");
    return length == strcspn(finding->id, ":") && strncmp(finding->id, id, length) == 0;
}

/* Of two findings of one guard. */
static bool is_alike(const struct guard_finding *a, const struct guard_finding *b)
{
    return a->state == b->state && guard_severity(a) == guard_severity(b) &&
           guard_is_listed(a) == guard_is_listed(b) &&
           (a->reason.subject == NULL) == (b->reason.subject == NULL) &&
           text_equal(a->reason.kind, b->reason.kind);
}

uint32_t guard_group_next(const struct guard_report *report, uint32_t at)
{
    const struct guard_finding *rows = report->rows;
    for (uint32_t next = at + 1; next < report->count && guard_has_number(&rows[next], rows[at].id);
         next++) {
        if (is_alike(&rows[at], &rows[next])) {
            return next;
        }
    }
    return report->count;
}

uint32_t guard_group_size(const struct guard_report *report, uint32_t at)
{
    const struct guard_finding *rows = report->rows;
    uint32_t size = 0;
    for (uint32_t before = at; before > 0 && guard_has_number(&rows[before - 1], rows[at].id);
         before--) {
        if (is_alike(&rows[at], &rows[before - 1])) {
            return 0;
        }
    }
    for (; at < report->count; at = guard_group_next(report, at)) {
        size++;
    }
    return size;
}
