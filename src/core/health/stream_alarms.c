/*
 * stream_alarms.c - unfinished moves, unprotected streams, moves without a run, and clients of fenced streams.
 *
 * Why:   neither a region's verdict nor a mirror's state shows these.
 * How:   a sweep sets a flag in each row, and the views only read the flags. stale_writes.c sets those
 *        of a return.
 * See:   include/farshore/core/health/view_alarms.h; tests/unit/core/health/test_stream_alarms.c
 */
#include "stream_alarms.h"

#include <string.h>

#include "core/health/mirrors/orphans.h"
#include "core/health/mirrors/taken_jobs.h"
#include "core/health/recovery/harm.h"
#include "core/health/recovery/moved.h"
#include "core/model/wiring.h"
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "judge.h"
#include "refused_writes.h"
#include "run_effects.h"
#include "stream_life.h"
#include "stream_quorum.h"
#include "stream_states.h"

#define RUN_DELAY_NS (5 * NS_PER_S)        /* time for another process's run to become known */
#define MOVE_SHOWN_NS (60 * NS_PER_MINUTE) /* longer only while the stream is unprotected */
#define CONSUMERS_ROUND_NS (10 * NS_PER_S)
#define LOGGED_MOST 8 /* lines for one kind in one sweep */

static const char *const alarm_names[] = {
    [ALARM_UNFINISHED] = "UNFINISHED",    [ALARM_MISPLACED] = "MISPLACED",
    [ALARM_WAITING] = "CLIENTS WAITING",  [ALARM_MOVED] = "MOVED",
    [ALARM_UNPROTECTED] = "UNPROTECTED",  [ALARM_TWO_WRITERS] = "TWO WRITERS",
    [ALARM_STOPPED] = "CONSUMER STOPPED", [ALARM_ERASED] = "WRITES ERASED",
    [ALARM_UNSURE] = "WRITES UNKNOWN",    [ALARM_NO_WRITES] = "NO WRITES",
    [ALARM_JOBS_TAKEN] = "JOBS TAKEN",    [ALARM_WRONG_READS] = "WRONG READS",
};
const struct name_table names_alarm_kind = {alarm_names, ALARM_KINDS};

const char *alarm_label(enum alarm_kind kind)
{
    return kind == ALARM_TWO_WRITERS ? moved_label(MOVED_SPLIT) : name_of(&names_alarm_kind, kind);
}

static const char *const cause_names[] = {
    [WRITERS_NO_CAUSE] = "none",
    [WRITERS_NOT_FENCED] = "not-fenced",
    [WRITERS_FENCE_UNDONE] = "fence-undone",
    [WRITERS_ACCIDENT] = "accidental-promotion",
    [WRITERS_UNKNOWN] = "unknown",
};
const struct name_table names_writers_cause = {cause_names, WRITERS_CAUSES};

/* ---- a move without a run ---- */

bool alarms_can_see_runs(const struct model *model)
{
    return model->holder_count == 0 ||
           (model->holders[0].state != LOCK_UNASKED && model->holders[0].state != LOCK_SILENT);
}

/* A mirror is moved by the steps of its origin. A step that is not known here may be about any stream. */
static bool has_step_of(const struct model *model, const struct run_row *run,
                        const struct stream_row *row)
{
    const struct stream_row *origin =
        row->mirror != ROW_NONE ? &model->streams[model->mirrors[row->mirror].origin] : row;
    return run_has_unknown_steps(run) || run_first_step_of(run, row->stream) != ROW_NONE ||
           run_first_step_of(run, origin->stream) != ROW_NONE;
}

/* A pod that restarts just after a planned move can send its stream back with a create-or-update. */
static bool undoes_run(const struct model *model, const struct run_row *run,
                       const struct stream_row *row, uint32_t region)
{
    /* A failback has the regions of its failover. */
    const char *left = (run->traits & RUN_RETURNS_HOME) != 0 ? run->to : run->from;
    return run->state == ACT_DONE && (run->traits & RUN_MOVES_LIVE) != 0 &&
           row->mirror == ROW_NONE && region != ROW_NONE &&
           text_equal(model->regions[region].name, left);
}

