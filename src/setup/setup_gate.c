/*
 * setup_gate.c - print the configuration, systemd units and Helm values of the gate and its watcher.
 *
 * Rules: the configuration names only files beside it, so one folder serves a host and a Secret.
 *        A region's name has only letters, digits and "-_.", and is quoted so that YAML reads text.
 *        Neither systemd nor Kubernetes may hold up or stop a server because its watcher fails. Only
 *        the end of the watcher's container, as for lack of memory, makes the pod unready.
 * See:   docs/guide/gates.md "Install them"; the chart `nats` of github.com/nats-io/k8s, version 2.14.2
 */
#include "farshore/setup/setup_gate.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/config/config.h"
#include "farshore/config/version.h"
#include "farshore/connect/operator.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/formats/self_fence.h"
#include "farshore/core/plan/plan_rates.h"
#include "farshore/setup/setup_login_files.h"
#include "farshore/setup/setup_permissions.h"

#define FOLDER "/etc/farshore-gate"
#define CONFIG_FILE FOLDER "/gate.yaml"

/* Then a returning server erases nothing, so it needs no gate, and its watcher fences the origins. */
static bool is_fenced_on_return(const struct config *config)
{
    return config_is_across_domains(config);
}

/* ---- the configuration ---- */

/* A login for each of the operator's accounts, of the same kind as the view login. */
static void put_account_logins(const struct login *logins, size_t region, struct strbuf *out)
{
    size_t count = logins[region].region->nats.operator_login.app.count;
    strbuf_put(out, "      operator:\n        app:");
    for (size_t i = 0; i == 0 || i < count; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "account%zu", i + 1);
        strbuf_put(out, "\n          - ");
        login_files_put_login(logins, region, name, out);
    }
}

static void put_region(const struct login *logins, size_t at, struct strbuf *out)
{
    const struct login *login = &logins[at];
    STRBUF_PUT(out, "  - name: \"", login->region->name,
               "\"\n    role: ", name_of(&names_region_role, login->region->role), "\n");
    if (login->url_count == 0) {
        return;
    }
    if (login->region->domain != NULL) {
        strbuf_put(out, "    domain: ");
        strbuf_put_json(out, login->region->domain);
        strbuf_put(out, "\n");
    }
    strbuf_put(out, "    nats:\n      ");
    login_files_put_urls(login, out);
    strbuf_put(out, "\n");
    if (login->region->domain != NULL) {
        put_account_logins(logins, at, out);
    } else {
        strbuf_put(out, "      view: ");
        login_files_put_login(logins, at, "view", out);
    }
    login_files_put_tls(logins, at, "\n      ", out);
    strbuf_put(out, "\n");
    if (login->inbox_prefix != NULL) {
        strbuf_put(out, "      # The context's inbox prefix is not carried over: allow _INBOX.>\n");
    }
}

static const char system_login[] =
    "# Its login is farshore-gate from `farshore setup logins`, never an operator's.\n";

/* What actions/domain_keeper.h sends. */
static const char account_logins[] =
    "# Each account needs a user of its own in both regions: farshore-gate-ACCOUNT from\n"
    "# `farshore setup users`. accountN is the account of your Nth operator.app login. The user\n"
    "# subscribes to _INBOX.>, and publishes only to:\n"
    "#   - " SYS_USER_INFO "\n" SETUP_DOMAIN_WATCHER_SUBJECTS("#   - ");

/* Ask the servers for the account of the first operator.app login. On failure, key stays empty. */
static void find_lock_account(const struct config *config, char key[JSZ_NAME_BYTES],
                              struct err *err)
{
    const struct operator_options options = {
        .config = config, .name = "setup", .run = "gate", .cancel_fd = -1};
    struct operator_link *link = NULL;
    struct api_accounts accounts;
    if (operator_open(&link, &options, err) != ST_OK) {
        return;
    }
    api_accounts(operator_api(link), NULL, &accounts);
    const char *at = accounts.keys.text;
    for (size_t i = 0; i < accounts.count; i++, at += strlen(at) + 1) {
        if (i == accounts.home) {
            text_copy(key, JSZ_NAME_BYTES, at);
        }
    }
    (void)err_set(err, ST_TIMEOUT, "%.400s", accounts.unknown);
    strbuf_destroy(&accounts.keys);
    operator_close(link);
}

