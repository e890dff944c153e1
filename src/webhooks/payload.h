/*
 * payload.h - which notices a webhook gets, and the JSON of each. docs/tasks/monitoring.md has the formats.
 *
 * Thread: any.
 */
#ifndef FARSHORE_WEBHOOKS_PAYLOAD_H
#define FARSHORE_WEBHOOKS_PAYLOAD_H

#include "farshore/base/strbuf.h"
#include "farshore/config/config_types.h"
#include "farshore/webhooks/notice.h"

/* Does the notice pass the webhook's filters, and does its type have a message for it? */
bool payload_is_wanted(const struct config_webhook *webhook, const struct notice *notice);

#define PAYLOAD_MESSAGES_MOST 2

/*
 * The notices to post for one that is reported; returns their number, 0 if it is not wanted.
 *
 * An acknowledged PagerDuty incident notifies no one, so warnings have a key of their own. A notice's severity
 * selects the key, and the end of a problem is one notice for each key that may be open.
 */
size_t payload_messages(const struct config_webhook *webhook, const struct notice *notice,
                        struct notice out[PAYLOAD_MESSAGES_MOST]);

/* What identifies a deployment without a `name` in its keys; 0 if it has a name. */
uint64_t payload_deployment_id(const struct config *config);

/* Append the request's body; the same arguments give the same bytes. Only PagerDuty has a routing_key. */
void payload_print(enum webhook_type type, const struct notice_origin *origin,
                   uint64_t deployment_id, const struct notice *notice, const char *routing_key,
                   struct strbuf *out);

#endif
