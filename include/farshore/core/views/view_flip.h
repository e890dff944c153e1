/*
 * view_flip.h - would it help to point DNS to the other region, and leave the streams where they are?
 *
 * Computed on read. Names are borrowed until the model's next event.
 *
 * See:   docs/reference/dns.md "Clients in the standby"
 */
#ifndef FARSHORE_CORE_VIEW_FLIP_H
#define FARSHORE_CORE_VIEW_FLIP_H

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

#define FLIP_WHY_BYTES 192

struct flip_view {
    /* TRI_YES: the clients' endpoint fails, and the other region is known to be able to serve them.
     * TRI_UNKNOWN: it fails, and the other region's endpoint or writes have no recent result. */
    enum tri helps;
    const char *from, *to;    /* a region that DNS points to, and the other one; NULL unknown */
    const char *failing;      /* `from`, if its endpoint fails; else NULL */
    int64_t ttl_s;            /* how long clients may keep the old address; -1 unknown */
    char why[FLIP_WHY_BYTES]; /* one clause, always set */
};

void view_flip(const struct model *model, struct flip_view *out);

/* Is a record known to point to the region? Without records: does the region have the streams? */
bool view_has_clients(const struct model *model, size_t region_index);

#endif
