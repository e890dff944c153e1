/*
 * return_text.c - instructions for restarting a region after a failover.
 *
 * Rules: the action comes first, then the reason. Anything that a server did not report is shown as
 *        `?`.
 * See:   include/farshore/core/advice/return_text.h; tests/unit/core/advice/test_return.c
 */
#include "farshore/core/advice/return_text.h"
#include "farshore/core/formats/move.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_return.h"

#define NAMES_MOST 4
#define COLUMN 10

/* The condition that makes a server safe, as a phrase to follow "it" or "each server". */
static const char *proof_of(const struct return_view *view, const char *of_fences)
{
    if (view->has_gates && view->deleted > 0) {
        return view->deleted < view->streams ? "shows the fence and has set the old streams aside"
                                             : "has set the old streams aside";
    }
    return view->deleted == 0              ? of_fences
           : view->deleted < view->streams ? "shows the fence and has erased the deleted streams"
                                           : "has erased the deleted streams";
}

/* Append a text such as "2 streams of this region are now in rg2: A, B". */
static void put_streams(const struct model *model, size_t region, const struct return_view *view,
                        struct strbuf *out)
{
    struct return_stream stream;
    strbuf_put_u64(out, view->streams);
    STRBUF_PUT(
        out,
        view->streams == 1 ? " stream of this region is now" : " streams of this region are now",
        " in ", view->successor_region != NULL ? view->successor_region : "another region", ": ");
    uint32_t count = 0;
    for (size_t at = 0; count < NAMES_MOST && view_return_stream(model, region, &at, &stream);
         count++) {
        STRBUF_PUT(out, count > 0 ? ", " : "", stream.stream);
    }
    if (view->streams > count) {
        STRBUF_PUT(out, " and ");
        strbuf_put_u64(out, view->streams - count);
        STRBUF_PUT(out, " more");
    }
}

static void put_still_down(const struct model *model, const char *region, struct strbuf *out)
{
    struct still_down down;
    uint32_t count = 0;
    for (size_t at = 0; view_still_down_next(model, &at, &down);) {
        if (strcmp(down.region, region) == 0 && count++ < NAMES_MOST) {
            STRBUF_PUT(out,
                       count > 1 ? ", " : "STILL DOWN, because the failover did not move them: ",
                       down.stream);
        }
    }
    if (count > NAMES_MOST) {
        STRBUF_PUT(out, " and ");
        strbuf_put_u64(out, count - NAMES_MOST);
        STRBUF_PUT(out, " more");
    }
    if (count > 0) {
        STRBUF_PUT(out, "\nThey work again when ", region,
                   " is back. `farshore status` shows whether you can restore them sooner.\n\n");
    }
}

/* Find the first responding server; with is_stuck, the first that fails to apply the fence. */
static bool find_server(const struct model *model, size_t region, bool is_stuck,
                        struct return_server_view *out)
{
    for (size_t at = 0; view_return_server(model, region, &at, out);) {
        if (out->is_alive && (!is_stuck || out->is_stuck)) {
            return true;
        }
    }
    return false;
}

static void put_late(const struct model *model, size_t region, const struct return_view *view,
                     struct strbuf *out)
{
    struct return_server_view server;
    if (find_server(model, region, true, &server)) {
        STRBUF_PUT(
            out, "restart ", server.name,
            ": it is in contact with the meta group, but still has subjects that were failed over");
        return;
    }
    if (view->has_gates) {
        STRBUF_PUT(
            out, "keep clients away until each running server ", proof_of(view, "shows the fence"),
            ": a server has its old streams, so it woke or started without its gate's check");
        return;
    }
    STRBUF_PUT(
        out,
        "too late to start the servers one at a time. Keep clients away, stop no server, and start "
        "no other server until ",
        view->deleted > 0 ? "each running server " : "the running servers ",
        proof_of(view, "show the fence"));
}

