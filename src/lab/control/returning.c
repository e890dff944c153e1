/*
 * returning.c - restart a dead region of a lab without split-brain writes.
 *
 * Why:   servers start with their old subjects, and a stream that elects a leader before its fence
 *        has arrived accepts writes.
 * How:   the supervisor starts and stops the servers, and their monitoring ports show what each has
 *        learned. Nothing is sent to NATS.
 * Rules: the running servers show where an earlier return stopped. A single one was in its turn
 *        alone; if several run, they can only be waited for.
 * See:   include/farshore/lab/lab_return.h; docs/variants/no-gates.md "Bring the region back without gates";
 *        tests/integration/failback/return_.py
 */
#include "farshore/lab/lab_return.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/lab/lab.h"
#include "lab/env/layout.h"
#include "monitor.h"
#include "up.h"

#define POLL_NS (200 * NS_PER_MS)
#define REQUEST_MS 2000
#define RETRY_NS (30 * NS_PER_S) /* for the supervisor on a busy machine */
#define STEP_BYTES (LAB_NAME_BYTES + 16)
#define TEXT_BYTES 256
#define NOT_CURRENT "is not current with the meta group"
#define LIST "/jsz?accounts=true&streams=true&config=true"

struct return_ctx {
    const struct lab_return_options *options;
    struct lab_layout layout;
    const struct lab_region *region;
    struct strbuf answer;
    struct err *err;
};

enum server_state {
    SERVER_OFF,
    SERVER_FROZEN,
    SERVER_ON,
};

static void report_progress(const struct return_ctx *return_ctx, const char *phase, int node,
                            bool is_done, int64_t began_ns, const char *text)
{
    char step[STEP_BYTES];
    (void)snprintf(step, sizeof(step), "%s:%s", phase,
                   node >= 0 ? return_ctx->layout.nodes[node].name : return_ctx->region->name);
    const struct lab_return_progress progress = {
        .step = step, .is_done = is_done, .took_ns = clock_mono_ns() - began_ns, .text = text};
    return_ctx->options->on_progress(return_ctx->options->context, &progress);
}

static enum fs_status check_interrupted(const struct return_ctx *return_ctx)
{
    return return_ctx->options->is_over(return_ctx->options->context)
               ? err_set(return_ctx->err, ST_AGAIN, "interrupted by a signal")
               : ST_OK;
}

static void sleep_one_poll(void)
{
    clock_sleep_ns(POLL_NS);
}

/* ---- processes ---- */

/* These faults are idempotent, so they are retried after a timeout. */
static enum fs_status send_fault(const struct return_ctx *return_ctx, const char *word, int node)
{
    char target[STEP_BYTES * 2];
    char reply[TEXT_BYTES];
    const char *const words[] = {word, target};
    int64_t began_ns = clock_mono_ns();
    enum fs_status status;
    (void)snprintf(target, sizeof(target), "%s%s%s", return_ctx->region->name, node >= 0 ? "/" : "",
                   node >= 0 ? return_ctx->layout.nodes[node].name : "");
    do {
        status =
            lab_fault(return_ctx->options->dir, 2, words, reply, sizeof(reply), return_ctx->err);
    } while (status == ST_TIMEOUT && clock_mono_ns() - began_ns < RETRY_NS);
    return status;
}

static enum fs_status query_supervisor(const struct return_ctx *return_ctx, char **text)
{
    int64_t began_ns = clock_mono_ns();
    enum fs_status status;
    do {
        status = lab_status(return_ctx->options->dir, text, return_ctx->err);
    } while (status == ST_TIMEOUT && clock_mono_ns() - began_ns < RETRY_NS);
    return status;
}

