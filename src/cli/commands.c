/*
 * commands.c - what farshore can be told to do: one table of names, help and functions.
 *
 * Why:   help, the man page's test and dispatch must not disagree.
 * How:   a command is one line here and one function in command_<name>.c.
 * See:   options.c for the options; docs/farshore.1
 */
#include "commands.h"

#include <stdarg.h>
#include <string.h>

#include "config/version.h"
#include "farshore/base/suggest.h"

#define WITHOUT_FILE                                                                               \
    "Without a configuration file, --context NAME or -s URL (also $NATS_CONTEXT, $NATS_URL)\n"     \
    "discovers the deployment: docs/START.md.\n"

const struct command command_table[] = {
    {"", "", "live console; read-only until it is armed", SCOPE_RECORD | SCOPE_INIT,
     "Shows the regions, their servers, the gateway links, the JetStream quorum and the\n"
     "mirrors of the configuration, live. It starts with everything down: the first paint\n"
     "waits for nothing, and it reconnects by itself. `?` in the console lists its keys, `:`\n"
     "takes commands. When the output is no terminal it prints a line per change of state,\n"
     "of verdict with who agrees, and of the next step.\n" WITHOUT_FILE,
     command_console},
    {"wall", "", "wallboard: big, read-only", SCOPE_RECORD,
     "A verdict for each region in big letters, for a screen at the end of a room: who agrees and\n"
     "for how long, what a promotion now would lose, the worst mirrors, who\n"
     "is on call, and the last changes. The heartbeat moves only when an answer was taken in; "
     "after\n"
     "three intervals without any the headline is NO DATA and every number a question mark.\n"
     "It reconnects for ever and takes no credential but `view`: a configuration whose `view` is\n"
     "the login of `observe` or `operator` is refused with 78. Its only keys: q and Ctrl-C leave,\n"
     "`?` says what the words mean, t takes the next theme.\n",
     command_wall},
    {"setup", "[users|unit]", "create the buckets, the journal and mirrors", SCOPE_SETUP,
     "Shows what is missing: the KV buckets FARSHORE_LOCK and FARSHORE_STATE, the stream\n"
     "FARSHORE_JOURNAL and, with --mirrors, a mirror in the standby for each stream, KV bucket "
     "and\n"
     "object store. Creates it after --yes, or after \"yes\" is typed on a terminal. Existing "
     "streams\n"
     "are never changed, so it is safe to run again. Two subcommands only print a file:\n"
     "  users  least-privilege users, as nsc commands or as server configuration\n"
     "  unit   the observer's systemd unit\n"
     "docs/SETUP.md has the details. Exit codes:\n"
     "  0  nothing is missing, apart from the mirrors that are listed as skipped\n"
     "  1  something is missing, and its creation was not confirmed\n"
     "  2  something cannot be created\n"
     "  3  unknown: a server, a login or a stream did not respond\n",
     command_setup},
    {"observe", "", "headless and always on: keeps what a failover needs", SCOPE_RECORD,
     "The console without screen and keys, for a service: it records, judges, and each 10 s puts\n"
     "into the bucket FARSHORE_STATE of the standby what is gone when a region dies: "
     "configurations\n"
     "and sequences of origins, consumers with their ack floors, verdicts. Every other farshore\n"
     "begins with that. It writes with the login `observe` of the lock's region and nothing else;\n"
     "what changes is a line on the output. INT, TERM and HUP end it. `farshore setup unit`\n"
     "prints a systemd unit; docs/OBSERVER.md has the bucket's keys.\n",
     command_observe},
    {"status", "", "one look, no screen", SCOPE_STATUS | SCOPE_LOOK | SCOPE_INIT,
     "Observes for a while, prints what is known, and ends with an exit code:\n"
     "  0  all is well\n"
     "  1  warning: DEGRADED, SUSPECT, a control of our own link fails, a mirror over its lag\n"
     "     objective, or the quorum would not survive the loss of a region\n"
     "  2  critical: DOWN, PARTITION, UNREACHABLE-FROM-HERE, FLAPPING, or the quorum is lost\n"
     "  3  unknown: BLIND, UNKNOWN, or nothing configured answers\n" WITHOUT_FILE,
     command_status},
    {"check", "", "would a failover work now?", SCOPE_LOOK | SCOPE_INIT,
     "Observes for a while, asks for every stream, consumer, store and clock, tries the\n"
     "operator's logins by reads alone, and prints one line a check: GO, WARN, STOP or UNKNOWN\n"
     "with its evidence, then what is not well and what to do about it. Nothing is changed on\n"
     "any server. Ends with an exit code:\n"
     "  0  every check is GO\n"
     "  1  warning: a failover would work, but costs or risks something\n"
     "  2  STOP: a failover would fail, or lose what nobody accepted\n"
     "  3  UNKNOWN: a check could not be completed\n" WITHOUT_FILE,
     command_check},
    {"plan", "VERB", "what would be sent, and what would stop it", SCOPE_PLAN,
     "A dry run: observes for a while, makes the plan, judges its guards and prints every "
     "request.\n"
     "Nothing is changed on any server. The verbs:\n"
     "  fence      the streams of a dead region give up their subjects; unfence takes that back\n"
     "  reopen     the same where servers refuse it, gone for too long\n"
     "  rescue     a quorum for JetStream's meta group, lost with the region (servers from 2.15 "
     "on)\n"
     "  promote    mirrors become streams with the subjects of their fenced origins\n"
     "  consumers  are made again on them, behind what they acknowledged\n"
     "  failover   all of it, in the order that is safe\n"
     "  switchover both regions live: the writes move to the mirrors, and nothing is lost\n"
     "  reconcile  what only a fenced stream has is copied to the one that took its place\n"
     "  demote     fenced streams become mirrors of those that took their place\n"
     "  failback   reconcile and demote, and then the writes come home\n"
     "  nudge      mirrors that sleep since their origin returned try it again at once\n"
     "  leader     the meta leader goes to --to\n"
     "  flip       DNS leads the users to --to: all records of the configuration, or those named\n"
     "return is none of them: it says how to start a dead region whose streams moved, before its\n"
     "servers do, and then what each of them shows (docs/RETURN.md).\n"
     "docs/GUARDS.md lists the guards. Ends with an exit code:\n"
     "  0  it would run\n"
     "  1  it needs waivers\n"
     "  2  a guard says STOP\n"
     "  3  no plan could be made\n",
     command_plan},
    {"run", "VERB", "make a plan's requests, step by step", SCOPE_PLAN | SCOPE_RUN,
     "Changes servers. It makes the plan that\n"
     "`farshore plan` shows, and goes through its steps when\n"
     "--confirm has its sentence and --reason says why; before each step its guards are judged "
     "again.\n"
     "Each request stands in a journal before it leaves (docs/JOURNAL.md). A run that was "
     "interrupted\n"
     "goes on with --resume. INT and TERM stop it behind its present step, HUP does not. `run "
     "return`\n"
     "starts the servers of a lab's region as `plan return` says, and needs no --confirm. Exit "
     "codes:\n"
     "  0  DONE\n"
     "  2  STOPPED: the journal says where\n"
     "  3  REFUSED: nothing was sent, except by the step `setup`\n",
     command_run},
    {"keep", "RUN", "fence again what a returning region forgot", SCOPE_KEEP,
     "Servers before 2.9.12 may return with the subjects that they had before a fence. `farshore "
     "run`\n"
     "leaves this behind: it waits for the region's first sign of life, and sends the run's "
     "fences\n"
     "again until each server shows them. It also ends when all were taken back. Exit codes:\n"
     "  0  each server shows the fence\n"
     "  2  it ended before: the reason is printed\n"
     "  3  it could not begin\n",
     command_keep},
    {"lab", "[up|down|status|fault|audit]", "two real regions on this machine",
     SCOPE_LAB | SCOPE_RECORD,
     "Real nats-servers on loopback, joined by gateways through a WAN proxy that can be cut,\n"
     "stalled and slowed. Without a word: starts a lab, opens the console, and ends the lab\n"
     "when the console is left. `farshore lab WORD --help` explains each word.\n",
     command_lab},
    {"drill", "region-loss", "a region dies in a lab: are the objectives met?",
     SCOPE_DRILL | SCOPE_FORCE,
     "Starts a lab of its own, kills the primary region under load, and does what an\n"
     "operator would do, unattended: verdict, failover, a look at the result, the old region's\n"
     "return, and the way home. Nothing but the lab is touched. Prints how long clients could\n"
     "not write and which messages were missing, against the configuration's objectives. Ends\n"
     "with an exit code:\n"
     "  0  every phase ended as it should, and the objectives were met\n"
     "  2  not so: the report names the phase\n"
     "  3  it could not run\n",
     command_drill},
    {"replay", "[FILE|FOLDER]", "a recording as the console: what was then", SCOPE_REPLAY,
     "The same screen, drawn by the same code from the recorded events. Keys walk through it:\n"
     "SPACE plays and pauses, `[` and `]` go from incident to incident, g to a time, `?` lists\n"
     "all. Nothing can be sent from there, and no configuration is needed. Of a folder, or "
     "without\n"
     "a FILE, it is the newest recording. Where there is no terminal, and with --plain, it prints "
     "a\n"
     "line per change instead.\n",
     command_replay},
    {"verify", "FILE...", "is a recording what its recorder wrote?", SCOPE_VERIFY,
     "Reads all of each recording, computes every hash anew, and prints what is damaged, missing\n"
     "or torn. With --frames it also replays them: each frame that left for the terminal is drawn\n"
     "again from the recorded events. Ends with an exit code, the worst of the files':\n"
     "  0  intact; a torn tail is said, and is no damage\n"
     "  2  the chain of hashes is broken, frames are damaged or missing, or a screen differs\n"
     "  3  not a recording, or it cannot be read\n",
     command_verify},
    {"export", "[FILE|FOLDER]", "a recording as a post-mortem, data, or a film",
     SCOPE_EXPORT | SCOPE_FORCE,
     "markdown   a post-mortem: times against objectives, loss, timeline, what is left to write\n"
     "json       the same facts as one JSON object\n"
     "csv        series for spreadsheets: time, subject, field, value, trust\n"
     "asciicast  a film of the console as its operator saw it, with markers, for asciinema\n"
     "Of a folder, or without a FILE, it is the newest recording.\n"
     "Ends with an exit code:\n"
     "  0  written; a torn tail is no damage\n"
     "  1  written, but the recording is not whole: events are missing, or the chain is broken\n"
     "  3  not a recording, or it cannot be read\n",
     command_export},
    {"config", "check [FILE] | init | show", "the configuration", SCOPE_INIT | SCOPE_FORCE,
     "check  prints every error as file:line:column: message; exit 78 when there is one\n"
     "show   prints the effective configuration, defaults filled in, secrets as ***\n"
     "init   discovers regions, roles and accounts from nats CLI contexts (--context, repeated) "
     "or\n"
     "       --url, and writes a configuration; a template without them; never overwrites a file\n"
     "       without --force\n",
     command_config},
    {"keymap", "check [NAME|FILE]", "check a keymap", 0,
     "Prints every problem as file:line: message; exit 1 when there is one.\n", command_keymap},
    {"theme", "check [NAME|FILE] | list", "check a theme, or list them", 0,
     "check  prints every problem as file:line: message; exit 1 when there is one\n"
     "list   prints the themes that --theme finds by name, and where they are\n",
     command_theme},
    {"help", "[COMMAND]", "say what there is", 0, "", command_help},
};
const size_t command_count = sizeof(command_table) / sizeof(command_table[0]);

