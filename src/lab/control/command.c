/*
 * command.c - the subcommands of `farshore lab`.
 *
 * How:   each has a descriptor; the internal ones are the entry points of the lab's child
 *        processes.
 * Rules: output for scripts goes to standard output, everything else to standard error.
 * See:   docs/tasks/lab.md; docs/reference/formats.md "Status".
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "audit.h"
#include "audit_apps.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/option.h"
#include "farshore/base/suggest.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/lab/lab.h"
#include "lab/env/disk.h"
#include "lab/env/layout.h"
#include "lab/kube/addon_secrets.h"
#include "lab/kube/clusters.h"
#include "lab/kube/launch.h"
#include "lab/wan/fault.h"
#include "lab/workload/provision.h"
#include "lab/workload/saved_state.h"
#include "lab/workload/worker.h"
#include "orders.h"
#include "status_text.h"
#include "supervisor.h"
#include "up.h"

#define EXIT_USAGE 64
#define SETTLE_MS 10000
#define OPERANDS_MAX 16

struct args {
    struct lab_options lab; /* all subcommands use its dir */
    bool is_json, is_help, in_mirrors;
    const char *rotate;
    const char *operands[OPERANDS_MAX];
    int operand_count;
};

#define ARG(member) OPTION_IN(struct args, member)

struct subcommand {
    const char *name;
    const char *help; /* up to the list of options */
    const struct option_spec *options;
    int option_column;
    const char *epilogue; /* after that list; may be NULL */
    bool takes_operands;
    int (*run)(const struct args *args);
};

/* lab_up() has the real limits, and better messages for them. */
static const struct option_range count_range = {.min = 0, .max = 10000000};
static const struct option_range port_range = {.min = 1, .max = 10000000};

static const struct option_spec dir_option[] = {{"--dir", "DIR", NULL, ARG(lab.dir)}, {0}};

__attribute__((format(printf, 2, 3))) static int usage_error(const char *word, const char *format,
                                                             ...)
{
    const char *blank = word[0] != '\0' ? " " : "";
    va_list args;
    va_start(args, format);
    (void)fprintf(stderr, "farshore lab%s%s: ", blank, word);
    (void)vfprintf(stderr, format, args);
    (void)fprintf(stderr, "\nTry `farshore lab%s%s --help`.\n", blank, word);
    va_end(args);
    return EXIT_USAGE;
}

static int exit_code(const struct err *err)
{
    (void)fprintf(stderr, "farshore lab: %s\n", err->text);
    return err->status == ST_INVALID ? EXIT_USAGE : 1;
}

/* ---- subcommands ---- */

static int run_up(const struct args *args)
{
    struct err err = {.status = ST_OK};
    char config[LAB_PATH_BYTES];

    if (lab_up(&args->lab, config, sizeof(config), &err) != ST_OK) {
        return exit_code(&err);
    }
    (void)printf("%s\n", config);
    return fflush(stdout) == 0 ? 0 : 1;
}

