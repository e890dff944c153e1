/*
 * guard_table.c - the table of guards, and docs/GUARDS.md from it.
 *
 * Rules: ids are for ever: journals, waivers and people's heads hold them. G19 (two persons) has no row yet.
 * See:   guard.c
 */
#include <string.h>

#include "guard_impl.h"

#define BIT(value) (UINT32_C(1) << (value))

#define V_FENCE (BIT(VERB_FENCE) | BIT(VERB_REOPEN))
#define V_TAKE (BIT(VERB_PROMOTE) | BIT(VERB_FAILOVER))
#define V_DEATH (V_FENCE | V_TAKE | BIT(VERB_RESCUE))
#define V_MOVE (BIT(VERB_SWITCHOVER) | BIT(VERB_FAILBACK))
#define V_BOTH (V_MOVE | BIT(VERB_RECONCILE) | BIT(VERB_DEMOTE))
#define V_ALL (BIT(VERBS) - 1)
#define V_LEAD (BIT(VERB_NUDGE) | BIT(VERB_LEADER)) /* only who leads changes: no stream does */

#define V_LED (V_MOVE | BIT(VERB_FAILOVER) | BIT(VERB_FLIP)) /* users, by DNS */

#define K_FENCE (BIT(DO_ANNOUNCE) | BIT(DO_FENCE))
#define K_TAKE (BIT(DO_PROMOTE) | BIT(DO_DELETE) | BIT(DO_OPEN))
#define K_GIVE (K_TAKE | BIT(DO_RESTORE) | BIT(DO_GIVE))
#define K_META                                                                                     \
    (K_GIVE | BIT(DO_FENCE) | BIT(DO_UNFENCE) | BIT(DO_PROVE) | BIT(DO_SOURCE) |                   \
     BIT(DO_CONSUMER) | BIT(DO_REMOVE) | BIT(DO_MIRROR) | BIT(DO_COPY) | BIT(DO_WAKE) |            \
     BIT(DO_FOLLOW) | BIT(DO_LEAD))
#define K_SENT (K_META | BIT(DO_RESCUE) | BIT(DO_ANNOUNCE) | BIT(DO_WITHDRAW) | BIT(DO_FLIP))

#define ALL_VERBS "every verb"
#define STREAM_VERBS "every verb but nudge and leader"
#define DEATH_VERBS "fence, reopen, rescue, promote, failover"
#define TAKE_VERBS "promote, failover"
#define MOVE_VERBS "switchover, failback"
#define LED_VERBS "flip, failover, switchover, failback"
#define EACH_REQUEST "each request that changes something"

