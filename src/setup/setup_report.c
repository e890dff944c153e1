/*
 * setup_report.c - what `farshore setup` found and did, as lines for people and as an exit code.
 *
 * See: setup_report.h; tests/unit/setup/test_setup.c
 */
#include "farshore/setup/setup_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan_rates.h"
#include "farshore/core/util/wide.h"
#include "farshore/setup/setup_tail.h"

#define LINE "%-8s "
#define SUGGESTED_LIMIT 1000
#define MIB (INT64_C(1) << 20)

static const char *const state_names[] = {[SETUP_MIRROR_MISSING] = "missing",
                                          [SETUP_MIRROR_SKIPPED] = "skipped",
                                          [SETUP_MIRROR_FAILED] = "failed",
                                          [SETUP_MIRROR_UNKNOWN] = "unknown",
                                          [SETUP_MIRROR_CREATED] = "created"};

static size_t count_in(const struct setup_mirrors *mirrors, enum setup_mirror_state wanted)
{
    size_t count = 0;
    for (size_t i = 0; i < mirrors->count; i++) {
        count += mirrors->rows[i].state == wanted ? 1 : 0;
    }
    return count;
}

static size_t count_upgrades(const struct setup_state *state, enum setup_mirror_state wanted)
{
    size_t count = 0;
    for (size_t i = 0; i < state->upgrades.count; i++) {
        count += state->upgrades.rows[i].state == wanted ? 1 : 0;
    }
    return count;
}

size_t setup_missing_upgrades(const struct setup_state *state)
{
    return count_upgrades(state, SETUP_MIRROR_MISSING);
}

/* Among the mirrors and tail mirrors that the options ask for. */
static size_t count_mirrors(const struct setup_state *state, enum setup_mirror_state wanted)
{
    return (state->wants_mirrors ? count_in(&state->mirrors, wanted) : 0) +
           (state->wants_tails ? count_in(&state->tails, wanted) : 0);
}

size_t setup_missing_own(const struct setup_state *state)
{
    size_t count = 0;
    for (size_t i = 0; i < OWN_STREAM_COUNT; i++) {
        count += state->own[i].state == OWN_MISSING ? 1 : 0;
    }
    return count;
}

size_t setup_missing_mirrors(const struct setup_state *state)
{
    return count_mirrors(state, SETUP_MIRROR_MISSING) +
           count_in(&state->reservations, SETUP_MIRROR_MISSING);
}

bool setup_is_spread_missing(const struct setup_state *state)
{
    return state->spread.is_needed && state->spread.state == SETUP_MIRROR_MISSING;
}

bool setup_is_missing(const struct setup_state *state)
{
    return setup_is_spread_missing(state) ||
           setup_missing_own(state) + setup_missing_mirrors(state) + setup_missing_upgrades(state) >
               0 ||
           (state->far != NULL &&
            setup_missing_own(state->far) + setup_missing_mirrors(state->far) > 0);
}

static void report_own(const struct setup_state *state, enum own_stream which, struct strbuf *out)
{
    static const char *const words[] = {[OWN_UNKNOWN] = "unknown",
                                        [OWN_MISSING] = "missing",
                                        [OWN_EXISTS] = "ok",
                                        [OWN_CREATED] = "created"};
    const struct own_stream_report *own = &state->own[which];
    const struct setup_facts *facts = &state->facts;
    unsigned wanted = own_streams_replicas(facts->lock_servers);
    unsigned replicas = own->state == OWN_MISSING ? state->own_servers : own->replicas;
    const char *region =
        own->region[0] != '\0' && facts->region == NULL ? own->region : facts->lock_region;
    strbuf_printf(out, LINE "%s", words[own->state], own_stream_table[which].title);
    for (size_t i = 0; i < facts->account_count; i++) {
        if (facts->accounts[i].is_first) {
            strbuf_printf(out, " in account %s", facts->accounts[i].name);
        }
    }
    if (replicas > 0) {
        strbuf_printf(out, " (%s, R%u)", region, replicas);
    }
    strbuf_printf(out, "%s%s\n", own->why[0] != '\0' ? ": " : "", own->why);
    if (replicas > 0 && (replicas < wanted || strcmp(region, facts->lock_region) != 0)) {
        strbuf_printf(
            out, LINE "expected in %s with %u replicas: nats stream edit %s --replicas %u",
            "warning", facts->lock_region, wanted, own_stream_table[which].stream, wanted);
        if (facts->region == NULL) {
            strbuf_put(out, " --cluster ");
            strbuf_put_shell(out, facts->lock_region);
        }
        if (scaling_is_mixed(facts->lowest_version, facts->highest_version)) {
            strbuf_printf(out, "\n" LINE "do that only once all servers run one minor version",
                          "warning");
        }
        strbuf_put_char(out, '\n');
    }
}

