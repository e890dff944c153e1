/*
 * setup_account.h - the facts of `farshore setup` that otherwise come from the system account.
 */
#ifndef FARSHORE_SETUP_SETUP_ACCOUNT_H
#define FARSHORE_SETUP_SETUP_ACCOUNT_H

#include "farshore/actions/api.h"
#include "setup_facts.h"

/* After the streams were listed. Returns ST_TIMEOUT when no login's account is known. */
enum fs_status setup_estimate_servers(struct api *api, struct setup_facts *facts, struct err *err);

#endif
