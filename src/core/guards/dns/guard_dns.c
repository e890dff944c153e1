/*
 * guard_dns.c - may DNS be pointed to the target region, and are the records known?
 *
 * Rules: these guards do not apply if no record is left to change. A provider that does not respond
 *        stops the verb flip, but never a failover, whose streams come first.
 * See:   guard_impl.h; plan_flip.c; tests/unit/core/guard/test_guard_dns.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "core/health/dns/endpoint.h"
#include "core/health/dns/standby_service.h"
#include "core/health/dns/writers.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_dns.h"

#define TTL_MOST_S 60

static bool has_flip(const struct guard_ctx *ctx)
{
    return ctx->plan->lead_count > 0 &&
           (plan_is_only_dns(ctx->plan) || guard_will(ctx, STEP_CHANGES_DNS));
}

/* ---- other controllers of the records ---- */

/* A flip to the primary returns a failover pair to its normal state, which is no reason to warn. */
static bool is_left_to_health_checks(const struct plan_lead *lead)
{
    bool is_pair = text_equal(lead->how, "failover") || text_equal(lead->how, "pinned");
    bool is_restored = text_equal(lead->how, "pinned") || lead->restore_run != NULL;
    return text_equal(lead->how, "pool") ||
           (is_pair && !lead->pins && !(is_restored && lead->is_to_primary));
}

static void find_steered(struct guard_ctx *ctx, const struct plan_lead *lead)
{
    bool is_steered = is_left_to_health_checks(lead);
    if (lead->is_unwell) {
        FIND_REASON(ctx, "unhealthy", NULL, lead->name, GUARD_WARN, lead->age_ns, lead->name, ": ",
                    lead->doubt);
    }
    if (is_steered) {
        bool has_note = lead->doubt != NULL && !lead->is_unwell;
        FIND_REASON(ctx, "steered", NULL, lead->name, GUARD_WARN, lead->age_ns, lead->name,
                    ": health checks of ", lead->provider,
                    " also control this record and may revert the change", has_note ? "; " : "",
                    has_note ? lead->doubt : "");
    } else if (!lead->is_unwell && lead->doubt != NULL) {
        FIND(ctx, GUARD_GO, lead->age_ns, lead->name, ": ", lead->doubt);
        guard_set_check(ctx, GUARD_NOT_CHECKED);
    } else if (lead->pins) {
        FIND(ctx, GUARD_GO, lead->age_ns, lead->name,
             ": the flip pins the failover pair, so no health check can send clients back");
    } else if (!lead->is_unwell &&
               (text_equal(lead->how, "pinned") || text_equal(lead->how, "failover"))) {
        FIND(ctx, GUARD_GO, lead->age_ns, lead->name,
             ": the flip restores the failover pair, so its health checks control it again");
    }
}

/* The model has names in lower case, and with their last dot. */
static bool is_same_name(const char *canonical, const char *name)
{
    for (; *name != '\0'; name++, canonical++) {
        if (*canonical != (*name >= 'A' && *name <= 'Z' ? *name - 'A' + 'a' : *name)) {
            return false;
        }
    }
    return *canonical == '\0' || strcmp(canonical, ".") == 0;
}

/* Does the provider report a private zone for which no server is configured? */
static bool is_unreadable(const struct guard_ctx *ctx, const struct dns_row *row)
{
    bool is_private = dns_is_private(row);
    for (size_t i = 0; i < ctx->facts->record_count; i++) {
        const struct plan_record *record = &ctx->facts->records[i];
        is_private = is_private || (record->is_private && is_same_name(row->name, record->name));
    }
    return is_private && !row->has_servers;
}

/* The record's row, if the lookup of its ownership records has a result that counts; else NULL. */
static const struct dns_row *find_ownership(const struct guard_ctx *ctx,
                                            const struct plan_lead *lead)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; i < model->dns_count; i++) {
        const struct dns_row *row = &model->dns[i];
        if (is_same_name(row->name, lead->name) && text_equal(row->type, lead->type)) {
            bool is_fresh = model_age(model, row->owner_mono_ns) <= 3 * DNS_OWNER_NS;
            bool has_result = row->is_owner_known && (is_fresh || row->owner_txt_name != NULL);
            return has_result && !is_unreadable(ctx, row) ? row : NULL;
        }
    }
    return NULL;
}

