/*
 * witness.h - health signals of a region, and the verdict that follows from them.
 *
 * A witness is one health signal: our connection, a probe, another region's gateways. Witness
 * classes are independent of each other, and DOWN needs two. verdict_conclude() is pure: the order
 * of witnesses does not matter, and another one that agrees never makes a verdict milder. The model
 * applies the hold-down and clear times.
 *
 * Source  docs/develop/architecture.md
 */
#ifndef FARSHORE_CORE_WITNESS_H
#define FARSHORE_CORE_WITNESS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/events_probe.h"
#include "farshore/core/formats/names_probe.h"
#include "farshore/core/model/model.h"

/* Of one region: 16 probes, 15 links, 4 of each other region, and a few. A test fills it. */
#define WITNESSES_MOST 128
#define CONTROLS_MOST 32 /* canaries of our own link */
#define WITNESS_THIRD 32 /* sources from here on are third parties, not regions */
#define WITNESS_NAME_BYTES 64
#define WITNESS_DETAIL_BYTES 96
#define VERDICT_CHANGE_BYTES 112
#define VERDICT_DISSENT_BYTES 48

struct witness_view {
    char id[8]; /* "W1", "C2": its position in the list */
    char name[WITNESS_NAME_BYTES];
    enum witness_class class;
    enum witness_says says;
    bool is_dissent;     /* contradicts the verdict */
    int64_t age_ns;      /* of its last sample; -1 never */
    int64_t life_age_ns; /* of the last sign of life that it saw; -1 never */
    char detail[WITNESS_DETAIL_BYTES];
};

/* What is concluded about a region, beside region_view.verdict. */
struct verdict_view {
    enum confidence confidence;
    uint32_t agree, of;                  /* of the witnesses that have a result */
    char dissent[VERDICT_DISSENT_BYTES]; /* "W5, W7"; "" none */
    char change[VERDICT_CHANGE_BYTES];   /* what would change the verdict, or "" */
    int64_t hold_left_ns;                /* until DOWN, if silence goes on; -1 no hold runs */
    int64_t clear_left_ns;               /* until OK, if nothing happens; -1 no clear time runs */
    int64_t silent_ns;                   /* since the last sign of life; -1 not silent, or never */
};

/* The last result of a write probe. */
struct write_view {
    const char *via, *subject;
    const char *account, *account_key; /* in which it was probed; NULL unknown */
    bool is_repeated;                  /* the same subject is probed in another account, too */
    enum write_result result;
    const char *stream; /* that accepts the writes; NULL none */
    int64_t code;
    int64_t rtt_ns; /* -1 unknown */
    int64_t age_ns; /* -1 never */
    enum trust trust;
    const char *detail; /* NULL none */
};

/* A change of verdict, with the data for EVT_VERDICT. */
struct transition_view {
    const char *region;
    enum verdict before, after;
    enum confidence confidence;
    int64_t at_ns, before_for_ns;
    const char *inputs;
};

/* The region's witnesses, in a fixed order. Returns their number. */
size_t view_witnesses(const struct model *model, size_t region_index,
                      struct witness_view out[WITNESSES_MOST]);

/* The canaries of our own link: those of the configuration, then the regions' own connections. */
size_t view_controls(const struct model *model, struct witness_view out[CONTROLS_MOST]);

/*
 * The evidence for a verdict: agreement, dissent, what would change it, and its timers.
 *
 * region_index  below view_regions(). Texts are copied into out.
 */
void view_verdict(const struct model *model, size_t region_index, struct verdict_view *out);

/*
 * Write probes, one per route and subject, in order of first appearance.
 *
 * index  below view_writes(); texts are borrowed until the model's next event.
 */
size_t view_writes(const struct model *model);
void view_write(const struct model *model, size_t index, struct write_view *out);

/* Changes of verdict are numbered from 0, and the last 32 can be read. view_transition() returns
 * false for any other number. */
uint64_t view_transitions(const struct model *model);
bool view_transition(const struct model *model, uint64_t number, struct transition_view *out);

/* A region's state for handover to another process (EVT_PAST); texts are borrowed. */
void view_past(const struct model *model, size_t region_index, struct evt_past *out);

/* ---- the conclusion itself ---- */

/* One witness's result, as input to verdict_conclude(). */
struct witness_word {
    enum witness_class class;
    enum witness_says says;
    uint32_t source;      /* index of the reporting region; for class A, the region itself */
    bool is_main;         /* the region's own servers, which OK requires */
    bool is_outside;      /* of class A: a probe, which shows nothing about NATS */
    int64_t life_age_ns;  /* of the last sign of life that it saw; -1 never */
    int64_t fresh_ns;     /* overrides the default for a slow witness; else 0 */
    int64_t life_span_ns; /* the sign of life may be this much older */
};

struct conclusion {
    enum verdict verdict;   /* of this moment: never DOWN or FLAPPING, which need time */
    bool is_downable;       /* silent by class A and by another: DOWN after the hold */
    bool is_cut;            /* a witness lost contact; counts toward flapping */
    bool is_own;            /* class A saw a problem itself */
    bool is_apart;          /* we reach its servers, but no reporting region does */
    bool is_seen_elsewhere; /* another region sees it alive */
};

/*
 * The verdict of this moment.
 *
 * count     may be 0: UNKNOWN, or BLIND when is_blind.
 * is_blind  our own link fails.
 * fresh_ns  how recent a sign of life must be to contradict silence (2.5 intervals).
 */
struct conclusion verdict_conclude(const struct witness_word *words, size_t count, bool is_blind,
                                   int64_t fresh_ns);

#endif
