/*
 * guard_dns.c - may users be led to that region, and is it known what their records are?
 *
 * Rules: a plan that changes no record, and a run whose flips are over, hears nothing of these guards. A
 *        provider that does not answer stops a flip by itself, and never a failover: its streams come first.
 * See:   guard_impl.h; plan_flip.c; tests/unit/core/guard/test_guard_dns.c
 */
#include <string.h>

#include "core/readiness/writers.h"
#include "farshore/base/text.h"
#include "guard_impl.h"

#define TTL_MOST_S 60

static bool has_flip(const struct guard_ctx *ctx)
{
    return ctx->plan->lead_count > 0 &&
           (verb_has(ctx->plan->verb, VERB_ONLY_DNS) || guard_will(ctx, STEP_CHANGES_DNS));
}

static bool is_moving(const struct plan_lead *lead)
{
    return lead->lack == NULL && !lead->is_there;
}

/* ---- who else changes them ---- */

/* How much there is to say of a record. */
enum steering {
    STEERING_NONE,
    STEERING_DOUBT, /* a health check matters, and says nothing against it */
    STEERING_ACTIVE,
    STEERING_UNTOLD,
    STEERING_UNWELL,
};

static enum steering steering_of(const struct plan_lead *lead)
{
    bool is_steered = text_equal(lead->how, "failover") || text_equal(lead->how, "pool");
    if (!is_moving(lead) || (!is_steered && lead->doubt == NULL)) {
        return STEERING_NONE;
    }
    return lead->is_unwell       ? STEERING_UNWELL
           : !is_steered         ? STEERING_DOUBT
           : lead->doubt != NULL ? STEERING_UNTOLD
                                 : STEERING_ACTIVE;
}

static void check_steering(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_lead *lead = NULL; /* the first of those of which there is most to say */
    enum steering most = STEERING_NONE;
    if (!has_flip(ctx)) {
        return;
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        enum steering steering = steering_of(&plan->leads[i]);
        lead = steering > most ? &plan->leads[i] : lead;
        most = steering > most ? steering : most;
    }
    switch (most) {
    case STEERING_NONE:
        FIND(ctx, GUARD_GO, 0,
             "nobody else is known to; controllers like external-dns are not asked");
        break;
    case STEERING_DOUBT:
    case STEERING_UNWELL:
        FIND(ctx, most == STEERING_DOUBT ? GUARD_GO : GUARD_WARN, lead->age_ns, lead->name, ": ",
             lead->doubt);
        break;
    case STEERING_ACTIVE:
    case STEERING_UNTOLD:
        FIND(ctx, GUARD_WARN, lead->age_ns, lead->name, ": health checks of ", lead->provider,
             " steer it, too, and may turn it back", lead->doubt != NULL ? "; " : "",
             lead->doubt != NULL ? lead->doubt : "");
        break;
    }
}

const struct guard guard_steering = {
    .id = "G18",
    .title = "no other automation steers the records",
    .judge = check_steering,
    .verbs = VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .remedy = "Disable the provider's health checks for the record, or accept it with --waive G18.",
    .go = "No health check of the provider controls the records.",
    .warn = "Health checks of the provider control a record and may revert it, or already report "
            "the region as unhealthy.",
};

/* ---- the streams ---- */

/* Does a step of this plan see it take writes, or move it away, before anybody is led there? */
static bool is_verified(const struct plan *plan, const struct stream_row *row)
{
    size_t length = strlen(row->stream);
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        bool is_leaving = step_kind_has(step->kind, STEP_MOVES_STREAM) &&
                          !text_equal(step->expect, plan_led_to(plan));
        if ((step->kind == DO_VERIFY || is_leaving) && step->stream != NULL &&
            text_equal(step->account, row->account) &&
            strncmp(step->stream, row->stream, length) == 0 &&
            (step->stream[length] == '\0' || strcmp(step->stream + length, SOURCED) == 0)) {
            return true;
        }
    }
    return false;
}

/* Streams that steps of this plan see take writes: those that come home are no streams of that region before. */
static int64_t count_verified(const struct plan *plan)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        count += plan->steps[i].kind == DO_VERIFY ? 1 : 0;
    }
    return count;
}