/* The servers finish a move that a run has requested, also if that run stops. region is its goal, if known. */
static bool is_moved_by_run(const struct model *model, const struct stream_row *row,
                            uint32_t region, int64_t earliest_at_ns)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        bool relocates = (run->traits & RUN_RELOCATES_STREAMS) != 0;
        bool is_open = run->state == ACT_RUNNING || run->state == ACT_STOPPED;
        bool is_recent = run->state != ACT_REFUSED &&
                         run->since.at_ns >= wide_add(earliest_at_ns, -RUN_DELAY_NS);
        if (relocates && (is_open || is_recent) && has_step_of(model, run, row) &&
            !undoes_run(model, run, row, region)) {
            return true;
        }
    }
    return false;
}

void alarms_forget_move(struct model *model, struct stream_row *row)
{
    model_free_text(model, &row->moved_from);
    row->moved_at_ns = 0;
    row->is_move_raised = false;
}

void alarms_note_move(struct model *model, uint32_t stream, uint32_t region)
{
    struct stream_row *row = &model->streams[stream];
    const char *to = model->regions[region].name;
    int64_t sampled_at_ns = wide_add(model->at_ns, row->sample_mono_ns - model->mono_ns);
    bool is_back = text_equal(row->moved_from, to);
    if (is_back && row->is_move_raised) {
        CHANGE(model, SEV_INFO, "stream ", row->stream, " is back in ", to);
    }
    alarms_forget_move(model, row);
    if (!is_back && !coverage_is_own(row->stream) &&
        !is_moved_by_run(model, row, region, sampled_at_ns)) {
        model_set_text(model, &row->moved_from, model->regions[row->region].name);
        row->moved_at_ns = model->at_ns;
        if (!alarms_can_see_runs(model)) {
            CHANGE(model, SEV_INFO, "stream ", row->stream, " moved from ", row->moved_from, " to ",
                   to, "; this process cannot see whether a run moved it");
        }
    }
}

/* While a promoted mirror is copied back, it represents the stream that the applications know. */
static const char *name_for_applications(const struct model *model, const struct stream_row *row)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *copy = &model->streams[model->mirrors[m].stream];
        if (stream_copied_from(model, copy) != ROW_NONE) {
            return copy->stream;
        }
    }
    return row->stream;
}

static struct alarm_view alarm_of(const struct model *model, const struct stream_row *row,
                                  enum alarm_kind kind)
{
    return (struct alarm_view){
        .kind = kind,
        .account = row->account,
        .stream = kind == ALARM_UNPROTECTED ? name_for_applications(model, row) : row->stream,
        .region = row->region != ROW_NONE ? model->regions[row->region].name : "?",
        .from = kind == ALARM_MOVED ? row->moved_from : NULL};
}

static struct change_row *log_alarm(struct model *model, const struct alarm_view *alarm,
                                    uint32_t more)
{
    char text[ALARM_TEXT_BYTES];
    alarm_print(text, alarm, more);
    return CHANGE(model, severity_of_alarm(alarm->kind), text);
}

static void evaluate_move(struct model *model, struct stream_row *row)
{
    const struct stream_row *origin =
        row->mirror != ROW_NONE ? &model->streams[model->mirrors[row->mirror].origin] : row;
    int64_t age_ns = wide_add(model->at_ns, -wide_count(row->moved_at_ns));
    if (row->gone_mono_ns != NEVER || (age_ns > MOVE_SHOWN_NS && !origin->is_unprotected) ||
        is_moved_by_run(model, row, row->region, row->moved_at_ns)) {
        alarms_forget_move(model, row);
    } else if (!row->is_move_raised && age_ns >= RUN_DELAY_NS && alarms_can_see_runs(model)) {
        row->is_move_raised = true;
        const struct alarm_view alarm = alarm_of(model, row, ALARM_MOVED);
        log_alarm(model, &alarm, 0);
    }
}

/* ---- a lost quorum during a run ---- */

