/*
 * loss.c - estimate the messages that promoting a mirror would lose, as a range.
 *
 * Why:   a dead origin cannot report its last sequence, so the loss is estimated from samples.
 * How:   low = the origin's last sampled sequence - the mirror's current sequence.
 *        high = that difference + the peak rate of the last 60 s (at least 1/s) x the time from the
 *        origin's last sample until the first missed poll after its last sign of life.
 *        Stale samples widen the range. `low` drops by what a connected mirror may have copied
 *        since it was polled, and `high` grows by the writes of one round trip.
 *        After a crash that both our connection and the mirror noticed, `high` is what the origin
 *        can have reached by the crash, less what the mirror has: see narrow_by_crash().
  *        Without proof that the region died, `high` keeps rising at that rate: see add_silence().
 *        A total allows for the peak rate of the region, not for the sum of all peaks (allowance.h).
 *        The RPO is the age, at the end of that time, of the first message that the mirror lacks.
 * Rules: the loss of an origin that was never sampled is unknown, not 0. Once an outage has a
 *        shared record, its figures replace the estimate (outage_record.h).
 * See:   docs/develop/architecture.md; tests/unit/core/health/test_loss.c
 */
#include "loss.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/mirrors/shortfall.h"
#include "core/health/origin_quorum.h"
#include "core/health/regions/death.h"
#include "core/health/stream_alarms.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "write_peak.h"

#define RATE_WINDOW_NS (5 * NS_PER_S)
#define DELAY_MOST_NS (2 * NS_PER_S) /* requests time out after this */
#define ACK_NS (5 * NS_PER_MS)       /* from storing a message to its ack, when idle */
#define CRASH_NS (100 * NS_PER_MS)   /* for servers that die one after the other, and for jitter */
#define PAUSES_LEAST 4      /* samples, before short pauses count as evidence of even writes */
#define FAN_OUT_MESSAGES 16 /* one request to a quiet region may write to several of its streams */
#define LATE_WINDOW_NS (10 * NS_PER_S)

void loss_writes_read(const struct model *model, struct loss_writes *out)
{
    out->count = 0;
    out->is_indexed = false;
    for (uint32_t i = 0; i < model->write_count; i++) {
        if (model->writes[i].result == WRITE_TAKEN) {
            out->rows[out->count++] = i;
        }
    }
}

static size_t bucket_of(const char *stream)
{
    return (size_t)(hash_finish(hash_text(HASH_SEED, stream)) % LOSS_BUCKETS);
}

void loss_writes_index(const struct model *model, struct loss_writes *out)
{
    loss_writes_read(model, out);
    memset(out->first, 0, sizeof(out->first));
    for (uint32_t i = 0; i < out->count; i++) {
        uint16_t *first = &out->first[bucket_of(model->writes[out->rows[i]].stream)];
        out->next[i] = *first;
        *first = (uint16_t)(i + 1);
    }
    out->is_indexed = out->count > 0;
}

/* When a write probe last succeeded on the origin, or NEVER. */
static int64_t last_probe_success(const struct model *model, const struct loss_writes *writes,
                                  const struct stream_row *origin)
{
    int64_t last = NEVER;
    uint32_t at = writes->is_indexed ? writes->first[bucket_of(origin->stream)] : writes->count;
    for (; at > 0; at = writes->is_indexed ? writes->next[at - 1] : at - 1) {
        const struct write_row *row = &model->writes[writes->rows[at - 1]];
        /* A stream of the same name in another region belongs to another account. */
        bool is_here = row->owner_region == ROW_NONE || row->owner_region == origin->region;
        if (row->mono_ns > last && is_here && text_equal(row->stream, origin->stream) &&
            (row->account_key == NULL ||
             text_equal(view_account_name(model, row->account_key), origin->account))) {
            last = row->mono_ns;
        }
    }
    return last;
}

/* The latest time at which the origin may have accepted writes: the first poll that it missed. */
static int64_t end_of_life(const struct model *model, const struct stream_row *origin,
                           int64_t taken_ns)
{
    int64_t sign = wide_later(origin->sample_mono_ns, taken_ns);
    int64_t life_ns = NEVER;
    if (origin->region != ROW_NONE) {
        const struct region_row *row = &model->regions[origin->region];
        life_ns = wide_later(row->life_mono_ns, row->seen_mono_ns);
        sign = wide_later(sign, death_last_sign(model, row));
    }
    sign = wide_add(sign, judge_streams_interval(model, origin->region));
    return life_ns == NEVER ? wide_add(sign, model->hold_ns) : sign;
}

