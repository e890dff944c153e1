/*
 * command_gate.c - `farshore gate`, which runs before a nats-server starts, and its subcommands.
 *
 * See: gate/gate.h; docs/reference/gates.md
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/base/array.h"
#include "farshore/base/system.h"
#include "farshore/config/config.h"
#include "farshore/config/secret.h"
#include "farshore/failover/domain_watcher.h"
#include "farshore/gate/gate.h"
#include "farshore/gate/gate_print.h"
#include "farshore/gate/gate_process.h"
#include "farshore/gate/gate_removed.h"
#include "farshore/store/store_export.h"
#include "own_process.h"

#define EXIT_NOTHING_TO_DO 1
#define EXIT_REFUSED 2

struct gate_args {
    const char *store, *region, *name, *key_env, *key_file, *pid_file;
    int64_t wait_ns;
    bool strict, supervise;
    char *const *server; /* the command after `--`; NULL if none */
};

#define OWN(member) OPTION_IN(struct gate_args, member)

static const struct option_spec own_table[] = {
    {"--store", "DIR", "the server's store_dir", OWN(store)},
    {"--region", "REGION", "the server's region", OWN(region)},
    {"--name", "NAME", "the server's server_name, so that the gate does not wait for its reply",
     OWN(name)},
    {"--pid-file", "FILE",
     "the server's pid_file: `watch` reads it, and a gate with a PROGRAM writes it", OWN(pid_file)},
    {"--wait", "TIME", "start the server unchecked if no other region responds for so long",
     OWN(wait_ns)},
    {"--strict", NULL, "wait for the other regions even if this region is running", OWN(strict)},
    {"--supervise", NULL, "start `watch` again whenever it fails, also on a wrong configuration",
     OWN(supervise)},
    {"--key-env", "VAR", "the variable that holds the key of an encrypted store", OWN(key_env)},
    {"--key-file", "FILE", "the file that holds that key", OWN(key_file)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct gate_args)};

static volatile sig_atomic_t is_ending;

static void on_signal(int)
{
    is_ending = 1;
}

/* After an unchecked start, the server may have erased streams of which the gate has links. */
static void keep_erased_streams(const struct gate_store *store, const struct gate_args *args,
                                const char *key)
{
    struct gate_judging judging = {.store = args->store, .key = key, .out = stderr};
    struct err err = {0};
    struct stat owner;
    /* The server's user could not change what root had created there. */
    if (geteuid() == 0 && stat(store->root, &owner) == 0) {
        system_access_files_as(owner.st_uid, owner.st_gid);
    }
    enum fs_status status = gate_tend_links(&judging, false, false, &err);
    system_access_files_as(geteuid(), getegid());
    if (status != ST_OK) {
        gate_print(stderr, "WARNING: the links in %s are not exported: %s", store->aside, err.text);
    }
}

static int export_folders(const struct gate_args *args, const char *key)
{
    struct gate_store store;
    struct err err = {0};
    int code = gate_store_locate(&store, args->store, &err) == ST_OK ? 0 : EXIT_REFUSED;
    if (code == 0) {
        keep_erased_streams(&store, args, key);
    }
    if (code == 0 && !dir_has(store.aside, "streams")) {
        (void)err_set(&err, ST_NOT_FOUND, "no stream was set aside in %.400s", store.aside);
        code = EXIT_NOTHING_TO_DO;
    }
    if (code == 0 && store_export(store.aside, key, stdout, &err) != ST_OK) {
        code = EXIT_REFUSED;
    }
    gate_store_end(&store);
    return code == 0 ? 0 : command_fail(code, "gate export: %s", err.text);
}

/* Returns 0, or the exit code after printing the error. */
static int check_regions(const struct config *config, const char *own)
{
    const struct config_region *regions = config->regions.rows;
    const char *names[CONFIG_MAX_REGIONS];
    struct err err = {0};
    for (size_t i = 0; i < config->regions.count; i++) {
        names[i] = regions[i].name;
    }
    if (gate_check_config(config, own, &err) == ST_NOT_FOUND) {
        return unknown_word("region", own, names, config->regions.count);
    }
    return err.status == ST_OK ? 0 : command_fail(EXIT_CONFIG, "gate: %s", err.text);
}

static void print_line(const char *line)
{
    gate_print(stdout, "%s", line);
}

