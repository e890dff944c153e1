/*
 * step_subjects.h - the subjects that each kind of step publishes to.
 *
 * This one declaration is what `setup users` prints, what `check` and guard G38 test a login against, and
 * all that the API gate lets a step send.
 */
#ifndef FARSHORE_CORE_STEP_SUBJECTS_H
#define FARSHORE_CORE_STEP_SUBJECTS_H

#include <stddef.h>

#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/model/strategy.h"

enum subject_login {
    SUBJECT_BY_APP,       /* the operator.app login of the step's account */
    SUBJECT_BY_FIRST_APP, /* the first one, whose account has farshore's own streams */
    SUBJECT_BY_SYS,
};

struct step_subject {
    /* {token} names a member of struct subject_names. A wildcard is a server-chosen name. */
    const char *pattern;
    enum subject_login login;
    bool is_required;    /* the step cannot succeed without it; else only some situations need it */
    bool is_alternative; /* if the step has a `subject`, this is sent only when the two match */
};

/* What a step's `stream` can be. Its `expect` is then the other stream of the pair. */
enum subject_role {
    SUBJECT_ON_ORIGIN = 1 << 0,
    SUBJECT_ON_MIRROR = 1 << 1,
    SUBJECT_ON_TAIL = 1 << 2,
};

struct step_subjects {
    const struct step_subject *list; /* ends with a NULL pattern */
    bool probes;                     /* it sends a write probe to the step's `subject` */
    bool republishes;                /* it publishes messages to the stream's own subjects */
    bool deletes_stream;
    bool is_optional;            /* a run continues without the step, so no denial refuses it */
    const struct strategy *only; /* the logins of other strategies do not need it; or NULL */

    /* For `check`, which has no plan: the sets of subject_role that the step acts on. */
    unsigned failover; /* in every failover */
    unsigned reclaim;  /* additionally, in a failover that keeps names */
    unsigned any;      /* in any verb; 0: origin and mirror */
    bool
        is_never_urgent; /* `check` does not ask for it: there is time to grant it when a plan does */
    /* used only with this recipe; RECIPE_BY_VERSION: with any */
    enum plan_recipe recipe;
};

const struct step_subjects *step_subjects_of(enum plan_kind kind);

/* What every run sends beside its steps: the lock, its state, and the copy of its journal. */
extern const struct step_subjects step_subjects_of_run;
/* What it sends in addition once the regions have lock streams (own_names.h). */
extern const struct step_subjects step_subjects_of_regions;
/* The read requests used for planning. Any step may also send them. */
extern const struct step_subjects step_subjects_of_planning;
/* The reads from the watchers. Any step may send them too, and a run does without them. */
extern const struct step_subjects step_subjects_of_watchers;

/* Iterate over all the lists above, from index 0. Returns NULL after the last. */
const struct step_subjects *step_subjects_at(size_t index);

/* Values for a pattern's placeholders. A pattern whose value is NULL is not sent. */
struct subject_names {
    const char *stream, *expect, *consumer; /* as in struct plan_step */
    const char *account;                    /* its key */
    const char *origin, *interim, *tail;    /* the step's values of these names */
    /* Always NULL: a run can do without these, so no login is tested for them. */
    const char *refused, *copy;
    const char *trial; /* move_trial_name() of `stream` */
    const char
        *source; /* a stream that `stream` sources from, or its mirror; the step looks it up */
};

/* Fill in a pattern; with names NULL, each placeholder becomes `*`. False: a value is NULL. */
bool step_subject_fill(const char *pattern, const struct subject_names *names,
                       char out[PERMISSION_SUBJECT_BYTES]);

/* May a step of this kind publish to the subject, whichever streams and consumers it names? */
bool step_subjects_include(enum plan_kind kind, const char *subject);

static inline bool step_subjects_apply(const struct step_subjects *declared,
                                       const struct strategy *strategy)
{
    return declared->only == NULL || declared->only == strategy;
}

#endif
