/*
 * fate_text.c - the name, level, explanation and remedy of each fate reason.
 */
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/core/health/fate.h"

#define RECREATE_MIRROR                                                                            \
    "save what only the mirror has (`nats stream backup MIRROR`), then delete the mirror and "     \
    "create it again"

static const char *const action_names[] = {
    [FATE_UNKNOWN] = "unknown",     [FATE_PROMOTE] = "promote", [FATE_PROMOTED] = "promoted",
    [FATE_LEAVE_OUT] = "leave-out", [FATE_SOURCED] = "sourced", [FATE_LOSE] = "lose",
    [FATE_EMPTY] = "empty",
};
const struct name_table names_fate_action = {action_names, ARRAY_COUNT(action_names)};

static const char *const level_names[] = {"note", "change", "loss"};
const struct name_table names_fate_level = {level_names, ARRAY_COUNT(level_names)};

/* In the texts, {s} is the stream, {m} its mirror, {t} the target region and {d} the detail. */
/* clang-format off */
#define REASONS(X)                                                                                 \
    X(NO_MIRROR, "no-mirror", LOSS, "no mirror", "{s} has no mirror in {t}{d}",                    \
      "create the missing mirrors with `farshore setup --mirrors`, or list the streams under "     \
      "failover.accept with the risk empty, or under objectives.accept_loss")                      \
    X(ORIGIN_DELETED, "origin-deleted", CHANGE, "deleted",                                         \
      "{s} is left out: it was deleted, and only its mirror {m} remains",                          \
      "restore a deleted stream as `farshore status` shows, or delete its mirrors")                                              \
    X(SEALED, "sealed", CHANGE, "sealed",                                                          \
      "{s} is left out: it is sealed, so {m} stays a read-only mirror",                            \
      "let clients read a sealed stream from its mirror")                                          \
    X(AGGREGATE, "aggregate", CHANGE, "aggregate",                                                 \
      "{s} is left out: it only sources {d}, so {m} stays a mirror and gets no new messages",      \
      "set `failover: {keep_names: true}`, or source the mirrors in the standby")                         \
    X(CHAINED, "chained", CHANGE, "mirror of a mirror",                                            \
      "{s} is left out: it is itself a mirror, so {m} keeps its messages and is not promoted",     \
      "let the mirror in the standby copy the origin directly")                                    \
    X(EXTERNAL, "other-domain", CHANGE, "other domain",                                            \
      "{s} is left out: its mirror {m} is in another JetStream domain", "")                        \
    X(BUCKET, "bucket", NOTE, "bucket",                                                            \
      "{s} is a bucket, which is promoted only with keep_names: {m} continues to serve reads", "") \
    X(NO_LOGIN, "no-login", CHANGE, "no login",                                                    \
      "{s} is left out: operator.app has no credentials for account {d}",                          \
      "add credentials for that account to operator.app")                                          \
    X(ONLY_SOURCED, "only-sourced", LOSS, "only sourced",                                          \
      "{s} has no mirror in {t}: {d} sources it, but does not take over its subjects or consumers",\
      "create the missing mirrors with `farshore setup --mirrors`, or list the streams under "     \
      "objectives.accept_loss")                                                                    \
    X(RECREATED, "recreated", LOSS, "recreated",                                                   \
      "{s} was deleted and created again: {m} has the old stream's messages under its sequences",  \
      "run `farshore setup --mirrors --yes`, which saves its old mirror as a snapshot and replaces " \
      "it; if farshore did not create that mirror, " RECREATE_MIRROR)                              \
    X(ROLLED_BACK, "rolled-back", LOSS, "rolled back",                                             \
      "{s} lost its newest messages: {m} has them, and not those written in their place",          \
      "run `farshore plan repair`, which reads the message in doubt; if it confirms the loss, "    \
      RECREATE_MIRROR)                                                                             \
    X(FILTER, "filter", LOSS, "filtered", "{m} copies only some subjects of {s}{d}",               \
      "create a mirror without a filter, or list the stream under objectives.accept_loss")         \
    X(START, "start", LOSS, "starts late",                                                         \
      "{m} lacks {d} of {s}: it has a later start sequence or time",                               \
      "create a mirror without a start point")                                                     \
    X(LIMITS, "limits", LOSS, "smaller limits", "{m} lacks {d}",                                   \
      "give the mirror its origin's limits, and create it again to get the dropped messages")      \
    X(GAPS, "gaps", LOSS, "has gaps", "{m} lacks {d} of {s} that it will never fetch",             \
      "delete the mirror and create it again while the origin is up; servers before 2.10 lose "    \
      "mirrored messages around deleted ones")                                                     \
    X(TRANSFORM, "transform", CHANGE, "transformed",                                               \
      "{m} stores the messages of {s} under other subjects; new ones would keep their own",        \
      "create a mirror without subject transforms")                                                \
    X(HAS_SOURCES, "has-sources", CHANGE, "has sources",                                           \
      "{s} sources {d}, which {m} will not do once it is promoted",                                \
      "after a failover, add the sources to the promoted stream (`nats stream edit`)")             \
    X(IS_SOURCE, "is-source", CHANGE, "is a source",                                               \
      "{d} sources {s}, and gets no new messages once {m} is promoted",                            \
      "set failover.keep_names, or add the promoted stream as a source after a failover")          \
    X(PURGED, "purged", NOTE, "purged", "{s} was purged, but {m} still has those messages", "")    \
    X(CHOICE, "several-mirrors", NOTE, "several mirrors", "{s} fails over to {m}{d}", "")          \
    X(VIRTUAL, "virtual", NOTE, "virtual", "{d} in {t} sources {s}, and needs no promotion", "")   \
    X(DERIVED, "derived", NOTE, "read stream",                                                     \
      "{s} has no messages of its own: it only sources {d}", "")                                   \
    X(SOURCE_PARTIAL, "source-partial", LOSS, "partly sourced",                                    \
      "{d} sources only a part of {s}: the source has a narrower filter or a start position",      \
      "source all of the stream's subjects from its first message, or list the stream under "      \
      "objectives.accept_loss")                                                                    \
    X(SOURCE_SKIPS, "source-skips", LOSS, "source skips",                                          \
      "{s} was recreated or rolled back: {d} skips the messages whose sequences it has seen",      \
      "copy the skipped messages by hand while both regions are up")                               \
    X(EMPTIED, "emptied", NOTE, "created empty", "{s} is created empty in {t}{d}", "")             \
    X(EMPTIED_OVER, "emptied-over-limit", LOSS, "over its limit",                                  \
      "{s} is created empty in {t}{d}, more than its limit in failover.accept",                    \
      "let its consumers catch up, or raise the limit in failover.accept")                      \
    X(NO_QUORUM, "no-quorum", CHANGE, "no quorum",                                                 \
      "{s} is left out: its mirror {m} has no quorum, and has stopped on {d}",                      \
      "delete the mirror, and create it again while its origin is up")                             \
    X(MIRROR_SEALED, "mirror-sealed", CHANGE, "sealed mirror",                                     \
      "{s} is left out: its mirror {m} is sealed, and would refuse every write",                   \
      "delete the mirror, and run `farshore setup --mirrors` while its origin is up")            \
    X(EXCEPTED, "excepted", CHANGE, "excepted",                                                    \
      "{s} is left out as requested: its writes fail until it is failed over, or its region returns", "")

