/*
 * addon_pending.c - add-ons that this build does not have.
 */
#include "addon.h"

static enum fs_status refuse(const struct lab_layout *layout, struct err *err)
{
    (void)layout;
    return err_set(err, ST_UNSUPPORTED, "this build has no Kubernetes add-ons");
}

const struct lab_kube_addon lab_addon_velero = {.name = "Velero", .find = refuse};
const struct lab_kube_addon lab_addon_secrets = {.name = "External Secrets", .find = refuse};
const struct lab_kube_addon lab_addon_argocd = {.name = "Argo CD", .find = refuse};
