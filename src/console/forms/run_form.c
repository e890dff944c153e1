/*
 * run_form.c - the form that shows a run's progress, or where the run stopped.
 *
 * How:   it reads only the model, so a replay shows the same. It has a bar and one line for each
 *        phase; under a phase are its first unsure or refused steps, and one that is running. A run
 *        that is done shows its outcome instead, and one that has stopped shows one cause.
 * See:   core/views/view_run.h; plan_form.c
 */
#include "run_form.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/formats/run_outcome.h"
#include "farshore/core/formats/run_totals.h"
#include "farshore/core/health/view_gap.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/util/name_fit.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_applications.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/core/views/view_return.h"
#include "farshore/report/guard_words.h"
#include "guard_lines.h"

#define BEFORE_SHOWN 60 /* steps listed before the current one */
#define MISSING_NAMED 3 /* applications */
#define STREAMS_NAMED 3 /* of those that stopped a run */
#define CAUSE_WORDS 30  /* with the next, they keep a stopped run's form within 120 words */
#define EFFECT_WORDS 20
#define TITLE_CHARS 74 /* that a form of 80 columns shows */
#define RECOMMENDED " (recommended)"
#define JOURNAL_MARK "Journal"

static enum severity severity_of(enum act_step_state state)
{
    switch (state) {
    case ACT_STEP_DONE:
        return SEV_OK;
    case ACT_STEP_UNSURE:
        return SEV_WARN;
    case ACT_STEP_REFUSED:
        return SEV_CRIT;
    case ACT_STEP_NOT_STARTED:
    case ACT_STEP_RUNNING:
        break;
    }
    return SEV_INFO;
}

/* "TITLE (took 152ms): 2.1s without writes; RESULT" */
static void put_step(const struct model *model, enum run_place place, uint32_t index,
                     const struct run_step_view *step, struct strbuf *out)
{
    char time[DURATION_TEXT_BYTES];
    struct approval_view approval;
    bool is_open = false;
    int64_t gap_ns = view_step_gap(model, place, index, &is_open);

    strbuf_put(out, step->title);
    if (step->took_ns > 0 && step->state != ACT_STEP_NOT_STARTED) {
        (void)duration_print_rtt(time, step->took_ns);
        strbuf_printf(out, " (%s %s)", step->state == ACT_STEP_RUNNING ? "running for" : "took",
                      time);
    }
    if (gap_ns >= 0) {
        (void)duration_print_rtt(time, gap_ns);
        strbuf_printf(out, ": %s without writes", time);
    }
    /* The text of a waiting approval is pinned at the top. */
    bool is_pinned = view_approval(model, &approval) && approval.step.id == step->id;
    if (step->text != NULL && step->text[0] != '\0' && !is_pinned) {
        strbuf_put(out, gap_ns >= 0 ? "; " : ": ");
        guard_put_number_last(step->text, out);
    }
}

/* is_in_phase: it is shown under the line of its phase. */
static void add_step(const struct model *model, enum run_place place, uint32_t index,
                     bool is_in_phase, struct ui_form *out)
{
    struct run_step_view step;
    char number[NUMBER_TEXT_BYTES];

    view_run_step(model, place, index, &step);
    const char *state = name_of(&names_act_step_state, step.state);
    TEXT_BUF(text);
    if (is_in_phase && step.state != ACT_STEP_RUNNING) {
        strbuf_printf(&text, "%s: ", state);
    }
    put_step(model, place, index, &step, &text);
    (void)snprintf(number, sizeof(number), is_in_phase ? "  step %u" : "%u", index + 1);
    ui_form_add(out, severity_of(step.state), is_in_phase ? number : state,
                is_in_phase ? "" : number, -1, text.text);
}

/* The step that is running or will run next; run->known if all are done. */
static uint32_t current_step(const struct model *model, enum run_place place,
                             const struct run_view *run)
{
    struct run_step_view step = {.state = ACT_STEP_DONE};
    uint32_t at = run->current < run->known ? run->current : 0;

    for (; at < run->known; at++) {
        view_run_step(model, place, at, &step);
        if (step.state != ACT_STEP_DONE) {
            break;
        }
    }
    return at;
}