static enum fs_status watch_domain(const struct gate_options *gate, struct err *err)
{
    AUTO(gate_store_end) struct gate_store store = {0};
    const struct domain_watcher_options watcher = {.config = gate->config,
                                                   .region = gate->region,
                                                   .folder = store.aside,
                                                   .print = print_line,
                                                   .is_ending = &is_ending};
    TRY(gate_store_locate(&store, gate->store, err));
    return domain_watcher_run(&watcher, err);
}

static enum fs_status watch(const struct gate_options *gate, struct err *err)
{
    const struct sigaction action = {.sa_handler = on_signal};
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGINT, &action, NULL);
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    return config_is_across_domains(gate->config) ? watch_domain(gate, err)
                                                  : gate_watch(gate, &is_ending, err);
}

static int pass_gate(const struct options *options, const char *key, bool is_watcher)
{
    const struct gate_args *args = options->own;
    AUTO(config_destroy) struct config config = {0};
    struct err err = {0};
    const struct gate_options gate = {.config = &config,
                                      .store = args->store,
                                      .region = args->region,
                                      .name = args->name,
                                      .key = key,
                                      .key_file = args->key_file,
                                      .pid_file = args->pid_file,
                                      .wait_ns = args->wait_ns,
                                      .is_strict = args->strict,
                                      .out = stdout};
    TRY_EXIT(load_config(options, &config));
    bool is_needless = config_is_across_domains(&config);
    TRY_EXIT(is_needless ? 0 : check_regions(&config, args->region));
    if (is_needless && !is_watcher) {
        gate_print(stdout, "across JetStream domains the gate changes nothing, and the "
                           "watcher fences the old origins; the server may start");
    } else if ((is_watcher ? watch(&gate, &err) : gate_run(&gate, &err)) != ST_OK) {
        return command_fail(err.status == ST_INVALID ? EXIT_CONFIG : EXIT_REFUSED, "gate: %s",
                            err.text);
    }
    return 0;
}

static bool is_subcommand(const struct options *options, const char *word)
{
    return options->operand_count > 0 && strcmp(options->operands[0], word) == 0;
}

static const char *const subcommands[] = {"export", "watch", "copy", "release"};

/* `gate -- watch` still names the subcommand. */
static bool take_server(struct options *options, char *const *words)
{
    struct gate_args *args = options->own;
    bool is_operand = options->operand_count > 0;
    for (size_t i = 0; i < ARRAY_COUNT(subcommands); i++) {
        is_operand = is_operand || strcmp(words[0], subcommands[i]) == 0;
    }
    args->server = is_operand ? NULL : words;
    return !is_operand;
}

static int copy_program(const struct options *options)
{
    struct err err = {0};
    const char *misplaced = option_first_given(own_table, options->own, NULL);
    if (misplaced != NULL) {
        return usage_error("gate copy does not take %s", misplaced);
    }
    if (options->operand_count != 2) {
        return usage_error("gate copy needs one folder to copy the program into");
    }
    return own_process_copy_program(options->operands[1], &err) == ST_OK
               ? 0
               : command_fail(EXIT_REFUSED, "gate copy: %s", err.text);
}

static int release_gate(const struct options *options)
{
    const struct gate_args *args = options->own;
    struct gate_args others = *args;
    others.store = NULL;
    struct err err = {0};
    const char *misplaced = option_first_given(own_table, &others, NULL);
    if (misplaced != NULL) {
        return usage_error("gate release does not take %s", misplaced);
    }
    if (options->operand_count > 1) {
        return usage_error("gate: unexpected argument '%s'", options->operands[1]);
    }
    if (args->store == NULL) {
        return usage_error("gate release needs --store DIR");
    }
    if (gate_release(args->store, &err) != ST_OK) {
        return command_fail(err.status == ST_NOT_FOUND ? EXIT_NOTHING_TO_DO : EXIT_REFUSED,
                            "gate release: %s", err.text);
    }
    puts("The gate is released, and starts its server within seconds.");
    return 0;
}

