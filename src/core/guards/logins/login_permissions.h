/*
 * login_permissions.h - the subjects that a login of the survey may not publish to. Private to readiness.
 */
#ifndef FARSHORE_CORE_READINESS_LOGIN_PERMISSIONS_H
#define FARSHORE_CORE_READINESS_LOGIN_PERMISSIONS_H

#include "core/guards/readiness_impl.h"

/*
 * Append "may not publish to A, which a failover needs; nor to B and C, which ...".
 *
 * Returns  STOP: a failover is certain to be denied. WARN: another verb is, or a failover in some
 *          situations. GO, and nothing is appended: all is allowed, or the permissions are unknown.
 */
enum ready_result ready_find_denied(const struct ready_ctx *ctx, const struct ready_login *login,
                                    struct strbuf *out);

#endif
