/*
 * setup_rbac.h - the Kubernetes RBAC of the read-only identity and of the operator, as YAML.
 */
#ifndef FARSHORE_SETUP_SETUP_RBAC_H
#define FARSHORE_SETUP_SETUP_RBAC_H

#include "farshore/base/option.h"
#include "farshore/config/config.h"

/* Each is user:NAME, group:NAME or serviceaccount:NAMESPACE/NAME. None: a new service account. */
struct setup_rbac_subjects {
    struct option_list view, operate;
};

/* Append manifests for `kubectl apply`. Returns ST_OK, or ST_INVALID for a malformed subject. */
enum fs_status setup_rbac_put(struct strbuf *out, const struct config *config,
                              const struct setup_rbac_subjects *subjects, struct err *err);

#endif
