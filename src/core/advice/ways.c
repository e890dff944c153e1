/*
 * ways.c - which ways out of a problem help, and the advice to take one.
 *
 * Rules: a way is judged by the list of problems, which outlasts a verdict that comes and goes.
 * See:   view_ways.h; tests/unit/core/advice/test_ways.c
 */
#include "ways.h"

#include "advice_text.h"
#include "core/health/judge.h"
#include "core/health/origin_quorum.h"
#include "core/health/stream_quorum.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/core/views/view_relief.h"

#define NO_HELP(why, ...) LINE_ADD((why), ADVICE_BYTES, __VA_ARGS__)
#define NEEDS_SUPER_CLUSTER "this verb needs a super-cluster and the system account"

static const char *const way_words[] = {
    [WAY_WAIT] = "wait",         [WAY_RELIEVE] = "relieve",       [WAY_FLIP] = "flip",
    [WAY_EVACUATE] = "evacuate", [WAY_SWITCHOVER] = "switchover", [WAY_FAILOVER] = "failover",
};
const struct name_table names_way = {way_words, ARRAY_COUNT(way_words)};

bool way_has_verb(enum way way, enum plan_verb *out)
{
    unsigned verb = 0;
    bool is_verb = name_value(&names_plan_verb, way_words[way], &verb);
    *out = (enum plan_verb)verb;
    return is_verb;
}

struct trouble {
    const struct situation *now;
    const struct problem *problem;
    const struct next_region *region;
    uint32_t slow_server; /* of that region; ROW_NONE none */
};

/* ---- the problem ---- */

static const struct problem *find_slow_server(const struct problem_list *list, const char *region)
{
    for (const struct problem *one = list->at; one < list->at + list->shown; one++) {
        if (one->kind == &problem_server_slow &&
            (region == NULL || text_equal(one->region, region))) {
            return one;
        }
    }
    return NULL;
}

static const char *region_of(const struct situation *now, const struct problem *problem)
{
    if (problem->kind == &problem_no_writes) {
        return now->alarms.first[ALARM_NO_WRITES].region;
    }
    return problem->kind == &problem_endpoint ? problem->subject : problem->region;
}

/* A problem of an account or a stream names no region. Its streams are in the primary. */
static const struct next_region *find_region(const struct situation *now, const char *name)
{
    const struct next_region *primary = NULL;
    for (const struct next_region *one = now->regions; one < now->regions + now->region_count;
         one++) {
        if (text_equal(one->name, name)) {
            return one;
        }
        primary = one->role == ROLE_PRIMARY ? one : primary;
    }
    return primary;
}

/* ---- each way ---- */

static void judge_relief(const struct trouble *trouble, char why[ADVICE_BYTES])
{
    const struct model *model = trouble->now->model;
    if (!strategy_has_verb(trouble->now->strategy, VERB_RELIEVE) || trouble->now->is_account_only) {
        NO_HELP(why, NEEDS_SUPER_CLUSTER);
    } else if (trouble->slow_server == ROW_NONE) {
        NO_HELP(why, "no server of ", trouble->region->name, " is known to be slow");
    } else if (trouble->problem->kind == &problem_endpoint ||
               trouble->problem->moving_helps == TRI_NO) {
        NO_HELP(why, "the slow server is not the cause");
    } else if (!view_relief_helps(model, trouble->slow_server)) {
        NO_HELP(why, model->servers[trouble->slow_server].name,
                " leads no stream that another server can take over");
    }
}

static void judge_flip(const struct trouble *trouble, char why[ADVICE_BYTES])
{
    const struct flip_view *flip = &trouble->now->flip;
    if (trouble->problem->kind != &problem_endpoint) {
        NO_HELP(why, "the streams would stay in ", trouble->region->name);
    } else if (flip->helps != TRI_YES) {
        NO_HELP(why, flip->why);
    }
}

bool ways_have_mirror_of_refusing(const struct model *model)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        if (model->streams[i].refuses_writes &&
            stream_has_working_mirror(model, &model->streams[i])) {
            return true;
        }
    }
    return false;
}

static bool does_moving_help(const struct trouble *trouble)
{
    const struct problem *problem = trouble->problem;
    return problem->moving_helps == TRI_YES || problem->is_outage ||
           problem->kind == &problem_server_slow ||
           (problem->moving_helps == TRI_UNKNOWN &&
            ways_have_mirror_of_refusing(trouble->now->model));
}

/* What each way needs that moves the streams. */
static void judge_move(const struct trouble *trouble, char why[ADVICE_BYTES])
{
    const struct next_region *region = trouble->region;
    bool is_target_up =
        region->target_verdict == VERDICT_OK || region->target_verdict == VERDICT_DEGRADED;
    if (!region->has_origins) {
        NO_HELP(why, "no stream of ", region->name, " has a mirror");
    } else if (!is_target_up || region->is_target_off || region->is_target_weak) {
        NO_HELP(why, "the standby cannot take over");
    } else if (!does_moving_help(trouble)) {
        NO_HELP(why, trouble->problem->moving_helps == TRI_NO
                         ? "the standby would have the same problem"
                         : "nothing shows that the applications would work in the standby");
    }
}

