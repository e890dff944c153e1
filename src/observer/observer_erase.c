/*
 * observer_erase.c - run the eraser (actions/eraser.h) on a thread and connections of its own.
 *
 * How:   the model's samples show which mirrors may have removed messages. Without any, no request is sent and
 *        no connection is opened. The eraser takes no turn on the jobs' thread, because a snapshot may take an hour,
 *        and an account can fill in a minute.
 * See:   docs/tasks/repair.md "Removed messages"; tests/integration/setup/erase_removed.py
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/actions/eraser.h"
#include "farshore/actions/hole_sampler.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/state_folder.h"
#include "farshore/connect/operator.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/formats/observer_warning.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_copies.h"
#include "farshore/feeds/state_store.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"
#include "job.h"

#define REASON "the observer's copies.keep_deleted"
#define CONFIRMATION "yes"
#define SAMPLE_NS NS_PER_S     /* the caller's tick adds up to a second */
#define RETRY_NS NS_PER_MINUTE /* after the logins could not be read */
#define EARLY_SHOWN_NS (24 * 60 * NS_PER_MINUTE)

constexpr int64_t WATCH_NS = 7 * NS_PER_S; /* for a poll of the streams, and then a turn */

struct observer_erase {
    const struct config *config;
    struct session *session;
    bool is_open; /* false: there was no memory, and the observer runs without the eraser */
    char user[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES], folder[FILE_PATH_BYTES];
    char shown_early[OBSERVER_WARNING_BYTES];
    int64_t shown_until_ns;
    int64_t free_since_ns;   /* turns have been allowed since then; 0 while they are not */
    int64_t watched_from_ns; /* the start of the latest WATCH_NS in which they were; 0: none */
    int cancel_fd;
    pthread_t thread;
    bool is_running; /* then the members after has_ended are the thread's */
    atomic_bool is_paused, has_ended;
    struct eraser *eraser;
    struct hole_sampler *sampler;
    struct permit *permit;
    struct operator_link *link;
    struct eraser_mirror *mirrors;
    size_t mirror_count, mirror_capacity, server_count;
    struct strbuf info, warnings;
    char early[OBSERVER_WARNING_BYTES];
    struct err login_error;
    int64_t due_ns, eraser_due_ns;
};

static enum fs_status open_erase(void *state, const struct job_env *env, struct err *)
{
    const struct permit_grounds grounds = {
        .sentence = CONFIRMATION, .typed = CONFIRMATION, .reason = REASON};
    char host[LOCK_WORD_BYTES] = "";
    struct observer_erase *self = state;
    self->config = env->config;
    self->session = env->session;
    self->cancel_fd = system_event_open();
    strbuf_init(&self->info, alloc_heap());
    strbuf_init(&self->warnings, alloc_heap());
    (void)gethostname(host, sizeof(host) - 1);
    (void)text_clean(self->host, sizeof(self->host), host, strlen(host));
    user_name_read(self->user, sizeof(self->user));
    if (!state_folder(ERASER_JOURNALS_FOLDER, self->folder, sizeof(self->folder))) {
        self->folder[0] = '\0';
    }
    self->eraser = eraser_open();
    self->sampler = hole_sampler_open();
    self->is_open = self->eraser != NULL && self->sampler != NULL &&
                    permit_make(&self->permit, &grounds, NULL) == ST_OK;
    return ST_OK;
}

/* ---- on the thread ---- */

static bool connect_logins(struct observer_erase *self)
{
    const struct operator_options options = {.config = self->config,
                                             .name = self->user,
                                             .run = "eraser",
                                             .is_observer = true,
                                             .cancel_fd = self->cancel_fd};
    struct err err = {0};
    if (self->link == NULL && operator_open(&self->link, &options, &err) != ST_OK &&
        strcmp(err.text, self->login_error.text) != 0) {
        self->login_error = err;
        strbuf_printf(&self->warnings, "the mirrors keep removed messages: %s\n",
                      err.status == ST_NOT_FOUND ? "the configuration has no nats.observe login"
                                                 : err.text);
    }
    return self->link != NULL;
}

static int64_t take_turn(struct observer_erase *self)
{
    const struct config_region *lock = session_lock_region(self->config);
    const struct eraser_turn turn = {
        .api = operator_api(self->link),
        .permit = self->permit,
        .lock_region = lock != NULL ? lock->name : NULL,
        .mirrors = self->mirrors,
        .mirror_count = self->mirror_count,
        .server_count = self->config->has_no_system_account ? 0 : self->server_count,
        .keep_ns = self->config->copies.keep_deleted_ns,
        .is_paused = &self->is_paused,
        .journal_folder = self->folder[0] != '\0' ? self->folder : NULL,
        .head = {.verb = "setup",
                 .sentence = CONFIRMATION,
                 .reason = REASON,
                 .operator_ = self->user,
                 .host = self->host},
        .info = &self->info,
        .warnings = &self->warnings,
        .early = self->early};
    hole_sampler_take_turn(self->sampler, &turn);
    if (clock_mono_ns() >= self->eraser_due_ns) {
        int64_t pause_ns = eraser_take_turn(self->eraser, &turn);
        self->eraser_due_ns = clock_mono_ns() + pause_ns;
    }
    return wide_least(SAMPLE_NS, self->eraser_due_ns - clock_mono_ns());
}

static void *turn_entry(void *context)
{
    struct observer_erase *self = context;
    int64_t pause_ns = connect_logins(self) ? take_turn(self) : RETRY_NS;
    self->due_ns = clock_mono_ns() + pause_ns;
    atomic_store(&self->has_ended, true);
    return NULL;
}

