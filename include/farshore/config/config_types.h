/*
 * config_types.h - what a configuration holds once it is parsed.
 *
 * Owner: everything hangs on the arena of struct config; config_destroy() wipes and frees it.
 * Source: docs/reference/configuration.md; the tables of keys are in config_schema.c.
 */
#ifndef FARSHORE_CONFIG_CONFIG_TYPES_H
#define FARSHORE_CONFIG_CONFIG_TYPES_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/config/config_login.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/formats/names_probe.h"
#include "farshore/core/views/accept.h"

#define CONFIG_MAX_BYTES (1024 * 1024)
#define CONFIG_MAX_DEPTH 32 /* with aliases written out */
#define CONFIG_MAX_ANCHORS 256
#define CONFIG_MAX_ALIAS_BYTES (1024 * 1024) /* total size of expanded aliases */
#define CONFIG_MAX_EXPANSIONS 1024           /* values with ${NAME} */
#define CONFIG_MAX_TEXT 1024                 /* bytes of one value */
#define CONFIG_MAX_ROWS 256
#define CONFIG_MAX_REGIONS 16
#define CONFIG_MAX_PROBES 16      /* per region, and for controls; a verdict lists no more */
#define CONFIG_MAX_STEP_VALUES 16 /* headers, or variables, of one step */
#define CONFIG_MAX_STEP_NAME 48
#define CONFIG_MAX_WEBHOOKS 16
#define CONFIG_MAX_WEBHOOK_HEADERS 16
#define CONFIG_MAX_PROBLEMS 100

struct config_operator {
    struct config_place place;
    struct config_login sys;
    struct config_list app; /* struct config_login: one for each application account */
};

struct config_nats {
    struct config_place place;
    struct config_list urls; /* const char * */
    const char *context;     /* a nats CLI context instead of urls */
    struct config_place context_place;
    struct config_tls tls;
    struct config_login view;
    struct config_list observe; /* struct config_login: one for each application account */
    struct config_operator operator_login;
};

/* The timing of a probe or control; config_parse() fills in defaults. */
struct config_timing {
    int64_t interval_ns, timeout_ns, slow_ns;
};

/* A probe's target: url or tcp. The places show whether a key was given, even with a bad value. */
struct config_ways {
    const char *url, *tcp;
    struct config_place url_place, tcp_place;
};

struct config_probe {
    struct config_place place;
    const char *name;
    struct config_ways ways;
    const char *pin, *expect_text;
    int64_t expect; /* 0: any of 200 to 399 */
    struct config_timing timing;
    bool is_third_party;
};

struct config_region {
    struct config_place place;
    const char *name;
    unsigned role;          /* enum region_role */
    const char *tag;        /* of its servers, in a stretch cluster; NULL none */
    const char *domain;     /* its JetStream domain, where leaf nodes join the regions; NULL none */
    const char *aws_region; /* or "none"; NULL not given */
    struct config_nats nats;
    struct config_list probes;       /* struct config_probe */
    struct config_list service_urls; /* const char *: for the gates and the observer */
};

struct config_control {
    struct config_place place;
    const char *name;
    struct config_ways ways;
    struct config_timing timing;
};

struct config_verdict {
    struct config_place place;
    int64_t hold_ns, clear_ns;
    struct config_list accept; /* const char * */
};

struct config_gate {
    struct config_place place;
    int64_t self_fence_ns;    /* 0: watchers do not fence their servers */
    const char *lock_account; /* its key; NULL: not given */
};

struct config_objectives {
    struct config_place place;
    int64_t api_rto_ns, stream_rto_ns, rpo_ns, lag_warn_ns;
    struct config_list accept_loss; /* const char *: account/stream */
};

struct config_cost {
    struct config_place place;
    const char *per_gb;   /* for config_price_micros(); NULL none */
    const char *currency; /* NULL none */
};

struct config_lock {
    struct config_place place;
    const char *region; /* NULL: the standby */
};

/* An HTTP header or an environment variable of a step. */
struct config_step_value {
    struct config_place place;
    const char *name;
    const char *value; /* NULL: it is the secret */
    struct config_secret secret;
    const char *scheme; /* "Bearer"; NULL none */
};

