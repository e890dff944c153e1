/*
 * survey_system.c - find the watchers that are connected to the system account.
 *
 * How:   CONNZ lists that account's connections with their names, so a watcher of any release is found.
 *        A watcher serves its requests through its own region.
 * See:   src/core/guards/logins/check_privileges.c; tests/integration/setup/printed_logins.py
 */
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"
#include "survey_impl.h"

#define WATCHER_CONNECTION "farshore watcher"
#define CONNECTIONS_MOST 1024 /* of one server */

struct search {
    bool is_found, is_cut;
};

static void take_connections(void *context, struct json_span reply)
{
    struct search *search = context;
    search->is_cut = search->is_cut || json_u64(reply, "data.total") > CONNECTIONS_MOST;
    for (struct json_list list = json_list(reply, "data.connections"); json_list_object(&list);) {
        search->is_found = search->is_found || json_is_text(list.item, "name", WATCHER_CONNECTION);
    }
}

static enum tri search_region(struct survey *survey, size_t region)
{
    const struct survey_link *link = survey->asked[region].way;
    struct search search = {0};
    if (link == NULL || link->system_account[0] == '\0' || link->is_connz_denied ||
        (link->publish != NULL &&
         !permission_allows(json_span_text(link->publish), SYS_PING_CONNZ))) {
        return TRI_UNKNOWN;
    }
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "acc", link->system_account);
    json_int(&out, "limit", CONNECTIONS_MOST);
    bool is_whole = survey_gather(survey, region, SYS_PING_CONNZ, &out, take_connections, &search);
    return search.is_found ? TRI_YES : is_whole && !search.is_cut ? TRI_NO : TRI_UNKNOWN;
}

void survey_find_system_watchers(struct survey *survey)
{
    const struct ready_facts *facts = survey->facts;
    for (size_t i = 0; i < facts->region_count; i++) {
        bool has_watcher = false;
        for (uint32_t k = 0; k < facts->server_count; k++) {
            const struct ready_server *server = &facts->servers[k];
            has_watcher = has_watcher || (server->watcher.is_running == TRI_YES &&
                                          text_equal(server->region, facts->regions[i].name));
        }
        survey->has_system_watchers[i] = has_watcher ? search_region(survey, i) : TRI_NO;
    }
}
