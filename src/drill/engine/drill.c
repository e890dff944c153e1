/*
 * drill.c - run the phases of a drill in order, and record how each one ended.
 *
 * See: docs/tasks/drills.md; tests/unit/drill/test_engine.c
 */
#include "farshore/drill/drill.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

void drill_log(const struct drill *drill, const char *format, ...)
{
    char time[DURATION_TEXT_BYTES] = "";
    va_list args;
    va_start(args, format);
    if (drill->began_mono_ns > 0) {
        (void)duration_print_lag(time, drill_elapsed_ns(drill));
    }
    (void)fprintf(stderr, "drill: %6s  ", time);
    (void)vfprintf(stderr, format, args);
    (void)fputc('\n', stderr);
    va_end(args);
}

void drill_note(struct drill_phase *phase, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(phase->text, sizeof(phase->text), format, args);
    va_end(args);
    (void)text_drop_partial(phase->text);
}

int64_t drill_elapsed_ns(const struct drill *drill)
{
    return clock_mono_ns() - drill->began_mono_ns;
}

static const struct drill_objective_spec *find_objective(const struct drill_kind *kind,
                                                         const char *key)
{
    for (const struct drill_objective_spec *spec = kind->objectives;
         spec != NULL && spec->key != NULL; spec++) {
        if (strcmp(spec->key, key) == 0) {
            return spec;
        }
    }
    return NULL;
}

struct drill_limit drill_objective(const struct drill *drill, const char *key)
{
    const struct drill_objective_spec *spec = find_objective(drill->kind, key);
    FS_ASSERT(spec != NULL);
    int64_t value = spec->fallback;
    for (size_t i = 0; i < drill->settings->objective_count; i++) {
        if (strcmp(drill->settings->objectives[i].key, key) == 0) {
            value = drill->settings->objectives[i].value;
        }
    }
    return (struct drill_limit){.is_set = value >= 0, .value = value};
}

enum fs_status drill_cannot_measure(struct drill *drill, struct err *err, const char *format, ...)
{
    char text[ERR_TEXT_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    drill->is_unmeasured = true;
    err_reset(err);
    return err_set(err, ST_TIMEOUT, "%s", text);
}

static bool run_phase(struct drill *drill, const struct drill_step *step, struct drill_phase *phase)
{
    struct err err = {.status = ST_OK};
    int64_t begin_ns = phase == drill->report->phases ? 0 : drill_elapsed_ns(drill);
    drill_log(drill, "%-9s %s", step->name, step->summary);
    drill->is_unmeasured = false;
    drill_mask_signals(step->is_cleanup);
    bool is_done = step->run(drill, phase, &err) == ST_OK;
    drill_mask_signals(false);
    phase->state = is_done ? DRILL_DONE : drill->is_unmeasured ? DRILL_UNMEASURED : DRILL_FAILED;
    phase->begin_ns = begin_ns;
    phase->took_ns = drill_elapsed_ns(drill) - begin_ns;
    if (!is_done) {
        text_copy(phase->text, sizeof(phase->text), err.text);
    }
    const char *prefix = drill->is_unmeasured ? "NOT MEASURED: " : "FAILED: ";
    drill_log(drill, "%-9s %s%s", "", is_done ? "" : prefix, phase->text);
    return is_done;
}

void drill_run_phases(struct drill *drill)
{
    const struct drill_step *steps = drill->kind->phases;
    struct drill_report *report = drill->report;
    bool is_ok = true;
    for (; steps[report->phase_count].name != NULL; report->phase_count++) {
        if (steps[report->phase_count].needs_gate && drill->settings->has_no_gate) {
            break;
        }
        FS_ASSERT(report->phase_count < DRILL_PHASES);
        report->phases[report->phase_count].name = steps[report->phase_count].name;
    }
    report->at_ns = clock_wall_ns();
    drill->began_mono_ns = clock_mono_ns();
    for (size_t i = 0; i < report->phase_count; i++) {
        if (is_ok || steps[i].is_cleanup) {
            is_ok = run_phase(drill, &steps[i], &report->phases[i]) && is_ok;
        }
    }
    if (drill->kind->finish != NULL) {
        drill->kind->finish(drill);
    }
}
