/*
 * status_judge.c - the exit code that sums it all up.
 *
 * Why:   scripts act on one number; it must never be 0 while something is wrong or not known.
 * How:   each rule raises the code; critical outranks unknown, unknown outranks warning. But what has
 *        happened, a region that fell silent or a mirror that stands still, is not hidden by what is unknown.
 * Rules: only reads views.
 * See:   docs/STATUS.md "Exit codes"
 */
#include "status.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/view_account.h"
#include "farshore/core/view_coverage.h"
#include "farshore/core/view_dns.h"
#include "farshore/core/view_moved.h"
#include "farshore/core/witness.h"

enum rank {
    RANK_OK,
    RANK_WARNING,
    RANK_UNKNOWN,
    RANK_EVENT, /* a warning, too */
    RANK_CRITICAL,
};

struct judgement {
    enum status_exit code;
    enum rank rank;
    bool is_blind; /* what looks like an event may be our own link */
    char *why;
    size_t why_bytes;
};

static enum rank rank_of(enum status_exit code)
{
    switch (code) {
    case STATUS_OK:
        return RANK_OK;
    case STATUS_WARNING:
        return RANK_WARNING;
    case STATUS_UNKNOWN:
        return RANK_UNKNOWN;
    case STATUS_CRITICAL:
        return RANK_CRITICAL;
    }
    return RANK_CRITICAL;
}

static void raise_by(struct judgement *out, enum rank rank, enum status_exit code, const char *what,
                     const char *state)
{
    if (rank > out->rank) {
        out->code = code;
        out->rank = rank;
        snprintf(out->why, out->why_bytes, "%s%s%s", what, state[0] != '\0' ? " " : "", state);
    }
}

static void raise_to(struct judgement *out, enum status_exit code, const char *what,
                     const char *state)
{
    raise_by(out, rank_of(code), code, what, state);
}

static void raise_event(struct judgement *out, const char *what, const char *state)
{
    raise_by(out, out->is_blind ? RANK_WARNING : RANK_EVENT, STATUS_WARNING, what, state);
}

static enum status_exit exit_of_verdict(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_OK:
        return STATUS_OK;
    case VERDICT_DEGRADED:
    case VERDICT_SUSPECT:
        return STATUS_WARNING;
    case VERDICT_FLAPPING:
    case VERDICT_PARTITION:
    case VERDICT_UNREACHABLE:
    case VERDICT_DOWN:
        return STATUS_CRITICAL;
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return STATUS_UNKNOWN;
    }
    return STATUS_UNKNOWN;
}

static void judge_regions(const struct model *model, struct judgement *out)
{
    char what[VIEW_REASON_BYTES];
    size_t answering = 0;
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        answering += region.servers_up > 0;
        snprintf(what, sizeof(what), "region %s", region.name);
        if (region.verdict == VERDICT_SUSPECT) {
            raise_event(out, what, name_of(&names_verdict, region.verdict));
        } else {
            raise_to(out, exit_of_verdict(region.verdict), what,
                     name_of(&names_verdict, region.verdict));
        }
    }
    if (answering == 0) {
        raise_to(out, STATUS_UNKNOWN, "nothing configured answers", "");
    }
}

/* The cause before its effects: without an answer all the rest is unknown. */
static void judge_logins(const struct model *model, struct judgement *out)
{
    char what[VIEW_REASON_BYTES * 2];
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.login_fault != NULL) {
            snprintf(what, sizeof(what), "nats.view of %s: %s", region.name, region.login_fault);
            raise_to(out, STATUS_UNKNOWN, what, "");
        }
    }
}

/* Where users are sent. What is wrong of a name stands in words; the worst one speaks. */
static void judge_dns(const struct model *model, struct judgement *out)
{
    static const enum status_exit codes[] = {
        [SEV_OK] = STATUS_OK,        [SEV_INFO] = STATUS_OK,       [SEV_UNKNOWN] = STATUS_UNKNOWN,
        [SEV_WARN] = STATUS_WARNING, [SEV_CRIT] = STATUS_CRITICAL,
    };
    char what[VIEW_REASON_BYTES];
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        snprintf(what, sizeof(what), "DNS %.70s%s%s", record.name,
                 record.region != NULL ? " sends users to " : "",
                 record.region != NULL ? record.region : "");
        raise_to(out, codes[record.severity], what,
                 record.region != NULL ? "" : name_of(&names_dns_verdict, record.verdict));
    }
}

