/*
 * source_runs.c - the reports of runs, their steps and the lock.
 *
 * Why:   two people must not act at once, so every console must show an active run.
 * How:   a new run replaces the previous one at the same place; a late report of an older run is
 *        ignored.
 * Rules: another process's run is known only from its reports. Silence ages it, but never ends it.
 *        All numbers are untrusted.
 * See:   include/farshore/core/views/view_run.h
 */
#include <string.h>

#include "core/health/run_effects.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/run_outcome.h"
#include "farshore/core/health/view_gap.h"
#include "farshore/core/model/log_parts.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_run.h"
#include "source.h"

#define LOG_AGE_MAX_NS (10 * NS_PER_S) /* older reports are applied, but not logged */

static int64_t age_of(int64_t age_ns)
{
    return wide_clamp(age_ns, 0, MONO_MAX_NS);
}

static struct since since_of(const struct model *model, int64_t age_ns)
{
    if (age_ns < 0) {
        return (struct since){NEVER, 0};
    }
    return (struct since){model->mono_ns - age_of(age_ns), wide_add(model->at_ns, -age_of(age_ns))};
}

static const char *or_else(const char *text, const char *other)
{
    return text != NULL ? text : other;
}

/* ---- runs ---- */

static void free_steps(struct model *model, struct run_row *row)
{
    for (uint32_t i = 0; i < row->step_count; i++) {
        model_free_text(model, &row->steps[i].id);
        model_free_text(model, &row->steps[i].title);
        model_free_text(model, &row->steps[i].text);
        model_set_raw(model, &row->steps[i].counts, NULL);
    }
    alloc_release(model->alloc, row->steps, row->step_capacity * sizeof(*row->steps));
    run_drop_derived(model, row);
    row->steps = NULL;
    row->step_count = 0;
    row->step_capacity = 0;
}

static void set_totals(struct model *model, struct run_row *row, const char *text)
{
    model_set_raw(model, &row->raw_totals, text);
    run_totals_read(row->raw_totals, &row->totals);
    row->ends_at_ns = 0;
}

static void free_run(struct model *model, struct run_row *row)
{
    char **texts[] = {&row->run,  &row->verb, &row->from,   &row->to,      &row->operator_name,
                      &row->host, &row->text, &row->reason, &row->sentence};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        model_free_text(model, texts[i]);
    }
    model_set_raw(model, &row->raw_counts, NULL);
    model_set_raw(model, &row->except, NULL);
    set_totals(model, row, NULL);
    free_steps(model, row);
}

/*
 * The run's row; NULL if out of memory, or if the run is older than the stored one. An older run
 * may be resumed, so it is accepted here if the stored one has ended, and elsewhere if its report
 * is newer.
 */
static struct run_row *take_run(struct model *model, const struct evt_run *event, bool *is_new)
{
    struct run_row *row = run_at(model, event->is_here);
    *is_new = row == NULL || !text_equal(row->run, event->run);
    bool is_older = row != NULL && *is_new && strcmp(or_else(row->run, ""), event->run) > 0;
    bool is_open = row != NULL && (row->state == ACT_RUNNING || row->state == ACT_STOPPED);
    if (is_older &&
        (event->is_here ? is_open
                        : model->mono_ns - age_of(event->age_ns) <= row->received_mono_ns)) {
        return NULL; /* ids begin with their time */
    }
    if (row == NULL) {
        if (!model_make_room(model, (void **)&model->runs, model->run_count, &model->run_capacity,
                             sizeof(*model->runs))) {
            return NULL;
        }
        row = &model->runs[model->run_count++];
        memset(row, 0, sizeof(*row));
        row->is_here = event->is_here;
    } else if (*is_new) {
        free_run(model, row);
    }
    return row;
}

/* Another process's run may be known as DONE before its last steps are, which may be any of its steps. */
static bool lacks_last_steps(const struct model *model, const struct run_row *row)
{
    struct gap_view gap;
    return !row->is_here && row->state == ACT_DONE && row->step_count > 0 &&
           (row->steps[row->step_count - 1].state != ACT_STEP_DONE ||
            row->counts[ACT_STEP_RUNNING] > 0 ||
            (view_gap(model, RUN_ELSEWHERE, &gap) && gap.open > 0));
}

