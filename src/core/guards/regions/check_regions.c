/*
 * check_regions.c - regions, the meta group's quorum, and versions.
 *
 * Why:   a promotion needs a meta quorum after the primary has failed.
 * Rules: two regions of equal size lose the quorum with either one, unless there is an arbiter.
 *        One more server in the standby also lets the quorum survive the primary, but not the standby.
 *        `rescue` works only if all remaining servers are 2.15 or newer.
 */
#include <string.h>

#include "core/guards/readiness_impl.h"
#include "core/model/model_impl.h"
#include "core/model/wiring.h"
#include "core/util/line.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/views/view_account_api.h"

/* ---- regions ---- */

static enum ready_result result_of(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_OK:
        return READY_GO;
    case VERDICT_DEGRADED:
    case VERDICT_SUSPECT:
        return READY_WARN;
    case VERDICT_FLAPPING:
    case VERDICT_PARTITION:
    case VERDICT_UNREACHABLE:
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
        return READY_STOP;
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        break;
    }
    return READY_UNKNOWN;
}

static bool is_configured(const struct ready_ctx *ctx, const char *name)
{
    for (size_t i = 0; i < view_regions(ctx->model); i++) {
        struct region_view region;
        view_region(ctx->model, i, &region);
        if (text_equal(region.name, name)) {
            return region.is_configured;
        }
    }
    return false;
}

/* True if the region's URLs reach no server, or one that would die with the primary. */
static bool lacks_connection(const struct ready_ctx *ctx, const struct region_view *region)
{
    char in_primary[READY_NAME_BYTES] = "";
    if (region->conn_reason == NULL || ctx->primary == NULL ||
        ready_has_no_urls(ctx, region->name)) {
        return false;
    }
    LINE_ADD(in_primary, sizeof(in_primary), CONN_ELSEWHERE_TEXT, ctx->primary, ",");
    return region->conn == CONN_UP ? strstr(region->conn_reason, in_primary) != NULL
                                   : login_refusal_of(region->conn_reason) == LOGIN_NOT_REFUSED;
}

static bool has_server_url(const struct ready_ctx *ctx, const char *name)
{
    for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
        if (text_equal(ctx->facts->regions[i].name, name)) {
            return ctx->facts->regions[i].has_server_url;
        }
    }
    return false;
}

static void judge_region(struct ready_ctx *ctx, const struct region_view *region)
{
    struct ready_number up;
    struct ready_number all;
    enum ready_result result = result_of(region->verdict);
    if (result == READY_GO && region->servers_up < region->servers) {
        result = READY_WARN; /* a server that never responded does not affect the verdict */
    }
    bool is_running = region->verdict == VERDICT_OK || region->verdict == VERDICT_DEGRADED ||
                      region->verdict == VERDICT_UNREACHABLE;
    if (is_running && text_equal(region->name, ready_acting_region(ctx)) &&
        lacks_connection(ctx, region)) {
        ctx->cause = (struct ready_cause){
            .consequence =
                "This machine has no connection to {regions}, so it cannot run a failover.",
            .fix = "restore its access, such as a VPN or port-forward, or correct the region's "
                   "nats.urls",
            .is_first = true};
        ITEM(ctx, READY_STOP, region->name, region->conn_reason);
        return;
    }
    if (result == READY_GO && ready_has_no_urls(ctx, region->name)) {
        ITEM(ctx, READY_GO, region->name, "OK, queried through the other regions: it has no URLs");
        ADD_REMEDY(ctx, "set nats.urls of ", region->name, ", so that it is monitored directly");
        return;
    }
    if (result == READY_GO && region->conn != CONN_UP) {
        ITEM(ctx, READY_WARN, region->name, "responds only through another region: ",
             region->conn_reason != NULL ? region->conn_reason : "no direct connection");
        return;
    }
    if (result == READY_GO && region->servers > 1 && has_server_url(ctx, region->name)) {
        ctx->cause = (struct ready_cause){
            .consequence = "One server's restart can make {regions} look unreachable, and can keep "
                           "farshore from running a failover there.",
            .fix = "list every server of the region under its nats.urls"};
        ITEM(ctx, READY_WARN, region->name, "has one URL, which reaches only one of its ",
             ready_print(&all, region->servers), " servers");
        return;
    }
    if (result == READY_STOP && text_equal(region->name, ctx->primary)) {
        ctx->cause = (struct ready_cause){
            .consequence = "The primary, {primary}, is down, unstable or cut off, so its streams "
                           "may be unavailable now.",
            .fix = "run `farshore status`, which shows the evidence and the next step"};
    }
    if (result == READY_UNKNOWN || region->servers == 0) {
        ITEM(ctx, result, region->name, name_of(&names_verdict, region->verdict), ": ",
             region->reason[0] != '\0' ? region->reason : "no server has responded yet");
        return;
    }
    ITEM(ctx, result, region->name, name_of(&names_verdict, region->verdict), ", ",
         ready_print(&up, region->servers_up), " of ", ready_print(&all, region->servers),
         " servers respond", region->reason[0] != '\0' && result != READY_GO ? ": " : "",
         result != READY_GO ? region->reason : "");
}

