/*
 * row_state.c - the state that a stream's row shows, and how bad that is.
 *
 * How:   the word is the copy's state, unless a failover could not use that copy, or the stream is
 *        no longer simply mirrored. Rows rank by what hurts applications now, then by what a failover
 *        would lose or break, and then by their traffic.
 * Rules: only a row that a failover can move without a waiver is green.
 * See:   docs/reference/states.md; tests/unit/ui/widgets/test_rows.c
 */
#include "row_facts.h"

#include "farshore/base/text.h"

enum rank {
    RANK_REFUSES,
    RANK_BROKEN,
    RANK_HURTS,      /* slow writes, or a consumer that gets no messages */
    RANK_LOSES_MORE, /* than its lag */
    RANK_LAGS,
    RANK_CHANGES, /* a failover leaves it out, or changes it */
    RANK_UNSETTLED,
    RANK_UNPROTECTED,
    RANK_BACKLOG, /* of a consumer */
    RANK_NOTED,
    RANK_HEALTHY,
    RANK_IDLE,
};

struct shown_state {
    const char *word;
    enum severity severity;
    enum rank rank;
    const char *note;
};

/* The other states are those of a stream that waits for a failover, and its copy says more about it. */
/* clang-format off */
static const struct shown_state life_states[LIFE_STATES] = {
    [LIFE_FENCED]      = {"FENCED",      SEV_WARN, RANK_UNSETTLED,   NULL},
    [LIFE_IN_SNAPSHOT] = {"IN SNAPSHOT", SEV_WARN, RANK_UNSETTLED,   "being restored"},
    [LIFE_UNOPENED]    = {"UNOPENED",    SEV_WARN, RANK_UNSETTLED,   "no subjects yet"},
    [LIFE_PROMOTED]    = {"PROMOTED",    SEV_WARN, RANK_UNPROTECTED, "failed over"},
    [LIFE_ERASED]      = {"ERASED",      SEV_INFO, RANK_UNSETTLED,   "failed over"},
    [LIFE_COPYING]     = {"COPYING",     SEV_INFO, RANK_UNSETTLED,   "getting its name"},
    [LIFE_SWAPPED]     = {"SWAPPED",     SEV_INFO, RANK_UNSETTLED,   "getting its name"},
    [LIFE_REMIRRORING] = {"REMIRRORING", SEV_INFO, RANK_UNPROTECTED, "no mirror yet"},
    [LIFE_UNPROTECTED] = {"UNPROTECTED", SEV_WARN, RANK_UNPROTECTED, "in one region"},
    [LIFE_MOVING]      = {"MOVING",      SEV_INFO, RANK_UNSETTLED,   "being moved"},
    [LIFE_MISPLACED]   = {"MISPLACED",   SEV_CRIT, RANK_BROKEN,      NULL},
    [LIFE_TWO_WRITERS] = {"SPLIT BRAIN", SEV_CRIT, RANK_BROKEN,      "failed over"},
    [LIFE_NAME_TAKEN]  = {"NAME TAKEN",  SEV_CRIT, RANK_BROKEN,      "failed over"},
    [LIFE_CLOSED]      = {"CLOSED",      SEV_CRIT, RANK_BROKEN,      "accepts no writes"},
    [LIFE_ORPHANED]    = {"ORPHANED",    SEV_WARN, RANK_CHANGES,     NULL},
    [LIFE_DELETED]     = {"DELETED",     SEV_WARN, RANK_CHANGES,     "no copy is left"},
};
/* clang-format on */

static bool is_lagging(enum mirror_state state)
{
    return state == MIRROR_STALLED || state == MIRROR_ASLEEP || state == MIRROR_BEHIND;
}

static bool has_reason(const struct row_facts *facts, enum fate_reason reason)
{
    return (facts->fate.reasons >> reason & 1) != 0;
}

/* Why a failover cannot use all of the copy; NULL if it can. */
static const char *flaw_of(const struct row_facts *facts)
{
    if (has_reason(facts, FATE_RECREATED) || has_reason(facts, FATE_ROLLED_BACK)) {
        return has_reason(facts, FATE_RECREATED) ? "RECREATED" : "ROLLED BACK";
    }
    if (is_lagging(facts->copy.state)) {
        return NULL; /* the loss names the flaw */
    }
    /* Across domains that are not configured every mirror is left out, which would hide all states. */
    if (facts->fate.action == FATE_LEAVE_OUT && !has_reason(facts, FATE_EXTERNAL)) {
        return "LEFT OUT";
    }
    if (has_reason(facts, FATE_ONLY_SOURCED)) {
        return "SOURCED";
    }
    bool is_incomplete = has_reason(facts, FATE_FILTER) || has_reason(facts, FATE_START) ||
                         has_reason(facts, FATE_LIMITS) || has_reason(facts, FATE_GAPS) ||
                         has_reason(facts, FATE_SOURCE_PARTIAL) ||
                         has_reason(facts, FATE_SOURCE_SKIPS);
    return is_incomplete ? "INCOMPLETE" : NULL;
}

