/*
 * source_streams.c - streams, mirrors and configs, from JSZ replies.
 *
 * Why:   the true lag is the origin's last_seq minus the mirror's. So every stream has a row, and a
 *        mirror row links its own stream's row to its origin's.
 * Rules: a stream is identified by account and name, and has its leader's numbers. A follower's are
 *        used only after three intervals without a leader's report, and never if they are lower.
 * See:   tests/unit/core/sources/test_model_mirrors.c
 */
#include <string.h>

#include "core/health/domains/domain_pairs.h"
#include "core/health/judge.h"
#include "core/health/loss/fate_impl.h"
#include "core/health/loss/write_peak.h"
#include "core/health/mirrors/copy_contact.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/mirrors/orphans.h"
#include "core/health/promotion/subject_drift.h"
#include "core/health/recovery/moved.h"
#include "core/health/regions/slow_servers.h"
#include "core/health/run_effects.h"
#include "core/health/sourcing/sourcing_rows.h"
#include "core/health/stream_alarms.h"
#include "core/health/stream_quorum.h"
#include "core/model/wiring.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/wide.h"
#include "forget.h"
#include "source.h"
#include "stream_identity.h"

#define LOST_QUORUM " lost its quorum"
#define ELECTED_LEADER " elected leader "
#define QUORUM_REPEAT_NS (5 * NS_PER_MINUTE)
#define FIRST_LOOK_NS (15 * NS_PER_S) /* a mirror that appears later is a new one */
#define UNMIRRORED_CONFIGS_MOST 2000  /* streams in the model */
#define PAUSES_A_PERIOD 5
#define JITTER_NS (NS_PER_S / 4)        /* between two timely reports of the same contact */
#define REPLY_MOST_NS (2 * NS_PER_S)    /* requests time out after this */
#define SAMPLES_APART_NS (NS_PER_S / 4) /* closer samples reply to the same request */

/* Is this the first sample after a silence? */
static bool is_after_gap(const struct model *model, const struct stream_row *row)
{
    int64_t interval = judge_streams_interval(model, row->region);
    return row->sample_mono_ns != NEVER && !row->is_past &&
           model_age(model, row->sample_mono_ns) > MISSES * interval;
}

/* After a silence or a move, mirrors reconnect with a back-off: until then they are ASLEEP. */
static void note_reachable(struct model *model, const struct stream_row *row, bool has_moved)
{
    if (has_moved && row->mirror != ROW_NONE) {
        model->mirrors[row->mirror].gap_end_mono_ns = model->mono_ns;
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        model->mirrors[m].gap_end_mono_ns = model->mono_ns;
    }
}

void stream_evaluate_mirrors(struct model *model, uint32_t stream)
{
    const struct stream_row *row = &model->streams[stream];
    if (row->mirror != ROW_NONE) {
        judge_mirror(model, row->mirror);
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        judge_mirror(model, m);
    }
}

/* May this report set the stream's numbers? */
static bool is_accepted(const struct model *model, const struct stream_row *row,
                        const struct evt_stream *event)
{
    if (event->is_leader || row->sample_mono_ns == NEVER) {
        return true;
    }
    int64_t interval =
        row->region == ROW_NONE ? model->interval_ns : judge_streams_interval(model, row->region);
    bool is_leader_silent = !row->is_from_leader || row->is_past ||
                            model_age(model, row->sample_mono_ns) > MISSES * interval;
    return is_leader_silent && event->last_seq >= row->last_seq;
}

static void add_to_history(struct model *model, struct stream_row *row, int64_t mono_ns,
                           bool is_contiguous)
{
    if (!history_add(&row->history, model->alloc, mono_ns, row->last_seq, is_contiguous)) {
        model->overflow.memory++;
    }
    row->peak_per_s = write_peak_of_stream(model, row);
}

/* A stream without a mirror has no history, only its highest rate of the last minute. */
static void note_rate(struct stream_row *row)
{
    if (row->prev_mono_ns == NEVER || row->prev_seq > row->last_seq) {
        return;
    }
    int64_t rate = wide_scale(wide_signed(row->last_seq - row->prev_seq), NS_PER_S,
                              row->sample_mono_ns - row->prev_mono_ns);
    if (rate > row->bare_peak_per_s ||
        (row->bare_peak_per_s > 0 &&
         row->sample_mono_ns - row->bare_peak_mono_ns > PEAK_WINDOW_NS)) {
        row->bare_peak_per_s = rate;
        row->bare_peak_mono_ns = row->sample_mono_ns;
    }
}

/* A reply that was queued counts as old as its request. */
static int64_t time_of_sample(const struct model *model, uint32_t server)
{
    int64_t reply_ns = server != ROW_NONE ? model->servers[server].reply_mono_ns : NEVER;
    return model_time_of_reply(model, reply_ns != NEVER ? model->mono_ns - reply_ns : 0, QUEUED_NS);
}

/* Call while the row still has the numbers of the sample before. */
static void advance_sample(struct model *model, struct stream_row *row, uint64_t seq, int64_t at_ns,
                           bool is_contiguous)
{
    if (row->sample_mono_ns != NEVER && is_contiguous && seq >= row->last_seq) {
        write_peak_note(model, row, wide_signed(seq - row->last_seq), at_ns - row->sample_mono_ns);
    }
    if (row->sample_mono_ns != NEVER && at_ns - row->sample_mono_ns >= SAMPLES_APART_NS) {
        row->prev_mono_ns = row->sample_mono_ns;
        row->prev_seq = row->last_seq;
    }
    row->sample_mono_ns = at_ns;
}

static void take_state(struct stream_row *row, const struct evt_stream *event)
{
    row->msgs = wide_count(event->msgs);
    row->bytes = wide_count(event->bytes);
    row->first_seq = event->first_seq;
    row->last_seq = event->last_seq;
    row->last_ts_ns = event->last_ts_ns;
    row->deleted = wide_count(event->deleted);
    row->consumers = wide_count(event->consumers);
}

static void note_members(struct model *model, struct stream_row *row,
                         const struct evt_stream *event)
{
    model_set_text(model, &row->peers, event->peers != NULL ? event->peers : row->peers);
    model_set_text(model, &row->sole_server, event->is_sole ? event->server : NULL);
    if (event->lost_leader != NULL) {
        model_set_text(model, &row->stuck_server, event->server);
        row->stuck_mono_ns = model->mono_ns;
    }
}

/* Until a restarted server has read its assignments, it has no Raft group, and calls itself the leader. */
static struct evt_stream without_false_lead(const struct stream_row *row,
                                            const struct evt_stream *event)
{
    struct evt_stream report = *event;
    if (event->is_sole && event->group == NULL && row->group_hash != 0 && row->replicas > 1 &&
        event->created_ns == row->created_ns) {
        report.is_leader = report.is_sole = false;
        report.leader = NULL;
    }
    return report;
}

