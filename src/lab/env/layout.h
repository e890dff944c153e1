/*
 * layout.h - the nodes, sites and ports of a lab: names and numbers only.
 *
 * A site ("place" in identifiers) is an end of a WAN link: a region, or `here`, where the console
 * runs. Regions are numbered first, then `here`.
 *
 * A lab owns LAB_BLOCK_PORTS ports on 127.0.0.1 from its base port on: eight for each node (enum
 * lab_port), then the application endpoints, their proxy ports, and the control. A lab with
 * Kubernetes owns the next block too, half of it for each cluster.
 *
 * With DNS, clients find rg1 at 127.0.1.1 and rg2 at 127.0.2.1, with the same ports on both.
 */
#ifndef FARSHORE_LAB_LAYOUT_H
#define FARSHORE_LAB_LAYOUT_H

#include <stddef.h>

#include "accounts.h"
#include "farshore/base/err.h"

#define LAB_REGIONS_MAX 3
#define LAB_PLACES_MAX (LAB_REGIONS_MAX + 2)
#define LAB_NODES_MAX 7
#define LAB_DNS_MAX 4
#define LAB_KUBE_REGIONS 2           /* rg1 and rg2 have a Kubernetes cluster */
#define LAB_KUBE_REGION_PROCESSES 14 /* five of the control plane, and three for each add-on */
#define LAB_SERVERS_MAX (LAB_NODES_MAX + LAB_DNS_MAX + LAB_KUBE_REGIONS * LAB_KUBE_REGION_PROCESSES)
#define LAB_ENDPOINTS 2 /* application endpoints: rg1 and rg2 */
#define LAB_BLOCK_PORTS 64
#define LAB_BASE_PORT 14200
#define LAB_NAME_BYTES 16
#define LAB_KEY_BYTES 64
#define LAB_PATH_BYTES 1024
#define LAB_ZONE "lab.test."         /* PowerDNS's, by its API */
#define LAB_UPDATES_ZONE "dyn.test." /* BIND's, by RFC 2136 */
#define LAB_NATS_HOST "nats.lab.test"
#define LAB_API_HOST "api.lab.test"
#define LAB_WEB_HOST "web.dyn.test"
#define LAB_TTL_S 5

enum lab_topology {
    LAB_TOPOLOGY_3_3_1,
    LAB_TOPOLOGY_3_3,
    LAB_TOPOLOGY_DOMAINS,          /* 3+3 with a JetStream domain each; rg2 is a leaf of rg1 */
    LAB_TOPOLOGY_DOMAINS_REVERSED, /* rg1 is a leaf of rg2 */
};

enum lab_port {
    LAB_PORT_CLIENT,
    LAB_PORT_MONITOR,
    LAB_PORT_ROUTE,
    LAB_PORT_GATEWAY,     /* across domains: where the hub accepts leaf nodes */
    LAB_PORT_WAN_GATEWAY, /* the proxy's, where other regions reach the gateway */
    LAB_PORT_WAN_CLIENT,  /* the proxy's, where `here` reaches the client port */
};

/* The DNS servers, in the order in which they follow the NATS servers in nodes[]. */
enum lab_dns {
    LAB_DNS_PRIMARY,   /* ns1, PowerDNS */
    LAB_DNS_SECONDARY, /* ns2, BIND */
    LAB_DNS_NODE,      /* ns3, PowerDNS on the database of ns1 */
    LAB_DNS_RESOLVER,  /* Unbound */
    LAB_DNS_API,       /* HTTP APIs of ns1 and ns3: ports, no servers */
    LAB_DNS_NODE_API,
};

enum lab_kube_port {
    LAB_KUBE_PORT_API,
    LAB_KUBE_PORT_WAN_API, /* the proxy's, where `here` reaches the API server */
    LAB_KUBE_PORT_ETCD,
    LAB_KUBE_PORT_ETCD_PEER,
};

enum lab_addon {
    LAB_ADDON_VELERO,
    LAB_ADDON_SECRETS,
    LAB_ADDON_ARGOCD,
    LAB_ADDONS,
};

/* A region, or the group "dns" of the DNS servers, which follows the regions. */
struct lab_region {
    char name[LAB_NAME_BYTES];
    const char *role; /* as in the configuration */
    int first_node;
    int node_count;
};

struct lab_node {
    char name[LAB_NAME_BYTES];
    int region;
    int replacements; /* by `fault replace`; only the supervisor knows it */
};