bool alarms_is_run_active(const struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        if (run->state == ACT_RUNNING &&
            (run->is_here || model_age(model, run->received_mono_ns) < RUN_OVERDUE_NS)) {
            return true;
        }
        if (run->state == ACT_DONE && model_age(model, run->since.mono_ns) < RUN_DELAY_NS) {
            return true; /* the next poll shows that its moves are finished */
        }
    }
    return model->holder_count > 0 && model->holders[0].run != NULL &&
           model_age(model, model->holders[0].beat_mono_ns) < RUN_OVERDUE_NS;
}

bool alarms_has_move(const struct model *model, const struct stream_row *row)
{
    for (uint32_t i = 0; i < model->move_count; i++) {
        if (text_equal(model->moves[i].stream, row->stream) ||
            text_equal(model->moves[i].mirror, row->stream)) {
            return true;
        }
    }
    return false;
}

bool alarms_defer_quorum_loss(struct model *model, const char *account, const char *stream)
{
    uint32_t at = account != NULL ? model_find_stream(model, account, stream) : ROW_NONE;
    struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    if (row == NULL || !alarms_is_run_active(model) ||
        !is_moved_by_run(model, row, ROW_NONE, model->at_ns)) {
        return false;
    }
    if (row->quorum_lost_mono_ns == 0) {
        row->quorum_lost_mono_ns = model->mono_ns;
    }
    return true;
}

static void evaluate_quorum(struct model *model, struct stream_row *row)
{
    int64_t wait_ns =
        wide_later(LEADERLESS_NS, MISSES * judge_streams_interval(model, row->region));
    bool has_leader = row->is_from_leader && row->sample_mono_ns > row->quorum_lost_mono_ns;
    if (has_leader || row->gone_mono_ns != NEVER) {
        row->quorum_lost_mono_ns = 0;
    } else if (model_age(model, row->quorum_lost_mono_ns) >= wait_ns) {
        row->quorum_lost_mono_ns = 0;
        CHANGE(model, SEV_CRIT, "stream ", row->stream,
               " lost its quorum while a run moved it, and still has no leader");
    }
}

/* ---- an origin with all its mirrors in one region ---- */

/* The primary and the standby, and whether a mirror in each would be known by now. */
struct pair {
    struct role_pair roles;
    bool is_primary_known, is_standby_known;
};

/* Unlike LIFE_UNPROTECTED, the alarm lasts while the stream is fenced or its region is silent. */
static bool is_unprotected(const struct model *model, const struct pair *pair, uint32_t stream)
{
    const struct stream_row *row = &model->streams[stream];
    if (row->first_mirror == ROW_NONE || row->mirror != ROW_NONE || row->region == ROW_NONE ||
        row->gone_mono_ns != NEVER || row->successor != NULL) {
        return false;
    }
    bool is_other_known = (row->region == pair->roles.primary && pair->is_standby_known) ||
                          (row->region == pair->roles.standby && pair->is_primary_known);
    bool is_sourced = row->region == pair->roles.primary && row->is_copied;
    bool was_watched = row->is_unprotected || row->former_region != NULL || row->moved_from != NULL;
    bool is_in_pair = row->region == pair->roles.primary || row->region == pair->roles.standby;
    return is_in_pair && (is_other_known || was_watched) && !is_sourced &&
           stream_state_of(model, stream).is_in_one_region &&
           !judge_is_loss_accepted(model, row->account, row->stream);
}

