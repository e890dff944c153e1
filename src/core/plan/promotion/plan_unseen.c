/*
 * plan_unseen.c - plan with origins whose config is unknown or outdated, and the verb `offline`.
 *
 * Facts: the meta leader lists a dead stream once its servers are flagged offline. A server's SHUTDOWN
 *        event sets that flag at once, whoever publishes it, and the server's next STATSZ clears it.
 * Rules: the meta leader's list outranks a saved config that counts, and that outranks a file. An outdated
 *        config is used last, and only where no meta leader can be asked.
 * See:   plan_unseen.h; tests/unit/core/plan/promotion/test_plan_unseen.c
 */
#include "plan_unseen.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/regions/hold_served.h"
#include "core/health/stream_life.h"
#include "core/views/saved_config.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view_account.h"

#define UNKNOWN_PEER "Server name unknown" /* the meta leader's name for a peer it never saw */

static bool is_file_of(const struct model *model, const struct plan_config_file *file,
                       const char *account, const char *stream)
{
    return strcmp(file->stream, stream) == 0 &&
           (file->account == NULL || strcmp(file->account, account) == 0 ||
            text_equal(file->account, view_account_key(model, account)));
}

static const struct plan_config_file *find_file(const struct plan_ctx *ctx, const char *account,
                                                const char *stream)
{
    const struct plan_request *request = ctx->request;
    for (size_t i = 0; i < request->file_count; i++) {
        if (is_file_of(ctx->model, &request->files[i], account, stream)) {
            return &request->files[i];
        }
    }
    return NULL;
}

static const char *check_file(struct plan_ctx *ctx, const struct plan_config_file *file)
{
    const struct model *model = ctx->model;
    struct plan *plan = ctx->plan;
    const struct stream_row *origin = NULL;
    const char *cluster = plan->strategy->cluster(plan->from);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream == NULL || (row->first_mirror == ROW_NONE && row->successor == NULL) ||
            !is_file_of(model, file, row->account, row->stream)) {
            continue;
        }
        if (origin != NULL) {
            return JOIN(plan, "accounts ", origin->account, " and ", row->account,
                        " both have a stream ", file->stream, ": give the file as ACCOUNT=FILE");
        }
        origin = row;
    }
    if (origin == NULL) {
        const char *silence = plan_lack_of_news(ctx);
        return silence != NULL
                   ? silence
                   : JOIN(plan, "no mirror", file->account != NULL ? " in account " : "",
                          file->account != NULL ? file->account : "", " has the origin ",
                          file->stream, ": check the file, or leave it out");
    }
    if (find_file(ctx, origin->account, origin->stream) != file) {
        return JOIN(plan, "another file describes ", file->stream, " too: give only one");
    }
    if (file->cluster != NULL && cluster != NULL && strcmp(file->cluster, cluster) != 0) {
        return JOIN(plan, "the file places ", file->stream, " in ", file->cluster, ", not in ",
                    plan->from, ": give the config of the stream in ", plan->from);
    }
    return NULL;
}

void plan_check_files(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (size_t i = 0; i < ctx->request->file_count && plan->lack == NULL; i++) {
        const struct plan_config_file *file = &ctx->request->files[i];
        const char *why = check_file(ctx, file);
        if (why != NULL) {
            plan->lack = JOIN(plan, "--stream-config ", file->path, ": ", why);
        }
    }
}

const char *plan_file_config(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_config_file *file = find_file(ctx, stream->account, stream->origin);
    return file != NULL ? file->raw : NULL;
}