static void put_gate_section(const struct config *config, struct strbuf *out, struct err *warning)
{
    char lease[DURATION_TEXT_BYTES], hold[DURATION_TEXT_BYTES], found[JSZ_NAME_BYTES] = "";
    struct err why = {0};
    int64_t lease_ns = self_fence_lease_ns(config->gate.self_fence_ns, config->regions.count);
    if (config->gate.lock_account == NULL) {
        find_lock_account(config, found, &why);
    }
    const char *account = config->gate.lock_account != NULL ? config->gate.lock_account : found;
    if (account[0] == '\0') {
        strbuf_put(out,
                   "# gate.lock_account is missing: the lock's account could not be queried.\n");
        (void)err_set(warning, ST_NOT_FOUND,
                      "gate.lock_account is left out, so a stream " REPLACED_STREAM
                      " in a second account would keep the gates from verifying a failover's "
                      "record. Repeat the command once "
                      "the first nats.operator.app login works: %.250s",
                      why.text);
    }
    if (lease_ns != config->gate.self_fence_ns) {
        strbuf_put(out, "# gate.self_fence is left out, because it needs an arbiter.\n");
    }
    strbuf_put(out, account[0] != '\0' || lease_ns > 0 ? "gate:\n" : "");
    if (account[0] != '\0') {
        strbuf_put(out, "  # Only this account's record of a failover counts.\n"
                        "  lock_account: ");
        strbuf_put_json(out, account);
        strbuf_put(out, "\n");
    }
    if (lease_ns > 0) {
        (void)duration_print_exact(lease, lease_ns);
        (void)duration_print_exact(hold, config->verdict.hold_ns);
        STRBUF_PUT(out, "  self_fence: ", lease, "\nverdict: {hold: ", hold, "}\n");
    }
}

static void put_head(const struct config *config, const struct login *logins, struct strbuf *out,
                     struct err *warning)
{
    bool is_fencing = is_fenced_on_return(config);
    STRBUF_PUT(out,
               "# " CONFIG_FILE ": the configuration of `farshore gate`, for every server.\n"
               "# The URLs must work from the servers' hosts.\n",
               is_fencing ? account_logins : system_login,
               "# Put these files beside it, readable only by the server's user:\n");
    login_files_put_list(logins, config->regions.count, is_fencing ? "accountN" : "view", out);
    strbuf_put(out, "version: 1\n");
    if (is_fencing) {
        return;
    }
    if (config->lock.region != NULL) {
        STRBUF_PUT(out, "lock: {region: \"", config->lock.region, "\"}\n");
    }
    put_gate_section(config, out, warning);
}

static enum fs_status put_config(const struct setup_gate *gate, struct strbuf *out, struct err *err)
{
    size_t count = gate->config->regions.count;
    struct login *logins = login_files_open(gate->config, gate->login, err);
    if (logins == NULL) {
        return ST_INVALID;
    }
    enum fs_status status =
        gate->folder != NULL ? login_files_write(logins, count, "view", gate->folder, err) : ST_OK;
    put_head(gate->config, logins, out, err);
    strbuf_put(out, "regions:\n");
    for (size_t i = 0; i < count; i++) {
        put_region(logins, i, out);
    }
    login_files_close(logins, count);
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

/* The start of an Exec line; `words` follow the program. */
static void put_command(const struct setup_gate *gate, const char *words, const char *region,
                        struct strbuf *out)
{
    STRBUF_PUT(out, gate->program, " ", words);
    strbuf_put(out, " --config " CONFIG_FILE " --store ");
    put_unit_word(gate->store, out);
    strbuf_put(out, " --region ");
    put_unit_word(region, out);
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
        "[Unit]\n"
        "StartLimitIntervalSec=0\n"
        "\n"
        "[Service]\n"
        "# A server that its watcher has killed must start again, through the gate.\n"
        "Restart=always\n"
        "RestartSec=1\n"
        "# The gate runs as the unit's User=, who owns the store. --store is the server's "
        "store_dir.\n"
        "# For an encrypted store, add --key-env VARIABLE or --key-file FILE.\n"
        "ExecStartPre=");
    put_command(gate, "gate", region, out);
    strbuf_put(
        out,
        "\n"
        "# A gate that cannot rule out a failover waits, and `systemctl status` shows for what.\n"
        "TimeoutStartSec=infinity\n"
        "NotifyAccess=exec\n");
}