static void evaluate_streams(struct model *model)
{
    struct pair pair = {.roles = model_roles(model)};
    if (pair.roles.primary != ROW_NONE && pair.roles.standby != ROW_NONE) {
        pair.is_primary_known = judge_has_reported(model, pair.roles.primary);
        pair.is_standby_known = judge_has_reported(model, pair.roles.standby);
    }
    struct alarm_view first = {0};
    uint32_t subject = ROW_NONE; /* one that no run explains, if there is any */
    uint32_t raised = 0;
    uint32_t before = 0;
    uint32_t after = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        bool was_unprotected = row->is_unprotected;
        row->is_unprotected = row->account != NULL && is_unprotected(model, &pair, i);
        if (row->is_unprotected) {
            stream_mark(model, row);
        }
        before += was_unprotected ? 1 : 0;
        after += row->is_unprotected ? 1 : 0;
        if (row->is_unprotected && !was_unprotected && !row->is_interim) {
            first = raised == 0 ? alarm_of(model, row, ALARM_UNPROTECTED) : first;
            subject = raised++ == 0 || !run_explains(model, EFFECT_UNPROTECTED, i) ? i : subject;
        }
        if (row->moved_from != NULL) {
            evaluate_move(model, row);
        }
        if (row->quorum_lost_mono_ns != 0) {
            evaluate_quorum(model, row);
        }
    }
    if (raised > 0) {
        run_effect_note(model, log_alarm(model, &first, raised - 1), EFFECT_UNPROTECTED, subject);
    } else if (before > 0 && after == 0 && !moved_is_reclaiming(model, ROW_NONE)) {
        CHANGE(model, SEV_INFO, "no stream has all its copies in one region any more");
    }
}

/* ---- clients that wait on a fenced stream ---- */

/* moved_is_run_moving() walks all steps of a run, so its last result is reused. */
struct move_cache {
    uint32_t region; /* ROW_NONE: no result yet */
    bool is_moving;
};

static bool is_run_moving(const struct model *model, uint32_t region, struct move_cache *last)
{
    if (last->region != region) {
        *last = (struct move_cache){region, moved_is_run_moving(model, region)};
    }
    return last->is_moving;
}

static void evaluate_consumers(struct model *model)
{
    struct move_cache last = {ROW_NONE, false};
    struct alarm_view first = {0};
    uint32_t raised = 0;
    for (uint32_t i = 0; i < model->consumer_count; i++) {
        struct consumer_row *row = &model->consumers[i];
        const struct stream_row *stream = &model->streams[row->stream];
        int64_t round_ns =
            wide_later(CONSUMERS_ROUND_NS, judge_streams_interval(model, stream->region));
        bool was_stranded = row->is_stranded;
        row->is_stranded = row->has_clients && stream->region != ROW_NONE &&
                           stream->gone_mono_ns == NEVER &&
                           model_age(model, row->mono_ns) <= MISSES * round_ns &&
                           row->mono_ns >= model->regions[stream->region].back_mono_ns &&
                           judge_answers(model, stream->region) &&
                           (was_stranded || !is_run_moving(model, stream->region, &last));
        if (row->is_stranded && !was_stranded && raised++ == 0) {
            first = alarm_of(model, stream, ALARM_WAITING);
            first.consumer = row->name;
        }
    }
    if (raised > 0) {
        log_alarm(model, &first, raised - 1);
    }
}

void alarms_evaluate(struct model *model)
{
    orphans_evaluate(model);
    stream_states_evaluate(model);
    evaluate_streams(model);
    evaluate_consumers(model);
    refused_writes_evaluate(model);
    taken_jobs_evaluate(model);
}

/* ---- views ---- */

/* A failover that changed nothing before its old region came back has nothing to finish. */
static bool is_still_home(const struct model *model, const struct move_row *move,
                          const char *account)
{
    uint32_t from = model_find_region(model, move->from);
    uint32_t at = model_find_stream_in(model, from, account, move->stream);
    const struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    return (move->traits & RUN_FULL_FAILOVER) != 0 && row != NULL && from != ROW_NONE &&
           row->region == from && row->successor == NULL &&
           life_is(stream_state_of(model, at).life, LIFE_WRITABLE);
}

static bool read_unfinished(const struct model *model, const struct move_row *move,
                            struct alarm_view *out)
{
    const char *name = view_account_name(model, move->account_key);
    *out =
        (struct alarm_view){.kind = ALARM_UNFINISHED,
                            .account = text_equal(name, move->account_key) ? move->account : name,
                            .stream = move->stream,
                            .region = move->to,
                            .from = move->from,
                            .verb = move->verb};
    if (out->account == NULL || out->region == NULL || out->from == NULL || out->verb == NULL ||
        alarms_is_run_active(model) || is_still_home(model, move, out->account)) {
        return false;
    }
    run_switch_route(out->verb, &out->from, &out->region);
    return true;
}