const struct guard guard_table[] = {
    {"G1", "the region is dead, not my link",
     "its verdict is DOWN; it is SUSPECT and the meta leader has served the hold (G2); its death "
     "is asserted; or it is fenced again after its streams moved",
     NULL,
     "any other verdict. From SUSPECT, FLAPPING, BLIND and UNKNOWN `--assert-death REASON` goes "
     "on, "
     "from PARTITION and UNREACHABLE-FROM-HERE nothing does",
     DEATH_VERBS, "rescue, fence, promotion", V_DEATH, K_FENCE | K_TAKE | BIT(DO_RESCUE),
     WAIVE_NEVER, guard_death},
    {"G2", "it has been silent for the hold",
     "the hold has passed, or death is asserted. For a region without URLs and probes, the time in "
     "which the meta leader has had no contact with its servers counts",
     NULL, "it runs, or the region comes and goes", DEATH_VERBS, "rescue, fence, promotion",
     V_DEATH, K_FENCE | K_TAKE | BIT(DO_RESCUE), WAIVE_NEVER, guard_hold},
    {"G3", "nobody sees it alive",
     "the last sign of life is older than the hold, or than 10 s where that is shorter", NULL,
     "one is younger, or we have not looked for so long: a living region is moved by a switchover, "
     "never by a failover",
     DEATH_VERBS, "rescue, fence, promotion", V_DEATH, K_FENCE | K_TAKE | BIT(DO_RESCUE),
     WAIVE_NEVER, guard_life},
    {"G4", "what is lost is known and within the objective",
     "each stream's loss is known, and none is older than `objectives.rpo`",
     "it is older, unknown, a stream has no mirror or a partial one, or it is in an account that "
     "the operator's login is not in",
     NULL, TAKE_VERBS, "promotion", V_TAKE, K_TAKE, WAIVE_WARN, guard_loss},
    {"G5", "the old origin is fenced first",
     "servers take the fence still, or the plan opens their window for it; before a promotion: no "
     "origin has its subjects any more",
     "whether servers still take it is not certain",
     "they refuse it and nothing opens it; an origin still has its subjects",
     "fence, reopen, promote, failover, switchover, failback", "fence, promotion",
     V_FENCE | V_TAKE | V_MOVE, BIT(DO_FENCE) | K_GIVE, WAIVE_WARN, guard_fence},
    {"G6", "no other operator acts",
     "the lock is free, or ours with the epoch that it had; or its bucket does not exist, and the "
     "run creates it first",
     "it was not asked yet: a run takes it first",
     "another one holds it, it was taken from us, its bucket does not answer, or the bucket is "
     "missing and cannot be created",
     ALL_VERBS, EACH_REQUEST, V_ALL, K_SENT, WAIVE_NEVER, guard_lock_or_setup},
    {"G7", "every config is known",
     "each origin's was seen, is listed by the meta leader, or is in a `--stream-config`; a "
     "mirror's is read again when it is promoted",
     NULL,
     "one was never seen, a `--stream-config` is out of date, or nothing can be planned for a "
     "stream",
     "every verb but flip, nudge and leader", NULL,
     V_ALL & ~(BIT(VERB_RESCUE) | BIT(VERB_FLIP) | V_LEAD), 0, WAIVE_NEVER, guard_configs},
    {"G8", "exactly one stream takes each subject's writes",
     "after the fence nobody but the origin and its successor has any of the subjects", NULL,
     "another stream has one, or nobody could say",
     "promote, failover, unfence, switchover, failback", "promotion, restore, unfence",
     V_TAKE | V_MOVE | BIT(VERB_UNFENCE), K_GIVE | BIT(DO_UNFENCE), WAIVE_NEVER, guard_writers},
    {"G9", "somebody has armed it, with a reason", "armed; `run` has a `--reason`", NULL,
     "read-only, or no reason was given", ALL_VERBS, NULL, V_ALL, 0, WAIVE_NEVER, guard_arm},
    {"G10", "each waiver names a guard that stands in the way", "none is given, or each does", NULL,
     "one is of no guard, or of one that is never waived", ALL_VERBS, NULL, V_ALL, 0, WAIVE_NEVER,
     guard_waivers},
    {"G11", "the sentence was typed", "it is the plan's, letter for letter", NULL, "it is not",
     ALL_VERBS, NULL, V_ALL, 0, WAIVE_NEVER, guard_sentence},
    {"G12", "it is the plan that was shown", "its hash is the expected one, or none was given",
     NULL, "it is another plan by now: look at it again", ALL_VERBS, NULL, V_ALL, 0, WAIVE_NEVER,
     guard_hash},
    {"G13", "no ping-pong", "no run is unfinished, and none of the last hour went the other way",
     "one is or did, and nobody has acknowledged it", NULL,
     "every verb but fence, reopen, nudge and leader", NULL, V_ALL & ~(V_LEAD | V_FENCE), 0,
     WAIVE_WARN, guard_cooldown},
    {"G14", "the standby is ready",
     "`farshore check` found clocks, limits, logins, places and versions well, or was not asked",
     "one of them is not", NULL, TAKE_VERBS ", " MOVE_VERBS, NULL, V_TAKE | V_MOVE, 0, WAIVE_WARN,
     guard_readiness},
    {"G15", "what is done can be written down", "the journal takes writes, and a recording runs",
     "nothing is recorded", "the journal cannot be written, or its disk is full", ALL_VERBS,
     EACH_REQUEST, V_ALL, K_SENT, WAIVE_WARN, guard_journal},
    {"G16", "the result is looked at from outside",
     "each promoted stream is asked by a write probe, which stores nothing",
     "one has no subject that can be asked", NULL, TAKE_VERBS ", flip, " MOVE_VERBS, NULL,
     BIT(VERB_PROMOTE) | V_LED, 0, WAIVE_WARN, guard_verify},
    {"G17", "the old primary takes no writes beside the new one",
     "it is silent, or its servers show the fence", NULL,
     "it is back with its own subjects while their successor has them: fence it",
     TAKE_VERBS ", consumers", "promotion, consumers", V_TAKE | BIT(VERB_CONSUMERS),
     K_TAKE | BIT(DO_CONSUMER), WAIVE_NEVER, guard_return},
    {"G18", "no other automation steers the records", "they are plain ones",
     "health checks of the provider steer one, too, and may turn it back, or say already that the "
     "region is unwell",
     NULL, LED_VERBS, NULL, V_LED, 0, WAIVE_WARN, guard_steering},
    {"G20", "nothing has expired", "the plan is younger than 5 minutes and the arm holds", NULL,
     "one of them has expired", ALL_VERBS, NULL, V_ALL, 0, WAIVE_NEVER, guard_expiry},
    {"G21", "JetStream has a meta quorum", "a leader says so, or the plan rescues it first", NULL,
     "it is lost or not known: a request now could be executed much later", "every verb but rescue",
     "each request to JetStream", V_ALL & ~BIT(VERB_RESCUE), K_META, WAIVE_NEVER, guard_quorum},
    {"G22", "the standby is well, and what is known of it is fresh",
     "its servers answer, all of them lately; of unfence: those of the region itself",
     "some of its servers are silent", "it does not answer, or lately nobody did", STREAM_VERBS,
     EACH_REQUEST, V_ALL & ~V_LEAD, K_SENT, WAIVE_WARN, guard_standby},
    {"G23", "nothing is delivered again", "the origin keeps what was acknowledged", NULL,
     "it deletes that, and its mirror has it still: waived stream by stream, with the number",
     TAKE_VERBS ", " MOVE_VERBS, "promotion", V_TAKE | V_MOVE, K_TAKE, WAIVE_STOP, guard_retention},
    {"G24", "there is room for the snapshots", "this disk has twice their size, or none is needed",
     "it is not known", "it has not", TAKE_VERBS ", demote, " MOVE_VERBS, "snapshot",
     V_TAKE | V_MOVE | BIT(VERB_DEMOTE), BIT(DO_SNAPSHOT), WAIVE_WARN, guard_room},
    {"G25", "every consumer can go on where it was",
     "definition and last acknowledged message of each are known, from its leader",
     "an ack floor is unknown (`--unknown-floors` says what happens then) or comes from a "
     "follower; the meta leader does not list the consumers yet; there are more than servers from "
     "2.15 on take by default",
     NULL, "consumers, failover", NULL, BIT(VERB_CONSUMERS) | BIT(VERB_FAILOVER), 0, WAIVE_WARN,
     guard_consumers},
    {"G26", "both regions live", "the old region is OK, and all of its servers answer",
     "one of its servers is silent",
     "it is neither OK nor DEGRADED: a dead region is moved by a failover; demote and failback "
     "wait "
     "for `verdict.clear`",
     "switchover, reconcile, demote, failback", "fence, copy, delete", V_BOTH,
     BIT(DO_FENCE) | BIT(DO_COPY) | BIT(DO_REMOVE), WAIVE_WARN, guard_both},
    {"G27", "each mirror follows its origin", "all have caught up", NULL,
     "one is behind, asleep or not known: while it catches up nobody takes the writes",
     "switchover", "fence", BIT(VERB_SWITCHOVER), BIT(DO_FENCE), WAIVE_NEVER, guard_following},
    {"G28", "who reads a mirror stays with it",
     "no mirror has consumers of its own, or its servers can remember them",
     "servers older than 2.10 cannot: on the way back they would go along with the others", NULL,
     "switchover", NULL, BIT(VERB_SWITCHOVER), 0, WAIVE_WARN, guard_readers},
    {"G29", "where users are led every stream takes writes",
     "each does, or will by the steps before; write probes ask right before the flip", NULL,
     "one is a mirror there still, or fenced, or the region has none", LED_VERBS, "flip", V_LED,
     BIT(DO_FLIP), WAIVE_NEVER, guard_served},
    {"G30", "each record is known, and gets its configured targets",
     "its provider has told it. One that changes after that is refused at its step: nothing is "
     "written over what was not read",
     "behind a move of streams: one stays as it is, for its provider did not tell it, has none, or "
     "no target is configured",
     "the same of a flip by itself", LED_VERBS, NULL, V_LED, 0, WAIVE_WARN, guard_records},
    {"G31", "old answers are forgotten within a minute",
     "no TTL is longer, or the record is an alias, which has none",
     "one is: resolvers send users to the old region for so long", NULL, LED_VERBS, NULL, V_LED, 0,
     WAIVE_WARN, guard_ttl},
    {"G32", "the region answers to the public names",
     "each probe of it that asks for such a name at a pinned address is well, or there is none",
     "one fails", NULL, LED_VERBS, "flip", V_LED, BIT(DO_FLIP), WAIVE_WARN, guard_reached},
};
const size_t guard_count = sizeof(guard_table) / sizeof(guard_table[0]);