static void find_owner(struct guard_ctx *ctx, const struct plan_lead *lead,
                       const struct dns_row *row)
{
    const char *resource = row->owner_resource;
    FIND_REASON(ctx, "external-dns", NULL, lead->name, GUARD_WARN,
                model_age(ctx->model, row->owner_mono_ns), lead->name,
                ": external-dns owns this record and reverts the change at its next sync (owner ",
                row->owner != NULL ? row->owner : "not named", resource != NULL ? ", " : "",
                resource != NULL ? resource : "", ", TXT ", row->owner_txt_name, ")");
    SET_REMEDY(ctx, "Pause the external-dns with that --txt-owner-id: kubectl -n NAMESPACE scale "
                    "deployment external-dns --replicas=0. If its cluster is down, do so as soon "
                    "as it returns. The TXT record stays, so then pass --waive G18.");
    guard_set_console_remedy(
        ctx, "Scale the external-dns with that owner id to 0. If its cluster is down, do so as "
             "soon as it returns.");
}

static void check_steering(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_lead *unchecked = NULL;
    struct ready_number more;
    int64_t moving = 0, unknown = 0;
    int64_t age_ns = 0;
    if (!has_flip(ctx)) {
        return;
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        if (lead->is_there && lead->is_diverted) {
            FIND_REASON(ctx, "unhealthy", NULL, lead->name, GUARD_WARN, lead->age_ns, lead->name,
                        " needs no change, but ", lead->health);
        }
        if (!lead_will_change(lead)) {
            continue;
        }
        const struct dns_row *row = find_ownership(ctx, lead);
        moving++;
        find_steered(ctx, lead);
        if (row == NULL) {
            unchecked = unknown++ == 0 ? lead : unchecked;
        } else if (row->owner_txt_name != NULL) {
            find_owner(ctx, lead, row);
        } else {
            age_ns = wide_later(age_ns, model_age(ctx->model, row->owner_mono_ns));
        }
    }
    if (moving == 0) {
        NOT_APPLICABLE(ctx, "no DNS record changes");
    } else if (unchecked != NULL) {
        NOT_CHECKED(ctx, "external-dns may own ", unchecked->name, unknown > 1 ? " and " : "",
                    unknown > 1 ? ready_print(&more, unknown - 1) : "", unknown > 1 ? " more" : "",
                    ": the lookup of its TXT records has no result");
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, age_ns,
             "no provider health check controls the records, and no external-dns TXT record "
             "claims them");
    }
}

const struct guard guard_steering = {
    .id = "G18",
    .risk = "dns-revert",
    .title = "Risk that DNS is reverted",
    .consequence = "After a failover, DNS may be changed back to {primary} automatically.",
    .judge = check_steering,
    .day = {.check = "dns",
            .remedy = "take the record out of the control of the provider's health checks and of "
                      "external-dns"},
    .verbs = VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .accepts = "that the DNS change may be reverted",
    .remedy =
        "Repair the target's endpoint, or detach the health check from the target's record. Do not "
        "disable a check: Route 53 then counts it as healthy. Or accept the risk with --waive G18.",
    .console_remedy = "Repair the target's endpoint, or detach the health check from the target's"
                      " record. Do not disable a check: Route 53 then counts it as healthy.",
    .go = "No health check of the provider controls the records, or the flip pins a failover pair "
          "or restores it for the primary. No TXT record of external-dns "
          "claims them. Other automation, such as Terraform, cannot be seen.",
    .not_checked = "A health check could not be read, or the lookup of external-dns's TXT records "
                   "has no result. A plan never waits for that lookup.",
    .warn = "Health checks of the provider control a record and may revert it, or already report "
            "the region as unhealthy. Or external-dns owns a record: pause it first.",
};

/* ---- the streams ---- */

/*
 * Does a step of this plan verify that the stream accepts writes, or move it away, before the flip?
 */
static bool is_verified(const struct plan *plan, const struct stream_row *row)
{
    size_t length = strlen(row->stream);
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        bool is_leaving = step_kind_has(step->kind, STEP_MOVES_STREAM) &&
                          !text_equal(step->expect, plan_dns_points_to(plan));
        if ((step->kind == DO_VERIFY || is_leaving) && step->stream != NULL &&
            text_equal(step->account, row->account) &&
            strncmp(step->stream, row->stream, length) == 0 &&
            (step->stream[length] == '\0' || strcmp(step->stream + length, SOURCED) == 0)) {
            return true;
        }
    }
    return false;
}

/*
 * The streams that this plan verifies. Those that return in a failback are not in the region yet.
 */
