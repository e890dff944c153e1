/*
 * view_return.h - the return of a failed-over region: what its servers need, and what they report.
 *
 * Once its streams have a leader, a returning server accepts writes on the subjects that it had
 * when it died. If it is started alone, only streams with a single replica get a leader. Strings
 * are borrowed until the model's next event.
 */
#ifndef FARSHORE_CORE_VIEW_RETURN_H
#define FARSHORE_CORE_VIEW_RETURN_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/advice/return_shown.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

/* Does every JetStream server of the region start through a gate? False while that is unknown. */
bool view_has_gates(const struct model *model, size_t region);

/* The server that a failover removed from the meta group, which ignores it for five minutes. */
struct rejoin_view {
    const char *server; /* NULL none, or it is a member again */
    int64_t left_ns;    /* of those five minutes, in whole seconds; 0 they are over; -1 unknown */
};

void view_rejoin(const struct model *model, struct rejoin_view *out);

#define REJOIN_TEXT_BYTES 32
/* When a running server rejoins: "in about 03:42", "any moment now" or "within 5 minutes". Returns out. */
const char *rejoin_print_time(char out[REJOIN_TEXT_BYTES], const struct rejoin_view *rejoin);

enum return_moment {
    RETURN_AS_ALWAYS, /* no stream of it is known to be elsewhere */
    RETURN_READY,     /* silent: nothing was started yet */
    RETURN_UNDER_WAY, /* exactly one server responds; with gates: some do, and none has old streams */
    RETURN_LATE,      /* several respond, and not all show the fence */
    RETURN_SHOWN,     /* each of its servers answers and shows the fence */
    RETURN_UNKNOWN,   /* which of its streams a run has moved away is not known here */
};
extern const struct name_table names_return_moment; /* "TOO LATE" */

struct return_view {
    enum return_moment moment;
    const char *region;
    const char *successor_region; /* where its streams are now; NULL: not seen */
    const char *run_host;         /* RETURN_UNKNOWN: the host of that run; NULL unknown */
    bool is_unseen;               /* RETURN_UNKNOWN, because no region responds */
    uint32_t servers, alive;
    uint32_t reported;            /* of them: that listed their streams since */
    uint32_t shown;               /* of those: that show the fence of what they hold */
    uint32_t streams, everywhere; /* that moved; of them the fenced ones that each server holds */
    uint32_t deleted;             /* of them: that kept their names, so that servers erase them */
    uint32_t singles;             /* of them: with one replica, so writable on a lone server */
    const char *single;           /* one of those; NULL none */
    const char
        *misplaced; /* a stream that would move back by itself; NULL none, or most servers run */
    const char *awaited; /* the server that the failover removed, until it has joined; NULL none */
    enum tri has_quorum; /* of the meta group */
    bool has_gates;
    bool is_domain; /* no meta group brings it the fence: a watchdog or `run fence` has to */
};

void view_return(const struct model *model, size_t region, struct return_view *out);

struct return_server_view {
    const char *name, *version;
    bool is_alive;
    enum tri has_gateway; /* to another region */
    enum tri has_gate;
    enum tri is_current;   /* with the meta group, according to its leader */
    bool is_reported;      /* it listed its streams since it is back */
    uint32_t fenced, open; /* of its streams; a deleted one that it lists is open */
    bool is_stuck;         /* healthy, but does not apply the fence: restart it */
};
/* Walk the region's servers by name: *at begins with 0; false at the end. */
bool view_return_server(const struct model *model, size_t region, size_t *at,
                        struct return_server_view *out);

/* Walk its streams that moved; *at begins with 0; false at the end. */
bool view_return_stream(const struct model *model, size_t region, size_t *at,
                        struct return_stream *out);

#endif
