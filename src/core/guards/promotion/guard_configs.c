/*
 * guard_configs.c - G7: whether steps could be planned for each stream.
 */
#include "core/guards/guard_impl.h"
#include "core/health/regions/hold_served.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/promotion/plan_unseen.h"
#include "core/views/saved_config.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

static void remedy_config(struct guard_ctx *ctx, const struct plan_stream *stream,
                          const char *or_else)
{
    bool is_missing = plan_is_never_seen(stream);
    if (!stream->unseen.is_unseen) {
        return;
    }
    if (stream->unseen.is_assigned == TRI_NO) {
        SET_REMEDY(ctx, "The servers have no stream ", stream->origin,
                   ": delete its mirror, or name only the other streams with --streams.", or_else);
        guard_set_console_remedy(
            ctx, "Delete the mirror of the stream, which no longer exists. Or choose other "
                 "streams: :{verb} NAME,NAME.");
    } else if (is_missing && judge_answers(ctx->model, ctx->from)) {
        SET_REMEDY(ctx, ctx->plan->from,
                   " is up, but has not reported the config yet: ", "try again with --for 15s.",
                   or_else);
        guard_set_console_remedy(
            ctx, "Wait until {from} has reported the config; this form updates itself.");
    } else if (is_missing && hold_leader_claim(ctx->model) == NULL &&
               plan_find_step(ctx->plan, "rescue") != SIZE_MAX) {
        SET_REMEDY(
            ctx, "Only a meta leader can list the config: run `farshore plan rescue`, and ",
            "then `farshore plan offline`. A rescue lasts 5 minutes, and each command waits ",
            "for the hold unless the observer runs. Or add --stream-config FILE, the ",
            "saved output of `nats stream info STREAM --json`.", or_else);
        guard_set_console_remedy(ctx, "Only a meta leader can list the config. Press ESC and type "
                                      ":rescue, and then :offline.");
    } else if (is_missing && saved_config_is_replaceable(ctx->model)) {
        SET_REMEDY(ctx,
                   "Have the meta leader list the config now: `farshore plan offline`. Wait up to ",
                   "4 minutes otherwise, or add --stream-config FILE, the saved output of ",
                   "`nats stream info STREAM --json`.", or_else);
        guard_set_console_remedy(
            ctx, "Press ESC and type :offline, so that the meta leader lists the config now. "
                 "Otherwise that takes up to 4 minutes.");
    } else if (is_missing && strategy_has_verb(ctx->plan->strategy, VERB_OFFLINE)) {
        SET_REMEDY(ctx, "Wait: the meta leader lists a dead stream's config within 4 minutes of ",
                   "the crash, and farshore waits for it unless --for is given. Or add ",
                   "--stream-config FILE, the saved output of `nats stream info STREAM --json`.",
                   or_else);
        guard_set_console_remedy(
            ctx, "Wait: the meta leader lists the config within 4 minutes of the crash, and this "
                 "form updates itself.");
    } else if (is_missing || stream->subjects == NULL || stream->unseen.is_from_file) {
        SET_REMEDY(ctx, "Add --stream-config FILE with the stream's last config from before the ",
                   "outage, or name only the other streams with --streams.", or_else);
        guard_set_console_remedy(
            ctx, "A saved config can be given only in a shell: see `farshore help plan {verb}`. Or"
                 " choose other streams: :{verb} NAME,NAME.");
    }
}

/* True if the run may skip this stream. Not if the operator named it or gave its config file, or if
 * the meta leader only has to list it. */
static bool may_leave_out(const struct plan *plan, const struct plan_stream *stream,
                          bool has_others)
{
    return has_others && plan->asked == NULL && !stream->unseen.is_from_file &&
           !plan_lacks_current_config(stream) && !verb_has(plan->verb, VERB_AFTER_FAILOVER);
}

static bool has_broken_mirror(const struct plan *plan, const struct plan_stream *stream)
{
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        if (fate_has(fate, FATE_NO_QUORUM) && text_equal(fate->account, stream->account) &&
            text_equal(fate->stream, stream->origin)) {
            return true;
        }
    }
    return false;
}

/* Its owner's decision is no risk of the run. */
static bool is_deleted(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t at = plan_origin_row(ctx->model, stream);
    return (at != ROW_NONE && ctx->model->streams[at].gone_mono_ns != NEVER &&
            stream->is_left_out) ||
           (stream->unseen.is_unseen && stream->unseen.is_assigned == TRI_NO);
}

static const char *lack_of(const struct plan_stream *stream)
{
    return plan_lacks_current_config(stream)
               ? "its saved config is outdated, because no observer saw the stream until the outage"
               : stream->lack;
}

static void offer_to_continue(struct guard_ctx *ctx)
{
    SET_SHELL_REMEDY(ctx, "Continue without the stream with --waive G7. It stays in ",
                     ctx->plan->from, ".");
}

