/*
 * outage_watch.c - read the shared record of an outage, and write it if this process should.
 *
 * How:   the key is polled each second, but only during an outage. Puts are conditional, so the first
 *        writer wins. A console leaves the observer time to be first, and a process that did not
 *        watch the region die leaves time to all that did.
 * Rules: only consoles and observers write; `status`, `plan` and the wallboard change nothing.
 * See:   include/farshore/core/events/outage_record.h; tests/integration/monitoring/one_figure.py
 */
#include "farshore/feeds/outage_watch.h"

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/feeds/run_watch.h"

#define POLL_NS (9 * NS_PER_S / 10) /* every fourth tick */
#define CONSOLE_WAITS_NS (NS_PER_S / 2)
#define GUESS_WAITS_NS (3 * NS_PER_S)
#define RETRY_MOST_NS (30 * NS_PER_S)

static void write_if_needed(struct outage_watch *outage)
{
    const struct outage_watch_options *options = &outage->options;
    enum outage_need need = outage_record_need(options->model, &outage->reading);
    int64_t now_ns = clock_mono_ns();
    if (need == OUTAGE_NEEDS_NOTHING || (need == OUTAGE_NEEDS_STREAMS && outage->is_too_large)) {
        outage->needed_ns = outage->retry_ns = 0;
        return;
    }
    outage->needed_ns = outage->needed_ns != 0 ? outage->needed_ns : now_ns;
    int64_t wait_ns = (options->is_observer ? 0 : CONSOLE_WAITS_NS) +
                      (need == OUTAGE_NEEDS_GUESS ? GUESS_WAITS_NS : 0);
    if (now_ns - outage->needed_ns < wait_ns ||
        now_ns - outage->written_ns < outage->retry_ns + POLL_NS) {
        return;
    }
    outage->written_ns = now_ns;
    outage->retry_ns += outage->retry_ns < RETRY_MOST_NS ? NS_PER_S : 0;
    outage->is_too_large = !run_watch_put_outage(outage->watch, options->model, options->host);
}

static void on_answer(void *context, bool is_read)
{
    struct outage_watch *outage = context;
    outage->is_polling = false;
    outage->read_rows = outage->polled_rows;
    if (is_read && (outage->options.is_observer || outage->options.is_console)) {
        write_if_needed(outage);
    }
    outage->reading = (struct outage_reading){.regions = 0};
}

void outage_watch_begin(struct outage_watch *outage, const struct outage_watch_options *options,
                        struct run_watch *watch)
{
    *outage = (struct outage_watch){.options = *options, .watch = watch};
    run_watch_on_outage(watch, on_answer, outage);
}

bool outage_watch_take(struct outage_watch *outage, const struct event *event)
{
    if (event->type != EVT_OUTAGE && event->type != EVT_OUTAGE_LOSS &&
        event->type != EVT_PAST_STREAM && event->type != EVT_CONSUMER) {
        return false;
    }
    if (outage_record_take(outage->options.model, event, &outage->reading)) {
        outage->options.sink.put(outage->options.sink.context, event);
    }
    return true;
}

/* Never 0, which stands for "not read". */
static size_t count_rows(const struct model *model)
{
    return 1 + view_mirrors(model) + view_kept_consumers(model);
}

static void poll_record(struct outage_watch *outage)
{
    outage->polled_ns = clock_mono_ns();
    outage->polled_rows = count_rows(outage->options.model);
    outage->is_polling = run_watch_poll_outage(outage->watch);
}

void outage_watch_tick(struct outage_watch *outage)
{
    if (clock_mono_ns() - outage->polled_ns >= POLL_NS &&
        outage_record_is_wanted(outage->options.model)) {
        poll_record(outage);
    }
}

bool outage_watch_hurry(struct outage_watch *outage)
{
    const struct model *model = outage->options.model;
    if (!outage_record_is_wanted(model) || outage->read_rows == count_rows(model)) {
        return true;
    }
    if (!outage->is_polling) {
        poll_record(outage);
    }
    return !outage->is_polling;
}
