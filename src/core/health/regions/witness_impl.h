/*
 * witness_impl.h - the witnesses of a region without their texts, for judging and for views.
 */
#ifndef FARSHORE_CORE_WITNESS_IMPL_H
#define FARSHORE_CORE_WITNESS_IMPL_H

#include "core/health/judge.h"
#include "farshore/core/health/witness.h"

/* A sign of life is fresh for two and a half intervals. */
#define LIFE_HALVES 5

enum witness_kind {
    WITNESS_CONNECTION, /* our connection to the region */
    WITNESS_SERVERS,    /* its servers' replies over that connection */
    WITNESS_PROBE,      /* index: the probe's row */
    WITNESS_WRITES,     /* write probes through source, of streams in the region */
    WITNESS_LINK_OUT,   /* the region's own gateways to source */
    WITNESS_SUBJECTS,   /* index: the server that keeps old subjects */
    WITNESS_STREAMS,    /* without the system account: some of its streams do not respond */
    WITNESS_REACH,      /* the same: one of its streams, requested through source */
    WITNESS_KUBERNETES, /* its Kubernetes API server: neither a sign of life nor of death */
    WITNESS_RELAY,      /* its servers' replies through another region */
    WITNESS_GATEWAY,    /* source's gateways to the region */
    WITNESS_MIRRORS,    /* mirrors in source of streams in the region */
    WITNESS_PEERS,      /* the meta leader in source, of the region's peers */
    WITNESS_OBSERVER,   /* the observer, which reaches a region that is cut off from the others */
    WITNESS_CONTROL,    /* index: the control's row */
    WITNESS_CANARY,     /* source: a region's own connection as a canary of our link */
};

struct witness {
    enum witness_kind kind;
    enum witness_class class;
    enum witness_says says;
    uint32_t source, index;
    bool is_main;
    int64_t sample_mono_ns; /* NEVER */
    int64_t life_mono_ns;   /* NEVER */
    int64_t life_span_ns;   /* it may have been so much earlier */
    int64_t count, of;      /* "2 of 3 servers answer" */
};

/* ---- witness.c ---- */

/* The responses of a region's servers, over our direct connection or over any route. */
struct replies {
    uint32_t known, up, gone, away; /* away: not UP by any route */
    uint32_t disabled;              /* answer, but have shut JetStream off */
    int64_t newest_mono_ns;         /* NEVER */
    int64_t bye_mono_ns;            /* of the last shutdown event, or NEVER */
};
/* Too many of its servers are silent for a stream that has a replica on each. */
bool witness_is_minority(const struct replies *received);
struct replies witness_replies(const struct model *model, uint32_t region, bool direct_only);

/* The next free row, cleared; NULL when there is none. */
struct witness *witness_add(struct witness *out, size_t *count, size_t most, enum witness_kind kind,
                            enum witness_class class, uint32_t source);

/* Returns mono_ns, or NEVER if it is from before this process was last suspended. */
int64_t witness_since_refill(const struct model *model, int64_t mono_ns);
bool witness_is_within(const struct model *model, int64_t mono_ns, int64_t age_ns);
/*
 * Does farshore connect to the region's own servers? Not to a cluster that only gateways name, nor
 * to a region without URLs, whose connection is CONN_NONE with a reason. Both are queried through
 * the other regions.
 */
bool witness_is_direct(const struct region_row *row);

/* Has a region without URLs been queried through a working connection for long enough to answer? */
bool witness_is_relayed(const struct model *model, const struct region_row *row);

/* Was our connection lost, or did an attempt fail? */
bool witness_has_failed(const struct region_row *row);
/* True if connected with a login that gets no responses, so that silence proves nothing. */
bool witness_is_login_wrong(const struct region_row *row);
/* True if a region's servers refuse the login, which proves that they can be reached. */
bool witness_is_any_login_refused(const struct model *model);
/* Why the login is rejected or gets no responses; NULL if it works. */
const char *witness_login_fault(const struct region_row *row);
/* For how long a probe's result counts. */
int64_t witness_probe_fresh_ns(const struct probe_row *row);
/* What a probe's last result says, by the class that out has. */
void witness_set_probe(const struct model *model, const struct probe_row *row, struct witness *out);

/* Is the probe part of the witness WITNESS_WRITES of `region` through `via`? */
bool witness_counts_write(const struct model *model, const struct write_row *row, uint32_t region,
                          uint32_t via);

/* For how long a write probe's result counts. Probes are rarer while all regions are OK. */
int64_t witness_write_fresh_ns(const struct model *model, const struct write_row *row);

/* True if the observer has lately seen the region alive and cut off, after our own last reply. */
bool witness_is_reported(const struct model *model, const struct region_row *row);

