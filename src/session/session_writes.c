/*
 * session_writes.c - a session's write probes: their logins, connections and subjects.
 *
 * Why:   finding the stream that accepts writes needs a login of its own, with minimal permissions.
 * How:   each `observe` login becomes a connection. The probed subjects are updated at a tick if
 *        the model's subjects have changed.
 * Rules: streams that are not probed are reported once for each reason and set of names.
 * See:   include/farshore/feeds/write_probe.h; docs/reference/configuration.md "Write probes"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/connect/logins.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account.h"
#include "farshore/feeds/write_probe.h"
#include "farshore/session/feed.h"

#define NAMED 5                    /* most streams to name in one line */
#define GATHER_NS (10 * NS_PER_MS) /* far less than a frame or a tick */

/* Why a stream is not probed. */
enum reason {
    REASON_NONE,
    REASON_PARKED,
    REASON_UNFIT,
    REASON_BUCKET,
    REASON_NO_LOGIN,
    REASON_MQTT, /* not reported: the servers write to these streams themselves */
    REASONS
};

struct session_writes {
    const struct feed_env *env;
    struct write_probe *probe;
    struct logins *logins;
    struct logins *views; /* NULL until an account must be looked up */
    bool has_looked;
    uint64_t streams_revision, subjects_revision; /* the second as of the first */
    uint64_t revision;        /* of the subjects that are probed, and of the logins' accounts */
    uint64_t logged[REASONS]; /* hash of the last line logged */
    size_t logged_rest;
};

static void note(struct session_writes *writes, enum severity severity, const char *text)
{
    char clean[ERR_TEXT_BYTES];
    text_clean(clean, sizeof(clean), text, strlen(text));
    writes->env->sink.put(
        writes->env->sink.context,
        &(struct event){
            .type = EVT_NOTE,
            .u.note = {.severity = severity, .source = NOTE_OF_WRITE_PROBE, .text = clean}});
}

/* ---- logins ---- */

static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct session_writes *writes = context;
    struct err err = {0};
    struct nats_endpoint region = login_shared_region(login, source);
    const struct config_list *list = &login->region->nats.observe;
    size_t index = (size_t)(login->which - (const struct config_login *)list->rows);
    if (login->status != ST_OK) {
        char which[32] = "";
        if (list->count > 1) {
            (void)snprintf(which, sizeof(which), "[%zu]", index);
        }
        (void)err_set(&err, login->status, "region %s, login observe%s: %s", login->region->name,
                      which, login->err.text);
        note(writes, SEV_WARN, err.text);
    } else if (write_probe_connect(writes->probe, &region, index, list->count, &err) != ST_OK) {
        note(writes, SEV_WARN, err.text);
    }
}

/* The session reports a view login that cannot be fetched. */
static void view_done(void *context, const struct login *login,
                      const struct nats_login_source *source)
{
    struct session_writes *writes = context;
    struct err err = {0};
    struct nats_endpoint region = login_region(login, source);
    if (login->status == ST_OK && write_probe_connect_view(writes->probe, &region, &err) != ST_OK) {
        note(writes, SEV_WARN, err.text);
    }
}

static void start_views(void *context)
{
    struct session_writes *writes = context;
    struct err err = {0};
    const struct logins_options views = {.loop = writes->env->loop,
                                         .loop_queue = writes->env->loop_queue,
                                         .config = writes->env->config,
                                         .which = LOGINS_VIEW,
                                         .done = view_done,
                                         .context = writes};
    if (writes->views == NULL && logins_start(&writes->views, &views, &err) != ST_OK) {
        note(writes, SEV_WARN, err.text);
    }
}

/* ---- what is probed ---- */

static const char *const reason_texts[REASONS] = {
    [REASON_PARKED] = "they were fenced before farshore started, so their subjects are unknown",
    [REASON_UNFIT] = "their first subject is too long, is not plain ASCII, or begins with $",
    [REASON_BUCKET] = "KV buckets and object stores are never probed",
    [REASON_NO_LOGIN] = "every observe login is in another account; add one under nats.observe",
};

