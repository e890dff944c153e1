/*
 * session_handover.c - without an observer, load the last known state from a local recording.
 *
 * Why:   the last console that ran here may be the only process that saw the dead origins.
 * How:   the recording's final model emits the events that an observer would hand over, and they
 *        are put on the bus with their age.
 * Rules: the recording must be of this super-cluster, which a live server's id proves; another
 *        deployment's sequences would give a false loss. Recordings are opened only if a silent
 *        region was never seen. Their contents are untrusted input, like all handed-over state.
 * See:   include/farshore/core/events/handover.h; session_state.c
 */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/log.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/net/worker.h"
#include "farshore/record/player.h"
#include "farshore/session/feed.h"

#define PATH_BYTES 4096
#define OLDEST_NS (24 * 60 * NS_PER_MINUTE)
#define TRIES 16 /* recordings to try; the newest may be of other deployments */

struct handover {
    const struct feed_env *env;
    struct worker *worker;
    bool has_looked;
    atomic_bool is_stopping;
    /* The worker owns these until its `done` callback runs. */
    char folder[PATH_BYTES];
    char own_file[256];  /* this session's own recording */
    struct strbuf alive; /* ids of the servers that answer: " id id " */
    struct strbuf lines;
    int64_t at_ns;
    struct err err;
};

static void put_line(void *context, const struct event *event)
{
    struct strbuf *lines = context;
    event_encode(event, lines);
    strbuf_put_char(lines, '\n');
}

static void put_alive(void *context, const struct event *event)
{
    struct strbuf *alive = context;
    const struct evt_past_server *server = &event->u.past_server;
    if (server->id != NULL && server->age_ns >= 0) {
        strbuf_printf(alive, " %s ", server->id);
    }
}

struct search {
    const char *alive;
    bool is_found;
};

static void put_search(void *context, const struct event *event)
{
    struct search *search = context;
    char id[64];
    if (event->u.past_server.id != NULL) {
        (void)snprintf(id, sizeof(id), " %s ", event->u.past_server.id);
        search->is_found = search->is_found || strstr(search->alive, id) != NULL;
    }
}

static bool is_same(const struct handover *past, const struct model *model)
{
    struct search search = {.alive = past->alive.text};
    hand_over_emit(model, HAND_OVER_SERVERS, &(struct event_sink){&search, put_search});
    return search.is_found;
}

/* Collect the recording's handover events. Returns false if it is of another deployment. */
static bool collect_events(struct handover *past, const struct player *player)
{
    struct event_sink out = {&past->lines, put_line};
    if (!is_same(past, player_model(player))) {
        return false;
    }
    past->at_ns = player_place(player).at_ns;
    for (unsigned part = 0; part < HAND_OVER_PARTS; part++) {
        hand_over_emit(player_model(player), (enum hand_over_part)part, &out);
    }
    return true;
}

static bool read_one(struct handover *past, const char *path)
{
    AUTO(player_close_at) struct player *player = NULL;
    return player_open(path, &player, NULL) == ST_OK &&
           player_seek(player, player_last(player).mono_ns, NULL) == ST_OK &&
           collect_events(past, player);
}

/* Runs on a worker, because the folder may be slow. It may outlive the configuration. */
static void find_recording(void *context)
{
    struct handover *past = context;
    char path[PATH_BYTES];
    char before[sizeof(past->own_file)];
    text_copy(before, sizeof(before), past->own_file);
    for (int i = 0; i < TRIES && !atomic_load(&past->is_stopping); i++) {
        if (recording_newest(past->folder, before, path, sizeof(path), &past->err) != ST_OK ||
            read_one(past, path)) {
            return;
        }
        text_copy(before, sizeof(before), path_name(path));
    }
    (void)err_set(&past->err, ST_NOT_FOUND, "the newest %d recordings are of other deployments",
                  TRIES);
}

static void publish_events(void *context)
{
    struct handover *past = context;
    AUTO_FREE struct event_texts *texts = malloc(sizeof(*texts));
    struct event event;
    int64_t passed_ns = clock_wall_ns() - past->at_ns;
    const char *line = past->lines.text;
    if (past->err.status != ST_OK) {
        log_write(LOG_LEVEL_INFO, "session",
                  "cannot load the last known state from a recording: %s", past->err.text);
    }
    while (texts != NULL && *line != '\0' && passed_ns < OLDEST_NS) {
        size_t length = strcspn(line, "\n");
        if (event_decode(line, length, &event, texts, NULL) == ST_OK &&
            hand_over_age(&event, passed_ns)) {
            past->env->sink.put(past->env->sink.context, &event);
        }
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    strbuf_destroy(&past->lines);
}

static enum fs_status open_handover(const struct feed_env *env, void **out, struct err *err)
{
    if (env->options->is_view_only) {
        return ST_OK;
    }
    struct handover *past = calloc(1, sizeof(*past));
    if (past == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    past->env = env;
    strbuf_init(&past->lines, alloc_heap());
    strbuf_init(&past->alive, alloc_heap());
    *out = past;
    return ST_OK;
}

/* True if a region is SUSPECT to DOWN, and this session has no data from it at all. */
static bool has_unseen_silent_region(const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        bool is_silent = region.verdict >= VERDICT_SUSPECT && region.verdict <= VERDICT_DOWN;
        if (is_silent && region.via == NULL && region.past_ns < 0) {
            return true;
        }
    }
    return false;
}

/* Once the observer's state is known: if a silent region was never seen, read a recording, once. */
static void tick_handover(void *context, const struct feed_env *env)
{
    struct handover *past = context;
    struct observer_view observer;
    struct recorder_view recorder;
    struct err err = {0};
    if (past->has_looked || !session_is_ready(env->session) ||
        !has_unseen_silent_region(env->model)) {
        return;
    }
    past->has_looked = true;
    view_observer(env->model, &observer);
    view_recorder(env->model, &recorder);
    if (observer.host != NULL && observer.state == OBSERVER_ALIVE) {
        return; /* the observer's state is already loaded */
    }
    if (!recording_folder(env->config, past->folder, sizeof(past->folder))) {
        return;
    }
    text_copy(past->own_file, sizeof(past->own_file), recorder.file);
    hand_over_emit(env->model, HAND_OVER_SERVERS, &(struct event_sink){&past->alive, put_alive});
    struct worker_job job = {find_recording, publish_events, past};
    if (worker_start(&past->worker, env->loop_queue, &job, &err) != ST_OK) {
        log_write(LOG_LEVEL_WARN, "session",
                  "cannot load the last known state from a recording: %s", err.text);
    }
}

static enum fs_status join_handover(void *context, int wait_ms)
{
    struct handover *past = context;
    atomic_store(&past->is_stopping, true);
    return worker_leave(past->worker, wait_ms);
}

static void close_handover(void *context)
{
    AUTO_FREE struct handover *past = context;
    strbuf_destroy(&past->lines);
    strbuf_destroy(&past->alive);
}

const struct session_feed feed_handover = {
    .open = open_handover,
    .tick = tick_handover,
    .join = join_handover,
    .close = close_handover,
};
