/*
 * returning.c - a dead region of a lab returns without taking a write that is not its own any more.
 *
 * Why:   servers start with the subjects that they knew when they died, and a stream that elects its
 *        leader before the news is there takes writes on them.
 * How:   the supervisor starts and ends the processes, their monitoring ports tell what each has
 *        learnt. Nothing is sent to NATS.
 * Rules: what runs already tells where an earlier return ended: one server is the one whose turn it
 *        was, more are beyond being alone, and are only waited for.
 * See:   include/farshore/lab/lab_return.h; docs/OPERATIONS.md "Return"; tests/integration/failback/return_.py
 */
#include "farshore/lab/lab_return.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/json_decode.h"
#include "farshore/lab/lab.h"
#include "lab/env/layout.h"
#include "monitor.h"
#include "up.h"

#define LOOK_NS (200 * NS_PER_MS)
#define ASK_MS 2000
#define PATIENCE_NS (30 * NS_PER_S) /* with a supervisor on a busy machine */
#define STEP_BYTES (LAB_NAME_BYTES + 16)
#define TEXT_BYTES 256
#define NOT_CURRENT "is not current with the meta group"
#define LIST "/jsz?accounts=true&streams=true&config=true"

struct returning {
    const struct lab_return_options *options;
    struct lab_layout layout;
    const struct lab_region *region;
    struct strbuf answer;
    struct err *err;
};

enum node_life {
    LIFE_OFF,
    LIFE_FROZEN,
    LIFE_ON,
};

static void on_status(const struct returning *returning, const char *phase, int node, bool is_done,
                      int64_t began_ns, const char *text)
{
    char step[STEP_BYTES];
    (void)snprintf(step, sizeof(step), "%s:%s", phase,
                   node >= 0 ? returning->layout.nodes[node].name : returning->region->name);
    const struct lab_return_news news = {
        .step = step, .is_done = is_done, .took_ns = clock_mono_ns() - began_ns, .text = text};
    returning->options->on_progress(returning->options->context, &news);
}

static enum fs_status check_over(const struct returning *returning)
{
    return returning->options->is_over(returning->options->context)
               ? err_set(returning->err, ST_AGAIN, "interrupted by a signal")
               : ST_OK;
}

static void pause_a_look(void)
{
    const struct timespec wait = {.tv_nsec = (long)LOOK_NS};
    (void)nanosleep(&wait, NULL);
}

/* ---- processes ---- */

/* Each of them may be said twice: what is so already is left as it is. */
static enum fs_status order(const struct returning *returning, const char *word, int node)
{
    char target[STEP_BYTES * 2];
    char reply[TEXT_BYTES];
    const char *const words[] = {word, target};
    int64_t began_ns = clock_mono_ns();
    enum fs_status status;
    (void)snprintf(target, sizeof(target), "%s%s%s", returning->region->name, node >= 0 ? "/" : "",
                   node >= 0 ? returning->layout.nodes[node].name : "");
    do {
        status = lab_fault(returning->options->dir, 2, words, reply, sizeof(reply), returning->err);
    } while (status == ST_TIMEOUT && clock_mono_ns() - began_ns < PATIENCE_NS);
    return status;
}

static enum fs_status ask_supervisor(const struct returning *returning, char **text)
{
    int64_t began_ns = clock_mono_ns();
    enum fs_status status;
    do {
        status = lab_status(returning->options->dir, text, returning->err);
    } while (status == ST_TIMEOUT && clock_mono_ns() - began_ns < PATIENCE_NS);
    return status;
}

/* Of each of the region's servers; ending ones still run. */
static enum fs_status read_lives(const struct returning *returning, enum node_life *lives)
{
    char *text = NULL;
    enum fs_status status = ask_supervisor(returning, &text);
    for (int i = 0; i < returning->region->node_count; i++) {
        lives[i] = LIFE_OFF;
    }
    for (struct json_list nodes = json_list(json_span_text(text), "nodes");
         json_list_object(&nodes);) {
        char name[LAB_NAME_BYTES] = "";
        (void)json_get_text(nodes.item, "name", name, sizeof(name));
        int at = layout_find_node(&returning->layout, name) - returning->region->first_node;
        if (at >= 0 && at < returning->region->node_count) {
            lives[at] = json_is_text(nodes.item, "state", "running")  ? LIFE_ON
                        : json_is_text(nodes.item, "state", "frozen") ? LIFE_FROZEN
                                                                      : LIFE_OFF;
        }
    }
    free(text);
    return status;
}

static enum fs_status await_end(const struct returning *returning, int node)
{
    enum node_life lives[LAB_NODES_MAX];
    int64_t began_ns = clock_mono_ns();
    while (clock_mono_ns() - began_ns < returning->options->wait_ns) {
        enum fs_status status = read_lives(returning, lives);
        if (status != ST_OK || lives[node - returning->region->first_node] == LIFE_OFF) {
            return status;
        }
        pause_a_look();
    }
    return err_set(returning->err, ST_TIMEOUT, "%s does not exit",
                   returning->layout.nodes[node].name);
}