/* Log the pause in writes, for recordings and postmortems. */
static void log_gap(struct model *model, const struct run_row *row)
{
    struct gap_view gap;
    char text[GAP_TEXT_BYTES];
    if (!lacks_last_steps(model, row) &&
        view_gap(model, row->is_here ? RUN_HERE : RUN_ELSEWHERE, &gap)) {
        gap_print(text, &gap);
        CHANGE(model, gap.open > 0 ? SEV_CRIT : SEV_INFO, text);
    }
}

/* "failover rg1 -> rg2"; "retire rg1", which is about one region. */
static void print_run_name(const struct run_row *row, char out[CHANGE_TEXT_BYTES])
{
    const char *from = row->from, *to = row->to;
    bool is_of_from = (row->traits & RUN_ONLY_FENCES) != 0 ||
                      text_equal(row->verb, name_of(&names_plan_verb, VERB_UNFENCE)) ||
                      text_equal(row->verb, name_of(&names_plan_verb, VERB_RETIRE)) ||
                      text_equal(row->verb, name_of(&names_plan_verb, VERB_CLEAR)) ||
                      text_equal(row->verb, name_of(&names_plan_verb, VERB_OFFLINE));
    run_switch_route(row->verb, &from, &to);
    line_set(out, CHANGE_TEXT_BYTES, or_else(row->verb, "a run"));
    if (!run_has_route(row->verb)) {
        return;
    }
    if (from != NULL) {
        LINE_ADD(out, CHANGE_TEXT_BYTES, " ", from);
    }
    if (to != NULL && (from == NULL || !is_of_from)) {
        LINE_ADD(out, CHANGE_TEXT_BYTES, from != NULL ? " -> " : " to ", to);
    }
}

/* A long outcome and the remarks get their own lines, so that no number is cut off. */
static void log_done(struct model *model, const struct run_row *row, const char *name,
                     const char *who)
{
    static const char done[] = LOG_RUN_DONE;
    char outcome[RUN_OUTCOME_BYTES];
    const char *remarks = run_outcome_split(row->text, outcome);
    bool is_joined = outcome[0] != '\0' && strlen(name) + strlen(who) + strlen(outcome) +
                                                   sizeof(done) + strlen(" by : ") <=
                                               CHANGE_TEXT_BYTES;
    CHANGE(model, SEV_OK, name, " by ", who, done, is_joined ? ": " : "", is_joined ? outcome : "");
    if (!is_joined && outcome[0] != '\0') {
        NOTE(model, SEV_INFO, or_else(row->verb, "a run"), LOG_CONTINUED, outcome);
    }
    if (remarks[0] != '\0') {
        NOTE(model, SEV_WARN, or_else(row->verb, "a run"), ": ", remarks);
    }
}

static void give_to_run(struct change_row *line, const struct run_row *row, enum effect effect)
{
    if (line != NULL) {
        line->run = run_number(row);
        line->effect = effect;
    }
}

static void log_run(struct model *model, const struct run_row *row, int64_t age_ns)
{
    if (!row->is_here && age_ns >= LOG_AGE_MAX_NS) {
        return; /* the top lines show it, with its age */
    }

    char name[CHANGE_TEXT_BYTES];
    const char *who = or_else(row->operator_name, "?");
    const char *text = or_else(row->text, "");
    const char *colon = text[0] != '\0' ? ": " : "";
    print_run_name(row, name);
    switch (row->state) {
    case ACT_RUNNING:
        give_to_run(CHANGE(model, SEV_WARN, who, " on ", or_else(row->host, "?"), " began ", name),
                    row, EFFECT_RUN);
        break;
    case ACT_DONE:
        log_done(model, row, name, who);
        log_gap(model, row);
        break;
    case ACT_STOPPED:
        CHANGE(model, SEV_CRIT, name, " by ", who, " STOPPED", colon, text);
        log_gap(model, row);
        break;
    case ACT_REFUSED:
        CHANGE(model, SEV_WARN, name, " by ", who, " was REFUSED", colon, text);
        break;
    case ACT_GIVEN_UP:
        CHANGE(model, SEV_WARN, name, " was GIVEN UP", colon, text);
        break;
    }
}

