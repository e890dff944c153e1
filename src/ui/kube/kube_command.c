/*
 * kube_command.c - the kubectl command that `Y` copies for a row of the Kubernetes page.
 *
 * Rules: it names the standby's context if the object is there, since that is what a failover needs.
 * See:   tests/unit/ui/kube/test_kube.c
 */
#include "kube_rows.h"

#include "ui/view/nats_command.h"

/* kubectl takes a kind's name as its resource. These kinds are ambiguous, or have another name here. */
static const char *const qualified[KUBE_KINDS] = {
    [KUBE_BACKUP] = "backups.velero.io",
    [KUBE_SCHEDULE] = "schedules.velero.io",
    [KUBE_RESTORE] = "restores.velero.io",
    [KUBE_APPLICATION] = "applications.argoproj.io",
    [KUBE_GATEWAY] = "gateways.networking.istio.io",
    [KUBE_API_GATEWAY] = "gateways.gateway.networking.k8s.io",
    [KUBE_NACK_STREAM] = "streams.jetstream.nats.io",
    [KUBE_NACK_CONSUMER] = "consumers.jetstream.nats.io",
    [KUBE_NACK_DEPLOYMENT] = "Deployment",
};

static enum kube_side side_of(const struct kube_overview *overview, const struct kube_row *row)
{
    bool is_primary = row->region != NULL
                          ? text_equal(row->region, overview->name[KUBE_PRIMARY])
                          : row->object[KUBE_STANDBY] == NULL && row->object[KUBE_PRIMARY] != NULL;

    return is_primary || !overview->has_cluster[KUBE_STANDBY] ? KUBE_PRIMARY : KUBE_STANDBY;
}

void kube_row_command(const struct kube_clusters *clusters, const struct kube_row *row,
                      struct strbuf *out)
{
    const char *context = clusters->overview->cluster[side_of(clusters->overview, row)].context;
    const char *resource =
        qualified[row->kind] != NULL ? qualified[row->kind] : name_of(&names_kube_kind, row->kind);

    strbuf_put(out, "kubectl");
    if (context != NULL && context[0] != '\0') {
        command_option(out, "context", context);
    }
    if (row->namespace != NULL) {
        command_option(out, "namespace", row->namespace);
    }
    if (row->type == KUBE_ROW_API) {
        strbuf_put(out, " get --raw='/readyz?verbose'");
    } else if (row->type == KUBE_ROW_LIST) {
        STRBUF_PUT(out, " get ", resource, " --all-namespaces");
    } else {
        STRBUF_PUT(out, " describe ", resource);
        command_operands(out, TEXT_PARTS(row->name));
    }
}
