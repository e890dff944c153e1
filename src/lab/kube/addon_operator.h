/*
 * addon_operator.h - what the add-ons share: an operator's folder from scripts/operators, and its CRDs.
 *
 * The folders are in $FARSHORE_OPERATORS if that is set, else in the user's cache. An empty variable
 * means that there are none.
 */
#ifndef FARSHORE_LAB_KUBE_ADDON_OPERATOR_H
#define FARSHORE_LAB_KUBE_ADDON_OPERATOR_H

#include "addon.h"
#include "farshore/core/util/json_decode.h"

struct lab_operator {
    char folder[LAB_KUBE_PATH_BYTES];
    char program[LAB_KUBE_PATH_BYTES + 32];
    char version[32];
};

/* name is as for scripts/operators. Returns ST_NOT_FOUND with how to build the operator. */
enum fs_status lab_operator_find(const char *name, struct lab_operator *out, struct err *err);

/* Does $FARSHORE_OPERATORS name a folder? Then no stand-in may replace a missing operator. */
bool lab_operator_is_required(void);

/* Install the operator's own CRDs, and wait until they are served. */
enum fs_status lab_operator_install_crds(const struct lab_kube_site *site, const char *name,
                                         struct err *err);

/* Wait until every CRD of the cluster is served. */
enum fs_status lab_operator_wait_for_crds(const struct lab_kube_site *site, struct err *err);

/* Apply YAML documents, and destroy the buffer. */
enum fs_status lab_operator_apply(const struct lab_kube_site *site, struct strbuf *yaml,
                                  struct err *err);

/* Is the text at `member` of the object at `path` the expected one? If not, err says what it is. */
bool lab_operator_has_state(const struct lab_kube_site *site, const char *path, const char *member,
                            const char *expected, struct err *err);

#endif