static void check_served(struct guard_ctx *ctx)
{
    const struct model *model = ctx->model;
    const char *region = plan_led_to(ctx->plan);
    uint32_t to = model_find_region(model, region);
    struct ready_number count;
    int64_t ready = 0;
    if (!has_flip(ctx)) {
        return;
    }
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        if (verb_has(ctx->plan->verb, VERB_ONLY_DNS) && stream->is_promoted &&
            stream->lack != NULL) {
            FIND(ctx, GUARD_STOP, -1, stream->name, " cannot be probed: ", stream->lack);
            return;
        }
    }
    bool is_guessed = writers_are_guessed(model, to);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        enum writer_state state = writer_state_of(model, i, to, is_guessed);
        bool is_ready = state == WRITER_READY ||
                        (state != WRITER_NONE && is_verified(ctx->plan, &model->streams[i]));
        if (state != WRITER_NONE && !is_ready) {
            FIND(ctx, GUARD_STOP, 0, model->streams[i].stream, " takes no writes in ", region,
                 state == WRITER_MIRROR ? ": it is a mirror there" : ": it is fenced");
            return;
        }
        ready += is_ready ? 1 : 0;
    }
    ready = ready > 0 ? ready : count_verified(ctx->plan);
    FIND(ctx, ready > 0 ? GUARD_GO : GUARD_STOP, ready > 0 ? 0 : -1,
         ready > 0 ? ready_print(&count, ready) : "no stream", " of ", region,
         ready > 0 ? ": each is asked by a write probe before the flip" : " takes any writes",
         ready > 0 && is_guessed ? "; which of them moved there nobody told" : "");
}

const struct guard guard_served = {
    .id = "G29",
    .title = "where users are led every stream takes writes",
    .judge = check_served,
    .verbs = VERB_CHANGES_DNS,
    .before = STEP_CHANGES_DNS,
    .retry = GUARD_RETRY_ALWAYS,
    .remedy = "Move the streams to that region first (`farshore plan failover` or `switchover`), "
              "or leave DNS as it is with --without-dns.",
    .go = "Each stream of the target region accepts writes, or will after the earlier steps. Write "
          "probes check that right before the flip.",
    .stop = "A stream there is still a mirror or is fenced, or the region has no stream.",
};

/* ---- the records ---- */

/* The first that cannot be led there, and how many more: all of them stay. */
static void find_lacking(struct guard_ctx *ctx, const struct plan_lead *first, int64_t count)
{
    struct ready_number more;
    bool is_alone = verb_has(ctx->plan->verb, VERB_ONLY_DNS);
    FIND(ctx, is_alone ? GUARD_STOP : GUARD_WARN, -1, first->name, ": ", first->lack,
         is_alone    ? ""
         : count > 1 ? "; it stays as it is, and so do "
                     : "; it stays as it is",
         is_alone || count < 2 ? "" : ready_print(&more, count - 1),
         is_alone || count < 2 ? "" : " more");
}

static void check_records(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_lead *lacking = NULL;
    const struct plan_lead *loose = NULL; /* somebody may come in between */
    struct ready_number count;
    int64_t moving = 0;
    int64_t lacks = 0;
    int64_t age_ns = -1;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        lacking = lead->lack != NULL && lacking == NULL ? lead : lacking;
        lacks += lead->lack != NULL ? 1 : 0;
        moving += is_moving(lead) ? 1 : 0;
        loose = is_moving(lead) && !lead->is_compared ? lead : loose;
        age_ns = lead->age_ns > age_ns ? lead->age_ns : age_ns;
    }
    if (lacking != NULL) {
        find_lacking(ctx, lacking, lacks);
    } else if (plan->lead_count > 0) {
        FIND(ctx, GUARD_GO, age_ns, ready_print(&count, moving), " records change",
             loose != NULL ? "; " : "", loose != NULL ? loose->provider : "",
             loose != NULL ? " compares nothing: read once more right before" : "");
    }
}

