/*
 * run_report.c - report why a run is incomplete, in one line of limited length.
 *
 * The line has the first cause, the most urgent rollback, and the names of the other streams that
 * failed. The hook `unfinished` gets the full details of each stream.
 *
 * See:   tests/unit/actions/executor/test_run_parallel.c
 */
#include <stdio.h>
#include <string.h>

#include "actions/reconcile/copy_tally.h"
#include "actions/steps/consumers/step_admit.h"
#include "actions/steps/moves/step_await_mirrors.h"
#include "executor.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/run_outcome.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/util/name_fit.h"

#define NAMES_BYTES 90 /* for the names of other streams; the rest are only counted */
#define NAME_CHARS 56  /* of a stream that a remark names */
#define BOUND_NAMED 3
#define CAUSE_BYTES 150 /* the minimum space for the cause */

/* The lanes that the line is about. */
struct summary {
    const struct run_lane *failed;  /* whose failure halted the run, or else the first */
    const struct run_lane *stopped; /* the first that was stopped on request, and not skipped */
    const struct run_lane *noted;   /* with the most urgent rollback */
    const struct run_task *kube;    /* the Kubernetes step that is the cause, if no lane is */
};

static bool is_earlier(const struct run_lane *lane, const struct run_lane *than)
{
    return than == NULL || lane->stopped < than->stopped;
}

static struct summary summarize(const struct executor *exec)
{
    struct summary found = {0};
    for (size_t i = 0; i < exec->graph.lane_count; i++) {
        const struct run_lane *lane = &exec->lanes[i];
        if (lane->stopped == RUN_NONE) {
            continue;
        }
        if (lane->has_failed && (exec->halted != RUN_NONE ? lane->stopped == exec->halted
                                                          : is_earlier(lane, found.failed))) {
            found.failed = lane;
        } else if (!lane->has_failed && is_earlier(lane, found.stopped) &&
                   !run_is_skipped(exec->options, lane->stopped)) {
            found.stopped = lane;
        }
        if (lane->note != NULL &&
            (found.noted == NULL || lane->rollback > found.noted->rollback ||
             (lane->rollback == found.noted->rollback && lane == found.failed))) {
            found.noted = lane;
        }
    }
    const struct run_task *task = run_kube_find_unfinished(exec);
    if (task != NULL && found.failed == NULL &&
        (task->state == TASK_FAILED || (found.stopped == NULL && exec->skipped == 0))) {
        found.kube = task;
    }
    return found;
}

static void put_skipped(const struct executor *exec, struct strbuf *out)
{
    const struct run_options *options = exec->options;
    char names[ERR_TEXT_BYTES / 3]; /* long names must leave room for the rest */
    TEXT_BUF(text);
    strbuf_printf(&text, "done except for %zu step%s of ", exec->skipped,
                  exec->skipped == 1 ? "" : "s");
    for (size_t i = 0; i < options->skip_count; i++) {
        strbuf_printf(&text, "%s%s", i > 0 ? ", " : "", options->skips[i]);
    }
    text_copy(names, sizeof(names), text.text);
    strbuf_printf(out, "%s, skipped on request", names);
}

static void put_kube_cause(const struct executor *exec, const struct run_task *task,
                           struct strbuf *out)
{
    exec->report->step = task->node->step;
    if (task->state == TASK_FAILED) {
        strbuf_put(out, task->reason != NULL ? task->reason : "out of memory");
    } else {
        strbuf_printf(out, "%s: stopped %s %s",
                      exec->options->is_aborting ? "aborted" : "interrupted",
                      task->state == TASK_INTERRUPTED ? "during" : "before",
                      exec->options->steps[task->node->step].id);
    }
}

static void put_cause(const struct executor *exec, const struct summary *summary,
                      struct strbuf *out)
{
    struct run_report *report = exec->report;
    if (summary->failed != NULL) {
        report->step = summary->failed->stopped;
        strbuf_put(out,
                   summary->failed->reason != NULL ? summary->failed->reason : "out of memory");
    } else if (report->text[0] != '\0') { /* refused before its first step */
        strbuf_put(out, report->text);
    } else if (summary->kube != NULL) {
        put_kube_cause(exec, summary->kube, out);
    } else if (summary->stopped != NULL) {
        report->step = summary->stopped->stopped;
        strbuf_printf(out, "%s: stopped before %s",
                      exec->options->is_aborting ? "aborted" : "interrupted",
                      exec->options->steps[report->step].id);
    } else if (exec->postponed.count > 0) {
        run_report_postponed(exec);
        strbuf_put(out, report->text);
    } else {
        put_skipped(exec, out);
    }
}

