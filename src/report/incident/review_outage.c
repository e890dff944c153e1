/*
 * review_outage.c - outages that users see: rejected writes and failing probes.
 *
 * Why:   a region can be down without user impact, and the reverse, so objectives are measured
 *        against the service.
 * How:   write probes report which stream accepts a subject's writes, through any
 *        region. A service is out once it has had no success for OUT_NS.
 * Rules: an inconclusive probe is not a failure. Services are tracked for the whole time range.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/health/view_subjects.h"
#include "review_impl.h"

#define OUT_NS (3 * NS_PER_S)
/* From a server's fault until a probe fails, if probes were rare before: by an error, and by a timeout. */
#define ERROR_AFTER_NS (1500 * NS_PER_MS)
#define TIMEOUT_AFTER_NS (5 * NS_PER_S)
#define FIRST_PROBE_NS (10 * NS_PER_S) /* every probe has run once by then */

static struct service *find_service(struct watch *watch, bool is_write, const char *name,
                                    const char *region, const char *account_key)
{
    for (size_t i = 0; i < watch->service_count; i++) {
        size_t at = (watch->service_at + i) % watch->service_count;
        struct service *row = &watch->services[at];
        if (row->is_write == is_write && text_equal(row->name, name) &&
            text_equal(row->region, region) && text_equal(row->account_key, account_key)) {
            watch->service_at = at;
            return row;
        }
    }
    if (watch->service_count == WATCH_SERVICES || name == NULL) {
        return NULL;
    }
    struct service *row = &watch->services[watch->service_count++];
    *row = (struct service){.is_write = is_write,
                            .name = copy_text(name),
                            .region = copy_text(region),
                            .account_key = copy_text(account_key)};
    return row;
}

static struct review_outage *outage_row(struct review_incident *incident,
                                        const struct service *service)
{
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        struct review_outage *row = &incident->outages[i];
        if (row->is_write == service->is_write && text_equal(row->name, service->name) &&
            text_equal(row->region, service->region) &&
            text_equal(row->account_key, service->account_key)) {
            return row;
        }
    }
    struct review_outage *row =
        tally_add(&incident->outages, &incident->outage_tally, sizeof(*row), WATCH_SERVICES);
    if (row != NULL) {
        *row = (struct review_outage){.is_write = service->is_write,
                                      .is_older = service->is_older,
                                      .name = copy_text(service->name),
                                      .region = copy_text(service->region),
                                      .account_key = copy_text(service->account_key),
                                      .from = service->from,
                                      .before = copy_text(service->by)};
    }
    return row;
}

/* Record an outage. If is_back, it has ended and `by` is the stream that now accepts the writes. */
static void note_outage(struct watch *watch, const struct service *service, struct instant now,
                        const char *by, bool is_back)
{
    struct review_outage *row = watch->open != NULL ? outage_row(watch->open, service) : NULL;
    /* A pause after the recovery, such as a failback's, does not prolong the outage. */
    if (row == NULL ||
        (is_set(row->to) && is_set(watch->calm) && instant_after(service->from, watch->calm) > 0)) {
        return;
    }
    row->out_ns += instant_after(now, service->from);
    row->to = is_back ? now : (struct instant){0};
    if (service->error != NULL) {
        free(row->error);
        row->error = copy_text(service->error);
    }
    free(row->after);
    row->after = is_back ? copy_text(by) : NULL;
}

static void take_success(struct watch *watch, struct service *service, struct instant now,
                         const char *by)
{
    if (service->is_out) {
        note_outage(watch, service, now, by, true);
        service->is_out = false;
    }
    if (!text_equal(service->by, by)) {
        if (service->by != NULL && watch->open != NULL && !is_set(watch->open->promoted)) {
            watch->open->promoted = now;
        }
        free(service->by);
        service->by = copy_text(by);
    }
    service->good = now;
    free(service->error);
    service->error = NULL;
}

static void take_failure(const struct watch *watch, struct service *service, struct instant now)
{
    bool was_good = is_set(service->good);
    if (!was_good && !is_set(service->bad)) {
        service->bad = now;
    }
    struct instant since = was_good ? service->good : service->bad;
    if (!service->is_out && instant_after(now, since) >= OUT_NS) {
        service->is_out = true;
        service->is_older = !was_good && instant_after(since, watch->begin) <= FIRST_PROBE_NS;
        service->from = since;
    }
}

/*
 * In a calm period, the last success can be 10 s old. Such a pause is no failure, so the failures must last by
 * themselves. If a region's trouble has set the probes off, that also dates the outage.
 */
