/*
 * status_streams.c - mirrors, and what a promotion would lose, in `status`.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/util/name_fit.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_kept.h"
#include "section.h"

#define NAME_CHARS 70 /* in a problem's one line */

/* ---- mirrors ---- */

static void put_loss(struct json_out *out, const struct loss_view *loss)
{
    json_open(out, "loss", '{');
    json_bool(out, "known", loss->is_known);
    json_int_or_null(out, "low", loss->is_known, loss->low);
    json_int_or_null(out, "high", loss->is_known && loss->high >= 0, loss->high);
    json_int_or_null(out, "growing_per_s", loss->is_known, loss->growing_per_s);
    json_age(out, "sample_age_ms", loss->sample_age_ns);
    json_age(out, "rpo_ms", loss->rpo_ns);
    json_bool(out, "rpo_at_least", loss->is_rpo_at_least);
    json_close(out, '}');
}

static void json_mirrors(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    json_open(out, "mirrors", '[');
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view row;
        struct kept_config config;
        view_mirror(model, i, &row);
        json_open(out, NULL, '{');
        json_text(out, "account", row.account);
        json_text(out, "account_key", view_account_key(model, row.account));
        json_text(out, "stream", row.stream);
        json_text(out, "origin", row.origin);
        json_text(out, "region", row.region);
        json_text(out, "origin_region", row.origin_region);
        json_text(out, "state", name_of(&names_mirror_state, row.state));
        json_value(out, "lag_msgs", row.lag_msgs);
        json_value_ms(out, "lag_ms", row.lag_ns);
        json_value_ms(out, "contact_age_ms", row.contact_ns);
        json_value(out, "server_lag", row.server_lag);
        put_loss(out, &row.loss);
        json_time(out, "since", row.since_at_ns);
        json_text(out, "lag_trust", name_of(&names_trust, row.lag_msgs.trust));
        json_bool(out, "lag_at_least", row.is_lag_at_least);
        json_value(out, "holes", row.holes);
        json_value(out, "rate_per_s", row.rate_per_s);
        json_value(out, "msgs", row.msgs);
        json_value(out, "last_seq", row.last_seq);
        json_value(out, "origin_last_seq", row.origin_last_seq);
        json_text(out, "error", row.error);
        json_text(out, "hint", row.hint);
        json_text(out, "origin_break",
                  row.origin_break != ORIGIN_WHOLE ? name_of(&names_origin_break, row.origin_break)
                                                   : NULL);
        bool has_config = view_kept_config(model, row.account, row.origin, &config);
        json_age(out, "origin_config_age_ms", has_config ? config.age_ns : -1);
        json_bool(out, "unprotected", row.is_unprotected);
        json_close(out, '}');
    }
    json_close(out, ']');
}

/* ">1.7s" is a lower bound: the mirror was already lagging when monitoring began. */
static void cell_lag(struct table *table, const struct mirror_view *mirror)
{
    char text[CELL_BYTES] = "-";
    if (mirror->lag_ns.trust != TRUST_UNKNOWN) {
        char lag[DURATION_TEXT_BYTES];
        duration_print_lag(lag, mirror->lag_ns.number);
        snprintf(text, sizeof(text), "%s%s%s", mirror->is_lag_at_least ? ">" : "", lag,
                 mirror->lag_ns.trust != TRUST_OK ? "~" : "");
    }
    table_cell(table, text);
}

static void cell_loss(struct table *table, const struct mirror_view *mirror)
{
    const struct loss_view *loss = &mirror->loss;
    char text[4 * NUMBER_TEXT_BYTES + 96] = "unknown";
    if (mirror->is_unprotected) {
        snprintf(text, sizeof(text), "UNPROTECTED");
    } else if (loss->is_known) {
        size_t length = number_print_grouped(text, loss->low);
        if (loss->high < 0) {
            length += (size_t)snprintf(text + length, sizeof(text) - length, " or more");
        } else if (loss->high != loss->low) {
            length += (size_t)snprintf(text + length, sizeof(text) - length, "-");
            length += number_print_grouped(text + length, loss->high);
        }
        if (loss->is_growing && loss->growing_per_s > 0) {
            snprintf(text + length, sizeof(text) - length, " +%lld/s",
                     (long long)loss->growing_per_s);
        }
    }
    size_t used = strlen(text);
    if (mirror->holes.trust != TRUST_UNKNOWN && mirror->holes.number > 0) {
        used += (size_t)snprintf(text + used, sizeof(text) - used, ", ");
        used += number_print_grouped(text + used, mirror->holes.number);
        used += (size_t)snprintf(text + used, sizeof(text) - used, " HOLES");
    }
    if (mirror->origin_break != ORIGIN_WHOLE) {
        snprintf(text + used, sizeof(text) - used, ", origin %s",
                 name_of(&names_origin_break, mirror->origin_break));
    }
    table_cell(table, text);
}