static enum rank rank_of_fate(const struct row_facts *facts, enum rank of_note)
{
    return facts->fate.level == FATE_LOSS     ? RANK_LOSES_MORE
           : facts->fate.level == FATE_CHANGE ? RANK_CHANGES
                                              : of_note;
}

static void raise_to(struct shown_state *shown, enum rank rank)
{
    shown->rank = rank < shown->rank ? rank : shown->rank;
}

static struct shown_state state_of_copy(const struct row_facts *facts)
{
    const struct row_copy *copy = &facts->copy;
    const char *flaw = flaw_of(facts);
    bool is_caught_up = copy->state == MIRROR_CAUGHT_UP;
    struct shown_state shown = {
        flaw != NULL ? flaw : name_of(&names_mirror_state, copy->state), copy->severity,
        rank_of_fate(facts, flaw != NULL ? RANK_NOTED : RANK_HEALTHY), NULL};

    if (is_caught_up && (facts->fate.level > FATE_NOTE || !copy->is_healthy)) {
        shown.severity = SEV_WARN;
        raise_to(&shown, RANK_UNSETTLED);
    } else if (is_caught_up && flaw != NULL) {
        shown.severity = SEV_INFO;
    } else if (facts->stream.life == LIFE_DOWN && copy->state == MIRROR_LAST_KNOWN &&
               facts->fate.level == FATE_NOTE) {
        shown.severity =
            SEV_WARN; /* in an outage, red is for what a failover would not bring back */
    }
    raise_to(&shown, is_caught_up ? RANK_HEALTHY : RANK_UNSETTLED);
    raise_to(&shown,
             is_lagging(copy->state) || facts->stream.has_lagged ? RANK_LAGS : RANK_HEALTHY);
    return shown;
}

static struct shown_state state_without_copy(const struct row_facts *facts)
{
    if (!facts->fate.is_known) { /* a failover has brought it to the standby */
        return (struct shown_state){"NO MIRROR", SEV_WARN, RANK_UNPROTECTED, "in one region"};
    }
    if (facts->fate.action == FATE_UNKNOWN) {
        return (struct shown_state){"UNKNOWN", SEV_UNKNOWN, RANK_UNSETTLED, NULL};
    }
    enum severity severity = facts->stream.life == LIFE_LOST ? SEV_CRIT : SEV_WARN;
    return (struct shown_state){facts->fate.action == FATE_SOURCED ? "SOURCED" : "NO MIRROR",
                                facts->fate.level > FATE_NOTE ? severity : SEV_INFO,
                                rank_of_fate(facts, RANK_NOTED), NULL};
}

/* The state of the table of states that the row shows; LIFE_UNKNOWN: none. */
static enum life_state life_shown(const struct row_facts *facts)
{
    const struct stream_state_view *stream = &facts->stream;
    bool is_in_run = stream->progress.state <= ACT_STEP_RUNNING;

    if (stream->is_unprotected && stream->life != LIFE_FENCED && stream->life != LIFE_MISPLACED) {
        return LIFE_UNPROTECTED;
    }
    if (stream->life == LIFE_DOWN && !facts->fate.is_known && facts->copies == 0 &&
        stream->successor == NULL) {
        return LIFE_MOVING; /* a run has replaced it since its state was evaluated */
    }
    if (stream->life == LIFE_UNPROTECTED || life_states[stream->life].word == NULL) {
        bool is_replaced = stream->successor != NULL && facts->fate.action != FATE_PROMOTE;
        return is_replaced ? LIFE_PROMOTED : LIFE_UNKNOWN;
    }
    /* Configs are polled less often than a run changes them, so they do not always fit together. */
    bool is_passing =
        is_in_run && stream->life != LIFE_TWO_WRITERS && life_is(stream->life, LIFE_UNEXPECTED);
    return is_passing ? LIFE_MOVING : stream->life;
}

static enum stream_row_kind kind_of(const struct row_facts *facts, enum life_state life)
{
    if (life == LIFE_UNPROTECTED) {
        return facts->copy.kind;
    }
    bool is_unused = facts->fate.is_known && !text_equal(facts->fate.copy, facts->copy.name);
    return is_unused || life_states[life].note != NULL ? ROW_OF_STREAM : facts->copy.kind;
}

