/*
 * secret_rotation.c - the drill `secret-rotation`: secrets change before a failover, and again during it.
 *
 * How:   the standby's scheduler is frozen, so the run waits for pods after its first refresh. The second
 *        rotation therefore always falls between that refresh and the flip, however slow the machine is.
 * Rules: versions come from `lab secrets`, which reads the Secrets; the order comes from the run's journal.
 * See:   docs/tasks/drills.md "secret-rotation"; tests/e2e/test_drill_kubernetes.py
 */
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "drill/kube/drill_journal.h"
#include "drill/kube/drill_kube.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/lab/lab_programs.h"

#define SECRETS_NS (120 * NS_PER_S)
#define DOWN_NS (120 * NS_PER_S)
#define BETWEEN_NS (200 * NS_PER_MS)

/* The standby's row of `lab secrets --json`. */
struct versions {
    int64_t source, held;
    char controller[DRILL_NAME_BYTES];
};

struct rotation {
    struct versions standby;  /* as last read */
    int64_t first_ns;         /* UTC, just before the rotation that precedes the kill */
    int64_t second_ns;        /* likewise, of the one during the run */
    uint64_t second_line;     /* the journal's length after that one; 0: not yet */
    struct drill_lines first; /* the outcomes of the run's first refresh */
    int64_t poll_mono_ns;
    enum fs_status status; /* of what was done during the run */
    struct err err;
};

/* ---- the versions ---- */

static void add_row(struct drill *drill, const char *moment)
{
    static const struct drill_column columns[] = {
        {"moment", "Moment", DRILL_TEXT},         {"at_ms", "Read at", DRILL_TIME},
        {"source", "In the store", DRILL_COUNT},  {"held", "In the Secrets", DRILL_COUNT},
        {"controller", "Controller", DRILL_TEXT}, {0},
    };
    const struct rotation *own = drill->own;
    const struct drill_cell cells[] = {drill_text_cell(moment),
                                       {.value = drill_elapsed_ns(drill)},
                                       {.value = own->standby.source},
                                       {.value = own->standby.held},
                                       drill_text_cell(own->standby.controller)};
    drill_table_add(
        drill_table(drill->report, "secret_versions", "Secret versions in the standby", columns),
        cells);
}

/* Read the standby's versions into the report. rotate: NULL, or the value of --rotate. */
static enum fs_status read_versions(struct drill *drill, const char *rotate, const char *moment,
                                    struct err *err)
{
    struct versions *out = &((struct rotation *)drill->own)->standby;
    const char *const words[] = {"lab",      "secrets", "--dir",
                                 drill->lab, "--json",  rotate != NULL ? "--rotate" : NULL,
                                 rotate,     NULL};
    struct json_span json;
    int code = 0;
    TRY(drill_command_json(&drill->runner, words, SECRETS_NS, &json, &code, err));
    struct json_span row = drill_find_row(json_list(json, "regions"), "region", drill->report->to);
    if (!json_get_i64(row, "source", &out->source) || !json_get_i64(row, "held", &out->held) ||
        !json_get_text(row, "controller", out->controller, sizeof(out->controller))) {
        return drill_cannot_measure(drill, err, "the lab cannot read the secrets of %s",
                                    drill->report->to);
    }
    add_row(drill, moment);
    return ST_OK;
}

/* A standby that is not stale now would prove nothing later. */
static enum fs_status rotate(struct drill *drill, const char *refreshed, const char *moment,
                             struct err *err)
{
    const struct rotation *own = drill->own;
    TRY(read_versions(drill, refreshed, moment, err));
    return own->standby.held >= own->standby.source
               ? drill_cannot_measure(drill, err, "the rotation did not leave %s stale",
                                      drill->report->to)
               : ST_OK;
}

static enum fs_status expect_current(struct drill *drill, const char *moment, struct err *err)
{
    const struct rotation *own = drill->own;
    TRY(read_versions(drill, NULL, moment, err));
    return own->standby.held != own->standby.source
               ? err_set(err, ST_CORRUPT,
                         "%s, %s has version %" PRId64 " of the secrets instead of %" PRId64,
                         moment, drill->report->to, own->standby.held, own->standby.source)
               : ST_OK;
}

