/*
 * gate_watch.c - stay beside a server: notice lost contact, look for a failover, and stop the server
 * on proof of one, or when its lease ends.
 *
 * How:   one small request a second shows that a server of this region reaches another region. After
 *        any gap, the watcher asks what the gate asks until the answer is complete.
 * Rules: the server gets a signal only on evidence from replies, so a watcher that cannot log in does
 *        nothing. The store is set aside while the server is stopped, and the kill follows, because a
 *        supervisor may start the server again at once and without the gate. A mark on the disk lets
 *        the next watcher finish that.
 * See:   gate.h; docs/reference/gates.md; tests/integration/keep_names/watcher.py
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/config/secret.h"
#include "farshore/connect/config_files.h"
#include "farshore/core/util/wide.h"
#include "farshore/gate/gate.h"
#include "farshore/gate/gate_print.h"
#include "farshore/gate/gate_process.h"
#include "gate_aside.h"
#include "gate_compare.h"
#include "gate_linker.h"
#include "gate_query.h"
#include "gate_service.h"

#define CALM_STEP_NS NS_PER_S
#define URGENT_STEP_NS (200 * NS_PER_MS)
#define CONNECT_NS (10 * NS_PER_S)      /* between attempts to fetch a login */
#define QUIET_NS (5 * NS_PER_S)         /* a problem that passes sooner is not logged */
#define FINISH_NS (5 * NS_PER_S)        /* for the replies that an unfinished stop needs */
#define REPLAY_NS (10 * NS_PER_S)       /* for a server without a meta state to catch up */
#define INSPECT_NS (30 * NS_PER_S)      /* a server may write a new format at any later snapshot */
#define INSPECT_SHARE 500               /* reading a large store takes 1/500 of a core */
#define RETEST_NS NS_PER_MINUTE         /* between tests of new connections with unchanged files */
#define RETEST_QUIET_NS (15 * NS_PER_S) /* longer than open connections take to notice an outage */
#define FIRST_ROUND_NS NS_PER_S
#define LONGEST_ROUND_NS (16 * NS_PER_S)

struct logged_problem {
    char text[WATCHER_PROBLEM_BYTES];
    int64_t since_ns; /* 0: there is no problem */
};

/* New connections, as the next gate would open them. Changed files replace those in use once they work. */
struct trial {
    struct config *config; /* NULL if the files are unchanged */
    struct gate_query *query;
    int64_t began_ns;
    char problem[ERR_TEXT_BYTES];
};

struct watcher {
    struct gate_options *options; /* its config is the one in use */
    struct config *reloaded;      /* owns that one; NULL while it is the caller's */
    struct config_files files;
    struct err key_problem;
    struct trial trial;
    int64_t files_ns;   /* when to read the files again */
    int64_t retest_ns;  /* when to try new connections, even if no file has changed */
    int64_t outside_ns; /* when a connection last ended in another region, or no gateway worked */

    struct gate_linker *linker;
    struct gate_query *query;
    struct gate_service *service; /* NULL until the server's name is known */
    struct watcher_report report;
    struct logged_problem logged[4];
    char finding[WATCHER_PROBLEM_BYTES]; /* why the store cannot be judged; "" if it can */
    int64_t connect_ns;
    int64_t inspect_ns; /* when to read the store, if no round does */
    int64_t damaged_ns; /* since when each read has found damage; else 0 */
    int64_t replay_ns;  /* until when a server that had no meta state may be catching up */

    struct gate_store store;               /* only located, except during a round */
    pid_t pid;                             /* 0: no server was found */
    char no_server[WATCHER_PROBLEM_BYTES]; /* why not */
    int64_t lease_ns;                      /* when the lease last began */
    int64_t
        finish_ns; /* when to kill a server that an earlier watcher has stopped; 0: it is none */

    bool is_unchecked, has_acted; /* has_acted: since the last check that found no failover */
    struct gate_replies replies;
    int64_t round_ns; /* when the open round began; 0 if none is open */
    int64_t round_limit_ns, next_round_ns;
};

/* ---- the server's process ---- */

