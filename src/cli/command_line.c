/*
 * options.c - the command line: one table of options, one struct that they fill.
 *
 * Why:   an option that help does not show, or the other way round, cannot exist.
 * How:   options may stand before and after the command's word; `--x=v` and `--x v` are the same;
 *        `--` ends them. Where two options share a name, the command's word decides.
 * Rules: no secret is ever taken from the command line.
 * See:   commands.c
 */
#include "config/options.h"

#include <string.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/suggest.h"

#define AT(member) offsetof(struct options, member)

const struct option_info option_table[] = {
    {"--config", "FILE", OPTION_TEXT, SCOPE_GLOBAL, AT(config),
     "configuration; else $FARSHORE_CONFIG, else farshore/farshore.yaml in $XDG_CONFIG_HOME"},
    {"--theme", "NAME", OPTION_TEXT, SCOPE_GLOBAL, AT(theme),
     "colours and glyphs; a name or a file"},
    {"--keymap", "NAME", OPTION_TEXT, SCOPE_GLOBAL, AT(keymap), "keys; a name or a file"},
    {"--no-color", NULL, OPTION_FLAG, SCOPE_GLOBAL, AT(no_color),
     "no colour; also when $NO_COLOR is set"},
    {"--ascii", NULL, OPTION_FLAG, SCOPE_GLOBAL, AT(ascii),
     "plain ASCII; also when the locale is not UTF-8"},
    {"--plain", NULL, OPTION_FLAG, SCOPE_GLOBAL, AT(plain),
     "no screen: a line per change of state; also when the output is no terminal"},
    {"--interval", "TIME", OPTION_INTERVAL, SCOPE_GLOBAL, AT(interval_ns),
     "how often servers are asked (the configuration's, 1s)"},
    {"--log", "FILE", OPTION_TEXT, SCOPE_GLOBAL, AT(log), "append the program's own log to a file"},
    {"--help", NULL, OPTION_FLAG, SCOPE_GLOBAL, AT(help), "say this"},
    {"--version", NULL, OPTION_FLAG, SCOPE_GLOBAL, AT(version), "say which version this is"},
    {"--record", "FILE", OPTION_TEXT, SCOPE_RECORD, AT(record),
     "record in this new file (one of its own in the configuration's recording.folder)"},
    {"--no-record", NULL, OPTION_FLAG, SCOPE_RECORD, AT(no_record), "record nothing"},
    {"--frames", NULL, OPTION_FLAG, SCOPE_VERIFY, AT(frames),
     "draw every recorded frame of the console again, and compare"},
    {"--at", "TIME", OPTION_TEXT, SCOPE_REPLAY, AT(at),
     "begin at 03:12, 03:12:44, an ISO time, +5m after the start or -5m before the end"},
    {"--speed", "N", OPTION_TEXT, SCOPE_REPLAY, AT(speed),
     "0.25 to 64 times as fast as it was (1)"},
    {"--follow", NULL, OPTION_FLAG, SCOPE_REPLAY, AT(follow),
     "stay at the end of a file that is still written"},
    {"--json", NULL, OPTION_FLAG, SCOPE_LOOK, AT(json),
     "one JSON object; docs/STATUS.md, docs/CHECK.md"},
    {"--prometheus", NULL, OPTION_FLAG, SCOPE_LOOK, AT(prometheus),
     "Prometheus' text exposition format"},
    {"--for", "TIME", OPTION_DURATION, SCOPE_LOOK, AT(for_ns),
     "how long to observe (3s; status --watch: without end)"},
    {"--watch", NULL, OPTION_FLAG, SCOPE_STATUS, AT(watch),
     "again at each interval, and at once on any change of state"},
    {"--context", "NAME", OPTION_TEXTS, SCOPE_INIT, AT(contexts),
     "discover the deployment with this nats CLI context; repeat it for each account"},
    {"--url", "URL", OPTION_TEXT, SCOPE_INIT, AT(url),
     "discover it at these servers, separated by commas; also -s"},
    {"--server", "URL", OPTION_TEXT, SCOPE_INIT, AT(url), "the same as --url"},
    {"--user", "NAME", OPTION_TEXT, SCOPE_INIT, AT(user),
     "a user of the system account ($NATS_USER)"},
    {"--password-env", "VAR", OPTION_TEXT, SCOPE_INIT, AT(password_env),
     "the variable that holds the password (NATS_PASSWORD)"},
    {"--creds", "FILE", OPTION_TEXT, SCOPE_INIT, AT(creds),
     "a creds file instead of a user ($NATS_CREDS)"},
    {"--nkey", "FILE", OPTION_TEXT, SCOPE_INIT, AT(nkey),
     "a file with an nkey seed instead of a user ($NATS_NKEY)"},
    {"--tlsca", "FILE", OPTION_TEXT, SCOPE_INIT, AT(tls_ca),
     "the CA of the servers' certificates ($NATS_CA)"},
    {"--tlscert", "FILE", OPTION_TEXT, SCOPE_INIT, AT(tls_cert),
     "a client certificate ($NATS_CERT)"},
    {"--tlskey", "FILE", OPTION_TEXT, SCOPE_INIT, AT(tls_key),
     "the client certificate's key ($NATS_KEY)"},
    {"--tlsfirst", NULL, OPTION_FLAG, SCOPE_INIT, AT(tls_first),
     "the servers expect the TLS handshake first"},
    {"--force", NULL, OPTION_FLAG, SCOPE_FORCE, AT(force), "write over a file that is there"},
    {"--format", "NAME", OPTION_TEXT, SCOPE_EXPORT, AT(format),
     "needed: markdown, json, csv or asciicast"},
    {"--from", "T", OPTION_TEXT, SCOPE_EXPORT, AT(from),
     "begin there: 03:12, 2026-11-23T03:12:44Z, +5m from the begin, -5m from the end"},
    {"--to", "T", OPTION_TEXT, SCOPE_EXPORT, AT(to), "end there"},
    {"--output", "FILE", OPTION_TEXT, SCOPE_EXPORT, AT(output),
     "write there, and nothing before all is done; else to the standard output"},
    {"--every", "TIME", OPTION_DURATION, SCOPE_EXPORT, AT(every_ns),
     "csv: between two samples (1s)"},
    {"--size", "COLSxROWS", OPTION_TEXT, SCOPE_EXPORT, AT(size),
     "asciicast: another size than the operator's"},
    {"--idle", "TIME", OPTION_TEXT, SCOPE_EXPORT, AT(idle),
     "asciicast: cut stretches without news to this (5s); `keep` leaves them"},
    {"--cast-version", "N", OPTION_COUNT, SCOPE_EXPORT, AT(cast_version),
     "asciicast: 2 (default) or 3, which asciinema reads from 3.0 on"},
    {"--from", "REGION", OPTION_TEXT, SCOPE_PLAN, AT(from),
     "the region that is given up (the one that has the streams)"},
    {"--to", "REGION", OPTION_TEXT, SCOPE_PLAN, AT(to),
     "the one that takes over (the one that has their mirrors)"},
    {"--region", "REGION", OPTION_TEXT, SCOPE_PLAN, AT(region),
     "return: the region that comes back (the configuration's primary)"},
    {"--streams", "A,B", OPTION_TEXTS, SCOPE_PLAN, AT(stream_names),
     "only these streams of --from, as STREAM or ACCOUNT/STREAM; \\, is a comma in a name; may be "
     "repeated (default: all that have a mirror)"},
    {"--recipe", "NAME", OPTION_TEXT, SCOPE_PLAN, AT(recipe),
     "how mirrors are promoted: in-place, restore or sources (by the servers' versions)"},
    {"--waive", "ID", OPTION_TEXTS, SCOPE_PLAN, AT(waive),
     "accept this guard's WARN, or of one stream: G23:JOBS or G23:APP/JOBS; may be repeated"},
    {"--assert-death", "REASON", OPTION_TEXT, SCOPE_PLAN, AT(assert_death),
     "the region is dead though its verdict is not DOWN: say how you know"},
    {"--stream-config", "FILE", OPTION_TEXTS, SCOPE_PLAN, AT(stream_configs),
     "a dead origin's configuration, as `nats stream info --json` prints it; may be repeated"},
    {"--unknown-floors", "WHAT", OPTION_TEXT, SCOPE_PLAN, AT(unknown_floors),
     "for a consumer whose ack floor is unknown: redeliver every message (default), or skip them"},
    {"--without-dns", NULL, OPTION_FLAG, SCOPE_PLAN, AT(without_dns),
     "failover, switchover, failback: leave the DNS records as they are"},
    {"--json", NULL, OPTION_FLAG, SCOPE_PLAN, AT(json), "JSON; docs/PLAN.md"},
    {"--for", "TIME", OPTION_DURATION, SCOPE_PLAN, AT(for_ns),
     "how long to observe first (3s; 11s with --assert-death)"},
    {"--confirm", "SENTENCE", OPTION_TEXT, SCOPE_RUN, AT(confirm),
     "the plan's sentence, letter for letter: `farshore plan` prints it"},
    {"--reason", "TEXT", OPTION_TEXT, SCOPE_RUN, AT(reason),
     "why it is done; it stands in the journal"},
    {"--hash", "H", OPTION_TEXT, SCOPE_RUN, AT(hash), "run that plan and refuse any other"},
    {"--export", "FILE", OPTION_TEXT, SCOPE_RUN, AT(export_file),
     "reconcile: write what is missing there, as JSON lines, and send nothing; a new file"},
    {"--resume", "RUN", OPTION_TEXT, SCOPE_RUN, AT(resume),
     "go on with an interrupted run; it needs no verb and no --confirm"},
    {"--skip", "STREAM", OPTION_TEXTS, SCOPE_RUN, AT(skip),
     "with --resume: skip the steps of this STREAM or ACCOUNT/STREAM; may be repeated"},
    {"--abort", NULL, OPTION_FLAG, SCOPE_RUN, AT(abort),
     "with --resume, of a switchover: go no further, and give the stream that is on its way its "
     "subjects back"},
    {"--reread", NULL, OPTION_FLAG, SCOPE_RUN, AT(reread),
     "with --resume: only read what became of the steps that are UNSURE; nothing is sent"},
    {"--yes", NULL, OPTION_FLAG, SCOPE_SETUP, AT(yes), "create what is missing without asking"},
    {"--mirrors", NULL, OPTION_FLAG, SCOPE_SETUP, AT(mirrors),
     "also create a mirror for each stream, KV bucket and object store that has none"},
    {"--detach", NULL, OPTION_FLAG, SCOPE_KEEP, AT(detach),
     "go on in the background, and print the number of that process"},
    {"--dir", "DIR", OPTION_TEXT, SCOPE_LAB, AT(dir), "where the lab lives"},
    {"--base-port", "PORT", OPTION_COUNT, SCOPE_LAB, AT(base_port),
     "first of its ports (the first free block)"},
    {"--nats-server", "PATH", OPTION_TEXT, SCOPE_LAB, AT(nats_server), "the server to run"},
    {"--topology", "T", OPTION_TEXT, SCOPE_LAB, AT(topology), "3+3+1 (default) or 3+3"},
    {"--rate", "N", OPTION_COUNT, SCOPE_LAB, AT(rate), "messages a second; 0 for no workload"},
    {"--streams", "N", OPTION_COUNT, SCOPE_LAB, AT(streams), "further streams with mirrors"},
    {"--no-observer", NULL, OPTION_FLAG, SCOPE_LAB, AT(no_observer),
     "without `farshore observe` as a part of the lab"},
    {"--no-dns", NULL, OPTION_FLAG, SCOPE_LAB, AT(no_dns),
     "without DNS servers, through which clients else find their region"},
    {"--auth", "MODE", OPTION_TEXT, SCOPE_LAB, AT(auth),
     "the lab's logins: password (default) or operator"},
    {"--tls", NULL, OPTION_FLAG, SCOPE_LAB, AT(tls), "the lab's clients connect over TLS"},
    {"--accounts", "N", OPTION_COUNT, SCOPE_LAB, AT(accounts),
     "the lab's application accounts, 1 (default) to 8"},
    {"--auth", "MODE", OPTION_TEXT, SCOPE_DRILL, AT(auth),
     "the lab's logins: password (default) or operator"},
    {"--tls", NULL, OPTION_FLAG, SCOPE_DRILL, AT(tls), "the lab's clients connect over TLS"},
    {"--accounts", "N", OPTION_COUNT, SCOPE_DRILL, AT(accounts),
     "the lab's application accounts, 1 (default) to 8"},
    {"--report", "FILE", OPTION_TEXT, SCOPE_DRILL, AT(report),
     "write the report there: .md or .json (to the output)"},
    {"--json", NULL, OPTION_FLAG, SCOPE_DRILL, AT(json), "print it as JSON; docs/DRILL.md"},
    {"--server", "PATH", OPTION_TEXT, SCOPE_DRILL, AT(nats_server),
     "the nats-server to run (as `farshore lab up` finds one)"},
    {"--dir", "DIR", OPTION_TEXT, SCOPE_DRILL, AT(dir),
     "where its lab lives, and its logs, journals and recordings stay"},
};
const size_t option_count = sizeof(option_table) / sizeof(option_table[0]);