/* How stale the region's responses are: a round trip, plus farshore's own scheduling delay. */
static int64_t delay_of(const struct model *model, const struct stream_row *origin)
{
    bool is_placed = origin->sample_server != ROW_NONE;
    int64_t rtt_ns = is_placed ? model->servers[origin->sample_server].rtt_ns : 0;
    rtt_ns = wide_clamp(rtt_ns, 0, DELAY_MOST_NS);
    bool is_late = model_age(model, model->late_mono_ns) < LATE_WINDOW_NS;
    return rtt_ns + (is_late ? wide_clamp(model->late_ns, 0, DELAY_MOST_NS) : 0);
}

/* Estimate the messages that the origin stored just before its last response, and may have died
 * before acknowledging. Publishers retry these, so they do not count as lost. */
static int64_t unacknowledged(const struct model *model, const struct stream_row *origin,
                              int64_t peak, int64_t delay_ns)
{
    int64_t interval_ns = judge_streams_interval(model, origin->region);
    if (model_age(model, origin->sample_mono_ns) <= interval_ns + interval_ns / 2) {
        return 0;
    }
    return wide_signed(wide_mul_div((uint64_t)peak, (uint64_t)(delay_ns + ACK_NS),
                                    (uint64_t)NS_PER_S, (uint64_t)NS_PER_S / 2));
}

/* How many messages the mirror may have copied since its last sample; 0 if disconnected. */
static int64_t arrived_since(const struct model *model, const struct mirror_row *row, int64_t peak)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    if (row->active_ns < 0 || row->active_ns > CONTACT_STALLED_NS) {
        return 0;
    }
    bool has_climb = mirror->prev_mono_ns != NEVER && mirror->prev_seq <= mirror->last_seq &&
                     mirror->prev_mono_ns < mirror->sample_mono_ns;
    int64_t age_ns = model->mono_ns - mirror->sample_mono_ns;
    if (age_ns <= 0) {
        return 0;
    }
    uint64_t span_ns = has_climb ? (uint64_t)(mirror->sample_mono_ns - mirror->prev_mono_ns) : 1;
    uint64_t climb = has_climb ? mirror->last_seq - mirror->prev_seq : 0;
    /* Round up, and allow for a burst of one second's messages: those in flight arrive together. */
    int64_t burst_ns = wide_later(age_ns, NS_PER_S);
    int64_t by_climb = wide_signed(wide_mul_div(climb, (uint64_t)age_ns, span_ns, span_ns - 1));
    int64_t by_peak = wide_signed(wide_mul_div((uint64_t)peak, (uint64_t)burst_ns,
                                               (uint64_t)NS_PER_S, (uint64_t)NS_PER_S - 1));
    return wide_later(by_climb, by_peak);
}

/* The loss of a recreated origin. If its sequence has passed the mirror's, the mirror holds an
 * unknown number of its messages. */
static void lose_all(const struct stream_row *origin, const struct stream_row *mirror,
                     int64_t unseen, struct loss_view *out)
{
    bool is_beyond = origin->last_seq > mirror->last_seq;
    bool has_copied =
        is_beyond || (origin->created_ns > 0 && mirror->last_ts_ns >= origin->created_ns);
    int64_t behind = is_beyond ? wide_signed(origin->last_seq - mirror->last_seq) : 0;
    out->low = has_copied && behind < origin->msgs ? behind : origin->msgs;
    out->high = wide_add(origin->msgs, unseen);
}

/* A record does not hold the rate, but its range allows for more than an interval of writes. */
static int64_t peak_of(const struct model *model, const struct stream_row *origin,
                       const struct shared_loss *shared)
{
    int64_t peak = origin->sample_mono_ns == NEVER && shared != NULL
                       ? wide_scale(shared->high - shared->low, NS_PER_S, model->interval_ns)
                   : origin->first_mirror == ROW_NONE
                       ? wide_later(origin->peak_per_s, origin->bare_peak_per_s)
                       : origin->peak_per_s;
    return wide_later(peak, 1);
}