static void apply_stream(struct model *model, const struct event *any)
{
    const struct evt_stream *event = &any->u.stream;
    uint32_t stream = stream_take(model, event->account, event->stream);
    uint32_t region = model_region(model, event->cluster);
    if (stream == ROW_NONE || region == ROW_NONE ||
        !identity_accepts(model, stream, region, event)) {
        return;
    }
    struct stream_row *row = &model->streams[stream];
    moved_note_sample(model, row, event);
    const struct evt_stream report = without_false_lead(row, event);
    event = &report;
    row->seen_mono_ns = model->mono_ns;
    row->gone_mono_ns = NEVER;
    note_members(model, row, event);
    if (!event->is_leader) {
        origin_note_replica(model, row, event);
        slow_servers_note_follower(model, event);
    } else if (origin_is_applying(model, row, event)) {
        return;
    }
    uint32_t server = model_find_server(model, event->server);
    int64_t at_ns = time_of_sample(model, server);
    bool is_newer = row->sample_mono_ns == NEVER || at_ns >= row->sample_mono_ns;
    if (!is_newer || !is_accepted(model, row, event)) {
        return;
    }
    bool has_moved = row->region != ROW_NONE && row->region != region;
    if (row->region != region) {
        stream_set_region(model, row, region);
        writes_moved(model, row->stream);
    }
    if (row->first_mirror != ROW_NONE && row->sample_mono_ns != NEVER && !row->is_interim) {
        origin_note_sample(model, row, event, identity_is_recreated(row, event));
    }
    if (row->mirror != ROW_NONE && identity_is_recreated(row, event)) {
        origin_note_new_mirror(model, &model->mirrors[row->mirror], event->created_ns);
    }
    bool is_contiguous = event->is_leader && row->is_from_leader && row->sample_server == server &&
                         !is_after_gap(model, row);
    if (has_moved || is_after_gap(model, row)) {
        note_reachable(model, row, has_moved);
    }
    row->sample_server = server;
    identity_take_created(row, event);
    advance_sample(model, row, event->last_seq, at_ns, is_contiguous);
    row->is_from_leader = event->is_leader;
    row->is_past = false;
    take_state(row, event);
    if (event->is_leader || event->raft != NULL) {
        model_set_text(model, &row->raft, event->raft);
    }
    /* A replica lags behind: the step from its numbers to the leader's would look like writes. */
    if (row->first_mirror != ROW_NONE && event->is_leader) {
        add_to_history(model, row, at_ns, is_contiguous);
    } else if (row->mirror == ROW_NONE && is_contiguous) {
        note_rate(row);
    }
    queue_copy_note_sample(model, row);
    stream_evaluate_mirrors(model, stream);
}

/* ---- mirrors ---- */

static void link_mirror(struct model *model, uint32_t mirror, uint32_t origin)
{
    struct stream_row *row = &model->streams[origin];
    model->mirrors[mirror].origin = origin;
    struct stream_row *copy = &model->streams[model->mirrors[mirror].stream];
    model_free_text(model, &copy->successor);
    copy->is_interim = false;
    if (model_is_across_domains(model)) {
        pairs_note_mirror(model, model->mirrors[mirror].stream);
    }
    row->is_interim =
        row->is_interim || (copy->former_region != NULL && copy->region == row->region);
    model->mirrors[mirror].sibling = row->first_mirror;
    row->first_mirror = mirror;
    roles_count_mirror(model, mirror);
    subject_want(model, row);
    if (row->sample_mono_ns != NEVER && row->is_from_leader && row->history.count == 0) {
        add_to_history(model, row, row->sample_mono_ns, false);
    }
}

static uint32_t begin_mirror(struct model *model, uint32_t stream)
{
    bool has_free = model->free_mirror != ROW_NONE;
    if (!has_free && model->mirror_count >= model->limits.mirrors) {
        model->overflow.mirrors++;
        return ROW_NONE;
    }
    if (!has_free && !model_make_room(model, (void **)&model->mirrors, model->mirror_count,
                                      &model->mirror_capacity, sizeof(*model->mirrors))) {
        return ROW_NONE;
    }
    uint32_t taken = has_free ? model->free_mirror : model->mirror_count;
    struct mirror_row *row = &model->mirrors[taken];
    model->free_mirror = has_free ? row->next_free : ROW_NONE;
    model->mirror_count += has_free ? 0 : 1;
    memset(row, 0, sizeof(*row));
    row->next_free = ROW_NONE;
    row->stream = stream;
    row->report_mono_ns = NEVER;
    row->contact_mono_ns = NEVER;
    row->gap_end_mono_ns = NEVER;
    row->active_ns = -1;
    monitor_clear(&row->limits);
    row->is_gone = true; /* until it is shown */
    row->state = MIRROR_UNKNOWN;
    row->attention.is_quiet = model_age(model, model->begun_mono_ns) > FIRST_LOOK_NS;
    row->lag_step = model->mono_ns / STEP_NS;
    memset(row->lags, 0xff, sizeof(row->lags));
    model_begin_since(model, &row->since);
    return taken;
}

static void show_mirror(struct model *model, uint32_t mirror)
{
    if (model_make_room(model, (void **)&model->shown, model->shown_count, &model->shown_capacity,
                        sizeof(*model->shown))) {
        model->shown[model->shown_count++] = mirror;
        model->mirrors[mirror].is_gone = false;
        roles_count_mirror(model, mirror);
    }
}

/* The only stream of a name that the servers of a domain report, in any account; ROW_NONE. */
static uint32_t find_only_stream(const struct model *model, uint32_t domain, const char *name)
{
    uint32_t found = ROW_NONE;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->domain == domain && row->region != ROW_NONE &&
            text_equal(row->stream, name)) {
            if (found != ROW_NONE) {
                return ROW_NONE;
            }
            found = i;
        }
    }
    return found;
}

/*
 * The origin behind an external API prefix. In another JetStream domain it is the stream of that name
 * in the account of the same name. A leaf node may be bound to an account of any name, and no server
 * reports both names, so otherwise it is the only stream of that name there. Any other origin is a
 * row under its prefix, which is never sampled. Between configured domains nothing is guessed, because
 * a run acts on the result.
 */
static uint32_t take_external_origin(struct model *model, const char *account,
                                     const char *stream_name, const char *origin_name,
                                     const char *external)
{
    uint32_t region = wiring_region_of_api(model, external);
    uint32_t domain = model_domain(model, region);
    if (region == ROW_NONE || domain == model_domain(model, model->event_region)) {
        return stream_take(model, external, origin_name);
    }
    if (region == wiring_partner(model, model->event_region)) {
        return stream_take_in(model, domain, account, origin_name);
    }
    uint32_t origin = stream_find_in(model, domain, account, origin_name);
    if (origin != ROW_NONE && model->streams[origin].region != ROW_NONE) {
        return origin;
    }
    uint32_t stream = model_find_stream(model, account, stream_name);
    uint32_t mirror = stream != ROW_NONE ? model->streams[stream].mirror : ROW_NONE;
    origin = mirror != ROW_NONE ? model->mirrors[mirror].origin : ROW_NONE;
    bool is_found = origin != ROW_NONE && model->streams[origin].region != ROW_NONE &&
                    model->streams[origin].domain == domain &&
                    text_equal(model->streams[origin].stream, origin_name);
    origin = is_found ? origin : find_only_stream(model, domain, origin_name);
    return origin != ROW_NONE ? origin : stream_take(model, external, origin_name);
}

/* Find, create or relink the mirror row of a stream. `external` is the API prefix of an origin in
 * another domain or account, or NULL. */
