/*
 * shortfall.c - the origin's messages that a mirror lacks, although its last sequence is beyond
 * them.
 *
 * holes.c computes bounds from message counts. This file subtracts the messages that only appear to
 * be missing: the two samples were taken at different times, and the origin may since have dropped
 * the same messages as the mirror.
 *
 * See:   tests/unit/core/health/loss/test_fate.c, test_fate_property.c
 */
#include "shortfall.h"

#include "core/model/model_impl.h"
#include "core/util/holes.h"
#include "farshore/core/util/wide.h"

#define CLOCKS_APART_NS (2 * NS_PER_S)
#define UNCOUNTED_MOST 2 /* a mirror's lag leaves out the message that it refuses, and one more */

static int64_t above(uint64_t a, uint64_t b)
{
    return a > b ? wide_signed(a - b) : 0;
}

/* Does a new message remove an older one? */
static bool displaces(const struct stream_traits *traits)
{
    return traits->max_msgs > 0 || traits->max_bytes > 0 || traits->max_per_subject > 0 ||
           traits->has_rollups;
}

/* True if sequence gaps are normal for a stream with these traits. */
static bool makes_gaps(const struct stream_traits *traits)
{
    return !traits->is_known || traits->max_per_subject > 0 || traits->has_rollups ||
           traits->has_ttls || traits->drops_consumed;
}

static struct holes_side side_of(const struct stream_row *row)
{
    return (struct holes_side){row->first_seq, row->last_seq, row->msgs};
}

/* What the mirror was once seen to lack. One that was created since is whole again. */
static int64_t count_skipped(const struct stream_row *origin, const struct stream_row *mirror)
{
    return origin->skipped_at_ns > mirror->created_ns ? wide_count(origin->skipped) : 0;
}

/* An origin's sample that is older than its mirror's may precede a removal from both. */
void shortfall_remember(struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    struct stream_row *origin = &model->streams[row->origin];
    const struct holes_side side = side_of(origin), copy = side_of(mirror);
    struct holes holes;
    if (holes_inner(&copy) == 0 || !origin->is_from_leader || !mirror->is_from_leader ||
        origin->sample_mono_ns < mirror->sample_mono_ns || makes_gaps(&origin->traits) ||
        row->is_partial || stream_traits_smaller(&mirror->traits, &origin->traits) != NULL) {
        return;
    }
    holes_between(&side, &copy, &holes);
    if (holes.low > count_skipped(origin, mirror)) {
        origin->skipped = holes.low;
        origin->skipped_at_ns = model->at_ns;
    }
}

static bool is_expired(const struct model *model, int64_t stored_ns, int64_t max_age_ns)
{
    return wide_add(stored_ns, max_age_ns) <= wide_add(model->at_ns, CLOCKS_APART_NS);
}

/* Can max_age have removed that many of the origin's oldest messages since the origin was sampled? */
static bool may_have_expired(const struct model *model, const struct stream_row *origin,
                             int64_t max_age_ns, int64_t count)
{
    if (max_age_ns == 0 || !is_expired(model, origin->oldest_ts_ns, max_age_ns)) {
        return false;
    }
    int64_t evenly = wide_scale(origin->msgs, model_age(model, origin->sample_mono_ns), max_age_ns);
    return is_expired(model, origin->last_ts_ns, max_age_ns) ||
           count <= wide_add(evenly, origin->msgs / 2 + 1);
}

/* Would the origin have dropped, by now, the messages before the mirror's first? */
static bool is_head_dropped(const struct model *model, const struct stream_row *origin,
                            const struct stream_row *mirror, int64_t head)
{
    const struct stream_traits *own = &mirror->traits;
    if (stream_traits_smaller(own, &origin->traits) != NULL) {
        return false; /* the mirror drops messages earlier than its origin */
    }
    bool both_have_ttls = own->has_ttls && origin->traits.has_ttls;
    if (both_have_ttls || may_have_expired(model, origin, own->max_age_ns, head)) {
        return true;
    }
    bool has_newer_messages = mirror->last_seq > origin->last_seq;
    bool may_be_at_limit = own->max_msgs == 0 || mirror->msgs >= own->max_msgs || makes_gaps(own);
    return has_newer_messages && displaces(own) && may_be_at_limit;
}

