/*
 * kube_rows.c - pair the objects of both clusters, and give each pair a state.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "kube_rows.h"

#include <string.h>

#include "farshore/base/text.h"

struct walk {
    const struct kube_clusters *clusters;
    void (*visit)(void *context, const struct kube_row *row);
    void *context;
};

void kube_clusters_read(const struct model *model, const struct kube_overview *overview,
                        struct kube_clusters *out)
{
    struct region_view standby = {.role = ROLE_STANDBY};

    if (overview->pair.standby != KUBE_NO_REGION) {
        view_region(model, overview->pair.standby, &standby);
    }
    out->model = model;
    out->overview = overview;
    out->left = standby.role == ROLE_PRIMARY ? KUBE_STANDBY : KUBE_PRIMARY;
    for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
        for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
            out->lists[side][kind] =
                overview->has_cluster[side]
                    ? view_kube_list(model, overview->region[side], kind)
                    : (struct kube_list_view){.trust = TRUST_UNKNOWN, .age_ns = -1};
        }
    }
}

enum kube_side kube_side_at(const struct kube_clusters *clusters, int column)
{
    return (clusters->left == KUBE_PRIMARY) == (column == 0) ? KUBE_PRIMARY : KUBE_STANDBY;
}

static void set_state(struct kube_row *row, enum severity severity, const char *state,
                      const char *meaning)
{
    row->severity = severity;
    row->state = state;
    row->meaning = meaning;
}

static struct kube_row object_row(const struct kube_ref *ref, const void *primary,
                                  const void *standby)
{
    return (struct kube_row){.type = KUBE_ROW_OBJECT,
                             .kind = ref->kind,
                             .kind_name = name_of(&names_kube_kind, ref->kind),
                             .namespace = ref->namespace,
                             .name = ref->name,
                             .object = {primary, standby}};
}

/* The state is as current as the list of the side that it describes. */
static void emit(const struct walk *walk, struct kube_row *row, enum kube_side side)
{
    enum trust trust = walk->clusters->lists[side][row->kind].trust;

    row->is_stale = trust == TRUST_STALE || trust == TRUST_LAST_KNOWN;
    walk->visit(walk->context, row);
}

static enum kube_side last_side_with_object(const struct kube_row *row)
{
    return row->object[KUBE_STANDBY] != NULL ? KUBE_STANDBY : KUBE_PRIMARY;
}

/* As in kube_overview_read(): nothing is wrong if a failover will restore it. */
static enum severity severity_of_missing(const struct walk *walk)
{
    return view_kube_config(walk->clusters->model)->failover_restores &&
                   walk->clusters->overview->cluster[KUBE_STANDBY].velero.last_good != NULL
               ? SEV_INFO
               : SEV_CRIT;
}

/* The state of an object that the standby should have. False: the standby has it. */
static bool set_absent(const struct walk *walk, struct kube_row *row)
{
    if (row->object[KUBE_STANDBY] != NULL) {
        return false;
    }
    if (walk->clusters->lists[KUBE_STANDBY][row->kind].trust == TRUST_UNKNOWN) {
        set_state(row, SEV_UNKNOWN, "UNKNOWN", "The standby's objects have never been listed.");
    } else {
        set_state(row, severity_of_missing(walk), "MISSING",
                  "The primary has this object and the standby does not.");
    }
    return true;
}

static void walk_api(const struct walk *walk)
{
    const struct kube_overview *overview = walk->clusters->overview;
    struct kube_row row = {.type = KUBE_ROW_API, .kind_name = "API server", .name = "/readyz"};
    const struct kube_api_view *worst = NULL;

    for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
        const struct kube_api_view *api = &overview->cluster[side].api;
        if (overview->has_cluster[side] && (worst == NULL || api->severity > worst->severity)) {
            worst = api;
        }
    }
    if (worst != NULL) {
        set_state(&row, worst->severity, name_of(&names_kube_api_state, worst->state), NULL);
        if (worst->is_shared) {
            set_state(&row, worst->severity, "SAME CLUSTER",
                      "Two regions' contexts name one API server. Correct kubernetes.clusters.");
        }
        row.is_stale = worst->trust == TRUST_STALE;
        walk->visit(walk->context, &row);
    }
}

