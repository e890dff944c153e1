/*
 * streams_prepare.c - the plan, the preview, the confirmation, the journal and the lock of a rehearsal.
 *
 * Rules: the session sends no write probe. The rehearsal never takes the run lock, so that a failover can
 *        start at any time; a lock of its own keeps two rehearsals apart.
 * See:   docs/tasks/drills.md "streams"
 */
#include <ev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/config.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/views/view.h"
#include "farshore/failover/plan_wait.h"
#include "farshore/session/session_first_look.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"
#include "streams_impl.h"

#define PREVIEWED 20 /* skipped streams that the preview names */

static enum fs_status connect_operator(struct streams_drill *own, const struct config *config,
                                       struct err *err)
{
    char host[64] = "";
    const struct config_region *regions = config->regions.rows;
    const struct config_region *lock = session_lock_region(config);
    if (config_is_across_domains(config)) {
        return err_set(err, ST_REFUSED,
                       "drill streams does not work across JetStream domains, where a failover "
                       "promotes each mirror in place: `farshore check` evaluates that plan");
    }
    user_name_read(own->user, sizeof(own->user));
    (void)gethostname(host, sizeof(host) - 1);
    (void)text_clean(own->host, sizeof(own->host), host, strlen(host));
    (void)!getentropy(&own->token, sizeof(own->token));
    journal_make_run(own->run, clock_wall_ns(), "rehearsal", own->token);
    own->lock_region = lock != NULL ? lock->name : NULL;
    for (size_t i = config->regions.count; i-- > 0;) {
        own->standby = regions[i].role == ROLE_STANDBY ? regions[i].name : own->standby;
    }
    if (own->standby == NULL) {
        return err_set(err, ST_INVALID, "the configuration needs a standby region");
    }
    const struct operator_options options = {
        .config = config, .name = own->user, .run = own->run, .has_system = true, .cancel_fd = -1};
    TRY(operator_open(&own->link, &options, err));
    err_reset(err); /* a login that failed is reported with its streams */
    own->api = operator_api(own->link);
    return ST_OK;
}

bool streams_find_run(const struct streams_drill *own, char run[LOCK_WORD_BYTES])
{
    struct lock_view view;
    if (lock_read(own->api, own->lock_region, NULL, &view, NULL) != ST_OK ||
        view.state != LOCK_OTHERS || lock_run_is_brief(view.run)) {
        return false;
    }
    text_copy(run, LOCK_WORD_BYTES, view.run);
    return true;
}

/* ---- the plan ---- */

/* During an incident, the standby's disks and network belong to the failover. */
static enum fs_status check_regions(const struct model *model, const struct plan *plan,
                                    struct err *err)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if ((text_equal(region.name, plan->from) || text_equal(region.name, plan->to)) &&
            region.verdict != VERDICT_OK && region.verdict != VERDICT_DEGRADED) {
            return err_set(err, ST_REFUSED, "%s is %s; a rehearsal needs both regions", region.name,
                           name_of(&names_verdict, region.verdict));
        }
    }
    return ST_OK;
}

/* The plan is always that of the whole failover, whose space must stay free. */
static enum fs_status make_plan(struct streams_drill *own, const struct model *model,
                                const struct plan_request *request, struct err *err)
{
    struct plan_facts facts = {.is_dry = true, .lock = {.age_ns = -1}, .last_run = {.age_ns = -1}};
    struct plan *plan = plan_make(model, &facts, request, alloc_heap());
    if (plan != NULL) {
        plan_fetch(own->api, plan, own->lock_region, NULL, NULL, &own->received);
        plan_take_live_facts(&own->received, &facts);
        plan_destroy(plan);
        plan = plan_make(model, &facts, request, alloc_heap());
    }
    if (plan == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the plan");
    }
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        if (text_equal(server.region, plan->to) && server.version != NULL) {
            text_copy(own->version, sizeof(own->version), server.version);
        }
    }
    TRY(rehearsal_begin(&own->rehearsal, model, plan, own->asked.streams,
                        own->asked.request.stream_count, own->token, err));
    return check_regions(model, plan, err);
}

static void on_observed(void *context)
{
    ev_break(context, EVBREAK_ALL);
}

