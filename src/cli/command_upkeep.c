/*
 * command_upkeep.c - `farshore orphans` and `farshore requeue`, which undo what a mirror does to applications.
 *
 * Rules: nothing is changed without --yes. Only the operator's logins make changes.
 * See:   farshore/actions/upkeep.h; tests/integration/setup/orphans.py
 */
#include "command_upkeep.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/actions/orphan_snapshots.h"
#include "farshore/actions/upkeep.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/state_folder.h"
#include "farshore/connect/operator.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"
#include "live_session.h"

#define CONFIRMATION "yes"
#define SETUP_REASON "farshore setup --mirrors, for copies.keep_deleted"
#define TURNS_MOST 100 /* each takes a few seconds, or saves one large snapshot */
#define TEMPORARY_VARIABLE "FARSHORE_STATE_IS_TEMPORARY"

struct upkeep_args {
    bool yes, ignores_floors;
    const char *from_seq, *subject;
    struct requeue_options requeue; /* parsed from the command line */
};

#define OWN(member) OPTION_IN(struct upkeep_args, member)

struct upkeep_command {
    const char *name, *run_verb, *reason;
    enum upkeep_result (*work)(const struct upkeep *upkeep, const struct config *config,
                               const struct upkeep_args *args, struct err *err);
};

/* False unless the configuration has the regions. */
static bool take_regions(const struct config *config, struct upkeep *out)
{
    const struct config_region *regions = config->regions.rows, *lock = session_lock_region(config);
    out->regions[0] = out->lock_region = lock != NULL ? lock->name : NULL;
    if (!config_is_across_domains(config)) {
        return lock != NULL;
    }
    out->regions[0] = NULL;
    for (size_t i = config->regions.count; i-- > 0;) {
        if (regions[i].role == ROLE_PRIMARY || regions[i].role == ROLE_STANDBY) {
            out->regions[regions[i].role == ROLE_PRIMARY ? 1 : 0] = regions[i].name;
        }
    }
    return lock != NULL && out->regions[0] != NULL && out->regions[1] != NULL;
}

static int connect_and_work(const struct upkeep_command *command, const struct config *config,
                            const struct upkeep_args *args, struct upkeep *upkeep)
{
    const struct operator_options options = {
        .config = config, .name = upkeep->head.operator_, .run = upkeep->head.run, .cancel_fd = -1};
    const struct permit_grounds grounds = {
        .sentence = CONFIRMATION, .typed = CONFIRMATION, .reason = command->reason};
    struct operator_link *link = NULL;
    struct permit *permit = NULL;
    struct err err = {0};
    enum upkeep_result result = UPKEEP_UNKNOWN;
    TEXT_BUF(out);
    if ((!args->yes || permit_make(&permit, &grounds, &err) == ST_OK) &&
        operator_open(&link, &options, &err) == ST_OK) {
        err_reset(&err);
        upkeep->api = operator_api(link);
        upkeep->permit = permit;
        upkeep->out = &out;
        result = command->work(upkeep, config, args, &err);
    }
    operator_close(link);
    permit_free(permit);
    (void)fwrite(out.text, 1, out.length, stdout);
    (void)fflush(stdout);
    upkeep->out = NULL;
    return result >= UPKEEP_FAILED && err.status != ST_OK
               ? command_fail((int)result, "%s: %s", command->name, err.text)
               : (int)result;
}

static struct journal_head head_of(const char *run, const char *reason, const char *user,
                                   const char *host)
{
    return (struct journal_head){.run = run,
                                 .verb = "setup",
                                 .sentence = CONFIRMATION,
                                 .reason = reason,
                                 .operator_ = user,
                                 .host = host};
}

static void name_run(char out[JOURNAL_RUN_BYTES], const char *verb)
{
    unsigned random = 0;
    (void)!getentropy(&random, sizeof(random));
    journal_make_run(out, clock_wall_ns(), verb, random);
}

