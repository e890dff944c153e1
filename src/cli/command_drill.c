/*
 * command_drill.c - `farshore drill region-loss`: a region dies in the lab, and nobody is asked.
 *
 * Why:   objectives are met by what was tried, not by what was planned.
 * How:   drill_phases.c plays, drill_markdown.c and drill_json.c print what it found.
 * Rules: the lab and every process of it end with the drill, however that ends: there are two of it, and
 *        each ends the lab when the other one is killed. Its folder stays where --dir names it, and when
 *        something failed.
 * See:   docs/LAB.md "Drills"
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "commands.h"
#include "drill/drill_work.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/lab/lab.h"
#include "output.h"

#define EXIT_MISSED 2
#define EXIT_NOT_RUN 3
#define KEEPER_NS (10 * NS_PER_S) /* they look each second whether the lab is there */
#define PAUSE_NS 50000000
#define LAB_RATE 100 /* as `lab up` has it */

/* ---- words ---- */

struct drill_args {
    struct lab_options lab;
    const char *report, *dir;
    bool json, has_no_names;
};

#define OWN(member) OPTION_IN(struct drill_args, member)

static const struct option_spec own_table[] = {
    {"--auth", "MODE", "the lab's authentication: password (default) or operator", OWN(lab.auth)},
    {"--tls", NULL, "the lab's clients connect over TLS", OWN(lab.has_tls)},
    {"--accounts", "N", "the number of application accounts in the lab, 1 (default) to 8",
     OWN(lab.accounts)},
    {"--no-keep-names", NULL, "fail over without keeping stream names, as on nats-server 2.9",
     OWN(has_no_names)},
    {"--report", "FILE", "write the report to this .md or .json file (default: standard output)",
     OWN(report)},
    {"--json", NULL, "print the report as JSON; see docs/FORMATS.md", OWN(json)},
    {"--server", "PATH", "the nats-server to run (default: as for `farshore lab up`)",
     OWN(lab.nats_server)},
    {"--dir", "DIR", "run the lab in this directory, and keep its logs, journals and recordings",
     OWN(dir)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct drill_args),
                                                .match_rank = 15,
                                                .misplaced_rank = 13};

static bool ends_with(const char *text, const char *ending)
{
    size_t length = strlen(text), wanted = strlen(ending);
    return length > wanted && strcmp(text + length - wanted, ending) == 0;
}

static int check_words(const struct options *options)
{
    const struct drill_args *args = options->own;
    static const char *const scenarios[] = {"region-loss"};
    if (options->operand_count != 1) {
        return usage_error("drill needs the name of a drill: region-loss");
    }
    if (strcmp(options->operands[0], scenarios[0]) != 0) {
        return unknown_word("drill", options->operands[0], scenarios, 1);
    }
    if (args->report != NULL && !ends_with(args->report, ".md") &&
        !ends_with(args->report, ".json")) {
        return usage_error("--report %s: the file name must end in .md or .json", args->report);
    }
    struct err err = {.status = ST_OK};
    return lab_check_options(&args->lab, &err) == ST_OK ? 0 : usage_error("%s", err.text);
}

/* The configuration's, where there is one. */
static int take_objectives(const struct options *options, struct drill_objectives *out)
{
    char path[4096];
    struct config config = {0};
    *out = (struct drill_objectives){.api_rto_ns = 5 * NS_PER_MINUTE,
                                     .stream_rto_ns = 15 * NS_PER_MINUTE,
                                     .rpo_ns = 5 * NS_PER_MINUTE};
    if (!config_find(options->config, path, sizeof(path)) ||
        (options->config == NULL && access(path, F_OK) != 0)) {
        return 0;
    }
    int code = load_config(options, &config);
    if (code == 0) {
        *out = (struct drill_objectives){.api_rto_ns = config.objectives.api_rto_ns,
                                         .stream_rto_ns = config.objectives.stream_rto_ns,
                                         .rpo_ns = config.objectives.rpo_ns};
    }
    config_destroy(&config);
    return code;
}

/* ---- its folder ---- */

