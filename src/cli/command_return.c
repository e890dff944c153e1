/*
 * command_return.c - `farshore plan return` and `farshore run return`: restart a dead region.
 *
 * Why:   its servers start with their old subjects, and may accept writes that belong to the
 *        promoted streams. Only the order in which the processes start prevents that.
 * How:   a session observes until it knows which streams were failed over. `plan` prints the steps;
 *        `run` executes them, but only in a lab.
 * Rules: it changes nothing through NATS, so it needs no plan engine, lock or journal.
 * See:   farshore/core/views/view_return.h, farshore/lab/lab_return.h; docs/variants/no-gates.md "Bring the region back without gates"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_return.h"
#include "farshore/lab/lab_return.h"
#include "farshore/report/return_out.h"
#include "farshore/session/session.h"
#include "live_session.h"

#define EXIT_STOPPED 2
#define EXIT_REFUSED 3
#define OBSERVE_MIN_NS (3 * NS_PER_S)
#define OBSERVE_MAX_NS (15 * NS_PER_S) /* an observer saves its state every 10 s */
#define POLL_S 0.25
#define STREAMS_MAX 4096
#define WAIT_NS (180 * NS_PER_S) /* per server; allows for a busy machine with many streams */

struct return_ctx {
    const struct options *options;
    const struct config *config;
    const char *region;
    struct live_session live;
    ev_timer poll;
    int64_t began_ns;
};

/* ---- observing ---- */

