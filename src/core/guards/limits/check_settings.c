/*
 * check_settings.c - the check `settings`: does the standby match the primary where the table says that it must?
 *
 * How:   servers of one region may differ on purpose. So each server of the primary needs one in the standby
 *        that is as good, and each server of the standby must be as good as some server of the primary.
 * Rules: an account that nothing uses in the primary is not compared. Every mirror is checked for
 *        faults (core/formats/mirror_faults.h) and replicas, and for the rest only if it takes over with its own config.
 * See:   core/formats/setting_rules.h; docs/reference/settings.md; tests/unit/core/guards/limits/test_readiness_settings.c
 */
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/mirror_faults.h"
#include "farshore/core/formats/setting_compare.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/guards/readiness_settings.h"
#include "farshore/core/views/view_account_api.h"

#define PLACE_BYTES 280

/* A value, and where it is set. */
struct side {
    struct json_span value;
    const char *preposition, *place;
};

struct tally {
    uint32_t servers, accounts, mirrors;
    uint32_t unloaded;          /* accounts that no server of the standby has resolved yet */
    bool has_operator;          /* on the standby's servers */
    bool are_limits_unreported; /* by a JetStream server before 2.11 */
    bool has_region[2];         /* the primary's and the standby's VARZ */
};

static const char *print_place(char out[PLACE_BYTES], const struct side *side)
{
    text_copy(out, PLACE_BYTES, side->preposition);
    text_copy(out + 3, PLACE_BYTES - 3, side->place);
    return out;
}

static void put_difference(struct ready_ctx *ctx, const char *name, const struct setting *setting,
                           struct side standby, struct side primary, const char *fix)
{
    char here[PLACE_BYTES], there[PLACE_BYTES];
    bool is_note = (setting->rule->traits & SETTING_IS_NOTE) != 0;
    uint32_t before = ctx->check->item_count;
    TEXT_BUF_IN(text, ctx->report->alloc);
    setting_put_difference(setting, standby.value, print_place(here, &standby), primary.value,
                           print_place(there, &primary), &text);
    if (is_note) {
        STRBUF_PUT(&text, ". ", setting->rule->text);
    } else {
        ctx->cause = (struct ready_cause){.consequence = setting->rule->text, .fix = fix};
        ready_add_remedy_once(ctx, fix);
    }
    ITEM(ctx, is_note ? READY_GO : READY_WARN, name, text.text);
    if (ctx->check->item_count > before) {
        ctx->check->items[before].is_note = is_note;
    }
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

/* ---- servers and accounts ---- */

static struct side side_of(const struct ready_values *row, const char *field)
{
    return row->server != NULL ? (struct side){ready_value(row, field), "on ", row->server}
                               : (struct side){ready_value(row, field), "in ", row->region};
}

/* A row of the other region that `own` differs from, unless it agrees with any of them; else NULL. */
static const struct ready_values *find_mismatch(const struct ready_ctx *ctx,
                                                const struct ready_values_group *group,
                                                const struct setting *setting,
                                                const struct ready_values *own)
{
    bool is_standby = text_equal(own->region, ctx->standby);
    struct json_span value = ready_value(own, setting->field);
    const struct ready_values *found = NULL;
    if (value.length == 0 || (!is_standby && !text_equal(own->region, ctx->primary))) {
        return NULL;
    }
    for (uint32_t i = 0; i < group->count; i++) {
        const struct ready_values *row = &group->rows[i];
        struct json_span other = text_equal(row->region, is_standby ? ctx->primary : ctx->standby)
                                     ? ready_value(row, setting->field)
                                     : (struct json_span){0};
        if (other.length > 0 && setting_suffices(setting->rule, is_standby ? value : other,
                                                 is_standby ? other : value, ctx->report->at_ns)) {
            return NULL;
        }
        found = found == NULL && other.length > 0 ? row : found;
    }
    return found;
}

static void compare_field(struct ready_ctx *ctx, const struct ready_values_group *group,
                          const struct setting *setting)
{
    char name[READY_NAME_BYTES];
    const char *key = group->rows->account;
    for (uint32_t i = 0; i < group->count; i++) {
        const struct ready_values *own = &group->rows[i];
        const struct ready_values *other = find_mismatch(ctx, group, setting, own);
        if (other == NULL) {
            continue;
        }
        bool is_standby = text_equal(own->region, ctx->standby), is_account = key[0] != '\0';
        ctx->item_account = is_account ? key : NULL;
        put_difference(ctx,
                       is_account ? ready_stream_name(name, "account", ready_account_name(ctx, key))
                                  : ctx->standby,
                       setting, side_of(is_standby ? own : other, setting->field),
                       side_of(is_standby ? other : own, setting->field),
                       is_account ? "give the account the same configuration or JWT in both regions"
                                  : "give the standby's servers the primary's setting");
        return;
    }
}

static void compare_group(struct ready_ctx *ctx, const struct ready_values_group *group)
{
    unsigned skipped = strategy_is_across_domains(ctx->strategy) ? SETTING_OF_LINK : 0;
    for (struct setting at = setting_first(group->rows->source); at.field != NULL;
         setting_next(&at)) {
        if (setting_is_compared(at.rule) && (at.rule->traits & skipped) == 0) {
            compare_field(ctx, group, &at);
        }
    }
}

static void count_servers(const struct ready_ctx *ctx, const struct ready_values_group *group,
                          struct tally *tally)
{
    for (uint32_t i = 0; i < group->count; i++) {
        const struct ready_values *row = &group->rows[i];
        bool is_standby = text_equal(row->region, ctx->standby);
        if (!is_standby && !text_equal(row->region, ctx->primary)) {
            continue;
        }
        tally->servers++;
        tally->has_region[is_standby ? 1 : 0] = true;
        tally->has_operator |=
            is_standby && setting_is_on(ready_value(row, "trusted_operators_claim"));
        tally->are_limits_unreported |=
            ready_value(row, "jetstream.config.sync_always").length > 0 &&
            ready_value(row, "jetstream.limits.max_ack_pending").length == 0;
    }
}

static bool is_in_use(const struct ready_ctx *ctx, const struct ready_values_group *group)
{
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (text_equal(stream->account, group->rows->account) && ready_is_origin(ctx, stream)) {
            return true;
        }
    }
    return ready_sum_values(group, ctx->primary, "client_connections") > 0 ||
           ready_sum_values(group, ctx->primary, "leafnode_connections") > 0;
}

