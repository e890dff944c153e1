/*
 * command_lab.c - `farshore lab`: start a lab, open the console on it, and stop the lab.
 *
 * See:   lab/control/command.c has the subcommands
 */
#include <limits.h>
#include <stdio.h>

#include "cli/lab/lab_program.h"
#include "commands.h"
#include "farshore/console/console.h"

#define OWN(member) OPTION_IN(struct lab_options, member)

static const struct option_spec own_table[] = {
    {"--dir", "DIR", "the lab's directory", OWN(dir)},
    {"--base-port", "PORT", "the lab's first port (default: the first free block)", OWN(base_port)},
    {"--nats-server", "PATH", "the nats-server to run", OWN(nats_server)},
    {"--topology", "T",
     "3+3 (default from nats-server 2.15 on), 3+3+1, domains or domains-reversed", OWN(topology)},
    {"--rate", "N", "messages per second; 0 for no workload", OWN(rate_per_s)},
    {"--streams", "N", "the number of additional mirrored streams", OWN(extra_streams)},
    {"--no-observer", NULL, "do not run `farshore observe` in the lab", OWN(has_no_observer)},
    {"--no-dns", NULL, "do not run the DNS servers through which clients find their region",
     OWN(has_no_dns)},
    {"--keep-names", NULL,
     "applications that bind by name, and failovers that keep stream names (default)",
     OWN(keeps_names)},
    {"--no-keep-names", NULL, "failovers that promote the mirrors under their own names",
     OWN(has_no_names)},
    {"--no-gate", NULL, "start the lab's servers without gates and watchers", OWN(has_no_gate)},
    {"--auth", "MODE", "the lab's authentication: password (default) or operator", OWN(auth)},
    {"--tls", NULL, "the lab's clients connect over TLS", OWN(has_tls)},
    {"--accounts", "N", "the number of application accounts in the lab, 1 (default) to 8",
     OWN(accounts)},
    {"--kubernetes", NULL, "run a Kubernetes cluster in each of the lab's two regions",
     OWN(has_kubernetes)},
    {"--velero", NULL, "--kubernetes with Velero", OWN(has_velero)},
    {"--secrets", NULL, "--kubernetes with External Secrets", OWN(has_secrets)},
    {"--argocd", NULL, "--kubernetes with Argo CD", OWN(has_argocd)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct lab_options),
                                                .match_rank = 14,
                                                .misplaced_rank = 3};

static int open_console(const struct options *options, struct config *config)
{
    char lab_dir[PATH_MAX];
    struct console_options console = {.config = config,
                                      .options = options,
                                      .mode = "lab",
                                      .lab_dir = lab_of(config, lab_dir, sizeof(lab_dir))};
    return console_or_plain(&console);
}

/* The lab is stopped whatever the console returns. */
static int run_lab(const struct options *options)
{
    const struct lab_options *lab = options->own;
    char path[PATH_MAX];
    struct err err = {0};
    const struct lab_program *program = lab_program_enter(&err);
    if (program == NULL) {
        return command_fail(1, "%s", err.text);
    }
    if (options->operand_count > 0) {
        return usage_error("lab: put the subcommand first: farshore lab %s …",
                           options->operands[0]);
    }
    if (check_assets(options) != 0 || check_recording(options) != 0) {
        return EXIT_USAGE;
    }
    enum fs_status status = program->up(lab, path, sizeof(path), &err);
    if (status != ST_OK) {
        fprintf(stderr, "farshore lab: %s\n", err.text);
        return status == ST_INVALID ? EXIT_USAGE : 1;
    }
    struct options inside = *options;
    inside.config = path;
    int code = with_config(&inside, CONFIG_FROM_FILE, open_console);
    err_reset(&err);
    if (lab_down(lab->dir, NULL, &err) != ST_OK) {
        fprintf(stderr, "farshore lab: %s\n", err.text);
        return code != 0 ? code : 1;
    }
    return code;
}

static int run_lab_subcommand(int argc, char **argv)
{
    struct err err = {0};
    const struct lab_program *program = lab_program_enter(&err);
    return program != NULL ? program->command(argc, argv) : command_fail(1, "%s", err.text);
}

const struct command cmd_lab = {
    .name = "lab",
    .arguments = "[up|down|status|fault|audit|secrets]",
    .summary = "run two real NATS regions on this machine",
    .details = "Runs real nats-servers on loopback, joined through a WAN proxy that "
               "can be cut,\n"
               "stalled and slowed. Without a subcommand it starts a lab, opens the console, and "
               "stops the lab\n"
               "when you quit. `farshore lab SUBCOMMAND --help` explains each subcommand.\n",
    .options = {&record_options, &own_options},
    .options_heading = "Options without a subcommand",
    .run_subcommand = run_lab_subcommand,
    .run = run_lab,
};