static const struct option_spec up_options[] = {
    {"--dir", "DIR", "the lab's directory, created with mode 0700; several labs can run at once",
     ARG(lab.dir)},
    {"--base-port", "PORT",
     "the first of a block of 64 ports, or 128 with Kubernetes (default: the\nfirst free block "
     "from 14200 on)",
     ARG(lab.base_port), .range = &port_range},
    {"--nats-server", "PATH",
     "the server to run (default: $FARSHORE_NATS_SERVER, else the newest\n"
     "in $PATH and ~/.cache/farshore/servers)",
     ARG(lab.nats_server)},
    {"--topology", "T",
     "3+3 (default): the regions rg1 and rg2; 3+3+1 (default before\n"
     "nats-server 2.15): also the arbiter rg3;\n"
     "domains: two JetStream domains, with rg2 as a leaf of rg1;\n"
     "domains-reversed: the same with rg1 as a leaf of rg2",
     ARG(lab.topology)},
    {"--rate", "N", "the workload's messages per second (default 100; 0: no workload)",
     ARG(lab.rate_per_s), .range = &count_range},
    {"--streams", "N", "additional mirrored streams besides AGENTESE and EVENTS (default 0)",
     ARG(lab.extra_streams), .range = &count_range},
    {"--auth", "MODE", "password (default); or operator: JWT accounts and creds files",
     ARG(lab.auth)},
    {"--tls", NULL, "clients connect over TLS, verified by the lab's own CA", ARG(lab.has_tls)},
    {"--accounts", "N",
     "application accounts, 1 (default) to 8: APP, APP2 and so on, each\n"
     "with streams, mirrors and a workload",
     ARG(lab.accounts), .range = &count_range},
    {"--keep-names", NULL,
     "applications bind by name and use a work queue, a KV bucket and an\n"
     "object store; failovers keep stream names (default from\nnats-server 2.10 on)",
     ARG(lab.keeps_names)},
    {"--no-keep-names", NULL,
     "applications find their streams by subject, and failovers promote\nthe mirrors under their "
     "own names",
     ARG(lab.has_no_names)},
    {"--single-replica", NULL, "also a stream and a KV bucket with one replica and no tail mirror",
     ARG(lab.has_single_replica)},
    {"--no-gate", NULL, "start the servers of rg1 and rg2 without gates and watchers",
     ARG(lab.has_no_gate)},
    {"--no-tail-mirrors", NULL, "create no tail mirrors, although names are kept",
     ARG(lab.has_no_tails)},
    {"--kubernetes", NULL,
     "run a Kubernetes control plane with simulated nodes in rg1 and rg2\n"
     "(programs: $FARSHORE_KUBERNETES, else those of scripts/kubernetes)",
     ARG(lab.has_kubernetes)},
    {"--velero", NULL, "--kubernetes with Velero", ARG(lab.has_velero)},
    {"--secrets", NULL, "--kubernetes with External Secrets", ARG(lab.has_secrets)},
    {"--argocd", NULL, "--kubernetes with Argo CD", ARG(lab.has_argocd)},
    {"--no-observer", NULL, "do not run `farshore observe` in the lab", ARG(lab.has_no_observer)},
    {"--no-dns", NULL,
     "do not run PowerDNS, BIND and Unbound (see scripts/dns-servers), through\nwhich clients "
     "otherwise find their region",
     ARG(lab.has_no_dns)},
    {0},
};

static const struct subcommand up_subcommand = {
    .name = "up",
    .help =
        "usage: farshore lab up [OPTION]...\n"
        "\n"
        "Start real nats-servers on loopback as two regions, joined by a proxy that simulates "
        "the WAN,\n"
        "create streams, mirrors and consumers, start a workload, and return when all of it is "
        "usable.\n"
        "Progress goes to standard error; the last line on standard output is the path of the\n"
        "configuration for the console. On failure, or when interrupted, nothing is left running.\n"
        "\n",
    .options = up_options,
    .option_column = 19,
    .epilogue = "\n"
                "For the nats CLI: XDG_CONFIG_HOME=DIR nats --context app-rg2 stream ls\n"
                "\n"
                "Exit codes: 0 the lab is usable; 1 it failed to start; 64 usage error\n",
    .run = run_up,
};

static int run_status(const struct args *args)
{
    const char *dir = args->lab.dir;
    char *json = NULL;
    struct err err = {.status = ST_OK};

    if (lab_status(dir, &json, &err) != ST_OK) {
        return exit_code(&err);
    }
    if (args->is_json) {
        (void)printf("%s\n", json);
    } else {
        status_print(json);
    }
    free(json);
    return fflush(stdout) == 0 ? 0 : 1;
}

static const struct option_spec status_options[] = {
    {"--dir", "DIR", "the lab's directory", ARG(lab.dir)},
    {"--json", NULL,
     "print one JSON object: dir, config, nats_server, topology, nodes, workload, apps,\ncontrol, "
     "ways, disks, faults, auth, tls, keep_names, accounts, kubernetes\n(docs/tasks/lab.md)",
     ARG(is_json)},
    {0},
};

static const struct subcommand status_subcommand = {
    .name = "status",
    .help = "usage: farshore lab status [--dir DIR] [--json]\n"
            "\n",
    .options = status_options,
    .option_column = 10,
    .epilogue = "\n"
                "Exit codes: 0 success; 1 no lab runs there; 64 usage error\n",
    .run = run_status,
};

