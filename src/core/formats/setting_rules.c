/*
 * setting_rules.c - the table of settings that the primary and the standby may or may not differ in.
 *
 * Rules:  the order of a stream's fields is the order in which plans add them to a config, and so part of
 *         a plan's hash. Add new ones at the end.
 * Source: nats-server server/monitor.go, jetstream.go, stream.go, consumer.go and jetstream_versioning.go;
 *         nats-io/jwt account_claims.go
 * See:    include/farshore/core/formats/setting_rules.h; tests/unit/core/formats/test_setting_rules.c
 */
#include "farshore/core/formats/setting_rules.h"

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define F(...) .fields = TEXT_PARTS(__VA_ARGS__)
#define ANY(why) .match = SETTING_ANY, .text = (why)
#define CARRIED(how) .match = SETTING_CARRIED, .text = (how)
#define BY_CHECK(id, how) .match = SETTING_ELSEWHERE, .check = (id), .text = (how)
#define UNREPORTED(effect) .match = SETTING_UNREPORTED, .text = (effect)
#define MUST(kind, effect) .match = SETTING_##kind, .text = "After a failover, " effect
#define NOTE .traits = SETTING_IS_NOTE
#define BYTES .unit = SETTING_BYTES
#define TIME .unit = SETTING_NANOSECONDS

#define LIMITS "jetstream.limits"
#define JWT "decoded_jwt.nats."
#define IN_JWT .within = "decoded_jwt"
#define JWT_LIMIT IN_JWT, .unset = SETTING_UNSET_IS_ZERO

/* Fields that have the same effect share a text, and are then one problem of `check`. */
#define LARGE_MESSAGES "clients that publish large messages are refused."
#define SUBSCRIPTIONS "clients with many subscriptions cannot subscribe."
#define LOGINS "clients may be unable to log in with their present credentials."
#define TLS "clients may be unable to connect with their present TLS settings."
#define STORAGE "an account can store less, so its publishers may be refused."
#define ASSETS "an account may be unable to create or update its streams and consumers."
#define ACK_PENDING "consumers get fewer unacknowledged messages, and asking for more is refused."
#define BATCHES "batches that the primary accepts may be refused."
#define SHARING "messages and requests no longer cross between accounts."
#define USAGE "It is a counter or a current state, and no setting."