/* In operator mode a server loads an account when it first needs it, so an unknown one proves nothing. */
static void judge_presence(struct ready_ctx *ctx, const struct ready_values_group *group,
                           struct tally *tally)
{
    static const char fix[] = "add the account to the configuration of the standby's servers";
    char name[READY_NAME_BYTES];
    for (uint32_t i = 0; i < group->count; i++) {
        if (text_equal(group->rows[i].region, ctx->standby)) {
            tally->accounts++;
            return;
        }
    }
    if (tally->has_operator) {
        tally->unloaded++;
    } else if (ctx->facts->settings.accounts == READY_ALL_REPLIED && tally->has_region[1]) {
        ctx->item_account = group->rows->account;
        ctx->cause = (struct ready_cause){
            .consequence = "After a failover, the clients of {accounts} cannot log in.",
            .fix = fix};
        ready_stream_name(name, "account", ready_account_name(ctx, group->rows->account));
        ITEM(ctx, READY_WARN, name, "is in use in ", ctx->primary, ", but no server of ",
             ctx->standby, " has it");
        ready_add_remedy_once(ctx, fix);
    }
}

/* An account's ACCOUNTZ comes before its other groups. */
static void compare_reports(struct ready_ctx *ctx, struct tally *tally)
{
    struct ready_values_group group = {0};
    const char *unused = NULL;
    while (ready_next_values(ctx->facts, &group)) {
        if (group.rows->source == SETTINGS_OF_VARZ) {
            count_servers(ctx, &group, tally);
        } else if (group.rows->source == SETTINGS_OF_ACCOUNTZ && is_in_use(ctx, &group)) {
            judge_presence(ctx, &group, tally);
        } else if (group.rows->source == SETTINGS_OF_ACCOUNTZ) {
            unused = group.rows->account;
        }
        if (!text_equal(group.rows->account, unused)) {
            compare_group(ctx, &group);
        }
    }
}

/* ---- streams ---- */

struct mirrored {
    const struct ready_stream *origin, *mirror;
    struct json_span wanted, own; /* their configs */
};

