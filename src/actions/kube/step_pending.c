/*
 * step_pending.c - the Kubernetes step kinds that no plan has yet.
 */
#include "actions/steps/step.h"

const struct step_ops step_ops_kube_freeze = {0};
const struct step_ops step_ops_kube_unfreeze = {0};
const struct step_ops step_ops_kube_read_only = {0};
const struct step_ops step_ops_kube_restore = {0};
const struct step_ops step_ops_kube_sync = {0};
const struct step_ops step_ops_kube_refresh = {0};
const struct step_ops step_ops_kube_scale = {0};
const struct step_ops step_ops_kube_ready = {0};
