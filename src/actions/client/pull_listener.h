/*
 * pull_listener.h - collect the reply subjects of the pull requests for one stream's consumers.
 *
 * A listener has a connection of its own.
 *
 * Thread  any but the event loop's; several may use one listener.
 */
#ifndef FARSHORE_ACTIONS_PULL_LISTENER_H
#define FARSHORE_ACTIONS_PULL_LISTENER_H

#include "farshore/actions/api.h"

struct pull_listener;

/* NULL if it cannot connect. */
struct pull_listener *pull_listener_open(struct api *api, const char *region, const char *stream);
void pull_listener_close(struct pull_listener *listener);
DEFINE_AUTO(pull_listener_close, struct pull_listener *)

/* The number of requests that it has seen for the consumer, and whose reply subjects it has kept. */
uint64_t pull_listener_count(struct pull_listener *listener, const char *consumer);

/* For each of those subjects, send the consumer a request for no message that has already expired. */
void pull_listener_send_empty(struct pull_listener *listener, const char *consumer);

#endif
