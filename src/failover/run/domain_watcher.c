/*
 * domain_watcher.c - see domain_watcher.h.
 *
 * Rules: installing the watcher with a login that may update streams is the operator's confirmation.
 *        An idle watcher writes nothing: a journal begins with its first fence, and another one after
 *        a write error.
 * See:   tests/integration/domains/watcher.py
 */
#include "farshore/failover/domain_watcher.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/actions/domain_keeper.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/connect/config_files.h"
#include "farshore/connect/operator.h"

#define OPERATOR "watcher"
#define REASON "the server's watcher fences the origins that a failover has replaced"

struct connections {
    struct config *reloaded; /* NULL for the caller's configuration */
    struct operator_link *link;
    const char *to;
};

struct watcher {
    const struct domain_watcher_options *options;
    struct connections now,
        next; /* next: of a changed configuration; its link is NULL without one */
    struct config_files files;
    int64_t files_ns; /* when to read them again */
    char host[LOCK_WORD_BYTES];
    struct journal *journal;
};

static void print_line(void *context, const char *line)
{
    const struct watcher *watcher = context;
    watcher->options->print(line);
}

static enum fs_status open_journal(void *context, struct journal **out, struct err *err)
{
    struct watcher *watcher = context;
    char run[JOURNAL_RUN_BYTES], folder[FILE_PATH_BYTES];
    const struct plan_step step = {
        .kind = DO_KEEP, .id = DOMAIN_KEEPER_STEP, .title = "fence the replaced origins"};
    const struct journal_head head = {.run = run,
                                      .verb = "keep",
                                      .from = watcher->options->region,
                                      .to = watcher->now.to,
                                      .sentence = watcher->options->region,
                                      .reason = REASON,
                                      .operator_ = OPERATOR,
                                      .host = watcher->host};
    enum fs_status status = ST_OK;
    if (watcher->journal == NULL || journal_error(watcher->journal) != NULL) {
        journal_close(watcher->journal);
        watcher->journal = NULL;
        journal_make_run(run, clock_wall_ns(), head.verb, (unsigned)getpid());
        (void)snprintf(folder, sizeof(folder), "%s/keepers", watcher->options->folder);
        status = journal_begin(&watcher->journal, folder, &head, &step, 1, err);
    }
    *out = watcher->journal;
    return status;
}

/* The region of the other domain; NULL unless both have a domain and a login. */
static const char *find_other(const struct config *config, const char *region)
{
    const struct config_region *regions = config->regions.rows;
    const char *other = NULL;
    bool has_own = false;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (regions[i].domain != NULL && regions[i].nats.operator_login.app.count > 0) {
            bool is_own = strcmp(regions[i].name, region) == 0;
            has_own = has_own || is_own;
            other = is_own ? other : regions[i].name;
        }
    }
    return has_own ? other : NULL;
}

static enum fs_status open_connections(struct connections *out, const struct config *config,
                                       const char *region, struct err *err)
{
    struct config own = *config;
    const struct operator_options servers = {
        .config = &own, .name = OPERATOR, .run = region, .cancel_fd = -1};
    struct err why = {0};
    out->to = find_other(config, region);
    if (out->to == NULL) {
        return err_set(
            err, ST_INVALID,
            "%.200s needs `domain` and an operator.app login for %.64s and for the other "
            "region; `farshore setup gate` prints such a configuration",
            config->path, region);
    }
    own.has_no_system_account = true; /* USER.INFO is enough to identify the accounts */
    return operator_open(&out->link, &servers, &why) == ST_OK
               ? ST_OK
               : err_set(err, ST_INVALID, "%s", why.text);
}

/* The connections follow their logins by themselves, so only changed settings need new ones. */
static void read_files(struct watcher *watcher)
{
    const struct domain_watcher_options *options = watcher->options;
    struct config_files *files = &watcher->files, before = *files;
    char line[2 * ERR_TEXT_BYTES];
    struct config *changed = config_files_reload(files, options->config->path);
    if (changed != NULL && files->settings != before.settings &&
        open_connections(&watcher->next, changed, options->region, &files->problem) == ST_OK) {
        watcher->next.reloaded = changed;
        options->print("reloaded the configuration");
        return;
    }
    config_files_free(changed);
    if (files->problem.status != ST_OK && strcmp(files->problem.text, before.problem.text) != 0) {
        (void)snprintf(line, sizeof(line), "WARNING: the watcher keeps its old settings: %s",
                       files->problem.text);
        options->print(line);
    }
}

static bool is_over(void *context)
{
    struct watcher *watcher = context;
    if (watcher->next.link == NULL && clock_mono_ns() >= watcher->files_ns) {
        read_files(watcher);
        watcher->files_ns = clock_mono_ns() + CONFIG_FILES_POLL_S * NS_PER_S;
    }
    return *watcher->options->is_ending != 0 || watcher->next.link != NULL;
}

static enum fs_status watch(struct watcher *watcher, struct api *api, struct err *err)
{
    const char *region = watcher->options->region;
    const struct permit_grounds grounds = {.sentence = region, .typed = region, .reason = REASON};
    const struct lock_options followed = {.api = api,
                                          .region = watcher->now.to,
                                          .operator_ = OPERATOR,
                                          .host = watcher->host,
                                          .run = "keeper"};
    AUTO(permit_free_at) struct permit *permit = NULL;
    struct lock *lock = NULL;
    enum fs_status status = permit_make(&permit, &grounds, err);
    if (status == ST_OK) {
        status = lock_follow(&lock, &followed, 0, err);
    }
    const struct api_right right = {.permit = permit, .lock = lock};
    const struct domain_keeper_options keeper = {.api = api,
                                                 .right = &right,
                                                 .from = region,
                                                 .to = watcher->now.to,
                                                 .is_over = is_over,
                                                 .report = print_line,
                                                 .open_journal = open_journal,
                                                 .context = watcher};
    if (status == ST_OK) {
        status = domain_keeper_stay(&keeper, err);
    }
    lock_give(lock);
    return status;
}

enum fs_status domain_watcher_run(const struct domain_watcher_options *options, struct err *err)
{
    struct watcher watcher = {.options = options, .files.reader = READER_DOMAIN_WATCHER};
    (void)gethostname(watcher.host, sizeof(watcher.host) - 1);
    (void)config_files_inspect(&watcher.files, options->config);
    enum fs_status status = open_connections(&watcher.next, options->config, options->region, err);
    while (watcher.next.link != NULL) {
        watcher.now = watcher.next;
        watcher.next = (struct connections){0};
        if (status == ST_OK) {
            status = watch(&watcher, operator_api(watcher.now.link), err);
        }
        operator_close(watcher.now.link);
        config_files_free(watcher.now.reloaded);
    }
    journal_close(watcher.journal);
    return status;
}
