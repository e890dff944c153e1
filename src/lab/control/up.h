/*
 * up.h - the steps of `lab up` that other files of the lab share.
 */
#ifndef FARSHORE_LAB_UP_H
#define FARSHORE_LAB_UP_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/lab/lab.h"
#include "lab/env/layout.h"

/* The lab's directory as an absolute path, from an option or the default. */
enum fs_status up_resolve_dir(const char *wanted, char *out, size_t out_bytes, struct err *err);

/* Open dir and lock it for as long as the descriptor (and copies of it) lives. ST_AGAIN: locked. */
enum fs_status up_lock_dir(const char *dir, int *fd, struct err *err);

/* First port of the block of count ports that is taken, 0 when all are free. */
int up_taken_port(int base_port, int count);

/* The next free block from base_port on, upwards; 0 when there is none. */
int up_free_block(int base_port, int count);

/* Fill layout from the options, but for its directory, ports and server. ST_INVALID names the option. */
enum fs_status up_take_options(const struct lab_options *options, struct lab_layout *layout,
                               struct err *err);

/* Write lab.conf, the credentials and the clients' files. Sets layout->account_keys. */
enum fs_status up_write_files(struct lab_layout *layout, struct err *err);

#endif