static void report_spread(const struct setup_state *state, struct strbuf *out)
{
    const struct setup_spread *spread = &state->spread;
    const struct setup_facts *facts = &state->facts;
    if (spread->is_needed && spread->state == SETUP_MIRROR_SKIPPED) {
        strbuf_printf(
            out, LINE "no lock stream or copy is created in %s and %s, so a run may need %s: %s\n",
            "warning", facts->primary, facts->standby, facts->lock_region, spread->why);
    } else if (spread->is_needed) {
        strbuf_printf(out,
                      LINE "a lock stream, and copies of the state and the journal, in %s and %s\n",
                      spread->was_complete ? "ok" : state_names[spread->state], facts->primary,
                      facts->standby);
    }
}

static void put_place(const struct setup_mirror *row, struct strbuf *out)
{
    char size[NUMBER_TEXT_BYTES];
    number_print_bytes(size, row->max_bytes);
    strbuf_printf(out, " (%s%s%s)%s%s\n", row->region, row->max_bytes > 0 ? ", " : "",
                  row->max_bytes > 0 ? size : "", row->why[0] != '\0' ? ": " : "", row->why);
}

static void report_mirror(const struct setup_mirror *mirror, struct strbuf *out)
{
    const char *word = state_names[mirror->state];
    const char *account = mirror->account->name;
    if (mirror->state == SETUP_MIRROR_SKIPPED) {
        strbuf_printf(out, LINE "%s/%s gets no mirror: it is %s\n", word, account,
                      mirror->origin->name, mirror->why);
        return;
    }
    bool is_copy = stream_config_of(json_span_buf(&mirror->config)).is_queue_copy;
    strbuf_printf(out, LINE "%s %s/%s of %s", word, is_copy ? "copy" : "mirror", account,
                  mirror->name, mirror->origin->name);
    put_place(mirror, out);
}

static void report_mirrors(const struct setup_state *state, struct strbuf *out)
{
    const struct setup_mirrors *mirrors = &state->mirrors;
    if (mirrors->existing > 0) {
        strbuf_printf(out, LINE "%zu %s a mirror\n", "ok", mirrors->existing,
                      mirrors->existing == 1 ? "stream has" : "streams have");
    }
    if (!state->wants_mirrors && mirrors->count > 0) {
        strbuf_printf(out, LINE "%zu %s no mirror; --mirrors lists %s\n", "warning", mirrors->count,
                      mirrors->count == 1 ? "stream has" : "streams have",
                      mirrors->count == 1 ? "it" : "them");
    }
    for (size_t i = 0; state->wants_mirrors && i < mirrors->count; i++) {
        report_mirror(&mirrors->rows[i], out);
    }
    for (size_t i = 0; state->wants_mirrors && i < state->facts.account_count; i++) {
        if (setup_lacks_import(&state->facts, &state->facts.accounts[i])) {
            strbuf_printf(
                out,
                LINE
                "account %s lacks the import " SHARE_MIRROR_API
                ", so its mirrors answer direct gets or will stop; run \"farshore setup logins\"\n",
                "warning", state->facts.accounts[i].name);
        }
    }
}

