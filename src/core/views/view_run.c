/*
 * view_run.c - the current runs, their progress, and a one-line summary.
 *
 * See:   include/farshore/core/views/view_run.h; source_runs.c
 */
#include "farshore/core/views/view_run.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "core/util/run_id.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/util/wide.h"

static const char *const act_words[] = {
    [ACT_RUNNING] = "RUNNING", [ACT_DONE] = "DONE",         [ACT_STOPPED] = "STOPPED",
    [ACT_REFUSED] = "REFUSED", [ACT_GIVEN_UP] = "GIVEN UP",
};
const struct name_table names_act_state = {act_words, ARRAY_COUNT(act_words)};

static const char *const act_step_words[] = {
    [ACT_STEP_NOT_STARTED] = "NOT STARTED",
    [ACT_STEP_RUNNING] = "RUNNING",
    [ACT_STEP_DONE] = "DONE",
    [ACT_STEP_UNSURE] = "UNSURE",
    [ACT_STEP_REFUSED] = "REFUSED",
};
const struct name_table names_act_step_state = {act_step_words, ARRAY_COUNT(act_step_words)};

static void count_steps(const struct run_row *row, struct run_view *out)
{
    out->known = row->step_count;
    out->done = row->counts[ACT_STEP_DONE];
    out->running = row->counts[ACT_STEP_RUNNING];
    out->unsure = row->counts[ACT_STEP_UNSURE];
    out->refused = row->counts[ACT_STEP_REFUSED];
    out->not_started = row->counts[ACT_STEP_NOT_STARTED];
    uint32_t open = out->running + out->unsure + out->refused;
    out->current = open > 0 ? row->first_open : row->step_count;
    out->is_parallel = open > 1 || (open == 1 && out->done != out->current);
}

bool view_run(const struct model *model, enum run_place place, struct run_view *out)
{
    const struct run_row *row = run_at(model, place == RUN_HERE);
    *out = (struct run_view){0};
    if (row == NULL) {
        return false;
    }
    int64_t begun_at_ns = run_id_time(row->run);
    out->run = row->run;
    out->verb = row->verb;
    out->traits = row->traits;
    if (run_has_route(row->verb)) {
        out->from = row->from;
        out->to = row->to;
        run_switch_route(row->verb, &out->from, &out->to);
    }
    out->operator_name = row->operator_name;
    out->host = row->host;
    out->state = row->state;
    out->begun_at_ns = begun_at_ns;
    out->begun_ns = begun_at_ns != 0 ? wide_count(wide_add(model->at_ns, -begun_at_ns)) : -1;
    out->for_ns = model_age_or_none(model, row->since.mono_ns);
    out->since_at_ns = row->since.at_ns;
    out->contact_ns = row->is_here ? 0 : model_age_or_none(model, row->received_mono_ns);
    out->reported_ns = row->is_here ? model_age_or_none(model, row->received_mono_ns) : 0;
    out->is_lost = row->state == ACT_RUNNING &&
                   out->contact_ns > (run_sees_heartbeats(model) ? RUN_LOST_NS : RUN_QUIET_NS);
    out->is_overdue = run_is_overdue(model, row);
    out->has_failed_again = row->has_failed_again;
    out->is_lasting = row->is_lasting;
    out->except = row->except;
    out->text = row->text;
    out->counts = row->raw_counts;
    out->reason = row->reason;
    out->sentence = row->sentence;
    out->totals = row->raw_totals;
    int64_t ends_at_ns = row->is_here ? row->ends_at_ns : row->totals.ends_at_ns;
    if (row->state == ACT_RUNNING && ends_at_ns > 0 && !out->is_overdue) {
        out->left_ns = wide_count(ends_at_ns - wide_count(model->at_ns));
    }
    count_steps(row, out);
    out->steps = row->steps_all > row->step_count && row->steps_all <= UINT32_MAX
                     ? (uint32_t)row->steps_all
                     : row->step_count;
    return true;
}

void view_run_step(const struct model *model, enum run_place place, uint32_t step,
                   struct run_step_view *out)
{
    const struct run_step_row *row = &run_at(model, place == RUN_HERE)->steps[step];
    *out = (struct run_step_view){
        .id = row->id != NULL ? row->id : "?",
        .title = row->title != NULL ? row->title : "?",
        .state = run_step_state(row),
        .code = row->code,
        .took_ns = row->took_ns,
        .for_ns = model_age_or_none(model, row->since.mono_ns),
        .since_at_ns = row->since.at_ns,
        .text = row->text,
        .counts = row->counts,
    };
    if (row->state == ACT_STEP_RUNNING && out->for_ns > 0) {
        /* Our own step's status has the time until then. Other processes report the sum. */
        out->took_ns = wide_add(place == RUN_HERE ? row->took_ns : 0, out->for_ns);
    }
}