/* The oldest answer of the servers of configured regions, or of those whose version is known. */
static int64_t oldest_answer(const struct ready_ctx *ctx, bool is_of_version)
{
    int64_t oldest_ns = -1;
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        struct version version;
        view_server(ctx->model, i, &server);
        bool is_used = is_of_version ? version_parse(server.version, &version)
                                     : is_configured(ctx, server.region);
        oldest_ns = is_used && server.age_ns > oldest_ns ? server.age_ns : oldest_ns;
    }
    return oldest_ns;
}

static void check_regions(struct ready_ctx *ctx)
{
    for (size_t i = 0; i < view_regions(ctx->model); i++) {
        struct region_view region;
        view_region(ctx->model, i, &region);
        if (region.is_configured) {
            judge_region(ctx, &region);
        }
    }
    ready_note_age(ctx, oldest_answer(ctx, false));
    if (ctx->check->item_count == 0) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "no region is configured");
    } else {
        ready_report_counts(ctx, "regions are OK");
    }
    if (view_account_api_problem(ctx->model) != NULL) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "; ", view_account_api_problem(ctx->model));
    }
    if (ctx->facts->has_lost) {
        ready_raise(ctx, READY_WARN);
        EVIDENCE(ctx,
                 "; responses arrived too fast and some were dropped: the inventory is incomplete");
    }
    if ((ctx->primary == NULL || ctx->standby == NULL) && !wiring_is_stretched(ctx->model)) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "; the configuration names no ",
                 ctx->primary == NULL ? "primary" : "standby");
    }
    if (ctx->check->result != READY_GO) {
        ADD_REMEDY(ctx, "`farshore status` shows the evidence for each region's verdict");
    }
}

const struct ready_check_def ready_check_regions = {
    .id = "regions",
    .title = "regions respond",
    .consequence = "A region is not fully healthy, so a failover may be slow or need a waiver.",
    .stop = "A region is down, unstable or cut off, so the deployment would not survive another "
            "failure.",
    .unknown = COULD_NOT_CHECK("whether every region is healthy"),
    .run = check_regions,
};

/* ---- versions ---- */

static bool is_at_least(const struct version *version, int64_t major, int64_t minor, int64_t patch)
{
    return version_compare(version, &(struct version){major, minor, patch}) >= 0;
}

/* Of the servers that the account's connections and streams have met. */
static bool lowest_endpoint_version(const struct model *model, struct version *out,
                                    const char **text)
{
    bool is_whole = true;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        struct version version;
        if (!version_parse(row->version, &version)) {
            is_whole = is_whole && row->name == NULL;
        } else if (*text == NULL || version_compare(&version, out) < 0) {
            *out = version;
            *text = row->version;
        }
    }
    return is_whole && *text != NULL;
}

