/*
 * replay_play.c - recorded time that runs: at a speed, past what is idle, and on with a growing file.
 *
 * How:   each call works out where recorded time should be by now and goes there. Faster than it was,
 *        stretches in which nothing came that a review stops at are skipped, and it is said.
 * See:   replay_impl.h
 */
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "replay_impl.h"

/* Of recorded time. */
#define AFTER_NS (10 * NS_PER_S) /* what an incident brought about is seen */
#define BEFORE_NS (5 * NS_PER_S) /* and what led to the next one */
#define IDLE_NS (10 * NS_PER_S)  /* less is not worth a jump */

/* Of the real clock: a recorder writes each second, and who is gone comes back seldom. */
#define QUIET_NS (5 * NS_PER_S)
#define FOLLOW_LEAST_NS (250 * NS_PER_MS)
#define FOLLOW_MOST_NS (5 * NS_PER_S)

void past_rebase(struct past *past)
{
    past->has_base = false;
}

/*
 * Nothing that a review stops at came for a while, and the next such thing is farther off: go to
 * shortly before it. False when there is nothing to skip.
 */
static bool skip(struct past *past)
{
    struct player_place place = player_place(past->player);
    const struct recording_incident *last = past_incident(past, place.seq, true);
    const struct recording_incident *next = past_incident(past, place.seq, false);
    char text[DURATION_TEXT_BYTES];
    int64_t skipped_ns;

    if (next == NULL || (last != NULL && place.mono_ns - last->mono_ns < AFTER_NS)) {
        return false;
    }
    skipped_ns = next->mono_ns - BEFORE_NS - place.mono_ns;
    if (skipped_ns < IDLE_NS ||
        player_seek(past->player, next->mono_ns - BEFORE_NS, NULL) != ST_OK) {
        return false;
    }
    (void)duration_print_clock(text, skipped_ns);
    past_say(past, SEV_INFO, "skipped %s without a verdict, action, fault or mark", text);
    return true;
}

/* The end of what there is: more may have been written meanwhile. */
static void reach_end(struct past *past)
{
    bool has_grown = player_follow(past->player, NULL) == ST_OK || past_turn(past, false);

    if (!has_grown) {
        past->is_playing = false;
        past->is_at_end = past->options.is_followed;
        past_say(past, SEV_INFO,
                 past->is_at_end                           ? "the end so far: what comes is shown"
                 : past->options.kind == UI_PAST_LOOK_BACK ? "this is as good as now"
                                                           : "the recording ends here");
    }
}

bool past_is_quiet(const struct past *past)
{
    return past->is_at_end && past->quiet_ns >= QUIET_NS;
}

int64_t past_follow_wait_ns(const struct past *past)
{
    int64_t wait_ns = past->quiet_ns / 8;
    return wait_ns < FOLLOW_LEAST_NS  ? FOLLOW_LEAST_NS
           : wait_ns > FOLLOW_MOST_NS ? FOLLOW_MOST_NS
                                      : wait_ns;
}

/* How old the last event was at the first look only the wall clock can tell. */
static void note_news(struct past *past, int64_t now_mono_ns)
{
    struct player_place last = player_last(past->player);

    if (last.seq != past->news_seq) {
        past->news_ns = now_mono_ns - (past->news_seq == 0 ? past->quiet_ns : 0);
        past->news_seq = last.seq;
    }
    past->quiet_ns = now_mono_ns - past->news_ns;
}

static bool follow(struct past *past, int64_t now_mono_ns)
{
    struct err err = {.status = ST_OK};
    enum fs_status status = player_follow(past->player, &err);

    if (status == ST_END && !recording_is_written(player_recording(past->player)) &&
        past_turn(past, false)) {
        status = ST_OK;
    }
    note_news(past, now_mono_ns);
    if (status == ST_OK) {
        status = player_seek(past->player, player_last(past->player).mono_ns, &err);
    }
    if (status != ST_OK && status != ST_END) {
        past->is_at_end = false;
        past_say(past, SEV_WARN, "%s", err.text);
    }
    return status != ST_END || past_is_quiet(past); /* its age is on the screen */
}

bool past_play(struct past *past, int64_t now_mono_ns)
{
    struct player_place last = player_last(past->player);
    int64_t target_ns;

    if (past->is_at_end) {
        return follow(past, now_mono_ns);
    }
    if (!past->is_playing) {
        return false;
    }
    if (!past->has_base) {
        past->has_base = true;
        past->base_mono_ns = player_place(past->player).mono_ns;
        past->base_real_ns = now_mono_ns;
        return false;
    }
    if (past->speed_pct > 100 && skip(past)) {
        past->has_base = false;
        return true;
    }
    target_ns =
        past->base_mono_ns + (now_mono_ns - past->base_real_ns) / 100 * (int64_t)past->speed_pct;
    if (player_seek(past->player, target_ns > last.mono_ns ? last.mono_ns : target_ns, NULL) !=
            ST_OK ||
        target_ns >= last.mono_ns) {
        reach_end(past);
    }
    return true;
}
