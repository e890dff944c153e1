/*
 * view_probes.h - whether a region's applications respond to the configured probes.
 *
 * Computed on read, like view.h. Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_PROBES_H
#define FARSHORE_CORE_VIEW_PROBES_H

#include <stddef.h>
#include <stdint.h>

struct model;

/* Counts only probes with a recent result, and none of a third party or of a NATS port. */
struct probes_view {
    uint32_t working; /* a slow response counts */
    uint32_t failing; /* the application has refused the request, or responded with an error */
    uint32_t silent;  /* a timeout or a TLS error, which the path to it may have caused */
    const char *name; /* of the first that is failing, or else silent; NULL none */
};

void view_probes(const struct model *model, size_t region_index, struct probes_view *out);

#endif
