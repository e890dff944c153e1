/*
 * view_readers.c - the readers of an origin that keep their own position in it.
 *
 * Rules: an edge whose copies were not listed is taken to copy every origin of its account. That is so
 *        on old servers, with many edges, and for an edge that came after the last list. It is
 *        not taken to copy a mirror.
 * See:   include/farshore/core/views/view_readers.h; tests/unit/core/health/regions/test_edges.c
 */
#include "farshore/core/views/view_readers.h"

#include "core/model/model_impl.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_edges.h"

static uint32_t highest(const struct application_row *row)
{
    return row != NULL ? (uint32_t)wide_later(row->count, row->usual) : 0;
}

static bool has_leaf_nodes(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (model->regions[i].wiring.has_leaf_nodes) {
            return true;
        }
    }
    return false;
}

static bool is_mirror(const struct model *model, const char *region, const char *account,
                      const char *stream)
{
    uint32_t at = model_find_stream_in(model, model_find_region(model, region), account, stream);
    return at != ROW_NONE && model->streams[at].mirror != ROW_NONE;
}

struct readers_view view_readers(const struct model *model, const char *region, const char *account,
                                 const char *stream)
{
    if (region == NULL || account == NULL || stream == NULL) {
        return (struct readers_view){0};
    }
    struct application_key key = {region, view_account_key(model, account), stream,
                                  APPLICATION_ORDERED};
    const struct application_list_row *consumers =
        application_list_find(model, region, APPLICATION_CONSUMER);
    const struct application_list_row *edges =
        application_list_find(model, region, APPLICATION_EDGE);
    uint32_t unlisted = view_edges_unlisted(model, region, account);
    uint32_t assumed = is_mirror(model, region, account, stream) ? 0 : unlisted;
    uint32_t ordered = highest(application_find(model, key));
    key.name = APPLICATION_COPIES;
    return (struct readers_view){
        .is_known = consumers != NULL && consumers->first_at_ns > 0 && unlisted == 0 &&
                    (edges != NULL ? !edges->is_partial : !has_leaf_nodes(model)),
        .ordered = ordered,
        .outside_copies = (uint32_t)wide_later(highest(application_find(model, key)), assumed)};
}
