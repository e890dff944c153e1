/*
 * discovery_roles.c - the role of each region, from where origins and mirrors are.
 *
 * How:   the primary is the region whose streams are mirrored most, and the standby the one that
 *        holds most of those mirrors. A mirror whose origin no server reports counts for a region
 *        that does not answer. Without mirrors the streams and the sizes of the regions decide.
 * Rules: no I/O. A role that the streams do not prove is marked as a guess. Ties go by name.
 * See:   docs/guide/configure.md "Roles"; tests/unit/discovery/test_discovery.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/discovery/discovery.h"
#include "farshore/discovery/discovery_edges.h"

#define NO_REGION DISCOVERY_MISSING

/* counts[from][to]: mirrors in `to` of origins in `from`; from is NO_REGION when none is reported. */
struct mirroring {
    size_t counts[CONFIG_MAX_REGIONS + 1][CONFIG_MAX_REGIONS];
};

static int compare_streams(const void *a, const void *b)
{
    const struct discovery_stream *first = a;
    const struct discovery_stream *second = b;
    return (first->id > second->id) - (first->id < second->id);
}

/* unlisted: where the origin of a mirror is if no server has listed it. */
static void count_streams(struct discovery *found, size_t unlisted, struct mirroring *mirroring)
{
    struct discovery_stream *streams = found->streams;
    if (found->stream_count > 0) {
        qsort(streams, found->stream_count, sizeof(*streams), compare_streams);
    }
    for (size_t i = 0; i < found->stream_count; i++) {
        if (i > 0 && streams[i - 1].id == streams[i].id) {
            continue; /* another replica */
        }
        found->accounts[streams[i].account].streams++;
        if (streams[i].origin == 0 && !streams[i].is_external) {
            found->regions[streams[i].region].origins++;
            continue;
        }
        found->regions[streams[i].region].mirrors++;
        const struct discovery_stream key = {.id = streams[i].origin};
        const struct discovery_stream *origin =
            bsearch(&key, streams, found->stream_count, sizeof(*streams), compare_streams);
        size_t from = origin != NULL ? origin->region : unlisted;
        from = streams[i].is_external ? streams[i].origin_region : from;
        if (from != DISCOVERY_ELSEWHERE && from != streams[i].region) {
            mirroring->counts[from][streams[i].region]++;
        }
    }
}

/* In servers. A single region that does not answer has all that the meta group misses. */
static size_t size_of(const struct discovery *found, size_t index)
{
    const struct discovery_region *region = &found->regions[index];
    size_t silent = 0;
    for (size_t i = 0; i < found->region_count; i++) {
        silent += found->regions[i].servers == 0 ? 1 : 0;
    }
    if (region->servers > 0) {
        return region->servers;
    }
    size_t missing = silent == 1 ? discovery_missing_servers(found) : 0;
    size_t size = missing > 0 ? missing : region->gateway_urls;
    return size > 0 ? size : 1;
}

/* The region without a role that has the highest score above 0; NO_REGION when there is none. */
static size_t best(const struct discovery *found, const size_t *scores)
{
    size_t chosen = NO_REGION;
    for (size_t i = 0; i < found->region_count; i++) {
        if (found->regions[i].role != ROLE_NONE || found->regions[i].is_edge || scores[i] == 0) {
            continue;
        }
        if (chosen == NO_REGION || scores[i] > scores[chosen] ||
            (scores[i] == scores[chosen] &&
             strcmp(found->regions[i].name, found->regions[chosen].name) < 0)) {
            chosen = i;
        }
    }
    return chosen;
}

static void assign(struct discovery *found, size_t index, enum region_role role, bool is_guess,
                   const char *why)
{
    if (index != NO_REGION) {
        found->regions[index].role = role;
        found->regions[index].is_guess = is_guess;
        found->regions[index].why = why;
    }
}

/* The region that does not answer and most likely holds streams; *is_clear when no other is as large. */
static size_t largest_silent(const struct discovery *found, bool *is_clear)
{
    size_t sizes[CONFIG_MAX_REGIONS] = {0};
    for (size_t i = 0; i < found->region_count; i++) {
        sizes[i] = found->regions[i].servers == 0 ? size_of(found, i) : 0;
    }
    size_t chosen = best(found, sizes);
    *is_clear = chosen != NO_REGION;
    for (size_t i = 0; i < found->region_count && chosen != NO_REGION; i++) {
        *is_clear = *is_clear && (i == chosen || sizes[i] < sizes[chosen]);
    }
    return chosen;
}

/* Returns false when no stream is mirrored from one region to another. */
static bool assign_by_mirrors(struct discovery *found, struct mirroring *mirroring)
{
    size_t mirrored[CONFIG_MAX_REGIONS] = {0};
    size_t all = 0;
    bool is_clear = false;
    size_t silent = largest_silent(found, &is_clear);
    if (silent != NO_REGION) {
        memcpy(mirroring->counts[silent], mirroring->counts[NO_REGION], sizeof(mirrored));
    }
    for (size_t from = 0; from < found->region_count; from++) {
        for (size_t to = 0; to < found->region_count; to++) {
            mirrored[from] += mirroring->counts[from][to];
        }
        all += mirrored[from];
    }
    size_t primary = best(found, mirrored);
    if (primary == NO_REGION) {
        return false;
    }
    bool is_mixed = mirrored[primary] < all;
    assign(found, primary, ROLE_PRIMARY, is_mixed || (primary == silent && !is_clear),
           primary == silent ? "no region that answers has the mirrors' origins"
           : is_mixed        ? "it has most of the mirrored origins, but other regions have some"
                             : "it has the origins of the mirrors");
    assign(found, best(found, mirroring->counts[primary]), ROLE_STANDBY, is_mixed,
           "it has the mirrors of the primary's streams");
    return true;
}