static void apply_run(struct model *model, const struct event *any)
{
    const struct evt_run *event = &any->u.run;
    bool is_new = false;
    if (!model_is_name(event->run)) {
        return;
    }
    struct run_row *row = take_run(model, event, &is_new);
    if (row == NULL) {
        return;
    }
    bool is_other_state = is_new || row->state != event->state;
    model_set_text(model, &row->run, event->run);
    model_set_text(model, &row->verb, event->verb);
    row->traits = run_traits_of(row->verb);
    model_set_text(model, &row->from, event->from);
    model_set_text(model, &row->to, event->to);
    model_set_text(model, &row->operator_name, event->operator_name);
    model_set_text(model, &row->host, event->host);
    model_set_text(model, &row->text, event->text);
    model_set_text(model, &row->reason, event->reason);
    model_set_text(model, &row->sentence, event->sentence);
    model_set_raw(model, &row->raw_counts, event->counts);
    row->steps_all = wide_count(event->steps);
    row->state = event->state;
    row->has_failed_again = event->has_failed_again;
    row->is_lasting = event->is_lasting;
    model_set_raw(model, &row->except, event->except);
    row->link_ns = event->link_ns;
    int64_t contact_ns = model->mono_ns - (event->is_here ? 0 : age_of(event->age_ns));
    row->received_mono_ns = is_new ? contact_ns : wide_later(row->received_mono_ns, contact_ns);
    if (is_new && !event->is_here && model->holder_count > 0 &&
        text_equal(model->holders[0].run, row->run)) {
        row->received_mono_ns = wide_later(contact_ns, model->holders[0].beat_mono_ns);
    }
    if (is_other_state && row->state == ACT_RUNNING) { /* another process may have resumed it */
        set_totals(model, row, NULL);
    }
    if (is_other_state) {
        row->since = since_of(model, age_of(event->age_ns));
        log_run(model, row, age_of(event->age_ns));
    }
}

static void apply_totals(struct model *model, const struct event *any)
{
    struct run_row *row = run_at(model, false);
    if (row != NULL && text_equal(row->run, any->u.run_totals.run)) {
        set_totals(model, row, any->u.run_totals.totals);
    }
}

/* ---- steps ---- */

/* Their times and results are unknown. An unknown letter ends the list. */
static void take_next_states(struct model *model, struct run_row *row, const struct evt_step *event)
{
    static const char letters[] = STEP_LETTERS;
    int64_t index = event->index + 1;
    for (const char *at = event->next_states; at != NULL && *at != '\0'; at++, index++) {
        const char *letter = strchr(letters, *at);
        if (letter == NULL || !run_reach_step(model, row, index)) {
            return;
        }
        enum act_step_state state = (enum act_step_state)(letter - letters);
        struct run_step_row *step = &row->steps[index];
        if (step->state != state || run_step_state(step) != state) {
            run_set_step_state(row, (uint32_t)index, state);
            model_free_text(model, &step->text);
            model_set_raw(model, &step->counts, NULL);
            step->code = 0;
            step->took_ns = 0;
            step->since = (struct since){NEVER, 0};
        }
    }
}

static bool is_running_approval(const struct evt_step *event)
{
    return event->state == ACT_STEP_RUNNING &&
           step_class_of(event->id).role == STEP_ROLE_AWAITS_APPROVAL;
}

/* A result that is too long for one line continues on a second, from its first "; ". */
static void log_step_done(struct model *model, const char *id, const char *text)
{
    char first[RUN_OUTCOME_BYTES];
    const char *rest = run_outcome_split(text, first);
    if (rest[0] == '\0' ||
        strlen(id) + strlen(text) + sizeof("step  is done: ") <= CHANGE_TEXT_BYTES) {
        NOTE_OF(model, TOPIC_STEP, SEV_INFO, "step ", id, " is done", text[0] != '\0' ? ": " : "",
                text);
        return;
    }
    NOTE_OF(model, TOPIC_STEP, SEV_INFO, "step ", id, " is done: ", first);
    NOTE_OF(model, TOPIC_STEP, SEV_INFO, "step ", id, LOG_CONTINUED, rest);
}

static void log_step(struct model *model, const struct evt_step *event)
{
    const char *id = or_else(event->id, "?");
    const char *text = or_else(event->text, "");
    const char *colon = text[0] != '\0' ? ": " : "";
    if (event->state == ACT_STEP_DONE) {
        log_step_done(model, id, text);
    } else if (event->state == ACT_STEP_UNSURE) {
        NOTE_OF(model, TOPIC_STEP, SEV_CRIT, "step ", id, " is UNSURE, and may still take effect",
                colon, text);
    } else if (event->state == ACT_STEP_REFUSED) {
        bool is_critical = step_has_failed(id, event->state);
        NOTE_OF(model, TOPIC_STEP, is_critical ? SEV_CRIT : SEV_WARN, "step ", id, " was REFUSED",
                colon, text);
    } else if (is_running_approval(event) && text[0] != '\0') {
        NOTE_OF(model, TOPIC_STEP, SEV_WARN, "step ", id, " is waiting", colon, text);
    }
}

