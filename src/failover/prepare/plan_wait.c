/*
 * plan_wait.c - wait for the hold-down time, a meta leader, and the configs of unseen origins.
 *
 * Facts: a server flags a peer offline 150 s after its last STATSZ, and checks every 90 s.
 * Rules: however the wait ends, the guards are evaluated as usual afterwards. They cannot see that a
 *        part of the observer's state is missing, so plan_wait_result() checks that.
 * See:   plan_wait.h; docs/tasks/unprepared.md "Without an observer"
 */
#include "farshore/failover/plan_wait.h"

#include <stdio.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/config/disk_check.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/plan/plan_pending.h"
#include "farshore/core/plan/plan_permissions.h"
#include "farshore/feeds/state_store.h"
#include "farshore/report/command_out.h"
#include "farshore/session/run_history.h"
#include "farshore/session/session_state.h"

#define FLAGGED_NS (245 * NS_PER_S) /* longest time until a crashed peer is flagged offline */
#define SETTLE_NS (15 * NS_PER_S)   /* wait for a verdict, or for one poll of stream configs */
#define REPEAT_NS (30 * NS_PER_S)   /* interval for repeating a progress line */
#define STATE_NS (30 * NS_PER_S)    /* for the rest of the observer's state */
#define SERVER_NS (7 * NS_PER_S)    /* for a slow server; with the first look, until it is DOWN */
#define PROBES_NS (4 * NS_PER_S)    /* for the first write probes, which may not be configured */

enum reason {
    FOR_VERDICT = 1,
    FOR_HOLD = 2,
    FOR_LEADER = 4,
    FOR_CONFIGS = 8,
    FOR_STREAMS = 16,
    FOR_REPORTS = 32,
    FOR_KUBERNETES = 64,
    FOR_LOCK = 128,
    FOR_OFFLINE = 256, /* with FOR_CONFIGS: a meta leader is there to flag the servers */
    FOR_SAMPLES = 512,
    FOR_SERVER = 1024
};

void plan_wait_begin(struct plan_wait *wait, const struct options *options,
                     const struct config *config, const struct plan_request *request,
                     struct api *api)
{
    *wait = (struct plan_wait){.options = options,
                               .config = config,
                               .request = request,
                               .api = api,
                               .begin_ns = clock_mono_ns()};
}

static const char *lock_region_of(const struct plan_wait *wait)
{
    const struct config_region *region = session_lock_region(wait->config);
    return region != NULL ? region->name : NULL;
}

static unsigned reasons_of(const struct plan_wait *wait, const struct plan_pending *pending,
                           int64_t waited_ns)
{
    unsigned reasons = 0;
    bool is_asserted = wait->options->assert_death != NULL;
    if ((pending->needs_streams || pending->unreported != NULL) && waited_ns < SETTLE_NS) {
        return pending->needs_streams ? FOR_STREAMS : FOR_REPORTS;
    }
    if (pending->needs_handover && !is_asserted && waited_ns < SETTLE_NS) {
        return FOR_VERDICT;
    }
    if (pending->needs_verdict && !is_asserted) {
        bool is_holding = pending->hold_left_ns >= 0;
        int64_t most_ns = SETTLE_NS + (is_holding ? wait->config->verdict.hold_ns : 0);
        if (waited_ns >= most_ns) {
            return 0; /* the verdict's guard will stop the plan, so further waiting is useless */
        }
        reasons |= is_holding ? FOR_HOLD : FOR_VERDICT;
    }
    bool is_electing = !pending->has_quorum && waited_ns < WAIT_PLAN_LEADER.limit_ns;
    reasons |= is_electing && pending->needs_leader ? FOR_LEADER : 0;
    if (pending->unlisted > 0 && wait->api != NULL && (pending->has_quorum || is_electing) &&
        waited_ns < FLAGGED_NS) {
        reasons |= FOR_CONFIGS | (pending->has_quorum && wait->has_permissions ? FOR_OFFLINE : 0);
    }
    if (reasons == 0 && pending->slow_server != NULL && waited_ns < SERVER_NS) {
        return FOR_SERVER;
    }
    return reasons == 0 && wait->is_flagging && waited_ns < FLAGGED_NS + SETTLE_NS ? FOR_LOCK
                                                                                   : reasons;
}

/* Rounded up: it is an upper bound. */
static void print_seconds(char out[DURATION_TEXT_BYTES], int64_t ns)
{
    (void)snprintf(out, DURATION_TEXT_BYTES, "%d s", (int)((ns + NS_PER_S - 1) / NS_PER_S));
}

