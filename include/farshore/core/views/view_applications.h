/*
 * view_applications.h - which consumers, clients and edges are back after the latest failover, switchover or
 * failback, compared with the time before it.
 *
 * A consumer is in use while a pull request waits, a subscriber is bound, or its position moves. A client
 * is all connections of one account with the same name. An edge is a leaf node that is no region. Times are UTC. Texts are borrowed from the model
 * until its next event.
 *
 * See: src/core/health/consumers/applications.c has the rules
 */
#ifndef FARSHORE_CORE_VIEW_APPLICATIONS_H
#define FARSHORE_CORE_VIEW_APPLICATIONS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

enum application_kind {
    APPLICATION_CLIENT,
    APPLICATION_CONSUMER,
    APPLICATION_EDGE,
    APPLICATION_EDGE_COPY, /* all mirrors and sources of one stream that are on edges */
    APPLICATION_KINDS,
};
extern const struct name_table names_application_kind; /* "consumer" */

/* Worst first. */
enum application_state {
    APPLICATION_MISSING,
    APPLICATION_UNKNOWN, /* the new region has not listed it, or listed only a part */
    APPLICATION_FEWER,  /* a client is back with fewer connections, or some ordered consumers are */
    APPLICATION_STAYED, /* a client is still connected to the former region, and works from there */
    APPLICATION_NO_WORK, /* a consumer has no messages, and its client never left a request waiting */
    APPLICATION_BACK,
    APPLICATION_NOT_COMPARED, /* it was idle before the move, or its stream did not move */
};
extern const struct name_table names_application_state; /* "NO WORK" */

struct application_counts {
    bool is_known;        /* there is a baseline; otherwise all else is 0 */
    int64_t before_at_ns; /* when the baseline was sampled */
    uint32_t before;      /* in use before the move: the sum of the next four */
    uint32_t back;        /* BACK or FEWER */
    uint32_t missing, unknown;
    uint32_t excused;   /* STAYED or NO_WORK */
    uint32_t fewer;     /* of `back` */
    int64_t last_at_ns; /* when the last one was first seen back; 0 none */
    bool is_partial;    /* the baseline lacks some, because there were too many */
};

struct applications_view {
    bool has_move;         /* a run that moved streams has ended; otherwise all else is 0 */
    const char *run;       /* its id */
    const char *from, *to; /* the streams are now in `to` */
    int64_t moved_at_ns;   /* when it ended */
    struct application_counts consumers, clients, edges, copies;
    uint32_t missing, back; /* of all kinds */
    /* The consumers have a baseline; if none was in use, the clients have one too. */
    bool is_known;
    bool is_working;       /* is_known, none is missing or unknown, and no stream is still down */
    int64_t working_at_ns; /* since when; 0 unless is_working */
    bool is_recent;        /* worth a line: for an hour after is_working, or a day after the move */
};

/* Reads counts that the model keeps, so its cost does not depend on the deployment's size. */
void view_applications(const struct model *model, struct applications_view *out);

struct application_view {
    enum application_state state;
    enum application_kind kind;
    bool is_connection; /* a client or an edge */
    const char *account;
    const char *stream; /* of a consumer or copy, as it was named before the move; else NULL */
    const char *name;   /* of the consumer or the connections */
    uint32_t before,
        now;            /* a client's connections: in the former region then, in the new one now */
    int64_t back_at_ns; /* when it was first seen back; 0 not */
    const char *reason; /* why it has this state; "" if that is plain */
    int64_t pending;    /* messages that wait for a consumer that is not back; -1 unknown */
    const char *mirrors, *sources; /* of copies, as in struct evt_edge_copies */
};

/* False if the slot has nothing that is compared. index is below view_application_slots(). */
size_t view_application_slots(const struct model *model);
bool view_application(const struct model *model, size_t index, struct application_view *out);

/* Iterate, worst first. *at starts at 0; false at the end. */
bool view_application_next(const struct model *model, size_t *at, struct application_view *out);

/* True if the account's clients are known, and all of them repeat a lost pull request by themselves. */
bool view_clients_have_timers(const struct model *model, const char *account_key);

#define APPLICATION_DETAIL_BYTES 96

/* "not in use; 42 pending", "2 of 3 connected", "3 connected since 03:14:02Z" */
void application_print_detail(char out[APPLICATION_DETAIL_BYTES],
                              const struct application_view *view);

#define APPLICATIONS_TEXT_BYTES 320

/* "2 of 3 consumers and 1 of 2 clients back in rg2; missing: ORDERS/billing, billing-api", with at most
 * `names` names. Returns its severity; "" and SEV_OK without a move. */
enum severity view_applications_text(const struct model *model, int64_t names,
                                     char out[APPLICATIONS_TEXT_BYTES]);

#endif
