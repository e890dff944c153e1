/*
 * drill_work.h - a drill that goes on: its lab, its hands, and what it found so far.
 */
#ifndef FARSHORE_DRILL_DRILL_WORK_H
#define FARSHORE_DRILL_DRILL_WORK_H

#include "drill.h"
#include "drill/engine/drill_child.h"
#include "farshore/base/option.h"

struct drill_objectives {
    int64_t api_rto_ns, stream_rto_ns, rpo_ns;
};

struct drill {
    struct drill_report *report;
    struct drill_hands hands;
    struct drill_objectives objectives;
    const char *nats_server, *auth; /* these and the next two: as for `lab up` */
    bool has_tls;
    struct option_number accounts;
    bool wants_names; /* keep stream names if the server can */
    char lab[DRILL_PATH_BYTES], config[DRILL_PATH_BYTES], state[DRILL_PATH_BYTES];
    int64_t killed_mono_ns;
    int64_t keepers[DRILL_RUNS]; /* processes that runs left behind; they end with the lab */
    size_t keeper_count;
    struct strbuf before; /* what `lab audit` said before anything was broken */
};

/* Say on standard error what is done now. */
void drill_say(const struct drill *drill, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A lab that is well, and an observer that knows it. */
enum fs_status drill_prepare(struct drill *drill, struct err *err);

/* Every phase, until one fails; the report tells which. */
void drill_play(struct drill *drill);

/*
 * `plan VERB` until nothing stands in its way but what may be waived, then `run VERB`, as a person
 * would who has read the plan. words: what both take, the verb first, NULL-terminated.
 */
enum fs_status drill_run_plan(struct drill *drill, struct drill_phase *phase,
                              const char *const *words, struct err *err);

/* `lab status --json`, `lab audit --json`. *json is valid until the next command. */
enum fs_status drill_lab(struct drill *drill, const char *word, struct json_span *json,
                         struct err *err);

/* Wait until clients' writes of each subject are acknowledged by another stream than before. */
enum fs_status drill_await_writes(struct drill *drill, struct drill_phase *phase, int64_t since_ms,
                                  struct err *err);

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
void drill_take_clients(struct drill_report *report, const char *phase, struct json_span status,
                        int64_t since_ms, int64_t done_ms);

/* "RESULT: text" of the last line of `farshore run --json` into err. Returns status. */
enum fs_status drill_run_failed(struct json_span end, enum fs_status status, struct err *err);

#endif