/* ---- what a server has learnt ---- */

static bool ask(struct returning *returning, int node, const char *path)
{
    return monitor_get(layout_node_port(&returning->layout, node, LAB_PORT_MONITOR), path, ASK_MS,
                       &returning->answer);
}

/* Is it current with the meta group? Its streams are not looked at: alone they have no leader. */
static bool is_current(struct returning *returning, int node)
{
    char version[64] = "";
    (void)json_get_text(json_span_buf(&returning->answer), "version", version, sizeof(version));
    return ask(returning, node, return_health_path(version));
}

/* What it still lacks; empty: nothing. */
static void look(struct returning *returning, int node, char text[TEXT_BYTES])
{
    const struct lab_return_options *options = returning->options;
    struct return_shown shown;
    text[0] = '\0';
    if (!ask(returning, node, "/varz")) {
        text_copy(text, TEXT_BYTES, "does not answer");
    } else if (!is_current(returning, node)) {
        text_copy(text, TEXT_BYTES, NOT_CURRENT);
    } else if (!ask(returning, node, LIST)) {
        text_copy(text, TEXT_BYTES, "does not list its streams");
    } else {
        return_read_shown(returning->answer.text, returning->answer.length, options->streams,
                          options->stream_count, (uint32_t)returning->region->node_count, &shown);
        if (!return_is_shown(&shown)) {
            (void)snprintf(text, TEXT_BYTES, "%s %s; it shows %u of %zu fences",
                           shown.open > 0 ? "has the old subjects of" : "does not list",
                           options->streams[shown.example].stream, shown.fenced,
                           options->stream_count);
        }
    }
}

static enum fs_status end_node(const struct returning *returning, int node)
{
    enum fs_status status = order(returning, "term", node);
    return status == ST_OK ? await_end(returning, node) : status;
}

/* The meta group's leader may have given it up (2.10.27), and goes on when it starts again. */
static enum fs_status restart_stuck(const struct returning *returning, const char *phase, int node,
                                    int64_t began_ns)
{
    enum fs_status status = end_node(returning, node);
    status = status == ST_OK ? order(returning, "start", node) : status;
    if (status == ST_OK) {
        on_status(returning, phase, node, true, began_ns,
                  "it lost contact with the meta group, and was restarted");
    }
    return status;
}

/*
 * Until it knows all that moved. A failure is told, an interruption is not. may_restart: its end elects no leader
 * that has the old subjects.
 */
static enum fs_status await_shown(struct returning *returning, const char *phase, int node,
                                  int64_t began_ns, bool may_restart)
{
    char lack[TEXT_BYTES];
    for (;;) {
        enum fs_status status = check_over(returning);
        if (status != ST_OK) {
            return status;
        }
        look(returning, node, lack);
        if (lack[0] == '\0') {
            return ST_OK;
        }
        if (clock_mono_ns() - began_ns > returning->options->wait_ns) {
            on_status(returning, phase, node, false, began_ns, lack);
            return err_set(returning->err, ST_TIMEOUT, "%s %s", returning->layout.nodes[node].name,
                           lack);
        }
        if (may_restart && strcmp(lack, NOT_CURRENT) == 0 &&
            clock_mono_ns() - began_ns > returning->options->wait_ns / 2) {
            may_restart = false;
            status = restart_stuck(returning, phase, node, began_ns);
            if (status != ST_OK) {
                return status;
            }
        }
        pause_a_look();
    }
}

/* ---- the way ---- */

/* No stream of two replicas or more has a quorum then, so that none takes a write. */
static enum fs_status go_alone(struct returning *returning, int node)
{
    int64_t began_ns = clock_mono_ns();
    enum fs_status status = order(returning, "start", node);
    status = status == ST_OK ? await_shown(returning, "alone", node, began_ns, true) : status;
    if (status == ST_AGAIN) {
        struct returning ending = *returning;
        ending.err = NULL; /* why it stops is said already */
        (void)end_node(&ending, node);
    } else if (status == ST_OK) {
        status = end_node(returning, node);
        if (status == ST_OK) {
            on_status(returning, "alone", node, true, began_ns,
                      "it serves no old stream, and was stopped");
        }
    }
    return status;
}

static enum fs_status go_together(struct returning *returning, const char *phase)
{
    int64_t began_ns = clock_mono_ns();
    int first = returning->region->first_node;
    enum fs_status status = order(returning, "start", -1);
    for (int i = 0; i < returning->region->node_count && status == ST_OK; i++) {
        status = await_shown(returning, phase, first + i, began_ns, true);
        if (status == ST_OK) {
            on_status(returning, phase, first + i, true, began_ns,
                      "it runs, and serves no old stream");
        }
    }
    return status;
}

