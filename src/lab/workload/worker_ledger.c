/*
 * worker_ledger.c - the record of every acknowledged message, and of each subject's stream.
 *
 * Why:   with counts alone, a duplicate would hide a lost message.
 * How:   each acknowledgement is one small write in place, so a killed worker loses no record.
 * See:   audit.c
 */
#include "worker_ledger.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "lab/env/accounts.h"

void worker_ledger_folder(char out[WORKER_LEDGER_NAME_BYTES], int account)
{
    (void)snprintf(out, WORKER_LEDGER_NAME_BYTES, "acked%s%s", account > 0 ? "." : "",
                   account > 0 ? accounts_name(account) : "");
}

void worker_taker_put(struct worker_taker *taker, const char *stream, int64_t now_ms)
{
    if (strcmp(taker->stream, stream) != 0) {
        memcpy(taker->before, taker->stream, sizeof taker->before);
        taker->until_ms = taker->last_ms;
        text_copy(taker->stream, sizeof taker->stream, stream);
        taker->since_ms = now_ms;
    }
    taker->last_ms = now_ms;
}

void worker_ledger_run(char out[WORKER_RUN_BYTES], int64_t now_ms)
{
    (void)snprintf(out, WORKER_RUN_BYTES, "%" PRIx64 "-%d", (uint64_t)now_ms, (int)getpid());
}

int worker_ledger_open(const char *dir, const char *run)
{
    char path[FILE_PATH_BYTES];
    return path_join(path, sizeof path, dir, run, NULL) == ST_OK
               ? file_create(path, O_WRONLY | O_NOFOLLOW)
               : -1;
}

void worker_ledger_put(int fd, uint64_t number, struct worker_ledger_entry entry)
{
    entry.is_acked = 1;
    if (fd >= 0 && number < WORKER_LEDGER_MAX) {
        (void)file_write_at(fd, (int64_t)(number * sizeof entry), &entry, sizeof entry);
    }
}
