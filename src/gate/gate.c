/*
 * gate.c - decide whether a server may start as it is, after a change to its store, or not yet.
 *
 * Rules: a server without its meta state depends on the others for it. So the store is changed only
 *        while the other regions have a meta quorum by themselves.
 * See:   gate.h; docs/RETURN.md; tests/integration/keep_names/gate.py
 */
#include "gate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/file.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "gate_aside.h"
#include "gate_compare.h"
#include "gate_process.h"
#include "gate_query.h"

#define FIRST_ROUND_NS NS_PER_S
#define LONGEST_ROUND_NS (16 * NS_PER_S) /* for servers with very many streams */
#define PAUSE_NS NS_PER_S
#define REMINDER_NS (30 * NS_PER_S)
/*
 * An older server that catches up applies the meta log entry by entry, and would start the old
 * streams once more. The meta leader replaces its log by a snapshot every minute.
 */
#define STAGES_CATCH_UP "2.12.4"
#define SNAPSHOT_NS (65 * NS_PER_S)

struct gate {
    const struct gate_options *options;
    const char *region;
    struct gate_store store;
    struct gate_query *query;
    struct gate_replies replies; /* of the last round in which another region responded */
    bool is_stale;
    int64_t stale_mono_ns; /* since when that is known */
};

__attribute__((format(printf, 2, 3))) static void report(const struct gate *gate,
                                                         const char *format, ...)
{
    char raw[2 * FILE_PATH_BYTES], clean[sizeof(raw)];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(raw, sizeof(raw), format, args);
    va_end(args);
    (void)text_clean(clean, sizeof(clean), raw, strlen(raw));
    fprintf(gate->options->out, "farshore gate: %s\n", clean);
    (void)fflush(gate->options->out);
}

static bool awaits_snapshot(const struct gate *gate)
{
    const struct gate_replies *replies = &gate->replies;
    bool is_recent = replies->mirror_count == 0; /* only those mirrors tell when the run ended */
    for (size_t i = 0; i < replies->mirror_count; i++) {
        is_recent =
            is_recent || replies->mirrors[i].created_ns > replies->leader_time_ns - SNAPSHOT_NS;
    }
    return is_recent && strverscmp(replies->leader_version, STAGES_CATCH_UP) < 0 &&
           clock_mono_ns() - gate->stale_mono_ns < SNAPSHOT_NS;
}

/* What the gate is waiting for, as a clause; NULL if it can go ahead. */
static const char *find_obstacle(const struct gate *gate)
{
    if (gate_replies_count_others(&gate->replies) == 0) {
        return gate->replies.has_other_domain ? "only servers of another JetStream domain respond "
                                                "(a failover across domains needs no gate)"
                                              : "no other region responds";
    }
    if (gate->is_stale && !gate_replies_have_quorum(&gate->replies)) {
        return "this region was failed over, and the others have no meta quorum without it";
    }
    if (!gate_replies_are_complete(&gate->replies, true)) {
        return "some servers of the other regions have not listed their streams";
    }
    return gate->is_stale && awaits_snapshot(gate)
               ? "the meta leader has no snapshot from after the failover yet"
               : NULL;
}

/* Returns true if another region responded. Otherwise what is known stays, but for the quorum. */
static bool query_once(struct gate *gate, int64_t round_ns)
{
    struct gate_replies replies;
    gate_replies_begin(&replies, gate->region, gate->options->name);
    replies.own_peers = gate->store.are_peers_known ? &gate->store.peers : NULL;
    replies.own_leader = gate->replies.leader;
    gate_query_round(gate->query, clock_mono_ns() + round_ns, &replies);
    replies.own_leader = NULL;
    bool has_news = gate_replies_count_others(&replies) > 0;
    if (!has_news && gate->is_stale) {
        gate->replies.leader = NULL;
        gate_replies_end(&replies);
        return false;
    }
    gate_replies_end(&gate->replies);
    gate->replies = replies;
    gate->stale_mono_ns = gate->is_stale ? gate->stale_mono_ns : clock_mono_ns();
    gate->is_stale = gate_compare(&gate->store, &gate->replies);
    return has_news;
}

static void report_wait(const struct gate *gate, const char *obstacle, int64_t left_ns)
{
    char left[DURATION_TEXT_BYTES] = "";
    const char *problem = gate_query_problem(gate->query);
    bool has_problem = problem[0] != '\0' && gate_replies_count_others(&gate->replies) == 0;
    if (!gate->options->is_strict) {
        (void)duration_print_clock(left, left_ns);
    }
    report(gate, "waiting%s%s: %s%s%s%s", left[0] != '\0' ? " at most " : "", left, obstacle,
           has_problem ? " (" : "", has_problem ? problem : "", has_problem ? ")" : "");
}

static bool is_running(const struct gate *gate)
{
    return gate_replies_find(&gate->replies, gate->options->name) != NULL;
}

/* Returns the obstacle that remains when the time is over; NULL if there is none. */
static const char *await_other_regions(struct gate *gate)
{
    int64_t end_ns = clock_mono_ns() + gate->options->wait_ns, reminder_ns = 0;
    int64_t round_ns = FIRST_ROUND_NS;
    const char *reported = NULL;
    for (;;) {
        bool has_news = query_once(gate, round_ns);
        const char *obstacle = find_obstacle(gate);
        int64_t now_ns = clock_mono_ns();
        if (obstacle == NULL || is_running(gate) || gate_query_lacks_login(gate->query) ||
            (now_ns >= end_ns && !gate->options->is_strict)) {
            return obstacle;
        }
        if (obstacle != reported || now_ns >= reminder_ns) {
            report_wait(gate, obstacle, end_ns - now_ns);
            reported = obstacle;
            reminder_ns = now_ns + REMINDER_NS;
        }
        if (gate_replies_are_complete(&gate->replies, false) && has_news) {
            (void)clock_sleep_ns(PAUSE_NS);
        } else if (round_ns < (has_news ? LONGEST_ROUND_NS : 4 * FIRST_ROUND_NS)) {
            round_ns *= 2;
        }
    }
}

