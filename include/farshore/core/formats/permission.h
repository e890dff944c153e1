/*
 * permission.h - what a NATS user may publish, by the permissions that $SYS.REQ.USER.INFO reports.
 *
 * Source  nats-server client.go (pubAllowedFullCheck, publicPermissions)
 */
#ifndef FARSHORE_CORE_PERMISSION_H
#define FARSHORE_CORE_PERMISSION_H

#include "farshore/core/util/json_decode.h"

#define PERMISSION_SUBJECT_BYTES 1024

/* The inboxes of the operator's logins begin with their prefix and this token. */
#define OPERATOR_INBOX_TOKEN "farshore"

/* Extract the publish permissions from a USER.INFO reply: {"allow":[...],"deny":[...]}, or {} for
 * an unrestricted user. The span is empty if the reply is an error or malformed. */
struct json_span permission_read(struct json_span user_info);
/* The same for the subscribe permissions. */
struct json_span permission_read_subscribe(struct json_span user_info);

/* May the user publish to the subject? One with wildcards is allowed if every subject that matches it is. */
bool permission_allows(struct json_span publish, const char *subject);

/* Does the pattern match the subject, or every subject that matches it? */
bool permission_covers(const char *pattern, const char *subject);

#endif
