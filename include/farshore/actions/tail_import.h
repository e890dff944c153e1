/*
 * tail_import.h - check a file of `farshore gate export`, and list the folders in it.
 *
 * Source  docs/guide/reconcile.md "Reconcile"
 */
#ifndef FARSHORE_ACTIONS_TAIL_IMPORT_H
#define FARSHORE_ACTIONS_TAIL_IMPORT_H

#include <stdio.h>

#include "farshore/base/err.h"
#include "farshore/core/plan/plan_recovery.h"

/* Zero it before its first use. It owns the rows' strings. */
struct tail_imports {
    struct plan_import *rows;
    size_t count;
};

/*
 * Read a whole file, one line at a time, and append its folders. A file that was added before is
 * skipped. The messages are read again when they are copied, so it must be a regular file.
 * An empty file adds one row whose stream is "", so that the plan can name it.
 *
 * Returns  ST_OK; ST_IO; ST_NO_MEMORY; ST_CORRUPT, with the line's number in err.
 */
enum fs_status tail_imports_add(struct tail_imports *imports, const char *path, struct err *err);

/* The same for a file that is open; path is only stored. */
enum fs_status tail_imports_scan(struct tail_imports *imports, FILE *file, const char *path,
                                 struct err *err);

/* Append a folder of a watcher's listing, which may be any bytes. Returns as above. */
enum fs_status tail_imports_add_listed(struct tail_imports *imports, const char *server,
                                       struct json_span listed, struct err *err);

void tail_imports_end(struct tail_imports *imports);

#endif