static int make_folder(const struct drill_args *args, struct drill *drill, char *folder)
{
    const char *temporary = getenv("TMPDIR");
    char log[DRILL_PATH_BYTES + 16];
    char given[DRILL_PATH_BYTES];
    if (args->dir != NULL) {
        (void)dir_make(args->dir);
        text_copy(given, sizeof(given), args->dir);
    } else {
        (void)snprintf(given, sizeof(given), "%s/farshore-drill-XXXXXX",
                       temporary != NULL && temporary[0] != '\0' ? temporary : "/tmp");
        (void)!mkdtemp(given);
    }
    if (realpath(given, folder) == NULL) {
        fprintf(stderr, "farshore drill: %s: %s\n", given, strerror(errno));
        return EXIT_NOT_RUN;
    }
    (void)snprintf(drill->lab, sizeof(drill->lab), "%.4000s/lab", folder);
    (void)snprintf(drill->config, sizeof(drill->config), "%.4000s/lab/farshore.yaml", folder);
    (void)snprintf(drill->state, sizeof(drill->state), "%.4000s/state", folder);
    (void)snprintf(log, sizeof(log), "%s/commands.log", folder);
    drill->hands.log_fd = file_create(log, O_RDWR | O_APPEND | O_NOFOLLOW);
    if (drill->hands.log_fd < 0) {
        fprintf(stderr, "farshore drill: %s: %s\n", log, strerror(errno));
        return EXIT_NOT_RUN;
    }
    return setenv("XDG_STATE_HOME", drill->state, 1) == 0 ? 0 : EXIT_NOT_RUN;
}

/* ---- the end ---- */

static void await_keepers(const struct drill *drill)
{
    int64_t until_ns = clock_mono_ns() + KEEPER_NS;
    const struct timespec pause = {.tv_nsec = PAUSE_NS};
    for (size_t i = 0; i < drill->keeper_count; i++) {
        while (kill((pid_t)drill->keepers[i], 0) == 0 && clock_mono_ns() < until_ns) {
            (void)nanosleep(&pause, NULL);
        }
    }
}

/* End the lab and all that belongs to it. */
static enum fs_status drill_end(struct drill *drill, struct err *err)
{
    drill_hands_end(&drill->hands);
    strbuf_destroy(&drill->before);
    enum fs_status status = lab_down(drill->lab, NULL, err);
    await_keepers(drill);
    return status;
}

/* The first process has nothing to do but to wait: for the second, or for signals to hand on. */
static int watch_over(pid_t child, const struct drill *drill)
{
    int status = 0, handed = 0;
    struct err err = {.status = ST_OK};
    const struct timespec pause = {.tv_nsec = PAUSE_NS};
    while (waitpid(child, &status, WNOHANG) == 0) {
        if (drill_signal() != handed) {
            handed = drill_signal();
            (void)kill(child, handed);
        }
        (void)nanosleep(&pause, NULL);
    }
    if (WIFEXITED(status)) {
        return WEXITSTATUS(status);
    }
    fprintf(stderr, "farshore drill: the drill was killed; stopping its lab\n");
    if (lab_down(drill->lab, NULL, &err) != ST_OK) {
        fprintf(stderr, "farshore drill: %s\n", err.text);
    }
    return 128 + WTERMSIG(status);
}

/* True in the process that drills; *code is the other one's. */
static bool divide(const struct drill *drill, int *code)
{
    pid_t first = getpid();
    drill_take_signals();
    pid_t child = fork();
    if (child > 0) {
        *code = watch_over(child, drill);
        return false;
    }
    if (child == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
        if (getppid() != first) {
            (void)raise(SIGTERM);
        }
    }
    return true; /* also where there is no room for a second one */
}

