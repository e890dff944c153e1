/*
 * check_topology.c - variants of the checks for topologies other than a supercluster.
 *
 * Rules: where a failover is refused, `regions` is STOP with the cause that the plan gives. A
 *        stretch cluster fails over by itself, so there `coverage` is about the streams' quorums
 *        instead.
 * See:   docs/variants/other-topologies.md; tests/unit/core/views/test_topology.c
 */
#include "check_topology.h"

#include "core/health/sourcing/sourcing.h"
#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_sourcing.h"
#include "farshore/core/views/view_stretch.h"
#include "farshore/core/views/view_topology.h"

static enum ready_result result_of(enum severity severity)
{
    return severity == SEV_CRIT      ? READY_STOP
           : severity == SEV_WARN    ? READY_WARN
           : severity == SEV_UNKNOWN ? READY_UNKNOWN
                                     : READY_GO;
}

static void put_stream(struct ready_ctx *ctx, const struct stream_quorum_view *stream)
{
    char name[READY_NAME_BYTES];
    TEXT_BUF_IN(text, ctx->report->alloc);
    for (size_t i = 0; i < view_regions(ctx->model) && i < STRETCH_REGIONS; i++) {
        if (stream->survives[i] == TRI_NO) {
            STRBUF_PUT(&text, text.length == 0 ? "would lose its quorum without " : ", or without ",
                       ctx->model->regions[i].name);
        }
    }
    ctx->cause.consequence =
        stream->severity == SEV_UNKNOWN ? COULD_NOT_CHECK("the replicas of {streams}")
        : stream->severity == SEV_CRIT
            ? "Clients of {streams} get no response, because too few replicas are up."
            : "If one region fails, {streams} will stop working.";
    ITEM(ctx, result_of(stream->severity), ready_stream_name(name, stream->account, stream->stream),
         stream->severity == SEV_CRIT      ? "has no quorum"
         : stream->severity == SEV_UNKNOWN ? "the state of its replicas is unknown"
                                           : text.text);
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

static void check_stream_quorums(struct ready_ctx *ctx)
{
    struct stream_quorum_view stream;
    struct ready_number good, all;
    int64_t streams = 0, surviving = 0;
    ctx->check->title = "every stream keeps its quorum without any one region";
    for (uint32_t cursor = 0; view_stream_quorum(ctx->model, &cursor, &stream); streams++) {
        surviving += stream.severity == SEV_OK ? 1 : 0;
        if (stream.severity != SEV_OK) {
            put_stream(ctx, &stream);
        }
    }
    EVIDENCE(ctx, ready_print(&good, surviving), " of ", ready_print(&all, streams),
             " streams survive the loss of any region");
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        view_server(ctx->model, i, &server);
        if (server.has_jetstream && !server.has_listed_streams) {
            ITEM(ctx, READY_UNKNOWN, server.name, "has not listed its streams");
        }
    }
    ready_raise(ctx, view_servers(ctx->model) == 0 ? READY_UNKNOWN : READY_GO);
    if (ready_count(ctx, READY_WARN) > 0) {
        REMEDY(ctx, "give each stream a replica in three regions (jetstream.unique_tag), or list "
                    "it under objectives.accept_loss");
    }
}

static void put_group(struct ready_ctx *ctx, const char *name, bool is_absent, enum tri has_quorum)
{
    const char *text = is_absent               ? "a single server, without a meta group"
                       : has_quorum == TRI_YES ? "the meta group has a quorum"
                       : has_quorum == TRI_NO  ? "the meta group has no quorum"
                                               : "no meta leader has reported";
    ctx->cause = has_quorum == TRI_NO ? READY_NO_QUORUM : ctx->cause;
    ITEM(ctx,
         is_absent || has_quorum == TRI_YES ? READY_GO
         : has_quorum == TRI_NO             ? READY_STOP
                                            : READY_UNKNOWN,
         name, text);
    EVIDENCE(ctx, ctx->check->evidence.length > 0 ? "; " : "", name, ": ", text);
}

/* No meta group spans regions here, so none can survive or be moved. */
static void check_own_groups(struct ready_ctx *ctx)
{
    struct meta_view meta;
    struct domain_view domain;
    view_meta(ctx->model, &meta);
    if (view_domains(ctx->model) == 0) {
        put_group(ctx, ctx->model->regions[0].name, meta.is_absent, meta.has_quorum);
    }
    for (size_t i = 0; i < view_domains(ctx->model); i++) {
        view_domain(ctx->model, i, &domain);
        if (strategy_is_across_domains(ctx->strategy) && !text_equal(domain.region, ctx->primary) &&
            !text_equal(domain.region, ctx->standby)) {
            continue; /* a hub only forwards */
        }
        put_group(ctx, domain.region, domain.is_standalone, domain.has_quorum);
    }
    if (ctx->check->result == READY_STOP) {
        REMEDY(ctx, "restore servers until a majority of each meta group is up");
    }
}

static bool has_id(const struct ready_check_def *check, const char *id)
{
    return text_equal(check->id, id);
}

/* ---- virtual streams ---- */

