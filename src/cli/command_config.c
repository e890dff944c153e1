/*
 * command_config.c - `farshore config check|show|init|rbac|schema`.
 *
 * How:   init discovers the deployment (discovery.h); without a context or a URL it writes a
 *        template. The text is parsed before it is written.
 * Rules: an existing file is replaced only with --force.
 * See:   docs/guide/configure.md "Write a configuration"
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "commands.h"
#include "farshore/base/file.h"
#include "farshore/base/strbuf.h"
#include "farshore/config/config_json_schema.h"
#include "farshore/config/config_kube.h"
#include "farshore/discovery/discovery.h"
#include "farshore/discovery/discovery_edges.h"
#include "farshore/discovery/discovery_kube.h"
#include "farshore/net/nats_lib.h"
#include "farshore/setup/setup_rbac.h"

#define CLOSE_MS 500

struct config_args {
    bool has_no_system_account;
    const char *primary;
    const char *accept_two_regions;
    struct discovery_kube_options kube;
    struct setup_rbac_subjects subjects;
};

static const struct option_spec own_table[] = {
    {"--no-system-account", NULL, "use only application accounts, as on a shared NATS service",
     OPTION_IN(struct config_args, has_no_system_account)},
    {"--primary", "REGION",
     "the primary, by its cluster or JetStream domain (default: by the mirrors)",
     OPTION_IN(struct config_args, primary)},
    {"--accept-two-regions", "REASON",
     "accept having no third region, which ends the warning about the quorum",
     OPTION_IN(struct config_args, accept_two_regions)},
    {"--kube-context", "REGION=NAME",
     "the kubeconfig context that watches a region; may be repeated",
     OPTION_IN(struct config_args, kube.contexts)},
    {"--kube-operate-context", "REGION=NAME",
     "the context that makes changes there; may be repeated",
     OPTION_IN(struct config_args, kube.operate_contexts)},
    {"--kubeconfig", "FILE", "instead of $KUBECONFIG or ~/.kube/config",
     OPTION_IN(struct config_args, kube.kubeconfig)},
    {"--view-subject", "SUBJECT",
     "rbac: who gets the read-only roles; may be repeated:\nuser:NAME, group:NAME or "
     "serviceaccount:NAMESPACE/NAME",
     OPTION_IN(struct config_args, subjects.view)},
    {"--operate-subject", "SUBJECT", "rbac: who gets the operator's roles; may be repeated",
     OPTION_IN(struct config_args, subjects.operate)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct config_args)};

/* ---- init ---- */

static enum fs_status write_file(const char *path, const struct strbuf *text, bool is_forced,
                                 struct err *err)
{
    char folder[FILE_PATH_BYTES];
    struct file_draft draft;
    path_parent(folder, path);
    (void)dir_make_all(folder); /* the open below reports any failure */
    if (!file_draft_open(&draft, path, is_forced ? ".new" : "")) {
        return errno == EEXIST ? err_set(err, ST_REFUSED,
                                         "%s already exists; use --force to overwrite it", path)
                               : err_set_errno(err, ST_IO, errno, "%s", draft.temp_path);
    }
    bool is_written = file_write_all(draft.fd, text->text, text->length) &&
                      file_draft_commit(&draft, FILE_SYNC_CONTENT);
    file_draft_discard(&draft);
    return is_written ? ST_OK : err_set_errno(err, ST_IO, errno, "%s", path);
}

static bool is_there(const char *path)
{
    struct stat info;
    return lstat(path, &info) == 0;
}

static int write_config(const struct discovery *found, const struct options *options,
                        const char *path, struct strbuf *kube_report)
{
    const struct config_args *args = options->own;
    struct err err = {0};
    struct config config;
    TEXT_BUF(yaml);
    discovery_put_yaml(found, &yaml);
    strbuf_put_char(&yaml, '\n');
    discovery_put_name(found, &yaml);
    enum fs_status status = discovery_parse(&yaml, &config);
    if (status == ST_OK && args->kube.contexts.count > 0) {
        status = discovery_kube_run(&args->kube, &config, &yaml, kube_report, &err);
        config_destroy(&config);
        if (status == ST_OK) {
            status = discovery_parse(&yaml, &config);
        } else {
            fprintf(stderr, "farshore: %s\nfarshore: no configuration was written\n", err.text);
        }
    }
    config_destroy(&config);
    if (status == ST_OK && write_file(path, &yaml, options->force, &err) != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        status = err.status;
    }
    return status == ST_OK ? 0 : EXIT_CONFIG;
}