static void take_write_failure(const struct watch *watch, struct service *service,
                               struct instant now, int64_t after_ns)
{
    if (is_set(service->good) &&
        (!is_set(service->bad) || instant_after(service->good, service->bad) >= 0)) {
        int64_t pause_ns = instant_after(now, service->good);
        service->bad = now;
        service->was_paused = pause_ns > ERROR_AFTER_NS + NS_PER_S / 2;
        if (service->was_paused && pause_ns > after_ns && watch->open != NULL &&
            !is_set(watch->calm)) {
            service->good = instant_before(now, after_ns);
        }
    }
    if (!service->was_paused || instant_after(now, service->bad) >= ERROR_AFTER_NS) {
        take_failure(watch, service, now);
    }
}

static void take_write(struct watch *watch, const struct evt_write *write, struct instant now)
{
    struct service *service = find_service(watch, true, write->subject, NULL, write->account_key);
    if (service == NULL) {
        return;
    }
    if (write->result == WRITE_ERROR && !text_equal(service->error, write->detail)) {
        free(service->error);
        service->error = copy_text(write->detail);
    }
    switch (write->result) {
    case WRITE_TAKEN:
    case WRITE_STORED:
        take_success(watch, service, now, write->stream);
        break;
    case WRITE_NO_RESPONDERS:
    case WRITE_TIMEOUT:
    case WRITE_ERROR:
        take_write_failure(watch, service, now,
                           write->result == WRITE_TIMEOUT ? TIMEOUT_AFTER_NS : ERROR_AFTER_NS);
        break;
    case WRITE_DENIED:
        break;
    }
}

static void take_probe(struct watch *watch, const struct evt_probe *probe, struct instant now)
{
    struct service *service =
        probe->region != NULL ? find_service(watch, false, probe->name, probe->region, NULL) : NULL;
    if (service == NULL) {
        return;
    }
    switch (probe->result) {
    case PROBE_OK:
    case PROBE_SLOW:
        take_success(watch, service, now, NULL);
        break;
    case PROBE_UNEXPECTED:
    case PROBE_HTTP5XX:
    case PROBE_REFUSED:
    case PROBE_RESET:
    case PROBE_TIMEOUT:
    case PROBE_TLS:
        take_failure(watch, service, now);
        break;
    case PROBE_UNRESOLVED:
    case PROBE_ERROR:
        break;
    }
}

static void take_fault(struct watch *watch, const struct evt_fault *fault, struct instant now)
{
    if (fault->is_ok && fault->words != NULL) {
        struct fault_note *note = &watch->faults[watch->fault_count++ % WATCH_FAULTS];
        note->when = now;
        text_copy(note->words, sizeof(note->words), fault->words);
    }
}

void watch_services(struct watch *watch, const struct event *event, struct instant now)
{
    if (event->type == EVT_WRITE) {
        take_write(watch, &event->u.write, now);
    } else if (event->type == EVT_PROBE) {
        take_probe(watch, &event->u.probe, now);
    } else if (event->type == EVT_FAULT) {
        take_fault(watch, &event->u.fault, now);
    } else if (event->type == EVT_STREAM_CONFIG && watch->open != NULL &&
               !is_set(watch->open->fenced) &&
               subjects_are_fenced(event->u.stream_config.subjects)) {
        watch->open->fenced = now;
    }
}

void watch_end_services(struct watch *watch, struct instant until, struct instant now)
{
    for (size_t i = 0; i < watch->service_count; i++) {
        if (watch->services[i].is_out && instant_after(until, watch->services[i].from) >= 0) {
            note_outage(watch, &watch->services[i], now, NULL, false);
        }
    }
}

void watch_skip(struct watch *watch)
{
    memset(watch->leads, 0, sizeof(watch->leads));
    for (size_t i = 0; i < watch->service_count; i++) {
        watch->services[i].good = watch->services[i].bad = (struct instant){0};
        watch->services[i].is_out = false;
    }
}

void watch_destroy(struct watch *watch)
{
    if (watch == NULL) {
        return;
    }
    for (size_t i = 0; i < watch->service_count; i++) {
        free(watch->services[i].name);
        free(watch->services[i].region);
        free(watch->services[i].by);
        free(watch->services[i].error);
        free(watch->services[i].account_key);
    }
    review_forget_losses(watch);
    free(watch);
}

void review_free_outages(struct review_incident *incident)
{
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        struct review_outage *row = &incident->outages[i];
        free(row->name);
        free(row->region);
        free(row->before);
        free(row->error);
        free(row->after);
        free(row->account_key);
    }
    free(incident->outages);
}
