/*
 * addon_operator.c - find an operator that scripts/operators built, and install its CRDs.
 */
#include "addon_operator.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "lab/env/server_find.h"

#define CRD_TIMEOUT_MS 120000

bool lab_operator_is_required(void)
{
    const char *root = getenv("FARSHORE_OPERATORS");
    return root != NULL && root[0] != '\0';
}

enum fs_status lab_operator_find(const char *name, struct lab_operator *out, struct err *err)
{
    const char *root = getenv("FARSHORE_OPERATORS");
    char cache[LAB_PATH_BYTES] = "";
    size_t length = 0;

    *out = (struct lab_operator){.folder = ""};
    if (root == NULL) {
        (void)server_cache_path(cache, sizeof(cache), "operators");
        root = cache;
    } else if (root[0] != '/') {
        return err_set(err, ST_NOT_FOUND,
                       "cannot run %s: $FARSHORE_OPERATORS is not an absolute path. Unset it, or "
                       "set it to the output of `scripts/operators all`",
                       name);
    }
    (void)snprintf(out->folder, sizeof(out->folder), "%s/%s", root, name);
    (void)snprintf(out->program, sizeof(out->program), "%s/%s", out->folder, name);
    if (access(out->program, X_OK) != 0 || !dir_has(out->folder, "crds.yaml") ||
        dir_read(out->folder, "version", out->version, sizeof(out->version), &length, NULL) !=
            ST_OK) {
        return err_set(err, ST_NOT_FOUND,
                       "%s is not in %s. Build it with `scripts/operators %s` in farshore's source",
                       name, root, name);
    }
    out->version[strcspn(out->version, "\n")] = '\0';
    return ST_OK;
}

enum fs_status lab_operator_wait_for_crds(const struct lab_kube_site *site, struct err *err)
{
    static const char *const wait[] = {"wait",  "--for=condition=Established", "--timeout=10s",
                                       "--all", "customresourcedefinitions",   NULL};
    int64_t deadline_ms = clock_mono_ms() + CRD_TIMEOUT_MS;
    enum fs_status status = lab_kube_kubectl(site, wait, NULL, err);

    while (status != ST_OK && status != ST_AGAIN && clock_mono_ms() < deadline_ms) {
        (void)usleep(200000);
        err_reset(err);
        status = lab_kube_kubectl(site, wait, NULL, err);
    }
    return status;
}

enum fs_status lab_operator_install_crds(const struct lab_kube_site *site, const char *name,
                                         struct err *err)
{
    struct lab_operator found;
    char file[LAB_KUBE_PATH_BYTES + 32];

    TRY(lab_operator_find(name, &found, err));
    (void)snprintf(file, sizeof(file), "--filename=%s/crds.yaml", found.folder);
    TRY(lab_kube_kubectl(site, (const char *const[]){"create", "--validate=false", file, NULL},
                         NULL, err));
    return lab_operator_wait_for_crds(site, err);
}

enum fs_status lab_operator_apply(const struct lab_kube_site *site, struct strbuf *yaml,
                                  struct err *err)
{
    enum fs_status status =
        yaml->has_failed ? err_no_memory(err) : lab_kube_apply(site, yaml->text, err);
    strbuf_destroy(yaml);
    return status;
}

bool lab_operator_has_state(const struct lab_kube_site *site, const char *path, const char *member,
                            const char *expected, struct err *err)
{
    char state[64] = "not set";

    TEXT_BUF(object);
    bool is_read = lab_kube_request(site, KUBE_GET, path, NULL, &object, err) == ST_OK;
    (void)json_get_text(json_span_buf(&object), member, state, sizeof(state));
    if (is_read && strcmp(state, expected) != 0) {
        (void)err_set(err, ST_AGAIN, "%s of %s is %s, not %s", member, path, state, expected);
        return false;
    }
    return is_read;
}
