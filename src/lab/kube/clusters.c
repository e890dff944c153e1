/*
 * clusters.c - the control plane and the chosen add-ons, taken together.
 *
 * See:   addon.h; docs/tasks/lab.md "Kubernetes"
 */
#include "clusters.h"

#include <stdio.h>
#include <string.h>

#include "control_plane.h"
#include "farshore/base/file.h"
#include "identities.h"
#include "programs.h"
#include "samples.h"

#define CONFIG_BYTES ((size_t)1 << 20)

/* NULL if the lab does not have it. */
static const struct lab_kube_addon *addon_of(const struct lab_layout *layout, int addon)
{
    static const struct lab_kube_addon *const addons[LAB_ADDONS] = {
        [LAB_ADDON_VELERO] = &lab_addon_velero,
        [LAB_ADDON_SECRETS] = &lab_addon_secrets,
        [LAB_ADDON_ARGOCD] = &lab_addon_argocd,
    };

    return layout->has_addon[addon] ? addons[addon] : NULL;
}

enum fs_status lab_kube_find(struct lab_layout *layout, struct err *err)
{
    TRY(lab_kube_find_programs(layout, err));

    for (int i = 0; i < LAB_ADDONS; i++) {
        const struct lab_kube_addon *addon = addon_of(layout, i);
        if (addon != NULL && addon->find != NULL) {
            TRY(addon->find(layout, err));
        }
    }
    return ST_OK;
}

/* One region's processes; returns their number. */
static int list_processes(const struct lab_layout *layout,
                          const struct lab_kube_process *out[LAB_KUBE_REGION_PROCESSES])
{
    int count = 0;

    for (const struct lab_kube_process *at = lab_kube_control_plane; at->name != NULL; at++) {
        out[count++] = at;
    }
    for (int i = 0; i < LAB_ADDONS; i++) {
        const struct lab_kube_addon *addon = addon_of(layout, i);
        for (int n = 0; addon != NULL && addon->processes[n].name != NULL; n++) {
            out[count++] = &addon->processes[n];
        }
    }
    return count;
}

void lab_kube_add_processes(struct lab_layout *layout)
{
    const struct lab_kube_process *processes[LAB_KUBE_REGION_PROCESSES];
    int count = layout->has_kubernetes ? list_processes(layout, processes) : 0;

    for (int region = 0; region < LAB_KUBE_REGIONS; region++) {
        for (int i = 0; i < count; i++) {
            layout_add_kube_process(layout, region, processes[i]->name);
        }
    }
}

const struct lab_kube_process *lab_kube_process_of(const struct lab_layout *layout, int node)
{
    const struct lab_kube_process *processes[LAB_KUBE_REGION_PROCESSES];
    int count = list_processes(layout, processes);

    return node >= layout->server_count && count > 0
               ? processes[(node - layout->server_count) % count]
               : NULL;
}

static void put_config(const struct lab_layout *layout, struct strbuf *out)
{
    char path[LAB_KUBE_PATH_BYTES];

    (void)snprintf(path, sizeof(path), "%s/" LAB_KUBE_KUBECONFIG, layout->dir);
    strbuf_put(out, "kubernetes:\n  kubeconfig: ");
    strbuf_put_json(out, path);
    strbuf_put(out, "\n  clusters:\n");
    for (int region = 0; region < LAB_KUBE_REGIONS; region++) {
        const char *name = layout->regions[region].name;
        strbuf_printf(out, "    - {region: %s, context: %s-view, operate_context: %s-operate}\n",
                      name, name, name);
    }
    strbuf_put(out, "  namespaces: [" LAB_KUBE_NAMESPACE "]\n"
                    "  interval: 3s\n"
                    "  timeout: 3s\n");
    for (int i = 0; i < LAB_ADDONS; i++) {
        const struct lab_kube_addon *addon = addon_of(layout, i);
        if (addon != NULL && addon->put_config != NULL) {
            addon->put_config(layout, out);
        }
    }
}

enum fs_status lab_kube_write_files(const struct lab_layout *layout, struct err *err)
{
    char path[LAB_KUBE_PATH_BYTES];
    struct strbuf config;
    TRY(lab_kube_write_identities(layout, err));
    (void)snprintf(path, sizeof(path), "%s/farshore.yaml", layout->dir);
    strbuf_init(&config, alloc_heap());
    enum fs_status status = file_read(path, FILE_REGULAR, CONFIG_BYTES, &config, NULL);
    if (status != ST_OK) {
        strbuf_destroy(&config);
        return err_set(err, status, "cannot read %s", path);
    }
    put_config(layout, &config);
    return dir_write_text(layout->dir, "farshore.yaml", &config, err);
}

bool lab_kube_api_is_ready(const struct lab_kube_site *site, struct err *err)
{
    return lab_kube_request(site, KUBE_GET, "/readyz", NULL, NULL, err) == ST_OK;
}

enum fs_status lab_kube_prepare(const struct lab_kube_site *site, struct err *err)
{
    TRY(lab_kube_create_samples(site, err));

    for (int i = 0; i < LAB_ADDONS; i++) {
        const struct lab_kube_addon *addon = addon_of(site->layout, i);
        if (addon != NULL && addon->prepare != NULL) {
            TRY(addon->prepare(site, err));
        }
    }
    TRY(lab_kube_apply_rbac(site, err));
    return dir_write(site->dir, LAB_KUBE_PREPARED, "", 0, err);
}

bool lab_kube_is_ready(const struct lab_kube_site *site, struct err *err)
{
    bool is_ready = lab_kube_samples_are_ready(site, err);

    for (int i = 0; i < LAB_ADDONS && is_ready; i++) {
        const struct lab_kube_addon *addon = addon_of(site->layout, i);
        is_ready = addon == NULL || addon->is_ready == NULL || addon->is_ready(site, err);
    }
    return is_ready;
}
