/*
 * view_rescue.h - a rescue of the meta group's quorum, and the alarm about its end.
 *
 * A rescue lowers the quorum for five minutes, and servers refuse another while they have a leader.
 * They report that one is active, but not when it began. Texts are borrowed from the model.
 */
#ifndef FARSHORE_CORE_VIEW_RESCUE_H
#define FARSHORE_CORE_VIEW_RESCUE_H

#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/model/model.h"

#define RESCUE_NS (300 * NS_PER_S) /* the lifetime of a rescue */
/* True in the counts of a rescue step that sent the rescue, and did not find one in place. */
#define RESCUE_SENT_KEY "sent_rescue"
#define RESCUE_TIME_BYTES (DURATION_TEXT_BYTES + 8)

struct rescue_view {
    enum tri is_active; /* the meta leader is in a rescue; unknown without a leader */
    bool is_needed;     /* too few members are up for a quorum without it */
    bool is_alarm;      /* it is needed, and no failover is in progress */
    bool is_timed;      /* its start is known to a few seconds; else it may end at any time */
    int64_t left_ns;    /* it lasts at most so long; -1 unless it is active */
    const char *region; /* of the meta leader; NULL unless it is active */
};

void view_rescue(const struct model *model, struct rescue_view *out);

/* When an active rescue ends: "in 04:12", or "within 04:12" unless it is timed. Returns out. */
const char *rescue_print_end(char out[RESCUE_TIME_BYTES], const struct rescue_view *rescue);

#endif
