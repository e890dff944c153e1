/*
 * holes.c - estimate from counts which messages a mirror lacks, apart from its lag.
 *
 * Why:   servers before 2.10 silently lose messages in mirrors, and a promotion makes that final.
 *        Lists of sequences are too costly for thousands of streams; counts are free.
 * How:   a hole is a missing sequence between a stream's first and last. From its first sequence
 *        on, a mirror lacks at most its holes, and at least its holes minus the origin's (deleted
 *        messages). The two samples need not be simultaneous.
 * Rules: messages before the mirror's first are never certainly lost: its own limits may have
 *        removed them, and so may the origin's since it was sampled.
 * See:   tests/unit/core/util/test_holes.c
 */
#include "holes.h"

#include "farshore/core/util/wide.h"

int64_t holes_inner(const struct holes_side *side)
{
    if (side->msgs <= 0 || side->last_seq < side->first_seq) {
        return 0;
    }
    uint64_t beyond = side->last_seq - side->first_seq; /* the span minus one */
    uint64_t rest = (uint64_t)side->msgs - 1;
    return beyond > rest ? wide_signed(beyond - rest) : 0;
}

static int64_t above(uint64_t a, uint64_t b)
{
    return a > b ? wide_signed(a - b) : 0;
}

void holes_between(const struct holes_side *origin, const struct holes_side *mirror,
                   struct holes *out)
{
    *out = (struct holes){0, 0, 0};
    uint64_t first = origin->first_seq;
    uint64_t last = origin->last_seq < mirror->last_seq ? origin->last_seq : mirror->last_seq;
    if (origin->msgs <= 0 || last < first) {
        return; /* nothing to have yet: that is lag */
    }
    int64_t most = wide_least(wide_add(above(last, first), 1), origin->msgs);
    if (mirror->msgs <= 0 || mirror->first_seq > last) {
        out->high = most;
        out->head = most;
        return;
    }
    int64_t own = holes_inner(mirror);
    /* The mirror's holes may be outside the origin's range. */
    int64_t elsewhere =
        wide_add(above(first, mirror->first_seq), above(mirror->last_seq, origin->last_seq));
    int64_t excused = wide_add(holes_inner(origin), elsewhere);
    out->head = wide_least(above(mirror->first_seq, first), most);
    out->high = wide_least(wide_add(own, out->head), most);
    out->low = own > excused ? wide_least(own - excused, out->high) : 0;
}
