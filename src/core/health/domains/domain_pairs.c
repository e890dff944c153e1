/*
 * domain_pairs.c - which stream of a pair holds it across JetStream domains, and whether both accept writes.
 *
 * Why:   no meta group spans two domains, so nothing stops both regions from having a stream's subjects.
 * How:   the loser's row names the winner as its successor. The evidence is, strongest first: only one
 *        of the two is fenced; the record of a promotion; the end of a mirror, seen here, by an observer
 *        or in a journal.
 * Rules: without evidence no winner is named. The regions are polled separately, so the alarm needs
 *        reports of both leaders that overlap in time; otherwise each switchover would raise it.
 * See:   docs/variants/domains.md "Split brain"; tests/unit/core/health/domains/test_model_domains.c
 */
#include "domain_pairs.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/recovery/harm.h"
#include "core/health/stream_alarms.h"
#include "core/model/wiring.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/created_time.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/wide.h"

#define OVERLAP_NS (250 * NS_PER_MS) /* a leader applies a change a moment after it was accepted */
#define START_NS (30 * NS_PER_S)     /* time for all servers of a region to list their streams */

static bool is_plain(const struct stream_row *row)
{
    return row->account != NULL && row->mirror == ROW_NONE && row->gone_mono_ns == NEVER;
}

static bool is_younger(const struct stream_row *row, const struct stream_row *than)
{
    return than->created_ns > 0 && row->created_ns > than->created_ns;
}

/* ---- input ---- */

static bool has_real_subjects(const char *subjects)
{
    return subjects != NULL && !subjects_are_fenced(subjects) &&
           strncmp(subjects, PLAN_RESTORED, sizeof(PLAN_RESTORED) - 1) != 0;
}

static bool is_of_partner(const struct model *model, const struct stream_row *row,
                          const struct promoted *record)
{
    return model_find_region(model, record->from) == wiring_partner(model, stream_home(model, row));
}

/* The record of an earlier release. A mirror that was created from its origin's whole config may have the
 * origin's. */
static bool read_own_record(const struct model *model, const struct stream_row *row,
                            const char *raw, struct promoted *out)
{
    return raw != NULL && strstr(raw, "\"" PROMOTED_KEY "\"") != NULL &&
           promoted_read(json_span_text(raw), out) && is_of_partner(model, row, out);
}

static bool read_note(const struct model *model, const struct stream_row *row, struct promoted *out)
{
    uint32_t at = stream_find_in(model, row->domain, row->account, PAIR_NOTES);
    const char *notes = at != ROW_NONE ? model->streams[at].raw_config : NULL;
    return notes != NULL && strstr(notes, "\"" NOTE_PROMOTED) != NULL &&
           promoted_read_note(pair_note_find(json_span_text(notes), NOTE_PROMOTED, row->stream),
                              row->created_ns, out) &&
           is_of_partner(model, row, out);
}

static void set_record(struct model *model, struct stream_row *row, const struct promoted *record)
{
    model_set_text(model, &row->pair.origin, record->origin);
    row->pair.boundary_seq = record->seq;
    row->pair.promoted_at_ns = record->at_ns;
}

/* The notes are searched only at a stream's first report; later ones arrive through take_note(). */
static void take_record(struct model *model, struct stream_row *row, const char *raw, bool is_first)
{
    struct promoted record;
    if (read_own_record(model, row, raw, &record) || (is_first && read_note(model, row, &record))) {
        set_record(model, row, &record);
    }
}

static void link_pair(struct model *model, uint32_t stream);

struct note_reader {
    struct model *model;
    uint32_t notes;
};

/* A run's promotion looks like an accident if its stream is reported before its note. */
static void take_note(void *context, const char *stream, struct json_span note)
{
    const struct note_reader *reader = context;
    struct model *model = reader->model;
    const struct stream_row *notes = &model->streams[reader->notes];
    uint32_t at = stream_find_in(model, notes->domain, notes->account, stream);
    struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    struct promoted record;
    if (row == NULL || !is_plain(row) || row->pair.report_mono_ns == 0 ||
        !promoted_read_note(note, row->created_ns, &record) ||
        !is_of_partner(model, row, &record) || record.at_ns == row->pair.promoted_at_ns) {
        return;
    }
    set_record(model, row, &record);
    if (row->pair.is_accident && !row->pair.is_fenced) {
        model_free_text(model, &row->successor);
        row->pair.is_accident = false;
    }
    link_pair(model, at);
}

