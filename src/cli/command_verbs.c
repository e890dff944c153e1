/*
 * command_verbs.c - the descriptors of `plan`, `run` and `keep`.
 */
#include "commands.h"

static const struct option_spec plan_table[] = {
    {"--from", "REGION", "the region that is given up (the one that has the streams)",
     SHARED(from)},
    {"--to", "REGION", "the one that takes over (the one that has their mirrors)", SHARED(to)},
    {"--region", "REGION", "return: the region that comes back (the configuration's primary)",
     SHARED(region)},
    {"--streams", "A,B",
     "only these streams of --from, as STREAM or ACCOUNT/STREAM; \\, is a comma in a name; may be "
     "repeated (default: all that have a mirror)",
     SHARED(stream_names)},
    {"--recipe", "NAME",
     "how mirrors are promoted: in-place, restore or sources (by the servers' versions)",
     SHARED(recipe)},
    {"--waive", "ID",
     "accept this guard's WARN, or of one stream: G23:JOBS or G23:APP/JOBS; may be repeated",
     SHARED(waive)},
    {"--assert-death", "REASON",
     "the region is dead though its verdict is not DOWN: say how you know", SHARED(assert_death)},
    {"--stream-config", "FILE",
     "a dead origin's configuration, as `nats stream info --json` prints it; may be repeated",
     SHARED(stream_configs)},
    {"--unknown-floors", "WHAT",
     "for a consumer whose ack floor is unknown: redeliver every message (default), or skip them",
     SHARED(unknown_floors)},
    {"--without-dns", NULL, "failover, switchover, failback: leave the DNS records as they are",
     SHARED(without_dns)},
    {"--json", NULL, "JSON; docs/PLAN.md", SHARED(json)},
    {"--for", "TIME", "how long to observe first (3s; 11s with --assert-death)", SHARED(for_ns)},
    {0},
};
const struct option_group plan_options = {
    .table = plan_table, .match_rank = 10, .misplaced_rank = 10};

const struct command cmd_plan = {
    .name = "plan",
    .arguments = "VERB",
    .summary = "what would be sent, and what would stop it",
    .details =
        "A dry run: observes for a while, makes the plan, judges its "
        "guards and prints every request.\n"
        "Nothing is changed on any server. The verbs:\n"
        "  fence      the streams of a dead region give up their "
        "subjects; unfence takes that back\n"
        "  reopen     the same where servers refuse it, gone for too long\n"
        "  rescue     a quorum for JetStream's meta group, lost with "
        "the region (servers from 2.15 on)\n"
        "  promote    mirrors become streams with the subjects of their fenced origins\n"
        "  consumers  are made again on them, behind what they acknowledged\n"
        "  failover   all of it, in the order that is safe\n"
        "  switchover both regions live: the writes move to the mirrors, and nothing is lost\n"
        "  reconcile  what only a fenced stream has is copied to the one that took its place\n"
        "  demote     fenced streams become mirrors of those that took their place\n"
        "  failback   reconcile and demote, and then the writes come home\n"
        "  nudge      mirrors that sleep since their origin returned try it again at once\n"
        "  leader     the meta leader goes to --to\n"
        "  flip       DNS leads the users to --to: all records of the "
        "configuration, or those named\n"
        "return is none of them: it says how to start a dead region "
        "whose streams moved, before its\n"
        "servers do, and then what each of them shows (docs/RETURN.md).\n"
        "docs/GUARDS.md lists the guards. Ends with an exit code:\n"
        "  0  it would run\n"
        "  1  it needs waivers\n"
        "  2  a guard says STOP\n"
        "  3  no plan could be made\n",
    .options = {&plan_options},
    .needs_config_file = true,
    .run = command_plan,
};

static const struct option_spec run_table[] = {
    {"--confirm", "SENTENCE", "the plan's sentence, letter for letter: `farshore plan` prints it",
     SHARED(confirm)},
    {"--reason", "TEXT", "why it is done; it stands in the journal", SHARED(reason)},
    {"--hash", "H", "run that plan and refuse any other", SHARED(hash)},
    {"--export", "FILE",
     "reconcile: write what is missing there, as JSON lines, and send nothing; a new file",
     SHARED(export_file)},
    {"--resume", "RUN", "go on with an interrupted run; it needs no verb and no --confirm",
     SHARED(resume)},
    {"--skip", "STREAM",
     "with --resume: skip the steps of this STREAM or ACCOUNT/STREAM; may be repeated",
     SHARED(skip)},
    {"--abort", NULL,
     "with --resume, of a switchover: go no further, and give the stream that is on its way its "
     "subjects back",
     SHARED(abort)},
    {"--reread", NULL,
     "with --resume: only read what became of the steps that are UNSURE; nothing is sent",
     SHARED(reread)},
    {0},
};
static const struct option_group run_options = {
    .table = run_table, .match_rank = 11, .misplaced_rank = 11};

const struct command cmd_run = {
    .name = "run",
    .arguments = "VERB",
    .summary = "make a plan's requests, step by step",
    .details = "Changes servers. It makes the plan that\n"
               "`farshore plan` shows, and goes through its steps when\n"
               "--confirm has its sentence and --reason says why; before each "
               "step its guards are judged again.\n"
               "Each request stands in a journal before it leaves "
               "(docs/JOURNAL.md). A run that was interrupted\n"
               "goes on with --resume. INT and TERM stop it behind its "
               "present step, HUP does not. `run return`\n"
               "starts the servers of a lab's region as `plan return` says, "
               "and needs no --confirm. Exit codes:\n"
               "  0  DONE\n"
               "  2  STOPPED: the journal says where\n"
               "  3  REFUSED: nothing was sent, except by the step `setup`\n",
    .options = {&plan_options, &run_options},
    .needs_config_file = true,
    .run = command_run,
};

static const struct option_spec keep_table[] = {
    {"--detach", NULL, "go on in the background, and print the number of that process",
     SHARED(detach)},
    {0},
};
static const struct option_group keep_options = {
    .table = keep_table, .match_rank = 13, .misplaced_rank = 12};

const struct command cmd_keep = {
    .name = "keep",
    .arguments = "RUN",
    .summary = "fence again what a returning region forgot",
    .details =
        "Servers before 2.9.12 may return with the subjects that they "
        "had before a fence. `farshore run`\n"
        "leaves this behind: it waits for the region's first sign of "
        "life, and sends the run's fences\n"
        "again until each server shows them. It also ends when all were taken back. Exit codes:\n"
        "  0  each server shows the fence\n"
        "  2  it ended before: the reason is printed\n"
        "  3  it could not begin\n",
    .options = {&keep_options},
    .needs_config_file = true,
    .run = command_keep,
};