static void put_watcher_unit(const struct setup_gate *gate, const char *region, struct strbuf *out)
{
    STRBUF_PUT(
        out, "# /etc/systemd/system/farshore-watcher.service, on each server of ", region,
        ".\n"
        "# Save `farshore setup gate config` as " CONFIG_FILE ", and run\n"
        "# `systemctl enable --now farshore-watcher`. It then starts with the server, but neither\n"
        "# waits for the other or stops with it.\n"
        "[Unit]\n"
        "Description=farshore's watcher of nats-server\n"
        "StartLimitIntervalSec=0\n"
        "\n"
        "[Service]\n"
        "# The User= of nats-server.service, who owns the store. --store is the server's "
        "store_dir.\n"
        "User=nats\n",
        is_fenced_on_return(gate->config)
            ? ""
            : "# For an encrypted store, add --key-env VARIABLE or --key-file FILE.\n"
              "# If the server's main configuration file lacks a plain store_dir or server_name, "
              "add\n"
              "# --pid-file with the server's pid_file, or --name.\n",
        "ExecStart=");
    put_command(gate, "gate watch", region, out);
    strbuf_put(out, "\n"
                    "Restart=always\n"
                    "RestartSec=5\n"
                    "NoNewPrivileges=yes\n"
                    "\n"
                    "[Install]\n"
                    "WantedBy=nats-server.service\n");
}

/* ---- Helm ---- */

/*
 * Helm replaces lists, so the values set neither podTemplate.patch nor config.patch: a later file
 * could replace the gate and leave the tag, and an earlier file would lose its patches. Instead one
 * $tplYaml puts farshore's entries around the team's, for the gate and the tag together. The chart
 * evaluates the values in the order of their keys, so its key must sort before "config".
 * A $tplYamlSpread may only end a list, because the chart miscounts the entries after it.
 *
 * The watcher runs in the server's image, because only that gives it the server's user and group
 * when no value names them. It finds the server by the pid file: without capabilities, it may not
 * read /proc/PID/root of a server that has some.
 */
/* clang-format off */
static const char helm_settings[] =
    "# Give this file to Helm before or after your values for the chart nats/nats. Your own patches stay in force.\n"
    "# Put gate.yaml, from `farshore setup gate config`, and the files that it names into a folder, and run:\n"
    "#   kubectl -n NAMESPACE create secret generic farshore-gate --from-file=FOLDER\n"
    "# Recommended in your own values, so that a stream's move does not fill the link ahead of Raft and the clients:\n"
    "#   config: {merge: {jetstream: {max_outstanding_catchup: << " RECOMMENDED_CATCHUP " >>}}}\n"
    "# A server cannot reload that setting, so restart the pods one at a time when you add it.\n"
    "farshore:\n"
    "  # Set this to your build of packaging/Containerfile. global.image.registry applies unless it names a registry.\n"
    "  image: \"localhost/farshore:" FARSHORE_VERSION "\"\n"
    "  # The added containers get each of these where the server's has a request or a limit, so the QoS class stays.\n"
    "  # Allow 64Mi for each 1,000 replicated streams: an out-of-memory kill makes the whole pod unready.\n"
    "  resources: {cpu: 200m, memory: 256Mi, ephemeral-storage: 64Mi}\n"
    "  # For an encrypted store, add --key-env=VARIABLE, with a variable of the server's container.\n"
    "  options:\n"
    "    - --config=/farshore/gate/gate.yaml\n"
    "    - --name=$(SERVER_NAME)\n"
    "    - --pid-file=/var/run/nats/nats.pid\n";

static const char helm_templates[] =
    "\n"
    "  # Nothing below needs a change. These templates derive the added containers from the server's.\n"
    "  server: '{{ include \"nats.loadMergePatch\" (merge (dict \"file\" \"stateful-set/nats-container.yaml\" \"ctx\" $) .Values.container) }}'\n"
    "  arguments: '{{ range .Values.farshore.options }}{{ quote . }}, {{ end }}\"--store={{ .Values.config.jetstream.fileStore.dir }}\"'\n"
    "  container: |\n"
    "    {{- $server := tpl .Values.farshore.server $ | fromYaml }}\n"
    "    securityContext:\n"
    "      {{- range $key, $value := omit (default dict $server.securityContext) \"privileged\" \"allowPrivilegeEscalation\" \"readOnlyRootFilesystem\" \"capabilities\" }}\n"
    "      {{ $key }}: {{ toJson $value }}\n"
    "      {{- end }}\n"
    "      allowPrivilegeEscalation: false\n"
    "      readOnlyRootFilesystem: true\n"
    "      capabilities: {drop: [ALL]}\n"
    "    resources:\n"
    "      {{- range $kind, $amounts := pick (default dict $server.resources) \"requests\" \"limits\" }}\n"
    "      {{ $kind }}:\n"
    "        {{- range $name, $amount := $.Values.farshore.resources }}\n"
    "        {{ if get (default dict $amounts) $name }}{{ $name }}: {{ quote $amount }}{{ end }}\n"
    "        {{- end }}\n"
    "      {{- end }}\n";