static void add_steps(const struct model *model, enum run_place place, const struct run_view *run,
                      uint32_t present, struct ui_form *out)
{
    uint32_t first = present > BEFORE_SHOWN ? present - BEFORE_SHOWN : 0;
    char text[64];

    if (present == run->known) { /* all are done: list the last steps */
        first = run->known > FORM_LINES - 10 ? run->known - (FORM_LINES - 10) : 0;
    }
    if (first > 0) {
        (void)snprintf(text, sizeof(text), "%u earlier steps are not listed", first);
        ui_form_add(out, SEV_INFO, "...", "", -1, text);
    }
    for (uint32_t i = first; i < run->known && out->line_count < FORM_LINES; i++) {
        out->follow = i == present ? out->line_count : out->follow;
        add_step(model, place, i, false, out);
    }
}

/* "1,204 of 2,424 steps" */
static void put_share(int64_t done, int64_t steps, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];

    (void)number_print_grouped(number, done);
    STRBUF_PUT(out, number, " of ");
    phase_put_count(steps, "step", out);
}

static void add_phase(const struct phase_total *progress, bool is_running, struct ui_form *out)
{
    int64_t failed = wide_add(progress->unsure, progress->refused);
    enum act_step_state state = progress->refused > 0               ? ACT_STEP_REFUSED
                                : progress->unsure > 0              ? ACT_STEP_UNSURE
                                : progress->running > 0             ? ACT_STEP_RUNNING
                                : progress->done == progress->steps ? ACT_STEP_DONE
                                                                    : ACT_STEP_NOT_STARTED;
    struct ui_form_line head = {.severity = severity_of(state), .age_ns = -1};

    head.is_minor = state == ACT_STEP_NOT_STARTED && progress->done == 0;
    text_copy(head.mark, sizeof(head.mark),
              state == ACT_STEP_NOT_STARTED && progress->done > 0
                  ? (is_running ? "RUNNING" : "PARTLY DONE")
                  : name_of(&names_act_step_state, state));
    TEXT_BUF(text);
    text_copy(head.title, sizeof(head.title), progress->label);
    put_share(progress->done, progress->steps, &text);
    if (progress->running > 1) {
        strbuf_printf(&text, "; %lld running", (long long)progress->running);
    }
    if (failed > PHASE_FAILED_MOST) {
        strbuf_printf(&text, "; %lld failed or unsure, ^R lists all", (long long)failed);
    }
    ui_form_add_text(out, &head, text.text);
}

static void add_phases(const struct model *model, enum run_place place, const struct run_view *run,
                       uint32_t present, struct ui_form *out)
{
    struct run_phases phases;

    view_run_phases(model, place, &phases);
    for (const struct phase_total *row = phases.rows; row < phases.rows + phases.count; row++) {
        int64_t shown[PHASE_FAILED_MOST + 1];
        int64_t count = wide_clamp(wide_add(row->unsure, row->refused), 0, PHASE_FAILED_MOST);
        size_t line = out->line_count;
        memcpy(shown, row->failed, sizeof(row->failed));
        if (row->running > 0) {
            shown[count++] = row->active;
        }
        out->follow = out->follow == 0 && row->done < row->steps ? line : out->follow;
        add_phase(row, run->state == ACT_RUNNING, out);
        for (int64_t i = 0; i < count && shown[i] >= 0 && shown[i] < run->known; i++) {
            out->follow = shown[i] == present ? line : out->follow;
            add_step(model, place, (uint32_t)shown[i], true, out);
        }
    }
}

static int least(int chars, size_t length)
{
    return length < (size_t)chars ? (int)length : chars;
}

