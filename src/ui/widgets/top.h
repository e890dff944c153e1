/*
 * top.h - what the second and third top line say, apart from how it was found out.
 *
 * top_facts_read() asks the model; the lines are pure functions of the facts, so that a test can
 * draw any situation without making it happen.
 */
#ifndef FARSHORE_UI_PRIVATE_TOP_H
#define FARSHORE_UI_PRIVATE_TOP_H

#include "farshore/core/advice.h"
#include "farshore/core/kube_overview.h"
#include "farshore/core/view.h"
#include "farshore/core/view_alarms.h"
#include "farshore/core/view_dns.h"
#include "farshore/core/view_moved.h"
#include "farshore/core/view_outage.h"
#include "farshore/core/view_run.h"
#include "farshore/core/view_topology.h"
#include "farshore/core/witness.h"
#include "farshore/ui/action.h"

#include "draw.h"

#define TOP_REGIONS 16

struct screen;
struct ui_replay;

#define KEY_LABEL_BYTES 32

/* Keys as the third line names them: "[X]", or "[:reclaim]" where none is bound; "" none applies. */
struct top_keys {
    char step[KEY_LABEL_BYTES];
    char fence[KEY_LABEL_BYTES]; /* where a fence is the alternative to the step */
    char arm[KEY_LABEL_BYTES];   /* while the console is read-only */
    char run[KEY_LABEL_BYTES];   /* while this console has a run of its own */
};

struct top_facts {
    enum verdict own_link;
    uint32_t connections_up, connections; /* shown where no control says anything */
    uint32_t controls_up, controls;
    size_t regions;
    size_t trouble; /* regions that are not OK; the first TOP_REGIONS follow, the worst first */
    struct region_view troubled[TOP_REGIONS];
    struct verdict_view verdict; /* of the first of them */
    int64_t well_for_ns;         /* all regions have been well */
    struct moved_trouble moved;
    struct alarms_view alarms;
    const struct kube_overview *kube; /* NULL without Kubernetes */
    enum topology topology;
    bool has_domains; /* each with its own meta group, which the topology panel shows */
    struct meta_view meta;
    size_t mirrors; /* in mirror_state, the worst state that any mirror is in; 0 all are well */
    enum mirror_state mirror_state;
    struct dns_total_view dns;
    struct acting_view acting; /* who changes the servers, on whatever machine */
    struct step_view step;
    struct top_keys keys; /* filled in by top_keys_read() */
    struct outage_view outage;
    bool has_loss; /* a region whose data is mirrored is in doubt */
    struct total_loss_view loss;
    struct quorum_advice advice;
    char fatal[64];         /* regions that the quorum would not survive: "rg2, rg3"; "" none */
    bool is_survival_known; /* of every region */
};

/* mirror_counts: how many mirrors are in each state. */
void top_facts_read(const struct model *model, const size_t *mirror_counts, struct top_facts *out);

/* The action whose form does the advised step; ACTION_NONE: it is done by hand, or not at all. */
enum action top_step_action(const struct step_view *step);

/* Fill in facts->keys from the keymap and what is open on the screen. */
void top_keys_read(const struct screen *screen, struct top_facts *facts);

/* The quorum's state, what it would not survive, and the meta leader. */
#define QUORUM_SEGMENTS 3
void top_quorum_segments(const struct top_facts *facts, struct segment out[QUORUM_SEGMENTS]);

/* Lines 2 and 3, over the whole width of the area. */
void top_verdict_draw(const struct top_facts *facts, const struct area *area, int row);
void top_next_draw(const struct top_facts *facts, const struct area *area, int row, bool is_replay);

/* top_replay.c: the same lines over another time than now, and the room left for the verdict. */
void top_replay_session(const struct screen *screen, int row);
struct area top_replay_verdict_area(const struct screen *screen, int row);
void top_replay_now(const struct screen *screen, int row); /* needs replay->live */
void top_replay_next(const struct screen *screen, const struct top_facts *facts, int row);

/* The window's title; then: what top_title() says of the model shown. */
void top_replay_title(const struct ui_replay *replay, const char *then, char *out,
                      size_t out_bytes);

/* "at risk: 1,204-1,814 messages +320/s" or "at risk: UNKNOWN (2 of 2 mirrors)"; the role. */
enum theme_role total_loss_text(const struct total_loss_view *loss, char *out, size_t out_bytes);

/* The least to be said of it: "at risk: 12.0k-18.1k msgs", "at risk: 12.0k+ msgs", "at risk: UNKNOWN". */
void total_loss_brief(const struct total_loss_view *loss, char *out, size_t out_bytes);

/* How the observer is: "3s", "SILENT 2m", "none", "?"; the role. */
enum theme_role observer_text(const struct model *model, char *out, size_t out_bytes);

/*
 * Who acts, or what was done last; is_short leaves out where and whither. Returns the role.
 * "none", "? the lock's bucket does not answer", "ana on bastion-2: failover rg1 -> rg2, step 3 of 12"
 */
enum theme_role acting_text(const struct model *model, bool is_short, char *out, size_t out_bytes);

/* "failover rg1 -> rg2 DONE 02:10:09Z by ana@bastion-2", short "failover DONE 02:10:09Z ana"; "" none. */
enum theme_role last_run_text(const struct model *model, bool is_short, char *out,
                              size_t out_bytes);

/* "4 of 5 signals agree", short "4/5 signals"; "" nobody speaks. */
void agreement_text(const struct verdict_view *verdict, bool is_short, char *out, size_t out_bytes);

/* "DOWN in 7s", "OK in 12s": what happens if nothing happens; "" nothing runs. */
void countdown_text(const struct verdict_view *verdict, char *out, size_t out_bytes);

/* The region whose verdict matters most, known trouble before unknown; SIZE_MAX: all are well. */
size_t worst_region(const struct model *model);

#endif
