/*
 * problem_alarms.c - one kind of problem for each kind of stream alarm, however many streams have it.
 */
#include "causes.h"
#include "core/util/line.h"
#include "farshore/core/util/name_fit.h"
#include "farshore/core/views/view_run.h"

#define NAME_BRIEF_CHARS 18

static const struct problem_kind *const kinds[ALARM_KINDS] = {
    [ALARM_TWO_WRITERS] = &problem_two_writers, [ALARM_NO_WRITES] = &problem_no_writes,
    [ALARM_JOBS_TAKEN] = &problem_jobs_taken,   [ALARM_UNFINISHED] = &problem_unfinished,
    [ALARM_MISPLACED] = &problem_misplaced,     [ALARM_STOPPED] = &problem_consumer_stopped,
    [ALARM_WAITING] = &problem_clients_waiting, [ALARM_ERASED] = &problem_writes_erased,
    [ALARM_UNSURE] = &problem_writes_unknown,   [ALARM_WRONG_READS] = &problem_wrong_reads,
    [ALARM_MOVED] = &problem_stream_moved,      [ALARM_UNPROTECTED] = &problem_unprotected,
};

static bool is_run_active(const struct model *model)
{
    struct acting_view acting;
    view_acting(model, &acting);
    return acting.is_acting;
}

static void find_alarm(const struct model *model, struct problem_search *search)
{
    const struct alarms_view *alarms = problem_alarms(search);
    enum alarm_kind kind = 0;
    while (kinds[kind] != search->kind) {
        kind++;
    }
    if (alarms->counts[kind] == 0) {
        return;
    }
    const struct alarm_view *first = &alarms->first[kind];
    const char *remedy = alarm_remedy(first);
    char name[NAME_FIT_BYTES];
    bool is_unfinished = kind == ALARM_UNFINISHED;
    struct problem *problem =
        problem_add(search, is_unfinished ? SEV_CRIT : severity_of_alarm(kind), NULL);
    problem->spares_pager = is_unfinished; /* the run that stopped has paged */
    problem->is_blip = kind == ALARM_UNPROTECTED && is_run_active(model); /* its interim copies */
    if (kind == ALARM_TWO_WRITERS && first->cause == WRITERS_NO_CAUSE) {
        problem->harms = HARMS_APPLICATION; /* the second writer is gone */
    }
    alarm_print(problem->text, first, alarms->counts[kind] - 1);
    alarms_print_brief(problem->title, alarms, kind);
    PROBLEM_PRINT(problem->brief, "%s %s", alarm_label(kind),
                  name_fit(first->stream, NULL, NAME_BRIEF_CHARS, "...", name));
    if (alarms->counts[kind] > 1) {
        line_add(problem->brief, sizeof(problem->brief), " +");
        line_count(problem->brief, sizeof(problem->brief), alarms->counts[kind] - 1);
    }
    PROBLEM_PRINT(problem->region, "%s", first->region != NULL ? first->region : "");
    PROBLEM_PRINT(problem->account, "%s", first->account != NULL ? first->account : "");
    if (kind == ALARM_NO_WRITES) {
        cause_describe_probes(model, first, problem);
    }
    if (remedy[0] != '\0') {
        PROBLEM_PRINT(problem->remedy, "Run \"farshore status\" for the list, and %s", remedy);
    }
}

const struct problem_kind problem_no_writes = {
    .id = "no-writes",
    .state = "NO WRITES",
    .help = "A stream accepts no writes, although its region responds.",
    .harms = HARMS_SERVICE,
    .find = find_alarm,
    .is_instant = true,
    .is_shared = true, /* a wallboard sends no write probes */
    .webhook = {.is_posted_elsewhere = true},
};

/* The others end by a run or an acknowledgement, and do not come back by themselves. */
#define LASTING_ALARM .find = find_alarm, .is_instant = true, .ends_at_once = true

const struct problem_kind problem_two_writers = {
    .id = "two-writers",
    .state = "TWO WRITERS",
    .help = "A stream accepts writes in two domains, or the stale copy of a bucket did.",
    .harms = HARMS_SERVICE,
    LASTING_ALARM,
    .webhook = {.event = "return", .subject = "two-writers"},
};

const struct problem_kind problem_jobs_taken = {
    .id = "jobs-taken",
    .state = "JOBS TAKEN",
    .help = "A mirror takes, or may have taken, jobs of its work queue.",
    .harms = HARMS_APPLICATION,
    LASTING_ALARM,
    .webhook = {.event = "queue", .subject = "jobs-taken"},
};

const struct problem_kind problem_unfinished = {
    .id = "unfinished",
    .state = "UNFINISHED",
    .help = "A run began to move a stream, and no run is active.",
    .harms = HARMS_SERVICE,
    LASTING_ALARM,
    .webhook = {.is_posted_elsewhere = true},
};

const struct problem_kind problem_misplaced = {
    .id = "misplaced",
    .state = "MISPLACED",
    .help = "A stream has no leader, because it moves to or from a silent region.",
    .harms = HARMS_SERVICE,
    LASTING_ALARM,
    .is_hidden_by_outage = true,
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};

const struct problem_kind problem_consumer_stopped = {
    .id = "consumer-stopped",
    .state = "CONSUMER STOPPED",
    .help = "No application has pulled from a consumer since the old region returned.",
    .harms = HARMS_APPLICATION,
    LASTING_ALARM,
    .webhook = {.event = "return", .subject = "consumer-stopped"},
};

const struct problem_kind problem_clients_waiting = {
    .id = "clients-waiting",
    .state = "CLIENTS WAITING",
    .help = "Clients wait on a consumer of a fenced stream.",
    .harms = HARMS_APPLICATION,
    LASTING_ALARM,
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};

const struct problem_kind problem_writes_erased = {
    .id = "writes-erased",
    .state = "WRITES ERASED",
    .help = "The stale copy of a stream accepted writes during a return.",
    .harms = HARMS_APPLICATION,
    LASTING_ALARM,
    .webhook = {.event = "return", .subject = "writes-erased"},
};

const struct problem_kind problem_writes_unknown = {
    .id = "writes-unknown",
    .state = "WRITES UNKNOWN",
    .help = "The stale copy of a stream may have accepted writes during a return.",
    .harms = HARMS_APPLICATION,
    LASTING_ALARM,
    .webhook = {.event = "return", .subject = "writes-unknown"},
};

const struct problem_kind problem_wrong_reads = {
    .id = "wrong-reads",
    .state = "WRONG READS",
    .help = "The mirror of a deleted stream responds to direct gets.",
    .harms = HARMS_APPLICATION,
    LASTING_ALARM,
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};

const struct problem_kind problem_stream_moved = {
    .id = "stream-moved",
    .state = "MOVED",
    .help = "A stream has changed its region without a run.",
    .harms = HARMS_APPLICATION,
    LASTING_ALARM,
    .is_hidden_by_outage = true,
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};

const struct problem_kind problem_unprotected = {
    .id = "unprotected",
    .state = "UNPROTECTED",
    .help = "A stream and all its mirrors are in one region.",
    .harms = HARMS_PROTECTION,
    LASTING_ALARM,
    .is_hidden_by_outage = true,
    .webhook = {.is_posted_elsewhere = true}, /* by the scheduled check */
};