void view_run_phases(const struct model *model, enum run_place place, struct run_phases *out)
{
    const struct run_row *run = run_at(model, place == RUN_HERE);
    run_phases_read(run->raw_totals, out);
    for (uint32_t i = 0; run->raw_totals == NULL && i < run->step_count; i++) {
        const struct run_step_row *step = &run->steps[i];
        run_phases_add(out, (struct counted_step){step->id, i, run_step_state(step),
                                                  step->since.at_ns, step->took_ns, step->text});
    }
    run_phases_label(out, model->alloc);
}

void run_add_time_left(const struct run_view *run, char *text, size_t text_bytes)
{
    if (run->left_ns > 0) {
        bool is_long = run->left_ns > 90 * NS_PER_S;
        line_add(text, text_bytes, ", about ");
        line_count(text, text_bytes,
                   is_long ? run->left_ns / NS_PER_MINUTE + 1
                           : (run->left_ns / (5 * NS_PER_S) + 1) * 5);
        line_add(text, text_bytes, is_long ? "m left" : "s left");
    }
}

bool view_knows_step(const struct model *model, const struct evt_step *event)
{
    const struct run_row *run = run_at(model, false);
    const char *next = event->next_states != NULL ? event->next_states : "";
    if (run == NULL || !text_equal(run->run, event->run) || event->index < 0 ||
        event->index >= (int64_t)run->step_count - (int64_t)strlen(next)) {
        return false;
    }
    const struct run_step_row *row = &run->steps[event->index];
    for (size_t i = 0; next[i] != '\0'; i++) {
        if (STEP_LETTERS[run_step_state(&row[i + 1])] != next[i]) {
            return false;
        }
    }
    return text_equal(row->id, event->id) && row->state == event->state &&
           row->code == event->code && text_equal(row->text, event->text);
}

void view_holder(const struct model *model, struct holder_view *out)
{
    *out = (struct holder_view){.beat_ns = -1};
    if (model->holder_count > 0) {
        const struct holder_row *row = &model->holders[0];
        *out = (struct holder_view){.state = row->state,
                                    .operator_name = row->operator_name,
                                    .host = row->host,
                                    .run = row->run,
                                    .beat_ns = model_age_or_none(model, row->beat_mono_ns),
                                    .text = row->text};
    }
    /* A lock that expires keeps its value, so no event says that it is free. */
    if (out->state == LOCK_OTHERS && out->beat_ns > RUN_LOST_NS) {
        *out = (struct holder_view){.state = LOCK_FREE, .beat_ns = out->beat_ns};
    }
}

/* ---- one line ---- */

static void add(struct acting_view *out, const char *text)
{
    line_add(out->text, sizeof(out->text), text != NULL ? text : "?");
}

static void add_count(struct acting_view *out, const char *before, uint32_t count,
                      const char *after)
{
    if (count > 0) {
        add(out, before);
        line_count(out->text, sizeof(out->text), count);
        add(out, after);
    }
}

static void add_age(struct acting_view *out, const char *before, int64_t age_ns)
{
    char age[DURATION_TEXT_BYTES];
    duration_print_age(age, age_ns);
    add(out, before);
    add(out, age);
    add(out, " ago");
}

static void put_summary(struct acting_view *out, const struct run_view *run)
{
    add(out, run->operator_name);
    add(out, " on ");
    add(out, run->host);
    add(out, ": ");
    add(out, run->verb);
    if (run->from != NULL && run->to != NULL) {
        add(out, " ");
        add(out, run->from);
        add(out, " -> ");
        add(out, run->to);
    }
    if (out->needs_approval) {
        add(out, " WAITS FOR APPROVAL");
    } else if (run->state == ACT_STOPPED) {
        add(out, " STOPPED: ");
        line_count(out->text, sizeof(out->text), run->done);
        add(out, " done");
        add_count(out, ", ", run->unsure, " unsure");
        add_count(out, ", ", run->refused, " refused");
        add_count(out, ", ", run->not_started, " not started");
    } else if (run->is_parallel) {
        add(out, ", ");
        line_count(out->text, sizeof(out->text), run->done);
        add_count(out, " of ", run->steps, " steps done");
        add_count(out, ", ", run->running, " running");
        add_count(out, ", ", run->unsure, " unsure");
        add_count(out, ", ", run->refused, " refused");
    } else if (run->current < run->known) {
        add_count(out, ", step ", run->current + 1, " of ");
        line_count(out->text, sizeof(out->text), run->steps);
    } else if (run->done > 0) { /* between two steps */
        add_count(out, ", ", run->done, " of ");
        line_count(out->text, sizeof(out->text), run->steps);
        add(out, " steps done");
    }
    if (run->is_lost || run->is_overdue) {
        add_age(out, ", stopped reporting ", run->contact_ns);
    } else if (!out->needs_approval) {
        run_add_time_left(run, out->text, sizeof(out->text));
    }
}

