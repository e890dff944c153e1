/*
 * replay_play.c - playback at a chosen speed, and following a growing file.
 *
 * How:   each call seeks to the recorded time that is due. Above normal speed, stretches without an
 *        incident or mark are skipped, with a message.
 * See:   replay_state.h
 */
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/replay/replay_state.h"

/* Of recorded time. */
#define AFTER_NS (10 * NS_PER_S) /* played after an incident */
#define BEFORE_NS (5 * NS_PER_S) /* played before an incident */
#define IDLE_NS (10 * NS_PER_S)  /* less is not worth a jump */

/* In real time. A recorder writes every second, so a quiet file is polled less and less often. */
#define QUIET_NS (5 * NS_PER_S)
#define FOLLOW_LEAST_NS (250 * NS_PER_MS)
#define FOLLOW_MOST_NS (5 * NS_PER_S)

void replay_rebase(struct replay *replay)
{
    replay->has_base = false;
}

/* Skip an idle stretch, to shortly before the next incident. False if there is nothing to skip. */
static bool skip(struct replay *replay)
{
    struct player_place place = player_place(replay->player);
    const struct recording_incident *last = replay_incident(replay, place.seq, true);
    const struct recording_incident *next = replay_incident(replay, place.seq, false);
    char text[DURATION_TEXT_BYTES];
    int64_t skipped_ns;

    if (next == NULL || (last != NULL && place.mono_ns - last->mono_ns < AFTER_NS)) {
        return false;
    }
    skipped_ns = next->mono_ns - BEFORE_NS - place.mono_ns;
    if (skipped_ns < IDLE_NS ||
        player_seek(replay->player, next->mono_ns - BEFORE_NS, NULL) != ST_OK) {
        return false;
    }
    (void)duration_print_clock(text, skipped_ns);
    replay_message(replay, SEV_INFO, "skipped %s without a verdict, action, fault or mark", text);
    return true;
}

/* The end of what there is: more may have been written meanwhile. */
static void reach_end(struct replay *replay)
{
    bool has_grown =
        player_follow(replay->player, NULL) == ST_OK || replay_switch_file(replay, false);

    if (!has_grown) {
        replay->is_playing = false;
        replay->is_at_end = replay->options.is_followed;
        replay_message(replay, SEV_INFO,
                       replay->is_at_end ? "end of the recording; waiting for new events"
                       : replay->options.kind == UI_REPLAY_LOOK_BACK
                           ? "caught up with the live view"
                           : "the recording ends here");
    }
}

bool replay_is_quiet(const struct replay *replay)
{
    return replay->is_at_end && replay->quiet_ns >= QUIET_NS;
}

int64_t replay_follow_wait_ns(const struct replay *replay)
{
    int64_t wait_ns = replay->quiet_ns / 8;
    return wait_ns < FOLLOW_LEAST_NS  ? FOLLOW_LEAST_NS
           : wait_ns > FOLLOW_MOST_NS ? FOLLOW_MOST_NS
                                      : wait_ns;
}

/* On the first call, the last event's age comes from the wall clock (see replay_open()). */
static void update_quiet_time(struct replay *replay, int64_t now_mono_ns)
{
    struct player_place last = player_last(replay->player);

    if (last.seq != replay->news_seq) {
        replay->news_ns = now_mono_ns - (replay->news_seq == 0 ? replay->quiet_ns : 0);
        replay->news_seq = last.seq;
    }
    replay->quiet_ns = now_mono_ns - replay->news_ns;
}

static bool follow(struct replay *replay, int64_t now_mono_ns)
{
    struct err err = {.status = ST_OK};
    enum fs_status status = player_follow(replay->player, &err);

    if (status == ST_END && !recording_is_written(player_recording(replay->player)) &&
        replay_switch_file(replay, false)) {
        status = ST_OK;
    }
    update_quiet_time(replay, now_mono_ns);
    if (status == ST_OK) {
        status = player_seek(replay->player, player_last(replay->player).mono_ns, &err);
    }
    if (status != ST_OK && status != ST_END) {
        replay->is_at_end = false;
        replay_message(replay, SEV_WARN, "%s", err.text);
    }
    return status != ST_END || replay_is_quiet(replay); /* its age is on the screen */
}

bool replay_play(struct replay *replay, int64_t now_mono_ns)
{
    struct player_place last = player_last(replay->player);
    int64_t target_ns;

    if (replay->is_at_end) {
        return follow(replay, now_mono_ns);
    }
    if (!replay->is_playing) {
        return false;
    }
    if (!replay->has_base) {
        replay->has_base = true;
        replay->base_mono_ns = player_place(replay->player).mono_ns;
        replay->base_real_ns = now_mono_ns;
        return false;
    }
    if (replay->speed_pct > 100 && skip(replay)) {
        replay->has_base = false;
        return true;
    }
    target_ns = replay->base_mono_ns +
                (now_mono_ns - replay->base_real_ns) / 100 * (int64_t)replay->speed_pct;
    if (player_seek(replay->player, target_ns > last.mono_ns ? last.mono_ns : target_ns, NULL) !=
            ST_OK ||
        target_ns >= last.mono_ns) {
        reach_end(replay);
    }
    return true;
}