/* The stream's fate leaves it out, and its lack names it. */
static void find_left_out(struct guard_ctx *ctx, const struct plan_stream *stream,
                          bool may_continue)
{
    FIND_REASON(ctx, "cannot-move", stream->account, stream->origin,
                may_continue ? GUARD_WARN : GUARD_STOP, stream->config_age_ns, lack_of(stream));
    guard_day(ctx)->remedy = NULL; /* `coverage` has the remedy of its fate */
    if (has_broken_mirror(ctx->plan, stream) && verb_has(ctx->plan->verb, VERB_EVACUATES)) {
        SET_REMEDY(ctx,
                   "After a disk fault, repair the disks and restart those servers. Otherwise ",
                   "leave the stream out with --except. If its origin has no quorum either, ",
                   "--create-empty STREAM gives up its messages.");
        guard_set_console_remedy(
            ctx, "After a disk fault, repair the disks and restart those servers. Otherwise leave "
                 "the stream out with :evacuate except STREAM. If its origin has no quorum either, "
                 ":evacuate create-empty STREAM gives up its messages.");
    } else if (has_broken_mirror(ctx->plan, stream)) {
        SET_REMEDY(
            ctx, "After a disk fault, repair the disks and restart those servers. ",
            "Otherwise wait for ", ctx->plan->from,
            may_continue ? ", and continue without the stream with --waive G7" : "",
            ". Or give up its messages with `farshore plan failover --create-empty STREAM`.");
        guard_set_console_remedy(
            ctx,
            "After a disk fault, repair the disks and restart those servers. Otherwise wait "
            "for {from}, or give up the stream's messages with :failover create-empty STREAM.");
    } else if (may_continue) {
        offer_to_continue(ctx);
    }
}

static void find_unplanned(struct guard_ctx *ctx, const struct plan_stream *stream,
                           bool may_continue)
{
    FIND_REASON(ctx, "no-steps", stream->account, stream->origin,
                may_continue ? GUARD_WARN : GUARD_STOP, stream->config_age_ns, stream->origin,
                may_continue ? " is left out: " : ": ", lack_of(stream));
    if (plan_lacks_login(ctx->model, &ctx->facts->logins, stream->account)) {
        *guard_day(ctx) = (struct guard_day){OUTLOOK_UNOBSERVED, "logins", NULL};
    } else if (stream->is_unread || plan_is_never_seen(stream)) {
        guard_day(ctx)->outlook = OUTLOOK_UNOBSERVED;
    }
    if (may_continue) {
        offer_to_continue(ctx);
    }
    remedy_config(ctx, stream, may_continue ? " Or continue without it: --waive G7." : "");
}

static void find_lack(struct guard_ctx *ctx, const struct plan_stream *stream, bool has_others)
{
    bool may_continue = may_leave_out(ctx->plan, stream, has_others);
    if (may_continue && is_deleted(ctx, stream)) {
        FIND_REASON(ctx, "cannot-move", stream->account, stream->origin, GUARD_GO, 0,
                    stream->origin, " is left out: it was deleted, and only its mirror ",
                    stream->mirror, " remains");
        guard_set_note(ctx);
        guard_day(ctx)->check = NULL; /* `coverage` reports its fate */
        SET_REMEDY(ctx, "Delete the mirror once its messages are no longer needed.");
        return;
    }
    if (stream->is_left_out) {
        find_left_out(ctx, stream, may_continue);
    } else {
        find_unplanned(ctx, stream, may_continue);
    }
}

static void find_outdated(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    char age[DURATION_TEXT_BYTES];
    (void)duration_print_age(age, stream->unseen.outdated_ns);
    FIND_REASON(
        ctx, "outdated", stream->account, stream->origin, GUARD_WARN, stream->config_age_ns,
        stream->name, ": its config was saved ", age,
        " before the outage, when the observer stopped: subjects and settings that changed ",
        "since are lost. It gets the mirror's limits where those are higher, and no ",
        "interest retention");
    SET_REMEDY(ctx, "Add --stream-config FILE with the stream's latest config. Or accept it with ",
               "--waive G7, and have the stream's owner update it after the run.");
    guard_set_console_remedy(ctx, "Have the stream's owner update its config after the run.");
}

static void find_stay(struct guard_ctx *ctx, const struct plan_stay *stay)
{
    const struct plan *plan = ctx->plan;
    const char *here = plan_present_region(plan);
    bool moves = verb_has(plan->verb, VERB_MOVES_LIVE);
    bool is_cut_off = moves && !strategy_shares_names(plan->strategy, plan->from, plan->to);
    FIND_REASON(ctx, "stays", stay->account, stay->stream,
                stay->is_stranded ? GUARD_WARN : GUARD_GO, 0, stay->stream, " stays in ", here,
                is_cut_off ? ", and the clients that move will lose it"
                : moves || stay->is_excepted || verb_has(plan->verb, VERB_EVACUATES)
                    ? ""
                    : " without a mirror",
                ": ", stay->why);
    if (stay->is_stranded) {
        SET_SHELL_REMEDY(
            ctx, "Remove the cause, and plan again. Or accept it with --waive G7, and keep ",
            "its clients in ", here, ".");
        return;
    }
    guard_set_note(ctx);
    if (stay->is_excepted) {
        SET_REMEDY(ctx, "Once the cause is removed, plan the ",
                   name_of(&names_plan_verb, plan->verb), " again.");
        return;
    }
    SET_SHELL_REMEDY(ctx, "`farshore setup --mirrors` protects it where it is",
                     moves ? ", and `farshore plan switchover` with --from and --streams moves it."
                           : ".");
}