static void find_server(struct watcher *watcher)
{
    const struct gate_options *options = watcher->options;
    pid_t before = watcher->pid;
    if (before != 0 && gate_is_server(before)) {
        return;
    }
    watcher->pid = gate_find_server(watcher->store.root, options->pid_file, watcher->no_server,
                                    sizeof(watcher->no_server));
    watcher->finish_ns = 0;
    if (watcher->pid == 0) {
        return;
    }
    watcher->is_unchecked = true;
    watcher->lease_ns = clock_mono_ns();
    if (watcher->report.server[0] == '\0') {
        (void)gate_read_server_name(watcher->pid, watcher->report.server, WATCHER_NAME_BYTES);
    }
    if (gate_is_marked(&watcher->store, GATE_MARK_STOPPING) &&
        system_process_is_stopped(watcher->pid)) {
        watcher->finish_ns = watcher->lease_ns + FINISH_NS;
        gate_print(options->out,
                   "an earlier watcher stopped the server (process %ld) because of a failover, and "
                   "ended before it had killed it; this watcher finishes the stop",
                   (long)watcher->pid);
    } else {
        gate_set_mark(&watcher->store, GATE_MARK_STOPPING, false);
    }
}

static void kill_server(struct watcher *watcher)
{
    if (kill(watcher->pid, SIGKILL) != 0 && errno != ESRCH) {
        gate_print(watcher->options->out, "WARNING: process %ld may not be signalled",
                   (long)watcher->pid);
    }
    /* The mark outlasts the signal, or a watcher that died here would leave a stopped server. */
    gate_set_mark(&watcher->store, GATE_MARK_STOPPING, false);
    watcher->finish_ns = 0;
}

/* ---- looking for a failover ---- */

/* A file that the server is writing looks damaged, so damage counts once every read finds it. */
static bool has_lasting_damage(struct watcher *watcher, int64_t began_cpu_ns)
{
    int64_t now_ns = clock_mono_ns();
    bool is_damaged = watcher->store.damage.status != ST_OK;
    watcher->damaged_ns = !is_damaged ? 0 : watcher->damaged_ns != 0 ? watcher->damaged_ns : now_ns;
    bool is_lasting = is_damaged && now_ns - watcher->damaged_ns >= QUIET_NS;
    int64_t took_ns = clock_cpu_ns() - began_cpu_ns;
    watcher->inspect_ns =
        now_ns + (!is_damaged ? INSPECT_NS + INSPECT_SHARE * took_ns
                              : NS_PER_S + (is_lasting ? INSPECT_SHARE : 1) * took_ns);
    return is_lasting;
}

static bool has_meta_state(const struct gate_store *store)
{
    return store->assigned_count > 0 || store->is_meta_unreadable;
}

static bool read_store(struct watcher *watcher)
{
    const struct gate_options *options = watcher->options;
    int64_t began_cpu_ns = clock_cpu_ns();
    struct err err = {0};
    gate_store_end(&watcher->store);
    bool is_read = gate_store_locate(&watcher->store, options->store, &err) == ST_OK;
    watcher->store.lock_account = text_unless_empty(watcher->report.lock_account);
    is_read = is_read && gate_store_read(&watcher->store, options->key, &err) == ST_OK;
    if (is_read && !has_meta_state(&watcher->store)) {
        watcher->replay_ns = clock_mono_ns() + REPLAY_NS;
    }
    const char *other = gate_find_other_region(&watcher->store, options);
    bool is_damaged = has_lasting_damage(watcher, began_cpu_ns);
    if (is_read && watcher->store.is_unknown) {
        (void)err_set(&err, ST_UNSUPPORTED, "this farshore does not know the store's format");
    } else if (is_read && other != NULL) {
        (void)err_set(&err, ST_INVALID,
                      "the store's streams are placed in %.100s; correct --region", other);
    } else if (is_read && watcher->store.encrypted_count > 0) {
        (void)err_set(&err, ST_REFUSED,
                      "the store is encrypted, and the watcher cannot read it; give its key with "
                      "--key-env or --key-file");
    } else if (is_read && is_damaged) {
        (void)err_set(&err, ST_CORRUPT,
                      "the watcher cannot read the store (if the server is newer, upgrade "
                      "farshore): %.300s",
                      watcher->store.damage.text);
    }
    (void)text_clean(watcher->finding, sizeof(watcher->finding), err.text, strlen(err.text));
    return is_read && !watcher->store.is_unknown && other == NULL;
}