/* `copies` names these with the remedy `repair`, unless it does not compare the mirror. */
static bool is_left_to_copies(const struct ready_ctx *ctx, const struct mirrored *pair,
                              const struct mirror_fault *fault)
{
    return fault->is_editable && copy_is_comparable(pair->wanted, pair->own) &&
           !priority_lists(ctx->model, &ctx->facts->archives,
                           ready_account_name(ctx, pair->mirror->account), pair->mirror->name);
}

static void put_fault(struct ready_ctx *ctx, const struct mirrored *pair,
                      const struct mirror_fault *fault)
{
    char name[READY_NAME_BYTES];
    TEXT_BUF_IN(text, ctx->report->alloc);
    mirror_put_fault(fault, pair->wanted, pair->own, &text);
    ctx->cause = (struct ready_cause){
        .consequence = "If {primary} fails, {mirrors} may lack messages that the origin has kept.",
        .fix = fault->is_editable
                   ? "give the mirror its origin's value with `nats stream edit MIRROR`"
                   : "save what only the mirror has (`nats stream backup MIRROR`), delete the "
                     "mirror, and run `farshore setup --mirrors`"};
    ready_add_remedy_once(ctx, ctx->cause.fix);
    ready_add_effect(ctx, "other-settings", -1);
    ITEM(ctx, READY_WARN, ready_name_item(ctx, name, pair->mirror->account, pair->mirror->name),
         text.text, ", so the mirror ", fault->effect,
         fault->is_corrected ? "; a failover corrects that for new messages only"
                             : "; a failover cannot change that in the mirror");
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

/* A standby with fewer servers cannot do better. */
static bool lacks_replicas(const struct ready_ctx *ctx, const struct mirrored *pair)
{
    return pair->mirror->replicas < pair->origin->replicas &&
           pair->mirror->replicas < ready_count_jetstream(ctx->facts, pair->mirror->region);
}

static void put_replicas(struct ready_ctx *ctx, const struct mirrored *pair)
{
    char name[READY_NAME_BYTES];
    struct ready_number has, wanted;
    ctx->cause = (struct ready_cause){
        .consequence = "If {primary} fails while a server of {standby} is down, {mirrors} may be "
                       "unable to take over.",
        .fix = "run `nats stream edit MIRROR --replicas N`, with the origin's number, or with "
               "that of the servers in the mirror's region if it is lower"};
    ready_add_remedy_once(ctx, ctx->cause.fix);
    ready_add_effect(ctx, "other-replicas", -1);
    ITEM(ctx, READY_WARN, ready_name_item(ctx, name, pair->mirror->account, pair->mirror->name),
         "has ", ready_print(&has, pair->mirror->replicas),
         pair->mirror->replicas == 1 ? " replica, and " : " replicas, and ", pair->origin->name,
         " has ", ready_print(&wanted, pair->origin->replicas));
}

/* What makes the mirror a poor copy, whether or not its stream keeps its name. */
static void put_faults(struct ready_ctx *ctx, const struct mirrored *pair)
{
    size_t at = 0;
    for (const struct mirror_fault *fault;
         (fault = mirror_next_fault(pair->wanted, pair->own, &at)) != NULL;) {
        if (!is_left_to_copies(ctx, pair, fault)) {
            put_fault(ctx, pair, fault);
        }
    }
    if (lacks_replicas(ctx, pair)) {
        put_replicas(ctx, pair);
    }
}

static bool is_among_faults(const struct ready_ctx *ctx, const struct mirrored *pair,
                            const char *field)
{
    size_t at = 0;
    const struct mirror_fault *fault = NULL;
    do {
        fault = mirror_next_fault(pair->wanted, pair->own, &at);
    } while (fault != NULL && !text_equal(fault->field, field));
    return fault != NULL || (text_equal(field, "num_replicas") && lacks_replicas(ctx, pair));
}

/* A bucket is not promoted under another name. `copies` reports a leader that did not respond. */
static void compare_mirror(struct ready_ctx *ctx, const struct ready_stream *mirror,
                           struct tally *tally)
{
    char name[READY_NAME_BYTES];
    const struct ready_stream *origin = ready_failed_over_by(ctx, mirror);
    if (origin == NULL) {
        return;
    }
    const struct mirrored pair = {origin, mirror, ready_stream_config(ctx->facts, origin),
                                  ready_stream_config(ctx->facts, mirror)};
    bool names_faults = !strategy_is_across_domains(ctx->strategy); /* else see `retention` */
    if (names_faults) {
        put_faults(ctx, &pair);
    }
    if (ready_keeps_name(ctx, origin, mirror) || stream_is_bucket(origin->name)) {
        return;
    }
    if (pair.own.length == 0 || pair.wanted.length == 0) {
        ctx->cause.follows = "copies";
        ITEM(ctx, READY_UNKNOWN, ready_name_item(ctx, name, mirror->account, mirror->name),
             "its leader or that of ", origin->name, " did not report");
        return;
    }
    tally->mirrors++;
    for (struct setting at = setting_first(SETTINGS_OF_STREAM); at.field != NULL;
         setting_next(&at)) {
        const struct side standby = {json_get(pair.own, at.field), "in ", mirror->name};
        const struct side primary = {json_get(pair.wanted, at.field), "in ", origin->name};
        if (!setting_suffices(at.rule, standby.value, primary.value, ctx->report->at_ns) &&
            !(names_faults && is_among_faults(ctx, &pair, at.field))) {
            put_difference(ctx, ready_name_item(ctx, name, mirror->account, mirror->name), &at,
                           standby, primary,
                           "give the mirror its origin's setting, or set failover.keep_names");
        }
    }
}

/* ---- the check ---- */

static void report_gaps(struct ready_ctx *ctx, const struct tally *tally)
{
    const struct ready_settings *settings = &ctx->facts->settings;
    struct ready_number count;
    if (!view_has_system_account(ctx->model)) {
        ready_leave_unchecked(ctx, "the settings of the servers are");
        return;
    }
    if (settings->servers == READY_SOME_SILENT || settings->accounts == READY_SOME_SILENT ||
        (settings->servers == READY_ALL_REPLIED &&
         (!tally->has_region[0] || !tally->has_region[1]))) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "; not every server reported its settings");
    }
    size_t checked = ctx->check->evidence.length;
    if (settings->servers == READY_NOT_ALLOWED || settings->accounts == READY_NOT_ALLOWED) {
        EVIDENCE(ctx, "; no login may request all of VARZ, JSZ and ACCOUNTZ");
        ADD_REMEDY(ctx, "apply the output of `farshore setup users`");
    }
    EVIDENCE(ctx, tally->are_limits_unreported
                      ? "; servers before 2.11 do not report their JetStream limits"
                      : "");
    if (tally->unloaded > 0) {
        EVIDENCE(ctx, "; ", ctx->standby, " has not loaded ", ready_print(&count, tally->unloaded),
                 " of the accounts");
    }
    if (settings->unasked_accounts > 0) {
        EVIDENCE(ctx, "; ", ready_print(&count, settings->unasked_accounts),
                 " more accounts were not queried");
    }
    ctx->check->is_unchecked = ctx->check->evidence.length > checked;
}

