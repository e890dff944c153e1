/*
 * judge.h - states from samples, between the files that judge.
 *
 * Each judge_x() logs what it changes; the others only look.
 */
#ifndef FARSHORE_CORE_JUDGE_H
#define FARSHORE_CORE_JUDGE_H

#include "core/model/rows_more.h"
#include "farshore/base/duration.h"

/* A sleeping mirror retries within about a minute of its origin's return (facts 9.6). */
#define ASLEEP_NS (90 * NS_PER_S)

struct model;

void judge_server(struct model *model, uint32_t server);
void judge_links_of(struct model *model, uint32_t region);
void judge_regions(struct model *model);
void judge_region(struct model *model, uint32_t region);
/* A sign of life came: at once where something else is said; else the next tick judges. */
void judge_life(struct model *model, uint32_t region);
void judge_meta(struct model *model);
void judge_mirror(struct model *model, uint32_t mirror);
/* Which streams of the primary nothing in the standby copies. */
void judge_coverage(struct model *model);
/* Where names of the configuration lead. */
void judge_dns(struct model *model);
/* Have all servers of a region that answer told their streams? */
bool judge_has_told(const struct model *model, uint32_t region);
void judge_all(struct model *model); /* on a tick */
/* Does the true leader list this server as a peer of the meta group? */
enum tri judge_lists_peer(const struct model *model, uint32_t server);

/* Is the server current with the meta group, by the word of its leader? */
enum tri judge_is_current(const struct model *model, uint32_t server);
enum tri judge_survives(const struct model *model, uint32_t region);
/* When the region came back, or its gateways with the other, whichever was last; NEVER. */
int64_t judge_back_ns(const struct model *model, uint32_t home, uint32_t other);
/*
 * Has what came over the gateways from one region to another since they last came back ended,
 * though those that answer say that they stand? A black hole looks so for half a minute. Where
 * nothing came yet, nothing is proved.
 */
bool judge_is_way_quiet(const struct model *model, uint32_t home, uint32_t other);

/* SUSPECT or worse, so that it is no witness of others. */
bool judge_is_in_doubt(const struct model *model, const struct region_row *row);
/* Silent: what its servers said last may be true no more. */
bool judge_is_dying(const struct region_row *row);
/* What the true meta leader hears of a region's peers; false without a leader or such peers. */
struct peers_heard {
    uint32_t leader_region;
    uint32_t known, alive;
    bool is_young; /* the leader: may not have heard anyone yet */
    int64_t claim_mono_ns;
    int64_t newest_mono_ns; /* when it last heard one of them; NEVER */
};
bool judge_peers_of(const struct model *model, uint32_t region, struct peers_heard *out);
bool judge_answers(const struct model *model, uint32_t region);
bool judge_is_deaf(const struct model *model);
/* Of a server; while its region is silent and we heard none, what another farshore heard. NEVER. */
int64_t judge_last_answer(const struct model *model, const struct server_row *row);
bool judge_is_silent(const struct model *model, const struct server_row *row);
int64_t judge_lag(const struct model *model, const struct mirror_row *row, int64_t *lag_ns,
                  bool *is_at_least);
int64_t judge_streams_interval(const struct model *model, uint32_t region);

#endif
