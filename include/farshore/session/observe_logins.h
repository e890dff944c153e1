/*
 * observe_logins.h - the `observe` logins of a feed that connects to one living region at a time.
 *
 * Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_OBSERVE_LOGINS_H
#define FARSHORE_SESSION_OBSERVE_LOGINS_H

#include "farshore/net/nats_client.h"
#include "farshore/session/feed.h"

struct observe_logins;

/* It fetches nothing yet. source names the feed in the log. Returns ST_OK or ST_NO_MEMORY. */
enum fs_status observe_logins_open(struct observe_logins **out, const struct feed_env *env,
                                   const char *source, struct err *err);

/* Begin to fetch the logins, unless that has begun. Returns as logins_start(). */
enum fs_status observe_logins_fetch(struct observe_logins *self, struct err *err);

/* A living region with such logins: `current` if possible, else the standby. `current` if none lives. */
const struct config_region *observe_logins_region(const struct feed_env *env,
                                                  const struct config_region *current);

/* Connect the link with the region's login of this index, once that is fetched. Later calls do nothing. */
void observe_logins_connect(const struct observe_logins *self, const struct config_region *region,
                            size_t index, struct nats_client *client, struct nats_link *link,
                            void *context);

/* As logins_stop() and logins_close(). NULL is fine. */
void observe_logins_stop(struct observe_logins *self);
void observe_logins_close(struct observe_logins *self);

#endif
