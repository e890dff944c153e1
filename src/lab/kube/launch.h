/*
 * launch.h - `farshore lab kubernetes DIR NAME`: become one process of a lab's Kubernetes cluster.
 */
#ifndef FARSHORE_LAB_KUBE_LAUNCH_H
#define FARSHORE_LAB_KUBE_LAUNCH_H

/* name is a fault target such as "rg1-etcd". Returns an exit code, and only after a failure. */
int lab_kube_launch(const char *dir, const char *name);

#endif
