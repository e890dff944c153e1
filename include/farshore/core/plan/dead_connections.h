/*
 * dead_connections.h - the events that make the surviving servers forget a dead region's connections.
 *
 * Each server reports its number of connections in an account, and the others count them against the
 * account's limit until 150 to 240 s after it has crashed. Meanwhile its clients, and farshore, may be
 * refused in the standby. These events report 0 for the dead servers. They change nothing that is stored,
 * and a server that is alive reports its real number again within 30 s. Pure.
 *
 * Source  docs/reference/settings.md "Room for connections"
 */
#ifndef FARSHORE_CORE_DEAD_CONNECTIONS_H
#define FARSHORE_CORE_DEAD_CONNECTIONS_H

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/model/model.h"
#include "farshore/core/plan/plan.h"

#define DEAD_CONNECTIONS_PREFIX SYS_SERVER_EVENT "ACCOUNT." /* and an account's key */
#define DEAD_CONNECTIONS_SUFFIX ".CONNS"

#define DEAD_CONNECTIONS_REGION_BYTES 256

struct dead_connections {
    char dead[DEAD_CONNECTIONS_REGION_BYTES], survivor[DEAD_CONNECTIONS_REGION_BYTES];
    struct strbuf events; /* JSON, one in each line, with the account's key in `acc` */
};

/*
 * Fill *out for each server of a region that is DOWN, and each account that has streams. The caller has
 * initialized out->events.
 *
 * Returns  false if the verb is for no dead region, none is DOWN, or no server's id is known.
 */
bool dead_connections_find(const struct model *model, enum plan_verb verb,
                           struct dead_connections *out);

/* Is the draft for that region, and does the typed phrase begin with its verb, region and stream count? */
bool dead_connections_are_confirmed(const struct dead_connections *dead, const struct plan *draft,
                                    const char *typed);

#endif
