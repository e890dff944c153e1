/*
 * plan_unpaired.c - the origins that a switchover, failback or demote finds outside its pairs.
 *
 * Why:   applications create streams at any time. One that was created during an outage was never
 *        failed over, and may have no mirror, but its clients move with all the others.
 * How:   such an origin is planned like a move that an earlier run has begun: from the two configs, of
 *        which the mirror's may be new (mirror_config.h), with the steps that the table has for its state.
 * Rules: an origin that does not move is listed with the reason, and guard G7 reports it. Where it
 *        stays reachable, it neither needs a waiver nor counts in the phrase, because scripts confirm
 *        with a phrase that was written before the stream existed. So the phrase cannot show that slow
 *        servers have left an origin out of their lists, and G7 warns of incomplete ones.
 * See:   core/model/lifecycle.h; tests/unit/core/plan/domains/test_plan_domain_move.c;
 *        tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "plan_unpaired.h"

#include <string.h>

#include "core/health/domains/domain_pairs.h"
#include "core/health/loss/fate_impl.h"
#include "core/health/sourcing/sourcing.h"
#include "core/health/stream_life.h"
#include "core/model/wiring.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/mirrors/plan_quiet.h"
#include "core/plan/plan_select.h"
#include "core/util/store.h"
#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/mirror_config.h"
#include "farshore/core/util/wide.h"
#include "plan_move_copy.h"
#include "plan_relocate.h"
#include "plan_unfinished.h"

/* An outage begins before its failover; by this much at most, unless a stream shows a later time. */
#define OUTAGE_LEAD_NS (60 * NS_PER_MINUTE)

#define NAMES_BYTES 64 /* of a command that must fit in a remedy */

struct search {
    struct plan_ctx *ctx;
    uint32_t here, there;   /* the region of the origins, and the other one */
    bool moves, is_apart;   /* the writes move; clients reach only the region that they are in */
    int64_t taken_over_ns;  /* UTC: when `here` took over the writes; 0 if unknown */
    int64_t other_alive_ns; /* UTC: until when `there` is taken to have had them */
    struct copy_budget budget;
};

static const char *name_at(const struct search *search, uint32_t region)
{
    return region == search->ctx->from ? search->ctx->plan->from : search->ctx->plan->to;
}

bool plan_gives_first_mirror(const struct plan_stream *stream)
{
    return stream->is_unpaired && stream->state == LIFE_UNMIRRORED;
}

/* ---- the region's own origins ---- */

/* Times at which the old region still had the writes: the creation and the last write of an origin. */
static void note_times(struct search *search, const struct plan_stream *stream)
{
    const struct model *model = search->ctx->model;
    const struct stream_row *origin = plan_origin_of(model, stream);
    struct tail_record record = {0};
    if (origin == NULL) {
        return;
    }
    if (stream->is_relocated &&
        (search->taken_over_ns == 0 || origin->created_ns < search->taken_over_ns)) {
        search->taken_over_ns = origin->created_ns;
    }
    (void)tail_record_read(json_span_text(plan_raws_of(search->ctx, stream).copy), &record);
    const int64_t times[] = {record.origin_created_ns, origin->created_ns, origin->last_ts_ns};
    for (size_t i = 0; i < (stream->is_relocated ? 1 : ARRAY_COUNT(times)); i++) {
        if (times[i] < search->taken_over_ns) {
            search->other_alive_ns = wide_later(search->other_alive_ns, times[i]);
        }
    }
}

static void find_times(struct search *search)
{
    const struct plan *plan = search->ctx->plan;
    search->taken_over_ns = pairs_promoted_at(search->ctx->model, search->here);
    for (uint32_t i = 0; i < plan->stream_count && verb_has(plan->verb, VERB_RETURNS_HOME); i++) {
        note_times(search, &plan->streams[i]);
    }
    search->other_alive_ns =
        wide_later(search->other_alive_ns, search->taken_over_ns - OUTAGE_LEAD_NS);
}

/* Only a move back, away from the standby, can meet origins that belong where they are. */
static bool may_have_own(const struct search *search)
{
    const struct plan_ctx *ctx = search->ctx;
    return search->moves && ctx->request->stream_count == 0 &&
           (verb_has(ctx->plan->verb, VERB_RETURNS_HOME) ||
            ctx->model->regions[search->here].role != ROLE_PRIMARY);
}