/* It will learn anew what the meta group has, and knows no stream before. */
static enum fs_status forget_meta(const struct returning *returning, int node)
{
    char conf[LAB_NAME_BYTES + 8];
    char text[8192];
    char folder[LAB_PATH_BYTES * 2];
    size_t length = 0;
    const char *name = returning->layout.nodes[node].name;
    (void)snprintf(conf, sizeof(conf), "%s.conf", name);
    enum fs_status status =
        dir_read(returning->layout.dir, conf, text, sizeof(text), &length, returning->err);
    char *store = status == ST_OK ? strstr(text, "store_dir: \"") : NULL;
    char *end = store != NULL ? strchr(store + 12, '"') : NULL;
    if (end == NULL) {
        return status != ST_OK ? status
                               : err_set(returning->err, ST_INVALID, "%s has no store_dir", conf);
    }
    *end = '\0';
    (void)snprintf(folder, sizeof(folder), "%s/jetstream/%s/_js_", store + 12,
                   layout_account_key(&returning->layout, LAB_SYSTEM_ACCOUNT));
    return dir_remove_tree(folder, "_meta_", returning->err);
}

static enum fs_status go_without_meta(struct returning *returning)
{
    int first = returning->region->first_node;
    enum fs_status status = ST_OK;
    for (int i = 0; i < returning->region->node_count && status == ST_OK; i++) {
        int64_t began_ns = clock_mono_ns();
        status = check_over(returning);
        status = status == ST_OK ? end_node(returning, first + i) : status;
        status = status == ST_OK ? forget_meta(returning, first + i) : status;
        if (status == ST_OK) {
            on_status(returning, "forget", first + i, true, began_ns,
                      "its copy of the meta group's state was removed");
        }
    }
    return status == ST_OK ? go_together(returning, "together") : status;
}

/* More than one runs: what they know must have come to them before the others join. */
static enum fs_status go_late(struct returning *returning, const enum node_life *lives)
{
    int64_t began_ns = clock_mono_ns();
    int first = returning->region->first_node;
    enum fs_status status = ST_OK;
    on_status(
        returning, "late", -1, true, began_ns,
        "the region's servers are already running, so they cannot be started one by one: waiting "
        "for them");
    for (int i = 0; i < returning->region->node_count && status == ST_OK; i++) {
        if (lives[i] == LIFE_ON) {
            status = await_shown(returning, "late", first + i, began_ns, false);
        }
    }
    return status == ST_OK ? go_together(returning, "together") : status;
}

static enum fs_status go_each(struct returning *returning, const enum node_life *lives)
{
    int first = returning->region->first_node;
    enum fs_status status = ST_OK;
    for (int turn = 0; turn < 2; turn++) { /* one that runs already goes first */
        for (int i = 0; i < returning->region->node_count && status == ST_OK; i++) {
            if ((lives[i] == LIFE_ON) == (turn == 0)) {
                status = go_alone(returning, first + i);
            }
        }
    }
    return status == ST_OK ? go_together(returning, "together") : status;
}

/* A frozen server would go on with what it knew then. */
static enum fs_status end_frozen(const struct returning *returning, enum node_life *lives)
{
    int first = returning->region->first_node;
    enum fs_status status = ST_OK;
    for (int i = 0; i < returning->region->node_count && status == ST_OK; i++) {
        if (lives[i] == LIFE_FROZEN) {
            status = order(returning, "kill", first + i);
            status = status == ST_OK ? await_end(returning, first + i) : status;
            lives[i] = LIFE_OFF;
        }
    }
    /* The region's Kubernetes cluster knows nothing of streams, so it may simply go on. */
    return status == ST_OK && returning->layout.has_kubernetes ? order(returning, "cont", -1)
                                                               : status;
}

static enum fs_status go(struct returning *returning)
{
    enum node_life lives[LAB_NODES_MAX] = {LIFE_OFF};
    const struct lab_return_options *options = returning->options;
    int running = 0;
    bool is_single = false;
    enum fs_status status = read_lives(returning, lives);
    status = status == ST_OK ? end_frozen(returning, lives) : status;
    for (int i = 0; status == ST_OK && i < returning->region->node_count; i++) {
        running += lives[i] == LIFE_ON ? 1 : 0;
    }
    for (size_t i = 0; i < options->stream_count; i++) {
        is_single = is_single || options->streams[i].replicas == 1;
    }
    if (status != ST_OK) {
        return status;
    }
    return running > 1 ? go_late(returning, lives)
           : is_single ? go_without_meta(returning)
                       : go_each(returning, lives);
}

enum fs_status lab_return(const struct lab_return_options *options, struct err *err)
{
    char dir[LAB_PATH_BYTES];
    struct returning returning = {.options = options, .err = err};
    enum fs_status status = up_resolve_dir(options->dir, dir, sizeof(dir), err);
    status = status == ST_OK ? layout_load(dir, &returning.layout, err) : status;
    int region = status == ST_OK ? layout_find_region(&returning.layout, options->region) : -1;
    if (status != ST_OK || region < 0) {
        return status != ST_OK ? status
                               : err_set(err, ST_INVALID, "the lab has no %s", options->region);
    }
    returning.region = &returning.layout.regions[region];
    strbuf_init(&returning.answer, alloc_heap());
    status = go(&returning);
    strbuf_destroy(&returning.answer);
    return status;
}
