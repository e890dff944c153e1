/*
 * survey_route.c - choose the connection for a region's requests, and decide when its replies are
 * in.
 *
 * Why:   a connection may be up but silent, because its server hangs or its loss is not detected
 *        yet. The region may still respond through another.
 * How:   the region's own connection is tried first, then each other view connection once, after
 *        SURVEY_TURN_NS of silence. Servers are counted by name, so that one that missed the ping
 *        but listed its streams cannot hide one that did neither.
 * Rules: across domains there is no other route, because nothing is sent through the link.
 * See:   survey.c; tests/unit/feeds/inventory/test_survey_route.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "survey_impl.h"

#define QUIET_NS (300 * NS_PER_MS) /* after the last reply; at least a round trip */

struct survey_link *survey_next_route(struct survey *survey, size_t region)
{
    struct survey_ping *asked = &survey->asked[region];
    struct survey_link *next = NULL;
    for (size_t i = 0; i < survey->options->login_count; i++) {
        struct survey_link *link = &survey->links[i];
        bool is_tried = (asked->tried & UINT64_C(1) << link->login->region) != 0;
        bool is_own = link->region == &survey->options->regions[region];
        if (link->login->use == SURVEY_VIEW && link->is_up && !is_tried &&
            (is_own || (next == NULL && ready_scope(survey->facts, link->region->name) == NULL))) {
            next = link;
        }
    }
    if (next != NULL) {
        asked->tried |= UINT64_C(1) << next->login->region;
    }
    return next;
}

void survey_note_ping(struct survey_link *link, size_t region, int64_t mono_ns, int64_t trip_ns)
{
    struct survey_ping *asked = &link->survey->asked[region];
    asked->way = asked->way == NULL ? link : asked->way;
    asked->last_mono_ns = mono_ns;
    asked->trip_ns = trip_ns > asked->trip_ns ? trip_ns : asked->trip_ns;
}

enum survey_outcome survey_ping_outcome(const struct survey *survey, size_t region, int64_t now_ns)
{
    const struct survey_ping *asked = &survey->asked[region];
    if (asked->way == NULL) {
        return now_ns - asked->sent_mono_ns < SURVEY_TURN_NS ? SURVEY_WAITING : SURVEY_SILENT;
    }
    int64_t quiet_ns = asked->trip_ns > QUIET_NS ? asked->trip_ns : QUIET_NS;
    return now_ns - asked->last_mono_ns < quiet_ns ? SURVEY_WAITING : SURVEY_QUIET;
}

bool survey_gather(struct survey *survey, size_t region, const char *subject, struct json_out *body,
                   void (*take)(void *context, struct json_span reply), void *context)
{
    const struct ready_facts *facts = survey->facts;
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = SURVEY_TURN_NS};
    struct survey_link *link = survey->asked[region].way;
    struct nats_event *event = NULL;
    uint32_t missing = 0;
    for (uint32_t i = 0; i < facts->server_count; i++) {
        missing += text_equal(facts->servers[i].region, facts->regions[region].name) ? 1 : 0;
    }
    const char *domain = facts->regions[region].domain;
    const char *filter = domain != NULL ? domain : facts->regions[region].name;
    json_text(body, domain != NULL ? "domain" : "cluster", filter);
    json_close(body, '}');
    struct nats_queue *queue = link != NULL ? nats_queue_open(survey->client) : NULL;
    const struct nats_outgoing message = {.subject = subject, .body = body->buf->text};
    bool is_open = queue != NULL && !body->buf->has_failed && !survey_is_stopping(survey) &&
                   nats_queue_send(queue, &link->nats, &message, &options) == ST_OK;
    while (is_open && missing > 0 && nats_queue_next(queue, INT64_MAX, &event) == ST_OK) {
        struct json_span reply = json_span(event->bytes, event->length);
        is_open = event->kind == NATS_EVENT_REPLY;
        if (is_open &&
            json_is_text(reply, domain != NULL ? "server.domain" : "server.cluster", filter) &&
            json_type(reply, "data") == JSON_OBJECT) {
            take(context, reply);
            missing--;
        }
        free(event);
    }
    nats_queue_close(queue);
    return is_open && missing == 0;
}

void survey_count_servers(struct ready_facts *facts, struct ready_region *region)
{
    region->servers = 0;
    region->listed = 0;
    for (uint32_t i = 0; i < facts->server_count; i++) {
        const struct ready_server *server = &facts->servers[i];
        if (server->has_jetstream && server->region != NULL &&
            strcmp(server->region, region->name) == 0) {
            region->servers++;
            region->listed += server->has_listed ? 1 : 0;
        }
    }
}
