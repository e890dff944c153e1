/*
 * drill_list.c - the list of drills. A new drill is its descriptor and one line here.
 */
#include "farshore/drill/drill_list.h"

#include "farshore/base/array.h"

/* clang-format off */
#define DRILLS(DRILL) \
    DRILL(drill_region_loss) \
    DRILL(drill_region_retire) \
    DRILL(drill_split_brain) \
    DRILL(drill_mirror_lag) \
    DRILL(drill_latency_spike) \
    DRILL(drill_secret_rotation) \
    DRILL(drill_canary) \
    DRILL(drill_streams) \
    /* end of the list */
/* clang-format on */

#define DECLARE(kind) extern const struct drill_kind kind;
DRILLS(DECLARE)

#define ADDRESS(kind) &(kind),
const struct drill_kind *const drill_list[] = {DRILLS(ADDRESS) NULL};

static_assert(ARRAY_COUNT(drill_list) <= DRILL_KINDS, "too many drills");
