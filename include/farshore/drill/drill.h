/*
 * drill.h - the descriptor of a drill, and the helpers that its phases share.
 *
 * A drill is a `const struct drill_kind drill_NAME` in its own folder, and a line of the list in
 * drill/drill_list.c. The engine starts the lab, waits until it is healthy, runs the phases in order
 * until one does not succeed, and stops the lab. Every wait has a timeout and ends on a signal.
 * See: docs/tasks/drills.md
 */
#ifndef FARSHORE_DRILL_DRILL_H
#define FARSHORE_DRILL_DRILL_H

#include "farshore/base/duration.h"
#include "farshore/base/option.h"
#include "farshore/drill/drill_child.h"
#include "farshore/drill/report.h"

#define DRILL_OBJECTIVES 16
#define DRILL_LAB_OPTIONS 8

struct config;
struct drill;
struct options;

/* ---- the descriptor ---- */

struct drill_step {
    const char *name;    /* at most 9 characters; NULL ends the list */
    const char *summary; /* the progress line: "kill the primary region" */
    /* Sets phase->text and adds measurements. Anything but ST_OK fails the phase with err's text. */
    enum fs_status (*run)(struct drill *drill, struct drill_phase *phase, struct err *err);
    bool is_cleanup; /* also runs after an earlier phase has failed, or after a signal */
    bool needs_gate; /* with --no-gate, the drill ends before this phase */
};

/* An objective that `--objective KEY=VALUE` can set. A key means the same in every drill. */
struct drill_objective_spec {
    const char *key; /* NULL ends the list */
    enum drill_unit unit;
    int64_t fallback; /* unless the command line or the configuration sets it; -1: none */
};

/* These three also come from `objectives` in the configuration. */
/* clang-format off */
#define DRILL_API_RTO {"api_rto", DRILL_TIME, 5 * NS_PER_MINUTE}
#define DRILL_STREAM_RTO {"stream_rto", DRILL_TIME, 15 * NS_PER_MINUTE}
#define DRILL_RPO {"rpo", DRILL_TIME, 5 * NS_PER_MINUTE}
/* clang-format on */

struct drill_lab_needs {
    int rate_per_s;          /* 0: 100, as for `lab up` */
    bool keeps_names;        /* where the server can, and unless --no-keep-names is given */
    bool needs_arbiter;      /* else it has one only where its lab does by default */
    bool has_single_replica; /* if names are kept: `lab up --single-replica` */
    const char *options[DRILL_LAB_OPTIONS]; /* further arguments of `lab up`: "--no-dns" */
};

struct drill_kind {
    const char *name;    /* "split-brain" */
    const char *title;   /* completes "Drill: " in the report */
    const char *summary; /* one line for `drill list` */
    bool is_live; /* uses the configured deployment: no lab starts, and `drill all` leaves it out */
    const char *const *options; /* the live drills' options that it takes; NULL ends the list */
    struct drill_lab_needs lab;
    const struct drill_objective_spec *objectives; /* may be NULL */
    const struct drill_step *phases;
    const struct drill_kind
        *across_domains; /* runs instead with --topology domains; NULL: refused */
    size_t own_bytes;    /* of the zeroed state at drill->own */

    /* Optional; starts nothing. An error says what this machine lacks: the drill cannot run. */
    enum fs_status (*check)(const struct drill *drill, struct err *err);

    /* Optional. Calls drill_lab_option() for arguments that depend on this machine. */
    void (*choose_lab)(struct drill *drill);

    /* Optional. Runs once the lab is healthy, before the first phase. An error gives exit code 3. */
    enum fs_status (*prepare)(struct drill *drill, struct err *err);

    /* Optional. Runs after the phases, however they ended: calls drill_conclude(), frees own. */
    void (*finish)(struct drill *drill);
};

/* ---- a drill that is running ---- */

/* What the command line and the configuration chose. */
struct drill_settings {
    const char *nats_server, *auth; /* these and the next two: as for `lab up` */
    bool has_tls;
    struct option_number accounts;
    const char *domains; /* --topology domains or domains-reversed; NULL: a super-cluster */
    const char *sites;   /* --topology 3+3 or 3+3+1; NULL: neither */
    bool has_no_names, has_no_gate, has_kubernetes, has_no_kubernetes;
    const char *account; /* of a live drill; NULL: that of the first operator.app login */
    bool is_confirmed, only_cleans; /* --yes, --clean */
    struct drill_objective_value {
        const char *key;
        int64_t value;
    } objectives[DRILL_OBJECTIVES];
    size_t objective_count;
    const struct options *options;   /* the shared options of the command line */
    const struct config *deployment; /* only for a live drill */
};

struct drill {
    const struct drill_kind *kind;
    const struct drill_settings *settings;
    void *own;
    struct drill_report *report;
    struct drill_runner runner;
    char lab[DRILL_PATH_BYTES], config[DRILL_PATH_BYTES], state[DRILL_PATH_BYTES];
    const char *lab_options[2 * DRILL_LAB_OPTIONS];
    size_t lab_option_count;
    bool has_arbiter;              /* its lab has */
    int64_t began_mono_ns;         /* the start of the first phase */
    bool is_unmeasured;            /* see drill_cannot_measure() */
    int64_t watchdogs[DRILL_RUNS]; /* pids of fence watchdogs; they exit with the lab */
    size_t watchdog_count;
    struct drill_loss {
        int64_t messages, jobs, keys, objects;
    } written_off;        /* what drill_audit() accepts as lost */
    struct strbuf before; /* the output of `lab audit --json` before the first phase */
};

