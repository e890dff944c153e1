/*
 * drill_session.c - the folders and processes around the drills of one command line.
 *
 * Rules: a lab and all its processes end with their drill, however that ends. A drill's folder stays
 *        if --dir names it, or if the drill did not pass.
 * See:   docs/tasks/drills.md "The report"; tests/e2e/test_drill.py
 */
#include "farshore/drill/drill_session.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/config.h"
#include "farshore/lab/lab.h"

/* ---- folders ---- */

static bool make_folder(struct drill_session *session)
{
    const char *temporary = getenv("TMPDIR");
    char given[DRILL_PATH_BYTES];
    if (session->dir != NULL) {
        (void)dir_make(session->dir);
        text_copy(given, sizeof(given), session->dir);
    } else {
        (void)snprintf(given, sizeof(given), "%s/farshore-drill-XXXXXX",
                       temporary != NULL && temporary[0] != '\0' ? temporary : "/tmp");
        (void)!mkdtemp(given);
    }
    if (realpath(given, session->folder) == NULL) {
        fprintf(stderr, "farshore drill: %s: %s\n", given, strerror(errno));
        return false;
    }
    return true;
}

/* A path in the folder of one drill. With `drill all`, each drill has a subfolder. */
static void path_in(const struct drill_session *session, size_t index, const char *rest,
                    char out[DRILL_PATH_BYTES])
{
    bool is_all = session->suite.is_all;
    (void)snprintf(out, DRILL_PATH_BYTES, "%.3960s%s%.64s%.64s", session->folder, is_all ? "/" : "",
                   is_all ? session->kinds[index]->name : "", rest);
}

static enum fs_status open_files(const struct drill_session *session, size_t index,
                                 struct drill *drill, struct err *err)
{
    char path[DRILL_PATH_BYTES];
    path_in(session, index, "", path);
    (void)dir_make(path);
    path_in(session, index, "/commands.log", path);
    drill->runner.log_fd = file_create(path, O_RDWR | O_APPEND | O_NOFOLLOW);
    if (drill->runner.log_fd < 0) {
        return err_set_errno(err, ST_IO, errno, "%s", path);
    }
    if (drill->kind->is_live) {
        text_copy(drill->config, sizeof(drill->config), session->settings.deployment->path);
        return ST_OK;
    }
    path_in(session, index, "/lab", drill->lab);
    path_in(session, index, "/lab/farshore.yaml", drill->config);
    path_in(session, index, "/state", drill->state);
    return setenv("XDG_STATE_HOME", drill->state, 1) == 0
               ? ST_OK
               : err_set_errno(err, ST_IO, errno, "cannot set XDG_STATE_HOME");
}

static void keep_or_remove(const struct drill_session *session, size_t index, bool is_needed)
{
    char folder[DRILL_PATH_BYTES], parent[FILE_PATH_BYTES];
    struct drill_report *report = &session->suite.entries[index].report;
    path_in(session, index, "", folder);
    if (is_needed || session->dir != NULL) {
        text_copy(report->folder, sizeof(report->folder), folder);
        fprintf(stderr, "farshore drill: logs, journals and recordings are in %s\n", folder);
    } else {
        path_parent(parent, folder);
        (void)dir_remove_tree(parent, path_name(folder), NULL);
    }
}

/* ---- the two processes ---- */

static int wait_for_child(const struct drill_session *session, pid_t child)
{
    int status = 0, forwarded = 0;
    while (waitpid(child, &status, WNOHANG) == 0) {
        if (drill_signal() != forwarded) {
            forwarded = drill_signal();
            (void)kill(child, forwarded);
        }
        wait_sleep(DELAY_CHILD_NS);
    }
    if (WIFEXITED(status)) {
        return WEXITSTATUS(status);
    }
    fprintf(stderr, "farshore drill: the drill was killed%s\n",
            session->kinds[0]->is_live ? "" : "; stopping its lab");
    for (size_t i = 0; i < session->suite.count; i++) {
        char lab[DRILL_PATH_BYTES];
        struct err err = {.status = ST_OK};
        path_in(session, i, "/lab", lab);
        if (!session->kinds[i]->is_live && lab_down(lab, NULL, &err) != ST_OK) {
            fprintf(stderr, "farshore drill: %s\n", err.text);
        }
    }
    return 128 + WTERMSIG(status);
}

