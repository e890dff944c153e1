/*
 * setup_gate.h - the files that start a region's servers through `farshore gate`, and run their watchers.
 *
 * Source  docs/guide/gates.md "Install them"
 */
#ifndef FARSHORE_SETUP_SETUP_GATE_H
#define FARSHORE_SETUP_SETUP_GATE_H

#include "farshore/config/config.h"

#define SETUP_GATE_STORE "/var/lib/nats"

enum setup_gate_part {
    SETUP_GATE_CONFIG,
    SETUP_GATE_SYSTEMD,
    SETUP_GATE_WATCHER,
    SETUP_GATE_HELM,
    SETUP_GATE_ALL,
};

struct setup_gate {
    const struct config *config;
    enum setup_gate_part part;
    const char *region;               /* NULL: the primary and every standby */
    const char *store, *program;      /* paths on a server's host, for systemd */
    const struct config_login *login; /* the gates'; NULL: one of the same kind as `view` */
    const char *folder; /* gets the files that the configuration names; NULL: none are written */
};

/* Returns ST_INVALID if the region or the store is wrong, or the part needs a region. */
enum fs_status setup_gate_check(const struct setup_gate *gate, struct err *err);

/*
 * Append the part; a single one is a complete file. The configuration reads each `view` login, to
 * learn its kind, and may block as login_resolve() does. Unless gate.lock_account is set, it also asks
 * the servers for the account of the first operator.app login. No secret is appended.
 *
 * Returns  ST_OK also if that account stays unknown; err then has a warning.
 */
enum fs_status setup_gate_put(const struct setup_gate *gate, struct strbuf *out, struct err *err);

#endif