static void put_other_failures(const struct executor *exec, const struct summary *summary,
                               struct strbuf *out)
{
    size_t begin = out->length, named = 0, unnamed = 0;
    for (size_t i = RUN_LANE + 1; i < exec->graph.lane_count; i++) {
        size_t length = 0;
        if (!exec->lanes[i].has_failed || &exec->lanes[i] == summary->failed) {
            continue;
        }
        const char *name = run_stream_of(exec->options->steps[exec->lanes[i].stopped].id, &length);
        if (out->length - begin + length > NAMES_BYTES) {
            unnamed++;
        } else {
            strbuf_put(out, named++ == 0 ? OUTCOME_ALSO_FAILED : ", ");
            strbuf_put_bytes(out, name, length);
        }
    }
    if (unnamed > 0) {
        strbuf_printf(out, "%s%zu more", named > 0 ? " and " : OUTCOME_ALSO_FAILED, unnamed);
    }
}

/* The streams that one remark is about. */
struct stream_group {
    const struct plan_step *first; /* a step of the first one */
    size_t count;
};

static void group_add(struct stream_group *group, const struct plan_step *step)
{
    group->first = group->count++ == 0 ? step : group->first;
}

/* "ORDERS and 2 more" */
static void put_group(const struct stream_group *group, struct strbuf *out)
{
    char name[NAME_FIT_BYTES], fitted[NAME_FIT_BYTES];
    size_t length = 0;
    const char *label = run_stream_of(group->first->id, &length);
    text_copy(name, label != NULL && length < sizeof(name) ? length + 1 : sizeof(name),
              label != NULL ? label : group->first->id);
    strbuf_put(out, name_fit(name, NULL, NAME_CHARS, "…", fitted));
    if (group->count > 1) {
        strbuf_printf(out, " and %zu more", group->count - 1);
    }
}

/* What a COPY step has left missing. */
enum shortfall {
    SHORT_UNREAD,
    SHORT_LOST,
    SHORT_UNSURE,
    SHORTFALLS,
};

static void put_shortfalls(const struct executor *exec, struct strbuf *out)
{
    static const char *const words[SHORTFALLS][2] = {
        [SHORT_UNREAD] = {"reconcile ", " with the folders that were not read"},
        [SHORT_LOST] = {"messages of ",
                        " are lost, unless a gate's folder that was not imported has them"},
        [SHORT_UNSURE] = {"messages of ", " may be lost"},
    };
    struct stream_group groups[SHORTFALLS] = {0};
    size_t all = 0, last_lane = RUN_NONE;
    for (size_t i = 0; i < exec->options->step_count; i++) {
        size_t lane = exec->graph.nodes[i].lane;
        const struct plan_step *step = &exec->options->steps[i];
        if (step->kind != DO_COPY || lane == last_lane) {
            continue;
        }
        const struct step_ctx ctx = {.step = step, .values = &exec->lanes[lane].values};
        struct copy_tally tally;
        if (step_own_value(&ctx, STEP_UNRECOVERED) != NULL) {
            (void)copy_tally_read(step_own_value(&ctx, STEP_TALLY), &tally);
            group_add(&groups[tally.has_unread ? SHORT_UNREAD
                              : tally.lost > 0 ? SHORT_LOST
                                               : SHORT_UNSURE],
                      step);
            last_lane = lane;
            all++;
        }
    }
    if (all > 0) {
        strbuf_printf(out, "; %zu STREAM%s NOT FULLY RECONCILED", all, all == 1 ? " IS" : "S ARE");
    }
    const char *joint = ": ";
    for (enum shortfall kind = 0; kind < SHORTFALLS; kind++) {
        if (groups[kind].count > 0) {
            STRBUF_PUT(out, joint, words[kind][0]);
            put_group(&groups[kind], out);
            strbuf_put(out, words[kind][1]);
            joint = ", and ";
        }
    }
}