/* ---- docs ---- */

static const char *waiver_words(const struct guard *guard)
{
    switch (guard->waiver) {
    case WAIVE_NEVER:
        return "never";
    case WAIVE_WARN:
        return "a WARN";
    case WAIVE_STOP:
        return "a STOP, by stream";
    }
    return "";
}

static void put_cell(struct strbuf *out, const char *text)
{
    strbuf_put(out, text != NULL ? text : "-");
    strbuf_put(out, " | ");
}

static void put_row(struct strbuf *out, const struct guard *guard)
{
    strbuf_put(out, "| ");
    put_cell(out, guard->id);
    put_cell(out, guard->title);
    put_cell(out, guard->verbs);
    put_cell(out, guard->before);
    strbuf_put(out, waiver_words(guard));
    strbuf_put(out, " |\n");
}

static void put_states(struct strbuf *out, const struct guard *guard)
{
    static const char *const names[] = {"GO", "WARN", "STOP", "Remedy"};
    const char *const texts[] = {guard->go, guard->warn, guard->stop,
                                 guard_default_remedy(guard->id)};
    strbuf_put(out, "\n**");
    strbuf_put(out, guard->id);
    strbuf_put(out, "** ");
    strbuf_put(out, guard->title);
    strbuf_put(out, "\n\n");
    for (size_t i = 0; i < 4; i++) {
        if (texts[i] != NULL) {
            strbuf_put(out, "- ");
            strbuf_put(out, names[i]);
            strbuf_put(out, ": ");
            strbuf_put(out, texts[i]);
            strbuf_put(out, "\n");
        }
    }
}