/* What the whole region writes while a stream with this rate writes so many, which were rounded down. */
static int64_t scale_to_region(const struct loss_view *loss, int64_t messages, int64_t rate)
{
    return loss->region_per_s > 0
               ? wide_scale(wide_add(messages, 1), wide_later(loss->region_per_s, rate), rate)
               : 0;
}

/* Note that out->high allows for so many messages only because of the origin's rate. */
static void note_unseen(const struct model *model, const struct stream_row *origin, int64_t unseen,
                        int64_t rate, struct loss_view *out)
{
    out->region_per_s = write_peak_of_region(model, origin->region);
    out->unseen = (struct allowance){unseen, scale_to_region(out, unseen, rate), origin->region};
    if (out->region_per_s > 0) {
        out->unseen.of_region = wide_later(out->unseen.of_region, FAN_OUT_MESSAGES);
    }
}

static int64_t region_in_silence(const struct loss_view *loss)
{
    return loss->in_silence > 0 ? scale_to_region(loss, loss->in_silence, loss->may_grow_per_s) : 0;
}

struct allowance loss_unseen_before_silence(const struct loss_view *loss)
{
    return (struct allowance){wide_minus(loss->unseen.own, loss->in_silence),
                              wide_minus(loss->unseen.of_region, region_in_silence(loss)),
                              loss->unseen.region};
}

struct allowance loss_unseen_of_record(const struct shared_loss *shared)
{
    return (struct allowance){wide_clamp(shared->unseen, 0, shared->high - shared->low),
                              wide_count(shared->region_unseen), shared->region};
}

static void take_record(const struct shared_loss *shared, struct loss_view *out)
{
    out->is_known = out->is_shared = true;
    out->low = shared->low;
    out->high = shared->high;
    out->unseen = loss_unseen_of_record(shared);
    out->region_per_s = wide_count(shared->region_per_s);
}

/* An outage's record is written while the region's last response is still recent. */
static bool is_region_lost(const struct model *model, const struct stream_row *origin)
{
    return origin->region != ROW_NONE && (!judge_answers(model, origin->region) ||
                                          judge_is_dying(&model->regions[origin->region]));
}

/*
 * Since when most replicas of an origin have been silent, although its region responds; NEVER if they are
 * not. The replica that is left goes on reporting old numbers, so only the leader's samples count.
 */
static int64_t find_cut_off(const struct model *model, const struct stream_row *origin)
{
    if (origin->region == ROW_NONE || is_region_lost(model, origin) ||
        model->regions[origin->region].verdict == VERDICT_OK ||
        !origin_quorum_of(model, origin).may_be_cut_off) {
        return NEVER;
    }
    const struct history *history = &origin->history;
    int64_t silent_ns = model->mono_ns - servers_silent_ns(model, origin->region);
    return history->count > 0 ? wide_least(silent_ns, history->samples[history->count - 1].mono_ns)
                              : silent_ns;
}

/* The time from which the estimate, or the shared record, lacks what the origin may still accept; NEVER if it accepts nothing. */
static int64_t find_silence(const struct model *model, const struct stream_row *origin,
                            const struct shared_loss *shared, int64_t taken_ns)
{
    if (shared != NULL) {
        return death_is_unproven(model, shared->region)
                   ? wide_add(model->regions[shared->region].outage.died_mono_ns,
                              model->interval_ns)
                   : NEVER;
    }
    return death_is_unproven(model, origin->region) ? end_of_life(model, origin, taken_ns)
                                                    : find_cut_off(model, origin);
}

/*
 * A region that has lost its network goes on accepting writes, and is as silent as one that has lost its
 * power. So does a quorum of one stream's replicas. Add those writes until now.
 */
static void add_silence(const struct model *model, const struct stream_row *origin,
                        const struct shared_loss *shared, int64_t taken_ns, struct loss_view *out)
{
    if (!out->is_known || origin->traits.is_sealed) {
        return;
    }
    int64_t end_ns = find_silence(model, origin, shared, taken_ns);
    if (end_ns == NEVER) {
        return;
    }
    out->may_grow_per_s = peak_of(model, origin, shared);
    out->in_silence = wide_scale(out->may_grow_per_s, wide_minus(model->mono_ns, end_ns), NS_PER_S);
    out->high = wide_add(out->high, out->in_silence);
    out->unseen.own = wide_add(out->unseen.own, out->in_silence);
    out->unseen.of_region = wide_add(out->unseen.of_region, region_in_silence(out));
}