static const struct setting_rule varz[] = {
    {F("max_payload"), MUST(AT_LEAST, LARGE_MESSAGES), BYTES},
    {F("max_control_line"), BYTES,
     MUST(AT_LEAST, "clients with long subjects or large credentials are disconnected.")},
    {F("max_connect_line"), BYTES, .within = "max_connect_line",
     MUST(AT_LEAST, "clients with large credentials cannot connect.")},
    {F("max_pending"), BYTES,
     MUST(AT_LEAST, "clients that receive bursts are disconnected as slow consumers.")},
    {F("max_subscriptions"), MUST(AT_LEAST, SUBSCRIPTIONS)},
    {F("max_connections", "connections"),
     BY_CHECK("limits", "The standby's servers need room for the clients of both regions.")},
    {F("write_deadline"), MUST(AT_LEAST, "slow clients are disconnected sooner."), TIME, NOTE},
    {F("write_timeout"), MUST(SAME, "slow clients are treated differently."), NOTE},
    {F("ping_interval"), MUST(AT_LEAST, "stalled clients are disconnected sooner."), TIME, NOTE},
    {F("ping_max"), MUST(AT_LEAST, "stalled clients are disconnected sooner."), NOTE},
    {F("auth_timeout", "tls_timeout"), MUST(SAME, "clients have another time limit to connect."),
     NOTE},
    {F("auth_required", "allowed_algorithms"), MUST(SAME, LOGINS)},
    {F("trusted_operators_claim", "proxies.trusted"), MUST(COVERS, LOGINS)},
    {F("tls_required"), MUST(SAME, TLS)},
    {F("tls_verify", "tls_ocsp_peer_verify"), MUST(NOT_ADDED, TLS)},
    {F("tls_cert_not_after", "websocket.tls_cert_not_after", "mqtt.tls_cert_not_after",
       "leaf.tls_cert_not_after"),
     MUST(UNEXPIRED, "clients reject the standby's expired certificate.")},

    {F("websocket.port"), MUST(NEEDED, "WebSocket clients cannot connect.")},
    {F("websocket.no_tls"), MUST(SAME, TLS), .within = "websocket.port"},
    {F("websocket.tls_pinned_certs", "websocket.tls_ocsp_peer_verify"), MUST(NOT_ADDED, TLS),
     .within = "websocket.port"},
    {F("websocket.no_auth_user", "websocket.jwt_cookie", "websocket.tls_map"), MUST(SAME, LOGINS),
     .within = "websocket.port"},
    {F("websocket.same_origin", "websocket.allowed_origins"),
     MUST(SAME, "browsers may be refused because of their origin."), .within = "websocket.port"},
    {F("mqtt.port"), MUST(NEEDED, "MQTT clients cannot connect.")},
    {F("mqtt.tls_pinned_certs", "mqtt.tls_ocsp_peer_verify"), MUST(NOT_ADDED, TLS),
     .within = "mqtt.port"},
    {F("mqtt.no_auth_user", "mqtt.tls_map"), MUST(SAME, LOGINS), .within = "mqtt.port"},
    {F("mqtt.js_domain"), MUST(SAME, "MQTT clients do not find their sessions."),
     .within = "mqtt.port", .traits = SETTING_OF_LINK},
    {F("mqtt.ack_wait", "mqtt.max_ack_pending"), .within = "mqtt.port", NOTE,
     MUST(SAME, "new MQTT subscriptions get their messages at another pace.")},
    {F("leaf.port"), BY_CHECK("edges", "The standby needs a listener if edges are connected.")},
    {F("leaf.tls_required"), MUST(SAME, TLS), .within = "leaf.port", .traits = SETTING_OF_LINK},
    {F("leaf.tls_verify", "leaf.tls_ocsp_peer_verify"), MUST(NOT_ADDED, TLS), .within = "leaf.port",
     .traits = SETTING_OF_LINK},
    {F("leaf.remotes"), .traits = SETTING_OF_LINK,
     MUST(COVERS, "an account loses the system that it reaches as a leaf node.")},

    {F(LIMITS ".max_ack_pending"), MUST(AT_LEAST, ACK_PENDING), .within = LIMITS},
    {F(LIMITS ".max_request_batch"), MUST(AT_LEAST, "large pull requests are refused."),
     .within = LIMITS},
    {F(LIMITS ".max_duplicate_window"), .within = LIMITS, TIME,
     MUST(AT_LEAST, "streams with a long duplicate window are refused.")},
    {F(LIMITS ".max_batch_size", LIMITS ".max_batch_inflight_total"), MUST(AT_LEAST, BATCHES),
     .within = LIMITS, .unset = 1000},
    {F(LIMITS ".max_batch_inflight_per_stream"), MUST(AT_LEAST, BATCHES), .within = LIMITS,
     .unset = 50},
    {F(LIMITS ".max_batch_timeout"), MUST(AT_LEAST, BATCHES), .within = LIMITS, TIME,
     .unset = 10 * NS_PER_S},
    {F(LIMITS ".max_ha_assets"),
     BY_CHECK("limits", "The consumers that a failover creates must fit.")},
    {F(LIMITS ".default_max_consumers"), BY_CHECK("fit", "Each stream's consumers must fit.")},
    {F("jetstream.config.max_storage"),
     BY_CHECK("limits", "The standby needs space for what is stored, not the primary's size.")},
    {F("jetstream.config.max_memory"), BY_CHECK("reclaim", "Each stream in memory must fit.")},
    {F("jetstream.config.sync_always"), .within = "jetstream.config",
     MUST(NEEDED, "a power failure can lose acknowledged messages.")},
    {F("jetstream.config.sync_interval"), .within = "jetstream.config.sync_interval", TIME, NOTE,
     MUST(SAME, "messages reach the disk at another interval.")},
    {F("jetstream.config.strict"), .within = "jetstream.config", NOTE,
     MUST(NOT_ADDED, "JetStream refuses requests that have an unknown field.")},
    {F("jetstream.config.unique_tag"), .within = "jetstream.config", NOTE,
     MUST(SAME, "replicas are spread over the servers by another rule.")},
    {F("feature_flags.js_ack_fc_v2"),
     MUST(NOT_ADDED, "acks use other subjects, which permissions and imports may not allow.")},
    {F("jetstream.config.domain"), BY_CHECK("regions", "It decides the topology.")},
    {F("tags"), BY_CHECK("plan", "The standby needs the tags that a stream's placement names.")},
    {F("version"), BY_CHECK("versions", "The standby needs the features that are in use.")},
    {F("now"), BY_CHECK("clock", "Each server's clock is compared with this machine's.")},
    {F("cluster", "gateway", "system_account"),
     BY_CHECK("regions", "They join the servers, and no application uses them.")},

    {F("jetstream.cipher", "jetstream.key", "jetstream.tpm"),
     UNREPORTED("Without encryption in the standby, the mirrors are stored as plain text.")},
    {F("authorization", "no_auth_user", "default_sentinel", "tls.ca_file", "tls.verify_and_map"),
     UNREPORTED("The standby must accept the same users, with the same permissions.")},
    {F("max_sub_tokens", "no_header_support", "tls.handshake_first"),
     UNREPORTED("Clients that work with the primary may be refused.")},

    {F("server_id", "server_name", "host", "port", "ip", "connect_urls", "ws_connect_urls",
       "websocket.host", "websocket.advertise", "mqtt.host", "leaf.host"),
     ANY("Each server has its own name and address.")},
    {F("http_host", "http_port", "https_port", "http_base_path", "metadata", "config_digest",
       "config_load_time", "jetstream.config.store_dir"),
     ANY("Applications do not see it.")},
    {F("proto", "go", "git_commit", "trusted_operators_jwt", "key_algorithms",
       "jetstream.config.compress_ok"),
     ANY("It follows from the version, or repeats another field.")},
    {F("websocket.compression", "websocket.handshake_timeout", "websocket.auth_timeout",
       "mqtt.auth_timeout", "mqtt.tls_timeout", "leaf.auth_timeout", "leaf.tls_timeout",
       "leaf.write_deadline", "leaf.write_timeout"),
     ANY("Clients negotiate it, or connect again.")},
    {F("feature_flags.js_api_reply_v2", "feature_flags.js_raft_delete_range",
       "feature_flags.js_snapshot_sources"),
     ANY("It changes only how the servers talk to each other.")},
    {F("cores", "gomaxprocs", "gomemlimit"),
     ANY("It sets no limit that a client is refused by. Only a load test shows what is enough.")},
    {F("start", "uptime", "mem", "cpu", "total_connections", "routes", "remotes", "leafnodes",
       "subscriptions", "in_msgs", "in_bytes", "in_client_msgs", "in_client_bytes", "out_msgs",
       "out_bytes", "out_client_msgs", "out_client_bytes", "slow_consumers", "slow_consumer_stats",
       "stale_connections", "stale_connection_stats", "stalled_clients", "http_req_stats",
       "pinned_account_fails", "ocsp_peer_cache", "disk_io_wait_stats", "jetstream.stats",
       "jetstream.meta"),
     ANY(USAGE)},
    {0},
};

