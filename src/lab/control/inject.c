/*
 * inject.c - apply a fault, and describe in one line what was done.
 *
 * Rules: nothing here waits. `lab status` shows when a process has exited or started, and a disk
 *        fault returns ST_AGAIN until the disk's holder process responds.
 * See:   docs/tasks/lab.md for the meaning of every fault.
 */
#include <signal.h>
#include <stdio.h>

#include "supervisor.h"

#include "farshore/base/clock.h"

static void apply_app(struct supervisor *supervisor, int region)
{
    enum lab_endpoint_mode mode = LAB_ENDPOINT_OK;

    switch (supervisor->app_wanted[region]) {
    case FAULT_MODE_OK:
        mode = LAB_ENDPOINT_OK;
        break;
    case FAULT_MODE_503:
        mode = LAB_ENDPOINT_503;
        break;
    case FAULT_MODE_DOWN:
    case FAULT_MODE_FULL:
        mode = LAB_ENDPOINT_DOWN;
        break;
    }
    if (supervisor->is_app_killed[region]) {
        mode = LAB_ENDPOINT_DOWN;
    } else if (supervisor->is_app_frozen[region]) {
        mode = LAB_ENDPOINT_FROZEN;
    }
    lab_endpoint_set(supervisor->apps[region], mode);
}

/* Act on one server; false when it was not in a state for that. */
static bool act_on_node(struct supervisor *supervisor, const struct fault *fault, int index,
                        struct err *err)
{
    struct supervised_node *node = &supervisor->nodes[index];
    bool is_alive = node_is_alive(node);

    switch (fault->kind) {
    case FAULT_KILL:
        node_end(supervisor, index, SIGKILL);
        return is_alive;
    case FAULT_TERM:
        if (node->state == NODE_FROZEN) {
            (void)node_signal(supervisor, index, SIGCONT); /* a frozen server cannot handle TERM */
        }
        node_end(supervisor, index, SIGTERM);
        return is_alive;
    case FAULT_STOP:
        return node->state == NODE_RUNNING && node_signal(supervisor, index, SIGSTOP);
    case FAULT_CONT:
        return node->state == NODE_FROZEN && node_signal(supervisor, index, SIGCONT);
    case FAULT_REBUILD:
        if (index < supervisor->layout.node_count) {
            node_end(supervisor, index, SIGKILL);
            node->is_wipe_wanted = true;
            supervisor->layout.nodes[index].replacements += fault->has_new_names ? 1 : 0;
        }
        return node_start(supervisor, index, err) == ST_OK && index < supervisor->layout.node_count;
    case FAULT_START:
        if (is_alive && !node->is_ending) {
            return false;
        }
        return node_start(supervisor, index, err) == ST_OK;
    case FAULT_CUT:
    case FAULT_STALL:
    case FAULT_HEAL:
    case FAULT_DELAY:
    case FAULT_BANDWIDTH:
    case FAULT_APP:
    case FAULT_CONTROL:
    case FAULT_DISK:
    case FAULT_RATE:
    case FAULT_SLOW:
    case FAULT_LOSE:
        break;
    }
    return false;
}

static const char *done_text(enum fault_kind kind)
{
    switch (kind) {
    case FAULT_KILL:
        return "killed";
    case FAULT_TERM:
        return "sent SIGTERM to:";
    case FAULT_STOP:
        return "frozen:";
    case FAULT_CONT:
        return "thawed:";
    case FAULT_START:
        return "started:";
    case FAULT_REBUILD:
        return "started with an empty store:";
    case FAULT_CUT:
    case FAULT_STALL:
    case FAULT_HEAL:
    case FAULT_DELAY:
    case FAULT_BANDWIDTH:
    case FAULT_APP:
    case FAULT_CONTROL:
    case FAULT_DISK:
    case FAULT_RATE:
    case FAULT_SLOW:
    case FAULT_LOSE:
        break;
    }
    return "";
}

/* A fault on a whole region also applies to the region's application. */
static void inject_region_app(struct supervisor *supervisor, const struct fault *fault,
                              struct strbuf *reply)
{
    if (fault->node >= 0 || fault->region >= LAB_ENDPOINTS) {
        return;
    }
    bool was_killed = supervisor->is_app_killed[fault->region];
    bool was_frozen = supervisor->is_app_frozen[fault->region];
    bool is_end = fault->kind == FAULT_KILL || fault->kind == FAULT_TERM;
    bool is_start = fault->kind == FAULT_START || fault->kind == FAULT_REBUILD;
    bool is_killed = is_end || (was_killed && !is_start);
    bool is_frozen =
        !is_killed && (fault->kind == FAULT_STOP ||
                       (was_frozen && fault->kind != FAULT_CONT && fault->kind != FAULT_REBUILD));