/*
 * When the origin's numbers last showed what it accepted. In a region that has died since, the last
 * samples may be those of a replica that the others had left behind.
 */
static int64_t find_trusted_sample(const struct model *model, const struct stream_row *origin)
{
    int64_t unseen_ns =
        is_region_lost(model, origin) ? origin_quorum_unseen_since(model, origin) : NEVER;
    bool was_cut_off =
        unseen_ns != NEVER && origin->sample_mono_ns - unseen_ns > MISSES * model->interval_ns;
    return was_cut_off ? unseen_ns : origin->sample_mono_ns;
}

/* What an origin may have stored between that sample and end_ns. */
static int64_t unseen_writes(const struct model *model, const struct stream_row *origin,
                             int64_t peak, int64_t end_ns)
{
    int64_t delay_ns = delay_of(model, origin);
    /* Always allow about one more second, because publishers write in bursts. */
    int64_t blur_ns = delay_ns > NS_PER_S ? delay_ns : NS_PER_S - 1;
    int64_t unseen_ns = wide_add(wide_minus(end_ns, find_trusted_sample(model, origin)), blur_ns);
    return origin->traits.is_sealed ? 0 : wide_scale(peak, unseen_ns, NS_PER_S);
}

int64_t loss_in_silence(const struct model *model, const struct stream_row *origin)
{
    struct loss_view loss = {.is_known = true};
    add_silence(model, origin, NULL, NEVER, &loss);
    return loss.in_silence;
}

static void time_loss(const struct model *model, const struct mirror_row *row, int64_t end_ns,
                      struct loss_view *out)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    int64_t passed_ns =
        find_trusted_sample(model, origin); /* if the mirror has all sampled messages */
    if (shortfall_reached_seq(model, row) < origin->last_seq) {
        passed_ns = history_time_of(&origin->history, mirror->last_seq, &out->is_rpo_at_least);
        passed_ns = origin->history.count > 0 ? passed_ns : origin->sample_mono_ns;
    }
    int64_t until_ns = end_ns < model->mono_ns ? end_ns : model->mono_ns;
    out->rpo_ns = wide_minus(until_ns, passed_ns);
    bool has_stamps = origin->last_ts_ns > 0 && mirror->last_ts_ns > 0;
    if (out->is_rpo_at_least && has_stamps) {
        /* Both timestamps are from the origin's clock, because a mirror preserves them. */
        int64_t apart_ns = wide_minus(origin->last_ts_ns, mirror->last_ts_ns);
        int64_t rest_ns = wide_minus(until_ns, origin->sample_mono_ns);
        int64_t stamped_ns = wide_add(apart_ns, rest_ns);
        out->rpo_ns = stamped_ns > out->rpo_ns ? stamped_ns : out->rpo_ns;
    }
}

/* The time for which publishers may have saved up messages: twice the longest pause seen. */
static int64_t burst_of(const struct mirror_row *row)
{
    int64_t pause_ns = wide_later(row->pause_ns, row->earlier_pause_ns);
    return row->pauses < PAUSES_LEAST ? NS_PER_S : 2 * wide_clamp(pause_ns, 0, NS_PER_S / 2);
}

/*
 * If the mirror's contact ended when our connection was reset, two independent paths date the death,
 * and the mirror received what was written until then. A reset alone may be that of a single server.
 * Replaces `unseen` and the mirror's lag in out->high.
 */