/* The state of each of the region's servers; one that is shutting down counts as running. */
static enum fs_status read_states(const struct return_ctx *return_ctx, enum server_state *states)
{
    AUTO_FREE char *text = NULL;
    enum fs_status status = query_supervisor(return_ctx, &text);
    for (int i = 0; i < return_ctx->region->node_count; i++) {
        states[i] = SERVER_OFF;
    }
    for (struct json_list nodes = json_list(json_span_text(text), "nodes");
         json_list_object(&nodes);) {
        char name[LAB_NAME_BYTES] = "";
        (void)json_get_text(nodes.item, "name", name, sizeof(name));
        int at = layout_find_node(&return_ctx->layout, name) - return_ctx->region->first_node;
        if (at >= 0 && at < return_ctx->region->node_count) {
            states[at] = json_is_text(nodes.item, "state", "running")  ? SERVER_ON
                         : json_is_text(nodes.item, "state", "frozen") ? SERVER_FROZEN
                                                                       : SERVER_OFF;
        }
    }
    return status;
}

static enum fs_status await_exit(const struct return_ctx *return_ctx, int node)
{
    enum server_state states[LAB_NODES_MAX];
    int64_t began_ns = clock_mono_ns();
    while (clock_mono_ns() - began_ns < return_ctx->options->wait_ns) {
        TRY(read_states(return_ctx, states));
        if (states[node - return_ctx->region->first_node] == SERVER_OFF) {
            return ST_OK;
        }
        sleep_one_poll();
    }
    return err_set(return_ctx->err, ST_TIMEOUT, "%s does not exit",
                   return_ctx->layout.nodes[node].name);
}

/* ---- what a server has learned ---- */

static bool query_monitor(struct return_ctx *return_ctx, int node, const char *path)
{
    return monitor_get(layout_node_port(&return_ctx->layout, node, LAB_PORT_MONITOR), path,
                       REQUEST_MS, &return_ctx->answer);
}

/* Checks only the meta group, because the streams of a server that runs alone have no leader. */
static bool is_current(struct return_ctx *return_ctx, int node)
{
    char version[64] = "";
    (void)json_get_text(json_span_buf(&return_ctx->answer), "version", version, sizeof(version));
    return query_monitor(return_ctx, node, return_health_path(version));
}

/* Set text to what the server still lacks, or to "". */
static void check_server(struct return_ctx *return_ctx, int node, char text[TEXT_BYTES])
{
    const struct lab_return_options *options = return_ctx->options;
    struct return_shown shown;
    text[0] = '\0';
    if (!query_monitor(return_ctx, node, "/varz")) {
        text_copy(text, TEXT_BYTES, "does not answer");
    } else if (!is_current(return_ctx, node)) {
        text_copy(text, TEXT_BYTES, NOT_CURRENT);
    } else if (!query_monitor(return_ctx, node, LIST)) {
        text_copy(text, TEXT_BYTES, "does not list its streams");
    } else {
        return_read_shown(return_ctx->answer.text, return_ctx->answer.length, options->streams,
                          options->stream_count, (uint32_t)return_ctx->region->node_count, &shown);
        if (!return_is_shown(&shown)) {
            (void)snprintf(text, TEXT_BYTES, "%s %s; it shows %u of %zu fences",
                           shown.open > 0 ? "has the old subjects of" : "does not list",
                           options->streams[shown.example].stream, shown.fenced,
                           options->stream_count);
        }
    }
}

static enum fs_status stop_server(const struct return_ctx *return_ctx, int node)
{
    TRY(send_fault(return_ctx, "term", node));
    return await_exit(return_ctx, node);
}

/* On 2.10.27 the meta leader may stop catching a server up, until that server restarts. */
static enum fs_status restart_stuck(const struct return_ctx *return_ctx, const char *phase,
                                    int node, int64_t began_ns)
{
    TRY(stop_server(return_ctx, node));
    TRY(send_fault(return_ctx, "start", node));
    report_progress(return_ctx, phase, node, true, began_ns,
                    "it lost contact with the meta group, and was restarted");
    return ST_OK;
}

/* Wait until the server shows every fence. A timeout is reported as progress; an interruption is
 * not. may_restart: stopping this server cannot elect a leader that has the old subjects. */