static int64_t count_verified(const struct plan *plan)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        count += plan->steps[i].kind == DO_VERIFY ? 1 : 0;
    }
    return count;
}

/* Is another mirror promoted in its place, or has G4 or G7 reported that its origin is left out? */
static bool stays_mirror(const struct guard_ctx *ctx, const struct stream_row *mirror)
{
    const struct plan *plan = ctx->plan;
    const char *origin = ctx->model->streams[ctx->model->mirrors[mirror->mirror].origin].stream;
    const struct plan_stream *stream = plan_find_stream(plan, mirror->account, origin);
    if (stream != NULL) {
        return !plan_is_only_dns(plan) &&
               (stream->lack != NULL || !text_equal(stream->mirror, mirror->stream));
    }
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        if (text_equal(fate->stream, origin) && text_equal(fate->account, mirror->account)) {
            return fate->action == FATE_LEAVE_OUT;
        }
    }
    return plan->is_resumed && verb_has(plan->verb, VERB_LOSES_MESSAGES); /* its run left it out */
}

/* Why the clients that follow DNS cannot reach the streams that a planned move leaves; or NULL. */
static const char *find_barrier(const struct guard_ctx *ctx)
{
    const struct model *model = ctx->model;
    uint32_t here = model_find_region(model, plan_present_region(ctx->plan));
    uint32_t there = model_find_region(model, plan_dns_points_to(ctx->plan));
    const struct link_row *links[] = {model_find_link(model, here, there),
                                      model_find_link(model, there, here)};
    if (strategy_is_across_domains(ctx->plan->strategy)) {
        return "it is in another JetStream domain";
    }
    for (size_t i = 0; i < ARRAY_COUNT(links) && model_has_system_account(model); i++) {
        if (links[i] == NULL || (links[i]->state != LINK_UP && links[i]->state != LINK_DEGRADED)) {
            return "the gateways between the regions are not known to be connected";
        }
    }
    enum verdict verdict = model->regions[here].verdict;
    return verdict == VERDICT_OK || verdict == VERDICT_DEGRADED ? NULL
                                                                : "that region is not healthy";
}

static void find_unreachable(struct guard_ctx *ctx, const char *region)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stay_count; i++) {
        const struct plan_stay *stay = &plan->stays[i];
        const char *barrier = stay->is_excepted ? find_barrier(ctx) : NULL;
        if (barrier != NULL) {
            FIND(ctx, GUARD_STOP, 0, stay->stream, " stays in ", plan_present_region(plan),
                 ", out of reach of the clients of ", region, ": ", barrier);
            SET_REMEDY(ctx, "Move that stream too, or leave DNS as it is with --without-dns.");
            guard_set_console_remedy(ctx, "Move that stream too, or move only chosen streams, "
                                          "without DNS: :{verb} NAME,NAME.");
            return;
        }
    }
}

/* Is this the mirror or the fenced origin of a stream that a planned move leaves where it is? */
static bool is_excepted(const struct guard_ctx *ctx, const struct stream_row *row)
{
    const struct plan *plan = ctx->plan;
    const struct stream_row *origin =
        row->mirror != ROW_NONE ? &ctx->model->streams[ctx->model->mirrors[row->mirror].origin]
                                : row;
    for (uint32_t i = 0; i < plan->stay_count; i++) {
        const struct plan_stay *stay = &plan->stays[i];
        if (stay->is_excepted && text_equal(stay->stream, origin->stream) &&
            text_equal(stay->account, row->account)) {
            return true;
        }
    }
    /* A resumed run knows its exceptions only by their lack of steps. */
    return plan->is_resumed && verb_has(plan->verb, VERB_MOVES_LIVE) &&
           (origin != row || row->successor != NULL) && find_barrier(ctx) == NULL;
}

static void find_unprobed(struct guard_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        if (stream->is_promoted && stream->lack != NULL) {
            FIND_REASON(ctx, "no-probe", stream->account, stream->origin, GUARD_STOP, -1,
                        stream->name, " cannot be probed: ", stream->lack);
        }
    }
}

