/*
 * command_return.c - `farshore plan return` and `farshore run return`: a dead region comes back.
 *
 * Why:   its servers begin with the subjects that they knew when they died, and may take writes that
 *        belong to others by now. How they are started decides that, and nobody but who owns the
 *        processes can do it.
 * How:   a session observes until it is known which streams moved. `plan` prints what to do, with the
 *        servers' names; `run` does it, where the processes are a lab's.
 * Rules: no verb of the plan engine: it sends nothing to NATS that changes anything, and needs neither
 *        lock nor journal.
 * See:   farshore/core/view_return.h, farshore/lab/lab_return.h; docs/OPERATIONS.md "Return"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/view.h"
#include "farshore/core/view_return.h"
#include "farshore/lab/lab_return.h"
#include "live_session.h"
#include "report/plan/return_out.h"
#include "session/session.h"

#define EXIT_STOPPED 2
#define EXIT_REFUSED 3
#define LOOK_NS (3 * NS_PER_S)
#define MOVED_NS (15 * NS_PER_S) /* an observer hands on what it saw each 10 s */
#define POLL_S 0.25
#define STREAMS_MOST 4096
#define WAIT_NS (180 * NS_PER_S) /* one server, on a busy machine with many streams */

struct returner {
    const struct options *options;
    const char *region;
    struct live_session live;
    ev_timer poll;
    int64_t began_ns;
};

/* ---- looking ---- */

