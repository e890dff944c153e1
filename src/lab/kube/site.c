/*
 * site.c - requests to one of a lab's API servers as its administrator.
 *
 * How:   single requests use farshore's own client. Manifests are YAML, so kubectl applies them.
 * Rules: kubectl gets the lab's kubeconfig and none of the user's environment.
 */
#include "site.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/text.h"

#define REQUEST_NS (15 * NS_PER_S)
#define RESPONSE_BYTES ((size_t)256 << 20)
#define KUBECTL_NS (180 * NS_PER_S)
#define KUBECTL_ARGUMENTS 16

void lab_kube_site_init(struct lab_kube_site *site, const struct lab_layout *layout, int region)
{
    const char *name = layout->regions[region].name;

    *site = (struct lab_kube_site){.layout = layout, .region = region, .region_name = name};
    (void)snprintf(site->shared_dir, sizeof(site->shared_dir), "%s/" LAB_KUBE_FOLDER, layout->dir);
    (void)snprintf(site->dir, sizeof(site->dir), "%s/" LAB_KUBE_FOLDER "/%s", layout->dir, name);
    (void)snprintf(site->kubeconfig, sizeof(site->kubeconfig),
                   "%s/" LAB_KUBE_FOLDER "/%s/" LAB_KUBE_KUBECONFIG, layout->dir, name);
}

enum fs_status lab_kube_site_open(struct lab_kube_site *site, const struct lab_layout *layout,
                                  int region, struct err *err)
{
    lab_kube_site_init(site, layout, region);
    return kube_open(&site->admin, site->kubeconfig, NULL, err);
}

void lab_kube_site_close(struct lab_kube_site *site)
{
    kube_close(site->admin);
    site->admin = NULL;
}

enum fs_status lab_kube_request(const struct lab_kube_site *site, enum kube_method method,
                                const char *path, const char *body, struct strbuf *response,
                                struct err *err)
{
    const struct kube_request request = {.method = method,
                                         .path = path,
                                         .body = body,
                                         .timeout_ns = REQUEST_NS,
                                         .max_bytes = RESPONSE_BYTES};
    AUTO(kube_response_end) struct kube_response received = {.status = 0};
    enum fs_status status = ST_OK;

    if (kube_call(site->admin, &request, &received) != KUBE_OK) {
        status = received.status == 404 ? ST_NOT_FOUND : received.status == 409 ? ST_AGAIN : ST_IO;
        (void)err_set(err, status, "the API server of %s: %s: %s", site->region_name, path,
                      received.message);
    } else if (response != NULL) {
        strbuf_put_bytes(response, received.body.text, received.body.length);
    }
    return status;
}

enum fs_status lab_kube_kubectl(const struct lab_kube_site *site, const char *const *arguments,
                                const char *input, struct err *err)
{
    char program[LAB_KUBE_PATH_BYTES];
    char home[LAB_KUBE_PATH_BYTES + 8];
    const char *argv[KUBECTL_ARGUMENTS + 4] = {program, "--kubeconfig", site->kubeconfig};
    const char *const envp[] = {home, NULL};
    const struct subprocess kubectl = {.name = "kubectl",
                                       .argv = argv,
                                       .envp = envp,
                                       .directory = site->dir,
                                       .input = input,
                                       .timeout_ns = KUBECTL_NS,
                                       .max_output_bytes = RESPONSE_BYTES};
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    struct err cause = {.status = ST_OK};
    char errors[ERR_TEXT_BYTES];

    (void)snprintf(program, sizeof(program), "%s/kubectl", site->layout->kubernetes);
    (void)snprintf(home, sizeof(home), "HOME=%s", site->dir);
    for (int i = 0; i < KUBECTL_ARGUMENTS && arguments[i] != NULL; i++) {
        argv[3 + i] = arguments[i];
    }
    enum fs_status status = subprocess_run(&kubectl, &result, &cause);
    if (status != ST_OK) {
        (void)text_clean(errors, sizeof(errors), result.errors.text, result.errors.length);
        status = err_set(err, ST_IO, "%s: %s: %s", site->region_name, cause.text, errors);
    }
    return status;
}

enum fs_status lab_kube_apply(const struct lab_kube_site *site, const char *yaml, struct err *err)
{
    static const char *const arguments[] = {
        "apply", "--server-side", "--force-conflicts", "--validate=false", "-f", "-", NULL};

    return lab_kube_kubectl(site, arguments, yaml, err);
}
