/*
 * gate_folders_impl.h - what gate_folders.c shares with the listing, the transfer and the deletion.
 */
#ifndef FARSHORE_GATE_GATE_FOLDERS_IMPL_H
#define FARSHORE_GATE_GATE_FOLDERS_IMPL_H

#include <pthread.h>

#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/net/nats_conn.h"
#include "farshore/store/store_export.h"
#include "gate_folders.h"

struct gate_job {
    struct gate_folders *folders;
    struct gate_job *next;
    void (*work)(struct gate_job *job);
    size_t reply_bytes_most;
    uint64_t skip;  /* a listing: so many folders were on earlier pages */
    bool lists_all; /* and it includes the folders that reconcile does not read */
    char *body;     /* a deletion: its request, which the job owns */
    /* Under the mutex: */
    struct watcher_fetch fetch;     /* a transfer, with the chunk that it sends next */
    char reply[NATS_SUBJECT_BYTES]; /* of the request that waits for it; "" if none does */
};

/* A folder as it is listed. */
struct gate_listed {
    char *path;
    uint64_t version; /* changes with the folder */
    char *json;       /* has only the names and the size of a folder that is still empty */
    bool is_empty;
    bool may_recover; /* its problem may pass although the folder stays the same */
};

struct gate_folders {
    struct gate_folders_options options;

    pthread_mutex_t listing_mutex; /* one listing at a time; lock it before the other */
    struct gate_listed *listed;
    size_t listed_count;
    int64_t listed_ns; /* monotonic */

    pthread_mutex_t mutex; /* guards the rest, and each call of send */
    pthread_cond_t changed;
    struct gate_job *jobs;
    bool is_closed;
    uint64_t counted;         /* the records that a slow listing has read so far; 0 without one */
    struct watcher_disk disk; /* without its free_bytes */
    int64_t count_ns;         /* when the next count is due; monotonic */
};

/* Wait until a request waits for the job. False if none comes, or after gate_folders_close(). */
bool gate_job_await_request(struct gate_job *job);

/* Reply to the request that waits for the job. */
void gate_job_reply(struct gate_job *job, const struct strbuf *body);

/* The same with a problem. retry says why the same request may succeed later, or is NULL. */
void gate_job_refuse(struct gate_job *job, const char *problem, const char *retry);

/* Report a slow listing's progress to every request for a listing. 0: that listing has ended. */
void gate_folders_note_count(struct gate_folders *folders, uint64_t records);

void gate_listing_work(struct gate_job *job);
/* Forget all folders, or those that are gone or worth another try. With listing_mutex held. */
void gate_listing_forget(struct gate_folders *folders, bool forgets_all);
void gate_transfer_work(struct gate_job *job);
void gate_deletion_work(struct gate_job *job);
/* Finish the deletion that a killed watcher began. With listing_mutex held. */
void gate_deletion_resume(const char *aside);

/* ---- gate_usage.c ---- */

/* Call visit for each set-aside folder of a stream, in a fixed order, until it returns false. */
struct gate_folder_walk {
    const char *aside;
    bool includes_unidentified;
    bool (*visit)(struct gate_folder_walk *walk, const char *path);
    void *context;
    /* Of the visited folder: */
    const char *names[STORE_FOLDER_NAMES];
    bool is_unidentified;
};
void gate_walk_folders(struct gate_folder_walk *walk, struct err *err);

/* The disk space of the files in a tree that have no other link. */
uint64_t gate_unshared_bytes(const char *path);

/* Count the folders into folders->disk. */
void gate_usage_work(struct gate_job *job);

#endif