static const struct setting_rule jsz[] = {
    {F("disabled"), BY_CHECK("regions", "JetStream must run on the standby's servers.")},
    {F("meta_cluster"), BY_CHECK("quorum", "The meta group must survive the primary.")},
    {F("storage", "reserved_storage", "memory", "reserved_memory", "ha_assets"),
     BY_CHECK("limits", "The standby must stay below its limits.")},
    {F("server_id", "now", "accounts", "api", "streams", "streams_leader", "consumers",
       "consumers_leader", "messages", "bytes", "total"),
     ANY(USAGE)},
    {0},
};

static const struct setting_rule accountz[] = {
    {F("expired"), MUST(NOT_ADDED, LOGINS)},
    {F("imports", "exports"), MUST(COVERS, SHARING)},
    {F("mappings"), MUST(COVERS, "messages are no longer mapped to their subjects.")},
    {F("revoked_user"), MUST(COVERS, "users that were revoked can log in again.")},
    {F(JWT "signing_keys", JWT "authorization.auth_users", JWT "authorization.allowed_accounts"),
     MUST(COVERS, LOGINS), IN_JWT},
    {F(JWT "authorization.xkey", JWT "public_key"), MUST(SAME, LOGINS), IN_JWT},
    {F(JWT "limits.disallow_bearer", JWT "strict_signing_key_usage"), MUST(NOT_ADDED, LOGINS),
     IN_JWT},
    {F(JWT "default_permissions"), MUST(SAME, "users have other permissions."), IN_JWT},
    {F(JWT "limits.payload"), MUST(AT_LEAST, LARGE_MESSAGES), JWT_LIMIT, BYTES},
    {F(JWT "limits.subs"), MUST(AT_LEAST, SUBSCRIPTIONS), JWT_LIMIT},
    {F(JWT "limits.mem_storage", JWT "limits.disk_storage"), MUST(AT_LEAST, STORAGE), JWT_LIMIT,
     BYTES},
    {F(JWT "limits.streams", JWT "limits.consumer"), MUST(AT_LEAST, ASSETS), IN_JWT},
    {F(JWT "limits.mem_max_stream_bytes", JWT "limits.disk_max_stream_bytes"),
     MUST(AT_LEAST, ASSETS), IN_JWT, BYTES},
    {F(JWT "limits.max_bytes_required"), MUST(NOT_ADDED, ASSETS), IN_JWT},
    {F(JWT "limits.tiered_limits"), MUST(SAME, ASSETS), IN_JWT},
    {F(JWT "limits.max_ack_pending"), MUST(AT_LEAST, ACK_PENDING), IN_JWT},
    {F(JWT "limits.conn", JWT "limits.leaf"), IN_JWT, .unset = SETTING_UNSET_IS_ZERO,
     BY_CHECK("limits", "The dead region's connections count beside the new ones.")},
    {F("client_connections", "leafnode_connections"),
     BY_CHECK("limits", "They are counted against the account's limits.")},
    {F("jetstream_enabled"), BY_CHECK("coverage", "Without it, the account has no mirrors.")},
    {F("limits.max_connections", "limits.max_leafnodes"),
     UNREPORTED("In a configuration file, they need the same room as in a JWT.")},
    {F("limits.max_payload", "limits.max_subscriptions"),
     UNREPORTED("In a configuration file, they must not be lower than the primary's.")},
    {F(JWT "imports", JWT "exports", JWT "mappings", JWT "revocations", "jwt", "complete",
       "validation_result_jwt"),
     ANY("What the server has made of it is compared.")},
    {F(JWT "limits.imports", JWT "limits.exports", JWT "limits.wildcards", JWT "limits.data"),
     ANY("Servers apply it to the JWT itself, or not at all.")},
    {F("account_name", "name_tag", "tags", "issuer_key", "is_system", "update_time",
       "decoded_jwt.aud", "decoded_jwt.exp", "decoded_jwt.jti", "decoded_jwt.iat",
       "decoded_jwt.iss", "decoded_jwt.name", "decoded_jwt.nbf", "decoded_jwt.sub",
       JWT "description", JWT "info_url", JWT "tags", JWT "type", JWT "version"),
     ANY("It identifies or describes the account or its JWT.")},
    {F(JWT "trace", JWT "cluster_traffic"), ANY("Applications do not see it.")},
    {F("subscriptions", "sublist_stats", "responses"), ANY(USAGE)},
    {0},
};