struct shortfall shortfall_of(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    const struct holes_side side = side_of(origin), copy = side_of(mirror);
    struct holes holes;
    if (mirror->traits.is_queue_copy) { /* it advances only past the jobs that its pages have */
        return (struct shortfall){0};
    }
    holes_between(&side, &copy, &holes);
    struct shortfall out = {.limit = stream_traits_smaller(&mirror->traits, &origin->traits)};
    bool has_cause = out.limit != NULL || row->is_partial;
    bool is_dropped = !row->is_partial && is_head_dropped(model, origin, mirror, holes.head);
    int64_t head = is_dropped ? 0 : holes.head;
    int64_t displaced = displaces(&origin->traits) ? above(mirror->last_seq, origin->last_seq) : 0;
    int64_t head_low = wide_minus(head, wide_add(holes_inner(&side), displaced));
    /* The origin's first message exists, so the mirror lacks at least that one. */
    head_low = head_low == 0 && head > 0 && displaced == 0 ? 1 : head_low;
    bool expires = mirror->traits.has_ttls && origin->traits.has_ttls && !has_cause;
    out.low = wide_add(head_low, expires ? 0 : holes.low);
    if (head > 0 || has_cause) {
        int64_t lag = above(origin->last_seq, mirror->last_seq);
        out.low = wide_later(out.low, wide_minus(origin->msgs, wide_add(lag, mirror->msgs)));
    }
    int64_t most = holes.high - (holes.head - head);
    if (out.low > 0 || has_cause) {
        out.high = most;
    } else if (!makes_gaps(&origin->traits)) {
        /* A mirror copies its origin's gaps, such as the unused sequences that a failover leaves. */
        int64_t own = wide_minus(holes_inner(&copy), holes_inner(&side));
        out.high = wide_least(wide_add(wide_later(own, count_skipped(origin, mirror)), head), most);
    }
    out.high = wide_later(out.high, head);
    out.low = out.low < out.high ? out.low : out.high;
    out.has_head = head > 0 && out.low > 0;
    return out;
}

/*
 * A mirror that refuses its origin's last messages reports no lag either. But then the origin has more
 * messages, unless those have replaced others, which only a write since the mirror's creation can have done.
 */
static bool has_same_messages(const struct stream_row *origin, const struct stream_row *mirror)
{
    bool may_replace = displaces(&origin->traits) || makes_gaps(&origin->traits);
    return origin->msgs == mirror->msgs &&
           (origin->msgs == 0 || origin->first_seq == mirror->first_seq) &&
           stream_traits_smaller(&mirror->traits, &origin->traits) == NULL &&
           (!may_replace || mirror->created_ns > origin->last_ts_ns);
}

uint64_t shortfall_reached_seq(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    const struct holes_side side = side_of(origin);
    int64_t apart = above(origin->last_seq, mirror->last_seq);
    if (apart == 0 || mirror->traits.is_queue_copy ||
        (apart <= UNCOUNTED_MOST && !has_same_messages(origin, mirror)) || row->lag > 0 ||
        row->contact_mono_ns == NEVER || origin->msgs > mirror->msgs ||
        (origin->msgs > 0 &&
         (origin->first_seq > mirror->last_seq || holes_inner(&side) < apart))) {
        return mirror->last_seq;
    }
    /* Counts also fit a bucket whose values were replaced, so the mirror must have been in contact since. */
    int64_t contact_at_ns = wide_minus(model->at_ns, model_age(model, row->contact_mono_ns));
    bool is_in_contact_since =
        origin->last_ts_ns > 0 && wide_add(origin->last_ts_ns, CLOCKS_APART_NS) < contact_at_ns &&
        (origin->history.count == 0 ||
         history_seq_at(&origin->history, row->contact_mono_ns) >= origin->last_seq);
    return is_in_contact_since ? origin->last_seq : mirror->last_seq;
}
