/*
 * command_drill.c - `farshore drill`: its options, and the files that it reads and writes.
 *
 * Rules: the command line, the configuration and both reports are checked before a lab starts.
 * See:   docs/tasks/drills.md; src/drill/drill_list.c has the drills
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/lab/lab_program.h"
#include "commands.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/base/text_file.h"
#include "farshore/drill/drill_list.h"
#include "output.h"

/* ---- the command line ---- */

struct drill_args {
    struct lab_options lab;
    const char *report, *compare, *dir, *account;
    struct option_list objectives;
    bool json, has_no_kubernetes, has_no_names, yes, clean;
};

#define OWN(member) OPTION_IN(struct drill_args, member)

static const struct option_spec own_table[] = {
    {"--topology", "T",
     "the lab's topology: 3+3 (default where it can), 3+3+1, domains or domains-reversed",
     OWN(lab.topology)},
    {"--auth", "MODE", "the lab's authentication: password (default) or operator", OWN(lab.auth)},
    {"--tls", NULL, "the lab's clients connect over TLS", OWN(lab.has_tls)},
    {"--accounts", "N", "the number of application accounts in the lab, 1 (default) to 8",
     OWN(lab.accounts)},
    {"--no-keep-names", NULL, "fail over without keeping stream names, as on nats-server 2.9",
     OWN(has_no_names)},
    {"--no-gate", NULL, "the lab's servers start without gates and watchers", OWN(lab.has_no_gate)},
    {"--kubernetes", NULL,
     "region-loss includes Kubernetes (default: if its programs are installed)",
     OWN(lab.has_kubernetes)},
    {"--no-kubernetes", NULL, "start no Kubernetes cluster", OWN(has_no_kubernetes)},
    {"--report", "FILE", "write the report to this .md or .json file (default: standard output)",
     OWN(report)},
    {"--compare", "REPORT", "show what got better or worse since this earlier JSON report",
     OWN(compare)},
    {"--objective", "KEY=VALUE", "set an objective, such as rpo=30s; may be repeated",
     OWN(objectives)},
    {"--json", NULL, "print the report as JSON; see docs/reference/formats.md", OWN(json)},
    {"--server", "PATH", "the nats-server to run (default: as for `farshore lab up`)",
     OWN(lab.nats_server)},
    {"--dir", "DIR", "run the lab in this directory, and keep its logs, journals and recordings",
     OWN(dir)},
    {"--account", "NAME",
     "canary: the account to use (default: the first login's, unless another has more space)",
     OWN(account)},
    {"--yes", NULL, "streams: start without a confirmation, as from a timer", OWN(yes)},
    {"--clean", NULL, "streams: only delete what a killed rehearsal left", OWN(clean)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct drill_args),
                                                .match_rank = 15,
                                                .misplaced_rank = 13};

static const struct option_spec live_table[] = {
    {"--confirm", "PHRASE", "canary, streams: the confirmation phrase that it prints",
     SHARED(confirm)},
    {"--reason", "TEXT", "canary, streams: the reason, which is written to the journal",
     SHARED(reason)},
    {"--waive", "ID", "canary: accept this guard's WARN in both moves; may be repeated",
     SHARED(waive)},
    {"--streams", "A,B", "streams: only these, as STREAM or ACCOUNT/STREAM; may be repeated",
     SHARED(stream_names)},
    {0},
};
static const struct option_group live_options = {.table = live_table};

static bool takes(const struct drill_kind *kind, const char *option)
{
    const char *const *name = kind->options;
    while (name != NULL && *name != NULL && !text_equal(*name, option)) {
        name++;
    }
    return name != NULL && *name != NULL;
}

/* Refuse an option that belongs to other drills. Returns 0, or the exit code. */
static int check_placement(const struct options *options, const struct drill_kind *kind)
{
    const struct drill_args *args = options->own;
    const char *of_lab = option_first_given(
        own_table, args,
        (const char *const[]){"--topology", "--auth", "--tls", "--accounts", "--kubernetes",
                              "--no-kubernetes", "--no-gate", "--server", "--dir", NULL});
    if (kind->is_live && of_lab != NULL) {
        return usage_error("%s is an option of the lab, and the drill %s uses no lab", of_lab,
                           kind->name);
    }
    for (const struct drill_kind *const *other = drill_list; *other != NULL; other++) {
        for (const char *const *name = (*other)->options; name != NULL && *name != NULL; name++) {
            const char *const one[] = {*name, NULL};
            if (!takes(kind, *name) && (option_first_given(own_table, args, one) != NULL ||
                                        option_first_given(live_table, options, one) != NULL)) {
                return usage_error("%s is an option of the drill %s", *name, (*other)->name);
            }
        }
    }
    return args->clean && options->stream_names.count > 0
               ? usage_error("--clean deletes every leftover, and takes no --streams")
               : 0;
}