/* The title includes the progress, because it may be all that is visible. */
static void set_title(const struct run_view *run, uint32_t present, struct ui_form *out)
{
    char verb[24] = "RUN";
    char step[NUMBER_TEXT_BYTES], steps[NUMBER_TEXT_BYTES], at[2 * NUMBER_TEXT_BYTES + 16] = "";

    for (size_t i = 0; run->verb != NULL && run->verb[i] != '\0' && i + 1 < sizeof(verb); i++) {
        verb[i] = (char)toupper((unsigned char)run->verb[i]);
        verb[i + 1] = '\0';
    }
    bool is_parallel = run->state == ACT_RUNNING && run->is_parallel;
    (void)number_print_grouped(step, is_parallel ? run->done : present + 1);
    (void)number_print_grouped(steps, run->steps);
    if (is_parallel || present < run->known) {
        (void)snprintf(at, sizeof(at), is_parallel ? ", %s of %s done" : " at step %s of %s", step,
                       steps);
    }
    const char *state = run->is_lost ? "NO CONTACT" : name_of(&names_act_state, run->state);
    const char *const regions[] = {run->from != NULL ? run->from : "?",
                                   run->to != NULL ? run->to : "?"};
    const struct name_set both = {regions, ARRAY_COUNT(regions), sizeof(*regions)};
    int chars =
        (TITLE_CHARS - (int)(strlen(verb) + strlen(state) + strlen(at) + strlen("  ->   ")));
    char from[NAME_FIT_BYTES], to[NAME_FIT_BYTES];
    TEXT_BUF(title);
    strbuf_put(&title, verb);
    if (run_has_route(run->verb)) {
        int from_chars = chars - least(chars / 2, strlen(regions[1]));
        int to_chars = chars - least(chars / 2, strlen(regions[0]));
        STRBUF_PUT(&title, " ", name_fit(regions[0], &both, from_chars, "…", from), " -> ",
                   name_fit(regions[1], &both, to_chars, "…", to));
    }
    STRBUF_PUT(&title, "  ", state, at);
    text_copy(out->title, sizeof(out->title), title.text);
}

/* The start is known to the second, from the run's id, so a resumed run's time includes its pauses. */
static void put_run_time(const struct run_view *run, struct strbuf *out)
{
    char time[DURATION_TEXT_BYTES], left[64] = "";
    int64_t whole_ns = run->state == ACT_RUNNING ? run->begun_ns : run->begun_ns - run->for_ns;
    bool has_whole = run->begun_ns >= 0 && run->for_ns >= 0 && whole_ns >= 0;

    if (has_whole && (run->state == ACT_RUNNING || run->state == ACT_DONE)) {
        if (whole_ns < 100 * NS_PER_S) {
            (void)snprintf(time, sizeof(time), "%ds", (int)(whole_ns / NS_PER_S));
        } else {
            (void)duration_print_lag(time, whole_ns);
        }
        strbuf_printf(out, run->state == ACT_DONE ? "; took %s" : "; started %s ago", time);
        run_add_time_left(run, left, sizeof(left));
        strbuf_put(out, left);
    } else if (run->state != ACT_RUNNING && run->for_ns >= 0) {
        (void)duration_print_age(time, run->for_ns);
        strbuf_printf(out, run->state == ACT_STOPPED ? "; stopped %s ago" : "; ended %s ago", time);
    }
}

/* ---- where a run stopped ---- */

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* The step whose failure the run's text begins with, or else the first that failed. */
static bool find_cause(const struct model *model, enum run_place place, const struct run_view *run,
                       struct run_step_view *out)
{
    bool has_found = false;
    for (uint32_t i = 0; i < run->known && run->unsure + run->refused > 0; i++) {
        struct run_step_view step;
        view_run_step(model, place, i, &step);
        bool is_named = run->text != NULL && begins_with(run->text, step.id) &&
                        run->text[strlen(step.id)] == ':';
        if (step_has_failed(step.id, step.state) && step.text != NULL &&
            (is_named || (!has_found && run->text == NULL))) {
            *out = step;
            has_found = true;
        }
    }
    return has_found;
}

/* The streams whose steps have failed: "ORDERS, JOBS, EVENTS and 2 more". */
static void add_failed_streams(const struct model *model, enum run_place place,
                               const struct run_view *run, struct ui_form *out)
{
    const char *last = "";
    size_t count = 0, last_length = 0;
    TEXT_BUF(text);
    for (uint32_t i = 0; i < run->known; i++) {
        struct run_step_view step;
        size_t length = 0;
        view_run_step(model, place, i, &step);
        const char *name = run_stream_of(step.id, &length);
        if (name == NULL || !step_has_failed(step.id, step.state) ||
            (length == last_length && memcmp(name, last, length) == 0)) {
            continue;
        }
        if (count++ < STREAMS_NAMED) {
            strbuf_printf(&text, "%s%.*s", count > 1 ? ", " : "", (int)length, name);
        }
        last = name;
        last_length = length;
    }
    if (count > STREAMS_NAMED) {
        strbuf_printf(&text, " and %zu more", count - STREAMS_NAMED);
    }
    if (count > 0) {
        ui_form_add(out, SEV_WARN, count == 1 ? "Stream" : "Streams", "", -1, text.text);
    }
}

