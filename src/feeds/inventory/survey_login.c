/*
 * survey_login.c - the requests that test each login and establish its account.
 *
 * How:   a login requests USER.INFO itself. When that is denied, or the server is before 2.10, a view
 *        connection looks the login's connection up with CONNZ.
 * Rules: each request is sent twice at most.
 * See:   include/farshore/core/formats/account.h; tests/integration/setup/check_accounts.py
 */
#include "survey_impl.h"

#include "farshore/core/formats/js_api.h"

static bool has_answered(const struct survey_link *link)
{
    switch (link->login->use) {
    case SURVEY_VIEW:
        /* With the system account, the servers' replies are its test. */
        return link->has_user || !link->survey->options->has_no_system_account;
    case SURVEY_OBSERVE:
        return link->has_user;
    case SURVEY_SYS:
        return link->has_user && link->has_ping;
    case SURVEY_APP:
        break;
    }
    return link->has_user && link->has_info && link->has_names;
}

static void send_plain(struct survey_link *link, const char *subject, const char *body,
                       enum survey_kind kind)
{
    (void)survey_send(link, subject, body, &(struct survey_request){.kind = kind});
}

void survey_query_logins(struct survey *survey, bool again)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        struct survey_link *link = &survey->links[i];
        if (!link->is_up || (again && (has_answered(link) || link->is_forbidden))) {
            continue;
        }
        if (!link->has_user) {
            send_plain(link, SYS_USER_INFO, "", SURVEY_USER);
        }
        if (link->login->use == SURVEY_SYS && !link->has_ping) {
            send_plain(link, SYS_PING, "", SURVEY_SYS_PING);
        } else if (link->login->use == SURVEY_APP && !link->has_info) {
            send_plain(link, JS_ACCOUNT_INFO, "", SURVEY_INFO);
        }
        if (link->login->use == SURVEY_APP && !link->has_names) {
            send_plain(link, JS_STREAM_NAMES, "{}", SURVEY_NAMES);
        }
    }
}

/* The view connection to look a link up with, if the link needs that; else NULL. */
static struct survey_link *lookup_view(const struct survey *survey, const struct survey_link *link)
{
    bool needs_account = link->login->use == SURVEY_APP || link->login->use == SURVEY_OBSERVE;
    struct survey_link *found = NULL;
    if (!needs_account || !link->is_up || link->account.key[0] != '\0' || link->client_id == 0) {
        return NULL;
    }
    for (size_t i = 0; i < survey->options->login_count; i++) {
        struct survey_link *view = &survey->links[i];
        bool is_usable = view->login->use == SURVEY_VIEW && view->is_up && view->has_ping &&
                         !view->is_connz_denied;
        if (is_usable &&
            (view->region == link->region ||
             (found == NULL && ready_scope(survey->facts, link->region->name) == NULL))) {
            found = view;
        }
    }
    return found;
}

void survey_look_up_accounts(struct survey *survey, bool again)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        struct survey_link *link = &survey->links[i];
        bool is_due = again ? link->lookups < 2 : link->has_user && link->lookups == 0;
        struct survey_link *view = is_due ? lookup_view(survey, link) : NULL;
        if (view == NULL) {
            continue;
        }
        TEXT_BUF_IN(body, survey->facts->alloc);
        account_connz_request(link->client_id, &body);
        if (!body.has_failed &&
            survey_send(view, SYS_PING_CONNZ, body.text,
                        &(struct survey_request){.kind = SURVEY_CONNZ, .about = link})) {
            link->lookups = again ? 2 : 1;
        }
    }
}

bool survey_have_logins_answered(const struct survey *survey)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        const struct survey_link *link = &survey->links[i];
        if (link->is_up && !link->is_forbidden &&
            (!has_answered(link) || lookup_view(survey, link) != NULL)) {
            return false;
        }
    }
    return true;
}
