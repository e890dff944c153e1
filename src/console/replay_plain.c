/*
 * replay_plain.c - print a recording's state changes, one line each.
 *
 * Why:   for pipes, grep, screen readers and machines without a terminal.
 * How:   the lines are those of `farshore --plain`. A day has twenty million events, so the state
 *        is evaluated only after those that can change it: ticks, verdicts and new log lines.
 * Rules: a closed output ends the program. Damage and gaps are reported on standard error.
 * See:   plain_lines.h
 */
#include <poll.h>
#include <stdio.h>

#include "farshore/console/replay_console.h"
#include "farshore/core/health/witness.h"
#include "farshore/replay/replay_state.h"
#include "farshore/report/plain_lines.h"

#define FOLLOW_MS 250

static void print_message(void *, enum severity, const char *text)
{
    fprintf(stderr, "farshore: %s\n", text);
}

static bool is_news(const struct player *player, const struct plain_lines *lines)
{
    const struct event *event = player_event(player);
    return event->type == EVT_TICK || event->type == EVT_VERDICT ||
           model_lines(player_model(player)) != lines->printed;
}

/* Returns false if standard output cannot be written any more. */
static bool put_out(struct strbuf *out)
{
    bool is_read = out->length == 0 || (fputs(out->text, stdout) >= 0 && fflush(stdout) == 0);
    strbuf_reset(out);
    return is_read;
}

static bool print_here(const struct player *player, struct plain_lines *lines, struct strbuf *out)
{
    uint64_t missing = player_place(player).missing;
    if (missing > 0) {
        fprintf(stderr, "farshore: %llu events are missing here\n", (unsigned long long)missing);
    }
    if (is_news(player, lines)) {
        plain_lines_print(lines, player_model(player), out);
    }
    return put_out(out);
}

/* Advance to the next event. When following a growing file, wait for it. */
static enum fs_status next_event(struct player *player, bool is_followed, struct err *err)
{
    enum fs_status status = player_next(player, NULL, err);
    while (status == ST_END && is_followed) {
        (void)poll(NULL, 0, FOLLOW_MS);
        status = player_follow(player, err);
        if (status == ST_OK) {
            status = player_next(player, NULL, err);
        }
    }
    return status;
}

/* When starting mid-recording, skip the earlier lines and print the state at that moment. */
static void begin_late(const struct model *model, struct plain_lines *lines, struct strbuf *out)
{
    lines->printed = model_lines(model);
    lines->said.transitions = view_transitions(model);
    plain_state_print(model, out);
}

static void print_problems(const struct recording *recording)
{
    for (size_t i = 0; i < recording_problem_count(recording); i++) {
        const char *problem = recording_problem(recording, i);
        if (problem != NULL) {
            fprintf(stderr, "farshore: %s\n", problem);
        }
    }
}

int replay_plain(const struct replay_options *options)
{
    struct err err = {.status = ST_OK};
    struct replay *replay = NULL;
    struct plain_lines lines = {.printed = 0};
    struct replay_open_options from = {.path = options->path,
                                       .kind = UI_REPLAY_FILE,
                                       .at = options->at != NULL ? options->at : "start",
                                       .say = print_message};
    enum fs_status status = replay_open(&from, &replay, &err);
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        return 1;
    }
    TEXT_BUF(out);
    if (options->at != NULL) {
        begin_late(replay_model(replay), &lines, &out);
    }
    while (status == ST_OK && print_here(replay->player, &lines, &out)) {
        status = next_event(replay->player, options->is_followed, &err);
        lines.printed = player_lines_before(replay->player);
    }
    print_problems(player_recording(replay->player));
    replay_close(replay);
    if (status != ST_OK && status != ST_END) {
        fprintf(stderr, "farshore: %s\n", err.text);
        return 1;
    }
    return 0;
}