static bool has_stale_writes(const struct stream_row *row)
{
    return row->harm.is_raised && row->harm.region != NULL && row->harm.state == HARM_WRITES;
}

enum alarm_kind alarms_kind_of_harm(const struct model *model, const struct stream_row *row)
{
    if (row->account == NULL) {
        return ALARM_KINDS;
    }
    if (has_stale_writes(row) || harm_past_writes(model, row) > 0) {
        return stream_is_bucket(row->stream) ? ALARM_TWO_WRITERS : ALARM_ERASED;
    }
    return row->harm.is_raised && row->harm.region != NULL ? ALARM_UNSURE : ALARM_KINDS;
}

static bool read_of_consumer(const struct model *model, enum alarm_kind kind,
                             const struct consumer_row *row, struct alarm_view *out)
{
    const struct stream_row *stream = &model->streams[row->stream];
    const char *back = harm_last_return(stream).region;
    bool is_raised =
        kind == ALARM_WAITING ? row->is_stranded : row->pulls.is_stopped && back != NULL;
    if (is_raised) {
        *out = alarm_of(model, stream, kind);
        out->consumer = row->name;
        out->from = kind == ALARM_STOPPED ? back : NULL;
    }
    return is_raised;
}

static bool read_of_pair(const struct model *model, const struct stream_row *row,
                         struct alarm_view *out)
{
    uint32_t other = wiring_partner(model, row->region);
    if (other == ROW_NONE || row->account == NULL) {
        return false;
    }
    *out = alarm_of(model, row, ALARM_TWO_WRITERS);
    out->from = out->region;
    out->region = model->regions[other].name;
    out->cause = row->pair.alarm;
    return true;
}

/* The silent region that a stream without a leader was moving to or from; ROW_NONE. */
static uint32_t misplaced_by(const struct model *model, const struct stream_row *row)
{
    if (row->is_from_leader) {
        return ROW_NONE;
    }
    uint32_t region = stream_stranded_by(model, row);
    return region != ROW_NONE ? region : stream_sent_to(model, row);
}

static bool is_raised_by(const struct model *model, enum alarm_kind kind,
                         const struct stream_row *row)
{
    if (kind == ALARM_MISPLACED) {
        return misplaced_by(model, row) != ROW_NONE;
    }
    if (kind == ALARM_NO_WRITES) {
        return row->refuses_writes;
    }
    if (kind == ALARM_JOBS_TAKEN) {
        return taken_jobs_holder(model, row) != NULL;
    }
    if (kind == ALARM_WRONG_READS) {
        return row->has_wrong_reads && row->mirror != ROW_NONE;
    }
    if (kind == ALARM_MOVED) {
        return row->is_move_raised && row->moved_from != NULL;
    }
    return kind == ALARM_UNPROTECTED ? row->is_unprotected
                                     : alarms_kind_of_harm(model, row) == kind;
}

static bool read_of_stream(const struct model *model, enum alarm_kind kind,
                           const struct stream_row *row, struct alarm_view *out)
{
    if (kind == ALARM_TWO_WRITERS && row->pair.alarm != WRITERS_NO_CAUSE) {
        return read_of_pair(model, row, out);
    }
    if (row->account == NULL || !is_raised_by(model, kind, row)) {
        return false;
    }
    *out = alarm_of(model, row, kind);
    if (kind == ALARM_MISPLACED) {
        out->from = model->regions[misplaced_by(model, row)].name;
    } else if (kind == ALARM_NO_WRITES) {
        out->why = refused_writes_cause(model, row, &out->server);
    } else if (kind == ALARM_JOBS_TAKEN) {
        out->mirror = taken_jobs_holder(model, row)->stream;
        out->subject = row->taken.uncovered;
        out->from_seq = row->taken.after_seq + 1;
        out->floors = row->taken.floors;
    } else if (kind == ALARM_WRONG_READS) {
        out->mirror = row->stream;
        out->stream = model->streams[model->mirrors[row->mirror].origin].stream;
        out->is_auto = row->traits.is_auto;
    } else if (alarm_is_of_return(kind) && kind != ALARM_UNSURE && !has_stale_writes(row)) {
        out->from = row->past_harm.region;
        out->writes = row->past_harm.writes;
    } else if (alarm_is_of_return(kind)) {
        out->from = row->harm.region;
        out->writes = kind != ALARM_UNSURE ? harm_writes(&row->harm) : 0;
        out->has_grown = row->harm.state == HARM_AMBIGUOUS;
    }
    return true;
}

