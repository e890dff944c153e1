/*
 * addon_secrets.c - External Secrets in each region: the real operator if it is built, else a stand-in.
 *
 * The choice is made once, when the region is prepared, so that a restart keeps it.
 */
#include "addon_secrets.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "addon_operator.h"
#include "farshore/base/file.h"
#include "farshore/core/util/small_json.h"

#define NAME "external-secrets"
#define STAND_IN_MARKER "secrets-stand-in"

const char *lab_secrets_name(int sample)
{
    static const char *const names[LAB_SECRETS_COUNT] = {"database", "payments"};
    return names[sample];
}

void lab_secrets_put_store_spec(struct strbuf *out, uint64_t version)
{
    char value[32];
    struct json_out json = json_out_object(out);
    (void)snprintf(value, sizeof(value), "version-%" PRIu64, version);
    json_open(&json, "provider", '{');
    json_open(&json, "fake", '{');
    json_open(&json, "data", '[');
    for (int i = 0; i < LAB_SECRETS_COUNT; i++) {
        JSON_ADD(&json, JSON_NESTED(NULL, JSON_TEXT("key", lab_secrets_name(i)),
                                    JSON_TEXT("value", value)));
    }
    json_close(&json, ']');
    json_close(&json, '}');
    json_close(&json, '}');
    json_close(&json, '}');
}

bool lab_secrets_has_stand_in(const struct lab_kube_site *site)
{
    return dir_has(site->dir, STAND_IN_MARKER);
}

static enum fs_status find_secrets(const struct lab_layout *, struct err *err)
{
    struct lab_operator found;

    if (lab_operator_is_required()) {
        return lab_operator_find(NAME, &found, err);
    }
    if (lab_operator_find(NAME, &found, NULL) != ST_OK) {
        (void)fputs("External Secrets: the lab runs its own stand-in, not the real operator. "
                    "`scripts/operators " NAME "` builds the real one.\n",
                    stderr);
    }
    return ST_OK;
}

static enum fs_status install_secrets(const struct lab_kube_site *site, struct err *err)
{
    struct lab_operator found;

    if (lab_operator_is_required() || lab_operator_find(NAME, &found, NULL) == ST_OK) {
        return lab_operator_install_crds(site, NAME, err);
    }
    TRY(dir_write(site->dir, STAND_IN_MARKER, "", 0, err));
    return lab_secrets_install_stand_in(site, err);
}

/* The long refresh interval keeps a rotated secret stale until a refresh is forced. */
static enum fs_status prepare_secrets(const struct lab_kube_site *site, struct err *err)
{
    struct strbuf yaml;

    TRY(install_secrets(site, err));
    strbuf_init(&yaml, alloc_heap());
    strbuf_put(&yaml, "apiVersion: external-secrets.io/v1\n"
                      "kind: SecretStore\n"
                      "metadata: {namespace: " LAB_KUBE_NAMESPACE ", name: " LAB_SECRETS_STORE "}\n"
                      "spec: ");
    lab_secrets_put_store_spec(&yaml, 1);
    for (int i = 0; i < LAB_SECRETS_COUNT; i++) {
        strbuf_printf(&yaml,
                      "\n---\n"
                      "apiVersion: external-secrets.io/v1\n"
                      "kind: ExternalSecret\n"
                      "metadata: {namespace: " LAB_KUBE_NAMESPACE ", name: %s}\n"
                      "spec:\n"
                      "  refreshInterval: 1h\n"
                      "  secretStoreRef: {kind: SecretStore, name: " LAB_SECRETS_STORE "}\n"
                      "  data: [{secretKey: password, remoteRef: {key: %s}}]\n",
                      lab_secrets_name(i), lab_secrets_name(i));
    }
    return lab_operator_apply(site, &yaml, err);
}

static bool secrets_are_ready(const struct lab_kube_site *site, struct err *err)
{
    bool is_ready = true;

    for (int i = 0; i < LAB_SECRETS_COUNT && is_ready; i++) {
        char path[256];
        (void)snprintf(path, sizeof(path),
                       LAB_SECRETS_API "/namespaces/" LAB_KUBE_NAMESPACE "/externalsecrets/%s",
                       lab_secrets_name(i));
        is_ready =
            lab_operator_has_state(site, path, "status.binding.name", lab_secrets_name(i), err);
    }
    return is_ready;
}

/* The real operator gets none of our environment, so it cannot find the user's cloud credentials. */
static enum fs_status run_secrets(const struct lab_kube_site *site, struct err *err)
{
    struct lab_operator found;
    char kubeconfig[LAB_KUBE_PATH_BYTES + 16];
    char home[LAB_KUBE_PATH_BYTES + 16];

    if (lab_secrets_has_stand_in(site)) {
        return lab_secrets_run_stand_in(site, err);
    }
    TRY(lab_operator_find(NAME, &found, err));
    (void)snprintf(kubeconfig, sizeof(kubeconfig), "KUBECONFIG=%s", site->kubeconfig);
    (void)snprintf(home, sizeof(home), "HOME=%s", site->dir);
    const char *const environment[] = {kubeconfig, home, "AWS_EC2_METADATA_DISABLED=true", NULL};
    if (chdir(site->dir) == 0) {
        (void)execle(found.program, found.program, "--metrics-addr=0", (char *)NULL, environment);
    }
    return err_set_errno(err, ST_IO, errno, "cannot run %s", found.program);
}

const struct lab_kube_addon lab_addon_secrets = {
    .name = "External Secrets",
    .find = find_secrets,
    .prepare = prepare_secrets,
    .is_ready = secrets_are_ready,
    .processes = {{.name = "secrets", .run = run_secrets}},
};