/* While an API server is down all its lists fail, which its own row already says. */
static void walk_lists(const struct walk *walk)
{
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        struct kube_row row = {.type = KUBE_ROW_LIST,
                               .kind = kind,
                               .kind_name = name_of(&names_kube_kind, kind),
                               .name = "(list)"};
        for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
            const struct kube_list_view *list = &walk->clusters->lists[side][kind];
            if (walk->clusters->overview->cluster[side].api.state != KUBE_API_OK) {
                continue;
            }
            if (list->state == KUBE_LIST_FORBIDDEN) {
                set_state(&row, SEV_WARN, "FORBIDDEN",
                          "The read-only identity may not list this kind. \"farshore config "
                          "rbac\" prints the roles that it needs.");
            } else if (list->state == KUBE_LIST_FAILED) {
                set_state(&row, SEV_WARN, "LIST FAILED", "The last list request failed.");
            } else if (list->skipped > 0) {
                set_state(&row, SEV_WARN, "INCOMPLETE", "Some objects could not be read or kept.");
            }
        }
        if (row.state != NULL) {
            walk->visit(walk->context, &row);
        }
    }
}

static void walk_workloads(const struct walk *walk)
{
    static const char *const states[][2] = {
        [KUBE_WORKLOAD_UNKNOWN] = {"UNKNOWN", "One cluster's workloads have never been listed."},
        [KUBE_WORKLOAD_MISSING] = {"MISSING", "The standby does not have this workload, so a "
                                              "scale cannot start it. Sync or restore it first."},
        [KUBE_WORKLOAD_STANDBY_ONLY] = {"STANDBY ONLY", "The primary does not have this workload."},
        [KUBE_WORKLOAD_OTHER_IMAGE] = {"OTHER IMAGE",
                                       "After a failover, users would get another version."},
        [KUBE_WORKLOAD_NOT_READY] = {"NOT READY", "Some of the standby's pods are not ready."},
        [KUBE_WORKLOAD_SCALED_DOWN] = {"SCALED DOWN", "The standby runs fewer replicas than "
                                                      "planned. A scale starts the others."},
        [KUBE_WORKLOAD_READY] = {"READY", "The standby runs the planned replicas."},
    };
    const struct kube_clusters *clusters = walk->clusters;
    struct kube_workload_view view;

    for (size_t cursor = 0;
         view_kube_next_workload(clusters->model, clusters->overview->pair, &cursor, &view);) {
        struct kube_row row = object_row(view.ref, view.primary, view.standby);
        row.u.workload = view;
        set_state(&row, view.severity, states[view.state][0], states[view.state][1]);
        enum kube_side side = KUBE_STANDBY;
        if (view.primary_lacks > 0 && view.primary == NULL) {
            side = KUBE_PRIMARY;
            set_state(&row, SEV_WARN, "MISSING",
                      "The former primary has this workload, and the region that has the users "
                      "does not.");
        } else if (view.primary_lacks > 0 && view.primary->replicas <= 0) {
            side = KUBE_PRIMARY;
            set_state(&row, SEV_WARN, "SCALED TO 0",
                      "The region that has the users runs none of the planned replicas.");
        } else if (kube_is_down(view.standby)) {
            set_state(&row, SEV_CRIT, "DOWN", "None of the standby's pods is ready.");
        } else if (view.state == KUBE_WORKLOAD_MISSING) {
            row.severity = severity_of_missing(walk);
        } else if (view.severity == SEV_WARN && view.state != KUBE_WORKLOAD_OTHER_IMAGE) {
            bool is_standby = view.standby != NULL && view.standby->ready < view.standby->replicas;
            side = is_standby ? KUBE_STANDBY : KUBE_PRIMARY;
            set_state(&row, SEV_WARN, "NOT READY",
                      is_standby ? states[KUBE_WORKLOAD_NOT_READY][1]
                                 : "Some of the primary's pods are not ready.");
        }
        emit(walk, &row, side);
    }
}

