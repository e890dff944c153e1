/*
 * kube_watchdog.c - end the holds of autoscalers, and pause the controllers of a cluster that returns.
 *
 * How:   each round compares the clusters with the run's journal, using the goals and requests of the
 *        run's own steps. What a dead cluster contains is unknown until it returns, so the Applications
 *        are found then, from the marks on the scaled workloads.
 * Rules: it takes no lock, because it must not delay the fences of a returning region. It only pauses,
 *        scales up to the confirmed plan, and restores what the run saved.
 * See:   tests/integration/kubernetes/argocd.py, nack.py and scalers.py
 */
#include "farshore/failover/kube_watchdog.h"

#include <stdio.h>
#include <string.h>

#include "farshore/actions/kube_goal.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/config_kube.h"
#include "farshore/config/disk_check.h"
#include "farshore/config/state_folder.h"
#include "farshore/connect/kube_connect.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/views/view_kube.h"
#include "farshore/feeds/kube_object.h"
#include "farshore/session/run_history.h"

#define STABLE_NS (30 * NS_PER_S) /* for the returned controllers to start, and to try an undo */
#define OWNERS_MOST 8
#define CLIENTS 3 /* the two regions, and Argo CD's own cluster */

struct watchdog_client {
    char region[KUBE_STEP_NAME_BYTES];
    struct kube_client *client;
    bool is_failing; /* in this round, so it gets no further request */
};

struct kube_watchdog {
    const struct kube_watchdog_options *options;
    const struct journal_state *run;
    struct watchdog_client clients[CLIENTS];
    struct kube_response response; /* of the last request */
    bool is_unsettled;             /* in this round, something was changed or could not be read */
    char error[ERR_TEXT_BYTES];    /* the last one that was reported */
};

/* ---- what the run has left ---- */

static bool read_step(const struct journal_step *logged, enum plan_kind kind, struct kube_step *out)
{
    return logged->plan.kind == kind && kube_step_read(&logged->plan, out);
}

/* How long after the run's end the step's hold lasts; -1 if it is no hold that ends by itself. */
static int64_t hold_ns_of(const struct journal_step *logged)
{
    int64_t ms = -1;
    (void)json_get_i64(json_span_text(plan_step_value(&logged->plan, KUBE_STEP_HOLD)), "", &ms);
    return logged->plan.kind == DO_KUBE_HOLD && logged->state != STEP_NOT_STARTED && ms >= 0 &&
                   ms < INT64_MAX / 2 / NS_PER_MS
               ? ms * NS_PER_MS
               : -1;
}

static bool has_holds(const struct journal_state *run)
{
    for (size_t i = 0; i < run->step_count; i++) {
        if (hold_ns_of(&run->steps[i]) >= 0) {
            return true;
        }
    }
    return false;
}

static const char *argocd_host(const struct config *config, const struct journal_state *run,
                               const char *target)
{
    return config->kubernetes.argocd.hub.context != NULL ? KUBE_HUB
           : text_equal(target, run->head.to)            ? run->head.from
                                                         : run->head.to;
}

static bool is_operable(const struct config *config, const char *region)
{
    const struct config_kube_cluster *cluster = config_kube_cluster(config, region);
    return cluster != NULL && cluster->operate_context != NULL &&
           config_kube_has_step(config, "freeze");
}

static bool is_at_risk(const struct config *config, const struct journal_state *run, size_t at,
                       struct kube_step *workload)
{
    return run->steps[at].state == STEP_DONE &&
           read_step(&run->steps[at], DO_KUBE_READY, workload) && workload->deployer[0] != '\0' &&
           is_operable(config, argocd_host(config, run, run->steps[at].plan.region));
}

