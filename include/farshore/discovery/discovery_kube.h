/*
 * discovery_kube.h - the `kubernetes` section that `config init --kube-context` writes.
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_KUBE_H
#define FARSHORE_DISCOVERY_DISCOVERY_KUBE_H

#include "farshore/base/option.h"
#include "farshore/config/config.h"

struct discovery_kube_options {
    struct option_list contexts, operate_contexts; /* REGION=NAME */
    const char *kubeconfig;                        /* NULL: $KUBECONFIG, else ~/.kube/config */
};

/* Returns ST_OK, or ST_INVALID for a usage error. Reads nothing. */
enum fs_status discovery_kube_check_options(const struct discovery_kube_options *options,
                                            struct err *err);

/*
 * Verify the contexts, find the namespaces that have workloads, and append the section to yaml and a
 * summary to report. Changes nothing in any cluster. Without contexts it does nothing.
 *
 * config   the configuration so far, for its regions.
 * Returns  ST_OK, also if a cluster does not answer; else why a region or context cannot be used.
 */
enum fs_status discovery_kube_run(const struct discovery_kube_options *options,
                                  const struct config *config, struct strbuf *yaml,
                                  struct strbuf *report, struct err *err);

#endif