static int print_report(const struct drill_args *args, const struct drill_report *report,
                        FILE *file)
{
    struct strbuf text, json;
    bool is_json_file = args->report != NULL && ends_with(args->report, ".json");
    strbuf_init(&text, alloc_heap());
    strbuf_init(&json, alloc_heap());
    drill_markdown(report, &text);
    drill_json(report, &json);
    if (file != NULL) {
        (void)fputs(is_json_file ? json.text : text.text, file);
    }
    if (args->json || file == NULL) {
        (void)fputs(args->json ? json.text : text.text, stdout);
    }
    bool has_failed = text.has_failed || json.has_failed;
    strbuf_destroy(&text);
    strbuf_destroy(&json);
    return has_failed ? EXIT_OUTPUT : 0;
}

/* ---- the drill ---- */

static int play(const struct drill_args *args, struct drill *drill, const char *folder)
{
    struct err err = {.status = ST_OK};
    int code = 0;
    if (drill_prepare(drill, &err) == ST_OK) {
        drill_play(drill);
        code = drill_trouble(drill->report) == NULL ? 0 : EXIT_MISSED;
    } else {
        fprintf(stderr, "farshore drill: cannot start the lab: %s\n", err.text);
        code = EXIT_NOT_RUN;
    }
    drill_say(drill, "stopping the lab");
    if (drill_end(drill, &err) != ST_OK) {
        fprintf(stderr, "farshore drill: %s\n", err.text);
        code = code == 0 ? EXIT_MISSED : code;
    }
    if (code != 0 || args->dir != NULL) {
        text_copy(drill->report->folder, sizeof(drill->report->folder), folder);
        fprintf(stderr, "farshore drill: logs, journals and recordings are in %s\n", folder);
    } else {
        char parent[FILE_PATH_BYTES];
        path_parent(parent, folder);
        (void)dir_remove_tree(parent, path_name(folder), NULL);
    }
    return drill_signal() != 0 ? 128 + drill_signal() : code;
}

static int run_drill(const struct options *options)
{
    const struct drill_args *args = options->own;
    static struct drill_report report = {
        .from = "rg1",
        .to = "rg2",
        .rate_per_s = LAB_RATE,
        .messages = {.high = -1, .missing = -1, .acked = -1, .missing_at_end = -1}};
    static struct drill drill = {.report = &report};
    char folder[DRILL_PATH_BYTES] = "";
    struct output output = {.is_open = false};
    FILE *file = NULL;
    drill_hands_begin(&drill.hands);
    strbuf_init(&drill.before, alloc_heap());
    int code = check_words(options);
    code = code == 0 ? take_objectives(options, &drill.objectives) : code;
    if (code == 0 && args->report != NULL) {
        code = output_open(&output, "--report", args->report, options->force, &file);
    }
    code = code == 0 ? make_folder(args, &drill, folder) : code;
    if (code != 0) {
        (void)output_close(&output, file, false);
        return code;
    }
    if (!divide(&drill, &code)) {
        (void)output_close(&output, file,
                           false); /* the other one has made it a report, or nobody */
        return code;
    }
    drill.nats_server = args->lab.nats_server;
    drill.auth = args->lab.auth;
    drill.has_tls = args->lab.has_tls;
    drill.accounts = args->lab.accounts;
    drill.wants_names = !args->has_no_names;
    code = play(args, &drill, folder);
    bool has_begun = report.at_ns > 0;
    int printed = has_begun ? print_report(args, &report, file) : 0;
    int closed = output_close(&output, file, has_begun && printed == 0);
    return code != 0 ? code : printed != 0 ? printed : closed;
}

const struct command cmd_drill = {
    .name = "drill",
    .arguments = "region-loss",
    .summary = "rehearse the loss of a region in a lab",
    .details = "Starts its own lab, kills the primary region under load, and does what an operator "
               "would do,\n"
               "unattended: wait for the verdict, fail over, verify the result, bring the old "
               "region back, and\n"
               "fail back. It touches nothing but the lab. From nats-server 2.10 on, the streams "
               "keep their\n"
               "names. Prints how long each kind of client was interrupted and which messages were "
               "missing,\n"
               "compared with the configuration's objectives. Exit codes:\n"
               "  0  every phase succeeded, and the objectives were met\n"
               "  2  a phase failed or an objective was missed; the report says which\n"
               "  3  the drill could not run\n",
    .options = {&force_options, &own_options},
    .run = run_drill,
};