static enum fs_status await_fences(struct return_ctx *return_ctx, const char *phase, int node,
                                   int64_t began_ns, bool may_restart)
{
    char missing[TEXT_BYTES];
    for (;;) {
        TRY(check_interrupted(return_ctx));
        check_server(return_ctx, node, missing);
        if (missing[0] == '\0') {
            return ST_OK;
        }
        if (clock_mono_ns() - began_ns > return_ctx->options->wait_ns) {
            report_progress(return_ctx, phase, node, false, began_ns, missing);
            return err_set(return_ctx->err, ST_TIMEOUT, "%s %s",
                           return_ctx->layout.nodes[node].name, missing);
        }
        if (may_restart && strcmp(missing, NOT_CURRENT) == 0 &&
            clock_mono_ns() - began_ns > return_ctx->options->wait_ns / 2) {
            may_restart = false;
            TRY(restart_stuck(return_ctx, phase, node, began_ns));
        }
        sleep_one_poll();
    }
}

/* ---- the procedures ---- */

/* With one server, no stream of two or more replicas has a quorum, so none accepts a write. */
static enum fs_status start_alone(struct return_ctx *return_ctx, int node)
{
    int64_t began_ns = clock_mono_ns();
    enum fs_status status = send_fault(return_ctx, "start", node);
    if (status == ST_OK) {
        status = await_fences(return_ctx, "alone", node, began_ns, true);
    }
    if (status == ST_AGAIN) {
        struct return_ctx ending = *return_ctx;
        ending.err = NULL; /* do not overwrite the first error */
        (void)stop_server(&ending, node);
    } else if (status == ST_OK) {
        TRY(stop_server(return_ctx, node));
        report_progress(return_ctx, "alone", node, true, began_ns,
                        "it serves no old stream, and was stopped");
    }
    return status;
}

static enum fs_status start_together(struct return_ctx *return_ctx, const char *phase)
{
    int64_t began_ns = clock_mono_ns();
    int first = return_ctx->region->first_node;
    TRY(send_fault(return_ctx, "start", -1));
    for (int i = 0; i < return_ctx->region->node_count; i++) {
        TRY(await_fences(return_ctx, phase, first + i, began_ns, true));
        report_progress(return_ctx, phase, first + i, true, began_ns,
                        "it runs, and serves no old stream");
    }
    return ST_OK;
}

/* Remove the meta group's log, so that the server knows no stream. It keeps its peer list. */
static enum fs_status forget_meta(const struct return_ctx *return_ctx, int node)
{
    char conf[LAB_NAME_BYTES + 8];
    char text[8192];
    char folder[LAB_PATH_BYTES * 2];
    size_t length = 0;
    const char *name = return_ctx->layout.nodes[node].name;
    (void)snprintf(conf, sizeof(conf), "%s.conf", name);
    TRY(dir_read(return_ctx->layout.dir, conf, text, sizeof(text), &length, return_ctx->err));
    char *store = strstr(text, "store_dir: \"");
    char *end = store != NULL ? strchr(store + 12, '"') : NULL;
    if (end == NULL) {
        return err_set(return_ctx->err, ST_INVALID, "%s has no store_dir", conf);
    }
    *end = '\0';
    (void)snprintf(folder, sizeof(folder), "%s/jetstream/%s/_js_/_meta_", store + 12,
                   layout_account_key(&return_ctx->layout, LAB_SYSTEM_ACCOUNT));
    TRY(dir_remove_tree(folder, "msgs", return_ctx->err));
    return dir_remove_tree(folder, "snapshots", return_ctx->err);
}

static enum fs_status start_without_meta(struct return_ctx *return_ctx)
{
    int first = return_ctx->region->first_node;
    for (int i = 0; i < return_ctx->region->node_count; i++) {
        int64_t began_ns = clock_mono_ns();
        TRY(check_interrupted(return_ctx));
        TRY(stop_server(return_ctx, first + i));
        TRY(forget_meta(return_ctx, first + i));
        report_progress(return_ctx, "forget", first + i, true, began_ns,
                        "its copy of the meta group's state was removed");
    }
    return start_together(return_ctx, "together");
}