/* Of a region that has a domain of its own. */
static bool lowest_version_in(const struct ready_ctx *ctx, const char *region, struct version *out,
                              const char **text)
{
    const struct model *model = ctx->model;
    uint32_t index = model_find_region(model, region);
    bool is_whole = ready_unknown_peers(ctx, region) == 0;
    *text = NULL;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        struct version version;
        if (row->name == NULL || row->region != index) {
            continue;
        }
        if (!version_parse(row->version, &version)) {
            is_whole = false;
        } else if (*text == NULL || version_compare(&version, out) < 0) {
            *out = version;
            *text = row->version;
        }
    }
    return is_whole && *text != NULL;
}

bool ready_lowest_version(const struct ready_ctx *ctx, struct version *out, const char **text)
{
    bool is_whole = view_servers(ctx->model) > 0;
    struct meta_view meta;
    int64_t known = 0;
    *text = NULL;
    if (ctx->strategy->scope(ctx->standby) != NULL) {
        return lowest_version_in(ctx, ctx->standby, out, text);
    }
    if (!view_has_system_account(ctx->model)) {
        return lowest_endpoint_version(ctx->model, out, text);
    }
    view_meta(ctx->model, &meta);
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        struct version version;
        view_server(ctx->model, i, &server);
        if (!version_parse(server.version, &version)) {
            is_whole = false;
            continue;
        }
        known++;
        if (*text == NULL || version_compare(&version, out) < 0) {
            *out = version;
            *text = server.version;
        }
    }
    return is_whole && *text != NULL && meta.size.trust != TRUST_UNKNOWN &&
           known >= meta.size.number;
}

/* Append the names of up to three servers that run this version. */
static void report_servers_of(struct ready_ctx *ctx, const char *version)
{
    struct ready_number room;
    uint32_t count = 0;
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        view_server(ctx->model, i, &server);
        if (text_equal(server.version, version)) {
            count++;
            if (count <= 3) {
                EVIDENCE(ctx, count > 1 ? ", " : "", server.name);
            }
        }
    }
    if (count > 3) {
        EVIDENCE(ctx, " and ", ready_print(&room, (int64_t)count - 3), " more");
    }
}

static void judge_lowest(struct ready_ctx *ctx, const struct version *lowest)
{
    if (!is_at_least(lowest, 2, 9, 0)) {
        ready_raise(ctx, READY_STOP);
        EVIDENCE(ctx, "; older than 2.9, which farshore is not tested with");
        REMEDY(ctx, "upgrade the servers");
        return;
    }
    EVIDENCE(ctx, is_at_least(lowest, 2, 12, 0) ? "; mirrors are promoted in place"
                                                : "; mirrors are promoted through a snapshot");
    if (!is_at_least(lowest, 2, 9, 12)) {
        EVIDENCE(
            ctx,
            "; before 2.9.12 a returning server can lose a fence: the fence watchdog reapplies it");
    } else if (is_at_least(lowest, 2, 12, 0) && !is_at_least(lowest, 2, 12, 7)) {
        ready_raise(ctx, READY_WARN);
        EVIDENCE(ctx, "; before 2.12.7 a promotion can race with a stream leader change");
        REMEDY(ctx, "upgrade to 2.12.7 or newer");
    }
}

/* A mirror is promoted in place or not at all. Returns whether all of the region's versions are known. */
static bool judge_domain(struct ready_ctx *ctx, const char *region, const char *verb,
                         enum ready_result too_old)
{
    struct version lowest = {0};
    const char *text = NULL;
    bool is_whole = lowest_version_in(ctx, region, &lowest, &text);
    if (text == NULL) {
        return false;
    }
    EVIDENCE(ctx, ctx->check->evidence.length > 0 ? "; " : "", "the lowest in ", region, " is ",
             text);
    if (!is_at_least(&lowest, 2, 12, 0)) {
        ready_raise(ctx, too_old);
        EVIDENCE(ctx, ", and a ", verb, " across domains needs 2.12");
    } else if (!is_at_least(&lowest, 2, 12, 7)) {
        ready_raise(ctx, READY_WARN);
        EVIDENCE(ctx, ", and before 2.12.7 a promotion can race with a stream leader change");
    }
    if (!is_at_least(&lowest, 2, 12, 7)) {
        ADD_REMEDY(ctx, "upgrade the servers of ", region, " to 2.12.7 or newer");
    }
    return is_whole;
}

