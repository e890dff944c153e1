/*
 * origin_break.c - changes to an origin that its mirrors do not replicate.
 *
 * Why:   a mirror ignores purges and resumes at its own last sequence, so a purged or recreated
 *        origin leaves it with stale messages.
 * How:   purge: a limits stream drops nearly all messages at once. Recreation: a new creation time.
 *        Rollback: a lower last sequence, as after a crash of all replicas.
 * Rules: logged once, and shown on the mirror while it has messages that the origin lacks. A recreation or
 *        rollback is withdrawn once the samples prove the mirrors right. Where they cannot, a repair compares the
 *        messages, and records the result in the mirror's metadata.
 * See:   tests/unit/core/health/test_loss.c
 */
#include "origin_break.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/model/model_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "orphans.h"

#define ASKED_AFTER_NS (200 * NS_PER_MS) /* in addition to the round trip */
#define ASKED_MOST_NS (2 * NS_PER_S)
#define SAME_TIME_NS (300 * NS_PER_MS) /* answers of one round */
/* Bounded, because a 2.9.10 replica of an isolated region may keep messages that its leader never
 * had. */
#define APPLYING_NS (10 * NS_PER_S)

/* -1: the config is missing or malformed. */
static int64_t max_age_of(const char *raw)
{
    struct config {
        int64_t max_age_ns;
    } config = {0};
    static const struct json_field fields[] = {
        {"max_age", JSON_AS_I64(struct config, max_age_ns)},
        {0},
    };
    return json_decode(json_span_text(raw), fields, &config) ? config.max_age_ns : -1;
}

void origin_note_config(struct stream_row *row, const struct evt_stream_config *event)
{
    bool is_limits = text_equal(event->retention, "limits");
    bool has_age = max_age_of(event->raw) != 0;
    row->drops_on_purge_only = is_limits && !has_age;
    row->drops_on_age = is_limits && has_age;
}

/* Mirrors never fetch a sequence again, so they keep their messages beyond the rollback. */
static void note_rollback(struct model *model, struct stream_row *row, uint64_t seq)
{
    bool is_deeper = row->origin_break != ORIGIN_THROWN_BACK || seq < row->thrown_seq;
    row->thrown_seq = is_deeper ? seq : row->thrown_seq;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        uint64_t held = model->streams[model->mirrors[m].stream].last_seq;
        if (held > seq && held > model->mirrors[m].thrown_held_seq) {
            model->mirrors[m].thrown_held_seq = held;
        }
    }
}

/* Discards the stream's history, which no longer applies. */
static void note_reset(struct model *model, struct stream_row *row, enum origin_break kind,
                       const char *why)
{
    row->origin_break = kind;
    CHANGE(model, SEV_WARN, "stream ", row->stream, " was reset: ", why);
    history_clear(&row->history);
    row->peak_per_s = 0;
}

void origin_note_recreated(struct model *model, struct stream_row *row)
{
    note_reset(model, row, ORIGIN_RECREATED,
               "it was recreated, and its mirrors have the old stream's messages");
}

/* A restarted server may lead before it has applied its log. What its replicas have is not lost. */
static bool is_held(const struct model *model, const struct stream_row *row, uint64_t seq)
{
    return model_age(model, row->replica_mono_ns) <= SAME_TIME_NS && row->replica_seq > seq &&
           row->replica_seq >= row->last_seq;
}

/*
 * Are the stream's reports late or interrupted, although the server has not restarted? On a congested link,
 * replies overtake each other, and leaders change while no report arrives.
 */
static bool is_delayed(const struct model *model, const struct stream_row *row,
                       const struct evt_stream *event)
{
    uint32_t at = model_find_server(model, event->server);
    if (at == ROW_NONE || event->created_ns != row->created_ns) {
        return false;
    }
    const struct server_row *server = &model->servers[at];
    int64_t gap_ns = MISSES * judge_streams_interval(model, server->region);
    return server->id_mono_ns <= row->sample_mono_ns &&
           (!row->is_from_leader || model_age(model, row->sample_mono_ns) > gap_ns ||
            model_age(model, server->reply_mono_ns) > SAME_TIME_NS);
}

/*
 * Messages are lost in a crash, which interrupts the stream's reports. If another server takes over at
 * once, or the reports are only delayed, a lower sequence proves a loss only with a newer message under it.
 */