static bool is_of_consumer(enum alarm_kind kind)
{
    return kind == ALARM_WAITING || kind == ALARM_STOPPED;
}

static bool read_alarm(const struct model *model, enum alarm_kind kind, size_t index,
                       struct alarm_view *out)
{
    if (kind == ALARM_UNFINISHED) {
        return read_unfinished(model, &model->moves[index], out);
    }
    return is_of_consumer(kind) ? read_of_consumer(model, kind, &model->consumers[index], out)
                                : read_of_stream(model, kind, &model->streams[index], out);
}

/* Positions count through the rows of each kind's table in turn. */
bool view_alarm(const struct model *model, size_t *at, struct alarm_view *out)
{
    size_t begin = 0;
    for (enum alarm_kind kind = 0; kind < ALARM_KINDS; kind++) {
        size_t rows = kind == ALARM_UNFINISHED ? model->move_count
                      : is_of_consumer(kind)   ? model->consumer_count
                                               : model->stream_count;
        bool is_of_stream = kind != ALARM_UNFINISHED && !is_of_consumer(kind);
        while (*at < begin + rows) {
            size_t row = is_of_stream ? stream_next_marked(model, *at - begin) : *at - begin;
            *at = begin + (row < rows ? row + 1 : rows);
            if (row < rows && read_alarm(model, kind, row, out)) {
                return true;
            }
        }
        begin += rows;
    }
    return false;
}

void alarms_log_each(struct model *model, struct alarm_log *log, enum alarm_kind kind,
                     uint32_t index)
{
    if (kind < ALARM_KINDS && read_alarm(model, kind, index, &log->last[kind]) &&
        ++log->counts[kind] < LOGGED_MOST) {
        log_alarm(model, &log->last[kind], 0);
    }
}

void alarms_log_rest(struct model *model, const struct alarm_log *log)
{
    for (enum alarm_kind kind = 0; kind < ALARM_KINDS; kind++) {
        if (log->counts[kind] >= LOGGED_MOST) {
            log_alarm(model, &log->last[kind], log->counts[kind] - LOGGED_MOST);
        }
    }
}

void view_alarms(const struct model *model, struct alarms_view *out)
{
    struct alarm_view alarm;
    *out = (struct alarms_view){0};
    for (size_t at = 0; view_alarm(model, &at, &alarm);) {
        if (out->counts[alarm.kind]++ == 0) {
            out->first[alarm.kind] = alarm;
        }
        out->worst = out->all++ == 0 ? alarm.kind : out->worst;
    }
}

bool view_has_two_writers(const struct model *model)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        if (model->streams[i].pair.alarm != WRITERS_NO_CAUSE) {
            return true;
        }
    }
    return false;
}

bool alarm_is_of_return(enum alarm_kind kind)
{
    return kind == ALARM_TWO_WRITERS || kind == ALARM_STOPPED || kind == ALARM_ERASED ||
           kind == ALARM_UNSURE;
}

bool alarm_can_be_acknowledged(const struct alarm_view *alarm)
{
    return alarm->kind == ALARM_JOBS_TAKEN
               ? alarm->subject == NULL
               : alarm_is_of_return(alarm->kind) && alarm->cause == WRITERS_NO_CAUSE;
}

uint32_t alarms_count_harm(const struct model *model)
{
    struct alarm_view alarm;
    uint32_t count = 0;
    for (size_t at = 0; view_alarm(model, &at, &alarm);) {
        count += alarm_can_be_acknowledged(&alarm) ? 1 : 0;
    }
    return count;
}

