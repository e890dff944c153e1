/*
 * readiness_survey.c - how much of a region the survey knows.
 *
 * Why:   streams are listed by the servers that hold them. Of a region with a silent server only
 *        some are known: what is there can be judged, what is not there cannot be missed.
 * How:   a region is whole when every server that answered listed its streams, no server that the
 *        model knows of was silent, and the meta group has no peer that nobody has heard: one that
 *        was dead before we began has a name for its leader only, and no region.
 * Rules: partly known raises UNKNOWN and goes on, so that a STOP among what is known is still said.
 */
#include "readiness_survey.h"

#include <string.h>

#include "farshore/base/text.h"

static const struct ready_region *find_region(const struct judge *judge, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < judge->facts->region_count; i++) {
        if (strcmp(judge->facts->regions[i].name, name) == 0) {
            return &judge->facts->regions[i];
        }
    }
    return NULL;
}

static bool has_answered(const struct judge *judge, const char *name)
{
    for (uint32_t i = 0; i < judge->facts->server_count; i++) {
        if (strcmp(judge->facts->servers[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

uint32_t ready_silent_servers(const struct judge *judge, const char *region, const char **first)
{
    uint32_t count = 0;
    *first = NULL;
    for (size_t i = 0; i < view_servers(judge->model); i++) {
        struct server_view server;
        view_server(judge->model, i, &server);
        bool may_hold = server.has_jetstream || server.state != SERVER_UP;
        if (may_hold && server.name != NULL && text_equal(server.region, region) &&
            !has_answered(judge, server.name)) {
            *first = count++ == 0 ? server.name : *first;
        }
    }
    return count;
}

/* Is there a configured region of which no server is known? Peers that nobody has heard are its. */
static bool has_unheard_region(const struct judge *judge)
{
    for (size_t i = 0; i < view_regions(judge->model); i++) {
        struct region_view region;
        view_region(judge->model, i, &region);
        if (region.is_configured && region.servers == 0) {
            return true;
        }
    }
    return false;
}

int64_t ready_unheard_peers(const struct judge *judge)
{
    struct meta_view meta;
    int64_t heard = 0;
    view_meta(judge->model, &meta);
    if (has_unheard_region(judge)) {
        return 0;
    }
    for (size_t i = 0; i < view_servers(judge->model); i++) {
        struct server_view server;
        view_server(judge->model, i, &server);
        /* A silent one is named by the replicas of a stream, and its region is told to be partly
           known; whether it has JetStream is not. */
        heard += server.has_jetstream || server.state != SERVER_UP ? 1 : 0;
    }
    bool is_short = meta.size.trust != TRUST_UNKNOWN && meta.size.number > heard;
    return is_short ? meta.size.number - heard : 0;
}

bool ready_has_region(const struct judge *judge, const char *region)
{
    const struct ready_region *row = find_region(judge, region);
    const char *silent;
    return judge->facts_age_ns >= 0 && row != NULL && row->servers > 0 &&
           row->listed >= row->servers && ready_silent_servers(judge, region, &silent) == 0 &&
           ready_unheard_peers(judge) == 0;
}

bool ready_tells_anything(const struct judge *judge, const char *region)
{
    const struct ready_region *row = find_region(judge, region);
    return judge->facts_age_ns >= 0 && row != NULL && row->servers > 0 && row->listed > 0;
}

/* Did its servers answer, none of them with JetStream? Then there are no streams to know. */
static bool has_no_jetstream(const struct judge *judge, const struct ready_region *region)
{
    bool is_there = false;
    for (uint32_t i = 0; i < judge->facts->server_count; i++) {
        const struct ready_server *server = &judge->facts->servers[i];
        if (text_equal(server->region, region->name)) {
            if (server->has_jetstream) {
                return false;
            }
            is_there = true;
        }
    }
    return is_there && region->servers == 0;
}

const char *ready_unknown_region(const struct judge *judge)
{
    for (uint32_t i = 0; i < judge->facts->region_count; i++) {
        const struct ready_region *region = &judge->facts->regions[i];
        if (!ready_has_region(judge, region->name) && !has_no_jetstream(judge, region)) {
            return region->name;
        }
    }
    return NULL;
}

static void say_partly(struct judge *judge, const struct ready_region *row)
{
    struct ready_number listed;
    struct ready_number servers;
    const char *silent;
    uint32_t count = ready_silent_servers(judge, row->name, &silent);
    int64_t unheard = ready_unheard_peers(judge);
    ready_raise(judge, READY_UNKNOWN);
    if (count == 0 && row->listed >= row->servers) {
        EVIDENCE(judge, ready_print(&listed, unheard),
                 " peers of the meta group were not heard: they may hold streams of ", row->name,
                 "; ");
        return;
    }
    EVIDENCE(judge, "only ", ready_print(&listed, row->listed), " of ",
             ready_print(&servers, row->servers + count), " servers of ", row->name,
             " told their streams", silent != NULL ? ", silent is " : "",
             silent != NULL ? silent : "", count > 1 ? " and others" : "", "; ");
}

bool ready_need_region(struct judge *judge, const char *region)
{
    const struct ready_region *row = find_region(judge, region);
    if (region == NULL) {
        EVIDENCE(judge, "the configuration names no primary or no standby");
        REMEDY(judge, "give each region its role in the configuration");
    } else if (!ready_tells_anything(judge, region)) {
        EVIDENCE(judge, "no server of ", region, " told its streams");
    } else {
        ready_rests_on(judge, judge->facts_age_ns);
        if (!ready_has_region(judge, region)) {
            say_partly(judge, row);
        }
        return true;
    }
    ready_raise(judge, READY_UNKNOWN);
    return false;
}
