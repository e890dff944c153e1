/*
 * room.c - see room.h.
 *
 * Facts: a config reaches a replica through the meta group's log, and messages through the stream's own.
 * See:   step_fill.c; step_align.c; step_newest.c
 */
#include "room.h"

#include "actions/streams/stream_peer.h"
#include "farshore/actions/run.h"
#include "farshore/core/formats/jsz.h"

bool room_read_config(const struct stream_info *info, struct strbuf *out)
{
    struct json_span raw = info->config.raw;
    out->has_failed = plan_read_config(raw.text, raw.length, out, NULL) != ST_OK;
    return overrides_remove_room(out);
}

static bool agrees(struct step_ctx *ctx, const struct stream_info *leader,
                   const struct stream_peers *peer)
{
    char server[JSZ_NAME_BYTES] = "";
    API_REPLY(reply);
    struct json_span detail = {0};
    bool responds = json_get_text(peer->name, "", server, sizeof(server)) &&
                    step_query_servers(ctx, server, NS_PER_S, &reply) &&
                    reply.outcome == OUTCOME_OK;
    if (responds) {
        (void)step_find_replica(json_span_buf(&reply.body), ctx->step->stream, &detail);
    }
    const struct stream_info own = stream_info_of(detail);
    bool is_same =
        own.config.max_msgs == leader->config.max_msgs &&
        own.config.max_msgs_per_subject == leader->config.max_msgs_per_subject &&
        own.config.max_bytes == leader->config.max_bytes && own.has_state &&
        own.state.last_seq >= leader->state.last_seq &&
        own.state.messages <= leader->state.messages + own.state.last_seq - leader->state.last_seq;
    return responds ? is_same : peer_is_away(peer, true);
}

enum fs_status room_await_replicas(struct step_ctx *ctx, struct err *err)
{
    API_REPLY(reply);
    struct stream_info info;
    struct wait wait = wait_begin(WAIT_REPLICAS_APPLIED);
    bool is_agreed = ctx->options != NULL && ctx->options->has_no_system_account;
    while (!is_agreed && wait_next(&wait)) {
        is_agreed = step_query_info(ctx, ctx->step->stream, &reply, &info) == STEP_CHECK_YES;
        for (struct stream_peers peer = stream_peers_of(info.cluster.replicas);
             is_agreed && stream_peers_next(&peer);) {
            is_agreed = peer.is_offline || agrees(ctx, &info, &peer);
        }
    }
    return is_agreed ? ST_OK
                     : err_set(err, ST_REFUSED, "a replica of %.255s lags behind its leader",
                               ctx->step->stream);
}
