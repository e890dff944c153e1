/*
 * disk.h - a region's store on a file system whose size the lab can change: how a disk gets full.
 */
#ifndef FARSHORE_LAB_DISK_H
#define FARSHORE_LAB_DISK_H

#include <stdbool.h>
#include <sys/types.h>

#include <ev.h>

#include "farshore/base/err.h"
#include "layout.h"
#include "process.h"

struct disk;

/* Who hears how a change of a disk ended; text says why it did not. */
struct disk_waiter {
    struct ev_loop *loop;
    void (*done)(void *context, struct disk *disk, enum fs_status status, const char *text);
    void *context;
};

struct disk {
    struct process_id holder; /* pid 0: the store is a plain directory */
    int stdin_fd;
    int stdout_fd;
    bool is_full;
    bool is_changing;           /* the holder has not answered yet */
    bool is_full_wanted;        /* what it was asked for */
    ev_io readable;             /* its answer */
    ev_timer limit;             /* of our patience, not of the change */
    struct disk_waiter waiter;  /* done is NULL when nobody waits any more */
    char store[LAB_PATH_BYTES]; /* where the region's nodes keep their streams */
    char reason[128];           /* why the store is a plain directory */
};

/*
 * Prepare a region's store below DIR/store. Tries a tmpfs of its own inside a user and mount
 * namespace; where the machine refuses that, the store is a plain directory and reason says why.
 */
enum fs_status disk_open(struct disk *disk, const struct lab_layout *layout, int region,
                         struct err *err);

/*
 * Shrink the file system to what is used now, or give it its room back. The holder does it; the
 * loop goes on meanwhile.
 *
 * Returns  ST_AGAIN: begun, waiter->done is called once, at the latest after 2 s with ST_TIMEOUT;
 *          ST_REFUSED while an earlier change goes on; ST_UNSUPPORTED; ST_IO.
 */
enum fs_status disk_set_full(struct disk *disk, bool is_full, const struct disk_waiter *waiter,
                             struct err *err);

void disk_close(struct disk *disk);

/* `lab disk PATH`: the process that keeps the namespace; returns an exit code. */
int disk_holder_main(const char *path);

#endif