/* The command's own before another one's of that name. */
static const struct option_info *find_option(const char *word, size_t length, unsigned scope)
{
    const struct option_info *found = NULL;
    for (size_t i = 0; i < option_count; i++) {
        const struct option_info *option = &option_table[i];
        bool is_named = strlen(option->name) == length && strncmp(option->name, word, length) == 0;
        if (is_named && (found == NULL || (option->scope & scope) != 0)) {
            found = option;
        }
    }
    return found;
}

/* Does the word after this one belong to it? Options of one name agree in that. */
static bool takes_next_word(const char *word)
{
    const struct option_info *option = find_option(word, strlen(word), 0);
    return strcmp(word, "-s") == 0 || (option != NULL && option->value != NULL);
}

/* Of the first word that is a command and no option's value; of the console when there is none. */
static unsigned find_scope(int argc, char **argv)
{
    for (int i = 1; i < argc; i += takes_next_word(argv[i]) ? 2 : 1) {
        const struct command *command = argv[i][0] != '\0' ? command_find(argv[i]) : NULL;
        if (command != NULL) {
            return command->scope;
        }
    }
    return command_find("")->scope;
}

static enum fs_status unknown_option(const char *word, size_t length, struct err *err)
{
    const char *names[sizeof(option_table) / sizeof(option_table[0])];
    char copy[64];
    for (size_t i = 0; i < option_count; i++) {
        names[i] = option_table[i].name;
    }
    if (length >= sizeof(copy)) {
        length = sizeof(copy) - 1;
    }
    memcpy(copy, word, length);
    copy[length] = '\0';
    if (strcmp(copy, "--password") == 0 || strcmp(copy, "--token") == 0) {
        return err_set(err, ST_INVALID,
                       "%s is not accepted, because other users can read a command line. Set $%s, "
                       "or use --context",
                       copy, copy[2] == 'p' ? "NATS_PASSWORD" : "NATS_TOKEN");
    }
    const char *near = suggest_nearest(copy, names, option_count);
    return err_set(err, ST_INVALID, "unknown option %s%s%s%s", copy,
                   near != NULL ? "; did you mean " : "", near != NULL ? near : "",
                   near != NULL ? "?" : "");
}

