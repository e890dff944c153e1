/*
 * quiet_mirror.h - a mirror that answers no direct gets of its origin.
 *
 * Servers make every mirror answer them, with old and with purged values, unless it names an API prefix.
 * So the account imports the system account's consumer API under SHARE_MIRROR_API, and the mirror reaches
 * its origin through that. The origin is still in the mirror's account, and the decoders report it so.
 * Servers refuse a client that publishes to `$NRG.>`, so the import bypasses no user's permissions.
 *
 * Source  nats-server stream.go (checkStreamCfg); docs/reference/mirrors.md "Reads from mirrors"
 */
#ifndef FARSHORE_CORE_QUIET_MIRROR_H
#define FARSHORE_CORE_QUIET_MIRROR_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/stream_info.h"

/* In the metadata. It outlasts a promotion, so that the pair's next mirror is of the same kind. */
#define QUIET_MIRROR_KEY "farshore.no_gets"
#define QUIET_SINCE_MINOR 15 /* of SHARE_MIRROR_VERSION */

/* Would a plain mirror answer this origin's gets, and can a quiet one copy it? That of a queue resets
 * its consumer, which the import does not reach. */
bool quiet_mirror_suits(const struct stream_config *origin);

/* Is this the config of a quiet mirror, or of a stream that was promoted from one? */
bool quiet_mirror_is_or_was(struct json_span config);

/* Append a mirror's config, made quiet. Returns as edit_object(). */
enum fs_status quiet_mirror_put(struct json_span config, struct strbuf *out, struct err *err);

/* Does the `account_detail` of an ACCOUNTZ reply have the import, and does it work? */
bool quiet_mirror_has_import(struct json_span account_detail);

#endif
