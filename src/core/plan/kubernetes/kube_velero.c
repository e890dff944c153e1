/*
 * kube_velero.c - choose the backup that a plan restores, and name its Restore.
 *
 * See: docs/tasks/kubernetes.md; tests/unit/core/plan/kubernetes/test_kube_plan.c
 */
#include <string.h>

#include "core/util/line.h"
#include "farshore/base/hash.h"
#include "kube_plan_impl.h"

#define SCHEDULE_DELAY_NS (10 * NS_PER_MINUTE) /* from its creation to a backup's start */
#define BACKUP_PART_BYTES 200 /* the backup's share of a Restore's name (at most 253 bytes) */

void kube_restore_name(const char *backup, unsigned failed, char out[KUBE_STEP_NAME_BYTES])
{
    char number[NUMBER_TEXT_BYTES];
    line_set(out, KUBE_STEP_NAME_BYTES, "farshore-");
    if (strlen(backup) <= BACKUP_PART_BYTES) {
        line_add(out, KUBE_STEP_NAME_BYTES, backup);
    } else {
        number_print_i64(number, (int64_t)(hash_finish(hash_text(HASH_SEED, backup)) >> 1));
        line_add(out, KUBE_STEP_NAME_BYTES, number);
    }
    if (failed > 0) {
        number_print_i64(number, failed);
        line_add(out, KUBE_STEP_NAME_BYTES, "-retry-");
        line_add(out, KUBE_STEP_NAME_BYTES, number);
    }
}

/* Returns NULL, and adds a note with the reason, if there is no backup to restore. */
static const struct evt_kube_backup *choose_backup(struct kube_ctx *ctx)
{
    const char *name = ctx->request->backup;
    const char *why = "no backup of kubernetes.namespaces is Completed";
    const struct evt_kube_backup *backup = NULL;
    struct kube_view view;
    if (name == NULL) {
        backup = view_kube(ctx->model, ctx->pair.standby, &view) ? view.velero.last_good : NULL;
        backup = backup != NULL && kube_is_configured(ctx, &backup->ref) ? backup : NULL;
    } else {
        backup = (const struct evt_kube_backup *)view_kube_find(
            ctx->model, ctx->pair.standby, KUBE_BACKUP, ctx->config->velero_namespace, name);
        why = JOIN(ctx->plan, "there is no backup named ", plan_keep_clean(ctx->plan, name));
    }
    if (backup != NULL && !text_equal(backup->phase, "Completed") &&
        !text_equal(backup->phase, "PartiallyFailed")) {
        why = JOIN(ctx->plan, backup->ref.name, " is ",
                   backup->phase != NULL ? backup->phase : "New", ", not Completed");
        backup = NULL;
    }
    if (backup == NULL) {
        kube_add_note(ctx, KUBE_ISSUE_NO_BACKUP, ctx->kube->target.region, why);
    }
    return backup;
}

static void note_age(struct kube_ctx *ctx, const struct evt_kube_backup *backup)
{
    struct kube_plan *kube = ctx->kube;
    int64_t now_ns = ctx->model->at_ns, objective_ns = ctx->config->velero_objective_ns;
    struct ready_number age, objective;
    struct kube_view other;
    if (backup->started_at_ns > 0) {
        kube->backup_age_ns = now_ns > backup->started_at_ns ? now_ns - backup->started_at_ns : 0;
    }
    if (kube->backup_age_ns < 0) {
        kube_add_note(ctx, KUBE_ISSUE_OLD_BACKUP, kube->target.region,
                      JOIN(ctx->plan, kube->backup, " has no start time"));
    } else if (objective_ns > 0 && kube->backup_age_ns > objective_ns) {
        kube_add_note(ctx, KUBE_ISSUE_OLD_BACKUP, kube->target.region,
                      JOIN(ctx->plan, kube->backup, " is ",
                           ready_print_time(&age, kube->backup_age_ns), " old; the objective is ",
                           ready_print_time(&objective, objective_ns)));
    }
    if (ctx->pair.primary == KUBE_NO_REGION || !view_kube(ctx->model, ctx->pair.primary, &other)) {
        return;
    }
    const struct evt_kube_backup *newest = other.velero.last_good;
    if (newest != NULL && newest->started_at_ns > backup->started_at_ns &&
        view_kube_find(ctx->model, ctx->pair.standby, KUBE_BACKUP, newest->ref.namespace,
                       newest->ref.name) == NULL) {
        kube_add_note(ctx, KUBE_ISSUE_NEWER_BACKUP, kube->target.region,
                      JOIN(ctx->plan, newest->ref.name, " of ", other.region));
    }
}