/* Has a failover moved streams, without a step that stops the old region's NACK? */
static bool has_left_nack(const struct config *config, const struct journal_state *run)
{
    bool has_moved = false;
    for (size_t i = 0; i < run->step_count; i++) {
        const struct journal_step *logged = &run->steps[i];
        struct kube_step step;
        if (read_step(logged, DO_KUBE_FREEZE, &step) && logged->state == STEP_DONE &&
            kube_step_is_of(&step, KUBE_NACK_DEPLOYMENT) &&
            text_equal(logged->plan.region, run->head.from)) {
            return false;
        }
        has_moved = has_moved ||
                    (logged->state == STEP_DONE && (step_kind_has(logged->plan.kind, STEP_FENCES) ||
                                                    logged->plan.kind == DO_PROMOTE));
    }
    return has_moved && config->kubernetes.nack != NULL && text_equal(run->head.verb, "failover") &&
           is_operable(config, run->head.from);
}

bool kube_watchdog_is_needed(const struct config *config, const struct journal_state *run)
{
    struct kube_step workload;
    bool is_needed = (run->state == RUN_DONE && has_holds(run)) || has_left_nack(config, run);
    for (size_t i = 0; i < run->step_count && !is_needed; i++) {
        is_needed = is_at_risk(config, run, i, &workload);
    }
    return is_needed && run->state != RUN_STOPPED;
}

/* ---- requests ---- */

static void report_error(struct kube_watchdog *dog, const char *region, const char *text)
{
    char line[ERR_TEXT_BYTES];
    (void)snprintf(line, sizeof(line), "%.64s: %.400s; trying again", region, text);
    if (strcmp(line, dog->error) != 0) {
        text_copy(dog->error, sizeof(dog->error), line);
        dog->options->report(dog->options->context, line);
    }
    dog->is_unsettled = true;
}

static struct watchdog_client *client_of(struct kube_watchdog *dog, const char *region)
{
    struct watchdog_client *found = dog->clients;
    struct err err = {0};
    while (found < dog->clients + CLIENTS - 1 && found->region[0] != '\0' &&
           strcmp(found->region, region) != 0) {
        found++;
    }
    text_copy(found->region, sizeof(found->region), region);
    if (found->client == NULL && !found->is_failing &&
        kube_connect(&found->client, dog->options->config, region, KUBE_IDENTITY_OPERATOR, &err) !=
            ST_OK) {
        report_error(dog, region, err.text);
        found->is_failing = true;
    }
    return found;
}

/* Returns true with the object in dog->response; false if it is absent, or the request failed. */
static bool call(struct kube_watchdog *dog, const char *region, const struct strbuf *path,
                 const char *patch)
{
    struct watchdog_client *client = client_of(dog, region);
    const struct kube_request request = {.method = patch != NULL ? KUBE_PATCH : KUBE_GET,
                                         .path = path->text,
                                         .body = patch,
                                         .timeout_ns = dog->options->config->kubernetes.timeout_ns};
    if (client->is_failing || path->has_failed) {
        dog->is_unsettled = true;
        return false;
    }
    enum kube_outcome outcome = kube_call(client->client, &request, &dog->response);
    if (outcome != KUBE_OK && dog->response.status != 404) {
        report_error(dog, region, dog->response.message);
        client->is_failing = outcome != KUBE_REJECTED;
    }
    return outcome == KUBE_OK;
}

static bool read_object(struct kube_watchdog *dog, const char *region, const struct kube_step *step)
{
    TEXT_BUF(path);
    kube_step_put_path(step, &path);
    return call(dog, region, &path, NULL);
}

static void send_patch(struct kube_watchdog *dog, const char *region, const struct strbuf *path,
                       const char *patch)
{
    char line[ERR_TEXT_BYTES];
    struct err err = {0};
    uint64_t number = 0;
    (void)snprintf(line, sizeof(line), "PATCH %.500s", path->text);
    const struct journal_request intent = {
        .step = KUBE_WATCHDOG_STEP, .region = region, .subject = line, .body = patch};
    if (journal_intent(dog->options->journal, &intent, &number, &err) != ST_OK) {
        report_error(dog, region, err.text);
        return;
    }
    bool is_done = call(dog, region, path, patch);
    const struct journal_answer answer = {.outcome = is_done ? OUTCOME_OK
                                                     : dog->response.outcome == KUBE_REJECTED
                                                         ? OUTCOME_REFUSED
                                                         : OUTCOME_UNKNOWN,
                                          .text = dog->response.message,
                                          .took_ns = dog->response.elapsed_ns};
    (void)journal_answer(dog->options->journal, number, &answer, NULL);
}