static uint32_t take_mirror(struct model *model, const char *account, const char *stream_name,
                            const char *origin_name, const char *external)
{
    /* The move copy of a queue reads through the queue's mirror, and outlives it. */
    const char *copied = move_copy_origin(stream_name);
    origin_name = copied != NULL ? copied : origin_name;
    uint32_t origin = external != NULL
                          ? take_external_origin(model, account, stream_name, origin_name, external)
                          : stream_take(model, account, origin_name);
    uint32_t stream = stream_take(model, account, stream_name);
    if (stream == ROW_NONE || origin == ROW_NONE || stream == origin) {
        return ROW_NONE;
    }
    uint32_t mirror = model->streams[stream].mirror;
    if (mirror == ROW_NONE) {
        mirror = begin_mirror(model, stream);
        if (mirror == ROW_NONE) {
            return ROW_NONE;
        }
        model->streams[stream].mirror = mirror;
        link_mirror(model, mirror, origin);
    } else if (model->mirrors[mirror].origin != origin) {
        uint32_t before = model->mirrors[mirror].origin;
        forget_origin_of(model, mirror);
        link_mirror(model, mirror, origin);
        forget_unmirrored(model, before);
    }
    if (model->mirrors[mirror].is_gone) {
        show_mirror(model, mirror);
    }
    return mirror;
}

/* A mirror that was created while its origin was silent may copy a new stream of that name elsewhere. */
static bool is_origin_ambiguous(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *origin = &model->streams[row->origin];
    int64_t age_ns = origin->seen_mono_ns != NEVER ? model->mono_ns - origin->seen_mono_ns : 0;
    return age_ns > MISSES * judge_streams_interval(model, origin->region) &&
           model->streams[row->stream].created_ns > wide_add(model->at_ns, -age_ns);
}

/*
 * The contact of a region's mirrors is a health signal of their origins' region. A mirror that
 * never had contact is ignored, as it may be misconfigured. One that had contact under an earlier
 * leader counts, although its new leader reports active -1. A moving origin may serve its mirror
 * from either region, and a deleted one is silent in a healthy region.
 */
static void note_contact(struct model *model, const struct mirror_row *row)
{
    uint32_t in = model->streams[row->stream].region;
    const struct stream_row *origin = &model->streams[row->origin];
    uint32_t of = origin->region;
    if (in >= CONTACT_REGIONS || of >= CONTACT_REGIONS || in == of ||
        origin->gone_mono_ns != NEVER || (origin->is_past && judge_has_reported(model, of)) ||
        (row->active_ns < 0 && row->contact_mono_ns == NEVER) || is_origin_ambiguous(model, row) ||
        stream_has_foreign_member(model, origin)) {
        return;
    }
    struct contact *contact = &model->contacts[in][of];
    contact->report_mono_ns = model->mono_ns;
    if (row->contact_mono_ns > contact->contact_mono_ns) {
        contact->contact_mono_ns = row->contact_mono_ns;
    }
}

/*
 * A former mirror is its origin's successor, from the sequence that its leader last reported. A
 * lagging replica's old config can make it a mirror again, without a sequence; keep the known one
 * then.
 */
static void note_successor(struct model *model, const struct mirror_row *mirror)
{
    struct stream_row *origin = &model->streams[mirror->origin];
    const char *successor = model->streams[mirror->stream].stream;
    if (origin->mirror != ROW_NONE && model->mirrors[origin->mirror].origin == mirror->stream) {
        return; /* the origin now mirrors it: they have swapped roles */
    }
    if (mirror->report_mono_ns != NEVER || !text_equal(origin->successor, successor)) {
        origin->successor_seq = mirror->held_seq;
    }
    moved_note_successor(model, origin, successor);
    model_set_text(model, &origin->successor, successor);
}

/* A mirror that is promoted beside its origin takes over a name, and no region's writes. */
static void end_mirror(struct model *model, uint32_t stream, bool is_accident)
{
    struct stream_row *row = &model->streams[stream];
    const struct mirror_row *mirror = &model->mirrors[row->mirror];
    uint32_t origin = mirror->origin;
    uint64_t held_seq = mirror->held_seq;
    bool is_local = identity_is_same_region(model, stream, mirror->origin);
    struct change_row *line = CHANGE(model, is_local ? SEV_INFO : SEV_WARN, "stream ", row->stream,
                                     " is no longer a mirror");
    run_effect_note(model, is_accident && !is_local ? NULL : line, EFFECT_STREAM, origin);
    if (is_local) {
        model->streams[mirror->origin].is_interim =
            model->streams[mirror->origin].mirror == ROW_NONE;
    } else {
        note_successor(model,
                       mirror); /* also after an accident, so that the origin keeps its data */
    }
    forget_mirror(model, row->mirror);
    model_free_text(model, &row->successor); /* from an earlier move; it is now the writer */
    history_clear(&row->history);            /* it had the rate of mirroring */
    config_forget(model, row);               /* it was the mirror's config */
    subject_want(model, row);
    if (is_accident && !is_local) {
        pairs_set_winner(model, stream, origin, held_seq, model->at_ns);
    }
}

/* Servers refuse a cycle, so an origin that still mirrors its new mirror was promoted between two polls. */
static void end_reverse_mirror(struct model *model, const struct evt_mirror *event)
{
    uint32_t stream = model_find_stream(model, event->account, event->stream);
    uint32_t origin = model_find_stream(model, event->account, event->origin);
    if (stream == ROW_NONE || origin == ROW_NONE || event->external != NULL) {
        return;
    }
    uint32_t reverse = model->streams[origin].mirror;
    if (reverse != ROW_NONE && model->mirrors[reverse].origin == stream &&
        identity_is_same_region(model, stream, origin)) {
        identity_note_reclaimed(model, &model->streams[stream]);
        end_mirror(model, origin, false);
    }
}

/* Call it before the report is applied. A silence counts only once it has ended. */
static void note_pause(const struct model *model, struct mirror_row *row, int64_t active_ns)
{
    if (row->active_ns < 0 || active_ns < 0 || row->report_mono_ns == NEVER ||
        model->mono_ns - row->report_mono_ns < SAMPLES_APART_NS ||
        active_ns >= model->mono_ns - row->report_mono_ns) {
        return;
    }
    if (row->pauses % PAUSES_A_PERIOD == 0) {
        row->earlier_pause_ns = row->pause_ns;
        row->pause_ns = 0;
    }
    row->pauses = wide_add(row->pauses, 1);
    row->pause_ns = wide_later(row->pause_ns, row->active_ns);
}

/*
 * Call it before the report is applied. A report gives the age of the last contact, so one that arrives late
 * dates the contact too late, and would count as a new sign of life. A silence that has grown, and that
 * began well before the previous report, is the one that we know already.
 */
static int64_t date_contact(const struct model *model, const struct mirror_row *row,
                            int64_t active_ns)
{
    int64_t contact_ns = model->mono_ns - active_ns;
    bool is_same = row->active_ns >= 0 && active_ns >= row->active_ns &&
                   contact_ns + REPLY_MOST_NS < row->report_mono_ns;
    bool is_late = row->contact_mono_ns < contact_ns - JITTER_NS;
    return is_same && is_late ? row->contact_mono_ns : contact_ns;
}

/*
 * The move copy of a queue reads through the queue's mirror, which responds even if the queue's region is dead.
 * The copy is in contact with the queue only as far as that mirror is.
 */
static void take_contact(struct model *model, struct mirror_row *row,
                         const struct evt_mirror *event)
{
    const char *copied = move_copy_origin(event->stream);
    int64_t active_ns = event->active_ns < 0 ? -1 : event->active_ns;
    if (copied == NULL || text_equal(copied, event->origin)) {
        if (active_ns >= 0 && active_ns < MONO_MAX_NS) {
            row->contact_mono_ns = date_contact(model, row, active_ns);
        }
        row->active_ns = active_ns;
        return;
    }
    uint32_t stream = model_find_stream(model, event->account, event->origin);
    uint32_t relay = stream != ROW_NONE ? model->streams[stream].mirror : ROW_NONE;
    row->active_ns = -1;
    if (relay != ROW_NONE && model->mirrors[relay].active_ns >= 0 && active_ns >= 0) {
        row->active_ns = wide_later(active_ns, model->mirrors[relay].active_ns);
        row->contact_mono_ns = model->mirrors[relay].contact_mono_ns;
    }
}

