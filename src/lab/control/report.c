/*
 * report.c - `lab status` as one JSON object, for tests, drills and the text output.
 *
 * Rules: fields are only added, never renamed.
 */
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "farshore/core/util/json_out.h"
#include "lab/env/dns.h"
#include "lab/kube/site.h"
#include "supervisor.h"

__attribute__((format(printf, 3, 4))) static void put_printf(struct json_out *out, const char *key,
                                                             const char *format, ...)
{
    char text[LAB_PATH_BYTES + 64];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    json_text(out, key, text);
}

static void put_nodes(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_open(out, "nodes", '[');
    for (int i = 0; i < layout->node_count; i++) {
        const struct lab_node *node = &layout->nodes[i];
        const struct supervised_node *state = &supervisor->nodes[i];
        char store[NODE_PATH_BYTES], server_name[LAB_SERVER_NAME_BYTES];
        layout_server_name(layout, i, server_name);
        node_store(supervisor, i, store);
        json_open(out, NULL, '{');
        json_text(out, "name", node->name);
        json_text(out, "region", layout->regions[node->region].name);
        json_text(out, "domain", layout_domain(layout, node->region));
        json_int(out, "pid", state->process.pid);
        json_text(out, "state", node_state_text(state));
        json_bool(out, "ending", state->is_ending);
        json_bool(out, "in_gate", state->is_in_gate);
        json_int(out, "watcher_pid", process_is_alive(&state->watcher) ? state->watcher.pid : 0);
        json_text(out, "server_name", server_name);
        json_text(out, "store", store);
        json_int(out, "client_port", layout_node_port(layout, i, LAB_PORT_CLIENT));
        json_int(out, "monitor_port", layout_node_port(layout, i, LAB_PORT_MONITOR));
        json_int(out, "gateway_port", layout_node_port(layout, i, LAB_PORT_GATEWAY));
        json_int(out, "wan_gateway_port", layout_node_port(layout, i, LAB_PORT_WAN_GATEWAY));
        json_int(out, "wan_client_port", layout_node_port(layout, i, LAB_PORT_WAN_CLIENT));
        put_printf(out, "log", "%s/logs/%s.log", layout->dir, node->name);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static const char *mode_text(enum fault_mode mode)
{
    switch (mode) {
    case FAULT_MODE_OK:
        return "ok";
    case FAULT_MODE_503:
        return "503";
    case FAULT_MODE_DOWN:
        return "down";
    case FAULT_MODE_FULL:
        return "full";
    }
    return "";
}

static void put_apps(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_open(out, "apps", '[');
    for (int i = 0; i < LAB_ENDPOINTS; i++) {
        const char *state = supervisor->is_app_killed[i]   ? "down"
                            : supervisor->is_app_frozen[i] ? "frozen"
                                                           : mode_text(supervisor->app_wanted[i]);
        json_open(out, NULL, '{');
        json_text(out, "region", layout->regions[i].name);
        json_text(out, "state", state);
        json_int(out, "port", layout_endpoint_port(layout, i));
        json_int(out, "wan_port", layout_endpoint_wan_port(layout, i));
        json_close(out, '}');
    }
    json_close(out, ']');
    json_open(out, "control", '{');
    json_text(out, "state", supervisor->control_mode == FAULT_MODE_OK ? "up" : "down");
    json_int(out, "port", layout_control_port(layout));
    json_close(out, '}');
}

static void put_links(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_open(out, "ways", '[');
    for (int low = 0; low < layout->region_count; low++) {
        for (int high = low + 1; high <= layout->region_count; high++) {
            const struct wan_link *link = &supervisor->wan.links[low][high];
            json_open(out, NULL, '{');
            json_text(out, "a", layout_place_name(layout, low));
            json_text(out, "b", layout_place_name(layout, high));
            json_text(out, "state", link->is_cut ? "cut" : link->is_stalled ? "stalled" : "open");
            json_int(out, "delay_ms", link->delay_ms);
            json_int(out, "bytes_per_s", link->bytes_per_s);
            json_int(out, "connections", proxy_count(supervisor->proxy, low, high));
            json_int(out, "bytes_ab", link->bytes[0]);
            json_int(out, "bytes_ba", link->bytes[1]);
            json_close(out, '}');
        }
    }
    json_close(out, ']');
}

static void put_link_faults(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    for (int low = 0; low < layout->region_count; low++) {
        for (int high = low + 1; high <= layout->region_count; high++) {
            const struct wan_link *link = &supervisor->wan.links[low][high];
            const char *a = layout_place_name(layout, low);
            const char *b = layout_place_name(layout, high);
            if (link->is_cut || link->is_stalled) {
                put_printf(out, NULL, "%s %s-%s", link->is_cut ? "cut" : "stall", a, b);
            }
            if (link->delay_ms > 0) {
                put_printf(out, NULL, "delay %s-%s %lld", a, b, (long long)link->delay_ms);
            }
            if (link->bytes_per_s > 0) {
                put_printf(out, NULL, "bandwidth %s-%s %lld", a, b, (long long)link->bytes_per_s);
            }
        }
    }
}

/* The active faults, as the arguments of `lab fault` that would inject them again. */
static void put_faults(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_open(out, "faults", '[');
    for (int i = 0; i < layout_process_count(layout); i++) {
        const struct supervised_node *node = &supervisor->nodes[i];
        if (node->state != NODE_RUNNING || node->is_ending) {
            put_printf(out, NULL, "%s %s/%s",
                       node->state == NODE_FROZEN   ? "stop"
                       : node->state == NODE_EXITED ? "exited"
                                                    : "kill",
                       layout->regions[layout->nodes[i].region].name, layout->nodes[i].name);
        }
        if (process_is_alive(&node->tracer)) {
            put_printf(out, NULL, "slow %s %lld", layout->nodes[i].name, (long long)node->slow_ms);
        }
    }
    put_link_faults(out, supervisor);
    for (int i = 0; i < LAB_ENDPOINTS; i++) {
        if (supervisor->app_wanted[i] != FAULT_MODE_OK || supervisor->is_app_killed[i]) {
            put_printf(out, NULL, "app %s %s",
                       supervisor->is_app_killed[i] ? "down" : mode_text(supervisor->app_wanted[i]),
                       layout->regions[i].name);
        }
    }
    if (supervisor->control_mode != FAULT_MODE_OK) {
        json_text(out, NULL, "control down");
    }
    for (int i = 0; i < layout->region_count; i++) {
        if (supervisor->disks[i].is_full) {
            put_printf(out, NULL, "disk full %s", layout->regions[i].name);
        }
    }
    json_close(out, ']');
}

static void put_disks(struct json_out *out, const struct supervisor *supervisor)
{
    json_open(out, "disks", '[');
    for (int i = 0; i < supervisor->layout.region_count; i++) {
        const struct disk *disk = &supervisor->disks[i];
        json_open(out, NULL, '{');
        json_text(out, "region", supervisor->layout.regions[i].name);
        json_text(out, "state", disk->is_full ? "full" : "ok");
        json_bool(out, "can_fill", disk->holder.pid > 0);
        json_text(out, "reason", disk->reason);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_workload(struct json_out *out, const struct supervisor *supervisor, int account)
{
    const struct supervised_worker *worker = &supervisor->workers[account];

    json_open(out, "workload", '{');
    json_text(out, "state", worker->helper.process.pid > 0 ? "running" : "stopped");
    json_int(out, "pid", worker->helper.process.pid);
    json_int(out, "rate", layout_account_rate(&supervisor->layout, account));
    json_int(out, "restarts", worker->restarts);
    json_uint(out, "published", worker->counts.published);
    json_uint(out, "acked", worker->counts.acked);
    json_uint(out, "consumed", worker->counts.consumed);
    json_uint(out, "errors", worker->counts.errors);
    json_raw(out, "worker", worker->last_line[0] != '\0' ? worker->last_line : "null");
    json_close(out, '}');
}

static void put_accounts(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_text(out, "auth", layout->has_operator ? "operator" : "password");
    json_bool(out, "tls", layout->has_tls);
    json_bool(out, "keep_names", layout->keeps_names);
    json_open(out, "accounts", '[');
    for (int i = 0; i < layout_account_count(layout); i++) {
        json_open(out, NULL, '{');
        json_text(out, "account", accounts_name(i));
        json_text(out, "account_key", layout_account_key(layout, i));
        json_text(out, "user", lab_accounts[i].app_user);
        put_workload(out, supervisor, i);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_observer(struct json_out *out, const struct supervisor *supervisor)
{
    const struct supervised_observer *observer = &supervisor->observer;
    const char *state = supervisor->layout.has_no_observer ? "none"
                        : observer->process.pid > 0        ? "running"
                                                           : "stopped";

    json_open(out, "observer", '{');
    json_text(out, "state", state);
    json_int(out, "pid", observer->process.pid);
    json_int(out, "restarts", observer->restarts);
    put_printf(out, "log", "%s/logs/observer.log", supervisor->layout.dir);
    put_printf(out, "recordings", "%s/logs/farshore/recordings", supervisor->layout.dir);
    json_close(out, '}');
}

static void put_dns(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_open(out, "dns", '[');
    for (int i = layout->node_count; i < layout->server_count; i++) {
        enum lab_dns which = (enum lab_dns)(i - layout->node_count);
        json_open(out, NULL, '{');
        json_text(out, "server", layout->nodes[i].name);
        json_text(out, "kind", dns_kind(which));
        json_int(out, "port", layout_dns_port(layout, which));
        json_open(out, "names", '[');
        dns_put_names(out, which);
        json_close(out, ']');
        json_int(out, "pid", supervisor->nodes[i].process.pid);
        json_text(out, "state", node_state_text(&supervisor->nodes[i]));
        if (dns_api_port(layout, which) > 0) {
            json_int(out, "api_port", dns_api_port(layout, which));
        }
        put_printf(out, "log", "%s/logs/%s.log", layout->dir, layout->nodes[i].name);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_kube_processes(struct json_out *out, const struct supervisor *supervisor,
                               int region)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_open(out, "processes", '[');
    for (int i = layout->server_count; i < layout_process_count(layout); i++) {
        if (layout->nodes[i].region == region) {
            json_open(out, NULL, '{');
            json_text(out, "name", layout->nodes[i].name);
            json_int(out, "pid", supervisor->nodes[i].process.pid);
            json_text(out, "state", node_state_text(&supervisor->nodes[i]));
            put_printf(out, "log", "%s/logs/%s.log", layout->dir, layout->nodes[i].name);
            json_close(out, '}');
        }
    }
    json_close(out, ']');
}

static void put_kubernetes(struct json_out *out, const struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    json_open(out, "kubernetes", '[');
    for (int i = 0; layout->has_kubernetes && i < LAB_KUBE_REGIONS; i++) {
        json_open(out, NULL, '{');
        json_text(out, "region", layout->regions[i].name);
        put_printf(out, "kubeconfig", "%s/" LAB_KUBE_KUBECONFIG, layout->dir);
        json_int(out, "api_port", layout_kube_port(layout, i, LAB_KUBE_PORT_API));
        json_int(out, "wan_api_port", layout_kube_port(layout, i, LAB_KUBE_PORT_WAN_API));
        json_int(out, "etcd_port", layout_kube_port(layout, i, LAB_KUBE_PORT_ETCD));
        put_kube_processes(out, supervisor, i);
        json_close(out, '}');
    }
    json_close(out, ']');
}

void report_status(const struct supervisor *supervisor, struct strbuf *text)
{
    const struct lab_layout *layout = &supervisor->layout;
    struct json_out out = json_out_object(text);

    json_text(&out, "dir", layout->dir);
    put_printf(&out, "config", "%s/farshore.yaml", layout->dir);
    json_text(&out, "nats_server", layout->nats_server);
    json_text(&out, "topology", layout_topology_text(layout->topology));
    json_int(&out, "base_port", layout->base_port);
    json_int(&out, "supervisor_pid", getpid());
    json_bool(&out, "gate", layout->has_gate);
    json_bool(&out, "usable", supervisor->is_committed);
    put_nodes(&out, supervisor);
    put_apps(&out, supervisor);
    put_links(&out, supervisor);
    put_disks(&out, supervisor);
    put_faults(&out, supervisor);
    put_workload(&out, supervisor, 0);
    put_accounts(&out, supervisor);
    put_observer(&out, supervisor);
    put_dns(&out, supervisor);
    put_kubernetes(&out, supervisor);
    json_close(&out, '}');
}