static void report_upgrade(const struct setup_upgrade *row, struct strbuf *out)
{
    static const char *const words[] = {[SETUP_MIRROR_MISSING] = "outdated",
                                        [SETUP_MIRROR_SKIPPED] = "skipped",
                                        [SETUP_MIRROR_FAILED] = "failed",
                                        [SETUP_MIRROR_UNKNOWN] = "unknown",
                                        [SETUP_MIRROR_CREATED] = "replaced"};
    bool stays = row->state != SETUP_MIRROR_MISSING && row->state != SETUP_MIRROR_CREATED;
    bool is_deleted = row->state == SETUP_MIRROR_CREATED && row->is_tail && row->yields_to_copy;
    bool is_adopted = row->state == SETUP_MIRROR_CREATED && !row->is_tail && row->copy[0] == '\0';
    strbuf_printf(out, LINE "mirror %s/%s of %s (%s)%s: %s\n",
                  is_adopted   ? "adopted"
                  : is_deleted ? "deleted"
                               : words[row->state],
                  row->account->name, row->name, row->origin->name, row->region,
                  stays ? " is not upgraded" : "", row->why);
}

/* The tail mirrors that only get the mark share a line. */
static void report_upgrades(const struct setup_upgrades *upgrades, struct strbuf *out)
{
    size_t unmarked = 0, marked = 0;
    for (size_t i = 0; i < upgrades->count; i++) {
        const struct setup_upgrade *row = &upgrades->rows[i];
        if (row->why[0] != '\0') {
            report_upgrade(row, out);
        } else if (row->state == SETUP_MIRROR_CREATED) {
            marked++;
        } else {
            unmarked++;
        }
    }
    if (unmarked > 0) {
        strbuf_printf(out, LINE "%zu %s farshore's mark\n", "outdated", unmarked,
                      unmarked == 1 ? "tail mirror lacks" : "tail mirrors lack");
    }
    if (marked > 0) {
        strbuf_printf(out, LINE "%zu %s as farshore's\n", "marked", marked,
                      marked == 1 ? "tail mirror" : "tail mirrors");
    }
}

/* A failover works without a reservation, so one that the servers refuse is only a warning. */
static void report_reservations(const struct setup_mirrors *reservations, struct strbuf *out)
{
    for (size_t i = 0; i < reservations->count; i++) {
        const struct setup_mirror *row = &reservations->rows[i];
        if (row->state == SETUP_MIRROR_FAILED) {
            strbuf_printf(out, LINE "an application's update of %s/%s can promote its mirror",
                          "warning", row->account->name, row->origin->name);
        } else if (row->state != SETUP_MIRROR_SKIPPED) {
            strbuf_printf(out,
                          LINE "reservation of the subjects of %s/%s, in the stream " PAIR_NOTES,
                          state_names[row->state], row->account->name, row->origin->name);
        }
        if (row->state != SETUP_MIRROR_SKIPPED) {
            put_place(row, out);
        }
    }
}

static void report_tail(const struct setup_mirror *tail, struct strbuf *out)
{
    const char *word = state_names[tail->state], *account = tail->account->name;
    if (tail->state == SETUP_MIRROR_SKIPPED) {
        strbuf_printf(out, LINE "%s/%s gets no tail mirror: %s\n", word, account,
                      tail->origin->name, tail->why);
        return;
    }
    strbuf_printf(out, LINE "tail mirror %s/%s", word, account, tail->name);
    put_place(tail, out);
}

