/*
 * copy_contact.c - see copy_contact.h.
 *
 * See: tests/integration/keep_names/queue_copy.py
 */
#include "copy_contact.h"

#include "core/health/judge.h"
#include "farshore/core/util/wide.h"

/* Beside one poll: the observer's tick, and its first round. */
constexpr int64_t NOTICE_NS = 3 * NS_PER_S;
/* For the observer to read a new stream's config. */
constexpr int64_t DISCOVERY_NS = 15 * NS_PER_S;

/* True if the queue's sample is recent, and shows no job that the copy should have by now. */
static bool lacks_nothing(const struct model *model, const struct stream_row *queue,
                          const struct stream_row *copy)
{
    int64_t interval_ns = judge_streams_interval(model, queue->region);
    if (queue->sample_mono_ns == NEVER || queue->is_past ||
        model_age(model, queue->sample_mono_ns) > 2 * interval_ns) {
        return false;
    }
    if (copy->last_seq >= queue->last_seq ||
        wide_minus(model->at_ns, copy->created_ns) <= DISCOVERY_NS) {
        return true;
    }
    bool is_at_least = queue->history.count == 0;
    int64_t arrived_ns =
        is_at_least ? NEVER : history_time_of_next(&queue->history, copy->last_seq, &is_at_least);
    if (is_at_least) { /* the job is older than our samples, which may be only a moment old */
        return wide_minus(model->at_ns, queue->last_ts_ns) <= NOTICE_NS &&
               model_age(model, model->begun_mono_ns) <= interval_ns + NOTICE_NS;
    }
    return model_age(model, arrived_ns) <= interval_ns + NOTICE_NS;
}

void queue_copy_note_sample(struct model *model, const struct stream_row *copy)
{
    if (!copy->traits.is_queue_copy || copy->mirror == ROW_NONE || !copy->is_from_leader) {
        return;
    }
    struct mirror_row *row = &model->mirrors[copy->mirror];
    const struct stream_row *queue = &model->streams[row->origin];
    bool has_advanced = row->report_mono_ns != NEVER && copy->last_seq > row->held_seq;
    bool is_in_contact = has_advanced || lacks_nothing(model, queue, copy);
    /* A contact counts as the queue's sign of life, and the copy may advance long after its death. */
    row->contact_mono_ns = is_in_contact ? queue->sample_mono_ns : row->contact_mono_ns;
    row->active_ns = row->contact_mono_ns == NEVER ? -1
                     : is_in_contact               ? 0
                                                   : model_age(model, row->contact_mono_ns);
    row->report_mono_ns = model->mono_ns;
    row->lag = wide_minus(wide_signed(queue->last_seq), wide_signed(copy->last_seq));
    row->held_seq = copy->last_seq;
}
