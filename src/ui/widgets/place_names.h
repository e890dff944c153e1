/*
 * place_names.h - the names of all regions or servers, among which one of them is shortened.
 */
#ifndef FARSHORE_UI_PRIVATE_PLACE_NAMES_H
#define FARSHORE_UI_PRIVATE_PLACE_NAMES_H

#include "draw.h"

#define PLACE_NAMES_MOST 512 /* the model's limit of servers */
#define LINK_NAME_BYTES (2 * NAME_FIT_BYTES + 16)

/* The names are borrowed from the model. */
struct place_names {
    const char *names[PLACE_NAMES_MOST];
    struct name_set set;
};

/* Both return &out->set. */
const struct name_set *region_names(const struct model *model, struct place_names *out);
const struct name_set *server_names(const struct model *model, struct place_names *out);

/* "FROM->TO" in at most cols columns. Returns out. */
const char *link_name(const struct area *area, const struct model *model, const char *from,
                      const char *to, int cols, char out[LINK_NAME_BYTES]);

#endif
