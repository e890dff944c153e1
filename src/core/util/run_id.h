/*
 * run_id.h - read a run's id.
 */
#ifndef FARSHORE_CORE_RUN_ID_H
#define FARSHORE_CORE_RUN_ID_H

#include <stdint.h>

/* The start time in an id such as "20261123T031244Z-failover-9f3a"; 0 if the id is invalid. */
int64_t run_id_time(const char *run);

#endif
