/*
 * shown_links.h - the links that views show: all but those of a retired region, which are no outage.
 */
#ifndef FARSHORE_CORE_SHOWN_LINKS_H
#define FARSHORE_CORE_SHOWN_LINKS_H

#include "core/model/model_impl.h"

/* index is below view_links(). */
const struct link_row *shown_link(const struct model *model, size_t index);

#endif