static enum fs_status observe(struct drill *drill, struct ev_loop *loop,
                              const struct options *options, struct err *err)
{
    struct streams_drill *own = drill->own;
    const struct config *config = drill->settings->deployment;
    const bool is_interrupted = false; /* every wait has a deadline */
    struct plan_request request = own->asked.request;
    struct session *session = NULL;
    struct first_look look = {0};
    struct plan_wait wait;
    const struct session_options session_options = {.loop = loop,
                                                    .config = config,
                                                    .mode = "plan",
                                                    .has_no_writes = true,
                                                    .is_canary = true,
                                                    .is_brief = true};
    request.stream_count = 0;
    request.assumes_death = true;
    enum fs_status status = session_open(&session_options, &session, err);
    const struct first_look_options look_options = {.loop = loop,
                                                    .session = session,
                                                    .most_ns = plan_look_ns(options),
                                                    .is_fixed = true, /* for fresh ack floors */
                                                    .use = AGREE_FOR_PLAN,
                                                    .done = on_observed,
                                                    .context = loop};
    if (status == ST_OK) {
        status = first_look_start(&look, &look_options, err);
    }
    if (status == ST_OK) {
        status = session_start(session, err);
    }
    if (status == ST_OK) {
        ev_run(loop, 0);
        plan_wait_begin(&wait, options, config, &request, own->api);
        plan_wait_on_loop(&wait, loop, session, &is_interrupted);
        status = make_plan(own, session_model(session), &request, err);
    }
    first_look_stop(&look);
    session_close(session);
    return status;
}

static enum fs_status query_and_observe(struct drill *drill, struct streams_drill *own,
                                        const struct options *options, struct ev_loop *loop,
                                        struct err *err)
{
    TRY(plan_ask(options, &own->asked, err));
    TRY(plan_query_config(options, drill->settings->deployment, &own->asked, err));
    return observe(drill, loop, options, err);
}

static enum fs_status plan_failover(struct drill *drill, struct err *err)
{
    struct streams_drill *own = drill->own;
    char run[LOCK_WORD_BYTES];
    const struct options options = {.command = "drill",
                                    .operands = {"failover"},
                                    .operand_count = 1,
                                    .stream_names = drill->settings->options->stream_names,
                                    .no_keep_names = drill->settings->has_no_names,
                                    .without_dns = true,
                                    .without_kubernetes = true,
                                    .without_steps = true};
    if (streams_find_run(own, run)) {
        return err_set(err, ST_REFUSED, "the run %s is in progress", run);
    }
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    if (loop == NULL) {
        return err_no_memory(err);
    }
    enum fs_status status = query_and_observe(drill, own, &options, loop, err);
    own->standby = status == ST_OK ? own->rehearsal.plan->to : own->standby;
    ev_loop_destroy(loop);
    return status;
}

/* ---- the confirmation ---- */

static void print_preview(const struct streams_drill *own)
{
    const struct rehearsal *rehearsal = &own->rehearsal;
    char size[NUMBER_TEXT_BYTES];
    size_t count = 0, skipped = 0;
    int64_t bytes = 0;
    for (size_t i = 0; i < rehearsal->count; i++) {
        const struct rehearsal_stream *stream = &rehearsal->streams[i];
        if (stream->state == REHEARSAL_WAITING) {
            count++;
            bytes += stream->mirror_bytes;
        } else if (skipped++ < PREVIEWED) {
            fprintf(stderr, "%s is skipped: %s.\n", stream->real->name, stream->text);
        }
    }
    number_print_bytes(size, bytes);
    fprintf(stderr,
            "The rehearsal does this in %s:\n"
            "  - delete the streams " REHEARSAL_PREFIX "* that an earlier rehearsal left\n",
            own->standby);
    if (rehearsal->plan != NULL) {
        fprintf(stderr,
                "  - copy %zu %s (%s) to such streams, in batches that leave a failover its space\n"
                "  - run the failover's steps on the copies, compare them, and delete them\n",
                count, count == 1 ? "mirror" : "mirrors", size);
    }
    fprintf(stderr,
            "It changes no other stream, and stops when a run starts.\n"
            "Confirmation phrase: %s\n",
            own->phrase);
}

