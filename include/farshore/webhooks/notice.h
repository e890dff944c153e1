/*
 * notice.h - one thing that the observer reports, before it is formatted for a webhook.
 *
 * A notice is plain data without pointers, so it can be copied to another thread. Its texts are clean.
 */
#ifndef FARSHORE_WEBHOOKS_NOTICE_H
#define FARSHORE_WEBHOOKS_NOTICE_H

#include <stdint.h>

#define NOTICE_NAME_BYTES 128
#define NOTICE_STATE_BYTES 24
#define NOTICE_TEXT_BYTES 768

/* Up to NOTICE_PROBLEM, these are in the order of config_webhook_events. */
enum notice_kind {
    NOTICE_VERDICT,
    NOTICE_BLIND, /* the observer reaches no region */
    NOTICE_RUN,
    NOTICE_RETURN,  /* an alarm: the harm of a return without a gate */
    NOTICE_DNS,     /* DNS sends clients to a region that accepts no writes */
    NOTICE_QUEUE,   /* an alarm: a mirror takes the jobs of a work queue */
    NOTICE_QUORUM,  /* the meta quorum ends with its rescue, or has ended after a failover */
    NOTICE_CHECK,   /* the scheduled check: a failover would not work, or is at risk */
    NOTICE_LINK,    /* a link is congested */
    NOTICE_STREAMS, /* a failover has left streams down */
    NOTICE_PROBLEM, /* any other kind of problem */
    NOTICE_TEST,
};

/* In the order of config_webhook_severities. */
enum notice_severity {
    NOTICE_INFO,
    NOTICE_WARNING,
    NOTICE_CRITICAL,
};

/* A brief DEGRADED is only for programs, so each audience has its own history of a region. */
enum notice_audience {
    NOTICE_FOR_ALL,
    NOTICE_FOR_PEOPLE,   /* Slack and PagerDuty */
    NOTICE_FOR_PROGRAMS, /* JSON */
};

/* Each text is "" if it is unknown. */
struct notice_run {
    char verb[NOTICE_STATE_BYTES];
    char from[NOTICE_NAME_BYTES], to[NOTICE_NAME_BYTES];
    char operator_name[NOTICE_NAME_BYTES], host[NOTICE_NAME_BYTES];
    char reason[NOTICE_TEXT_BYTES];
};

struct notice {
    enum notice_kind kind;
    enum notice_audience audience;
    enum notice_severity severity;
    /*
     * The highest severity since the problem began. A webhook that got it also gets later notices.
     */
    enum notice_severity peak;
    bool is_resolved; /* the region is OK, or the run is over */
    bool may_be_open; /* an incident may be open that this process did not trigger */
    bool is_quiet;    /* nothing changed: the notice only closes such an incident */
    int64_t at_ns;
    char subject[NOTICE_NAME_BYTES]; /* the region, the run's id, or the kind of harm; else "" */
    char state[NOTICE_STATE_BYTES];
    char previous[NOTICE_STATE_BYTES]; /* "" if it is unknown */
    char summary[NOTICE_TEXT_BYTES];
    char detail[NOTICE_TEXT_BYTES];
    struct notice_run run;
};

struct notice_sink {
    void *context;
    void (*put)(void *context, const struct notice *notice);
};

/* Who sends the notices. */
struct notice_origin {
    const char *deployment; /* the configuration's name */
    char host[NOTICE_NAME_BYTES];
};

#endif
