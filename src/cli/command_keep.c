/*
 * command_keep.c - `farshore keep RUN`: the fence watchdog, for servers that may forget a fence.
 *
 * Why:   the fenced region may return hours later, when no operator is watching.
 * How:   the run's journal has the fences and the lock's epoch; keeper_work() does the rest. The
 *        watchdog's own journal, in the folder `keepers`, records its requests and excludes a
 *        second watchdog. The run may add fences, so its journal is reread when it grows.
 * Rules: a detached watchdog depends on no terminal or parent, and logs to a file beside its
 *        journal. In a lab it exits with the lab.
 * See:   include/farshore/actions/keeper.h; fence_watchdog.c starts it; docs/guide/fail-over.md "The fence
 *        watchdog"
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/actions/domain_keeper.h"
#include "farshore/actions/journal_state.h"
#include "farshore/actions/keeper.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/run.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/disk_check.h"
#include "farshore/config/state_folder.h"
#include "farshore/connect/operator.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/failover/fence_watchdog.h"
#include "farshore/failover/kube_watchdog.h"
#include "farshore/failover/live_run.h"
#include "farshore/failover/watchdogs.h"
#include "farshore/feeds/run_watch.h"
#include "farshore/net/nats_lib.h"
#include "farshore/session/session_state.h"

#define EXIT_NONE_RUNNING 1
#define EXIT_STOPPED 2
#define EXIT_REFUSED 3
#define REREAD_FACTOR 10 /* rereading a large journal takes at most a tenth of a core */

static volatile sig_atomic_t is_ended;

struct keep_args {
    bool stop;
};

struct keep {
    const struct options *options;
    struct config config;
    char run[JOURNAL_RUN_BYTES]; /* the operand, without the Kubernetes watchdog's suffix */
    bool is_for_kubernetes;
    struct journal_head head;     /* the run's, or one that is made up for a region */
    struct journal_state *logged; /* NULL if a region is watched without a run */
    struct journal_state *later;  /* a reread journal with more fences, now in use; or NULL */
    struct journal_state *next;   /* a reread journal with more fences, not in use yet; or NULL */
    struct plan_step *fences;     /* their texts point into `later` or `logged` */
    size_t fence_count;
    struct evt_stream_end *ends; /* of streams that accepted writes; texts point into `fences` */
    size_t end_count;
    off_t run_bytes; /* size of the run's journal at the last read */
    struct journal *journal;
    struct permit *permit;
    struct operator_link *link;
    struct lock *lock;
    bool is_in_lab;
    int64_t seen_ns;   /* time of the last check in is_over() */
    int64_t reread_ns; /* is_over() leaves the journal alone until then */
};

static void on_signal(int)
{
    is_ended = 1;
}

/* A killed lab leaves its socket file, so test it by connecting. */
static bool is_lab_there(const struct config *config)
{
    char lab_dir[PLACE_BYTES];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int length =
        lab_of(config, lab_dir, sizeof(lab_dir)) != NULL
            ? snprintf(address.sun_path, sizeof(address.sun_path), "%s/control.sock", lab_dir)
            : -1;
    if (length <= 0 || (size_t)length >= sizeof(address.sun_path)) {
        return length > 0; /* the path is too long to test; assume that the lab runs */
    }
    int fd = system_socket_nonblocking(AF_UNIX, SOCK_STREAM, 0);
    bool is_refused = fd >= 0 &&
                      connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 &&
                      (errno == ECONNREFUSED || errno == ENOENT);
    (void)close(fd);
    return !is_refused;
}

/* ---- the run ---- */

static bool make_path(const char *folder_name, const char *run, const char *ending,
                      char folder[PLACE_BYTES], char path[2 * PLACE_BYTES])
{
    bool is_good = strchr(run, '/') == NULL && state_folder(folder_name, folder, PLACE_BYTES);
    if (is_good) {
        (void)snprintf(path, 2 * PLACE_BYTES, "%s/%.400s%s", folder, run, ending);
    }
    return is_good;
}

/* Download the journal of a run from another machine. A child process does that, because the threads
 * of nats.c would not survive the fork of --detach. */
static void fetch_journal(const struct keep *keep, const char *run)
{
    struct err err = {0};
    pid_t child = fork();
    if (child == 0) {
        if (nats_lib_open(&err) != ST_OK || live_run_fetch(&keep->config, run, &err) != ST_OK) {
            fprintf(stderr, "farshore: %s\n", err.text);
        }
        _exit(0);
    }
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR) {
    }
}