static void put_refused(const struct executor *exec, struct strbuf *out)
{
    struct stream_group in_file = {0};
    size_t kept = 0, last_lane = RUN_NONE;
    for (size_t i = 0; i < exec->options->step_count; i++) {
        size_t lane = exec->graph.nodes[i].lane;
        if (exec->options->steps[i].kind != DO_COPY || lane == last_lane) {
            continue;
        }
        last_lane = lane;
        if (step_values_have(exec->lanes[lane].values, STEP_REFUSED_KEPT)) {
            kept++;
        } else if (step_values_have(exec->lanes[lane].values, STEP_REFUSED)) {
            group_add(&in_file, &exec->options->steps[i]);
        }
    }
    if (in_file.count > 0) {
        strbuf_printf(
            out,
            "; %zu STREAM%s REFUSED UNREPLICATED MESSAGES, now only in a file on this machine: "
            "see the copy step of ",
            in_file.count, in_file.count == 1 ? "" : "S");
        put_group(&in_file, out);
    }
    if (kept > 0) {
        strbuf_printf(
            out,
            "; %zu STREAM%s REFUSED UNREPLICATED MESSAGES, which wait in " TAIL_REFUSED_PREFIX
            "* for a reconcile",
            kept, kept == 1 ? "" : "S");
    }
}

/* A stream's steps may count the same messages, so this counts only streams. */
static void put_conflicts(const struct executor *exec, struct strbuf *out)
{
    struct stream_group group = {0};
    size_t last_lane = RUN_NONE;
    bool is_only_in_file = false;
    for (size_t i = 0; i < exec->options->step_count; i++) {
        size_t lane = exec->graph.nodes[i].lane;
        const struct plan_step *step = &exec->options->steps[i];
        if (step->kind != DO_COPY && step->kind != DO_ERASE) {
            continue;
        }
        const struct step_ctx ctx = {.step = step, .values = &exec->lanes[lane].values};
        const char *kept = step_own_value(&ctx, STEP_CONFLICTS);
        is_only_in_file = is_only_in_file || json_has(json_span_text(kept), "path");
        if (kept != NULL && lane != last_lane) {
            group_add(&group, step);
            last_lane = lane;
        }
    }
    if (group.count > 0) {
        strbuf_put(out, "; CONFLICTING MESSAGES WERE NOT APPENDED TO ");
        put_group(&group, out);
        strbuf_put(out, is_only_in_file ? ", and some are saved only in a file on this machine"
                                        : ", and wait for `reconcile --append-conflicts`");
    }
}

/* What the stop means for the applications. */
static void put_effects(const struct executor *exec, const struct summary *summary,
                        struct strbuf *out)
{
    struct stream_group others[ROLLBACK_FAILED + 1] = {0};
    for (size_t i = 0; i < exec->graph.lane_count; i++) {
        const struct run_lane *lane = &exec->lanes[i];
        if (lane != summary->noted && lane->rollback != ROLLBACK_NONE) {
            group_add(&others[lane->rollback], &exec->options->steps[lane->stopped]);
        }
    }
    size_t failed = others[ROLLBACK_FAILED].count, done = others[ROLLBACK_DONE].count;
    strbuf_printf(out, "%.230s", summary->noted != NULL ? summary->noted->note : "");
    if (failed > 0) {
        strbuf_printf(out, "; WRITES TO %zu MORE STREAM%s ARE FAILING", failed,
                      failed == 1 ? "" : "S");
    }
    if (others[ROLLBACK_UNSURE].count > 0) {
        strbuf_put(out, "; a late fence can also block writes to ");
        put_group(&others[ROLLBACK_UNSURE], out);
    }
    if (done > 0) {
        strbuf_printf(out, "; %zu other stream%s writes again", done,
                      done == 1 ? " accepts" : "s accept");
    }
    if (exec->had_bridges) {
        strbuf_put(out, "; CONSUMERS AND GETS OF THE STREAMS BEING COPIED ARE DOWN UNTIL A RESUME");
    }
}

static void put_others(const struct executor *exec, const struct summary *summary,
                       struct strbuf *out)
{
    size_t done = 0;
    for (size_t i = 0; i < exec->graph.lane_count; i++) {
        done += i != RUN_LANE && exec->lanes[i].stopped == RUN_NONE ? 1 : 0;
    }
    bool has_lost_lock = executor_has_lost_lock(exec);
    if (has_lost_lock) {
        strbuf_put(out, "; another process may have finished this run: `farshore status` shows "
                        "what is left");
    } else {
        put_effects(exec, summary, out);
    }
    put_other_failures(exec, summary, out);
    put_refused(exec, out);
    put_conflicts(exec, out);
    put_shortfalls(exec, out);
    if (done > 0 && exec->failed_lanes > 0 && exec->postponed.count == 0) {
        strbuf_printf(out, "; %zu other stream%s done", done, done == 1 ? " is" : "s are");
    }
    if (exec->has_left_dns && exec->has_sent && !has_lost_lock) {
        strbuf_put(out, exec->report->stop.except[0] != '\0' ? "; DNS is not changed yet"
                                                             : "; the DNS flip waits for --resume");
        strbuf_put(out,
                   summary->kube != NULL ? " (add --without-kubernetes to flip regardless)" : "");
    }
    run_kube_put_notes(exec, summary->kube, out);
}

