/*
 * readiness_leaf.h - the rows of a survey across JetStream domains: what crosses the link, and who is connected.
 *
 * Rules: readiness_facts.h.
 */
#ifndef FARSHORE_CORE_READINESS_LEAF_H
#define FARSHORE_CORE_READINESS_LEAF_H

#include <stdint.h>

enum leaf_state {
    LEAF_UNKNOWN,
    LEAF_CLOSED,
    LEAF_OPEN,
};

/* One direction of the link in one account. */
struct ready_crossing {
    const char *account, *from, *to; /* the regions of the publisher and of the subscriber */
    enum leaf_state state;
    const char *text; /* OPEN: a subject that crosses; UNKNOWN: the cause */
};

/* A user with a connection that is not farshore's. */
struct ready_user {
    const char *account, *region;
    const char *name;    /* NULL: the row stands for connections that were not listed */
    const char *publish; /* as permission_allows() takes them; NULL: they cannot be read */
    bool has_jwt;
};

/* The subject mappings of an account in one region, which include its JetStream domain's API prefix. */
struct ready_mappings {
    const char *account, *region;
    const char *json; /* an object, by subject */
};

struct ready_leaf {
    struct ready_crossing *crossings;
    struct ready_user *users;
    struct ready_mappings *mappings;
    uint32_t mapping_count, mapping_capacity;
    uint32_t crossing_count, crossing_capacity, user_count, user_capacity;
    const char *unstored; /* a region whose state bucket did not take the result; NULL none */
};

struct ready_facts;

/* A zeroed row; NULL without memory. */
struct ready_crossing *ready_add_crossing(struct ready_facts *facts);
struct ready_user *ready_add_user(struct ready_facts *facts);
struct ready_mappings *ready_add_mappings(struct ready_facts *facts);

#endif