/* Add a row with at most so many words of the text. */
static void add_words(const char *mark, enum severity severity, const char *text, int words,
                      struct ui_form *out)
{
    const char *end = text;
    for (; words > 0 && *end != '\0'; words--) {
        end += strspn(end, " ");
        end += strcspn(end, " ");
    }
    TEXT_BUF(row);
    strbuf_printf(&row, "%.*s%s", (int)(end - text), text, *end != '\0' ? "… (^R)" : "");
    ui_form_add(out, severity, mark, "", -1, row.text);
}

/* The remarks that follow the cause in the run's text, without the list of the other streams. */
static void put_remarks(const char *remarks, struct strbuf *out)
{
    while (remarks != NULL && begins_with(remarks, "; ")) {
        const char *next = strstr(remarks + 2, "; ");
        int length = next != NULL ? (int)(next - remarks) : (int)strlen(remarks);
        if (!begins_with(remarks, OUTCOME_ALSO_FAILED)) {
            strbuf_printf(out, "%s%.*s", out->length > 0 ? "; " : "", length - 2, remarks + 2);
        }
        remarks = next;
    }
}

static void add_cause(const struct model *model, enum run_place place, const struct run_view *run,
                      struct ui_form *out)
{
    struct run_step_view step;
    size_t length = 0;
    bool has_step = find_cause(model, place, run, &step);
    const char *found = has_step && run->text != NULL ? strstr(run->text, step.text) : NULL;
    bool is_apart = found != NULL || (has_step && run->text == NULL);
    TEXT_BUF(text);
    if (is_apart && run_stream_of(step.id, &length) == NULL) {
        STRBUF_PUT(&text, step.title, ": ");
    }
    if (is_apart && step.state == ACT_STEP_UNSURE) {
        strbuf_put(&text, "outcome unknown: ");
    }
    guard_put_number_last(is_apart ? step.text : run->text != NULL ? run->text : "unknown", &text);
    add_words("Cause", SEV_CRIT, text.text, is_apart ? CAUSE_WORDS : CAUSE_WORDS + EFFECT_WORDS,
              out);
    add_failed_streams(model, place, run, out);
    strbuf_reset(&text);
    put_remarks(found != NULL ? found + strlen(step.text) : NULL, &text);
    if (text.length > 0) {
        add_words("Effect", SEV_WARN, text.text, EFFECT_WORDS, out);
    }
}

/* ---- the whole form ---- */

static void add_state(const struct run_view *run, bool is_brief, struct ui_form *out)
{
    static const enum severity severities[] = {[ACT_RUNNING] = SEV_INFO,
                                               [ACT_DONE] = SEV_OK,
                                               [ACT_STOPPED] = SEV_WARN,
                                               [ACT_REFUSED] = SEV_CRIT,
                                               [ACT_GIVEN_UP] = SEV_INFO};
    char outcome[RUN_OUTCOME_BYTES] = "";
    const char *rest = run->state == ACT_DONE ? run_outcome_split(run->text, outcome)
                       : run->text != NULL    ? run->text
                                              : "";
    struct ui_form_line head = {
        .severity = severities[run->state], .age_ns = -1, .done = run->done, .total = run->steps};

    bool has_caveat = rest[0] != '\0' || outcome_counts_read(run->counts, run->text).left_out > 0;
    head.severity = run->state == ACT_DONE && has_caveat ? SEV_WARN : head.severity;
    text_copy(head.mark, sizeof(head.mark), name_of(&names_act_state, run->state));
    TEXT_BUF(text);
    put_share(run->done, run->steps, &text);
    strbuf_put(&text, " done");
    if (run->running > 1) {
        strbuf_printf(&text, ", %u running", run->running);
    }
    if (run->unsure > 0) {
        strbuf_printf(&text, ", %u UNSURE", run->unsure);
    }
    if (run->refused > 0) {
        strbuf_printf(&text, ", %u refused", run->refused);
    }
    put_run_time(run, &text);
    ui_form_add_text(out, &head, text.text);
    if (outcome[0] != '\0') {
        ui_form_add(out, head.severity, "Outcome", "", -1, outcome);
    }
    if (rest[0] != '\0' && !is_brief) {
        strbuf_reset(&text);
        guard_put_number_last(rest, &text);
        ui_form_add(out, head.severity, "", "", -1, text.text);
    }
}

