/*
 * mirror_config.h - the config of an origin's new mirror, for `farshore setup` and for the plans that
 * find an origin without one.
 *
 * Source  docs/guide/mirrors.md "Mirrors"
 */
#ifndef FARSHORE_CORE_MIRROR_CONFIG_H
#define FARSHORE_CORE_MIRROR_CONFIG_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/mirror_name.h"

struct mirror_spec {
    const char *origin, *config; /* the origin's name and raw config */
    const char *api;             /* the origin's API prefix if it is in another domain; else NULL */
    const char *cluster;         /* of the mirror; only used within one domain */
    uint64_t servers;            /* with JetStream, in the mirror's region */
    bool may_be_quiet;           /* the account has the import of core/formats/quiet_mirror.h */
    bool is_queue_copy;          /* instead of a mirror; see core/formats/queue_copy.h */
};

/* Append the body of the mirror's STREAM.CREATE. Returns as edit_object(). */
enum fs_status mirror_put_config(const struct mirror_spec *spec, struct strbuf *out,
                                 struct err *err);

#endif
