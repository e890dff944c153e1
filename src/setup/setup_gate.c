/*
 * setup_gate.c - print the gate's configuration, its systemd drop-in and its Helm values.
 *
 * Rules: the configuration names only files beside it, so one folder serves a host and a Secret.
 *        A region's name has only letters, digits and "-_.", and is quoted so that YAML reads text.
 * See:   docs/SETUP.md "Gates"; the chart `nats` of github.com/nats-io/k8s, version 2.14.2
 */
#include "setup_gate.h"

#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "config/version.h"
#include "connect/login.h"
#include "farshore/base/array.h"
#include "farshore/core/jsz.h"

#define FOLDER "/etc/farshore-gate"
#define CONFIG_FILE FOLDER "/gate.yaml"
#define WAIT "2m"

/* ---- the configuration ---- */

/* A file that the configuration names. */
struct login_file {
    const char *key, *name, *content;
    size_t path_at, text_at; /* in struct nats_login; the same if there is only one */
    bool has_path, is_tls;
};

#define AT(member) offsetof(struct nats_login, member)

static const struct login_file files[] = {
    {"creds_file", "view.creds", "the creds", AT(creds_file), AT(creds), true, false},
    {"nkey_file", "view.nk", "the nkey seed", AT(nkey_file), AT(nkey), true, false},
    {"user_file", "view.user", "the user name", AT(user), AT(user), false, false},
    {"password_file", "view.password", "the password", AT(password), AT(password), false, false},
    {"token_file", "view.token", "the token", AT(token), AT(token), false, false},
    {"ca", "ca.pem", "the CA certificates", AT(ca_file), AT(ca_file), true, true},
    {"cert", "cert.pem", "the client certificate", AT(cert_file), AT(cert_file), true, true},
    {"key", "key.pem", "the certificate's key", AT(key_file), AT(key_file), true, true},
};

static const char *member_of(const struct login *login, size_t offset)
{
    const char *text = NULL;
    memcpy(&text, (const char *)&login->login + offset, sizeof(text));
    return text;
}

/* A path or a secret, only to be compared; NULL if the login needs no such file. */
static const char *source_of(const struct login *login, const struct login_file *file)
{
    const char *path = member_of(login, file->path_at);
    return login->url_count == 0 ? NULL : path != NULL ? path : member_of(login, file->text_at);
}

/* The first region whose file has the same source. With `source` NULL: that has such a file at all. */
static size_t first_with(const struct login *logins, const struct login_file *file,
                         const char *source)
{
    size_t at = 0;
    while (source_of(&logins[at], file) == NULL ||
           (source != NULL && strcmp(source_of(&logins[at], file), source) != 0)) {
        at++;
    }
    return at;
}

/* Regions share a file where they can. One that differs from the first has its region's name. */
static void put_file_name(const struct login *logins, size_t region, const struct login_file *file,
                          struct strbuf *out)
{
    size_t owner = first_with(logins, file, source_of(&logins[region], file));
    if (owner != first_with(logins, file, NULL)) {
        STRBUF_PUT(out, logins[owner].region->name, ".");
    }
    strbuf_put(out, file->name);
}

static void put_file_list(const struct login *logins, size_t count, struct strbuf *out)
{
    for (size_t region = 0; region < count; region++) {
        for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
            const char *source = source_of(&logins[region], &files[i]);
            if (source == NULL || first_with(logins, &files[i], source) != region) {
                continue;
            }
            const char *path = member_of(&logins[region], files[i].path_at);
            strbuf_put(out, "#   ");
            put_file_name(logins, region, &files[i], out);
            STRBUF_PUT(out, ": ", files[i].content);
            if (files[i].has_path && path != NULL && text_is_clean(path, strlen(path))) {
                STRBUF_PUT(out, ", here in ", path);
            }
            strbuf_put(out, "\n");
        }
    }
}

