/*
 * webhooks.h - deliver notices to the configured webhooks, each on a thread of its own.
 *
 * No function here waits for a webhook. Thread: one caller.
 */
#ifndef FARSHORE_WEBHOOKS_WEBHOOKS_H
#define FARSHORE_WEBHOOKS_WEBHOOKS_H

#include "farshore/base/strbuf.h"
#include "farshore/webhooks/outbox.h"

struct webhooks;

/* Receives a line for the log. */
typedef void webhooks_log(void *context, enum severity severity, const char *text);

/* config outlives the result. Returns ST_OK, ST_NO_MEMORY or ST_IO. */
enum fs_status webhooks_open(struct webhooks **out, const struct config *config, struct err *err);

/* Queue the notice for each webhook that wants it. */
void webhooks_put(struct webhooks *webhooks, const struct notice *notice);

/* Log each failure, recovery and drop since the last call. A failure that repeats is logged once. */
void webhooks_report(struct webhooks *webhooks, webhooks_log *log, void *context);

/* Log "NAME (SEVERITY): SUMMARY" for each delivery since the last call; in a burst, only NAME. */
void webhooks_report_sent(struct webhooks *webhooks, webhooks_log *log, void *context);

/* Write "NAME: ERROR" of a webhook that keeps failing, or "". */
void webhooks_find_failing(struct webhooks *webhooks, char *out, size_t out_bytes);

/* Append the farshore_webhook_* metrics. */
void webhooks_prometheus(struct webhooks *webhooks, struct strbuf *out);

/* Abandon the requests in flight, log how many notices were not delivered, and free. NULL is fine. */
void webhooks_close(struct webhooks *webhooks, webhooks_log *log, void *context);

#endif