/* A region whose streams are elsewhere, or nowhere. It may have been there all the while. */
static void judge_moved(const struct model *model, struct judgement *out)
{
    static const char *const words[] = {
        [MOVED_NOTHING] = "",
        [MOVED_AWAY] = "",
        [MOVED_UNTOLD] = "lives, and its streams moved:",
        [MOVED_SPLIT] = "has subjects that others took over:",
        [MOVED_UNSERVED] = "is fenced, and nobody takes writes of its streams:",
        [MOVED_FENCED] = "lives, and others have its streams:",
    };
    char what[VIEW_REASON_BYTES];
    struct moved_trouble moved;
    view_moved_trouble(model, &moved);
    if (moved.region != NULL) {
        snprintf(what, sizeof(what), "%.60s %s", moved.region, words[moved.state]);
        raise_to(out, moved.severity == SEV_CRIT ? STATUS_CRITICAL : STATUS_WARNING, what,
                 name_of(&names_moved_state, moved.state));
    }
}

static bool region_answers(const struct model *model, const char *name)
{
    for (size_t i = 0; name != NULL && i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (text_equal(region.name, name)) {
            return region.servers_up > 0;
        }
    }
    return name == NULL;
}

/* Of a silent region the verdict speaks; one that answers and tells no links hides them. */
static void judge_links(const struct model *model, struct judgement *out)
{
    char what[VIEW_REASON_BYTES];
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view link;
        view_link(model, i, &link);
        if (link.state == LINK_DOWN || link.state == LINK_DEGRADED) {
            snprintf(what, sizeof(what), "link %s->%s", link.from, link.to);
            raise_to(out, STATUS_WARNING, what, name_of(&names_link_state, link.state));
        } else if (link.state == LINK_UNKNOWN && region_answers(model, link.from)) {
            snprintf(what, sizeof(what), "link %s->%s", link.from, link.to);
            raise_to(out, STATUS_UNKNOWN, what, name_of(&names_link_state, link.state));
        }
    }
}

/* Does any server that we know have it? Without JetStream there is no quorum to know. */
static bool has_jetstream(const struct model *model)
{
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        if (server.has_jetstream) {
            return true;
        }
    }
    return false;
}

static void judge_meta(const struct model *model, struct judgement *out)
{
    struct meta_view meta;
    char what[VIEW_REASON_BYTES];
    view_meta(model, &meta);
    if (meta.has_quorum == TRI_NO) {
        raise_to(out, STATUS_CRITICAL, "JetStream quorum lost", "");
    } else if (meta.has_quorum == TRI_UNKNOWN && has_jetstream(model)) {
        raise_to(out, STATUS_UNKNOWN, "JetStream quorum not known", "");
    }
    if (meta.alive.trust == TRUST_OK && meta.alive.number < meta.size.number) {
        snprintf(what, sizeof(what), "%lld of %lld JetStream peers silent",
                 (long long)(meta.size.number - meta.alive.number), (long long)meta.size.number);
        raise_to(out, STATUS_WARNING, what, "");
    }
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (view_meta_survives(model, i) == TRI_UNKNOWN && meta.has_quorum == TRI_YES) {
            snprintf(what, sizeof(what), "whether the quorum survives the loss of %s", region.name);
            raise_to(out, STATUS_UNKNOWN, what, "is not known yet");
        } else if (view_meta_survives(model, i) == TRI_NO) {
            snprintf(what, sizeof(what), "quorum would not survive the loss of %s", region.name);
            raise_to(out, STATUS_WARNING, what, "");
        }
    }
}

/* No silence of the origin's region explains it: a stream was deleted, or is not told. */
static bool is_unexplained(const struct model *model, const struct mirror_view *mirror)
{
    return mirror->state == MIRROR_LAST_KNOWN && region_answers(model, mirror->origin_region);
}

/* Mirrors are found in the servers' lists of streams: before all have told theirs, none may be
 * missed. */
static void judge_lists(const struct model *model, struct judgement *out)
{
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        if (server.has_jetstream && server.state == SERVER_UP && !server.has_told_streams) {
            raise_to(out, STATUS_UNKNOWN, "streams not read yet", "");
            return;
        }
    }
}

