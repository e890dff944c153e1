/*
 * view_sourcing.h - the sources of streams: lag, contact, and what has not arrived.
 *
 * Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_SOURCING_H
#define FARSHORE_CORE_VIEW_SOURCING_H

#include "farshore/core/views/view_mirror.h"

struct source_view {
    const char *account, *stream, *origin;
    const char *region, *origin_region;                 /* NULL: not seen */
    const char *external, *filter, *transforms, *error; /* NULL none */
    bool is_local;                                      /* both streams are in one region */
    bool is_origin_replaced;  /* recreated or rolled back: the source skips reused sequences */
    enum mirror_state state;  /* never ASLEEP */
    struct value lag_msgs;    /* STALE or LAST KNOWN without contact: then it is a lower bound */
    struct value behind_ns;   /* for how long every report has had a lag; unknown without contact */
    struct value contact_ns;  /* UNKNOWN: never */
    struct value server_lag;  /* frozen without contact */
    struct loss_view backlog; /* the origin's messages that match the filter and have not arrived */
};

/* Sources are in the order of their accounts and origins. */
size_t view_sources(const struct model *model);
void view_source(const struct model *model, size_t index, struct source_view *out);

#endif