static void judge_newest(struct ready_ctx *ctx, const struct version_span *span)
{
    static const struct ready_cause untested = {
        .consequence = "farshore is not tested with servers this new, so after a failover the "
                       "applications of a large stream wait for its copy."};
    if (version_is_untested(&span->newest)) {
        ready_raise_for(ctx, READY_WARN, untested);
        EVIDENCE(ctx, "; ", span->newest_text, (" is newer than " VERSION_TESTED),
                 ", the newest that this farshore is tested with, so a run does not bridge");
        ADD_REMEDY(ctx, "upgrade farshore, and rehearse with `farshore drill streams`");
    }
}

static void judge_mixed(struct ready_ctx *ctx, const struct version_span *span)
{
    static const struct ready_cause mixed = {
        .consequence = "The servers run different minor versions. A failover works, but no "
                       "stream can move back with its name until they run the same one."};
    char upgrade[VERSION_UPGRADE_BYTES] = "";
    if (!versions_are_mixed(ctx->model)) {
        return;
    }
    ready_raise_for(ctx, READY_WARN, mixed);
    EVIDENCE(ctx, "; the servers cannot move a stream between ", span->oldest_text, " and ",
             span->newest_text, " (G70)");
    uint32_t standby = model_find_region(ctx->model, ctx->standby);
    if (standby != ROW_NONE &&
        scaling_is_ignored(versions_span(ctx->model, standby).oldest_text, span->newest_text)) {
        EVIDENCE(ctx, ", nor add replicas to one in ", ctx->standby,
                 ", so a bucket's new mirror or copy can miss keys until it has caught up");
    }
    versions_add_upgrade(ctx->model, upgrade);
    ADD_REMEDY(ctx, "upgrade ", upgrade, ", skipping no minor version");
}

static void check_versions(struct ready_ctx *ctx)
{
    struct version lowest = {0};
    const char *text = NULL;
    const struct version_span span = versions_span(ctx->model, ROW_NONE);
    bool is_whole = ready_lowest_version(ctx, &lowest, &text);
    if (strategy_is_across_domains(ctx->strategy)) {
        is_whole = judge_domain(ctx, ctx->primary, "failback", READY_WARN);
        is_whole = judge_domain(ctx, ctx->standby, "failover", READY_STOP) && is_whole;
        ready_note_age(ctx, oldest_answer(ctx, true));
    } else if (text != NULL) {
        EVIDENCE(ctx, "the lowest is ", text, view_servers(ctx->model) > 0 ? ": " : "");
        report_servers_of(ctx, text);
        judge_lowest(ctx, &lowest);
        judge_mixed(ctx, &span);
        ready_note_age(ctx, oldest_answer(ctx, true));
    }
    judge_newest(ctx, &span);
    if (!is_whole) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, ctx->check->evidence.length > 0 ? "; " : "",
                 "not every server's version is known");
    } else if (!view_has_system_account(ctx->model)) {
        ready_leave_unchecked(ctx, "the versions of the other servers are");
    }
}

const struct ready_check_def ready_check_versions = {
    .id = "versions",
    .title = "server versions",
    .consequence = "The version of some servers can make a failover or a failback go wrong.",
    .stop = "The servers are too old for a failover.",
    .unknown = COULD_NOT_CHECK("the version of every server"),
    .affects_promotion = true,
    .run = check_versions,
};

/* ---- quorum ---- */

#define TWO_REGIONS_KEY "failover.accept_two_regions"

/* Of two regions only one can have the majority, and a failover needs it in the standby. */
static bool has_standby_majority(const struct ready_ctx *ctx)
{
    uint32_t primary = model_find_region(ctx->model, ctx->primary);
    return view_regions(ctx->model) == 2 && primary != ROW_NONE && ctx->standby != NULL &&
           view_meta_survives(ctx->model, primary) == TRI_YES;
}

static bool is_acceptable(const struct ready_ctx *ctx)
{
    return two_regions_are_acceptable(ctx->model, ctx->facts->plan.removes_server);
}