/* Send the step's request if the object needs it. The next round reads the result. */
/* Has a later run on this machine, such as the failback, begun to resume controllers in the old region? */
static bool is_superseded(const struct journal_state *run)
{
    char folder[PLACE_BYTES];
    struct plan_past past;
    bool is_found = false;
    if (run->head.cluster == NULL || !state_folder("runs", folder, sizeof(folder))) {
        return false;
    }
    plan_past_read(folder, run->head.cluster, &past);
    for (size_t i = 0; i < past.run_count; i++) {
        const struct journal_state *later = past.runs[i];
        for (size_t k = 0; later->begun_at_ns > run->begun_at_ns && k < later->step_count; k++) {
            const struct journal_step *step = &later->steps[k];
            is_found |= step->plan.kind == DO_KUBE_UNFREEZE && step->state != STEP_NOT_STARTED &&
                        text_equal(step->plan.region, run->head.from);
        }
    }
    plan_past_end(&past);
    return is_found;
}

static void reach_goal(struct kube_watchdog *dog, const char *region, const struct kube_step *step)
{
    struct kube_goal goal;
    char line[ERR_TEXT_BYTES];
    if (!read_object(dog, region, step) ||
        !kube_goal_read(step, &(struct kube_history){0}, json_span_buf(&dog->response.body),
                        &goal) ||
        goal.state == KUBE_GOAL_REACHED ||
        (step->kind != DO_KUBE_UNFREEZE && is_superseded(dog->run))) {
        return;
    }
    dog->is_unsettled = true;
    if (goal.state != KUBE_GOAL_NEEDS_REQUEST) {
        report_error(dog, region, goal.text);
        return;
    }
    TEXT_BUF(path);
    TEXT_BUF(body);
    (void)kube_goal_put_request(step, &goal, NULL, NULL, &path, &body);
    (void)snprintf(line, sizeof(line), "%.64s: %s %s/%s/%.100s, because %.200s", region,
                   step->kind == DO_KUBE_FREEZE  ? "pausing"
                   : step->kind == DO_KUBE_SCALE ? "scaling"
                                                 : "resuming",
                   step->resource, step->namespace, step->name, goal.text);
    dog->options->report(dog->options->context, line);
    if (!body.has_failed) {
        send_patch(dog, region, &path, body.text);
    }
}

/* ---- pausing ---- */

static bool make_freeze(const struct kube_ref *ref, struct kube_step *out)
{
    *out = (struct kube_step){.kind = DO_KUBE_FREEZE, .verb = "failover"};
    text_copy(out->api, sizeof(out->api), kube_api_of(ref->kind).api);
    text_copy(out->resource, sizeof(out->resource), kube_api_of(ref->kind).resource);
    text_copy(out->namespace, sizeof(out->namespace), ref->namespace);
    text_copy(out->name, sizeof(out->name), ref->name);
    return kube_step_is_name(out->namespace) && kube_step_is_name(out->name);
}

static bool decode_object(struct kube_watchdog *dog, const char *region,
                          const struct kube_step *step, enum kube_kind kind,
                          struct kube_object *out)
{
    if (!read_object(dog, region, step)) {
        return false;
    }
    struct json_reader in = json_reader(json_span_buf(&dog->response.body));
    return kube_object_read(&in, kind, out);
}

/*
 * Pause a deployer and its owners, the outermost first. With is_remote, one that deploys to its own
 * cluster only has the same name, and is left alone. Returns false if there is none.
 */