/* Report the streams that should accept writes in the region, and will not. Returns how many will. */
static int64_t check_writers_in(struct guard_ctx *ctx, const char *region, bool is_guessed)
{
    const struct model *model = ctx->model;
    uint32_t to = model_find_region(model, region);
    int64_t ready = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        enum writer_state state = writer_state_of(model, i, to, is_guessed);
        if (state == WRITER_NONE || (state == WRITER_MIRROR && stays_mirror(ctx, row))) {
            continue;
        }
        if (state == WRITER_READY || is_verified(ctx->plan, row)) {
            ready++;
        } else if (!is_excepted(ctx, row)) {
            FIND_REASON(ctx, "no-writes", row->account, row->stream, GUARD_STOP, 0, row->stream,
                        " does not accept writes in ", region,
                        state == WRITER_MIRROR ? ": it is a mirror there" : ": it is fenced");
        }
    }
    return ready;
}

static void check_detour(struct guard_ctx *ctx, const char *region)
{
    const char *home = ctx->model->regions[dns_home(ctx->model)].name;
    const struct endpoint endpoint = endpoint_of(ctx->model, ctx->to);
    if (endpoint_is_failing(&endpoint) || endpoint.state == ENDPOINT_UNKNOWN) {
        FIND(ctx, GUARD_STOP, 0, "the endpoint of ", region,
             endpoint_is_failing(&endpoint) ? " fails: " : " has no recent probe result",
             endpoint.fault);
        SET_REMEDY(ctx, "Repair the endpoint of ", region, " first.");
        return;
    }
    (void)check_writers_in(ctx, home, false);
    if (!guard_has_found(ctx)) {
        FIND_REASON(ctx, "standby", NULL, NULL, GUARD_WARN, 0, "the streams stay in ", home,
                    ", so the clients of ", region, " depend on the gateway",
                    standby_has_workloads(ctx->model, ctx->to, dns_home(ctx->model)) == TRI_NO
                        ? "; some workloads there lack their planned replicas"
                        : "");
        SET_REMEDY(
            ctx,
            "Move the streams too with `farshore plan switchover`, or accept it with --waive G29.");
        guard_set_console_remedy(ctx, "To move the streams too, type :switchover.");
    }
}

static void check_served(struct guard_ctx *ctx)
{
    const char *region = plan_dns_points_to(ctx->plan);
    struct ready_number count;
    if (!has_flip(ctx)) {
        return;
    }
    if (plan_is_only_dns(ctx->plan)) {
        find_unprobed(ctx);
    }
    if (verb_has(ctx->plan->verb, VERB_ONLY_DNS) && standby_serves(ctx->model, ctx->to)) {
        check_detour(ctx, region);
        return;
    }
    bool is_guessed = writers_are_guessed(ctx->model, model_find_region(ctx->model, region));
    int64_t ready = check_writers_in(ctx, region, is_guessed);
    find_unreachable(ctx, region);
    if (guard_has_found(ctx)) {
        return;
    }
    ready = ready > 0 ? ready : count_verified(ctx->plan);
    if (ready == 0) {
        FIND(ctx, GUARD_STOP, -1, "no stream in ", region, " accepts writes");
        return;
    }
    FIND(ctx, GUARD_GO, 0, ready_print(&count, ready), ready == 1 ? " stream in " : " streams in ",
         region, " must pass a write probe before DNS changes",
         is_guessed ? "; unknown which streams were failed over" : "");
}

const struct guard guard_served = {
    .id = "G29",
    .risk = "detour",
    .title = "Writes in the DNS target",
    .consequence = "If {primary} fails, the failover will be refused, because a stream in "
                   "{standby} would accept no writes.",
    .judge = check_served,
    .day = {.remedy = "delete the standby's mirrors that no failover promotes, and unfence its "
                      "fenced streams"},
    .verbs = VERB_CHANGES_DNS,
    .before = STEP_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .accepts = "that clients reach the streams through the gateway",
    .retry = GUARD_RETRY_ALWAYS,
    .remedy = "Move the streams to that region first (`farshore plan failover` or `switchover`), "
              "or leave DNS as it is with --without-dns.",
    .console_remedy = "Move the streams to that region first, with :failover or :switchover.",
    .go = "Each stream of the target region accepts writes, or will after the earlier steps. Write "
          "probes check that right before the flip.",
    .warn = "The verb flip points DNS to a [healthy "
            "standby](dns.md#clients-in-the-standby) of a super-cluster.",
    .stop = "A stream there is still a mirror or is fenced, or the region has no stream. Or a "
            "switchover or "
            "failback excepts a stream that the moved clients could not reach. Or the verb flip "
            "points DNS to a standby whose endpoint fails.",
};

/* ---- the records ---- */

