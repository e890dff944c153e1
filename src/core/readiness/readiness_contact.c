/*
 * readiness_contact.c - which mirrors hear their origins, once for all checks that speak of
 * mirrors.
 *
 * Why:   a mirror that hears nothing is neither complete nor near, however whole it looked in a
 *        survey; each of those checks has to say so, name it, and say what helps.
 * How:   one pass over the model's mirrors of the standby; then those that the survey lists and the
 *        model has never seen.
 * Rules: only CAUGHT UP and BEHIND are contact. STALLED stops: a failover would lose all since;
 *        ASLEEP wakes by itself or by a nudge; what cannot be told is UNKNOWN.
 * See:   ARCHITECTURE.md "Judging"; docs/CHECK.md "Checks"
 */
#include "readiness_contact.h"

#include "farshore/base/text.h"
#include "readiness_accounts.h"

/* What helps, by state; NULL: it hears its origin. */
static const char *remedy_of(enum mirror_state state)
{
    switch (state) {
    case MIRROR_STALLED:
        return "mend the gateways to its origin's region; where they are well, wake it by "
               "`farshore run nudge`";
    case MIRROR_ASLEEP:
        return "it wakes by itself, or at once by `farshore run nudge`";
    case MIRROR_LAST_KNOWN:
        return "its origin or it is silent by now: see `farshore status`; what it lacks is not "
               "known until both answer";
    case MIRROR_UNKNOWN:
        return "its origin and it were never both seen: observe longer, e.g. --for 15s, or bring "
               "its "
               "origin's region back";
    case MIRROR_BEHIND:
    case MIRROR_CAUGHT_UP:
        break;
    }
    return NULL;
}

enum ready_result ready_of_mirror(enum mirror_state state)
{
    switch (state) {
    case MIRROR_CAUGHT_UP:
    case MIRROR_BEHIND:
        return READY_GO;
    case MIRROR_ASLEEP:
        return READY_WARN;
    case MIRROR_STALLED:
        return READY_STOP;
    case MIRROR_UNKNOWN:
    case MIRROR_LAST_KNOWN:
        break;
    }
    return READY_UNKNOWN;
}

bool ready_is_of_standby(const struct judge *judge, const struct mirror_view *mirror)
{
    return judge->standby != NULL && text_equal(mirror->region, judge->standby);
}

static void count_in(struct judge *judge, enum mirror_state state, const char *account,
                     const char *stream)
{
    struct ready_group *group = &judge->contact.groups[state];
    if (group->count < READY_GROUP_NAMES) {
        group->accounts[group->count] = account;
        group->streams[group->count] = stream;
    }
    group->count++;
}

void ready_contact_begin(struct judge *judge)
{
    const struct fs_alloc *alloc = judge->report->alloc;
    const struct ready_facts *facts = judge->facts;
    if (facts->stream_count > 0) {
        judge->contact.states =
            alloc_zeroed(alloc, facts->stream_count, sizeof(*judge->contact.states));
        judge->report->has_failed = judge->report->has_failed || judge->contact.states == NULL;
    }
    for (size_t i = 0; i < view_mirrors(judge->model); i++) {
        struct mirror_view mirror;
        view_mirror(judge->model, i, &mirror);
        if (!ready_is_of_standby(judge, &mirror)) {
            continue;
        }
        const struct ready_stream *row =
            ready_find_stream(facts, ready_account_key(judge, mirror.account), mirror.stream);
        if (row != NULL && judge->contact.states != NULL) {
            judge->contact.states[row - facts->streams] =
                (struct ready_contact_of){.is_seen = true,
                                          .state = mirror.state,
                                          .origin_break = mirror.origin_break,
                                          .rewritten = mirror.rewritten,
                                          .ahead = mirror.ahead,
                                          .origin_first_seq = mirror.origin_first_seq};
        }
        count_in(judge, mirror.state, mirror.account, mirror.stream);
    }
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        const struct ready_stream *row = &facts->streams[i];
        if (ready_is_mirror(judge, row) && !ready_contact_of(judge, row).is_seen) {
            count_in(judge, MIRROR_UNKNOWN, ready_account_name(judge, row->account), row->name);
        }
    }
}

void ready_contact_end(struct judge *judge)
{
    alloc_release(judge->report->alloc, judge->contact.states,
                  judge->contact.states != NULL
                      ? judge->facts->stream_count * sizeof(*judge->contact.states)
                      : 0);
    judge->contact.states = NULL;
}

struct ready_contact_of ready_contact_of(const struct judge *judge,
                                         const struct ready_stream *mirror)
{
    return judge->contact.states != NULL ? judge->contact.states[mirror - judge->facts->streams]
                                         : (struct ready_contact_of){.state = MIRROR_UNKNOWN};
}

/* STALLED (APP/A, APP/B, APP/C +2 more): what helps */
static void say_group(struct judge *judge, enum mirror_state state)
{
    const struct ready_group *group = &judge->contact.groups[state];
    struct ready_number more;
    REMEDY(judge, judge->check->remedy.length > 0 ? "; " : "", name_of(&names_mirror_state, state),
           " (");
    for (uint32_t i = 0; i < group->count && i < READY_GROUP_NAMES; i++) {
        char name[READY_NAME_BYTES];
        REMEDY(judge, i > 0 ? ", " : "",
               ready_stream_name(name, group->accounts[i], group->streams[i]));
    }
    if (group->count > READY_GROUP_NAMES) {
        REMEDY(judge, " +", ready_print(&more, (int64_t)group->count - READY_GROUP_NAMES), " more");
    }
    REMEDY(judge, "): ", remedy_of(state));
}

void ready_contact_remedy(struct judge *judge)
{
    static const enum mirror_state worst_first[] = {MIRROR_STALLED, MIRROR_LAST_KNOWN,
                                                    MIRROR_UNKNOWN, MIRROR_ASLEEP};
    for (size_t i = 0; i < sizeof(worst_first) / sizeof(worst_first[0]); i++) {
        if (judge->contact.groups[worst_first[i]].count > 0) {
            say_group(judge, worst_first[i]);
        }
    }
}