static void report_tails(const struct setup_state *state, struct strbuf *out)
{
    const struct setup_mirrors *tails = &state->tails;
    size_t missing = 0, optional = 0;
    if (state->facts.region != NULL && state->wants_tails) {
        strbuf_printf(
            out, LINE "%s\n", "ok",
            "no tail mirror is needed across JetStream domains: a failover deletes no origin");
        return;
    }
    for (size_t i = 0; i < tails->count; i++) {
        const struct setup_mirror *row = &tails->rows[i];
        bool is_gated = setup_is_gated(&state->facts, row->origin);
        optional += is_gated ? 1 : 0;
        missing += row->state == SETUP_MIRROR_MISSING && !is_gated ? 1 : 0;
    }
    if (tails->existing > 0) {
        strbuf_printf(out, LINE "%zu %s a tail mirror\n", "ok", tails->existing,
                      tails->existing == 1 ? "stream has" : "streams have");
    }
    if (!state->wants_tails && state->erases_origins && missing > 0) {
        strbuf_printf(out, LINE "%zu %s no tail mirror; --tail-mirrors lists %s\n", "warning",
                      missing, missing == 1 ? "stream has" : "streams have",
                      missing == 1 ? "it" : "them");
    }
    if ((state->wants_tails || state->erases_origins) && optional > 0) {
        strbuf_printf(out,
                      LINE "a tail mirror is optional for %zu %s on disk in a region with gates "
                           "and watchers\n",
                      "ok", optional, optional == 1 ? "stream" : "streams");
    }
    if (state->wants_tails && tails->existing + tails->count == 0) {
        strbuf_printf(out, LINE "no tail mirror is needed: %s\n", "ok",
                      state->skips_optional_tails
                          ? "no mirrored stream lacks the protection of a gate"
                          : "no origin has a mirror");
    }
    for (size_t i = 0; state->wants_tails && i < tails->count; i++) {
        report_tail(&tails->rows[i], out);
    }
}

static void report_shortages(const struct setup_state *state, struct strbuf *out)
{
    strbuf_put(out, state->shortages != NULL ? state->shortages : "");
    for (size_t i = 0; i < state->facts.account_count; i++) {
        const struct setup_account *account = &state->facts.accounts[i];
        if (account->has_login && account->info == NULL) {
            strbuf_printf(
                out, LINE "the limits of account %s are unknown: no response to $JS.API.INFO\n",
                "warning", account->name);
        }
    }
}

static void report_misfits(const struct setup_state *state, struct strbuf *out)
{
    for (size_t i = 0; i < state->mirrors.count; i++) {
        if (state->mirrors.rows[i].is_too_large) {
            report_mirror(&state->mirrors.rows[i], out);
        }
    }
    for (size_t i = 0; i < state->tails.count; i++) {
        if (state->tails.rows[i].is_too_large) {
            report_tail(&state->tails.rows[i], out);
        }
    }
    report_shortages(state, out);
}

void setup_report_misfits(const struct setup_state *state, struct strbuf *out)
{
    if (state->far != NULL) {
        report_misfits(state->far, out);
    }
    report_misfits(state, out);
    for (size_t i = 0; i < state->upgrades.count; i++) {
        if (setup_upgrade_replaces(&state->upgrades.rows[i])) {
            report_upgrade(&state->upgrades.rows[i], out);
        }
    }
}

static void report_accounts(const struct setup_state *state, struct strbuf *out)
{
    const struct setup_facts *facts = &state->facts;
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        if (account->list_error[0] == '\0' && !setup_is_concerned(&state->patterns, account)) {
            continue;
        }
        if (account->list_error[0] != '\0') {
            strbuf_printf(out, LINE "mirrors of account %s: %s\n", "unknown", account->name,
                          account->list_error);
        } else if (account->has_streams && !account->has_login) {
            strbuf_printf(out,
                          LINE
                          "account %s has streams but no working login; add one to "
                          "nats.operator.app and nats.observe with: farshore setup %s --account ",
                          "warning", account->name,
                          state->facts.region != NULL ? "users --region REGION" : "logins");
            strbuf_put_shell(out, account->name);
            strbuf_put(out, "\n");
        }
    }
    if (facts->login_error[0] != '\0') {
        strbuf_printf(out, LINE "%s\n", "unknown", facts->login_error);
    }
}

static bool is_in_warnings(const struct setup_mirror *row)
{
    return row->is_too_large || row->needs_opt_in || row->lacks_mirror;
}

void setup_report_streams(const struct setup_state *state, struct strbuf *out)
{
    for (; state != NULL; state = state->far) {
        for (size_t i = 0; i < state->mirrors.count; i++) {
            if (!is_in_warnings(&state->mirrors.rows[i])) {
                report_mirror(&state->mirrors.rows[i], out);
            }
        }
        report_reservations(&state->reservations, out);
        for (size_t i = 0; state->wants_tails && i < state->tails.count; i++) {
            if (!is_in_warnings(&state->tails.rows[i])) {
                report_tail(&state->tails.rows[i], out);
            }
        }
        report_accounts(state, out);
    }
}