void guard_print_docs(struct strbuf *out)
{
    strbuf_put(
        out,
        "# Guards\n\n"
        "What must hold before farshore changes anything. `farshore plan`, the console's forms "
        "and\n"
        "`farshore run` judge the same table, each guard again right before the steps that it is\n"
        "about. Each says GO, WARN or STOP, with its evidence and how old that is. A WARN or\n"
        "STOP comes with its remedy.\n\n"
        "A WARN is waived by its id, `--waive G4`, and the id stands in the sentence that "
        "confirms\n"
        "the plan. There is no way to waive all at once, and \"never\" means never. A guard that "
        "is judged for each stream is waived for each:\n"
        "`--waive G23:JOBS`.\n\n"
        "This page is printed from `src/core/guard/guard_table.c`; a test holds it up to date.\n\n"
        "| id | guard | verbs | judged again before | waived |\n|---|---|---|---|---|\n");
    for (size_t i = 0; i < guard_count; i++) {
        put_row(out, &guard_table[i]);
    }
    strbuf_put(out,
               "\nG19 (a second person agrees) is not checked yet. G18, G29 to G32 say nothing "
               "where no record is changed.\n\n## When each says what\n");
    for (size_t i = 0; i < guard_count; i++) {
        put_states(out, &guard_table[i]);
    }
}
