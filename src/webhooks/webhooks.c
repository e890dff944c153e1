/*
 * webhooks.c - a thread and an outbox for each webhook, and what the log and the metrics show of them.
 *
 * The mutex guards the outboxes and is never held during a request.
 */
#include "farshore/webhooks/webhooks.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/report/prometheus_out.h"
#include "payload.h"

#define JOIN_NS (2 * NS_PER_S) /* only a read from a hung file system takes this long */
#define SENT_MOST 32           /* deliveries between two reports */
#define LINE_BYTES (ERR_TEXT_BYTES + 256)

struct sender {
    struct webhooks *webhooks;
    struct post_target target;
    pthread_t thread;
    struct outbox outbox;
    char rejection[ERR_TEXT_BYTES];   /* the last one; later attempts replace the outbox's result */
    struct outbox_status logged;      /* the caller's */
    char sent[SENT_MOST][LINE_BYTES]; /* a ring of the delivered notices, by their count */
    uint64_t sent_logged;
};

struct webhooks {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    atomic_bool is_stopping;
    int cancel_fd;
    size_t count; /* of senders whose thread runs */
    struct sender senders[];
};

/* A notice that only closes what an earlier observer may have opened gets no line. */
static void describe(const struct sender *sender, const struct notice *notice, char out[LINE_BYTES])
{
    out[0] = '\0';
    if (!notice->is_quiet) {
        (void)snprintf(out, LINE_BYTES, "%.64s (%s): %.200s", sender->target.webhook->name,
                       notice->is_resolved ? "resolved"
                                           : name_of(&config_webhook_severities, notice->severity),
                       notice->summary);
    }
}

static void *deliver(void *context)
{
    struct sender *sender = context;
    struct webhooks *webhooks = sender->webhooks;
    pthread_mutex_lock(&webhooks->mutex);
    while (!atomic_load(&webhooks->is_stopping)) {
        int64_t wait_ns = sender->outbox.due_mono_ns - clock_mono_ns();
        if (sender->outbox.status.queued == 0) {
            pthread_cond_wait(&webhooks->changed, &webhooks->mutex);
        } else if (wait_ns > 0) {
            const struct timespec until = clock_after_ns(wait_ns);
            (void)pthread_cond_timedwait(&webhooks->changed, &webhooks->mutex, &until);
        } else {
            const struct notice notice = sender->outbox.entries[0].notice;
            struct post_result result;
            pthread_mutex_unlock(&webhooks->mutex);
            post_notice(&sender->target, &notice, &result);
            int64_t now_ns = clock_mono_ns();
            pthread_mutex_lock(&webhooks->mutex);
            if (result.outcome == POST_DELIVERED) {
                describe(sender, &notice,
                         sender->sent[sender->outbox.status.delivered % SENT_MOST]);
            }
            outbox_record(&sender->outbox, &result, now_ns, hash_finish((uint64_t)now_ns));
            if (result.outcome == POST_REJECTED) {
                text_copy(sender->rejection, sizeof(sender->rejection), result.text);
            }
        }
    }
    pthread_mutex_unlock(&webhooks->mutex);
    return NULL;
}

enum fs_status webhooks_open(struct webhooks **out, const struct config *config, struct err *err)
{
    const struct config_webhook *rows = config->notifications.webhooks.rows;
    size_t count = config->notifications.webhooks.count;
    struct webhooks *webhooks = calloc(1, sizeof(*webhooks) + count * sizeof(struct sender));
    if (webhooks == NULL) {
        return err_set(err, ST_NO_MEMORY, "webhooks: out of memory");
    }
    pthread_mutex_init(&webhooks->mutex, NULL);
    (void)system_condition_init(&webhooks->changed);
    webhooks->cancel_fd = system_event_open();
    enum fs_status status = webhooks->cancel_fd >= 0
                                ? ST_OK
                                : err_set_errno(err, ST_IO, errno, "cannot start the webhooks");
    for (size_t i = 0; i < count && status == ST_OK; i++) {
        struct sender *sender = &webhooks->senders[i];
        sender->webhooks = webhooks;
        sender->outbox.has_warning_keys = rows[i].type == WEBHOOK_PAGERDUTY;
        sender->target = post_target_of(config, &rows[i]);
        sender->target.is_stopping = &webhooks->is_stopping;
        sender->target.cancel_fd = webhooks->cancel_fd;
        status = thread_start(&sender->thread, deliver, sender, err);
        webhooks->count += status == ST_OK ? 1 : 0;
    }
    if (status != ST_OK) {
        webhooks_close(webhooks, NULL, NULL);
        return status;
    }
    *out = webhooks;
    return ST_OK;
}

