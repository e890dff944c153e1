/*
 * check_survey.c - what a check needs from this machine and its configuration, and then the survey.
 *
 * Why:   feeds knows servers and not where secrets come from; this is the wiring between both.
 * How:   logins are fetched all at the same time, each on a thread of its own; places are looked at
 *        meanwhile; then one survey asks everything.
 * Rules: an operator's login is fetched only to be tested, and wiped right after. A place is never
 *        made here: what counts is whether it could be.
 * See:   docs/SETUP.md "Check readiness"
 */
#include "report/status/check.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "check_aws_region.h"
#include "check_flip.h"
#include "config/config.h"
#include "config/disk_check.h"
#include "config/state_folder.h"
#include "connect/custom_steps.h"
#include "connect/login.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/feeds/survey.h"
#include "plan_request.h"

#define PATH_BYTES 4096

/* ---- places ---- */

/* folder: "" when nothing names a home. */
static void look_at_place(struct ready_facts *facts, const char *purpose, const char *folder)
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

static void look_at_places(const struct config *config, struct ready_facts *facts)
{
    char path[PATH_BYTES];
    look_at_place(facts, "journal", state_folder("runs", path, sizeof(path)) ? path : "");
    look_at_place(facts, "recordings", recording_folder(config, path, sizeof(path)) ? path : "");
}

/* ---- logins ---- */

/* One login, fetched on a thread of its own. */
struct fetch_job {
    struct login login;
    const char *config_path;
    pthread_t thread;
    bool is_started;
};

struct fetching {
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

/* which: NULL for the region's view. */
static void add_login(struct fetching *fetching, size_t region, enum survey_use use, size_t index,
                      const struct config_login *which)
{
    const struct config_region *regions = fetching->config->regions.rows;
    struct survey_login *asked = &fetching->asked[fetching->count];
    struct fetch_job *job = &fetching->jobs[fetching->count];
    bool is_operator = use == SURVEY_SYS || use == SURVEY_APP;
    fetching->count++;
    *asked = (struct survey_login){
        .region = region, .use = use, .index = (uint32_t)index, .state = READY_LOGIN_WORKS};
    job->config_path = fetching->config->path;
    job->login.region = &regions[region];
    job->login.which = which;
    job->login.cancel_fd = fetching->cancel_fd;
    if (which != NULL && which->place.line == 0) {
        asked->state = READY_LOGIN_ABSENT;
    } else if (is_operator && fetching->untested != NULL) {
        asked->state = READY_LOGIN_UNTESTED;
        asked->why = fetching->untested;
    }
}

/* As many as add_logins() adds at most. */
static size_t count_logins(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    size_t count = 1;
    for (size_t i = 0; i < config->regions.count; i++) {
        count += 4 + regions[i].nats.operator_login.app.count;
    }
    return count;
}

static void add_logins(struct fetching *fetching)
{
    const struct config_region *regions = fetching->config->regions.rows;
    for (size_t i = 0; i < fetching->config->regions.count; i++) {
        const struct config_nats *nats = &regions[i].nats;
        const struct config_list *apps = &nats->operator_login.app;
        fetching->regions[i] =
            (struct survey_region){.name = regions[i].name,
                                   .role = (enum region_role)regions[i].role,
                                   .has_no_urls = !config_region_has_urls(&regions[i])};
        if (fetching->regions[i].has_no_urls) {
            continue;
        }
        add_login(fetching, i, SURVEY_VIEW, 0, NULL);
        if (!fetching->config->has_no_system_account) {
            add_login(fetching, i, SURVEY_SYS, 0, &nats->operator_login.sys);
        }
        add_login(fetching, i, SURVEY_APP, 0, config_first_login(apps));
        for (size_t k = 1; k < apps->count; k++) {
            add_login(fetching, i, SURVEY_APP, k, (const struct config_login *)apps->rows + k);
        }
        add_login(fetching, i, SURVEY_OBSERVE, 0, config_first_login(&nats->observe));
    }
}

/* All at the same time, so that one slow command costs only itself. */
static void resolve_all(struct fetching *fetching)
{
    for (size_t i = 0; i < fetching->count; i++) {
        struct fetch_job *job = &fetching->jobs[i];
        if (fetching->asked[i].state != READY_LOGIN_WORKS) {
            continue;
        }
        job->is_started = thread_start(&job->thread, resolve_entry, job, NULL) == ST_OK;
        if (!job->is_started) {
            resolve_entry(job);
        }
    }
    for (size_t i = 0; i < fetching->count; i++) {
        struct login *login = &fetching->jobs[i].login;
        struct survey_login *asked = &fetching->asked[i];
        if (fetching->jobs[i].is_started) {
            pthread_join(fetching->jobs[i].thread, NULL);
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

/* ---- all of it ---- */

void check_take_config(const struct config *config, struct ready_facts *facts)
{
    facts->lock_region = config->lock.region;
    facts->keeps_names = config->failover.keeps_names;
    facts->priority = plan_priority_of(config);
    check_find_control_plane(config, &facts->control_plane);
    custom_steps_survey(config, &facts->custom);
    facts->lag_warn_ns = config->objectives.lag_warn_ns;
    facts->stream_rto_ns = config->objectives.stream_rto_ns;
}

enum fs_status check_survey(const struct config *config, const char *untested,
                            const atomic_bool *is_stopping, int cancel_fd,
                            struct ready_facts *facts, struct err *err)
{
    size_t most = count_logins(config);
    struct fetching fetching = {.config = config,
                                .untested = untested,
                                .cancel_fd = cancel_fd,
                                .jobs = calloc(most, sizeof(*fetching.jobs)),
                                .asked = calloc(most, sizeof(*fetching.asked))};
    if (fetching.jobs == NULL || fetching.asked == NULL) {
        free(fetching.jobs);
        free(fetching.asked);
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    check_take_config(config, facts);
    struct check_flip *flip = check_flip_begin(config, facts);
    look_at_places(config, facts);
    add_logins(&fetching);
    resolve_all(&fetching);
    struct survey_options options = {.regions = fetching.regions,
                                     .region_count = config->regions.count,
                                     .logins = fetching.asked,
                                     .login_count = fetching.count,
                                     .has_no_system_account = config->has_no_system_account,
                                     .is_stopping = is_stopping};
    enum fs_status status = survey_run(&options, facts, err);
    for (size_t i = 0; i < fetching.count; i++) {
        login_forget(&fetching.jobs[i].login);
    }
    explicit_bzero(fetching.jobs, most * sizeof(*fetching.jobs));
    free(fetching.jobs);
    free(fetching.asked);
    check_flip_end(flip, is_stopping, facts);
    return status;
}