static void forget_store(struct watcher *watcher)
{
    gate_store_end(&watcher->store);
    (void)gate_store_locate(&watcher->store, watcher->options->store, NULL);
}

/* A server without a meta state serves nothing: it has just passed the gate. */
static bool serves_old_streams(struct watcher *watcher)
{
    return gate_compare(&watcher->store, &watcher->replies) && has_meta_state(&watcher->store);
}

/* Such a server then replays the leader's log, which assigns the old streams before it deletes them.
 * It may finish that, unless it has a folder to lose. */
static bool may_be_replaying(const struct watcher *watcher)
{
    for (size_t i = 0; i < watcher->store.stream_count; i++) {
        if (watcher->store.streams[i].fate != GATE_CURRENT) {
            return false;
        }
    }
    return watcher->round_ns < watcher->replay_ns;
}

static void set_aside_and_kill(struct watcher *watcher)
{
    const struct gate_options *options = watcher->options;
    struct err err = {0};
    bool are_groups_known = false;
    /* The gate knows how long an older server must wait. */
    bool is_due = !watcher->replies.has_old_server;
    enum fs_status status =
        is_due ? gate_set_aside(&watcher->store, options->key, &are_groups_known, &err) : ST_OK;
    /* The kill comes second, because a supervisor may restart the server at once. It also follows a
     * failed move: the server must not continue on a part of its store, and its gate moves the
     * rest. */
    kill_server(watcher);
    watcher->has_acted = true;
    gate_report_streams(&watcher->store, &watcher->replies, options->out);
    gate_print(options->out,
               "%s was failed over, so the server (process %ld) is killed, to start again without "
               "its old streams; their messages are kept in %s",
               options->region, (long)watcher->pid, watcher->store.aside);
    if (status != ST_OK) {
        gate_print(options->out, "WARNING: %s", err.text);
    }
}

static void restart_server(struct watcher *watcher)
{
    /* The mark precedes SIGSTOP, so if this watcher dies, the next one finishes the stop. A stopped
     * server neither accepts writes nor erases streams, so the store is judged again as it will be
     * moved. */
    gate_set_mark(&watcher->store, GATE_MARK_STOPPING, true);
    bool is_paused = gate_pause_server(watcher->pid);
    if (is_paused && read_store(watcher) && serves_old_streams(watcher) &&
        watcher->store.is_proven) {
        set_aside_and_kill(watcher);
        return;
    }
    if (is_paused) { /* it has caught up meanwhile */
        (void)kill(watcher->pid, SIGCONT);
    }
    gate_set_mark(&watcher->store, GATE_MARK_STOPPING, false);
}

/* Any part of the store may have moved, so the server must not continue, whatever the replies show. */
static void finish_stop(struct watcher *watcher, bool is_stale)
{
    if (is_stale) {
        set_aside_and_kill(watcher);
        return;
    }
    kill_server(watcher);
    gate_print(watcher->options->out,
               "the stopped server (process %ld) is killed; its gate checks the store at the next "
               "start",
               (long)watcher->pid);
}

static void begin_round(struct watcher *watcher, int64_t now_ns)
{
    if (!read_store(watcher)) {
        forget_store(watcher);
        watcher->next_round_ns = now_ns + CONNECT_NS;
        return;
    }
    gate_replies_begin(&watcher->replies, watcher->options->region, watcher->report.server);
    watcher->replies.own_peers = watcher->store.are_peers_known ? &watcher->store.peers : NULL;
    watcher->round_ns = now_ns;
    gate_query_begin(watcher->query, watcher->round_limit_ns);
}