/* In a fixed order: class A first. Returns how many. */
size_t witness_collect(const struct model *model, uint32_t region,
                       struct witness out[WITNESSES_MOST]);

/* Add a class A witness for each of the region's broken outbound links. Returns the new count. */
size_t witness_link_out(const struct model *model, uint32_t region, struct witness *out,
                        size_t count);

/* Add the witnesses that region `other` has of `region`. Returns the new count. */
size_t witness_testimony(const struct model *model, uint32_t region, uint32_t other,
                         struct witness *out, size_t count);

/* The canaries of our own link, without that of region `except` (ROW_NONE: all of them). */
size_t witness_controls(const struct model *model, uint32_t except,
                        struct witness out[CONTROLS_MOST]);

/* The same for judging our own link: suspect regions count only if no canary is up. */
size_t witness_link_controls(const struct model *model, struct witness out[CONTROLS_MOST]);

/* True if our own link fails, ignoring the canary of this region (ROW_NONE: ignoring none). */
bool witness_is_blind(const struct model *model, uint32_t region);

/* True for the first intervals after this process was suspended, while samples are missing. */
bool witness_is_refilling(const struct model *model);

enum verdict witness_own_link(const struct model *model);

void witness_words(const struct model *model, const struct witness *witnesses, size_t count,
                   struct witness_word *out);

/* How long a sign of life is fresh. */
int64_t witness_fresh_ns(const struct model *model);

/* The newest sign of life that any of them saw; NEVER. */
int64_t witness_last_life(const struct witness *witnesses, size_t count);

/* 1 if the witness supports the verdict, -1 if it contradicts it, else 0. */
int witness_side(const struct witness *witness, enum verdict verdict);

/* Fill in a witness's id, name and detail. number is its index in the list. */
void witness_text(const struct model *model, uint32_t region, const struct witness *witness,
                  size_t number, struct witness_view *out);

/*
 * True if the region is unreachable, and its gateways are up although the meta leader has lost all of
 * its servers too. This machine's network is then not the cause: servers in lame duck mode do that.
 */
bool witness_is_draining(const struct model *model, uint32_t region);

/* True if all of the region's servers have announced a shutdown. */
bool witness_has_left(const struct model *model, uint32_t region);

/* True if a class B or C witness has a result or, unless it is a probe, a recent sample. */
bool witness_others_watch(const struct model *model, const struct witness *witnesses, size_t count);

/* Record a change of verdict with the results of all witnesses. */
void witness_note_transition(struct model *model, uint32_t region, enum verdict before,
                             int64_t before_for_ns, const struct witness *witnesses, size_t count);

/* Write the one-line reason for the verdict into the region's row. */
void reason_build(struct model *model, uint32_t region, const struct witness *witnesses,
                  size_t count);

/* ---- witness_streams.c ---- */

/* Add WITNESS_STREAMS if some of the region's streams have been silent for a while. */
size_t witness_own_streams(const struct model *model, uint32_t region, struct witness *out,
                           size_t count);

/* Does the region respond to us while none of its streams does? Then others cannot reach those. */
bool witness_has_only_silent_streams(const struct model *model, uint32_t region);

void witness_set_reach(const struct model *model, const struct reach_row *row, struct witness *out);

/* ---- judge_meta.c ---- */

/* Like judge_is_peer_silent(), but also by the report of a leader that was only just seen. */
bool judge_lacks_contact(const struct model *model, const struct server_row *row);
/* Does the meta leader report recent contact with the server? */
bool judge_has_contact(const struct model *model, const struct server_row *row);

/* ---- judge_region.c ---- */

uint32_t judge_count_flaps(const struct model *model, const struct region_row *row);
int64_t judge_flap_window_ns(const struct model *model);
/* May its silence become DOWN, as far as the witnesses go? */
bool judge_is_downable(const struct model *model, const struct region_row *row,
                       const struct conclusion *now);
/* Time until DOWN. Both the silence and another source's observation must last for the hold. */
int64_t judge_hold_left_ns(const struct model *model, const struct region_row *row);
/* True if the region has recovered, but the clear time has not passed yet. */
bool judge_is_clearing(const struct model *model, const struct region_row *row);

/* Is one of its servers expected to reply for the first time, without a meta leader that vouches for it? */
bool witness_awaits_servers(const struct model *model, uint32_t region);
/* Has each of its servers that count as up replied since its verdict last changed? */
bool witness_has_new_replies(const struct model *model, uint32_t region);

bool witness_is_port_probe(const struct probe_row *row);

/* Does something other than silence show that the region is down: its hosts, its servers' last
 * words, or a third party? */
bool witness_confirms_from_outside(const struct model *model, uint32_t region,
                                   const struct witness *witnesses, size_t count);

#endif
