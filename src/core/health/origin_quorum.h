/*
 * origin_quorum.h - how many replicas an origin has left in a region that still responds.
 */
#ifndef FARSHORE_CORE_ORIGIN_QUORUM_H
#define FARSHORE_CORE_ORIGIN_QUORUM_H

#include "core/model/model_impl.h"

struct origin_quorum {
    uint32_t replicas;
    uint32_t silent;     /* on servers that do not respond */
    bool works;          /* the other replicas are a quorum, and none has reported a fault */
    bool may_be_cut_off; /* the silent replicas are a quorum, so they may still accept writes */
};

struct origin_quorum origin_quorum_of(const struct model *model, const struct stream_row *origin);

/* Since when the servers of most of its replicas have not been seen; NEVER if that is unknown. */
int64_t origin_quorum_unseen_since(const struct model *model, const struct stream_row *origin);

/* A server that is only late is not silent. */
bool server_is_silent(const struct server_row *server);

/* For how long all silent JetStream servers of the region are known to have been silent. */
int64_t servers_silent_ns(const struct model *model, uint32_t region);

/* How long those servers must stay silent before they count as dead; 0 if they do. */
int64_t servers_hold_left_ns(const struct model *model, uint32_t region, bool is_death_asserted);

#endif
