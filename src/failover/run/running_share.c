/*
 * running_share.c - a run, for those who look from elsewhere: every other console and wallboard.
 *
 * How:   behind each event of the run its whole state is printed from the model and given to the copy's
 *        thread, which sends the newest.
 * Rules: nothing here holds a step up, and nothing that fails here stops a run: it is said, once.
 * See:   actions/run_copy.h; session_remote_runs.c is the other side; docs/OBSERVER.md "Who acts"
 */
#include <stdio.h>
#include <string.h>

#include "farshore/feeds/run_watch.h"
#include "running_impl.h"

static void say(struct running *running, const char *why)
{
    char text[ERR_TEXT_BYTES];
    if (!running->has_copy_trouble) {
        running->has_copy_trouble = true;
        (void)snprintf(text, sizeof(text),
                       "the journal is not copied into FARSHORE_JOURNAL, the run goes on: %.200s",
                       why);
        session_note(running->order.session, SEV_WARN, "run", text);
    }
}

static void share(struct running *running, const struct evt_run *end)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    run_value_print(session_model(running->order.session), running->host, end, &text);
    if (!text.has_failed && text.length > 0) {
        run_copy_state(running->copy, text.text);
    }
    strbuf_destroy(&text);
}

void running_share_begin(struct running *running, const struct permit *permit,
                         const struct journal *journal)
{
    const struct run_copy_options options = {.api = running->api,
                                             .permit = permit,
                                             .region = running->lock_region,
                                             .run = running->run,
                                             .path = journal_path(journal),
                                             .is_resumed = running->order.story != NULL};
    (void)run_copy_begin(&running->copy, &options, NULL);
}

void running_share(struct running *running)
{
    char why[ERR_TEXT_BYTES];
    if (running->copy != NULL) {
        share(running, NULL);
        if (run_copy_trouble(running->copy, why, sizeof(why))) {
            say(running, why);
        }
    }
}

static void share_end(struct running *running, void *context)
{
    (void)context;
    share(running,
          &(struct evt_run){.state = running_state_of(running), .text = running->report.text});
}

void running_share_end(struct running *running)
{
    struct err err = {0};
    if (running->copy == NULL) {
        return;
    }
    running_on_loop(running, share_end, NULL);
    if (run_copy_end(running->copy, &err) != ST_OK) {
        char *text = running->report.text;
        size_t length = strlen(text);
        (void)snprintf(text + length, sizeof(running->report.text) - length,
                       "; the journal is on this machine alone: %.200s", err.text);
    }
    running->copy = NULL;
}
