/*
 * server_config.h - the nats-server configuration of each node.
 */
#ifndef FARSHORE_LAB_SERVER_CONFIG_H
#define FARSHORE_LAB_SERVER_CONFIG_H

#include "farshore/base/err.h"
#include "lab/env/layout.h"

/* Write DIR/NODE.conf. store_dir is where the node keeps its streams. */
enum fs_status server_config_write(const struct lab_layout *layout, int node, const char *store_dir,
                                   struct err *err);

#endif
