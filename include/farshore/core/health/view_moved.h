/*
 * view_moved.h - the state of a region whose streams were fenced or promoted elsewhere.
 *
 * A returning server starts with the state that it had when it died, and may accept writes on
 * subjects that another stream now owns. Only each server's own report reveals that; see
 * src/core/health/recovery/moved.c. Strings are borrowed until the model's next event.
 */
#ifndef FARSHORE_CORE_VIEW_MOVED_H
#define FARSHORE_CORE_VIEW_MOVED_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/event.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

enum moved_state {
    MOVED_NOTHING,    /* its streams are where they were */
    MOVED_AWAY,       /* it is silent */
    MOVED_UNREPORTED, /* it is up, but not all its servers have listed their streams */
    MOVED_SPLIT,      /* a server has subjects that another stream took over: split brain */
    MOVED_UNSERVED,   /* it is up and fenced, and nothing was promoted: writes fail */
    MOVED_FENCED,     /* each of its servers shows the fence */
    MOVED_STALE, /* a server still lists a stream that was deleted and created again elsewhere */
};
extern const struct name_table names_moved_state; /* in JSON and recordings: "SPLIT BRAIN" */

/* The state's name in text for people. */
const char *moved_label(enum moved_state state);

struct moved_view {
    enum moved_state state;
    int64_t for_ns, since_at_ns;
    uint32_t streams;                /* that were promoted elsewhere */
    uint32_t servers, fenced, split; /* that answer; that show the fence; that have old subjects */
    const char *server;              /* one of the split ones; NULL none */
    const char *stream, *successor;  /* one of the streams and its successor; NULL none */
    int64_t strays;                  /* written to it since its return; -1 unknown */
    int64_t tail;                    /* messages that the successors lack; -1 unknown */
    uint32_t displaced;              /* streams deleted here and recreated elsewhere */
    uint32_t stale;                  /* servers that still list a deleted stream */
    const char *stale_server, *stale_stream; /* one of those, and that stream; NULL none */
};

/* The severity of a state, independent of the region's verdict, which may be OK. */
enum severity severity_of_moved(enum moved_state state);

/* The region with the worst state, for status, the console and the wallboard. */
struct moved_problem {
    const char *region; /* NULL: there is none */
    enum moved_state state;
    enum severity severity;
    int64_t for_ns;
};
void view_moved_problem(const struct model *model, struct moved_problem *out);

/* Has a failover taken a stream from the region, under its mirror's name or its own? */
bool view_has_failed_over(const struct model *model, size_t region_index);

void view_moved(const struct model *model, size_t region_index, struct moved_view *out);

/* One server's report of the failed-over streams. The index is that of view_server(). */
struct moved_server_view {
    uint32_t fenced, split; /* of its streams: with the parking subject; with the old ones */
    uint32_t stale;         /* deleted streams that it still lists */
    int64_t age_ns;         /* of its list; -1 none since its return */
};
void view_moved_server(const struct model *model, size_t index, struct moved_server_view *out);

/* A failed-over stream. */
struct moved_stream_view {
    const char *region, *account, *stream, *successor;
    int64_t successor_seq; /* the successor's last sequence at promotion */
    int64_t end_seq;       /* last sequence on its return; -1 unknown, or not back */
    int64_t last_seq;
    int64_t strays; /* messages after end_seq; -1 unknown */
    int64_t tail;   /* end_seq - successor_seq; -1 if either is uncertain */
};
/* Iterate in no particular order. *at starts at 0; false at the end. */
bool view_moved_stream(const struct model *model, size_t *at, struct moved_stream_view *out);

/* Does the model already have exactly this report of the stream's end? */
bool view_knows_end(const struct model *model, const struct evt_stream_end *event);

#endif