enum severity severity_of_alarm(enum alarm_kind kind)
{
    return kind == ALARM_TWO_WRITERS || kind == ALARM_NO_WRITES || kind == ALARM_JOBS_TAKEN
               ? SEV_CRIT
               : SEV_WARN;
}

const char *alarm_remedy(const struct alarm_view *alarm)
{
    static const char *const remedies[ALARM_KINDS + 1] = {
        [ALARM_TWO_WRITERS] =
            "restart the applications that hold locks there, check what they wrote, and run "
            "`farshore acknowledge`",
        [ALARM_STOPPED] = "restart the consumer's application, or run `farshore acknowledge` if it "
                          "should be idle",
        [ALARM_ERASED] = "reconcile, have the publishers resend what is still missing, and run "
                         "`farshore acknowledge`",
        [ALARM_UNSURE] =
            "compare the stream with what its clients wrote during the return, and run "
            "`farshore acknowledge`",
        [ALARM_JOBS_TAKEN] =
            "give each subject of the queue a durable consumer, then run `farshore "
            "requeue` and `farshore acknowledge`",
        [ALARM_WRONG_READS] =
            "save the mirror with `nats stream backup`, and run `nats stream rm MIRROR`",
    };
    if (alarm->cause != WRITERS_NO_CAUSE) {
        return "fence the loser with `farshore run fence --from LOSER --streams STREAM`; `demote` "
               "with the same options then copies its messages to the winner";
    }
    return remedies[alarm->kind] != NULL ? remedies[alarm->kind] : "";
}

static void print_writes(char out[ALARM_TEXT_BYTES], const struct alarm_view *alarm)
{
    LINE_ADD(out, ALARM_TEXT_BYTES, "stale copy in ", alarm->from, " accepted at least ");
    line_count(out, ALARM_TEXT_BYTES, alarm->writes);
    LINE_ADD(out, ALARM_TEXT_BYTES, alarm->writes == 1 ? " write" : " writes");
}

static void print_two_writers(char out[ALARM_TEXT_BYTES], const struct alarm_view *alarm)
{
    static const char *const reasons[WRITERS_CAUSES] = {
        [WRITERS_NOT_FENCED] = ", whose old origin is not fenced",
        [WRITERS_FENCE_UNDONE] = ", whose fence was undone",
        [WRITERS_ACCIDENT] = ", whose mirror was promoted without a run",
        [WRITERS_UNKNOWN] = " had the mirror",
    };
    if (alarm->cause == WRITERS_NO_CAUSE) {
        LINE_ADD(out, ALARM_TEXT_BYTES, alarm->stream, " had two writers",
                 stream_is_kv(alarm->stream) ? ", so a lock may have had two holders" : "",
                 ": its ");
        print_writes(out, alarm);
        return;
    }
    LINE_ADD(out, ALARM_TEXT_BYTES, alarm->stream, " accepts writes in both regions: the loser is ",
             alarm->cause == WRITERS_UNKNOWN ? "unknown, but " : "", alarm->from,
             reasons[alarm->cause]);
}

static void print_of_mirror(char out[ALARM_TEXT_BYTES], const struct alarm_view *alarm)
{
    if (alarm->kind == ALARM_WRONG_READS) {
        LINE_ADD(out, ALARM_TEXT_BYTES, "direct gets of ", alarm->stream,
                 " return a deleted stream's messages, from the mirror ", alarm->mirror);
    } else if (alarm->subject != NULL) {
        LINE_ADD(out, ALARM_TEXT_BYTES, "work queue ", alarm->stream, " has no consumer for ",
                 alarm->subject, ", so the mirror ", alarm->mirror, " takes those jobs");
    } else {
        LINE_ADD(out, ALARM_TEXT_BYTES, "work queue ", alarm->stream,
                 " lacked a consumer, so only the mirror ", alarm->mirror, " may have some jobs");
    }
}

