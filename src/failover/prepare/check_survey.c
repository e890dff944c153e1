/*
 * check_survey.c - collect the facts of a readiness check and of its plan, and evaluate them.
 *
 * Why:   src/feeds can query servers, but does not know where credentials come from.
 * Rules: an operator's credentials are fetched only to be tested, and wiped right afterwards. No
 *        directory is created here; the check only tests whether it could be.
 * See:   docs/guide/check.md "Check readiness"
 */
#include "farshore/failover/check_survey.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "check_aws_region.h"
#include "check_flip.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/config/disk_check.h"
#include "farshore/config/state_folder.h"
#include "farshore/connect/custom_steps.h"
#include "farshore/connect/login.h"
#include "farshore/core/guards/forecast.h"
#include "farshore/core/model/names_mode.h"
#include "farshore/failover/plan_request.h"
#include "farshore/feeds/survey.h"

#define PATH_BYTES 4096

/* `folder` is "" if the environment names no home directory. */
static void check_directory(struct ready_facts *facts, const char *purpose, const char *folder)
{
    struct place place;
    struct ready_place *row = ready_add_place(facts);
    if (row == NULL) {
        return;
    }
    place_look(folder, &place);
    row->purpose = purpose;
    row->free_bytes = place.free_bytes;
    row->path = ready_text(facts, place.path);
    row->path = row->path != NULL ? row->path : "-";
    if (place.why[0] != '\0') {
        row->why = ready_text(facts, place.why);
        row->why = row->why != NULL ? row->why : "the directory is not writable";
    }
}

static void check_directories(const struct config *config, struct ready_facts *facts)
{
    char path[PATH_BYTES];
    check_directory(facts, "journal", state_folder("runs", path, sizeof(path)) ? path : "");
    check_directory(facts, "recordings", recording_folder(config, path, sizeof(path)) ? path : "");
}

/* One login, fetched on a thread of its own. */
struct fetch_job {
    struct login login;
    const char *config_path;
    pthread_t thread;
    bool is_started;
};

struct fetch_ctx {
    const struct config *config;
    const char *untested;
    int cancel_fd;
    struct survey_region regions[CONFIG_MAX_REGIONS];
    struct fetch_job *jobs;
    struct survey_login *asked; /* one for each job */
    size_t count;
};

static void *resolve_entry(void *context)
{
    struct fetch_job *job = context;
    login_resolve(&job->login, job->config_path);
    return NULL;
}

/* `which` is NULL for the region's read-only (view) login. */
static void add_login(struct fetch_ctx *fetch_ctx, size_t region, enum survey_use use, size_t index,
                      const struct config_login *which)
{
    const struct config_region *regions = fetch_ctx->config->regions.rows;
    struct survey_login *asked = &fetch_ctx->asked[fetch_ctx->count];
    struct fetch_job *job = &fetch_ctx->jobs[fetch_ctx->count];
    bool is_operator = use == SURVEY_SYS || use == SURVEY_APP;
    fetch_ctx->count++;
    *asked = (struct survey_login){
        .region = region, .use = use, .index = (uint32_t)index, .state = READY_LOGIN_WORKS};
    job->config_path = fetch_ctx->config->path;
    job->login.region = &regions[region];
    job->login.which = which;
    job->login.cancel_fd = fetch_ctx->cancel_fd;
    if (which != NULL && which->place.line == 0) {
        asked->state = READY_LOGIN_ABSENT;
    } else if (is_operator && fetch_ctx->untested != NULL) {
        asked->state = READY_LOGIN_UNTESTED;
        asked->why = fetch_ctx->untested;
    }
}

/* An upper bound on the number of logins that add_logins() adds. */
static size_t count_logins(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    size_t count = 1;
    for (size_t i = 0; i < config->regions.count; i++) {
        count += 4 + regions[i].nats.operator_login.app.count + regions[i].nats.observe.count;
    }
    return count;
}

