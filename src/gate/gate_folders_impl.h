/*
 * gate_folders_impl.h - what gate_folders.c shares with the listing and the transfer.
 */
#ifndef FARSHORE_GATE_GATE_FOLDERS_IMPL_H
#define FARSHORE_GATE_GATE_FOLDERS_IMPL_H

#include <pthread.h>

#include "farshore/core/watcher_fetch.h"
#include "farshore/net/nats_conn.h"
#include "gate_folders.h"

struct gate_job {
    struct gate_folders *folders;
    struct gate_job *next;
    void (*work)(struct gate_job *job);
    size_t reply_bytes_most;
    uint64_t skip; /* a listing: so many folders were on earlier pages */
    /* Under the mutex: */
    struct watcher_fetch fetch;     /* a transfer, with the chunk that it sends next */
    char reply[NATS_SUBJECT_BYTES]; /* of the request that waits for it; "" if none does */
};

/* A folder as it is listed. */
struct gate_listed {
    uint64_t version; /* changes with the folder */
    char *json;       /* "" for a folder that is still empty */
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
};

/* Wait until a request waits for the job. False if none comes, or after gate_folders_close(). */
bool gate_job_await_request(struct gate_job *job);

/* Reply to the request that waits for the job. */
void gate_job_reply(struct gate_job *job, const struct strbuf *body);

/* The same with a problem. retry says why the same request may succeed later, or is NULL. */
void gate_job_refuse(struct gate_job *job, const char *problem, const char *retry);

void gate_listing_work(struct gate_job *job);
void gate_listing_forget(struct gate_folders *folders); /* with listing_mutex held */
void gate_transfer_work(struct gate_job *job);

#endif
