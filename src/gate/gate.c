/*
 * gate.c - decide whether a server may start as it is, after a change to its store, or not yet.
 *
 * Rules: the store is changed only on proof from most of the surviving region's servers, which need
 *        no meta leader for that. A gate that cannot rule out a failover waits without a limit, until
 *        a person releases it. But it does not keep a server from a region that is running.
 * See:   gate.h; docs/reference/gates.md; tests/integration/keep_names/gate.py
 */
#include "farshore/gate/gate.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/service_manager.h"
#include "farshore/base/system.h"
#include "farshore/base/wait.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/self_fence.h"
#include "farshore/gate/gate_print.h"
#include "farshore/gate/gate_process.h"
#include "farshore/gate/gate_removed.h"
#include "gate_aside.h"
#include "gate_compare.h"
#include "gate_query.h"
#include "gate_votes.h"

#define FIRST_ROUND_NS NS_PER_S
#define LONGEST_ROUND_NS (16 * NS_PER_S) /* for servers with very many streams */
#define REMINDER_NS (30 * NS_PER_S)
/* The meta leader replaces its log by a snapshot every minute. */
#define SNAPSHOT_NS (65 * NS_PER_S)

/* The limit without --wait, where the store shows no stream that a failover could have taken. */
static constexpr int64_t DEFAULT_WAIT_NS = 2 * NS_PER_MINUTE;
/* How long the other regions get to reply while the own one runs: if they are silent, and if they
 * show signs of life. The own region always replies first. */
static constexpr int64_t SILENT_GRACE_NS = 3 * NS_PER_S;
static constexpr int64_t ALIVE_GRACE_NS = NS_PER_MINUTE;

struct gate {
    const struct gate_options *options;
    const char *region;
    struct gate_store store;
    struct gate_query *query;
    struct gate_replies replies; /* of the last round, or the last with evidence of a failover */
    bool is_stale;
    int64_t stale_mono_ns; /* since when that is known */
    bool is_released;
    bool joins_region; /* the wait has ended because the own region runs */
};

static bool awaits_snapshot(const struct gate *gate)
{
    const struct gate_replies *replies = &gate->replies;
    bool is_recent = gate->store.lacks_mirror; /* only those mirrors show when the run ended */
    for (size_t i = 0; i < replies->mirror_count; i++) {
        is_recent =
            is_recent || replies->mirrors[i].created_ns > replies->leader_time_ns - SNAPSHOT_NS;
    }
    return is_recent && replies->has_old_server &&
           clock_mono_ns() - gate->stale_mono_ns < SNAPSHOT_NS;
}

static bool awaits_proof(const struct gate *gate)
{
    return gate->is_stale && !gate->store.is_proven;
}

/* What the gate is waiting for, as a clause; NULL if it can go ahead. */
static const char *find_obstacle(const struct gate *gate)
{
    if (gate_replies_count_others(&gate->replies) == 0) {
        return gate->replies.has_other_domain ? "only servers of another JetStream domain respond "
                                                "(a failover across domains needs no gate)"
                                              : "no other region responds";
    }
    if (awaits_proof(gate)) {
        return "a server of another region reports that this region was failed over, but too few "
               "of that region's servers respond to confirm it; start the others";
    }
    /* Only a meta leader shows which of the silent servers are worth waiting for. */
    if (!gate_replies_are_complete(&gate->replies, true) &&
        (!gate->is_stale || gate->replies.leader != NULL)) {
        return "some servers of the other regions have not listed their streams";
    }
    return gate->is_stale && awaits_snapshot(gate)
               ? "the meta leader has no snapshot from after the failover yet"
               : NULL;
}