static int run_command(const struct upkeep_command *command, const struct options *options)
{
    char user[LOCK_WORD_BYTES] = "", host[LOCK_WORD_BYTES] = "", raw[LOCK_WORD_BYTES] = "";
    char run[JOURNAL_RUN_BYTES] = "", runs[FILE_PATH_BYTES];
    struct upkeep upkeep = {.runs_folder = runs, .head = head_of(run, command->reason, user, host)};
    AUTO(config_destroy) struct config config = {0};
    (void)gethostname(raw, sizeof(raw) - 1);
    (void)text_clean(host, sizeof(host), raw, strlen(raw));
    user_name_read(user, sizeof(user));
    name_run(run, command->run_verb);
    int code = load_config(options, &config);
    if (code == 0 && !take_regions(&config, &upkeep)) {
        code = command_fail(EXIT_CONFIG, "%s: the configuration needs a primary and a standby",
                            command->name);
    } else if (code == 0 && !state_folder("runs", runs, sizeof(runs))) {
        code = command_fail(UPKEEP_FAILED,
                            "%s: no directory for the journal: set $HOME or $XDG_STATE_HOME",
                            command->name);
    } else if (code == 0) {
        code = connect_and_work(command, &config, options->own, &upkeep);
    }
    return code;
}

/* ---- orphans ---- */

static enum upkeep_result work_on_orphans(const struct upkeep *upkeep, const struct config *config,
                                          const struct upkeep_args *, struct err *)
{
    char folder[FILE_PATH_BYTES];
    bool has_disk = !text_equal(getenv(TEMPORARY_VARIABLE), "1") &&
                    state_folder(ORPHAN_SNAPSHOTS_FOLDER, folder, sizeof(folder));
    const struct orphans_options options = {.keep_ns = config->copies.keep_deleted_ns,
                                            .snapshots_folder = has_disk ? folder : NULL,
                                            .archives = config->copies.archives.rows,
                                            .archive_count = config->copies.archives.count};
    return upkeep_orphans(upkeep, &options);
}

void upkeep_retire_orphans(const struct config *config, struct api *api, const char *user,
                           const char *host, struct strbuf *out)
{
    char run[JOURNAL_RUN_BYTES] = "", runs[FILE_PATH_BYTES];
    AUTO(permit_free_at) struct permit *permit = NULL;
    struct upkeep upkeep = {.api = api,
                            .runs_folder = runs,
                            .head = head_of(run, SETUP_REASON, user, host),
                            .out = out};
    bool has_more =
        take_regions(config, &upkeep) && state_folder("runs", runs, sizeof(runs)) &&
        permit_make(&permit, &(struct permit_grounds){CONFIRMATION, CONFIRMATION, SETUP_REASON, 0},
                    NULL) == ST_OK;
    upkeep.permit = permit;
    for (unsigned turn = 0; has_more && turn < TURNS_MOST; turn++) {
        name_run(run, LOCK_BRIEF_VERB);
        has_more = work_on_orphans(&upkeep, config, NULL, NULL) == UPKEEP_PENDING;
    }
}

static int run_orphans(const struct options *options)
{
    static const struct upkeep_command command = {
        "orphans", LOCK_BRIEF_VERB, "farshore orphans, for copies.keep_deleted", work_on_orphans};
    return options->operand_count > 0
               ? usage_error("orphans: unexpected argument '%s'", options->operands[0])
               : run_command(&command, options);
}

static const struct option_spec orphans_table[] = {
    {"--yes", NULL, "do what is due", OWN(yes)},
    {0},
};
static const struct option_group orphans_options = {.table = orphans_table,
                                                    .own_bytes = sizeof(struct upkeep_args)};

const struct command cmd_orphans = {
    .name = "orphans",
    .summary = "retire farshore's mirrors of deleted streams",
    .details =
        "Shows what is due for the mirrors and tail mirrors that farshore has created, and\n"
        "whose stream was deleted. With --yes it ends their direct gets, and deletes them after\n"
        "copies.keep_deleted. If the stream was created again, it saves them as snapshots on this\n"
        "machine, and deletes them. With " TEMPORARY_VARIABLE "=1 it saves no snapshot, and\n"
        "such mirrors stay. An observer with the operator's logins runs this command by itself, "
        "and\n"
        "so does \"farshore setup --mirrors --yes\" (docs/tasks/repair.md).\n"
        "Exit codes:\n"
        "  0  nothing is due\n"
        "  1  something is due: add --yes, or run the command again\n"
        "  2  something cannot be done, such as a snapshot\n"
        "  3  unknown: a stream, a login or the lock did not respond\n",
    .options = {&orphans_options},
    .needs_config_file = true,
    .run = run_orphans,
};

/* ---- requeue ---- */

