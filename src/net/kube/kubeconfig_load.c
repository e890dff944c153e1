/*
 * kubeconfig_load.c - finds and reads the kubeconfig files.
 *
 * Rules: as in kubectl, a missing file in a list is skipped, and any other unreadable file is an error.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text_file.h"
#include "farshore/net/nats_secret.h"
#include "kube_yaml.h"
#include "kubeconfig.h"

static enum fs_status read_file(struct kubeconfig_file *file, const char *path, struct err *err)
{
    struct err cause = {0};
    struct strbuf text;
    *file = (struct kubeconfig_file){.path = path};
    strbuf_init(&text, alloc_wiped());
    strbuf_init(&file->json, alloc_wiped());
    enum fs_status status =
        text_file_read(path, FILE_ANY, KUBE_YAML_MAX_BYTES, &text, NULL, &cause);
    if (status == ST_OK) {
        status = kube_yaml_to_json(text.text, text.length, &file->json, &cause);
    }
    strbuf_destroy(&text);
    if (status == ST_OK || status == ST_NOT_FOUND) {
        return status;
    }
    strbuf_destroy(&file->json);
    return err_set(err, status == ST_FULL ? ST_INVALID : status, "%s: %s", nats_secret_name(path),
                   cause.text);
}

static void put_paths(struct strbuf *out, const char *paths)
{
    const char *variable = getenv("KUBECONFIG");
    const char *home = getenv("HOME");
    if (paths != NULL) {
        strbuf_put(out, paths);
    } else if (variable != NULL && variable[0] != '\0') {
        strbuf_put(out, variable);
    } else {
        strbuf_printf(out, "%s/.kube/config", home != NULL ? home : "~");
    }
}

enum fs_status kubeconfig_load(struct kubeconfig *out, const char *paths, const char *context,
                               struct err *err)
{
    struct kubeconfig_file files[KUBECONFIG_MAX_FILES];
    size_t count = 0;
    *out = (struct kubeconfig){0};
    TEXT_BUF(list);
    put_paths(&list, paths);
    AUTO_FREE char *names = list.has_failed ? NULL : strdup(list.text);
    enum fs_status status = names != NULL ? ST_OK : err_no_memory(err);
    for (char *rest = names; status == ST_OK && rest != NULL;) {
        const char *path = strsep(&rest, ":");
        if (count == KUBECONFIG_MAX_FILES) {
            status = err_set(err, ST_INVALID, "there are more than %d kubeconfig files",
                             KUBECONFIG_MAX_FILES);
            break;
        }
        status = path[0] != '\0' ? read_file(&files[count], path, err) : ST_NOT_FOUND;
        count += status == ST_OK ? 1 : 0;
        status = status == ST_NOT_FOUND ? ST_OK : status;
    }
    if (status == ST_OK && count == 0) {
        status =
            err_set(err, ST_NOT_FOUND, "no kubeconfig file at %s%s", nats_secret_name(list.text),
                    paths == NULL ? "; set KUBECONFIG, or kubernetes.kubeconfig in farshore's "
                                    "configuration"
                                  : "");
    } else if (status == ST_OK) {
        status = kubeconfig_select(out, files, count, context, err);
    }
    for (size_t i = 0; i < count; i++) {
        strbuf_destroy(&files[i].json);
    }
    return status;
}
