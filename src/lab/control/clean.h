/*
 * clean.h - remove a lab's files, except its logs.
 */
#ifndef FARSHORE_LAB_CLEAN_H
#define FARSHORE_LAB_CLEAN_H

#include "farshore/base/err.h"

/* Remove everything that a lab wrote into dir but logs/. Only for a directory that holds lab.conf.
 */
enum fs_status clean_dir(const char *dir, struct err *err);

#endif
