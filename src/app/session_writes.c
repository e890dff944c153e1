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

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/core/view_subjects.h"
#include "farshore/feeds/write_probe.h"
#include "logins.h"

#define NAMED 5 /* streams that a line names */
#define ROWS_MOST (WRITE_PROBE_SUBJECTS + 64)

struct session_writes {
    struct session_writes_options options;
    struct write_probe *probe;
    struct logins *logins;
    bool has_looked;
    uint64_t revision;                /* of the subjects that are probed */
    uint64_t said[SUBJECT_UNFIT + 2]; /* hash of what was said last, by reason */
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
    if (login->status != ST_OK) {
        err_set(&err, login->status, "region %s, login observe: %s", login->region->name,
                login->err.text);
        note(writes, SEV_WARN, err.text);
    } else if (write_probe_connect(writes->probe, &region, &err) != ST_OK) {
        note(writes, SEV_WARN, err.text);
    }
}

/* ---- what is probed ---- */

static const char *lack_text(enum subject_lack lack)
{
    switch (lack) {
    case SUBJECT_PARKED:
        return "only parking subjects were ever seen (fenced before this began)";
    case SUBJECT_UNFIT:
        return "their first subject is too long or no plain text";
    case SUBJECT_KNOWN:
    case SUBJECT_UNSEEN:
        break;
    }
    return "";
}

/* "not probed: A, B and 3 more: why"; nothing when there is none, or it was said last. */
static void say_lack(struct session_writes *writes, const struct subject_view *rows, size_t count,
                     enum subject_lack lack)
{
    struct strbuf line;
    size_t found = 0;
    strbuf_init(&line, alloc_heap());
    for (size_t i = 0; i < count; i++) {
        if (rows[i].lack == lack && found++ < NAMED) {
            strbuf_put(&line, found > 1 ? ", " : "not probed: ");
            strbuf_put(&line, rows[i].stream);
        }
    }
    if (found > NAMED) {
        strbuf_printf(&line, " and %zu more", found - NAMED);
    }
    strbuf_printf(&line, ": %s", lack_text(lack));
    if (!line.has_failed) {
        uint64_t hash = found == 0 ? 0 : hash_finish(hash_text(HASH_SEED, line.text)) | 1;
        if (hash != 0 && hash != writes->said[lack]) {
            note(writes, SEV_WARN, line.text);
        }
        writes->said[lack] = hash;
    }
    strbuf_destroy(&line);
}

/* Streams beyond the limit, with and without a subject: how many of them would be probed, nobody
 * looked. */
static void say_rest(struct session_writes *writes, size_t rest)
{
    char line[160];
    uint64_t *said = &writes->said[SUBJECT_UNFIT + 1];
    if (rest > 0 && *said != rest) {
        (void)snprintf(line, sizeof(line),
                       "%zu further streams are not probed: at most %d subjects are", rest,
                       WRITE_PROBE_SUBJECTS);
        note(writes, SEV_WARN, line);
    }
    *said = rest;
}

void session_writes_refresh(struct session_writes *writes)
{
    struct subject_view rows[ROWS_MOST];
    struct write_probe_subject subjects[WRITE_PROBE_SUBJECTS];
    size_t kept = 0;
    size_t rest = 0;
    if (writes == NULL ||
        (writes->has_looked && writes->revision == view_subjects_revision(writes->options.model))) {
        return;
    }
    writes->has_looked = true;
    writes->revision = view_subjects_revision(writes->options.model);
    size_t all = view_subjects(writes->options.model, rows, ROWS_MOST);
    size_t count = all < ROWS_MOST ? all : ROWS_MOST;
    for (size_t i = 0; i < count; i++) {
        if (rows[i].subject != NULL && kept < WRITE_PROBE_SUBJECTS) {
            subjects[kept++] = (struct write_probe_subject){
                .account = rows[i].account, .stream = rows[i].stream, .subject = rows[i].subject};
        } else if (rows[i].subject != NULL) {
            rest++;
        }
    }
    write_probe_set(writes->probe, subjects, kept);
    say_lack(writes, rows, count, SUBJECT_PARKED);
    say_lack(writes, rows, count, SUBJECT_UNFIT);
    say_rest(writes, rest + (all - count));
}

/* ---- begin and end ---- */

static bool is_wanted(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (regions[i].nats.observe.count != 0) {
            return true;
        }
    }
    return false;
}

enum fs_status session_writes_start(struct session_writes **out,
                                    const struct session_writes_options *options, struct err *err)
{
    if (!is_wanted(options->config)) {
        *out = NULL;
        return ST_OK;
    }
    struct session_writes *writes = calloc(1, sizeof(*writes));
    if (writes == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = writes;
    writes->options = *options;
    struct write_probe_options probe = {
        .loop = options->loop, .sink = options->sink, .interval_ns = options->interval_ns};
    struct logins_options logins = {.loop = options->loop,
                                    .bridge = options->bridge,
                                    .config = options->config,
                                    .which = logins_observe,
                                    .done = login_done,
                                    .context = writes};
    enum fs_status status = write_probe_open(&writes->probe, &probe, err);
    return status == ST_OK ? logins_start(&writes->logins, &logins, err) : status;
}

void session_writes_stop(struct session_writes *writes)
{
    if (writes != NULL) {
        logins_stop(writes->logins);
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
        free(writes);
    }
}