static void put_denied(void *context, const struct step_need *need)
{
    struct strbuf *denied = context;
    if (need->login->publish != NULL && need->is_required && denied->length == 0) {
        plan_describe_denied(need, denied);
    }
}

static void put_offline_command(const struct options *options, const struct plan *plan,
                                struct strbuf *out)
{
    TEXT_BUF(phrase);
    plan_phrase(plan, NULL, 0, &phrase);
    strbuf_put(out, "farshore run offline --from ");
    strbuf_put_shell(out, plan->from);
    strbuf_put(out, " --to ");
    strbuf_put_shell(out, plan->to);
    command_put_config(options->config, out);
    if (options->assert_death != NULL) {
        strbuf_put(out, " --assert-death ");
        strbuf_put_shell(out, options->assert_death);
    }
    if (plan->planned_on != NULL) {
        strbuf_put(out, " --planned-on ");
        strbuf_put_shell(out, plan->planned_on);
    }
    strbuf_put(out, " --reason TEXT --confirm ");
    strbuf_put_shell(out, phrase.text);
}

/* Append the command that ends the wait for the configs, or why there is none. */
static void offer_offline(const struct plan_wait *wait, const struct model *model,
                          struct strbuf *out)
{
    const struct plan_request request = {.verb = VERB_OFFLINE,
                                         .from = wait->plan->from,
                                         .to = wait->plan->to,
                                         .deployment = wait->request->deployment};
    AUTO(plan_destroy_at) struct plan *plan =
        plan_make(model, &(struct plan_facts){0}, &request, alloc_heap());
    TEXT_BUF(denied);
    const struct need_search search = {.logins = wait->permissions.rows,
                                       .login_count = wait->permissions.count,
                                       .lock_region = lock_region_of(wait),
                                       .found = put_denied,
                                       .context = &denied};
    if (plan != NULL && plan->lack == NULL && !plan->has_failed) {
        plan_search_needs(&search, plan->steps, plan->step_count);
        if (denied.length > 0) {
            strbuf_printf(out, "\n`farshore run offline` cannot shorten this wait: %s",
                          denied.text);
        } else {
            strbuf_printf(
                out,
                "\nTo skip the wait for the list, run this now in another terminal. "
                "It flags the servers of %s offline as soon as the region counts as dead:\n     ",
                plan->from);
            put_offline_command(wait->options, plan, out);
        }
    }
}

static void write_news(struct plan_wait *wait, const struct model *model,
                       const struct plan_pending *pending, unsigned reasons, int64_t waited_ns)
{
    char time[DURATION_TEXT_BYTES];
    TEXT_BUF(text);
    const char *from = wait->plan->from;
    if ((reasons & FOR_HOLD) != 0 && verb_has(wait->request->verb, VERB_EVACUATES)) {
        print_seconds(time, pending->hold_left_ns);
        strbuf_printf(&text,
                      "waiting at most %s for the hold: servers of %s are silent (if you know that "
                      "they are dead, --assert-death REASON shortens the hold)",
                      time, from);
    } else if ((reasons & FOR_HOLD) != 0) {
        print_seconds(time, pending->hold_left_ns);
        strbuf_printf(
            &text,
            "waiting at most %s for the hold: %s is silent, and no observer has watched it "
            "(if you know that it is dead, --assert-death REASON skips the hold)",
            time, from);
    } else if ((reasons & FOR_VERDICT) != 0) {
        print_seconds(time, SETTLE_NS - waited_ns);
        strbuf_printf(&text, "waiting at most %s for a verdict on %s", time, from);
    } else if ((reasons & (FOR_STREAMS | FOR_REPORTS)) != 0) {
        print_seconds(time, SETTLE_NS - waited_ns);
        strbuf_printf(&text, "waiting at most %s for the servers of %s to report their streams",
                      time, reasons == FOR_STREAMS ? wait->plan->to : pending->unreported);
    } else if ((reasons & FOR_LEADER) != 0) {
        print_seconds(time, WAIT_PLAN_LEADER.limit_ns - waited_ns);
        strbuf_printf(&text, "waiting at most %s for the meta group to elect a leader", time);
    } else if ((reasons & FOR_SERVER) != 0) {
        print_seconds(time, SERVER_NS - waited_ns);
        strbuf_printf(&text, "waiting at most %s for %s to respond", time, pending->slow_server);
    } else if ((reasons & FOR_KUBERNETES) != 0) {
        strbuf_put(&text, "waiting for the Kubernetes API servers to list their objects");
    } else if ((reasons & FOR_LOCK) != 0) {
        strbuf_put(&text, "waiting for the run of `offline` to release the lock");
    }
    if ((reasons & FOR_CONFIGS) != 0) {
        bool is_dated = pending->silent_ns > waited_ns && pending->silent_ns < FLAGGED_NS;
        print_seconds(time, FLAGGED_NS - (is_dated ? pending->silent_ns : waited_ns));
        strbuf_printf(&text, "%s at most %s for the meta leader to list %u dead stream%s%s",
                      text.length > 0 ? ", and" : "waiting", time, pending->unlisted,
                      pending->unlisted == 1 ? "" : "s",
                      wait->request->verb == VERB_CONSUMERS ? ""
                                                            : " (--stream-config FILE skips that)");
    }
    if ((reasons & FOR_OFFLINE) != 0) {
        offer_offline(wait, model, &text);
    }
    (void)snprintf(wait->news, sizeof(wait->news), "%s", text.text);
}