static int check_arguments(const struct options *options)
{
    const struct gate_args *args = options->own;
    bool is_export = is_subcommand(options, "export"), is_watcher = is_subcommand(options, "watch");
    const char *misplaced =
        option_first_given(own_table, args,
                           is_export    ? TEXT_PARTS("--region", "--name", "--wait", "--strict",
                                                     "--pid-file", "--supervise")
                           : is_watcher ? TEXT_PARTS("--wait", "--strict")
                           : args->server != NULL ? TEXT_PARTS("--supervise")
                                                  : TEXT_PARTS("--pid-file", "--supervise"));
    if (options->operand_count > 1) {
        return usage_error("gate: unexpected argument '%s'", options->operands[1]);
    }
    if (options->operand_count > 0 && !is_export && !is_watcher) {
        return unknown_word("gate subcommand", options->operands[0], subcommands,
                            ARRAY_COUNT(subcommands));
    }
    if (misplaced != NULL) {
        return usage_error("gate%s does not take %s",
                           is_export    ? " export"
                           : is_watcher ? " watch"
                                        : "",
                           misplaced);
    }
    if (args->store == NULL || (!is_export && args->region == NULL)) {
        return usage_error("gate needs --store DIR%s", is_export ? "" : " and --region REGION");
    }
    if (args->key_env != NULL && args->key_file != NULL) {
        return usage_error("gate takes --key-env or --key-file, not both");
    }
    return args->strict && args->wait_ns > 0
               ? usage_error("gate takes --wait or --strict, not both")
               : 0;
}

static int run_with_key(const struct options *options)
{
    const struct gate_args *args = options->own;
    const struct config_secret source = {.source = args->key_env != NULL    ? SECRET_ENV
                                                   : args->key_file != NULL ? SECRET_FILE
                                                                            : SECRET_NONE,
                                         .text = args->key_env != NULL ? args->key_env
                                                                       : args->key_file};
    struct err err = {0};
    char *key = NULL;
    if (secret_fetch(&source, NULL, -1, &key, &err) != ST_OK) {
        return command_fail(EXIT_CONFIG, "gate: the store's key: %s", err.text);
    }
    int code = is_subcommand(options, "export")
                   ? export_folders(args, key)
                   : pass_gate(options, key, is_subcommand(options, "watch"));
    secret_forget(key);
    return code;
}

static int run_gate(const struct options *options)
{
    const struct gate_args *args = options->own;
    if (is_subcommand(options, "copy")) {
        return copy_program(options);
    }
    if (is_subcommand(options, "release")) {
        return release_gate(options);
    }
    int code = check_arguments(options);
    if (code != 0) {
        return code;
    }
    if (args->server != NULL) {
        /* The pid file of a running server is not the gate's to replace. */
        bool is_free = args->pid_file != NULL && gate_read_pid_file(args->pid_file) == 0;
        return own_process_exec_after(run_with_key, options, is_free ? args->pid_file : NULL,
                                      args->server);
    }
    return args->supervise ? own_process_supervise(run_with_key, options) : run_with_key(options);
}

const struct command cmd_gate = {
    .name = "gate",
    .arguments = "[watch|export|release] | copy DIR | -- PROGRAM...",
    .summary = "make a nats-server safe to start after a failover",
    .details =
        "Run it before each start of a nats-server: as ExecStartPre, or with the server's command\n"
        "after the options and --. The server then replaces the gate's process. `farshore setup\n"
        "gate` prints both. The gate asks the other regions whether a failover has superseded\n"
        "this server's streams. If so, it renames them and the meta state into DIR/set-aside. If\n"
        "it cannot rule out a failover, it waits, unless most of its own region is running. It\n"
        "opens only the view login.\n"
        "  watch   stay beside the running server: keep hard links to its store, restart the\n"
        "          server on proof of a failover, and supply `reconcile` with the messages\n"
        "  export  print the unreplicated messages in DIR/set-aside, for `reconcile --import`\n"
        "  release make the gate that is waiting on DIR start its server unchecked\n"
        "  copy    copy this program, if it is static, into DIR, for the containers of a pod\n"
        "docs/reference/gates.md has the details. Exit codes:\n"
        "  0    the server may start, or the export is complete\n"
        "  1    there is nothing to export, or no gate to release\n"
        "  2    the server must not start, or the export or the copy is incomplete\n"
        "  78   the configuration, a login's variable or the store's key is missing or wrong\n"
        "  127  PROGRAM cannot be executed\n",
    .options = {&own_options},
    .needs_config_file = true,
    .run = run_gate,
    .take_program = take_server,
};