/* Returns true if another region responded. Evidence of a failover outlasts its server's silence. */
static bool query_once(struct gate *gate, int64_t round_ns)
{
    struct gate_replies replies;
    gate_replies_begin(&replies, gate->region, gate->options->name);
    replies.own_peers = gate->store.are_peers_known ? &gate->store.peers : NULL;
    replies.own_leader = gate->replies.leader;
    gate_query_connect(gate->query);
    gate_query_begin(gate->query, round_ns);
    if (!gate_query_lacks_login(gate->query)) {
        gate_query_wait(gate->query, clock_mono_ns() + round_ns, &replies);
    }
    gate_replies_settle(&replies);
    replies.own_leader = NULL;
    bool has_news = gate_replies_count_others(&replies) > 0;
    if (gate->is_stale && !gate_replies_supersede(&gate->store, &replies, &gate->replies)) {
        gate_replies_end(&replies);
        return has_news;
    }
    gate_replies_end(&gate->replies);
    gate->replies = replies;
    gate->stale_mono_ns = gate->is_stale ? gate->stale_mono_ns : clock_mono_ns();
    gate->is_stale = gate_compare(&gate->store, &gate->replies);
    return has_news;
}

int64_t gate_lease_ns(const struct config *config)
{
    return self_fence_lease_ns(config->gate.self_fence_ns, config->regions.count);
}

enum fs_status gate_check_config(const struct config *config, const char *region, struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    bool is_known = false, has_route = false;
    for (size_t i = 0; i < config->regions.count; i++) {
        bool is_own = strcmp(regions[i].name, region) == 0;
        is_known = is_known || is_own;
        has_route = has_route || (!is_own && config_region_has_urls(&regions[i]));
    }
    if (!is_known) {
        return err_set(err, ST_NOT_FOUND, "%s has no region %s", config->path, region);
    }
    if (config->has_no_system_account || !has_route) {
        return err_set(err, ST_INVALID,
                       "%s needs the URLs of another region, and a view login that may "
                       "query the servers; `farshore setup gate` prints such a configuration",
                       config->path);
    }
    return ST_OK;
}

/* A server that fences itself when it is cut off must not start while it is. */
static bool is_strict(const struct gate *gate)
{
    return gate->options->is_strict || gate_lease_ns(gate->options->config) > 0;
}

static bool has_limit(const struct gate *gate)
{
    if (is_strict(gate) || awaits_proof(gate)) {
        return false;
    }
    bool may_be_unnoticed =
        !gate->is_stale && gate_store_is_mirrored_elsewhere(&gate->store, gate->region);
    return gate->options->wait_ns > 0 || !may_be_unnoticed;
}

/* The clients of a running region already have whatever it serves, so a wait would only stop a
 * rolling restart. */
static bool may_join_region(const struct gate *gate, int64_t waited_ns)
{
    int64_t grace_ns =
        gate_replies_show_other_region(&gate->replies) ? ALIVE_GRACE_NS : SILENT_GRACE_NS;
    if (gate->is_stale || is_strict(gate) || waited_ns < grace_ns) {
        return false;
    }
    return gate_own_region_runs(&gate->store, &gate->replies) ||
           gate_query_is_refused_by_own_region(gate->query);
}

/* Why waiting would only cost availability, as a clause; NULL if it may help. */
static const char *find_reason_to_start(const struct gate *gate)
{
    if (gate->is_stale || gate->options->is_strict) {
        return NULL;
    }
    if (!gate_store_may_be_failed_over(&gate->store, gate->region)) {
        return "no stream of this region has a mirror in another";
    }
    return gate_replies_await_server(&gate->replies)
               ? "its region runs, and the meta group needs it for a quorum"
               : NULL;
}

/* For `systemctl status`; "" removes it. */
static void show_status(const char *text)
{
    char message[FILE_PATH_BYTES] = "STATUS=";
    size_t length = strlen(message);
    (void)text_clean(message + length, sizeof(message) - length, text, strlen(text));
    service_manager_notify(message);
}