struct selection {
    const struct session_writes *writes;
    enum reason reason;
};

static enum reason reason_of(const struct session_writes *writes, const struct subject_view *row)
{
    if (mqtt_is_stream(row->stream)) {
        return REASON_MQTT;
    }
    if (row->subject == NULL) {
        bool is_bucket =
            strncmp(row->stream, "KV_", 3) == 0 || strncmp(row->stream, "OBJ_", 4) == 0;
        return is_bucket                     ? REASON_BUCKET
               : row->lack == SUBJECT_PARKED ? REASON_PARKED
                                             : REASON_UNFIT;
    }
    const char *key = view_account_key(writes->env->model, row->account);
    return write_probe_lacks_login(writes->probe, key) ? REASON_NO_LOGIN : REASON_NONE;
}

static bool is_selected(const void *context, const struct subject_view *row)
{
    const struct selection *selection = context;
    return reason_of(selection->writes, row) == selection->reason;
}

static size_t select_rows(const struct session_writes *writes, enum reason reason,
                          struct subject_view *rows, size_t most)
{
    const struct selection selection = {writes, reason};
    return view_subjects(writes->env->model, &(struct subject_filter){is_selected, &selection},
                         rows, most);
}

/* Log "not probed: A, B and 3 more: why" if there are such streams and the line has changed. */
static void log_unprobed(struct session_writes *writes, enum reason reason)
{
    struct subject_view rows[NAMED];
    size_t found = select_rows(writes, reason, rows, NAMED);
    TEXT_BUF(line);
    for (size_t i = 0; i < found && i < NAMED; i++) {
        strbuf_put(&line, i > 0 ? ", " : "not probed: ");
        if (reason == REASON_NO_LOGIN) {
            strbuf_printf(&line, "%s/", rows[i].account);
        }
        strbuf_put(&line, rows[i].stream);
    }
    if (found > NAMED) {
        strbuf_printf(&line, " and %zu more", found - NAMED);
    }
    strbuf_printf(&line, ": %s", reason_texts[reason]);
    if (!line.has_failed) {
        uint64_t hash = found == 0 ? 0 : hash_finish(hash_text(HASH_SEED, line.text)) | 1;
        if (hash != 0 && hash != writes->logged[reason]) {
            note(writes, reason == REASON_BUCKET ? SEV_INFO : SEV_WARN, line.text);
        }
        writes->logged[reason] = hash;
    }
}

static void log_over_limit(struct session_writes *writes, size_t rest)
{
    char line[160];
    if (rest > 0 && writes->logged_rest == 0) {
        (void)snprintf(line, sizeof(line), "not all streams are probed: the limit is %d subjects",
                       WRITE_PROBE_SUBJECTS);
        note(writes, SEV_INFO, line);
    }
    writes->logged_rest = rest;
}

static struct write_target describe(void *context, const char *region, const char *account,
                                    const char *stream)
{
    const struct session_writes *writes = context;
    return write_target_of(writes->env->model, region, account, stream);
}

/* Update the probed subjects if the model's subjects or the logins have changed. */
static void tick_writes(void *context, const struct feed_env *env)
{
    struct session_writes *writes = context;
    struct subject_view rows[WRITE_PROBE_SUBJECTS];
    struct write_probe_subject subjects[WRITE_PROBE_SUBJECTS];
    if (writes->probe == NULL) {
        return;
    }
    const struct model *model = env->model;
    write_probe_set_calm(writes->probe, view_is_calm(model) && !session_is_planning(env->session));
    if (!writes->has_looked || writes->streams_revision != model_mirrors_revision(model)) {
        writes->streams_revision = model_mirrors_revision(model);
        writes->subjects_revision = view_subjects_revision(model); /* reads every stream */
    }
    uint64_t revision = writes->subjects_revision + write_probe_logins_revision(writes->probe);
    if (writes->has_looked && writes->revision == revision) {
        return;
    }
    writes->has_looked = true;
    writes->revision = revision;
    size_t all = select_rows(writes, REASON_NONE, rows, WRITE_PROBE_SUBJECTS);
    size_t count = all < WRITE_PROBE_SUBJECTS ? all : WRITE_PROBE_SUBJECTS;
    for (size_t i = 0; i < count; i++) {
        subjects[i] =
            (struct write_probe_subject){.account = rows[i].account,
                                         .account_key = view_account_key(model, rows[i].account),
                                         .stream = rows[i].stream,
                                         .subject = rows[i].subject};
    }
    write_probe_set(writes->probe, subjects, count);
    log_unprobed(writes, REASON_PARKED);
    log_unprobed(writes, REASON_UNFIT);
    log_unprobed(writes, REASON_BUCKET);
    log_unprobed(writes, REASON_NO_LOGIN);
    log_over_limit(writes, all - count);
}