/* True once the fault's processes have exited or started. DNS servers have no region member. */
static bool is_settled(struct json_span status, const struct fault *fault, const char *region,
                       const char *node)
{
    bool is_dns = strcmp(region, "dns") == 0;
    bool is_start = fault->kind == FAULT_START || fault->kind == FAULT_REBUILD;

    for (struct json_list list = json_list(status, is_dns ? "dns" : "nodes");
         json_list_object(&list);) {
        bool is_meant = node != NULL ? json_is_text(list.item, is_dns ? "server" : "name", node)
                                     : is_dns || json_is_text(list.item, "region", region);
        if (is_meant &&
            ((json_u64(list.item, "pid") > 0) != is_start || json_is_true(list.item, "ending"))) {
            return false;
        }
    }
    for (struct json_list sites = json_list(status, "kubernetes"); json_list_object(&sites);) {
        for (struct json_list all = json_list(sites.item, "processes"); json_list_object(&all);) {
            bool is_meant = node != NULL ? json_is_text(all.item, "name", node)
                                         : json_is_text(sites.item, "region", region);
            if (is_meant && (json_u64(all.item, "pid") > 0) != is_start) {
                return false;
            }
        }
    }
    return true;
}

/* The supervisor responds to kill, term and start at once, so poll for their effect. */
static int wait_settled(const char *dir, const struct fault *fault, const struct lab_layout *layout)
{
    const char *node = fault->node >= 0 ? layout->nodes[fault->node].name : NULL;
    struct timespec wait = {.tv_nsec = 20000000};

    for (int waited_ms = 0; waited_ms < SETTLE_MS; waited_ms += 20) {
        char *text = NULL;
        struct err err = {.status = ST_OK};
        if (lab_status(dir, &text, &err) != ST_OK) {
            return exit_code(&err);
        }
        bool is_done =
            is_settled(json_span_text(text), fault, layout->regions[fault->region].name, node);
        free(text);
        if (is_done) {
            return 0;
        }
        (void)nanosleep(&wait, NULL);
    }
    (void)fprintf(
        stderr,
        "farshore lab: the fault has not taken effect after %d s; see `farshore lab status`\n",
        SETTLE_MS / 1000);
    return 1;
}

static int run_fault(const struct args *args)
{
    const char *dir = args->lab.dir;
    struct err err = {.status = ST_OK};
    struct lab_layout layout = {.has_kubernetes = true, .has_addon = {true, true, true}};
    struct fault fault;
    char reply[1024];

    if (lab_fault(dir, args->operand_count, args->operands, reply, sizeof(reply), &err) != ST_OK) {
        return exit_code(&err);
    }
    (void)printf("%s\n", reply);
    layout_build(&layout, LAB_TOPOLOGY_3_3_1); /* the lab has accepted the names */
    layout_add_dns(&layout);
    lab_kube_add_processes(&layout);
    if (fault_parse(&layout, args->operand_count, args->operands, &fault, NULL) == ST_OK &&
        (fault.kind == FAULT_KILL || fault.kind == FAULT_TERM || fault.kind == FAULT_START ||
         fault.kind == FAULT_REBUILD)) {
        return wait_settled(dir, &fault, &layout);
    }
    return fflush(stdout) == 0 ? 0 : 1;
}

static const struct subcommand fault_subcommand = {
    .name = "fault",
    .help =
        "usage: farshore lab fault [--dir DIR] FAULT\n"
        "\n"
        "Servers; REGION is rg1, rg2 or rg3, NODE as rg1-n1; or dns, "
        "with ns1 to ns3 and resolver:\n"
        "  kill REGION[/NODE]     SIGKILL; a whole region takes its application endpoint along\n"
        "  crash rg1|rg2          kill, and the writes of the last 2 s never reach the other "
        "region\n"
        "  lose quorum rg1|rg2    kill two of the three NATS servers\n"
        "  lose nats rg1|rg2      kill all NATS servers; the application stays up, and answers "
        "503\n"
        "  term REGION[/NODE]     SIGTERM: a graceful shutdown\n"
        "  stop REGION[/NODE]     SIGSTOP: frozen, sockets stay open; "
        "a region with its application\n"
        "  cont REGION[/NODE]     SIGCONT\n"
        "  start REGION[/NODE]    start what was killed or has ended\n"
        "  rebuild REGION[/NODE]  kill the NATS servers, and start them with empty stores\n"
        "  replace REGION[/NODE]  the same, under new server names\n"
        "With --kubernetes, a region includes its cluster, whose processes are NODEs too: "
        "rg1-api,\n"
        "rg1-etcd, rg1-controllers, rg1-scheduler, rg1-kubelet, and those of the add-ons.\n"
        "\n"
        "The WAN; A and B are two of rg1, rg2, rg3 and here (the console's own site):\n"
        "  cut A-B                close every connection, refuse new ones\n"
        "  stall A-B              a black hole: connections stay open and carry nothing\n"
        "  delay A-B MS           add MS milliseconds to the round trip, half of it each way\n"
        "  bandwidth A-B BYTES    bytes per second each way, all "
        "connections together; 0 is unlimited\n"
        "  heal A-B               lift all of these\n"
        "\n"
        "The rest:\n"
        "  app 503|down|ok REGION   what the region's application answers to GET /healthz\n"
        "  control down|up          the control, which tests the console's own network\n"
        "  disk full|ok REGION      no space left on the region's disks\n"
        "  slow NODE MS             each write to the server's disk takes MS longer; 0 ends it. "
        "Needs strace\n"
        "  rate N                   the workload publishes N messages per second from now on\n"
        "\n"
        "kill, term, stop, cont, start, rebuild and replace wait at most 10 s for the processes to "
        "follow.\n"
        "Exit codes: 0 done; 1 failed, or not supported here; 64 usage error or unknown name\n",
    .options = dir_option,
    .takes_operands = true,
    .run = run_fault,
};

