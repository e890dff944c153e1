/*
 * watcher_report.h - what a watcher (`farshore gate watch`) reports about itself.
 *
 * Every watcher replies to one request in the system account. A report holds no message and no secret.
 *
 * Source  docs/develop/stored-formats.md "The watchers' subjects"
 */
#ifndef FARSHORE_CORE_WATCHER_REPORT_H
#define FARSHORE_CORE_WATCHER_REPORT_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/validity.h"
#include "farshore/core/util/json_decode.h"

#define WATCHER_SUBJECTS "farshore.gate.>"
#define WATCHER_STATUS_SUBJECT "farshore.gate.status"
#define WATCHER_NAME_BYTES 256
#define WATCHER_PROBLEM_BYTES 400

/* The file system of the store. Watchers before 0.5.0 do not report it. */
struct watcher_disk {
    bool is_known;
    uint64_t free_bytes;
    uint64_t folders;                    /* of streams, in set-aside */
    uint64_t folder_bytes;               /* that deleting them would free */
    char streams[WATCHER_PROBLEM_BYTES]; /* of the first few folders: "ORDERS, JOBS" */
};

/* Each problem is a sentence without a full stop, and "" if there is none. */
struct watcher_report {
    char server[WATCHER_NAME_BYTES], region[WATCHER_NAME_BYTES];
    int64_t self_fence_ns;                     /* the lease; 0: it does not fence its server */
    uint64_t streams;                          /* stream folders that it keeps links to */
    uint64_t held_bytes;                       /* of files that only its links keep */
    uint64_t held_bytes_most;                  /* the bound for those */
    uint64_t released_early_bytes;             /* given up to keep that bound, since it started */
    char store_problem[WATCHER_PROBLEM_BYTES]; /* it cannot link, read or set aside the store */
    char login_problem[WATCHER_PROBLEM_BYTES]; /* a region cannot be queried, or a file is broken */
    char server_problem[WATCHER_PROBLEM_BYTES]; /* it cannot find or signal its server's process */
    char lock_account[WATCHER_NAME_BYTES];      /* its gate.lock_account; "" if it has none */
    bool is_stalled; /* it still responds, but its work has stopped; store_problem says so too */
    struct watcher_disk disk;
    struct login_validity login; /* of the gate's login in its own region */
};

/* Append the report as a JSON object. */
void watcher_report_put(const struct watcher_report *report, struct strbuf *out);

/* Accepts any bytes, and cleans the texts. False, with out zeroed, if they are no report. */
bool watcher_report_parse(struct json_span object, struct watcher_report *out);

/* Begins a login_problem that the server's next gate would meet too. It is stored, so it never changes. */
#define WATCHER_GATE_FAULT "the gate would not work"

/* problem may be NULL. */
bool watcher_is_gate_fault(const char *problem);

#endif