static void end_round(struct watcher *watcher, int64_t now_ns)
{
    struct gate_replies *replies = &watcher->replies;
    const struct gate_contact *contact = gate_query_contact(watcher->query);
    gate_replies_settle(replies);
    bool is_complete = gate_replies_are_complete(replies, true);
    bool is_stale = serves_old_streams(watcher);
    if (watcher->finish_ns != 0) {
        if (watcher->store.is_proven || gate_replies_have_majority(replies)) {
            finish_stop(watcher, watcher->store.is_proven);
        }
    } else if (watcher->store.is_foreign) {
        text_copy(watcher->finding, sizeof(watcher->finding),
                  "the servers that respond share no stream with this store; check the gate's "
                  "configuration");
    } else if (is_stale && watcher->store.is_proven && watcher->pid != 0 && !watcher->has_acted &&
               !may_be_replaying(watcher)) {
        /* The returning servers force an election, and erase their streams as soon as it ends. */
        restart_server(watcher);
    } else if (watcher->store.is_in_doubt) {
        text_copy(watcher->finding, sizeof(watcher->finding), GATE_DOUBT);
    } else if (!is_stale && is_complete && contact->since_ns <= watcher->round_ns &&
               now_ns - contact->relayed_ns < GATE_PROOF_NS) {
        watcher->is_unchecked = watcher->has_acted = false;
    }
    /* Listing all streams costs the servers time. Beyond the round's limit, this process was paused. */
    int64_t took_ns = wide_least(now_ns - watcher->round_ns, watcher->round_limit_ns);
    watcher->next_round_ns = is_complete ? now_ns + NS_PER_S + 4 * took_ns : 0;
    bool is_slow = !is_complete && gate_replies_count_others(replies) > 0;
    watcher->round_limit_ns = !is_slow ? FIRST_ROUND_NS
                              : watcher->round_limit_ns < LONGEST_ROUND_NS
                                  ? 2 * watcher->round_limit_ns
                                  : LONGEST_ROUND_NS;
    watcher->round_ns = 0;
    gate_replies_end(replies);
    forget_store(watcher);
}

static void look_for_failover(struct watcher *watcher, int64_t now_ns)
{
    const struct gate_contact *contact = gate_query_contact(watcher->query);
    if (now_ns - contact->relayed_ns >= GATE_PROOF_NS) {
        watcher->is_unchecked = true;
    }
    if (watcher->round_ns != 0 && (gate_replies_are_complete(&watcher->replies, false) ||
                                   now_ns >= watcher->round_ns + watcher->round_limit_ns)) {
        end_round(watcher, now_ns);
    } else if (watcher->round_ns == 0 && watcher->is_unchecked &&
               now_ns - contact->replied_ns < URGENT_STEP_NS && now_ns >= watcher->next_round_ns) {
        begin_round(watcher, now_ns);
    }
    if (!watcher->is_unchecked) {
        gate_linker_prove(watcher->linker, contact->relayed_ns);
    }
}

/* ---- self-fencing ---- */

/* A store that cannot be read may be an origin's. */
static bool may_be_failed_over(struct watcher *watcher)
{
    AUTO(gate_store_end) struct gate_store store = {0};
    const struct gate_options *options = watcher->options;
    bool is_safe = gate_store_locate(&store, options->store, NULL) == ST_OK &&
                   gate_store_read(&store, options->key, NULL) == ST_OK &&
                   !gate_store_may_be_failed_over(&store, options->region);
    return !is_safe;
}

/*
 * The lease may have ended while this watcher or its server was paused. So the other regions get as
 * long as a ping lasts, unless that would prolong a short lease. Only the own server's replies count
 * that time: they queue behind those of the other regions, and end while either process is paused.
 */
static bool is_cut_off(const struct watcher *watcher, int64_t now_ns)
{
    const struct gate_contact *contact = gate_query_contact(watcher->query);
    int64_t needed_ns = wide_least(GATE_PING_NS, watcher->report.self_fence_ns / 4);
    return contact->alone_ns > watcher->lease_ns &&
           contact->own_ns - contact->noticed_ns >= needed_ns &&
           now_ns - contact->own_ns < GATE_PROOF_NS;
}

static void check_lease(struct watcher *watcher, int64_t now_ns)
{
    const struct gate_options *options = watcher->options;
    const struct gate_contact *contact = gate_query_contact(watcher->query);
    char lease[DURATION_TEXT_BYTES];
    bool is_marked = watcher->is_unchecked && gate_is_marked(&watcher->store, GATE_MARK_FENCED);
    if (is_marked && now_ns - contact->replied_ns < URGENT_STEP_NS) {
        gate_set_mark(&watcher->store, GATE_MARK_FENCED, false);
        is_marked = false;
        watcher->lease_ns = now_ns;
    }
    watcher->lease_ns =
        contact->relayed_ns > watcher->lease_ns ? contact->relayed_ns : watcher->lease_ns;
    bool has_ended =
        now_ns - watcher->lease_ns >= watcher->report.self_fence_ns && is_cut_off(watcher, now_ns);
    if (watcher->pid == 0 || !(is_marked || has_ended)) {
        return;
    }
    watcher->lease_ns = now_ns;
    if (is_marked || may_be_failed_over(watcher)) {
        /* The mark comes first. If this watcher dies here, or the server restarts without its gate,
         * the mark gets the server killed without a new lease. The store is not changed. */
        gate_set_mark(&watcher->store, GATE_MARK_FENCED, true);
        kill_server(watcher);
        (void)duration_print_exact(lease, watcher->report.self_fence_ns);
        gate_print(
            options->out,
            "no server of %s has reached another region for %s (gate.self_fence), so the "
            "server (process %ld) is killed; it may start again once another region responds",
            options->region, lease, (long)watcher->pid);
        watcher->pid = 0;
    }
}

