/*
 * identities.c - tokens, kubeconfigs and RBAC of a lab's clusters.
 *
 * Why:   farshore's two identities get exactly the rights that `farshore config rbac` prints, so
 *        every use of the lab also tests those rules.
 * Rules: tokens are random, and differ between the regions.
 */
#include "identities.h"

#include <stdio.h>

#include <openssl/rand.h>

#include "control_plane.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/hex.h"
#include "farshore/base/subprocess.h"
#include "lab/auth/certificates.h"

#define TOKEN_BYTES 16
#define VIEW_USER "farshore-view"
#define OPERATE_USER "farshore-operate"
#define RBAC_NS (60 * NS_PER_S)
#define RBAC_BYTES ((size_t)1 << 20)

struct identity {
    const char *name; /* the context is REGION-NAME */
    const char *user;
    bool is_admin; /* in the group system:masters, and connected without the WAN proxy */
};

static const struct identity identities[] = {
    {.name = "view", .user = VIEW_USER},
    {.name = "operate", .user = OPERATE_USER},
    {.name = "admin", .user = "lab-admin", .is_admin = true},
};
#define IDENTITY_COUNT ARRAY_COUNT(identities)

/* The three lists of a kubeconfig. Each context has a cluster and a user of its own name. */
struct kubeconfig {
    char current[2 * LAB_NAME_BYTES];
    struct strbuf clusters, users, contexts;
};

static void kubeconfig_init(struct kubeconfig *config)
{
    config->current[0] = '\0';
    strbuf_init(&config->clusters, alloc_heap());
    strbuf_init(&config->users, alloc_wiped());
    strbuf_init(&config->contexts, alloc_heap());
}

static void kubeconfig_add(struct kubeconfig *config, const struct lab_kube_site *site,
                           const struct identity *identity, const char *token)
{
    char name[sizeof(config->current)];
    char ca[LAB_KUBE_PATH_BYTES + 16];
    enum lab_kube_port port = identity->is_admin ? LAB_KUBE_PORT_API : LAB_KUBE_PORT_WAN_API;

    (void)snprintf(name, sizeof(name), "%.15s-%.15s", site->region_name, identity->name);
    (void)snprintf(ca, sizeof(ca), "%s/" CERTIFICATES_CA, site->shared_dir);
    if (config->current[0] == '\0') {
        (void)snprintf(config->current, sizeof(config->current), "%s", name);
    }
    strbuf_printf(&config->clusters,
                  "- name: %s\n  cluster:\n    server: https://127.0.0.1:%d\n"
                  "    certificate-authority: ",
                  name, layout_kube_port(site->layout, site->region, port));
    strbuf_put_json(&config->clusters, ca);
    strbuf_put_char(&config->clusters, '\n');
    strbuf_printf(&config->users, "- name: %s\n  user: {token: \"%s\"}\n", name, token);
    strbuf_printf(&config->contexts, "- name: %s\n  context: {cluster: %s, user: %s}\n", name, name,
                  name);
}

/* Write DIR/kubeconfig unless status is a failure. Frees the lists in any case. */
static enum fs_status kubeconfig_finish(struct kubeconfig *config, const char *dir,
                                        enum fs_status status, struct err *err)
{
    if (status == ST_OK) {
        struct strbuf out;
        strbuf_init(&out, alloc_wiped());
        strbuf_printf(&out,
                      "apiVersion: v1\nkind: Config\ncurrent-context: %s\n"
                      "clusters:\n%susers:\n%scontexts:\n%s",
                      config->current, config->clusters.text, config->users.text,
                      config->contexts.text);
        out.has_failed = out.has_failed || config->clusters.has_failed ||
                         config->users.has_failed || config->contexts.has_failed;
        status = dir_write_text(dir, LAB_KUBE_KUBECONFIG, &out, err);
    }
    strbuf_destroy(&config->clusters);
    strbuf_destroy(&config->users);
    strbuf_destroy(&config->contexts);
    return status;
}

static enum fs_status write_site(const struct lab_kube_site *site, struct kubeconfig *shared,
                                 struct err *err)
{
    unsigned char random[IDENTITY_COUNT][TOKEN_BYTES];
    struct kubeconfig own;
    struct strbuf tokens;

    if (RAND_bytes(&random[0][0], sizeof(random)) != 1) {
        return err_set(err, ST_IO, "libcrypto cannot create the lab's Kubernetes tokens");
    }
    TRY(dir_make_private(site->dir, err));
    kubeconfig_init(&own);
    strbuf_init(&tokens, alloc_wiped());
    for (size_t i = 0; i < IDENTITY_COUNT; i++) {
        const struct identity *identity = &identities[i];
        char token[2 * TOKEN_BYTES + 1];
        hex_print(token, random[i], TOKEN_BYTES);
        strbuf_printf(&tokens, "%s,%s,%s%s\n", token, identity->user, identity->name,
                      identity->is_admin ? ",system:masters" : "");
        kubeconfig_add(shared, site, identity, token);
        if (identity->is_admin) {
            kubeconfig_add(&own, site, identity, token);
        }
    }
    enum fs_status status = dir_write_text(site->dir, LAB_KUBE_TOKENS, &tokens, err);
    return kubeconfig_finish(&own, site->dir, status, err);
}

enum fs_status lab_kube_write_identities(const struct lab_layout *layout, struct err *err)
{
    struct lab_kube_site site;
    struct kubeconfig shared;

    lab_kube_site_init(&site, layout, 0);
    enum fs_status status = dir_make_private(site.shared_dir, err);
    if (status == ST_OK) {
        status = certificates_write(site.shared_dir, err);
    }
    kubeconfig_init(&shared);
    for (int region = 0; region < LAB_KUBE_REGIONS && status == ST_OK; region++) {
        lab_kube_site_init(&site, layout, region);
        status = write_site(&site, &shared, err);
    }
    return kubeconfig_finish(&shared, layout->dir, status, err);
}

enum fs_status lab_kube_apply_rbac(const struct lab_kube_site *site, struct err *err)
{
    char config[LAB_KUBE_PATH_BYTES];
    const char *const argv[] = {"/proc/self/exe",
                                "config",
                                "rbac",
                                "--config",
                                config,
                                "--view-subject=user:" VIEW_USER,
                                "--operate-subject=user:" OPERATE_USER,
                                NULL};
    const struct subprocess program = {.name = "farshore config rbac",
                                       .argv = argv,
                                       .timeout_ns = RBAC_NS,
                                       .max_output_bytes = RBAC_BYTES};
    AUTO(subprocess_result_end) struct subprocess_result result = {0};

    (void)snprintf(config, sizeof(config), "%s/farshore.yaml", site->layout->dir);
    TRY(subprocess_run(&program, &result, err));
    return lab_kube_apply(site, result.output.text, err);
}