static void report_wait(const struct gate *gate, const char *obstacle, int64_t left_ns)
{
    char left[DURATION_TEXT_BYTES];
    char problem[ERR_TEXT_BYTES];
    TEXT_BUF(line);
    strbuf_put(&line, "waiting");
    if (has_limit(gate)) {
        (void)duration_print_clock(left, left_ns);
        STRBUF_PUT(&line, " at most ", left);
    } else if (awaits_proof(gate) || !is_strict(gate)) {
        strbuf_put(&line, " without a limit");
    } else if (!gate->options->is_strict) {
        strbuf_put(&line, " without a limit (gate.self_fence)");
    }
    STRBUF_PUT(&line, ": ", obstacle);
    gate_query_explain(gate->query, problem);
    if (problem[0] != '\0' && gate_replies_count_others(&gate->replies) == 0) {
        STRBUF_PUT(&line, " (", problem, ")");
    }
    if (!has_limit(gate)) {
        STRBUF_PUT(&line, ". If you are sure that ", gate->region,
                   " was not failed over, run \"farshore gate release --store ",
                   gate->options->store, "\"");
    }
    if (!line.has_failed) {
        gate_print(gate->options->out, "%s", line.text);
        show_status(line.text);
    }
}

static bool is_running(const struct gate *gate)
{
    return gate_replies_find(&gate->replies, gate->options->name) != NULL;
}

/* Returns the obstacle that remains when the time is over; NULL if there is none. */
static const char *await_other_regions(struct gate *gate)
{
    int64_t began_ns = clock_mono_ns(), reminder_ns = 0;
    int64_t end_ns =
        began_ns + (gate->options->wait_ns > 0 ? gate->options->wait_ns : DEFAULT_WAIT_NS);
    int64_t round_ns = FIRST_ROUND_NS;
    const char *reported = NULL;
    for (;;) {
        bool has_news = query_once(gate, round_ns);
        const char *obstacle = find_obstacle(gate);
        int64_t now_ns = clock_mono_ns();
        if (obstacle == NULL || is_running(gate) || gate_query_lacks_login(gate->query) ||
            find_reason_to_start(gate) != NULL || (now_ns >= end_ns && has_limit(gate))) {
            return obstacle;
        }
        gate->is_released = gate_is_marked(&gate->store, GATE_MARK_RELEASED);
        gate->joins_region = may_join_region(gate, now_ns - began_ns);
        if (gate->is_released || gate->joins_region) {
            return obstacle;
        }
        gate_query_try_own_urls(gate->query);
        if (obstacle != reported || now_ns >= reminder_ns) {
            report_wait(gate, obstacle, end_ns - now_ns);
            reported = obstacle;
            reminder_ns = now_ns + REMINDER_NS;
        }
        if (gate_replies_are_complete(&gate->replies, false) && has_news) {
            wait_sleep(DELAY_GATE_QUERY_NS);
        } else if (round_ns < (has_news ? LONGEST_ROUND_NS : 4 * FIRST_ROUND_NS)) {
            round_ns *= 2;
        }
    }
}

static enum fs_status set_aside(struct gate *gate, struct err *err)
{
    bool are_groups_known = true;
    TRY(gate_set_aside(&gate->store, gate->options->key, &are_groups_known, err));
    if (!are_groups_known) {
        gate_print(gate->options->out,
                   "WARNING: the meta state cannot be read, so the old Raft logs stay in place. "
                   "They do no harm, but an export lacks the messages that only they have");
    }
    gate_print(gate->options->out,
               "what the failover superseded is now in %s; the server may start",
               gate->store.aside);
    return ST_OK;
}

static enum fs_status refuse_users(const struct gate *gate, bool is_any, struct err *err)
{
    pid_t user = gate_find_process(gate->store.root, is_any);
    return user == 0 ? ST_OK
                     : err_set(err, ST_REFUSED,
                               "%.300s is in use by process %ld: stop it, and run the gate again",
                               gate->store.root, (long)user);
}

