/*
 * command_line.c - from argv to a command and its options; the options that commands share.
 *
 * How:   the options of all commands are parsed, so that a misplaced one is not called unknown.
 *        Where two commands use one name, the command decides, so a first pass looks for that.
 * Rules: no secret is ever taken from the command line.
 * See:   farshore/base/option.h; tests/unit/cli/test_command_line.c
 */
#include <stdlib.h>
#include <string.h>

#include "commands.h"
#include "farshore/base/assert.h"
#include "farshore/base/duration.h"

#define GROUPS_MAX 64

static const struct option_range interval_range = {250 * NS_PER_MS, NS_PER_MINUTE,
                                                   "a duration from 250ms to 60s"};

static const struct option_spec global_table[] = {
    {"--config", "FILE",
     "the configuration (default: $FARSHORE_CONFIG, or farshore/farshore.yaml in $XDG_CONFIG_HOME)"
     "; also -c",
     SHARED(config), .letter = 'c'},
    {"--theme", "NAME", "default, dark, light, high-contrast, colour-blind, mono, or your own",
     SHARED(theme)},
    {"--keymap", "NAME", "default, vim, emacs, or your own", SHARED(keymap)},
    {"--mouse", NULL, "scroll with the wheel and select with a click", SHARED(mouse)},
    {"--no-bell", NULL, "do not ring the terminal's bell", SHARED(no_bell)},
    {"--no-color", NULL, "use no colour; also when $NO_COLOR is set", SHARED(no_color)},
    {"--ascii", NULL, "use only ASCII; also when the locale is not UTF-8", SHARED(ascii)},
    {"--plain", NULL,
     "print one line for each change instead of a screen; also when the output is not a terminal",
     SHARED(plain)},
    {"--interval", "TIME", "how often to poll the servers (default: the configuration's, or 1s)",
     SHARED(interval_ns), .range = &interval_range},
    {"--log", "FILE", "append farshore's own log to this file", SHARED(log)},
    {"--help", NULL, "print this help; also -h", SHARED(help), .letter = 'h'},
    {"--version", NULL, "print the version, the linked nats.c and what that lacks; also -V",
     SHARED(version), .letter = 'V'},
    {0},
};
const struct option_group global_options = {.table = global_table, .match_rank = 1};

static const struct option_spec record_table[] = {
    {"--record", "FILE", "record to this new file (default: a new file in recording.folder)",
     SHARED(record)},
    {"--no-record", NULL, "do not record", SHARED(no_record)},
    {0},
};
const struct option_group record_options = {
    .table = record_table, .match_rank = 2, .misplaced_rank = 5};

static const struct option_spec report_table[] = {
    {"--json", NULL, "print one JSON object; see docs/reference/formats.md", SHARED(json)},
    {"--prometheus", NULL, "print metrics in the Prometheus text format", SHARED(prometheus)},
    {"--for", "TIME",
     "how long to observe (default: at most 3s; with status --watch, until interrupted)",
     SHARED(for_ns)},
    {0},
};
const struct option_group report_options = {
    .table = report_table, .match_rank = 5, .misplaced_rank = 4};

static const struct option_spec discovery_table[] = {
    {"--context", "NAME",
     "discover the deployment with this nats CLI context; repeat it for each account",
     SHARED(contexts)},
    {"--url", "URL", "discover it at these servers, separated by commas; also -s", SHARED(url),
     .letter = 's'},
    {"--server", "URL", "the same as --url", SHARED(url)},
    {"--user", "NAME", "a user of the system account ($NATS_USER)", SHARED(user)},
    {"--password-env", "VAR", "the variable that holds the password (NATS_PASSWORD)",
     SHARED(password_env)},
    {"--creds", "FILE", "a creds file instead of a user ($NATS_CREDS)", SHARED(creds)},
    {"--nkey", "FILE", "a file with an nkey seed instead of a user ($NATS_NKEY)", SHARED(nkey)},
    {"--tlsca", "FILE", "the CA of the servers' certificates ($NATS_CA)", SHARED(tls_ca)},
    {"--tlscert", "FILE", "a client certificate ($NATS_CERT)", SHARED(tls_cert)},
    {"--tlskey", "FILE", "the client certificate's key ($NATS_KEY)", SHARED(tls_key)},
    {"--tlsfirst", NULL, "the servers expect the TLS handshake first", SHARED(tls_first)},
    {0},
};
const struct option_group discovery_options = {
    .table = discovery_table, .match_rank = 7, .misplaced_rank = 2};

static const struct option_spec force_table[] = {
    {"--force", NULL, "overwrite an existing file", SHARED(force)},
    {0},
};
const struct option_group force_options = {
    .table = force_table, .match_rank = 8, .misplaced_rank = 9};

/* Every group once, ordered by match_rank; sets[i] is what the parser gets for groups[i]. */
struct all_groups {
    const struct option_group *groups[GROUPS_MAX];
    struct option_set sets[GROUPS_MAX];
    size_t count;
};

