/*
 * nats_version.h - which nats.c this process is linked with, and what that version lacks.
 */
#ifndef FARSHORE_NET_NATS_VERSION_H
#define FARSHORE_NET_NATS_VERSION_H

#include <stdio.h>

/* Print the lines of `farshore --version` about nats.c. The library need not be open. */
void nats_version_print(FILE *stream);

#endif