static enum fs_status add_text(struct option_list *list, const char *name, const char *value,
                               struct err *err)
{
    if (value[0] == '\0' || list->count == OPTIONS_LIST) {
        return err_set(err, ST_INVALID, "%s %s", name,
                       value[0] == '\0' ? "needs a value, not an empty one" : "is given too often");
    }
    list->rows[list->count++] = value;
    return ST_OK;
}

static enum fs_status set_value(const struct option_info *option, const char *value,
                                struct options *out, struct err *err)
{
    char *at = (char *)out + option->offset;
    int64_t number = 0;
    switch (option->kind) {
    case OPTION_FLAG:
        *(bool *)at = true;
        return ST_OK;
    case OPTION_TEXT:
        if (value[0] == '\0') {
            return err_set(err, ST_INVALID, "%s needs a value, not an empty one", option->name);
        }
        *(const char **)(void *)at = value;
        return ST_OK;
    case OPTION_TEXTS:
        return add_text((struct option_list *)(void *)at, option->name, value, err);
    case OPTION_DURATION:
        if (!duration_parse(value, strlen(value), &number) || number < 100 * NS_PER_MS) {
            return err_set(err, ST_INVALID, "%s needs a duration such as 3s, at least 100ms",
                           option->name);
        }
        break;
    case OPTION_INTERVAL:
        if (!duration_parse(value, strlen(value), &number) || number < 250 * NS_PER_MS ||
            number > NS_PER_MINUTE) {
            return err_set(err, ST_INVALID, "%s needs a duration from 250ms to 60s", option->name);
        }
        break;
    case OPTION_COUNT:
        if (!number_parse_i64(value, strlen(value), &number) || number < 0 || number > 1000000) {
            return err_set(err, ST_INVALID, "%s needs a whole number", option->name);
        }
        break;
    }
    memcpy(at, &number, sizeof(number));
    return ST_OK;
}