/* ---- during the run ---- */

/* The scale follows the first refresh. The folder also has the journal of the fence watchdog. */
static bool find_scaled_run(const struct drill *drill, char path[FILE_PATH_BYTES],
                            struct strbuf *journal)
{
    char folder[FILE_PATH_BYTES];
    bool is_found = false;
    AUTO(closedir_at) DIR *dir =
        path_join(folder, sizeof(folder), drill->state, "farshore/runs", NULL) == ST_OK
            ? opendir(folder)
            : NULL;
    for (const struct dirent *entry; dir != NULL && !is_found && (entry = readdir(dir)) != NULL;) {
        strbuf_reset(journal);
        is_found = strstr(entry->d_name, ".jsonl") != NULL &&
                   path_join(path, FILE_PATH_BYTES, folder, entry->d_name, NULL) == ST_OK &&
                   drill_journal_read(path, journal, NULL) == ST_OK &&
                   drill_journal_done(journal->text, DRILL_STEP_SCALE, 0).count > 0;
    }
    return is_found;
}

static enum fs_status signal_scheduler(struct drill *drill, const char *fault, struct err *err)
{
    char target[2 * DRILL_NAME_BYTES];
    (void)snprintf(target, sizeof(target), "%s-scheduler", drill->report->to);
    return drill_fault(drill, err, fault, target, NULL);
}

static enum fs_status rotate_in_run(struct drill *drill, const char *path, struct strbuf *journal,
                                    struct err *err)
{
    struct rotation *own = drill->own;
    own->first = drill_journal_done(journal->text, DRILL_STEP_REFRESH, 0);
    drill_log(drill, "%-9s the run waits for pods: rotate the secrets again", "");
    enum fs_status status = expect_current(drill, "after the first refresh", err);
    own->second_ns = clock_wall_ns();
    if (status == ST_OK) {
        status = rotate(drill, "stores", "rotated during the run", err);
    }
    strbuf_reset(journal);
    if (status == ST_OK) {
        status = drill_journal_read(path, journal, err);
    }
    own->second_line = status == ST_OK ? drill_journal_length(journal->text) : 0;
    /* The run must end in any case. */
    enum fs_status resumed = signal_scheduler(drill, "cont", status == ST_OK ? err : NULL);
    TRY(status);
    return resumed;
}

static void watch_run(void *context)
{
    struct drill *drill = context;
    struct rotation *own = drill->own;
    char path[FILE_PATH_BYTES];
    if (clock_mono_ns() < own->poll_mono_ns) {
        return;
    }
    own->poll_mono_ns = clock_mono_ns() + BETWEEN_NS;
    TEXT_BUF(journal);
    if (find_scaled_run(drill, path, &journal)) {
        drill->runner.on_wait = NULL;
        own->status = rotate_in_run(drill, path, &journal, &own->err);
    }
}

/* ---- the phases ---- */

static enum fs_status run_rotate(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct rotation *own = drill->own;
    own->first_ns = clock_wall_ns();
    enum fs_status status = rotate(drill, drill->report->from, "rotated before the kill", err);
    drill_note(phase, "the stores have version %" PRId64 ", and %s still has version %" PRId64,
               own->standby.source, drill->report->to, own->standby.held);
    return status;
}

static enum fs_status run_kill(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const char *region = drill->report->from;
    drill->report->killed_ns = clock_wall_ns();
    drill_note(phase, "SIGKILL to every server of %s; its verdict is DOWN", region);
    TRY(drill_fault(drill, err, "kill", region, NULL));
    return drill_await_verdict(drill, region, "DOWN", DOWN_NS, err);
}

static enum fs_status run_failover(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"failover", NULL};
    struct rotation *own = drill->own;
    TRY(signal_scheduler(drill, "stop", err));
    drill->runner.on_wait = watch_run;
    drill->runner.context = drill;
    enum fs_status status = drill_run_plan(drill, phase, words, err);
    drill->runner.on_wait = NULL;
    if (own->status != ST_OK) {
        *err = own->err;
        return own->status;
    }
    TRY(status);
    return (own->second_line == 0 || own->first.count == 0)
               ? err_set(err, ST_CORRUPT, "the run did not refresh the secrets and then scale %s",
                         drill->report->to)
               : ST_OK;
}

