/*
 * lab_programs.c - look for a lab's optional programs as `lab up` does, for callers without a lab.
 */
#include "farshore/lab/lab_programs.h"

#include "control_plane.h"
#include "lab/env/server_find.h"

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