const struct guard guard_records = {
    .id = "G30",
    .title = "each record is known, and gets its configured targets",
    .judge = check_records,
    .verbs = VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .remedy = "Correct the record's targets or the provider's credentials (`farshore check`). A "
              "move of streams can go on without that record: --waive G30, or --without-dns.",
    .go = "The provider returned each record. A record that changes afterwards is refused at its "
          "step, never overwritten.",
    .warn = "After a move of streams, a record is left unchanged because it could not be read, "
            "does not exist, or has no target.",
    .stop = "The same for the verb flip.",
};

static void check_ttl(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_lead *worst = NULL;
    struct ready_number ttl;
    if (!has_flip(ctx)) {
        return;
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        if (is_moving(lead) && (worst == NULL || lead->ttl_s > worst->ttl_s)) {
            worst = lead;
        }
    }
    if (worst == NULL) {
        FIND(ctx, GUARD_GO, 0, "no record changes");
        return;
    }
    if (worst->is_alias) {
        FIND(ctx, GUARD_GO, worst->age_ns, worst->name,
             " is an alias: old answers live as long as those of what it names");
        return;
    }
    bool is_long = worst->ttl_s > TTL_MOST_S;
    FIND(ctx, is_long ? GUARD_WARN : GUARD_GO, worst->age_ns, worst->name,
         ": old answers live for ", ready_print_time(&ttl, worst->ttl_s * NS_PER_S),
         is_long ? "; a lower TTL helps only once the old one is over" : "");
}

const struct guard guard_ttl = {
    .id = "G31",
    .title = "old answers are forgotten within a minute",
    .judge = check_ttl,
    .verbs = VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .remedy = "Accept the delay with --waive G31. Lower the TTL before the next move.",
    .go = "No TTL exceeds 60 s, or the record is an alias, which has none.",
    .warn = "A TTL is longer: resolvers send clients to the old region for that long.",
};

/* ---- the way that users go ---- */

static const struct probe_row *find_probe(const struct guard_ctx *ctx, const struct plan_lead *lead)
{
    const struct model *model = ctx->model;
    uint32_t region = model_find_region(model, plan_led_to(ctx->plan));
    for (uint32_t i = 0; i < model->probe_count; i++) {
        const struct probe_row *row = &model->probes[i];
        if (row->region == region && row->pin != NULL && lead_is_host(row->target, lead->name)) {
            return row;
        }
    }
    return NULL;
}

static void check_reached(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number count;
    int64_t asked = 0;
    int64_t age_ns = -1;
    if (!has_flip(ctx)) {
        return;
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        const struct probe_row *probe = is_moving(lead) ? find_probe(ctx, lead) : NULL;
        if (probe == NULL) {
            continue;
        }
        bool is_told = probe->mono_ns != NEVER;
        age_ns = is_told ? model_age(ctx->model, probe->mono_ns) : -1;
        if (!is_told || (probe->result != PROBE_OK && probe->result != PROBE_SLOW)) {
            FIND(ctx, GUARD_WARN, age_ns, lead->name, " at ", probe->pin, ": ",
                 is_told ? name_of(&names_probe_result, probe->result) : "not answered yet",
                 is_told && probe->detail != NULL ? " " : "",
                 is_told && probe->detail != NULL ? probe->detail : "");
            return;
        }
        asked++;
    }
    FIND(ctx, GUARD_GO, age_ns,
         asked > 0 ? ready_print(&count, asked)
                   : "not asked: no probe goes to a public name at a pinned address of ",
         asked > 0 ? " public names answer at pinned addresses of " : "", plan_led_to(plan));
}

const struct guard guard_reached = {
    .id = "G32",
    .title = "the region answers to the public names",
    .judge = check_reached,
    .verbs = VERB_CHANGES_DNS,
    .before = STEP_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .retry = GUARD_RETRY_ALWAYS,
    .remedy = "Repair the region's endpoint, or accept it with --waive G32.",
    .go = "Each probe of a public name at a pinned address of the region succeeds, or there is no "
          "such probe.",
    .warn = "Such a probe fails.",
};