static void apply_mirror(struct model *model, const struct event *any)
{
    const struct evt_mirror *event = &any->u.mirror;
    if (identity_is_foreign(model, event->server, event->account, event->stream)) {
        return;
    }
    end_reverse_mirror(model, event);
    uint32_t mirror =
        take_mirror(model, event->account, event->stream, event->origin, event->external);
    if (mirror == ROW_NONE) {
        return;
    }
    struct mirror_row *row = &model->mirrors[mirror];
    note_pause(model, row, event->active_ns);
    take_contact(model, row, event);
    row->report_mono_ns = model->mono_ns;
    row->lag = wide_count(event->lag);
    row->held_seq = model->streams[row->stream].last_seq;
    note_contact(model, row);
    moved_note_mirror(model, row);
    model_set_text(model, &row->external, event->external);
    if (event->error != NULL && !row->is_hidden && !text_equal(row->error, event->error)) {
        run_effect_note(
            model,
            CHANGE_OF(model, TOPIC_MIRROR, SEV_WARN, "mirror ", event->stream, ": ", event->error),
            EFFECT_MIRROR_STATE, row->stream);
    }
    model_set_text(model, &row->error, event->error);
    judge_mirror(model, mirror);
}

/* Any stream may be named by --create-empty, but the configs of thousands are too much to hand over. */
static bool may_be_emptied(const struct model *model, const struct stream_row *row)
{
    int64_t limit = 0;
    return model->keeps_names && !coverage_is_own(row->stream) &&
           (model->stream_count <= UNMIRRORED_CONFIGS_MOST || mqtt_is_stream(row->stream) ||
            row->former_region != NULL ||
            judge_is_empty_accepted(model, row->account, row->stream, &limit));
}

static bool is_config_needed(const struct model *model, const struct stream_row *row,
                             const char *raw)
{
    bool is_or_was_origin = row->first_mirror != ROW_NONE || row->successor != NULL;
    if (is_or_was_origin || row->sources != NULL || sourcing_find(model, row, &(uint32_t){0}) > 0) {
        return true;
    }
    if (own_is_lock(row->stream) || tail_mirror_origin(row->stream) != NULL) {
        return true;
    }
    /* An interrupted `retire` may have left the only record of a deleted origin's name there. */
    if (plan_has_home(raw) || config_is_parked(raw) || may_be_emptied(model, row)) {
        return true;
    }
    /* Across domains, any stream may turn out to be one of a pair. */
    if (!model_is_across_domains(model) || coverage_is_own(row->stream)) {
        return false;
    }
    bool was_paired = row->pair.origin != NULL || row->pair.is_fenced;
    return was_paired || row->wants_probe || model->stream_count <= UNMIRRORED_CONFIGS_MOST;
}

static void apply_stream_config(struct model *model, const struct event *any)
{
    const struct evt_stream_config *event = &any->u.stream_config;
    uint32_t stream = stream_take(model, event->account, event->stream);
    if (stream == ROW_NONE ||
        identity_is_foreign(model, event->server, event->account, event->stream)) {
        return;
    }
    if (strcmp(event->stream, REPLACED_STREAM) == 0) {
        server_note_removed(model, event->account, event->removed);
    }
    subjects_apply(model, stream, event);
    model_set_raw(model, &model->streams[stream].sources, event->sources);
    config_read_traits(&model->streams[stream], event->raw);
    if (event->oldest_seq != 0) {
        model->streams[stream].oldest_seq = event->oldest_seq;
        model->streams[stream].oldest_ts_ns = event->oldest_ts_ns;
    }
    if (event->origin != NULL) {
        uint32_t mirror =
            take_mirror(model, event->account, event->stream, event->origin, event->external);
        if (mirror != ROW_NONE) {
            config_keep(model, &model->streams[stream], event->raw, model->mono_ns);
            monitor_read_config(event->raw, &model->mirrors[mirror].limits);
            identity_note_home(model, stream, model->mirrors[mirror].origin, event->raw);
            orphans_note_mirror(model, mirror);
            queue_copy_note_sample(model, &model->streams[stream]);
            judge_mirror(model, mirror); /* its origin may be another one now */
        }
        return;
    }
    struct stream_row *row = &model->streams[stream];
    bool has_pairs = model_is_across_domains(model);
    if (row->mirror != ROW_NONE && !model->mirrors[row->mirror].is_gone) {
        end_mirror(model, stream,
                   has_pairs && pairs_is_accident(model, &model->mirrors[row->mirror], event));
    }
    moved_note_config(model, row, event);
    subject_apply(model, row, event->server, event->subjects);
    origin_note_config(row, event); /* even before its mirror in another region is known */
    if (has_pairs) {
        pairs_note_config(model, stream, event);
        row = &model->streams[stream]; /* the table may have grown */
    }
    if (is_config_needed(model, row, event->raw)) {
        config_keep(model, row, event->raw, model->mono_ns);
    }
    const char *marked = home_marker_origin(row->stream);
    uint32_t origin = marked != NULL ? model_find_stream(model, row->account, marked) : ROW_NONE;
    if (origin != ROW_NONE) {
        identity_note_home(model, stream, origin, event->raw);
    }
}

/* ---- the end of a reply ---- */

/* Only a server that is configured with JetStream counts: it has run out of disk or memory. */
static void note_disabled(struct model *model, struct server_row *row, bool is_disabled)
{
    bool had_it =
        row->has_jetstream || row->streams_mono_ns != NEVER || row->leads_mono_ns != NEVER;
    if (is_disabled == row->is_disabled || (is_disabled && !had_it)) {
        return;
    }
    row->is_disabled = is_disabled;
    CHANGE_OF(model, TOPIC_SERVER, is_disabled ? SEV_CRIT : SEV_INFO, "server ", row->name,
              is_disabled ? ": JetStream is DISABLED. Check its disk space, then restart it"
                          : ": JetStream is enabled again");
}

static void apply_streams(struct model *model, const struct event *any)
{
    const struct evt_streams *event = &any->u.streams;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    note_disabled(model, row, event->is_disabled);
    row->storage[0] =
        (struct storage_use){wide_count(event->file_bytes), wide_count(event->file_limit_bytes)};
    row->storage[1] = (struct storage_use){wide_count(event->memory_bytes),
                                           wide_count(event->memory_limit_bytes)};
    moved_note_list(model, server, event);
    identity_note_list(model, server, event);
    if (!event->is_complete) {
        return;
    }
    row->leads_prev_mono_ns = row->leads_mono_ns;
    row->leads_mono_ns = model->mono_ns;
    consumers_note_list(model, server, event);
    if (event->is_leaders_only) {
        return; /* a stream without a leader is in no list of leaders' streams */
    }
    row->streams_prev_mono_ns = row->streams_mono_ns;
    row->streams_mono_ns = model->mono_ns;
}

/* What follows "stream NAME" in a line of the log; "" if the line begins otherwise. */
static const char *text_about(const struct change_row *line, const char *stream)
{
    size_t word = strlen("stream "), name = strlen(stream);
    bool is_about =
        strncmp(line->text, "stream ", word) == 0 && strncmp(line->text + word, stream, name) == 0;
    return is_about ? line->text + word + name : "";
}