static bool is_older_than_outage(const struct search *search, const struct stream_row *row,
                                 const struct stream_row *mirror)
{
    bool was_mirrored = mirror != NULL && mirror->created_ns < search->taken_over_ns;
    return row->created_ns > 0 && (was_mirrored || row->created_ns < search->other_alive_ns);
}

/* ---- the mirror ---- */

/* Setup sizes a queue's mirror by its traffic. This one doubles, so that the plan's hash is stable. */
static const char *limit_queue_mirror(struct plan *plan, const struct stream_row *row,
                                      const char *config)
{
    int64_t bytes = wide_later(TAIL_MIRROR_BYTES, plan_read_number(config, "max_bytes"));
    while (bytes / 2 < row->bytes && bytes < INT64_MAX / 2) {
        bytes *= 2;
    }
    return EDITED(plan, config, {"max_bytes", plan_print(plan, (uint64_t)bytes)});
}

static bool is_queue(const struct plan_stream *stream)
{
    return text_equal(stream->retention, "workqueue") || text_equal(stream->retention, "interest");
}

static bool gets_copy(const struct search *search, const struct plan_stream *stream)
{
    return is_queue(stream) && !search->is_apart && plan_servers_have(search->ctx, 15);
}

/* The mirror is created where it ends, unless the writes can reach the other region only through it. */
static uint32_t region_of_new_mirror(const struct search *search)
{
    return search->moves && !search->is_apart ? search->here : search->there;
}

static const char *new_mirror_config(const struct search *search, const struct plan_stream *stream,
                                     const struct stream_row *row)
{
    struct plan_ctx *ctx = search->ctx;
    uint32_t region = region_of_new_mirror(search);
    const struct mirror_spec spec = {.origin = row->stream,
                                     .config = row->raw_config,
                                     .api = plan_api_prefix(ctx, name_at(search, search->here)),
                                     .cluster = name_at(search, region),
                                     .servers = (uint64_t)plan_count_servers(ctx->model, region),
                                     .is_queue_copy = gets_copy(search, stream),
                                     .may_be_quiet =
                                         plan_has_quiet_mirror(ctx->model, row->account)};
    struct strbuf text;
    strbuf_init(&text, ctx->plan->alloc);
    ctx->plan->has_failed = mirror_put_config(&spec, &text, NULL) != ST_OK || ctx->plan->has_failed;
    const char *config = plan_keep_end(ctx->plan, &text);
    bool is_promoted = search->moves && search->is_apart;
    return is_queue(stream) && !is_promoted && !spec.is_queue_copy
               ? limit_queue_mirror(ctx->plan, row, config)
               : config;
}

/* ---- obstacles ---- */

/* The pair as a switchover would see it: its origin has the writes. */
static struct plan_stream forward_pair(const struct search *search,
                                       const struct plan_stream *stream)
{
    bool is_turned = search->is_apart && search->here == search->ctx->to;
    struct plan_stream pair = is_turned ? plan_reverse_pair(search->ctx->plan, stream) : *stream;
    pair.is_promoted = false;
    return pair;
}

/* An operator who names the queue accepts a mirror that can only block a client. */
static const char *find_queue_obstacle(const struct search *search, const struct plan_stream *pair,
                                       const char *config)
{
    struct plan_ctx *ctx = search->ctx;
    bool is_unclustered = wiring_is_standalone(ctx->model, search->here) ||
                          (search->moves && wiring_is_standalone(ctx->model, search->there));
    const char *lowest = NULL, *highest = NULL;
    versions_range(ctx->model, &lowest, &highest);
    const struct queue_hazard hazard =
        queue_mirror_hazard(json_span_text(config), json_span_text(plan_list_consumers(ctx, pair)),
                            lowest, highest, is_unclustered);
    return hazard.why != NULL && (hazard.loses_messages || ctx->request->stream_count == 0)
               ? JOIN(ctx->plan, "it gets no mirror, because it is ", hazard.why)
               : NULL;
}