static void add_logins(struct fetch_ctx *fetch_ctx)
{
    const struct config_region *regions = fetch_ctx->config->regions.rows;
    for (size_t i = 0; i < fetch_ctx->config->regions.count; i++) {
        const struct config_nats *nats = &regions[i].nats;
        const struct config_list *apps = &nats->operator_login.app;
        fetch_ctx->regions[i] =
            (struct survey_region){.name = regions[i].name,
                                   .domain = regions[i].domain,
                                   .role = (enum region_role)regions[i].role,
                                   .has_no_urls = !config_region_has_urls(&regions[i])};
        if (fetch_ctx->regions[i].has_no_urls) {
            continue;
        }
        add_login(fetch_ctx, i, SURVEY_VIEW, 0, NULL);
        if (!fetch_ctx->config->has_no_system_account) {
            add_login(fetch_ctx, i, SURVEY_SYS, 0, &nats->operator_login.sys);
        }
        add_login(fetch_ctx, i, SURVEY_APP, 0, config_first_login(apps));
        for (size_t k = 1; k < apps->count; k++) {
            add_login(fetch_ctx, i, SURVEY_APP, k, (const struct config_login *)apps->rows + k);
        }
        add_login(fetch_ctx, i, SURVEY_OBSERVE, 0, config_first_login(&nats->observe));
        for (size_t k = 1; k < nats->observe.count; k++) {
            add_login(fetch_ctx, i, SURVEY_OBSERVE, k,
                      (const struct config_login *)nats->observe.rows + k);
        }
    }
}

/* Fetch all credentials in parallel, so that a slow secret command does not delay the others. */
static void resolve_all(struct fetch_ctx *fetch_ctx)
{
    for (size_t i = 0; i < fetch_ctx->count; i++) {
        struct fetch_job *job = &fetch_ctx->jobs[i];
        if (fetch_ctx->asked[i].state != READY_LOGIN_WORKS) {
            continue;
        }
        job->is_started = thread_start(&job->thread, resolve_entry, job, NULL) == ST_OK;
        if (!job->is_started) {
            resolve_entry(job);
        }
    }
    for (size_t i = 0; i < fetch_ctx->count; i++) {
        struct login *login = &fetch_ctx->jobs[i].login;
        struct survey_login *asked = &fetch_ctx->asked[i];
        if (fetch_ctx->jobs[i].is_started) {
            pthread_join(fetch_ctx->jobs[i].thread, NULL);
        }
        if (asked->state == READY_LOGIN_WORKS && login->status != ST_OK) {
            asked->state = READY_LOGIN_REFUSED;
            asked->why = login->err.text;
        }
        asked->urls = login->urls;
        asked->url_count = login->url_count;
        asked->inbox_prefix = login->inbox_prefix;
        asked->login = login->login;
    }
}

static bool is_unreadable(enum fs_status status)
{
    return status == ST_NOT_FOUND || status == ST_IO;
}

/* An observer's machine need not have the operator's logins, nor an operator's machine the observer's. */
static void excuse_absent_logins(struct fetch_ctx *fetch_ctx, bool is_scheduled)
{
    for (size_t i = 0; i < fetch_ctx->count; i++) {
        struct survey_login *login = &fetch_ctx->asked[i];
        bool is_optional = is_scheduled ? login->use == SURVEY_SYS || login->use == SURVEY_APP
                                        : login->use == SURVEY_OBSERVE;
        if (is_optional && (login->state != READY_LOGIN_WORKS ||
                            is_unreadable(nats_login_check_keys(&login->login, 0, NULL, NULL)) ||
                            is_unreadable(nats_login_check_tls(&login->login, 0, NULL)))) {
            login->state = READY_LOGIN_UNTESTED;
            login->why = "this machine does not have them";
        }
    }
}

static void check_take_config(const struct config *config, struct ready_facts *facts)
{
    facts->lock_region = config->lock.region;
    facts->keeps_names = config_keep_names(config) != TRI_NO;
    facts->lacks_keep_names = config_keep_names(config) == TRI_UNKNOWN;
    facts->priority = plan_priority_of(config);
    facts->archives =
        (struct stream_priority){config->copies.archives.rows, config->copies.archives.count};
    facts->read_from_mirrors = (struct stream_priority){config->copies.read_from_mirrors.rows,
                                                        config->copies.read_from_mirrors.count};
    facts->has_auto_mirror = config->copies.auto_mirror.count > 0;
    facts->accept = config_accept_list(config);
    check_find_control_plane(config, &facts->control_plane);
    custom_steps_survey(config, &facts->custom);
    facts->lag_warn_ns = config->objectives.lag_warn_ns;
    facts->stream_rto_ns = config->objectives.stream_rto_ns;
    facts->self_fence_ns = config->gate.self_fence_ns;
}