void pairs_note_config(struct model *model, uint32_t stream, const struct evt_stream_config *event)
{
    struct stream_row *row = &model->streams[stream];
    struct domain_pair *pair = &row->pair;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE || !row->is_from_leader || row->sample_server != server) {
        return; /* a follower's config may lag, and only the leader accepts writes */
    }
    if (text_equal(row->stream, PAIR_NOTES)) {
        config_keep(model, row, event->raw, model->mono_ns);
        pair_notes_each(json_span_text(event->raw), NOTE_PROMOTED, take_note,
                        &(struct note_reader){model, stream});
        return;
    }
    bool is_first = pair->report_mono_ns == 0;
    bool is_open = has_real_subjects(event->subjects);
    bool is_fenced = subjects_are_fenced(event->subjects);
    if (is_first || is_open != (pair->subjects_hash != 0) || is_fenced != pair->is_fenced) {
        pair->since_mono_ns = model->mono_ns;
    }
    pair->subjects_hash = is_open ? hash_finish(hash_text(HASH_SEED, event->subjects)) | 1 : 0;
    pair->report_mono_ns = model->mono_ns;
    pair->sampled_mono_ns =
        model->mono_ns - wide_clamp(model->servers[server].rtt_ns, 0, MONO_MAX_NS);
    pair->is_fenced = is_fenced;
    take_record(model, row, event->raw, is_first);
    link_pair(model, stream);
}

void pairs_note_handover(struct model *model, uint32_t stream, const struct evt_past_stream *event)
{
    struct stream_row *row = &model->streams[stream];
    if (row->mirror != ROW_NONE) {
        return;
    }
    row->pair.mirrored_at_ns = wide_later(row->pair.mirrored_at_ns, event->mirrored_at_ns);
    if (row->pair.report_mono_ns == 0 && event->raw != NULL) {
        row->pair.is_fenced = config_is_parked(event->raw);
        take_record(model, row, event->raw, true);
    }
}

bool pairs_is_outdated(const struct model *model, const struct stream_row *row,
                       const struct evt_past_stream *event)
{
    uint32_t other = model_find_across(model, row, event->successor);
    bool is_recreated =
        event->created_ns > 0 && wide_add(row->created_ns, -event->created_ns) > CREATED_BLUR_NS;
    return is_recreated ||
           (other != ROW_NONE && text_equal(model->streams[other].successor, row->stream));
}

void pairs_note_mirror(struct model *model, uint32_t stream)
{
    struct stream_row *row = &model->streams[stream];
    model_free_text(model, &row->pair.origin);
    row->pair = (struct domain_pair){.alarm = row->pair.alarm}; /* the sweep logs its end */
    row->end = (struct moved_end){0};
    row->origin_break = ORIGIN_WHOLE;
    consumers_forget_stream(model, stream);
    if (row->first_mirror == ROW_NONE) {
        history_clear(&row->history);
    }
}

bool pairs_is_accident(const struct model *model, const struct mirror_row *mirror,
                       const struct evt_stream_config *event)
{
    const struct stream_row *origin = &model->streams[mirror->origin];
    struct promoted record;
    return has_real_subjects(event->subjects) && is_plain(origin) &&
           origin->pair.subjects_hash != 0 && judge_answers(model, stream_home(model, origin)) &&
           !read_own_record(model, &model->streams[mirror->stream], event->raw, &record) &&
           !read_note(model, &model->streams[mirror->stream], &record);
}

/* ---- the winner ---- */

void pairs_set_winner(struct model *model, uint32_t loser, uint32_t winner, uint64_t seq,
                      int64_t at_ns)
{
    struct stream_row *row = &model->streams[loser], *other = &model->streams[winner];
    model_free_text(model, &other->successor);
    other->pair.is_accident = other->pair.was_fenced = false;
    model_set_text(model, &row->successor, other->stream);
    row->successor_seq = seq;
    row->successor_at_ns = at_ns;
    row->pair.is_accident = other->pair.origin == NULL && is_younger(row, other);
    subject_want(model, row);
    subject_want(model, other);
}

/* A record stays when its origin is replaced by a mirror, and is then about nothing. */
static bool is_record_spent(const struct stream_row *row, const struct stream_row *origin)
{
    int64_t later_ns =
        wide_later(row->pair.mirrored_at_ns, origin != NULL ? origin->created_ns : 0);
    return later_ns > row->pair.promoted_at_ns;
}

static bool has_record_of(const struct stream_row *row, const struct stream_row *origin)
{
    return text_equal(row->pair.origin, origin->stream) && !is_record_spent(row, origin);
}

