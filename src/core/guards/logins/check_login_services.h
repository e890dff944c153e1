/*
 * check_login_services.h - the part of the check `logins` about auth callouts and account resolvers.
 */
#ifndef FARSHORE_CORE_CHECK_LOGIN_SERVICES_H
#define FARSHORE_CORE_CHECK_LOGIN_SERVICES_H

#include "core/guards/readiness_impl.h"

/* Add an item for each service that logins depend on and that would die with the primary. */
void ready_judge_login_services(struct ready_ctx *ctx);

#endif
