/*
 * place_names.c - the names of all regions or servers, among which one of them is shortened.
 *
 * See: tests/unit/ui/widgets/test_place_names.c
 */
#include "place_names.h"

#include <stdio.h>

static const struct name_set *begin(struct place_names *out, size_t count)
{
    out->set = (struct name_set){out->names, count < PLACE_NAMES_MOST ? count : PLACE_NAMES_MOST,
                                 sizeof(out->names[0])};
    return &out->set;
}

const struct name_set *region_names(const struct model *model, struct place_names *out)
{
    const struct name_set *set = begin(out, view_regions(model));
    struct region_view view;

    for (size_t i = 0; i < set->count; i++) {
        view_region(model, i, &view);
        out->names[i] = view.name;
    }
    return set;
}

const struct name_set *server_names(const struct model *model, struct place_names *out)
{
    const struct name_set *set = begin(out, view_servers(model));
    struct server_view view;

    for (size_t i = 0; i < set->count; i++) {
        view_server(model, i, &view);
        out->names[i] = view.name;
    }
    return set;
}

const char *link_name(const struct area *area, const struct model *model, const char *from,
                      const char *to, int cols, char out[LINK_NAME_BYTES])
{
    const char *arrow = glyph_text(area, GLYPH_ARROW);
    bool is_ascii = area->grid->is_ascii;
    int left = cols - grid_text_cols(arrow, is_ascii);
    int beside_to = left - grid_text_cols(to, is_ascii);
    bool is_whole = grid_text_cols(from, is_ascii) <= beside_to;
    struct place_names regions;
    const struct name_set *others = is_whole ? NULL : region_names(model, &regions);
    char first[NAME_FIT_BYTES], second[NAME_FIT_BYTES];

    (void)name_in_cols(area, from, others, beside_to > left / 2 ? beside_to : left / 2, first);
    (void)name_in_cols(area, to, others, left - grid_text_cols(first, is_ascii), second);
    (void)snprintf(out, LINK_NAME_BYTES, "%s%.15s%s", first, arrow, second);
    return out;
}