static enum fs_status read_run_journal(struct keep *keep, struct journal_state **out,
                                       struct err *err)
{
    const char *run = keep->is_for_kubernetes ? keep->run : keep->options->operands[0];
    char folder[PLACE_BYTES];
    char path[2 * PLACE_BYTES];
    struct stat file;
    if (!make_path("runs", run, ".jsonl", folder, path)) {
        return err_set(err, ST_NOT_FOUND, "there is no run %s", run);
    }
    if (keep->logged == NULL && access(path, F_OK) != 0) {
        fetch_journal(keep, run);
    }
    if (stat(path, &file) != 0) {
        return err_set(err, ST_NOT_FOUND, "there is no run %s", run);
    }
    if (file.st_size == keep->run_bytes) {
        return ST_AGAIN;
    }
    keep->run_bytes = file.st_size;
    return journal_read(path, out, err);
}

/* Across domains, the operand may be the old region. Naming it is the confirmation. */
static bool take_region(struct keep *keep)
{
    const char *name = keep->options->operands[0];
    const struct config_region *regions = keep->config.regions.rows;
    for (size_t i = 0; i < keep->config.regions.count; i++) {
        const struct config_region *region = &regions[i];
        if (region->domain != NULL) {
            *(strcmp(region->name, name) == 0 ? &keep->head.from : &keep->head.to) = region->name;
        }
    }
    keep->head.run = keep->head.sentence = keep->head.from;
    keep->head.operator_ = "-";
    keep->head.reason = "the fence watchdog was started for the region";
    return keep->head.from != NULL && keep->head.to != NULL;
}

/* For a watchdog that finds its work by itself. */
static enum fs_status take_only_step(struct keep *keep, const char *id, const char *title,
                                     struct err *err)
{
    keep->fences = malloc(sizeof(*keep->fences));
    if (keep->fences == NULL) {
        return err_no_memory(err);
    }
    keep->fences[keep->fence_count++] =
        (struct plan_step){.kind = DO_KEEP, .id = id, .title = title};
    return ST_OK;
}

static enum fs_status read_kubernetes_run(struct keep *keep, struct err *err)
{
    TRY(read_run_journal(keep, &keep->logged, err));
    if (keep->logged == NULL) {
        return ST_OK;
    }
    keep->head = keep->logged->head;
    keep->head.run = keep->options->operands[0];
    return kube_watchdog_is_needed(&keep->config, keep->logged)
               ? take_only_step(keep, KUBE_WATCHDOG_STEP, "finish the run's work in Kubernetes",
                                err)
               : err_set(err, ST_NOT_FOUND, "run %s has left nothing to do in Kubernetes",
                         keep->run);
}

static bool watches_return(const struct keep *keep)
{
    return config_is_across_domains(&keep->config);
}

/* The operand is a run, or the old region itself. */
static enum fs_status read_return(struct keep *keep, struct err *err)
{
    const char *operand = keep->options->operands[0];
    enum fs_status status = take_region(keep) ? ST_OK : read_run_journal(keep, &keep->logged, err);
    if (status == ST_NOT_FOUND) {
        return err_set(
            err, status,
            "there is no run or region %s; without the run's journal, name the old region",
            operand);
    }
    TRY(status);
    keep->head = keep->logged != NULL ? keep->logged->head : keep->head;
    return keep->head.from != NULL && keep->head.to != NULL
               ? take_only_step(keep, DOMAIN_KEEPER_STEP, "fence the replaced origins", err)
               : err_set(err, ST_NOT_FOUND, "run %s has no fence to watch", operand);
}

static enum fs_status read_run(struct keep *keep, struct err *err)
{
    text_copy(keep->run, sizeof(keep->run), keep->options->operands[0]);
    char *suffix = strrchr(keep->run, '.');
    if (text_equal(suffix, KUBE_WATCHDOG_SUFFIX)) {
        keep->run[suffix - keep->run] = '\0';
        keep->is_for_kubernetes = true;
        return read_kubernetes_run(keep, err);
    }
    if (watches_return(keep)) {
        return read_return(keep, err);
    }
    TRY(read_run_journal(keep, &keep->logged, err));
    keep->head = keep->logged != NULL ? keep->logged->head : keep->head;
    if (keep->logged == NULL) {
        return err_set(err, ST_NOT_FOUND, "there is no run %s", keep->options->operands[0]);
    }
    keep->fences = calloc(keep->logged->step_count + 1, sizeof(*keep->fences));
    keep->fence_count = keep->fences != NULL
                            ? fence_watchdog_copy_fences(keep->logged, STEP_UNSURE, keep->fences)
                            : 0;
    return keep->fence_count > 0 && keep->logged->head.from != NULL
               ? run_check_steps(keep->fences, keep->fence_count, err)
               : err_set(err, ST_NOT_FOUND, "run %s has no fence to watch",
                         keep->options->operands[0]);
}

