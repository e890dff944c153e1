/*
 * plan_phase.c - classify a step by its id, and count and label the phases.
 *
 * See: tests/unit/report/plan/test_plan_summary.c
 */
#include "farshore/core/formats/plan_phase.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/step_stream.h"

static const struct step_prefix {
    const char *text;
    enum phase phase;
    bool is_counted;
    enum step_role role;
} prefixes[] = {
    {"setup", PHASE_SETUP, false, STEP_ROLE_NONE},
    {"rescue", PHASE_QUORUM, false, STEP_ROLE_NONE},
    {"offline", PHASE_OFFLINE, true, STEP_ROLE_NONE},
    {"compare", PHASE_COMPARE, true, STEP_ROLE_NONE},
    {"snapshot", PHASE_SNAPSHOT, true, STEP_ROLE_NONE},
    {"prove", PHASE_SNAPSHOT, false, STEP_ROLE_NONE},
    {"announce", PHASE_FENCE, false, STEP_ROLE_NONE},
    {"fence", PHASE_FENCE, true, STEP_ROLE_STOPS_WRITES},
    {"withdraw", PHASE_FENCE, false, STEP_ROLE_NONE},
    {"keep", PHASE_FENCE, false, STEP_ROLE_NONE},
    {"drain", PHASE_FENCE, false, STEP_ROLE_DRAINS},
    {"shed-leaders", PHASE_FENCE, false, STEP_ROLE_NONE},
    {"quiesce", PHASE_FENCE, false, STEP_ROLE_NONE},
    {"drain-origin", PHASE_FENCE, false, STEP_ROLE_DRAINS},
    {"unfence", PHASE_UNFENCE, true, STEP_ROLE_NONE},
    {"import", PHASE_IMPORT, true, STEP_ROLE_NONE},
    {"copy", PHASE_COPY, true, STEP_ROLE_NONE},
    {"deliver", PHASE_COPY, true, STEP_ROLE_NONE},
    {"clear", PHASE_CLEAR, true, STEP_ROLE_NONE},
    {"promote", PHASE_PROMOTE, true, STEP_ROLE_RESUMES_WRITES},
    {"fill", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"delete", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"restore", PHASE_PROMOTE, true, STEP_ROLE_NONE},
    {"source", PHASE_PROMOTE, true, STEP_ROLE_NONE},
    {"open", PHASE_PROMOTE, false, STEP_ROLE_RESUMES_WRITES},
    {"cancel-move", PHASE_CANCEL, true, STEP_ROLE_NONE},
    {"mark", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"unmark", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"move", PHASE_MOVE, true, STEP_ROLE_NONE},
    {"move-mirror", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"move-copy", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"move-copy-to", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"nudge-copy", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"end-copy", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"end-copy-to", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"delete-mirror", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"delete-tail", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"copy", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"copy-again", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"delete-copy", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"delete-pages", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"retain", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"release", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"detach-source", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"step-down", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"reattach-source", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"advance-sources", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"reconnect", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"renew-tail", PHASE_MOVE, false, STEP_ROLE_NONE},
    {"admit", PHASE_CONSUMERS, false, STEP_ROLE_NONE},
    {"consumer", PHASE_CONSUMERS, true, STEP_ROLE_NONE},
    {"verify", PHASE_VERIFY, true, STEP_ROLE_NONE},
    {"empty-hold", PHASE_EMPTY, false, STEP_ROLE_NONE},
    {"empty-trial", PHASE_EMPTY, false, STEP_ROLE_NONE},
    {"empty-erase", PHASE_EMPTY, false, STEP_ROLE_ERASES_ORIGIN},
    {"empty", PHASE_EMPTY, true, STEP_ROLE_NONE},
    {"empty-open", PHASE_EMPTY, false, STEP_ROLE_RESUMES_WRITES},
    {"empty-mark", PHASE_EMPTY, false, STEP_ROLE_NONE},
    {"sessions", PHASE_CONSUMERS, false, STEP_ROLE_NONE},
    {"flip", PHASE_DNS, false, STEP_ROLE_FLIPS_DNS},
    {"hold", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"trial", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"close-pulls", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"await-sourcing", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"await-pulls", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"supersede", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"erase", PHASE_NAMES, true, STEP_ROLE_ERASES_ORIGIN},
    {"prune", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"holes", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"holes-first", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"align", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"carry", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"newest", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"unreserve", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"pause-source", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"resume-source", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"attach", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"remove", PHASE_MIRRORS, false, STEP_ROLE_NONE},
    {"mirror", PHASE_MIRRORS, true, STEP_ROLE_NONE},
    {"resize", PHASE_MIRRORS, false, STEP_ROLE_NONE},
    {"new-mirror", PHASE_MIRRORS, true, STEP_ROLE_NONE},
    {"nudge", PHASE_NUDGE, true, STEP_ROLE_NONE},
    {"await-mirrors", PHASE_NUDGE, false, STEP_ROLE_NONE},
    {"woken", PHASE_NUDGE, false, STEP_ROLE_NONE},
    {"leader", PHASE_LEADER, false, STEP_ROLE_NONE},
    {"relieve", PHASE_RELIEVE, false, STEP_ROLE_NONE},
    {"relieve-consumers", PHASE_RELIEVE, false, STEP_ROLE_NONE},
    {"follow", PHASE_OWN_STREAMS, false, STEP_ROLE_NONE},
    {"note-origin", PHASE_DISCARD, false, STEP_ROLE_NONE},
    {"discard", PHASE_DISCARD, true, STEP_ROLE_NONE},
    {"remove-peer", PHASE_PEERS, true, STEP_ROLE_NONE},
    {"forget-peer", PHASE_RETIRE, false, STEP_ROLE_NONE},
    {"rejoin", PHASE_REJOIN, false, STEP_ROLE_NONE},
    {"retire", PHASE_RETIRE, false, STEP_ROLE_NONE},
    {"clear-origin", PHASE_RETIRE, false, STEP_ROLE_NONE},
    {"revert", PHASE_REVERT, true, STEP_ROLE_NONE},
    {"repair", PHASE_REPAIR, true, STEP_ROLE_NONE},
    {"rename", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"unmirror", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"ended-schedules", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"schedules", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"chunks", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"renamed", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"drop-mirror", PHASE_PROMOTE, false, STEP_ROLE_NONE},
    {"purge", PHASE_CONSUMERS, false, STEP_ROLE_NONE},
    {"interest", PHASE_CONSUMERS, false, STEP_ROLE_NONE},
    {"handover", PHASE_CONSUMERS, false, STEP_ROLE_NONE},
    {"listen", PHASE_LISTEN, false, STEP_ROLE_NONE},
    {"wake-early", PHASE_WAKE_CLIENTS, false, STEP_ROLE_NONE},
    {"wake-clients", PHASE_WAKE_CLIENTS, false, STEP_ROLE_NONE},
    {"bridge-gets", PHASE_BRIDGE, false, STEP_ROLE_NONE},
    {"bridge", PHASE_BRIDGE, false, STEP_ROLE_NONE},
    {"wake-bridged", PHASE_BRIDGE, false, STEP_ROLE_NONE},
    {"unbridge", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"unbridge-gets", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"hold-watches", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"release-watches", PHASE_NAMES, false, STEP_ROLE_NONE},
    {"disconnect", PHASE_CLIENTS, false, STEP_ROLE_NONE},
    {"watchdog", PHASE_WATCHDOG, false, STEP_ROLE_NONE},
    {"kube-freeze", PHASE_FREEZE, true, STEP_ROLE_NONE},
    {"kube-read-only", PHASE_BACKUP, false, STEP_ROLE_NONE},
    {"kube-restore", PHASE_BACKUP, false, STEP_ROLE_NONE},
    {"kube-sync", PHASE_SYNC, true, STEP_ROLE_NONE},
    {"kube-refresh", PHASE_SECRETS, true, STEP_ROLE_NONE},
    {"kube-hold", PHASE_HOLD, true, STEP_ROLE_NONE},
    {"kube-verify", PHASE_REPLICAS, true, STEP_ROLE_NONE},
    {"kube-scale", PHASE_SCALE, true, STEP_ROLE_NONE},
    {"kube-ready", PHASE_READY, true, STEP_ROLE_NONE},
    {"kube-unfreeze", PHASE_UNFREEZE, true, STEP_ROLE_NONE},
    {"custom", PHASE_CUSTOM_FIRST, true, STEP_ROLE_NONE},
    {"approval", PHASE_APPROVAL, true, STEP_ROLE_AWAITS_APPROVAL},
};