/* Append the floors of the queue's alarm, if an observer has saved any. False after a signal. */
static bool read_floors(const struct config *config, const struct requeue_options *queue,
                        struct strbuf *out)
{
    /* As in a drill, nats.c must stay open for the operator's connections. */
    const struct session_options session = {
        .config = config, .mode = "status", .is_brief = true, .is_canary = true};
    AUTO(live_session_close) struct live_session live = {0};
    struct alarm_view alarm;
    struct err err = {0};
    enum fs_status status = live_session_open(&live, session, &err);
    if (status == ST_OK) {
        status = live_session_look(&live, LIVE_SESSION_DEFAULT_NS, true, AGREE_FOR_STATUS, &err);
    }
    if (status == ST_OK) {
        ev_run(live.loop, 0);
    }
    for (size_t at = 0; status == ST_OK && view_alarm(session_model(live.session), &at, &alarm);) {
        if (alarm.floors != NULL && text_equal(alarm.account, queue->account) &&
            text_equal(alarm.stream, queue->queue)) {
            strbuf_put(out, alarm.floors);
            break;
        }
    }
    bool is_interrupted = live.is_interrupted;
    return !is_interrupted;
}

static enum upkeep_result work_on_queue(const struct upkeep *upkeep, const struct config *config,
                                        const struct upkeep_args *args, struct err *err)
{
    struct requeue_options options = args->requeue;
    enum upkeep_result result = UPKEEP_FAILED;
    TEXT_BUF(floors);
    /* --subject is for a consumer whose filter was widened, and whose floor has passed the taken jobs. */
    if (args->ignores_floors || args->subject != NULL || read_floors(config, &options, &floors)) {
        options.floors = floors.text;
        result = upkeep_requeue(upkeep, &options, err);
    } else {
        (void)err_set(err, ST_REFUSED, "interrupted; nothing was published");
    }
    return result;
}

static int run_requeue(const struct options *options)
{
    static const struct upkeep_command command = {"requeue", "setup", "farshore requeue",
                                                  work_on_queue};
    struct upkeep_args *args = options->own;
    const char *name = options->operand_count == 1 ? options->operands[0] : "";
    const char *slash = strrchr(name, '/');
    char account[STREAM_NAME_BYTES];
    if (slash == NULL || (size_t)(slash - name) >= sizeof(account) || strchr(name, '*') != NULL ||
        config_value_problem(KIND_STREAM, name, strlen(name)) != NULL) {
        return usage_error("requeue needs one work queue, as ACCOUNT/QUEUE");
    }
    text_copy(account, (size_t)(slash - name) + 1, name);
    args->requeue = (struct requeue_options){account, slash + 1, 1, args->subject, NULL};
    if (args->from_seq != NULL &&
        (!number_parse_u64(args->from_seq, strlen(args->from_seq), &args->requeue.from_seq) ||
         args->requeue.from_seq == 0)) {
        return usage_error("requeue: --from-seq needs a sequence, from 1 on");
    }
    int code = run_command(&command, options);
    args->requeue.account = NULL;
    return code;
}

static const struct option_spec requeue_table[] = {
    {"--from-seq", "N", "leave out the jobs before this sequence; `farshore status` shows it",
     OWN(from_seq)},
    {"--subject", "FILTER",
     "take the jobs on these subjects, also those that are younger than their consumer",
     OWN(subject)},
    {"--ignore-floors", NULL, "also take the jobs that are finished by their consumers' ack floors",
     OWN(ignores_floors)},
    {"--yes", NULL, "publish the jobs", OWN(yes)},
    {0},
};
static const struct option_group requeue_options = {.table = requeue_table,
                                                    .own_bytes = sizeof(struct upkeep_args)};

const struct command cmd_requeue = {
    .name = "requeue",
    .arguments = "ACCOUNT/QUEUE",
    .summary = "return the jobs that a mirror took to their work queue",
    .details =
        "A work queue's mirror removes the jobs that no consumer covers. Create the missing\n"
        "consumer first. This command then counts the mirror's jobs that are older than their\n"
        "consumer and no longer in the queue, and with --yes publishes them to the queue again.\n"
        "A second run leaves them out. Until the alarm is acknowledged, it also leaves out the "
        "jobs\n"
        "that the observer saw finished (docs/variants/special-streams.md). Exit codes:\n"
        "  0  no job is left to publish\n"
        "  1  there are jobs, and --yes was not given\n"
        "  2  refused, for example because a subject has no consumer\n"
        "  3  unknown: the servers did not respond; run the command again\n",
    .options = {&requeue_options},
    .needs_config_file = true,
    .run = run_requeue,
};