/* The servers repeat the advisory every 10 s or so. The election that ends a loss may have been missed. */
static bool is_quorum_loss_logged(const struct model *model, const char *stream)
{
    for (size_t i = 0; i < model->log_count; i++) {
        const struct change_row *line = change_at(model, i);
        const char *text = text_about(line, stream);
        if (line->at_ns < wide_add(model->at_ns, -QUORUM_REPEAT_NS) ||
            strncmp(text, ELECTED_LEADER, strlen(ELECTED_LEADER)) == 0) {
            return false;
        }
        if (text_equal(text, LOST_QUORUM)) {
            return true;
        }
    }
    return false;
}

static void apply_advisory(struct model *model, const struct event *any)
{
    const struct evt_advisory *event = &any->u.advisory;
    const char *stream = event->stream != NULL ? event->stream : "?";
    struct change_row *line = NULL;
    if (event->kind == ADVISORY_QUORUM_LOST &&
        alarms_defer_quorum_loss(model, event->account, stream)) {
        line =
            NOTE(model, SEV_INFO, "stream ", stream, " is electing a leader while a run moves it");
    } else if (event->kind == ADVISORY_QUORUM_LOST) {
        if (!is_quorum_loss_logged(model, stream)) {
            NOTE(model, SEV_CRIT, "stream ", stream, LOST_QUORUM);
        }
    } else {
        line = NOTE_OF(model, TOPIC_ROUTINE, SEV_INFO, "stream ", stream, ELECTED_LEADER,
                       event->leader != NULL ? event->leader : "?");
    }
    run_effect_note(model, line, EFFECT_STREAM,
                    event->account != NULL ? model_find_stream(model, event->account, stream)
                                           : ROW_NONE);
}

/* ---- event types ---- */

static const struct event_field stream_fields[] = {
    TELLER("server", stream.server),
    TEXT("cluster", stream.cluster),
    KEY_TEXT("account", stream.account),
    KEY_TEXT("stream", stream.stream),
    SHARED_TEXT("leader", stream.leader),
    BOOL("is_leader", stream.is_leader),
    SHARED_MOVES("msgs", stream.msgs, UNIT_MSGS, 1),
    SHARED_MOVES("bytes", stream.bytes, UNIT_BYTES, 1),
    SHARED_U64("first_seq", stream.first_seq, UNIT_SEQ),
    SHARED_MOVES_U64("last_seq", stream.last_seq, UNIT_SEQ),
    SHARED_MOVES("last_ts_ns", stream.last_ts_ns, UNIT_UTC_NS, NS_PER_MS),
    SHARED_I64("deleted", stream.deleted, UNIT_MSGS),
    SHARED_I64("consumers", stream.consumers, UNIT_COUNT),
    SHARED_I64("created_ns", stream.created_ns, UNIT_UTC_NS),
    TEXT("account_key", stream.account_key),
    TEXT("peers", stream.peers),
    TEXT("raft", stream.raft),
    TEXT("lost_leader", stream.lost_leader),
    TEXT("group", stream.group),
    BOOL("is_sole", stream.is_sole),
};

static const struct event_field mirror_fields[] = {
    KEY_TEXT("server", mirror.server),
    TEXT("cluster", mirror.cluster),
    KEY_TEXT("account", mirror.account),
    KEY_TEXT("stream", mirror.stream),
    TEXT("origin", mirror.origin),
    TEXT("external", mirror.external),
    MOVES("lag", mirror.lag, UNIT_MSGS, 1),
    MOVES("active_ns", mirror.active_ns, UNIT_NS, NS_PER_MS),
    TEXT("error", mirror.error),
    TEXT("account_key", mirror.account_key),
};

static const struct event_field stream_config_fields[] = {
    TELLER("server", stream_config.server),
    TEXT("cluster", stream_config.cluster),
    KEY_TEXT("account", stream_config.account),
    KEY_TEXT("stream", stream_config.stream),
    SHARED_TEXT("subjects", stream_config.subjects),
    SHARED_TEXT("origin", stream_config.origin),
    SHARED_TEXT("external", stream_config.external),
    SHARED_TEXT("retention", stream_config.retention),
    SHARED_TEXT("storage", stream_config.storage),
    SHARED_I64("replicas", stream_config.replicas, UNIT_COUNT),
    SHARED_TEXT("sources", stream_config.sources),
    SHARED_TEXT("raw", stream_config.raw),
    TEXT("account_key", stream_config.account_key),
    U64("oldest_seq", stream_config.oldest_seq),
    I64("oldest_ts_ns", stream_config.oldest_ts_ns, UNIT_UTC_NS),
    TEXT("removed", stream_config.removed),
};

static const struct event_field streams_fields[] = {
    KEY_TEXT("server", streams.server),
    TEXT("cluster", streams.cluster),
    I64("streams", streams.streams, UNIT_COUNT),
    BOOL("is_leaders_only", streams.is_leaders_only),
    KEY_BOOL("has_config", streams.has_config),
    BOOL("is_complete", streams.is_complete),
    BOOL("is_disabled", streams.is_disabled),
    BOOL("has_consumers", streams.has_consumers),
    TEXT("limits", streams.limits),
    TEXT("sole_durables", streams.sole_durables),
    I64("file_bytes", streams.file_bytes, UNIT_BYTES),
    I64("file_limit_bytes", streams.file_limit_bytes, UNIT_BYTES),
    I64("memory_bytes", streams.memory_bytes, UNIT_BYTES),
    I64("memory_limit_bytes", streams.memory_limit_bytes, UNIT_BYTES),
};

static const struct event_field advisory_fields[] = {
    KEY_ENUM("kind", advisory.kind, names_advisory_kind),
    KEY_TEXT("account", advisory.account),
    KEY_TEXT("stream", advisory.stream),
    TEXT("leader", advisory.leader),
    TEXT("cluster", advisory.cluster),
};

static const struct event_info events[] = {
    {.type = EVT_STREAM,
     .name = "stream",
     BODY(stream),
     FIELDS(stream_fields),
     .apply = apply_stream,
     .affects_mirrors = true,
     HAS_ACCOUNT(stream)},
    {.type = EVT_MIRROR,
     .name = "mirror",
     BODY(mirror),
     FIELDS(mirror_fields),
     .apply = apply_mirror,
     .affects_mirrors = true,
     HAS_ACCOUNT(mirror)},
    {.type = EVT_STREAM_CONFIG,
     .name = "stream_config",
     BODY(stream_config),
     FIELDS(stream_config_fields),
     .apply = apply_stream_config,
     .affects_mirrors = true,
     HAS_ACCOUNT(stream_config)},
    {.type = EVT_STREAMS,
     .name = "streams",
     BODY(streams),
     FIELDS(streams_fields),
     .apply = apply_streams,
     .affects_mirrors = true},
    {.type = EVT_ADVISORY,
     .name = "advisory",
     BODY(advisory),
     FIELDS(advisory_fields),
     .apply = apply_advisory,
     .account_at = AT(advisory.account)},
};

/* ---- tables ---- */

static const char *const lack_words[] = {
    [SUBJECT_KNOWN] = "known",
    [SUBJECT_UNSEEN] = "unseen",
    [SUBJECT_PARKED] = "parked",
    [SUBJECT_UNFIT] = "unfit",
};

static const struct name_table names_lack = {lack_words, ARRAY_COUNT(lack_words)};