/* ---- begin and end ---- */

static size_t count_logins(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    size_t count = 0;
    for (size_t i = 0; i < config->regions.count; i++) {
        count += regions[i].nats.observe.count;
    }
    return count;
}

static enum fs_status open_writes(const struct feed_env *env, void **out, struct err *err)
{
    size_t count = count_logins(env->config);
    if (count == 0 || env->options->has_no_writes) {
        return ST_OK;
    }
    struct session_writes *writes = calloc(1, sizeof(*writes));
    if (writes == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = writes;
    writes->env = env;
    bool is_across_domains = config_is_across_domains(env->config);
    struct write_probe_options probe = {.loop = env->loop,
                                        .sink = env->sink,
                                        .interval_ns = env->interval_ns,
                                        .gather_ns = GATHER_NS,
                                        .mode = (enum write_mode)env->config->write_probes,
                                        .is_across_domains = is_across_domains,
                                        .reports_usage = !is_across_domains,
                                        .connections = count + env->config->regions.count,
                                        .want_view = start_views,
                                        .describe = describe,
                                        .context = writes};
    struct logins_options logins = {.loop = env->loop,
                                    .loop_queue = env->loop_queue,
                                    .config = env->config,
                                    .which = LOGINS_EVERY_OBSERVE,
                                    .done = login_done,
                                    .context = writes};
    TRY(write_probe_open(&writes->probe, &probe, err));
    return logins_start(&writes->logins, &logins, err);
}

static void stop_writes(void *context)
{
    struct session_writes *writes = context;
    logins_stop(writes->logins);
    logins_stop(writes->views);
    write_probe_stop(writes->probe);
}

static enum fs_status disconnect_writes(void *context, int wait_ms)
{
    struct session_writes *writes = context;
    enum fs_status status = write_probe_close(writes->probe, wait_ms);
    writes->probe = NULL;
    return status;
}

static void close_writes(void *context)
{
    AUTO_FREE struct session_writes *writes = context;
    logins_close(writes->logins);
    logins_close(writes->views);
}

/*
 * No guard needs the first write probes: one could reach a DOWN region only through a gateway or a
 * connection of ours, and agreement requires both to be down. `status` lists their results.
 */
static bool hurry_writes(void *context, const struct agreement *agreement, enum agreement_use use)
{
    struct session_writes *writes = context;
    const struct config *config = writes->env->config;
    const struct config_region *regions = config->regions.rows;
    if (use != AGREE_FOR_STATUS || writes->probe == NULL) {
        return true;
    }
    tick_writes(writes, writes->env);
    /* The model's first regions are the configured ones, in their order. */
    for (size_t i = 0; i < config->regions.count; i++) {
        if (agreement->observed[i].verdict == VERDICT_OK && config_region_has_urls(&regions[i]) &&
            write_probe_count_done(writes->probe, regions[i].name) <
                regions[i].nats.observe.count) {
            return false;
        }
    }
    return true;
}

static bool needs_time(const void *context)
{
    const struct session_writes *writes = context;
    return writes->probe != NULL && write_probe_awaits_results(writes->probe);
}

const struct session_feed feed_writes = {
    .open = open_writes,
    .hurry = hurry_writes,
    .needs_time = needs_time,
    .tick = tick_writes,
    .stop = stop_writes,
    .disconnect = disconnect_writes,
    .close = close_writes,
};