static bool is_accepted(const struct ready_ctx *ctx)
{
    return two_regions_reason(ctx->model) != NULL && is_acceptable(ctx);
}

static void judge_loss(struct ready_ctx *ctx, uint32_t index, const char *region)
{
    enum tri survives = view_meta_survives(ctx->model, index);
    static const char *const words[] = {
        [TRI_UNKNOWN] = "; unknown whether `rescue` would work: some server versions are unknown",
        [TRI_NO] = ", and `rescue` needs 2.15: no failover would be possible",
        [TRI_YES] = "; `rescue` can restore it (all other servers are 2.15 or newer)",
    };
    if (survives == TRI_YES) {
        ITEM(ctx, READY_GO, region, "the quorum survives losing this region");
    } else if (survives == TRI_UNKNOWN) {
        ITEM(ctx, READY_UNKNOWN, region, "unknown whether the quorum survives losing this region");
    } else if (has_standby_majority(ctx)) {
        ITEM(ctx, READY_GO, region,
             "has the majority, which a failover needs; losing this region breaks the quorum");
        EVIDENCE(ctx, "; the quorum survives losing ", ctx->primary, ", but not ", region);
    } else if (is_accepted(ctx)) {
        ITEM(ctx, READY_GO, region, "losing this region breaks the quorum, which ", TWO_REGIONS_KEY,
             " accepts");
    } else {
        enum tri has_rescue = versions_all_from(ctx->model, index, 2, 15, 0);
        if (has_rescue == TRI_YES) {
            ctx->cause.consequence =
                "If a region fails, no application can declare a stream or a consumer until "
                "a failover or a rescue has restored JetStream's quorum.";
        }
        if (is_acceptable(ctx)) {
            ctx->cause.setting = "failover:\n  accept_two_regions: WHY\n";
        }
        ITEM(ctx, READY_WARN, region, "losing this region breaks the quorum", words[has_rescue]);
    }
}

static void report_leader(struct ready_ctx *ctx, const struct meta_view *meta)
{
    struct ready_number alive;
    struct ready_number size;
    struct ready_number quorum;
    if (meta->alive.trust == TRUST_UNKNOWN) {
        EVIDENCE(ctx, "unknown how many of ", ready_print(&size, meta->size.number),
                 " peers are up, ", ready_print(&quorum, meta->quorum.number), " needed");
    } else {
        EVIDENCE(ctx, ready_print(&alive, meta->alive.number), " of ",
                 ready_print(&size, meta->size.number), " peers up, ",
                 ready_print(&quorum, meta->quorum.number), " needed");
    }
    if (meta->leader != NULL) {
        EVIDENCE(ctx, "; leader ", meta->leader);
    }
    if (text_equal(meta->leader_region, ctx->primary) && ctx->primary != NULL) {
        EVIDENCE(ctx, " is in the primary: losing that region forces an election first");
    }
}

/* Append "; losing rg1, rg2" and `what`, for the items with this result. */
static void report_losses(struct ready_ctx *ctx, enum ready_result result, const char *what)
{
    const struct ready_check *check = ctx->check;
    bool is_first = true;
    for (uint32_t i = 0; i < check->item_count; i++) {
        if (check->items[i].result == result) {
            EVIDENCE(ctx, is_first ? "; losing " : ", ", check->items[i].name);
            is_first = false;
        }
    }
    if (!is_first) {
        EVIDENCE(ctx, what);
    }
}

/* With every peer up, only two regions of equal size both break the quorum. */
static bool are_two_halves(const struct ready_ctx *ctx)
{
    return view_regions(ctx->model) == 2 && ready_count(ctx, READY_WARN) == 2;
}