static const struct setting_rule jsz_account[] = {
    {F("reserved_storage", "reserved_memory"), MUST(AT_LEAST, STORAGE), BYTES},
    {F("stream_detail"), BY_CHECK("coverage", "Each stream needs a mirror.")},
    {F("name", "id", "storage", "memory", "accounts", "ha_assets", "api"), ANY(USAGE)},
    {0},
};

static const struct setting_rule api_info[] = {
    {F("limits.max_storage", "limits.max_memory"), MUST(AT_LEAST, STORAGE), BYTES},
    {F("limits.max_streams", "limits.max_consumers"), MUST(AT_LEAST, ASSETS)},
    {F("limits.storage_max_stream_bytes", "limits.memory_max_stream_bytes"), MUST(AT_LEAST, ASSETS),
     BYTES},
    {F("limits.max_bytes_required"), MUST(NOT_ADDED, ASSETS)},
    {F("limits.max_ack_pending"), MUST(AT_LEAST, ACK_PENDING)},
    {F("tiers", "storage", "reserved_storage", "memory", "reserved_memory", "streams", "consumers"),
     BY_CHECK("limits", "What a failover adds must fit the account, or its tier.")},
    {F("type", "domain", "api"), ANY(USAGE)},
    {0},
};

#define FOLLOWED                                                                                   \
    BY_CHECK("copies", "The mirror needs the origin's value to keep the same messages.")