static int run_audit(const struct args *args)
{
    const char *dir = args->lab.dir;
    struct audit_sum sum = {.acked = 0};
    struct audit_apps apps = {.is_present = false};
    struct err err = {.status = ST_OK};
    struct strbuf json;

    strbuf_init(&json, alloc_heap());
    if (audit_lab(dir, args->in_mirrors, &sum, &apps, &json, &err) != ST_OK) {
        return exit_code(&err);
    }
    if (args->is_json) {
        (void)puts(json.text);
    } else {
        audit_print(&sum);
        audit_apps_print(&apps);
    }
    strbuf_destroy(&json);
    uint64_t failures = sum.missing + sum.twice_unexplained + audit_apps_failures(&apps);
    return fflush(stdout) == 0 && failures == 0 ? 0 : 1;
}

static const struct option_spec audit_options[] = {
    {"--dir", "DIR", "the lab's directory", ARG(lab.dir)},
    {"--json", NULL,
     "print one JSON object: the counts, also by account, and each stream\nwith its subjects and "
     "consumers",
     ARG(is_json)},
    {"--mirrors", NULL, "look for the messages in the mirrors in rg2 instead", ARG(in_mirrors)},
    {0},
};

static const struct subcommand audit_subcommand = {
    .name = "audit",
    .help = "usage: farshore lab audit [--dir DIR] [--json] [--mirrors]\n"
            "\n"
            "Check that every acknowledged message of the workload is stored exactly once. Reads "
            "every message\n"
            "of the streams that have its subjects now, and changes nothing. In a lab with "
            "--keep-names it\n"
            "also checks the work queue, the KV bucket and the object store.\n"
            "\n",
    .options = audit_options,
    .option_column = 10,
    .epilogue =
        "\n"
        "Exit codes: 0 every message is stored once; 1 not so, or unknown; 64 usage error\n",
    .run = run_audit,
};

static int run_secrets(const struct args *args)
{
    struct lab_layout layout = {.dir = ""};
    struct err err = {.status = ST_OK};
    char dir[LAB_PATH_BYTES];
    AUTO_FREE char *status = NULL;
    bool is_running = lab_status(args->lab.dir, &status, &err) == ST_OK;

    if (!is_running || up_resolve_dir(args->lab.dir, dir, sizeof(dir), &err) != ST_OK ||
        layout_load(dir, &layout, &err) != ST_OK ||
        lab_secrets_command(&layout, args->rotate, args->is_json, &err) != ST_OK) {
        return exit_code(&err);
    }
    return fflush(stdout) == 0 ? 0 : 1;
}

static const struct option_spec secrets_options[] = {
    {"--dir", "DIR", "the lab's directory", ARG(lab.dir)},
    {"--rotate", "REGION",
     "first write the next version into both regions' stores, and refresh\n"
     "only REGION, which leaves the other region stale; \"stores\" refreshes neither",
     ARG(rotate)},
    {"--json", NULL, "print one JSON object: regions, each with region, controller, source, held",
     ARG(is_json)},
    {0},
};

static const struct subcommand secrets_subcommand = {
    .name = "secrets",
    .help = "usage: farshore lab secrets [--dir DIR] [--rotate REGION] [--json]\n"
            "\n"
            "In a lab with --secrets, show the version of the sample secrets in each region's "
            "store, and\n"
            "the version that its Secrets hold.\n"
            "\n",
    .options = secrets_options,
    .option_column = 16,
    .epilogue = "\n"
                "Exit codes: 0 success; 1 no such lab, or the rotation failed; 64 usage error\n",
    .run = run_secrets,
};