struct step_class step_class_of(const char *id)
{
    size_t length = id != NULL ? strcspn(id, ".") : 0;
    for (size_t i = 0; length > 0 && i < ARRAY_COUNT(prefixes); i++) {
        const struct step_prefix *prefix = &prefixes[i];
        if (prefix->text[0] == id[0] && strncmp(prefix->text, id, length) == 0 &&
            prefix->text[length] == '\0') {
            bool has_dot = id[length] == '.';
            return (struct step_class){prefix->phase, prefix->is_counted,
                                       has_dot ? prefix->role : STEP_ROLE_NONE,
                                       (uint32_t)length + has_dot};
        }
    }
    return (struct step_class){0};
}

struct step_stream step_stream_of(const char *id)
{
    const char *dot = strchr(id, '.');
    if (dot == NULL) {
        return (struct step_stream){0};
    }
    const char *slash = strrchr(dot, '/');
    const char *name = (slash != NULL ? slash : dot) + 1;
    size_t bytes = strcspn(name, ".");
    return (struct step_stream){dot + 1, name, (size_t)(name - dot) - 1 + bytes, bytes};
}

static const struct {
    const char *verb, *noun; /* noun NULL: nothing is counted */
} labels[PHASES] = {
    [PHASE_OTHER] = {"other steps", NULL},
    [PHASE_SETUP] = {"create farshore's buckets", NULL},
    [PHASE_QUORUM] = {"restore the meta quorum", NULL},
    [PHASE_OFFLINE] = {"flag", "dead server"},
    [PHASE_COMPARE] = {"compare", "mirror"},
    [PHASE_SNAPSHOT] = {"snapshot", "stream"},
    [PHASE_FENCE] = {"fence", "origin"},
    [PHASE_UNFENCE] = {"unfence", "origin"},
    [PHASE_EMPTY] = {"create", "EMPTY stream"},
    [PHASE_IMPORT] = {"import the folders of", "stream"},
    [PHASE_COPY] = {"reconcile", "stream"},
    [PHASE_CLEAR] = {"delete set-aside folders on", "server"},
    [PHASE_PROMOTE] = {"promote", "mirror"},
    [PHASE_MOVE] = {"move", "stream"},
    [PHASE_CANCEL] = {"cancel", "move"},
    [PHASE_CONSUMERS] = {"recreate", "consumer"},
    [PHASE_VERIFY] = {"verify", "stream"},
    [PHASE_DNS] = {"update DNS", NULL},
    [PHASE_NAMES] = {"reclaim", "name"},
    [PHASE_MIRRORS] = {"create", "mirror"},
    [PHASE_NUDGE] = {"reconnect", "mirror"},
    [PHASE_LEADER] = {"move the meta leader", NULL},
    [PHASE_RELIEVE] = {"move the leaders", NULL},
    [PHASE_OWN_STREAMS] = {"move farshore's buckets", NULL},
    [PHASE_DISCARD] = {"delete", "dead stream"},
    [PHASE_PEERS] = {"remove", "dead server"},
    [PHASE_REJOIN] = {"wait for the removed server", NULL},
    [PHASE_RETIRE] = {"record the retirement", NULL},
    [PHASE_REVERT] = {"revert overrides in", "stream"},
    [PHASE_REPAIR] = {"repair", "mirror"},
    [PHASE_WATCHDOG] = {"start the fence watchdog", NULL},
    [PHASE_CLIENTS] = {"disconnect the old side's clients", NULL},
    [PHASE_LISTEN] = {"find pull clients", NULL},
    [PHASE_WAKE_CLIENTS] = {"wake pull clients", NULL},
    [PHASE_BRIDGE] = {"keep readers working", NULL},
    [PHASE_APPROVAL] = {"wait for", "approval"},
    [PHASE_CUSTOM_FIRST] = {"run", "custom step"},
    [PHASE_CUSTOM_SECOND] = {"run", "custom step"},
    [PHASE_CUSTOM_THIRD] = {"run", "custom step"},
    [PHASE_FREEZE] = {"freeze", "controller"},
    [PHASE_BACKUP] = {"restore the backup", NULL},
    [PHASE_SYNC] = {"sync", "Argo CD app"},
    [PHASE_SECRETS] = {"refresh", "secret"},
    [PHASE_SCALE] = {"scale", "workload"},
    [PHASE_READY] = {"wait for", "workload"},
    [PHASE_UNFREEZE] = {"unfreeze", "controller"},
    [PHASE_HOLD] = {"hold", "autoscaler"},
    [PHASE_REPLICAS] = {"recheck", "workload"},
};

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
    struct step_class step = step_class_of(step_id);
    if (step.phase == PHASE_CUSTOM_FIRST) {
        step.phase = custom_phase_of(phases);
    } else if (phases->steps[PHASE_NAMES] > 0 && step.phase != PHASE_NAMES &&
               step.phase != PHASE_APPROVAL && step.phase != PHASE_CONSUMERS &&
               step.phase != PHASE_PEERS) {
        /* Names are reclaimed last, by fencing, promoting and mirroring again. */
        step = (struct step_class){.phase = PHASE_NAMES};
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