/* Judge a source's contact, or with is_lag its lag too. */
static void put_source(struct ready_ctx *ctx, const struct source_view *source, bool is_lag)
{
    char name[READY_NAME_BYTES], behind[64] = "";
    struct ready_number lag;
    enum ready_result result = ready_of_mirror(source->state);
    bool judges_lag = is_lag && result == READY_GO;
    bool was_never_caught_up = source->state == MIRROR_BEHIND && source->backlog.rpo_ns < 0;
    const char *verdict = "";
    ctx->cause.follows = NULL;
    if (judges_lag && source->behind_ns.number > ctx->facts->lag_warn_ns) {
        result = READY_WARN;
        verdict = " for longer than objectives.lag_warn";
    } else if (judges_lag && was_never_caught_up) {
        result = READY_UNKNOWN;
        verdict = " since before this check began: observe longer";
    } else if (is_lag) {
        ctx->cause.follows = "fresh";
    }
    if (is_lag && source->lag_msgs.trust != TRUST_UNKNOWN) {
        LINE_ADD(behind, sizeof(behind), ", ", ready_print(&lag, source->lag_msgs.number),
                 " messages behind");
    }
    ready_note_age(ctx, source->contact_ns.age_ns);
    ITEM(ctx, result,
         ready_name_item(ctx, name, ready_account_key(ctx, source->account), source->stream),
         "source ", source->origin, ": ", name_of(&names_mirror_state, source->state), behind,
         verdict, source->error != NULL ? ": " : "", source->error != NULL ? source->error : "");
}

static void check_sources(struct ready_ctx *ctx, bool is_lag)
{
    const char *what = is_lag ? "sources are within the lag objective"
                              : "sources are in contact with their origins";
    ctx->check->title = what;
    for (size_t i = 0; i < view_sources(ctx->model); i++) {
        struct source_view source;
        view_source(ctx->model, i, &source);
        put_source(ctx, &source, is_lag);
    }
    ready_report_counts(ctx, what);
    if (ready_count(ctx, READY_WARN) + ready_count(ctx, READY_STOP) > 0) {
        REMEDY(ctx, "check the gateways, and the source's error in `nats stream info STREAM`");
    }
}

static bool is_about_mirrors(const struct ready_check_def *check)
{
    static const char *const ids[] = {"complete",  "copies",    "versions", "subjects", "promotion",
                                      "retention", "consumers", "fit",      "names",    "tails",
                                      "reclaim",   "limits",    "gate"};
    for (size_t i = 0; i < ARRAY_COUNT(ids); i++) {
        if (has_id(check, ids[i])) {
            return true;
        }
    }
    return false;
}

static void run_virtual(struct ready_ctx *ctx, const struct ready_check_def *check)
{
    if (has_id(check, "fresh") || has_id(check, "lag")) {
        check_sources(ctx, has_id(check, "lag"));
    } else if (is_about_mirrors(check)) {
        EVIDENCE(ctx, "not needed: a failover of virtual streams only flips DNS");
    } else {
        check->run(ctx);
    }
}

/* ---- any topology ---- */

void ready_run_in_topology(struct ready_ctx *ctx, const struct ready_check_def *check)
{
    enum topology topology = view_topology(ctx->model);
    const char *refusal = view_topology_refusal(ctx->model);
    bool is_stretched = topology == TOPOLOGY_STRETCH_CLUSTER;
    bool is_single = topology == TOPOLOGY_SINGLE_CLUSTER;
    if (check->is_of_any_topology) {
        check->run(ctx);
        return;
    }
    if (refusal == NULL && sourcing_is_virtual(ctx->model)) {
        run_virtual(ctx, check);
    } else if (has_id(check, "coverage") && is_stretched) {
        check_stream_quorums(ctx);
    } else if (has_id(check, "quorum") && (is_single || view_domains(ctx->model) > 0)) {
        check_own_groups(ctx);
    } else if ((is_stretched || is_single) && !has_id(check, "regions") &&
               !has_id(check, "quorum") && !has_id(check, "places") && !has_id(check, "dns")) {
        EVIDENCE(ctx, "not needed: no mirrors are promoted in a ", topology_name(topology));
    } else {
        check->run(ctx);
    }
    if (has_id(check, "quorum") && is_stretched) {
        strbuf_reset(&ctx->check->remedy);
        REMEDY(ctx, ctx->check->result == READY_GO
                        ? ""
                        : "keep a majority of the JetStream servers up outside each region");
    }
    if (has_id(check, "regions") && refusal != NULL && !is_stretched) {
        ready_raise_for(
            ctx, READY_STOP,
            (struct ready_cause){
                .consequence = "No failover is possible, because of how the servers are connected.",
                .list = refusal,
                .fix = view_has_mixed_domains(ctx->model)
                           ? NULL
                           : "join the clusters by gateways, or by leaf nodes with a `domain` for "
                             "each region in the configuration"});
        EVIDENCE(ctx, "; no failover is possible: ", refusal);
        ADD_REMEDY(ctx, view_has_mixed_domains(ctx->model) ? MIXED_DOMAINS_FIX
                                                           : ctx->strategy->words->topology_remedy);
    }
}
