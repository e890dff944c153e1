/*
 * readiness_contact.h - which mirrors hear their origins, for the files that hold the checks.
 */
#ifndef FARSHORE_CORE_READINESS_CONTACT_H
#define FARSHORE_CORE_READINESS_CONTACT_H

#include "farshore/core/readiness.h"
#include "farshore/core/view.h"

struct judge;

/* Mirrors of the standby in one state; names of the first ones. */
#define READY_GROUP_NAMES 3
#define READY_MIRROR_STATES (MIRROR_CAUGHT_UP + 1)
struct ready_group {
    uint32_t count;
    const char *accounts[READY_GROUP_NAMES], *streams[READY_GROUP_NAMES];
};

/* What the model knows of a mirror of the survey. */
struct ready_contact_of {
    bool is_seen; /* is it in the model at all? */
    enum mirror_state state;
    enum origin_break origin_break;
    int64_t rewritten, ahead;
    uint64_t origin_first_seq; /* the latest one; 0 unknown */
};

struct ready_contact {
    struct ready_contact_of *states; /* one a stream of the facts; NULL without memory */
    struct ready_group groups[READY_MIRROR_STATES];
};

void ready_contact_begin(struct judge *judge);
void ready_contact_end(struct judge *judge);
struct ready_contact_of ready_contact_of(const struct judge *judge,
                                         const struct ready_stream *mirror);
enum ready_result ready_of_mirror(enum mirror_state state); /* GO with fresh contact alone */
bool ready_is_of_standby(const struct judge *judge, const struct mirror_view *mirror);
/* Each state without contact, its first names, and what helps. */
void ready_contact_remedy(struct judge *judge);

#endif
