/*
 * unreconciled.c - the messages that a failover has left in the old region.
 *
 * How:   each stream counts with the range of the outage's shared record, so the figure is the one that was "at
 *        risk" before the failover. Without that record, only a lower bound is known. An origin that has
 *        returned gives the exact number.
 * See:   tests/unit/core/advice/test_unreconciled.c
 */
#include "unreconciled.h"

#include "core/health/judge.h"
#include "core/health/loss/loss.h"
#include "core/health/recovery/moved.h"
#include "core/health/recovery/unrecovered.h"
#include "core/health/regions/death.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_return.h"

#define SKEW_NS (5 * NS_PER_S) /* between the clocks of servers and consoles */

struct stranded_sum {
    struct message_range range;
    struct allowance unseen;
};

/* The region's return withdraws its record. That changes nothing for a stream that had moved by then. */
static bool is_of_this_outage(const struct model *model, const struct region_row *home,
                              const struct shared_loss *shared, int64_t moved_at_ns)
{
    const struct incident_row *incident = incident_shown(model);
    if (!home->outage.is_withdrawn) {
        return shared->died_at_ns == home->outage.died_at_ns;
    }
    return incident != NULL && moved_at_ns > 0 && moved_at_ns < home->outage.died_at_ns &&
           wide_add(shared->died_at_ns, SKEW_NS) > incident->began_at_ns;
}

/*
 * Add the shared figure that a present or former mirror has. False if it has none for this outage.
 * moved_at_ns is when its stream was failed over; 0 if it was not, or if that is unknown.
 */
static bool add_shared(const struct model *model, uint32_t region, const struct stream_row *mirror,
                       int64_t moved_at_ns, struct stranded_sum *sum)
{
    const struct region_row *home = &model->regions[region];
    const struct shared_loss *shared = &mirror->shared;
    if (shared->died_at_ns == 0 || shared->region != region || shared->low < 0 ||
        shared->high < shared->low || !is_of_this_outage(model, home, shared, moved_at_ns)) {
        return false;
    }
    /* A region that was only silent may have accepted writes for much longer. */
    bool is_bounded =
        home->outage.is_exact || (judge_is_dying(home) && !death_is_unproven(model, region));
    int64_t high = allowance_add(&sum->unseen, loss_unseen_of_record(shared), shared->high);
    message_range_add(&sum->range, shared->low, is_bounded ? high : -1);
    return true;
}

/* The same for a stream that has taken the name of its deleted origin. */
static bool add_shared_of_mirrors(const struct model *model, uint32_t region,
                                  const struct stream_row *row, struct stranded_sum *sum)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (add_shared(model, region, &model->streams[model->mirrors[m].stream], row->created_ns,
                       sum)) {
            return true;
        }
    }
    return false;
}

/* The figures of the streams that were failed over before this time. */
static struct stranded_sum count_moved_before(const struct model *model, uint32_t region,
                                              int64_t at_ns)
{
    struct stranded_sum sum = {0};
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream == NULL) {
            continue;
        }
        uint32_t promoted = moved_successor_of(model, row);
        if (moved_former_region(model, row) == region) {
            if (row->created_ns > 0 && row->created_ns < at_ns) {
                (void)add_shared_of_mirrors(model, region, row, &sum);
            }
        } else if (promoted != ROW_NONE && row->successor_at_ns > 0 &&
                   row->successor_at_ns < at_ns) {
            (void)add_shared(model, region, &model->streams[promoted], 0, &sum);
        }
    }
    return sum;
}

static int64_t high_without_unseen(const struct stranded_sum *sum)
{
    return wide_minus(sum->range.high, wide_least(sum->unseen.own, sum->unseen.of_region));
}

