/*
 * orphan_snapshots.h - the snapshots of deleted streams' mirrors on this machine.
 *
 * Each is a folder FOLDER/ACCOUNT/STREAM.CREATED that `nats stream restore` reads. Its age is that of
 * its last change.
 *
 * Thread  any but the event loop's.
 * Source  docs/tasks/repair.md "Deleted and recreated streams"
 */
#ifndef FARSHORE_ACTIONS_ORPHAN_SNAPSHOTS_H
#define FARSHORE_ACTIONS_ORPHAN_SNAPSHOTS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/file.h"
#include "farshore/core/util/json_decode.h"

#define ORPHAN_SNAPSHOTS_FOLDER "deleted" /* for state_folder() */

struct api;

/*
 * Save the stream of this STREAM.INFO, and verify the file. It replaces an earlier snapshot of the very
 * same stream.
 *
 * api   a handle in the account.
 * path  gets the snapshot's folder.
 */
enum fs_status orphan_snapshots_save(struct api *api, const char *region, const char *folder,
                                     const char *account_key, struct json_span info,
                                     char path[FILE_PATH_BYTES], struct err *err);

/* The size of the account's snapshots; with NULL, that of all. */
int64_t orphan_snapshots_bytes(const char *folder, const char *account_key);

/* Delete those from before a time (UTC). *count gets their number, also after an error. */
enum fs_status orphan_snapshots_expire(const char *folder, int64_t before_ns, size_t *count,
                                       struct err *err);

#endif
