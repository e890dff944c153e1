/*
 * advice_text_names.c - advice about stream names: reclaiming them, the return after a failover that
 * kept them, and the stream alarms.
 *
 * Rules: as in advice_text.c.
 */
#include "advice_text.h"
#include "core/health/recovery/unrecovered.h"
#include "core/util/line.h"
#include "farshore/core/views/view_return.h"

/* "ORDERS and 2 more" */
static void add_streams(char out[ADVICE_BYTES], struct stream_count streams)
{
    LINE_ADD(out, ADVICE_BYTES, streams.first != NULL ? streams.first : "?");
    if (streams.count > 1) {
        LINE_ADD(out, ADVICE_BYTES, " and ");
        line_count(out, ADVICE_BYTES, (int64_t)streams.count - 1);
        LINE_ADD(out, ADVICE_BYTES, " more");
    }
}

static struct stream_count to_reclaim(const struct next_region *region)
{
    return (struct stream_count){.count = region->renamed.count + region->buckets.count,
                                 .first = region->renamed.count > 0 ? region->renamed.first
                                                                    : region->buckets.first};
}

void next_text_reclaim(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    SAY(out, "reclaim ");
    add_streams(out->text, to_reclaim(region));
    if (!now->are_users_home || now->dns_home != region->successor) {
        SAY(out, now->has_dns ? ", and point clients to " : ", and point clients and DNS to ",
            region->successor->name);
    }
    SAY(out, ": clients that use the original stream name fail until then");
    if (region->buckets.count > 0) {
        COST(out, "reclaim also restores ");
        add_streams(out->cost, region->buckets);
        COST(out, "; ");
    }
    COST(out, "`farshore plan return` shows how to start ", region->name, ADVICE_STOP_FROZEN);
}

void next_text_queue_reclaim(const struct next_region *region, struct next_view *out)
{
    SAY(out, "reclaim ");
    add_streams(out->text, to_reclaim(region));
    SAY(out, ": ", region->renamed_queue, " cannot fail back before it has its name again");
    COST(out, "a promoted work queue or interest stream cannot be compared with its origin; "
              "fail back after reclaim");
}

void next_text_queue_stays(const struct next_region *region, struct next_view *out)
{
    add_streams(out->text, region->queues);
    SAY(out, " cannot fail back: a work queue or interest stream deletes consumed messages");
    COST(out, "check what is left in ", region->name,
         ", delete the fenced stream, and create a mirror of the promoted one");
}

void next_text_stale(const struct next_region *region, struct next_view *out)
{
    const char *server = region->moved.stale_server != NULL ? region->moved.stale_server : "?";
    out->is_returning = true;
    SAY(out, "keep clients away from ", region->name,
        region->servers_up < region->servers ? ", and finish its return: " : ": ", server,
        " still serves the deleted stream ",
        region->moved.stale_stream != NULL ? region->moved.stale_stream : "?");
    COST(out, "reads there return old data and writes are lost; restart ", server,
         " if this lasts over a minute");
}

void next_text_held(const struct next_region *region, struct next_view *out)
{
    const struct model *model = region->now->model;
    struct tail_record record;
    bool has_record = tail_record_read(json_span_text(region->unread_config), &record);
    if (region->unread.count > 0 &&
        (record.is_reconciled || (!has_record && region->now->is_reconciled))) {
        SAY(out, "reconcile ", region->name, " again: ");
        unrecovered_add_unread(model, model_find_region(model, region->name), &record, out->text,
                               ADVICE_BYTES);
        SAY(out, ", so ");
        add_streams(out->text, region->unread);
        SAY(out, " may lack messages");
        COST(out, "start the watcher of each such server, or give its `farshore gate export` with "
                  "--import; if the folders are gone, fail back or demote with --waive G48");
        return;
    }
    struct stream_count folders = region->unread.count > 0 ? region->unread : region->set_aside;
    SAY(out, "reconcile ", region->name, ", then fail back or demote it: ");
    add_streams(out->text, folders.count > 0 ? folders : region->held);
    SAY(out, " may lack messages that only ", region->name, " has");
    COST(out, folders.count > 0
                  ? "running watchers supply them; for a server without one, give the file of "
                    "its `farshore gate export` with --import"
                  : "those messages are in its tail mirrors: delete nothing there by hand");
}

void next_text_failback(const struct next_region *region, struct next_view *out)
{
    struct rejoin_view rejoin;
    char time[REJOIN_TEXT_BYTES];
    view_rejoin(region->now->model, &rejoin);
    if (text_equal(region->now->switched_to, region->successor->name)) {
        /* A failback would bring only these streams home, and leave origins beside the lock. */
        out->verb = "demote";
        SAY(out, "demote ", region->name, " to complete the switchover: it has no mirror of ");
    } else if (region->awaited != NULL && rejoin.left_ns > 0) {
        out->left_ns = rejoin.left_ns;
        SAY(out, "fail back to ", region->name, " (", rejoin.server, " rejoins ",
            rejoin_print_time(time, &rejoin), "): ", region->name, " has no mirror of ");
    } else {
        SAY(out, "fail back to ", region->name, ", or demote it to standby: it has no mirror of ");
    }
    add_streams(out->text, region->displaced);
    if (region->awaited != NULL) {
        COST(out, "the run first waits for ", region->awaited,
             " to join the meta group; restart that server if it has run for 5 minutes without "
             "joining");
    } else {
        COST(out, "until then a failure of ", region->successor->name, " cannot be failed over");
    }
}

static void add_alarm(const struct situation *now, enum alarm_kind kind, struct next_view *out)
{
    char text[ALARM_TEXT_BYTES];
    alarm_print(text, &now->alarms.first[kind], now->alarms.counts[kind] - 1);
    SAY(out, text);
}

void next_text_waiting(const struct next_region *region, struct next_view *out)
{
    SAY(out, !strategy_has_verb(region->now->strategy, VERB_RECLAIM)
                 ? "move the clients, or fail back: "
             : region->renamed_queue != NULL ? "reclaim: "
             : region->renamed.count > 0     ? "reclaim or fail back: "
                                             : "fail back: ");
    add_alarm(region->now, ALARM_WAITING, out);
    COST(out,
         "until then these clients get no new messages, unless they bind to the promoted stream");
}

void next_text_harm(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    char text[ALARM_TEXT_BYTES];
    enum alarm_kind kind = now->alarms.worst;
    out->acknowledges = alarm_can_be_acknowledged(&now->alarms.first[kind]);
    alarms_print_brief(text, &now->alarms, kind);
    SAY(out, text, ": ", alarm_remedy(&now->alarms.first[kind]));
    alarm_print(text, &now->alarms.first[kind], now->alarms.counts[kind] - 1);
    COST(out, text);
}

void next_text_unplanned(const struct next_region *region, struct next_view *out)
{
    SAY(out, "check placement: ");
    add_alarm(region->now, ALARM_MOVED, out);
    COST(out, "an application or an operator such as NACK may set `placement`, and would undo "
              "a move back");
}

void next_text_unprotected(const struct next_region *region, struct next_view *out)
{
    SAY(out, "move a copy out of ", region->now->alarms.first[ALARM_UNPROTECTED].region, ": ");
    add_alarm(region->now, ALARM_UNPROTECTED, out);
    COST(out, "until then a failure of that region cannot be failed over");
}

void next_text_retired(const struct next_region *region, struct next_view *out)
{
    out->plan = "demote";
    out->is_for_later = true;
    SAY(out,
        "build a new standby with empty disks, then run `farshore plan demote`: ", region->name,
        " is retired");
    COST(out, "until then every stream has all its copies in one region");
}