const struct command *command_find(const char *name)
{
    for (size_t i = 0; i < command_count; i++) {
        if (strcmp(command_table[i].name, name) == 0) {
            return &command_table[i];
        }
    }
    return NULL;
}

int command_unknown(const char *name)
{
    const char *names[sizeof(command_table) / sizeof(command_table[0])];
    for (size_t i = 0; i < command_count; i++) {
        names[i] = command_table[i].name;
    }
    const char *near = suggest_nearest(name, names + 1, command_count - 1);
    if (near != NULL) {
        return usage_error("unknown command %s; did you mean %s?", name, near);
    }
    return usage_error("unknown command %s", name);
}

int unknown_word(const char *what, const char *word, const char *const *words, size_t count)
{
    const char *near = suggest_nearest(word, words, count);
    char known[256] = "";
    if (near != NULL) {
        return usage_error("there is no %s %s; did you mean %s?", what, word, near);
    }
    for (size_t i = 0, used = 0; i < count && used < sizeof(known); i++) {
        used += (size_t)snprintf(known + used, sizeof(known) - used, "%s%s", i > 0 ? ", " : "",
                                 words[i]);
    }
    return usage_error("there is no %s %s; there are: %s", what, word, known);
}

int usage_error(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fputs("farshore: ", stderr);
    vfprintf(stderr, format, args);
    fputs("\nfarshore: `farshore help` says what there is\n", stderr);
    va_end(args);
    return EXIT_USAGE;
}