/* Returns whether the login needs any of these files. */
static bool put_files(const struct login *logins, size_t region, bool is_tls, struct strbuf *out)
{
    bool has_any = false;
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        if (files[i].is_tls == is_tls && source_of(&logins[region], &files[i]) != NULL) {
            STRBUF_PUT(out, has_any ? ", " : "", files[i].key, ": \"");
            put_file_name(logins, region, &files[i], out);
            strbuf_put(out, "\"");
            has_any = true;
        }
    }
    return has_any;
}

/* A context's URL may have a login before its host. */
static void put_url(const char *url, struct strbuf *out)
{
    const char *scheme_end = strstr(url, "://");
    const char *login_end = strrchr(url, '@');
    struct strbuf bare;
    strbuf_init(&bare, out->alloc);
    if (login_end != NULL && scheme_end != NULL && scheme_end < login_end) {
        strbuf_put_bytes(&bare, url, (size_t)(scheme_end - url) + strlen("://"));
    }
    strbuf_put(&bare, login_end != NULL ? login_end + 1 : url);
    strbuf_put_json(out, bare.text);
    out->has_failed = out->has_failed || bare.has_failed;
    strbuf_destroy(&bare);
}

static void put_region(const struct login *logins, size_t at, struct strbuf *out)
{
    const struct login *login = &logins[at];
    const struct nats_login *nats = &login->login;
    STRBUF_PUT(out, "  - name: \"", login->region->name,
               "\"\n    role: ", name_of(&names_region_role, login->region->role), "\n");
    if (login->url_count == 0) {
        return;
    }
    strbuf_put(out, "    nats:\n      urls: [");
    for (size_t i = 0; i < login->url_count; i++) {
        strbuf_put(out, i > 0 ? ", " : "");
        put_url(login->urls[i], out);
    }
    strbuf_put(out, "]\n      view: {");
    bool has_login = put_files(logins, at, false, out);
    strbuf_put(out, has_login ? "}\n" : "anonymous: true}\n");
    if (nats->use_tls || nats->tls_first || nats->ca_file != NULL || nats->cert_file != NULL) {
        strbuf_put(out, "      tls: {");
        bool has_files = put_files(logins, at, true, out);
        STRBUF_PUT(out, nats->tls_first && has_files ? ", " : "",
                   nats->tls_first ? "handshake_first: true" : "", "}\n");
    }
    if (login->inbox_prefix != NULL) {
        strbuf_put(out, "      # The context's inbox prefix is not carried over: allow _INBOX.>\n");
    }
}

