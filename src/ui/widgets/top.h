/*
 * top.h - the facts shown in the second and third top lines.
 *
 * top_facts_read() queries the model. The lines are pure functions of the facts, so a test can draw
 * any situation directly.
 */
#ifndef FARSHORE_UI_PRIVATE_TOP_H
#define FARSHORE_UI_PRIVATE_TOP_H

#include "farshore/core/advice/advice.h"
#include "farshore/core/advice/kube_overview.h"
#include "farshore/core/advice/view_incident.h"
#include "farshore/core/advice/view_outage.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/core/views/view_last_check.h"
#include "farshore/core/views/view_rescue.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_topology.h"
#include "farshore/ui/action.h"

#include "draw.h"

#define TOP_REGIONS 16

struct screen;
struct ui_replay;

#define KEY_LABEL_BYTES 32

/* Keys as the third line names them: "[n]", or "[:reclaim]" where none is bound; "" none applies. */
struct top_keys {
    char step[KEY_LABEL_BYTES];
    char fence[KEY_LABEL_BYTES]; /* where a fence is the alternative to the step */
    char arm[KEY_LABEL_BYTES];   /* while the console is read-only */
    char run[KEY_LABEL_BYTES];   /* while this console has a run of its own */
    char kill[SEGMENT_BYTES];    /* in a calm lab, the command that kills the primary */
};

struct top_facts {
    enum verdict own_link;
    uint32_t connections_up, connections; /* shown if there are no controls */
    uint32_t controls_up, controls;
    size_t regions;
    size_t trouble; /* regions that are not OK; the first TOP_REGIONS follow, the worst first */
    struct region_view troubled[TOP_REGIONS];
    struct verdict_view verdict; /* of the first of them */
    int64_t healthy_for_ns;      /* since all regions became healthy */
    struct region_view watched;  /* DEGRADED, but only by a blip; its name is NULL if none is */
    const char *retired;         /* a retired region; NULL none */
    struct moved_problem moved;
    struct alarms_view alarms;
    const struct kube_overview *kube; /* NULL without Kubernetes */
    enum topology topology;
    bool has_domains; /* each with its own meta group, which the topology panel shows */
    bool can_fail_over;
    struct meta_view meta;
    struct dns_total_view dns;
    struct acting_view acting; /* the current run, on any machine */
    struct next_view step;
    struct top_keys keys; /* filled in by top_keys_read() */
    struct outage_view outage;
    struct last_check_view check;
    struct incident_view incident; /* its region is NULL if there is none */
    bool has_just_failed_over;     /* so that applications may still be reconnecting */
    bool has_loss;                 /* a region with mirrored data is suspect */
    struct total_loss_view loss;
    struct quorum_advice advice;
    struct rescue_view rescue;
    char fatal[64];         /* regions that the quorum would not survive: "rg2, rg3"; "" none */
    bool is_survival_known; /* of every region */
    bool is_fatal_accepted; /* by failover.accept_two_regions */
    struct problem_list problems;
};

void top_facts_read(const struct model *model, struct top_facts *out);

/* The action whose form or page is for the advised step; ACTION_NONE: it is done by hand, or not at all. */
enum action top_step_action(const struct next_view *step);

/* The action whose key the screen names for it: ACTION_NEXT, unless the keymap has no key for that. */
enum action top_step_key(const struct screen *screen, const struct next_view *step);

/* Fill in facts->keys from the keymap and what is open on the screen. */
void top_keys_read(const struct screen *screen, struct top_facts *facts);

/* The quorum's state, what it would not survive, and the meta leader. */
#define QUORUM_SEGMENTS 3
void top_quorum_segments(const struct top_facts *facts, struct segment out[QUORUM_SEGMENTS]);

/* Has it a clause of its own, in the headline or on the quorum's line? */
bool top_has_own_clause(const struct problem *problem);

/* Lines 2 and 3, over the whole width of the area. */
void top_verdict_draw(const struct top_facts *facts, const struct area *area, int row);
void top_next_draw(const struct top_facts *facts, const struct area *area, int row, bool is_replay);

/* For the wallboard's banner: line 2's severity, and its text in the middle of the area's first row. */
enum severity top_verdict_severity(const struct top_facts *facts, const struct area *area);
void top_verdict_centre(const struct top_facts *facts, const struct area *area);

/* The role of a bar in a severity's colour. */
enum theme_role headline_role(enum severity severity);

/* top_replay.c: the top lines in replay, and the area left for the headline. */
void top_replay_session(const struct screen *screen, int row);
struct area top_replay_verdict_area(const struct screen *screen, int row);
void top_replay_now(const struct screen *screen, int row); /* needs replay->live */
void top_replay_next(const struct screen *screen, const struct top_facts *facts, int row);

/* The window's title. `then` is top_title() of the replayed model. */
void top_replay_title(const struct ui_replay *replay, const char *then, char *out,
                      size_t out_bytes);

/* With AT_RISK_LABEL: "at risk: 1,204 messages (up to 1,814) +320/s" or
 * "at risk: UNKNOWN (2 of 2 mirrors)".
 * Returns the role. */
enum theme_role total_loss_text(const struct total_loss_view *loss, const char *label, char *out,
                                size_t out_bytes);

/* The short form: "at risk: 12.0k-18.1k msgs", "at risk: 12.0k+ msgs", "at risk: UNKNOWN".
 * On a narrow screen of `cols` columns, it has no unit. */
void total_loss_brief(const struct total_loss_view *loss, const char *label, int cols, char *out,
                      size_t out_bytes);

/* The observer's state: "3s", "SILENT 2m", "none", "?". Returns the role. */
enum theme_role observer_text(const struct model *model, char *out, size_t out_bytes);

/* The current run: "none", "unknown: <reason>", or "ana on bastion-2: failover rg1 -> rg2, step 3 of 12".
 * is_short omits host and regions. Returns the role. */
enum theme_role acting_text(const struct model *model, bool is_short, char *out, size_t out_bytes);

/* "failover rg1 -> rg2 DONE 02:10:09Z by ana@bastion-2", short "failover DONE 02:10:09Z ana"; "" none. */
enum theme_role last_run_text(const struct model *model, bool is_short, char *out,
                              size_t out_bytes);

/* "4 of 5 signals agree", short "4/5 signals"; "" if no signal has a result. */
void agreement_text(const struct verdict_view *verdict, bool is_short, char *out, size_t out_bytes);

/* The pending verdict change: "DOWN in 7s", "OK in 12s"; "" if there is none. */
void countdown_text(const struct verdict_view *verdict, char *out, size_t out_bytes);

/* The region with the most severe verdict; SIZE_MAX if all are healthy. */
size_t worst_region(const struct model *model);

/* The colour that a region gives a headline. One that is silent is red before its hold has ended. */
enum severity region_alarm(const struct region_view *region);

#endif
