/*
 * view_edges.c - the edges of the last minutes, and their copies of origins.
 *
 * See: include/farshore/core/views/view_edges.h; tests/unit/core/health/regions/test_edges.c
 */
#include "farshore/core/views/view_edges.h"

#include "core/health/regions/edges.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define SAME_POLL_NS (5 * NS_PER_S) /* from a server's copies to the consumers of the last one */

bool view_edges_next(const struct model *model, size_t *at, struct edges_view *out)
{
    while (*at < model->applications.count) {
        const struct application_row *row = &model->applications.rows[(*at)++];
        enum application_kind kind = application_kind_of(row);
        bool is_copy = kind == APPLICATION_EDGE_COPY;
        uint32_t count = row->count > row->usual ? row->count : row->usual;
        if (count > 0 && (is_copy || (kind == APPLICATION_EDGE &&
                                      text_equal(row->name, APPLICATION_ALL_EDGES)))) {
            *out = (struct edges_view){.region = row->region,
                                       .account = view_account_name(model, row->account_key),
                                       .account_key = row->account_key,
                                       .stream = is_copy ? row->stream : NULL,
                                       .count = count,
                                       .mirrors = row->mirrors,
                                       .sources = row->sources};
            return true;
        }
    }
    return false;
}

uint32_t view_edges_unlisted(const struct model *model, const char *region, const char *account)
{
    const struct application_list_row *copies =
        application_list_find(model, region, APPLICATION_EDGE_COPY);
    const struct application_list_row *consumers =
        application_list_find(model, region, APPLICATION_CONSUMER);
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct application_row *total =
            edges_total(model, model->regions[i].name, view_account_key(model, account));
        if (total == NULL) {
            continue;
        }
        /* Copies are no longer listed once the last edge has left. */
        bool is_listed =
            copies != NULL && copies->at_ns >= total->first_at_ns &&
            (consumers == NULL ||
             wide_add(copies->at_ns, SAME_POLL_NS) >=
                 (total->seen_at_ns < consumers->at_ns ? total->seen_at_ns : consumers->at_ns));
        count = is_listed ? count : (uint32_t)wide_later(count, total->usual);
    }
    return count;
}