#define PROMOTED CARRIED("The promoted mirror gets the origin's value.")
#define READ_BACK .traits = SETTING_READ_BACK
#define RESTORED .traits = SETTING_RESTORED

static const struct setting_rule stream[] = {
    {F("max_age"), FOLLOWED, .copy = SETTING_COPY_LIMIT, READ_BACK, TIME},
    {F("max_msgs", "max_bytes", "max_msgs_per_subject"), FOLLOWED, .copy = SETTING_COPY_LIMIT,
     READ_BACK},
    {F("max_msg_size"), FOLLOWED, .copy = SETTING_COPY_SIZE, READ_BACK},
    {F("discard", "discard_new_per_subject"), FOLLOWED, .copy = SETTING_COPY_POLICY},

    {F("allow_atomic"), PROMOTED, RESTORED, .feature = {"atomic", NULL, 12, "atomic batches"}},
    {F("allow_batched"), PROMOTED, RESTORED,
     .feature = {"batched", NULL, 14, "fast batch publishing"}},
    {F("allow_msg_schedules"), PROMOTED, .feature = {"schedules", NULL, 12, "message schedules"},
     .traits = SETTING_RESTORED | SETTING_READ_BACK | SETTING_PERMANENT},
    {F("subject_delete_marker_ttl"), PROMOTED, RESTORED,
     .feature = {"markers", NULL, 11, "delete markers"}},
    {F("republish"), PROMOTED, RESTORED},
    {F("subject_transform"), PROMOTED, RESTORED,
     .feature = {"transform", NULL, 10, "a subject transform"}},
    {F("allow_msg_ttl"), FOLLOWED, .copy = SETTING_COPY_FEATURE,
     .feature = {"ttl", NULL, 11, "per-message TTLs"},
     .traits = SETTING_RESTORED | SETTING_READ_BACK | SETTING_PERMANENT},
    {F("allow_rollup_hdrs"), FOLLOWED, .copy = SETTING_COPY_FEATURE,
     .traits = SETTING_RESTORED | SETTING_READ_BACK},
    {F("no_ack"), PROMOTED, RESTORED},
    {F("subjects", "duplicate_window"), PROMOTED, .traits = SETTING_ORIGIN_ONLY},

    {F("storage"), MUST(NOT_ADDED, "a stream is in memory, and a restart loses its messages."),
     .traits = SETTING_FIXED},
    {F("persist_mode"), MUST(NOT_ADDED, "a crash can lose a stream's acknowledged messages."),
     .traits = SETTING_FIXED, .feature = {"persist-mode", "async", 12, "asynchronous persistence"}},
    {F("allow_direct"), MUST(NEEDED, "direct gets from a stream get no response.")},
    {F("deny_delete", "deny_purge"), .traits = SETTING_READ_BACK | SETTING_PERMANENT,
     MUST(NOT_ADDED, "applications cannot delete or purge a stream's messages.")},
    {F("deny_delete", "deny_purge"), NOTE,
     MUST(NEEDED, "a stream's messages can be deleted or purged.")},
    {F("num_replicas"), MUST(AT_LEAST, "a stream survives the loss of fewer servers."),
     .traits = SETTING_READ_BACK | SETTING_IS_NOTE},
    {F("compression"), MUST(NEEDED, "a stream takes more disk space."), NOTE,
     .feature = {"compression", "s2", 10, "compression"}},

    {F("name"), BY_CHECK("names", "Clients that name the stream need `failover.keep_names`.")},
    {F("retention"), BY_CHECK("retention", "Acknowledged messages must not come again.")},
    {F("max_consumers"), BY_CHECK("fit", "The origin's consumers must fit."), READ_BACK},
    {F("consumer_limits"), BY_CHECK("fit", "The origin's consumers must fit."),
     .feature = {"consumer-limits", NULL, 10, "consumer limits"}},
    {F("placement"), BY_CHECK("plan", "The standby's servers must satisfy it, or it is dropped.")},
    {F("mirror", "sealed"), BY_CHECK("coverage", "Such a stream accepts no writes.")},
    {F("sources"), BY_CHECK("coverage", "The stream must get its sources back."),
     .traits = SETTING_ORIGIN_ONLY},
    {F("first_seq"), BY_CHECK("names", "A mirror cannot have it."), .traits = SETTING_ORIGIN_ONLY,
     .feature = {"first-seq", NULL, 10, "a first sequence"}},
    {F("allow_msg_counter"),
     BY_CHECK("names", "A mirror cannot have it, so only a restore from a snapshot counts."),
     .traits = SETTING_ORIGIN_ONLY | SETTING_READ_BACK,
     .feature = {"counters", NULL, 12, "counters"}},
    {F("mirror_direct"), ANY("The servers set it from the origin's `allow_direct`."),
     .traits = SETTING_ORIGIN_ONLY},
    {F("description", "metadata", "template_owner"),
     ANY("It does not change how messages are stored or delivered.")},
    {0},
};

