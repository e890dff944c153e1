/*
 * js_api.h - the subjects of the JetStream API and of the system account. No other file spells them.
 *
 * A constant that ends with a dot is a prefix, and takes the names in its comment:
 *
 *   .subject = JS_SUBJECT(JS_CONSUMER_INFO, stream, consumer)     names known at run time
 *   JS_STREAM_INFO "*"                                            a table, or a permission
 *   js_subject_after(subject, JS_STREAM_INFO)                     the names in a subject
 *
 * Source  nats-server, server/jetstream_api.go and server/events.go
 */
#ifndef FARSHORE_CORE_JS_API_H
#define FARSHORE_CORE_JS_API_H

#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/util/stream_ref.h"

/* ---- JetStream ---- */

#define JS_PREFIX "$JS."
#define JS_API "$JS.API."
#define JS_API_STREAM "$JS.API.STREAM."
#define JS_API_CONSUMER "$JS.API.CONSUMER."

#define JS_ACCOUNT_INFO "$JS.API.INFO"
#define JS_STREAM_NAMES "$JS.API.STREAM.NAMES"
#define JS_STREAM_LIST "$JS.API.STREAM.LIST"

/* The stream. */
#define JS_STREAM_INFO "$JS.API.STREAM.INFO."
#define JS_STREAM_CREATE "$JS.API.STREAM.CREATE."
#define JS_STREAM_UPDATE "$JS.API.STREAM.UPDATE."
#define JS_STREAM_DELETE "$JS.API.STREAM.DELETE."
#define JS_STREAM_PURGE "$JS.API.STREAM.PURGE."
#define JS_STREAM_SNAPSHOT "$JS.API.STREAM.SNAPSHOT."
#define JS_STREAM_RESTORE "$JS.API.STREAM.RESTORE."
#define JS_STREAM_STEPDOWN "$JS.API.STREAM.LEADER.STEPDOWN."
#define JS_MSG_GET "$JS.API.STREAM.MSG.GET."
#define JS_MSG_DELETE "$JS.API.STREAM.MSG.DELETE."
#define JS_CONSUMER_NAMES "$JS.API.CONSUMER.NAMES."
#define JS_CONSUMER_LIST "$JS.API.CONSUMER.LIST."

/* The stream, and optionally the subject of the message. */
#define JS_DIRECT_GET "$JS.API.DIRECT.GET."

/* The stream and the consumer. */
#define JS_CONSUMER_INFO "$JS.API.CONSUMER.INFO."
#define JS_CONSUMER_CREATE "$JS.API.CONSUMER.CREATE."
#define JS_DURABLE_CREATE "$JS.API.CONSUMER.DURABLE.CREATE."
#define JS_CONSUMER_DELETE "$JS.API.CONSUMER.DELETE."
#define JS_CONSUMER_PAUSE "$JS.API.CONSUMER.PAUSE."
#define JS_CONSUMER_RESET "$JS.API.CONSUMER.RESET."
#define JS_CONSUMER_STEPDOWN "$JS.API.CONSUMER.LEADER.STEPDOWN."
#define JS_CONSUMER_NEXT "$JS.API.CONSUMER.MSG.NEXT."

/* Only the system account may send these. */
#define JS_META_STEPDOWN "$JS.API.META.LEADER.STEPDOWN"
#define JS_META_RESCUE "$JS.API.META.RESCUE"
#define JS_SERVER_REMOVE "$JS.API.SERVER.REMOVE"
#define JS_ACCOUNT_PURGE "$JS.API.ACCOUNT.PURGE."            /* the account */
#define JS_CANCEL_MOVE "$JS.API.ACCOUNT.STREAM.CANCEL_MOVE." /* the account and the stream */

/* The servers choose the rest of these, which begins with the stream. */
#define JS_ACK "$JS.ACK."
#define JS_FLOW_CONTROL "$JS.FC."
#define JS_SNAPSHOT_ACK "$JS.SNAPSHOT.ACK."
#define JS_RESTORE_CHUNK "$JS.SNAPSHOT.RESTORE."

#define JS_STREAM_ADVISORY "$JS.EVENT.ADVISORY.STREAM." /* the event and the stream */

/* Mirrors get their messages on a subject with one more token. */
#define JS_MIRROR_DELIVERY "$JS.M."

/* The direct get of a key, followed by the key. The bucket is a string literal. */
#define JS_KV_GET(bucket) "$JS.API.DIRECT.GET.KV_" bucket ".$KV." bucket "."

/* ---- the system account ---- */

#define SYS_PREFIX "$SYS."
#define SYS_USER_INFO "$SYS.REQ.USER.INFO"          /* any account may send it */
#define SYS_SERVER_REQUEST "$SYS.REQ.SERVER."       /* the server's id and the endpoint */
#define SYS_SERVER_EVENT "$SYS.SERVER."             /* the server's id and the event */
#define SYS_DISCONNECTS "$SYS.ACCOUNT.*.DISCONNECT" /* an event for each closed connection */

/* Every server responds to these. */
#define SYS_PING "$SYS.REQ.SERVER.PING"
#define SYS_PING_ACCOUNTZ "$SYS.REQ.SERVER.PING.ACCOUNTZ"
#define SYS_PING_CONNZ "$SYS.REQ.SERVER.PING.CONNZ"
#define SYS_PING_GATEWAYZ "$SYS.REQ.SERVER.PING.GATEWAYZ"
#define SYS_PING_HEALTHZ "$SYS.REQ.SERVER.PING.HEALTHZ"
#define SYS_PING_JSZ "$SYS.REQ.SERVER.PING.JSZ"
#define SYS_PING_RAFTZ "$SYS.REQ.SERVER.PING.RAFTZ"
#define SYS_PING_LEAFZ "$SYS.REQ.SERVER.PING.LEAFZ"
#define SYS_PING_SUBSZ "$SYS.REQ.SERVER.PING.SUBSZ"
#define SYS_PING_VARZ "$SYS.REQ.SERVER.PING.VARZ"

/* ---- building ---- */

/* Twice what a connection sends, so a subject that had to be cut is refused there as too long. */
#define JS_SUBJECT_BYTES 2048

/*
 * A prefix and its names, joined by dots. The names end at the first NULL.
 *
 * The text is a compound literal: it lives until the end of the enclosing block. Do not return it, nor
 * assign it inside an `if` to a variable that is declared outside.
 */
#define JS_SUBJECT(prefix, ...)                                                                    \
    js_subject_join((char[JS_SUBJECT_BYTES]){0}, (prefix), TEXT_PARTS(__VA_ARGS__))

/* The API prefix of a JetStream domain, "$JS.east.API". It lives as long as a JS_SUBJECT(). */
#define JS_DOMAIN_API(domain) JS_SUBJECT(JS_PREFIX, (domain), "API")

/* The same into the caller's buffer. Returns out. */
const char *js_subject_join(char out[JS_SUBJECT_BYTES], const char *prefix,
                            const char *const *names);

/* ---- parsing: a NULL subject matches nothing ---- */

/* What follows the prefix; NULL if the subject does not begin with it. */
const char *js_subject_after(const char *subject, const char *prefix);

/* If the subject begins with one of the prefixes, which end with NULL, copy the name that follows. */
bool js_subject_stream(const char *subject, const char *const *prefixes,
                       char out[STREAM_NAME_BYTES]);

/* Does the subject address the servers themselves, and not a stream or an application? */
bool js_subject_is_of_servers(const char *subject);

#endif
