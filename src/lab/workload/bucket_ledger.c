/*
 * bucket_ledger.c - the file of a bucket's acknowledged versions, and the rule for a stale read.
 *
 * How:   each change is one small write in place, so a worker that is killed loses nothing.
 * See:   tests/unit/lab/workload/test_apps.c
 */
#include "bucket_ledger.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/file.h"

bool bucket_ledger_read(const char *path, struct bucket_ledger *out)
{
    memset(out, 0, sizeof *out);
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT;
    }
    bool is_read = file_read_up_to(fd, out, sizeof *out) >= 0;
    close(fd);
    return is_read;
}

void bucket_ledger_set(int fd, struct bucket_ledger *ledger, uint64_t *member, uint64_t value)
{
    *member = value;
    (void)file_write_at(fd, (char *)member - (char *)ledger, member, sizeof *member);
}

void bucket_floor_raise(struct bucket_floor *floor, uint64_t version, int64_t now_mono_ms)
{
    if (floor->next_version == 0 || now_mono_ms >= floor->next_mono_ms) {
        floor->version = floor->next_version;
        floor->next_version = version;
        floor->next_mono_ms = now_mono_ms + BUCKET_SETTLE_MS;
    }
}