/* An origin that was never seen gets a row only while its region is silent, so that it is known to return. */
static void follow_record(struct model *model, uint32_t stream)
{
    const struct stream_row *row = &model->streams[stream];
    uint32_t region = wiring_partner(model, stream_home(model, row));
    if (row->pair.origin == NULL || region == ROW_NONE || is_record_spent(row, NULL)) {
        return;
    }
    bool is_silent =
        !judge_answers(model, region) && model->regions[region].verdict != VERDICT_UNKNOWN;
    uint32_t at = is_silent ? stream_take_in(model, model_domain(model, region), row->account,
                                             row->pair.origin)
                            : model_find_across(model, row, row->pair.origin);
    if (at == ROW_NONE) {
        return;
    }
    row = &model->streams[stream];
    const struct stream_row *origin = &model->streams[at];
    bool has_lost_since = row->successor != NULL && row->successor_at_ns > row->pair.promoted_at_ns;
    if (is_plain(origin) && (is_silent || origin->region != ROW_NONE) &&
        has_record_of(row, origin) && !has_lost_since && !row->pair.is_fenced) {
        pairs_set_winner(model, at, stream, row->pair.boundary_seq, row->pair.promoted_at_ns);
    }
}

/* A mirror keeps its origin's timestamps, so it has messages from before its creation, or the same first one. */
static bool has_copied(const struct stream_row *row, const struct stream_row *origin)
{
    return row->oldest_ts_ns > 0 && (row->oldest_ts_ns == origin->oldest_ts_ns ||
                                     row->oldest_ts_ns < row->created_ns - CREATED_BLUR_NS);
}

/* Each region may have a stream of its own under one name, as every domain has for MQTT. */
static bool are_twins(const struct model *model, const struct stream_row *one,
                      const struct stream_row *other)
{
    bool is_local = mqtt_is_stream(one->stream) || one->sources != NULL ||
                    judge_is_loss_accepted(model, one->account, one->stream);
    return one->pair.is_fenced || other->pair.is_fenced ||
           (is_younger(one, other) ? has_copied(one, other) : has_copied(other, one)) ||
           (!is_local && one->pair.subjects_hash == other->pair.subjects_hash);
}

/* The other stream of the pair, if neither is a mirror; ROW_NONE. Under another name only the loser knows it. */
static uint32_t find_rival(const struct model *model, const struct stream_row *row)
{
    if (!is_plain(row) || coverage_is_own(row->stream)) {
        return ROW_NONE;
    }
    const char *name = row->successor != NULL     ? row->successor
                       : row->pair.origin != NULL ? row->pair.origin
                                                  : row->stream;
    uint32_t at = model_find_across(model, row, name);
    const struct stream_row *other = at != ROW_NONE ? &model->streams[at] : NULL;
    if (other == NULL || !is_plain(other)) {
        return ROW_NONE;
    }
    bool is_known = row->successor != NULL || row->pair.origin != NULL ||
                    other->pair.origin != NULL || text_equal(other->successor, row->stream);
    return is_known || are_twins(model, row, other) ? at : ROW_NONE;
}

/* An operator who fences one of two writers has chosen the loser, whatever was known before. */
static void follow_fence(struct model *model, uint32_t one, uint32_t other)
{
    uint32_t loser = model->streams[one].pair.is_fenced ? one : other;
    uint32_t winner = loser == one ? other : one;
    const struct stream_row *row = &model->streams[loser], *open = &model->streams[winner];
    if (row->pair.is_fenced && open->pair.subjects_hash != 0 && row->successor == NULL &&
        open->pair.sampled_mono_ns > row->pair.since_mono_ns + OVERLAP_NS) {
        pairs_set_winner(model, loser, winner, open->successor != NULL ? open->successor_seq : 0,
                         model->at_ns);
    }
}

/* An application that promotes a mirror while the origin's region is dying has begun the failover. */
static void follow_outage(struct model *model, uint32_t stream, uint32_t origin)
{
    const struct stream_row *row = &model->streams[stream], *old = &model->streams[origin];
    if (row->pair.is_accident && row->pair.subjects_hash != 0 && old->region != ROW_NONE &&
        model->regions[old->region].verdict == VERDICT_DOWN && old->pair.report_mono_ns != 0 &&
        old->pair.sampled_mono_ns <= row->pair.since_mono_ns + OVERLAP_NS) {
        pairs_set_winner(model, origin, stream, row->successor_seq, model->at_ns);
    }
}