#define CREATED CARRIED("A failover creates the consumer with its own config.")

static const struct setting_rule consumer[] = {
    {F("name", "durable_name", "description", "metadata", "ack_wait", "max_deliver", "backoff",
       "replay_policy", "rate_limit_bps", "sample_freq", "max_waiting", "max_expires", "max_bytes",
       "deliver_subject", "deliver_group", "flow_control", "idle_heartbeat", "headers_only",
       "mem_storage", "priority_timeout"),
     CREATED},
    {F("filter_subject"), BY_CHECK("fit", "The promoted stream must have the same subjects.")},
    {F("filter_subjects"), BY_CHECK("fit", "The promoted stream must have the same subjects."),
     .feature = {"filters", NULL, 10, "several filters"}},
    {F("pause_until"), CREATED, .feature = {"pause", NULL, 11, "a pause"}},
    {F("priority_groups"), CREATED, .feature = {"priority-groups", NULL, 11, "priority groups"}},
    {F("priority_policy"), CREATED,
     .feature = {"pinning", "pinned_client", 11, "pinning to a client"}},
    {F("priority_policy"), CREATED,
     .feature = {"prioritized", "prioritized", 12, "prioritized pulls"}},
    {F("ack_policy"), BY_CHECK("fit", "A work queue needs explicit acks."),
     .feature = {"ack-flow-control", "flow_control", 14, "acks by flow control"}},
    {F("num_replicas", "max_ack_pending", "max_batch", "inactive_threshold"),
     BY_CHECK("fit", "A failover lowers it to what the standby allows.")},
    {F("deliver_policy", "opt_start_seq", "opt_start_time"),
     BY_CHECK("names", "The consumer continues at its position, with this policy if it can.")},
    {F("direct", "sourcing"),
     ANY("Only the servers' own consumers have it, and they make new ones.")},
    {0},
};

struct setting setting_first(enum setting_source source)
{
    static const struct setting_rule *const rules[SETTING_SOURCES] = {
        [SETTINGS_OF_VARZ] = varz,         [SETTINGS_OF_JSZ] = jsz,
        [SETTINGS_OF_ACCOUNTZ] = accountz, [SETTINGS_OF_JSZ_ACCOUNT] = jsz_account,
        [SETTINGS_OF_API_INFO] = api_info, [SETTINGS_OF_STREAM] = stream,
        [SETTINGS_OF_CONSUMER] = consumer};
    return (struct setting){rules[source], rules[source]->fields[0], 0};
}

void setting_next(struct setting *at)
{
    at->index++;
    if (at->rule->fields[at->index] == NULL) {
        at->rule++;
        at->index = 0;
    }
    at->field = at->rule->fields != NULL ? at->rule->fields[at->index] : NULL;
}

const char *setting_stream_field(enum setting_trait trait, size_t n)
{
    struct setting at = setting_first(SETTINGS_OF_STREAM);
    while (at.field != NULL && ((at.rule->traits & trait) == 0 || n-- > 0)) {
        setting_next(&at);
    }
    return at.field;
}