static void report_region(const struct setup_state *state, struct strbuf *out)
{
    const struct setup_facts *facts = &state->facts;
    if (facts->region != NULL) {
        strbuf_printf(out, "%s, JetStream domain %s:\n", facts->region, facts->domain);
    }
    if (state->query_error[0] != '\0') {
        strbuf_printf(out, LINE "%s\n", "unknown", state->query_error);
        report_mirrors(state, out);
        return;
    }
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        report_own(state, which, out);
    }
    report_spread(state, out);
    report_mirrors(state, out);
    report_upgrades(&state->upgrades, out);
    report_reservations(&state->reservations, out);
    report_tails(state, out);
    report_shortages(state, out);
    report_accounts(state, out);
    if (facts->servers < facts->expected_servers) {
        strbuf_printf(out, LINE "only %u of %u JetStream servers responded\n", "warning",
                      facts->servers, facts->expected_servers);
    }
}

static bool matches_any_stream(const struct setup_state *state, const char *pattern)
{
    for (; state != NULL; state = state->far) {
        for (size_t i = 0; i < state->facts.account_count; i++) {
            const struct setup_account *account = &state->facts.accounts[i];
            for (size_t k = 0; k < account->stream_count; k++) {
                if (setup_is_named(pattern, account, account->streams[k].name)) {
                    return true;
                }
            }
        }
    }
    return false;
}

void setup_report(const struct setup_state *state, struct strbuf *out)
{
    if (state->far != NULL) {
        report_region(state->far, out);
        strbuf_put_char(out, '\n');
    }
    report_region(state, out);
    const char *const *patterns = state->patterns.rows;
    for (size_t i = 0; i < state->patterns.count; i++) {
        if (!matches_any_stream(state, patterns[i])) {
            strbuf_printf(out, LINE "--streams %s matches no known stream\n", "warning",
                          patterns[i]);
        }
    }
}

static bool has_unknown(const struct setup_state *state, bool needs_lists)
{
    bool is_unknown =
        state->facts.login_error[0] != '\0' ||
        count_mirrors(state, SETUP_MIRROR_UNKNOWN) + count_upgrades(state, SETUP_MIRROR_UNKNOWN) >
            0;
    for (size_t i = 0; i < OWN_STREAM_COUNT; i++) {
        is_unknown = is_unknown || state->own[i].state == OWN_UNKNOWN;
    }
    for (size_t i = 0; needs_lists && i < state->facts.account_count; i++) {
        is_unknown = is_unknown || state->facts.accounts[i].list_error[0] != '\0';
    }
    return is_unknown;
}

enum setup_exit setup_exit_code(const struct setup_state *state)
{
    bool needs_lists = state->wants_mirrors || state->wants_tails, has_failed = false;
    for (const struct setup_state *one = state; one != NULL; one = one->far) {
        if (has_unknown(one, needs_lists)) {
            return SETUP_EXIT_UNKNOWN;
        }
        has_failed =
            has_failed ||
            count_mirrors(one, SETUP_MIRROR_FAILED) + count_upgrades(one, SETUP_MIRROR_FAILED) > 0;
    }
    return has_failed                ? SETUP_EXIT_FAILED
           : setup_is_missing(state) ? SETUP_EXIT_MISSING
                                     : SETUP_EXIT_DONE;
}

static void put_command(struct strbuf *out, const char *config, const char *command,
                        const char *comment)
{
    strbuf_put(out, "  farshore ");
    if (config != NULL) {
        strbuf_put(out, "--config ");
        strbuf_put_shell(out, config);
        strbuf_put_char(out, ' ');
    }
    strbuf_printf(out, "%-38s # %s\n", command, comment);
}

