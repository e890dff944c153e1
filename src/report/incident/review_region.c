/*
 * review_region.c - each region's history during an incident, and the time of the fault.
 *
 * Why:   offsets count from the fault, whose time is not recorded in a real outage.
 * How:   use the lab's fault event; otherwise the last sign of life before the region's worst
 *        verdict; otherwise the first unhealthy verdict.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/util/wide.h"
#include "review_impl.h"

#define FAULT_EARLY_NS (2 * NS_PER_S) /* a fault may precede the last sign of life a little */
#define FAULT_AGE_NS (60 * NS_PER_S)  /* or the verdict by this much, without silence */
#define BRIEF_NS (10 * NS_PER_S) /* a verdict that ends sooner does not describe the incident */

static struct review_region *region_row(struct review_incident *incident, const char *name)
{
    for (size_t i = 0; i < incident->region_count; i++) {
        if (strcmp(incident->regions[i].name, name) == 0) {
            return &incident->regions[i];
        }
    }
    char *copy = incident->region_count < REVIEW_REGIONS ? copy_text(name) : NULL;
    if (copy == NULL) {
        return NULL;
    }
    struct review_region *row = &incident->regions[incident->region_count++];
    *row = (struct review_region){.name = copy, .clients = -1};
    return row;
}

/* Does "kill rg1/rg1-n2" name the region? */
static bool names_region(const char *words, const char *region)
{
    size_t length = strlen(region);
    for (const char *at = strstr(words, region); at != NULL; at = strstr(at + 1, region)) {
        bool begins = at == words || at[-1] == ' ' || at[-1] == '-';
        if (begins && (at[length] == '\0' || strchr(" /-", at[length]) != NULL)) {
            return true;
        }
    }
    return false;
}

static bool is_repair(const char *words)
{
    return strncmp(words, "start", 5) == 0 || strncmp(words, "cont", 4) == 0 ||
           strncmp(words, "heal", 4) == 0 || strstr(words, " ok") != NULL;
}

/* The first injected fault of the region at or after its last sign of life. */
static void find_fault(const struct watch *watch, struct review_region *row, struct instant now)
{
    int64_t from_ns = is_set(row->life) ? time_apart(row->life.mono_ns, FAULT_EARLY_NS)
                                        : time_apart(now.mono_ns, FAULT_AGE_NS);
    uint64_t oldest = watch->fault_count > WATCH_FAULTS ? watch->fault_count - WATCH_FAULTS : 0;
    for (uint64_t i = oldest; i < watch->fault_count; i++) {
        const struct fault_note *fault = &watch->faults[i % WATCH_FAULTS];
        if (fault->when.mono_ns >= from_ns && names_region(fault->words, row->name) &&
            !is_repair(fault->words)) {
            free(row->fault_words);
            row->fault_words = copy_text(fault->words);
            row->fault = fault->when;
            return;
        }
    }
}

bool review_is_life(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_OK:
    case VERDICT_DEGRADED:
    case VERDICT_UNREACHABLE:
    case VERDICT_PARTITION:
        return true;
    case VERDICT_UNKNOWN:
    case VERDICT_BLIND:
    case VERDICT_SUSPECT:
    case VERDICT_FLAPPING:
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
        break;
    }
    return false;
}

/* A region silent since the recording began has no last sign of life, unless it was handed over. */
static void note_life(const struct watch *watch, size_t index, struct review_region *row,
                      struct instant life)
{
    row->is_older = !watch->was_alive[index] && instant_after(life, watch->begin) >= 0;
    row->life = life;
    if (row->is_older) {
        row->life = (struct instant){0};
    }
}

void review_take_region(struct watch *watch, const struct model *model, size_t index,
                        enum verdict verdict, struct instant since, bool is_reported)
{
    struct region_view region;
    struct verdict_view grounds;
    view_region(model, index, &region);
    view_verdict(model, index, &grounds);
    struct review_region *row = region_row(watch->open, region.name);
    if (row == NULL) {
        return;
    }
    row->role = region.role;
    row->well = verdict == VERDICT_OK ? since : (struct instant){0};
    if (verdict_rank(verdict) == 0) {
        return;
    }
    if (!is_set(row->unhealthy)) {
        row->unhealthy = since;
        bool is_known = !is_reported && region.clients.trust != TRUST_UNKNOWN;
        row->clients = is_known ? region.clients.number : -1;
        row->shown_clients = region.shown_clients.number;
    }
    if (verdict == VERDICT_DOWN && !is_set(row->down)) {
        row->down = since;
    }
    if (verdict_rank(verdict) > verdict_rank(row->worst)) {
        struct instant now = is_reported ? since : instant_of(model);
        row->worst = verdict;
        row->worst_at = since;
        if (!is_reported && grounds.silent_ns >= 0) {
            note_life(watch, index, row, instant_before(now, grounds.silent_ns));
        }
        find_fault(watch, row, now);
        if (!is_reported) {
            review_take_losses(watch->open, model, region.name, verdict);
        }
    }
}