static struct shown_state state_of(const struct row_facts *facts, enum life_state life,
                                   enum stream_row_kind kind)
{
    struct shown_state shown = life_states[life];

    /* The headline counts stalled mirrors, so the table must show them. */
    if (life == LIFE_UNPROTECTED && kind != ROW_OF_STREAM &&
        facts->copy.state != MIRROR_CAUGHT_UP) {
        shown = state_of_copy(facts);
        shown.note = life_states[life].note;
    } else if (life == LIFE_UNKNOWN) {
        shown = kind == ROW_OF_STREAM ? state_without_copy(facts) : state_of_copy(facts);
    }
    if (life == LIFE_UNPROTECTED) {
        raise_to(&shown, rank_of_fate(facts, RANK_HEALTHY));
    }
    return shown;
}

/* A run interrupts the writes and consumers of the streams that it works on, and shows that itself. */
static enum rank rank_of_service(const struct row_facts *facts)
{
    if (facts->stream.progress.state == ACT_STEP_RUNNING) {
        return RANK_HEALTHY;
    }
    if (facts->writes >= WRITES_FAILING) {
        return RANK_REFUSES;
    }
    if (facts->writes == WRITES_SLOW || facts->readers.trouble > READER_BEHIND) {
        return RANK_HURTS;
    }
    return facts->readers.trouble == READER_BEHIND ? RANK_BACKLOG : RANK_HEALTHY;
}

static int64_t key_of(const struct row_facts *facts, enum rank rank, enum ui_sort sort)
{
    int64_t doublings = 0;

    if (sort != SORT_TROUBLE) {
        return sort == SORT_LAG    ? facts->stream.lag_key
               : sort == SORT_LOSS ? facts->stream.loss_key
                                   : 0;
    }
    if (rank < RANK_UNPROTECTED && rank != RANK_REFUSES && rank != RANK_HURTS) {
        return facts->stream.loss_key;
    }
    /* Streams with similar figures stay in the order of their names, so that rows seldom move. */
    int64_t figure = rank == RANK_BACKLOG ? facts->readers.count : facts->traffic.peak_per_s;
    for (; figure > 0; figure /= 2) {
        doublings++;
    }
    return doublings;
}

struct mirror_row row_of_facts(const struct row_facts *facts, enum ui_sort sort)
{
    const struct stream_state_view *stream = &facts->stream;
    enum life_state life = life_shown(facts);
    enum stream_row_kind kind = kind_of(facts, life);
    struct shown_state shown = state_of(facts, life, kind);
    bool is_external = facts->copy.name != NULL && stream->region == NULL &&
                       !text_equal(stream->account, facts->copy.account);
    bool has_other = kind != ROW_OF_STREAM && facts->has_lagging_copy &&
                     facts->lagging_state != facts->copy.state;
    bool is_waiting = stream->progress.state != ACT_STEP_DONE && life != LIFE_REMIRRORING;
    bool has_failed = stream->progress.state >= ACT_STEP_UNSURE;
    enum rank service = rank_of_service(facts);

    raise_to(&shown, has_other || is_waiting ? RANK_UNSETTLED : RANK_HEALTHY);
    raise_to(&shown, has_failed ? RANK_BROKEN : RANK_HEALTHY);
    raise_to(&shown, service);
    if (shown.rank == RANK_HEALTHY && facts->traffic.is_idle && facts->writes <= WRITES_OK) {
        shown.rank = RANK_IDLE;
    }
    return (struct mirror_row){
        .account = is_external ? facts->copy.account : stream->account,
        .stream = stream->stream,
        .region = stream->region,
        .copy = facts->copy.name,
        .successor = stream->successor,
        .stream_index = facts->index,
        .kind = kind,
        .index = facts->copy.index,
        .copies = facts->copies,
        .is_external = is_external,
        .state = shown.word,
        .severity = shown.severity,
        .life = life,
        .note = shown.note,
        .other_state = has_other ? name_of(&names_mirror_state, facts->lagging_state) : NULL,
        .progress = stream->progress,
        .is_trouble = shown.severity > SEV_INFO || life != LIFE_UNKNOWN || has_other || has_failed,
        .is_hurt = service != RANK_HEALTHY,
        .is_idle = shown.rank == RANK_IDLE,
        .rank = (uint8_t)(sort == SORT_TROUBLE ? shown.rank : 0),
        .key = key_of(facts, shown.rank, sort)};
}
