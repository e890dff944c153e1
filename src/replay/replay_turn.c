/*
 * replay_turn.c - switch to a recorder's previous or next file.
 *
 * Why:   recorders start a new file each day, and an incident may span two.
 * How:   a file's head names its predecessor (`prev_file`). The successor's name has the time at
 *        which this file ends.
 * Rules: only the same folder is searched. One process wrote both, so their times are continuous.
 * See:   docs/develop/stored-formats.md "Recording"
 */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/record/recorder.h"
#include "farshore/replay/replay_state.h"
#include "replay_chart.h"

#define NAME_BYTES 256
#define STAMP_BYTES 17          /* "20261218T021405Z" and NUL */
#define LATE_NS (60 * NS_PER_S) /* the next file begins with the next event */

/* The timestamp with which a recorder's file names begin. */
static void stamp_of(int64_t at_ns, char stamp[STAMP_BYTES])
{
    char iso[DURATION_TEXT_BYTES];
    size_t used = 0;
    time_print_iso(iso, at_ns);
    for (const char *c = iso; *c != '\0' && *c != '.' && used < STAMP_BYTES - 2; c++) {
        if (*c != '-' && *c != ':') {
            stamp[used++] = *c;
        }
    }
    stamp[used++] = 'Z';
    stamp[used] = '\0';
}

static bool continues_file(const char *path, const char *name)
{
    AUTO(recording_close_at) struct recording *recording = NULL;
    return recording_open(path, &recording, NULL) == ST_OK &&
           strcmp(recording_head(recording)->prev_file, name) == 0;
}

static bool find_next(const struct replay *replay, char path[REPLAY_PATH_BYTES])
{
    char first[STAMP_BYTES];
    char last[STAMP_BYTES];
    char folder[REPLAY_PATH_BYTES];
    bool is_found = false;
    int64_t end_ns = player_last(replay->player).at_ns;
    stamp_of(end_ns, first);
    stamp_of(end_ns + LATE_NS, last);
    AUTO(closedir_at) DIR *rows =
        path_sibling(folder, REPLAY_PATH_BYTES, replay->path, ".") ? opendir(folder) : NULL;
    for (const struct dirent *row = rows != NULL ? readdir(rows) : NULL; row != NULL && !is_found;
         row = readdir(rows)) {
        const char *name = row->d_name;
        is_found = strncmp(name, first, STAMP_BYTES - 1) >= 0 &&
                   strncmp(name, last, STAMP_BYTES - 1) <= 0 &&
                   strcmp(name, path_name(replay->path)) != 0 &&
                   strstr(name, RECORDER_SUFFIX) != NULL &&
                   path_sibling(path, REPLAY_PATH_BYTES, replay->path, name) &&
                   continues_file(path, path_name(replay->path));
    }
    return is_found;
}

static bool find_before(const struct replay *replay, char path[REPLAY_PATH_BYTES])
{
    const char *name = recording_head(player_recording(replay->player))->prev_file;
    return name[0] != '\0' && strchr(name, '/') == NULL &&
           path_sibling(path, REPLAY_PATH_BYTES, replay->path, name) && access(path, R_OK) == 0;
}

/* True if the last frame is open, so that more may follow in this file. */
static bool is_written(const struct replay *replay)
{
    const struct recording *recording = player_recording(replay->player);
    return recording_frame(recording, recording_frame_count(recording) - 1)->is_open;
}

bool replay_switch_file(struct replay *replay, bool is_back)
{
    char path[REPLAY_PATH_BYTES];
    struct player *player = NULL;
    struct replay_chart *chart = NULL;
    bool is_found =
        is_back ? find_before(replay, path) : !is_written(replay) && find_next(replay, path);
    if (!is_found || player_open(path, &player, NULL) != ST_OK) {
        return false;
    }
    if ((is_back && player_seek(player, player_last(player).mono_ns, NULL) != ST_OK) ||
        replay_chart_open(path, &chart, NULL) != ST_OK) {
        player_close(player);
        return false;
    }
    replay_find_end(replay);
    replay->is_list_open = false;
    player_close(replay->player);
    replay->player = player;
    text_copy(replay->path, sizeof(replay->path), path);
    marks_close(replay->marks);
    replay->marks = NULL;
    replay_marks_begin(replay);
    replay_chart_close(replay->chart);
    replay->chart = chart;
    replay_rebase(replay);
    return true;
}
