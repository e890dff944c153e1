/*
 * clean.c - remove a lab's files, except its logs.
 *
 * How:   only fixed names are removed, so that a user's own files survive. lab.conf goes last, so
 *        that an interrupted removal can be resumed.
 * Rules: call it only after every process of the lab has exited.
 */
#include "clean.h"

#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "lab/auth/credentials.h"
#include "lab/env/layout.h"
#include "lab/kube/site.h"
#include "lab/workload/worker_ledger.h"

/* Remove NAME, and NAME.new of an interrupted write. *first keeps the first failure. */
static void remove_name(const char *dir, const char *prefix, const char *name, const char *suffix,
                        enum fs_status *first, struct err *err)
{
    static const char *const endings[] = {"", ".new"};

    for (size_t i = 0; i < ARRAY_COUNT(endings); i++) {
        char whole[64];
        (void)snprintf(whole, sizeof(whole), "%s%s%s%s", prefix, name, suffix, endings[i]);
        enum fs_status status = dir_remove_tree(dir, whole, err);
        *first = status_first(*first, status);
    }
}

enum fs_status clean_dir(const char *dir, struct err *err)
{
    static const char *const names[] = {
        "control.sock",  "processes",
        "farshore.yaml", CREDENTIALS_CONF,
        "password.dns",  "password.tsig",
        "creds",         "tls",
        "nats",          "dns",
        "store",         WORKER_APPS_FOLDER,
        LAB_KUBE_FOLDER, LAB_KUBE_KUBECONFIG,
    };
    struct lab_user users[LAB_USERS_MAX];
    size_t user_count = accounts_users(LAB_ACCOUNTS_MAX, true, users);
    struct lab_layout layout;
    enum fs_status first = ST_OK;

    layout_build(&layout, LAB_TOPOLOGY_3_3_1);
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        remove_name(dir, "", names[i], "", &first, err);
    }
    for (size_t i = 0; i < user_count; i++) {
        remove_name(dir, "password.", users[i].name, "", &first, err);
    }
    for (int i = 0; i < LAB_ACCOUNTS_MAX; i++) {
        char ledger[WORKER_LEDGER_NAME_BYTES];
        worker_ledger_folder(ledger, i);
        remove_name(dir, "", ledger, "", &first, err);
    }
    for (int i = 0; i < layout.node_count; i++) {
        remove_name(dir, "", layout.nodes[i].name, ".conf", &first, err);
    }
    for (int i = 0; i < LAB_ENDPOINTS; i++) {
        remove_name(dir, "gate-", layout.regions[i].name, ".yaml", &first, err);
    }
    if (first == ST_OK) {
        remove_name(dir, "", "lab.conf", "", &first, err);
    }
    return first;
}