enum fs_status check_survey(const struct config *config, const char *untested,
                            const atomic_bool *is_stopping, int cancel_fd, struct check_inputs *out,
                            struct err *err)
{
    struct ready_facts *facts = &out->facts;
    size_t most = count_logins(config);
    struct fetch_ctx fetch_ctx = {.config = config,
                                  .untested = untested,
                                  .cancel_fd = cancel_fd,
                                  .jobs = calloc(most, sizeof(*fetch_ctx.jobs)),
                                  .asked = calloc(most, sizeof(*fetch_ctx.asked))};
    if (fetch_ctx.jobs == NULL || fetch_ctx.asked == NULL) {
        free(fetch_ctx.jobs);
        free(fetch_ctx.asked);
        return err_no_memory(err);
    }
    check_take_config(config, facts);
    out->flip = facts->is_scheduled ? NULL : check_flip_begin(config, facts);
    check_directories(config, facts);
    add_logins(&fetch_ctx);
    resolve_all(&fetch_ctx);
    excuse_absent_logins(&fetch_ctx, facts->is_scheduled);
    struct survey_options options = {.regions = fetch_ctx.regions,
                                     .region_count = config->regions.count,
                                     .logins = fetch_ctx.asked,
                                     .login_count = fetch_ctx.count,
                                     .has_no_system_account = config->has_no_system_account,
                                     .is_stopping = is_stopping};
    enum fs_status status = survey_run(&options, facts, err);
    for (size_t i = 0; i < fetch_ctx.count; i++) {
        login_forget(&fetch_ctx.jobs[i].login);
    }
    explicit_bzero(fetch_ctx.jobs, most * sizeof(*fetch_ctx.jobs));
    free(fetch_ctx.jobs);
    free(fetch_ctx.asked);
    check_flip_end(out->flip, is_stopping, facts);
    return status;
}

void check_inputs_begin(struct check_inputs *inputs)
{
    *inputs = (struct check_inputs){0};
    ready_facts_begin(&inputs->facts, alloc_heap());
}

void check_inputs_end(struct check_inputs *inputs)
{
    operator_close(inputs->link);
    check_flip_free(inputs->flip);
    ready_facts_end(&inputs->facts);
    *inputs = (struct check_inputs){0};
}

/* ---- the plan ---- */

void check_open_logins(const struct config *config, const char *primary, int cancel_fd,
                       struct check_inputs *inputs)
{
    const struct operator_options options = {.config = config,
                                             .name = "-",
                                             .run = "check",
                                             .has_system = config_keep_names(config) != TRI_NO,
                                             .without = primary,
                                             .cancel_fd = cancel_fd};
    struct err err = {0};
    bool is_any_working = false;
    for (uint32_t i = 0; i < inputs->facts.login_count; i++) {
        const struct ready_login *login = &inputs->facts.logins[i];
        is_any_working = is_any_working ||
                         (login->kind == READY_LOGIN_APP && login->state == READY_LOGIN_WORKS &&
                          !text_equal(login->region, primary));
    }
    inputs->may_use_logins = true;
    if (is_any_working) { /* else the check `logins` says why, and a second try only takes time */
        (void)operator_open(&inputs->link, &options, &err);
    }
}

void check_evaluate(const struct config *config, const struct model *model,
                    struct check_inputs *inputs, struct ready_report *out)
{
    static const struct options defaults;
    struct plan_asked asked = {.request = {.verb = VERB_FAILOVER, .assumes_death = true}};
    struct dns_readings no_readings = {0};
    struct plan_gathered gathered = {0};
    struct err err = {0};
    struct plan_sources sources = {.options = &defaults,
                                   .config = config,
                                   .asked = &asked,
                                   .api = inputs->link != NULL ? operator_api(inputs->link) : NULL,
                                   .is_unarmed =
                                       !inputs->may_use_logins || inputs->facts.is_scheduled,
                                   .reported = &no_readings};
    inputs->facts.keeps_names = names_mode_of(model, config_keep_names(config)).are_kept;
    check_flip_lend(inputs->flip, &sources);
    (void)plan_query_config(&defaults, config, &asked, &err); /* only options can be wrong */
    if (forecast_primary(model) != NULL) {
        plan_gather(model, &sources, &gathered);
    }
    forecast_make(model, &gathered.facts, &asked.request, &inputs->facts);
    plan_gathered_end(&gathered);
    if (forecast_reverse_request(model, &asked.request)) {
        sources.api = NULL; /* its connections leave out the primary */
        sources.is_unarmed = true;
        plan_gather(model, &sources, &gathered);
        forecast_make_reverse(model, &gathered.facts, &asked.request, &inputs->facts);
        plan_gathered_end(&gathered);
    }
    ready_evaluate(model, &inputs->facts, alloc_heap(), out);
}