static void put_brief(struct acting_view *out, const struct run_view *run)
{
    line_set(out->brief, sizeof(out->brief), run->operator_name != NULL ? run->operator_name : "?");
    line_add(out->brief, sizeof(out->brief), ": ");
    line_add(out->brief, sizeof(out->brief), run->verb != NULL ? run->verb : "?");
    if (run->state == ACT_STOPPED || run->is_lost) {
        line_add(out->brief, sizeof(out->brief), run->is_lost ? " LOST" : " STOPPED");
    } else if (run->is_overdue) {
        line_add(out->brief, sizeof(out->brief), " SILENT");
    } else if (out->needs_approval) {
        line_add(out->brief, sizeof(out->brief), " NEEDS APPROVAL");
    } else if (run->steps > 0) {
        uint32_t at = run->current < run->known && !run->is_parallel ? run->current + 1 : run->done;
        line_add(out->brief, sizeof(out->brief), " ");
        line_count(out->brief, sizeof(out->brief), at);
        line_add(out->brief, sizeof(out->brief), "/");
        line_count(out->brief, sizeof(out->brief), run->steps);
        run_add_time_left(run, out->brief, sizeof(out->brief));
    }
}

bool run_is_open(const struct run_view *run)
{
    return run->run != NULL && (run->state == ACT_RUNNING || run->state == ACT_STOPPED) &&
           run->contact_ns < RUN_OPEN_NS;
}

/* A later run has taken the lock from a run that went silent, so that run cannot continue. */
static bool is_superseded(const struct run_view *run, const struct run_view *other)
{
    return run->is_lost && other->run != NULL && other->state != ACT_REFUSED &&
           strcmp(run->run, other->run) < 0;
}

/* A killed run's remote reports can be newer than its local journal. Only a report from after this
 * process found the journal abandoned shows that another process has resumed the run. */
void view_runs(const struct model *model, struct run_view runs[RUN_PLACES])
{
    struct run_view *here = &runs[RUN_HERE];
    struct run_view *there = &runs[RUN_ELSEWHERE];
    bool is_same = view_run(model, RUN_HERE, here);
    is_same = view_run(model, RUN_ELSEWHERE, there) && is_same && text_equal(here->run, there->run);
    bool has_ended = there->state == ACT_DONE || there->state == ACT_GIVEN_UP;
    bool is_outdated = is_same && has_ended && here->state == ACT_STOPPED;
    if (is_same && !is_outdated &&
        (here->state == ACT_RUNNING || there->contact_ns >= here->reported_ns)) {
        there->run = NULL;
    } else if (is_same) {
        here->run = NULL;
    } else if (there->run != NULL && is_superseded(there, here)) {
        there->run = NULL;
    }
    /* A repair leaves nothing to resume, and must not be taken for the last run of an outage. */
    for (enum run_place place = RUN_HERE; place < RUN_PLACES; place++) {
        struct run_view *run = &runs[place];
        if ((run->traits & RUN_ONLY_REPAIRS) != 0 && (run->state != ACT_RUNNING || run->is_lost)) {
            run->run = NULL;
        }
    }
}

bool view_last_run(const struct model *model, struct run_view *out)
{
    struct run_view runs[RUN_PLACES];
    view_runs(model, runs);
    *out = (struct run_view){0};
    for (enum run_place place = RUN_HERE; place < RUN_PLACES; place++) {
        const struct run_view *run = &runs[place];
        bool is_over = run->run != NULL && run->state != ACT_RUNNING;
        if (is_over && (out->run == NULL || strcmp(run->run, out->run) > 0)) {
            *out = *run;
        }
    }
    return out->run != NULL;
}

/* Failed steps of streams, and Kubernetes steps, may be open beside it. */
static bool find_approval(const struct model *model, enum run_place place,
                          const struct run_view *run, struct run_step_view *out)
{
    uint32_t left =
        run->run != NULL && run->state == ACT_RUNNING && !run->is_lost ? run->running : 0;
    for (uint32_t i = run->current; left > 0 && i < run->known; i++) {
        view_run_step(model, place, i, out);
        if (out->state != ACT_STEP_RUNNING) {
            continue;
        }
        /* The step has no text until its request is stored. */
        if (step_class_of(out->id).role == STEP_ROLE_AWAITS_APPROVAL) {
            return out->text != NULL && out->text[0] != '\0';
        }
        left--;
    }
    return false;
}

bool view_approval(const struct model *model, struct approval_view *out)
{
    struct run_view runs[RUN_PLACES];
    view_runs(model, runs);
    for (enum run_place place = RUN_HERE; place < RUN_PLACES; place++) {
        if (find_approval(model, place, &runs[place], &out->step)) {
            out->place = place;
            out->run = runs[place].run;
            return true;
        }
    }
    return false;
}