void webhooks_put(struct webhooks *webhooks, const struct notice *notice)
{
    LOCK_SCOPE(&webhooks->mutex);
    for (size_t i = 0; i < webhooks->count; i++) {
        struct sender *sender = &webhooks->senders[i];
        struct notice messages[PAYLOAD_MESSAGES_MOST];
        size_t count = payload_messages(sender->target.webhook, notice, messages);
        for (size_t k = 0; k < count; k++) {
            outbox_add(&sender->outbox, &messages[k], clock_mono_ns());
        }
    }
    pthread_cond_broadcast(&webhooks->changed);
}

static struct outbox_status status_of(struct sender *sender)
{
    LOCK_SCOPE(&sender->webhooks->mutex);
    return sender->outbox.status;
}

/* ---- the log ---- */

static void report_sender(struct sender *sender, webhooks_log *log, void *context)
{
    const struct outbox_status now = status_of(sender);
    const struct outbox_status *before = &sender->logged;
    const char *name = sender->target.webhook->name;
    char line[LINE_BYTES];
    bool was_failing = before->last.outcome == POST_FAILED;
    if (now.rejected > before->rejected) {
        pthread_mutex_lock(&sender->webhooks->mutex);
        (void)snprintf(line, sizeof(line),
                       "%s rejected a notification, which is not retried (%s). Check it with "
                       "\"farshore notify test\"",
                       name, sender->rejection);
        pthread_mutex_unlock(&sender->webhooks->mutex);
        log(context, SEV_WARN, line);
    }
    if (now.last.outcome == POST_FAILED &&
        !(was_failing && text_equal(now.last.text, before->last.text))) {
        (void)snprintf(line, sizeof(line), "cannot post to %s, retrying: %s", name, now.last.text);
        log(context, SEV_WARN, line);
    } else if (now.last.outcome == POST_DELIVERED && before->last.outcome != POST_DELIVERED) {
        (void)snprintf(line, sizeof(line), "%s accepts notifications again", name);
        log(context, SEV_OK, line);
    }
    if (now.dropped > before->dropped) {
        (void)snprintf(line, sizeof(line),
                       "%s is too far behind: dropped outdated notifications (%" PRIu64
                       " in total)",
                       name, now.dropped);
        log(context, SEV_WARN, line);
    }
    sender->logged = now;
}

void webhooks_report(struct webhooks *webhooks, webhooks_log *log, void *context)
{
    for (size_t i = 0; i < webhooks->count; i++) {
        report_sender(&webhooks->senders[i], log, context);
    }
}

void webhooks_report_sent(struct webhooks *webhooks, webhooks_log *log, void *context)
{
    for (struct sender *sender = webhooks->senders; sender < webhooks->senders + webhooks->count;
         sender++) {
        for (uint64_t delivered = status_of(sender).delivered; sender->sent_logged < delivered;
             sender->sent_logged++) {
            char line[LINE_BYTES];
            pthread_mutex_lock(&webhooks->mutex);
            bool is_lost = sender->outbox.status.delivered - sender->sent_logged > SENT_MOST;
            text_copy(line, sizeof(line),
                      is_lost ? sender->target.webhook->name
                              : sender->sent[sender->sent_logged % SENT_MOST]);
            pthread_mutex_unlock(&webhooks->mutex);
            if (line[0] != '\0') {
                log(context, SEV_INFO, line);
            }
        }
    }
}

