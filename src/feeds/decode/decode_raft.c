/*
 * decode_raft.c - the members of a stream's Raft group, as the text of evt_stream.raft.
 *
 * Why:   it is in every report of a stream, and a recording stores only changes. So the text holds nothing
 *        that moves in a healthy group: no times, and no small lags.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "decode.h"
#include "farshore/core/views/view_raft.h"

#define STATE_BYTES 24
#define STUCK_NS (5 * RAFT_SILENT_NS) /* a working follower calls an election within 9 s */

/* False, with nothing added, when it does not fit. */
static bool add_member(char out[DECODE_SUBJECTS_BYTES], const char *state, const char *name)
{
    size_t used = strlen(out);
    name = name[0] != '\0' && strchr(name, ' ') == NULL ? name : "?";
    if (used + (used > 0 ? 1 : 0) + strlen(state) + 1 + strlen(name) >= DECODE_SUBJECTS_BYTES) {
        return false;
    }
    char *end = stpcpy(stpcpy(out + used, used > 0 ? " " : ""), state);
    (void)stpcpy(stpcpy(end, ":"), name);
    return true;
}

static const char *state_of(const struct jsz_peer *peer, char lag[STATE_BYTES])
{
    if (peer->is_offline) {
        return "offline";
    }
    if (peer->active_ns <= 0 || peer->active_ns >= RAFT_SILENT_NS) {
        return "silent";
    }
    if (peer->lag < RAFT_LAG_LEAST) {
        return "current";
    }
    (void)snprintf(lag, STATE_BYTES, "%" PRId64, peer->lag);
    return lag;
}

const char *decode_raft_members(const struct jsz_stream *stream, const char *server,
                                char out[DECODE_SUBJECTS_BYTES])
{
    bool is_leader = jsz_is_leader(stream, server);
    struct json_reader in = json_reader(stream->replicas);
    size_t others = 0;
    if (decode_raft_lost_leader(stream, server) != NULL) {
        return NULL;
    }
    /* A follower names its leader too, because a slow leader's own report may take minutes. */
    const char *leader = is_leader ? server : stream->leader;
    out[0] = '\0';
    bool fits = leader[0] == '\0' || add_member(out, "leader", leader);
    fits = fits && (is_leader || add_member(out, "unknown", server));
    for (bool is_array = json_enter_array(&in); fits && is_array && json_has_element(&in);) {
        struct jsz_peer peer;
        char lag[STATE_BYTES];
        if (jsz_read_peer(&in, &peer) && strcmp(peer.name, server) != 0) {
            fits = strcmp(peer.name, leader) == 0 ||
                   add_member(out, is_leader ? state_of(&peer, lag) : "unknown", peer.name);
            others++;
        }
    }
    return fits && others > 0 ? out : NULL;
}

const char *decode_raft_lost_leader(const struct jsz_stream *stream, const char *server)
{
    struct json_reader in = json_reader(stream->replicas);
    bool is_follower = stream->leader[0] != '\0' && !jsz_is_leader(stream, server);
    for (bool is_array = is_follower && json_enter_array(&in); is_array && json_has_element(&in);) {
        struct jsz_peer peer;
        if (jsz_read_peer(&in, &peer) && strcmp(peer.name, stream->leader) == 0) {
            return peer.active_ns >= STUCK_NS ? stream->leader : NULL;
        }
    }
    return NULL;
}
