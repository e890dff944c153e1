/*
 * review_net_loss.h - what became of the messages that an incident's failover left in the old region.
 */
#ifndef FARSHORE_REPORT_REVIEW_NET_LOSS_H
#define FARSHORE_REPORT_REVIEW_NET_LOSS_H

#include "farshore/core/formats/run_outcome.h"
#include "farshore/report/review.h"

/* NET_STRANDED is the sum of the others, unless LOSS_UNSPLIT says that those are unknown. */
enum net_part {
    NET_STRANDED, /* stored in the old region, and not in the new one after the failover */
    NET_RECOVERED,
    NET_NOT_NEEDED, /* expired, superseded, acknowledged by their consumers, or already present */
    NET_WAITING,    /* still stranded: a reconcile may yet recover them */
    NET_LOST,
    NET_PARTS,
};
extern const struct name_table names_net_part; /* "not_needed" */

/* Why a figure is not exact, or not final. The most important comes first. */
enum loss_caveat {
    LOSS_EVENTS_MISSING,
    LOSS_NO_ESTIMATE,
    LOSS_NO_RECONCILE,
    LOSS_UNSPLIT,
    LOSS_UNFINISHED,
    LOSS_STREAMS_LEFT,
    LOSS_FOLDERS_UNREAD,
    LOSS_SAVED,
    LOSS_RETIRED,
    LOSS_NOT_FOUND,
    LOSS_NO_COPY,
    LOSS_WIDER,
    LOSS_NO_MIRROR,
    LOSS_UNCOUNTED,
    LOSS_REPEATED,
    LOSS_CAVEATS,
};
extern const struct name_table names_loss_caveat; /* "no_reconcile" */

struct net_loss {
    struct message_range parts[NET_PARTS];
    bool has[LOSS_CAVEATS];
    bool is_final;           /* no message waits for a reconcile */
    bool is_loss_unproven;   /* a reconcile found no loss, and only the estimate allows for one */
    int64_t streams, unread; /* that were failed over; of those, that no run has reconciled */
    int64_t bare;            /* streams without a mirror, which no figure includes */
    struct message_range estimate; /* of NET_STRANDED, by the failover */
    struct message_range saved;    /* of NET_WAITING: refused or conflicting */
};

/* False if no run of the incident has failed a stream over. Call after review_end(). */
bool review_net_loss(const struct review *review, const struct review_incident *incident,
                     struct net_loss *out);

#endif