static struct review_server *find_server(const struct review_incident *incident, const char *name)
{
    for (size_t i = 0; i < incident->server_tally.count; i++) {
        if (text_equal(incident->servers[i].name, name)) {
            return &incident->servers[i];
        }
    }
    return NULL;
}

static void add_server(struct review_incident *incident, const struct server_view *server,
                       struct instant now)
{
    struct review_server *row =
        tally_add(&incident->servers, &incident->server_tally, sizeof(*row), SIZE_MAX);
    if (row != NULL) {
        row->name = copy_text(server->name);
        row->last_reply =
            server->age_ns >= 0 ? instant_before(now, server->age_ns) : (struct instant){0};
        row->outages = 1;
    }
}

void review_take_servers(const struct watch *watch, const struct model *model)
{
    struct instant now = instant_of(model);
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        struct review_server *row = find_server(watch->open, server.name);
        bool is_down = server.state == SERVER_DOWN || server.state == SERVER_GONE;
        if (row != NULL && server.state == SERVER_UP && !is_set(row->back)) {
            row->back = now;
        } else if (!is_down || is_set(watch->calm)) {
            continue;
        } else if (row == NULL) {
            add_server(watch->open, &server, now);
        } else if (is_set(row->back)) {
            row->back = (struct instant){0};
            row->outages++;
        }
    }
}

bool review_is_worse(const struct review_incident *incident, const char *region,
                     enum verdict verdict)
{
    for (size_t i = 0; incident != NULL && i < incident->region_count; i++) {
        if (strcmp(incident->regions[i].name, region) == 0) {
            return verdict_rank(verdict) > verdict_rank(incident->regions[i].worst);
        }
    }
    return false;
}

/* Has the region had this verdict only for a moment in all? DOWN follows a hold, and is never brief. */
static bool was_brief(const struct review_incident *incident, const char *region,
                      enum verdict verdict)
{
    int64_t total_ns = 0;
    bool has_ended = false;
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *change = &incident->changes[i];
        if (text_equal(change->region, region) &&
            (change->before == verdict || change->after == verdict)) {
            has_ended = change->before == verdict;
            total_ns = wide_add(total_ns, has_ended ? change->before_for_ns : 0);
        }
    }
    return has_ended && total_ns < BRIEF_NS && verdict != VERDICT_DOWN &&
           incident->change_tally.more == 0;
}

/* The worst verdict that was more than brief; OK if there is none. */
static enum verdict find_lasting(const struct review_incident *incident,
                                 const struct review_region *region)
{
    enum verdict lasting = VERDICT_OK;
    if (!was_brief(incident, region->name, region->worst)) {
        return region->worst;
    }
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *change = &incident->changes[i];
        if (text_equal(change->region, region->name) &&
            verdict_rank(change->after) > verdict_rank(lasting) &&
            !was_brief(incident, region->name, change->after)) {
            lasting = change->after;
        }
    }
    return lasting;
}

/* Brief verdicts count only in an incident that has no other. */
static void settle_verdicts(struct review_incident *incident)
{
    bool has_lasting = false;
    for (size_t i = 0; i < incident->region_count; i++) {
        struct review_region *region = &incident->regions[i];
        region->lasting = find_lasting(incident, region);
        has_lasting = has_lasting || verdict_rank(region->lasting) > 0;
    }
    for (size_t i = 0; i < incident->region_count && !has_lasting; i++) {
        incident->regions[i].lasting = incident->regions[i].worst;
    }
}

static bool is_worse(const struct review_region *a, const struct review_region *b)
{
    unsigned rank_a = verdict_rank(a->lasting);
    unsigned rank_b = verdict_rank(b->lasting);
    if (rank_a != rank_b) {
        return rank_a > rank_b;
    }
    return a->role == ROLE_PRIMARY && b->role != ROLE_PRIMARY;
}

void review_choose_main(const struct watch *watch, struct review_incident *incident)
{
    settle_verdicts(incident);
    for (size_t i = 1; i < incident->region_count; i++) {
        if (is_worse(&incident->regions[i], &incident->regions[incident->main])) {
            incident->main = i;
        }
    }
    if (incident->region_count == 0) {
        return;
    }
    const struct review_region *main = &incident->regions[incident->main];
    if (is_set(main->fault)) {
        incident->fault = main->fault;
        incident->basis = FAULT_INJECTED;
    } else if (is_set(main->life) && main->lasting == main->worst) {
        incident->fault = main->life;
        incident->basis = FAULT_SILENCE;
    } else if (main->is_older) {
        incident->fault = watch->begin;
        incident->basis = FAULT_BEFORE;
    } else {
        incident->fault = main->unhealthy;
        incident->basis = FAULT_UNHEALTHY;
    }
}
