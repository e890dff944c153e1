/*
 * programs.h - find the Kubernetes programs. This is apart from control_plane.h so that farshore can
 * link it without the kubelet.
 */
#ifndef FARSHORE_LAB_KUBE_PROGRAMS_H
#define FARSHORE_LAB_KUBE_PROGRAMS_H

#include "lab/env/layout.h"

/* Set layout->kubernetes to the folder of the programs. ST_NOT_FOUND says how to get them. */
enum fs_status lab_kube_find_programs(struct lab_layout *layout, struct err *err);

#endif