static void print_more(char out[ALARM_TEXT_BYTES], const struct alarm_view *alarm, uint32_t more)
{
    if (more > 0) {
        LINE_ADD(out, ALARM_TEXT_BYTES, " (and ");
        line_count(out, ALARM_TEXT_BYTES, more);
        const char *streams = more == 1 ? " more stream)" : " more streams)";
        LINE_ADD(out, ALARM_TEXT_BYTES, alarm->server != NULL ? streams : " more)");
    }
}

void alarm_print(char out[ALARM_TEXT_BYTES], const struct alarm_view *alarm, uint32_t more)
{
    line_set(out, ALARM_TEXT_BYTES, "");
    switch (alarm->kind) {
    case ALARM_UNFINISHED:
        LINE_ADD(out, ALARM_TEXT_BYTES, "the ", alarm->verb, " of stream ", alarm->stream,
                 " is unfinished");
        break;
    case ALARM_MISPLACED:
        LINE_ADD(out, ALARM_TEXT_BYTES, "stream ", alarm->stream, " has no leader: its move needs ",
                 alarm->from, ", which does not respond");
        break;
    case ALARM_NO_WRITES:
        LINE_ADD(out, ALARM_TEXT_BYTES, "stream ", alarm->stream, " in ", alarm->region,
                 " accepts no writes: ", alarm->why, alarm->server);
        break;
    case ALARM_WAITING:
        LINE_ADD(out, ALARM_TEXT_BYTES, "clients wait on consumer ", alarm->consumer,
                 " of the fenced stream ", alarm->stream, " in ", alarm->region);
        break;
    case ALARM_MOVED:
        LINE_ADD(out, ALARM_TEXT_BYTES, "stream ", alarm->stream, " moved from ", alarm->from,
                 " to ", alarm->region, " without a farshore run");
        break;
    case ALARM_UNPROTECTED:
        LINE_ADD(out, ALARM_TEXT_BYTES, "stream ", alarm->stream,
                 " is unprotected: all its copies are in ", alarm->region);
        break;
    case ALARM_TWO_WRITERS:
        print_two_writers(out, alarm);
        break;
    case ALARM_STOPPED:
        LINE_ADD(out, ALARM_TEXT_BYTES, "no application has pulled from consumer ", alarm->consumer,
                 " of stream ", alarm->stream, " since ", alarm->from, " returned");
        break;
    case ALARM_ERASED:
        LINE_ADD(out, ALARM_TEXT_BYTES, "stream ", alarm->stream,
                 " may lack acknowledged writes: its ");
        print_writes(out, alarm);
        break;
    case ALARM_UNSURE:
        LINE_ADD(out, ALARM_TEXT_BYTES, "it is unknown whether clients wrote to the stale copy of ",
                 alarm->stream, " in ", alarm->from,
                 alarm->has_grown ? ": it grew, but the server writes there too"
                                  : ": it was seen too briefly");
        break;
    case ALARM_JOBS_TAKEN:
    case ALARM_WRONG_READS:
        print_of_mirror(out, alarm);
        break;
    case ALARM_KINDS:
        break;
    }
    print_more(out, alarm, more);
}

void alarms_print_brief(char out[ALARM_TEXT_BYTES], const struct alarms_view *alarms,
                        enum alarm_kind kind)
{
    line_set(out, ALARM_TEXT_BYTES, "");
    if (alarms->counts[kind] == 0) {
        return;
    }
    const struct alarm_view *alarm = &alarms->first[kind];
    LINE_ADD(out, ALARM_TEXT_BYTES, alarm_label(alarm->kind), " ", alarm->stream,
             alarm->consumer != NULL ? "/" : NULL, alarm->consumer);
    if (alarms->counts[alarm->kind] > 1) {
        int64_t more = (int64_t)alarms->counts[alarm->kind] - 1;
        LINE_ADD(out, ALARM_TEXT_BYTES, " and ");
        line_count(out, ALARM_TEXT_BYTES, more);
        LINE_ADD(out, ALARM_TEXT_BYTES, " more ", is_of_consumer(kind) ? "consumer" : "stream",
                 more == 1 ? "" : "s");
    }
}
