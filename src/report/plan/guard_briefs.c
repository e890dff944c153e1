/*
 * guard_briefs.c - the tables by which a summary shortens findings.
 *
 * Rules: a finding that no table names is shown with its own text, so a new one is never hidden.
 *        A brief keeps the worst consequence of the finding's text.
 * See:   tests/unit/report/plan/test_plan_summary.c
 */
#include "guard_briefs.h"

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/report/guard_groups.h"

struct brief {
    const char *guard, *kind; /* kind NULL: the findings that have none */
    const char *text;
};

static const struct brief warnings[] = {
    {"G4", "no-mirror", "no mirror; writes fail, and ALL messages are left behind"},
    {"G4", "only-sourced", "only sourced; writes fail, and consumers are missing"},
    {"G4", "mirror-unknown", "it is UNKNOWN whether there is a mirror"},
    {"G4", "unknown", "the loss is UNKNOWN"},
    {"G4", "chained", "left out, as a mirror of another stream"},
    {"G4", "no-login", "left out, for lack of the account's credentials"},
    {"G4", "excepted", "left out as requested; writes keep failing"},
    {"G4", "recreated", "recreated; the mirror has the OLD messages, not the new"},
    {"G4", "rolled-back", "rolled back; the mirror lacks what was written since"},
    {"G4", "filter", "filtered mirror; the other subjects are lost"},
    {"G4", "start", "the mirror starts late; {n} lost"},
    {"G4", "limits", "the mirror has smaller limits; {n} lost"},
    {"G4", "gaps", "the mirror has gaps; {n} lost"},
    {"G4", "transform", "the old messages have other subjects in the mirror"},
    {"G4", "has-sources", "no more messages arrive from the sources"},
    {"G4", "is-source", "sourcing streams get no new messages from there"},
    {"G5", "fence-unknown", "it is unknown whether writes are blocked; the run checks"},
    {"G7", "outdated", "outdated config; later changes to it are lost"},
    {"G16", "no-probe", "writes cannot be tested"},
    {"G23", "after-floor", "{n} may be delivered again"},
    {"G25", "unlisted", "consumers are not known yet, and are not created"},
    {"G25", "unknown-floors", "consumers at unknown positions skip or repeat messages"},
    {"G25", "not-sampled", "consumers may be missing afterwards"},
    {"G25", "old-floors", "outdated consumers; they may repeat messages or be missing"},
    {"G25", "stale-floor", "consumers may get messages again"},
    {"G25", "policy", "applications cannot declare some consumers as before"},
    {"G33", "no-tail", "{n} lost for good (no tail mirror)"},
    {"G33", "tail-unknown", "{n} may be lost for good (tail mirror never seen)"},
    {"G33", "tail-lagging", "{n} may be lost for good (tail mirror lagged)"},
    {"G33", "tail-small", "{n} may be lost for good (tail mirror too small)"},
    {"G35", "small-gap", "readers that were ahead may skip new messages"},
    {"G35", "edge-repeats", "sources on edges store all messages again"},
    {"G35", "importer-repeats", "sources in other accounts may store all messages again"},
    {"G69", "unproved", "set-aside messages are deleted without proof of recovery"},
    {"G37", "unstarted-consumer", "a consumer may skip its waiting messages"},
    {"G37", "consumer-limit", "an update during the move can delete the messages"},
    {"G37", "edge-repeats", "sources on edges store all messages again"},
    {"G48", "not-imported", "stranded messages stay missing until they are imported"},
    {"G54", "emptied", "created EMPTY; {n} left behind"},
};

static const struct brief stops[] = {
    {"G5", "not-fenced", "writes are not blocked yet in the old region"},
    {"G23", "acknowledged", "acknowledged messages would be delivered again"},
    {"G29", "no-writes", "writes are not accepted yet where DNS would point"},
};

static const struct brief notes[] = {
    {"G35", "no-gap", "new messages may get used sequences"},
    {"G35", "small-gap", "new messages may get used sequences"},
    {"G35", "expected-sequence", "publishers that expect the last sequence must read it again"},
    {"G35", "copy-ahead", "copies in the dead region get reconciled messages again"},
    {"G35", "edge-ahead", "copies on edges get reconciled messages again"},
    {"G35", "edges-unlisted", "sources on edges, if any, store all messages again"},
    {"G37", "one-region", "no failover is possible during a part of the move"},
    {"G37", "detached", "a failover during the move loses the newer messages"},
    {"G66", "raises-limits", "declaring the old limits again removes the oldest messages"},
    {"G66", "restore-gap", "an application that declares a stream during the run can stop it"},
    {"G67", "copy", "listings briefly incomplete"},
    {"G67", "watchers", "watchers can end, except those of nats.go and nats.py"},
    {"G67", "long-copy", "listings are incomplete during the copy; stop clean-up jobs"},
    {"G53", "awaited", "the run first waits up to 7 minutes for a server to join"},
};