static bool may_be_behind(const struct model *model, const struct stream_row *row,
                          const struct evt_stream *event)
{
    bool is_leader_change = row->is_from_leader && !row->is_past &&
                            row->sample_server != ROW_NONE &&
                            !text_equal(model->servers[row->sample_server].name, event->server) &&
                            model_age(model, row->sample_mono_ns) <=
                                MISSES * judge_streams_interval(model, row->region);
    return (is_leader_change || row->applying_mono_ns != NEVER || is_delayed(model, row, event)) &&
           event->last_ts_ns > 0 && event->last_ts_ns <= row->last_ts_ns;
}

/* Until a restarted server has read its assignments, it reports itself as the only replica and the leader. */
static bool is_outdated_replica(const struct stream_row *row, const struct evt_stream *event)
{
    return event->is_sole && event->group == NULL && event->created_ns == row->created_ns &&
           event->last_seq < row->last_seq && event->last_ts_ns <= row->last_ts_ns &&
           json_u64(json_span_text(row->raw_config), "num_replicas") > 1;
}

bool origin_is_applying(const struct model *model, struct stream_row *row,
                        const struct evt_stream *event)
{
    if (is_outdated_replica(row, event)) {
        return true;
    }
    if (event->last_seq >= row->last_seq ||
        !(is_held(model, row, event->last_seq) || may_be_behind(model, row, event))) {
        row->applying_mono_ns = NEVER;
        return false;
    }
    row->applying_mono_ns = row->applying_mono_ns == NEVER ? model->mono_ns : row->applying_mono_ns;
    return model_age(model, row->applying_mono_ns) < APPLYING_NS;
}

static void withdraw_rollback(struct model *model, struct stream_row *row, const char *why)
{
    row->origin_break = ORIGIN_WHOLE;
    row->thrown_held_seq = 0;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        model->mirrors[m].thrown_held_seq = 0;
    }
    CHANGE(model, SEV_INFO, "stream ", row->stream, " lost nothing: ", why);
}

void origin_note_replica(struct model *model, struct stream_row *row,
                         const struct evt_stream *event)
{
    bool is_later = model_age(model, row->replica_mono_ns) > SAME_TIME_NS;
    row->replica_seq =
        is_later || event->last_seq > row->replica_seq ? event->last_seq : row->replica_seq;
    row->replica_mono_ns = model->mono_ns;
    if (row->origin_break != ORIGIN_THROWN_BACK || event->last_seq < row->thrown_from_seq ||
        model_age(model, row->thrown_mono_ns) > SAME_TIME_NS) {
        return;
    }
    withdraw_rollback(model, row, "its new leader had not applied its log yet");
}

static bool is_purge(const struct stream_row *row, const struct evt_stream *event)
{
    uint64_t come = event->last_seq > row->last_seq ? event->last_seq - row->last_seq : 0;
    int64_t after = wide_count(event->msgs);
    int64_t dropped = wide_add(row->msgs, wide_signed(come)) - after;
    return row->msgs > 0 && event->first_seq > row->first_seq &&
           dropped >= row->msgs - row->msgs / 10 && after <= row->msgs / 2;
}

static bool is_younger(const struct stream_row *origin, const struct stream_row *mirror)
{
    return origin->created_ns != 0 && mirror->created_ns != 0 &&
           origin->created_ns > mirror->created_ns;
}

void origin_note_new_mirror(const struct model *model, struct mirror_row *row, int64_t created_ns)
{
    if (row->thrown_held_seq != 0 && created_ns > model->streams[row->origin].thrown_at_ns) {
        row->thrown_held_seq = 0;
    }
}

void origin_end_recreation(const struct model *model, struct stream_row *row)
{
    bool has_newer = false;
    if (row->origin_break != ORIGIN_RECREATED) {
        return;
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (model->mirrors[m].is_gone) {
            continue;
        }
        if (!is_younger(mirror, row)) {
            return;
        }
        has_newer = true;
    }
    row->origin_break = has_newer ? ORIGIN_WHOLE : row->origin_break;
}

uint64_t origin_held_seq(const struct stream_row *origin, const struct mirror_row *row)
{
    return row->thrown_held_seq != 0 ? row->thrown_held_seq : origin->thrown_held_seq;
}

/*
 * A mirror keeps its origin's timestamps, and a message that replaced a lost one would be newer. So the
 * origin has all that its mirrors held if it has the last of those messages with the same timestamp.
 */
static bool agrees_with_mirrors(const struct model *model, const struct stream_row *row,
                                const struct evt_stream *event)
{
    bool is_proved = false;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        uint64_t held = origin_held_seq(row, &model->mirrors[m]);
        if (held > event->last_seq) {
            return false;
        }
        is_proved =
            is_proved || (held == event->last_seq && mirror->last_seq == held &&
                          mirror->last_ts_ns > 0 && mirror->last_ts_ns == event->last_ts_ns);
    }
    return is_proved;
}

