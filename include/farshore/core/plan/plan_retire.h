/*
 * plan_retire.h - the facts and findings of `retire`, which gives up a region that is gone for good.
 */
#ifndef FARSHORE_CORE_PLAN_RETIRE_H
#define FARSHORE_CORE_PLAN_RETIRE_H

#include <stddef.h>
#include <stdint.h>

/* The meta leader's names for the streams of one account. */
struct plan_assigned {
    const char *account_key;
    const char *names; /* a JSON array */
};

/* What the meta leader reported. It knows the streams and peers of a dead region too. */
struct plan_membership {
    bool is_asked;
    const char *error; /* why the members below are incomplete, or NULL */
    const char *meta;  /* "meta_cluster" of its JSZ reply */
    const struct plan_assigned *accounts;
    size_t account_count;
};

enum leftover_kind {
    LEFTOVER_NOT_FAILED_OVER, /* a stream whose mirror can still be promoted */
    LEFTOVER_OWN,             /* one of farshore's own streams */
    LEFTOVER_ONLY_COPY,       /* a stream that is deleted, and that nothing has replaced */
    LEFTOVER_NO_LOGIN,        /* a stream that no operator login can delete */
    LEFTOVER_UNPLACED_PEER,   /* a silent peer of an unknown region; it is removed */
    LEFTOVER_OTHER_PEER,      /* a silent peer of another region */
};

/* A stream or a peer that stops a retirement, or needs a waiver. */
struct plan_leftover {
    enum leftover_kind kind;
    const char *account; /* NULL for a peer */
    const char *name;
    int64_t messages; /* as last seen; -1 unknown */
};

struct plan_retirement {
    struct plan_leftover *leftovers;
    uint32_t leftover_count, leftover_capacity;
    int64_t peers, removed_peers; /* the meta group's size now, and how many the plan removes */
    int64_t alive_peers;
    const char *loss; /* a sentence that states the final loss; NULL for other verbs */
};

#endif