/* Reread the run's journal while it may gain fences: a run starts its watchdog after the first few. */
static void check_for_new_fences(struct keep *keep)
{
    const struct journal_state *known = keep->later != NULL ? keep->later : keep->logged;
    struct journal_state *logged = NULL;
    size_t count = fence_watchdog_count_fences(known, STEP_DONE);
    int64_t begun_ns = clock_mono_ns(), cpu_ns = clock_cpu_ns();
    if (count == fence_watchdog_count_fences(known, STEP_NOT_STARTED)) {
        return;
    }
    bool is_read = read_run_journal(keep, &logged, NULL) == ST_OK && logged != NULL;
    keep->reread_ns = begun_ns + REREAD_FACTOR * (clock_cpu_ns() - cpu_ns);
    if (is_read && fence_watchdog_count_fences(logged, STEP_DONE) > count &&
        fence_watchdog_copy_fences(logged, STEP_DONE, NULL) > 0) {
        keep->next = logged;
    } else {
        journal_state_free(logged);
    }
}

/* Switch to the fences of keep->next. Call it only while keeper_work() is not running. */
static bool take_new_fences(struct keep *keep)
{
    struct plan_step *fences = calloc(keep->next->step_count + 1, sizeof(*fences));
    if (fences == NULL) {
        return false;
    }
    free(keep->fences);
    keep->fences = fences;
    keep->fence_count = fence_watchdog_copy_fences(keep->next, STEP_DONE, fences);
    journal_state_free(keep->later);
    keep->later = keep->next;
    keep->next = NULL;
    return true;
}

/* True after a signal, when the lab is gone, or when the run has added fences. */
static bool is_over(void *context)
{
    struct keep *keep = context;
    if (is_ended == 0 && keep->next == NULL && clock_mono_ns() - keep->seen_ns > NS_PER_S) {
        is_ended = !keep->is_in_lab || is_lab_there(&keep->config) ? 0 : 1;
        keep->seen_ns = clock_mono_ns();
        if (!watches_return(keep) && !keep->is_for_kubernetes && keep->seen_ns >= keep->reread_ns) {
            check_for_new_fences(keep);
        }
    }
    return is_ended != 0 || keep->next != NULL;
}

/* ---- journal and connections ---- */

static enum fs_status open_journal(struct keep *keep, struct err *err)
{
    char folder[PLACE_BYTES];
    char path[2 * PLACE_BYTES];
    struct journal_head head = keep->head;
    if (!make_path("keepers", head.run, ".jsonl", folder, path)) {
        return err_set(err, ST_IO, "no directory for the journal: set $HOME or $XDG_STATE_HOME");
    }
    head.verb = "keep";
    return access(path, F_OK) == 0
               ? journal_resume(&keep->journal, path, &head, err)
               : journal_begin(&keep->journal, folder, &head, keep->fences, keep->fence_count, err);
}

/* The run's confirmation phrase also authorises its watchdog. */
static enum fs_status open_servers(struct keep *keep, struct err *err)
{
    const struct journal_head *head = &keep->head;
    const struct config_region *region = session_lock_region(&keep->config);
    const struct permit_grounds grounds = {
        .sentence = head->sentence, .typed = head->sentence, .reason = head->reason};
    const struct operator_options servers = {.config = &keep->config,
                                             .name = head->operator_,
                                             .run = head->run,
                                             .has_system = true,
                                             .cancel_fd = -1};
    if (head->sentence == NULL) {
        return err_set(err, ST_REFUSED, "run %s was never confirmed", head->run);
    }
    TRY(permit_make(&keep->permit, &grounds, err));
    TRY(operator_open(&keep->link, &servers, err));
    /* A run that deletes origins also removes their fences. Its watchdog therefore treats that run
     * as a foreign lock holder, and waits for it. */
    bool is_retiring = keep->logged == NULL ||
                       fence_watchdog_is_origin_deleted(keep->logged, NULL, STEP_NOT_STARTED);
    const char *one_region = region != NULL ? region->name : NULL;
    const struct lock_options lock = {.api = operator_api(keep->link),
                                      .region = watches_return(keep) ? head->to : one_region,
                                      .operator_ = head->operator_,
                                      .host = head->host,
                                      .run = is_retiring ? "keeper" : head->run};
    return lock_follow(&keep->lock, &lock, is_retiring ? 0 : keep->logged->epoch, err);
}