static void put_under_way(const struct model *model, size_t region, const struct return_view *view,
                          struct strbuf *out)
{
    struct return_server_view server;
    if (view->has_gates && view->alive == view->servers && view->awaited != NULL) {
        struct rejoin_view rejoin;
        char time[REJOIN_TEXT_BYTES];
        view_rejoin(model, &rejoin);
        STRBUF_PUT(out, "wait for ", view->awaited, ", which joins the meta group by itself ",
                   rejoin_print_time(time, &rejoin), ". A reconcile need not wait for that");
        return;
    }
    if (view->has_gates) {
        STRBUF_PUT(out, view->alive < view->servers
                            ? "start the other servers, in any order"
                            : "wait until each server has caught up with the meta group");
        return;
    }
    bool is_shown = find_server(model, region, false, &server) && server.is_reported &&
                    server.open == 0 &&
                    (server.fenced > 0 || (view->deleted > 0 && view->shown > 0));
    if (is_shown) {
        STRBUF_PUT(out, "stop ", server.name, ", which ", proof_of(view, "shows the fence"),
                   "; then start the next server alone, and finally all of them");
    } else if (find_server(model, region, true, &server)) {
        STRBUF_PUT(out, "restart ", server.name, ": it is in contact with the meta group, but ",
                   view->deleted > 0 ? "still has its old streams" : "does not apply the fence");
    } else if (view->deleted > 0) {
        STRBUF_PUT(out, "wait until the running server ", proof_of(view, ""),
                   ". Start no other server");
    } else {
        STRBUF_PUT(out,
                   "wait: the running server does not show the fence yet. Start no other server");
    }
}

static void put_ready(const struct return_view *view, struct strbuf *out)
{
    if (!view->has_gates) {
        STRBUF_PUT(
            out, "install a gate on each server before it starts (`farshore setup gate`); or ",
            view->singles > 0 ? "move each server's meta group log aside, then start the servers"
                              : "start each server once alone, then all of them");
    } else {
        STRBUF_PUT(
            out,
            "start the servers, in any order: each has a gate. Stop frozen or cut-off ones that "
            "have no watcher");
    }
}

static const char *advice_of_domain(enum return_moment moment)
{
    return moment == RETURN_READY
               ? "keep clients away, make sure that the fence watchdog runs, and start all servers"
           : moment == RETURN_UNDER_WAY
               ? "keep clients away until each server has started and shows the fence"
           : moment == RETURN_LATE
               ? "keep clients away, and run `farshore plan fence` unless the watchdog is at work: "
                 "a server still has subjects that were failed over"
           : moment == RETURN_SHOWN
               ? "each server shows the fence, so the old streams accept no writes. Clients stay "
                 "with the other region until a failback. Next: `farshore plan reconcile`, then "
                 "`failback` or `demote`"
               : NULL;
}

static void put_misplaced(const struct return_view *view, struct strbuf *out)
{
    STRBUF_PUT(out,
               "An application or controller has probably declared the stream again. A server of ",
               view->region,
               "\nthen gets a new copy, so the commands below would wait in vain. Remove "
               "`placement` from that\n"
               "application, or stop it. Then cancel the move while ",
               view->region,
               " is down:\n"
               "$ farshore plan failover --from ");
    strbuf_put_shell(out, view->region);
    strbuf_put(out, "\n\n");
}

bool return_has_faulty_gate(const struct model *model, size_t region, struct watcher_view *out)
{
    struct return_view view;
    view_return(model, region, &view);
    return view.has_gates && (view.moment == RETURN_READY || view.moment == RETURN_UNDER_WAY) &&
           view_faulty_gate(model, region, out);
}

void return_advice(const struct model *model, size_t region, struct strbuf *out)
{
    struct return_view view;
    view_return(model, region, &view);
    if (view.misplaced != NULL) {
        STRBUF_PUT(out, "start no server yet: the placement of ", view.misplaced, " names ",
                   view.region,
                   " again, so the stream would move back by itself. Cancel that move first");
        return;
    }
    struct watcher_view gate;
    if (return_has_faulty_gate(model, region, &gate)) {
        STRBUF_PUT(out, "correct the gates' files before you start a server. The watcher of ",
                   gate.server, " last reported that ", gate.problem);
        return;
    }
    if (view.is_unseen) {
        STRBUF_PUT(out, "no region responds, so it is unknown whether ", view.region,
                   " was failed over. Start the other region first. If that is impossible, read "
                   "`farshore incidents` on each machine that could have run a failover");
        return;
    }
    if (view.is_domain && advice_of_domain(view.moment) != NULL) {
        STRBUF_PUT(out, advice_of_domain(view.moment));
        return;
    }
    switch (view.moment) {
    case RETURN_AS_ALWAYS:
        STRBUF_PUT(out,
                   "start the servers as usual: no stream of this region is known to have been "
                   "failed over");
        break;
    case RETURN_UNKNOWN:
        STRBUF_PUT(
            out,
            "do not start the servers yet: streams were failed over, and only that run's journal "
            "lists them. Run `farshore plan return` as the same user on ",
            view.run_host != NULL ? view.run_host : "the machine of that run");
        break;
    case RETURN_READY:
        put_ready(&view, out);
        break;
    case RETURN_UNDER_WAY:
        put_under_way(model, region, &view, out);
        break;
    case RETURN_LATE:
        put_late(model, region, &view, out);
        break;
    case RETURN_SHOWN:
        STRBUF_PUT(out, "nothing is left to do here: each server ",
                   proof_of(&view, "shows the fence"), ", and clients may return. Next: ",
                   return_has_exports(&view)
                       ? "`farshore plan reconcile`. For a server without a watcher, add its "
                         "`farshore gate export --store DIR > FILE` with --import FILE"
                       : "`farshore plan reconcile`");
        break;
    }
}