static bool ranks_before(int rank, int other)
{
    return rank > 0 && (other == 0 || rank < other);
}

static void add_group(struct all_groups *all, const struct option_group *group)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->groups[i] == group) {
            return;
        }
    }
    FS_ASSERT(all->count < GROUPS_MAX);
    size_t at = all->count++;
    for (; at > 0 && ranks_before(group->match_rank, all->groups[at - 1]->match_rank); at--) {
        all->groups[at] = all->groups[at - 1];
        all->sets[at] = all->sets[at - 1];
    }
    all->groups[at] = group;
    all->sets[at] = (struct option_set){.table = group->table};
}

static void add_all_groups(struct all_groups *all)
{
    add_group(all, &global_options);
    for (const struct command *const *command = command_list; *command != NULL; command++) {
        for (size_t i = 0; i < COMMAND_GROUPS && (*command)->options[i] != NULL; i++) {
            add_group(all, (*command)->options[i]);
        }
    }
}

/* The first operand that names a command, else the console. The second pass reports mistakes. */
static const struct command *guess_command(struct option_parser parser)
{
    for (enum option_result result = option_next(&parser); result != OPTION_END;
         result = option_next(&parser)) {
        if (result == OPTION_OPERAND && command_find(parser.arg) != NULL) {
            return command_find(parser.arg);
        }
    }
    return command_find("");
}

static bool takes_group(const struct command *command, const struct option_group *group)
{
    for (size_t i = 0; i < COMMAND_GROUPS; i++) {
        if (command->options[i] == group) {
            return true;
        }
    }
    return group == &global_options;
}

/* Allocate storage for the command's option values. Returns false if out of memory. */
static bool place_values(struct all_groups *all, const struct command *command,
                         struct options *options)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct option_group *group = all->groups[i];
        all->sets[i].last = NULL;
        if (takes_group(command, group) && group->own_bytes == 0) {
            all->sets[i].values = options;
        } else if (takes_group(command, group)) {
            FS_ASSERT(options->own == NULL);
            all->sets[i].values = options->own = calloc(1, group->own_bytes);
            if (options->own == NULL) {
                return false;
            }
        }
    }
    return true;
}

static void find_misplaced(const struct all_groups *all, struct command_line *out)
{
    int rank = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (all->sets[i].values != NULL || all->sets[i].last == NULL) {
            continue;
        }
        if (out->misplaced == NULL || ranks_before(all->groups[i]->misplaced_rank, rank)) {
            out->misplaced = all->sets[i].last;
            rank = all->groups[i]->misplaced_rank;
        }
        out->has_misplaced_discovery |= all->groups[i] == &discovery_options;
    }
}

static enum fs_status describe_mistake(const struct option_parser *parser,
                                       enum option_result mistake, struct err *err)
{
    char name[64];
    option_name_of(parser->arg, name, sizeof(name));
    bool is_password = strcmp(name, "--password") == 0;
    if (is_password || strcmp(name, "--token") == 0) {
        return err_set(err, ST_INVALID,
                       "%s is not accepted, because other users can read a command line. Set $%s, "
                       "or use --context",
                       name, is_password ? "NATS_PASSWORD" : "NATS_TOKEN");
    }
    return option_error(parser, mistake, err);
}

enum fs_status command_line_parse(int argc, char **argv, struct command_line *out, struct err *err)
{
    struct options *options = &out->options;
    struct all_groups all = {.count = 0};
    add_all_groups(&all);
    struct option_parser parser = {.args = (const char *const *)argv + 1,
                                   .count = argc - 1,
                                   .sets = all.sets,
                                   .set_count = all.count};
    *out = (struct command_line){.command = command_find("")};
    if (!place_values(&all, guess_command(parser), options)) {
        return err_no_memory(err);
    }
    for (enum option_result result = option_next(&parser); result != OPTION_END;
         result = option_next(&parser)) {
        if (result != OPTION_OPERAND) {
            return describe_mistake(&parser, result, err);
        }
        if (options->command == NULL) {
            options->command = parser.arg;
            out->command = command_find(parser.arg);
            if (out->command != NULL && out->command->run_subcommand != NULL && parser.count > 0 &&
                parser.args[0][0] != '-') {
                out->subcommand_at = argc - parser.count - 1;
                return ST_OK;
            }
        } else if (parser.has_only_operands && out->command != NULL &&
                   out->command->take_program != NULL && options->own != NULL &&
                   out->command->take_program(options, argv + argc - parser.count - 1)) {
            break;
        } else if (options->operand_count < OPTIONS_OPERANDS) {
            options->operands[options->operand_count++] = parser.arg;
        } else {
            return err_set(err, ST_INVALID, "too many arguments");
        }
    }
    find_misplaced(&all, out);
    return ST_OK;
}

void command_line_destroy(struct command_line *line)
{
    free(line->options.own);
    line->options.own = NULL;
}
