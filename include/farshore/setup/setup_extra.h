/*
 * setup_extra.h - the configuration of one more JetStream server, which gives its region the meta quorum.
 *
 * Source  docs/guide/two-regions.md "The quorum"
 */
#ifndef FARSHORE_SETUP_SETUP_EXTRA_H
#define FARSHORE_SETUP_SETUP_EXTRA_H

#include "farshore/actions/api.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

/*
 * Append a nats-server configuration like that of the region's servers, after comments on what else
 * must change. No secret is appended.
 *
 * replies  any bytes: the replies to $SYS.REQ.SERVER.PING.VARZ, one in each line
 * Returns  ST_OK; ST_NOT_FOUND if no reply is from a JetStream server of the region that has
 *          routes and gateways.
 */
enum fs_status setup_extra_put(const char *region, struct json_span replies, struct strbuf *out,
                               struct err *err);

/* The same after a query of the servers, which blocks. It needs no meta leader and no other region. */
enum fs_status setup_extra_query(struct api *api, const char *region, struct strbuf *out,
                                 struct err *err);

#endif