static const char *find_mirror_obstacle(struct search *search, const struct plan_stream *stream,
                                        const struct plan_raws *raws)
{
    struct plan_ctx *ctx = search->ctx;
    const struct plan_stream pair = forward_pair(search, stream);
    const char *region = name_at(search, region_of_new_mirror(search));
    uint32_t taken = plan_mirror_row(ctx->model, &pair);
    if (strlen(pair.mirror) >= STREAM_NAME_BYTES) {
        return "its name is too long for the suffix " MIRROR_SUFFIX;
    }
    if (taken != ROW_NONE && ctx->model->streams[taken].region != ROW_NONE &&
        ctx->model->streams[taken].gone_mono_ns == NEVER &&
        !plan_drops(ctx->plan, &ctx->model->streams[taken])) {
        return search->is_apart && ctx->model->streams[taken].mirror == ROW_NONE
                   ? JOIN(ctx->plan, region, " has another stream of this name. To merge that one ",
                          "into it, first run `farshore plan fence` and `farshore plan demote` ",
                          "with --from ", region, " and --streams")
                   : JOIN(ctx->plan, "another stream has the name ", pair.mirror);
    }
    const char *obstacle =
        gets_copy(search, stream) ? NULL : find_queue_obstacle(search, &pair, raws->own);
    return obstacle != NULL
               ? obstacle
               : plan_obstacle_of_new_mirror(ctx, &pair, raws, region, &search->budget);
}

static const char *find_promotion_obstacle(const struct search *search,
                                           const struct plan_stream *stream,
                                           const struct plan_raws *raws)
{
    struct plan_ctx forward = *search->ctx;
    const struct plan_stream pair = forward_pair(search, stream);
    forward.raws = raws;
    if (pair.subjects == NULL || stream_config_of_text(raws->own).sealed) {
        return "it is sealed or has no subjects, so it cannot be fenced";
    }
    const char *obstacle = plan_obstacle_of_move(&pair, raws);
    obstacle = obstacle != NULL ? obstacle : plan_obstacle_of_schedules(&forward, raws->own);
    obstacle = obstacle != NULL
                   ? obstacle
                   : forward.plan->strategy->planner->obstacle_of_swap(&forward, &pair, raws);
    return obstacle != NULL ? obstacle : plan_obstacle_of_consumers(&forward, &pair);
}

/* What G37 would ask a waiver for. */
static const char *find_risk(const struct search *search, const struct plan_raws *raws)
{
    const struct plan_ctx *ctx = search->ctx;
    return search->moves && ctx->request->stream_count == 0 &&
                   plan_read_number(raws->own, "num_replicas") <= 1 &&
                   versions_all_from(ctx->model, ROW_NONE, 2, 15, 0) == TRI_NO
               ? "it has one replica, which a server before 2.15 can lose in a move"
               : NULL;
}

/* ---- the plan's entry ---- */

/* Across domains a verb that follows a failover calls the stream in `from` the origin. */
static void describe_pair(const struct search *search, struct plan_stream *stream,
                          const char *mirror, const struct plan_raws *raws)
{
    struct plan *plan = search->ctx->plan;
    bool is_new = stream->state == LIFE_UNMIRRORED;
    bool is_turned = search->is_apart && search->here == search->ctx->to;
    const struct move_side writer = {MOVE_PRESENT, raws->own, name_at(search, search->here)};
    const struct move_side copy = {
        is_new ? MOVE_ABSENT : MOVE_PRESENT, is_new ? NULL : raws->copy,
        name_at(search, is_new ? region_of_new_mirror(search) : search->there)};
    stream->mirror = is_turned ? stream->origin : mirror;
    stream->origin = is_turned ? mirror : stream->origin;
    stream->name = stream->origin;
    stream->is_relocated = !search->is_apart;
    stream->is_promoted = search->is_apart;
    stream->successor = search->is_apart ? stream->mirror : stream->origin;
    stream->subjects = plan_read_subjects(plan, raws->own);
    stream->earlier = is_turned ? (struct plan_earlier){true, copy, writer, raws->copy, raws->own}
                                : (struct plan_earlier){true, writer, copy, raws->own, raws->copy};
}