static void check_settings(struct ready_ctx *ctx)
{
    struct tally tally = {0};
    struct ready_number servers, accounts, mirrors, differences;
    if (!ready_need_region(ctx, ctx->standby)) {
        return;
    }
    compare_reports(ctx, &tally);
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        compare_mirror(ctx, &ctx->facts->streams[i], &tally);
    }
    uint32_t count = ready_count(ctx, READY_WARN) + ready_count(ctx, READY_GO);
    EVIDENCE(ctx, count > 0 ? ready_print(&differences, count) : "no",
             count == 1 ? " difference" : " differences",
             " (servers: ", ready_print(&servers, tally.servers),
             ", accounts: ", ready_print(&accounts, tally.accounts),
             ", mirrors that keep their own config: ", ready_print(&mirrors, tally.mirrors), ")");
    report_gaps(ctx, &tally);
}

static bool has_settings(const struct ready_ctx *ctx)
{
    return ctx->facts->settings.is_surveyed;
}

const struct ready_check_def ready_check_settings = {
    .id = "settings",
    .title = "the standby's reported settings match the primary's",
    .consequence = "After a failover, {standby} may refuse what {primary} accepts.",
    .unknown = COULD_NOT_CHECK("whether the settings of {standby} match those of {primary}"),
    .applies = has_settings,
    .run = check_settings,
};