/* False: nothing is wrong with this side. */
static bool set_secret_state(struct kube_row *row, const struct kube_secret_side *side)
{
    enum severity severity = row->u.secret.severity;

    if (side->secret != NULL && !side->secret->is_ready) {
        set_state(row, side == &row->u.secret.standby ? SEV_CRIT : severity, "NOT READY",
                  "External Secrets cannot sync this secret.");
    } else if (side->is_stale) {
        set_state(row, severity, "OVERDUE", "This secret has missed two refresh intervals.");
    } else if (side->is_behind) {
        set_state(row, severity, "BEHIND",
                  "One region refreshed this secret much later, so the values may differ.");
    }
    return row->state != NULL;
}

static void walk_secrets(const struct walk *walk)
{
    const struct kube_clusters *clusters = walk->clusters;
    struct kube_secret_view view;

    for (size_t cursor = 0;
         view_kube_next_secret(clusters->model, clusters->overview->pair, &cursor, &view);) {
        struct kube_row row = object_row(view.ref, view.primary.secret, view.standby.secret);
        enum kube_side side = KUBE_STANDBY;
        row.u.secret = view;
        if (!set_absent(walk, &row) && !set_secret_state(&row, &row.u.secret.standby)) {
            if (set_secret_state(&row, &view.primary)) {
                side = KUBE_PRIMARY;
            } else {
                set_state(&row, view.severity, "READY", NULL);
            }
        }
        emit(walk, &row, side);
    }
}

/* False: nothing is wrong with this side. */
static bool set_app_state(struct kube_row *row, enum severity severity,
                          const struct evt_kube_app *app)
{
    if (app == NULL) {
        return false;
    }
    if (!text_equal(app->health, "Healthy")) {
        set_state(row, severity, "NOT HEALTHY", "Argo CD does not report it as Healthy.");
    } else if (app->is_paused) {
        set_state(row, severity, "PAUSED",
                  "farshore paused this Application's automated sync. Raise the replicas in Git, "
                  "then run \"farshore run unfreeze\".");
    } else if (!text_equal(app->sync, "Synced")) {
        set_state(row, severity, "OUT OF SYNC", "Argo CD does not report it as Synced.");
    }
    return row->state != NULL;
}

static void walk_apps(const struct walk *walk)
{
    const struct kube_clusters *clusters = walk->clusters;
    struct kube_app_view view;

    for (size_t cursor = 0;
         view_kube_next_app(clusters->model, clusters->overview->pair, &cursor, &view);) {
        struct kube_row row = object_row(view.ref, view.primary, view.standby);
        enum kube_side side = KUBE_STANDBY;
        if (!set_app_state(&row, view.severity, view.standby)) {
            if (view.is_same_revision == TRI_NO) {
                set_state(&row, view.severity, "OTHER REV",
                          "The two regions are synced to different revisions.");
            } else if (set_app_state(&row, view.severity, view.primary)) {
                side = KUBE_PRIMARY;
            } else {
                set_state(&row, view.severity, "SYNCED", NULL);
                side = last_side_with_object(&row);
            }
        }
        emit(walk, &row, side);
    }
}

/* The functions below set a row's state, and return the side that it describes. */

static enum kube_side set_gateway_state(const struct walk *walk, struct kube_row *row)
{
    if (!set_absent(walk, row)) {
        set_state(row, SEV_OK, "PRESENT", NULL);
    }
    return KUBE_STANDBY;
}

static enum kube_side set_location_state(const struct walk *, struct kube_row *row)
{
    for (int side = KUBE_STANDBY; side >= KUBE_PRIMARY; side--) {
        const struct evt_kube_location *location = (const void *)row->object[side];
        if (location != NULL && location->phase == NULL) {
            set_state(row, SEV_UNKNOWN, "UNKNOWN", "Velero has not validated this location yet.");
            return (enum kube_side)side;
        }
        if (location != NULL && !text_equal(location->phase, "Available")) {
            set_state(row, SEV_WARN, "UNAVAILABLE", "Velero cannot reach this backup storage.");
            return (enum kube_side)side;
        }
    }
    set_state(row, SEV_OK, "AVAILABLE", NULL);
    return last_side_with_object(row);
}

static enum kube_side set_backup_state(const struct walk *walk, struct kube_row *row)
{
    const struct kube_view *clusters = walk->clusters->overview->cluster;
    enum kube_side side = last_side_with_object(row);
    const struct evt_kube_backup *backup = (const void *)row->object[side];