/* Take argv[*at] as an option; moves *at over its value. */
static enum fs_status take_option(int argc, char **argv, int *at, unsigned scope,
                                  struct options *out, struct err *err)
{
    const char *word = argv[*at];
    const char *equals = strchr(word, '=');
    size_t length = equals != NULL ? (size_t)(equals - word) : strlen(word);
    if (strcmp(word, "-h") == 0) {
        out->help = true;
        return ST_OK;
    }
    bool is_short_url = length == 2 && word[1] == 's'; /* as in the nats CLI */
    const struct option_info *option = is_short_url ? find_option("--url", strlen("--url"), scope)
                                                    : find_option(word, length, scope);
    if (option == NULL) {
        return unknown_option(word, length, err);
    }
    const char *value = "";
    if (option->value == NULL && equals != NULL) {
        return err_set(err, ST_INVALID, "%s takes no value", option->name);
    }
    if (option->value != NULL) {
        if (equals == NULL && *at + 1 >= argc) {
            return err_set(err, ST_INVALID, "%s needs a value: %s", option->name, option->value);
        }
        value = equals != NULL ? equals + 1 : argv[++*at];
    }
    out->used_scopes |= option->scope;
    for (unsigned bit = 0; bit < 32; bit++) {
        if (option->scope == 1u << bit) {
            out->last_of_scope[bit] = option->name;
        }
    }
    return set_value(option, value, out, err);
}

enum fs_status options_parse(int argc, char **argv, struct options *out, int *raw_from,
                             struct err *err)
{
    memset(out, 0, sizeof(*out));
    out->base_port = -1;
    out->rate = -1;
    out->streams = -1;
    out->accounts = -1;
    out->cast_version = -1;
    *raw_from = 0;
    bool is_over = false;
    unsigned scope = find_scope(argc, argv);
    for (int i = 1; i < argc; i++) {
        if (!is_over && strcmp(argv[i], "--") == 0) {
            is_over = true;
        } else if (!is_over && argv[i][0] == '-' && argv[i][1] != '\0') {
            enum fs_status status = take_option(argc, argv, &i, scope, out, err);
            if (status != ST_OK) {
                return status;
            }
        } else if (out->command == NULL) {
            out->command = argv[i];
            if (strcmp(argv[i], "lab") == 0 && i + 1 < argc && argv[i + 1][0] != '-') {
                *raw_from = i;
                return ST_OK;
            }
        } else if (out->operand_count < OPTIONS_OPERANDS) {
            out->operands[out->operand_count++] = argv[i];
        } else {
            return err_set(err, ST_INVALID, "too many words");
        }
    }
    return ST_OK;
}
