/*
 * drill.h - what a drill found, as plain data: its printers see nothing else.
 *
 * Times count from the moment at which the region was killed, in nanoseconds; -1 is unknown.
 */
#ifndef FARSHORE_DRILL_DRILL_H
#define FARSHORE_DRILL_DRILL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"

#define DRILL_PHASES 10
#define DRILL_FIGURES 4
#define DRILL_GAPS 18 /* two moves of the nine origins of a lab with eight accounts */
#define DRILL_RUNS 8
#define DRILL_WAIVERS 48
#define DRILL_CLIENT_KINDS 5
#define DRILL_OUTAGES 10 /* each kind in the failover and in the failback */
#define DRILL_TEXT_BYTES 320
#define DRILL_NAME_BYTES 64
#define DRILL_PATH_BYTES 4096

enum drill_state {
    DRILL_NOT_REACHED,
    DRILL_DONE,
    DRILL_FAILED
};

/* One measured time; without an objective it is told only. */
struct drill_figure {
    const char *name; /* NULL: none */
    int64_t was_ns, objective_ns;
};

struct drill_phase {
    const char *name;
    enum drill_state state;
    int64_t begin_ns, took_ns;
    struct drill_figure figures[DRILL_FIGURES];
    char text[DRILL_TEXT_BYTES]; /* what was found, or why it failed */
};

/* A subject whose writes went from one stream to another: the client's last and first acknowledgement. */
struct drill_gap {
    const char *phase;
    char subject[DRILL_NAME_BYTES], before[DRILL_NAME_BYTES], after[DRILL_NAME_BYTES];
    int64_t until_ns, since_ns;
};

struct drill_client_kind {
    const char *key; /* in `lab status` and in the JSON report */
    const char *title;
};

extern const struct drill_client_kind drill_client_kinds[DRILL_CLIENT_KINDS];

/* What a phase did to all clients of one kind. The times are those of the clients that work. */
struct drill_outage {
    const char *phase;
    const struct drill_client_kind *kind;
    int64_t clients, down; /* down: did not work again */
    int64_t since_ns;      /* when the last of them worked again; -1: none was interrupted */
    int64_t pause_ns;      /* the longest time between two successes of one; 0: likewise */
};

struct drill_run {
    const char *phase;
    char run[DRILL_NAME_BYTES];
    char journal[DRILL_PATH_BYTES];
};

/* A WARN that the plan called waivable, and that was accepted. */
struct drill_waiver {
    const char *phase;
    char id[DRILL_NAME_BYTES], text[DRILL_TEXT_BYTES];
};

struct drill_messages {
    bool is_predicted;
    int64_t low, high; /* what the plan of the failover said would be lost; high -1: unknown */
    int64_t missing;   /* what was; -1: not looked */
    int64_t acked, missing_at_end; /* -1: not looked */
    int64_t twice;                 /* sent again by the client, because nobody had answered */
};

/* The last audit of the work queue and the buckets. */
struct drill_apps {
    bool is_audited;
    int64_t jobs, jobs_lost, jobs_repeated;
    struct drill_bucket {
        int64_t entries, lost, stale_reads, corrupt_reads;
    } kv, objects;
};

enum drill_names {
    DRILL_NAMES_NOT_WANTED, /* --no-keep-names */
    DRILL_NAMES_OLD_SERVER,
    DRILL_NAMES_KEPT,
};

struct drill_report {
    char from[DRILL_NAME_BYTES], to[DRILL_NAME_BYTES];
    char server[DRILL_NAME_BYTES]; /* its version */
    int64_t at_ns;                 /* UTC, when the region was killed; 0: it never was */
    int64_t rate_per_s;
    enum drill_names names;
    struct drill_phase phases[DRILL_PHASES];
    size_t phase_count;
    struct drill_gap gaps[DRILL_GAPS];
    size_t gap_count;
    struct drill_outage outages[DRILL_OUTAGES]; /* only where names are kept */
    size_t outage_count;
    struct drill_run runs[DRILL_RUNS];
    size_t run_count;
    struct drill_waiver waivers[DRILL_WAIVERS];
    size_t waiver_count;
    struct drill_messages messages;
    struct drill_apps apps;
    char folder[DRILL_PATH_BYTES]; /* what stays of it; "" nothing */
};

/* Is a figure within its objective? True where it has none. */
bool drill_is_met(const struct drill_figure *figure);

/* The first phase that failed, was not reached or missed an objective; NULL: the drill passed. */
const struct drill_phase *drill_trouble(const struct drill_report *report);

/* The longest pause of any client in a phase; -1 if it was not measured, or a client stayed down. */
int64_t drill_longest_pause(const struct drill_report *report, const char *phase);

/* One sentence: whether the streams keep their names, and why not. */
const char *drill_names_text(enum drill_names names);

void drill_markdown(const struct drill_report *report, struct strbuf *out);
void drill_json(const struct drill_report *report, struct strbuf *buf);

#endif
