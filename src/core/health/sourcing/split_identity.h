/*
 * split_identity.h - a stream whose replicas disagree about its creation time, and the streams that source it.
 *
 * Facts:  from nats-server 2.15 on, a sourcing stream stores a hash of its source's creation time with each
 *         message. If the source's leader later reports another one, it reads the source again, from
 *         `opt_start_seq` or from the start.
 *         Every replica takes that time from the meta group, except the one that receives a restore with
 *         several replicas. So such a stream changes its identity when that replica gains or loses the
 *         leadership, is restarted, or is removed by a move. Failovers of 0.4.0 and older restored streams so.
 * Source: nats-server 2.15.3 stream.go identity(), RestoreStream(); jetstream_cluster.go monitorStream()
 */
#ifndef FARSHORE_CORE_SPLIT_IDENTITY_H
#define FARSHORE_CORE_SPLIT_IDENTITY_H

#include "core/model/model_impl.h"

/* The creation time that only the restored replica reports; 0 if the replicas agree, or no server compares. */
int64_t split_restored_ns(const struct model *model, const struct stream_row *row);

/* A stream of the deployment that sources an origin, or is paused from it. */
struct split_reader {
    const struct stream_row *stream;
    const char *api; /* the source's API prefix; NULL none */
    bool is_paused;
};

/*
 * Iterate over them; *at starts at 0. No report says where an API prefix leads, so every such source of
 * the origin's name counts.
 */
bool split_next_reader(const struct model *model, const char *account, const char *origin,
                       uint32_t *at, struct split_reader *out);

#endif