static bool is_healthy(const struct mirror_view *mirror, int64_t lag_warn_ns)
{
    return (mirror->state == MIRROR_CAUGHT_UP || mirror->state == MIRROR_BEHIND) &&
           view_mirror_limit(mirror, lag_warn_ns) == LIMIT_KEPT;
}

static void text_mirrors(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const heads[] = {"MIRROR",           "REGION",    "ORIGIN",   "STATE",
                                        ">LAG MSGS",        ">LAG TIME", ">CONTACT", ">RATE/S",
                                        "LOSS IF PROMOTED", NULL};
    struct status_rows rows;
    char origin[256];
    char name[VIEW_QUALIFIED_BYTES];
    bool has_accounts = view_has_several_accounts(model);
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view row;
        view_mirror(model, i, &row);
        if (!rows_take(&rows, is_healthy(&row, in->result->lag_warn_ns))) {
            continue;
        }
        snprintf(origin, sizeof(origin), "%s (%s)", row.origin,
                 row.origin_region != NULL ? row.origin_region : "?");
        table_cell(&rows.table,
                   view_qualified(has_accounts ? row.account : NULL, row.stream, name));
        table_cell(&rows.table, row.region);
        table_cell(&rows.table, origin);
        table_cell(&rows.table, name_of(&names_mirror_state, row.state));
        cell_value(&rows.table, row.lag_msgs, number_print_grouped);
        cell_lag(&rows.table, &row);
        cell_value(&rows.table, row.contact_ns, duration_print_age);
        cell_value(&rows.table, row.rate_per_s, number_print_grouped);
        cell_loss(&rows.table, &row);
    }
    rows_end(&rows, "mirror", out);
}

static const struct metric mirror_metrics[] = {
    {"farshore_mirror_state", "State of the mirror", &names_mirror_state},
    {"farshore_mirror_lag_messages", "True lag: the origin's last sequence minus the mirror's",
     NULL},
    {"farshore_mirror_lag_seconds", "True lag as a time", NULL},
    {"farshore_mirror_lag_is_lower_bound", "1 if lag_seconds is a lower bound", NULL},
    {"farshore_mirror_contact_age_seconds", "Time since the mirror's last contact with its origin",
     NULL},
    {"farshore_mirror_loss_low_messages",
     "Messages lost if the mirror is promoted now, lower bound", NULL},
    {"farshore_mirror_loss_high_messages",
     "Messages lost if the mirror is promoted now, upper bound", NULL},
    {0},
};

static struct metric_row read_mirror(const struct model *model, size_t i)
{
    struct mirror_view row;
    view_mirror(model, i, &row);
    return (struct metric_row){
        .labels = {{"account", "stream", "region", "origin"},
                   {row.account, row.stream, row.region, row.origin}},
        .samples = {prom_count((int64_t)row.state),
                    prom_value(row.lag_msgs, false),
                    prom_value(row.lag_ns, true),
                    prom_count(row.is_lag_at_least),
                    prom_value(row.contact_ns, true),
                    {row.loss.is_known, false, row.loss.low},
                    {row.loss.is_known && row.loss.high >= 0, false, row.loss.high}},
    };
}

static void metrics_mirrors(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    status_metrics(model, mirror_metrics, view_mirrors(model), read_mirror, out);
}

/*
 * The data is stale although the origin's region responds: a stream was deleted or is not reported.
 */
static bool is_unexplained(const struct model *model, const struct mirror_view *mirror)
{
    return mirror->state == MIRROR_LAST_KNOWN &&
           status_region_answers(model, mirror->origin_region);
}

static void evaluate_mirrors(const struct model *model, struct judgement *out)
{
    char what[VIEW_REASON_BYTES];
    char name_buffer[VIEW_QUALIFIED_BYTES], fitted[NAME_FIT_BYTES];
    bool has_accounts = view_has_several_accounts(model);
    for (size_t i = 0; i < view_mirrors(model) && out->rank < RANK_EVENT; i++) {
        struct mirror_view mirror;
        view_mirror(model, i, &mirror);
        const char *name =
            view_qualified(has_accounts ? mirror.account : NULL, mirror.stream, name_buffer);
        if (mirror.state == MIRROR_STALLED || mirror.state == MIRROR_ASLEEP) {
            snprintf(what, sizeof(what), "mirror %.80s",
                     name_fit(name, NULL, NAME_CHARS, "…", fitted));
            status_raise_event(out, what, name_of(&names_mirror_state, mirror.state));
            continue;
        }
        enum mirror_limit limit = view_mirror_limit(&mirror, out->lag_warn_ns);
        bool is_reported = mirror.state == MIRROR_CAUGHT_UP || mirror.state == MIRROR_BEHIND;
        if (limit != LIMIT_KEPT || is_unexplained(model, &mirror)) {
            snprintf(what, sizeof(what),
                     limit == LIMIT_BREAK ? "the origin of mirror %.80s was" : "mirror %.80s",
                     name_fit(name, NULL, NAME_CHARS, "…", fitted));
            status_raise(out, STATUS_WARNING, what,
                         limit == LIMIT_BREAK ? name_of(&names_origin_break, mirror.origin_break)
                         : limit == LIMIT_UNDETERMINED
                             ? "is behind by an amount that is not known yet"
                         : is_reported ? "is over its lag limit"
                                       : name_of(&names_mirror_state, mirror.state));
        }
    }
}