/* Notes that lose no messages, unless they are among those above. kind NULL: any. */
static const struct {
    const char *guard, *kind;
} minor_notes[] = {{"G6", NULL},  {"G13", NULL}, {"G23", NULL},       {"G25", NULL},
                   {"G66", NULL}, {"G67", NULL}, {"G35", "empty-end"}};

/* The findings by which a run can lose messages that its plan does not count. */
static const struct {
    const char *guard, *kind;
} losses[] = {
    {"G4", "recreated"},       {"G4", "rolled-back"},
    {"G4", "filter"},          {"G4", "start"},
    {"G4", "limits"},          {"G4", "gaps"},
    {"G37", "false-acks"},     {"G37", "one-replica"},
    {"G37", "detached"},       {"G37", "unstarted-consumer"},
    {"G37", "consumer-limit"}, {"G54", "emptied"},
    {"G71", "erases"},
};

static const struct {
    const char *cause, *effect, *kind; /* kind NULL: any */
} causes[] = {
    /* The region is not known to be dead. */
    {"G1", "G2", NULL},
    {"G1", "G3", NULL},
    {"G2", "G3", NULL},
    /* No meta leader responds. */
    {"G21", "G6", NULL},
    {"G21", "G8", "owner-unknown"},
    /* A region that a planned move needs is not healthy. */
    {"G26", "G7", "no-steps"},
    {"G26", "G8", "owner-unknown"},
    {"G26", "G27", "not-caught-up"},
};

static const char *find_brief(const struct brief *briefs, size_t count,
                              const struct guard_finding *finding)
{
    for (size_t i = 0; i < count; i++) {
        if (guard_has_number(finding, briefs[i].guard) &&
            text_equal(finding->reason.kind, briefs[i].kind)) {
            return briefs[i].text;
        }
    }
    return NULL;
}

const char *guard_brief(const struct guard_finding *finding)
{
    if (guard_severity(finding) == SEV_CRIT) {
        return find_brief(stops, ARRAY_COUNT(stops), finding);
    }
    return finding->is_note ? find_brief(notes, ARRAY_COUNT(notes), finding)
                            : find_brief(warnings, ARRAY_COUNT(warnings), finding);
}

bool guard_is_minor_note(const struct guard_finding *finding)
{
    for (size_t i = 0; finding->is_note && i < ARRAY_COUNT(minor_notes); i++) {
        const char *kind = minor_notes[i].kind;
        if (guard_has_number(finding, minor_notes[i].guard) &&
            (kind == NULL || text_equal(finding->reason.kind, kind))) {
            return guard_brief(finding) == NULL;
        }
    }
    return false;
}

const struct guard_finding *guard_worst_loss(const struct guard_report *report)
{
    const struct guard_finding *worst = NULL;
    for (uint32_t at = 0; at < report->count; at++) {
        const struct guard_finding *finding = &report->rows[at];
        enum severity severity = guard_severity(finding);
        bool is_worse = severity != SEV_OK && severity != SEV_UNKNOWN &&
                        (worst == NULL || severity > guard_severity(worst));
        for (size_t i = 0; is_worse && i < ARRAY_COUNT(losses); i++) {
            if (guard_has_number(finding, losses[i].guard) &&
                text_equal(finding->reason.kind, losses[i].kind)) {
                worst = finding;
            }
        }
    }
    return worst;
}

const char *guard_row_label(const struct guard_finding *finding)
{
    return finding->state == GUARD_STOP && finding->is_waived ? "WAIVED"
                                                              : guard_result_name(finding);
}

bool guard_explains(const struct guard_finding *cause, const struct guard_finding *effect)
{
    if (guard_severity(cause) != SEV_CRIT || guard_severity(effect) != SEV_CRIT) {
        return false;
    }
    for (size_t i = 0; i < ARRAY_COUNT(causes); i++) {
        if (guard_has_number(cause, causes[i].cause) &&
            guard_has_number(effect, causes[i].effect) &&
            (causes[i].kind == NULL || text_equal(causes[i].kind, effect->reason.kind))) {
            return true;
        }
    }
    return false;
}