/* How well a region would do as primary or standby, whatever streams it has. */
static size_t fitness(const struct discovery *found, size_t index)
{
    const struct discovery_region *region = &found->regions[index];
    return region->has_storage || region->servers == 0 ? 1 + size_of(found, index) : 1;
}

static void assign_without_mirrors(struct discovery *found, const struct mirroring *mirroring)
{
    size_t origins[CONFIG_MAX_REGIONS] = {0};
    size_t fit[CONFIG_MAX_REGIONS] = {0};
    size_t holders = 0;
    size_t mirror_region = best(found, mirroring->counts[NO_REGION]);
    if (mirror_region != NO_REGION && discovery_missing_servers(found) > 0 &&
        found->meta_size > 0) {
        /* The primary is a cluster that no gateway setting names. */
        assign(found, mirror_region, ROLE_STANDBY, true,
               "it has mirrors whose origins are missing");
        return;
    }
    for (size_t i = 0; i < found->region_count; i++) {
        const struct discovery_region *region = &found->regions[i];
        origins[i] = region->origins;
        holders += (region->origins > 0 && !region->is_edge) || region->servers == 0 ? 1 : 0;
        /* Of two regions of one size, the streams must be in the one that does not answer. */
        fit[i] = 2 * fitness(found, i) + (region->servers == 0 ? 1 : 0);
        fit[i] = strcmp(region->name, found->lock_region) == 0 ? 1 : fit[i];
    }
    size_t primary = best(found, origins);
    if (primary != NO_REGION) {
        assign(found, primary, ROLE_PRIMARY, holders > 1,
               holders > 1 ? "it has the most streams; no mirror was found" : "it has the streams");
    } else {
        assign(found, best(found, fit), ROLE_PRIMARY, found->region_count > 1,
               "no stream was found");
    }
    for (size_t i = 0; i < found->region_count; i++) {
        fit[i] =
            strcmp(found->regions[i].name, found->lock_region) == 0 ? SIZE_MAX : fitness(found, i);
    }
    size_t standby = best(found, fit);
    bool has_lock = standby != NO_REGION && fit[standby] == SIZE_MAX;
    assign(found, standby, ROLE_STANDBY, true,
           has_lock ? "it has farshore's lock bucket; no mirror was found"
                    : "it is the largest other region; no mirror was found");
}

static void assign_rest(struct discovery *found)
{
    for (size_t i = 0; i < found->region_count; i++) {
        const struct discovery_region *region = &found->regions[i];
        if (region->role != ROLE_NONE) {
            continue;
        }
        if (discovery_jetstream_of(found, region) != 0) {
            found->regions[i].is_left_out = true;
        } else if (region->origins + region->mirrors > 0) {
            assign(found, i, ROLE_STANDBY, true, "it has streams, so it is not an arbiter");
        } else if (region->servers > 0) {
            assign(found, i, ROLE_ARBITER, false, "it has no streams");
        } else {
            assign(found, i, ROLE_ARBITER, true, "no stream is known to be there");
        }
    }
}

void discovery_assign_roles(struct discovery *found)
{
    struct mirroring mirroring = {0};
    for (size_t i = 0; i < found->region_count; i++) {
        found->regions[i].role = ROLE_NONE;
    }
    size_t unlisted = NO_REGION;
    if (found->is_by_domain) {
        found->lock_region[0] = '\0'; /* each domain has a lock, so it says nothing of roles */
        unlisted = DISCOVERY_ELSEWHERE;
    }
    count_streams(found, unlisted, &mirroring);
    discovery_leave_out_edges(found, mirroring.counts);
    if (!assign_by_mirrors(found, &mirroring)) {
        assign_without_mirrors(found, &mirroring);
    }
    for (size_t i = 0; i < found->region_count && found->lock_region[0] == '\0'; i++) {
        if (found->regions[i].role == ROLE_STANDBY) {
            text_copy(found->lock_region, sizeof(found->lock_region), found->regions[i].name);
        }
    }
    assign_rest(found);
}

enum fs_status discovery_choose_primary(struct discovery *found, struct err *err)
{
    const char *wanted = found->wanted_primary;
    struct discovery_region *chosen = NULL, *former = NULL;
    if (wanted == NULL) {
        return ST_OK;
    }
    for (size_t i = 0; i < found->region_count; i++) {
        struct discovery_region *region = &found->regions[i];
        bool is_it = strcmp(region->name, wanted) == 0 ||
                     (chosen == NULL && wanted[0] != '\0' && strcmp(region->domain, wanted) == 0);
        chosen = is_it ? region : chosen;
        former = region->role == ROLE_PRIMARY ? region : former;
    }
    if (chosen == NULL) {
        return err_set(err, ST_INVALID,
                       "--primary names no region or JetStream domain that the logins reach");
    }
    if (former != NULL && former != chosen) {
        former->role = chosen->is_left_out ? ROLE_NONE : ROLE_STANDBY;
        former->is_left_out = chosen->is_left_out;
        former->is_guess = chosen->role != ROLE_STANDBY;
        former->why = "--primary names another region";
    }
    chosen->is_left_out = false;
    assign(found, (size_t)(chosen - found->regions), ROLE_PRIMARY, false, "--primary names it");
    const struct discovery_region *standby = discovery_next_region(found, chosen);
    if (standby != NULL && discovery_jetstream_of(found, standby) != 0 &&
        found->region_count == 2) {
        assign(found, (size_t)(standby - found->regions), ROLE_STANDBY, false,
               "it is the other domain");
    }
    return ST_OK;
}