#define ROW struct stream_row
static const struct state_field stream_columns[] = {
    COLUMN_REF("next_free", next_free, stream_table),
    COLUMN("gone_mono_ns", gone_mono_ns, STATE_TIME),
    COLUMN("account", account, STATE_TEXT),
    COLUMN("stream", stream, STATE_TEXT),
    COLUMN_REF("region", region, region_table),
    COLUMN_REF("mirror", mirror, mirror_table),
    COLUMN_REF("first_mirror", first_mirror, mirror_table),
    COLUMN("created_ns", created_ns, STATE_I64),
    COLUMN("seen_mono_ns", seen_mono_ns, STATE_TIME),
    COLUMN("sample_mono_ns", sample_mono_ns, STATE_TIME),
    COLUMN("prev_mono_ns", prev_mono_ns, STATE_TIME),
    COLUMN("prev_seq", prev_seq, STATE_U64),
    COLUMN("is_from_leader", is_from_leader, STATE_BOOL),
    COLUMN("is_past", is_past, STATE_BOOL),
    COLUMN("past_mono_ns", past_mono_ns, STATE_TIME),
    COLUMN_REF("sample_server", sample_server, server_table),
    COLUMN("msgs", msgs, STATE_I64),
    COLUMN("bytes", bytes, STATE_I64),
    COLUMN("last_ts_ns", last_ts_ns, STATE_I64),
    COLUMN("deleted", deleted, STATE_I64),
    COLUMN("consumers", consumers, STATE_I64),
    COLUMN("first_seq", first_seq, STATE_U64),
    COLUMN("last_seq", last_seq, STATE_U64),
    COLUMN("history", history, STATE_HISTORY),
    COLUMN("peak_per_s", peak_per_s, STATE_I64),
    COLUMN_ENUM("origin_break", origin_break, names_origin_break),
    COLUMN("thrown_mono_ns", thrown_mono_ns, STATE_TIME),
    COLUMN("thrown_from_seq", thrown_from_seq, STATE_U64),
    COLUMN("replica_seq", replica_seq, STATE_U64),
    COLUMN("replica_mono_ns", replica_mono_ns, STATE_TIME),
    COLUMN("applying_mono_ns", applying_mono_ns, STATE_TIME),
    COLUMN("thrown_seq", thrown_seq, STATE_U64),
    COLUMN("drops_on_purge_only", drops_on_purge_only, STATE_BOOL),
    COLUMN("drops_on_age", drops_on_age, STATE_BOOL),
    COLUMN("raw_config", raw_config, STATE_RAW),
    COLUMN("raw_before", raw_before, STATE_RAW),
    COLUMN("heir", successor, STATE_TEXT),
    COLUMN("heir_seq", successor_seq, STATE_U64),
    COLUMN("heir_at_ns", successor_at_ns, STATE_I64),
    COLUMN("end_seq", end.seq, STATE_U64),
    COLUMN("away_at_ns", end.away_at_ns, STATE_I64),
    COLUMN("is_end_unsure", end.is_unsure, STATE_BOOL),
    COLUMN("end_before_seq", end.before_seq, STATE_U64),
    COLUMN("end_after_seq", end.after_seq, STATE_U64),
    COLUMN("end_before_ns", end.before_ns, STATE_I64),
    COLUMN("end_after_ns", end.after_ns, STATE_I64),
    COLUMN_BELOW("replicas", replicas, STATE_BYTE, 256),
    COLUMN("config_mono_ns", config_mono_ns, STATE_TIME),
    COLUMN("sources", sources, STATE_RAW),
    COLUMN("is_copied", is_copied, STATE_BOOL),
    COLUMN("is_restored", is_restored, STATE_BOOL),
    COLUMN("bare_mono_ns", bare_mono_ns, STATE_TIME),
    COLUMN("subjects_hash", subjects_hash, STATE_U64),
    COLUMN_BELOW("subjects_reports", subjects_reports, STATE_BYTE, 256),
    COLUMN("wants_probe", wants_probe, STATE_BOOL),
    COLUMN_ENUM("subject_lack", subject_lack, names_lack),
    COLUMN("subject", subject, STATE_TEXT),
    COLUMN_ADDED("former_region", former_region, STATE_TEXT),
    COLUMN_ADDED("deleted_created_ns", deleted_created_ns, STATE_I64),
    COLUMN_ADDED("alias_created_ns", alias_created_ns, STATE_I64),
    COLUMN_ADDED("moved_from", moved_from, STATE_TEXT),
    COLUMN_ADDED("moved_at_ns", moved_at_ns, STATE_I64),
    COLUMN_ADDED("is_move_raised", is_move_raised, STATE_BOOL),
    COLUMN_ADDED("is_unprotected", is_unprotected, STATE_BOOL),
    COLUMN_ADDED("is_interim", is_interim, STATE_BOOL),
    COLUMN_ADDED("is_held_tail", is_held_tail, STATE_BOOL),
    COLUMN_ADDED("replaced_from", replaced_from, STATE_TEXT),
    COLUMN_ADDED("replaced_mono_ns", replaced_mono_ns, STATE_TIME),
    COLUMN_ADDED("domain", domain, STATE_NUMBER),
    COLUMN_ADDED("peers", peers, STATE_TEXT),
    COLUMN_ADDED("oldest_seq", oldest_seq, STATE_U64),
    COLUMN_ADDED("oldest_ts_ns", oldest_ts_ns, STATE_I64),
    COLUMN_ADDED("bare_peak_per_s", bare_peak_per_s, STATE_I64),
    COLUMN_ADDED("bare_peak_mono_ns", bare_peak_mono_ns, STATE_TIME),
    COLUMN_ADDED("thrown_at_ns", thrown_at_ns, STATE_I64),
    COLUMN_ADDED("thrown_held_seq", thrown_held_seq, STATE_U64),
    COLUMN_ADDED("sourcer", sourcer, STATE_U64),
    COLUMN_ADDED("foreign_mirror", foreign_mirror, STATE_U64),
    COLUMN_ADDED("max_msgs", traits.max_msgs, STATE_I64),
    COLUMN_ADDED("max_bytes", traits.max_bytes, STATE_I64),
    COLUMN_ADDED("max_age_ns", traits.max_age_ns, STATE_I64),
    COLUMN_ADDED("max_per_subject", traits.max_per_subject, STATE_I64),
    COLUMN_ADDED("max_msg_bytes", traits.max_msg_bytes, STATE_I64),
    COLUMN_ADDED("has_traits", traits.is_known, STATE_BOOL),
    COLUMN_ADDED("is_sealed", traits.is_sealed, STATE_BOOL),
    COLUMN_ADDED("is_aggregate", traits.is_aggregate, STATE_BOOL),
    COLUMN_ADDED("drops_consumed", traits.drops_consumed, STATE_BOOL),
    COLUMN_ADDED("has_rollups", traits.has_rollups, STATE_BOOL),
    COLUMN_ADDED("has_ttls", traits.has_ttls, STATE_BOOL),
    COLUMN_ADDED("has_start", traits.has_start, STATE_BOOL),
    COLUMN_ADDED("has_filter", traits.has_filter, STATE_BOOL),
    COLUMN_ADDED("raft", raft, STATE_TEXT),
    COLUMN_ADDED("is_home_retired", is_home_retired, STATE_BOOL),
    COLUMN_ADDED("harm_region", harm.region, STATE_TEXT),
    COLUMN_ADDED("harm_back_at_ns", harm.back_at_ns, STATE_I64),
    COLUMN_ADDED("harm_stale_since_ns", harm.stale_since_ns, STATE_I64),
    COLUMN_ADDED("harm_stale_at_ns", harm.stale_at_ns, STATE_I64),
    COLUMN_ADDED("harm_end_seq", harm.end_seq, STATE_U64),
    COLUMN_ADDED("harm_first_seq", harm.first_seq, STATE_U64),
    COLUMN_ADDED("harm_last_seq", harm.last_seq, STATE_U64),
    COLUMN_ADDED("harm_logged_writes", harm.logged_writes, STATE_I64),
    COLUMN_ADDED("harm_has_end", harm.has_end, STATE_BOOL),
    COLUMN_ADDED("harm_is_away", harm.is_away, STATE_BOOL),
    COLUMN_ADDED("harm_is_watched", harm.is_watched, STATE_BOOL),
    COLUMN_ADDED("harm_is_raised", harm.is_raised, STATE_BOOL),
    COLUMN_OF("harm_state", harm.state, STATE_WORD, .count = 1, .names = &names_harm_state,
              .is_added = true),
    COLUMN_ADDED("pair_origin", pair.origin, STATE_TEXT),
    COLUMN_ADDED("pair_boundary_seq", pair.boundary_seq, STATE_U64),
    COLUMN_ADDED("pair_promoted_at_ns", pair.promoted_at_ns, STATE_I64),
    COLUMN_ADDED("pair_mirrored_at_ns", pair.mirrored_at_ns, STATE_I64),
    COLUMN_ADDED("pair_subjects_hash", pair.subjects_hash, STATE_U64),
    COLUMN_ADDED("pair_since_mono_ns", pair.since_mono_ns, STATE_TIME),
    COLUMN_ADDED("pair_report_mono_ns", pair.report_mono_ns, STATE_TIME),
    COLUMN_ADDED("pair_sampled_mono_ns", pair.sampled_mono_ns, STATE_TIME),
    COLUMN_ADDED("pair_is_fenced", pair.is_fenced, STATE_BOOL),
    COLUMN_ADDED("pair_was_fenced", pair.was_fenced, STATE_BOOL),
    COLUMN_ADDED("pair_is_accident", pair.is_accident, STATE_BOOL),
    COLUMN_OF("pair_alarm", pair.alarm, STATE_WORD, .count = 1, .names = &names_writers_cause,
              .is_added = true),
    COLUMN_ADDED("shared_died_at_ns", shared.died_at_ns, STATE_I64),
    COLUMN_ADDED("shared_last_seq", shared.last_seq, STATE_U64),
    COLUMN_ADDED("shared_low", shared.low, STATE_I64),
    COLUMN_ADDED("shared_high", shared.high, STATE_I64),
    COLUMN_ADDED("shared_missing_low", shared.missing_low, STATE_I64),
    COLUMN_ADDED("shared_missing_high", shared.missing_high, STATE_I64),
    COLUMN_ADDED("shared_rpo_ns", shared.rpo_ns, STATE_I64),
    COLUMN_ADDED("shared_region", shared.region, STATE_NUMBER),
    COLUMN_ADDED("shared_is_rpo_at_least", shared.is_rpo_at_least, STATE_BOOL),
    COLUMN_ADDED("quorum_lost_mono_ns", quorum_lost_mono_ns, STATE_TIME),
    COLUMN_ADDED("stuck_server", stuck_server, STATE_TEXT),
    COLUMN_ADDED("stuck_mono_ns", stuck_mono_ns, STATE_TIME),
    COLUMN_ADDED("refuses_writes", refuses_writes, STATE_BOOL),
    COLUMN_OF("tail_state", tail_state, STATE_BYTE, .count = 1, .limit = TAIL_STATES,
              .is_added = true),
    COLUMN_ADDED("past_harm_region", past_harm.region, STATE_TEXT),
    COLUMN_ADDED("past_harm_first_ns", past_harm.first_ns, STATE_I64),
    COLUMN_ADDED("past_harm_last_ns", past_harm.last_ns, STATE_I64),
    COLUMN_ADDED("past_harm_writes", past_harm.writes, STATE_I64),
    COLUMN_ADDED("past_harm_written_ns", past_harm.written_ns, STATE_I64),
    COLUMN_ADDED("group_hash", group_hash, STATE_U64),
    COLUMN_ADDED("deleted_at_ns", traits.deleted_at_ns, STATE_I64),
    COLUMN_ADDED("is_work_queue", traits.is_work_queue, STATE_BOOL),
    COLUMN_ADDED("is_auto", traits.is_auto, STATE_BOOL),
    COLUMN_ADDED("answers_gets", traits.answers_gets, STATE_BOOL),
    COLUMN_ADDED("has_wrong_reads", has_wrong_reads, STATE_BOOL),
    COLUMN_ADDED("taken_uncovered", taken.uncovered, STATE_TEXT),
    COLUMN_ADDED("taken_at_ns", taken.at_ns, STATE_I64),
    COLUMN_ADDED("taken_after_seq", taken.after_seq, STATE_U64),
    COLUMN_ADDED("taken_is_suspect", taken.is_suspect, STATE_BOOL),
    COLUMN_ADDED("split_mono_ns", split_mono_ns, STATE_TIME),
    COLUMN_ADDED("compared_ns", traits.compared_ns, STATE_I64),
    COLUMN_ADDED("sole_server", sole_server, STATE_TEXT),
    COLUMN_ADDED("taken_floors", taken.floors, STATE_RAW),
    COLUMN_ADDED("shared_unseen", shared.unseen, STATE_I64),
    COLUMN_ADDED("shared_region_unseen", shared.region_unseen, STATE_I64),
    COLUMN_ADDED("shared_region_per_s", shared.region_per_s, STATE_I64),
    COLUMN_ADDED("taken_hold_floor", taken.hold_floor, STATE_U64),
    COLUMN_ADDED("taken_hold_at_ns", taken.hold_at_ns, STATE_I64),
    COLUMN_DERIVED("config_replicas", traits.replicas, STATE_I64),
    COLUMN_DERIVED("is_in_memory", traits.is_in_memory, STATE_BOOL),
    COLUMN_DERIVED("discards_new", traits.discards_new, STATE_BOOL),
    COLUMN_ADDED("skipped", skipped, STATE_I64),
    COLUMN_ADDED("skipped_at_ns", skipped_at_ns, STATE_I64),
    COLUMN_ADDED("is_queue_copy", traits.is_queue_copy, STATE_BOOL),
};
#undef ROW