static void check_records(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool is_alone = plan_is_only_dns(plan);
    const struct plan_lead *unconditional = NULL; /* a record without a conditional update */
    struct ready_number count;
    int64_t moving = 0;
    int64_t age_ns = -1;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        if (lead->lack != NULL) {
            FIND_REASON(ctx, "unchanged", NULL, lead->name, is_alone ? GUARD_STOP : GUARD_WARN, -1,
                        lead->name, ": ", lead->lack,
                        is_alone ? "" : "; the record is left unchanged");
        }
        moving += lead_will_change(lead) ? 1 : 0;
        unconditional = lead_will_change(lead) && !lead->is_compared ? lead : unconditional;
        age_ns = lead->age_ns > age_ns ? lead->age_ns : age_ns;
    }
    if (!guard_has_found(ctx) && plan->lead_count > 0) {
        FIND(ctx, GUARD_GO, age_ns, ready_print(&count, moving),
             moving == 1 ? " DNS record changes" : " DNS records change",
             unconditional != NULL ? "; " : "",
             unconditional != NULL ? unconditional->provider : "",
             unconditional != NULL
                 ? " is not known to update conditionally, so each record is read again "
                   "just before its change"
                 : "");
    }
}

const struct guard guard_records = {
    .id = "G30",
    .risk = "records",
    .title = "DNS records and targets",
    .judge = check_records,
    .day = {.check = "dns",
            .remedy = "try again if the provider failed; otherwise correct the record's targets or "
                      "the provider's credentials"},
    .verbs = VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .accepts = "that some DNS records stay unchanged",
    .remedy =
        "If the provider failed or did not respond, try again. Otherwise correct the record's "
        "targets or the provider's credentials (`farshore check`). A "
        "move of streams can go on without that record: --waive G30, or --without-dns.",
    .console_remedy = "Wait for the provider, or correct the record's targets or the provider's "
                      "credentials; :check tests them.",
    .go = "The provider returned each record. A record that changes afterwards is refused at its "
          "step, never overwritten.",
    .warn = "After a move of streams, a record is left unchanged because it could not be read, "
            "does not exist, or has no target.",
    .stop = "The same for the verb flip.",
};

/* The provider's TTL; where it reports none, that of the authoritative servers. -1: unknown. */
static int64_t ttl_of(const struct guard_ctx *ctx, const struct plan_lead *lead)
{
    for (uint32_t i = 0; lead->ttl_s < 0 && i < view_dns_count(ctx->model); i++) {
        struct dns_record_view record;
        view_dns_record(ctx->model, i, &record);
        if (text_equal(record.name, lead->name) && text_equal(record.type, lead->type)) {
            return record.ttl_s;
        }
    }
    return lead->ttl_s;
}

static void find_ttl(struct guard_ctx *ctx, const struct plan_lead *lead)
{
    struct ready_number ttl;
    bool is_long = ttl_of(ctx, lead) > TTL_MOST_S;
    FIND_REASON(ctx, is_long ? "long-ttl" : NULL, NULL, lead->name, is_long ? GUARD_WARN : GUARD_GO,
                lead->age_ns, lead->name, ": resolvers may cache the old address for ",
                ready_print_time(&ttl, ttl_of(ctx, lead) * NS_PER_S),
                is_long ? "; a lower TTL only helps after the old TTL has expired" : "");
}

static void check_ttl(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_lead *longest = NULL;
    if (!has_flip(ctx)) {
        return;
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        if (lead_will_change(lead) && !lead->is_alias && ttl_of(ctx, lead) >= 0) {
            longest = longest == NULL || ttl_of(ctx, lead) > ttl_of(ctx, longest) ? lead : longest;
            if (ttl_of(ctx, lead) > TTL_MOST_S) {
                find_ttl(ctx, lead);
            }
        }
    }
    if (longest != NULL && ttl_of(ctx, longest) <= TTL_MOST_S) {
        find_ttl(ctx, longest);
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        if (lead_will_change(lead) && lead->is_alias) {
            FIND(ctx, GUARD_GO, lead->age_ns, lead->name,
                 " is an alias: its TTL is that of its target, which was not read");
            guard_set_uncheckable(ctx);
        } else if (lead_will_change(lead) && ttl_of(ctx, lead) < 0) {
            NOT_CHECKED(ctx, lead->name, ": neither ", lead->provider,
                        " nor an authoritative server has reported the TTL");
        }
    }
    if (!guard_has_found(ctx)) {
        NOT_APPLICABLE(ctx, "no DNS record changes");
    }
}

