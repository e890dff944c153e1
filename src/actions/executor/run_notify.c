/*
 * run_notify.c - what a run says of its steps to whoever listens.
 *
 * See:   run.c; include/farshore/actions/run.h
 */
#include "executor.h"

void run_tell(const struct run *run, size_t index, const struct journal_answer *outcome)
{
    const struct run_hooks *hooks = &run->options->hooks;
    struct run_news news = {.step = index, .plan = &run->options->steps[index]};
    if (hooks->told == NULL) {
        return;
    }
    if (outcome != NULL) {
        news.has_ended = true;
        news.outcome = outcome->outcome;
        news.code = outcome->code;
        news.took_ns = outcome->took_ns;
        news.text = outcome->text;
    }
    hooks->told(hooks->context, &news);
}

void run_tell_undone(const struct run *run, size_t index)
{
    const struct run_hooks *hooks = &run->options->hooks;
    const struct run_news news = {
        .step = index, .plan = &run->options->steps[index], .is_undone = true, .text = ""};
    if (hooks->told != NULL) {
        hooks->told(hooks->context, &news);
    }
}

void run_tell_progress(void *context, const char *text)
{
    const struct run *run = context;
    const struct run_hooks *hooks = &run->options->hooks;
    const struct run_news news = {
        .step = run->index, .plan = &run->options->steps[run->index], .text = text};
    if (hooks->told != NULL) {
        hooks->told(hooks->context, &news);
    }
}