bool drill_session_begin(struct drill_session *session, int *code)
{
    pid_t parent = getpid();
    if (!make_folder(session)) {
        *code = drill_exit_code(DRILL_RESULT_INCONCLUSIVE);
        return false;
    }
    drill_catch_signals();
    pid_t child = fork();
    if (child > 0) {
        *code = wait_for_child(session, child);
        return false;
    }
    if (child == 0) {
        (void)system_signal_on_parent_exit(SIGTERM);
        if (getppid() != parent) {
            (void)raise(SIGTERM);
        }
    }
    return true; /* also if the fork failed */
}

/* ---- one drill ---- */

static enum fs_status stop_lab(const struct drill *drill, struct err *err)
{
    drill_log(drill, "stopping the lab");
    enum fs_status status = lab_down(drill->lab, NULL, err);
    struct wait wait = wait_begin(WAIT_WATCHDOG_ENDED);
    for (size_t i = 0; i < drill->watchdog_count; i++) {
        while (kill((pid_t)drill->watchdogs[i], 0) == 0 && !wait_is_over(&wait)) {
            (void)wait_pause(&wait);
        }
    }
    return status;
}

static void skip(struct drill_entry *entry, const char *what, const char *why)
{
    (void)snprintf(entry->skipped, sizeof(entry->skipped), "%s: %.460s", what, why);
    (void)text_drop_partial(entry->skipped);
    fprintf(stderr, "farshore drill: %s: %s\n", entry->report.scenario, entry->skipped);
}

/* Returns false if the lab could not be stopped. */
static bool run_phases(const struct drill_session *session, size_t index, struct drill *drill)
{
    struct drill_entry *entry = &session->suite.entries[index];
    struct err err = {.status = ST_OK};
    drill_runner_begin(&drill->runner);
    strbuf_init(&drill->before, alloc_heap());
    if (open_files(session, index, drill, &err) != ST_OK) {
        skip(entry, "cannot run", err.text);
    } else if (!drill->kind->is_live && drill_start_lab(drill, &err) != ST_OK) {
        skip(entry, "cannot start the lab", err.text);
    } else if (drill->kind->prepare != NULL && drill->kind->prepare(drill, &err) != ST_OK) {
        skip(entry, drill->kind->is_live ? "not started" : "cannot prepare", err.text);
    } else {
        drill_run_phases(drill);
    }
    drill_runner_end(&drill->runner);
    strbuf_destroy(&drill->before);
    err_reset(&err);
    bool is_stopped = drill->lab[0] == '\0' || stop_lab(drill, &err) == ST_OK;
    if (!is_stopped) {
        fprintf(stderr, "farshore drill: %s\n", err.text);
    }
    bool has_passed = entry->skipped[0] == '\0' && drill_first_problem(&entry->report) == NULL;
    keep_or_remove(session, index, !drill->kind->is_live && (!has_passed || !is_stopped));
    return is_stopped;
}

/* Returns false if the lab could not be stopped. */
static bool run_one(const struct drill_session *session, size_t index)
{
    const struct drill_kind *kind = session->kinds[index];
    struct drill_entry *entry = &session->suite.entries[index];
    struct drill drill = {.kind = kind,
                          .settings = &session->settings,
                          .report = &entry->report,
                          .own = calloc(1, kind->own_bytes + 1)};
    struct err err = {.status = ST_OK};
    bool is_stopped = true;
    drill_report_init(&entry->report, kind->name, kind->title);
    if (drill.own == NULL || drill_signal() != 0) {
        skip(entry, "not started", drill.own == NULL ? "out of memory" : "interrupted");
    } else if (kind->check != NULL && kind->check(&drill, &err) != ST_OK) {
        skip(entry, "cannot run here", err.text);
    } else {
        is_stopped = run_phases(session, index, &drill);
    }
    free(drill.own);
    return is_stopped;
}

int drill_session_run(struct drill_session *session)
{
    bool are_stopped = true;
    for (size_t i = 0; i < session->suite.count; i++) {
        are_stopped = run_one(session, i) && are_stopped;
    }
    if (session->dir == NULL) {
        (void)rmdir(session->folder); /* fails if a drill left its files there */
    }
    enum drill_result result = drill_suite_result(&session->suite);
    if (!are_stopped && result == DRILL_RESULT_PASSED) {
        result = DRILL_RESULT_FAILED;
    }
    return drill_signal() != 0 ? 128 + drill_signal() : drill_exit_code(result);
}
