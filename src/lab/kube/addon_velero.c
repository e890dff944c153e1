/*
 * addon_velero.c - the real Velero server in each region, with one backup store for both.
 *
 * The store is a folder, served by the plugin that scripts/operators builds. The primary has a
 * schedule and a first backup; the standby has the same schedule, paused.
 */
#include <errno.h>
#include <stdio.h>

#include "addon_operator.h"
#include "farshore/base/file.h"

#define NAME "velero"
#define API "/apis/velero.io/v1/namespaces/velero"
#define BUCKET "backups"
#define SCHEDULE "shop"
#define FIRST_BACKUP SCHEDULE "-first"
/* Controllers create the excluded resources again from their workloads. */
#define BACKUP_SPEC                                                                                \
    "{includedNamespaces: [" LAB_KUBE_NAMESPACE "], storageLocation: default, ttl: 2h, "           \
    "snapshotVolumes: false, excludedResources: [pods, replicasets, controllerrevisions, events]}"

static enum fs_status find_velero(const struct lab_layout *, struct err *err)
{
    struct lab_operator velero;
    return lab_operator_find(NAME, &velero, err);
}

static void put_velero_config(const struct lab_layout *, struct strbuf *out)
{
    strbuf_put(out, "  velero: {namespace: velero, schedule: " SCHEDULE ", objective: 15m}\n");
}

/* Every restore reads Velero's own Deployment, so there is one, without pods. */
static const char installation[] =
    "apiVersion: v1\n"
    "kind: Namespace\n"
    "metadata: {name: velero}\n"
    "---\n"
    "apiVersion: apps/v1\n"
    "kind: Deployment\n"
    "metadata: {namespace: velero, name: velero}\n"
    "spec:\n"
    "  replicas: 0\n"
    "  selector: {matchLabels: {app: velero}}\n"
    "  template:\n"
    "    metadata: {labels: {app: velero}}\n"
    "    spec: {containers: [{name: velero, image: 'velero/velero:lab'}]}\n";

/* The location starts as Available: Velero fails a backup that it sees before the first validation. */
static void put_samples(const struct lab_kube_site *site, struct strbuf *yaml)
{
    strbuf_put(yaml, installation);
    strbuf_put(yaml, "---\n"
                     "apiVersion: velero.io/v1\n"
                     "kind: BackupStorageLocation\n"
                     "metadata: {namespace: velero, name: default}\n"
                     "status: {phase: Available}\n"
                     "spec:\n"
                     "  provider: farshore.test/folder\n"
                     "  default: true\n"
                     "  objectStorage: {bucket: " BUCKET "}\n"
                     "  config:\n"
                     "    root: ");
    strbuf_put_json(yaml, site->shared_dir);
    strbuf_printf(yaml,
                  "\n---\n"
                  "apiVersion: velero.io/v1\n"
                  "kind: Schedule\n"
                  "metadata: {namespace: velero, name: " SCHEDULE "}\n"
                  "spec: {schedule: '@every 5m', paused: %s, template: " BACKUP_SPEC "}\n",
                  site->region == 0 ? "false" : "true");
    if (site->region == 0) {
        strbuf_put(yaml, "---\n"
                         "apiVersion: v1\n"
                         "kind: ConfigMap\n"
                         "metadata: {namespace: " LAB_KUBE_NAMESPACE ", name: catalog}\n"
                         "data: {note: Only a restore brings this object to the standby.}\n"
                         "---\n"
                         "apiVersion: velero.io/v1\n"
                         "kind: Backup\n"
                         "metadata:\n"
                         "  namespace: velero\n"
                         "  name: " FIRST_BACKUP "\n"
                         "  labels: {velero.io/schedule-name: " SCHEDULE "}\n"
                         "spec: " BACKUP_SPEC "\n");
    }
}

static enum fs_status prepare_velero(const struct lab_kube_site *site, struct err *err)
{
    char bucket[LAB_KUBE_PATH_BYTES + 16];
    struct strbuf yaml;

    (void)snprintf(bucket, sizeof(bucket), "%s/" BUCKET, site->shared_dir);
    if (!dir_make_all(bucket)) {
        return err_set_errno(err, ST_IO, errno, "cannot create %s", bucket);
    }
    TRY(lab_operator_install_crds(site, NAME, err));
    strbuf_init(&yaml, alloc_heap());
    put_samples(site, &yaml);
    return lab_operator_apply(site, &yaml, err);
}

/* The standby has the first backup once its server has found it in the store. */
static bool velero_is_ready(const struct lab_kube_site *site, struct err *err)
{
    return lab_operator_has_state(site, API "/backups/" FIRST_BACKUP, "status.phase", "Completed",
                                  err);
}

static enum fs_status put_velero_command(const struct lab_kube_site *site,
                                         struct lab_kube_command *command, struct err *err)
{
    struct lab_operator velero;
    enum fs_status status = lab_operator_find(NAME, &velero, err);

    lab_kube_arg(command, "%s", velero.program);
    lab_kube_arg(command, "server");
    lab_kube_arg(command, "--kubeconfig=%s", site->kubeconfig);
    lab_kube_arg(command, "--namespace=velero");
    lab_kube_arg(command, "--plugin-dir=%s/plugins", velero.folder);
    lab_kube_arg(command, "--metrics-address=127.0.0.1:%d",
                 layout_addon_port(site->layout, site->region, LAB_ADDON_VELERO, 0));
    lab_kube_arg(command, "--profiler-address=");
    lab_kube_arg(command, "--backup-sync-period=10s");
    lab_kube_arg(command, "--store-validation-frequency=10s");
    lab_kube_arg(command, "--log-level=warning");
    /* A relative path, because a socket's whole path may have only 107 bytes. */
    lab_kube_env(command, "PLUGIN_UNIX_SOCKET_DIR=.");
    return status;
}

const struct lab_kube_addon lab_addon_velero = {
    .name = "Velero",
    .find = find_velero,
    .put_config = put_velero_config,
    .prepare = prepare_velero,
    .is_ready = velero_is_ready,
    .processes = {{.name = "velero", .has_children = true, .put_command = put_velero_command}},
};