/* ---- drill.c ---- */

/* Print a progress line on standard error. */
void drill_log(const struct drill *drill, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Set the phase's text. */
void drill_note(struct drill_phase *phase, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The time since the start of the first phase. */
int64_t drill_elapsed_ns(const struct drill *drill);

/* The value of an objective, which must be in the descriptor's list. */
struct drill_limit drill_objective(const struct drill *drill, const char *key);

/*
 * A phase returns this when the machine could not produce its conditions, for example a rate. The
 * drill is then inconclusive (exit code 3) instead of failed.
 */
enum fs_status drill_cannot_measure(struct drill *drill, struct err *err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Run the phases and finish(). The report has the outcome. */
void drill_run_phases(struct drill *drill);

/* ---- drill_lab.c ---- */

/* For choose_lab(): one more argument of `lab up`. */
void drill_lab_option(struct drill *drill, const char *argument);

/* Start the lab and `status --watch`, and wait until the lab is healthy. */
enum fs_status drill_start_lab(struct drill *drill, struct err *err);

/* `lab fault ARGUMENTS`, as in drill_fault(drill, err, "delay", "rg1-rg2", "80", NULL). */
enum fs_status drill_fault(struct drill *drill, struct err *err, ...) __attribute__((sentinel));

/* Any farshore command (NULL-terminated) that must exit with 0. err gets its last message. */
enum fs_status drill_succeed(struct drill *drill, const char *const *words, int64_t limit_ns,
                             struct err *err);

/* `lab status --json`, `lab audit --json`. *json is valid until the next command. */
enum fs_status drill_lab(struct drill *drill, const char *word, struct json_span *json,
                         struct err *err);

/* ---- drill_audit.c ---- */

/*
 * Audit the lab, and put the counts into report->messages and report->apps. It fails unless every
 * acknowledged message is stored, none is duplicated without a resend, and the streams are as before.
 */
enum fs_status drill_audit(struct drill *drill, struct err *err);

/* The same while the streams are failed over, and so not as before. */
enum fs_status drill_audit_content(struct drill *drill, struct err *err);

/* The streams, sequences and phases of the messages and jobs that an audit misses. For tests. */
void drill_describe_missing(const struct drill_report *report, struct json_span audit,
                            struct strbuf *out);

/* Audit the lab, and put what it lacks now into drill->written_off. */
enum fs_status drill_write_off(struct drill *drill, struct err *err);

/* ---- drill_status.c: `status --json`; drill_await() waits for any other condition ---- */

/* The row of a list whose member key is value; a missing value when there is none. */
struct json_span drill_find_row(struct json_list rows, const char *key, const char *value);

bool drill_has_verdict(struct json_span status, const char *region, const char *verdict);

enum fs_status drill_await_verdict(struct drill *drill, const char *region, const char *verdict,
                                   int64_t limit_ns, struct err *err);

/* Wait until every region is OK, every mirror has caught up, and the observer is running. */
enum fs_status drill_await_healthy(struct drill *drill, int64_t limit_ns, struct err *err);

/* ---- drill_run.c ---- */

/*
 * `farshore --config CONFIG COMMAND WORDS --json`, once, whatever its exit code. words ends with
 * NULL. *json is its last line, and is valid until the next command.
 */
enum fs_status drill_query(struct drill *drill, const char *command, const char *const *words,
                           struct json_span *json, int *code, struct err *err);

/*
 * `run VERB` once, with the confirmation phrase of this plan and a waiver for each waivable WARN,
 * whatever its exit code. Nothing is resumed or added to the report. *end is its last line.
 */
enum fs_status drill_try_run(struct drill *drill, const char *const *words, struct json_span plan,
                             struct json_span *end, int *code, struct err *err);

/* Repeat `plan VERB` until only waivable WARNs remain, then `run VERB`. words has the arguments of
 * both, with the verb first and NULL last. */
enum fs_status drill_run_plan(struct drill *drill, struct drill_phase *phase,
                              const char *const *words, struct err *err);

/* Set err to "RESULT: text" from the last line of `farshore run --json`. Returns status. */
enum fs_status drill_run_failed(struct json_span end, enum fs_status status, struct err *err);

/* Wait until clients' writes of each subject are acknowledged by another stream than before. */
enum fs_status drill_await_writes(struct drill *drill, struct drill_phase *phase, int64_t since_ms,
                                  struct err *err);

/* ---- drill_clients.c ---- */

/*
 * In a lab that keeps names: wait until every client has had a success from now on, and add their
 * outages after since_ms to the report. With phase NULL, only wait.
 */
enum fs_status drill_await_clients(struct drill *drill, const struct drill_phase *phase,
                                   int64_t since_ms, struct err *err);

/*
 * Add a phase's outages and write gaps from `lab status --json`. A client without a success after
 * done_ms is down. Both times are milliseconds since 1970. Exposed for tests.
 */
void drill_record_clients(struct drill_report *report, const char *phase, struct json_span status,
                          int64_t since_ms, int64_t done_ms);

#endif
