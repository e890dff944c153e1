/*
 * dns_restore.c - decide whether a flip restores a record set as it was before an earlier flip.
 *
 * Why:   values alone do not bring back weights, comments, tags or a fallback pool.
 * How:   the newest flip away from the target is looked up. The set is restored only if nothing but
 *        farshore's flips has changed it since.
 * Rules: settings that are not restored are reported. No value outside the configured target is
 *        ever written.
 * See:   actions/flip_history.h; docs/reference/dns.md "Flipping back";
 *        tests/unit/connect/test_dns_restore.c
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dns_records_impl.h"
#include "farshore/actions/flip_history.h"
#include "farshore/base/text.h"

#define OWN_NOTE "farshore " /* step_flip.c writes this and the run's id as a note */

struct dns_restores {
    struct flip_history history; /* has the texts of rows */
    struct plan_restore rows[];  /* one for each target of each record */
};

/* One record, as it is now. */
struct subject {
    const struct provider *provider;
    struct record_set now;
    const struct flip_entry *const *flips; /* newest first */
    size_t flip_count;
    bool is_local; /* the shared history could not be read */
};

/* From best to worst. */
enum drift {
    DRIFT_NONE,
    DRIFT_UNLIKELY, /* only its TTL and note could be compared */
    DRIFT_POSSIBLE,
    DRIFT_CERTAIN,
};

/* ---- was it changed? ---- */

static bool can_write(const struct provider *provider, const struct record_set *before,
                      const struct record_set *after, struct strbuf *request)
{
    const struct record_change change = {.before = *before, .after = *after};
    return provider_print(provider, &change, 1, "", request, NULL) == ST_OK && !request->has_failed;
}

/* Would the driver send the same request to turn `before` into either of them? */
static bool is_same_request(const struct provider *provider, const struct record_set *before,
                            const struct record_set *a, const struct record_set *b)
{
    TEXT_BUF(first);
    TEXT_BUF(second);
    return can_write(provider, before, a, &first) && can_write(provider, before, b, &second) &&
           strcmp(first.text, second.text) == 0;
}

static bool is_own_note(const char *note)
{
    return note != NULL && strncmp(note, OWN_NOTE, strlen(OWN_NOTE)) == 0;
}

/* Where the note is a part of the detail, as at Cloudflare, the detail after a flip cannot be predicted. */
static bool has_note_of(const struct record_set *set, const char *run)
{
    char note[sizeof(OWN_NOTE) + JOURNAL_RUN_BYTES];
    (void)snprintf(note, sizeof(note), OWN_NOTE "%s", run);
    return set->detail != NULL && strstr(set->detail, note) != NULL;
}

/* Compare `later` with the state in which the flip left the record set. */
static enum drift find_drift(const struct provider *provider, const struct flip_entry *flip,
                             const struct record_set *later)
{
    const struct record_change *change = &flip->change;
    char digest[FLIP_DIGEST_BYTES];
    if (!flip_has_same_values(&change->after, later)) {
        return DRIFT_CERTAIN;
    }
    if (flip->result != NULL) {
        flip_digest(later, digest);
        return strcmp(digest, flip->result) == 0 ? DRIFT_NONE : DRIFT_CERTAIN;
    }
    /* The run was interrupted, or is of 0.1.0: would its request have led to exactly this? */
    struct record_set found = *later;
    found.note = change->after.note;
    if (is_same_request(provider, &change->before, &change->after, &found)) {
        return DRIFT_NONE;
    }
    return later->ttl_s == change->after.ttl_s && has_note_of(later, flip->run) ? DRIFT_UNLIKELY
                                                                                : DRIFT_POSSIBLE;
}

/* The worst of all flips since flips[oldest], that one included. */
static enum drift find_drift_since(const struct subject *subject, size_t oldest)
{
    enum drift worst = DRIFT_NONE;
    for (size_t i = 0; i <= oldest; i++) {
        const struct record_set *later =
            i > 0 ? &subject->flips[i - 1]->change.before : &subject->now;
        enum drift drift = find_drift(subject->provider, subject->flips[i], later);
        worst = drift > worst ? drift : worst;
    }
    return worst;
}

/* ---- which flip left the target? ---- */

static bool is_value_char(char c)
{
    return isalnum((unsigned char)c) != 0 || c == '.' || c == ':' || c == '-';
}

/* Did the set have the value without serving it: with weight 0, or as a disabled record? */
static bool is_parked(const struct record_set *set, const char *value)
{
    const char *at = set->detail;
    while (at != NULL && (at = strstr(at, value)) != NULL) {
        if (at > set->detail && !is_value_char(at[-1]) && !is_value_char(at[strlen(value)])) {
            return true;
        }
        at++;
    }
    return false;
}

static bool served_target(const struct record_set *set, const struct plan_target *target,
                          bool is_weighted)
{
    size_t served = 0;
    for (size_t i = 0; i < target->value_count; i++) {
        bool is_served = false;
        for (size_t k = 0; k < set->value_count; k++) {
            is_served = is_served || strcmp(set->values[k], target->values[i]) == 0;
        }
        if (!is_served && !is_weighted && !is_parked(set, target->values[i])) {
            return false;
        }
        served += is_served ? 1 : 0;
    }
    return served == set->value_count;
}

/* ---- the decision ---- */

static const char *settings_of(const struct record_set *set)
{
    return text_equal(set->how, "weighted") ? "weights"
           : text_equal(set->how, "pinned") ? "failover records"
           : text_equal(set->how, "pool")   ? "pool order and fallback pool"
                                            : "TTL, comments and other settings";
}