/* The log has the median, and the worst stream's name. */
static void add_gap(const struct model *model, enum run_place place, bool is_only_open,
                    struct ui_form *out)
{
    struct gap_view gap;
    char text[GAP_TEXT_BYTES];
    char time[DURATION_TEXT_BYTES];
    if (!view_gap(model, place, &gap) || (is_only_open && gap.open == 0)) {
        return;
    }
    if (gap.open > 0) {
        gap_print(text, &(struct gap_view){.open = gap.open, .open_ns = gap.open_ns});
    } else {
        (void)duration_print_rtt(time, gap.worst_ns);
        (void)snprintf(text, sizeof(text), "%spaused for at most %s on any stream",
                       gap.is_swap ? "after the promotion, " : "", time);
    }
    ui_form_add(out, gap.open > 0 ? SEV_WARN : SEV_INFO, "Writes", "", -1, text);
}

/* A plan of chosen streams reads no DNS records, but the console watches them. */
static bool is_dns_in(const struct model *model, const char *region)
{
    bool is_there = view_dns_count(model) > 0;
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        is_there =
            is_there && text_equal(record.region != NULL ? record.region : record.to, region);
    }
    return is_there;
}

/* After a run that moved streams without a DNS step, say whether the clients need to be redirected. */
static void add_clients(const struct model *model, enum run_place place, const struct run_view *run,
                        struct ui_form *out)
{
    struct run_step_view step;
    bool has_moved =
        verb_name_has(run->verb, VERB_CHANGES_DNS) && !verb_name_has(run->verb, VERB_ONLY_DNS);
    for (uint32_t i = 0; has_moved && i < run->known; i++) {
        view_run_step(model, place, i, &step);
        has_moved = step_class_of(step.id).role != STEP_ROLE_FLIPS_DNS && !text_equal(step.id, "?");
    }
    if (has_moved) {
        ui_form_add(out, SEV_INFO, "DNS", "", -1,
                    outcome_counts_read(run->counts, run->text).was_dns_there ||
                            is_dns_in(model, run->to)
                        ? "already pointed to the new region"
                        : "not changed: point the clients to the new region yourself");
    }
}

static void add_names(const struct model *model, enum run_place place, const struct run_view *run,
                      struct ui_form *out)
{
    struct run_step_view step;
    for (uint32_t i = 0; i < run->known; i++) {
        view_run_step(model, place, i, &step);
        if (step_class_of(step.id).role == STEP_ROLE_ERASES_ORIGIN) {
            ui_form_add(out, SEV_WARN, "Names", "", -1,
                        "kept; the old origins are deleted, and the streams are unprotected until "
                        "a failback or demote");
            return;
        }
    }
}

static void add_applications(const struct model *model, const struct run_view *run,
                             struct ui_form *out)
{
    struct applications_view view;
    char text[APPLICATIONS_TEXT_BYTES];
    view_applications(model, &view);
    if (view.has_move && text_equal(view.run, run->run)) {
        /* A stopped run needs the rows for its cause and its choices. */
        int64_t names = run->state == ACT_DONE ? MISSING_NAMED : 0;
        enum severity severity = view_applications_text(model, names, text);
        ui_form_add(out, severity, "Apps", "", -1, text);
    }
}

