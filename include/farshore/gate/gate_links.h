/*
 * gate_links.h - hard links to a store's files, so that what the server erases can still be read.
 *
 * A new file is linked at once. Whatever would destroy something is only noted, and is carried out by
 * gate_links_release(), so the caller decides when that is safe.
 *
 * Thread  one at a time.
 * Source  docs/develop/stored-formats.md "The set-aside folders"
 */
#ifndef FARSHORE_GATE_GATE_LINKS_H
#define FARSHORE_GATE_GATE_LINKS_H

#include "farshore/gate/gate_store.h"

#define GATE_LINKS "links"      /* in the set-aside folder */
#define GATE_CURRENT_TREE "now" /* in that: the links, under their paths in the store */
#define GATE_REMOVED_TREES "removed"
#define GATE_UNPROVEN 'u' /* ends the name of a removed tree; the time of the removal precedes it */

struct gate_change;

struct gate_links {
    char root[FILE_PATH_BYTES], folder[FILE_PATH_BYTES];
    int lock;

    /* Set by the caller. */
    bool is_proven;   /* no failover can have happened: the consumers' state is then not needed */
    bool is_attended; /* each new file has been reported since everything was updated */
    /* May be NULL. Called before a folder is listed, with its path below the root. */
    void (*on_folder)(void *context, const char *path);
    void *context;

    bool is_leaving;
    struct gate_change *changes;
    size_t change_count;
    bool has_removed;              /* a stream's folder is gone; the caller resets this */
    uint64_t streams;              /* that are linked */
    uint64_t held_bytes;           /* as of gate_links_trim() */
    uint64_t released_early_bytes; /* by gate_links_trim() */
    struct err problem;            /* the first failure since everything was updated */
};

/* After gate_store_locate(). ST_REFUSED: another process keeps the links. Close it in any case. */
enum fs_status gate_links_open(struct gate_links *links, const struct gate_store *store,
                               struct err *err);
void gate_links_close(struct gate_links *links);

/* False once the links' folder has been deleted. */
bool gate_links_exist(const struct gate_links *links);

/* Compare a file or folder with its links. path is below the root; "" is everything. */
void gate_links_update(struct gate_links *links, const char *path);

/* The same for the consumers of all streams, whose files change too often to be followed. */
void gate_links_update_consumers(struct gate_links *links);

/* Carry out what was noted before a time of clock_mono_ns(). */
void gate_links_release(struct gate_links *links, int64_t before_ns);

/* The most that the links may hold, if they hold this much now. */
uint64_t gate_links_bound(const struct gate_links *links, uint64_t held_bytes);

/* Release the oldest files, of those noted before that time, until at most most_bytes are held. */
void gate_links_trim(struct gate_links *links, uint64_t most_bytes, int64_t before_ns);

/*
 * Before the links are left alone, when nothing releases them any more. With is_proven it removes them.
 * Otherwise it keeps the newest blocks, as many as the links could hold if the server removed them all.
 */
void gate_links_leave(struct gate_links *links);

#endif
