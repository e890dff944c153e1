/*
 * survey_watchers.c - ask the watchers beside the servers for their reports.
 *
 * How:   each region's request goes over the connection that reached its servers. Only a server that has
 *        a gate is waited for, so a deployment without watchers takes no longer.
 * See:   include/farshore/core/formats/watcher_report.h; core/guards/recovery/check_watchers.c
 */
#include "farshore/base/text.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/util/wide.h"
#include "survey_impl.h"

void survey_ask_watchers(struct survey *survey)
{
    for (size_t i = 0; i < survey->options->region_count; i++) {
        struct survey_link *link = survey->asked[i].way;
        enum region_role role = survey->options->regions[i].role;
        /* A server logs each request that it denies. */
        if (link != NULL && (role == ROLE_PRIMARY || role == ROLE_STANDBY) &&
            (link->publish == NULL ||
             permission_allows(json_span_text(link->publish), WATCHER_STATUS_SUBJECT)) &&
            survey_send(link, WATCHER_STATUS_SUBJECT, NULL,
                        &(struct survey_request){.kind = SURVEY_WATCHERS, .region = i})) {
            survey->asked[i].are_watchers_asked = true;
        }
    }
}

static const char *keep_if_any(struct ready_facts *facts, const char *text)
{
    return text[0] != '\0' ? ready_text(facts, text) : NULL;
}

void survey_take_watcher(struct survey_link *link, size_t region,
                         const struct nats_message *message)
{
    struct ready_facts *facts = link->survey->facts;
    struct watcher_report report;
    link->has_no_watchers = link->has_no_watchers || message->status == NATS_STATUS_NO_RESPONDERS;
    if (!watcher_report_parse(json_span(message->data, message->length), &report)) {
        return;
    }
    for (uint32_t i = 0; i < facts->server_count; i++) {
        struct ready_server *server = &facts->servers[i];
        /* Two domains may have servers of one name, so a report with the right region wins. */
        if (text_equal(server->name, report.server) &&
            text_equal(server->region, facts->regions[region].name) &&
            !text_equal(server->watcher.region, server->region)) {
            server->watcher = (struct ready_watcher){
                .is_running = TRI_YES,
                .region = ready_text(facts, report.region),
                .store_problem = keep_if_any(facts, report.store_problem),
                .login_problem = keep_if_any(facts, report.login_problem),
                .server_problem = keep_if_any(facts, report.server_problem),
                .lock_account = keep_if_any(facts, report.lock_account),
                .has_disk = report.disk.is_known,
                .free_bytes =
                    wide_add(wide_signed(report.disk.free_bytes), wide_signed(report.held_bytes)),
                .self_fence_ns = report.self_fence_ns,
                .released_early_bytes = wide_signed(report.released_early_bytes)};
            ready_add_expiry(facts, server->name, "the gate's user JWT", report.login.jwt);
            ready_add_expiry(facts, server->name, "the gate's client certificate",
                             report.login.certificate);
        }
    }
}

/* The request to the server's region, if it was sent and not denied; else NULL. */
static const struct survey_ping *find_request(const struct survey *survey,
                                              const struct ready_server *server)
{
    for (size_t i = 0; i < survey->options->region_count; i++) {
        const struct survey_ping *asked = &survey->asked[i];
        if (text_equal(server->region, survey->facts->regions[i].name)) {
            return asked->are_watchers_asked && !asked->way->is_watchers_denied ? asked : NULL;
        }
    }
    return NULL;
}

bool survey_misses_watchers(const struct survey *survey)
{
    for (uint32_t i = 0; i < survey->facts->server_count; i++) {
        const struct ready_server *server = &survey->facts->servers[i];
        const struct survey_ping *asked = find_request(survey, server);
        if (server->has_gate && server->watcher.is_running != TRI_YES && asked != NULL &&
            !asked->way->has_no_watchers) {
            return true;
        }
    }
    return false;
}

void survey_settle_watchers(struct survey *survey)
{
    for (uint32_t i = 0; i < survey->facts->server_count; i++) {
        struct ready_server *server = &survey->facts->servers[i];
        if (server->watcher.is_running != TRI_YES && find_request(survey, server) != NULL) {
            server->watcher.is_running = TRI_NO;
        }
    }
}