/* ---- writes that returned streams accepted ---- */

static void found_end(void *context, const struct evt_stream_end *end)
{
    struct keep *keep = context;
    struct evt_stream_end *more =
        reallocarray(keep->ends, keep->end_count + 1, sizeof(*keep->ends));
    if (more != NULL) {
        keep->ends = more;
        keep->ends[keep->end_count++] = *end;
    }
}

static bool print_ends(void *context, const char *old, size_t old_bytes, struct strbuf *out)
{
    const struct keep *keep = context;
    ends_value_print(old, old_bytes, keep->ends, keep->end_count, keep->logged->head.host, out);
    return true;
}

/* Publish the streams' last sequences for all consoles, which cannot otherwise see the writes that
 * were still in the servers' logs. */
static void publish_last_sequences(struct keep *keep)
{
    struct err err = {0};
    if (keep->end_count == 0) {
        return;
    }
    const struct config_region *region = session_lock_region(&keep->config);
    const struct shared_value value = {.api = operator_api(keep->link),
                                       .permit = keep->permit,
                                       .region = region != NULL ? region->name : NULL,
                                       .key = SHARED_KEY_ENDS,
                                       .make = print_ends,
                                       .context = keep};
    struct wait wait = wait_begin(WAIT_ENDS_PUBLISHED);
    enum fs_status status = ST_OK;
    do {
        status = shared_value_change(&value, &err);
    } while (status == ST_TIMEOUT && is_ended == 0 && wait_retry(&wait));
    if (status != ST_OK) {
        (void)printf("cannot publish the streams' last sequences to FARSHORE_STATE: %s\n",
                     err.text);
    }
    keep->end_count = 0;
}

/* ---- in the background ---- */

/* Like fork(): returns 0 in the background process, its id in the parent, or -1. */
static pid_t detach(const struct keep *keep)
{
    char folder[PLACE_BYTES];
    char path[2 * PLACE_BYTES];
    pid_t child = fork();
    if (child != 0) {
        return child;
    }
    (void)setsid();
    if (keep->config.path[0] == '/') {
        (void)!chdir("/");
    }
    int nowhere = system_open_null(O_RDWR);
    int log = make_path("keepers", keep->head.run, ".log", folder, path)
                  ? file_create(path, O_WRONLY | O_APPEND)
                  : -1;
    (void)dup2(nowhere, STDIN_FILENO);
    (void)dup2(log >= 0 ? log : nowhere, STDOUT_FILENO);
    (void)dup2(log >= 0 ? log : nowhere, STDERR_FILENO);
    (void)close(log);
    (void)close(nowhere);
    if (log >= 0) {
        watchdog_lock_log(STDOUT_FILENO);
    }
    return 0;
}

/* ---- the command ---- */

static void print_line(void *, const char *line)
{
    char time[DURATION_TEXT_BYTES];
    (void)time_print_iso(time, clock_wall_ns());
    (void)printf("%s %s\n", time, line);
    (void)fflush(stdout);
}

static enum keeper_end watch_domain(struct keep *keep, const struct api_right *right, char *text)
{
    const struct domain_keeper_options options = {.api = operator_api(keep->link),
                                                  .right = right,
                                                  .from = keep->head.from,
                                                  .to = keep->head.to,
                                                  .run = keep->logged,
                                                  .is_over = is_over,
                                                  .report = print_line,
                                                  .context = keep};
    return domain_keeper_work(&options, text);
}

static const struct journal_state *reread_run(void *context)
{
    struct keep *keep = context;
    struct journal_state *logged = NULL;
    if (read_run_journal(keep, &logged, NULL) == ST_OK && logged != NULL) {
        journal_state_free(keep->later);
        keep->later = logged;
    }
    return keep->later != NULL ? keep->later : keep->logged;
}

static int watch_kubernetes(struct keep *keep)
{
    const struct kube_watchdog_options options = {.config = &keep->config,
                                                  .journal = keep->journal,
                                                  .read_run = reread_run,
                                                  .is_over = is_over,
                                                  .report = print_line,
                                                  .context = keep};
    bool is_done = kube_watchdog_work(&options);
    print_line(keep, is_done ? "nothing is left to do in Kubernetes" : "the watchdog was stopped");
    return is_done ? 0 : EXIT_STOPPED;
}