struct config_step_http {
    struct config_place place; /* line 0: the step is no HTTP call */
    unsigned method;           /* index into config_http_methods */
    const char *url;           /* NULL: it is the secret */
    struct config_place url_place;
    struct config_secret secret_url;
    struct config_list headers; /* struct config_step_value */
    const char *body, *ca_file;
    int64_t expect; /* 0: any of 200 to 299 */
};

/* One of the team's own steps: a command, an HTTP call or an approval. */
struct config_step {
    struct config_place place;
    const char *name, *undo;
    unsigned phase; /* enum custom_phase */
    int64_t timeout_ns;
    struct config_list command, verify; /* const char * */
    struct config_place command_place, verify_place, approval_place;
    struct config_list env; /* struct config_step_value */
    struct config_step_http http;
    const char *approval; /* what the second person is asked; NULL: it is no approval */
};

struct custom_step;

/* The steps of one verb. config_steps.h has look-ups. */
struct config_steps {
    struct config_list list;           /* struct config_step */
    const struct custom_step *planned; /* one for each; NULL unless the file is valid */
};

/* The sections `switchover` and `failback`. */
struct config_move {
    struct config_place place;
    struct config_steps steps;
};

struct config_accept {
    struct config_place place;
    struct accept_entry entry;
    struct config_place limit_place;
};

struct config_failover {
    struct config_place place;
    bool keeps_names;
    struct config_place keep_names_place; /* line 0: not given */
    int64_t max_sequence_gap;
    struct config_list priority;    /* const char *: account/stream */
    struct config_list accept;      /* struct config_accept */
    const char *accept_two_regions; /* the team's reason; NULL: not accepted */
    struct config_steps steps;
};

struct config_copies {
    struct config_place place;
    struct config_list archives;                  /* const char *: account/mirror */
    struct config_list auto_mirror;               /* const char *: account/stream */
    struct config_list auto_mirror_may_take_jobs; /* const char *: account/stream */
    struct config_list read_from_mirrors;         /* const char *: account/stream */
    int64_t auto_mirror_share;                    /* percent of each limit of an account */
    int64_t keep_deleted_ns;
    int64_t repair_interval_ns; /* 0: the observer repairs nothing */
    int64_t repair_max_erase;
};

struct config_link {
    struct config_place place;
    int64_t mbit_per_s;    /* in each direction; 0: not given */
    int64_t catchup_bytes; /* the servers' max_outstanding_catchup; 0: not given */
};

struct config_verify {
    struct config_place place;
    const char *publish_subject; /* NULL: nothing is published */
};

struct config_recording {
    struct config_place place;
    const char *folder; /* NULL: the one of this user's state */
    int64_t keep_ns, size_bytes;
};

struct config_endpoint {
    struct config_place place;
    const char *url, *aws_region;
};

struct config_routing_control {
    struct config_place place;
    const char *region, *arn;
};

struct config_provider {
    struct config_place place;
    const char *name, *url, *zone, *key_name;
    unsigned type; /* for provider_traits_at() */
    const char *key_algorithm;
    struct config_list command;  /* const char *: the program of type exec, and its arguments */
    int64_t timeout_ns;          /* of one run of it; 0 not given */
    struct config_list peers;    /* const char * */
    struct config_list switches; /* const char *: health checks that are inverted to flip */
    struct config_list servers;  /* const char *: name servers, instead of discovered ones */
    bool is_private;             /* only resolvers inside its networks answer for the zone */
    const char *txt_prefix, *txt_suffix, *txt_wildcard; /* of external-dns's TXT registry; NULL */
    struct config_secret key, secret;

    struct config_list endpoints;        /* struct config_endpoint */
    struct config_list routing_controls; /* struct config_routing_control */
    const char *ca_file;
    const char *aws_profile, *aws_region;
    const char *aws_credentials; /* "container", "instance" or NULL */
    bool is_stripped;            /* for a wallboard: it must not look for credentials either */
};

struct config_target {
    struct config_place place;
    const char *region;
    struct config_list values; /* const char * */
};

enum config_record_type {
    CONFIG_RECORD_A,
    CONFIG_RECORD_AAAA,
    CONFIG_RECORD_CNAME
};

struct config_record {
    struct config_place place;
    const char *name, *provider;
    struct config_place provider_place;
    unsigned type;              /* enum config_record_type; config_record_types has the names */
    struct config_list targets; /* struct config_target */
};

