/*
 * run_permissions.c - test the logins' permissions before a run sends its first step.
 *
 * Why:   guard G38 sees only new plans, and only permissions that the servers report. A run that is resumed,
 *        or whose login is denied USER.INFO, must not find a permission missing after it deleted a stream.
 * How:   reported permissions are evaluated. Without them, the requests that follow a deletion are tried
 *        (api_try_permission()).
 * See:   tests/integration/setup/permissions.py
 */
#include "run_permissions.h"

#include <stdio.h>

#include "executor.h"
#include "farshore/core/formats/js_api.h"

struct search {
    const struct run_options *options;
    bool is_after_deletion;
    bool is_api_silent;     /* there is no meta leader yet: each try would only time out */
    struct api_reply reply; /* to the last try */
    struct strbuf denied;   /* describes the first denied subject */
};

static bool is_denied_when_tried(struct search *search, const struct step_need *need)
{
    if (!search->is_after_deletion || search->is_api_silent || need->step == NULL) {
        return false;
    }
    struct api *api = api_in_account(search->options->api, need->login->account_key);
    if (!api_try_permission(api, need->step->region, need->subject, &search->reply)) {
        return false;
    }
    search->is_api_silent =
        search->reply.outcome == OUTCOME_UNKNOWN && js_subject_after(need->subject, JS_API) != NULL;
    return search->reply.is_denied;
}

static void take_need(void *context, const struct step_need *need)
{
    struct search *search = context;
    if (need->is_required && search->denied.length == 0 &&
        (need->login->publish != NULL || is_denied_when_tried(search, need))) {
        plan_describe_denied(need, &search->denied);
    }
}

static bool is_to_run(const struct run_options *options, size_t index)
{
    return !run_is_done(options, index) && !run_is_skipped(options, index);
}

/* The end of the range of steps to run from begin on. A step that deletes a stream ends it. */
static size_t find_end(const struct run_options *options, size_t begin)
{
    size_t end = begin + 1;
    while (end < options->step_count && is_to_run(options, end) &&
           !step_subjects_of(options->steps[end - 1].kind)->deletes_stream) {
        end++;
    }
    return end;
}

bool run_is_permitted(const struct run_options *options, struct run_report *report)
{
    struct search search = {.options = options};
    struct api_accounts accounts;
    struct api_permissions logins;
    if (options->api == NULL) {
        return true;
    }
    const char *region = options->steps[report->step].region;
    api_accounts(options->api, region, &accounts);
    api_permissions(options->api, region, &logins);
    strbuf_init(&search.denied, alloc_heap());
    const struct need_search needs = {
        .logins = logins.rows, .login_count = logins.count, .found = take_need, .context = &search};
    for (size_t begin = 0, end = 0; begin < options->step_count; begin = end) {
        end = is_to_run(options, begin) ? find_end(options, begin) : begin + 1;
        if (is_to_run(options, begin)) {
            plan_search_needs(&needs, &options->steps[begin], end - begin);
            search.is_after_deletion |=
                step_subjects_of(options->steps[end - 1].kind)->deletes_stream;
        }
    }
    bool is_permitted = search.denied.length == 0;
    if (!is_permitted) {
        (void)snprintf(report->text, sizeof(report->text),
                       "%.400s; `farshore setup users` prints the permissions", search.denied.text);
    }
    strbuf_destroy(&search.denied);
    api_reply_end(&search.reply);
    api_permissions_end(&logins);
    strbuf_destroy(&accounts.keys);
    return is_permitted;
}
