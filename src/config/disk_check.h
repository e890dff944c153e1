/*
 * disk_check.h - could a folder of our own be written, and how much fits there?
 */
#ifndef FARSHORE_CONFIG_DISK_CHECK_H
#define FARSHORE_CONFIG_DISK_CHECK_H

#include <stdint.h>

#define PLACE_BYTES 4096

struct place {
    char path[PLACE_BYTES]; /* clean text; "-" when nothing names a home */
    char why[200];          /* it cannot be written; "" when it can */
    int64_t free_bytes;     /* -1 unknown */
};

/*
 * Look, and make nothing: of a folder that is not there its nearest parent that is counts.
 *
 * folder  "" when nothing names a home.
 */
void place_look(const char *folder, struct place *out);

#endif
