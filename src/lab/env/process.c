/*
 * process.c - start and signal the lab's processes safely.
 *
 * Why:   a leftover nats-server blocks the next lab's ports, and a reused pid must not be killed.
 * How:   a process is opened before the start time is checked, so the pid cannot be reused in
 *        between.
 * Rules: call process_spawn() from the main thread only.
 * See:   base/spawn.h; base/system.h; proc(5).
 */
#include "process.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

enum fs_status process_spawn(const struct process_spawn *spawn, const char *name,
                             struct process_id *out, struct err *err)
{
    memset(out, 0, sizeof(*out));
    TRY(spawn_process(spawn, name, &out->pid, err));
    text_copy(out->name, sizeof(out->name), name);
    out->start_ticks = process_start_ticks(out->pid);
    return ST_OK;
}

/* Fields are counted from the command's closing bracket, because the command may contain spaces. */
uint64_t process_start_ticks(pid_t pid)
{
    char path[64];
    char text[1024];
    size_t length = 0;
    uint64_t ticks = 0;

    (void)snprintf(path, sizeof(path), "/proc/%d", (int)pid);
    if (pid <= 0 || dir_read(path, "stat", text, sizeof(text), &length, NULL) != ST_OK) {
        return 0;
    }
    char *field = strrchr(text, ')');
    if (field == NULL || field[1] != ' ' || field[2] == 'Z' || field[2] == 'X') {
        return 0;
    }
    field += 2;
    for (int i = 3; i < 22; i++) {
        field = strchr(field, ' ');
        if (field == NULL) {
            return 0;
        }
        field++;
    }
    return number_parse_u64(field, strcspn(field, " "), &ticks) ? ticks : 0;
}

bool process_is_alive(const struct process_id *id)
{
    return id->pid > 0 && id->start_ticks != 0 && process_start_ticks(id->pid) == id->start_ticks;
}

bool process_signal(const struct process_id *id, int signal_number)
{
    struct system_process process;
    bool is_sent = system_process_open(&process, id->pid) && process_is_alive(id) &&
                   system_process_signal(&process, signal_number);

    file_close(process.fd);
    return is_sent;
}

bool process_wait_gone(const struct process_id *id, int timeout_ms)
{
    struct system_process process;
    bool is_gone = !system_process_open(&process, id->pid) || !process_is_alive(id) ||
                   system_process_wait(&process, timeout_ms);

    file_close(process.fd);
    return is_gone;
}

enum fs_status process_save(const char *dir, const struct process_id *ids, int count,
                            struct err *err)
{
    char text[PROCESS_MAX * 64];
    size_t used = 0;

    for (int i = 0; i < count && i < PROCESS_MAX; i++) {
        if (ids[i].pid > 0) {
            used += (size_t)snprintf(text + used, sizeof(text) - used, "%s %d %llu\n", ids[i].name,
                                     (int)ids[i].pid, (unsigned long long)ids[i].start_ticks);
        }
    }
    return dir_write(dir, "processes", text, used, err);
}

int process_load(const char *dir, struct process_id *ids, int max)
{
    char text[PROCESS_MAX * 64 + 1];
    size_t length = 0;
    int count = 0;
    char *rest = text;

    if (dir_read(dir, "processes", text, sizeof(text), &length, NULL) != ST_OK) {
        return 0;
    }
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        int64_t pid = 0;
        uint64_t ticks = 0;
        char *name = strsep(&line, " ");
        char *pid_text = strsep(&line, " ");
        if (pid_text == NULL || line == NULL || count == max ||
            !number_parse_i64(pid_text, strlen(pid_text), &pid) || pid <= 1 || pid > INT32_MAX ||
            !number_parse_u64(line, strlen(line), &ticks)) {
            continue;
        }
        text_copy(ids[count].name, sizeof(ids[count].name), name);
        ids[count].pid = (pid_t)pid;
        ids[count].start_ticks = ticks;
        count++;
    }
    return count;
}