    if (is_killed != was_killed || is_frozen != was_frozen) {
        strbuf_printf(reply, "%s application", is_end ? " and the" : "; also the");
    }
    supervisor->is_app_killed[fault->region] = is_killed;
    supervisor->is_app_frozen[fault->region] = is_frozen;
    apply_app(supervisor, fault->region);
}

static enum fs_status inject_nodes(struct supervisor *supervisor, const struct fault *fault,
                                   struct strbuf *reply, struct err *err)
{
    const struct lab_region *region = &supervisor->layout.regions[fault->region];
    int first = fault->node >= 0 ? fault->node : region->first_node;
    int done = 0;
    struct err cause = {.status = ST_OK};

    for (int i = first; i < layout_process_count(&supervisor->layout); i++) {
        bool is_meant = fault->node >= 0 ? i == fault->node
                                         : supervisor->layout.nodes[i].region == fault->region;
        if (is_meant && act_on_node(supervisor, fault, i, &cause)) {
            strbuf_put(reply, done++ == 0 ? done_text(fault->kind) : ",");
            strbuf_printf(reply, " %s", supervisor->layout.nodes[i].name);
        }
    }
    if (cause.status != ST_OK) {
        return err_set(err, cause.status, "%s", cause.text);
    }
    if (done == 0) {
        strbuf_printf(reply, "nothing to do: %s is %s",
                      fault->node >= 0 ? supervisor->layout.nodes[fault->node].name : region->name,
                      node_state_text(&supervisor->nodes[first]));
    }
    inject_region_app(supervisor, fault, reply);
    return ST_OK;
}

static void inject_link(struct supervisor *supervisor, const struct fault *fault,
                        struct strbuf *reply)
{
    const struct lab_layout *layout = &supervisor->layout;
    struct wan_link *link = wan_link(&supervisor->wan, fault->place_a, fault->place_b);
    int before = proxy_count(supervisor->proxy, fault->place_a, fault->place_b);
    int64_t now_ns = clock_mono_ns();

    strbuf_printf(reply, "%s-%s ", layout_place_name(layout, fault->place_a),
                  layout_place_name(layout, fault->place_b));
    if (fault->kind == FAULT_CUT) {
        link->is_cut = true;
        link->is_stalled = false;
        strbuf_printf(reply, "cut: %d connections closed, new ones are refused", before);
    } else if (fault->kind == FAULT_STALL) {
        link->is_stalled = true;
        link->is_cut = false;
        strbuf_printf(reply, "stalled: %d connections stay open and carry nothing", before);
    } else if (fault->kind == FAULT_HEAL) {
        strbuf_put(reply, wan_heal(link, now_ns) ? "healed: no cut, stall, delay or limit"
                                                 : "had no fault");
    } else if (fault->kind == FAULT_DELAY) {
        link->delay_ms = fault->value;
        strbuf_printf(reply, "delay %lld ms on the round trip", (long long)fault->value);
    } else if (fault->value == 0) {
        wan_set_bandwidth(link, 0, now_ns);
        strbuf_put(reply, "bandwidth unlimited");
    } else {
        wan_set_bandwidth(link, fault->value, now_ns);
        strbuf_printf(reply, "bandwidth %lld bytes per second in each direction",
                      (long long)fault->value);
    }
    proxy_apply(supervisor->proxy, fault->place_a, fault->place_b);
    supervisor_update_ports(supervisor);
}

static void inject_app(struct supervisor *supervisor, const struct fault *fault,
                       struct strbuf *reply)
{
    const char *name = supervisor->layout.regions[fault->region].name;

    supervisor->app_wanted[fault->region] = fault->mode;
    apply_app(supervisor, fault->region);
    strbuf_printf(reply, "application of %s: %s%s", name,
                  fault->mode == FAULT_MODE_OK    ? "ok"
                  : fault->mode == FAULT_MODE_503 ? "answers 503"
                                                  : "down",
                  supervisor->is_app_killed[fault->region]
                      ? " (once its region is started; it was killed with it)"
                  : supervisor->is_app_frozen[fault->region]
                      ? " (once its region is thawed; it was frozen with it)"
                      : "");
}