bool unreconciled_at_risk(const struct model *model, uint32_t region, int64_t run_at_ns,
                          struct message_range *out)
{
    bool is_known = false;
    struct stranded_sum all = {0};
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        is_known = (row->stream != NULL && add_shared(model, region, row, 0, &all)) || is_known;
    }
    *out = all.range;
    if (is_known && run_at_ns > 0) {
        const struct stranded_sum earlier =
            count_moved_before(model, region, wide_add(run_at_ns, -SKEW_NS));
        /* The remaining streams may have had all of the region's unseen writes. */
        int64_t seen = wide_minus(high_without_unseen(&all), high_without_unseen(&earlier));
        int64_t unseen =
            wide_least(wide_minus(all.unseen.own, earlier.unseen.own), all.unseen.of_region);
        out->low = wide_minus(out->low, earlier.range.low);
        out->high = out->high < 0 ? -1 : wide_add(seen, unseen);
    }
    return is_known;
}

/* Origins that the failover has only fenced. */
static void add_fenced(const struct model *model, uint32_t region, struct stranded_sum *sum)
{
    struct moved_stream_view view;
    for (size_t at = 0; view_moved_stream(model, &at, &view);) {
        const struct stream_row *row = &model->streams[at - 1];
        uint32_t promoted = moved_successor_of(model, row);
        if (stream_home(model, row) != region || promoted == ROW_NONE) {
            continue;
        }
        if (row->traits.drops_consumed) { /* its sequences include the finished messages */
            message_range_add(&sum->range, 0, -1);
        } else if (view.tail >= 0 && view.strays >= 0) {
            int64_t count = wide_add(view.tail, view.strays);
            message_range_add(&sum->range, count, count);
        } else if (!add_shared(model, region, &model->streams[promoted], row->successor_at_ns,
                               sum)) {
            message_range_add(
                &sum->range,
                view.successor_seq > 0 ? wide_minus(view.last_seq, view.successor_seq) : 0, -1);
        }
    }
}

static bool has_held_tail(const struct model *model, const struct stream_row *row)
{
    char name[STREAM_NAME_BYTES];
    uint32_t at = tail_mirror_name(row->stream, name) ? model_find_stream(model, row->account, name)
                                                      : ROW_NONE;
    /* The dead region cannot report that its tail mirror is held. */
    return at != ROW_NONE && model->streams[at].gone_mono_ns == NEVER &&
           model->streams[at].region != row->region;
}

/* Does the old region have this deleted origin's last messages, in set-aside folders or a tail mirror? */
static bool awaits_reconcile(const struct situation *now, const struct stream_row *row,
                             bool has_gates)
{
    const struct model *model = now->model;
    uint32_t holder = unrecovered_holder(model, row);
    struct tail_record record;
    if (holder != ROW_NONE && model->streams[holder].tail_state == TAIL_AWAITS_FOLDERS) {
        return !model->streams[holder].is_home_retired;
    }
    if (now->is_reconciled) {
        return false;
    }
    /* For a moment after the failover, the record has not been polled yet. */
    return unrecovered_read_record(model, row, &record)
               ? !record.is_reconciled && has_held_tail(model, row)
               : has_gates || has_held_tail(model, row);
}

static void add_deleted(const struct situation *now, uint32_t region, const struct stream_row *row,
                        struct stranded_sum *sum)
{
    const struct model *model = now->model;
    struct tail_record record;
    if (!now->is_reconciled && add_shared_of_mirrors(model, region, row, sum)) {
        return;
    }
    bool has_record = unrecovered_read_record(model, row, &record);
    message_range_add(&sum->range, has_record ? wide_signed(tail_record_missing(&record)) : 0, -1);
}

struct message_range unreconciled_count(const struct situation *now, uint32_t region)
{
    const struct model *model = now->model;
    bool has_gates = view_has_gates(model, region);
    struct stranded_sum sum = {0};
    if (model->regions[region].is_retired) {
        return sum.range;
    }
    if (!now->is_reconciled) {
        add_fenced(model, region, &sum);
    }
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (moved_former_region(model, row) == region && awaits_reconcile(now, row, has_gates)) {
            add_deleted(now, region, row, &sum);
        }
    }
    return sum.range;
}
