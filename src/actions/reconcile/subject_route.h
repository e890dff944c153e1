/*
 * subject_route.h - find the subject to publish on, so that a stream stores a message under a given
 * subject. It is always one of that stream's subjects, so the message reaches no other stream.
 *
 * Any subject that a subject_transform maps to the stored one will do, so a transform that drops tokens
 * is no obstacle. The stream's config is not touched, which keeps live publishers safe.
 */
#ifndef FARSHORE_ACTIONS_SUBJECT_ROUTE_H
#define FARSHORE_ACTIONS_SUBJECT_ROUTE_H

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

enum route_result {
    ROUTE_NONE, /* the stream stores nothing under that subject */
    ROUTE_EXACT,
    ROUTE_RANDOM, /* the server draws the tokens of {{random()}} again */
};

/* config is the stream's. Unless ROUTE_NONE, out is set to the subject. */
enum route_result subject_route(struct json_span config, const char *stored, struct strbuf *out);

/* True if a client can make the stream store this subject. Its other messages are from its sources. */
bool subject_is_published(struct json_span config, const char *stored);

#endif
