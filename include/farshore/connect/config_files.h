/*
 * config_files.h - notice that a configuration, or a file that it names, has changed or is broken.
 *
 * A running process needs its files again only at a reconnect or a restart, which may be months after
 * they broke. They are polled by their paths, because Kubernetes replaces a Secret through a symbolic
 * link to its folder.
 *
 * Thread  any but the loop's. No secret's command is run.
 */
#ifndef FARSHORE_CONNECT_CONFIG_FILES_H
#define FARSHORE_CONNECT_CONFIG_FILES_H

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"

#define CONFIG_FILES_POLL_S 10

enum config_reader {
    READER_WATCHER,        /* uses the view logins */
    READER_DOMAIN_WATCHER, /* uses operator.app */
    READER_OBSERVER, /* uses view, observe and the webhooks, and operator.app for its configured jobs */
};

/* Set `reader`, and zero the rest. */
struct config_files {
    enum config_reader reader;
    uint64_t settings;  /* a hash of the last usable configuration */
    uint64_t all;       /* the same, with its files; 0 while one is broken */
    struct err problem; /* of the last read; it holds no secret */
};

/* Read the files of a loaded configuration. True if they are usable, and differ from the last read. */
bool config_files_inspect(struct config_files *files, const struct config *config);

/* Load and inspect the configuration. Returns it if it is usable and has changed, and else NULL. */
struct config *config_files_reload(struct config_files *files, const char *path);

/* Free a result of config_files_reload(). NULL is fine. */
void config_files_free(struct config *config);

#endif
