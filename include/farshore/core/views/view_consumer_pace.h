/*
 * view_consumer_pace.h - how fast a consumer receives messages, and whether it keeps up.
 *
 * Both follow from its last three samples, which are about 10 s apart. Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_CONSUMER_PACE_H
#define FARSHORE_CORE_VIEW_CONSUMER_PACE_H

#include <stddef.h>

#include "farshore/core/model/model.h"
#include "farshore/core/views/view_value.h"

#define PACE_PENDING_LEAST 10 /* fewer pending messages are never a backlog */

enum consumer_pace {
    PACE_UNKNOWN, /* there are too few samples, or no recent one */
    PACE_KEEPS_UP,
    PACE_LAGGING,        /* at its rate, the pending messages take more than a minute */
    PACE_FALLING_BEHIND, /* they have grown in each sample, and take more than 5 s */
};

struct consumer_pace_view {
    enum consumer_pace pace;
    /* In thousandths of a message a second. Each is unknown unless it is current. */
    struct value rate;   /* of deliveries, including redeliveries */
    struct value growth; /* of the pending messages; negative while it catches up */
};

/* index is that of view_consumer(). */
void view_consumer_pace(const struct model *model, size_t index, struct consumer_pace_view *out);

/* Is it lagging or falling behind? Cheap enough to call for all consumers in each frame. */
bool view_consumer_is_slow(const struct model *model, size_t index);

/* The index of its stream, for view_stream(). */
size_t view_consumer_stream(const struct model *model, size_t index);

#endif