static void find_drop(struct guard_ctx *ctx, const struct plan_drop *drop)
{
    const struct plan *plan = ctx->plan;
    struct ready_number count;
    bool deletes = verb_has(plan->verb, VERB_DEMOTES);
    bool is_loss = deletes && drop->messages > 0;
    FIND_REASON(ctx, "deleted", drop->account, drop->stream, is_loss ? GUARD_WARN : GUARD_GO, 0,
                drop->successor, " was deleted in ", plan->to, " after its failover, so ",
                deletes ? "the run deletes" : "no run reconciles", " the old ", drop->stream,
                " in ", plan->from, ", with its ", ready_print(&count, drop->messages),
                drop->messages == 1 ? " message" : " messages");
    const char *snapshot =
        drop->is_in_memory
            ? "The stream is in memory, so no snapshot can save its messages."
            : "A failback or demote first saves a snapshot, for `nats stream restore`.";
    if (is_loss) {
        SET_SHELL_REMEDY(ctx, "Accept it with --waive G7. ", snapshot);
    } else {
        guard_set_note(ctx);
        SET_REMEDY(ctx, snapshot);
    }
}

static void check_configs(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number count, files;
    int64_t lacking = 0, outdated = 0, from_files = 0, age_ns = -1;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        age_ns = stream->config_age_ns > age_ns ? stream->config_age_ns : age_ns;
        from_files += stream->unseen.is_from_file ? 1 : 0;
        lacking += stream->lack != NULL ? 1 : 0;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].lack != NULL) {
            find_lack(ctx, &plan->streams[i], lacking < plan->stream_count);
        } else if (plan->streams[i].unseen.is_from_outdated) {
            find_outdated(ctx, &plan->streams[i]);
            outdated++;
        }
    }
    if (lacking == 0 && outdated == 0) {
        FIND(ctx, GUARD_GO, age_ns, ready_print(&count, plan->stream_count),
             plan->stream_count == 1 ? " stream has a known config"
                                     : " streams have a known config",
             from_files > 0 ? "; " : "", from_files > 0 ? ready_print(&files, from_files) : "",
             from_files > 0 ? " from --stream-config" : "",
             from_files > 0 ? plan->strategy->words->config_use : "");
    }
    if (plan->unlisted != NULL) {
        FIND_REASON(ctx, "unlisted", NULL, NULL, GUARD_WARN, 0, "the servers of ", plan->unlisted,
                    " have not listed all their streams, so this plan may leave some behind");
        SET_REMEDY(ctx, "Plan again when those servers respond promptly.");
    }
    for (uint32_t i = 0; i < plan->stay_count; i++) {
        find_stay(ctx, &plan->stays[i]);
    }
    for (uint32_t i = 0; i < plan->drop_count; i++) {
        find_drop(ctx, &plan->drops[i]);
    }
}

const struct guard guard_configs = {
    .id = "G7",
    .risk = "configs",
    .title = "Stream configs",
    .judge = check_configs,
    .day = {.check = "coverage", .remedy = "remove what keeps the stream out of the plan"},
    .except = VERB_ONLY_RESCUES | VERB_ONLY_DNS | VERB_ONLY_ELECTS | VERB_ONLY_KUBERNETES |
              VERB_REPAIRS | VERB_ONLY_FLAGS | VERB_ONLY_CLEARS,
    .waiver = WAIVE_WARN,
    .accepts = "that streams are left out, deleted or outdated",
    .remedy = "Correct what the plan lists for the stream, or name only the other streams with "
              "--streams.",
    .console_remedy = "Correct what ^R lists for the stream. Or choose other streams: :{verb} "
                      "NAME,NAME.",
    .go = "Each origin's config was observed until the outage, is listed by the meta leader, or is "
          "in a `--stream-config` file. A mirror's config is read again when it is promoted.",
    .warn = "A stream is left out, and the others can move: it is sealed or only has "
            "sources, its config was never seen, or no step can be planned for it. Or an outdated "
            "config is used, because no meta leader can be asked. Or an origin cannot follow its "
            "clients to another domain, or its successor was deleted. Or the servers have not "
            "listed all the streams that a move may need to take along.",
    .note = "An origin was deleted, or stays where it is.",
    .stop = "Every stream is left out, or one that `--streams` names, or any in a failback; the "
            "meta leader has not yet replaced an outdated config; or a `--stream-config` file is "
            "out of date.",
};