static const char helm_watcher[] =
    "  watcher:\n"
    "    podTemplate:\n"
    "      before:\n"
    "        - op: add\n"
    "          path: /spec/initContainers\n"
    "          value: {$tplYaml: '{{ (include \"tplYaml\" (dict \"doc\" .Values.podTemplate.merge \"ctx\" $) | fromJson).doc | dig \"spec\" \"initContainers\" list | toJson }}'}\n"
    "      after:\n"
    "        - {op: add, path: /spec/shareProcessNamespace, value: true}\n"
    "        - {op: add, path: /spec/volumes/-, value: {name: farshore, emptyDir: {}}}\n"
    "        - {op: add, path: /spec/volumes/-, value: {name: farshore-gate, secret: {secretName: farshore-gate, optional: true}}}\n"
    "        - {op: add, path: /spec/containers/0/volumeMounts/-, value: {name: farshore, mountPath: /farshore/bin, readOnly: true}}\n"
    "        - {op: add, path: /spec/containers/0/volumeMounts/-, value: {name: farshore-gate, mountPath: /farshore/gate, readOnly: true}}\n"
    "        # After your own init containers, one more copies the program into the pod.\n"
    "        - op: add\n"
    "          path: /spec/initContainers/-\n"
    "          value:\n"
    "            $tplYaml: |\n"
    "              {{- $image := required \"farshore.image is empty: set it to REGISTRY/farshore:VERSION\" .Values.farshore.image }}\n"
    "              {{- $registry := regexMatch \"^(localhost|[^/]*[.:][^/]*)/\" $image | ternary \"\" .Values.global.image.registry }}\n"
    "              name: farshore-copy\n"
    "              image: {{ list $registry $image | compact | join \"/\" | quote }}\n"
    "              {{ with .Values.global.image.pullPolicy }}imagePullPolicy: {{ . }}{{ end }}\n"
    "              args: [gate, copy, /farshore/bin]\n"
    "              volumeMounts: [{name: farshore, mountPath: /farshore/bin}]\n"
    "              {{ tpl .Values.farshore.container $ }}\n"
    "        # The watcher runs that program with the server's image, user, variables and volumes.\n"
    "        - op: add\n"
    "          path: /watcher\n"
    "          value:\n"
    "            $tplYaml: |\n"
    "              name: farshore\n"
    "              command: [farshore, gate, watch, --supervise, {{ tpl .Values.farshore.arguments $ }}]\n"
    "              {{- range $key, $value := pick (tpl .Values.farshore.server $ | fromYaml) \"imagePullPolicy\" \"envFrom\" }}\n"
    "              {{ $key }}: {{ toJson $value }}\n"
    "              {{- end }}\n"
    "              {{ tpl .Values.farshore.container $ }}\n"
    "        - {op: copy, from: /spec/containers/0/image, path: /watcher/image}\n"
    "        - {op: copy, from: /spec/containers/0/volumeMounts, path: /watcher/volumeMounts}\n"
    "        - {op: copy, from: /spec/containers/0/env, path: /watcher/env}\n"
    "        - {op: add, path: /watcher/env/-, value: {name: PATH, value: /farshore/bin}}\n"
    "        - {op: move, from: /watcher, path: /spec/containers/-}\n";

