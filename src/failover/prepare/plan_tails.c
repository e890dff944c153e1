/*
 * plan_tails.c - count or export the messages that exist only in fenced streams.
 *
 * Rules: messages are user data, so only its owner can read the file. No file is overwritten.
 * See:   include/farshore/actions/tail.h; docs/guide/reconcile.md "Reconcile"
 */
#include "farshore/failover/plan_tails.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/text.h"

static size_t count_copies(const struct plan *plan)
{
    size_t count = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        count += plan->steps[i].kind == DO_COPY ? 1 : 0;
    }
    return count;
}

struct plan_tail *plan_tails_count(struct api *api, struct plan *plan,
                                   struct tail_progress *progress)
{
    size_t count = count_copies(plan);
    struct plan_tail *tails = count > 0 ? calloc(count, sizeof(*tails)) : NULL;
    plan->tail_count =
        tails != NULL ? tail_count_all(api, plan->steps, plan->step_count, tails, progress) : 0;
    plan->tails = tails;
    return tails;
}

void plan_tails_end(struct plan *plan, struct plan_tail *tails)
{
    for (size_t i = 0; tails != NULL && i < plan->tail_count; i++) {
        tail_end(&tails[i]);
    }
    free(tails);
    plan->tails = NULL;
    plan->tail_count = 0;
}

static enum fs_status put_line(void *context, const char *line, size_t length, struct err *err)
{
    FILE *file = context;
    return fwrite(line, 1, length, file) == length
               ? ST_OK
               : err_set_errno(err, ST_IO, errno, "cannot write the messages");
}

static enum fs_status export_all(struct api *api, const struct plan *plan, FILE *file,
                                 struct err *err)
{
    enum fs_status status = ST_OK;
    /* Messages that only watchers have do not keep the others from being exported. */
    for (uint32_t i = 0; i < plan->step_count && (status == ST_OK || status == ST_UNSUPPORTED);
         i++) {
        const struct plan_step *step = &plan->steps[i];
        uint64_t count = 0;
        if (step->kind == DO_COPY) {
            enum fs_status exported = tail_export(api, step, put_line, file, &count, err);
            if (exported != ST_OK) {
                status = exported;
            }
            printf("%s: %" PRIu64 " %s missing from %s%s\n", tail_name(step), count,
                   count == 1 ? "message that is" : "messages that are", step->expect,
                   exported == ST_OK ? "" : " (incomplete)");
        }
    }
    return status;
}

/* The lines have no end marker, so only a complete file gets the name. */
static enum fs_status open_partial(struct file_draft *draft, const char *path, struct err *err)
{
    char partial[FILE_PATH_BYTES];
    struct stat info;
    int reason = lstat(path, &info) == 0 ? EEXIST : errno;
    if (reason != ENOENT) {
        return err_set_errno(err, ST_IO, reason, "%s", path);
    }
    (void)snprintf(partial, sizeof(partial), "%s.partial", path);
    if (!file_draft_open(draft, partial, ".XXXXXX")) {
        return err_set_errno(err, ST_IO, errno, "%s", path);
    }
    text_copy(draft->path, sizeof(draft->path), path);
    return ST_OK;
}

enum fs_status plan_tails_export(struct api *api, const struct plan *plan, const char *path,
                                 struct err *err)
{
    struct file_draft draft = {.fd = -1};
    struct stat info;
    TRY(open_partial(&draft, path, err));
    FILE *file = fdopen(draft.fd, "w");
    if (file == NULL) {
        file_draft_discard(&draft);
        return err_set_errno(err, ST_IO, errno, "%s", path);
    }
    enum fs_status status = export_all(api, plan, file, err);
    bool is_kept = fflush(file) == 0 && fsync(draft.fd) == 0;
    is_kept = fclose(file) == 0 && is_kept;
    draft.fd = -1;
    if (status == ST_OK && lstat(path, &info) == 0) { /* it appeared meanwhile */
        status = err_set_errno(err, ST_IO, EEXIST, "%s", path);
    } else if (status == ST_OK && !(is_kept && file_draft_commit(&draft, FILE_SYNC_NONE))) {
        status = err_set_errno(err, ST_IO, errno, "%s", path);
    }
    if (status != ST_OK) {
        printf("The export did not finish. The messages so far are in %s\n", draft.temp_path);
    }
    return status;
}
