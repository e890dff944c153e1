/*
 * names_probe.h - the enumerations of probes and witnesses (health signals), and their names.
 */
#ifndef FARSHORE_CORE_NAMES_PROBE_H
#define FARSHORE_CORE_NAMES_PROBE_H

#include "farshore/core/formats/names.h"

enum probe_kind {
    PROBE_HTTP, /* also HTTPS, by its URL */
    PROBE_TCP
};

/* Any HTTP status is a sign of life, even an unexpected one. */
enum probe_result {
    PROBE_OK,
    PROBE_SLOW,       /* the expected response, but late */
    PROBE_UNEXPECTED, /* an answer, with another status or without the wanted text */
    PROBE_HTTP5XX,
    PROBE_REFUSED,
    PROBE_RESET, /* the connection ended without an answer */
    PROBE_TIMEOUT,
    PROBE_TLS,
    PROBE_UNRESOLVED, /* name lookup failed; no evidence about the region */
    PROBE_ERROR,      /* a local or unexpected error; no evidence about the region */
};

/* The result of a write probe: a publish that the stream is expected to reject. */
enum write_result {
    WRITE_TAKEN,         /* the leader rejected the sequence, so it accepts writes */
    WRITE_NO_RESPONDERS, /* this server knows no stream for the subject */
    WRITE_TIMEOUT,
    WRITE_ERROR,  /* the API answered with another error */
    WRITE_DENIED, /* our credentials may not publish there */
    WRITE_STORED, /* it was stored: a server that does not know the header */
};

/* Each witness belongs to one class. The classes are independent sources of evidence. */
enum witness_class {
    CLASS_A,       /* this console's direct observation */
    CLASS_B,       /* another region's report */
    CLASS_C,       /* a third party: an arbiter region, a probe from elsewhere */
    CLASS_CONTROL, /* a check of our own network */
};

enum witness_says {
    SAYS_NOTHING, /* no sample, or too old: neither success nor failure */
    SAYS_UP,
    SAYS_SICK, /* alive, but unhealthy */
    SAYS_SILENT,
};

enum confidence {
    CONFIDENCE_NONE,
    CONFIDENCE_LOW,
    CONFIDENCE_MEDIUM,
    CONFIDENCE_HIGH
};

enum severity severity_of_says(enum witness_says says);

extern const struct name_table names_probe_kind;
extern const struct name_table names_probe_result;
extern const struct name_table names_write_result;
extern const struct name_table names_witness_class;
extern const struct name_table names_witness_says;
extern const struct name_table names_confidence;

/* When a write probe is published. Otherwise the stream's leader is queried. */
enum write_mode {
    WRITE_AUTO, /* unless an MQTT client could receive it */
    WRITE_ALWAYS,
    WRITE_NEVER,
};

#endif