static void report_streams(const struct gate *gate)
{
    for (size_t i = 0; i < gate->store.stream_count; i++) {
        const struct gate_stream *stream = &gate->store.streams[i];
        const char *account = ready_find_account_name(&gate->replies.others, stream->account);
        account = account != NULL ? account : stream->account;
        if (stream->fate == GATE_REPLACED) {
            report(gate, "%s/%s was replaced by a failover to %s", account, stream->name,
                   stream->successor->region);
        } else if (stream->may_be_deleted) {
            report(gate,
                   "%s/%s is being replaced by an unfinished failover; its messages are linked for "
                   "an export",
                   account, stream->name);
        } else if (stream->fate == GATE_FENCED) {
            report(gate, "%s/%s has lost its subjects to %s in %s; its messages stay in place",
                   account, stream->name, stream->successor->name, stream->successor->region);
        }
    }
}

static enum fs_status set_aside(struct gate *gate, struct err *err)
{
    bool are_groups_known = true;
    enum fs_status status =
        gate_set_aside(&gate->store, gate->options->key, &are_groups_known, err);
    if (status == ST_OK && !are_groups_known) {
        report(gate, "WARNING: the meta state cannot be read, so the old Raft logs stay in place. "
                     "They do no harm, but an export lacks the messages that only they have");
    }
    if (status == ST_OK) {
        report(gate, "what the failover superseded is now in %s; the server may start",
               gate->store.aside);
    }
    return status;
}

static enum fs_status refuse_users(const struct gate *gate, bool is_any, struct err *err)
{
    pid_t user = gate_find_process(gate->store.root, is_any);
    return user == 0 ? ST_OK
                     : err_set(err, ST_REFUSED,
                               "%.300s is in use by process %ld: stop it, and run the gate again",
                               gate->store.root, (long)user);
}

static enum fs_status act(struct gate *gate, const char *obstacle, struct err *err)
{
    obstacle = gate->store.is_foreign ? "the servers that respond share no stream with this store "
                                        "(check the gate's configuration)"
                                      : obstacle;
    if (!gate->is_stale && obstacle != NULL) {
        report(gate,
               "WARNING: the server starts unchecked, because %s. If this region was failed "
               "over, the server will serve its old streams, and then erase them",
               obstacle);
        return ST_OK;
    }
    if (!gate->is_stale) {
        report(gate, "no stream of this server was superseded; the server may start");
        return ST_OK;
    }
    if (refuse_users(gate, true, err) != ST_OK) {
        return ST_REFUSED;
    }
    report_streams(gate);
    if (gate_replies_have_quorum(&gate->replies)) {
        return set_aside(gate, err);
    }
    enum fs_status status = gate_link_aside(&gate->store, gate->options->key, err);
    if (status == ST_OK) {
        report(gate,
               "WARNING: the server starts with its old streams, because %s. Keep clients away "
               "until `farshore status` shows no stale copy. Their messages are linked into %s",
               obstacle, gate->store.aside);
    }
    return status;
}

/* With the wrong region, the gate would take the replacements for this server's neighbours. */
static void correct_region(struct gate *gate)
{
    const struct config *config = gate->options->config;
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (strcmp(regions[i].name, gate->options->region) != 0 &&
            gate_store_is_placed_in(&gate->store, regions[i].name)) {
            gate->region = regions[i].name;
            report(gate,
                   "WARNING: this store's streams are placed in %s, so the gate takes that for "
                   "the server's region; correct --region %s",
                   gate->region, gate->options->region);
        }
    }
}

static enum fs_status ask_and_act(struct gate *gate, struct err *err)
{
    gate->query = gate_query_open(gate->options->config);
    if (gate->query == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    const char *obstacle = await_other_regions(gate);
    if (gate_query_lacks_login(gate->query)) {
        return err_set(err, ST_INVALID, "the view login of %s", gate_query_problem(gate->query));
    }
    if (is_running(gate)) {
        return err_set(err, ST_REFUSED,
                       "the server %.255s is running: stop it, and run the gate again",
                       gate->options->name);
    }
    return act(gate, obstacle, err);
}

static enum fs_status check_store(struct gate *gate, struct err *err)
{
    enum fs_status status = refuse_users(gate, false, err);
    status = status == ST_OK ? gate_store_read(&gate->store, gate->options->key, err) : status;
    if (status != ST_OK) {
        return status;
    }
    if (gate->store.has_other_files) {
        report(gate,
               "WARNING: %s has files, but no folder jetstream. Unless this is the server's first "
               "start, --store is not its store_dir, and the server starts unchecked",
               gate->options->store);
        return ST_OK;
    }
    if (gate->store.stream_count == 0 && gate->store.meta_ns == 0) {
        report(gate, "%s has no JetStream data; the server may start", gate->store.root);
        return ST_OK;
    }
    if (gate->store.encrypted_count > 0) {
        report(gate,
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
    status = status == ST_OK ? check_store(&gate, err) : status;
    file_close(lock);
    gate_query_close(gate.query);
    gate_replies_end(&gate.replies);
    gate_store_end(&gate.store);
    return status;
}
