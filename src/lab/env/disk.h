/*
 * disk.h - a region's store, on a file system that the lab can shrink to simulate a full disk.
 */
#ifndef FARSHORE_LAB_DISK_H
#define FARSHORE_LAB_DISK_H

#include <sys/types.h>

#include <ev.h>

#include "farshore/base/err.h"
#include "layout.h"
#include "process.h"

struct disk;

/* The callback for the outcome of disk_set_full(); text explains a failure. */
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
    bool is_changing;           /* the holder has not responded yet */
    bool is_full_wanted;        /* the pending request */
    ev_io readable;             /* for the holder's response */
    ev_timer limit;             /* fails the waiter; the change continues */
    struct disk_waiter waiter;  /* done is NULL after it was called */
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
 * Shrink the file system to its current usage, or restore its size, without blocking the loop.
 *
 * Returns ST_AGAIN: waiter->done will be called once, at the latest after 2 s with ST_TIMEOUT;
 * ST_REFUSED while an earlier change is pending; ST_UNSUPPORTED; ST_IO.
 */
enum fs_status disk_set_full(struct disk *disk, bool is_full, const struct disk_waiter *waiter,
                             struct err *err);

void disk_close(struct disk *disk);

/* `lab disk PATH`: the holder, the process that owns the namespace. Returns an exit code. */
int disk_holder_main(const char *path);

#endif