static void narrow_by_crash(const struct model *model, const struct mirror_row *row,
                            int64_t taken_ns, struct loss_view *out)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    int64_t died_ns =
        origin->region != ROW_NONE ? death_by_reset(model, &model->regions[origin->region]) : NEVER;
    int64_t slack_ns = delay_of(model, origin) + CRASH_NS;
    int64_t burst_ns = burst_of(row);
    if (died_ns == NEVER || mirror->traits.is_queue_copy || origin->traits.is_sealed ||
        !origin->is_from_leader || row->contact_mono_ns < died_ns - burst_ns - slack_ns ||
        mirror->sample_mono_ns < died_ns + CRASH_NS ||
        wide_later(taken_ns, origin->sample_mono_ns) > died_ns + CRASH_NS) {
        return;
    }
    int64_t silent_ns = wide_minus(died_ns, row->contact_mono_ns);
    int64_t since_ns = wide_minus(died_ns, origin->sample_mono_ns);
    uint64_t reached = shortfall_reached_seq(model, row);
    int64_t ahead = wide_signed(reached - origin->last_seq);
    int64_t behind = 0;
    int64_t saved_ns = burst_ns; /* for what publishers had saved up at the sample */
    if (reached < origin->last_seq) {
        behind = wide_signed(origin->last_seq - reached);
        ahead = 0;
    } else if (origin->last_ts_ns > 0) {
        /* Count from the last sampled message. A mirror preserves the origin's timestamps. */
        int64_t stamped_ns =
            wide_add(wide_minus(mirror->last_ts_ns, origin->last_ts_ns), silent_ns);
        since_ns = wide_clamp(stamped_ns, since_ns, wide_add(since_ns, NS_PER_S));
        saved_ns = 0;
    }
    /* The mirror may have seen a higher rate than any sample did. */
    int64_t rate = wide_later(wide_later(origin->peak_per_s, 1),
                              wide_scale(ahead, NS_PER_S, wide_later(since_ns, CRASH_NS)));
    int64_t written = wide_scale(rate, wide_add(since_ns, saved_ns + slack_ns), NS_PER_S);
    int64_t by_sample = wide_add(behind, wide_minus(written, ahead));
    int64_t unheard_ns = wide_later(silent_ns, burst_ns) + slack_ns;
    int64_t by_contact = wide_add(row->lag, wide_scale(rate, unheard_ns, NS_PER_S));
    int64_t lost = wide_add(wide_later(by_sample, by_contact), 1); /* both were rounded down */
    out->high = wide_add(lost, out->missing.high);
    int64_t longest_ns = wide_later(wide_add(since_ns, saved_ns + slack_ns), unheard_ns);
    note_unseen(model, origin, wide_scale(rate, longest_ns, NS_PER_S), rate, out);
    out->unseen.own = wide_minus(lost, wide_later(behind, row->lag));
    time_loss(model, row, died_ns + CRASH_NS, out);
    if (behind == 0) {
        out->rpo_ns = wide_clamp(wide_scale(lost, NS_PER_S, rate), 0, out->rpo_ns);
    }
}

/* The shared record of a stream, if it is of the present outage of its origin's region. */
static const struct shared_loss *find_shared(const struct model *model,
                                             const struct stream_row *row, uint32_t origin_region)
{
    const struct shared_loss *shared = &row->shared;
    if (shared->died_at_ns == 0 || shared->region >= model->region_count ||
        (origin_region != ROW_NONE && origin_region != shared->region) || shared->low < 0 ||
        shared->high < shared->low) {
        return NULL;
    }
    const struct region_row *region = &model->regions[shared->region];
    return region->outage.died_at_ns == shared->died_at_ns && outage_is_shared(model, region)
               ? shared
               : NULL;
}

/* False if there is no record, or this process has seen more than the record allows for. */
static bool take_shared(const struct model *model, const struct mirror_row *row,
                        struct loss_view *out)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    const struct shared_loss *shared = find_shared(model, mirror, origin->region);
    if (shared == NULL || mirror->last_seq > shared->last_seq ||
        outage_is_outlived(model, &model->regions[shared->region], row->contact_mono_ns) ||
        (origin->last_seq > shared->last_seq &&
         shortfall_reached_seq(model, row) < origin->last_seq &&
         wide_signed(origin->last_seq - shared->last_seq) > shared->high)) {
        return false;
    }
    take_record(shared, out);
    /* A mirror can fall back, when a lagging replica becomes its leader. */
    out->high = wide_add(shared->high, wide_signed(shared->last_seq - mirror->last_seq));
    out->missing.low = wide_clamp(shared->missing_low, 0, out->low);
    out->missing.high = wide_clamp(shared->missing_high, out->missing.low, out->high);
    out->rpo_ns = wide_later(shared->rpo_ns, -1);
    out->is_rpo_at_least = shared->is_rpo_at_least;
    add_silence(model, origin, shared, NEVER, out);
    return true;
}

