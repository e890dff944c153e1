/*
 * payload.h - which notices a webhook gets, and the JSON of each. docs/NOTIFICATIONS.md has the formats.
 *
 * Thread: any.
 */
#ifndef FARSHORE_WEBHOOKS_PAYLOAD_H
#define FARSHORE_WEBHOOKS_PAYLOAD_H

#include "config/config_types.h"
#include "farshore/base/strbuf.h"
#include "notice.h"

/* Does the notice pass the webhook's filters, and does its type have a message for it? */
bool payload_is_wanted(const struct config_webhook *webhook, const struct notice *notice);

/* Append the request's body; the same arguments give the same bytes. Only PagerDuty has a routing_key. */
void payload_print(enum webhook_type type, const struct notice_origin *origin,
                   const struct notice *notice, const char *routing_key, struct strbuf *out);

#endif