/* A waiting approval repeats its text as a reminder; only the first one is logged. */
static bool is_approval_request(const struct run_step_row *step, const struct evt_step *event)
{
    return is_running_approval(event) && !text_equal(step->text, event->text);
}

static void apply_step(struct model *model, const struct event *any)
{
    const struct evt_step *event = &any->u.step;
    bool is_logged = event->age_ns < 0 || event->age_ns >= LOG_AGE_MAX_NS;
    bool is_both =
        model->run_count == RUN_PLACES && text_equal(model->runs[0].run, model->runs[1].run);
    for (uint32_t i = 0; event->run != NULL && i < model->run_count; i++) {
        struct run_row *row = &model->runs[i];
        if (!text_equal(row->run, event->run) || !run_reach_step(model, row, event->index)) {
            continue;
        }
        struct run_step_row *step = &row->steps[event->index];
        if ((step->state != event->state || is_approval_request(step, event)) && !is_logged) {
            uint64_t lines = model->lines;
            log_step(model, event);
            for (size_t k = view_changes_after(model, lines);
                 k > 0 && event->state == ACT_STEP_DONE; k--) {
                give_to_run(change_at(model, k - 1), row, EFFECT_STEP);
            }
            is_logged = true; /* once, even if the run has both rows */
        }
        bool was_waiting =
            model_age(model, row->since.mono_ns) < LOG_AGE_MAX_NS && lacks_last_steps(model, row);
        run_set_step(model, row, (uint32_t)event->index, event->id, event->state);
        model_set_text(model, &step->title, event->title);
        model_set_text(model, &step->text, event->text);
        model_set_raw(model, &step->counts, event->counts);
        step->code = event->code;
        step->took_ns = wide_count(event->took_ns);
        step->since = since_of(model, event->age_ns);
        if (event->age_ns >= 0 && !is_both) { /* else it may be our own; the lock decides */
            row->received_mono_ns = wide_later(row->received_mono_ns, step->since.mono_ns);
        }
        take_next_states(model, row, event);
        if (was_waiting && !is_both && row->step_count == row->steps_all) {
            log_gap(model, row);
        }
    }
}

/* ---- the lock ---- */

static bool is_known(enum lock_state state)
{
    return state == LOCK_FREE || state == LOCK_OTHERS || state == LOCK_OURS;
}

static void apply_lock(struct model *model, const struct event *any)
{
    const struct evt_lock *event = &any->u.lock;
    if (model->holder_count == 0) {
        if (!model_make_room(model, (void **)&model->holders, 0, &model->holder_capacity,
                             sizeof(*model->holders))) {
            return;
        }
        model->holders[model->holder_count++] = (struct holder_row){.beat_mono_ns = NEVER};
    }
    struct holder_row *row = &model->holders[0];
    row->state = event->state;
    model_set_text(model, &row->text, event->text);
    if (!is_known(event->state)) {
        return; /* keep the last holder, with its age */
    }
    bool is_free = event->state == LOCK_FREE;
    model_set_text(model, &row->operator_name, is_free ? NULL : event->operator_name);
    model_set_text(model, &row->host, is_free ? NULL : event->host);
    model_set_text(model, &row->run, is_free ? NULL : event->run);
    row->beat_mono_ns = event->age_ns < 0 ? NEVER : model->mono_ns - age_of(event->age_ns);
    for (uint32_t i = 0; i < model->run_count; i++) {
        struct run_row *run = &model->runs[i];
        if (event->state == LOCK_OTHERS && !run->is_here && text_equal(run->run, event->run)) {
            run->received_mono_ns = wide_later(run->received_mono_ns, row->beat_mono_ns);
        }
    }
}

/* ---- unfinished moves ---- */

static void set_move(struct model *model, struct move_row *row, const struct evt_move *event)
{
    model_set_text(model, &row->verb, event->verb);
    row->traits = run_traits_of(row->verb);
    model_set_text(model, &row->from, event->from);
    model_set_text(model, &row->to, event->to);
    model_set_text(model, &row->account, event->account);
    model_set_text(model, &row->account_key, event->account_key);
    model_set_text(model, &row->stream, event->stream);
    model_set_text(model, &row->mirror, event->mirror);
}