const struct plan_origin *plan_find_listed(const struct plan_facts *facts, const char *account,
                                           const char *stream)
{
    size_t low = 0;
    size_t high = facts->origin_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct plan_origin *row = &facts->origins[middle];
        int order = plan_compare_names(row->account, row->stream, account, stream);
        if (order == 0) {
            return row;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

static const char *listed_config(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_origin *row = plan_find_listed(ctx->facts, stream->account, stream->origin);
    return row != NULL ? row->raw : NULL;
}

/* True if the meta leader has flagged every server of `from`, so that it lists their streams at once. */
static bool are_all_offline(const struct plan_ctx *ctx)
{
    const struct claim *claim = hold_leader_claim(ctx->model);
    if (!judge_is_dying(&ctx->model->regions[ctx->from]) || !plan_has_offline_peer(ctx)) {
        return false;
    }
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        if (!peer->is_offline && peer->name != NULL &&
            hold_may_be_in(ctx->model, ctx->from, peer->name)) {
            return false;
        }
    }
    return true;
}

void plan_take_unseen(struct plan_ctx *ctx, struct plan_stream *stream,
                      const struct plan_raws *raws)
{
    struct plan_unseen *unseen = &stream->unseen;
    uint32_t origin = plan_origin_row(ctx->model, stream);
    const struct plan_origin *row = plan_find_listed(ctx->facts, stream->account, stream->origin);
    const char *file = plan_file_config(ctx, stream);
    if (row != NULL && row->consumers != NULL) {
        unseen->consumers = plan_keep(ctx->plan, row->consumers);
        unseen->created = row->created != NULL ? plan_keep(ctx->plan, row->created) : NULL;
    }
    if (saved_config_counts(ctx->model, origin)) {
        /* It may have changed after the last sample. */
        unseen->is_asked =
            verb_has(ctx->plan->verb, VERB_RECREATES_CONSUMERS) && are_all_offline(ctx);
        return;
    }
    unseen->outdated_ns = saved_config_outdated_ns(ctx->model, origin);
    unseen->is_from_file = file != NULL && (raws->now == file || raws->own == file);
    if (unseen->outdated_ns > 0 && !saved_config_is_replaceable(ctx->model)) {
        unseen->is_from_outdated = !unseen->is_from_file;
        return;
    }
    unseen->is_unseen = unseen->is_asked = true;
    unseen->is_assigned = row == NULL ? TRI_UNKNOWN : row->is_assigned ? TRI_YES : TRI_NO;
    unseen->is_listed = row != NULL && row->raw != NULL;
    unseen->has_file = file != NULL;
}

/* An outdated config, without the settings that would delete messages which the mirror holds. */
static const char *widen_to_mirror(struct plan *plan, const char *config, const char *mirror)
{
    struct edit edits[LIFTED_LIMITS];
    size_t count = 0;
    for (enum lifted_limit i = LIFTED_MSGS; i <= LIFTED_PER_SUBJECT; i++) {
        const char *name = lifted_name(i);
        int64_t own = plan_read_number(config, name), other = plan_read_number(mirror, name);
        if (own > 0 && (other <= 0 || other > own)) {
            edits[count++] = (struct edit){name, plan_read_set(plan, mirror, name)};
        }
    }
    if (plan_read_number(mirror, lifted_name(LIFTED_PER_SUBJECT)) <= 0) {
        edits[count++] = (struct edit){lifted_name(LIFTED_DISCARD_PER_SUBJECT), NULL};
    }
    if (stream_config_of_text(config).retention == RETENTION_INTEREST) {
        edits[count++] = (struct edit){"retention", "\"limits\""};
    }
    return plan_edit(plan, config, edits, count);
}

void plan_read_origin(const struct plan_ctx *ctx, const struct plan_stream *stream,
                      const char *mirror, struct kept_config *out)
{
    const char *listed = listed_config(ctx, stream);
    (void)view_kept_config_in(ctx->model, stream->origin_region, stream->account, stream->origin,
                              out);
    if (saved_config_outdated_ns(ctx->model, plan_origin_row(ctx->model, stream)) > 0) {
        bool is_needed =
            !saved_config_is_replaceable(ctx->model) && plan_file_config(ctx, stream) == NULL;
        /* A fenced stream's subjects cannot have changed, so those from before the fence still count. */
        out->before = is_needed || config_is_parked(listed) ? out->before : NULL;
        out->raw = !is_needed       ? NULL
                   : mirror != NULL ? widen_to_mirror(ctx->plan, out->raw, mirror)
                                    : out->raw;
    }
    if (config_is_parked(listed) && out->before == NULL && !config_is_parked(out->raw)) {
        out->before = out->raw;
    }
    out->raw = listed != NULL ? listed : out->raw;
    out->age_ns = listed != NULL || out->raw == NULL ? 0 : out->age_ns;
}

const char *plan_obstacle_of_unseen(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_origin *row = plan_find_listed(ctx->facts, stream->account, stream->origin);
    if (!stream->unseen.is_from_file || row == NULL || plan_promotes_orphan(stream)) {
        return NULL;
    }
    if (!row->is_assigned) {
        return "the stream in its --stream-config does not exist on the servers";
    }
    return row->bad_subject == NULL
               ? NULL
               : JOIN(ctx->plan, "its --stream-config is out of date: the stream does not ",
                      "have the subject ", row->bad_subject);
}

static bool is_next(const struct plan_ctx *ctx, const char *name, const char *after,
                    const char *best)
{
    return strcmp(name, after) > 0 && (best == NULL || strcmp(name, best) < 0) &&
           strncmp(name, UNKNOWN_PEER, strlen(UNKNOWN_PEER)) != 0 &&
           hold_may_be_in(ctx->model, ctx->from, name);
}

const char *plan_next_silent_peer(struct plan_ctx *ctx, const char *after)
{
    const struct claim *claim = hold_leader_claim(ctx->model);
    const char *best = NULL;
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        const char *name = claim->peers[i].name;
        best = name != NULL && is_next(ctx, name, after, best) ? name : best;
    }
    for (size_t i = 0; i < ctx->request->file_count; i++) {
        const char *servers = ctx->request->files[i].servers;
        for (struct json_list names = json_list(json_span_text(servers), "");
             json_list_string(&names);) {
            char name[STREAM_NAME_BYTES];
            (void)json_get_text(names.item, "", name, sizeof(name));
            best = is_next(ctx, name, after, best) ? plan_keep(ctx->plan, name) : best;
        }
    }
    return best;
}