    for (int owner = KUBE_STANDBY; owner >= KUBE_PRIMARY; owner--) {
        const struct kube_velero_view *velero = &clusters[owner].velero;
        const struct evt_kube_backup *own = (const void *)row->object[owner];
        if (own != NULL && own == velero->failed) {
            set_state(row, SEV_WARN, "FAILED", "The newest backup did not complete.");
            return (enum kube_side)owner;
        }
        if (own == NULL || own != velero->last_good) {
            continue;
        }
        if (side == KUBE_PRIMARY && velero->is_seen_by_standby == TRI_NO) {
            set_state(row, SEV_WARN, "NOT SYNCED",
                      "The standby's Velero does not list this backup, and cannot restore it.");
            return KUBE_STANDBY;
        }
        if (velero->objective_ns > 0 && velero->last_good_age_ns > velero->objective_ns) {
            set_state(row, SEV_WARN, "TOO OLD",
                      "The last good backup is older than the objective.");
        } else {
            set_state(row, SEV_INFO, "LAST GOOD", "This is the newest backup that completed.");
        }
        return side;
    }
    if (backup != NULL && text_equal(backup->phase, "Completed")) {
        set_state(row, SEV_OK, "COMPLETED", NULL);
    } else {
        set_state(row, SEV_INFO, "INCOMPLETE", "This backup is still running, or has failed.");
    }
    return side;
}

static enum kube_side set_store_state(const struct walk *, struct kube_row *row)
{
    for (int side = KUBE_STANDBY; side >= KUBE_PRIMARY; side--) {
        const struct evt_kube_secret_store *store = (const void *)row->object[side];
        if (store != NULL && !store->is_ready) {
            set_state(row, SEV_WARN, "NOT READY", "No secret can be refreshed from this store.");
            return (enum kube_side)side;
        }
    }
    set_state(row, SEV_OK, "READY", NULL);
    return last_side_with_object(row);
}

/* Only the primary has to take backups. */
static enum kube_side set_schedule_state(const struct walk *walk, struct kube_row *row)
{
    enum kube_side side = row->object[KUBE_PRIMARY] != NULL ? KUBE_PRIMARY : KUBE_STANDBY;
    const struct evt_kube_schedule *schedule = (const void *)row->object[side];
    enum severity severity =
        schedule == walk->clusters->overview->cluster[KUBE_PRIMARY].velero.stopped ? SEV_WARN
                                                                                   : SEV_INFO;

    if (schedule->is_paused) {
        set_state(row, severity, "PAUSED", "This schedule takes no backups.");
    } else if (text_equal(schedule->phase, "Enabled")) {
        set_state(row, SEV_OK, "ENABLED", NULL);
    } else {
        set_state(row, severity, "NOT ENABLED", "Velero has not accepted this schedule.");
    }
    return side;
}

static enum kube_side set_restore_state(const struct walk *, struct kube_row *row)
{
    enum kube_side side = last_side_with_object(row);
    const struct evt_kube_restore *restore = (const void *)row->object[side];

    if (text_equal(restore->phase, "Completed")) {
        set_state(row, SEV_OK, "COMPLETED", NULL);
    } else if (restore->phase != NULL && strstr(restore->phase, "Failed") != NULL) {
        set_state(row, SEV_INFO, "FAILED", "\"velero restore describe\" lists the errors.");
    } else {
        set_state(row, SEV_INFO, "RUNNING", NULL);
    }
    return side;
}

static enum kube_side set_node_state(const struct walk *, struct kube_row *row)
{
    enum kube_side described = last_side_with_object(row);

    set_state(row, SEV_OK, "READY", NULL);
    for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
        const struct evt_kube_node *node = (const void *)row->object[side];
        if (node != NULL && !node->is_ready) {
            set_state(row, SEV_WARN, "NOT READY", "The node's Ready condition is not True.");
            described = side;
        } else if (node != NULL && node->is_unschedulable && row->severity < SEV_WARN) {
            set_state(row, SEV_INFO, "CORDONED", "No new pod is scheduled on this node.");
            described = side;
        }
    }
    return described;
}

