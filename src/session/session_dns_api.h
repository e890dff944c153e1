/*
 * session_dns_api.h - what the configured providers say of their records themselves, beside what DNS answers.
 *
 * Their keys are fetched for each question. Never on a wallboard, whose configuration has none.
 */
#ifndef FARSHORE_SESSION_SESSION_DNS_API_H
#define FARSHORE_SESSION_SESSION_DNS_API_H

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/net/bridge.h"

struct ev_loop;
struct session_dns_api;

/* Begin; config and bridge outlive it. ST_OK, also when no record is configured (*out is NULL then); ST_NO_MEMORY. */
enum fs_status session_dns_api_start(struct session_dns_api **out, struct ev_loop *loop,
                                     struct bridge *bridge, const struct config *config,
                                     struct err *err);

/* After bridge_stop(); NULL is fine. ST_TIMEOUT: a provider hangs, and all of it is in use until the process ends. */
enum fs_status session_dns_api_close(struct session_dns_api *api, int wait_ms);

#endif
