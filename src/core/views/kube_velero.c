/*
 * kube_velero.c - a region's last good backup, its location, and whether the standby sees it.
 */
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "kube_impl.h"

#define BACKUP_SYNC_NS (3 * NS_PER_MINUTE) /* Velero syncs a location once a minute by default */

/* A backup has the state of its start, however long it then takes. */
static int64_t taken_at(const struct evt_kube_backup *backup)
{
    return backup == NULL              ? 0
           : backup->started_at_ns > 0 ? backup->started_at_ns
                                       : wide_count(backup->completed_at_ns);
}

static bool covers(const struct evt_kube_backup *backup, const char *namespace)
{
    return (backup->included == NULL || kube_fits_any(namespace, backup->included)) &&
           !kube_fits_any(namespace, backup->excluded);
}

bool view_kube_backup_lacks(const struct model *model, const struct evt_kube_backup *backup,
                            char out[KUBE_TEXT_BYTES])
{
    char namespace[KUBE_WORD_BYTES];
    for (const char *list = model->kube.config->namespaces; kube_next_word(&list, namespace);) {
        if (!covers(backup, namespace)) {
            text_copy(out, KUBE_TEXT_BYTES, namespace);
            return true;
        }
    }
    return false;
}

/* A backup of other namespaces belongs to another team. */
static bool is_relevant(const struct model *model, const struct evt_kube_backup *backup)
{
    char namespace[KUBE_WORD_BYTES] = "";
    for (const char *list = model->kube.config->namespaces; kube_next_word(&list, namespace);) {
        if (covers(backup, namespace)) {
            return true;
        }
    }
    return namespace[0] == '\0';
}

static bool is_good(const struct model *model, const struct evt_kube_backup *backup)
{
    return backup != NULL && text_equal(backup->phase, "Completed") &&
           (backup->expires_at_ns <= 0 || backup->expires_at_ns > model->at_ns);
}

static bool is_complete(const struct model *model, const struct evt_kube_backup *backup)
{
    char lacked[KUBE_TEXT_BYTES];
    return is_good(model, backup) && !view_kube_backup_lacks(model, backup, lacked);
}

static bool has_failed(const struct model *, const struct evt_kube_backup *backup)
{
    return text_equal(backup->phase, "Failed") || text_equal(backup->phase, "PartiallyFailed") ||
           text_equal(backup->phase, "FailedValidation");
}

static const struct evt_kube_backup *newest_backup(const struct model *model, size_t region,
                                                   bool (*fits)(const struct model *,
                                                                const struct evt_kube_backup *))
{
    const char *schedule = model->kube.config->velero_schedule;
    const struct evt_kube_backup *newest = NULL;
    const struct kube_ref *ref = NULL;
    for (size_t at = 0; (ref = view_kube_next(model, region, KUBE_BACKUP, &at)) != NULL;) {
        const struct evt_kube_backup *backup = (const struct evt_kube_backup *)ref;
        if ((schedule == NULL || text_equal(backup->schedule, schedule)) &&
            taken_at(backup) > taken_at(newest) && fits(model, backup) &&
            is_relevant(model, backup)) {
            newest = backup;
        }
    }
    return newest;
}

static bool had_time_to_sync(const struct model *model, const struct evt_kube_backup *backup)
{
    return is_good(model, backup) &&
           wide_add(model->at_ns, -wide_count(backup->completed_at_ns)) > BACKUP_SYNC_NS;
}

bool kube_is_backup_sync_overdue(const struct model *model)
{
    const struct kube_pair roles = view_kube_roles(model);
    return taken_at(newest_backup(model, roles.primary, had_time_to_sync)) >
           taken_at(newest_backup(model, roles.standby, is_good));
}

static const struct evt_kube_location *find_location(const struct kube_summary_ctx *ctx,
                                                     const struct evt_kube_backup *backup)
{
    const struct evt_kube_location *rows = ctx->cluster->stores[KUBE_LOCATIONS].rows;
    const struct evt_kube_location *found = NULL;
    for (uint32_t i = 0; i < ctx->cluster->stores[KUBE_LOCATIONS].count; i++) {
        if (backup != NULL && text_equal(rows[i].ref.name, backup->location)) {
            return &rows[i];
        }
        found = found == NULL || rows[i].is_default ? &rows[i] : found;
    }
    return found;
}

static const struct evt_kube_schedule *find_stopped(const struct kube_summary_ctx *ctx)
{
    const char *name = ctx->model->kube.config->velero_schedule;
    const struct evt_kube_schedule *rows = ctx->cluster->stores[KUBE_SCHEDULES].rows;
    for (uint32_t i = 0; i < ctx->cluster->stores[KUBE_SCHEDULES].count; i++) {
        if ((name == NULL || text_equal(rows[i].ref.name, name)) &&
            (rows[i].is_paused || text_equal(rows[i].phase, "FailedValidation"))) {
            return &rows[i];
        }
    }
    return NULL;
}

/* Velero copies the Backup objects of a shared location into each cluster, under the same names. */
static enum tri is_seen_by_standby(const struct kube_summary_ctx *ctx)
{
    const struct model *model = ctx->model;
    const struct evt_kube_backup *backup = newest_backup(model, ctx->roles.primary, is_good);
    if (backup == NULL ||
        view_kube_list(model, ctx->roles.standby, KUBE_BACKUP).trust != TRUST_OK) {
        return TRI_UNKNOWN;
    }
    const struct kube_ref *copy = view_kube_find(model, ctx->roles.standby, KUBE_BACKUP,
                                                 backup->ref.namespace, backup->ref.name);
    return is_good(model, (const struct evt_kube_backup *)copy) ? TRI_YES : TRI_NO;
}

struct kube_velero_view kube_read_velero(const struct kube_summary_ctx *ctx)
{
    const struct model *model = ctx->model;
    const struct evt_kube_backup *good = newest_backup(model, ctx->region, is_complete);
    good = good != NULL ? good : newest_backup(model, ctx->region, is_good);
    const struct evt_kube_backup *failed = newest_backup(model, ctx->region, has_failed);
    return (struct kube_velero_view){
        .list = view_kube_list(model, ctx->region, KUBE_BACKUP),
        .last_good = good,
        .last_good_age_ns = good != NULL ? wide_count(wide_add(model->at_ns, -taken_at(good))) : -1,
        .objective_ns = wide_count(model->kube.config->velero_objective_ns),
        .failed = taken_at(failed) > taken_at(good) ? failed : NULL,
        .location = find_location(ctx, good),
        .stopped = find_stopped(ctx),
        .is_seen_by_standby = is_seen_by_standby(ctx)};
}