/* Several servers already run: they must know the fences before the others join. */
static enum fs_status await_running(struct return_ctx *return_ctx, const enum server_state *states)
{
    int64_t began_ns = clock_mono_ns();
    int first = return_ctx->region->first_node;
    report_progress(
        return_ctx, "late", -1, true, began_ns,
        "the region's servers are already running, so they cannot be started one by one: waiting "
        "for them");
    for (int i = 0; i < return_ctx->region->node_count; i++) {
        if (states[i] == SERVER_ON) {
            TRY(await_fences(return_ctx, "late", first + i, began_ns, false));
        }
    }
    return start_together(return_ctx, "together");
}

static enum fs_status start_one_by_one(struct return_ctx *return_ctx,
                                       const enum server_state *states)
{
    int first = return_ctx->region->first_node;
    enum fs_status status = ST_OK;
    for (int turn = 0; turn < 2; turn++) { /* one that runs already goes first */
        for (int i = 0; i < return_ctx->region->node_count && status == ST_OK; i++) {
            if ((states[i] == SERVER_ON) == (turn == 0)) {
                status = start_alone(return_ctx, first + i);
            }
        }
    }
    TRY(status);
    return start_together(return_ctx, "together");
}

/* A frozen server would resume with its old subjects, so it is killed. */
static enum fs_status kill_frozen(const struct return_ctx *return_ctx, enum server_state *states)
{
    int first = return_ctx->region->first_node;
    for (int i = 0; i < return_ctx->region->node_count; i++) {
        if (states[i] == SERVER_FROZEN) {
            TRY(send_fault(return_ctx, "kill", first + i));
            TRY(await_exit(return_ctx, first + i));
            states[i] = SERVER_OFF;
        }
    }
    /* The region's Kubernetes cluster knows nothing of streams, so it can simply resume. */
    return return_ctx->layout.has_kubernetes ? send_fault(return_ctx, "cont", -1) : ST_OK;
}

static enum fs_status restart_region(struct return_ctx *return_ctx)
{
    enum server_state states[LAB_NODES_MAX] = {SERVER_OFF};
    const struct lab_return_options *options = return_ctx->options;
    int running = 0;
    bool is_single = false;
    TRY(read_states(return_ctx, states));
    TRY(kill_frozen(return_ctx, states));
    for (int i = 0; i < return_ctx->region->node_count; i++) {
        running += states[i] == SERVER_ON ? 1 : 0;
    }
    for (size_t i = 0; i < options->stream_count; i++) {
        is_single = is_single || options->streams[i].replicas == 1;
    }
    return running > 1 ? await_running(return_ctx, states)
           : is_single ? start_without_meta(return_ctx)
                       : start_one_by_one(return_ctx, states);
}

enum fs_status lab_return(const struct lab_return_options *options, struct err *err)
{
    char dir[LAB_PATH_BYTES];
    struct return_ctx return_ctx = {.options = options, .err = err};
    TRY(up_resolve_dir(options->dir, dir, sizeof(dir), err));
    TRY(layout_load(dir, &return_ctx.layout, err));
    int region = layout_find_region(&return_ctx.layout, options->region);
    if (region < 0) {
        return err_set(err, ST_INVALID, "the lab has no %s", options->region);
    }
    if (layout_has_domains(&return_ctx.layout)) {
        return err_set(err, ST_UNSUPPORTED,
                       "across JetStream domains, the order of the servers does not matter: run "
                       "`farshore lab fault start %s`, and the watchdog fences the old streams",
                       options->region);
    }
    return_ctx.region = &return_ctx.layout.regions[region];
    strbuf_init(&return_ctx.answer, alloc_heap());
    enum fs_status status = restart_region(&return_ctx);
    strbuf_destroy(&return_ctx.answer);
    return status;
}
