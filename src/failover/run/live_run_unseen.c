/*
 * live_run_unseen.c - after a failover, find the dead region's streams that no server has reported.
 *
 * Why:   a stream that was created just before the outage, or after the observer died, is in no model.
 *        It stays down, and without its row every screen would say that the applications are served.
 * How:   the meta leader lists all streams of an account. The run's stored state takes the unknown ones
 *        to the other processes (handover.h). That list has only names, so a mirror is recognized by
 *        the name that farshore gave it, or else by the row that the observer has handed over.
 * See:   tests/integration/failover/old_evidence.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/wait.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view_account.h"
#include "live_run_impl.h"

struct listing {
    const char *key;     /* of the account */
    const char *names;   /* a JSON array */
    const char *earlier; /* the previous listing; NULL only counts, and posts nothing */
    size_t unknown;
};

static void take_listing(struct live_run *live, void *context)
{
    struct listing *listing = context;
    const struct model *model = live_run_model(live);
    const char *account = view_account_name(model, listing->key);
    enum verdict verdict = live_run_verdict_of(live, live->plan->from);
    struct json_list names = json_list(json_span_text(listing->names), "");
    listing->unknown = 0;
    while ((verdict == VERDICT_SUSPECT || verdict == VERDICT_DOWN) && json_list_string(&names)) {
        char name[STREAM_NAME_BYTES];
        (void)json_get_text(names.item, "", name, sizeof(name));
        struct event event = {
            .type = EVT_UNSEEN_STREAM,
            .u.unseen_stream = {.account = account,
                                .stream = name,
                                .account_key = account != listing->key ? listing->key : NULL,
                                .cluster = live->plan->from}};
        if (coverage_is_own(name) || rehearsal_hides(name) ||
            view_knows_stream(model, &event.u.unseen_stream) ||
            view_is_named_as_mirror(model, account, name, live->plan->from)) {
            continue;
        }
        if (listing->earlier == NULL) {
            listing->unknown++;
        } else if (memmem(listing->earlier, strlen(listing->earlier), names.item.text,
                          names.item.length) != NULL) {
            listing->unknown++;
            bus_put(session_bus(live->order.session), &event);
        }
    }
}

/* Returns false if the meta leader does not respond. */
static bool list_account(struct live_run *live, struct listing *listing)
{
    struct api *api = api_in_account(live->api, listing->key);
    listing->names = plan_query_names(api, live->plan->to, &live->received);
    if (listing->names != NULL) {
        live_run_on_loop(live, take_listing, listing);
    }
    return listing->names != NULL;
}

/* A stream is dead only if it stays both listed and unreported. Returns false if that is unknown. */
static bool post_unseen(struct live_run *live, size_t *found)
{
    const struct plan_logins *logins = &live->received.logins;
    AUTO_FREE struct listing *listings = calloc(logins->count + 1, sizeof(*listings));
    bool is_listed = listings != NULL, has_unknown = false;
    for (size_t i = 0; is_listed && i < logins->count; i++) {
        listings[i].key = logins->keys[i];
        is_listed = list_account(live, &listings[i]);
        has_unknown = has_unknown || listings[i].unknown > 0;
    }
    wait_sleep(is_listed && has_unknown ? DELAY_NEW_STREAM_POLLED_NS : 0);
    for (size_t i = 0; is_listed && i < logins->count; i++) {
        listings[i].earlier = listings[i].names;
        is_listed = listings[i].unknown == 0 || list_account(live, &listings[i]);
        *found += is_listed ? listings[i].unknown : 0;
    }
    return is_listed;
}

void live_run_find_unseen(struct live_run *live)
{
    if (live->plan->verb != VERB_FAILOVER || live->report.result != RESULT_DONE ||
        live->order.canary != NULL || live->order.config->has_no_system_account ||
        !strategy_has_verb(live->plan->strategy, VERB_OFFLINE)) {
        return;
    }
    size_t found = 0;
    bool is_listed = post_unseen(live, &found);
    char *text = live->report.text;
    size_t length = strlen(text);
    if (found > 0) {
        (void)snprintf(
            text + length, sizeof(live->report.text) - length,
            "; STILL DOWN: %zu stream%s that no observer saw, which `farshore status` names", found,
            found == 1 ? "" : "s");
    } else if (!is_listed) {
        (void)snprintf(text + length, sizeof(live->report.text) - length,
                       "; not checked for streams that no observer saw");
    }
}