bool setup_may_be_empty(const struct setup_state *state, const struct setup_mirror *row)
{
    for (size_t i = 0; i < state->accept.count; i++) {
        const struct accept_entry *entry = accept_at(&state->accept, i);
        if (entry->risk == RISK_EMPTY &&
            setup_is_named(entry->stream, row->account, row->origin->name)) {
            return true;
        }
    }
    return false;
}

static bool can_be_created_empty(const struct setup_mirror *row, bool is_across_domains)
{
    const struct stream_config config = stream_config_of_text(row->origin->config);
    return setup_is_origin(row->origin) && !config.sealed &&
           !(config.has_sources && is_across_domains);
}

static const struct setup_mirror *mirror_at(const struct setup_state *state, size_t index)
{
    size_t own = state->mirrors.count, far = state->far != NULL ? state->far->mirrors.count : 0;
    if (!state->wants_mirrors || index >= own + far) {
        return NULL;
    }
    return index < own ? &state->mirrors.rows[index] : &state->far->mirrors.rows[index - own];
}

static void put_queue_fixes(const struct setup_state *state, struct strbuf *out)
{
    const char *gap = "\n";
    const struct setup_mirror *row = NULL;
    for (size_t i = 0; (row = mirror_at(state, i)) != NULL; i++) {
        if (row->state != SETUP_MIRROR_SKIPPED || !setup_is_queue(row->origin)) {
            continue;
        }
        const struct queue_hazard hazard = queue_mirror_hazard(
            json_span_text(row->origin->config), json_span_text(row->origin->consumer_list),
            row->facts->lowest_version, row->facts->highest_version, row->origin->is_unclustered);
        /* Another obstacle, such as a fence, comes first. */
        if (hazard.fix != NULL &&
            text_equal(hazard.why, setup_mirror_obstacle(row->facts, row->origin))) {
            strbuf_printf(out, "%sTo make a mirror of %s/%s safe, %s.\n", gap, row->account->name,
                          row->origin->name, hazard.fix);
            gap = "";
        }
    }
}

/* The entries of failover.accept for the queues that have no safe mirror. */
static void put_way_out(const struct setup_state *state, struct strbuf *out)
{
    char name[ACCOUNT_BYTES + SETUP_NAME_BYTES];
    const char *head = "\nA failover can create the skipped queues empty, with their consumers. To "
                       "accept the loss of\nup to `limit` waiting messages, add this to the "
                       "configuration, in its one `failover` section:\nfailover:\n  accept:\n";
    const struct setup_mirror *row = NULL;
    for (size_t i = 0; (row = mirror_at(state, i)) != NULL; i++) {
        if (row->state != SETUP_MIRROR_SKIPPED ||
            setup_mirror_obstacle(row->facts, row->origin) == NULL ||
            !(setup_is_queue(row->origin) || mqtt_is_handshake(row->origin->name)) ||
            !can_be_created_empty(row, state->far != NULL) || setup_may_be_empty(state, row)) {
            continue;
        }
        (void)snprintf(name, sizeof(name), "%s/%s", row->account->name, row->origin->name);
        strbuf_printf(out, "%s    - {stream: ", head);
        strbuf_put_json(out, name);
        strbuf_printf(out, ", risk: empty, limit: %" PRId64 ", reason: it has no safe mirror}\n",
                      wide_later(wide_scale(row->origin->msgs, 2, 1), SUGGESTED_LIMIT));
        head = "";
    }
}

/* The command that creates what this one has only listed. */
static void put_patterns(const char *option, const struct config_list *patterns, struct strbuf *out)
{
    for (size_t i = 0; i < patterns->count; i++) {
        STRBUF_PUT(out, " ", option, " ");
        strbuf_put_shell(out, ((const char *const *)patterns->rows)[i]);
    }
}