/* The links are an extra, so a failure does not keep the server from starting. */
static void tend_links(const struct gate *gate, bool is_proven)
{
    struct err err = {0};
    struct gate_judging judging = {.store = gate->options->store,
                                   .region = gate->region,
                                   .key = gate->options->key,
                                   .lock_account = gate->options->config->gate.lock_account,
                                   .out = gate->options->out};
    if (gate_tend_links(&judging, is_proven, !is_proven, &err) != ST_OK) {
        gate_print(gate->options->out, "WARNING: the store is not preserved: %s", err.text);
    } else if (!is_proven) {
        gate_print(gate->options->out,
                   "the store is preserved as hard links in %s/" GATE_LINKS
                   ", until a watcher or the next checked start releases them",
                   gate->store.aside);
    }
}

static enum fs_status start_unchecked(const struct gate *gate, const char *obstacle)
{
    tend_links(gate, false);
    gate_print(gate->options->out,
               "WARNING: the server starts unchecked, because %s. If this region was failed over, "
               "the server will serve its old streams, and then erase them",
               obstacle);
    return ST_OK;
}

static enum fs_status act(struct gate *gate, const char *obstacle, struct err *err)
{
    obstacle = gate->store.is_foreign ? "the servers that respond share no stream with this store "
                                        "(check the gate's configuration)"
                                      : obstacle;
    obstacle = obstacle == NULL && gate->store.is_in_doubt ? GATE_DOUBT : obstacle;
    bool is_unsure = gate->store.is_foreign || gate->store.is_in_doubt;
    const char *reason = is_unsure ? NULL : find_reason_to_start(gate);
    bool is_proven = gate->is_stale && !awaits_proof(gate);
    if (!is_proven && obstacle != NULL && reason == NULL) {
        return start_unchecked(gate, obstacle);
    }
    /* This judges erased streams by the meta state, so it must come before that is moved. */
    tend_links(gate, gate->is_stale ? !is_unsure : obstacle == NULL);
    if (!gate->is_stale && obstacle != NULL) {
        gate_print(gate->options->out, "%s, but the server may start, because %s", obstacle,
                   reason);
        return ST_OK;
    }
    if (gate->is_stale) {
        /* The wait may have been long. A server that has started since would go on writing to the
         * moved files. */
        TRY(refuse_users(gate, true, err));
        gate_report_streams(&gate->store, &gate->replies, gate->options->out);
        TRY(set_aside(gate, err));
    } else {
        gate_print(gate->options->out,
                   "no stream of this server was superseded; the server may start");
    }
    /* A run may yet delete such a stream, before the server has started or a mirror has read it. */
    if (gate_may_have_stranded(&gate->store, &gate->replies)) {
        tend_links(gate, false);
    }
    return ST_OK;
}

const char *gate_find_other_region(const struct gate_store *store,
                                   const struct gate_options *options)
{
    const struct config_region *regions = options->config->regions.rows;
    for (size_t i = 0; i < options->config->regions.count; i++) {
        if (strcmp(regions[i].name, options->region) != 0 &&
            gate_store_is_placed_in(store, regions[i].name)) {
            return regions[i].name;
        }
    }
    return NULL;
}

/* With the wrong region, the gate would take the replacements for this server's neighbours. */
static void correct_region(struct gate *gate)
{
    const char *other = gate_find_other_region(&gate->store, gate->options);
    if (other != NULL) {
        gate->region = other;
        gate_print(gate->options->out,
                   "WARNING: this store's streams are placed in %s, so the gate takes that for "
                   "the server's region; correct --region %s",
                   gate->region, gate->options->region);
    }
}

static enum fs_status ask_and_act(struct gate *gate, struct err *err)
{
    gate->query = gate_query_open(gate->options->config, gate->region);
    if (gate->query == NULL) {
        return err_no_memory(err);
    }
    const char *obstacle = await_other_regions(gate);
    show_status("");
    if (gate_query_lacks_login(gate->query)) {
        char problem[ERR_TEXT_BYTES];
        gate_query_explain(gate->query, problem);
        return err_set(err, ST_INVALID, "the view login %s", problem);
    }
    if (is_running(gate)) {
        return err_set(err, ST_REFUSED,
                       "the server %.255s is running: stop it, and run the gate again",
                       gate->options->name);
    }
    if (gate->is_released) {
        gate_print(gate->options->out, "released by \"farshore gate release\"");
    } else if (gate->joins_region) {
        gate_print(gate->options->out, "most of %s is running, so the gate waits no longer",
                   gate->region);
    }
    return act(gate, obstacle, err);
}