static void apply_move(struct model *model, const struct event *any)
{
    const struct evt_move *event = &any->u.move;
    while (event->index == 0 && model->move_count > 0) {
        set_move(model, &model->moves[--model->move_count], &(struct evt_move){0});
    }
    if (model_is_name(event->stream) && model->move_count < MOVE_ROWS_MOST &&
        model_make_room(model, (void **)&model->moves, model->move_count, &model->move_capacity,
                        sizeof(*model->moves))) {
        model->moves[model->move_count] = (struct move_row){0};
        set_move(model, &model->moves[model->move_count++], event);
    }
}

/* ---- event types ---- */

static const struct event_field run_fields[] = {
    KEY_TEXT("run", run.run),
    TEXT("verb", run.verb),
    TEXT("from", run.from),
    TEXT("to", run.to),
    TEXT("operator_name", run.operator_name),
    TEXT("host", run.host),
    ENUM("state", run.state, names_act_state),
    BOOL("is_here", run.is_here),
    I64("steps", run.steps, UNIT_COUNT),
    I64("age_ns", run.age_ns, UNIT_NS),
    TEXT("text", run.text),
    TEXT("reason", run.reason),
    TEXT("sentence", run.sentence),
    BOOL("has_failed_again", run.has_failed_again),
    TEXT("counts", run.counts),
    I64("link_ns", run.link_ns, UNIT_NS),
    BOOL("is_lasting", run.is_lasting),
    TEXT("except", run.except),
};

static const struct event_field step_fields[] = {
    KEY_TEXT("run", step.run),
    KEY_TEXT("id", step.id),
    I64("index", step.index, UNIT_NONE),
    TEXT("title", step.title),
    ENUM("state", step.state, names_act_step_state),
    I64("code", step.code, UNIT_NONE),
    I64("took_ns", step.took_ns, UNIT_NS),
    I64("age_ns", step.age_ns, UNIT_NS),
    TEXT("text", step.text),
    TEXT("next_states", step.next_states),
    TEXT("counts", step.counts),
};

static const struct event_field totals_fields[] = {
    KEY_TEXT("run", run_totals.run),
    TEXT("totals", run_totals.totals),
};

static const struct event_field lock_fields[] = {
    ENUM("state", lock.state, names_lock_state),
    TEXT("operator_name", lock.operator_name),
    TEXT("host", lock.host),
    TEXT("run", lock.run),
    I64("age_ns", lock.age_ns, UNIT_NS),
    TEXT("text", lock.text),
};

static const struct event_field move_fields[] = {
    I64("index", move.index, UNIT_NONE),
    TEXT("verb", move.verb),
    TEXT("from", move.from),
    TEXT("to", move.to),
    TEXT("account", move.account),
    TEXT("account_key", move.account_key),
    TEXT("stream", move.stream),
    TEXT("mirror", move.mirror),
};

static const struct event_info events[] = {
    {.type = EVT_RUN,
     .name = "run",
     BODY(run),
     FIELDS(run_fields),
     .apply = apply_run,
     .is_apart = true},
    {.type = EVT_STEP,
     .name = "step",
     BODY(step),
     FIELDS(step_fields),
     .apply = apply_step,
     .is_apart = true},
    {.type = EVT_LOCK,
     .name = "lock",
     BODY(lock),
     FIELDS(lock_fields),
     .apply = apply_lock,
     .is_apart = true},
    {.type = EVT_RUN_TOTALS,
     .name = "run_totals",
     BODY(run_totals),
     FIELDS(totals_fields),
     .apply = apply_totals,
     .is_apart = true},
    {.type = EVT_MOVE,
     .name = "move",
     BODY(move),
     FIELDS(move_fields),
     .apply = apply_move,
     .is_apart = true},
};

/* ---- tables ---- */

static bool adopt_run(struct model *model, uint32_t row)
{
    model->runs[row].traits = run_traits_of(model->runs[row].verb);
    return model_is_name(model->runs[row].run);
}

