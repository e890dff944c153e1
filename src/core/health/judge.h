/*
 * judge.h - derive health states from samples; internal to core.
 *
 * The functions that take a mutable model log each change of state. The others only read.
 */
#ifndef FARSHORE_CORE_JUDGE_H
#define FARSHORE_CORE_JUDGE_H

#include "core/model/model_impl.h"
#include "farshore/base/duration.h"

/* A mirror in back-off retries within about a minute of its origin's return. */
#define ASLEEP_NS (90 * NS_PER_S)

void judge_server(struct model *model, uint32_t server);
void judge_links_of(struct model *model, uint32_t region);
void judge_regions(struct model *model);
void judge_region(struct model *model, uint32_t region);
/* On a sign of life: re-evaluates the region at once, unless it is OK or DEGRADED. */
void judge_life(struct model *model, uint32_t region);
void judge_meta(struct model *model);
/* Followers know the size of their meta group before a leader has reported it. */
void judge_meta_size(struct model *model, uint32_t server, const struct evt_meta *event);
/* Does the server lead the meta group of its JetStream domain? */
bool judge_is_meta_leader(const struct model *model, uint32_t server);
void judge_mirror(struct model *model, uint32_t mirror);
void judge_mirror_attention(struct model *model, uint32_t mirror); /* once per interval */
/* Does failover.accept let a failover create the stream empty? Then *limit is the entry's. */
bool judge_is_empty_accepted(const struct model *model, const char *account, const char *stream,
                             int64_t *limit);

/* Is the stream listed under objectives.accept_loss? */
bool judge_is_loss_accepted(const struct model *model, const char *account, const char *stream);
/* Evaluate where the configured DNS names point. */
void judge_dns(struct model *model);
/* True if all responding servers of a region have listed their streams. */
bool judge_has_reported(const struct model *model, uint32_t region);
/* Does the true leader list this server as a peer of the meta group? */
enum tri judge_lists_peer(const struct model *model, uint32_t server);

/*
 * Is the server a member of the meta group? The last leader's report counts, also while there is no
 * leader. Before any, that of another server does, from nats-server 2.15 on.
 */
enum tri judge_is_member(const struct model *model, uint32_t server);
/* The server that a failover removed, until it is known to be a member again; ROW_NONE. */
uint32_t judge_awaited_server(const struct model *model);

/* True if servers of the region respond, and each has an empty meta log, as after its gate. */
bool judge_has_only_empty_logs(const struct model *model, uint32_t region);

/* True if the meta leader lists a peer of this name and has no contact with it. */
bool judge_is_peer_silent(const struct model *model, const char *name);

/* Is it the only region, and do its hosts refuse connections on every NATS port? */
bool judge_is_refusing(const struct model *model, uint32_t region);
/* True if the ports of most of the region's servers refuse connections, where they are probed. */
bool judge_has_closed_ports(const struct model *model, uint32_t region);

/* Does the meta leader report the server as current? */
enum tri judge_is_current(const struct model *model, uint32_t server);
enum tri judge_survives(const struct model *model, uint32_t region);
/* When the region came back, or its gateways with the other, whichever was last; NEVER. */
int64_t judge_back_ns(const struct model *model, uint32_t home, uint32_t other);
/* True if traffic between two regions has stopped while their gateways still report up. A black
 * hole looks like this for about 30 s. False if nothing has arrived since they last reconnected. */
bool judge_is_link_quiet(const struct model *model, uint32_t home, uint32_t other);

/* True if the region is SUSPECT or worse, and so cannot be a witness of other regions. */
bool judge_is_suspect(const struct model *model, const struct region_row *row);
/* True if the region is silent, so its servers' last reports may be outdated. */
bool judge_is_dying(const struct region_row *row);
/* The meta leader's contact with a region's peers. judge_peers_of() is false without either. */
struct peer_reports {
    uint32_t leader_region;
    uint32_t known, alive;
    bool is_young; /* the leader is too new to have contact */
    int64_t claim_mono_ns;
    int64_t newest_mono_ns; /* its last contact with any of them, or NEVER */
};
bool judge_peers_of(const struct model *model, uint32_t region, struct peer_reports *out);
bool judge_answers(const struct model *model, uint32_t region);
bool judge_is_deaf(const struct model *model);
/* A server's last response, or NEVER. For a silent region, falls back to the handed-over time. */
int64_t judge_last_answer(const struct model *model, const struct server_row *row);
bool judge_is_silent(const struct model *model, const struct server_row *row);
int64_t judge_lag(const struct model *model, const struct mirror_row *row, int64_t *lag_ns,
                  bool *is_at_least);