static void list_unfinished(const struct executor *exec)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    for (size_t i = RUN_LANE + 1; i < exec->graph.lane_count && hooks->unfinished != NULL; i++) {
        const struct run_lane *lane = &exec->lanes[i];
        if (!lane->has_failed && lane->note == NULL) {
            continue;
        }
        const struct plan_step *step = &exec->options->steps[lane->stopped];
        TEXT_BUF(text);
        strbuf_printf(&text, "%s%s%s", lane->reason != NULL ? "" : "stopped before ",
                      lane->reason != NULL ? lane->reason : step->id,
                      lane->note != NULL ? lane->note : "");
        hooks->unfinished(hooks->context, step, text.text);
    }
}

bool run_report_unfinished(const struct executor *exec)
{
    const struct summary summary = summarize(exec);
    char *text = exec->report->text;
    if (summary.failed == NULL && summary.stopped == NULL && summary.kube == NULL &&
        exec->postponed.count == 0 && exec->skipped == 0) {
        return false;
    }
    TEXT_BUF(cause);
    TEXT_BUF(rest);
    put_cause(exec, &summary, &cause);
    put_others(exec, &summary, &rest);
    size_t room =
        rest.length < ERR_TEXT_BYTES - CAUSE_BYTES ? ERR_TEXT_BYTES - rest.length : CAUSE_BYTES;
    text_copy(text, room, cause.text);
    size_t length = strlen(text);
    text_copy(text + length, ERR_TEXT_BYTES - length, rest.text);
    list_unfinished(exec);
    return true;
}

/* Name the clients that have lost their consumer with an interim stream. Each step names all of its own. */
static void put_bound(const struct executor *exec, struct strbuf *out)
{
    size_t count = 0;
    for (size_t i = 0; i < exec->options->step_count; i++) {
        const struct plan_step *step = &exec->options->steps[i];
        if (step->kind != DO_REMOVE) {
            continue;
        }
        const struct step_ctx ctx = {.step = step,
                                     .values = &exec->lanes[exec->graph.nodes[i].lane].values};
        struct json_list names = json_list(json_span_text(step_own_value(&ctx, STEP_BOUND)), "");
        for (char name[NAME_FIT_BYTES] = ""; json_list_string(&names); count++) {
            if (count < BOUND_NAMED) {
                (void)json_get_text(names.item, "", name, sizeof(name));
                STRBUF_PUT(out, count == 0 ? "; RESTART THE CLIENTS of " : ", ", step->expect, "/",
                           name);
            }
        }
    }
    if (count > BOUND_NAMED) {
        strbuf_printf(out, " and %zu more (see the steps `remove`)", count - BOUND_NAMED);
    }
    strbuf_put(out, count > 0 ? ": they bound to a promoted mirror, which was replaced" : "");
}

/* The mirrors that do not follow come first, and then one of the temporary mirrors that were kept. */
static void put_stalled(const struct executor *exec, struct strbuf *out)
{
    char text[ERR_TEXT_BYTES];
    size_t kept = 0;
    for (size_t i = exec->options->step_count; i-- > 0;) {
        const struct plan_step *step = &exec->options->steps[i];
        if (step->kind != DO_AWAIT_MIRRORS && step->kind != DO_END_COPY) {
            continue;
        }
        const struct step_ctx ctx = {.step = step,
                                     .values = &exec->lanes[exec->graph.nodes[i].lane].values};
        struct json_span value = json_span_text(step_own_value(&ctx, STEP_STALLED));
        if (json_get_text(value, "", text, sizeof(text)) &&
            (step->kind != DO_END_COPY || kept++ == 0)) {
            STRBUF_PUT(out, "; ", text);
        }
    }
    if (kept > 1) {
        strbuf_printf(out, " (and %zu more: see the steps `end-copy`)", kept - 1);
    }
}

void run_report_done(const struct executor *exec)
{
    TEXT_BUF(text);
    run_put_outcome(exec, &text);
    put_refused(exec, &text);
    put_conflicts(exec, &text);
    put_shortfalls(exec, &text);
    put_bound(exec, &text);
    put_stalled(exec, &text);
    run_kube_put_notes(exec, NULL, &text);
    text_copy(exec->report->text, sizeof(exec->report->text), text.text);
}