static void inject_control(struct supervisor *supervisor, const struct fault *fault,
                           struct strbuf *reply)
{
    supervisor->control_mode = fault->mode;
    lab_endpoint_set(supervisor->control_canary,
                     fault->mode == FAULT_MODE_OK ? LAB_ENDPOINT_OK : LAB_ENDPOINT_DOWN);
    strbuf_printf(reply, "control %s", fault->mode == FAULT_MODE_OK ? "up" : "down");
}

static void on_disk_done(void *context, struct disk *disk, enum fs_status status, const char *text)
{
    struct supervisor *supervisor = context;
    int region = (int)(disk - supervisor->disks);

    TEXT_BUF(reply);
    if (status == ST_OK) {
        strbuf_printf(&reply, "disk of %s: %s", supervisor->layout.regions[region].name,
                      disk->is_full ? "full" : "has free space again");
    }
    control_disk_done(supervisor, region, status, status == ST_OK ? reply.text : text);
}

static enum fs_status inject_disk(struct supervisor *supervisor, const struct fault *fault,
                                  struct err *err)
{
    const struct disk_waiter waiter = {
        .loop = supervisor->loop, .done = on_disk_done, .context = supervisor};

    return disk_set_full(&supervisor->disks[fault->region], fault->mode == FAULT_MODE_FULL, &waiter,
                         err);
}

static enum fs_status inject_rate(struct supervisor *supervisor, const struct fault *fault,
                                  struct strbuf *reply, struct err *err)
{
    if (!supervisor->is_work_wanted) {
        return err_set(err, ST_REFUSED,
                       "this lab runs no workload; start it with a --rate above 0");
    }
    workload_set_rate(supervisor, (int)fault->value);
    strbuf_printf(reply, "the workload publishes %lld messages per second",
                  (long long)fault->value);
    return ST_OK;
}

static enum fs_status inject_slow(struct supervisor *supervisor, const struct fault *fault,
                                  struct strbuf *reply, struct err *err)
{
    strbuf_printf(reply, "disk of %s: each write takes %lld ms longer",
                  supervisor->layout.nodes[fault->node].name, (long long)fault->value);
    return node_slow_down(supervisor, fault->node, fault->value, err);
}

/* The application stays up, so the region is sick instead of dead. */
static void inject_lose(struct supervisor *supervisor, const struct fault *fault,
                        struct strbuf *reply)
{
    const struct lab_region *region = &supervisor->layout.regions[fault->region];
    bool is_all = fault->mode == FAULT_MODE_503;
    int count = is_all ? region->node_count : region->node_count / 2 + 1;

    for (int i = region->first_node; i < region->first_node + count; i++) {
        node_end(supervisor, i, SIGKILL);
        STRBUF_PUT(reply, i == region->first_node ? "killed " : ", ",
                   supervisor->layout.nodes[i].name);
    }
    if (is_all) {
        strbuf_put(reply, "; ");
        inject_app(supervisor, fault, reply);
    }
}

enum fs_status inject_fault(struct supervisor *supervisor, const struct fault *fault,
                            struct strbuf *reply, struct err *err)
{
    switch (fault->kind) {
    case FAULT_KILL:
    case FAULT_TERM:
    case FAULT_STOP:
    case FAULT_CONT:
    case FAULT_START:
    case FAULT_REBUILD:
        return inject_nodes(supervisor, fault, reply, err);
    case FAULT_CUT:
    case FAULT_STALL:
    case FAULT_HEAL:
    case FAULT_DELAY:
    case FAULT_BANDWIDTH:
        inject_link(supervisor, fault, reply);
        return ST_OK;
    case FAULT_APP:
        inject_app(supervisor, fault, reply);
        return ST_OK;
    case FAULT_CONTROL:
        inject_control(supervisor, fault, reply);
        return ST_OK;
    case FAULT_DISK:
        return inject_disk(supervisor, fault, err);
    case FAULT_RATE:
        return inject_rate(supervisor, fault, reply, err);
    case FAULT_SLOW:
        return inject_slow(supervisor, fault, reply, err);
    case FAULT_LOSE:
        inject_lose(supervisor, fault, reply);
        return ST_OK;
    }
    return ST_OK;
}