bool plan_wait_is_state_partial(struct session *session)
{
    return state_store_is_partly_read(session_store(session));
}

/* Other verbs get their streams and consumers from a region that responds. */
static bool needs_whole_state(const struct plan_wait *wait)
{
    return wait->options->for_ns <= 0 &&
           verb_has(wait->request->verb, VERB_NEEDS_DEATH | VERB_RECREATES_CONSUMERS);
}

/* True while the rest of the observer's state is waited for. */
static bool awaits_state(struct plan_wait *wait, int64_t now_ns)
{
    wait->partial_ns = wait->partial_ns != 0 ? wait->partial_ns : now_ns;
    int64_t left_ns = STATE_NS - (now_ns - wait->partial_ns);
    if (left_ns > 0 && wait->state_polls == 1) {
        char time[DURATION_TEXT_BYTES];
        print_seconds(time, left_ns);
        (void)snprintf(wait->news, sizeof(wait->news),
                       "waiting at most %s for the rest of the observer's state", time);
    } else if (left_ns <= 0 && !needs_whole_state(wait)) {
        text_copy(wait->news, sizeof(wait->news),
                  "only a part of the observer's state could be read, so the plan may lack streams "
                  "or consumers");
    }
    return left_ns > 0;
}

enum fs_status plan_wait_result(const struct plan_wait *wait, struct err *err)
{
    if (!wait->is_state_partial || !needs_whole_state(wait)) {
        return ST_OK;
    }
    return err_set(err, ST_REFUSED,
                   "only a part of the observer's state could be read from bucket FARSHORE_STATE, "
                   "so the plan could lack streams or consumers. Try again, or add --for 10s to "
                   "continue with that part");
}

void plan_wait_check(struct plan_wait *wait, const struct model *model, bool is_state_partial)
{
    struct plan_facts facts = {0};
    struct plan_pending pending;
    int64_t now_ns = clock_mono_ns();
    wait->news[0] = '\0';
    wait->is_state_partial = is_state_partial;
    wait->is_over = !is_state_partial || !awaits_state(wait, now_ns);
    if (is_state_partial || wait->options->for_ns > 0) {
        return;
    }
    if (wait->plan != NULL &&
        plan_awaits_samples(model, wait->plan, wait->options->assert_death == NULL)) {
        text_copy(wait->news, sizeof(wait->news),
                  wait->printed != FOR_SAMPLES ? PLAN_WAIT_STALLED : "");
        wait->printed = FOR_SAMPLES;
        wait->is_over = false;
        return;
    }
    plan_take_live_facts(&wait->received, &facts);
    plan_destroy(wait->plan);
    struct plan_request draft = *wait->request;
    draft.is_draft = true;
    wait->plan = plan_make(model, &facts, &draft, alloc_heap());
    if (wait->plan == NULL) {
        return;
    }
    if (wait->plan->awaits_rescue && wait->api != NULL) {
        api_expect_no_leader(wait->api);
    }
    plan_find_pending(model, wait->plan, &pending);
    unsigned reasons = reasons_of(wait, &pending, now_ns - wait->begin_ns);
    if (reasons == 0 && kube_plan_is_pending(model, wait->plan, now_ns - wait->begin_ns)) {
        reasons = FOR_KUBERNETES;
    }
    wait->wants_configs = wait->wants_configs || (reasons & FOR_CONFIGS) != 0;
    /* During an unfinished move the model may know no stream, so fetch the move records first. */
    bool lacks_moves = wait->polls == 0 && wait->api != NULL && wait->plan->lack != NULL &&
                       verb_has(wait->request->verb, VERB_CHANGES_ROLES);
    bool lacks_probes =
        (pending.needs_probes || pending.needs_watchers) && now_ns - wait->begin_ns < PROBES_NS;
    wait->is_over = reasons == 0 && !lacks_moves && !lacks_probes;
    /* Before the first poll it is not known whether the servers list the configs already. */
    if (reasons != 0 && wait->polls > 0 &&
        (reasons != wait->printed || now_ns - wait->printed_ns >= REPEAT_NS)) {
        write_news(wait, model, &pending, reasons, now_ns - wait->begin_ns);
        wait->printed = reasons;
        wait->printed_ns = now_ns;
    }
}