/* Returns why the stream cannot be planned. It stays in a draft, so that its consumers are queried. */
static const char *plan_pair(struct search *search, struct plan_stream *stream,
                             const struct plan_raws *raws)
{
    struct plan_ctx *ctx = search->ctx;
    const struct plan_stream pair = forward_pair(search, stream);
    bool hands_over = search->is_apart && search->moves;
    if ((hands_over || text_equal(stream->retention, "workqueue")) &&
        !plan_knows_consumers(ctx, &pair, false)) {
        stream->has_unreported_consumers = true;
        stream->lack = "its consumers were not reported yet";
        return NULL;
    }
    const char *obstacle = hands_over ? find_promotion_obstacle(search, stream, raws) : NULL;
    if (obstacle == NULL && plan_gives_first_mirror(stream)) {
        obstacle = find_mirror_obstacle(search, stream, raws);
    }
    if (obstacle == NULL && search->is_apart) {
        plan_write_swap_record(ctx, stream);
    } else if (obstacle == NULL) {
        plan_prepare_relocation(ctx, stream);
        obstacle = stream->lack != NULL ? stream->lack : find_risk(search, raws);
    }
    return obstacle;
}

/* Returns NULL, or why the stream is not added. mirror is its mirror in the other region, or NULL. */
static const char *add_stream(struct search *search, const struct stream_row *row,
                              const struct stream_row *mirror, enum life_state state)
{
    struct plan_ctx *ctx = search->ctx;
    struct plan *plan = ctx->plan;
    const char *no_login = plan_obstacle_of_login(ctx, row->account);
    if (no_login != NULL) {
        return no_login;
    }
    if (!stream_name_is_intact(row->stream)) {
        return "its name contains control or invisible characters, which farshore does not send";
    }
    if (row->raw_config == NULL || (mirror != NULL && mirror->raw_config == NULL)) {
        return "its config is not known: plan again, after `farshore setup --mirrors` if there are "
               "thousands of streams";
    }
    struct plan_stream *stream = plan_new_origin(ctx, row->account, row->stream);
    if (stream == NULL) {
        return NULL;
    }
    stream->retention = plan_read_name(plan, json_span_text(row->raw_config), "retention");
    stream->recipe = plan_recipe_of(ctx);
    stream->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1};
    stream->holes = -1;
    stream->is_unpaired = true;
    stream->is_uncounted = !search->is_apart || !search->moves;
    plan_set_state(plan, stream, state);
    struct plan_raws raws = {.now = plan_keep(plan, row->raw_config)};
    raws.own = raws.now;
    raws.copy = mirror != NULL ? plan_keep(plan, mirror->raw_config)
                               : new_mirror_config(search, stream, row);
    const char *suffix = search->is_apart            ? ""
                         : gets_copy(search, stream) ? COPY_SUFFIX
                                                     : MIRROR_SUFFIX;
    describe_pair(
        search, stream,
        mirror != NULL ? plan_keep(plan, mirror->stream) : JOIN(plan, row->stream, suffix), &raws);
    stream->is_partial = mirror != NULL && ctx->model->mirrors[mirror->mirror].is_partial;
    const char *obstacle = plan_pair(search, stream, &raws);
    plan->stream_count -= obstacle != NULL ? 1 : 0;
    return obstacle;
}

static void add_stay(const struct search *search, const struct stream_row *row,
                     struct plan_stay details)
{
    struct plan *plan = search->ctx->plan;
    struct plan_stay *stay = table_add(plan->alloc, (void **)&plan->stays, &plan->stay_count,
                                       &plan->stay_capacity, sizeof(*plan->stays));
    plan->has_failed = plan->has_failed || stay == NULL;
    if (stay != NULL) {
        *stay = details;
        stay->account = plan_keep(plan, row->account);
        stay->stream = plan_keep(plan, row->stream);
    }
    if (search->ctx->request->stream_count > 0 && plan->lack == NULL) {
        plan->lack = JOIN(plan, row->stream, ": ", details.why);
    }
}

/* ---- selection ---- */

static bool is_in_plan(const struct plan *plan, uint32_t sorted, const struct stream_row *row)
{
    bool is_in = plan_find_sorted(plan, sorted, row) != NULL;
    for (uint32_t i = 0; i < sorted && !is_in; i++) {
        is_in = text_equal(plan->streams[i].mirror, row->stream) &&
                text_equal(plan->streams[i].account, row->account);
    }
    return is_in;
}

