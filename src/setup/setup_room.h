/*
 * setup_room.h - a ledger of what the accounts and the servers have free, for streams to be created.
 *
 * It starts from the facts, and each planned stream is booked in it. What is unknown counts as
 * unlimited: the servers then decide.
 */
#ifndef FARSHORE_SETUP_SETUP_ROOM_H
#define FARSHORE_SETUP_SETUP_ROOM_H

#include "farshore/core/formats/budget.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/setup/setup_facts.h"

#define SETUP_MIB (INT64_C(1) << 20)

struct setup_room;

static inline int64_t setup_smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* What one stream asks for. */
struct setup_claim {
    const struct setup_account *account;
    const char *region;
    struct json_span tags; /* a JSON array of the tags that its servers need; may be empty */
    int64_t replicas;
    bool is_in_memory;
    int64_t bytes;        /* that each replica holds at once */
    int64_t max_bytes;    /* 0: no limit */
    bool fills_up;        /* it grows until it holds max_bytes */
    bool spares_failover; /* it fits only beside what setup_room_keep() has kept */
};

/* What an existing stream has. */
struct setup_claim setup_claim_of_stream(const struct setup_account *account,
                                         const struct ready_stream *stream);

/* NULL without memory. It borrows the facts; free() ends it. */
struct setup_room *setup_room_open(const struct setup_facts *facts);

/* Would the servers create the stream and let it fill? Else why has the numbers and the remedy. */
bool setup_room_fits(const struct setup_room *room, const struct setup_claim *claim,
                     char why[ERR_TEXT_BYTES]);

/* The same, if it must also leave the space that is kept, and that of its own second copy. */
bool setup_room_fits_beside(const struct setup_room *room, const struct setup_claim *claim,
                            const struct setup_claim *copy, char why[ERR_TEXT_BYTES]);
void setup_room_take(struct setup_room *room, const struct setup_claim *claim);

/* Keep space for the second copy that a failover makes of a stream. */
void setup_room_keep(struct setup_room *room, const struct setup_claim *copy);

/* The sum of max_bytes that the account still allows streams like this one. */
int64_t setup_room_reservable(const struct setup_room *room, const struct setup_claim *claim);

/* How often the other stream's size counts against this one's limit in the account; 0 not at all. */
int64_t setup_room_weight_beside(const struct setup_room *room, const struct setup_claim *claim,
                                 const struct setup_claim *other);

/* The bytes that streams like this one may share for one replica each, without what is kept. */
int64_t setup_room_in_account(const struct setup_room *room, const struct setup_claim *claim);
int64_t setup_room_in_region(const struct setup_room *room, const struct setup_claim *claim);

/* The highest max_bytes that the account and the servers allow this one stream. */
int64_t setup_room_largest(const struct setup_room *room, const struct setup_claim *claim);

/* The limit and the use of the fullest server that would get a replica. Its name is set if there is a limit. */
struct budget setup_room_fullest_server(const struct setup_room *room,
                                        const struct setup_claim *claim, const char **name);

/* Append a warning line for each account and region that has less free than is kept. */
void setup_room_report(const struct setup_room *room, struct strbuf *out);

#endif