static const char helm_gate[] =
    "  # The gate runs at each start of the server's container, and is then replaced by your command or nats-server.\n"
    "  gate:\n"
    "    podTemplate:\n"
    "      before:\n"
    "        - op: add\n"
    "          path: /spec/containers/0/command\n"
    "          value:\n"
    "            $tplYaml: |\n"
    "              {{- $server := tpl .Values.farshore.server $ | fromYaml }}\n"
    "              {{ $server.command | default (ternary (list \"nats-server\") list (hasPrefix \"-\" (first $server.args))) | toJson }}\n"
    "      after:\n"
    "        - $tplYamlSpread: |\n"
    "            {{- range printf \"[/farshore/bin/farshore, gate, %s, '--']\" (tpl .Values.farshore.arguments $) | fromYamlArray | reverse }}\n"
    "            - {op: add, path: /spec/containers/0/command/0, value: {{ toJson . }}}\n"
    "            {{- end }}\n"
    "    config:\n"
    "      before:\n"
    "        - op: add\n"
    "          path: /server_tags\n"
    "          value: {$tplYaml: '{{ without (toStrings (include \"tplYaml\" (dict \"doc\" .Values.config.merge \"ctx\" $) | fromJson).doc.server_tags) \"" GATE_SERVER_TAG "\" | toJson }}'}\n"
    "      after:\n"
    "        - {op: add, path: /server_tags/-, value: \"" GATE_SERVER_TAG "\"}\n";

static const char helm_apply[] =
    "# This puts the entries above before and after those of your podTemplate.patch and config.patch.\n"
    "addFarshore:\n"
    "  $tplYaml: |\n"
    "    {{- range omit .Values.farshore \"image\" \"resources\" \"options\" \"server\" \"arguments\" \"container\" \"watcher\" \"gate\" | keys }}\n"
    "    {{- fail (printf \"farshore.%s is unknown: the settings are farshore.image, farshore.resources and farshore.options\" .) }}\n"
    "    {{- end }}\n"
    "    {{- range list .Values.farshore.watcher .Values.farshore.gate | compact }}\n"
    "    {{- range $key, $added := . }}\n"
    "    {{- $values := get $.Values $key }}\n"
    "    {{- $lists := (include \"tplYaml\" (dict \"doc\" (merge (dict \"own\" $values.patch) $added) \"ctx\" $) | fromJson).doc }}\n"
    "    {{- $_ := set $values \"patch\" (concat $lists.before (default list $lists.own) $lists.after) }}\n"
    "    {{- end }}\n"
    "    {{- end }}\n"
    "    true\n";
/* clang-format on */

static void put_helm(const struct config *config, const char *region, struct strbuf *out)
{
    STRBUF_PUT(out, "# Helm values for the servers of ", region, ".\n", helm_settings,
               "    - \"--region=", region, "\"\n", helm_templates, helm_watcher,
               is_fenced_on_return(config) ? "" : helm_gate, helm_apply);
}

/* ---- the whole ---- */

enum fs_status setup_gate_check(const struct setup_gate *gate, struct err *err)
{
    const struct config_region *regions = gate->config->regions.rows;
    bool is_known = gate->region == NULL;
    if (gate->part == SETUP_GATE_SYSTEMD && is_fenced_on_return(gate->config)) {
        return err_set(err, ST_INVALID,
                       "JetStream domains need no gate in the server's unit, only the unit that "
                       "`farshore setup gate watcher` prints");
    }
    for (size_t i = 0; i < gate->config->regions.count; i++) {
        is_known = is_known || text_equal(regions[i].name, gate->region);
    }
    if (!is_known) {
        return err_set(err, ST_INVALID, "--region is none of the configuration's regions");
    }
    if (gate->region == NULL && gate->part != SETUP_GATE_CONFIG && gate->part != SETUP_GATE_ALL) {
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
    bool has_gate = !is_fenced_on_return(gate->config);
    if (has_gate && gate->config->has_no_system_account) {
        return err_set(err, ST_UNSUPPORTED,
                       "a gate needs the system account's services, and no_system_account is set");
    }
    if (begin_part(gate, SETUP_GATE_CONFIG, "config", "", out)) {
        TRY(put_config(gate, out, err));
    }
    for (size_t i = 0; i < gate->config->regions.count; i++) {
        const char *name = regions[i].name;
        if (gate->region != NULL ? !text_equal(name, gate->region)
                                 : regions[i].role == ROLE_ARBITER) {
            continue;
        }
        if (has_gate && begin_part(gate, SETUP_GATE_SYSTEMD, "systemd --region ", name, out)) {
            put_systemd(gate, name, out);
        }
        if (begin_part(gate, SETUP_GATE_WATCHER, "watcher --region ", name, out)) {
            put_watcher_unit(gate, name, out);
        }
        if (begin_part(gate, SETUP_GATE_HELM, "helm --region ", name, out)) {
            put_helm(gate->config, name, out);
        }
    }
    return ST_OK;
}
