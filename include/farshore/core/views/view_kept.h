/*
 * view_kept.h - cached data that a failover needs after its source has died, with ages.
 *
 * The data is stream configs, consumers with their ack floors, and each server's last STATSZ. It is
 * sampled by this process or handed over by an observer (events_handover.h). Plans read it only
 * here. Strings are borrowed until the next model_apply(); raw ones are the server's own bytes.
 */
#ifndef FARSHORE_CORE_VIEW_KEPT_H
#define FARSHORE_CORE_VIEW_KEPT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names_recorder.h"
#include "farshore/core/formats/observer_warning.h"
#include "farshore/core/model/model.h"

/* The config of an origin of mirrors, or of a mirror (of the first 4,000). */
struct kept_config {
    const char *raw;
    int64_t age_ns;         /* since a server last reported it */
    const char *before;     /* the config before a fence; NULL if not fenced, or unknown */
    const char *successor;  /* the stream that was promoted in its place; NULL none */
    uint64_t successor_seq; /* the successor's last sequence at promotion */
};

/* False: never seen. */
bool view_kept_config(const struct model *model, const char *account, const char *stream,
                      struct kept_config *out);

/* The same for the stream that the name means in a region; across domains each region has its own. */
bool view_kept_config_in(const struct model *model, const char *region, const char *account,
                         const char *stream, struct kept_config *out);

/* When the deployment's first lock bucket was created, which identifies the deployment; 0 unknown. */
int64_t view_deployment_created(const struct model *model);

/* The creation time (UTC) of the first stream of this name in any account; 0 if never seen. */
int64_t view_stream_created(const struct model *model, const char *stream);
/* The same in one region. Across domains, the function above prefers the standby's, which outlives a failover. */
int64_t view_stream_created_in(const struct model *model, size_t region, const char *stream);

struct kept_consumer {
    const char *account, *stream, *consumer;
    const char *region;              /* of its stream; NULL unknown */
    const char *raw;                 /* its config; NULL unknown */
    uint64_t ack_seq, delivered_seq; /* of the stream */
    int64_t unacked, pending;
    int64_t created_ns;  /* UTC; 0 unknown */
    int64_t age_ns;      /* of the numbers */
    bool is_from_leader; /* else they may lag behind: messages would be delivered again */
};

/* The durable consumers of all streams except mirrors, unordered. */
size_t view_kept_consumers(const struct model *model);
void view_kept_consumer(const struct model *model, size_t index, struct kept_consumer *out);

/* ---- the observer ---- */

enum observer_state {
    OBSERVER_UNKNOWN, /* not asked, or not answered yet */
    OBSERVER_NONE,    /* no heartbeat was ever written, or there is no bucket */
    OBSERVER_OLD,     /* its heartbeat is overdue */
    OBSERVER_ALIVE,
};
extern const struct name_table names_observer_state;

#define OBSERVER_LATE_NS (11 * INT64_C(1000000000)) /* it has missed a heartbeat */
#define OBSERVER_OLD_NS (30 * INT64_C(1000000000))  /* it writes each 10 s */

#define OBSERVER_TEXT_BYTES 224

struct observer_view {
    enum observer_state state;
    int64_t age_ns;                 /* since it wrote; -1 never */
    const char *host, *version;     /* NULL unknown: only the bucket's own numbers were seen */
    const char *also;               /* host of a second, idle observer; NULL none */
    int64_t started_ns;             /* UTC; 0 unknown */
    enum recorder_health recording; /* of a known host */
    const char *trouble;            /* NULL none */
    const char *warnings[OBSERVER_WARNINGS]; /* of an observer that is ALIVE; NULL none */
    const char *failing_webhook;             /* likewise: "NAME: ERROR" */
    enum severity severity;                  /* having no observer is not a fault */
    char text[OBSERVER_TEXT_BYTES];          /* a summary: "on watch1, wrote 3s ago" */
};

void view_observer(const struct model *model, struct observer_view *out);

#endif
