/*
 * lab_programs.h - which of a lab's optional programs this machine has. Nothing is started.
 */
#ifndef FARSHORE_LAB_LAB_PROGRAMS_H
#define FARSHORE_LAB_LAB_PROGRAMS_H

#include "farshore/base/err.h"

/* How to get a nats-server, also for a user who has nothing but the two programs. */
#define LAB_SERVER_ADVICE                                                                          \
    "Download a release from https://github.com/nats-io/nats-server/releases, and put "            \
    "nats-server on the PATH or name it in FARSHORE_NATS_SERVER"

/* Would `lab up --kubernetes` find its programs? If not, err says how to get them. */
enum fs_status lab_find_kubernetes(struct err *err);

/* Would `lab up` run DNS servers? */
bool lab_has_dns_servers(void);

#endif