static size_t find_named(const struct return_ctx *return_ctx, const char *name)
{
    const struct model *model = session_model(return_ctx->live.session);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (strcmp(region.name, name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static size_t find_region(const struct return_ctx *return_ctx)
{
    return find_named(return_ctx, return_ctx->region);
}

/* Higher for a region that needs the procedure more: streams were failed over from it, and it is down. */
static int rank_region(const struct return_ctx *return_ctx, const char *name)
{
    struct return_view view = {0};
    size_t region = find_named(return_ctx, name);
    if (region != SIZE_MAX) {
        view_return(session_model(return_ctx->live.session), region, &view);
    }
    return view.streams == 0 ? 0 : 1 + (view.alive == 0);
}

/* Unless one was named. The configured standby can be failed over too. */
static void choose_region(struct return_ctx *return_ctx)
{
    const struct config_region *regions = return_ctx->config->regions.rows;
    bool is_named = return_ctx->options->region != NULL || return_ctx->options->from != NULL;
    for (size_t i = 0; i < return_ctx->config->regions.count && !is_named; i++) {
        if (rank_region(return_ctx, regions[i].name) >
            rank_region(return_ctx, return_ctx->region)) {
            return_ctx->region = regions[i].name;
        }
    }
}

static void on_poll(struct ev_loop *loop, ev_timer *timer, int)
{
    struct return_ctx *return_ctx = timer->data;
    choose_region(return_ctx);
    int64_t least_ns =
        return_ctx->options->for_ns > 0 ? return_ctx->options->for_ns : OBSERVE_MIN_NS;
    int64_t most_ns = return_ctx->options->for_ns > 0 ? least_ns : OBSERVE_MAX_NS;
    int64_t age_ns = clock_mono_ns() - return_ctx->began_ns;
    size_t region = find_region(return_ctx);
    struct return_view view = {0};
    if (region != SIZE_MAX) {
        view_return(session_model(return_ctx->live.session), region, &view);
    }
    if (age_ns >= most_ns ||
        (age_ns >= least_ns && view.streams > 0 && view.reported == view.alive)) {
        ev_break(loop, EVBREAK_ALL);
    }
}

static void start_polling(struct return_ctx *return_ctx)
{
    return_ctx->began_ns = clock_mono_ns();
    ev_timer_init(&return_ctx->poll, on_poll, POLL_S, POLL_S);
    return_ctx->poll.data = return_ctx;
    ev_timer_start(return_ctx->live.loop, &return_ctx->poll);
}

/* ---- run ---- */

struct streams {
    struct return_stream rows[STREAMS_MAX];
    size_t count;
    char *names; /* owns the rows' strings */
};

/* Copies the streams, because the session closes before they are used. False if out of memory. */
static bool copy_streams(const struct return_ctx *return_ctx, struct streams *out)
{
    const struct model *model = session_model(return_ctx->live.session);
    size_t region = find_region(return_ctx);
    TEXT_BUF(names);
    for (size_t at = 0; region != SIZE_MAX && out->count < STREAMS_MAX &&
                        view_return_stream(model, region, &at, &out->rows[out->count]);) {
        struct return_stream *row = &out->rows[out->count++];
        strbuf_put_bytes(&names, row->account, strlen(row->account) + 1);
        strbuf_put_bytes(&names, row->stream, strlen(row->stream) + 1);
    }
    out->names = names.has_failed ? NULL : malloc(names.length + 1);
    if (out->names != NULL) {
        char *at = memcpy(out->names, names.text, names.length + 1);
        for (size_t i = 0; i < out->count; i++) {
            out->rows[i].account = at;
            out->rows[i].stream = at + strlen(at) + 1;
            at += strlen(at) + 1;
            at += strlen(at) + 1;
        }
    }
    return out->names != NULL;
}

static bool is_over(void *context)
{
    struct return_ctx *return_ctx = context;
    ev_run(return_ctx->live.loop, EVRUN_NOWAIT); /* only the signal watchers are left */
    return return_ctx->live.is_interrupted;
}

static void on_progress(void *context, const struct lab_return_progress *progress)
{
    const struct return_ctx *return_ctx = context;
    return_print_step(return_ctx->options->json, progress->step, progress->is_done,
                      progress->took_ns, progress->text);
}

/* Returns the exit code. */
static int restart_region(struct return_ctx *return_ctx, const char *lab_dir,
                          struct streams *streams)
{
    struct err err = {0};
    const struct lab_return_options options = {.dir = lab_dir,
                                               .region = return_ctx->region,
                                               .streams = streams->rows,
                                               .stream_count = streams->count,
                                               .wait_ns = WAIT_NS,
                                               .is_over = is_over,
                                               .on_progress = on_progress,
                                               .context = return_ctx};
    enum fs_status status = lab_return(&options, &err);
    return_print_end(return_ctx->options->json, status == ST_OK ? "DONE" : "STOPPED",
                     status == ST_OK ? "every server is running, and none serves an old stream"
                                     : err.text);
    return status == ST_OK ? 0 : EXIT_STOPPED;
}

static int refuse(const struct return_ctx *return_ctx, const char *text)
{
    return_print_end(return_ctx->options->json, "REFUSED", text);
    return EXIT_REFUSED;
}

/* Closes the session first: lab_return() polls the servers itself. */
static int run_return(struct return_ctx *return_ctx, const char *lab_dir)
{
    AUTO_FREE struct streams *streams = calloc(1, sizeof(*streams));
    bool is_taken = streams != NULL && copy_streams(return_ctx, streams);
    int code = EXIT_REFUSED;
    session_close(return_ctx->live.session);
    return_ctx->live.session = NULL;
    if (!is_taken) {
        code = refuse(return_ctx, "out of memory");
    } else if (streams->count == 0) {
        code =
            refuse(return_ctx, "no stream is known to have been failed over from this region; if "
                               "none was, start its servers as usual");
    } else if (streams->count == STREAMS_MAX) { /* an omitted stream would accept writes */
        code = refuse(
            return_ctx,
            "too many streams were failed over from this region: farshore can check at most 4,095");
    } else {
        code = restart_region(return_ctx, lab_dir, streams);
    }
    if (streams != NULL) {
        free(streams->names);
    }
    return code;
}

/* ---- plan and run ---- */

static int observe_and_return(struct return_ctx *return_ctx, const struct config *config,
                              const char *lab_dir)
{
    struct err err = {0};
    const struct session_options options = {.config = config,
                                            .mode = "plan",
                                            .has_no_writes = true,
                                            .interval_ns = return_ctx->options->interval_ns};
    int code = EXIT_REFUSED;
    enum fs_status status = live_session_open(&return_ctx->live, options, &err);
    if (status == ST_OK) {
        start_polling(return_ctx);
        status = live_session_start(&return_ctx->live, 0, &err);
    }
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
    } else {
        ev_run(return_ctx->live.loop, 0);
        ev_timer_stop(return_ctx->live.loop, &return_ctx->poll);
    }
    if (status == ST_OK && !return_ctx->live.is_interrupted) {
        code = lab_dir != NULL ? run_return(return_ctx, lab_dir)
                               : return_print_plan(return_ctx->options->json,
                                                   session_model(return_ctx->live.session),
                                                   find_region(return_ctx));
    } else if (lab_dir != NULL) {
        return_print_end(return_ctx->options->json, "REFUSED",
                         status == ST_OK ? "interrupted before any server was started" : err.text);
    }
    live_session_close(&return_ctx->live);
    return code;
}

/* --region, else --from, else the primary. Prints an error and returns NULL for an unknown name. */
static const char *region_of(const struct options *options, const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    const char *wanted = options->region != NULL ? options->region : options->from;
    const char *names[CONFIG_MAX_REGIONS];
    for (size_t i = 0; i < config->regions.count; i++) {
        names[i] = regions[i].name;
        if (wanted != NULL ? strcmp(names[i], wanted) == 0 : regions[i].role == ROLE_PRIMARY) {
            return names[i];
        }
    }
    (void)unknown_word("region", wanted != NULL ? wanted : "primary", names, config->regions.count);
    return NULL;
}

/* Refuse unused options, so that a confirmation or a waiver does not seem to have been applied. */
static int check_options(const struct options *options)
{
    const char *const given[] = {options->to,           options->recipe,  options->resume,
                                 options->assert_death, options->confirm, options->hash,
                                 options->planned_on,   options->reason};
    bool is_any = options->waive.count + options->stream_names.count + options->skip.count > 0 ||
                  options->reread;
    for (size_t i = 0; i < ARRAY_COUNT(given); i++) {
        is_any = is_any || given[i] != NULL;
    }
    return is_any ? usage_error("return takes --region, --json and --for, and no other option") : 0;
}

bool is_return(const struct options *options)
{
    return options->operand_count == 1 && strcmp(options->operands[0], "return") == 0;
}

int command_return(const struct options *options, bool is_run)
{
    AUTO(config_destroy) struct config config = {0};
    char lab_dir[4096];
    struct return_ctx return_ctx = {.options = options, .config = &config};
    TRY_EXIT(check_options(options));
    TRY_EXIT(load_config(options, &config));
    return_ctx.region = region_of(options, &config);
    if (return_ctx.region == NULL) {
        return EXIT_USAGE;
    }
    const char *lab = is_run ? lab_of(&config, lab_dir, sizeof(lab_dir)) : NULL;
    if (is_run && (lab == NULL || config_is_across_domains(&config))) {
        return_print_end(
            options->json, "REFUSED",
            lab != NULL ? "the servers of a JetStream domain start all at once; `farshore plan "
                          "return` lists the steps"
                        : "`run return` starts and stops only the servers of a lab; `farshore plan "
                          "return` lists the steps to take by hand");
        return EXIT_REFUSED;
    }
    return observe_and_return(&return_ctx, &config, lab);
}