static bool pause_deployer(struct kube_watchdog *dog, const char *region, const char *deployer,
                           bool is_remote)
{
    struct kube_step chain[OWNERS_MOST];
    struct kube_object object;
    struct kube_ref ref;
    char room[KUBE_DEPLOYER_BYTES];
    size_t count = 0;
    while (deployer != NULL && count < OWNERS_MOST &&
           kube_parse_deployer(deployer, dog->options->config->kubernetes.argocd.namespace, room,
                               &ref) &&
           make_freeze(&ref, &chain[count]) &&
           decode_object(dog, region, &chain[count], ref.kind, &object) &&
           !(count == 0 && is_remote && object.event.u.kube_app.destination == NULL)) {
        deployer = object.event.u.kube_app.owner;
        count++;
    }
    for (size_t i = count; i-- > 0;) {
        reach_goal(dog, region, &chain[i]);
    }
    return count > 0;
}

static void pause_nack(struct kube_watchdog *dog)
{
    const struct config *config = dog->options->config;
    const char *region = dog->run->head.from;
    char namespace[CONFIG_NAMESPACE_BYTES];
    struct kube_object object;
    struct kube_step step;
    config_kube_nack_namespace(config, namespace);
    const struct kube_ref ref = {.kind = KUBE_NACK_DEPLOYMENT,
                                 .namespace = namespace,
                                 .name = strchr(config->kubernetes.nack, '/') + 1};
    if (make_freeze(&ref, &step) && decode_object(dog, region, &step, ref.kind, &object)) {
        reach_goal(dog, region, &step);
        (void)pause_deployer(dog, region, object.event.u.kube_managed.deployer, false);
    }
}

/* The controller may have been quicker than this watchdog, so the replicas are checked too. */
static void protect_workloads(struct kube_watchdog *dog)
{
    const struct config *config = dog->options->config;
    for (size_t i = 0; i < dog->run->step_count; i++) {
        const char *target = dog->run->steps[i].plan.region;
        struct kube_step step;
        if (is_at_risk(config, dog->run, i, &step) &&
            pause_deployer(dog, argocd_host(config, dog->run, target), step.deployer, true)) {
            step.kind = DO_KUBE_SCALE;
            reach_goal(dog, target, &step);
        }
    }
}

/* Returns true once each hold has ended. */
static bool end_holds(struct kube_watchdog *dog)
{
    dog->is_unsettled = false;
    for (size_t i = 0; i < dog->run->step_count; i++) {
        const struct journal_step *logged = &dog->run->steps[i];
        struct kube_step step;
        if (hold_ns_of(logged) < 0 || !read_step(logged, DO_KUBE_HOLD, &step)) {
            continue;
        }
        if (dog->run->state != RUN_DONE ||
            clock_wall_ns() - dog->run->last_at_ns < hold_ns_of(logged)) {
            return false;
        }
        step.kind = DO_KUBE_UNFREEZE;
        reach_goal(dog, logged->plan.region, &step);
    }
    return !dog->is_unsettled;
}

bool kube_watchdog_work(const struct kube_watchdog_options *options)
{
    struct kube_watchdog dog = {.options = options};
    int64_t unsettled_ns = clock_mono_ns();
    bool are_paused = false, are_released = false;
    while (!(are_paused && are_released) && !options->is_over(options->context)) {
        dog.run = options->read_run(options->context);
        dog.is_unsettled = false;
        for (size_t i = 0; i < CLIENTS; i++) {
            dog.clients[i].is_failing = false;
        }
        if (dog.run->state == RUN_STOPPED) { /* it was aborted */
            are_paused = are_released = true;
            break;
        }
        if (!are_paused) {
            if (has_left_nack(options->config, dog.run)) {
                pause_nack(&dog);
            }
            protect_workloads(&dog);
            unsettled_ns = dog.is_unsettled ? clock_mono_ns() : unsettled_ns;
            are_paused = clock_mono_ns() - unsettled_ns > STABLE_NS;
        }
        are_released = are_released || end_holds(&dog);
        wait_sleep(DELAY_KUBE_ROUND_NS);
    }
    for (size_t i = 0; i < CLIENTS; i++) {
        kube_close(dog.clients[i].client);
    }
    kube_response_end(&dog.response);
    return are_paused && are_released;
}
