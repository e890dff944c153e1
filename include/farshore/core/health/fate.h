/*
 * fate.h - what a failover would do with a stream, and what it would lose.
 *
 * `status`, `check`, the console, the wallboard and the plan all get this from stream_fate(), which is pure.
 * Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_FATE_H
#define FARSHORE_CORE_FATE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/views/view_mirror.h"

enum fate_action {
    FATE_UNKNOWN,   /* no mirror is known, but the target region has not listed its streams */
    FATE_PROMOTE,   /* `mirror` takes over its subjects */
    FATE_PROMOTED,  /* `mirror` has done so already */
    FATE_LEAVE_OUT, /* `mirror` keeps its messages, and stays a mirror */
    FATE_SOURCED,   /* the target region sources its messages; nothing is promoted */
    FATE_LOSE,      /* the target region has no copy */
    FATE_EMPTY,     /* the stream is created again in the target region, without its messages */
};
extern const struct name_table names_fate_action;

enum fate_reason {
    FATE_NO_MIRROR,
    FATE_ORIGIN_DELETED,
    FATE_SEALED,
    FATE_AGGREGATE, /* it has sources and no subjects */
    FATE_CHAINED,   /* it is itself a mirror */
    FATE_EXTERNAL,  /* its mirror is in another JetStream domain */
    FATE_BUCKET,    /* clients cannot use it under its mirror's name */
    FATE_NO_LOGIN,  /* no operator login for its account; set only in plans */
    FATE_ONLY_SOURCED,
    FATE_RECREATED,
    FATE_ROLLED_BACK,
    FATE_FILTER,
    FATE_START,       /* the mirror has a start sequence or time */
    FATE_LIMITS,      /* the mirror has smaller limits than the origin */
    FATE_GAPS,        /* the mirror lacks messages, and its config does not explain that */
    FATE_TRANSFORM,   /* the mirror stores messages under other subjects */
    FATE_HAS_SOURCES, /* it has sources, which the promoted stream will lack */
    FATE_IS_SOURCE,   /* it is sourced by a stream that will not follow the promoted one */
    FATE_PURGED,
    FATE_CHOICE,         /* there are several mirrors to choose from */
    FATE_VIRTUAL,        /* the regions source one another, and clients continue on `sourcer` */
    FATE_DERIVED,        /* a read stream of virtual streams, with no messages of its own */
    FATE_SOURCE_PARTIAL, /* `sourcer` has a filter or a start position that leaves messages out */
    FATE_SOURCE_SKIPS,   /* it was reset, and `sourcer` skips the reused sequence numbers */
    FATE_EMPTIED,
    FATE_EMPTIED_OVER, /* it has more messages than its limit in failover.accept */
    FATE_NO_QUORUM,    /* replicas of its mirror have stopped */
    FATE_MIRROR_SEALED,
    FATE_EXCEPTED, /* by --except; set only in plans */
    FATE_REASONS,
};
extern const struct name_table names_fate_reason; /* stored in journals and printed in JSON */

enum fate_level {
    FATE_NOTE,   /* informational */
    FATE_CHANGE, /* a failover needs a waiver, though no message is lost for this reason */
    FATE_LOSS,   /* a failover needs a waiver, and loses more than the mirror's lag */
};
extern const struct name_table names_fate_level;

/* Why `mirror` was preferred to `runner_up`. */
enum fate_choice {
    CHOICE_ONLY,
    CHOICE_NAMED,    /* by --mirror */
    CHOICE_COMPLETE, /* it has more of the origin's messages */
    CHOICE_CONFIG,   /* as many messages, and no filter, transform or smaller limit */
    CHOICE_NAME,     /* equally good, so the name decided */
};