static void describe(const struct subject *subject, const char *run, enum drift drift,
                     struct plan_restore *out)
{
    const char *settings = settings_of(&subject->now);
    out->is_warning = drift != DRIFT_NONE || subject->is_local;
    if (drift >= DRIFT_POSSIBLE) {
        (void)snprintf(out->text, sizeof(out->text),
                       "the %s from before run %.64s are NOT restored, because the record %s "
                       "changed since; only its values change",
                       settings, run, drift == DRIFT_CERTAIN ? "was" : "may have been");
        return;
    }
    (void)snprintf(out->text, sizeof(out->text), "restores the %s from before run %.64s%s%s",
                   settings, run,
                   drift == DRIFT_UNLIKELY
                       ? "; later edits other than to the TTL or comment cannot be detected, and "
                         "may be undone"
                       : "",
                   subject->is_local ? "; FARSHORE_JOURNAL cannot be read, so later flips from "
                                       "other machines are unknown"
                                     : "");
}

static void describe_unknown(const struct subject *subject, const struct plan_target *target,
                             struct plan_restore *out)
{
    if (text_equal(subject->now.how, "weighted") && target->value_count > 1) {
        out->is_warning = true;
        (void)snprintf(out->text, sizeof(out->text),
                       "no earlier weights are known for %.64s%s, so its records with weight 0 all "
                       "get the same weight",
                       target->region,
                       subject->is_local ? " (FARSHORE_JOURNAL cannot be read)" : "");
    }
}

static void decide(const struct subject *subject, const struct plan_target *target,
                   struct plan_restore *out)
{
    const struct record_set *now = &subject->now;
    const struct record_set plain = {.name = now->name,
                                     .type = now->type,
                                     .ttl_s = now->ttl_s,
                                     .values = target->values,
                                     .value_count = target->value_count};
    size_t at = 0;
    while (at < subject->flip_count && !served_target(&subject->flips[at]->change.before, target,
                                                      text_equal(now->how, "weighted"))) {
        at++;
    }
    if (flip_has_same_values(now, &plain)) {
        return;
    }
    if (at == subject->flip_count ||
        flip_has_same_values(now, &subject->flips[at]->change.before)) {
        describe_unknown(subject, target, out);
        return;
    }
    const char *run = subject->flips[at]->run;
    struct record_set earlier = subject->flips[at]->change.before;
    earlier.note = is_own_note(earlier.note) ? NULL : earlier.note;
    if (is_same_request(subject->provider, now, &plain, &earlier)) {
        return; /* the values are all that differs */
    }
    enum drift drift = find_drift_since(subject, at);
    if (drift < DRIFT_POSSIBLE && !is_same_request(subject->provider, now, &earlier, &earlier)) {
        drift = DRIFT_POSSIBLE; /* the driver rejects the saved copy */
    }
    if (drift < DRIFT_POSSIBLE) {
        *out = (struct plan_restore){.run = run,
                                     .values = earlier.values,
                                     .value_count = earlier.value_count,
                                     .ttl_s = earlier.ttl_s,
                                     .note = earlier.note,
                                     .detail = earlier.detail};
    }
    describe(subject, run, drift, out);
}

void dns_restore_decide(const struct provider *provider, const struct flip_history *history,
                        bool is_local, const struct plan_record *record, struct plan_restore *out)
{
    const struct flip_entry *flips[FLIP_HISTORY_DEPTH];
    struct subject subject = {.provider = provider,
                              .now = {.name = record->name,
                                      .type = record->type,
                                      .ttl_s = record->ttl_s,
                                      .values = record->values,
                                      .value_count = record->value_count,
                                      .how = record->how,
                                      .detail = record->detail},
                              .is_local = is_local};
    /* Inverting a switch changes no record. */
    if (record->why != NULL || record->value_count == 0 || record->switch_id != NULL) {
        return;
    }
    subject.flip_count =
        flip_history_of(history, record->provider, record->name, record->type, &subject.now, flips);
    subject.flips = flips;
    for (size_t i = 0; i < record->target_count; i++) {
        decide(&subject, &record->targets[i], &out[i]);
    }
}

/* ---- all records ---- */

void dns_restores_free(struct dns_restores *restores)
{
    if (restores != NULL) {
        flip_history_free(&restores->history);
        free(restores);
    }
}

void dns_records_recall(struct dns_records *records, struct api *api, const char *lock_region,
                        struct journal_state *const *runs, size_t run_count,
                        struct dns_readings *reported)
{
    size_t count = 0;
    for (size_t i = 0; i < reported->count; i++) {
        count += reported->rows[i].target_count;
    }
    if (count == 0 || reported->restores != NULL) {
        return;
    }
    reported->restores =
        calloc(1, sizeof(*reported->restores) + count * sizeof(struct plan_restore));
    if (reported->restores == NULL) {
        return;
    }
    struct flip_history *history = &reported->restores->history;
    struct plan_restore *next = reported->restores->rows;
    bool is_local = api == NULL || flip_history_fetch(history, api, lock_region, NULL) != ST_OK;
    for (size_t i = run_count; i-- > 0;) {
        flip_history_add_run(history, runs[i]);
    }
    for (size_t i = 0; i < reported->count; i++) {
        struct plan_record *row = &reported->rows[i];
        for (size_t k = 0; k < records->count; k++) {
            if (text_equal(records->providers[k].name, row->provider)) {
                dns_restore_decide(records->providers[k].provider, history, is_local, row, next);
            }
        }
        row->restores = next;
        next += row->target_count;
    }
}