static void judge_mirrors(const struct model *model, int64_t lag_warn_ns, struct judgement *out)
{
    char what[VIEW_REASON_BYTES];
    char room[VIEW_QUALIFIED_BYTES];
    bool has_accounts = view_has_several_accounts(model);
    for (size_t i = 0; i < view_mirrors(model) && out->rank < RANK_EVENT; i++) {
        struct mirror_view mirror;
        view_mirror(model, i, &mirror);
        const char *name =
            view_qualified(has_accounts ? mirror.account : NULL, mirror.stream, room);
        if (mirror.state == MIRROR_STALLED || mirror.state == MIRROR_ASLEEP) {
            snprintf(what, sizeof(what), "mirror %.70s", name);
            raise_event(out, what, name_of(&names_mirror_state, mirror.state));
            continue;
        }
        enum mirror_limit limit = view_mirror_limit(&mirror, lag_warn_ns);
        bool is_told = mirror.state == MIRROR_CAUGHT_UP || mirror.state == MIRROR_BEHIND;
        if (limit != LIMIT_KEPT || is_unexplained(model, &mirror)) {
            snprintf(what, sizeof(what),
                     limit == LIMIT_BREAK ? "the origin of mirror %.70s was" : "mirror %.70s",
                     name);
            raise_to(out, STATUS_WARNING, what,
                     limit == LIMIT_BREAK    ? name_of(&names_origin_break, mirror.origin_break)
                     : limit == LIMIT_UNTOLD ? "is behind, by how much is not known yet"
                     : is_told               ? "over its limit of lag"
                                             : name_of(&names_mirror_state, mirror.state));
        }
    }
}

static void judge_coverage(const struct model *model, struct judgement *out)
{
    struct coverage_view coverage;
    char what[VIEW_REASON_BYTES];
    view_coverage(model, &coverage);
    if (coverage.bare == 1) {
        snprintf(what, sizeof(what), "stream %.70s has no mirror in %s", coverage.stream,
                 coverage.standby);
    } else {
        snprintf(what, sizeof(what), "%u streams have no mirror in %s: %.70s, ...", coverage.bare,
                 coverage.standby, coverage.stream);
    }
    if (coverage.bare > 0) {
        raise_to(out, STATUS_WARNING, what, "");
    }
}

static void judge_overflow(const struct model *model, struct judgement *out)
{
    struct model_overflow lost = model_overflow(model);
    uint64_t all = lost.regions + lost.servers + lost.streams + lost.mirrors + lost.probes +
                   lost.dns + lost.texts + lost.memory + lost.queue;
    if (all > 0) {
        raise_to(out, STATUS_WARNING, "not everything was taken in: see overflow", "");
    }
}

/* After the regions: one that is down takes our connection to it along. */
static void judge_own_link(const struct model *model, const struct session_view *session,
                           struct judgement *out)
{
    struct witness_view controls[CONTROLS_MOST];
    char what[VIEW_REASON_BYTES] = "our own link is DEGRADED";
    size_t count = view_controls(model, controls);
    size_t failing = 0;
    for (size_t i = 0; i < count; i++) {
        if (controls[i].says == SAYS_SILENT || controls[i].says == SAYS_SICK) {
            snprintf(what, sizeof(what), "our own link is DEGRADED: %s %s", controls[i].name,
                     name_of(&names_witness_says, controls[i].says));
            failing++;
        }
    }
    if (failing > 1) {
        snprintf(what, sizeof(what), "our own link is DEGRADED: %zu of %zu controls fail", failing,
                 count);
    }
    if (session->own_link == VERDICT_DEGRADED) {
        raise_to(out, STATUS_WARNING, what, "");
    } else if (session->own_link == VERDICT_UNKNOWN) {
        raise_to(out, STATUS_UNKNOWN, "our own link is not known yet", "");
    }
}

enum status_exit status_judge(const struct model *model, int64_t lag_warn_ns, char *why,
                              size_t why_bytes)
{
    struct judgement out = {.code = STATUS_OK, .why = why, .why_bytes = why_bytes};
    struct session_view session;
    text_copy(why, why_bytes, "all is well");
    view_session(model, &session);
    out.is_blind = session.own_link == VERDICT_BLIND;
    if (out.is_blind) {
        raise_to(&out, STATUS_UNKNOWN, "our own link fails: nothing is concluded", "");
    }
    judge_logins(model, &out);
    judge_moved(model, &out);
    judge_regions(model, &out);
    judge_own_link(model, &session, &out);
    judge_meta(model, &out);
    judge_links(model, &out);
    judge_dns(model, &out);
    judge_overflow(model, &out);
    judge_lists(model, &out);
    judge_mirrors(model, lag_warn_ns, &out);
    judge_coverage(model, &out);
    return out.code;
}