/* Why a stream is created empty. */
enum empty_choice {
    EMPTY_NOT_CHOSEN,
    EMPTY_BY_OPTION, /* --create-empty */
    EMPTY_BY_ACCEPT, /* failover.accept, up to a limit */
    EMPTY_FOR_MQTT,  /* objectives.accept_loss of an MQTT stream, or the choice for $MQTT_msgs */
    EMPTY_BY_RECORD, /* an unfinished run has begun it */
    EMPTY_FOR_LIMIT, /* a work queue that is too small for a mirror (queue_is_too_small()) */
};

struct stream_fate {
    const char *account, *stream;
    const char *region; /* NULL if the stream is known only from a mirror's config */
    const char *to;
    enum fate_action action;
    uint32_t reasons;               /* 1 << enum fate_reason */
    enum fate_level level;          /* the highest of its reasons */
    const char *mirror, *runner_up; /* both in `to`; NULL if none */
    enum fate_choice choice;
    const char *other_mirror; /* FATE_NO_MIRROR: a mirror that cannot be promoted, or NULL */
    const char *other_region; /* its region; NULL if in another account or domain */
    const char *sources;      /* space-separated names, or NULL */
    const char *stopped_on;   /* FATE_NO_QUORUM: the server of a stopped replica */
    const char *sourcer;      /* a stream in another region that sources it; NULL if none */
    int64_t msgs;             /* in the stream; -1 if unknown */
    struct loss_view loss;    /* the messages that `to` would lack */
    enum empty_choice emptied;
    int64_t empty_limit;   /* of EMPTY_BY_ACCEPT, in messages */
    bool is_loss_accepted; /* by objectives.accept_loss */
    bool has_successor;    /* one of its mirrors was promoted in `to` at some time */
    bool is_recent;        /* FATE_LOSE: too new for an alarm; a mirror may yet appear */
};

struct fate_options {
    const char *from, *to; /* regions; if either is NULL, no stream has a fate */
    bool keeps_names;
    bool creates_empty;         /* where that was chosen; only a failover that keeps names does */
    bool promotes_orphans;      /* also the mirrors of deleted origins */
    bool skips_move_copies;     /* they only serve a failover: core/formats/move_copy.h */
    const char *const *mirrors; /* --mirror overrides: "NAME" or "ACCOUNT/NAME" */
    size_t mirror_count;
    const char *const *empties; /* --create-empty, likewise */
    size_t empty_count;
};

/* Options for failing over the primary. May scan all mirrors, so reuse the result. */
struct fate_options fate_as_configured(const struct model *model);

/*
 * The fate of the stream with this index, whatever its region. Returns false for a mirror, for farshore's
 * own streams, for a stream in the target region, and for an index that no stream has.
 */
bool stream_fate(const struct model *model, size_t index, const struct fate_options *options,
                 struct stream_fate *out);

/* Find the next stream of options->from, starting at *index, and advance *index past it. */
bool fate_next(const struct model *model, const struct fate_options *options, size_t *index,
               struct stream_fate *out);

/* The fate of the origin of the mirror with this index of view_mirror(); false if it has none. */
bool fate_of_origin(const struct model *model, size_t mirror_index,
                    const struct fate_options *options, struct stream_fate *out);

bool fate_has(const struct stream_fate *fate, enum fate_reason reason);
/* Is the reason about which messages a mirror has, and not about whether it is promoted? */
bool fate_is_about_content(enum fate_reason reason);
enum fate_level fate_level_of(const struct stream_fate *fate, enum fate_reason reason);

#define FATE_TEXT_BYTES 768

/* Explain one reason in a line of text that names the stream. */
void fate_explain(const struct stream_fate *fate, enum fate_reason reason,
                  char out[FATE_TEXT_BYTES]);

/* What the operator can do about a reason before an outage, or "". */
const char *fate_remedy(enum fate_reason reason);

/* The first reason of the highest level, or FATE_REASONS if there is no reason. */
enum fate_reason fate_main_reason(const struct stream_fate *fate);

/* Short labels for table cells, such as "no mirror" or "left out". FATE_REASONS gives "". */
const char *fate_label(enum fate_reason reason);
const char *fate_action_text(enum fate_action action);

#endif