/* ---- on the loop ---- */

static void add_mirror(struct observer_erase *self, const struct model *model,
                       const struct surplus_view *surplus)
{
    if (self->mirror_count == self->mirror_capacity) {
        size_t capacity = 2 * self->mirror_capacity + 8;
        struct eraser_mirror *mirrors = reallocarray(self->mirrors, capacity, sizeof(*mirrors));
        if (mirrors == NULL) {
            return;
        }
        self->mirrors = mirrors;
        self->mirror_capacity = capacity;
    }
    struct eraser_mirror *mirror = &self->mirrors[self->mirror_count++];
    text_copy(mirror->account, sizeof(mirror->account), surplus->account);
    text_copy(mirror->account_key, sizeof(mirror->account_key),
              view_account_key(model, surplus->account));
    text_copy(mirror->name, sizeof(mirror->name), surplus->stream);
    text_copy(mirror->region, sizeof(mirror->region), surplus->region);
    text_copy(mirror->origin, sizeof(mirror->origin), surplus->origin);
    text_copy(mirror->origin_region, sizeof(mirror->origin_region), surplus->origin_region);
    mirror->digest = surplus->digest;
    mirror->is_of_queue = surplus->is_of_queue;
    mirror->is_origin_steady = self->watched_from_ns != 0 &&
                               clock_mono_ns() - surplus->steady_for_ns <= self->watched_from_ns;
}

static void take_hints(struct observer_erase *self, const struct model *model)
{
    const struct config_list *archives = &self->config->copies.archives;
    const struct stream_priority spared = {archives->rows, archives->count};
    struct surplus_view surplus;
    self->mirror_count = self->server_count = 0;
    for (size_t at = 0; view_surplus(model, &spared, &at, &surplus);) {
        add_mirror(self, model, &surplus);
    }
    for (size_t i = 0; self->mirror_count > 0 && i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        self->server_count += server.state == SERVER_UP ? 1 : 0;
    }
}

static void log_lines(struct observer_erase *self, enum severity severity, struct strbuf *lines)
{
    char line[2 * ERR_TEXT_BYTES];
    for (const char *at = lines->text; *at != '\0'; at += strspn(at, "\n")) {
        size_t length = strcspn(at, "\n");
        (void)text_clean(line, sizeof(line), at, length);
        job_note(self->session, &job_erase, severity, line);
        at += length;
    }
    strbuf_reset(lines);
}

static void take_early(struct observer_erase *self)
{
    if (self->early[0] != '\0') {
        (void)text_clean(self->shown_early, sizeof(self->shown_early), self->early,
                         strlen(self->early));
        self->shown_until_ns = clock_mono_ns() + EARLY_SHOWN_NS;
        self->early[0] = '\0';
    }
}

static void note_watch(struct observer_erase *self, bool may_erase)
{
    int64_t now_ns = clock_mono_ns();
    if (!may_erase) {
        self->free_since_ns = 0;
    } else if (self->free_since_ns == 0) {
        self->free_since_ns = now_ns;
    } else if (now_ns - self->free_since_ns >= WATCH_NS) {
        self->watched_from_ns = now_ns - WATCH_NS;
    }
}

/* Without may_erase, a turn in progress sends nothing more. */
static void advance(struct observer_erase *self, const struct model *model, bool may_erase)
{
    note_watch(self, may_erase);
    /* A turn that was paused stays so, because its comparisons are from before the cause. */
    if (self->is_running && !may_erase) {
        atomic_store(&self->is_paused, true);
    }
    if (self->is_running && atomic_load(&self->has_ended)) {
        pthread_join(self->thread, NULL);
        self->is_running = false;
        log_lines(self, SEV_INFO, &self->info);
        log_lines(self, SEV_WARN, &self->warnings);
        take_early(self);
    }
    if (self->is_running || !may_erase || clock_mono_ns() < self->due_ns) {
        return;
    }
    take_hints(self, model);
    atomic_store(&self->is_paused, false);
    atomic_store(&self->has_ended, false);
    self->is_running =
        self->mirror_count > 0 && thread_start(&self->thread, turn_entry, self, NULL) == ST_OK;
}

static void tick_erase(void *state, const struct job_env *env, const struct job_moment *now)
{
    struct observer_erase *self = state;
    if (!self->is_open) {
        return;
    }
    advance(self, env->model, now->is_free && !now->has_unfinished_move && !now->is_locked);
    const char *early = clock_mono_ns() < self->shown_until_ns ? self->shown_early : "";
    state_store_warn(session_store(env->session), WARNING_ERASED_EARLY, early);
}

/* Waits for the requests in flight. */
static void close_erase(void *state)
{
    struct observer_erase *self = state;
    if (self->is_running) {
        atomic_store(&self->is_paused, true);
        system_event_raise(self->cancel_fd);
        pthread_join(self->thread, NULL);
    }
    operator_close(self->link);
    eraser_close(self->eraser);
    hole_sampler_close(self->sampler);
    permit_free(self->permit);
    file_close(self->cancel_fd);
    strbuf_destroy(&self->info);
    strbuf_destroy(&self->warnings);
    free(self->mirrors);
}

const struct observer_job job_erase = {
    .name = "mirrors",
    .state_bytes = sizeof(struct observer_erase),
    .open = open_erase,
    .tick = tick_erase,
    .close = close_erase,
};
