/*
 * lab_programs.c - look for a lab's optional programs, for `lab up` and for the drills.
 */
#include "farshore/lab/lab_programs.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "lab/env/server_find.h"
#include "programs.h"

enum fs_status lab_kube_find_programs(struct lab_layout *layout, struct err *err)
{
    static const char *const programs[] = {"kube-apiserver", "etcd", "kube-controller-manager",
                                           "kube-scheduler", "kubectl"};
    const char *wanted = getenv("FARSHORE_KUBERNETES");
    char *folder = layout->kubernetes;
    char path[PATH_MAX];

    if (wanted == NULL || wanted[0] == '\0') {
        if (!server_cache_path(folder, sizeof(layout->kubernetes), "kubernetes/current/bin")) {
            text_copy(folder, sizeof(layout->kubernetes), "/usr/local/bin");
        }
    } else if (wanted[0] == '/' && strlen(wanted) < sizeof(layout->kubernetes) &&
               text_is_clean(wanted, strlen(wanted))) {
        text_copy(folder, sizeof(layout->kubernetes), wanted);
    } else {
        return err_set(err, ST_INVALID,
                       "FARSHORE_KUBERNETES: expected the absolute path of a folder");
    }
    for (size_t i = 0; i < ARRAY_COUNT(programs); i++) {
        (void)snprintf(path, sizeof(path), "%s/%s", folder, programs[i]);
        if (access(path, X_OK) != 0) {
            return err_set(err, ST_NOT_FOUND,
                           "--kubernetes: %s is not in %s. Run scripts/kubernetes (in the source, "
                           "or in share/farshore) to install it, or set FARSHORE_KUBERNETES to a "
                           "folder with etcd, kubectl and the Kubernetes server programs",
                           programs[i], folder);
        }
    }
    return ST_OK;
}

enum fs_status lab_find_kubernetes(struct err *err)
{
    struct lab_layout layout = {.dir = ""};
    return lab_kube_find_programs(&layout, err);
}

bool lab_has_dns_servers(void)
{
    char folder[LAB_PATH_BYTES];
    return server_find_dns(folder, sizeof(folder));
}
