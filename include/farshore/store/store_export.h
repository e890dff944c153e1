/*
 * store_export.h - export the unreplicated messages of the streams that a gate has set aside.
 */
#ifndef FARSHORE_STORE_STORE_EXPORT_H
#define FARSHORE_STORE_STORE_EXPORT_H

#include <stdint.h>
#include <stdio.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

/* Empty files that mark a stream's folder of links. */
#define STORE_RELEASED_EARLY "released-early" /* it may lack its oldest blocks */
#define STORE_UNATTENDED "unattended"         /* it may lack its newest blocks */

/*
 * Write docs/reference/formats.md "The gate export" for each folder under SET_ASIDE_FOLDER/streams. key is the
 * JetStream encryption key, or NULL.
 *
 * A folder that cannot be read completely is reported on stderr and makes the result a failure. All
 * that can be read is still written, and the heads' count includes the folders that are left out.
 */
enum fs_status store_export(const char *set_aside_folder, const char *key, FILE *out,
                            struct err *err);

#define STORE_FOLDER_NAMES 3 /* ACCOUNT_KEY, STREAM and STAMP */

/* The same for one folder, with a failure in err, which must not be NULL. It does not flush. */
enum fs_status store_export_folder(const char *set_aside_folder,
                                   const char *const names[STORE_FOLDER_NAMES], const char *key,
                                   FILE *out, struct err *err);

/* A folder's export without its messages. The caller initialises the buffers, and zeroes the rest. */
struct store_summary {
    struct strbuf head, end; /* those lines; empty if the folder has no stream that can be read */
    uint64_t newest_seq;     /* of the last message; 0 if there is none */
    int64_t newest_ns;
    void (*on_record)(void *context); /* called for each record that is read; may be NULL */
    void *context;
};

/* As store_export_folder(), but it only counts the messages, which is much quicker. */
enum fs_status store_summarize_folder(const char *set_aside_folder,
                                      const char *const names[STORE_FOLDER_NAMES], const char *key,
                                      struct store_summary *out, struct err *err);

#endif