static void measure(struct drill *drill, struct drill_phase *phase, const char *journal)
{
    const struct rotation *own = drill->own;
    const struct drill_line refresh =
        drill_journal_done(journal, DRILL_STEP_REFRESH, own->second_line).last;
    const struct drill_line flip = drill_journal_sent(journal, DRILL_STEP_FLIP, 0).first;
    const struct drill_measurement measurements[] = {
        {.name = "stale before the run",
         .value = own->first.last.at_ns - own->first_ns,
         .objective = drill_objective(drill, "secret_stale")},
        {.name = "stale during the run",
         .value = refresh.at_ns - own->second_ns,
         .objective = drill_objective(drill, "secret_stale")},
        {.name = "refresh to flip", .value = flip.at_ns - refresh.at_ns},
    };
    char stale[DRILL_VALUE_BYTES];
    for (size_t i = 0; i < ARRAY_COUNT(measurements); i++) {
        drill_measure(drill->report, phase, measurements[i]);
    }
    drill_note(phase,
               "%s has version %" PRId64 "; in the journal, the rotation follows line %" PRIu64
               ", the last refresh ends at line %" PRIu64 ", and DNS moves at line %" PRIu64,
               drill->report->to, own->standby.held, own->second_line, refresh.number, flip.number);
    drill_conclude(drill->report,
                   "The secrets were rotated while the failover waited for pods. %s was stale for "
                   "%s, and was refreshed before DNS moved.",
                   drill->report->to, drill_value_text(stale, DRILL_TIME, measurements[1].value));
}

static enum fs_status run_verify(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const struct rotation *own = drill->own;
    const struct drill_report *report = drill->report;
    TEXT_BUF(journal);
    TRY(expect_current(drill, "after the flip", err));
    TRY(drill_journal_read(report->runs[report->run_count - 1].journal, &journal, err));
    TRY(drill_journal_check_refresh(journal.text, own->second_line, own->first.count, err));
    measure(drill, phase, journal.text);
    return ST_OK;
}

/* ---- the descriptor ---- */

static enum fs_status check(const struct drill *drill, struct err *err)
{
    if (drill->settings->has_no_kubernetes) {
        return err_set(err, ST_UNSUPPORTED, "the drill needs Kubernetes; remove --no-kubernetes");
    }
    TRY(lab_find_kubernetes(err));
    return !lab_has_dns_servers()
               ? err_set(err, ST_NOT_FOUND,
                         "the drill needs the lab's DNS servers. Run scripts/dns-servers (in the "
                         "source, or in share/farshore) to install them")
               : ST_OK;
}

static void finish(struct drill *drill)
{
    const struct rotation *own = drill->own;
    if (own->standby.controller[0] != '\0') {
        drill_conclude(drill->report, "The controller was %s.",
                       text_equal(own->standby.controller, "stand-in")
                           ? "the lab's stand-in, not the real External Secrets"
                           : "the real External Secrets");
    }
}

const struct drill_kind drill_secret_rotation = {
    .name = "secret-rotation",
    .title = "a secret is rotated during a failover",
    .summary = "rotate a secret during a failover; the standby must have it before DNS moves",
    .lab = {.rate_per_s = 10, .needs_arbiter = true, .options = {"--secrets"}},
    .objectives =
        (const struct drill_objective_spec[]){{"secret_stale", DRILL_TIME, 5 * NS_PER_MINUTE}, {0}},
    .phases =
        (const struct drill_step[]){
            {"rotate", "rotate the secrets, and refresh only the primary", .run = run_rotate},
            {"kill", "kill the primary region, and wait for the verdict DOWN", .run = run_kill},
            {"failover", "fail over, and hold the standby's pods back", .run = run_failover},
            {"verify", "verify the versions, and the order in the journal", .run = run_verify},
            {0},
        },
    .own_bytes = sizeof(struct rotation),
    .check = check,
    .finish = finish,
};
