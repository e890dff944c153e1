/*
 * addon_argocd.c - the real Argo CD controller in each region, syncing from one Git repository.
 *
 * The repository has a folder of workloads for each region. It holds their replicas, and self-heal is
 * on, so Argo CD undoes a scale-up unless the Application is paused first.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "addon_operator.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/subprocess.h"
#include "samples.h"

#define NAME "argocd"
#define APPLICATION "shop"
#define APPLICATION_PATH "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications/" APPLICATION
#define REPOSITORY "repository"
#define REPOSITORY_PATH_BYTES (LAB_KUBE_PATH_BYTES + 16)

/* The user's Git configuration could sign the commit or run hooks, so Git does not get it. */
static enum fs_status run_git(const char *directory, const char *const *argv, struct err *err)
{
    static const char *const environment[] = {"GIT_CONFIG_NOSYSTEM=1",
                                              "GIT_AUTHOR_NAME=farshore lab",
                                              "GIT_AUTHOR_EMAIL=lab@lab.test",
                                              "GIT_COMMITTER_NAME=farshore lab",
                                              "GIT_COMMITTER_EMAIL=lab@lab.test",
                                              NULL};
    struct subprocess git = {.name = "git, which --argocd needs,",
                             .argv = argv,
                             .envp = environment,
                             .directory = directory,
                             .timeout_ns = NS_PER_MINUTE,
                             .max_output_bytes = 65536};
    AUTO(subprocess_result_end) struct subprocess_result result = {0};

    return subprocess_run(&git, &result, err);
}

static enum fs_status find_argocd(const struct lab_layout *, struct err *err)
{
    struct lab_operator argocd;
    TRY(lab_operator_find(NAME, &argocd, err));
    return run_git(NULL, (const char *const[]){"git", "--version", NULL}, err);
}

static void put_argocd_config(const struct lab_layout *, struct strbuf *out)
{
    strbuf_put(out, "  argocd: {namespace: argocd, applications: [" APPLICATION "]}\n");
}

static enum fs_status create_repository(const struct lab_kube_site *site, const char *repository,
                                        struct err *err)
{
    static const char *const commands[][6] = {
        {"git", "init", "--quiet", "--initial-branch=main"},
        {"git", "add", "."},
        {"git", "commit", "--quiet", "--message=Add the sample workloads"},
    };
    for (int region = 0; region < LAB_ENDPOINTS; region++) {
        char folder[REPOSITORY_PATH_BYTES + LAB_NAME_BYTES];
        (void)snprintf(folder, sizeof(folder), "%s/%s", repository,
                       site->layout->regions[region].name);
        if (!dir_make_all(folder)) {
            return err_set_errno(err, ST_IO, errno, "cannot create %s", folder);
        }
        TEXT_BUF(yaml);
        lab_kube_put_workloads(&yaml, region);
        TRY(dir_write_text(folder, "workloads.yaml", &yaml, err));
    }
    for (size_t i = 0; i < ARRAY_COUNT(commands); i++) {
        TRY(run_git(repository, commands[i], err));
    }
    return ST_OK;
}

static const char installation[] =
    "apiVersion: v1\n"
    "kind: Namespace\n"
    "metadata: {name: argocd}\n"
    "---\n"
    "apiVersion: v1\n"
    "kind: ConfigMap\n"
    "metadata: {namespace: argocd, name: argocd-cm, labels: {app.kubernetes.io/part-of: argocd}}\n"
    "data:\n"
    "  resource.inclusions: '[{apiGroups: [apps], kinds: [Deployment, StatefulSet]}, "
    "{apiGroups: [\"\"], kinds: [ConfigMap, Service]}]'\n"
    "---\n"
    "apiVersion: v1\n"
    "kind: Secret\n"
    "metadata: {namespace: argocd, name: argocd-secret}\n"
    "stringData: {server.secretkey: unused-without-the-api-server}\n"
    "---\n"
    "apiVersion: argoproj.io/v1alpha1\n"
    "kind: AppProject\n"
    "metadata: {namespace: argocd, name: default}\n"
    "spec: {sourceRepos: ['*'], destinations: [{server: '*', namespace: '*'}]}\n"
    "---\n";

static enum fs_status prepare_argocd(const struct lab_kube_site *site, struct err *err)
{
    char url[sizeof("file://") + REPOSITORY_PATH_BYTES];
    char repository[REPOSITORY_PATH_BYTES];
    struct strbuf yaml;

    (void)snprintf(repository, sizeof(repository), "%s/" REPOSITORY, site->shared_dir);
    (void)snprintf(url, sizeof(url), "file://%s", repository);
    if (site->region == 0) {
        TRY(create_repository(site, repository, err));
    }
    TRY(lab_operator_install_crds(site, NAME, err));
    strbuf_init(&yaml, alloc_heap());
    strbuf_put(&yaml, installation);
    strbuf_printf(&yaml,
                  "apiVersion: argoproj.io/v1alpha1\n"
                  "kind: Application\n"
                  "metadata: {namespace: argocd, name: " APPLICATION "}\n"
                  "spec:\n"
                  "  project: default\n"
                  "  destination: {name: in-cluster, namespace: " LAB_KUBE_NAMESPACE "}\n"
                  "  syncPolicy: {automated: {selfHeal: true}}\n"
                  "  source:\n"
                  "    targetRevision: main\n"
                  "    path: %s\n"
                  "    repoURL: ",
                  site->region_name);
    strbuf_put_json(&yaml, url);
    strbuf_put_char(&yaml, '\n');
    return lab_operator_apply(site, &yaml, err);
}

/* The first sync adopts the workloads, which exist already. */
static bool argocd_is_ready(const struct lab_kube_site *site, struct err *err)
{
    return lab_operator_has_state(site, APPLICATION_PATH, "status.sync.status", "Synced", err) &&
           lab_operator_has_state(site, APPLICATION_PATH, "status.operationState.phase",
                                  "Succeeded", err) &&
           lab_operator_has_state(site, APPLICATION_PATH, "status.health.status", "Healthy", err);
}

static enum fs_status put_argocd_command(const struct lab_kube_site *,
                                         struct lab_kube_command *command, struct err *err)
{
    struct lab_operator argocd;
    enum fs_status status = lab_operator_find(NAME, &argocd, err);

    lab_kube_arg(command, "%s", argocd.program);
    lab_kube_env(command, "ARGOCD_GPG_ENABLED=false");
    return status;
}

const struct lab_kube_addon lab_addon_argocd = {
    .name = "Argo CD",
    .find = find_argocd,
    .put_config = put_argocd_config,
    .prepare = prepare_argocd,
    .is_ready = argocd_is_ready,
    .processes = {{.name = "argocd", .has_children = true, .put_command = put_argocd_command}},
};