#define AS_NAME(id, word, level, label, explanation, remedy) [FATE_##id] = (word),
#define AS_ROW(id, word, level, label, explanation, remedy)                                           \
    [FATE_##id] = {FATE_##level, (label), (explanation), (remedy)},
/* clang-format on */

static const char *const reason_names[FATE_REASONS] = {REASONS(AS_NAME)};
const struct name_table names_fate_reason = {reason_names, FATE_REASONS};

static const struct {
    enum fate_level level;
    const char *label, *explanation, *remedy;
} reasons[FATE_REASONS] = {REASONS(AS_ROW)};

enum fate_level fate_level_of(const struct stream_fate *fate, enum fate_reason reason)
{
    return fate->is_loss_accepted && reasons[reason].level == FATE_LOSS &&
                   reason != FATE_RECREATED && reason != FATE_ROLLED_BACK &&
                   reason != FATE_EMPTIED_OVER
               ? FATE_NOTE
               : reasons[reason].level;
}

bool fate_is_about_content(enum fate_reason reason)
{
    return reason == FATE_RECREATED || reason == FATE_ROLLED_BACK || reason == FATE_START ||
           reason == FATE_LIMITS || reason == FATE_GAPS || reason == FATE_PURGED;
}

const char *fate_remedy(enum fate_reason reason)
{
    return reasons[reason].remedy;
}

enum fate_reason fate_main_reason(const struct stream_fate *fate)
{
    enum fate_reason reason = 0;
    while (reason < FATE_REASONS &&
           !(fate_has(fate, reason) && fate_level_of(fate, reason) == fate->level)) {
        reason++;
    }
    return reason;
}

const char *fate_label(enum fate_reason reason)
{
    return reason < FATE_REASONS ? reasons[reason].label : "";
}

const char *fate_action_text(enum fate_action action)
{
    static const char *const texts[] = {
        [FATE_UNKNOWN] = "unknown",      [FATE_PROMOTE] = "fails over",
        [FATE_PROMOTED] = "failed over", [FATE_LEAVE_OUT] = "left out",
        [FATE_SOURCED] = "sourced",      [FATE_LOSE] = "lost",
        [FATE_EMPTY] = "created empty"};
    return texts[action];
}

static void add_messages(char *out, int64_t low, int64_t high)
{
    line_count(out, FATE_TEXT_BYTES, low);
    if (high > low) {
        LINE_ADD(out, FATE_TEXT_BYTES, " to ");
        line_count(out, FATE_TEXT_BYTES, high);
    }
    LINE_ADD(out, FATE_TEXT_BYTES, low == 1 && high <= 1 ? " message" : " messages");
}

static void add_lost(int64_t low, int64_t high, char *out)
{
    if (low < 0) {
        LINE_ADD(out, FATE_TEXT_BYTES, ": all its messages would be lost");
        return;
    }
    LINE_ADD(out, FATE_TEXT_BYTES, ": ");
    add_messages(out, low, high);
    LINE_ADD(out, FATE_TEXT_BYTES, " would be lost");
}

static void add_unmirrored(const struct stream_fate *fate, char *out)
{
    if (fate->other_region != NULL) {
        LINE_ADD(out, FATE_TEXT_BYTES, " (", fate->other_mirror, " is in ", fate->other_region,
                 ")");
    } else if (fate->other_mirror != NULL) {
        LINE_ADD(out, FATE_TEXT_BYTES, " (", fate->other_mirror,
                 " is in another account or domain)");
    }
    add_lost(fate->msgs, fate->msgs, out);
    if (fate->msgs > 0 && fate->loss.low == 0) { /* a queue, for which the total begins at 0 */
        LINE_ADD(out, FATE_TEXT_BYTES, ", unless they were consumed");
    }
}

static void add_detail(const struct stream_fate *fate, enum fate_reason reason, char *out)
{
    static const char *const choices[] = {
        [CHOICE_ONLY] = "",
        [CHOICE_NAMED] = ", as set by --mirror, and not to ",
        [CHOICE_COMPLETE] = ", which has more of its messages than ",
        [CHOICE_CONFIG] = ", which lacks the filter, transform or smaller limits of ",
        [CHOICE_NAME] = ", which is first by name and as complete as "};
    const struct shortfall *missing = &fate->loss.missing;
    if (reason == FATE_NO_MIRROR) {
        add_unmirrored(fate, out);
    } else if (reason == FATE_EMPTIED || reason == FATE_EMPTIED_OVER) {
        add_lost(fate->msgs, fate->loss.is_known ? fate->loss.high : fate->msgs, out);
    } else if (reason == FATE_AGGREGATE || reason == FATE_HAS_SOURCES || reason == FATE_DERIVED) {
        LINE_ADD(out, FATE_TEXT_BYTES, fate->sources != NULL ? fate->sources : "other streams");
    } else if (reason == FATE_ONLY_SOURCED || reason == FATE_IS_SOURCE || reason == FATE_VIRTUAL ||
               reason == FATE_SOURCE_PARTIAL || reason == FATE_SOURCE_SKIPS) {
        LINE_ADD(out, FATE_TEXT_BYTES, fate->sourcer);
    } else if (reason == FATE_NO_QUORUM) {
        LINE_ADD(out, FATE_TEXT_BYTES, fate->stopped_on);
    } else if (reason == FATE_NO_LOGIN) {
        LINE_ADD(out, FATE_TEXT_BYTES, fate->account);
    } else if (reason == FATE_CHOICE) {
        LINE_ADD(out, FATE_TEXT_BYTES, choices[fate->choice], fate->runner_up);
    } else if (reason == FATE_FILTER) {
        if (fate->loss.low > 0) {
            LINE_ADD(out, FATE_TEXT_BYTES, ", and lacks at least ");
            add_messages(out, fate->loss.low, fate->loss.low);
        }
    } else {
        add_messages(out, missing->low, missing->high);
        if (reason == FATE_LIMITS) {
            LINE_ADD(out, FATE_TEXT_BYTES, " of ", fate->stream, ": its ", missing->limit,
                     " keeps fewer");
        }
    }
}

void fate_explain(const struct stream_fate *fate, enum fate_reason reason,
                  char out[FATE_TEXT_BYTES])
{
    out[0] = '\0';
    for (const char *at = reasons[reason].explanation; *at != '\0'; at += *at == '{' ? 3 : 1) {
        if (*at != '{') {
            LINE_ADD(out, FATE_TEXT_BYTES, (const char[]){*at, '\0'});
        } else if (at[1] == 'd') {
            add_detail(fate, reason, out);
        } else {
            LINE_ADD(out, FATE_TEXT_BYTES,
                     at[1] == 's'   ? fate->stream
                     : at[1] == 'm' ? fate->mirror
                                    : fate->to);
        }
    }
    if (fate_level_of(fate, reason) != reasons[reason].level) {
        LINE_ADD(out, FATE_TEXT_BYTES, " (accepted by objectives.accept_loss)");
    }
}