static const char *command_to_suggest(const struct discovery *found)
{
    const struct discovery_region *first = discovery_next_region(found, NULL);
    if (first == NULL) {
        return "config check";
    }
    if (!discovery_has_app_login(found)) {
        return "status";
    }
    if (first->role == ROLE_PRIMARY && first->servers == 0) {
        return "plan failover";
    }
    /* `setup` puts the lock into the first login's account for good, so that one should be farshore's own. */
    return found->is_by_domain ? "setup" : "setup logins";
}

static void print_report(const struct discovery *found, const struct options *options,
                         const char *path, const struct strbuf *kube_report)
{
    TEXT_BUF(out);
    if (found->region_count > 0) {
        discovery_put_summary(found, &out);
        discovery_put_region_warnings(found, &out);
        discovery_put_account_warnings(found, &out);
    }
    strbuf_put(&out, kube_report->text);
    if (found->region_count > 0 && found->old_version[0] == '\0' && !found->is_by_domain) {
        strbuf_put(&out, "keep_names is on: a failover gives streams their names back, and deletes "
                         "the dead origins.\n");
    }
    strbuf_printf(&out,
                  found->region_count > 0 ? "Wrote %s\nNext: farshore "
                                          : "Wrote a template to %s\nEdit it, then run: farshore ",
                  path);
    if (options->config != NULL) {
        strbuf_put(&out, "--config ");
        strbuf_put_shell(&out, path);
        strbuf_put(&out, " ");
    }
    printf("%s%s\n", out.text, command_to_suggest(found));
}

static void use_template_login(struct config_login *login, const struct options *options)
{
    if (options->creds != NULL) {
        login->creds = (struct config_secret){.source = SECRET_FILE, .text = options->creds};
        return;
    }
    login->user = (struct config_secret){.source = SECRET_INLINE,
                                         .text = options->user != NULL ? options->user : "view"};
    login->password = (struct config_secret){
        .source = SECRET_ENV,
        .text = options->password_env != NULL ? options->password_env : "FARSHORE_PASSWORD"};
}

static int discover(struct discovery *found)
{
    struct err err = {0};
    enum fs_status status = discovery_run(found, &err);
    (void)nats_lib_close(CLOSE_MS, NULL);
    if (status == ST_OK) {
        status = discovery_refuse_lone_edge(found, &err);
    }
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\nfarshore: no configuration was written\n", err.text);
    }
    return status == ST_OK ? 0 : EXIT_CONFIG;
}

static int init(const struct options *options)
{
    const struct config_args *args = options->own;
    char path[4096];
    bool is_template = options->url == NULL && options->contexts.count == 0;
    struct err err = {0};
    if (discovery_kube_check_options(&args->kube, &err) != ST_OK) {
        return usage_error("%s", err.text);
    }
    if (is_template && args->primary != NULL) {
        return usage_error("config init: --primary needs --context or --url");
    }
    if (args->accept_two_regions != NULL && !config_is_reason(args->accept_two_regions)) {
        return usage_error("config init: --accept-two-regions needs a reason");
    }
    struct discovery *found = calloc(1, sizeof(*found));
    if (found == NULL) {
        return command_fail(EXIT_CONFIG, "out of memory");
    }
    found->has_no_system_account = args->has_no_system_account;
    found->wanted_primary = args->primary;
    found->accept_two_regions = args->accept_two_regions;
    int code = is_template ? 0 : read_discovery_options(found, options, false);
    if (code == 0 && !config_find(options->config, path, sizeof(path))) {
        code = command_fail(EXIT_CONFIG,
                            "no path for the configuration: pass --config FILE, or set $HOME");
    }
    if (code == 0 && !options->force && is_there(path)) {
        code = command_fail(EXIT_CONFIG, "%s already exists; use --force to overwrite it", path);
    }
    if (code == 0 && is_template) {
        fputs("farshore: neither --context nor --url is given: writing a template\n", stderr);
        use_template_login(&found->logins[0].source, options);
        found->login_count = 1;
        found->logins[0].use = args->has_no_system_account ? DISCOVERY_APP : DISCOVERY_SYSTEM;
    } else if (code == 0) {
        code = discover(found);
    }
    TEXT_BUF(kube_report);
    if (code == 0) {
        code = write_config(found, options, path, &kube_report);
    }
    if (code == 0) {
        print_report(found, options, path, &kube_report);
    }
    discovery_free(found);
    return code;
}

/* ---- check, show, rbac and schema ---- */