/* Is the row's successor about an earlier stream of its name, or about one that its region does not have? */
static bool is_successor_void(const struct model *model, const struct stream_row *row)
{
    uint32_t home = stream_home(model, row);
    if (row->region != ROW_NONE) {
        return row->successor_at_ns > 0 &&
               wide_add(row->created_ns, -row->successor_at_ns) > CREATED_BLUR_NS;
    }
    uint32_t winner = model_find_successor(model, row);
    bool is_spent = winner != ROW_NONE && model->streams[winner].pair.origin != NULL &&
                    is_record_spent(&model->streams[winner], NULL);
    return is_spent || (home != ROW_NONE && judge_has_reported(model, home) &&
                        model_age(model, model->regions[home].back_mono_ns) > START_NS);
}

static void link_pair(struct model *model, uint32_t stream)
{
    if (model->streams[stream].successor != NULL &&
        is_successor_void(model, &model->streams[stream])) {
        model_free_text(model, &model->streams[stream].successor);
    }
    follow_record(model, stream);
    struct stream_row *row = &model->streams[stream];
    uint32_t rival = find_rival(model, row);
    if (rival != ROW_NONE) {
        const struct stream_row *other = &model->streams[rival];
        follow_fence(model, stream, rival);
        follow_outage(model, stream, rival);
        row->pair.is_accident =
            row->successor != NULL && !has_record_of(other, row) && is_younger(row, other);
    }
    row->pair.was_fenced = row->successor != NULL && (row->pair.was_fenced || row->pair.is_fenced);
}

/* ---- deleted successors ---- */

/* Only an observer has reported it. With slowed polling, that may just be the newest report. */
static bool is_unlisted(const struct model *model, const struct stream_row *row)
{
    return row->region == ROW_NONE || row->gone_mono_ns != NEVER ||
           (row->is_past && !model->regions[row->region].is_slowed);
}

/* Servers before 2.15 may report a restart as the creation time, so a namesake must also lack copied
 * messages. */
bool pairs_find_deleted_successor(const struct model *model, const struct stream_row *row,
                                  struct replacement *out)
{
    const char *name = row->successor != NULL ? row->successor : row->stream;
    uint32_t notes = is_plain(row) ? model_find_across(model, row, PAIR_NOTES) : ROW_NONE;
    uint32_t at = model_find_across(model, row, name);
    const struct stream_row *other = at != ROW_NONE ? &model->streams[at] : NULL;
    bool is_gone = at == ROW_NONE || is_unlisted(model, other);
    struct promoted record;
    if (notes == ROW_NONE || (!is_gone && (!is_plain(other) || has_copied(other, row))) ||
        !promoted_read_note(
            pair_note_find(json_span_text(model->streams[notes].raw_config), NOTE_PROMOTED, name),
            0, &record)) {
        return false;
    }
    *out = (struct replacement){name, record.at_ns};
    return text_equal(record.origin, row->stream) && row->created_ns < record.at_ns &&
           model_find_region(model, record.from) == row->region &&
           (is_gone || wide_add(other->created_ns, -record.at_ns) > CREATED_BLUR_NS);
}

/* ---- origins that a move has left behind ---- */

static void take_time(void *latest_ns, const char *, struct json_span note)
{
    struct promoted record;
    if (promoted_read_note(note, 0, &record)) {
        *(int64_t *)latest_ns = wide_later(*(int64_t *)latest_ns, record.at_ns);
    }
}

/* A note outlasts its stream. */
int64_t pairs_promoted_at(const struct model *model, uint32_t region)
{
    int64_t latest_ns = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || row->region != region) {
            continue;
        }
        latest_ns = wide_later(latest_ns, row->pair.promoted_at_ns);
        if (text_equal(row->stream, PAIR_NOTES)) {
            pair_notes_each(json_span_text(row->raw_config), NOTE_PROMOTED, take_time, &latest_ns);
        }
    }
    return latest_ns;
}

bool pairs_needs_clients(const struct model *model, const struct stream_row *row)
{
    return is_plain(row) && row->successor == NULL && !row->pair.is_fenced && !row->is_restored &&
           !coverage_is_own(row->stream) && !mqtt_is_stream(row->stream) &&
           !judge_is_loss_accepted(model, row->account, row->stream);
}

/* The last move that has ended with mirrors in the region that it left. */
struct last_move {
    uint32_t left;
    int64_t promoted_ns, ended_ns;
};

static struct last_move find_last_move(const struct model *model)
{
    struct last_move last = {.left = ROW_NONE};
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (is_plain(row) && row->pair.mirrored_at_ns > row->pair.promoted_at_ns &&
            row->pair.mirrored_at_ns > last.ended_ns) {
            last = (struct last_move){wiring_partner(model, row->region), row->pair.promoted_at_ns,
                                      row->pair.mirrored_at_ns};
        }
    }
    return last;
}