static bool ends_with(const char *text, const char *ending)
{
    size_t length = strlen(text), wanted = strlen(ending);
    return length > wanted && strcmp(text + length - wanted, ending) == 0;
}

/* A lab drill runs in farshore-lab. Returns 0, or the exit code. */
static int enter_lab_program(const struct lab_options *lab)
{
    struct err err = {.status = ST_OK};
    const struct lab_program *program = lab_program_enter(&err);
    if (program == NULL) {
        return command_fail(drill_exit_code(DRILL_RESULT_INCONCLUSIVE), "%s", err.text);
    }
    return program->check_options(lab, &err) == ST_OK ? 0 : usage_error("%s", err.text);
}

static int choose_drills(const struct options *options, struct drill_session *session)
{
    const struct drill_args *args = options->own;
    struct err err = {.status = ST_OK};
    if (options->operand_count != 1) {
        return usage_error("drill needs the name of one drill, such as region-loss; `farshore "
                           "drill list` names them");
    }
    if (drill_choose(session, options->operands[0], &err) != ST_OK) {
        return usage_error("%s", err.text);
    }
    if (args->report != NULL && !ends_with(args->report, ".md") &&
        !ends_with(args->report, ".json")) {
        return usage_error("--report %s: the file name must end in .md or .json", args->report);
    }
    int code = check_placement(options, session->kinds[0]);
    if (code != 0) {
        return code;
    }
    if (args->lab.has_kubernetes && args->has_no_kubernetes) {
        return usage_error("--kubernetes and --no-kubernetes cannot be used together");
    }
    session->dir = args->dir;
    session->settings = (struct drill_settings){.nats_server = args->lab.nats_server,
                                                .auth = args->lab.auth,
                                                .has_tls = args->lab.has_tls,
                                                .accounts = args->lab.accounts,
                                                .has_no_names = args->has_no_names,
                                                .has_no_gate = args->lab.has_no_gate,
                                                .account = args->account,
                                                .is_confirmed = args->yes,
                                                .only_cleans = args->clean,
                                                .has_kubernetes = args->lab.has_kubernetes,
                                                .has_no_kubernetes = args->has_no_kubernetes,
                                                .options = options};
    if (drill_choose_topology(session, args->lab.topology, &err) != ST_OK) {
        return usage_error("%s", err.text);
    }
    if (session->settings.domains != NULL && args->has_no_names) {
        return usage_error("--no-keep-names needs a super-cluster: across domains, each of the "
                           "lab's mirrors has its origin's name");
    }
    return session->kinds[0]->is_live ? 0 : enter_lab_program(&args->lab);
}

/* A lab drill needs a configuration only for its objectives, so it may do without one. */
static int read_config(const struct options *options, struct drill_session *session,
                       struct config *config)
{
    char path[DRILL_PATH_BYTES];
    struct drill_settings *settings = &session->settings;
    FS_ASSERT(session->kinds[0] != NULL);
    bool is_live = session->kinds[0]->is_live;
    if (!is_live && (!config_find(options->config, path, sizeof(path)) ||
                     (options->config == NULL && access(path, F_OK) != 0))) {
        return 0;
    }
    int code = load_config(options, config);
    if (code == 0) {
        settings->deployment = is_live ? config : NULL;
        drill_set_objective(settings, "api_rto", config->objectives.api_rto_ns);
        drill_set_objective(settings, "stream_rto", config->objectives.stream_rto_ns);
        drill_set_objective(settings, "rpo", config->objectives.rpo_ns);
    }
    return code;
}

static int read_objectives(const struct drill_args *args, struct drill_session *session)
{
    struct err err = {.status = ST_OK};
    for (size_t i = 0; i < args->objectives.count; i++) {
        if (drill_parse_objective(session, args->objectives.rows[i], &err) != ST_OK) {
            return usage_error("%s", err.text);
        }
    }
    return 0;
}

/* ---- reports ---- */

static int read_baselines(const char *path, struct drill_session *session)
{
    static struct baselines baselines;
    struct err err = {.status = ST_OK};
    bool has_match = false;
    TEXT_BUF(text);
    enum fs_status status = text_file_read(path, FILE_WAIT, BASELINE_FILE_BYTES, &text, NULL, &err);
    if (status == ST_OK) {
        status = baselines_parse(json_span_buf(&text), &baselines, &err);
    }
    if (status != ST_OK) {
        return usage_error("--compare %s: %s; expected a report that `farshore drill --json` wrote",
                           path, err.text);
    }
    for (size_t i = 0; i < session->suite.count; i++) {
        has_match = has_match || baselines_find(&baselines, session->kinds[i]->name) != NULL;
    }
    if (!has_match) {
        return usage_error("--compare %s: the report has no run of %s", path,
                           session->suite.is_all ? "any lab drill" : session->kinds[0]->name);
    }
    session->suite.baselines = &baselines;
    return 0;
}