/* The countdown is the model's, because a step reports only every few seconds. */
static void add_rejoin(const struct model *model, enum run_place place, const struct run_view *run,
                       uint32_t present, struct ui_form *out)
{
    struct run_step_view step;
    struct rejoin_view rejoin;
    char time[REJOIN_TEXT_BYTES], text[sizeof(out->lines[0].text)];
    view_rejoin(model, &rejoin);
    if (rejoin.server == NULL || run->state != ACT_RUNNING || present >= run->known) {
        return;
    }
    view_run_step(model, place, present, &step);
    if (step_class_of(step.id).phase == PHASE_REJOIN) {
        (void)snprintf(text, sizeof(text), "%.180s rejoins the meta group %s", rejoin.server,
                       rejoin_print_time(time, &rejoin));
        ui_form_add(out, SEV_INFO, "Waiting", "", -1, text);
    }
}

static void add_approval(const struct model *model, enum run_place place, struct ui_form *out)
{
    struct approval_view approval;
    char command[sizeof(out->lines[0].text)];
    if (!view_approval(model, &approval) || approval.place != place) {
        return;
    }
    /* The phrase gets a line of its own, so that it does not wrap. */
    const char *rest = strstr(approval.step.text, "` and ");
    size_t bytes = rest != NULL ? (size_t)(rest - approval.step.text) + 2 : sizeof(command);
    text_copy(command, bytes < sizeof(command) ? bytes : sizeof(command), approval.step.text);
    ui_form_add(out, SEV_WARN, "APPROVAL", "", -1, command);
    if (rest != NULL) {
        ui_form_add(out, SEV_WARN, "", "", -1, rest + 2);
    }
}

bool run_form(const struct model *model, enum run_place place, bool lists_steps,
              struct ui_form *out)
{
    struct run_view run;

    memset(out, 0, sizeof(*out));
    out->left_ns = -1;
    text_copy(out->cancel, sizeof(out->cancel), "Hide");
    if (!view_run(model, place, &run)) {
        text_copy(out->title, sizeof(out->title), "RUN");
        ui_form_add(out, SEV_INFO, "", "", -1,
                    "No run is in progress, and no earlier run is known.");
        return false;
    }
    uint32_t present = current_step(model, place, &run);
    set_title(&run, present, out);
    bool is_brief = run.state == ACT_STOPPED && !lists_steps;
    add_state(&run, is_brief, out);
    if (is_brief) {
        add_cause(model, place, &run, out);
        add_gap(model, place, true, out);
        out->pinned = out->line_count;
        text_copy(out->keys, sizeof(out->keys), "^R all steps");
        return true;
    }
    add_gap(model, place, false, out);
    add_applications(model, &run, out);
    add_rejoin(model, place, &run, present, out);
    add_approval(model, place, out);
    if (run.state == ACT_DONE) {
        add_names(model, place, &run, out);
        add_clients(model, place, &run, out);
    }
    out->pinned = out->line_count;
    ui_form_add(out, SEV_INFO, "", "", -1, "");
    if (lists_steps || run.state != ACT_DONE) {
        (lists_steps ? add_steps : add_phases)(model, place, &run, present, out);
        ui_form_add(out, SEV_INFO, "", "", -1, "");
    }
    if (run.state == ACT_STOPPED) {
        ui_form_add(out, SEV_INFO, "Paused", "", -1, "nothing is sent until the run is continued");
    }
    ui_form_add(out, SEV_INFO, JOURNAL_MARK, "", -1, run.run != NULL ? run.run : "?");
    text_copy(out->keys, sizeof(out->keys),
              !lists_steps               ? "^R all steps"
              : run.state == ACT_DONE    ? "^R outcome"
              : run.state == ACT_STOPPED ? "^R cause"
                                         : "^R phases");
    return true;
}

void run_form_report(const struct model *model, enum run_place place, struct strbuf *out)
{
    static struct ui_form form; /* static because it is large; only one thread draws */
    struct run_view run;
    struct run_step_view step;

    if (!run_form(model, place, false, &form) || !view_run(model, place, &run)) {
        return;
    }
    strbuf_printf(out, "%s\nrun %s\n", form.title, run.run != NULL ? run.run : "?");
    if (run.text != NULL) {
        strbuf_printf(out, "%s\n", run.text);
    }
    for (uint32_t i = 0; i < run.known; i++) {
        view_run_step(model, place, i, &step);
        bool has_text = step.text != NULL && step.text[0] != '\0';
        strbuf_printf(out, "%3u %-11s  %s%s%s\n", i + 1, name_of(&names_act_step_state, step.state),
                      step.title, has_text ? ": " : "", has_text ? step.text : "");
    }
}