static void put_cell(struct strbuf *out, const char *text, size_t width)
{
    strbuf_put(out, text);
    for (size_t length = strlen(text); length < width; length++) {
        strbuf_put_char(out, ' ');
    }
    strbuf_put_char(out, ' ');
}

static const char *tri_text(enum tri value, const char *yes, const char *no)
{
    return value == TRI_YES ? yes : value == TRI_NO ? no : "?";
}

/* A deleted stream leaves no fence, so those are counted by the copies that remain. */
static void put_progress(const struct return_view *view, const struct return_server_view *server,
                         struct strbuf *out)
{
    if (!server->is_reported) {
        STRBUF_PUT(out, "?");
    } else if (view->deleted > 0) {
        strbuf_put_u64(out, server->open);
        STRBUF_PUT(out, " left");
    } else {
        strbuf_put_u64(out, server->fenced);
        STRBUF_PUT(out, " of ");
        strbuf_put_u64(out, (uint64_t)server->fenced + server->open);
    }
    STRBUF_PUT(out, server->is_stuck ? ": restart it\n" : "\n");
}

static void put_servers(const struct model *model, size_t region, const struct return_view *view,
                        struct strbuf *out)
{
    struct return_server_view server;
    const char *const heads[] = {"responds", view->is_domain ? "leaf link" : "gateway", "meta"};
    size_t width = COLUMN;
    for (size_t at = 0; view_return_server(model, region, &at, &server);) {
        width = strlen(server.name) >= width ? strlen(server.name) + 1 : width;
    }
    put_cell(out, "server", width);
    for (size_t i = 0; i < ARRAY_COUNT(heads); i++) {
        put_cell(out, heads[i], COLUMN);
    }
    STRBUF_PUT(out, view->deleted > 0 ? "old streams\n" : "fences\n");
    for (size_t at = 0; view_return_server(model, region, &at, &server);) {
        put_cell(out, server.name, width);
        put_cell(out, server.is_alive ? "yes" : "no", COLUMN);
        put_cell(out, tri_text(server.has_gateway, "up", "down"), COLUMN);
        put_cell(out, tri_text(server.is_current, "current", "behind"), COLUMN);
        put_progress(view, &server, out);
    }
}

static void put_domain_procedure(const struct return_view *view, struct strbuf *out)
{
    STRBUF_PUT(
        out, "\nNo other region can change a JetStream domain, so ", view->region,
        " starts with its old subjects,\nand accepts writes on them until it is fenced.\n\n",
        "1. Keep clients, DNS and load balancers away from ", view->region,
        ", also the clients that run there.\n",
        "2. Make sure that the failover's fence watchdog runs. `farshore keep` starts one.\n",
        "3. Start all servers, in any order. A stream can be fenced only once it has a leader.\n",
        "4. Run this command again until each server shows the fence. Without a watchdog, run\n",
        "   `farshore plan fence --from ", view->region, "`.\n",
        "5. Run `farshore plan reconcile`, which also copies what clients wrote there since.\n");
}

static void put_gated_procedure(const struct return_view *view, struct strbuf *out)
{
    STRBUF_PUT(
        out, "\n1. Stop each server of ", view->region,
        " that is frozen or cut off and has no watcher: it would pass no gate.\n",
        "2. Start the servers that are down, and their watchers, in any order.\n",
        "   Their gates set the old streams aside.\n",
        "   A running server with a watcher needs nothing.\n",
        return_has_exports(view)
            ? "3. Run `farshore plan reconcile`. The run fetches the messages from the watchers.\n"
              "   On a server without one, run `farshore gate export`, and add the file with\n"
              "   --import. An encrypted store needs its key.\n"
            : "3. Run `farshore plan reconcile`.\n");
}

