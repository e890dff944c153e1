/*
 * control_plane.c - the command lines of the Kubernetes programs.
 *
 * Rules: etcd and the API server listen on 127.0.0.1; the other programs listen nowhere.
 * See:   scripts/kubernetes; docs/tasks/lab.md "Kubernetes"
 */
#include "control_plane.h"

#include "kubelet.h"
#include "lab/auth/certificates.h"

static int port_of(const struct lab_kube_site *site, enum lab_kube_port port)
{
    return layout_kube_port(site->layout, site->region, port);
}

static enum fs_status put_etcd(const struct lab_kube_site *site, struct lab_kube_command *command,
                               struct err *)
{
    int client = port_of(site, LAB_KUBE_PORT_ETCD);
    int peer = port_of(site, LAB_KUBE_PORT_ETCD_PEER);

    lab_kube_arg(command, "%s/etcd", site->layout->kubernetes);
    lab_kube_arg(command, "--data-dir=%s/etcd", site->dir);
    lab_kube_arg(command, "--listen-client-urls=http://127.0.0.1:%d", client);
    lab_kube_arg(command, "--advertise-client-urls=http://127.0.0.1:%d", client);
    lab_kube_arg(command, "--listen-peer-urls=http://127.0.0.1:%d", peer);
    lab_kube_arg(command, "--initial-advertise-peer-urls=http://127.0.0.1:%d", peer);
    lab_kube_arg(command, "--initial-cluster=default=http://127.0.0.1:%d", peer);
    lab_kube_arg(command, "--unsafe-no-fsync"); /* a killed process still loses nothing */
    return ST_OK;
}

static enum fs_status put_api(const struct lab_kube_site *site, struct lab_kube_command *command,
                              struct err *)
{
    const char *shared = site->shared_dir;

    lab_kube_arg(command, "%s/kube-apiserver", site->layout->kubernetes);
    lab_kube_arg(command, "--etcd-servers=http://127.0.0.1:%d", port_of(site, LAB_KUBE_PORT_ETCD));
    lab_kube_arg(command, "--bind-address=127.0.0.1");
    lab_kube_arg(command, "--advertise-address=127.0.0.1");
    lab_kube_arg(command, "--secure-port=%d", port_of(site, LAB_KUBE_PORT_API));
    lab_kube_arg(command, "--tls-cert-file=%s/" CERTIFICATES_CERT, shared);
    lab_kube_arg(command, "--tls-private-key-file=%s/" CERTIFICATES_KEY, shared);
    lab_kube_arg(command, "--token-auth-file=%s/" LAB_KUBE_TOKENS, site->dir);
    lab_kube_arg(command, "--authorization-mode=RBAC");
    lab_kube_arg(command, "--service-account-issuer=https://%s.lab.test", site->region_name);
    lab_kube_arg(command, "--service-account-key-file=%s/" CERTIFICATES_CERT, shared);
    lab_kube_arg(command, "--service-account-signing-key-file=%s/" CERTIFICATES_KEY, shared);
    lab_kube_arg(command, "--service-cluster-ip-range=10.96.0.0/16");
    lab_kube_arg(command, "--endpoint-reconciler-type=none");
    lab_kube_arg(command, "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition");
    lab_kube_arg(command, "--profiling=false");
    lab_kube_env(command, "GOGC=200");
    return ST_OK;
}

/* The scheduler and the controller manager are alone, so they elect no leader. */
static void put_client(const struct lab_kube_site *site, struct lab_kube_command *command,
                       const char *program)
{
    lab_kube_arg(command, "%s/%s", site->layout->kubernetes, program);
    lab_kube_arg(command, "--kubeconfig=%s", site->kubeconfig);
    lab_kube_arg(command, "--leader-elect=false");
    lab_kube_arg(command, "--bind-address=127.0.0.1");
    lab_kube_arg(command, "--secure-port=0");
}

static enum fs_status put_controllers(const struct lab_kube_site *site,
                                      struct lab_kube_command *command, struct err *)
{
    put_client(site, command, "kube-controller-manager");
    lab_kube_arg(command, "--controllers=deployment,replicaset,statefulset,daemonset,namespace,"
                          "garbagecollector,podgc,nodelifecycle,clusterrole-aggregation");
    lab_kube_arg(command, "--node-monitor-grace-period=30s");
    return ST_OK;
}

static enum fs_status put_scheduler(const struct lab_kube_site *site,
                                    struct lab_kube_command *command, struct err *)
{
    put_client(site, command, "kube-scheduler");
    return ST_OK;
}

const struct lab_kube_process lab_kube_control_plane[] = {
    {.name = "api", .start = LAB_KUBE_WHEN_ETCD_READY, .put_command = put_api},
    {.name = "etcd", .start = LAB_KUBE_AT_ONCE, .put_command = put_etcd},
    {.name = "controllers", .start = LAB_KUBE_WHEN_API_READY, .put_command = put_controllers},
    {.name = "scheduler", .start = LAB_KUBE_WHEN_API_READY, .put_command = put_scheduler},
    {.name = "kubelet", .start = LAB_KUBE_WHEN_API_READY, .run = lab_kubelet_run},
    {.name = NULL},
};
