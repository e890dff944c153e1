/*
 * plan_phase.c - which phase a step belongs to, and what each phase is called.
 *
 * See: tests/unit/report/plan/test_plan_summary.c
 */
#include "farshore/core/plan_phase.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"

/* By what a step's id has before its first dot. is_counted: each object has one such step. */
static const struct step_prefix {
    const char *prefix;
    enum phase phase;
    bool is_counted;
} prefixes[] = {
    {"setup", PHASE_SETUP, false},
    {"rescue", PHASE_QUORUM, false},
    {"compare", PHASE_COMPARE, true},
    {"snapshot", PHASE_SNAPSHOT, true},
    {"prove", PHASE_SNAPSHOT, false},
    {"announce", PHASE_FENCE, false},
    {"fence", PHASE_FENCE, true},
    {"withdraw", PHASE_FENCE, false},
    {"keep", PHASE_FENCE, false},
    {"drain", PHASE_FENCE, false},
    {"unfence", PHASE_UNFENCE, true},
    {"copy", PHASE_COPY, true},
    {"promote", PHASE_PROMOTE, true},
    {"delete", PHASE_PROMOTE, false},
    {"restore", PHASE_PROMOTE, true},
    {"source", PHASE_PROMOTE, true},
    {"open", PHASE_PROMOTE, false},
    {"mark", PHASE_MOVE, false},
    {"unmark", PHASE_MOVE, false},
    {"move", PHASE_MOVE, true},
    {"move-mirror", PHASE_MOVE, false},
    {"delete-mirror", PHASE_MOVE, false},
    {"delete-tail", PHASE_MOVE, false},
    {"retain", PHASE_MOVE, false},
    {"release", PHASE_MOVE, false},
    {"renew-tail", PHASE_MOVE, false},
    {"consumer", PHASE_CONSUMERS, true},
    {"verify", PHASE_VERIFY, true},
    {"flip", PHASE_DNS, false},
    {"hold", PHASE_NAMES, false},
    {"trial", PHASE_NAMES, false},
    {"erase", PHASE_NAMES, true},
    {"prune", PHASE_NAMES, false},
    {"align", PHASE_NAMES, false},
    {"remove", PHASE_MIRRORS, false},
    {"mirror", PHASE_MIRRORS, true},
    {"nudge", PHASE_NUDGE, true},
    {"woken", PHASE_NUDGE, false},
    {"leader", PHASE_LEADER, false},
    {"follow", PHASE_OWN_STREAMS, false},
    {"kube-freeze", PHASE_FREEZE, true},
    {"kube-read-only", PHASE_BACKUP, false},
    {"kube-restore", PHASE_BACKUP, false},
    {"kube-sync", PHASE_SYNC, true},
    {"kube-refresh", PHASE_SECRETS, true},
    {"kube-scale", PHASE_SCALE, true},
    {"kube-ready", PHASE_READY, true},
    {"kube-unfreeze", PHASE_UNFREEZE, true},
    {"custom", PHASE_CUSTOM_FIRST, true},
    {"approval", PHASE_APPROVAL, true},
};

static const struct {
    const char *verb, *noun; /* noun NULL: nothing is counted */
} labels[PHASES] = {
    [PHASE_OTHER] = {"other steps", NULL},
    [PHASE_SETUP] = {"create farshore's buckets", NULL},
    [PHASE_QUORUM] = {"restore the meta quorum", NULL},
    [PHASE_COMPARE] = {"compare", "mirror"},
    [PHASE_SNAPSHOT] = {"snapshot", "stream"},
    [PHASE_FENCE] = {"fence", "origin"},
    [PHASE_UNFENCE] = {"unfence", "origin"},
    [PHASE_COPY] = {"reconcile", "stream"},
    [PHASE_PROMOTE] = {"promote", "mirror"},
    [PHASE_MOVE] = {"move", "stream"},
    [PHASE_CONSUMERS] = {"recreate", "consumer"},
    [PHASE_VERIFY] = {"verify", "stream"},
    [PHASE_DNS] = {"update DNS", NULL},
    [PHASE_NAMES] = {"reclaim", "name"},
    [PHASE_MIRRORS] = {"create", "mirror"},
    [PHASE_NUDGE] = {"reconnect", "mirror"},
    [PHASE_LEADER] = {"move the meta leader", NULL},
    [PHASE_OWN_STREAMS] = {"move farshore's buckets", NULL},
    [PHASE_APPROVAL] = {"wait for", "approval"},
    [PHASE_CUSTOM_FIRST] = {"run", "custom step"},
    [PHASE_CUSTOM_SECOND] = {"run", "custom step"},
    [PHASE_CUSTOM_THIRD] = {"run", "custom step"},
    [PHASE_FREEZE] = {"freeze", "Argo CD app"},
    [PHASE_BACKUP] = {"restore the backup", NULL},
    [PHASE_SYNC] = {"sync", "Argo CD app"},
    [PHASE_SECRETS] = {"refresh", "secret"},
    [PHASE_SCALE] = {"scale", "workload"},
    [PHASE_READY] = {"wait for", "workload"},
    [PHASE_UNFREEZE] = {"unfreeze", "Argo CD app"},
};

static struct step_prefix prefix_of(const char *step_id)
{
    size_t length = strcspn(step_id, ".");
    for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++) {
        if (strlen(prefixes[i].prefix) == length &&
            strncmp(prefixes[i].prefix, step_id, length) == 0) {
            return prefixes[i];
        }
    }
    return (struct step_prefix){.phase = PHASE_OTHER};
}

/* Adjacent custom steps are one phase. A plan has at most three such groups. */
static enum phase custom_phase_of(const struct phases *phases)
{
    enum phase phase = PHASE_CUSTOM_FIRST;
    while (phase < PHASE_CUSTOM_THIRD && phases->steps[phase] > 0 && phases->last != phase) {
        phase++;
    }
    return phase;
}

enum phase phases_add(struct phases *phases, const char *step_id)
{
    struct step_prefix step = prefix_of(step_id);
    if (step.phase == PHASE_CUSTOM_FIRST) {
        step.phase = custom_phase_of(phases);
    } else if (phases->steps[PHASE_NAMES] > 0 && step.phase != PHASE_NAMES &&
               step.phase != PHASE_APPROVAL && step.phase != PHASE_CONSUMERS) {
        /* Names are reclaimed last, by fencing, promoting and mirroring once more. */
        step = (struct step_prefix){.phase = PHASE_NAMES};
    }
    phases->last = step.phase != PHASE_APPROVAL ? step.phase : phases->last;
    if (phases->steps[step.phase]++ == 0) {
        phases->order[phases->count++] = step.phase;
    }
    phases->objects[step.phase] += step.is_counted ? 1 : 0;
    return step.phase;
}

void phase_put_count(int64_t count, const char *noun, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];
    (void)number_print_grouped(number, count);
    strbuf_put(out, number);
    strbuf_put_char(out, ' ');
    strbuf_put(out, noun);
    strbuf_put(out, count == 1 ? "" : "s");
}

void phase_put_label(const struct phases *phases, enum phase phase, struct strbuf *out)
{
    strbuf_put(out, labels[phase].verb);
    if (labels[phase].noun != NULL && phases->objects[phase] > 0) {
        strbuf_put_char(out, ' ');
        phase_put_count(phases->objects[phase], labels[phase].noun, out);
    } else if (labels[phase].noun != NULL) {
        strbuf_put_char(out, ' ');
        strbuf_put(out, labels[phase].noun);
        strbuf_put_char(out, 's');
    }
}