const struct state_table stream_table = {
    .id = 7,
    .name = "stream",
    FIELDS(stream_columns),
    ARRAY(struct model, streams, stream_count, stream_capacity),
    LIMIT(limits.streams),
    .adopt = stream_adopt,
};

#define ROW struct mirror_row
static const struct state_field mirror_columns[] = {
    COLUMN_REF("next_free", next_free, mirror_table),
    COLUMN_REF("stream", stream, stream_table),
    COLUMN_REF("origin", origin, stream_table),
    COLUMN_REF("sibling", sibling, mirror_table),
    COLUMN("external", external, STATE_TEXT),
    COLUMN("error", error, STATE_TEXT),
    COLUMN("report_mono_ns", report_mono_ns, STATE_TIME),
    COLUMN("lag", lag, STATE_I64),
    COLUMN("active_ns", active_ns, STATE_TIME),
    COLUMN("contact_mono_ns", contact_mono_ns, STATE_TIME),
    COLUMN("gap_end_mono_ns", gap_end_mono_ns, STATE_TIME),
    COLUMN("lag_critical", limits.lag_critical, STATE_I64),
    COLUMN("seen_critical_ns", limits.seen_critical_ns, STATE_TIME),
    COLUMN("peer_expect", limits.peer_expect, STATE_I64),
    COLUMN("is_bad", limits.is_bad, STATE_BOOL),
    COLUMN("is_partial", is_partial, STATE_BOOL),
    COLUMN_ENUM("state", state, names_mirror_state),
    COLUMN_SINCE("since", since),
    COLUMN("thrown_held_seq", thrown_held_seq, STATE_U64),
    COLUMN("held_seq", held_seq, STATE_U64),
    COLUMN_ARRAY("lags", lags, STATE_I64, STEPS),
    COLUMN("lag_step", lag_step, STATE_TIME),
    COLUMN("is_gone", is_gone, STATE_BOOL),
    COLUMN_ADDED("renames", renames, STATE_BOOL),
    COLUMN_ADDED("pause_ns", pause_ns, STATE_I64),
    COLUMN_ADDED("earlier_pause_ns", earlier_pause_ns, STATE_I64),
    COLUMN_ADDED("pauses", pauses, STATE_I64),
    COLUMN_ADDED("is_hidden", is_hidden, STATE_BOOL),
    COLUMN_OF("logged_state", logged_state, STATE_BYTE, .count = 1, .limit = MIRROR_CAUGHT_UP + 2,
              .is_added = true),
    COLUMN_ATTENTION(attention),
};
#undef ROW

