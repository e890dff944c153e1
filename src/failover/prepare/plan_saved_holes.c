/*
 * plan_saved_holes.c - read the observer's samples of what the origins had removed.
 *
 * Rules: it runs beside the other queries, so it has storage of its own.
 * See:   plan_query.h; core/plan/names/plan_holes.c plans from them
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/shared_value.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/failover/plan_query.h"

static bool take_stored(void *context, const char *old, size_t old_bytes, struct strbuf *)
{
    struct plan_live_facts *received = context;
    size_t count = 0;
    received->holes_text = strndup(old, old_bytes);
    struct json_span stored = json_span_text(received->holes_text);
    for (struct json_list list = json_list(stored, HOLES_SAMPLES); json_list_object(&list);) {
        count++;
    }
    received->holes = calloc(count + 1, sizeof(*received->holes));
    for (struct json_list list = json_list(stored, HOLES_SAMPLES);
         received->holes != NULL && json_list_object(&list);) {
        struct plan_holes *row = &received->holes[received->hole_count++];
        (void)json_get_text(list.item, "account", row->account_key, sizeof(row->account_key));
        (void)json_get_text(list.item, "mirror", row->mirror, sizeof(row->mirror));
        row->sample = list.item;
    }
    return false;
}

void plan_fetch_holes(struct api *api, enum plan_verb verb, struct plan_live_facts *received)
{
    const struct shared_value value = {.api = api,
                                       .region = received->lock_region,
                                       .key = SHARED_KEY_HOLES,
                                       .make = take_stored,
                                       .context = received};
    if (verb_has(verb, VERB_LOSES_MESSAGES) && !strategy_is_across_domains(api_strategy(api))) {
        (void)shared_value_read(&value, NULL);
    }
}