/* The record is written while the region is still SUSPECT. A process that can read it has it a moment later. */
static bool lacks_record(const struct model *model, const struct stream_row *row)
{
    enum verdict verdict =
        row->region != ROW_NONE ? model->regions[row->region].verdict : VERDICT_UNKNOWN;
    return verdict == VERDICT_DOWN ||
           (verdict >= VERDICT_SUSPECT && verdict < VERDICT_DOWN && !alarms_can_see_runs(model));
}

static void grow_loss(const struct model *model, const struct mirror_row *row, int64_t taken_ns,
                      struct loss_view *out)
{
    const struct stream_row *origin = &model->streams[row->origin];
    int64_t rate = history_rate(&origin->history, RATE_WINDOW_NS);
    int64_t interval_ns = judge_streams_interval(model, origin->region);
    bool is_fresh = model_age(model, origin->sample_mono_ns) <= MISSES * interval_ns;
    /* Without a leader nothing is written. */
    bool is_seen_growing = is_fresh && origin->is_from_leader && rate > 0;
    bool is_taken = model_age(model, taken_ns) <= MISSES * model->interval_ns;
    out->is_growing =
        (is_seen_growing || (is_taken && rate != 0)) && row->state != MIRROR_CAUGHT_UP;
    out->growing_per_s = !out->is_growing ? 0 : rate > 0 ? rate : 1;
}

static void estimate(const struct model *model, const struct mirror_row *row,
                     const struct loss_writes *writes, struct loss_view *out)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    enum origin_break broken = origin_break_of(model, row);
    out->is_known = true;
    out->is_own_estimate = lacks_record(model, origin);
    int64_t taken_ns = last_probe_success(model, writes, origin);
    int64_t end_ns = end_of_life(model, origin, taken_ns);
    int64_t peak = origin->peak_per_s < 1 ? 1 : origin->peak_per_s;
    int64_t delay_ns = delay_of(model, origin);
    int64_t unseen = unseen_writes(model, origin, peak, end_ns);
    uint64_t reached = shortfall_reached_seq(model, row);
    int64_t apart = origin->last_seq > reached ? wide_signed(origin->last_seq - reached) : 0;
    out->low = wide_minus(apart, wide_add(arrived_since(model, row, peak),
                                          unacknowledged(model, origin, peak, delay_ns)));
    out->low = wide_add(out->low, out->missing.low);
    out->high = wide_add(wide_add(apart, unseen), out->missing.high);
    note_unseen(model, origin, unseen, peak, out);
    if (broken == ORIGIN_RECREATED) {
        lose_all(origin, mirror, unseen, out);
    } else if (broken == ORIGIN_THROWN_BACK) {
        /* Add the messages written after the rollback, whose sequences the mirror already has. */
        int64_t again = origin_rewritten(origin, row);
        int64_t before_seen =
            wide_scale(peak, judge_streams_interval(model, origin->region), NS_PER_S);
        out->low = wide_add(out->low, again);
        out->high = wide_add(out->high, wide_add(again, before_seen));
    }
    time_loss(model, row, end_ns, out);
    if (broken < ORIGIN_THROWN_BACK &&
        find_trusted_sample(model, origin) == origin->sample_mono_ns) {
        narrow_by_crash(model, row, taken_ns, out);
    }
    grow_loss(model, row, taken_ns, out);
    add_silence(model, origin, NULL, taken_ns, out);
}

void loss_of_mirror(const struct model *model, const struct mirror_row *row,
                    const struct loss_writes *writes, struct loss_view *out)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    out->high = -1;
    out->sample_age_ns = -1;
    out->rpo_ns = -1;
    bool is_sampled = origin->sample_mono_ns != NEVER;
    if (is_sampled) {
        out->sample_age_ns = model->mono_ns - origin->sample_mono_ns;
    }
    if (mirror->sample_mono_ns == NEVER || mirror->gone_mono_ns != NEVER) {
        return; /* a deleted mirror cannot be promoted */
    }
    if (is_sampled && origin_break_of(model, row) < ORIGIN_THROWN_BACK) {
        out->missing = shortfall_of(model, row);
        out->low = out->missing.low;
    }
    if (row->is_partial) {
        out->is_partial = is_sampled;
        return; /* counts give no upper bound for filtered-out messages */
    }
    /* One sample gives no write rate. */
    if (writes != NULL && !take_shared(model, row, out) && is_sampled &&
        history_has_rate(&origin->history)) {
        estimate(model, row, writes, out);
    }
}