const struct state_table mirror_table = {
    .id = 8,
    .name = "mirror",
    FIELDS(mirror_columns),
    ARRAY(struct model, mirrors, mirror_count, mirror_capacity),
    LIMIT(limits.mirrors),
};

static const struct state_field shown_columns[] = {
    {.name = "mirror", .kind = STATE_ROW, .count = 1, .target = &mirror_table},
};

static const struct state_table shown_table = {
    .id = 9,
    .name = "shown",
    FIELDS(shown_columns),
    ARRAY(struct model, shown, shown_count, shown_capacity),
    LIMIT(limits.mirrors),
};

#define ROW struct split_row
static const struct state_field split_columns[] = {
    COLUMN_REF("stream", stream, stream_table),
    COLUMN_BELOW("count", count, STATE_NUMBER, SPLIT_SERVERS + 1),
    COLUMN("old_hash", old_hash, STATE_U64),
    COLUMN("is_said", is_said, STATE_BOOL),
};
#undef ROW

static const struct state_table split_table = {
    .id = 12,
    .name = "split",
    FIELDS(split_columns),
    ARRAY(struct model, splits, split_count, split_capacity),
    .most = SPLITS_MOST,
};

static uint32_t count_split_entries(const struct model *model, uint32_t parent)
{
    return model->splits[parent].count;
}

static void *row_split_entry(struct model *model, uint32_t parent, uint32_t row)
{
    return &model->splits[parent].entries[row];
}

#define ROW struct split_entry
static const struct state_field split_entry_columns[] = {
    COLUMN_REF("server", server, server_table),
    COLUMN("reports", reports, STATE_NUMBER),
    COLUMN("hash", hash, STATE_U64),
    COLUMN("process", process, STATE_U64),
    COLUMN("report_mono_ns", mono_ns, STATE_TIME),
    COLUMN_ARRAY("before_mono_ns", before_mono_ns, STATE_TIME, 2),
    COLUMN("changed_mono_ns", changed_mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table split_entry_table = {
    .id = 13,
    .name = "split_entry",
    FIELDS(split_entry_columns),
    .parent = &split_table,
    .row_bytes = sizeof(struct split_entry),
    .count = count_split_entries,
    .row = row_split_entry,
};

static bool is_stream(const struct model *model, uint32_t stream)
{
    return stream < model->stream_count && model->streams[stream].account != NULL;
}

static bool is_mirror(const struct model *model, uint32_t mirror)
{
    return mirror < model->mirror_count && !model->mirrors[mirror].is_gone;
}

static bool are_mirrors_good(const struct model *model)
{
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (!row->is_gone && (!is_stream(model, row->stream) || !is_stream(model, row->origin) ||
                              model->streams[row->stream].mirror != i)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->shown_count; i++) {
        if (!is_mirror(model, model->shown[i])) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->split_count; i++) {
        if (!is_stream(model, model->splits[i].stream)) {
            return false;
        }
        for (uint32_t e = 0; e < model->splits[i].count; e++) {
            if (model->splits[i].entries[e].server >= model->server_count) {
                return false;
            }
        }
    }
    return true;
}

/* A chain holds only its own stream's mirrors, so all chains together have at most mirror_count
 * rows. */
static bool are_chains_good(const struct model *model)
{
    uint32_t walked = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL) {
            continue;
        }
        if (row->mirror != ROW_NONE &&
            (!is_mirror(model, row->mirror) || model->mirrors[row->mirror].stream != i)) {
            return false;
        }
        for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
            if (!is_mirror(model, m) || model->mirrors[m].origin != i ||
                ++walked > model->mirror_count) {
                return false;
            }
        }
    }
    return true;
}

static bool are_free_rows_good(const struct model *model)
{
    uint32_t walked = 0;
    for (uint32_t i = model->free_stream; i != ROW_NONE; i = model->streams[i].next_free) {
        if (i >= model->stream_count || model->streams[i].account != NULL ||
            ++walked > model->stream_count) {
            return false;
        }
    }
    walked = 0;
    for (uint32_t i = model->free_mirror; i != ROW_NONE; i = model->mirrors[i].next_free) {
        if (i >= model->mirror_count || !model->mirrors[i].is_gone ||
            ++walked > model->mirror_count) {
            return false;
        }
    }
    return true;
}

static bool check(const struct model *model)
{
    return are_mirrors_good(model) && are_chains_good(model) && are_free_rows_good(model);
}

static void derive(struct model *model)
{
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        roles_count_mirror(model, i);
    }
    memset(model->notable, 0xff, sizeof(model->notable));
    streams_unmark_plain(model);
}

static void init(struct model *model)
{
    model->free_stream = ROW_NONE;
    model->free_mirror = ROW_NONE;
    for (size_t i = 0; i < CONTACT_REGIONS; i++) {
        for (size_t j = 0; j < CONTACT_REGIONS; j++) {
            model->contacts[i][j] = (struct contact){NEVER, NEVER};
        }
    }
}

/* There may be 10,000 mirrors: once an interval is enough for what only silence changes. */
static void sweep(struct model *model)
{
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        mirrors_read_ahead(model, i); /* the two orders differ only where rows were reused */
        judge_mirror(model, i);
        judge_mirror_attention(model, i);
    }
    streams_unmark_plain(model);
    identity_evaluate(model);
    pairs_evaluate(model);
    fate_link_copies(model);
    alarms_evaluate(model);
}

static void destroy(struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        alloc_release(model->alloc, row->account, row->key_bytes); /* one block with both names */
        row->account = NULL;
        row->stream = NULL;
    }
    index_destroy(&model->stream_index, model->alloc);
    index_destroy(&model->stream_name_index, model->alloc);
}

const struct source source_streams = {
    EVENTS(events),
    TABLES(&stream_table, &mirror_table, &shown_table, &split_table, &split_entry_table),
    .init = init,
    .sweep = sweep,
    .check = check,
    .derive = derive,
    .destroy = destroy,
};