static void judge_evacuation(const struct trouble *trouble, char why[ADVICE_BYTES])
{
    const struct situation *now = trouble->now;
    if (!strategy_has_verb(now->strategy, VERB_EVACUATE) || now->is_account_only) {
        NO_HELP(why, NEEDS_SUPER_CLUSTER);
    } else if (!next_region_is_up(trouble->region)) {
        NO_HELP(why, trouble->region->name, " is ",
                name_of(&names_verdict, trouble->region->verdict), ", so nothing can be drained");
    } else if (now->has_quorum == TRI_NO) {
        NO_HELP(why, "the meta group has no quorum");
    } else {
        judge_move(trouble, why);
    }
}

static void judge_switchover(const struct trouble *trouble, char why[ADVICE_BYTES])
{
    const struct next_region *region = trouble->region;
    if (trouble->slow_server != ROW_NONE) {
        NO_HELP(why, "it would wait for the slow server");
    } else if (!next_region_is_up(region) || 2 * region->servers_up <= region->servers) {
        NO_HELP(why, "it needs working streams in ", region->name);
    } else {
        judge_move(trouble, why);
    }
}

static void judge_failover(const struct trouble *trouble, char why[ADVICE_BYTES])
{
    enum verdict verdict = trouble->region->verdict;
    if (verdict != VERDICT_DOWN && verdict != VERDICT_SUSPECT) {
        NO_HELP(why, trouble->region->name, " is ", name_of(&names_verdict, verdict),
                ", and only a dead region can be failed over");
    } else {
        judge_move(trouble, why);
    }
}

void ways_read(const struct problem_list *list, struct situation *now)
{
    static void (*const judges[WAYS])(const struct trouble *trouble, char why[ADVICE_BYTES]) = {
        [WAY_RELIEVE] = judge_relief,      [WAY_FLIP] = judge_flip,
        [WAY_EVACUATE] = judge_evacuation, [WAY_SWITCHOVER] = judge_switchover,
        [WAY_FAILOVER] = judge_failover,
    };
    struct ways_view *out = &now->ways;
    const struct problem *worst = problems_worst(list, HARMS_SERVICE);
    struct trouble trouble = {.now = now,
                              .problem = worst != NULL ? worst : find_slow_server(list, NULL)};
    trouble.region =
        trouble.problem != NULL ? find_region(now, region_of(now, trouble.problem)) : NULL;
    if (trouble.region == NULL) {
        return;
    }
    const struct problem *slow = find_slow_server(list, trouble.region->name);
    trouble.slow_server = slow != NULL ? model_find_server(now->model, slow->subject) : ROW_NONE;
    out->region = trouble.region->name;
    out->server =
        trouble.slow_server != ROW_NONE ? now->model->servers[trouble.slow_server].name : NULL;
    out->keeps_names = now->model->keeps_names;
    out->for_ns = trouble.problem->for_ns;
    out->severity = trouble.problem->severity;
    text_copy(out->problem, sizeof(out->problem), trouble.problem->text);
    for (enum way way = WAYS - 1; way > WAY_WAIT; way--) {
        judges[way](&trouble, out->obstacles[way]);
        out->cheapest = out->obstacles[way][0] == '\0' ? way : out->cheapest;
    }
}

void view_ways(const struct model *model, struct ways_view *out)
{
    struct situation now;
    situation_read_news(model, &now);
    *out = now.ways;
}

/* ---- the advice ---- */

bool ways_choose(const struct next_region *region, enum way way)
{
    const struct ways_view *ways = &region->now->ways;
    return ways->cheapest == way && text_equal(ways->region, region->name);
}

void next_text_relieve(const struct next_region *region, struct next_view *out)
{
    const struct ways_view *ways = &region->now->ways;
    out->server = ways->server;
    SAY(out, "move the leaders off ", ways->server, ": ", ways->problem);
    COST(out, "no data moves; writes pause for an election; then check its disk and CPU");
}

void next_text_evacuate(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    int64_t left_ns = servers_hold_left_ns(now->model, (uint32_t)(region - now->regions), false);
    out->has_from = region->role != ROLE_PRIMARY;
    SAY(out, "evacuate to ", region->target);
    if (left_ns > 0) {
        out->left_ns = left_ns;
        SAY(out, " in ");
        line_count(out->text, sizeof(out->text), (left_ns + NS_PER_S - 1) / NS_PER_S);
        SAY(out, "s");
    }
    SAY(out, ", unless you can start the missing servers of ", region->name, ": ",
        now->ways.problem);
    COST(out, "an evacuation would ");
    next_cost_loss(region, out);
}

bool next_offer_evacuation(const struct situation *now, struct next_view *out)
{
    const struct next_region *region = find_region(now, now->ways.region);
    if (now->ways.cheapest != WAY_EVACUATE || region == NULL) {
        return false;
    }
    if (now->ways.for_ns >= now->model->hold_ns) { /* until then, waiting is cheaper */
        SAY(out, ", or evacuate");
        out->plan = "evacuate";
        out->is_for_later = true;
        out->has_from = region->role != ROLE_PRIMARY;
        out->region = region->name;
    }
    COST(out, out->cost[0] != '\0' ? "; " : "", "if that takes too long, evacuate to ",
         region->target);
    return true;
}
