/*
 * event.h - everything that happens, as typed values.
 *
 * Only events change the model (model_apply). The recorder writes them, and replay reads them. An
 * event is plain data: numbers and borrowed strings.
 *
 * - Strings are NUL-terminated and sanitized (base/text.h); NULL means absent. They are valid only
 *   until the call that received the event returns.
 * - Only the bus sets seq, mono_ns and at_ns. mono_ns orders events; at_ns is for display.
 * - A server is identified by its name (the peer id is a hash of it), and a stream by its account
 *   and name. Both are unique only within a JetStream domain.
 * - A configured region is the NATS cluster of the same name. `cluster` holds the region, even if
 *   that is a tag or a single server.
 *
 * See:   docs/develop/architecture.md "Events".
 */
#ifndef FARSHORE_CORE_EVENT_H
#define FARSHORE_CORE_EVENT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/events_account_api.h"
#include "farshore/core/events/events_applications.h"
#include "farshore/core/events/events_dns.h"
#include "farshore/core/events/events_handover.h"
#include "farshore/core/events/events_kube.h"
#include "farshore/core/events/events_probe.h"
#include "farshore/core/events/events_problem.h"
#include "farshore/core/events/events_run.h"
#include "farshore/core/events/events_server.h"
#include "farshore/core/events/events_session.h"
#include "farshore/core/events/events_source.h"
#include "farshore/core/events/events_stream.h"
#include "farshore/core/events/events_transfer.h"
#include "farshore/core/events/events_watcher.h"

/*
 * Every event type: its enum name; its body, `struct evt_BODY` and the member `u.BODY`; and the source
 * that describes and applies it, source_NAME.c in src/core/events. A source's types are adjacent.
 * The numbers are not stored anywhere.
 */
