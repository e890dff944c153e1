/*
 * session_writes.c - write probes of a session: their logins, connections and subjects.
 *
 * Why:   who takes writes is asked with a login of its own, which may do nothing else.
 * How:   a set of logins beside that of `view`; each that is had becomes a connection. At each tick
 *        the model's subjects are looked at when they changed.
 * Rules: what is not probed is said, once for each reason and set of names.
 * See:   include/farshore/feeds/write_probe.h; docs/CONFIG.md "Write probes"
 */
#include "session_writes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "connect/logins.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/core/view_account.h"
#include "farshore/core/view_subjects.h"
#include "farshore/feeds/write_probe.h"

#define NAMED 5 /* streams that a line names */

/* Why a stream is not probed. */
enum reason {
    REASON_NONE,
    REASON_PARKED,
    REASON_UNFIT,
    REASON_BUCKET,
    REASON_NO_LOGIN,
    REASONS
};

struct session_writes {
    struct session_writes_options options;
    struct write_probe *probe;
    struct logins *logins;
    struct logins *views; /* NULL until an account must be looked up with CONNZ */
    bool has_looked;
    uint64_t revision;      /* of the subjects that are probed, and of the logins' accounts */
    uint64_t said[REASONS]; /* hash of what was said last */
    size_t said_rest;
};

static void note(struct session_writes *writes, enum severity severity, const char *text)
{
    char clean[ERR_TEXT_BYTES];
    text_clean(clean, sizeof(clean), text, strlen(text));
    writes->options.sink.put(
        writes->options.sink.context,
        &(struct event){.type = EVT_NOTE,
                        .u.note = {.severity = severity, .source = "write probe", .text = clean}});
}

/* ---- logins ---- */

static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct session_writes *writes = context;
    struct err err = {0};
    struct nats_feed_region region = login_region(login, source);
    const struct config_list *list = &login->region->nats.observe;
    size_t index = (size_t)(login->which - (const struct config_login *)list->rows);
    if (login->status != ST_OK) {
        char which[32] = "";
        if (list->count > 1) {
            (void)snprintf(which, sizeof(which), "[%zu]", index);
        }
        err_set(&err, login->status, "region %s, login observe%s: %s", login->region->name, which,
                login->err.text);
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
    struct nats_feed_region region = login_region(login, source);
    if (login->status == ST_OK && write_probe_connect_view(writes->probe, &region, &err) != ST_OK) {
        note(writes, SEV_WARN, err.text);
    }
}

static void start_views(void *context)
{
    struct session_writes *writes = context;
    struct err err = {0};
    const struct logins_options views = {.loop = writes->options.loop,
                                         .bridge = writes->options.bridge,
                                         .config = writes->options.config,
                                         .which = LOGINS_VIEW,
                                         .done = view_done,
                                         .context = writes};
    if (logins_start(&writes->views, &views, &err) != ST_OK) {
        note(writes, SEV_WARN, err.text);
    }
}

/* ---- what is probed ---- */

static const char *const reason_texts[REASONS] = {
    [REASON_PARKED] = "only parking subjects were ever seen (fenced before this began)",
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
    if (row->subject == NULL) {
        bool is_bucket =
            strncmp(row->stream, "KV_", 3) == 0 || strncmp(row->stream, "OBJ_", 4) == 0;
        return is_bucket                     ? REASON_BUCKET
               : row->lack == SUBJECT_PARKED ? REASON_PARKED
                                             : REASON_UNFIT;
    }
    const char *key = view_account_key(writes->options.model, row->account);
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
    return view_subjects(writes->options.model, &(struct subject_filter){is_selected, &selection},
                         rows, most);
}

/* "not probed: A, B and 3 more: why"; nothing when there is none, or it was said last. */
static void say_unprobed(struct session_writes *writes, enum reason reason)
{
    struct subject_view rows[NAMED];
    struct strbuf line;
    size_t found = select_rows(writes, reason, rows, NAMED);
    strbuf_init(&line, alloc_heap());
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
        if (hash != 0 && hash != writes->said[reason]) {
            note(writes, reason == REASON_BUCKET ? SEV_INFO : SEV_WARN, line.text);
        }
        writes->said[reason] = hash;
    }
    strbuf_destroy(&line);
}

static void say_rest(struct session_writes *writes, size_t rest)
{
    char line[160];
    if (rest > 0 && writes->said_rest != rest) {
        (void)snprintf(line, sizeof(line),
                       "%zu further streams are not probed: at most %d subjects are", rest,
                       WRITE_PROBE_SUBJECTS);
        note(writes, SEV_WARN, line);
    }
    writes->said_rest = rest;
}

void session_writes_refresh(struct session_writes *writes)
{
    struct subject_view rows[WRITE_PROBE_SUBJECTS];
    struct write_probe_subject subjects[WRITE_PROBE_SUBJECTS];
    if (writes == NULL || writes->probe == NULL) {
        return;
    }
    const struct model *model = writes->options.model;
    uint64_t revision = view_subjects_revision(model) + write_probe_logins_revision(writes->probe);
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
    say_unprobed(writes, REASON_PARKED);
    say_unprobed(writes, REASON_UNFIT);
    say_unprobed(writes, REASON_BUCKET);
    say_unprobed(writes, REASON_NO_LOGIN);
    say_rest(writes, all - count);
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

enum fs_status session_writes_start(struct session_writes **out,
                                    const struct session_writes_options *options, struct err *err)
{
    size_t count = count_logins(options->config);
    if (count == 0) {
        *out = NULL;
        return ST_OK;
    }
    struct session_writes *writes = calloc(1, sizeof(*writes));
    if (writes == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = writes;
    writes->options = *options;
    struct write_probe_options probe = {.loop = options->loop,
                                        .sink = options->sink,
                                        .interval_ns = options->interval_ns,
                                        .connections = count + options->config->regions.count,
                                        .want_view = start_views,
                                        .context = writes};
    struct logins_options logins = {.loop = options->loop,
                                    .bridge = options->bridge,
                                    .config = options->config,
                                    .which = LOGINS_EVERY_OBSERVE,
                                    .done = login_done,
                                    .context = writes};
    enum fs_status status = write_probe_open(&writes->probe, &probe, err);
    return status == ST_OK ? logins_start(&writes->logins, &logins, err) : status;
}

void session_writes_stop(struct session_writes *writes)
{
    if (writes != NULL) {
        logins_stop(writes->logins);
        logins_stop(writes->views);
        write_probe_stop(writes->probe);
    }
}

enum fs_status session_writes_disconnect(struct session_writes *writes, int wait_ms)
{
    if (writes == NULL) {
        return ST_OK;
    }
    enum fs_status status = write_probe_close(writes->probe, wait_ms);
    writes->probe = NULL;
    return status;
}

void session_writes_close(struct session_writes *writes)
{
    if (writes != NULL) {
        logins_close(writes->logins);
        logins_close(writes->views);
        free(writes);
    }
}