/* ---- the files ---- */

static bool is_calm_at(const struct watcher *watcher, int64_t now_ns)
{
    return !watcher->is_unchecked &&
           now_ns - gate_query_contact(watcher->query)->relayed_ns < GATE_CALM_NS;
}

static void apply_settings(struct watcher *watcher)
{
    const struct config *config = watcher->options->config;
    watcher->report.self_fence_ns = gate_lease_ns(config);
    text_copy(watcher->report.lock_account, WATCHER_NAME_BYTES, config->gate.lock_account);
    gate_linker_set_lock_account(watcher->linker, config->gate.lock_account);
    if (watcher->report.self_fence_ns != config->gate.self_fence_ns) {
        gate_print(watcher->options->out,
                   "WARNING: gate.self_fence is ignored, because the configuration "
                   "has no arbiter; add the arbiter's region, or remove the key");
    }
}

static void end_trial(struct trial *trial)
{
    gate_query_close(trial->query);
    config_files_free(trial->config);
    *trial = (struct trial){0};
}

static void read_files(struct watcher *watcher)
{
    const struct gate_options *options = watcher->options;
    struct trial *trial = &watcher->trial;
    struct err err = {0};
    char *key = NULL;
    err_reset(&watcher->key_problem);
    if (options->key_file != NULL) {
        const struct config_secret source = {.source = SECRET_FILE, .text = options->key_file};
        (void)secret_fetch(&source, NULL, -1, &key, &watcher->key_problem);
        secret_forget(key);
    }
    struct config *changed = config_files_reload(&watcher->files, options->config->path);
    if (changed != NULL) {
        end_trial(trial);
        trial->config = changed;
        trial->began_ns = clock_mono_ns();
        if (gate_check_config(changed, options->region, &err) == ST_OK) {
            trial->query = gate_query_open(changed, options->region);
        }
        text_copy(trial->problem, sizeof(trial->problem), err.text);
    }
    if (trial->query != NULL) {
        gate_query_connect(trial->query);
        gate_query_require(trial->query, watcher->query);
    }
}

/* Open connections outlive a new CA on the servers, or a changed DNS name or firewall. */
static void retest(struct watcher *watcher)
{
    struct trial *trial = &watcher->trial;
    if (trial->query == NULL) {
        if (clock_mono_ns() < watcher->retest_ns || gate_query_runs_commands(watcher->query)) {
            return;
        }
        trial->began_ns = clock_mono_ns();
        trial->query = gate_query_open(watcher->options->config, watcher->options->region);
        if (trial->query != NULL) {
            gate_query_connect(trial->query);
        }
        return;
    }
    gate_query_require_only(trial->query, watcher->query);
    if (gate_query_take_over(trial->query, watcher->query, trial->problem)) {
        end_trial(trial);
        watcher->retest_ns = clock_mono_ns() + RETEST_NS;
    }
}

