/*
 * config_source.c - choose and load the configuration that a command works with.
 *
 * Order: --context or --url; then a file; then $NATS_CONTEXT and $NATS_URL.
 * See:   docs/guide/configure.md "Write a configuration"
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/base/file.h"
#include "farshore/config/config_schema.h"
#include "farshore/discovery/discovery.h"
#include "farshore/report/status.h"

static bool is_set(const char *variable)
{
    const char *value = getenv(variable);
    return value != NULL && value[0] != '\0';
}

static bool has_nats_variables(void)
{
    return is_set("NATS_CONTEXT") || is_set("NATS_URL");
}

void hint_at_init(enum fs_status status, bool is_named)
{
    if (status == ST_NOT_FOUND && !is_named) {
        fputs("farshore: `farshore config init --context SYS --context APP` writes a configuration "
              "from nats CLI contexts; `farshore lab` needs none\n",
              stderr);
    }
}

int load_config(const struct options *options, struct config *config)
{
    char path[4096];
    memset(config, 0, sizeof(*config));
    if (!config_find(options->config, path, sizeof(path))) {
        return command_fail(EXIT_CONFIG, "no configuration: pass --config FILE, or set $HOME");
    }
    AUTO_FREE struct config_problems *problems = calloc(1, sizeof(*problems));
    if (problems == NULL) {
        return command_fail(EXIT_CONFIG, "out of memory");
    }
    enum fs_status status = config_load(path, config, problems);
    config_print_problems(problems, false, stderr);
    if (status == ST_NOT_FOUND && options->config == NULL && !is_set("FARSHORE_CONFIG") &&
        has_nats_variables()) {
        fputs("farshore: this command needs a configuration file; $NATS_CONTEXT and $NATS_URL are "
              "enough only for the console, status and check\n",
              stderr);
    }
    hint_at_init(status, options->config != NULL);
    return status == ST_OK ? 0 : EXIT_CONFIG;
}

/* A file that the user has named counts even if it is missing: that is an error to report. */
static bool has_file(const struct options *options)
{
    char path[4096];
    return options->config != NULL || is_set("FARSHORE_CONFIG") ||
           (config_find(NULL, path, sizeof(path)) && (access(path, F_OK) == 0 || errno != ENOENT));
}

static void keep_view_only(struct config_nats *nats)
{
    memset(&nats->observe, 0, sizeof(nats->observe));
    memset(&nats->operator_login, 0, sizeof(nats->operator_login));
}

static int use_discovered(const struct discovery *found, enum config_source source,
                          struct config *config)
{
    TEXT_BUF(text);
    discovery_put_region_warnings(found, &text);
    if (source == CONFIG_OR_DISCOVERED_ALL) {
        discovery_put_account_warnings(found, &text);
    }
    fputs(text.text, stderr);
    strbuf_reset(&text);
    discovery_put_yaml(found, &text);
    const char *context = found->logins[found->order[0]].source.context;
    if (context != NULL && config_value_problem(KIND_NAME, context, strlen(context)) == NULL) {
        strbuf_printf(&text, "name: \"%s\"\n", context);
    }
    enum fs_status status = discovery_parse(&text, config);
    config->failover.keeps_names = false; /* only a file can set the key */
    config->failover.keep_names_place = (struct config_place){0};
    if (status == ST_OK && source == CONFIG_OR_DISCOVERED_VIEW) {
        struct config_region *regions = config->regions.rows;
        keep_view_only(&config->nats);
        for (size_t i = 0; i < config->regions.count; i++) {
            keep_view_only(&regions[i].nats);
        }
    }
    return status == ST_OK ? 0 : EXIT_CONFIG;
}

int read_discovery_options(struct discovery *found, const struct options *options, bool uses_env)
{
    struct err err = {0};
    enum fs_status status = discovery_read_options(found, options, uses_env, &err);
    if (status == ST_REFUSED) {
        return command_fail(EXIT_CONFIG, "%s", err.text);
    }
    return status == ST_OK ? 0 : usage_error("%s", err.text);
}

static int discover_config(const struct options *options, enum config_source source,
                           struct config *config)
{
    struct err err = {0};
    struct discovery *found = calloc(1, sizeof(*found));
    if (found == NULL) {
        return command_fail(STATUS_UNKNOWN, "out of memory");
    }
    int code = read_discovery_options(found, options, true);
    if (code == 0 && isatty(STDERR_FILENO)) {
        fputs("farshore: discovering the deployment...\n", stderr);
    }
    if (code == 0 && discovery_run(found, &err) != ST_OK) {
        code =
            command_fail(err.status == ST_INVALID ? EXIT_CONFIG : STATUS_UNKNOWN, "%s", err.text);
    }
    if (code == 0) {
        code = use_discovered(found, source, config);
    }
    discovery_free(found);
    return code;
}

static int load_or_discover_config(const struct options *options, enum config_source source,
                                   struct config *config)
{
    bool is_asked = options->url != NULL || options->contexts.count > 0;
    if (is_asked && options->config != NULL) {
        return usage_error("--config cannot be combined with --context or --url");
    }
    if (is_asked || (!has_file(options) && has_nats_variables())) {
        return discover_config(options, source, config);
    }
    if (option_first_given(discovery_options.table, options, NULL) != NULL) {
        return usage_error("credentials and TLS options need --url or --context");
    }
    return load_config(options, config);
}

int with_config(const struct options *options, enum config_source source,
                int (*run)(const struct options *options, struct config *config))
{
    AUTO(config_destroy) struct config config = {0};
    TRY_EXIT(source == CONFIG_FROM_FILE ? load_config(options, &config)
                                        : load_or_discover_config(options, source, &config));
    return run(options, &config);
}

const char *lab_of(const struct config *config, char *out, size_t out_bytes)
{
    char folder[FILE_PATH_BYTES], path[FILE_PATH_BYTES];
    struct stat info;
    if (config->path == NULL) {
        return NULL;
    }
    path_parent(folder, config->path);
    bool is_lab = (size_t)snprintf(out, out_bytes, "%s", folder) < out_bytes &&
                  path_join(path, sizeof(path), folder, "control.sock", NULL) == ST_OK &&
                  lstat(path, &info) == 0 && S_ISSOCK(info.st_mode);
    return is_lab ? out : NULL;
}
