/*
 * client_config.h - the files by which farshore and the nats CLI reach a lab through its proxy.
 */
#ifndef FARSHORE_LAB_CLIENT_CONFIG_H
#define FARSHORE_LAB_CLIENT_CONFIG_H

#include "farshore/base/err.h"
#include "lab/env/layout.h"

/* Write DIR/farshore.yaml, the keys of its DNS providers, and the gates' DIR/gate-REGION.yaml. */
enum fs_status client_config_write(const struct lab_layout *layout, struct err *err);

/* Write DIR/nats/context/USER-REGION.json for `sys` and each account's application user. */
enum fs_status client_contexts_write(const struct lab_layout *layout, struct err *err);

#endif
