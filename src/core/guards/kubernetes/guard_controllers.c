/*
 * guard_controllers.c - would a controller in Kubernetes undo what the plan does to streams or DNS?
 *
 * See: include/farshore/core/views/view_kube.h; tests/unit/core/guards/kubernetes/test_kube_guards.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/views/view_kube.h"

/* True if the space-separated list contains the name. Trailing dots of DNS names are ignored. */
static bool is_listed(const char *words, const char *name)
{
    size_t wanted = name != NULL ? strlen(name) : 0;
    wanted -= wanted > 0 && name[wanted - 1] == '.' ? 1 : 0;
    while (wanted > 0 && words[0] != '\0') {
        size_t length = strcspn(words, " ");
        size_t bare = length - (length > 0 && words[length - 1] == '.' ? 1 : 0);
        if (bare == wanted && memcmp(words, name, wanted) == 0) {
            return true;
        }
        words += length + (words[length] == ' ' ? 1 : 0);
    }
    return false;
}

static bool changes_dns(const struct guard_ctx *ctx)
{
    return guard_will(ctx, STEP_CHANGES_DNS);
}

static bool changes_streams(const struct guard_ctx *ctx)
{
    return guard_will(ctx, STEP_CHANGES_META) && !plan_is_only_dns(ctx->plan);
}

/* The plan's record or stream that the controller manages; NULL if none. */
static const char *find_managed(const struct plan *plan, bool is_dns, const char *targets)
{
    for (uint32_t i = 0; is_dns && i < plan->lead_count; i++) {
        if (!plan->leads[i].is_there && is_listed(targets, plan->leads[i].name)) {
            return plan->leads[i].name;
        }
    }
    for (uint32_t i = 0; !is_dns && i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (is_listed(targets, stream->origin) || is_listed(targets, stream->mirror)) {
            return is_listed(targets, stream->origin) ? stream->origin : stream->mirror;
        }
    }
    return NULL;
}

static void check_region(struct guard_ctx *ctx, const char *name)
{
    size_t region = view_kube_region(ctx->model, name);
    bool has_dns = changes_dns(ctx),
         has_streams = changes_streams(ctx) && !kube_plan_stops_nack(ctx->plan, name);
    struct kube_controller_view view;
    if (region == KUBE_NO_REGION) {
        return;
    }
    for (size_t cursor = 0; view_kube_next_controller(ctx->model, region, &cursor, &view);) {
        bool is_dns = view.controller == KUBE_CONTROLLER_EXTERNAL_DNS;
        if (!(is_dns ? has_dns : view.controller == KUBE_CONTROLLER_NACK && has_streams)) {
            continue;
        }
        const char *who = is_dns ? "external-dns" : "NACK";
        const char *managed =
            view.targets != NULL ? find_managed(ctx->plan, is_dns, view.targets) : NULL;
        if (managed != NULL) {
            FIND_REASON(ctx, is_dns ? "external-dns" : "nack", NULL, managed, GUARD_WARN,
                        view_kube_list(ctx->model, region, view.ref->kind).age_ns, name, ": ", who,
                        " manages ", managed, " through ", view.ref->namespace, "/", view.ref->name,
                        ", and can undo ", view.undoes);
        } else if (view.targets == NULL && is_dns) {
            NOT_CHECKED(ctx, name, ": external-dns runs as ", view.ref->namespace, "/",
                        view.ref->name, "; unknown whether it manages these records");
        }
    }
    const char *nack = view_kube_config(ctx->model)->nack;
    if (has_streams && nack != NULL &&
        view_kube_list(ctx->model, region, KUBE_NACK_DEPLOYMENT).state != KUBE_LIST_OK) {
        FIND_REASON(ctx, "nack", NULL, name, GUARD_WARN, 0, name, ": NACK (", nack,
                    ") cannot be stopped now, and may move its streams back when it returns");
    }
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        enum kube_list_state state = view_kube_list(ctx->model, region, kind).state;
        if ((kind == KUBE_DNS_ENDPOINT ? has_dns : has_streams && kube_is_nack_object(kind)) &&
            state != KUBE_LIST_OK && state != KUBE_LIST_NOT_INSTALLED) {
            NOT_CHECKED(ctx, name, ": the objects of NACK and external-dns cannot be listed");
            return;
        }
    }
}

static void check_controllers(struct guard_ctx *ctx)
{
    if (view_kube_config(ctx->model) == NULL || (!changes_dns(ctx) && !changes_streams(ctx))) {
        return;
    }
    check_region(ctx, ctx->plan->from);
    check_region(ctx, ctx->plan->to);
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0,
             "neither a running NACK nor a DNSEndpoint of external-dns manages what the plan "
             "changes");
    }
}

const struct guard guard_controllers = {
    .id = "G45",
    .risk = "controller",
    .title = "NACK and external-dns",
    .judge = check_controllers,
    .day = {.check = "controllers",
            .remedy =
                "for NACK, set kubernetes.nack, and preventUpdate on its objects in the primary, "
                "then accept the rest; for external-dns, take the record out of the DNSEndpoint"},
    .verbs = VERB_PROMOTES | VERB_DEMOTES | VERB_ONLY_FENCES | VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .accepts = "that NACK or external-dns may undo the change",
    .remedy = "Set kubernetes.nack, so that a move stops NACK, or change the DNSEndpoint. For a "
              "dead region use --waive G45. Unless its objects have preventUpdate, keep NACK from "
              "starting there until the watchdog has scaled it to 0.",
    .console_remedy = "Set kubernetes.nack, so that a move stops NACK, or change the DNSEndpoint."
                      " Keep a dead region's NACK from starting until the watchdog has scaled it "
                      "to 0.",
    .go = "NACK is stopped, or none of its objects names a stream of the plan; and no DNSEndpoint "
          "names one of its "
          "records.",
    .warn = "One does, so its controller can put the old configuration or values back. NACK "
            "creates a missing stream even with `preventUpdate`.",
    .not_checked = "These objects cannot be listed; or external-dns runs in a watched namespace, "
                   "and may take its records from Services or Ingresses.",
};
