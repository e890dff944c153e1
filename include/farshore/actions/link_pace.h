/*
 * link_pace.h - admit copies to the link between two regions, by their bytes and the gateways' backlog.
 *
 * Copies share each gateway connection with Raft and with the clients' requests, which wait behind
 * them. So a direction carries only what it delivers in about two seconds, or else one larger copy.
 *
 * Thread  any but the event loop's. Every function accepts a NULL pace, which admits everything.
 * Source  docs/reference/link.md
 */
#ifndef FARSHORE_ACTIONS_LINK_PACE_H
#define FARSHORE_ACTIONS_LINK_PACE_H

#include <stdint.h>

/* What a direction carries at once before its bandwidth is known. */
#define LINK_FIRST_WINDOW_BYTES (INT64_C(8) << 20)
/* A copy of at most this size ends before it can delay anything. */
#define LINK_NEGLIGIBLE_BYTES (INT64_C(256) << 10)

struct api;
struct link_pace;

enum link_ticket_state {
    TICKET_UNUSED,
    TICKET_WAITING,
    TICKET_SENDING,
    TICKET_COPIED, /* its data has arrived, but the servers still remove its old replicas */
};

/* One copy's place on the link. The caller owns it, and must not move it until link_pace_leave(). */
struct link_ticket {
    const char *to; /* the region that receives the data */
    int64_t bytes;  /* of all replicas together; -1 unknown */
    uint32_t rank;  /* a lower one goes first, and then the smaller copy */
    bool is_move;   /* even a tiny stream pauses if it moves behind another copy */
    /* Private, and zero at first. */
    enum link_ticket_state state;
    bool is_continued;
    struct link_ticket *next;
};

/* The names are borrowed. NULL without memory, or if a region is NULL. */
struct link_pace *link_pace_open(struct api *api, const char *region, const char *other_region);
void link_pace_close(struct link_pace *pace);

/* Queue the ticket if it is unused, and wait up to wait_ns. True once it is admitted. */
bool link_pace_enter(struct link_pace *pace, struct link_ticket *ticket, int64_t wait_ns);

/* Give the ticket the public members of `next`. One that is in use then queues ahead of all new ones,
 * so that a stream finishes its moves before another begins. */
void link_pace_renew(struct link_pace *pace, struct link_ticket *ticket, struct link_ticket next);

/* Admit the ticket at once, because the servers already send its data. */
void link_pace_adopt(struct link_pace *pace, struct link_ticket *ticket);

/* A replica's sequence has advanced. Bytes on the link prove nothing, since catch-ups repeat. */
void link_pace_note_progress(struct link_pace *pace);
void link_pace_note_copied(struct link_pace *pace, struct link_ticket *ticket);

/* Give up the ticket's place in any state. It is unused afterwards. */
void link_pace_leave(struct link_pace *pace, struct link_ticket *ticket);

/* The bytes a second that a direction delivered while it had a backlog; 0 if none had one. */
int64_t link_pace_bandwidth(struct link_pace *pace);

/*
 * True while silence may be due to the backlog of admitted copies: both regions answer directly, the
 * link delivers, and a replica has advanced within WAIT_SLOW_LINK.
 */
bool link_pace_is_slow(struct link_pace *pace);

#endif
