/*
 * gate_folders.h - list a store's set-aside folders, send their exports, and delete them, on request.
 *
 * Each request has a thread while it is served.
 *
 * Source  docs/develop/stored-formats.md "The watchers' subjects"
 * Thread  any.
 */
#ifndef FARSHORE_GATE_GATE_FOLDERS_H
#define FARSHORE_GATE_GATE_FOLDERS_H

#include <stdio.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/watcher_report.h"

/* The texts are copied. */
struct gate_folders_options {
    const char *server, *store, *key; /* key may be NULL */
    const char *lock_account;         /* gate.lock_account; may be NULL */
    FILE *out;                        /* gets a line for each deletion; may be NULL */
    /* Publish a reply. It is called on any thread, and must not call back. */
    void (*send)(void *context, const char *subject, const struct strbuf *body);
    void *context;
};

struct gate_request {
    struct json_span body;
    const char *reply;
    size_t max_payload; /* of the server */
};

struct gate_folders;

/* NULL without memory. */
struct gate_folders *gate_folders_open(const struct gate_folders_options *options);

/* They return at once. Each request gets one reply. */
void gate_folders_list(struct gate_folders *folders, const struct gate_request *request);
void gate_folders_fetch(struct gate_folders *folders, const struct gate_request *request);
void gate_folders_delete(struct gate_folders *folders, const struct gate_request *request);

/* The free space as it is now, and the folders as they were last counted. */
void gate_folders_read_disk(struct gate_folders *folders, struct watcher_disk *out);

/* Call it now and then, to count the folders, and to free a listing that is no longer requested. */
void gate_folders_tend(struct gate_folders *folders);

/* Nothing is sent afterwards. A thread that is still reading frees the rest. NULL is fine. */
void gate_folders_close(struct gate_folders *folders);

#endif