int64_t judge_streams_interval(const struct model *model, uint32_t region);

/* True if a handed-over verdict would be taken, and the observer's last one was too old for that. */
bool judge_awaits_past(const struct model *model, uint32_t region);
/* A verdict that another process handed over (EVT_PAST). */
void apply_past(struct model *model, const struct event *any);

/* ---- judge_dns.c ---- */

/* When an answer that was given at that time expires from caches. */
int64_t dns_end(int64_t reported_mono_ns, int64_t ttl_s);

/* The region that has all the values; else ROW_NONE (none has any), DNS_MANY or DNS_NOWHERE. */
uint32_t dns_place(const struct dns_row *record, const char *values);

/* Is `values` not empty, and each of them in `set`? */
bool dns_is_part(const char *values, const char *set);

/* Are two answers equal, or two of one region's weighted records? NULL is equal to nothing. */
bool dns_is_same(const struct dns_row *record, const char *a, const char *b);

/* Is the record's zone private, by the configuration or by the provider's API? */
bool dns_is_private(const struct dns_row *record);

/* Do the authoritative servers return addresses instead of this CNAME? */
bool dns_is_flattened(const struct dns_row *record);

/* False for a server that may answer from a public zone with the name of the record's private one. */
bool dns_is_relevant(const struct dns_row *record, const struct dns_answer_row *row);

/* How far an answer can be believed now. */
enum trust dns_trust(const struct model *model, const struct dns_answer_row *row);

/* An answer's values. Of an API's failover pair: those of the record that its health checks select. */
const char *dns_served_values(const struct dns_answer_row *row);

/* The combined result of all answers; view_dns.h describes the members. */
struct dns_look {
    enum dns_verdict verdict;
    uint32_t region;    /* ROW_NONE unless exactly one */
    uint32_t to;        /* DNS_MIXED: dns_place() of the zone's newest values */
    bool is_unresolved; /* the zone has it, and no resolver finds it */
    uint32_t auth_agree, auth_of, cache_agree, cache_of;
    int64_t ttl_s, old_gone_ns, age_ns;
    enum trust trust;
    enum dns_basis basis;
    bool is_proxied;
    bool is_unpinned;
    bool is_detour, is_moving;
    const struct dns_answer_row *api; /* the API's newest values; NULL none */
};
void dns_look(const struct model *model, const struct dns_row *record, struct dns_look *out);
enum severity dns_severity(const struct model *model, const struct dns_look *look);

/* The region where all streams accept writes; ROW_NONE if writes are split between regions. */
uint32_t dns_home(const struct model *model);

/* Are clients sent to another region than that? TRI_UNKNOWN unless answers and streams show it. */
enum tri dns_has_no_writes(const struct model *model, const struct dns_look *look);

/* Logs a verdict that changed. */
void dns_judge(struct model *model, struct dns_row *record);

/* ---- probe_subject.c ---- */

/* Derive the probe subject from one server's config of a stream that is not a mirror. */
void subject_apply(struct model *model, struct stream_row *row, const char *server,
                   const char *subjects);
void subject_want(struct model *model, struct stream_row *row);
void subject_forget(struct model *model, struct stream_row *row);

/* Is the region's record of the present outage, and does no evidence of this process contradict it? */
bool outage_is_shared(const struct model *model, const struct region_row *row);

/* Is a sign of life that another server reported clearly later than the recorded death? */
bool outage_is_outlived(const struct model *model, const struct region_row *row, int64_t life_ns);

/* A stream or the meta group that has had no leader for this long is not merely electing one. */
#define LEADERLESS_NS (15 * NS_PER_S)

/* A connection's recorded reason, unless it only says that the connection was lost; else NULL. */
const char *reason_of_lost_connection(const char *recorded);

#endif