static int check(const struct options *options, const char *file)
{
    char path[4096];
    struct config config;
    AUTO_FREE struct config_problems *problems = calloc(1, sizeof(*problems));
    if (problems == NULL ||
        !config_find(file != NULL ? file : options->config, path, sizeof(path))) {
        fputs("farshore: no configuration was found: pass its FILE\n", stderr);
        return EXIT_CONFIG;
    }
    enum fs_status status = config_load(path, &config, problems);
    if (status == ST_OK) {
        size_t first = problems->count;
        config_reach(&config, problems);
        config_mask_problems(&config, problems, first);
        status = problems->errors > 0 ? ST_INVALID : ST_OK;
    }
    config_print_problems(problems, true, status == ST_OK ? stdout : stderr);
    if (status == ST_OK) {
        printf("%s: OK: %zu region%s\n", path, config.regions.count,
               config.regions.count == 1 ? "" : "s");
    } else {
        fprintf(stderr, "%s: %zu error%s\n", path, problems->errors,
                problems->errors == 1 ? "" : "s");
        hint_at_init(status, options->config != NULL || file != NULL);
    }
    config_destroy(&config);
    return status == ST_OK ? 0 : EXIT_CONFIG;
}

static int show(const struct options *, struct config *config)
{
    TEXT_BUF(out);
    config_show(config, &out);
    printf("# %s\n%s", config->path, out.text);
    return 0;
}

static int print_rbac(const struct options *options, struct config *config)
{
    const struct config_args *args = options->own;
    struct err err = {0};
    if (!config_kube_is_used(config)) {
        return command_fail(EXIT_CONFIG,
                            "%s has no kubernetes.clusters; \"farshore config init --kube-context "
                            "REGION=NAME\" writes that section",
                            config->path);
    }
    TEXT_BUF(out);
    int code = setup_rbac_put(&out, config, &args->subjects, &err) != ST_OK
                   ? usage_error("%s", err.text)
               : out.has_failed ? command_fail(EXIT_OUTPUT, "out of memory")
                                : 0;
    fputs(code == 0 ? out.text : "", stdout);
    return code;
}

static int print_schema(void)
{
    TEXT_BUF(out);
    config_put_json_schema(&out);
    int code = out.has_failed ? command_fail(EXIT_OUTPUT, "out of memory") : 0;
    fputs(code == 0 ? out.text : "", stdout);
    return code;
}

static int run_config(const struct options *options)
{
    static const char *const words[] = {"check", "init", "show", "schema", "rbac"};
    const char *word = options->operand_count > 0 ? options->operands[0] : "";
    size_t most = strcmp(word, "check") == 0 ? 2 : 1;
    const struct config_args *args = options->own;
    if ((option_first_given(discovery_options.table, options, NULL) != NULL ||
         args->has_no_system_account || args->primary != NULL || args->accept_two_regions != NULL ||
         args->kube.kubeconfig != NULL ||
         args->kube.contexts.count + args->kube.operate_contexts.count > 0) &&
        strcmp(word, "init") != 0) {
        return usage_error("only config init takes these options");
    }
    if (args->subjects.view.count + args->subjects.operate.count > 0 && strcmp(word, "rbac") != 0) {
        return usage_error("only config rbac takes subjects");
    }
    if (options->operand_count > most) {
        return usage_error("config %s: too many arguments", word);
    }
    if (strcmp(word, "check") == 0) {
        return check(options, options->operand_count > 1 ? options->operands[1] : NULL);
    }
    if (strcmp(word, "show") == 0) {
        return with_config(options, CONFIG_FROM_FILE, show);
    }
    if (strcmp(word, "init") == 0) {
        return init(options);
    }
    if (strcmp(word, "rbac") == 0) {
        return with_config(options, CONFIG_FROM_FILE, print_rbac);
    }
    if (strcmp(word, "schema") == 0) {
        return print_schema();
    }
    return word[0] == '\0'
               ? usage_error("config needs a subcommand: check, init, show, rbac or schema")
               : unknown_word("config", word, words, 5);
}

static void put_keys(struct strbuf *out)
{
    strbuf_put(out, "\nKeys of the file:\n");
    config_print_keys(out);
}

const struct command cmd_config = {
    .name = "config",
    .arguments = "check [FILE] | init | show | rbac | schema",
    .summary = "check, create or show the configuration",
    .details =
        "check  prints every error as file:line:column: message; exits with 78 if there is one\n"
        "show   prints the effective configuration, with defaults filled in and secrets as ***\n"
        "init   discovers regions, roles and accounts from nats CLI contexts (--context, repeated) "
        "or\n"
        "       --url, and writes a configuration; without either it writes a template\n"
        "rbac   prints the Kubernetes RBAC of the read-only identity and of the operator\n"
        "schema prints a JSON Schema of the file, for editors\n",
    .options = {&discovery_options, &force_options, &own_options},
    .options_heading = "Options of init and rbac",
    .put_epilogue = put_keys,
    .run = run_config,
};