/* The links, the lease and an open round continue, so a change leaves no gap in the protection. */
static void follow_files(struct watcher *watcher)
{
    struct trial *trial = &watcher->trial;
    if (clock_mono_ns() >= watcher->files_ns) {
        read_files(watcher);
        watcher->files_ns = clock_mono_ns() + CONFIG_FILES_POLL_S * NS_PER_S;
    }
    /* Closing connections can take a moment, which a watcher does not have during an outage. */
    if (trial->config == NULL && is_calm_at(watcher, clock_mono_ns())) {
        retest(watcher);
    } else if (trial->config == NULL) {
        trial->began_ns = clock_mono_ns();
    }
    if (trial->config == NULL || trial->query == NULL || watcher->files.problem.status != ST_OK ||
        !gate_query_take_over(trial->query, watcher->query, trial->problem)) {
        return;
    }
    gate_service_close(watcher->service);
    watcher->service = NULL;
    gate_query_close(watcher->query);
    config_files_free(watcher->reloaded);
    watcher->options->config = watcher->reloaded = trial->config;
    watcher->query = trial->query;
    *trial = (struct trial){0};
    gate_print(watcher->options->out, "reloaded %s and its login files", watcher->reloaded->path);
    apply_settings(watcher);
}

/* ---- the report ---- */

/* The next gate reads the same files, and cannot rely on the gateways of a region that is down. */
static void report_login_problem(struct watcher *watcher, int64_t now_ns)
{
    char unreachable[ERR_TEXT_BYTES], text[2 * ERR_TEXT_BYTES];
    const char *lead = "", *why = unreachable;
    gate_query_explain(watcher->query, unreachable);
    if (gate_query_leaves_region(watcher->query) ||
        now_ns - gate_query_contact(watcher->query)->relayed_ns >= GATE_PROOF_NS) {
        watcher->outside_ns = now_ns;
    }
    if (watcher->files.problem.status != ST_OK) {
        lead = WATCHER_GATE_FAULT ": ";
        why = watcher->files.problem.text;
    } else if (watcher->key_problem.status != ST_OK) {
        lead = WATCHER_GATE_FAULT " without its --key-file: ";
        why = watcher->key_problem.text;
    } else if (watcher->trial.config != NULL && now_ns - watcher->trial.began_ns >= QUIET_NS) {
        lead = WATCHER_GATE_FAULT " with its changed files: ";
        why = watcher->trial.problem;
    } else if (watcher->trial.query != NULL &&
               now_ns - watcher->trial.began_ns >= RETEST_QUIET_NS) {
        lead = WATCHER_GATE_FAULT ", because a new connection fails: ";
        why = watcher->trial.problem;
    } else if (now_ns - watcher->outside_ns >= QUIET_NS) {
        lead = WATCHER_GATE_FAULT ", because no connection ends in another region: ";
    }
    (void)snprintf(text, sizeof(text), "%s%s", lead, why);
    (void)text_clean(watcher->report.login_problem, WATCHER_PROBLEM_BYTES, text, strlen(text));
}

static void log_problem(const struct watcher *watcher, struct logged_problem *logged,
                        const char *problem, int64_t now_ns)
{
    if (problem[0] == '\0') {
        if (logged->text[0] != '\0') {
            gate_print(watcher->options->out, "resolved: %s", logged->text);
        }
        *logged = (struct logged_problem){0};
    } else if (logged->since_ns == 0) {
        logged->since_ns = now_ns;
    } else if (now_ns - logged->since_ns >= QUIET_NS &&
               strncmp(logged->text, problem, sizeof(logged->text) - 1) != 0) {
        text_copy(logged->text, sizeof(logged->text), problem);
        logged->since_ns = now_ns + NS_PER_MINUTE; /* a reason may change with each attempt */
        gate_print(watcher->options->out, "WARNING: %s", problem);
    }
}

static const char *find_server_problem(const struct watcher *watcher)
{
    return watcher->pid == 0 ? watcher->no_server
           : kill(watcher->pid, 0) != 0
               ? "the watcher may not signal the server; start it as the server's user"
           : watcher->report.server[0] == '\0'
               ? "the watcher cannot read a plain server_name in the server's main configuration "
                 "file; give it with --name"
               : "";
}

static void report(struct watcher *watcher, int64_t now_ns)
{
    const struct gate_options *options = watcher->options;
    struct watcher_report *report = &watcher->report;
    gate_linker_report(watcher->linker, report);
    if (report->store_problem[0] == '\0') {
        text_copy(report->store_problem, WATCHER_PROBLEM_BYTES, watcher->finding);
    }
    report_login_problem(watcher, now_ns);
    text_copy(report->server_problem, WATCHER_PROBLEM_BYTES, find_server_problem(watcher));
    if (watcher->service == NULL && report->server[0] != '\0') {
        watcher->service = gate_service_open(
            &(struct gate_service_options){options->config, options->region, report->server,
                                           options->store, options->key, options->out});
    }
    if (watcher->service != NULL) {
        gate_service_tend(watcher->service, report);
        log_problem(watcher, &watcher->logged[0], gate_service_problem(watcher->service), now_ns);
    }
    log_problem(watcher, &watcher->logged[1], report->store_problem, now_ns);
    log_problem(watcher, &watcher->logged[2], report->login_problem, now_ns);
    if (watcher->pid != 0 || !gate_is_marked(&watcher->store, GATE_MARK_FENCED)) {
        log_problem(watcher, &watcher->logged[3], report->server_problem, now_ns);
    }
}

