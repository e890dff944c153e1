/*
 * setup_alarms.c - see setup_alarms.h.
 *
 * Why: the servers no longer show that a queue had no consumer, or that an origin reused sequences. A
 *      session learns both from the observer's saved state.
 */
#include "setup_alarms.h"

#include <stdio.h>

#include "farshore/base/text.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_mirror.h"
#include "live_session.h"

static void skip(struct setup_upgrades *upgrades, const char *account_key, const char *origin,
                 const char *why)
{
    for (size_t i = 0; i < upgrades->count; i++) {
        struct setup_upgrade *row = &upgrades->rows[i];
        if (setup_upgrade_replaces(row) && text_equal(row->origin->name, origin) &&
            text_equal(row->account->key, account_key)) {
            setup_upgrade_skip(row, why);
        }
    }
}

static void skip_by_model(const struct model *model, struct setup_upgrades *upgrades)
{
    struct alarm_view alarm;
    struct mirror_view mirror;
    for (size_t at = 0; view_alarm(model, &at, &alarm);) {
        if (alarm.kind == ALARM_JOBS_TAKEN) {
            skip(upgrades, view_account_key(model, alarm.account), alarm.stream,
                 "it may have taken jobs of its queue; follow JOBS TAKEN in \"farshore status\" "
                 "first");
        }
    }
    for (size_t i = 0; i < view_mirrors(model); i++) {
        view_mirror_lag(model, i, &mirror);
        if (mirror.origin_break >= ORIGIN_THROWN_BACK) {
            skip(upgrades, view_account_key(model, mirror.account), mirror.origin,
                 "its origin was rolled back or recreated, so it may have the only copy of "
                 "messages");
        }
    }
}

void setup_skip_alarmed(const struct config *config, struct setup_upgrades *upgrades)
{
    /* is_canary leaves nats.c open, for the connections that setup has already. */
    const struct session_options options = {
        .config = config, .mode = "status", .is_brief = true, .is_canary = true};
    struct live_session live = {0};
    struct err err = {0};
    bool has_replacement = false;
    for (size_t i = 0; i < upgrades->count; i++) {
        has_replacement = has_replacement || setup_upgrade_replaces(&upgrades->rows[i]);
    }
    if (!has_replacement) {
        return;
    }
    bool is_known =
        live_session_open(&live, options, &err) == ST_OK &&
        live_session_look(&live, LIVE_SESSION_DEFAULT_NS, true, AGREE_FOR_STATUS, &err) == ST_OK &&
        !live.is_interrupted;
    if (is_known) {
        skip_by_model(session_model(live.session), upgrades);
    }
    for (size_t i = 0; !is_known && i < upgrades->count; i++) {
        struct setup_upgrade *row = &upgrades->rows[i];
        if (setup_upgrade_replaces(row)) {
            row->state = SETUP_MIRROR_UNKNOWN;
            (void)snprintf(row->why, sizeof(row->why), "its alarms could not be read: %.400s",
                           live.is_interrupted ? "interrupted" : err.text);
        }
    }
    live_session_close(&live);
}
