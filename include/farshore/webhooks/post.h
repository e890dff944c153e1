/*
 * post.h - one attempt to deliver one notice to one webhook.
 *
 * Thread: any but the loop's, because it waits for secrets and for the response.
 */
#ifndef FARSHORE_WEBHOOKS_POST_H
#define FARSHORE_WEBHOOKS_POST_H

#include <stdatomic.h>

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/webhooks/notice.h"

struct post_target {
    const struct config_webhook *webhook;
    const char *config_path; /* relative paths start from its folder; may be NULL */
    struct notice_origin origin;
    uint64_t deployment_id;         /* payload_deployment_id() */
    const atomic_bool *is_stopping; /* set: abandon the request; may be NULL */
    int cancel_fd;                  /* readable: kill a command that prints a secret; -1 none */
};

enum post_outcome {
    POST_DELIVERED,
    POST_FAILED,   /* another attempt may succeed */
    POST_REJECTED, /* the same request would get the same response */
};

struct post_result {
    enum post_outcome outcome;
    int64_t retry_after_ns;    /* that the response asks for; 0 none */
    char text[ERR_TEXT_BYTES]; /* what happened; it holds no part of the URL, and no other secret */
};

/* A webhook of the configuration, posted to from this host. Both outlive the result. */
struct post_target post_target_of(const struct config *config,
                                  const struct config_webhook *webhook);

/* Secrets are fetched for each attempt and then wiped, so a rotated one is used without a restart. */
void post_notice(const struct post_target *target, const struct notice *notice,
                 struct post_result *out);

#endif
