/*
 * audit.c - compare the workload's acknowledgements with the messages in the streams.
 *
 * How:   the worker's ledgers are read first, then every message of the streams that now have those
 *        subjects.
 * Rules: a message that was resent after a timeout may be stored twice, because a failover
 *        does not carry every message id over.
 * See:   audit_streams.c; worker_ledger.h; docs/tasks/lab.md
 */
#include "audit.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#define SAME_EVENT_MS 5000 /* acks without a sequence that are further apart get their own range */

static bool read_whole(int fd, struct audit_run *run)
{
    struct stat st;
    if (fstat(fd, &st) != 0 || st.st_size < 0) {
        return false;
    }
    run->count = (size_t)st.st_size / sizeof *run->entries;
    run->entries = calloc(run->count + 1, sizeof *run->entries);
    run->seen = calloc(run->count + 1, 1);
    size_t wanted = run->count * sizeof *run->entries;
    return run->entries != NULL && run->seen != NULL && file_read_at(fd, 0, run->entries, wanted);
}

static bool read_run(int dir_fd, const char *name, struct audit_run *run)
{
    char *end = NULL;
    *run = (struct audit_run){.began_ms = 0};
    text_copy(run->name, sizeof run->name, name);
    run->began_ms = (int64_t)strtoull(name, &end, 16);
    int fd = *end == '-' ? openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC) : -1;
    bool is_read = fd >= 0 && read_whole(fd, run);
    if (fd >= 0) {
        close(fd);
    }
    if (!is_read) {
        audit_runs_free(run, 1);
    }
    return is_read;
}

enum fs_status audit_runs_read(const char *dir, struct audit_run runs[AUDIT_RUNS], size_t *count,
                               struct err *err)
{
    AUTO(closedir_at) DIR *folder = opendir(dir);
    const struct dirent *entry = NULL;
    *count = 0;
    if (folder == NULL) {
        return errno == ENOENT ? ST_OK : err_set_errno(err, ST_IO, errno, "%s", dir);
    }
    while ((entry = readdir(folder)) != NULL) {
        if (entry->d_name[0] == '.') {
            continue;
        }
        if (*count == AUDIT_RUNS) {
            return err_set(err, ST_REFUSED, "%s: more than %d runs of the worker", dir, AUDIT_RUNS);
        } else if (!read_run(dirfd(folder), entry->d_name, &runs[*count])) {
            return err_set(err, ST_IO, "%s/%s: cannot be read", dir, entry->d_name);
        } else {
            (*count)++;
        }
    }
    return ST_OK;
}

void audit_runs_free(struct audit_run *runs, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free(runs[i].entries);
        free(runs[i].seen);
        runs[i].entries = NULL;
        runs[i].seen = NULL;
    }
}

void audit_see(struct audit_run *runs, size_t count, const char *id)
{
    const char *dash = strrchr(id, '-');
    uint64_t number = 0;
    if (dash == NULL || !number_parse_u64(dash + 1, strlen(dash + 1), &number)) {
        return;
    }
    size_t length = (size_t)(dash - id);
    for (size_t i = 0; i < count; i++) {
        bool is_match = strlen(runs[i].name) == length && memcmp(runs[i].name, id, length) == 0;
        if (is_match && number < runs[i].count && runs[i].seen[number] < UINT8_MAX) {
            runs[i].seen[number]++;
        }
    }
}

static void add_to_ranges(struct audit_ranges *ranges, const struct worker_ledger_entry *entry,
                          int64_t at_ms)
{
    for (size_t i = 0; i < ranges->count; i++) {
        struct audit_range *row = &ranges->rows[i];
        bool follows = row->last_seq == 0 ? entry->seq == 0 && at_ms - row->acked_ms < SAME_EVENT_MS
                                          : entry->seq == row->last_seq + 1;
        if (row->origin == entry->origin && follows) {
            row->last_seq = entry->seq;
            row->count++;
            return;
        }
    }
    ranges->count += ranges->count < AUDIT_RANGES ? 1 : 0;
    memmove(ranges->rows + 1, ranges->rows, (ranges->count - 1) * sizeof *ranges->rows);
    ranges->rows[0] = (struct audit_range){.origin = entry->origin,
                                           .first_seq = entry->seq,
                                           .last_seq = entry->seq,
                                           .count = 1,
                                           .acked_ms = at_ms};
}

void audit_put_ranges(struct json_out *out, const struct audit_ranges *ranges,
                      const struct lab_account *account)
{
    json_open(out, "missing_ranges", '[');
    for (const struct audit_range *row = ranges->rows; row < ranges->rows + ranges->count; row++) {
        json_open(out, NULL, '{');
        json_text(out, "stream",
                  row->origin < account->origin_count ? account->origins[row->origin].stream
                                                      : NULL);
        json_uint(out, "first_seq", row->first_seq);
        json_uint(out, "last_seq", row->last_seq);
        json_uint(out, "count", row->count);
        json_int(out, "acked_ms", row->acked_ms);
        json_close(out, '}');
    }
    json_close(out, ']');
}

void audit_add_up(const struct audit_run *runs, size_t count, struct audit_sum *out)
{
    *out = (struct audit_sum){.acked = 0};
    for (size_t i = 0; i < count; i++) {
        for (size_t n = 0; n < runs[i].count; n++) {
            const struct worker_ledger_entry *entry = &runs[i].entries[n];
            if (!entry->is_acked) {
                continue;
            }
            int64_t at_ms = runs[i].began_ms + entry->after_ms;
            bool is_missing = runs[i].seen[n] == 0;
            out->acked++;
            out->missing += is_missing ? 1 : 0;
            out->twice += runs[i].seen[n] > 1 ? 1 : 0;
            out->twice_unexplained += runs[i].seen[n] > 1 && !entry->was_unanswered ? 1 : 0;
            if (is_missing) {
                add_to_ranges(&out->ranges, entry, at_ms);
            }
            if (is_missing && (out->oldest_missing_ms == 0 || at_ms < out->oldest_missing_ms)) {
                out->oldest_missing_ms = at_ms;
            }
        }
    }
}

void audit_merge(struct audit_sum *total, const struct audit_sum *part)
{
    total->acked += part->acked;
    total->missing += part->missing;
    total->twice += part->twice;
    total->twice_unexplained += part->twice_unexplained;
    if (part->oldest_missing_ms != 0 &&
        (total->oldest_missing_ms == 0 || part->oldest_missing_ms < total->oldest_missing_ms)) {
        total->oldest_missing_ms = part->oldest_missing_ms;
    }
}

void audit_print(const struct audit_sum *sum)
{
    (void)printf("%llu messages acknowledged, %llu missing, %llu duplicated (%llu of them were "
                 "resent by the client)\n",
                 (unsigned long long)sum->acked, (unsigned long long)sum->missing,
                 (unsigned long long)sum->twice,
                 (unsigned long long)(sum->twice - sum->twice_unexplained));
}
