/*
 * lockout.c - get into an account whose connection limit a dead region has filled.
 *
 * Rules: the events get no reply, so the logins themselves are the read-back.
 * See:   include/farshore/actions/lockout.h; tests/integration/deployments/settings.py
 */
#include "farshore/actions/lockout.h"

#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/login_refusal.h"

#define CONNECT_NS (5 * NS_PER_S)
#define ADMIT_NS (10 * NS_PER_S) /* a refused login is tried again every second */

/* Under the mutex. is_refused: for the limit; otherwise, its first attempt has not ended. */
static bool has_link(const struct api_pool *pool, const char *region, bool is_refused)
{
    for (size_t i = 0; i < pool->link_count; i++) {
        const struct api_link *link = &pool->links[i];
        if (link->use == API_USE_APP && !link->is_up && text_equal(link->region, region) &&
            (is_refused ? login_refusal_of(link->status.reason) == LOGIN_ACCOUNT_FULL
                        : link->status.reason[0] == '\0')) {
            return true;
        }
    }
    return false;
}

/* Wait until no such link is left. Returns whether one is refused then. */
static bool await_links(struct api_pool *pool, const char *region, bool is_refused,
                        int64_t until_ns)
{
    LOCK_SCOPE(&pool->mutex);
    while (has_link(pool, region, is_refused) && api_wait_until(pool, until_ns)) {
    }
    return has_link(pool, region, true);
}

bool lockout_is_in_force(struct api *api, const char *region)
{
    return await_links(api->pool, region, false, api->pool->opened_ns + CONNECT_NS);
}

static enum fs_status publish(struct api *api, const char *region, const char *event,
                              struct err *err)
{
    char key[ACCOUNT_BYTES] = "", subject[ACCOUNT_BYTES + 32];
    API_REPLY(reply);
    (void)json_get_text(json_span_text(event), "acc", key, sizeof(key));
    (void)snprintf(subject, sizeof(subject), DEAD_CONNECTIONS_PREFIX "%s" DEAD_CONNECTIONS_SUFFIX,
                   key);
    const struct api_request request = {.region = region,
                                        .is_system = true,
                                        .subject = subject,
                                        .body = event,
                                        .is_unanswered = true};
    TRY(api_send(api, &request, &reply, err));
    if (reply.is_unsent) {
        return err_set(err, ST_REFUSED, "%s", reply.text);
    }
    return ST_OK;
}

enum fs_status lockout_release(struct api *api, const struct dead_connections *dead,
                               struct err *err)
{
    TEXT_BUF(event);
    for (const char *line = dead->events.text; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        strbuf_reset(&event);
        strbuf_put_bytes(&event, line, length);
        TRY(strbuf_check(&event, err));
        TRY(publish(api, dead->survivor, event.text, err));
        line += length + 1;
    }
    if (await_links(api->pool, dead->survivor, true, clock_mono_ns() + ADMIT_NS)) {
        return err_set(err, ST_TIMEOUT,
                       "the limit is still reached: raise it, allow operator.sys to publish "
                       "to " DEAD_CONNECTIONS_PREFIX "*" DEAD_CONNECTIONS_SUFFIX
                       ", or wait until 4 minutes after the crash");
    }
    return ST_OK;
}