/* ---- the loop ---- */

/* A reply from another region ends the wait, so each step lasts until the next request is due. */
static void take_step(struct watcher *watcher)
{
    const struct gate_contact *contact = gate_query_contact(watcher->query);
    int64_t began_ns = clock_mono_ns();
    bool is_calm = is_calm_at(watcher, began_ns);
    if (began_ns >= watcher->connect_ns) {
        gate_query_connect(watcher->query);
        watcher->report.login = gate_query_validity(watcher->query);
        system_heap_trim();
        watcher->connect_ns = clock_mono_ns() + CONNECT_NS;
    }
    if (is_calm && watcher->round_ns == 0 && began_ns >= watcher->inspect_ns) {
        (void)read_store(watcher);
        forget_store(watcher);
    }
    if (watcher->round_ns == 0 && watcher->pid == 0) {
        forget_store(watcher); /* its folder may have appeared */
    }
    find_server(watcher);
    report(watcher, began_ns);
    gate_query_scout(watcher->query, watcher->report.self_fence_ns > 0 && watcher->pid != 0);
    gate_query_ping(watcher->query, watcher->report.server, is_calm);
    int64_t end_ns = began_ns + (is_calm ? CALM_STEP_NS / 2 : URGENT_STEP_NS), now_ns = began_ns;
    while (now_ns < end_ns) {
        gate_query_wait(watcher->query, end_ns, watcher->round_ns != 0 ? &watcher->replies : NULL);
        now_ns = clock_mono_ns();
        look_for_failover(watcher, now_ns);
        if (!watcher->is_unchecked && contact->relayed_ns >= began_ns) {
            end_ns = began_ns + CALM_STEP_NS;
        }
    }
    if (watcher->finish_ns != 0 && now_ns >= watcher->finish_ns) {
        finish_stop(watcher, false);
    }
    if (watcher->report.self_fence_ns > 0) {
        check_lease(watcher, clock_mono_ns());
    }
}

enum fs_status gate_watch(const struct gate_options *options,
                          const volatile sig_atomic_t *is_ending, struct err *err)
{
    struct gate_options current = *options;
    struct watcher watcher = {.options = &current,
                              .files.reader = READER_WATCHER,
                              .outside_ns = clock_mono_ns(),
                              .retest_ns = clock_mono_ns() + RETEST_NS,
                              .is_unchecked = true,
                              .round_limit_ns = FIRST_ROUND_NS};
    text_copy(watcher.report.region, WATCHER_NAME_BYTES, options->region);
    text_copy(watcher.report.server, WATCHER_NAME_BYTES,
              options->name != NULL ? options->name : "");
    (void)config_files_inspect(&watcher.files, options->config);
    enum fs_status status = gate_store_locate(&watcher.store, options->store, err);
    watcher.linker = status == ST_OK ? gate_linker_start(options) : NULL;
    watcher.query =
        watcher.linker != NULL ? gate_query_open(options->config, options->region) : NULL;
    if (watcher.query != NULL) {
        gate_print(options->out, "watching %s", watcher.store.root);
        apply_settings(&watcher);
    } else if (status == ST_OK) {
        status = err_no_memory(err);
    }
    while (status == ST_OK && *is_ending == 0) {
        take_step(&watcher);
        follow_files(&watcher);
    }
    gate_service_close(watcher.service);
    gate_query_close(watcher.query);
    end_trial(&watcher.trial);
    config_files_free(watcher.reloaded);
    gate_linker_stop(watcher.linker);
    if (watcher.round_ns != 0) {
        gate_replies_end(&watcher.replies);
    }
    gate_store_end(&watcher.store);
    return status;
}