static int work(struct keep *keep)
{
    struct err err = {0};
    char text[ERR_TEXT_BYTES] = "";
    enum keeper_end end = KEEPER_ENDED;
    struct sigaction action = {.sa_handler = on_signal};
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGINT, &action, NULL);
    (void)signal(SIGHUP, SIG_IGN);
    if (keep->is_for_kubernetes) {
        return watch_kubernetes(keep);
    }
    enum fs_status status = open_servers(keep, &err);
    const struct api_right right = {.permit = keep->permit,
                                    .lock = keep->lock,
                                    .journal = keep->journal,
                                    .planned_ns =
                                        keep->logged != NULL ? keep->logged->begun_at_ns : 0};
    if (status == ST_OK && watches_return(keep)) {
        end = watch_domain(keep, &right, text);
    } else if (status == ST_OK && keep->logged != NULL) {
        struct keeper_options options = {.api = operator_api(keep->link),
                                         .right = &right,
                                         .region = keep->logged->head.from,
                                         .away_ns = keep->logged->begun_at_ns,
                                         .found_end = found_end,
                                         .is_over = is_over,
                                         .context = keep};
        do {
            options.fences = keep->fences;
            options.fence_count = keep->fence_count;
            end = keeper_work(&options, text);
            publish_last_sequences(keep);
            options.is_unsure = true;
            if (keep->next == NULL) {
                check_for_new_fences(keep);
            }
        } while (is_ended == 0 && keep->next != NULL && take_new_fences(keep));
    }
    const char *why = status == ST_OK ? text : err.text;
    if (end != KEEPER_ENDED && keep->logged != NULL) { /* otherwise it may be restarted */
        (void)journal_end(keep->journal, end == KEEPER_DONE, why, NULL, NULL);
    }
    (void)printf("%s\n", why);
    return end == KEEPER_DONE ? 0 : status == ST_OK ? EXIT_STOPPED : EXIT_REFUSED;
}

/* The process that already watches this run's fences; 0 if none is found. */
static pid_t find_other(const struct keep *keep)
{
    AUTO(watchdogs_free) struct watchdogs found = {0};
    (void)watchdogs_find(keep->head.run, &found, NULL);
    return found.count > 0 ? found.rows[0].pid : 0;
}

static int begin(struct keep *keep)
{
    struct err err = {0};
    char lab_dir[PLACE_BYTES];
    keep->is_in_lab = lab_of(&keep->config, lab_dir, sizeof(lab_dir)) != NULL;
    enum fs_status status = read_run(keep, &err);
    if (status == ST_OK) {
        status = open_journal(keep, &err);
    }
    pid_t other = status == ST_REFUSED && keep->head.run != NULL ? find_other(keep) : 0;
    if (other > 0 && keep->options->detach) { /* a resumed run starts it again */
        (void)printf("%ld\n", (long)other);
        return 0;
    }
    if (other > 0) {
        return command_fail(EXIT_REFUSED, "run %s already has a fence watchdog: process %ld",
                            keep->head.run, (long)other);
    }
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        return EXIT_REFUSED;
    }
    pid_t child = keep->options->detach ? detach(keep) : 0;
    if (child > 0) {
        (void)printf("%ld\n", (long)child);
        (void)fflush(stdout);
        _exit(0); /* skip cleanup: the child now owns the journal */
    }
    return child == 0 ? work(keep) : EXIT_REFUSED;
}

/* ---- keep --stop ---- */

static int report_none_running(const char *run)
{
    char folder[PLACE_BYTES];
    char path[2 * PLACE_BYTES];
    if (watchdog_journal_is_locked(run)) {
        return command_fail(EXIT_STOPPED,
                            "cannot stop the fence watchdog of run %s: its journal is locked by a "
                            "process that is not visible here. Stop it on the machine or in the "
                            "container where it runs",
                            run);
    }
    if (make_path("keepers", run, ".jsonl", folder, path) && access(path, F_OK) == 0) {
        return command_fail(EXIT_NONE_RUNNING, "the fence watchdog of run %s has already exited",
                            run);
    }
    if (make_path("runs", run, ".jsonl", folder, path) && access(path, F_OK) == 0) {
        return command_fail(EXIT_NONE_RUNNING, "run %s started no fence watchdog on this machine",
                            run);
    }
    return command_fail(EXIT_REFUSED,
                        "there is no run %s for this user on this machine; `farshore status` lists "
                        "the running fence watchdogs",
                        run);
}