void webhooks_find_failing(struct webhooks *webhooks, char *out, size_t out_bytes)
{
    out[0] = '\0';
    for (size_t i = 0; i < webhooks->count && out[0] == '\0'; i++) {
        const struct outbox_status status = status_of(&webhooks->senders[i]);
        if (outbox_keeps_failing(&status, clock_mono_ns())) {
            (void)snprintf(out, out_bytes, "%s: %s", webhooks->senders[i].target.webhook->name,
                           status.last.text);
            (void)text_drop_partial(out);
        }
    }
}

/* ---- metrics ---- */

void webhooks_prometheus(struct webhooks *webhooks, struct strbuf *out)
{
    static const struct {
        const char *name, *type, *help;
    } metrics[] = {
        {"farshore_webhook_up", "gauge", "1 if the last request to the webhook succeeded"},
        {"farshore_webhook_queued", "gauge", "Notifications that wait for delivery"},
        {"farshore_webhook_delivered_total", "counter", "Notifications that the webhook accepted"},
        {"farshore_webhook_failures_total", "counter", "Attempts that failed or were rejected"},
        {"farshore_webhook_rejected_total", "counter", "Notifications that the webhook rejected"},
        {"farshore_webhook_dropped_total", "counter", "Notifications dropped from the queue"},
    };
    for (size_t m = 0; m < ARRAY_COUNT(metrics); m++) {
        strbuf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", metrics[m].name, metrics[m].help,
                      metrics[m].name, metrics[m].type);
        for (size_t i = 0; i < webhooks->count; i++) {
            const struct config_webhook *webhook = webhooks->senders[i].target.webhook;
            const struct outbox_status status = status_of(&webhooks->senders[i]);
            const struct prom_labels labels = {
                {"webhook", "type"},
                {webhook->name, name_of(&config_webhook_types, webhook->type)}};
            const struct prom_sample samples[] = {
                {.is_known = status.has_result, .number = status.last.outcome == POST_DELIVERED},
                prom_count((int64_t)status.queued),
                prom_count((int64_t)status.delivered),
                prom_count((int64_t)status.failures),
                prom_count((int64_t)status.rejected),
                prom_count((int64_t)status.dropped),
            };
            prom_sample(out, metrics[m].name, &labels, samples[m]);
        }
    }
}

void webhooks_close(struct webhooks *webhooks, webhooks_log *log, void *context)
{
    if (webhooks == NULL) {
        return;
    }
    pthread_mutex_lock(&webhooks->mutex);
    atomic_store(&webhooks->is_stopping, true);
    pthread_cond_broadcast(&webhooks->changed);
    pthread_mutex_unlock(&webhooks->mutex);
    system_event_raise(webhooks->cancel_fd);
    int64_t until_ns = clock_mono_ns() + JOIN_NS;
    bool are_joined = true;
    for (size_t i = 0; i < webhooks->count; i++) {
        char line[LINE_BYTES];
        are_joined = thread_join_until(webhooks->senders[i].thread, until_ns) && are_joined;
        size_t queued = status_of(&webhooks->senders[i]).queued;
        if (queued > 0 && log != NULL) {
            (void)snprintf(line, sizeof(line),
                           "notifications not delivered to %s before shutdown: %zu",
                           webhooks->senders[i].target.webhook->name, queued);
            log(context, SEV_WARN, line);
        }
    }
    if (!are_joined) {
        return; /* a thread still uses this memory, and the process is about to exit */
    }
    if (webhooks->cancel_fd >= 0) {
        (void)close(webhooks->cancel_fd);
    }
    pthread_cond_destroy(&webhooks->changed);
    pthread_mutex_destroy(&webhooks->mutex);
    free(webhooks);
}
