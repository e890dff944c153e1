/*
 * slow_servers.h - servers that keep replying much later than the others of their region.
 */
#ifndef FARSHORE_CORE_SLOW_SERVERS_H
#define FARSHORE_CORE_SLOW_SERVERS_H

#include "core/model/model_impl.h"

void slow_servers_note_reply(const struct model *model, struct server_row *row,
                             const struct evt_server *reply);

void slow_servers_note_follower(struct model *model, const struct evt_stream *report);

/* Take a new report of the meta leader. */
void slow_servers_note_claim(struct model *model, const struct claim *claim);

/* If all servers of its region are late, the path to them may be the cause. Then the meta group must confirm it. */
bool server_is_slow(const struct model *model, const struct server_row *row);

/* Does it lead the stream, as far as is known? A slow leader's own report may be long overdue. */
bool server_last_led(const struct server_row *server, const struct stream_row *row);

#endif