/* An origin that had a mirror before the move was left on purpose. */
static bool is_left_by(const struct model *model, const struct stream_row *row,
                       const struct last_move *move)
{
    bool is_left = row->region == move->left && row->created_ns < move->ended_ns &&
                   pairs_needs_clients(model, row);
    for (uint32_t m = row->first_mirror; is_left && m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        is_left = mirror->domain == row->domain || mirror->created_ns > move->promoted_ns;
    }
    return is_left;
}

struct stranded pairs_find_stranded(const struct model *model)
{
    struct stranded found = {0};
    const struct last_move move = model_is_across_domains(model)
                                      ? find_last_move(model)
                                      : (struct last_move){.left = ROW_NONE};
    if (move.left == ROW_NONE) {
        return found;
    }
    /* The standby's origins from before it took over the writes are its own. */
    int64_t since_ns =
        model->regions[move.left].role != ROLE_PRIMARY ? pairs_promoted_at(model, move.left) : 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->created_ns > since_ns && is_left_by(model, row, &move) && found.count++ == 0) {
            found.stream = row->stream;
            found.region = model->regions[move.left].name;
        }
    }
    return found;
}

/* ---- the alarm ---- */

bool pairs_may_have_two_writers(const struct model *model, const struct stream_row *row)
{
    uint32_t rival = row->pair.subjects_hash != 0 ? find_rival(model, row) : ROW_NONE;
    return rival != ROW_NONE && model->streams[rival].pair.subjects_hash != 0;
}

static bool writes_beside(const struct model *model, const struct stream_row *row,
                          const struct stream_row *other)
{
    return row->region != ROW_NONE && judge_answers(model, row->region) &&
           row->pair.report_mono_ns >= model->regions[row->region].back_mono_ns &&
           row->pair.sampled_mono_ns > other->pair.since_mono_ns + OVERLAP_NS;
}

/* The alarm is in the loser's row; without a known loser, in that of the stream that was the mirror. */
static enum writers_cause find_cause(const struct model *model, const struct stream_row *row)
{
    if (!pairs_may_have_two_writers(model, row)) {
        return WRITERS_NO_CAUSE;
    }
    const struct stream_row *other = &model->streams[find_rival(model, row)];
    if (!writes_beside(model, row, other) || !writes_beside(model, other, row)) {
        return WRITERS_NO_CAUSE;
    }
    if (row->successor != NULL) {
        return row->pair.was_fenced    ? WRITERS_FENCE_UNDONE
               : row->pair.is_accident ? WRITERS_ACCIDENT
                                       : WRITERS_NOT_FENCED;
    }
    bool was_mirror =
        is_younger(row, other) || (!is_younger(other, row) && row->domain > other->domain);
    return other->successor == NULL && was_mirror && text_equal(row->stream, other->stream)
               ? WRITERS_UNKNOWN
               : WRITERS_NO_CAUSE;
}

/* A fence ends two writers, but not what two holders of a lock have done. */
static void note_late_writes(struct model *model, struct stream_row *row)
{
    if (row->successor != NULL && row->successor_at_ns > 0 && row->region != ROW_NONE &&
        stream_is_bucket(row->stream) &&
        wide_add(row->last_ts_ns, -row->successor_at_ns) > CREATED_BLUR_NS) {
        harm_note_second_writer(model, row, row->last_ts_ns);
    }
}

static void note_mirrors(const struct model *model, struct stream_row *row)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->domain != row->domain && text_equal(mirror->stream, row->pair.origin)) {
            row->pair.mirrored_at_ns = wide_later(row->pair.mirrored_at_ns, mirror->created_ns);
        }
    }
}

void pairs_evaluate(struct model *model)
{
    struct alarm_log log = {0};
    uint32_t before = 0, after = 0;
    if (!model_is_across_domains(model)) {
        return;
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        if (is_plain(&model->streams[i])) {
            note_mirrors(model, &model->streams[i]);
            link_pair(model, i);
            note_late_writes(model, &model->streams[i]);
        }
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        enum writers_cause was = row->pair.alarm;
        row->pair.alarm = find_cause(model, row);
        if (row->pair.alarm != WRITERS_NO_CAUSE) {
            stream_mark(model, row);
        }
        before += was != WRITERS_NO_CAUSE ? 1 : 0;
        after += row->pair.alarm != WRITERS_NO_CAUSE ? 1 : 0;
        if (row->pair.alarm != WRITERS_NO_CAUSE && was != row->pair.alarm) {
            alarms_log_each(model, &log, ALARM_TWO_WRITERS, i);
        }
    }
    alarms_log_rest(model, &log);
    if (before > 0 && after == 0) {
        CHANGE(model, SEV_INFO, "no stream is seen to have two writers any more");
    }
}
