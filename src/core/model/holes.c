/*
 * holes.c - what a mirror lacks of its origin beside its lag, by counts.
 *
 * Why:   servers before 2.10 lose messages in mirrors; nobody says so, and a promotion makes it
 *        final. Lists of sequences cost too much for thousands of streams, counts come for free.
 * How:   what is missing between a stream's first and last sequence is a hole. A mirror without
 *        holes lacks nothing from its first on. One with holes lacks at most those, and at least as
 *        many as are left when all of the origin's own holes (deleted messages) are taken to be in
 *        the same places. Both samples may be of different moments: each is consistent in itself.
 * Rules: what lies before the mirror's first is never certain: limits of its own drop it, and the
 *        origin may have dropped the same since it was asked.
 * See:   tests/unit/core/model/test_holes.c
 */
#include "holes.h"

#include "core/util/wide.h"

int64_t holes_inner(const struct holes_side *side)
{
    if (side->msgs <= 0 || side->last_seq < side->first_seq) {
        return 0;
    }
    uint64_t beyond = side->last_seq - side->first_seq; /* the span, but for its first */
    uint64_t rest = (uint64_t)side->msgs - 1;
    return beyond > rest ? wide_signed(beyond - rest) : 0;
}

static int64_t above(uint64_t a, uint64_t b)
{
    return a > b ? wide_signed(a - b) : 0;
}

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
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
    int64_t most = least(wide_add(above(last, first), 1), origin->msgs);
    if (mirror->msgs <= 0 || mirror->first_seq > last) {
        out->high = most;
        out->head = most;
        return;
    }
    int64_t own = holes_inner(mirror);
    /* Those of its holes that may lie where the origin has nothing. */
    int64_t elsewhere =
        wide_add(above(first, mirror->first_seq), above(mirror->last_seq, origin->last_seq));
    int64_t excused = wide_add(holes_inner(origin), elsewhere);
    out->head = least(above(mirror->first_seq, first), most);
    out->high = least(wide_add(own, out->head), most);
    out->low = own > excused ? least(own - excused, out->high) : 0;
}