int64_t loss_of_holes(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    if (origin->sample_mono_ns == NEVER || mirror->sample_mono_ns == NEVER ||
        origin_break_of(model, row) >= ORIGIN_THROWN_BACK) {
        return -1;
    }
    const struct shortfall missing = shortfall_of(model, row);
    return !row->is_partial && (missing.low > 0 || missing.high == 0) ? missing.low : -1;
}

void loss_estimate_whole(const struct model *model, const struct stream_row *row,
                         struct loss_view *out)
{
    *out = (struct loss_view){.high = -1, .sample_age_ns = -1, .rpo_ns = -1};
    if (row->sample_mono_ns == NEVER) {
        return;
    }
    int64_t peak = wide_later(wide_later(row->peak_per_s, row->bare_peak_per_s), 1);
    out->sample_age_ns = model->mono_ns - row->sample_mono_ns;
    out->low = row->traits.drops_consumed ? 0 : row->msgs; /* they may have been consumed since */
    out->is_known = row->prev_mono_ns != NEVER || row->is_past; /* one sample gives no rate */
    if (out->is_known) {
        int64_t end_ns = end_of_life(model, row, NEVER);
        note_unseen(model, row, unseen_writes(model, row, peak, end_ns), peak, out);
        out->high = wide_add(row->msgs, out->unseen.own);
        out->is_own_estimate = lacks_record(model, row);
        add_silence(model, row, NULL, NEVER, out);
    }
}

void loss_of_whole(const struct model *model, const struct stream_row *row, struct loss_view *out)
{
    const struct shared_loss *shared = find_shared(model, row, row->region);
    loss_estimate_whole(model, row, out);
    if (shared != NULL && row->mirror == ROW_NONE && row->msgs <= shared->high) {
        take_record(shared, out);
        out->is_own_estimate = false;
        add_silence(model, row, shared, NEVER, out);
    }
}

/* ---- totals ---- */

void loss_begin(struct total_loss_view *out)
{
    *out = (struct total_loss_view){.high = -1, .sample_age_ns = -1, .rpo_ns = -1};
}

static void add_range(struct total_loss_view *out, const struct loss_view *loss)
{
    out->sample_age_ns = wide_later(out->sample_age_ns, loss->sample_age_ns);
    out->is_own_estimate = out->is_own_estimate || loss->is_own_estimate;
    const struct allowance growth = {loss->may_grow_per_s, loss->region_per_s, loss->unseen.region};
    out->may_grow_per_s =
        wide_add(out->may_grow_per_s, allowance_add(&out->growth, growth, growth.own));
    out->low = wide_add(out->low, loss->low);
    out->holes = wide_add(out->holes, loss->is_partial ? 0 : loss->missing.low);
    if (out->is_unbounded) {
        out->high = -1;
    } else if (loss->is_known || loss->low > 0) {
        int64_t high =
            loss->is_known ? allowance_add(&out->unseen, loss->unseen, loss->high) : loss->low;
        int64_t high_if_dead =
            loss->is_known ? allowance_add(&out->unseen_if_dead, loss_unseen_before_silence(loss),
                                           wide_minus(loss->high, loss->in_silence))
                           : loss->low;
        out->high = wide_add(wide_count(out->high), high);
        out->high_if_dead = wide_add(out->high_if_dead, high_if_dead);
        out->in_silence = wide_minus(out->high, out->high_if_dead);
    }
}

void loss_add_unpromoted(struct total_loss_view *out, const struct loss_view *loss)
{
    out->is_unbounded = out->is_unbounded || !loss->is_known;
    add_range(out, loss);
}

void loss_add(struct total_loss_view *out, const struct loss_view *loss)
{
    add_range(out, loss);
    out->mirrors++;
    if (!loss->is_known) {
        out->unknown++;
        out->partial += loss->is_partial ? 1 : 0;
        return;
    }
    out->growing_per_s = wide_add(out->growing_per_s, loss->growing_per_s);
    out->rpo_ns = loss->rpo_ns > out->rpo_ns ? loss->rpo_ns : out->rpo_ns;
    out->is_rpo_at_least = out->is_rpo_at_least || loss->is_rpo_at_least;
}
