/*
 * view_stretch.h - in a stretch cluster: which streams would keep their quorum without each region.
 *
 * Computed on read, like view.h. In any other topology there are no such streams.
 */
#ifndef FARSHORE_CORE_VIEW_STRETCH_H
#define FARSHORE_CORE_VIEW_STRETCH_H

#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

#define STRETCH_REGIONS 16

struct stream_quorum_view {
    const char *account, *stream;
    uint32_t replicas;                  /* 0: no server has listed them */
    uint32_t alive;                     /* replicas whose server answers */
    uint32_t alive_in[STRETCH_REGIONS]; /* by the index of view_region() */
    enum tri has_quorum;                /* now */
    enum tri survives[STRETCH_REGIONS]; /* if that region died now, too */
    bool is_accepted;                   /* under objectives.accept_loss, or one of farshore's own */
    enum severity severity; /* CRIT no quorum; WARN it depends on a region; INFO that is accepted */
};

/* Read the stream at or after *cursor, which starts at 0, and advance it. False after the last one. */
bool view_stream_quorum(const struct model *model, uint32_t *cursor,
                        struct stream_quorum_view *out);

struct stretch_view {
    uint32_t streams;
    uint32_t stopped, at_risk, unknown;      /* by severity: CRIT, WARN, UNKNOWN */
    uint32_t stops_without[STRETCH_REGIONS]; /* streams with a quorum now; accepted ones too */
    enum severity severity;                  /* the worst; INFO counts as OK */
    char trouble[160];                       /* names a stream of that severity; "" when OK */
};

void view_stretch(const struct model *model, struct stretch_view *out);

#endif
