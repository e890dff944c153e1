/*
 * priority.c - match the entries of failover.priority against streams.
 *
 * See: tests/unit/core/plan/test_plan_priority.c
 */
#include "farshore/core/views/priority.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/view_account.h"

static bool matches_in(const char *entry, const char *account, const char *stream)
{
    char name[2 * NAME_MAX_BYTES + 2];
    line_set(name, sizeof(name), account);
    line_add(name, sizeof(name), "/");
    line_add(name, sizeof(name), stream);
    return coverage_accepts(entry, strlen(entry), name);
}

bool priority_matches(const struct model *model, const char *entry, const char *account,
                      const char *stream)
{
    return account != NULL && stream != NULL &&
           (matches_in(entry, account, stream) ||
            matches_in(entry, view_account_key(model, account), stream));
}

bool priority_lists(const struct model *model, const struct stream_priority *list,
                    const char *account, const char *stream)
{
    for (size_t i = 0; i < list->count; i++) {
        if (priority_matches(model, list->entries[i], account, stream)) {
            return true;
        }
    }
    return false;
}

bool priority_is_matched(const struct model *model, const char *entry)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->gone_mono_ns == NEVER &&
            priority_matches(model, entry, row->account, row->stream)) {
            return true;
        }
    }
    return false;
}