static enum fs_status put_config(const struct config *config, struct strbuf *out, struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    size_t count = config->regions.count;
    struct login *logins = calloc(count, sizeof(*logins));
    if (logins == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    enum fs_status status = ST_OK;
    for (size_t i = 0; status == ST_OK && i < count; i++) {
        logins[i] = (struct login){.region = &regions[i], .cancel_fd = -1};
        if (config_region_has_urls(&regions[i])) {
            login_resolve(&logins[i], config->path);
        }
        if (logins[i].status != ST_OK) {
            status = err_set(err, logins[i].status, "cannot read the view login of %s: %s",
                             regions[i].name, logins[i].err.text);
        }
    }
    if (status == ST_OK) {
        strbuf_put(
            out,
            "# " CONFIG_FILE ": the configuration of `farshore gate`, for every server.\n"
            "# The URLs must work from the servers' hosts. Give it a read-only login of the "
            "system\n"
            "# account, such as farshore-view from `farshore setup users`, never an operator's.\n"
            "# Put these files beside it, readable only by the server's user:\n");
        put_file_list(logins, count, out);
        strbuf_put(out, "version: 1\n");
        if (config->lock.region != NULL) {
            STRBUF_PUT(out, "lock: {region: \"", config->lock.region, "\"}\n");
        }
        strbuf_put(out, "regions:\n");
        for (size_t i = 0; i < count; i++) {
            put_region(logins, i, out);
        }
    }
    for (size_t i = 0; i < count; i++) {
        login_forget(&logins[i]);
    }
    free(logins);
    return status;
}

/* ---- systemd ---- */

/* One argument of an Exec line, in which % starts a specifier and $ a variable. */
static void put_unit_word(const char *text, struct strbuf *out)
{
    strbuf_put_char(out, '"');
    for (; *text != '\0'; text++) {
        if (strchr("\"\\%$", *text) != NULL) {
            strbuf_put_bytes(out, *text == '"' ? "\\" : text, 1);
        }
        strbuf_put_char(out, *text);
    }
    strbuf_put_char(out, '"');
}

static void put_systemd(const struct setup_gate *gate, const char *region, struct strbuf *out)
{
    STRBUF_PUT(
        out, "# /etc/systemd/system/nats-server.service.d/farshore-gate.conf, on each server of ",
        region,
        ".\n"
        "# Save `farshore setup gate config` as " CONFIG_FILE ", and run\n"
        "# `systemctl daemon-reload`. Then add this tag to those in the server's configuration:\n"
        "#   server_tags: [\"" GATE_SERVER_TAG "\"]\n"
        "[Service]\n"
        "# The gate runs as the unit's User=, who owns the store. --store is the server's "
        "store_dir.\n"
        "# For an encrypted store, add --key-env VARIABLE or --key-file FILE.\n"
        "ExecStartPre=",
        gate->program, " gate --config " CONFIG_FILE " --store ");
    put_unit_word(gate->store, out);
    strbuf_put(out, " --region ");
    put_unit_word(region, out);
    strbuf_put(out, " --wait " WAIT "\n"
                    "# This allows for --wait, and for the 65 s that servers before 2.12.4 need.\n"
                    "# With --strict in the place of --wait, use infinity.\n"
                    "TimeoutStartSec=5min\n");
}

/* ---- Helm ---- */

/* The chart evaluates a $tplYaml value, so the volume, the store and the user follow its other values. */
#define FROM_CHART(expression) "{$tplYaml: '{{ " expression " }}'}"
#define CHART_STORE FROM_CHART(".Values.config.jetstream.fileStore.dir | quote")
#define CHART_VOLUME FROM_CHART(".Values.config.jetstream.fileStore.pvc.name | quote")
#define CHART_NAME FROM_CHART("printf \"%s$(POD_NAME)\" .Values.config.serverNamePrefix | quote")
#define CHART_USER                                                                                 \
    FROM_CHART("dig \"securityContext\" \"runAsUser\" (dig \"spec\" \"securityContext\" "          \
               "\"runAsUser\" 0 .Values.podTemplate.merge) .Values.container.merge | int")

static const char helm_container[] =
    "# Add these values to those of the chart nats/nats. Helm replaces lists: if yours have\n"
    "# server_tags, initContainers or podTemplate.patch, join the entries.\n"
    "# Set the image to one that you built from packaging/Containerfile. Put gate.yaml, from\n"
    "# `farshore setup gate config`, and the files that it names into a folder, and run:\n"
    "#   kubectl -n NAMESPACE create secret generic farshore-gate --from-file=FOLDER\n"
    "config:\n"
    "  merge:\n"
    "    server_tags: [\"" GATE_SERVER_TAG "\"]\n"
    "podTemplate:\n"
    "  merge:\n"
    "    spec:\n"
    "      # The server's probes begin after this container has ended, so they allow for any "
    "wait.\n"
    "      initContainers:\n"
    "        - name: farshore-gate\n"
    "          image: &image \"farshore:" FARSHORE_VERSION "\"\n"
    "          securityContext: &security\n"
    "            runAsUser: " CHART_USER "\n"
    "            allowPrivilegeEscalation: false\n"
    "            readOnlyRootFilesystem: true\n"
    "          env:\n"
    "            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}\n"
    "          volumeMounts:\n"
    "            - &store\n"
    "              name: " CHART_VOLUME "\n"
    "              mountPath: " CHART_STORE "\n"
    "            - {name: farshore-gate, mountPath: " FOLDER ", readOnly: true}\n"
    "          # For an encrypted store, add --key-env VARIABLE, and that variable to both "
    "containers.\n"
    "          args:\n"
    "            - gate\n"
    "            - --config=" CONFIG_FILE "\n"
    "            - --store\n"
    "            - " CHART_STORE "\n"
    "            - --name\n"
    "            - " CHART_NAME "\n"
    "            - --wait=" WAIT "\n";

static const char helm_patch[] =
    "  patch:\n"
    "    - op: add\n"
    "      path: /spec/volumes/-\n"
    "      value: {name: farshore-gate, secret: {secretName: farshore-gate}}\n"
    "    # The server's image lacks farshore, so `kubectl exec` runs `gate export` in this idle "
    "container.\n"
    "    - op: add\n"
    "      path: /spec/containers/-\n"
    "      value:\n"
    "        name: farshore\n"
    "        image: *image\n"
    "        securityContext: *security\n"
    "        volumeMounts: [*store]\n"
    "        command: [sh, -c, \"trap exit TERM; sleep infinity & wait\"]\n";

static void put_helm(const char *region, struct strbuf *out)
{
    STRBUF_PUT(out, "# Helm values that start the servers of ", region, " through a gate.\n",
               helm_container, "            - \"--region=", region, "\"\n", helm_patch);
}

/* ---- the whole ---- */

enum fs_status setup_gate_check(const struct setup_gate *gate, struct err *err)
{
    const struct config_region *regions = gate->config->regions.rows;
    bool is_known = gate->region == NULL;
    if (config_strategy(gate->config)->fence == FENCE_ON_RETURN) {
        return err_set(err, ST_INVALID,
                       "JetStream domains need no gate: a region returns with its streams, and the "
                       "watchdog fences them");
    }
    for (size_t i = 0; i < gate->config->regions.count; i++) {
        is_known = is_known || text_equal(regions[i].name, gate->region);
    }
    if (!is_known) {
        return err_set(err, ST_INVALID, "--region is none of the configuration's regions");
    }
    if (gate->region == NULL &&
        (gate->part == SETUP_GATE_SYSTEMD || gate->part == SETUP_GATE_HELM)) {
        return err_set(err, ST_INVALID, "each region has its own file: choose one with --region");
    }
    if (gate->store[0] != '/' || !text_is_clean(gate->store, strlen(gate->store))) {
        return err_set(err, ST_INVALID,
                       "--store needs an absolute path without control characters");
    }
    return ST_OK;
}

/* Returns whether the part is wanted. Among several, its heading is the command that prints it. */
static bool begin_part(const struct setup_gate *gate, enum setup_gate_part part, const char *words,
                       const char *region, struct strbuf *out)
{
    if (gate->part == SETUP_GATE_ALL) {
        STRBUF_PUT(out, out->length > 0 ? "\n" : "", "# ======== farshore setup gate ", words,
                   region, " ========\n");
    }
    return gate->part == SETUP_GATE_ALL || gate->part == part;
}

enum fs_status setup_gate_put(const struct setup_gate *gate, struct strbuf *out, struct err *err)
{
    const struct config_region *regions = gate->config->regions.rows;
    if (gate->config->has_no_system_account) {
        return err_set(err, ST_UNSUPPORTED,
                       "a gate needs a login of the system account, and no_system_account is set");
    }
    enum fs_status status = begin_part(gate, SETUP_GATE_CONFIG, "config", "", out)
                                ? put_config(gate->config, out, err)
                                : ST_OK;
    for (size_t i = 0; status == ST_OK && i < gate->config->regions.count; i++) {
        const char *name = regions[i].name;
        if (gate->region != NULL ? !text_equal(name, gate->region)
                                 : regions[i].role == ROLE_ARBITER) {
            continue;
        }
        if (begin_part(gate, SETUP_GATE_SYSTEMD, "systemd --region ", name, out)) {
            put_systemd(gate, name, out);
        }
        if (begin_part(gate, SETUP_GATE_HELM, "helm --region ", name, out)) {
            put_helm(name, out);
        }
    }
    return status;
}