struct lab_layout {
    char dir[LAB_PATH_BYTES];
    char nats_server[LAB_PATH_BYTES];
    char dns_servers[LAB_PATH_BYTES]; /* the folder of scripts/dns-servers; "": no DNS */
    char kubernetes[LAB_PATH_BYTES];  /* the folder of scripts/kubernetes */
    enum lab_topology topology;
    int base_port;
    int rate_per_s;
    int extra_streams;
    int extra_accounts; /* application accounts beside APP */
    bool has_no_observer;
    bool has_operator; /* operator mode; else passwords */
    bool has_tls;
    bool is_before_2_10;     /* of nats_server; only `lab up` knows it */
    bool copies_queue;       /* the observer does, and the work queue has no mirror */
    bool has_quiet_mirrors;  /* they answer no gets, and their accounts have the import for that */
    bool keeps_names;        /* applications bind by name, and failovers keep the names */
    bool has_single_replica; /* the streams of control/orders.h */
    bool has_gate, has_watchers, has_no_tails;
    bool has_kubernetes;
    bool has_addon[LAB_ADDONS];
    /* In operator mode: the public key of SYS, then of each application account. */
    char account_keys[1 + LAB_ACCOUNTS_MAX][LAB_KEY_BYTES];
    int region_count;
    int node_count;
    int server_count; /* NATS servers, then DNS servers */
    int kube_count;   /* processes of the Kubernetes clusters, which follow the servers */
    struct lab_region regions[LAB_REGIONS_MAX + 1];
    struct lab_node nodes[LAB_SERVERS_MAX];
};

/* Fill regions and nodes for a topology; the other fields stay. */
void layout_build(struct lab_layout *layout, enum lab_topology topology);

/* Then add the DNS servers, as the region "dns" after the others. */
void layout_add_dns(struct lab_layout *layout);
bool layout_has_dns(const struct lab_layout *layout);

/* Last, add a process of a region's Kubernetes cluster, named REGION-NAME. */
void layout_add_kube_process(struct lab_layout *layout, int region, const char *name);

/* A server's server_name: rg1-n1, and rg1-n1-2 after its first replacement. */
#define LAB_SERVER_NAME_BYTES (LAB_NAME_BYTES + 16)
void layout_server_name(const struct lab_layout *layout, int node, char out[LAB_SERVER_NAME_BYTES]);

/* True for a server that starts through `farshore gate`. The arbiter has no streams. */
bool layout_is_gated(const struct lab_layout *layout, int node);

/* True for a server with `farshore gate watch` beside it. */
bool layout_is_watched(const struct lab_layout *layout, int node);

/* The rows of nodes[]: the servers and the Kubernetes processes. */
int layout_process_count(const struct lab_layout *layout);

/* The value of --topology; false for an unknown one. */
bool layout_parse_topology(const char *text, enum lab_topology *out);
const char *layout_topology_text(enum lab_topology topology);

/* How many JetStreams the lab has: one in each region across domains, else one. */
int layout_jetstreams(const struct lab_layout *layout);

/* Does the account have the applications that name their streams? */
bool layout_has_apps(const struct lab_layout *layout, int account);

/* True if leaf nodes join the regions, and each region is a JetStream domain. */
bool layout_has_domains(const struct lab_layout *layout);

/* Across domains: the region that accepts the other's leaf node connections. */
int layout_hub(const struct lab_layout *layout);

/* The JetStream domain of a region; NULL in a super-cluster. */
const char *layout_domain(const struct lab_layout *layout, int region);

/* The number of application accounts. */
int layout_account_count(const struct lab_layout *layout);

/* How the servers identify an account, also LAB_SYSTEM_ACCOUNT: its public key, else its name. */
const char *layout_account_key(const struct lab_layout *layout, int account);

/* The workload's messages a second in an account. Every origin gets the same rate. */
int layout_account_rate(const struct lab_layout *layout, int account);

int layout_port_count(const struct lab_layout *layout);
int layout_node_port(const struct lab_layout *layout, int node, enum lab_port port);
int layout_endpoint_port(const struct lab_layout *layout, int region);
int layout_endpoint_wan_port(const struct lab_layout *layout, int region);
int layout_control_port(const struct lab_layout *layout);
const char *layout_dns_name(enum lab_dns which); /* "ns1" */
int layout_dns_port(const struct lab_layout *layout, enum lab_dns which);
int layout_kube_port(const struct lab_layout *layout, int region, enum lab_kube_port port);

/* Each add-on has eight ports in each region; number is 0 to 7. */
int layout_addon_port(const struct lab_layout *layout, int region, enum lab_addon addon,
                      int number);

/* The address at which a region's gates and watchers reach the LAB_PORT_WAN_CLIENT of other regions. */
void layout_exit_address(int region, char out[LAB_NAME_BYTES]);

/* A region's public address and ports, to which DNS points. Only with DNS. */
void layout_address(int region, char out[LAB_NAME_BYTES]);
int layout_public_port(const struct lab_layout *layout, int node_of_region);
int layout_public_api_port(const struct lab_layout *layout);

/* The sites after the regions: `here`, then the clients, whose links no fault can name. */
int layout_here(const struct lab_layout *layout);
int layout_users(const struct lab_layout *layout);
const char *layout_place_name(const struct lab_layout *layout, int place);

/* -1 when there is none of that name. Nodes include DNS and Kubernetes processes. */
int layout_find_region(const struct lab_layout *layout, const char *name);
int layout_find_place(const struct lab_layout *layout, const char *name);
int layout_find_node(const struct lab_layout *layout, const char *name);

/* Write and read DIR/lab.conf, by which the supervisor and later commands know the lab. */
enum fs_status layout_save(const struct lab_layout *layout, struct err *err);
enum fs_status layout_load(const char *dir, struct lab_layout *layout, struct err *err);

#endif