const struct status_section section_mirrors = {
    .json = json_mirrors,
    .text = text_mirrors,
    .metrics = metrics_mirrors,
    .judge = evaluate_mirrors,
};

/* ---- the loss of all mirrors together, and streams without a mirror ---- */

static void put_coverage(struct json_out *out, const struct model *model)
{
    struct coverage_view coverage;
    view_coverage(model, &coverage);
    json_open(out, "coverage", '{');
    json_bool(out, "known", coverage.is_known);
    json_int(out, "without_mirror", coverage.bare);
    json_text(out, "account", coverage.account);
    json_text(out, "account_key", view_account_key(model, coverage.account));
    json_text(out, "stream", coverage.stream);
    json_int(out, "still_down", view_still_down(model, NULL));
    json_close(out, '}');
}

static void json_loss(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    struct total_loss_view loss;
    view_total_loss(model, SIZE_MAX, &loss);
    bool is_known = loss.mirrors > loss.unknown;
    json_open(out, "loss", '{');
    json_int(out, "mirrors", loss.mirrors);
    json_int(out, "unknown", loss.unknown);
    json_int_or_null(out, "low", is_known, loss.low);
    json_int_or_null(out, "high", is_known && loss.high >= 0, loss.high);
    json_int_or_null(out, "growing_per_s", is_known, loss.growing_per_s);
    json_age(out, "sample_age_ms", loss.sample_age_ns);
    json_age(out, "rpo_ms", loss.rpo_ns);
    json_bool(out, "rpo_at_least", loss.is_rpo_at_least);
    json_bool(out, "own_estimate", loss.is_own_estimate);
    json_int_or_null(out, "may_grow_per_s", is_known, loss.may_grow_per_s);
    json_close(out, '}');
    put_coverage(out, model);
}

static void metrics_loss(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    struct total_loss_view loss;
    view_total_loss(model, SIZE_MAX, &loss);
    bool is_known = loss.mirrors > loss.unknown;
    prom_single(out, "farshore_loss_mirrors", "Mirrors that a failover would promote",
                prom_count(loss.mirrors));
    prom_single(out, "farshore_loss_unknown_mirrors", "Mirrors to promote whose loss is unknown",
                prom_count(loss.unknown));
    prom_single(out, "farshore_loss_low_messages",
                "Messages lost on the mirrors with a known loss, lower bound",
                (struct prom_sample){is_known, false, loss.low});
    prom_single(out, "farshore_loss_high_messages",
                "Messages lost on the mirrors with a known loss, upper bound",
                (struct prom_sample){is_known && loss.high >= 0, false, loss.high});
    prom_single(out, "farshore_loss_growing_messages_per_second",
                "Growth of the loss per second while the origins accept writes",
                (struct prom_sample){is_known, false, loss.growing_per_s});
    prom_single(out, "farshore_loss_rpo_seconds",
                "Longest time lag of a mirror at its last contact", prom_age(loss.rpo_ns));
    struct coverage_view coverage;
    view_coverage(model, &coverage);
    prom_single(
        out, "farshore_streams_without_mirror",
        "Streams of the primary without a mirror in the standby, except those in accept_loss",
        (struct prom_sample){coverage.is_known, false, coverage.bare});
}

/* A new stream has some time to get its mirror. That is no warning, but the summary must not hide it. */
static void mention_new_streams(const struct model *model, struct judgement *out)
{
    struct coverage_view coverage;
    struct total_loss_view loss;
    view_coverage(model, &coverage);
    view_total_loss(model, SIZE_MAX, &loss);
    if (out->rank == RANK_OK && loss.bare > 0 && coverage.bare == 0 && coverage.standby != NULL) {
        snprintf(out->why, sizeof(out->why), "%u %s no mirror in %s yet", loss.bare,
                 loss.bare == 1 ? "stream has" : "streams have", coverage.standby);
    }
}

const struct status_section section_loss = {
    .json = json_loss,
    .metrics = metrics_loss,
    .judge = mention_new_streams,
};