static void advise(struct ready_ctx *ctx, const struct meta_view *meta)
{
    struct ready_number silent;
    bool is_in_primary = ctx->primary != NULL && text_equal(meta->leader_region, ctx->primary);
    bool is_whole = meta->alive.trust == TRUST_UNKNOWN || meta->alive.number >= meta->size.number;
    if (!is_whole) {
        REMEDY(ctx, "restore the unresponsive peers (",
               ready_print(&silent, meta->size.number - meta->alive.number),
               "); after a failover see `farshore plan return` first, and never remove that "
               "region's peers");
    } else if (ready_count(ctx, READY_WARN) > 0) {
        REMEDY(ctx,
               "add an arbiter: one small JetStream server as a separate cluster at a third site");
    }
    uint32_t standby = model_region_of_role(ctx->model, ROLE_STANDBY); /* also after a switchover */
    if (is_whole && standby != ROW_NONE && are_two_halves(ctx)) {
        const char *name = ctx->model->regions[standby].name;
        REMEDY(ctx, "; or add one JetStream server to ", name,
               " (`farshore setup --extra-server`), although losing ", name,
               " or the link then still breaks the quorum, ",
               "as does losing one more server after a failover");
    }
    if (is_in_primary) {
        REMEDY(ctx, ctx->check->remedy.length > 0 ? "; " : "",
               "keep the meta leader out of the primary: farshore run leader --to ");
        strbuf_put_shell(&ctx->check->remedy, ctx->standby != NULL ? ctx->standby : "STANDBY");
    }
}

/* Say whether the key applies. */
static void report_acceptance(struct ready_ctx *ctx)
{
    const char *reason = two_regions_reason(ctx->model);
    if (is_accepted(ctx)) {
        EVIDENCE(ctx, "; two regions are accepted: ", reason);
    } else if (reason != NULL && ready_count(ctx, READY_WARN) > 0) {
        ADD_REMEDY(ctx, TWO_REGIONS_KEY " applies only while all servers are up, and a failover "
                                        "is known to leave a quorum that lasts");
    }
}

static void check_meta_leader(struct ready_ctx *ctx, enum tri has_quorum)
{
    if (has_quorum == TRI_YES) {
        EVIDENCE(ctx, "the meta leader responds");
        ready_leave_unchecked(ctx, "whether the quorum survives a region is");
        return;
    }
    ready_raise_for(ctx, has_quorum == TRI_NO ? READY_STOP : READY_UNKNOWN,
                    has_quorum == TRI_NO ? READY_NO_QUORUM : (struct ready_cause){0});
    EVIDENCE(ctx, "no meta leader responds to STREAM.NAMES");
    REMEDY(ctx, "check again in 20 s, and then contact the operator of the servers");
}

static void check_quorum(struct ready_ctx *ctx)
{
    struct meta_view meta;
    view_meta(ctx->model, &meta);
    if (!view_has_system_account(ctx->model)) {
        check_meta_leader(ctx, meta.has_quorum);
        return;
    }
    if (meta.size.trust == TRUST_UNKNOWN || meta.has_quorum == TRI_UNKNOWN) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "no meta leader has responded, so the quorum is unknown");
        REMEDY(ctx, "observe longer, e.g. --for 15s");
        return;
    }
    ready_note_age(ctx, meta.leader_age_ns);
    if (meta.has_quorum == TRI_NO) {
        ready_raise_for(ctx, READY_STOP, READY_NO_QUORUM);
        EVIDENCE(ctx, "the quorum is lost: ");
        report_leader(ctx, &meta);
        REMEDY(ctx, "restore servers, or use `rescue` if all are 2.15 or newer");
        return;
    }
    report_leader(ctx, &meta);
    for (size_t i = 0; i < view_regions(ctx->model); i++) {
        struct region_view region;
        view_region(ctx->model, i, &region);
        judge_loss(ctx, (uint32_t)i, region.name);
    }
    report_losses(ctx, READY_WARN, " would break the quorum");
    report_losses(ctx, READY_UNKNOWN, " has an unknown effect");
    advise(ctx, &meta);
    report_acceptance(ctx);
}

const struct ready_check_def ready_check_quorum = {
    .id = "quorum",
    .title = "JetStream quorum, now and without each region",
    .consequence = "If a region fails, JetStream loses its quorum, without which no stream can be "
                   "failed over.",
    .unknown = COULD_NOT_CHECK("whether JetStream would keep its quorum without a region"),
    .run = check_quorum,
};