/* The configs appear while the run that brought them still holds the lock, which would be a STOP. */
static bool is_flagging(const struct plan_wait *wait)
{
    struct lock_view lock;
    return lock_read(wait->api, lock_region_of(wait), NULL, &lock, NULL) == ST_OK &&
           lock.state == LOCK_OTHERS && lock_run_has_verb(lock.run, "offline");
}

void plan_wait_poll(struct plan_wait *wait)
{
    bool has_unseen = false;
    if (wait->is_state_partial) {
        wait->state_polls++;
        wait_sleep(WAIT_PLAN_LEADER.pause_ns);
        return;
    }
    if (wait->polls++ > 0) {
        wait_sleep(WAIT_PLAN_LEADER.pause_ns);
    }
    for (uint32_t i = 0; i < wait->plan->stream_count; i++) {
        has_unseen = has_unseen || wait->plan->streams[i].unseen.is_unseen;
    }
    /* A repeated query returns nothing new until the meta leader has flagged a peer offline. */
    bool is_stale = wait->received.origin_count == 0 || wait->plan->has_offline_peer;
    if ((wait->polls == 1 || (has_unseen && is_stale)) && wait->api != NULL) {
        plan_fetch_unseen(wait->api, wait->plan, &wait->received);
    }
    if (wait->wants_configs && !wait->has_permissions) {
        api_permissions(wait->api, wait->plan->to, &wait->permissions);
        wait->has_permissions = true;
    }
    wait->is_flagging = wait->wants_configs && wait->plan->has_offline_peer && is_flagging(wait);
}

void plan_wait_end(struct plan_wait *wait)
{
    api_permissions_end(&wait->permissions);
    plan_destroy(wait->plan);
    wait->plan = NULL;
    plan_live_facts_end(&wait->received);
}

/* ---- for a caller that runs the loop ---- */

struct poll_ctx {
    struct plan_wait *wait;
    struct ev_loop *loop;
    ev_async done;
};

static void *poll_entry(void *context)
{
    struct poll_ctx *poll_ctx = context;
    plan_wait_poll(poll_ctx->wait);
    ev_async_send(poll_ctx->loop, &poll_ctx->done);
    return NULL;
}

static void on_polled(struct ev_loop *loop, ev_async *, int)
{
    ev_break(loop, EVBREAK_ALL);
}

/* Publish the promotions in local journals. False while the deployment is still unidentified. */
static bool publish_successors(struct session *session)
{
    char folder[PLACE_BYTES];
    char cluster[PAST_CLUSTER_BYTES];
    struct plan_past past;
    plan_past_cluster(session_model(session), cluster);
    if (cluster[0] != '\0' && state_folder("runs", folder, sizeof(folder))) {
        plan_past_read(folder, cluster, &past);
        plan_past_publish_successors(&past, session_bus(session));
        plan_past_end(&past);
    }
    return cluster[0] != '\0';
}

void plan_wait_on_loop(struct plan_wait *wait, struct ev_loop *loop, struct session *session,
                       const bool *is_interrupted)
{
    struct poll_ctx poll_ctx = {.wait = wait, .loop = loop};
    pthread_t thread;
    bool has_successors = publish_successors(session);
    ev_async_init(&poll_ctx.done, on_polled);
    ev_async_start(loop, &poll_ctx.done);
    plan_wait_check(wait, session_model(session), plan_wait_is_state_partial(session));
    while (!wait->is_over && !*is_interrupted &&
           thread_start(&thread, poll_entry, &poll_ctx, NULL) == ST_OK) {
        ev_run(loop, 0);
        pthread_join(thread, NULL);
        has_successors = has_successors || publish_successors(session);
        plan_wait_check(wait, session_model(session), plan_wait_is_state_partial(session));
        if (wait->news[0] != '\0') {
            fprintf(stderr, "farshore: %s\n", wait->news);
        }
    }
    ev_async_stop(loop, &poll_ctx.done);
    plan_wait_end(wait);
}
