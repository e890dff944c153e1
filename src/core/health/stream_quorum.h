/*
 * stream_quorum.h - streams that have lost their quorum, and that no election will give a leader.
 */
#ifndef FARSHORE_CORE_STREAM_QUORUM_H
#define FARSHORE_CORE_STREAM_QUORUM_H

#include "core/model/model_impl.h"

/* Has its leader reported it within three intervals? */
bool stream_has_leader(const struct model *model, const struct stream_row *row);

/* Has it a mirror with a leader in another region? */
bool stream_has_working_mirror(const struct model *model, const struct stream_row *row);

/* The server whose stopped replica costs the stream its quorum; NULL if none. */
const char *stream_broken_by(const struct model *model, const struct stream_row *row);

/* Does its leader report that most replicas are silent? After a write error, it never steps down. */
bool stream_is_led_alone(const struct model *model, const struct stream_row *row);

/* Does a running server of another region have a gateway to a server of this one that is silent? */
bool region_has_silent_gateway(const struct model *model, uint32_t region);

/* A server with which the leader has no contact, although it responds or has a gateway; NULL if none. */
const char *stream_find_cut_off(const struct model *model, const struct stream_row *row);

/* Such a stream cannot change its leader. False if its config is unknown. */
bool stream_has_one_replica(const struct stream_row *row);

/* The silent region that the stream's placement names although the stream runs elsewhere; ROW_NONE. */
uint32_t stream_sent_to(const struct model *model, const struct stream_row *row);

/* True if the stream has a leader, is not moving, and has no replica in a silent region. */
bool stream_is_settled(const struct model *model, const struct stream_row *row);

/* True if the stream has a member outside the region of its row, as while it moves. */
bool stream_has_foreign_member(const struct model *model, const struct stream_row *row);

/* Its members on servers that were down before this process started. `row` may be NULL. */
uint32_t stream_count_unseen_members(const struct model *model, const struct stream_row *row);

/* The silent region without which a moving origin has no leader; ROW_NONE. */
uint32_t stream_stranded_by(const struct model *model, const struct stream_row *row);

/* The region from which the stream would be failed over: that silent one, or else its own. */
uint32_t stream_fails_with(const struct model *model, const struct stream_row *row);

#endif