static int print_report(const struct drill_args *args, const struct drill_suite *suite, FILE *file)
{
    bool is_json_file = args->report != NULL && ends_with(args->report, ".json");
    TEXT_BUF(text);
    TEXT_BUF(json);
    drill_suite_markdown(suite, &text);
    drill_suite_json(suite, &json);
    if (file != NULL) {
        (void)fputs(is_json_file ? json.text : text.text, file);
    }
    /* A unit cleans up after a failed rehearsal too, and its log must not end with PASSED. */
    if (args->json || (file == NULL && !args->clean)) {
        (void)fputs(args->json ? json.text : text.text, stdout);
    }
    bool has_failed = text.has_failed || json.has_failed;
    return has_failed ? EXIT_OUTPUT : 0;
}

/* ---- the command ---- */

static int print_list(const struct options *options)
{
    const struct drill_args *args = options->own;
    struct drill_args others = *args;
    others.json = false;
    const char *option = option_first_given(own_table, &others, NULL);
    option = option != NULL ? option : option_first_given(live_table, options, NULL);
    if (option != NULL) {
        return usage_error("drill list does not take %s", option);
    }
    TEXT_BUF(out);
    (args->json ? drill_list_json : drill_list_text)(&out);
    (void)fputs(out.text, stdout);
    return out.has_failed ? EXIT_OUTPUT : 0;
}

static int run_session(const struct options *options, struct drill_session *session)
{
    const struct drill_args *args = options->own;
    const struct drill_suite *suite = &session->suite;
    struct output output = {.is_open = false};
    FILE *file = NULL;
    int code = args->report != NULL
                   ? output_open(&output, "--report", args->report, options->force, &file)
                   : 0;
    if (code != 0 || !drill_session_begin(session, &code)) {
        (void)output_close(&output, file, false); /* only the child process writes the report */
        return code;
    }
    code = drill_session_run(session);
    bool has_report = suite->is_all || suite->entries[0].skipped[0] == '\0';
    int printed = has_report ? print_report(args, suite, file) : 0;
    int closed = output_close(&output, file, has_report && printed == 0);
    if (args->report != NULL && has_report && printed == 0 && closed == 0) {
        fprintf(stderr, "farshore drill: %s; the report is in %s\n",
                drill_result_heading(drill_suite_result(suite)), args->report);
    }
    TRY_EXIT(code);
    return printed != 0 ? printed : closed;
}

static int run_drill(const struct options *options)
{
    const struct drill_args *args = options->own;
    struct drill_session session = {.dir = NULL};
    struct config config = {0};
    if (options->operand_count == 1 && strcmp(options->operands[0], "list") == 0) {
        return print_list(options);
    }
    int code = choose_drills(options, &session);
    if (code == 0) {
        code = read_config(options, &session, &config);
    }
    if (code == 0) {
        code = read_objectives(args, &session);
    }
    if (code == 0 && args->compare != NULL) {
        code = read_baselines(args->compare, &session);
    }
    if (code == 0) {
        session.suite.entries = calloc(DRILL_KINDS, sizeof(*session.suite.entries));
        code = session.suite.entries != NULL
                   ? run_session(options, &session)
                   : command_fail(drill_exit_code(DRILL_RESULT_INCONCLUSIVE), "out of memory");
    }
    for (size_t i = 0; session.suite.entries != NULL && i < session.suite.count; i++) {
        drill_report_end(&session.suite.entries[i].report);
    }
    free(session.suite.entries);
    config_destroy(&config);
    return code;
}

static void put_drills(struct strbuf *out)
{
    strbuf_put(out, "\nDrills:\n");
    for (const struct drill_kind *const *kind = drill_list; *kind != NULL; kind++) {
        strbuf_printf(out, "  %-16s %s\n", (*kind)->name, (*kind)->summary);
    }
}

const struct command cmd_drill = {
    .name = "drill",
    .arguments = "DRILL|all|list",
    .summary = "rehearse a disaster, and check the objectives",
    .details =
        "A lab drill starts its own lab, injects a fault under load, and does what an operator "
        "would\n"
        "do, unattended. It touches nothing but its lab. The report compares what it measured "
        "with\n"
        "the objectives of the configuration or of --objective. `all` runs every lab drill, and\n"
        "`list` names the drills and their objectives. See docs/tasks/drills.md.\n"
        "Two drills use the configured deployment, after a preview and a confirmation: `canary` "
        "moves\n"
        "a stream of its own, and `streams` fails over a temporary copy of each stream. Exit "
        "codes:\n"
        "  0  every phase succeeded, and the objectives were met\n"
        "  2  a phase failed or an objective was missed; the report says which\n"
        "  3  a drill could not run, or could not measure on this machine\n",
    .options = {&force_options, &own_options, &live_options},
    .run = run_drill,
    .put_details = put_drills,
};