const struct guard guard_ttl = {
    .id = "G31",
    .risk = "ttl",
    .title = "DNS TTL",
    .consequence = "After a failover, clients may keep using {primary} for longer than a minute.",
    .judge = check_ttl,
    .day = {.check = "dns", .remedy = "lower the TTL to 60 s or less"},
    .verbs = VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .accepts = "that clients follow DNS only after a long TTL",
    .remedy = "Accept the delay with --waive G31. Lower the TTL before the next move.",
    .console_remedy = "Lower the TTL before the next move.",
    .go = "No TTL exceeds 60 s.",
    .not_checked = "The record is an alias, which has no TTL of its own, or its TTL is unknown.",
    .warn = "A TTL is longer: resolvers send clients to the old region for that long.",
};

/* ---- public endpoints ---- */

static const struct probe_row *find_probe(const struct guard_ctx *ctx, const struct plan_lead *lead)
{
    const struct model *model = ctx->model;
    uint32_t region = model_find_region(model, plan_dns_points_to(ctx->plan));
    for (uint32_t i = 0; i < model->probe_count; i++) {
        const struct probe_row *row = &model->probes[i];
        if (row->region == region && row->pin != NULL && dns_is_host(row->target, lead->name)) {
            return row;
        }
    }
    return NULL;
}

/* Returns whether the probe has a finding. */
static bool find_unreached(struct guard_ctx *ctx, const struct plan_lead *lead,
                           const struct probe_row *probe)
{
    if (probe->mono_ns == NEVER) {
        FIND_REASON(ctx, "unreached", NULL, lead->name, GUARD_WARN, -1, lead->name, " at ",
                    probe->pin, ": no probe result yet");
        guard_day(ctx)->outlook = OUTLOOK_UNOBSERVED;
        return true;
    }
    if (probe->result == PROBE_OK || probe->result == PROBE_SLOW) {
        return false;
    }
    FIND_REASON(ctx, "unreached", NULL, lead->name, GUARD_WARN,
                model_age(ctx->model, probe->mono_ns), lead->name, " at ", probe->pin, ": ",
                name_of(&names_probe_result, probe->result), probe->detail != NULL ? " " : "",
                probe->detail != NULL ? probe->detail : "");
    guard_day(ctx)->outlook = OUTLOOK_HOLDS;
    return true;
}

static void check_reached(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number count;
    int64_t reached = 0, failed = 0, unprobed = 0;
    int64_t age_ns = -1;
    if (!has_flip(ctx)) {
        return;
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        const struct probe_row *probe = lead_will_change(lead) ? find_probe(ctx, lead) : NULL;
        if (probe == NULL) {
            unprobed += lead_will_change(lead) ? 1 : 0;
        } else if (find_unreached(ctx, lead, probe)) {
            failed++;
        } else {
            age_ns = wide_later(age_ns, model_age(ctx->model, probe->mono_ns));
            reached++;
        }
    }
    if (failed == 0 && reached > 0) {
        FIND(ctx, GUARD_GO, age_ns, ready_print(&count, reached),
             reached == 1 ? " public name responds at a pinned address of "
                          : " public names respond at pinned addresses of ",
             plan_dns_points_to(plan));
    }
    if (unprobed > 0) {
        NOT_CHECKED(ctx, ready_print(&count, unprobed),
                    unprobed == 1 ? " record has" : " records have",
                    " no probe that is pinned to an address of ", plan_dns_points_to(plan));
    } else if (failed + reached == 0) {
        FIND(ctx, GUARD_GO, -1, "no DNS record changes");
        guard_set_check(ctx, GUARD_NOT_APPLICABLE);
    }
}

const struct guard guard_reached = {
    .id = "G32",
    .risk = "endpoint",
    .title = "Public names in the target",
    .consequence = "After a failover, clients may not reach {standby} under its public name.",
    .judge = check_reached,
    .day = {.remedy = "repair the standby's public endpoint"},
    .verbs = VERB_CHANGES_DNS,
    .before = STEP_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .accepts = "that a public name fails in the target",
    .retry = GUARD_RETRY_ALWAYS,
    .remedy = "Repair the region's endpoint, or accept it with --waive G32.",
    .console_remedy = "Repair the region's endpoint.",
    .go = "Each probe of a public name at a pinned address of the region succeeds.",
    .not_checked = "A record has no such probe.",
    .warn = "Such a probe fails.",
};