/* Has the mirror only messages of the new origin, and skipped none that the origin still has? */
static bool follows_from_start(const struct stream_row *origin, const struct stream_row *mirror)
{
    if (mirror->last_seq == 0) {
        return true;
    }
    return mirror->oldest_seq != 0 && mirror->oldest_ts_ns >= origin->created_ns &&
           mirror->oldest_seq <= origin->first_seq &&
           (mirror->oldest_seq == origin->oldest_seq ? mirror->oldest_ts_ns == origin->oldest_ts_ns
                                                     : mirror->oldest_ts_ns < origin->oldest_ts_ns);
}

static bool has_restored_end(const struct stream_row *origin, const struct stream_row *mirror)
{
    return copy_has_restored_end(
        &(struct copy_state){.last_seq = origin->last_seq,
                             .last_ns = origin->last_ts_ns,
                             .created_ns = origin->created_ns},
        &(struct copy_state){.last_seq = mirror->last_seq, .last_ns = mirror->last_ts_ns});
}

/* Do the samples of the recreated origin and of its older mirrors show the same messages? */
static bool continues_mirrors(const struct model *model, const struct stream_row *origin)
{
    bool is_proved = false;
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (model->mirrors[m].is_gone || !is_younger(origin, mirror)) {
            continue;
        }
        bool is_current = mirror->is_from_leader && mirror->sample_mono_ns != NEVER &&
                          mirror->sample_mono_ns >= origin->sample_mono_ns - SAME_TIME_NS;
        if (!is_current || origin_held_seq(origin, &model->mirrors[m]) != 0 ||
            !(follows_from_start(origin, mirror) || has_restored_end(origin, mirror))) {
            return false;
        }
        is_proved = true;
    }
    return is_proved;
}

void origin_note_sample(struct model *model, struct stream_row *row, const struct evt_stream *event,
                        bool is_recreated)
{
    if (is_recreated) {
        origin_note_recreated(model, row);
    } else if (event->last_seq < row->last_seq) {
        note_rollback(model, row, event->last_seq);
        row->thrown_mono_ns = model->mono_ns;
        row->thrown_at_ns = model->at_ns;
        row->thrown_from_seq = row->last_seq;
        note_reset(model, row, ORIGIN_THROWN_BACK, "its last sequence went backwards");
    } else if (row->origin_break == ORIGIN_THROWN_BACK && agrees_with_mirrors(model, row, event)) {
        withdraw_rollback(model, row, "it has the messages that its mirrors have");
    } else if (row->origin_break == ORIGIN_RECREATED && continues_mirrors(model, row)) {
        row->origin_break = ORIGIN_WHOLE;
        CHANGE(model, SEV_INFO, "stream ", row->stream, " agrees with its mirrors again");
    } else if ((row->drops_on_purge_only || row->drops_on_age) && is_purge(row, event)) {
        char digits[NUMBER_TEXT_BYTES];
        row->origin_break = ORIGIN_PURGED;
        number_print_grouped(digits, row->msgs);
        CHANGE(model, SEV_WARN, "origin ", row->stream,
               row->drops_on_age ? " was purged, or all expired: " : " was purged: ", digits,
               " messages remain only in its mirrors");
    }
}

void origin_take_break(struct stream_row *row, const struct evt_past_stream *event)
{
    if (row->origin_break == ORIGIN_WHOLE && event->origin_break != ORIGIN_WHOLE) {
        row->origin_break = event->origin_break;
        row->thrown_seq = event->thrown_seq;
        row->thrown_held_seq = event->thrown_held_seq;
        row->thrown_at_ns = event->thrown_at_ns;
    }
}

void origin_report_break(const struct model *model, const struct stream_row *row,
                         struct evt_past_stream *out)
{
    bool is_thrown = row->origin_break == ORIGIN_THROWN_BACK;
    if (is_thrown && model_age(model, row->thrown_mono_ns) <= SAME_TIME_NS) {
        return; /* a replica's report may still refute it */
    }
    out->origin_break = row->origin_break;
    for (uint32_t m = row->first_mirror; is_thrown && m != ROW_NONE;
         m = model->mirrors[m].sibling) {
        uint64_t held = origin_held_seq(row, &model->mirrors[m]);
        out->thrown_held_seq = held > out->thrown_held_seq ? held : out->thrown_held_seq;
        out->thrown_seq = row->thrown_seq;
        out->thrown_at_ns = row->thrown_at_ns;
    }
}

