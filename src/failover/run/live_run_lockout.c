/*
 * live_run_lockout.c - before a run plans: release a dead region's connections if they keep its logins out.
 *
 * Why:   the whole plan, its guards and its lock need those logins.
 * Rules: the region must be DOWN, and the confirmation phrase must name the verb, the region and the number
 *        of streams of a draft. The rest of the phrase is checked as usual, once the logins work.
 * See:   include/farshore/actions/lockout.h; docs/reference/settings.md "Room for connections"
 */
#include <stdio.h>

#include "farshore/actions/lockout.h"
#include "live_run_impl.h"

struct release {
    struct dead_connections dead;
    bool is_possible, is_confirmed;
};

static void find_dead(struct live_run *live, void *context)
{
    struct release *release = context;
    release->is_possible = dead_connections_find(live_run_model(live),
                                                 live->order.asked->request.verb, &release->dead);
}

static void check_phrase(struct live_run *live, void *context)
{
    struct release *release = context;
    AUTO(plan_destroy_at) struct plan *draft =
        plan_make(live_run_model(live), &live->facts, &live->order.asked->request, alloc_heap());
    release->is_confirmed =
        draft != NULL &&
        dead_connections_are_confirmed(&release->dead, draft, live->order.options->confirm);
}

/* A resumed run was confirmed when it began. */
static bool is_confirmed(struct live_run *live, struct release *release)
{
    if (live->order.logged == NULL) {
        (void)live_run_on_copy(live, check_phrase, release, NULL);
    }
    return live->order.logged != NULL || release->is_confirmed;
}

void live_run_end_lockout(struct live_run *live)
{
    struct release release = {0};
    struct err err = {0};
    char text[2 * ERR_TEXT_BYTES];
    strbuf_init(&release.dead.events, alloc_heap());
    if (live->order.canary == NULL && !live->order.options->reread) {
        live_run_on_loop(live, find_dead, &release);
    }
    if (release.is_possible && lockout_is_in_force(live->api, release.dead.survivor) &&
        is_confirmed(live, &release)) {
        enum fs_status status = lockout_release(live->api, &release.dead, &err);
        live->has_released = status != ST_REFUSED;
        (void)snprintf(text, sizeof(text),
                       "%s the connections of %.64s, which filled an account's limit%s%s",
                       live->has_released ? "released" : "cannot release", release.dead.dead,
                       status != ST_OK ? ": " : "", err.text);
        live_run_say_waiting(live, text);
    }
    strbuf_destroy(&release.dead.events);
}