static int run_down(const struct args *args)
{
    const char *dir = args->lab.dir;
    char shown[LAB_PATH_BYTES];
    bool was_running = false;
    struct err err = {.status = ST_OK};

    if (lab_down(dir, &was_running, &err) != ST_OK) {
        return exit_code(&err);
    }
    if (dir == NULL) {
        lab_default_dir(shown, sizeof(shown));
        dir = shown;
    }
    if (was_running) {
        (void)printf("the lab in %s is down; its logs are kept in %s/logs\n", dir, dir);
    } else {
        (void)printf("no lab runs in %s\n", dir);
    }
    return fflush(stdout) == 0 ? 0 : 1;
}

static const struct subcommand down_subcommand = {
    .name = "down",
    .help = "usage: farshore lab down [--dir DIR]\n"
            "\n"
            "Stop the lab. All its processes have exited when this returns, even if its supervisor "
            "crashed.\n"
            "DIR/logs is kept. It is no error if no lab runs there.\n"
            "\n"
            "Exit codes: 0 success; 1 a process could not be stopped; 64 usage error\n",
    .options = dir_option,
    .run = run_down,
};

static const struct subcommand *const subcommands[] = {
    &up_subcommand,    &status_subcommand,  &fault_subcommand,
    &audit_subcommand, &secrets_subcommand, &down_subcommand,
};
#define SUBCOMMAND_COUNT ARRAY_COUNT(subcommands)

static const char overview[] =
    "usage: farshore lab [SUBCOMMAND] [OPTION]...\n"
    "\n"
    "Two real NATS regions on this machine, with a WAN between them that breaks on demand.\n"
    "Without a subcommand: start a lab, open the console on it, and stop the lab when you quit.\n"
    "\n"
    "  up       start a lab and wait until it is usable\n"
    "  status   show the processes, the injected faults and the workload's counts\n"
    "  fault    inject a fault, or repair one\n"
    "  audit    check that every acknowledged message is stored exactly once\n"
    "  secrets  show or rotate the sample secrets of a lab with --secrets\n"
    "  down     stop the lab; only its logs remain\n"
    "\n"
    "Every subcommand takes --dir DIR: the lab's directory, $XDG_RUNTIME_DIR/farshore-lab by "
    "default\n"
    "(else /tmp/farshore-lab-UID). `farshore lab SUBCOMMAND --help` has the details.\n";

/* ---- internal subcommands ---- */

/* `worker run DIR ACCOUNT`, `worker provision DIR` and `worker saved DIR`. */
static int run_worker(int argc, char **argv)
{
    struct lab_layout layout = {.dir = ""};
    struct lab_worker worker;
    struct err err = {.status = ST_OK};
    uint64_t account = 0;
    bool is_run = argc == 3 && strcmp(argv[0], "run") == 0 &&
                  number_parse_u64(argv[2], strlen(argv[2]), &account);
    bool is_saved = argc == 2 && strcmp(argv[0], "saved") == 0;

    if (!is_run && !is_saved && (argc != 2 || strcmp(argv[0], "provision") != 0)) {
        return EXIT_USAGE;
    }
    /* nats.c parses the system's CA bundle at every connection attempt. The lab has its own CA. */
    (void)setenv("SSL_CERT_FILE", "/dev/null", 1);
    enum fs_status status = layout_load(argv[1], &layout, &err);
    if (status == ST_OK && account >= (uint64_t)layout_account_count(&layout)) {
        return EXIT_USAGE;
    }
    if (status == ST_OK && is_run) {
        lab_worker_of_account(&layout, (int)account, &worker);
        return lab_worker_run(&worker);
    }
    if (status == ST_OK) {
        status = (is_saved ? lab_wait_saved_state : lab_provision_accounts)(&layout, &err);
    }
    if (status != ST_OK) {
        (void)printf("%s\n", err.text);
        (void)fflush(stdout);
    }
    _exit((int)status); /* nats.c's threads may still be inside a call */
}

/* `orders JOB DIR`, for the drills. */
static int run_orders(const char *job, const char *dir)
{
    struct lab_layout layout = {.dir = ""};
    struct err err = {.status = ST_OK};

    (void)setenv("SSL_CERT_FILE", "/dev/null", 1);
    bool is_done =
        layout_load(dir, &layout, &err) == ST_OK && orders_run(&layout, job, &err) == ST_OK;
    int code = is_done ? 0 : exit_code(&err);
    (void)fflush(stdout);
    _exit(code); /* nats.c's threads may still be inside a call */
}

/* ---- the command line ---- */

