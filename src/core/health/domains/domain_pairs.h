/*
 * domain_pairs.h - two streams in two JetStream domains, of which one was the other's mirror.
 *
 * The functions that take an event or a new mirror are only for configured domains.
 */
#ifndef FARSHORE_CORE_DOMAIN_PAIRS_H
#define FARSHORE_CORE_DOMAIN_PAIRS_H

#include "core/model/model_impl.h"

/* A server's config of a stream that is no mirror. */
void pairs_note_config(struct model *model, uint32_t stream, const struct evt_stream_config *event);

/* What another process handed over. */
void pairs_note_handover(struct model *model, uint32_t stream, const struct evt_past_stream *event);

/* Is a successor that another process names older than what this one knows? */
bool pairs_is_outdated(const struct model *model, const struct stream_row *row,
                       const struct evt_past_stream *event);

/* The stream has become a mirror, so nothing that was known of it as a writer holds any more. */
void pairs_note_mirror(struct model *model, uint32_t stream);

/* Has this config ended a mirror without a run, while its origin was accepting writes? */
bool pairs_is_accident(const struct model *model, const struct mirror_row *mirror,
                       const struct evt_stream_config *event);

/* Record that `winner` holds the stream from now on, and has the same messages up to `seq`. */
void pairs_set_winner(struct model *model, uint32_t loser, uint32_t winner, uint64_t seq,
                      int64_t at_ns);

/* Do both streams of the row's pair have subjects, as far as is known? The alarm needs more reports. */
bool pairs_may_have_two_writers(const struct model *model, const struct stream_row *row);

/* UTC of the last promotion that is recorded in the region; 0 if none. */
int64_t pairs_promoted_at(const struct model *model, uint32_t region);

/* True for an application's origin that is not known to serve only the clients of its own region. */
bool pairs_needs_clients(const struct model *model, const struct stream_row *row);

struct replacement {
    const char *successor;
    int64_t at_ns; /* UTC of its promotion */
};

/* True for an origin that a promoted stream has replaced, if that was deleted since. The other region
 * must have listed its streams. */
bool pairs_find_deleted_successor(const struct model *model, const struct stream_row *row,
                                  struct replacement *out);

/* Origins that have stayed in a region whose other streams and clients were moved away. */
struct stranded {
    uint32_t count;
    const char *stream, *region; /* of the first */
};
struct stranded pairs_find_stranded(const struct model *model);

/* Once an interval: find each pair's winner, and raise and clear the alarm. */
void pairs_evaluate(struct model *model);

#endif
