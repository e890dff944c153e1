/*
 * events_probe.h - bodies of events about probes, write probes and verdicts.
 *
 * Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_PROBE_H
#define FARSHORE_CORE_EVENTS_PROBE_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/names_probe.h"

/* A region's own probe is a sign of life in between when its answers lie no further apart. */
#define PROBE_APART_NS (2 * NS_PER_S)

/* A probe of the configuration: a witness of a region, or a control of our own link. */
struct evt_probe_config {
    const char *name;
    const char *region; /* NULL: a control */
    enum probe_kind kind;
    const char *target;  /* "https://api.example.org/healthz", "192.0.2.53:53"; without user info */
    const char *pin;     /* address that stands in for the name; NULL none */
    bool is_third_party; /* reports about the region from elsewhere: class C, no sign of life */
    int64_t interval_ns; /* of the probe */
};

/* One answer of a probe, or that none came. */
struct evt_probe {
    const char *name;
    const char *region; /* NULL: a control */
    enum probe_result result;
    int64_t status;     /* HTTP; 0 none */
    int64_t rtt_ns;     /* from begin to end; -1 unknown */
    const char *detail; /* why, in words; NULL nothing to add */
};

/* One answer of a write probe: who takes writes to a subject, by a region's own connection. */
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

/*
 * A verdict changed. Written by the bus's owner after the model judged, so that a recording says
 * what was concluded and from what; a model learns nothing from it.
 */
struct evt_verdict {
    const char *region;
    enum verdict before;
    enum verdict after;
    enum confidence confidence;
    int64_t before_for_ns; /* how long the one before held */
    const char *inputs;    /* each witness: "W1 A connection rg1 SILENT 0.7s; …" */
};

/*
 * What another process knew of a region, handed on: its verdict's history. Taken only while fresh
 * (3 s) and before this model has judged the region itself.
 */
struct evt_past {
    const char *region;
    enum verdict verdict;
    int64_t age_ns;     /* since it was so, when it was handed on */
    int64_t for_ns;     /* how long the verdict had held then */
    int64_t silent_ns;  /* since the last sign of life then; -1 not silent */
    int64_t trouble_ns; /* since it was last in doubt then; -1 never */
    int64_t watched_ns; /* since when others than its own way watch it; -1 nobody does */
    int64_t flaps;      /* entries into doubt within the flap window then */
    bool was_apart;     /* others had lost it while it lived, and none had seen it since */
};

#endif