/* clang-format off */
#define EVENT_LIST \
    EVENT(EVT_START, start, session)                   /* which program, which config */        \
    EVENT(EVT_SETTINGS, settings, session)             /* the numbers that the rules need */    \
    EVENT(EVT_TICK, tick, session)                     /* time passed */                        \
    EVENT(EVT_DROP, drop, session)                     /* something was dropped */              \
    EVENT(EVT_NOTE, note, session)                     /* a message for the operator */         \
    EVENT(EVT_KEY, key, session)                       /* a key and what it meant */            \
    EVENT(EVT_RESIZE, resize, session)                 /* the terminal's size */                \
    EVENT(EVT_FAULT, fault, session)                   /* a fault injected into the lab */      \
    EVENT(EVT_ACCOUNT_USAGE, account_usage, accounts)  /* an account's limits and usage */      \
    EVENT(EVT_ACCOUNT_STORAGE, account_storage, accounts) /* the same, as a server lists it */  \
    EVENT(EVT_ACCOUNT_EXPIRY, account_expiry, accounts) /* when an account's JWT expires */     \
    EVENT(EVT_CLOSED_CLIENT, closed_client, closed_clients) /* refused logins, slow consumers */ \
    EVENT(EVT_REGION, region, regions)                 /* a region of the config */             \
    EVENT(EVT_CONN, conn, regions)                     /* our connection to a region changed */ \
    EVENT(EVT_ASK, ask, regions)                       /* a request to a region's servers */    \
    EVENT(EVT_WINDOW, window, regions)                 /* its reply window closed */            \
    EVENT(EVT_PACE, pace, regions)                     /* a request's interval changed */  \
    EVENT(EVT_VERDICT, verdict, regions)               /* a verdict changed, and its inputs */  \
    EVENT(EVT_SERVER, server, servers)                 /* a server replied */                   \
    EVENT(EVT_STATS, stats, servers)                   /* a server's load (STATSZ, VARZ) */     \
    EVENT(EVT_BYE, bye, servers)                       /* SHUTDOWN or LAMEDUCK */               \
    EVENT(EVT_REPLICA, replica, servers)               /* a server is named as a replica */     \
    EVENT(EVT_GATEWAY, gateway, servers)               /* one connection of a GATEWAYZ reply */ \
    EVENT(EVT_GATEWAYS, gateways, servers)             /* that reply is complete */             \
    EVENT(EVT_GATEWAY_CONFIG, gateway_config, servers) /* a server has a configured gateway */  \
    EVENT(EVT_WIRING, wiring, wiring)                  /* what a server is configured to join */ \
    EVENT(EVT_PEER_LINK, peer_link, wiring)            /* a peer in a LEAFZ or ROUTEZ reply */  \
    EVENT(EVT_PEER_LINKS, peer_links, wiring)          /* that reply is complete */             \
    EVENT(EVT_COST, cost, transfer)                    /* the price of data transfer */         \
    EVENT(EVT_GATEWAY_TLS, gateway_tls, transfer)      /* a gateway connection uses TLS */      \
    EVENT(EVT_WATCHER, watcher, watchers)              /* a watcher's report */                 \
    EVENT(EVT_WATCHER_POLL, watcher_poll, watchers)    /* a poll of the watchers has ended */   \
    EVENT(EVT_META_PEER, meta_peer, meta)              /* a peer, as the meta leader sees it */ \
    EVENT(EVT_META, meta, meta)                        /* a server's view; follows its peers */ \
    EVENT(EVT_META_LOG, meta_log, meta)                /* whether its meta log is empty */      \
    EVENT(EVT_STREAM, stream, streams)                 /* one replica's state of a stream */    \
    EVENT(EVT_MIRROR, mirror, streams)                 /* a mirror's view of its origin */      \
    EVENT(EVT_STREAM_CONFIG, stream_config, streams)   /* one server's config of a stream */    \
    EVENT(EVT_STREAMS, streams, streams)               /* a JSZ reply is complete */            \
    EVENT(EVT_ADVISORY, advisory, streams)             /* leader elected, quorum lost */        \
    EVENT(EVT_CONSUMER, consumer, consumers)           /* a durable consumer of an origin */    \
    EVENT(EVT_ACCOUNT_API, account_api, account_api)   /* the state of an account's own API */  \
    EVENT(EVT_REACH, reach, account_api)               /* whether a region's streams respond */ \
    EVENT(EVT_SOURCE, source, sourcing)                /* one source of a stream */             \
    EVENT(EVT_PAST_SOURCE, past_source, sourcing)      /* the same, from another process */     \
    EVENT(EVT_PROBE_CONFIG, probe_config, probes)      /* a probe or control of the config */   \
    EVENT(EVT_PROBE, probe, probes)                    /* what a probe found */                 \
    EVENT(EVT_WRITE, write, probes)                    /* what a write probe found */           \
    EVENT(EVT_DNS_RECORD, dns_record, dns)             /* a record's target in one region */    \
    EVENT(EVT_DNS_SERVER, dns_server, dns)             /* a server that is queried for it */    \
    EVENT(EVT_DNS_ANSWER, dns_answer, dns)             /* that server's answer */               \
    EVENT(EVT_DNS_OWNER, dns_owner, dns)               /* whether external-dns owns it */       \
    EVENT(EVT_KUBE_CONFIG, kube_config, kube)          /* the Kubernetes settings */            \
    EVENT(EVT_KUBE_CLUSTER, kube_cluster, kube)        /* a cluster of the config */            \
    EVENT(EVT_KUBE_REPLICAS, kube_replicas, kube)      /* a configured replica count */         \
    EVENT(EVT_KUBE_API, kube_api, kube)                /* an API server's health check */       \
    EVENT(EVT_KUBE_LIST, kube_list, kube)              /* a list ended */                       \
    EVENT(EVT_KUBE_GONE, kube_gone, kube)              /* an object was deleted */              \
    EVENT(EVT_KUBE_NODE, kube_node, kube)              /* a node */                             \
    EVENT(EVT_KUBE_WORKLOAD, kube_workload, kube)      /* a Deployment or StatefulSet */        \
    EVENT(EVT_KUBE_BACKUP, kube_backup, kube)          /* a Velero Backup */                    \
    EVENT(EVT_KUBE_LOCATION, kube_location, kube)      /* a BackupStorageLocation */            \
    EVENT(EVT_KUBE_APP, kube_app, kube)                /* an Argo CD Application */             \
    EVENT(EVT_KUBE_SECRET, kube_secret, kube)          /* an ExternalSecret */                  \
    EVENT(EVT_KUBE_GATEWAY, kube_gateway, kube)        /* an Istio Gateway */                   \
    EVENT(EVT_KUBE_MANAGED, kube_managed, kube)        /* a NACK Stream or DNSEndpoint */       \
    EVENT(EVT_KUBE_SCHEDULE, kube_schedule, kube)      /* a Velero Schedule */                  \
    EVENT(EVT_KUBE_RESTORE, kube_restore, kube)        /* a Velero Restore */                   \
    EVENT(EVT_KUBE_SECRET_STORE, kube_secret_store, kube) /* a SecretStore */                   \
    EVENT(EVT_RUN, run, runs)                          /* a run began or ended */               \
    EVENT(EVT_STEP, step, runs)                        /* the state of one of its steps */      \
    EVENT(EVT_LOCK, lock, runs)                        /* who has the lock */                   \
    EVENT(EVT_RUN_TOTALS, run_totals, runs)            /* of another process's run */           \
    EVENT(EVT_MOVE, move, runs)                        /* a move that is unfinished */          \
    EVENT(EVT_PREVIEW, preview, preview)               /* why NEXT's plan cannot run */         \
    EVENT(EVT_STREAM_END, stream_end, moved)           /* where a fenced stream ended */        \
    EVENT(EVT_PAST_RETURN, past_return, moved)         /* a return, from another process */     \
    EVENT(EVT_ACKNOWLEDGED, acknowledged, moved)       /* an operator has dealt with its harm */ \
    EVENT(EVT_APPLICATIONS, applications, applications) /* the move that they are compared across */ \
    EVENT(EVT_CLIENT, client, applications)            /* a region's connections of one name */ \
    EVENT(EVT_READERS, readers, applications)          /* ordered consumers, or a source */     \
    EVENT(EVT_APPLICATION_LIST, application_list, applications) /* all of them were listed */   \
    EVENT(EVT_PAST_APPLICATION, past_application, applications) /* one, from another process */ \
    EVENT(EVT_EDGE, edge, applications)                /* a region's edges of one name */       \
    EVENT(EVT_EDGE_COPIES, edge_copies, applications)  /* what copies an origin */              \
    EVENT(EVT_EDGE_LIST, edge_list, applications)      /* all edges were listed */              \
    EVENT(EVT_PAST_EDGE, past_edge, applications)      /* either, from another process */       \
    EVENT(EVT_PAST_INCIDENT, past_incident, incident)  /* its stages, from another process */   \
    EVENT(EVT_OBSERVER, observer, observer)            /* the observer's heartbeat */           \
    EVENT(EVT_OUTAGE, outage, outage)                  /* a region's shared time of death */    \
    EVENT(EVT_OUTAGE_LOSS, outage_loss, outage)        /* a stream's shared loss */             \
    EVENT(EVT_PROBLEM, problem, problems)              /* one that the observer has found */    \
    EVENT(EVT_HARM, harm, harms)                       /* a lasting problem began or ended */   \
    EVENT(EVT_RECORDER, recorder, recorder)            /* the health of this recording */       \
    EVENT(EVT_MARK, mark, recorder)                    /* a moment that the operator marked */  \
    EVENT(EVT_SCREEN, screen, recorder)                /* what the operator chose to see */     \
    EVENT(EVT_SHOWN, shown, recorder)                  /* a frame left for the terminal */      \
    EVENT(EVT_PAST, past, handover)                    /* a region, from another process */     \
    EVENT(EVT_PAST_SERVER, past_server, handover)      /* a server, from another process */     \
    EVENT(EVT_PAST_STREAM, past_stream, handover)      /* an origin, from another process */    \
    EVENT(EVT_UNSEEN_STREAM, unseen_stream, handover)  /* only the meta leader has listed it */
/* clang-format on */

enum event_type {
#define EVENT(type, body, source) type,
    EVENT_LIST
#undef EVENT
        EVENT_TYPES,
};

struct event {
    uint64_t seq;
    int64_t mono_ns;
    int64_t at_ns;
    enum event_type type;
    union {
#define EVENT(type, body, source) struct evt_##body body;
        EVENT_LIST
#undef EVENT
    } u;
};

/* Where an event goes next: a feed posts to the bus, the bus to the recorder, then to the model. */
struct event_sink {
    void *context;
    /* The event's strings are valid only during the call. Loop thread only. */
    void (*put)(void *context, const struct event *event);
};

#endif