static bool is_candidate(const struct search *search, const struct stream_row *row, uint32_t sorted)
{
    const struct plan_ctx *ctx = search->ctx;
    if (row->account == NULL || row->region != search->here) {
        return false;
    }
    bool is_writer =
        row->successor == NULL && stream_last_role(ctx->model, row) == STREAM_IS_WRITER;
    bool is_farshores = coverage_is_own(row->stream) || canary_is_stream(row->stream);
    if (!is_writer || is_farshores || !plan_is_asked(ctx, row) ||
        is_in_plan(ctx->plan, sorted, row)) {
        return false;
    }
    /* A successor belongs to its old origin's pair, unless the plan deletes that origin. */
    return plan_drops(ctx->plan, row) || !plan_is_successor(ctx->model, row);
}

static void take_origin(struct search *search, const struct stream_row *row)
{
    struct plan_ctx *ctx = search->ctx;
    const struct model *model = ctx->model;
    const struct fate_options options = plan_fate_options(ctx, row->stream);
    uint32_t best = fate_choose_mirror(model, row, search->there, &options).best;
    const struct stream_row *mirror = best != ROW_NONE && model->streams[best].gone_mono_ns == NEVER
                                          ? &model->streams[best]
                                          : NULL;
    enum life_state state = life_state_of(&(struct life_evidence){
        STREAM_IS_WRITER, mirror != NULL ? STREAM_IS_MIRROR : STREAM_IS_ABSENT, 0});
    /* Each domain has MQTT's streams for its own clients. */
    if (life_next(ctx->plan->strategy, ctx->plan->verb, state) == NULL ||
        (mirror == NULL && search->is_apart && mqtt_is_stream(row->stream))) {
        return;
    }
    bool may_strand = search->is_apart && search->moves;
    struct plan_stay stay = {.is_meant = true};
    if (mirror == NULL && judge_is_loss_accepted(model, row->account, row->stream)) {
        stay.why = "it is in objectives.accept_loss, so it gets no mirror";
    } else if (mirror == NULL && mqtt_is_handshake(row->stream)) {
        stay.why = "it holds MQTT's unfinished exchanges, so it gets no mirror";
    } else if (may_have_own(search) && is_older_than_outage(search, row, mirror)) {
        stay.why = "it was there before that region took over the writes";
    } else if (may_have_own(search) &&
               json_is_text(json_span_text(row->raw_config), "placement.cluster",
                            name_at(search, search->here))) {
        stay.why = "its placement names that region";
        stay.is_stranded = may_strand;
    } else {
        stay = (struct plan_stay){.why = add_stream(search, row, mirror, state),
                                  .is_stranded = may_strand};
    }
    if (stay.why != NULL) {
        add_stay(search, row, stay);
    }
}

const char *plan_present_region(const struct plan *plan)
{
    return verb_has(plan->verb, VERB_AFTER_FAILOVER) ? plan->to : plan->from;
}

static void take_excepted(const struct search *search)
{
    const struct plan_ctx *ctx = search->ctx;
    const struct plan_stay stay = {.why = "it is excepted",
                                   .is_excepted = true,
                                   .is_stranded = search->is_apart && search->moves};
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        if (row->account != NULL && plan_is_excepted(ctx, row->account, row->stream) &&
            plan_may_except(ctx, row)) {
            add_stay(search, row, stay);
        }
    }
}

/* Of a region's JetStream servers that respond. */
struct lists {
    uint32_t servers, with_streams, with_configs;
};

static struct lists count_lists(const struct model *model, uint32_t region)
{
    struct lists lists = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->state == SERVER_UP && row->has_jetstream &&
            !row->is_disabled) {
            lists.servers++;
            lists.with_streams += server_has_listed(row) ? 1 : 0;
            lists.with_configs += row->moved_mono_ns != NEVER ? 1 : 0;
        }
    }
    return lists;
}

