/*
 * events_probe.h - bodies of events about probes, write probes and verdicts.
 *
 * Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_PROBE_H
#define FARSHORE_CORE_EVENTS_PROBE_H

#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/names_probe.h"

/* A region counts as alive between two responses to its probe that are at most this far apart. */
#define PROBE_APART_NS (2 * NS_PER_S)

/* A configured probe: a health signal of a region, or a control that checks our own network. */
struct evt_probe_config {
    const char *name;
    const char *region; /* NULL: a control */
    enum probe_kind kind;
    const char *target;  /* "https://api.example.org/healthz", "192.0.2.53:53"; without user info */
    const char *pin;     /* address to use instead of resolving the name; NULL none */
    bool is_third_party; /* an outside report: class C, and not a sign of life */
    int64_t interval_ns; /* of the probe */
};

/* The result of one probe. */
struct evt_probe {
    const char *name;
    const char *region; /* NULL: a control */
    enum probe_result result;
    int64_t status;     /* HTTP; 0 none */
    int64_t rtt_ns;     /* of the whole probe; -1 unknown */
    const char *detail; /* an explanation; NULL none */
};

/* The result of one write probe: which stream accepts writes to a subject over a region's
 * connection. */
struct evt_write {
    const char *via; /* region whose connection carried it */
    const char *subject;
    enum write_result result;
    const char *stream; /* that answered; NULL none */
    int64_t code;       /* API error code; 0 none */
    int64_t rtt_ns;     /* -1 without an answer */
    const char *detail;
    const char *account_key; /* of the probed stream; NULL: not established */
};

/* A verdict changed. The bus's owner posts this so that a recording has the conclusion and its
 * inputs. The model ignores it. */
struct evt_verdict {
    const char *region;
    enum verdict before;
    enum verdict after;
    enum confidence confidence;
    int64_t before_for_ns; /* how long the previous verdict lasted */
    const char *inputs;    /* each witness: "W1 A connection rg1 SILENT 0.7s; …" */
};

/* A region's verdict history from another process. The model accepts it only if it is at most 3 s
 * old and the model has not evaluated the region yet. A partition counts at any time. */
struct evt_past {
    const char *region;
    enum verdict verdict;
    int64_t age_ns;     /* at the time of the handover */
    int64_t for_ns;     /* how long the verdict had held then */
    int64_t silent_ns;  /* since the last sign of life then; -1 not silent */
    int64_t trouble_ns; /* since it was last unhealthy then; -1 never */
    int64_t watched_ns; /* for how long indirect witnesses have watched it; -1 none do */
    int64_t flaps;      /* times it became unhealthy within the flap window */
    bool was_apart;     /* other regions lost it while it was alive, and have not seen it since */
};

#endif
