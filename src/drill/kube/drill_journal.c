/*
 * drill_journal.c - read times and order from a run's journal, as evidence for a drill.
 *
 * See: docs/develop/stored-formats.md "Journal lines"; tests/unit/drill/kube/test_drill_journal.c
 */
#include "drill_journal.h"

#include <inttypes.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/core/util/json_decode.h"

#define JOURNAL_BYTES ((size_t)64 << 20)
#define STEP_BYTES 512

enum fs_status drill_journal_read(const char *path, struct strbuf *out, struct err *err)
{
    enum fs_status status = file_read(path, FILE_REGULAR, JOURNAL_BYTES, out, NULL);
    return status == ST_OK ? ST_OK : err_set(err, status, "cannot read the journal %.400s", path);
}

static bool next_line(const char **cursor, struct json_span *line)
{
    const char *end = strchr(*cursor, '\n');
    if (end == NULL) {
        return false;
    }
    *line = json_span(*cursor, (size_t)(end - *cursor));
    *cursor = end + 1;
    return true;
}

/* outcome NULL: any. */
static struct drill_lines find_lines(const char *journal, const char *kind, const char *outcome,
                                     const char *prefix, uint64_t after)
{
    struct drill_lines found = {0};
    for (struct json_span line; next_line(&journal, &line);) {
        char step[STEP_BYTES];
        struct drill_line at = {.number = json_u64(line, "n")};
        if (at.number > after && json_is_text(line, "kind", kind) &&
            (outcome == NULL || json_is_text(line, "outcome", outcome)) &&
            json_get_text(line, "step", step, sizeof(step)) &&
            strncmp(step, prefix, strlen(prefix)) == 0 && json_get_time(line, "at", &at.at_ns)) {
            found.first = found.count++ == 0 ? at : found.first;
            found.last = at;
        }
    }
    return found;
}

struct drill_lines drill_journal_sent(const char *journal, const char *prefix, uint64_t after)
{
    return find_lines(journal, "intent", NULL, prefix, after);
}

struct drill_lines drill_journal_done(const char *journal, const char *prefix, uint64_t after)
{
    return find_lines(journal, "outcome", "OK", prefix, after);
}

uint64_t drill_journal_length(const char *journal)
{
    uint64_t count = 0;
    for (struct json_span line; next_line(&journal, &line);) {
        count++;
    }
    return count;
}

enum fs_status drill_journal_check_refresh(const char *journal, uint64_t rotated, uint64_t secrets,
                                           struct err *err)
{
    const struct drill_lines flips = drill_journal_sent(journal, DRILL_STEP_FLIP, 0);
    const struct drill_lines sent = drill_journal_sent(journal, DRILL_STEP_REFRESH, rotated);
    const struct drill_lines done = drill_journal_done(journal, DRILL_STEP_REFRESH, rotated);
    uint64_t refreshed = sent.count < done.count ? sent.count : done.count;
    if (flips.count == 0) {
        return err_set(err, ST_CORRUPT, "the run sent no request to change DNS");
    }
    if (refreshed < secrets) {
        return err_set(err, ST_CORRUPT,
                       "DNS moved, but the run refreshed only %" PRIu64 " of %" PRIu64
                       " secrets after the rotation",
                       refreshed, secrets);
    }
    if (done.last.number > flips.first.number) {
        return err_set(err, ST_CORRUPT,
                       "DNS moved at line %" PRIu64 " of the journal, before the last refresh "
                       "ended at line %" PRIu64,
                       flips.first.number, done.last.number);
    }
    return ST_OK;
}
