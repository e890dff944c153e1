/*
 * setup_query.h - query the servers for the facts of `farshore setup`. Changes nothing.
 */
#ifndef FARSHORE_SETUP_SETUP_QUERY_H
#define FARSHORE_SETUP_SETUP_QUERY_H

#include "farshore/actions/api.h"
#include "farshore/setup/setup_facts.h"

/*
 * Fill in servers, accounts, and the streams of each account that has a login.
 *
 * Returns  ST_OK, also when a login or a stream list failed (login_error, list_error); ST_TIMEOUT when
 *          no server responded; ST_REFUSED when they are of another domain; ST_NO_MEMORY.
 */
enum fs_status setup_query(struct api *api, struct setup_facts *facts, struct err *err);

/*
 * After setup_query(), for the users only: treat the account with this name or key as if it had a login.
 * The system account reports its streams. Returns ST_REFUSED if no server knows the account.
 */
enum fs_status setup_query_new_account(struct api *api, struct setup_facts *facts, const char *name,
                                       struct err *err);

/* Fill in the consumer_list of a work queue of the inventory. api is in the stream's account. */
void setup_query_consumers(struct api *api, struct ready_facts *inventory,
                           struct ready_stream *stream);

#endif