static int report_mistake(const char *word, const struct option_parser *parser,
                          enum option_result mistake)
{
    char name[32];
    option_name_of(parser->arg, name, sizeof(name));
    if (mistake == OPTION_OPERAND) {
        return usage_error(word, "unexpected \"%.64s\"", parser->arg);
    }
    if (mistake == OPTION_UNKNOWN || mistake == OPTION_UNWANTED_VALUE) {
        const char *near = option_suggest(parser, name);
        return near != NULL
                   ? usage_error(word, "unknown option \"%s\"; did you mean \"%s\"?", name, near)
                   : usage_error(word, "unknown option \"%s\"", name);
    }
    return parser->value == NULL || parser->value[0] == '\0'
               ? usage_error(word, "%s needs a value", name)
               : usage_error(word, "%s: \"%.32s\" is not a valid number", name, parser->value);
}

static bool is_help(const char *arg)
{
    return strcmp(arg, "--help") == 0 || strcmp(arg, "-h") == 0;
}

static int run_subcommand(const struct subcommand *subcommand, int argc, char **argv)
{
    static const struct option_spec help_option[] = {{"--help", NULL, NULL, ARG(is_help)}, {0}};
    struct args args = {.operand_count = 0};
    struct option_set sets[] = {{.table = help_option, .values = &args},
                                {.table = subcommand->options, .values = &args}};
    struct option_parser parser = {.args = (const char *const *)argv,
                                   .count = argc,
                                   .sets = sets,
                                   .set_count = 2,
                                   .is_long_only = true};
    for (int i = 0; i < argc; i++) {
        args.is_help = args.is_help || is_help(argv[i]); /* also among mistakes, or as a value */
    }
    if (args.is_help) {
        (void)fputs(subcommand->help, stdout);
        option_print(subcommand->options, subcommand->option_column, stdout);
        (void)fputs(subcommand->epilogue != NULL ? subcommand->epilogue : "", stdout);
        return 0;
    }
    for (enum option_result result = option_next(&parser); result != OPTION_END;
         result = option_next(&parser)) {
        if (result != OPTION_OPERAND || !subcommand->takes_operands ||
            args.operand_count == OPERANDS_MAX) {
            return report_mistake(subcommand->name, &parser, result);
        }
        args.operands[args.operand_count++] = parser.arg;
    }
    return subcommand->run(&args);
}

bool lab_subcommand_syntax(const char *name, const struct option_spec **options,
                           const char *const **operands)
{
    for (size_t i = 0; i < SUBCOMMAND_COUNT; i++) {
        if (strcmp(name, subcommands[i]->name) == 0) {
            *options = subcommands[i]->options;
            *operands = subcommands[i] == &fault_subcommand ? fault_verbs() : NULL;
            return true;
        }
    }
    return false;
}

int lab_command(int argc, char **argv)
{
    const char *names[SUBCOMMAND_COUNT];
    if (argc < 2) {
        return usage_error("", "a subcommand is needed: up, status, fault, audit, secrets or down");
    }
    const char *word = argv[1];
    if (is_help(word)) {
        (void)fputs(overview, stdout);
        return 0;
    }
    if (strcmp(word, "worker") == 0) {
        return run_worker(argc - 2, argv + 2);
    }
    if (strcmp(word, "orders") == 0) {
        return argc == 4 ? run_orders(argv[2], argv[3]) : EXIT_USAGE;
    }
    if (strcmp(word, "supervise") == 0) {
        return argc == 3 ? supervisor_main(argv[2]) : EXIT_USAGE;
    }
    if (strcmp(word, "kubernetes") == 0) {
        return argc == 4 ? lab_kube_launch(argv[2], argv[3]) : EXIT_USAGE;
    }
    if (strcmp(word, "disk") == 0) {
        return argc == 3 ? disk_holder_main(argv[2]) : EXIT_USAGE;
    }
    for (size_t i = 0; i < SUBCOMMAND_COUNT; i++) {
        names[i] = subcommands[i]->name;
        if (strcmp(word, names[i]) == 0) {
            return run_subcommand(subcommands[i], argc - 2, argv + 2);
        }
    }
    const char *near = suggest_nearest(word, names, SUBCOMMAND_COUNT);
    return near != NULL
               ? usage_error("", "unknown subcommand \"%.64s\"; did you mean \"%s\"?", word, near)
               : usage_error("",
                             "unknown subcommand \"%.64s\"; expected up, status, fault, audit, "
                             "secrets or down",
                             word);
}