#define ROW struct run_row
static const struct state_field run_columns[] = {
    COLUMN("run", run, STATE_TEXT),
    COLUMN("verb", verb, STATE_TEXT),
    COLUMN("from", from, STATE_TEXT),
    COLUMN("to", to, STATE_TEXT),
    COLUMN("operator", operator_name, STATE_TEXT),
    COLUMN("host", host, STATE_TEXT),
    COLUMN("text", text, STATE_TEXT),
    COLUMN("reason", reason, STATE_TEXT),
    COLUMN("sentence", sentence, STATE_TEXT),
    COLUMN_ENUM("state", state, names_act_state),
    COLUMN("is_here", is_here, STATE_BOOL),
    COLUMN("steps", steps_all, STATE_I64),
    COLUMN_SINCE("since", since),
    COLUMN("heard_mono_ns", received_mono_ns, STATE_TIME),
    COLUMN_ADDED("has_failed_again", has_failed_again, STATE_BOOL),
    COLUMN_ADDED("totals", raw_totals, STATE_RAW),
    COLUMN_DERIVED("ends_at_ns", ends_at_ns, STATE_I64),
    COLUMN_ADDED("counts", raw_counts, STATE_RAW),
    COLUMN_DERIVED("link_ns", link_ns, STATE_I64),
    COLUMN_ADDED("is_lasting", is_lasting, STATE_BOOL),
    COLUMN_ADDED("except", except, STATE_RAW),
};
#undef ROW

static const struct state_table run_table = {
    .id = 16,
    .name = "run",
    FIELDS(run_columns),
    ARRAY(struct model, runs, run_count, run_capacity),
    .most = RUN_PLACES,
    .adopt = adopt_run,
};

#define ROW struct run_step_row
static const struct state_field step_columns[] = {
    COLUMN("id", id, STATE_TEXT),
    COLUMN("title", title, STATE_TEXT),
    COLUMN("text", text, STATE_TEXT),
    COLUMN_ENUM("state", state, names_act_step_state),
    COLUMN("code", code, STATE_I64),
    COLUMN("took_ns", took_ns, STATE_I64),
    COLUMN_SINCE("since", since),
    COLUMN_ADDED("has_state", has_state, STATE_BOOL),
    COLUMN_ADDED("counts", counts, STATE_RAW),
};
#undef ROW

static const struct state_table step_table = {
    .id = 17,
    .name = "step",
    FIELDS(step_columns),
    .parent = &run_table,
    ARRAY(struct run_row, steps, step_count, step_capacity),
    .most = RUN_STEPS_MOST,
};

#define ROW struct holder_row
static const struct state_field holder_columns[] = {
    COLUMN_ENUM("state", state, names_lock_state),
    COLUMN("operator", operator_name, STATE_TEXT),
    COLUMN("host", host, STATE_TEXT),
    COLUMN("run", run, STATE_TEXT),
    COLUMN("text", text, STATE_TEXT),
    COLUMN("beat_mono_ns", beat_mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table holder_table = {
    .id = 18,
    .name = "holder",
    FIELDS(holder_columns),
    ARRAY(struct model, holders, holder_count, holder_capacity),
    .most = 1,
};

#define ROW struct move_row
static const struct state_field move_columns[] = {
    COLUMN("verb", verb, STATE_TEXT),
    COLUMN("from", from, STATE_TEXT),
    COLUMN("to", to, STATE_TEXT),
    COLUMN("account", account, STATE_TEXT),
    COLUMN("account_key", account_key, STATE_TEXT),
    COLUMN("stream", stream, STATE_TEXT),
    COLUMN_ADDED("mirror", mirror, STATE_TEXT),
};
#undef ROW

static bool adopt_move(struct model *model, uint32_t row)
{
    model->moves[row].traits = run_traits_of(model->moves[row].verb);
    return model_is_name(model->moves[row].stream);
}

static const struct state_table move_table = {
    .id = 43,
    .name = "move",
    FIELDS(move_columns),
    ARRAY(struct model, moves, move_count, move_capacity),
    .most = MOVE_ROWS_MOST,
    .adopt = adopt_move,
};

static void derive(struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        run_derive(model, &model->runs[i]);
    }
    if (change_upgrade(model)) {
        run_effects_upgrade(model);
    }
}

static void sweep(struct model *model)
{
    struct run_row *own = run_at(model, true);
    if (own != NULL && own->state == ACT_RUNNING) {
        own->ends_at_ns = run_extrapolate_end(own);
    }
    run_effects_review(model);
}

static void destroy(struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        run_drop_derived(model, &model->runs[i]);
    }
}

const struct source source_runs = {
    EVENTS(events),     TABLES(&run_table, &step_table, &holder_table, &move_table),
    .sweep = sweep,     .derive = derive,
    .destroy = destroy,
};