bool origin_looks_purged(const struct stream_row *origin, const struct stream_row *mirror)
{
    const struct stream_traits *own = &origin->traits;
    bool keeps_all = own->is_known && own->max_msgs == 0 && own->max_bytes == 0 &&
                     own->max_age_ns == 0 && own->max_per_subject == 0 && !own->drops_consumed &&
                     !own->has_rollups && !own->has_ttls;
    return keeps_all && mirror->msgs > 0 && mirror->first_seq < origin->first_seq &&
           mirror->last_seq <= origin->last_seq;
}

/*
 * A mirror keeps its origin's timestamps, which rise with the sequence. So its first message cannot be
 * older than one that the origin has at the same or a lower sequence.
 */
static bool has_other_past(const struct stream_row *origin, const struct stream_row *mirror)
{
    return origin->oldest_seq != 0 && origin->oldest_seq <= mirror->oldest_seq &&
           mirror->oldest_ts_ns > 0 && mirror->oldest_ts_ns < origin->oldest_ts_ns &&
           mirror->oldest_ts_ns < origin->created_ns;
}

int64_t origin_rewritten(const struct stream_row *origin, const struct mirror_row *row)
{
    uint64_t held = origin_held_seq(origin, row);
    uint64_t top = origin->last_seq < held ? origin->last_seq : held;
    return top > origin->thrown_seq ? wide_signed(top - origin->thrown_seq) : 0;
}

int64_t origin_ahead(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *origin = &model->streams[row->origin];
    const struct stream_row *mirror = &model->streams[row->stream];
    if (mirror->prev_mono_ns == NEVER || origin->sample_mono_ns == NEVER ||
        origin->sample_server == ROW_NONE || !origin->is_from_leader ||
        mirror->prev_seq > mirror->last_seq) {
        return 0;
    }
    /* What arrives late was true a round trip ago. */
    int64_t rtt_ns = wide_clamp(model->servers[origin->sample_server].rtt_ns, 0, ASKED_MOST_NS);
    int64_t after_ns = origin->sample_mono_ns - mirror->prev_mono_ns;
    bool is_later = after_ns >= rtt_ns + ASKED_AFTER_NS;
    return is_later && mirror->prev_seq > origin->last_seq
               ? wide_signed(mirror->prev_seq - origin->last_seq)
               : 0;
}

/* A mirror that was sampled after its origin may be ahead by messages that it has copied since. */
static bool is_ahead(const struct stream_row *origin, const struct stream_row *mirror)
{
    bool has_copied_since = origin->last_ts_ns > 0 && mirror->last_ts_ns > origin->last_ts_ns &&
                            mirror->last_ts_ns > origin->created_ns;
    return mirror->last_seq > origin->last_seq && !has_copied_since;
}

enum origin_break origin_break_of(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *origin = &model->streams[row->origin];
    const struct stream_row *mirror = &model->streams[row->stream];
    if (orphans_is_noted(mirror) && is_younger(origin, mirror) && origin->gone_mono_ns == NEVER) {
        return ORIGIN_RECREATED;
    }
    bool is_suspect = is_younger(origin, mirror) &&
                      !copy_is_compared(mirror->traits.compared_ns, origin->created_ns);
    /* This detects a recreation that no farshore process observed. */
    if (is_suspect && origin->origin_break != ORIGIN_THROWN_BACK &&
        has_other_past(origin, mirror)) {
        return ORIGIN_RECREATED;
    }
    bool is_later = row->thrown_held_seq == 0 && mirror->created_ns > origin->thrown_at_ns;
    bool is_refuted = copy_is_compared(mirror->traits.compared_ns, origin->thrown_at_ns);
    switch (origin->origin_break) {
    case ORIGIN_PURGED:
        return mirror->first_seq < origin->first_seq && mirror->msgs > origin->msgs ? ORIGIN_PURGED
                                                                                    : ORIGIN_WHOLE;
    case ORIGIN_THROWN_BACK:
        return !is_later && !is_refuted && origin_held_seq(origin, row) >= mirror->first_seq &&
                       origin_held_seq(origin, row) > origin->thrown_seq
                   ? ORIGIN_THROWN_BACK
                   : ORIGIN_WHOLE;
    case ORIGIN_RECREATED: /* a mirror that was recreated since then has the new messages */
        return is_suspect ? ORIGIN_RECREATED : ORIGIN_WHOLE;
    case ORIGIN_WHOLE: /* not observed, but the origin is newer and has a lower sequence */
        return is_suspect && is_ahead(origin, mirror) ? ORIGIN_RECREATED : ORIGIN_WHOLE;
    }
    return ORIGIN_WHOLE;
}
