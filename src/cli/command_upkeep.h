/*
 * command_upkeep.h - the work of `farshore orphans --yes`, for `farshore setup --mirrors --yes`.
 */
#ifndef FARSHORE_CLI_COMMAND_UPKEEP_H
#define FARSHORE_CLI_COMMAND_UPKEEP_H

#include "farshore/actions/api.h"
#include "farshore/config/config_types.h"

/* Retire farshore's mirrors of deleted and recreated streams, and append what was done or has failed. */
void upkeep_retire_orphans(const struct config *config, struct api *api, const char *user,
                           const char *host, struct strbuf *out);

#endif