void run_form_stream(const struct model *model, enum run_place place, char *out, size_t out_bytes)
{
    struct run_view run;
    struct run_step_view step;

    out[0] = '\0';
    if (!view_run(model, place, &run) || run.state != ACT_STOPPED) {
        return;
    }
    uint32_t at = current_step(model, place, &run);
    if (at < run.known) {
        view_run_step(model, place, at, &step);
        size_t length = 0;
        const char *name = run_stream_of(step.id, &length);
        if (name != NULL && length < out_bytes) {
            text_copy(out, length + 1, name);
        }
    }
}

static void add_choice(struct ui_form *form, char key, const char *text)
{
    if (form->choice_count == FORM_CHOICES) {
        return;
    }
    struct ui_form_choice *choice = &form->choices[form->choice_count++];
    choice->key = key;
    text_copy(choice->text, sizeof(choice->text), text);
}

void run_form_begin(bool is_reading, bool is_stopping, struct ui_form *out)
{
    memset(out, 0, sizeof(*out));
    text_copy(out->title, sizeof(out->title), "STARTING");
    text_copy(out->cancel, sizeof(out->cancel), "Hide");
    out->left_ns = -1;
    ui_form_add(out, SEV_INFO, "", "", -1,
                is_reading
                    ? "Connecting, to check the result of the UNSURE steps. Nothing is sent."
                    : "Connecting, evaluating the guards again, and taking the lock. Nothing has "
                      "been sent yet.");
    add_choice(out, 's', is_stopping ? "stopping: no step will run" : "stop before the first step");
}

void run_form_choices(const struct run_view *run, const char *stream, bool is_made,
                      bool is_stopping, struct ui_form *out)
{
    char text[sizeof(out->choices[0].text)];

    if (is_made) {
        add_choice(out, 's',
                   is_stopping ? "stopping after the current steps"
                               : "stop after the current steps; you can continue later");
        return;
    }
    if (run->state != ACT_STOPPED) {
        return;
    }
    (void)snprintf(text, sizeof(text), "continue%s%s",
                   run->is_lasting ? ", once you have removed the cause" : "",
                   out->choice_count == 0 ? RECOMMENDED : "");
    add_choice(out, 'c', text);
    if (run->unsure > 0) {
        add_choice(out, 'r', "recheck the UNSURE steps");
    }
    if (stream[0] != '\0') {
        char name[NAME_FIT_BYTES];
        (void)snprintf(text, sizeof(text), "skip %.54s, without DNS",
                       name_fit(stream, NULL, 50, "…", name));
        add_choice(out, 's', text);
    }
    add_choice(out, 'x', "give up");
    add_choice(out, 'o', "explain");
    add_choice(out, 'y', "copy");
}

bool run_form_is_overtaken(const struct run_view *run, const struct next_view *step)
{
    return run->state == ACT_STOPPED && step->run == NULL && step->severity == SEV_CRIT &&
           step->verb != NULL && !(run->is_lasting && text_equal(step->verb, run->verb));
}

void run_form_next(const struct run_view *run, const struct next_view *step, struct ui_form *out)
{
    char text[sizeof(out->choices[0].text)];

    if (run->state == ACT_DONE) {
        text_copy(text, sizeof(text), "close this, and open the next step if it has a form");
    } else if (run_form_is_overtaken(run, step)) {
        (void)snprintf(text, sizeof(text),
                       "leave this run, and plan what NEXT advises: %.20s" RECOMMENDED, step->verb);
    } else if (run->state == ACT_STOPPED && run->except != NULL) {
        (void)snprintf(text, sizeof(text), "plan the rest without %.54s" RECOMMENDED,
                       strlen(run->except) <= 50 ? run->except : "those streams");
    } else {
        return;
    }
    add_choice(out, RUN_KEY_NEXT, text);
}

bool run_form_can_take_over(const struct model *model, struct run_view *out)
{
    return view_run(model, RUN_ELSEWHERE, out) && (out->state == ACT_STOPPED || out->is_lost);
}