static enum fs_status make_permit(struct streams_drill *own, const struct drill_settings *settings,
                                  struct err *err)
{
    const struct options *options = settings->options;
    char typed[sizeof(own->phrase) + 2] = "";
    struct permit_grounds grounds = {
        .sentence = own->phrase, .typed = options->confirm, .reason = options->reason};
    if (settings->is_confirmed) {
        grounds.typed = grounds.typed != NULL ? grounds.typed : own->phrase;
        grounds.reason = grounds.reason != NULL ? grounds.reason : "rehearsal with --yes";
    } else if (options->reason == NULL || (options->confirm == NULL && isatty(STDIN_FILENO) == 0)) {
        return err_set(err, ST_REFUSED,
                       "nothing was changed; give --yes, or --confirm PHRASE and --reason TEXT");
    } else if (options->confirm == NULL) {
        fputs("Type the phrase to start: ", stderr);
        (void)!fgets(typed, sizeof(typed), stdin);
        typed[strcspn(typed, "\r\n")] = '\0';
        grounds.typed = typed;
    }
    own->head.reason = grounds.reason;
    own->readable = (const char **)calloc(own->rehearsal.count + 1, sizeof(*own->readable));
    if (own->readable == NULL) {
        return err_no_memory(err);
    }
    for (size_t i = 0, count = 0; i < own->rehearsal.count; i++) {
        if (own->rehearsal.streams[i].state == REHEARSAL_WAITING) {
            own->readable[count++] = own->rehearsal.streams[i].real->mirror;
        }
    }
    TRY(permit_make(&own->permit, &grounds, err));
    permit_limit_to_rehearsal(own->permit, own->readable);
    own->right.permit = own->permit;
    return ST_OK;
}

/* The journals are apart from those of real runs, so that a killed rehearsal is no unfinished run. */
static enum fs_status open_journal(struct streams_drill *own, struct err *err)
{
    static const struct plan_step steps[] = {
        {.kind = DO_DELETE_MIRROR,
         .id = STREAMS_STEP_REMOVE,
         .title = "delete the temporary streams"},
        {.kind = DO_CONFIGURE, .id = STREAMS_STEP_STORE, .title = "store the result"}};
    char parent[DRILL_PATH_BYTES];
    if (!state_folder("rehearsal", parent, sizeof(parent))) {
        return err_set(err, ST_IO, "no directory for the journal: set XDG_STATE_HOME or HOME");
    }
    TRY(path_join(own->folder, sizeof(own->folder), parent, own->run, err));
    return journal_begin(&own->right.journal, own->folder, &own->head, steps, ARRAY_COUNT(steps),
                         err);
}

/* The lock of a rehearsal that was just killed looks alive for two heartbeats. */
static enum fs_status take_lock(struct streams_drill *own, struct err *err)
{
    const struct lock_options options = {.api = own->api,
                                         .region = own->lock_region,
                                         .subject = REHEARSAL_LOCK_SUBJECT,
                                         .operator_ = own->user,
                                         .host = own->host,
                                         .run = own->run,
                                         .permit = own->permit};
    for (struct wait wait = wait_begin(WAIT_REHEARSAL_LOCK); drill_signal() == 0;
         wait_pause(&wait)) {
        struct err why = {0};
        enum fs_status status = lock_take(&own->right.lock, &options, &why);
        if (status == ST_OK) {
            return ST_OK;
        }
        if (status != ST_REFUSED || wait_is_over(&wait)) {
            return err_set(err, status, "%.380s%s", why.text,
                           status == ST_REFUSED ? ""
                                                : "; `farshore setup` creates the bucket, and "
                                                  "`farshore setup users` prints the permissions");
        }
    }
    return err_set(err, ST_REFUSED, "interrupted; nothing was changed");
}

enum fs_status streams_prepare(struct drill *drill, struct err *err)
{
    struct streams_drill *own = drill->own;
    const struct drill_settings *settings = drill->settings;
    TRY(connect_operator(own, settings->deployment, err));
    if (!settings->only_cleans) {
        TRY(plan_failover(drill, err));
    }
    (void)snprintf(own->phrase, sizeof(own->phrase), "streams %.64s", own->standby);
    own->head = (struct journal_head){.run = own->run,
                                      .verb = "rehearsal",
                                      .to = own->standby,
                                      .sentence = own->phrase,
                                      .operator_ = own->user,
                                      .host = own->host};
    print_preview(own);
    TRY(make_permit(own, settings, err));
    TRY(open_journal(own, err));
    return take_lock(own, err);
}
