/*
 * addon.h - what runs in a lab's Kubernetes cluster: the control plane, and add-ons such as Velero.
 *
 * `lab up` calls find() before it starts anything. For each region it then waits for the API server,
 * creates the sample workloads, calls prepare() and lets the add-on's processes start. Last, it polls
 * is_ready(). The supervisor kills, freezes and restarts the processes with their region.
 */
#ifndef FARSHORE_LAB_KUBE_ADDON_H
#define FARSHORE_LAB_KUBE_ADDON_H

#include "site.h"

#define LAB_KUBE_ADDON_PROCESSES 3
#define LAB_KUBE_COMMAND_WORDS 48

/* A command line. words[0] is the absolute path of the program. */
struct lab_kube_command {
    char *words[LAB_KUBE_COMMAND_WORDS + 1];
    int count;
    char *variables[LAB_KUBE_COMMAND_WORDS + 1];
    int variable_count;
    bool has_failed;
};

void lab_kube_arg(struct lab_kube_command *command, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Add "NAME=VALUE" to its environment. */
void lab_kube_env(struct lab_kube_command *command, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

enum lab_kube_start {
    LAB_KUBE_WHEN_PREPARED, /* the API server is ready, and every prepare() has returned */
    LAB_KUBE_WHEN_API_READY,
    LAB_KUBE_WHEN_ETCD_READY,
    LAB_KUBE_AT_ONCE,
};

struct lab_kube_process {
    const char *name; /* at most 11 characters; "velero" is the fault target rg1-velero */
    enum lab_kube_start start;
    bool has_children; /* its process group is killed when it exits */
    /*
     * Called at every start in the new process, which then runs the command in site->dir, with its
     * output in DIR/logs. Its environment is PATH, HOME and TMPDIR (both site->dir), KUBECONFIG
     * (site->kubeconfig), and what lab_kube_env() adds.
     */
    enum fs_status (*put_command)(const struct lab_kube_site *site,
                                  struct lab_kube_command *command, struct err *err);
    /* In place of put_command: a loop of our own, which returns only after a failure. */
    enum fs_status (*run)(const struct lab_kube_site *site, struct err *err);
};

/* Each function may be NULL. */
struct lab_kube_addon {
    const char *name; /* for messages: "Velero" */
    /* ST_NOT_FOUND, with how to get them, if programs are missing. The layout has no ports yet. */
    enum fs_status (*find)(const struct lab_layout *layout, struct err *err);
    /* Append lines to the `kubernetes` section of farshore.yaml, indented by two spaces. */
    void (*put_config)(const struct lab_layout *layout, struct strbuf *out);
    /* Install CRDs, sample objects and files. Called once a region, first for rg1. */
    enum fs_status (*prepare)(const struct lab_kube_site *site, struct err *err);
    /* While it returns false, err says what is missing. */
    bool (*is_ready)(const struct lab_kube_site *site, struct err *err);
    struct lab_kube_process processes[LAB_KUBE_ADDON_PROCESSES + 1]; /* ends with a NULL name */
};

extern const struct lab_kube_addon lab_addon_velero, lab_addon_secrets, lab_addon_argocd;

#endif