void plan_take_unpaired(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    bool is_after_failover = verb_has(plan->verb, VERB_AFTER_FAILOVER);
    struct search search = {.ctx = ctx,
                            .here = is_after_failover ? ctx->to : ctx->from,
                            .there = is_after_failover ? ctx->from : ctx->to,
                            .moves = verb_has(plan->verb, VERB_MOVES_LIVE),
                            .is_apart =
                                !strategy_shares_names(plan->strategy, plan->from, plan->to)};
    uint32_t sorted = plan->stream_count;
    take_excepted(&search);
    if (life_next(plan->strategy, plan->verb, LIFE_UNMIRRORED) == NULL ||
        (sorted + plan->drop_count == 0 && ctx->request->stream_count == 0) ||
        sourcing_is_virtual(ctx->model)) {
        return;
    }
    find_times(&search);
    const struct lists lists = count_lists(ctx->model, search.here);
    if (lists.with_streams > 0 && lists.with_streams < lists.servers &&
        ctx->request->stream_count == 0) {
        plan->unlisted = name_at(&search, search.here);
    }
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        if (!is_candidate(&search, row, sorted)) {
            continue;
        }
        if (!judge_has_reported(ctx->model, search.there)) { /* its mirror may only seem missing */
            plan->unlisted = name_at(&search, search.there);
        } else if (row->raw_config == NULL && lists.with_configs < lists.servers) {
            plan->unlisted = name_at(&search, search.here);
        } else {
            take_origin(&search, row);
        }
    }
    for (uint32_t i = 0; i < plan->stream_count && sorted == 0; i++) {
        plan->streams[i].is_uncounted = false;
    }
}

/* ---- after the run ---- */

static bool is_meant_to_stay(const struct plan *plan, const struct stream_row *row)
{
    for (uint32_t i = 0; i < plan->stay_count; i++) {
        if (text_equal(plan->stays[i].stream, row->stream) &&
            text_equal(plan->stays[i].account, row->account)) {
            return plan->stays[i].is_excepted ||
                   (plan->stays[i].is_meant && !plan->stays[i].is_stranded);
        }
    }
    return false;
}

static bool is_left_behind(const struct plan *plan, const struct model *model,
                           const struct stream_row *row)
{
    if (!pairs_needs_clients(model, row) || is_meant_to_stay(plan, row)) {
        return false;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if ((text_equal(stream->origin, row->stream) || text_equal(stream->mirror, row->stream)) &&
            text_equal(stream->account, row->account)) {
            return false;
        }
    }
    return true;
}

static void describe_excepted(const struct plan *plan, struct strbuf *out)
{
    uint32_t count = 0, listed = 0;
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        if (fate_has(fate, FATE_EXCEPTED) && (count++ == 0 || out->length < NAMES_BYTES)) {
            STRBUF_PUT(out, listed++ > 0 ? ", " : "Writes still fail for ", fate->account, "/",
                       fate->stream);
        }
    }
    if (count > 0) {
        STRBUF_PUT(out, listed < count ? " and more" : "",
                   ". Remove the STOP's cause and fail over again, or wait for ", plan->from, ".");
    }
}

void plan_describe_left_behind(const struct plan *plan, const struct model *model,
                               struct strbuf *out)
{
    describe_excepted(plan, out);
    if (plan->stay_count > 0 && plan->stays[0].is_excepted) { /* those are listed first */
        STRBUF_PUT(out, "Once the excepted streams can move, run `farshore plan ",
                   name_of(&names_plan_verb, plan->verb), " --from ");
        strbuf_put_shell(out, plan->from);
        strbuf_put(out, "`.");
    }
    if (!verb_has(plan->verb, VERB_MOVES_LIVE) || plan->asked != NULL ||
        life_next(plan->strategy, plan->verb, LIFE_UNMIRRORED) == NULL) {
        return;
    }
    const char *left = plan_next_standby(plan);
    uint32_t region = model_find_region(model, left), count = 0, listed = 0;
    TEXT_BUF_IN(names, out->alloc);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->region == region && is_left_behind(plan, model, row) &&
            (count++ == 0 || names.length < NAMES_BYTES)) {
            STRBUF_PUT(&names, listed++ > 0 ? "," : "", row->account, "/", row->stream);
        }
    }
    if (count > 0) {
        STRBUF_PUT(out, out->length > 0 ? " " : "", count == 1 ? "A stream has" : "Streams have",
                   " stayed in ", left,
                   strategy_shares_names(plan->strategy, plan->from, plan->to)
                       ? ""
                       : ", out of reach of the clients that moved",
                   ". Run `farshore plan switchover --from ");
        strbuf_put_shell(out, left);
        strbuf_put(out, " --streams ");
        strbuf_put_shell(out, names.text);
        strbuf_put(out, listed < count ? "`, and `farshore status` for the others." : "`.");
    }
}
