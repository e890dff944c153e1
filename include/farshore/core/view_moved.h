/*
 * view_moved.h - a region whose streams were fenced or promoted elsewhere, above all its return.
 *
 * A returning server begins with what it knew when it died, and may take writes on subjects that
 * another stream has by now. Only what each server says of itself tells; see src/core/health/moved.c.
 * Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_MOVED_H
#define FARSHORE_CORE_VIEW_MOVED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/event.h"
#include "farshore/core/model.h"
#include "farshore/core/names.h"

enum moved_state {
    MOVED_NOTHING,    /* its streams are where they were */
    MOVED_AWAY,       /* it is silent */
    MOVED_UNREPORTED, /* it lives; not each of its servers has said what it holds */
    MOVED_SPLIT,      /* a server has subjects that another stream took over: split brain */
    MOVED_UNSERVED,   /* it lives, fenced, and nothing was promoted: nobody takes the writes */
    MOVED_FENCED,     /* each of its servers shows the fence */
    MOVED_STALE, /* a server still lists a stream that was deleted and created again elsewhere */
};
extern const struct name_table names_moved_state; /* "SPLIT BRAIN" */

struct moved_view {
    enum moved_state state;
    int64_t for_ns, since_at_ns;
    uint32_t streams;                /* that others took over */
    uint32_t servers, fenced, split; /* that answer; that show the fence; that have old subjects */
    const char *server;              /* one of the split ones; NULL none */
    const char *stream, *successor;  /* one of the streams, and who took over; NULL none */
    int64_t strays;                  /* written to it since its return; -1 unknown */
    int64_t tail;                    /* that it had and its heirs have not; -1 unknown */
    uint32_t
        displaced;  /* streams that were deleted here and continue elsewhere under their names */
    uint32_t stale; /* servers that still list a deleted stream */
    const char *stale_server, *stale_stream; /* one of those, and that stream; NULL none */
};

/* How bad a state is beside the region's verdict, which may be OK all the while; SEV_OK: not at all. */
enum severity severity_of_moved(enum moved_state state);

/* What status, console and wallboard judge by: the region whose streams' whereabouts matter most. */
struct moved_trouble {
    const char *region; /* NULL: there is none */
    enum moved_state state;
    enum severity severity;
    int64_t for_ns;
};
void view_moved_trouble(const struct model *model, struct moved_trouble *out);

/* region_index  below view_regions(). */
void view_moved(const struct model *model, size_t region_index, struct moved_view *out);

/* What one server says of the streams that moved; index as for view_server(). */
struct moved_server_view {
    uint32_t fenced, split; /* of its streams: with the parking subject; with the old ones */
    uint32_t stale;         /* deleted streams that it still lists */
    int64_t age_ns;         /* of its list; -1 it told none since it is back */
};
void view_moved_server(const struct model *model, size_t index, struct moved_server_view *out);

/* The streams of all regions that others took over, in no order. */
struct moved_stream_view {
    const char *region, *account, *stream, *successor;
    int64_t successor_seq; /* the last message that the heir had of it */
    int64_t end_seq;       /* its own last one when it was back; -1 unknown, or not back */
    int64_t last_seq;
    int64_t strays; /* behind end_seq; -1 unknown */
    int64_t tail;   /* between the two ends; -1 unknown, also where it ended is not sure */
};
/* Walk them: *at begins with 0; false at the end. */
bool view_moved_stream(const struct model *model, size_t *at, struct moved_stream_view *out);

/* Was the model told exactly this of the stream's end last? */
bool view_knows_end(const struct model *model, const struct evt_stream_end *event);

#endif