void run_form_decisions(const struct model *model, enum run_place place, struct ui_form *out)
{
    struct approval_view approval;
    struct run_view run;
    if (place == RUN_ELSEWHERE && run_form_can_take_over(model, &run)) {
        add_choice(out, RUN_KEY_TAKE_OVER, "take the run over: read its journal from the servers");
    }
    if (!view_approval(model, &approval) || approval.place != place) {
        return;
    }
    if (place == RUN_ELSEWHERE) {
        add_choice(out, RUN_KEY_APPROVE, "review and approve; a phrase confirms it");
        add_choice(out, RUN_KEY_REJECT, "review and reject; the run stops, and can be resumed");
    }
    add_choice(out, RUN_KEY_OVERRIDE, "override, if no second person can be reached");
}

bool run_form_is_decision(char key)
{
    return key == RUN_KEY_APPROVE || key == RUN_KEY_REJECT || key == RUN_KEY_OVERRIDE;
}

void run_form_place(const char *folder, struct ui_form *out)
{
    for (size_t i = 0; i < out->line_count && folder[0] != '\0'; i++) {
        struct ui_form_line *line = &out->lines[i];
        if (strcmp(line->mark, JOURNAL_MARK) == 0) {
            size_t length = strlen(line->text);
            (void)snprintf(line->text + length, sizeof(line->text) - length, ".jsonl in %.180s",
                           folder);
        }
    }
}

void run_form_explain(struct ui_form *out)
{
    static const struct {
        const char *mark, *text;
    } rows[] = {
        {"UNSURE", "a request got no response: it may have taken effect, or still may. Recheck (r) "
                   "before you decide; continuing also checks first."},
        {"REFUSED", "the servers rejected the request, and nothing changed. Fix the cause that the "
                    "step names, then continue (c)."},
        {"r", "only reads, and is safe to repeat at any time."},
        {"n", "when the cause will not pass by itself. A new plan does what remains, with DNS, and "
              "leaves the refused streams as they are."},
        {"c", "when the cause has passed: completed steps are not sent again."},
        {"s",
         "moves the other streams, but not DNS. That stream stays as it is, possibly fenced and "
         "accepting no writes; continue (c) later to finish it."},
        {"x", "only if the old region is back and nothing was promoted. Completed steps stay in "
              "effect, and fenced streams stay fenced until you unfence them."},
        {"Urgent", "only streams that are fenced and not yet promoted: they accept no writes. See "
                   "docs/on-call/symptoms.md, \"A run stopped\"."},
    };

    out->line_count = out->pinned = 1; /* the bar */
    out->follow = 0;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        ui_form_add(out, SEV_INFO, rows[i].mark, "", -1, rows[i].text);
    }
}

void run_form_confirm(const struct run_view *run, enum run_key choice, const char *stream,
                      struct ui_form *out)
{
    const char *tail = strrchr(run->run != NULL ? run->run : "", '-'); /* "-9f3a" */
    const char *confirmed = run->sentence != NULL ? run->sentence : "";

    text_copy(out->label, sizeof(out->label), "Type");
    text_copy(out->cancel, sizeof(out->cancel), "Back");
    if (choice == RUN_KEY_GIVE_UP) {
        (void)snprintf(out->wanted, sizeof(out->wanted), "give up %s",
                       tail != NULL ? tail + 1 : "");
        text_copy(out->act, sizeof(out->act), "Give up");
    } else if (choice == RUN_KEY_SKIP) {
        (void)snprintf(out->wanted, sizeof(out->wanted), "%s skip %s", confirmed, stream);
        text_copy(out->act, sizeof(out->act), "Skip and continue");
    } else {
        text_copy(out->wanted, sizeof(out->wanted), confirmed);
        text_copy(out->act, sizeof(out->act), "Continue");
    }
    if (choice != RUN_KEY_GIVE_UP) {
        guard_lines_accepted(confirmed, out);
    }
    if (choice != RUN_KEY_GIVE_UP &&
        (confirmed[0] == '\0' || (choice == RUN_KEY_SKIP && stream[0] == '\0'))) {
        text_copy(out->locked, sizeof(out->locked),
                  confirmed[0] == '\0' ? "the run's journal has no confirmation phrase"
                                       : "the run did not stop at a stream's step");
    }
}