struct config_dns {
    struct config_place place;
    struct config_list resolvers; /* const char * */
    struct config_list providers; /* struct config_provider */
    struct config_list records;   /* struct config_record */
};

struct config_kube_cluster {
    struct config_place place;
    const char *region;
    const char *context;         /* the read-only identity */
    const char *operate_context; /* NULL: nothing can be changed in this cluster */
    const char *kubeconfig;      /* NULL: the section's */
};

struct config_kube_replicas {
    struct config_place place;
    const char *workload; /* NAMESPACE/NAME */
    int64_t count;
};

struct config_velero {
    struct config_place place; /* line 0: not given, and the defaults apply */
    const char *namespace;
    const char *schedule; /* NULL: any backup counts */
    int64_t objective_ns; /* greatest age of the last good backup */
};

struct config_argocd_destination {
    struct config_place place;
    const char *cluster; /* its name or URL in Argo CD */
    const char *region;
};

struct config_argocd {
    struct config_place place; /* line 0: not given, and the defaults apply */
    const char *namespace;
    struct config_list applications; /* const char *; empty: all of them */
    struct config_list destinations; /* struct config_argocd_destination */
    struct config_kube_cluster hub;  /* Argo CD's own cluster; its context is NULL if it has none */
};

/* Used only if it has clusters; then every default is filled in. config_kube.h has look-ups. */
struct config_kubernetes {
    struct config_place place;
    const char *kubeconfig;        /* NULL: $KUBECONFIG, else ~/.kube/config */
    struct config_list clusters;   /* struct config_kube_cluster */
    struct config_list namespaces; /* const char *; empty: no workload is watched */
    struct config_list replicas;   /* struct config_kube_replicas */
    struct config_list steps;      /* const char * */
    struct config_place clusters_place, namespaces_place, steps_place;
    int64_t interval_ns, timeout_ns, ready_timeout_ns, autoscaler_hold_ns;
    const char *nack; /* NAMESPACE/NAME of its Deployment; NULL none */
    struct config_velero velero;
    struct config_argocd argocd;
};

enum webhook_type {
    WEBHOOK_JSON,
    WEBHOOK_SLACK,
    WEBHOOK_PAGERDUTY,
};

struct config_webhook_header {
    struct config_place place;
    const char *name;
    struct config_secret value;
};

struct config_webhook {
    struct config_place place;
    const char *name;
    unsigned type; /* enum webhook_type */
    struct config_secret url, routing_key;
    struct config_list headers; /* struct config_webhook_header */
    struct config_list events;  /* const char *; empty: all */
    unsigned min_severity;      /* index into config_webhook_severities */
    struct config_place events_place, min_severity_place;
    int64_t timeout_ns;
    const char *ca_file;
};

struct config_notifications {
    struct config_place place;
    struct config_list webhooks; /* struct config_webhook */
};

struct config_chunk;
struct config_expansion;

struct config {
    struct config_place place;
    int64_t version;
    const char *name;    /* the deployment's name; never NULL after config_parse() */
    bool has_name;       /* the file gives it */
    const char *on_call; /* shown on the wallboard; NULL if not given */
    const char *path;    /* the file; NULL for a bare text */
    int64_t interval_ns;
    bool has_mouse, has_no_bell; /* of the console */
    unsigned write_probes;       /* enum write_mode */
    bool has_no_system_account;  /* every login is in an application account */
    struct config_nats nats;     /* shared settings; config_parse() copies them into the regions */
    struct config_list regions;  /* struct config_region */
    struct config_list controls; /* struct config_control */
    struct config_verdict verdict;
    struct config_gate gate;
    struct config_objectives objectives;
    struct config_failover failover;
    struct config_move switchover, failback;
    struct config_copies copies;
    struct config_link link;
    struct config_lock lock;
    struct config_verify verify;
    struct config_recording recording;
    struct config_cost cost;
    struct config_dns dns;
    struct config_kubernetes kubernetes;
    struct config_notifications notifications;
    struct config_place inline_secret; /* the first one; line 0 none */
    bool expands_env;
    const struct config_expansion *expansions; /* see config_written() */
    struct config_chunk *chunks;
};

#endif
