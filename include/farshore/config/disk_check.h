/*
 * disk_check.h - check whether one of farshore's folders is writable, and its free space.
 */
#ifndef FARSHORE_CONFIG_DISK_CHECK_H
#define FARSHORE_CONFIG_DISK_CHECK_H

#include <stdint.h>

#define PLACE_BYTES 4096

struct place {
    char path[PLACE_BYTES]; /* sanitised; "-" if no home directory is set */
    char why[200];          /* why it is not writable; "" if it is */
    int64_t free_bytes;     /* -1 unknown */
};

/* Check a folder without creating it; for a missing one, its nearest existing parent is checked.
 * `folder` is "" if no home directory is set. */
void place_look(const char *folder, struct place *out);

#endif