static void put_procedure(const struct return_view *view, struct strbuf *out)
{
    STRBUF_PUT(
        out,
        "\nA server starts with the subjects that it had when it went down, and accepts writes on "
        "them\n",
        "once its streams have a leader, even before it learns of the failover.\n"
        "So stop a frozen or cut-off server before it wakes.\n\n"
        "The safe way is a gate on each server: `farshore setup gate` prints what to install, and "
        "the\n"
        "servers may then start in any order. Without gates:\n\n",
        "1. Keep clients, DNS and load balancers away from ", view->region,
        " until each of its servers ", proof_of(view, "shows the fence"), ".\n",
        "2. Make sure that no server starts by itself: at boot, by Kubernetes, or by a "
        "controller.\n");
    if (view->singles == 0) {
        STRBUF_PUT(out, "3. Start each server once alone, wait until it ",
                   proof_of(view, "shows the fence"), ", and stop it. With one\n",
                   "   server no stream has a quorum. Then start all of them.\n");
        return;
    }
    STRBUF_PUT(
        out, "3. ", view->single, view->singles > 1 ? " and others have" : " has",
        " one replica, so a single server becomes its leader at once. Move each\n",
        "   server's meta group log and snapshots aside before you start it. This needs\n",
        "   - a meta quorum without ", view->region, ": ",
        tri_text(view->has_quorum, "present", "MISSING, do not proceed"), "\n",
        "   - gateways that connect within seconds: 30 s after its start, a server\n",
        "     deletes the streams that the meta group has not assigned to it\n",
        "   - a backup of each server's JetStream directory, because of that risk\n",
        "Version 2.12 may still accept a few writes: make sure that no client is connected.\n");
}

static void put_commands(const struct model *model, size_t region, bool has_gates,
                         struct strbuf *out)
{
    static const char *const heads[] = {
        [RETURN_SYSTEMD] = "systemd",
        [RETURN_KUBERNETES] = ("Kubernetes 1.27 or later; scale the StatefulSet down while its "
                               "nodes are still offline"),
        [RETURN_PROCESSES] = "bare processes",
    };
    for (unsigned host = 0; host < RETURN_HOSTS; host++) {
        STRBUF_PUT(out, "\n# ", has_gates && host == RETURN_KUBERNETES ? "Kubernetes" : heads[host],
                   "\n");
        return_commands(model, region, (enum return_host)host, out);
    }
}

bool return_has_commands(const struct return_view *view)
{
    bool needs_quorum = view->singles > 0 && !view->has_gates;
    return view->moment == RETURN_READY && !view->is_domain &&
           (!needs_quorum || view->has_quorum == TRI_YES);
}

bool return_has_exports(const struct return_view *view)
{
    return view->has_gates && view->deleted > 0;
}

void return_text(const struct model *model, size_t region, struct strbuf *out)
{
    struct return_view view;
    view_return(model, region, &view);
    struct watcher_view gate;
    bool is_held_back = view.moment == RETURN_READY &&
                        (view.misplaced != NULL || return_has_faulty_gate(model, region, &gate));
    STRBUF_PUT(out, "return ", view.region, ": ",
               is_held_back ? "NOT READY" : name_of(&names_return_moment, view.moment), "\n");
    return_advice(model, region, out);
    STRBUF_PUT(out, "\n\n");
    if (view.misplaced != NULL) {
        put_misplaced(&view, out);
    }
    if (view.streams > 0) {
        put_streams(model, region, &view, out);
        if (view.deleted > 0) {
            STRBUF_PUT(out, "\nThe failover deleted ");
            strbuf_put_u64(out, view.deleted);
            STRBUF_PUT(out, " of them in ", view.region,
                       ". Each server there keeps its old copies on disk\nuntil ",
                       view.has_gates
                           ? "its gate sets them aside."
                           : "it has started and learned of the failover. Then it erases them.");
        }
        STRBUF_PUT(out, "\n\n");
    }
    put_still_down(model, view.region, out);
    put_servers(model, region, &view, out);
    if (view.moment == RETURN_READY || view.moment == RETURN_UNDER_WAY) {
        (view.is_domain   ? put_domain_procedure
         : view.has_gates ? put_gated_procedure
                          : put_procedure)(&view, out);
    }
    if (view.deleted > 0 && (!view.has_gates || view.moment == RETURN_LATE)) {
        STRBUF_PUT(
            out,
            "\nAfter the return, check that the applications still consume. An old consumer in ",
            view.region, " can\n",
            "deliver messages again, and stop a client with \"409 Consumer Deleted\".\n",
            "Restart such a client.\n");
    }
    if (return_has_commands(&view) && view.servers == 0) {
        STRBUF_PUT(out, "\nThe servers of ", view.region,
                   " were never seen from here: in the commands below, put their\nhosts into "
                   "servers=\"\", or their pods' ordinals into pods=\"\".\n");
    }
    if (return_has_commands(&view)) {
        put_commands(model, region, view.has_gates, out);
    }
}