bool plan_lacks_current_config(const struct plan_stream *stream)
{
    return stream->unseen.outdated_ns > 0 && stream->unseen.is_assigned != TRI_NO &&
           plan_is_never_seen(stream);
}

bool plan_has_offline_peer(const struct plan_ctx *ctx)
{
    const struct claim *claim = hold_leader_claim(ctx->model);
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        if (peer->is_offline && peer->name != NULL &&
            hold_may_be_in(ctx->model, ctx->from, peer->name)) {
            return true;
        }
    }
    return false;
}

/* ---- the verb `offline` ---- */

/* Publish a silent server's SHUTDOWN event, and wait until the meta leader has flagged it. */
DEFINE_STEP_KIND(offline, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_ASSUMES_DEATH, .non_stream_prefix = "offline.");

/* The flag closes the fence window, so it is set only where it gains a config. */
static bool has_unseen_config(const struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        bool may_be_emptied = row->stream != NULL && row->mirror == ROW_NONE &&
                              !coverage_is_own(row->stream) && row->gone_mono_ns == NEVER &&
                              (row->raw_config != NULL || stream_is_only_listed(row));
        if (row->stream != NULL &&
            (row->first_mirror != ROW_NONE || row->successor != NULL || may_be_emptied) &&
            (row->region == ctx->from || row->region == ROW_NONE) &&
            !saved_config_counts(model, i)) {
            return true;
        }
    }
    return false;
}

static const char *obstacle_of_offline(struct plan_ctx *ctx)
{
    if (!model_has_system_account(ctx->model)) {
        return "flagging servers offline needs the system account, and no_system_account is set";
    }
    if (ctx->request->stream_count > 0) {
        return "offline flags servers, and takes no streams";
    }
    if (hold_leader_claim(ctx->model) == NULL) {
        return PLAN_NO_META_LEADER;
    }
    if (has_unseen_config(ctx)) {
        return NULL;
    }
    const char *silence = plan_lack_of_news(ctx);
    return silence != NULL ? silence
                           : JOIN(ctx->plan, "nothing to do: no origin in ", ctx->plan->from,
                                  " has an unknown config");
}

static void take_servers(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    plan->lack = obstacle_of_offline(ctx);
    if (plan->lack == NULL && plan_next_silent_peer(ctx, "") == NULL) {
        plan->lack = JOIN(plan, "the meta leader names no server of ", plan->from);
    }
}

/*
 * The event has the server's name only. With its id, servers would also forget its connections, and
 * farshore's own sessions would take the event for a sign of life.
 */
static void add_offline_steps(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (const char *name = plan_next_silent_peer(ctx, ""); name != NULL && !plan->has_failed;
         name = plan_next_silent_peer(ctx, name)) {
        struct plan_step *step =
            STEP_IN(ctx, plan->to, DO_OFFLINE, JOIN(plan, "offline.", name), "flag ", name,
                    " offline, so that the meta leader lists its streams");
        step->subject = SYS_SERVER_EVENT "FARSHORE.SHUTDOWN";
        step->body = "{\"name\":{server}}";
        step_add_text(plan, step, "server", name);
        step->expect = plan_keep(plan, name);
        step->undo = "not needed: a running server clears the flag with its next heartbeat";
    }
}

const struct verb verb_offline = {
    .traits = VERB_NEEDS_DEATH | VERB_ONLY_FLAGS | VERB_NAMES_FROM,
    .select = take_servers,
    .add_steps = add_offline_steps,
    .help = "flag a dead region's servers offline, to get its stream configs",
    .when_done =
        "a plan that waits for the configs continues; otherwise run `farshore plan failover`",
    .form_help = "form: flag a dead region's servers offline",
    .button = "Flag offline",
    .undo = "not needed: a running server clears the flag itself",
};
