/*
 * dead_connections.c - the events that make the surviving servers forget a dead region's connections.
 *
 * Facts: servers keep the counts by the sender's id. With the sequence 0 they apply the event, log it as out
 *        of order, and do not take it for a sign of life. A SHUTDOWN event would also flag the server
 *        offline, after which its streams cannot be fenced. The name is not the server's, so that a peer
 *        which has never seen that server does not list it as online.
 * See:   nats-server events.go remoteConnsUpdate(); tests/integration/deployments/settings.py
 */
#include "farshore/core/plan/dead_connections.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "core/plan/plan_phrase.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_topology.h"

static void put_events(const struct model *model, uint32_t region, const char *key,
                       struct strbuf *events)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != region || row->id == NULL) {
            continue;
        }
        JSON_PUT(events, JSON_TEXT("acc", key),
                 JSON_NESTED("server", JSON_TEXT("name", "farshore"), JSON_TEXT("id", row->id)),
                 JSON_INT("conns", 0), JSON_INT("leafnodes", 0));
        strbuf_put_char(events, '\n');
    }
}

static bool has_account(const struct strbuf *events, const char *key)
{
    for (const char *line = events->text; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        if (json_is_text(json_span(line, length), "acc", key)) {
            return true;
        }
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    return false;
}

bool dead_connections_find(const struct model *model, enum plan_verb verb,
                           struct dead_connections *out)
{
    uint32_t dead = ROW_NONE;
    const char *last = NULL;
    out->survivor[0] = '\0';
    if (!verb_has(verb, VERB_NEEDS_DEATH) || model_is_across_domains(model)) {
        return false;
    }
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.role == ROLE_PRIMARY || region.role == ROLE_STANDBY) {
            bool is_down = region.verdict == VERDICT_DOWN;
            text_copy(is_down ? out->dead : out->survivor, sizeof(out->dead), region.name);
            dead = is_down ? model_find_region(model, region.name) : dead;
        }
    }
    for (uint32_t i = 0; dead != ROW_NONE && i < model->stream_count; i++) {
        const char *key = view_account_key(model, model->streams[i].account);
        if (key != NULL && !text_equal(key, last) && key[strcspn(key, " .*>")] == '\0' &&
            !has_account(&out->events, key)) {
            put_events(model, dead, key, &out->events);
        }
        last = key;
    }
    return out->survivor[0] != '\0' && out->events.length > 0 && !out->events.has_failed;
}

bool dead_connections_are_confirmed(const struct dead_connections *dead, const struct plan *draft,
                                    const char *typed)
{
    if (typed == NULL || draft->lack != NULL || !text_equal(draft->from, dead->dead)) {
        return false;
    }
    TEXT_BUF_IN(start, dead->events.alloc);
    plan_phrase_start(draft, (struct plan_phrase_omits){true, true}, &start);
    return !start.has_failed && strncmp(typed, start.text, start.length) == 0 &&
           (typed[start.length] == '\0' || typed[start.length] == ' ');
}
