/*
 * accept.c - match the entries of failover.accept against streams and amounts.
 *
 * See: tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "farshore/core/views/accept.h"

#include "farshore/base/array.h"
#include "farshore/core/views/priority.h"

static const char *const risk_words[] = {
    [RISK_REDELIVERY] = "redelivery",
    [RISK_LOSS] = "loss",
    [RISK_UNRECOVERABLE] = "unrecoverable",
    [RISK_EMPTY] = "empty",
    [RISK_CONSUMERS] = "consumers",
    [RISK_RENAMED] = "renamed",
    [RISK_UNMIRRORED_MOVE] = "unmirrored-move",
    [RISK_FEATURES] = "features",
};
const struct name_table names_accept_risk = {risk_words, ARRAY_COUNT(risk_words)};

bool accept_is_counted(enum accept_risk risk)
{
    return risk <= RISK_EMPTY;
}

const struct accept_entry *accept_at(const struct accept_list *list, size_t index)
{
    return (const void *)((const char *)list->first + index * list->row_bytes);
}

const struct accept_entry *accept_find(const struct model *model, const struct accept_list *list,
                                       enum accept_risk risk, const char *account,
                                       const char *stream)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct accept_entry *entry = accept_at(list, i);
        if (entry->risk == risk && priority_matches(model, entry->stream, account, stream)) {
            return entry;
        }
    }
    return NULL;
}

bool accept_covers(const struct accept_entry *entry, int64_t amount)
{
    return entry != NULL && (!accept_is_counted((enum accept_risk)entry->risk) ||
                             (amount >= 0 && amount <= entry->limit));
}