static void put_creation(const struct setup_state *state, const char *config, struct strbuf *out)
{
    TEXT_BUF_IN(words, out->alloc);
    STRBUF_PUT(&words, "setup --yes", state->wants_mirrors ? " --mirrors" : "",
               state->skips_optional_tails ? " --needed-tail-mirrors"
               : state->wants_tails        ? " --tail-mirrors"
                                           : "");
    if (state->tail_bytes > 0) {
        bool is_mib = state->tail_bytes % MIB == 0;
        strbuf_printf(&words, " --tail-mirror-size %" PRId64 "%s",
                      is_mib ? state->tail_bytes / MIB : state->tail_bytes, is_mib ? "MiB" : "B");
    }
    put_patterns("--streams", &state->patterns, &words);
    put_patterns("--adopt", &state->adopted, &words);
    put_command(out, config, words.text,
                setup_missing_upgrades(state) > 0
                    ? "create what is missing, and upgrade what is outdated"
                    : "create what is missing");
}

/* No server reports the setting or reloads it, so no script adds it, and this is only advice. */
static void put_catchup_advice(const struct setup_state *state, struct strbuf *out)
{
    if (state->lacks_catchup_limit && state->wants_mirrors && state->far == NULL) {
        strbuf_put(out,
                   "\nRecommended: give each server `jetstream { "
                   "max_outstanding_catchup: " RECOMMENDED_CATCHUP " }`, at its next restart.\n"
                   "Otherwise a large stream's move can stall clients until it ends. "
                   "Then set link.max_outstanding_catchup.\n");
    }
}

static void put_observer_advice(const struct setup_state *state, struct strbuf *out)
{
    for (size_t i = 0; i < state->upgrades.count; i++) {
        const struct setup_upgrade *row = &state->upgrades.rows[i];
        if (row->yields_to_copy && row->state == SETUP_MIRROR_CREATED) {
            strbuf_put(
                out,
                "\nOnly an observer of this release copies new jobs. Unless you have done so, run "
                "\"farshore setup logins\" now,\nand install the observer's folder again.\n");
            return;
        }
    }
}

static void put_adoption_advice(const struct setup_state *state, struct strbuf *out)
{
    if (state->upgrades.unadopted > 0) {
        strbuf_put(out,
                   "\nIf an older farshore created a mirror that lacks the mark, add --adopt "
                   "ACCOUNT/MIRROR; a final * matches any ending.\n"
                   "setup may then replace that mirror, and the observer erases from it what its "
                   "origin has removed.\n"
                   "List a mirror that must keep those messages under copies.archives.\n");
    }
}

void setup_report_next(const struct setup_state *state, const char *config, struct strbuf *out)
{
    put_queue_fixes(state, out);
    put_way_out(state, out);
    put_observer_advice(state, out);
    put_adoption_advice(state, out);
    put_catchup_advice(state, out);
    if (setup_is_missing(state)) {
        strbuf_put(out, "\nNothing was changed. Next:\n");
        put_creation(state, config, out);
    } else {
        strbuf_put(out, "\nNext:\n");
        if (state->erases_origins && !state->facts.has_no_system_account &&
            !(state->facts.primary_has_gates && state->facts.standby_has_gates)) {
            put_command(out, config, state->folders != NULL ? "setup folders" : "setup logins",
                        "the gates and watchers, for each server");
        }
        if (state->folders != NULL) {
            strbuf_put(out, "  sh ");
            strbuf_put_shell(out, state->folders);
            strbuf_put(out, "/observer/install.sh HOST  # at first, and for a new account\n");
        } else {
            put_command(out, config, "observe", "keep it running outside the primary");
        }
        put_command(out, config, "check", "would a failover work now?");
    }
    if (state->folders != NULL) {
        return;
    }
    bool is_nsc = setup_is_operator_mode(&state->facts);
    if (state->far != NULL) {
        put_command(out, config, "setup link", "the permissions that close the leaf node link");
    }
    strbuf_put(out, "Optional:\n");
    const char *users = is_nsc ? "setup users > users.sh" : "setup users > users.conf";
    if (state->far != NULL) {
        put_command(out, config, "setup mapping",
                    "for applications that name the primary's domain");
        users = "setup users --region REGION";
    }
    put_command(out, config, users,
                is_nsc ? "least-privilege users, as nsc commands"
                       : "least-privilege users, as server configuration");
    put_command(out, config, "setup unit > farshore-observe.service",
                "the observer's systemd unit");
}