static void print_options(unsigned scope, FILE *stream)
{
    for (size_t i = 0; i < option_count; i++) {
        if ((option_table[i].scope & scope) == 0) {
            continue;
        }
        char left[40];
        snprintf(left, sizeof(left), "%s%s%s", option_table[i].name,
                 option_table[i].value != NULL ? " " : "",
                 option_table[i].value != NULL ? option_table[i].value : "");
        fprintf(stream, "  %-20s  %s\n", left, option_table[i].help);
    }
}

void command_print_help(const struct command *command, FILE *stream)
{
    fprintf(stream, "farshore%s%s%s%s [OPTIONS]\n  %s\n\n%s", command->name[0] != '\0' ? " " : "",
            command->name, command->arguments[0] != '\0' ? " " : "", command->arguments,
            command->summary, command->details);
    if (command->scope != 0) {
        fputs(strcmp(command->name, "config") == 0 ? "\nOptions of init:\n"
              : (command->scope & SCOPE_LAB) != 0  ? "\nOptions without a word:\n"
                                                   : "\nOptions:\n",
              stream);
        print_options(command->scope, stream);
    }
    fputs("\nGlobal options:\n", stream);
    print_options(SCOPE_GLOBAL, stream);
    if (strcmp(command->name, "config") == 0) {
        struct strbuf keys;
        strbuf_init(&keys, alloc_heap());
        config_print_keys(&keys);
        fprintf(stream, "\nKeys of the file:\n%s", keys.text);
        strbuf_destroy(&keys);
    }
}

void command_print_overview(FILE *stream)
{
    fputs("farshore: a terminal console for the failover of a two-region NATS super-cluster\n\n"
          "Commands:\n",
          stream);
    for (size_t i = 0; i < command_count; i++) {
        const struct command *row = &command_table[i];
        char left[80];
        snprintf(left, sizeof(left), "farshore%s%s%s%s", row->name[0] != '\0' ? " " : "", row->name,
                 row->arguments[0] != '\0' ? " " : "", row->arguments);
        fprintf(stream, "  %-45s  %s\n", left, row->summary);
    }
    fputs("\n`farshore COMMAND --help` says more of each.\n\nOptions of the console:\n", stream);
    print_options(SCOPE_RECORD | SCOPE_INIT, stream);
    fputs("\nGlobal options:\n", stream);
    print_options(SCOPE_GLOBAL, stream);
    fputs("\nUsage errors end with 64, a bad configuration with 78.\n", stream);
}

int command_help(const struct options *options)
{
    if (options->operand_count == 0) {
        command_print_overview(stdout);
        return 0;
    }
    const struct command *command = command_find(options->operands[0]);
    if (command == NULL) {
        return command_unknown(options->operands[0]);
    }
    command_print_help(command, stdout);
    return 0;
}