static enum fs_status check_store(struct gate *gate, struct err *err)
{
    struct err why = {0};
    if (refuse_users(gate, false, err) != ST_OK) {
        return ST_REFUSED;
    }
    gate->store.lock_account = gate->options->config->gate.lock_account;
    if (gate_store_read(&gate->store, gate->options->key, &why) != ST_OK) {
        return is_strict(gate) ? err_set(err, why.status, "%s", why.text)
                               : start_unchecked(gate, why.text);
    }
    if (gate->store.is_unknown) {
        return start_unchecked(gate, "this farshore does not know the format of its store");
    }
    if (gate->store.has_other_files) {
        gate_print(
            gate->options->out,
            "WARNING: %s has files, but no folder jetstream. Unless this is the server's first "
            "start, --store is not its store_dir, and the server starts unchecked",
            gate->options->store);
        return ST_OK;
    }
    if (gate->store.stream_count == 0 && gate->store.meta_ns == 0) {
        gate_print(gate->options->out, "%s has no JetStream data; the server may start",
                   gate->store.root);
        return ST_OK;
    }
    if (gate->store.encrypted_count > 0) {
        gate_print(gate->options->out,
                   "WARNING: the store is encrypted, and %s. The gate can then detect a failover "
                   "only if it kept the streams' names, and only by the streams in files",
                   gate->options->key != NULL ? "the key does not open it"
                                              : "neither --key-env nor --key-file is given");
    }
    correct_region(gate);
    return ask_and_act(gate, err);
}

enum fs_status gate_run(const struct gate_options *options, struct err *err)
{
    struct gate gate = {.options = options, .region = options->region};
    gate_replies_begin(&gate.replies, options->region, options->name);
    enum fs_status status = gate_store_locate(&gate.store, options->store, err);
    int lock = status == ST_OK ? open(gate.store.root, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        status = err_set(err, ST_REFUSED, "another gate is working on %.400s", gate.store.root);
    }
    if (status == ST_OK) {
        /* A release counts only for the gate that was waiting when it was given. */
        gate_set_mark(&gate.store, GATE_MARK_RELEASED, false);
        status = check_store(&gate, err);
        gate_set_mark(&gate.store, GATE_MARK_RELEASED, false);
    }
    /* A gate that fails or is killed leaves the marks, so a fenced server stays fenced. */
    if (status == ST_OK) {
        gate_set_mark(&gate.store, GATE_MARK_FENCED, false);
        gate_set_mark(&gate.store, GATE_MARK_STOPPING, false);
    }
    file_close(lock);
    gate_query_close(gate.query);
    gate_replies_end(&gate.replies);
    gate_store_end(&gate.store);
    return status;
}

enum fs_status gate_release(const char *store_dir, struct err *err)
{
    AUTO(gate_store_end) struct gate_store store = {0};
    struct stat owner;
    TRY(gate_store_locate(&store, store_dir, err));
    AUTO(file_close_at) int lock = open(store.root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0 || fstat(lock, &owner) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot read %.400s", store.root);
    }
    if (flock(lock, LOCK_SH | LOCK_NB) == 0) {
        return err_set(err, ST_NOT_FOUND, "no gate is waiting on %.400s", store.root);
    }
    /* The server's user could not change what root had created there. */
    if (geteuid() == 0) {
        system_access_files_as(owner.st_uid, owner.st_gid);
    }
    bool is_set = gate_set_mark(&store, GATE_MARK_RELEASED, true);
    system_access_files_as(geteuid(), getegid());
    return is_set ? ST_OK
                  : err_set(err, ST_IO, "cannot write to %.400s; run this as the server's user",
                            store.aside);
}