bool step_has_failed(const char *id, enum act_step_state state)
{
    if (id == NULL || (state != ACT_STEP_UNSURE && state != ACT_STEP_REFUSED)) {
        return false;
    }
    enum phase phase = step_class_of(id).phase;
    return phase != PHASE_FREEZE && phase != PHASE_UNFREEZE && phase != PHASE_SECRETS;
}

bool view_failed_step(const struct model *model, enum run_place place, struct run_step_view *out)
{
    struct run_view run;
    bool is_running = view_run(model, place, &run) && run.state == ACT_RUNNING && !run.is_lost;
    if (!is_running || run.unsure + run.refused == 0) {
        return false;
    }
    const struct run_row *row = run_at(model, place == RUN_HERE);
    const struct run_step_row *first = NULL;
    for (const struct run_step_row *step = row->steps; step < row->steps + run.known; step++) {
        bool is_new = step->since.mono_ns > wide_add(row->since.mono_ns, -NS_PER_S);
        if (is_new && step_has_failed(step->id, step->state) &&
            (first == NULL || step->since.mono_ns < first->since.mono_ns)) {
            first = step;
        }
    }
    if (first != NULL) {
        view_run_step(model, place, (uint32_t)(first - row->steps), out);
    }
    return first != NULL;
}

/* Describe the lock's holder when its run is unknown. */
static void put_holder(struct acting_view *out, const struct holder_view *holder)
{
    out->is_acting = holder->beat_ns <= RUN_LOST_NS;
    out->severity = out->is_acting ? SEV_INFO : SEV_WARN;
    bool is_observer = lock_run_is_brief(holder->run);
    out->hides_advice = out->is_acting && !is_observer;
    const char *who = is_observer ? "the observer" : holder->operator_name;
    add(out, who);
    add(out, " on ");
    add(out, holder->host);
    add(out, is_observer ? " has the lock to maintain mirrors" : " has the lock, run ");
    add(out, is_observer ? "" : holder->run);
    if (out->severity == SEV_WARN) {
        add_age(out, ", stopped reporting ", holder->beat_ns);
    }
    line_set(out->brief, sizeof(out->brief), who != NULL ? who : "?");
    line_add(out->brief, sizeof(out->brief), " has the lock");
}

/* The lock is polled, so it can still name a run that is known to be done. */
static bool is_done(const struct run_view runs[RUN_PLACES], const char *run)
{
    bool is_it = false;
    for (enum run_place place = RUN_HERE; place < RUN_PLACES && run != NULL; place++) {
        is_it = is_it || (text_equal(runs[place].run, run) && runs[place].state == ACT_DONE);
    }
    return is_it;
}

void view_acting(const struct model *model, struct acting_view *out)
{
    struct run_view runs[RUN_PLACES];
    struct holder_view holder;
    const struct run_view *shown = NULL;
    *out = (struct acting_view){.severity = SEV_OK};
    view_runs(model, runs);
    for (enum run_place place = RUN_HERE; place < RUN_PLACES; place++) {
        /* Prefer a running run to a stopped one, and ours to another process's. */
        if (run_is_open(&runs[place]) &&
            (shown == NULL || (shown->state == ACT_STOPPED && runs[place].state == ACT_RUNNING))) {
            shown = &runs[place];
        }
    }
    view_holder(model, &holder);
    bool is_reported = holder.state == LOCK_OTHERS || holder.state == LOCK_OURS;
    bool is_held =
        (is_reported && holder.beat_ns <= RUN_LOST_NS) || /* a silent one has lost it */
        (holder.state == LOCK_SILENT && holder.run != NULL && holder.beat_ns < RUN_OPEN_NS);
    is_held = is_held && !is_done(runs, holder.run);
    if (is_held && (shown == NULL || ((shown->state == ACT_STOPPED || shown->is_lost) &&
                                      !text_equal(shown->run, holder.run)))) {
        put_holder(out, &holder);
    } else if (shown != NULL) {
        out->is_here = shown == &runs[RUN_HERE];
        out->is_acting = shown->state == ACT_RUNNING && !shown->is_lost; /* else advice is wanted */
        out->hides_advice = out->is_acting && !lock_run_is_brief(shown->run);
        struct run_step_view step;
        enum run_place place = out->is_here ? RUN_HERE : RUN_ELSEWHERE;
        out->needs_approval = find_approval(model, place, shown, &step);
        out->failed_step = view_failed_step(model, place, &step) ? step.id : NULL;
        out->severity =
            out->is_acting && !shown->is_overdue && !out->needs_approval ? SEV_INFO : SEV_WARN;
        put_summary(out, shown);
        put_brief(out, shown);
    }
}
