/*
 * advice_text_quorum.c - the advice about a meta quorum that is lost, or that a rescue holds.
 *
 * See: next_step.c; tests/unit/core/advice/test_rescue.c
 */
#include "advice_text.h"

static void text_peers(const struct situation *now, struct next_view *out)
{
    line_count(out->text, sizeof(out->text), now->alive);
    SAY(out, " of ");
    line_count(out->text, sizeof(out->text), now->size);
    SAY(out, " peers up, ");
    line_count(out->text, sizeof(out->text), now->quorum);
    SAY(out, " needed");
}

void next_text_rescue(const struct next_region *region, struct next_view *out)
{
    SAY(out, "rescue the JetStream quorum, then fail over from ", region->name, ": ");
    text_peers(region->now, out);
    COST(out, "servers refuse a rescue until the old leader times out, about 17s; never rescue "
              "during a partition");
}

void next_text_no_quorum(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    if (now->is_account_only) {
        SAY(out, "contact the operator of the servers: JetStream has no meta leader");
        COST(out, "no fence or failover is possible; a rescue needs the system account");
        return;
    }
    SAY(out, "restore JetStream servers: the meta group has no quorum, ");
    text_peers(now, out);
    COST(out, now->has_rescue == TRI_NO && strategy_has_verb(now->strategy, VERB_RESCUE)
                  ? "no fence or failover is possible; a rescue needs nats-server 2.15"
                  : "until then no stream can be created, changed or failed over");
}

void next_text_no_leader(const struct next_region *, struct next_view *out)
{
    SAY(out, "wait for a JetStream meta leader: the quorum is still unknown");
}

/* Each new server also makes the meta group larger, so it must outnumber one more dead member. */
static void text_more_servers(const struct next_region *standby, struct next_view *out)
{
    const struct situation *now = standby->now;
    int64_t missing = now->size - 2 * now->alive + 1;
    if (standby->servers_up < standby->servers) {
        SAY(out, "start the stopped servers of ", standby->name);
    } else if (missing <= 1) {
        SAY(out, "start one more JetStream server in ", standby->name);
    } else {
        SAY(out, "start ");
        line_count(out->text, sizeof(out->text), missing);
        SAY(out, " more JetStream servers in ", standby->name);
    }
}

void next_text_rescue_ending(const struct next_region *region, struct next_view *out)
{
    char end[RESCUE_TIME_BYTES];
    out->setup = "--extra-server";
    out->left_ns = region->now->rescue.left_ns;
    text_more_servers(region, out);
    SAY(out, " (`farshore setup --extra-server`): the quorum ends ",
        rescue_print_end(end, &region->now->rescue));
    COST(out, "after that no client can declare a stream or consumer, and no server can join, "
              "until `farshore plan rescue` gives another 5 minutes");
}

void next_text_rescue_again(const struct next_region *region, struct next_view *out)
{
    SAY(out, "rescue the JetStream quorum, then ");
    text_more_servers(region->successor, out);
    SAY(out, ": ");
    text_peers(region->now, out);
    COST(out, "a rescue lasts 5 minutes, and a server can join only meanwhile, so prepare it first "
              "with `farshore setup --extra-server`; never rescue during a partition");
}

void next_text_empty_logs(const struct next_region *region, struct next_view *out)
{
    SAY(out, "rescue the JetStream quorum, or start the other servers of ", region->name,
        ": those that are back have an empty meta log");
    COST(out, "their votes count only in a rescue, or when all servers vote; until then no client "
              "can declare a stream or consumer");
}