/* Needs neither the configuration nor a server. */
static int stop_watchdog(const char *run)
{
    struct err err = {0};
    struct watchdogs found;
    enum fs_status status = watchdogs_find(run, &found, &err);
    size_t count = found.count;
    for (size_t i = 0; i < count && status == ST_OK; i++) {
        status = watchdog_stop(&found.rows[i], &err);
        if (status == ST_OK) {
            (void)printf("Stopped the fence watchdog of run %s (process %d).\n", run,
                         (int)found.rows[i].pid);
        }
    }
    watchdogs_free(&found);
    if (status != ST_OK) {
        return command_fail(EXIT_STOPPED, "cannot stop the fence watchdog of run %s: %s", run,
                            err.text);
    }
    if (count == 0) {
        return report_none_running(run);
    }
    if (text_equal(strrchr(run, '.'), KUBE_WATCHDOG_SUFFIX)) {
        (void)printf("Held autoscalers now stay held, and nothing pauses the controllers of a "
                     "cluster that returns.\n"
                     "To start the watchdog again: farshore keep --detach %s\n",
                     run);
        return 0;
    }
    (void)printf(
        "The run's fences stay, but nothing reapplies them when the fenced region returns.\n"
        "A server that misses a fence, as those before 2.9.12 can, then keeps accepting "
        "writes on the old\n"
        "subjects (split brain), and the count of such writes may stay an upper bound.\n"
        "To start the watchdog again: farshore keep --detach %s\n",
        run);
    return 0;
}

static int run_keeper(const struct options *options)
{
    const struct keep_args *args = options->own;
    struct keep keep = {.options = options};
    if (options->operand_count != 1) {
        return usage_error("keep needs the id of a run");
    }
    if (args->stop) {
        return options->detach ? usage_error("keep takes --detach or --stop, not both")
                               : stop_watchdog(options->operands[0]);
    }
    int code = load_config(options, &keep.config);
    if (code == 0) {
        code = begin(&keep);
    }
    lock_give(keep.lock);
    operator_close(keep.link);
    permit_free(keep.permit);
    journal_close(keep.journal);
    journal_state_free(keep.logged);
    journal_state_free(keep.later);
    journal_state_free(keep.next);
    free(keep.fences);
    free(keep.ends);
    config_destroy(&keep.config);
    return code;
}

static const struct option_spec keep_table[] = {
    {"--detach", NULL, "continue in the background, and print the process id", SHARED(detach)},
    {0},
};
static const struct option_group keep_options = {
    .table = keep_table, .match_rank = 13, .misplaced_rank = 12};

static const struct option_spec own_table[] = {
    {"--stop", NULL, "end the run's fence watchdog on this machine, and wait until it has exited",
     OPTION_IN(struct keep_args, stop)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct keep_args)};

const struct command cmd_keep = {
    .name = "keep",
    .arguments = "RUN",
    .summary = "reapply a run's fences while a region returns",
    .details = "The fence watchdog. Servers before 2.9.12 may return with the subjects that they "
               "had before a\n"
               "fence. `farshore run` starts this command in the background: it waits for the "
               "region's first\n"
               "sign of life, and resends the run's fences until every server shows them. It also "
               "exits when\n"
               "all streams were unfenced. On another machine it reads the run's journal from the "
               "servers.\n"
               "Exit codes:\n"
               "  0  every server shows the fence\n"
               "  2  the watchdog stopped early, and printed the reason\n"
               "  3  the watchdog could not start\n"
               "Across JetStream domains it fences the old origins itself, and again whenever a "
               "fence is undone.\n"
               "It exits with 0 once they are mirrors. On a machine without the run's journal, "
               "give the old\n"
               "region's name as RUN.\n"
               "RUN.kubernetes is the run's Kubernetes watchdog: it ends the holds of autoscalers, "
               "and pauses\n"
               "Argo CD and NACK in a cluster that returns.\n"
               "`farshore status` lists the watchdogs on this machine. Exit codes with --stop:\n"
               "  0  the watchdog was stopped\n"
               "  1  the run has no running watchdog\n"
               "  2  the watchdog could not be stopped\n"
               "  3  there is no such run\n",
    .options = {&keep_options, &own_options},
    .needs_config_file = true,
    .run = run_keeper,
};