/* A kind that the model does not compare: objects of the same name share a row. */
static void walk_kind(const struct walk *walk, enum kube_kind kind,
                      enum kube_side (*set)(const struct walk *walk, struct kube_row *row))
{
    const struct model *model = walk->clusters->model;
    const struct kube_overview *overview = walk->clusters->overview;

    for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
        enum kube_side other = side == KUBE_PRIMARY ? KUBE_STANDBY : KUBE_PRIMARY;
        const struct kube_ref *ref;
        size_t cursor = 0;
        while (overview->has_cluster[side] &&
               (ref = view_kube_next(model, overview->region[side], kind, &cursor)) != NULL) {
            struct kube_row row = object_row(ref, NULL, NULL);
            row.object[side] = ref;
            if (overview->has_cluster[other]) {
                row.object[other] =
                    view_kube_find(model, overview->region[other], kind, ref->namespace, ref->name);
            }
            if (side == KUBE_PRIMARY || row.object[KUBE_PRIMARY] == NULL) {
                emit(walk, &row, set(walk, &row));
            }
        }
    }
}

static void walk_controllers(const struct walk *walk, enum kube_side side)
{
    static const char *const meanings[] = {
        [KUBE_CONTROLLER_ARGOCD] =
            "An automated sync resets replicas to the count in Git. The freeze step "
            "pauses it before a scale.",
        [KUBE_CONTROLLER_EXTERNAL_DNS] =
            "If external-dns owns the records that farshore flips, it changes them back.",
        [KUBE_CONTROLLER_NACK] =
            "NACK resets the stream to its declared configuration, which "
            "undoes a fence or a promotion. A move stops it if kubernetes.nack names it.",
        [KUBE_CONTROLLER_FLUX] =
            "Flux resets replicas to the count in Git. The freeze step suspends it before a scale.",
        [KUBE_CONTROLLER_AUTOSCALER] =
            "It lowers the replicas of an idle workload. A scale holds it at the planned number.",
        [KUBE_CONTROLLER_UNKNOWN] = "farshore cannot pause what manages this workload, and has not "
                                    "checked what that would do after a scale.",
    };
    const struct kube_overview *overview = walk->clusters->overview;
    struct kube_controller_view view;
    size_t cursor = 0;

    while (
        overview->has_cluster[side] &&
        view_kube_next_controller(walk->clusters->model, overview->region[side], &cursor, &view)) {
        struct kube_row row = object_row(view.ref, NULL, NULL);
        row.type = KUBE_ROW_CONTROLLER;
        row.kind_name = name_of(&names_kube_controller, view.controller);
        row.region = overview->name[side];
        row.object[side] = view.ref;
        row.u.controller = view;
        bool is_warning = view.controller == KUBE_CONTROLLER_NACK ||
                          view.controller == KUBE_CONTROLLER_EXTERNAL_DNS;
        set_state(&row,
                  view.controller == KUBE_CONTROLLER_UNKNOWN ? SEV_UNKNOWN
                  : is_warning                               ? SEV_WARN
                                                             : SEV_INFO,
                  "MAY UNDO", meanings[view.controller]);
        emit(walk, &row, side);
    }
}

void kube_rows_walk(const struct kube_clusters *clusters,
                    void (*visit)(void *context, const struct kube_row *row), void *context)
{
    struct walk walk = {clusters, visit, context};

    walk_api(&walk);
    walk_lists(&walk);
    walk_workloads(&walk);
    walk_secrets(&walk);
    walk_kind(&walk, KUBE_SECRET_STORE, set_store_state);
    walk_kind(&walk, KUBE_CLUSTER_SECRET_STORE, set_store_state);
    walk_apps(&walk);
    walk_kind(&walk, KUBE_GATEWAY, set_gateway_state);
    walk_kind(&walk, KUBE_API_GATEWAY, set_gateway_state);
    walk_kind(&walk, KUBE_BACKUP_LOCATION, set_location_state);
    walk_kind(&walk, KUBE_SCHEDULE, set_schedule_state);
    walk_kind(&walk, KUBE_RESTORE, set_restore_state);
    walk_controllers(&walk, KUBE_STANDBY);
    walk_controllers(&walk, KUBE_PRIMARY);
    walk_kind(&walk, KUBE_NODE, set_node_state);
    walk_kind(&walk, KUBE_BACKUP, set_backup_state);
}