static size_t find_region(const struct returner *returner)
{
    const struct model *model = session_model(returner->live.session);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (strcmp(region.name, returner->region) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static void on_poll(struct ev_loop *loop, ev_timer *timer, int events)
{
    const struct returner *returner = timer->data;
    int64_t least_ns = returner->options->for_ns > 0 ? returner->options->for_ns : LOOK_NS;
    int64_t most_ns = returner->options->for_ns > 0 ? least_ns : MOVED_NS;
    int64_t age_ns = clock_mono_ns() - returner->began_ns;
    size_t region = find_region(returner);
    struct return_view view = {0};
    (void)events;
    if (region != SIZE_MAX) {
        view_return(session_model(returner->live.session), region, &view);
    }
    if (age_ns >= most_ns ||
        (age_ns >= least_ns && view.streams > 0 && view.reported == view.alive)) {
        ev_break(loop, EVBREAK_ALL);
    }
}

static void start_polling(struct returner *returner)
{
    returner->began_ns = clock_mono_ns();
    ev_timer_init(&returner->poll, on_poll, POLL_S, POLL_S);
    returner->poll.data = returner;
    ev_timer_start(returner->live.loop, &returner->poll);
}

/* ---- run ---- */

struct streams {
    struct return_stream rows[STREAMS_MOST];
    size_t count;
    char *names; /* all of them, each with its NUL */
};

/* Copies, for the session ends before they are used. False without memory. */
static bool take_streams(const struct returner *returner, struct streams *out)
{
    const struct model *model = session_model(returner->live.session);
    size_t region = find_region(returner);
    struct strbuf names;
    strbuf_init(&names, alloc_heap());
    for (size_t at = 0; region != SIZE_MAX && out->count < STREAMS_MOST &&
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
    strbuf_destroy(&names);
    return out->names != NULL;
}

static bool is_over(void *context)
{
    struct returner *returner = context;
    ev_run(returner->live.loop, EVRUN_NOWAIT); /* signals alone are left on it */
    return returner->live.is_interrupted;
}

static void on_told(void *context, const struct lab_return_news *news)
{
    const struct returner *returner = context;
    return_print_step(returner->options->json, news->step, news->is_done, news->took_ns,
                      news->text);
}

/* Returns the exit code. */
static int bring_back(struct returner *returner, const char *lab_dir, struct streams *streams)
{
    struct err err = {0};
    const struct lab_return_options options = {.dir = lab_dir,
                                               .region = returner->region,
                                               .streams = streams->rows,
                                               .stream_count = streams->count,
                                               .wait_ns = WAIT_NS,
                                               .is_over = is_over,
                                               .on_progress = on_told,
                                               .context = returner};
    enum fs_status status = lab_return(&options, &err);
    return_print_end(returner->options->json, status == ST_OK ? "DONE" : "STOPPED",
                     status == ST_OK ? "every server is running, and none serves an old stream"
                                     : err.text);
    return status == ST_OK ? 0 : EXIT_STOPPED;
}

static int refuse(const struct returner *returner, const char *text)
{
    return_print_end(returner->options->json, "REFUSED", text);
    return EXIT_REFUSED;
}

/* Ends the session: what its servers do from here on is looked at without it. */
static int run(struct returner *returner, const char *lab_dir)
{
    struct streams *streams = calloc(1, sizeof(*streams));
    bool is_taken = streams != NULL && take_streams(returner, streams);
    int code = EXIT_REFUSED;
    session_close(returner->live.session);
    returner->live.session = NULL;
    if (!is_taken) {
        code = refuse(returner, "out of memory");
    } else if (streams->count == 0) {
        code = refuse(returner, "no stream is known to have been failed over from this region; if "
                                "none was, start its servers as usual");
    } else if (streams->count == STREAMS_MOST) { /* one that is left out would take writes */
        code = refuse(
            returner,
            "too many streams were failed over from this region: farshore can check at most 4,095");
    } else {
        code = bring_back(returner, lab_dir, streams);
    }
    if (streams != NULL) {
        free(streams->names);
    }
    free(streams);
    return code;
}

/* ---- both ---- */

static int look(struct returner *returner, const struct config *config, const char *lab_dir)
{
    struct err err = {0};
    const struct session_options options = {.config = config,
                                            .mode = "plan",
                                            .has_no_writes = true,
                                            .interval_ns = returner->options->interval_ns};
    int code = EXIT_REFUSED;
    enum fs_status status = live_session_open(&returner->live, options, &err);
    if (status == ST_OK) {
        start_polling(returner);
        status = live_session_start(&returner->live, 0, &err);
    }
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
    } else {
        ev_run(returner->live.loop, 0);
        ev_timer_stop(returner->live.loop, &returner->poll);
    }
    if (status == ST_OK && !returner->live.is_interrupted) {
        code = lab_dir != NULL ? run(returner, lab_dir)
                               : return_print_plan(returner->options->json,
                                                   session_model(returner->live.session),
                                                   find_region(returner));
    } else if (lab_dir != NULL) {
        return_print_end(returner->options->json, "REFUSED",
                         status == ST_OK ? "interrupted before any server was started" : err.text);
    }
    live_session_close(&returner->live);
    return code;
}

/* --region, else --from, else the primary; NULL when there is none of that name, which was said. */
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

/* Only what it can use: a sentence or a waiver that nobody reads must not seem to have been heard. */
static int check_options(const struct options *options)
{
    const char *const given[] = {options->to,           options->recipe,  options->resume,
                                 options->assert_death, options->confirm, options->hash,
                                 options->reason};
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
    struct config config = {0};
    char lab_dir[4096];
    struct returner returner = {.options = options};
    int code = check_options(options);
    code = code == 0 ? load_config(options, &config) : code;
    if (code == 0) {
        returner.region = region_of(options, &config);
        code = returner.region != NULL ? 0 : EXIT_USAGE;
    }
    const char *lab = code == 0 && is_run ? lab_of(&config, lab_dir, sizeof(lab_dir)) : NULL;
    if (code == 0 && is_run && lab == NULL) {
        return_print_end(options->json, "REFUSED",
                         "`run return` starts and stops only the servers of a lab; `farshore plan "
                         "return` lists the steps to take by hand");
        code = EXIT_REFUSED;
    }
    code = code == 0 ? look(&returner, &config, lab) : code;
    config_destroy(&config);
    return code;
}