/* Make the storage location read-only, so that Velero cannot write or expire backups there. */
static void take_location(struct kube_ctx *ctx, const struct evt_kube_backup *backup)
{
    const struct kube_side *side = &ctx->kube->target;
    const char *name = backup->location != NULL ? backup->location : "default";
    const struct evt_kube_location *location = (const struct evt_kube_location *)view_kube_find(
        ctx->model, ctx->pair.standby, KUBE_BACKUP_LOCATION, backup->ref.namespace, name);
    if (location == NULL || !text_equal(location->phase, "Available")) {
        kube_add_note(ctx, KUBE_ISSUE_LOCATION, side->region,
                      JOIN(ctx->plan, name, " is ",
                           location == NULL          ? "not listed"
                           : location->phase != NULL ? location->phase
                                                     : "not validated yet"));
    }
    if (location != NULL && location->is_read_only) {
        return;
    }
    const struct kube_object object = {KUBE_BACKUP_LOCATION, backup->ref.namespace, .name = name};
    struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_READ_ONLY, &object);
    action->change = "accessMode ReadOnly";
    action->step.title = JOIN(ctx->plan, "make the backup storage location ", action->object,
                              " in ", side->region, " read-only");
    action->step.undo = "set its spec.accessMode to ReadWrite";
}

void kube_choose_backup(struct kube_ctx *ctx)
{
    if (kube_has_list(ctx, KUBE_BACKUP)) {
        ctx->backup = choose_backup(ctx);
    } else if (view_kube_list(ctx->model, ctx->pair.standby, KUBE_BACKUP).state ==
               KUBE_LIST_NOT_INSTALLED) {
        kube_add_note(ctx, KUBE_ISSUE_NO_BACKUP, ctx->kube->target.region,
                      "Velero is not installed");
    }
}

/* A backup does not name its cluster. One that the target's own Schedule may have taken is suspect. */
static bool may_be_own(const struct kube_ctx *ctx, const struct evt_kube_backup *backup)
{
    const struct evt_kube_schedule *schedule = (const struct evt_kube_schedule *)view_kube_find(
        ctx->model, ctx->pair.standby, KUBE_SCHEDULE, backup->ref.namespace,
        backup->schedule != NULL ? backup->schedule : "");
    return schedule != NULL && schedule->last_backup_at_ns > 0 &&
           schedule->last_backup_at_ns > backup->started_at_ns - SCHEDULE_DELAY_NS;
}

static void note_coverage(struct kube_ctx *ctx, const struct evt_kube_backup *backup)
{
    const char *region = ctx->kube->target.region;
    char lacked[KUBE_TEXT_BYTES];
    const char *why =
        view_kube_backup_lacks(ctx->model, backup, lacked)
            ? JOIN(ctx->plan, " leaves out the namespace ", lacked)
        : !text_equal(backup->phase, "Completed") ? " is PartiallyFailed, so it may lack objects"
        : backup->is_filtered ? " has only the objects that its labels or resource types select"
        : may_be_own(ctx, backup)
            ? JOIN(ctx->plan, " may be of ", region, " itself, which runs its Schedule")
            : NULL;
    if (why != NULL) {
        kube_add_note(ctx, KUBE_ISSUE_PARTIAL_BACKUP, region,
                      JOIN(ctx->plan, backup->ref.name, why));
    }
}

void kube_take_restore(struct kube_ctx *ctx)
{
    struct kube_plan *kube = ctx->kube;
    const struct kube_side *side = &kube->target;
    const struct evt_kube_backup *backup = ctx->backup;
    char name[KUBE_STEP_NAME_BYTES];
    if (backup == NULL) {
        return;
    }
    kube->backup = plan_keep(ctx->plan, backup->ref.name);
    note_age(ctx, backup);
    note_coverage(ctx, backup);
    take_location(ctx, backup);
    const struct kube_probe *probe =
        kube_find_probe(ctx->facts, JOIN(ctx->plan, KUBE_STEP_PREFIX, "restore.", side->region, "/",
                                         kube_name_of(ctx, &backup->ref)));
    kube->was_restored = probe != NULL && probe->was_restored;
    kube_restore_name(kube->backup, probe != NULL ? probe->failed_restores : 0, name);
    const struct kube_object object = {KUBE_RESTORE, backup->ref.namespace, name,
                                       .backup = kube->backup};
    struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_RESTORE, &object);
    action->change = JOIN(ctx->plan, "Restore ", name);
    action->step.title = JOIN(ctx->plan, "restore the backup ", kube->backup, " in ", side->region,
                              "; objects that exist are not changed");
}
