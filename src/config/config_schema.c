/*
 * config_schema.c - every key that a configuration may hold.
 *
 * Why:   one place says what exists, so that checking, help and tests cannot disagree.
 * How:   tables from the leaves up; C needs the inner ones first.
 * Rules: a new key is one line here and one member in config_types.h.
 * See:   docs/reference/configuration.md; config_parse.c walks these.
 */
#include "farshore/config/config_schema.h"

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/providers/provider_list.h"

#define AT(type, member) offsetof(struct type, member)

#define PROVIDER_WORD(number, name, separator) [number] = #name,
#define PROVIDER_HELP(number, name, separator) #name separator
static const char *const provider_words[] = {PROVIDER_LIST(PROVIDER_WORD)};
static const struct name_table provider_types = {provider_words, ARRAY_COUNT(provider_words)};

static const char *const record_words[] = {"A", "AAAA", "CNAME"};
const struct name_table config_record_types = {record_words, ARRAY_COUNT(record_words)};

/* Roles that a file may give; the enumeration's fourth word means "not configured". */
static const char *const role_words[] = {"primary", "standby", "arbiter"};
static const struct name_table roles = {role_words, ARRAY_COUNT(role_words)};

#define FROM(key, member, from, text)                                                              \
    {.name = key,                                                                                  \
     .kind = KIND_SECRET,                                                                          \
     .source = from,                                                                               \
     .offset = AT(config_login, member),                                                           \
     .help = text}

static const struct config_key login_keys[] = {
    FROM("user", user, SECRET_INLINE, "user name"),
    FROM("user_file", user, SECRET_FILE, "file that holds the user name"),
    FROM("user_env", user, SECRET_ENV, "variable that holds the user name"),
    FROM("user_command", user, SECRET_COMMAND, "command that prints the user name"),
    FROM("password", password, SECRET_INLINE, "password; only in a file of mode 0600"),
    FROM("password_file", password, SECRET_FILE, "file that holds the password"),
    FROM("password_env", password, SECRET_ENV, "variable that holds the password"),
    FROM("password_command", password, SECRET_COMMAND, "command that prints the password"),
    FROM("token", token, SECRET_INLINE, "token; only in a file of mode 0600"),
    FROM("token_file", token, SECRET_FILE, "file that holds the token"),
    FROM("token_env", token, SECRET_ENV, "variable that holds the token"),
    FROM("token_command", token, SECRET_COMMAND, "command that prints the token"),
    FROM("nkey_file", nkey, SECRET_FILE, "file with an nkey seed"),
    FROM("nkey_env", nkey, SECRET_ENV, "variable with an nkey seed"),
    FROM("nkey_command", nkey, SECRET_COMMAND, "command that prints an nkey seed"),
    FROM("creds_file", creds, SECRET_FILE, "creds file: JWT and seed"),
    FROM("creds_env", creds, SECRET_ENV, "variable with the text of a creds file"),
    FROM("creds_command", creds, SECRET_COMMAND, "command that prints a creds file"),
    {.name = "context",
     .kind = KIND_TEXT,
     .offset = AT(config_login, context),
     .help = "nats CLI context whose credentials and certificates are used"},
    {.name = "anonymous",
     .kind = KIND_BOOL,
     .offset = AT(config_login, is_anonymous),
     .help = "true: connect without credentials"},
};
static const struct config_map view_map = {"view", login_keys, ARRAY_COUNT(login_keys),
                                           sizeof(struct config_login)};
static const struct config_map observe_map = {"observe", login_keys, ARRAY_COUNT(login_keys),
                                              sizeof(struct config_login)};
static const struct config_map sys_map = {"sys", login_keys, ARRAY_COUNT(login_keys),
                                          sizeof(struct config_login)};
static const struct config_map app_map = {"app", login_keys, ARRAY_COUNT(login_keys),
                                          sizeof(struct config_login)};

static const struct config_key operator_keys[] = {
    {.name = "sys",
     .kind = KIND_MAP,
     .offset = AT(config_operator, sys),
     .map = &sys_map,
     .help = "login of the system account"},
    {.name = "app",
     .kind = KIND_ONE_OR_ROWS,
     .offset = AT(config_operator, app),
     .map = &app_map,
     .help = "login of each account that has streams: one, or a list"},
};
static const struct config_map operator_map = {
    "operator", operator_keys, ARRAY_COUNT(operator_keys), sizeof(struct config_operator)};

static const struct config_key tls_keys[] = {
    {.name = "ca",
     .kind = KIND_PATH,
     .offset = AT(config_tls, ca),
     .help = "PEM file with the CAs to trust"},
    {.name = "cert",
     .kind = KIND_PATH,
     .offset = AT(config_tls, cert),
     .help = "PEM file with the client's certificate"},
    {.name = "key",
     .kind = KIND_PATH,
     .offset = AT(config_tls, key),
     .help = "PEM file with its key"},
    {.name = "handshake_first",
     .kind = KIND_BOOL,
     .offset = AT(config_tls, is_first),
     .help = "true: the servers expect the TLS handshake first"},
};
static const struct config_map tls_map = {"tls", tls_keys, ARRAY_COUNT(tls_keys),
                                          sizeof(struct config_tls)};

static const struct config_key nats_keys[] = {
    {.name = "urls",
     .kind = KIND_LIST,
     .item = KIND_NATS_URL,
     .offset = AT(config_nats, urls),
     .help = "servers of this region; with no urls or context it is queried through the others"},
    {.name = "context",
     .kind = KIND_TEXT,
     .offset = AT(config_nats, context),
     .place_offset = AT(config_nats, context_place),
     .help = "a context of the nats CLI, by name or path, instead of urls"},
    {.name = "tls",
     .kind = KIND_MAP,
     .offset = AT(config_nats, tls),
     .map = &tls_map,
     .help = "certificates"},
    {.name = "view",
     .kind = KIND_MAP,
     .offset = AT(config_nats, view),
     .map = &view_map,
     .help = "read-only login that reaches the system account's monitoring, for watching"},
    {.name = "observe",
     .kind = KIND_ONE_OR_ROWS,
     .offset = AT(config_nats, observe),
     .map = &observe_map,
     .help =
         "login for the state bucket and write probes: one, or a list with one for each account"},
    {.name = "operator",
     .kind = KIND_MAP,
     .offset = AT(config_nats, operator_login),
     .map = &operator_map,
     .help = "logins that can make changes; check and plan use them only to read"},
};
static const struct config_map nats_map = {"nats", nats_keys, ARRAY_COUNT(nats_keys),
                                           sizeof(struct config_nats)};

/* The keys after `urls` and `context`, which belong to one region. */
#define REGION_ONLY_KEYS 2
static const struct config_map shared_nats_map = {"nats", nats_keys + REGION_ONLY_KEYS,
                                                  ARRAY_COUNT(nats_keys) - REGION_ONLY_KEYS,
                                                  sizeof(struct config_nats)};

#define TIMING(type, key, member, low, high, text)                                                 \
    {.name = key,                                                                                  \
     .kind = KIND_DURATION,                                                                        \
     .offset = AT(type, timing.member),                                                            \
     .least = low,                                                                                 \
     .most = high,                                                                                 \
     .help = text}
#define TIMINGS(type)                                                                              \
    TIMING(type, "interval", interval_ns, 250 * NS_PER_MS, NS_PER_MINUTE,                          \
           "how often to probe (1s)"),                                                             \
        TIMING(type, "timeout", timeout_ns, 50 * NS_PER_MS, NS_PER_MINUTE,                         \
               "how long to wait for a response (1.5s); at most two intervals"),                   \
        TIMING(type, "slow", slow_ns, NS_PER_MS, NS_PER_MINUTE,                                    \
               "a response that takes longer counts as slow (1s)")

static const struct config_key probe_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_probe, name),
     .help = "the probe's name on screens"},
    {.name = "url",
     .kind = KIND_WEB_URL,
     .offset = AT(config_probe, ways.url),
     .place_offset = AT(config_probe, ways.url_place),
     .help = "URL to request with GET; give url or tcp"},
    {.name = "tcp",
     .kind = KIND_HOST_PORT,
     .offset = AT(config_probe, ways.tcp),
     .place_offset = AT(config_probe, ways.tcp_place),
     .help = "host:port that must accept a connection; give url or tcp"},
    {.name = "expect",
     .kind = KIND_INT,
     .offset = AT(config_probe, expect),
     .least = 100,
     .most = 599,
     .help = "HTTP status of a healthy response (any of 200 to 399)"},
    {.name = "expect_text",
     .kind = KIND_TEXT,
     .offset = AT(config_probe, expect_text),
     .help = "text in the first 64 KiB of a healthy response"},
    {.name = "pin",
     .kind = KIND_ADDRESS,
     .offset = AT(config_probe, pin),
     .help = "IP address to connect to, bypassing DNS"},
    TIMINGS(config_probe),
    {.name = "third_party",
     .kind = KIND_BOOL,
     .offset = AT(config_probe, is_third_party),
     .help = "true: an outside service reports on the region; its response is no sign of life"},
};
static const struct config_map probe_map = {"probes", probe_keys, ARRAY_COUNT(probe_keys),
                                            sizeof(struct config_probe)};

static const struct config_key region_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_region, name),
     .help = "name of the region, and of its NATS cluster"},
    {.name = "role",
     .kind = KIND_WORD,
     .is_required = true,
     .offset = AT(config_region, role),
     .words = &roles,
     .help = "primary, standby or arbiter"},
    {.name = "tag",
     .kind = KIND_TEXT,
     .offset = AT(config_region, tag),
     .help = "in a stretch cluster: the server tag that the region's servers have"},
    {.name = "domain",
     .kind = KIND_TEXT,
     .offset = AT(config_region, domain),
     .help = "where leaf nodes join the regions: the region's JetStream domain"},
    {.name = "aws_region",
     .kind = KIND_NAME,
     .ignores_case = true,
     .offset = AT(config_region, aws_region),
     .help = "the AWS region that it runs in, or none; only `check` uses this"},
    {.name = "nats",
     .kind = KIND_MAP,
     .offset = AT(config_region, nats),
     .map = &nats_map,
     .help = "how to connect to the region's servers"},
    {.name = "service_urls",
     .kind = KIND_LIST,
     .item = KIND_NATS_URL,
     .offset = AT(config_region, service_urls),
     .help = "the URLs that `setup` gives to the gates and the observer, if not those of `nats`"},
    {.name = "probes",
     .kind = KIND_ROWS,
     .offset = AT(config_region, probes),
     .map = &probe_map,
     .help = "HTTP and TCP health checks of the region, at most 16"},
};
static const struct config_map region_map = {"regions", region_keys, ARRAY_COUNT(region_keys),
                                             sizeof(struct config_region)};

static const struct config_key control_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_control, name),
     .help = "the control's name on screens"},
    {.name = "tcp",
     .kind = KIND_HOST_PORT,
     .offset = AT(config_control, ways.tcp),
     .place_offset = AT(config_control, ways.tcp_place),
     .help = "host:port that responds whenever this machine's network works; give tcp or url"},
    {.name = "url",
     .kind = KIND_WEB_URL,
     .offset = AT(config_control, ways.url),
     .place_offset = AT(config_control, ways.url_place),
     .help = "a URL instead; any HTTP status counts as a response"},
    TIMINGS(config_control),
};
static const struct config_map control_map = {"controls", control_keys, ARRAY_COUNT(control_keys),
                                              sizeof(struct config_control)};

static const struct config_key verdict_keys[] = {
    {.name = "hold",
     .kind = KIND_DURATION,
     .offset = AT(config_verdict, hold_ns),
     .least = NS_PER_S,
     .help = "how long every signal must be silent before a region is DOWN (60s)"},
    {.name = "clear",
     .kind = KIND_DURATION,
     .offset = AT(config_verdict, clear_ns),
     .least = NS_PER_S,
     .help = "how long a region must be healthy before it is OK again, and a problem be gone "
             "before it ends (120s)"},
    {.name = "accept",
     .kind = KIND_LIST,
     .item = KIND_TEXT,
     .offset = AT(config_verdict, accept),
     .help = "warnings that your team accepts, as KIND or KIND/SUBJECT; a trailing * matches any "
             "suffix"},
};
static const struct config_map verdict_map = {"verdict", verdict_keys, ARRAY_COUNT(verdict_keys),
                                              sizeof(struct config_verdict)};

static const struct config_key gate_keys[] = {
    {.name = "self_fence",
     .kind = KIND_DURATION,
     .offset = AT(config_gate, self_fence_ns),
     .least = 2 * NS_PER_S,
     .help = "a watcher kills its server once its region has been cut off for this long; needs an "
             "arbiter (never)"},
    {.name = "lock_account",
     .kind = KIND_TEXT,
     .offset = AT(config_gate, lock_account),
     .help = "the key of the account that holds the lock; `setup gate "
             "config` writes it (the only account with a journal)"},
};
static const struct config_map gate_map = {"gate", gate_keys, ARRAY_COUNT(gate_keys),
                                           sizeof(struct config_gate)};

#define OBJECTIVE(key, member, text)                                                               \
    {.name = key,                                                                                  \
     .kind = KIND_DURATION,                                                                        \
     .offset = AT(config_objectives, member),                                                      \
     .least = NS_PER_S,                                                                            \
     .help = text}

static const struct config_key objective_keys[] = {
    OBJECTIVE("api_rto", api_rto_ns, "time until the applications must work again (5m)"),
    OBJECTIVE("stream_rto", stream_rto_ns, "time until writes and consumers must work again (15m)"),
    OBJECTIVE("rpo", rpo_ns, "age of the oldest message that may be lost (5m)"),
    OBJECTIVE("lag_warn", lag_warn_ns, "mirror lag above which there is a warning (3m)"),
    {.name = "accept_loss",
     .kind = KIND_LIST,
     .item = KIND_STREAM,
     .offset = AT(config_objectives, accept_loss),
     .help = "account/stream names in the primary that need no mirror; a trailing * matches any "
             "suffix"},
};
static const struct config_map objectives_map = {
    "objectives", objective_keys, ARRAY_COUNT(objective_keys), sizeof(struct config_objectives)};

#define STEPS(type)                                                                                \
    {.name = "steps",                                                                              \
     .kind = KIND_ROWS,                                                                            \
     .offset = AT(type, steps.list),                                                               \
     .map = &config_step_map,                                                                      \
     .help = "your own commands, HTTP calls and approvals in this verb's plans, at most 32"}

static const struct config_key move_keys[] = {STEPS(config_move)};
static const struct config_map switchover_map = {"switchover", move_keys, ARRAY_COUNT(move_keys),
                                                 sizeof(struct config_move)};
static const struct config_map failback_map = {"failback", move_keys, ARRAY_COUNT(move_keys),
                                               sizeof(struct config_move)};

static const struct config_key accept_keys[] = {
    {.name = "stream",
     .kind = KIND_STREAM,
     .is_required = true,
     .offset = AT(config_accept, entry.stream),
     .help = "account/stream; a trailing * matches any suffix"},
    {.name = "risk",
     .kind = KIND_WORD,
     .is_required = true,
     .offset = AT(config_accept, entry.risk),
     .words = &names_accept_risk,
     .help = "redelivery, loss, unrecoverable, empty, consumers, renamed, unmirrored-move or "
             "features"},
    {.name = "limit",
     .kind = KIND_INT,
     .offset = AT(config_accept, entry.limit),
     .place_offset = AT(config_accept, limit_place),
     .least = 1,
     .most = INT64_C(1000000000000000),
     .help = "the most messages of each stream; for redelivery, loss, unrecoverable and empty"},
    {.name = "reason",
     .kind = KIND_TEXT,
     .is_required = true,
     .offset = AT(config_accept, entry.reason),
     .help = "why this is acceptable; shown in the plan, and journaled"},
};
static const struct config_map accept_map = {
    "an accepted risk", accept_keys, ARRAY_COUNT(accept_keys), sizeof(struct config_accept)};

static const struct config_key failover_keys[] = {
    {.name = "keep_names",
     .kind = KIND_BOOL,
     .offset = AT(config_failover, keeps_names),
     .place_offset = AT(config_failover, keep_names_place),
     .help = "whether streams keep their names in the other region; without it, they do if every "
             "server of the primary has a gate"},
    {.name = "max_sequence_gap",
     .kind = KIND_INT,
     .is_always_shown = true,
     .offset = AT(config_failover, max_sequence_gap),
     .least = 0,
     .most = 10000000,
     .help =
         "the most sequences that a stream leaves unused, so that none names two messages; 0 for "
         "none (100000)"},
    {.name = "priority",
     .kind = KIND_LIST,
     .item = KIND_STREAM,
     .offset = AT(config_failover, priority),
     .help = "account/stream names that come first in every plan, in this order; a trailing * "
             "matches any suffix"},
    {.name = "accept",
     .kind = KIND_ROWS,
     .offset = AT(config_failover, accept),
     .map = &accept_map,
     .help = "known risks that need no waiver"},
    {.name = "accept_two_regions",
     .kind = KIND_TEXT,
     .offset = AT(config_failover, accept_two_regions),
     .help = "why having no third region is acceptable; ends the warning about the meta quorum "
             "while a failover would leave one that lasts"},
    STEPS(config_failover),
};
static const struct config_map failover_map = {
    "failover", failover_keys, ARRAY_COUNT(failover_keys), sizeof(struct config_failover)};

static const struct config_key copies_keys[] = {
    {.name = "archives",
     .kind = KIND_LIST,
     .item = KIND_STREAM,
     .offset = AT(config_copies, archives),
     .help = "account/mirror names that are meant to keep more than their origins, and are never "
             "repaired; a trailing * matches any suffix"},
    {.name = "auto_mirror",
     .kind = KIND_LIST,
     .item = KIND_STREAM,
     .offset = AT(config_copies, auto_mirror),
     .help = "account/stream names whose missing mirrors the observer creates, with the logins of "
             "nats.operator.app; a trailing * matches any suffix"},
    {.name = "auto_mirror_share",
     .kind = KIND_INT,
     .offset = AT(config_copies, auto_mirror_share),
     .least = 1,
     .most = 100,
     .help = "the percentage of each limit of an account that farshore's streams and the mirrors "
             "may use together; the observer creates no mirror beyond it (50)"},
    {.name = "auto_mirror_may_take_jobs",
     .kind = KIND_LIST,
     .item = KIND_STREAM,
     .offset = AT(config_copies, auto_mirror_may_take_jobs),
     .help = "across JetStream domains, account/stream names of work queues that the observer "
             "mirrors although their mirrors remove the jobs that have no consumer; a trailing * "
             "matches any suffix"},
    {.name = "read_from_mirrors",
     .kind = KIND_LIST,
     .item = KIND_STREAM,
     .offset = AT(config_copies, read_from_mirrors),
     .help = "account/stream names whose mirrors answer direct gets too, also with old or purged "
             "values; a trailing * matches any suffix"},
    {.name = "keep_deleted",
     .kind = KIND_DURATION,
     .offset = AT(config_copies, keep_deleted_ns),
     .least = NS_PER_S,
     .help = "how long farshore's mirrors keep removed messages and deleted streams, if there is "
             "space (1d)"},
    {.name = "repair_interval",
     .kind = KIND_DURATION,
     .offset = AT(config_copies, repair_interval_ns),
     .least = 5 * NS_PER_S,
     .most = 7 * 24 * 60 * NS_PER_MINUTE,
     .help =
         "how often the observer runs `farshore run repair`, with the operator's logins (never)"},
    {.name = "repair_max_erase",
     .kind = KIND_INT,
     .offset = AT(config_copies, repair_max_erase),
     .least = 0,
     .most = INT32_MAX,
     .help =
         "the most messages that one such run may erase; a mirror that needs more is left out (0)"},
};
static const struct config_map copies_map = {"copies", copies_keys, ARRAY_COUNT(copies_keys),
                                             sizeof(struct config_copies)};

static const struct config_key link_keys[] = {
    {.name = "mbit_per_s",
     .kind = KIND_INT,
     .offset = AT(config_link, mbit_per_s),
     .least = 1,
     .most = 1000000,
     .help =
         "the bandwidth in each direction, for the time that a plan states (what earlier copies "
         "from this machine showed)"},
    {.name = "max_outstanding_catchup",
     .kind = KIND_SIZE,
     .offset = AT(config_link, catchup_bytes),
     .least = 1024,
     .help = "the value that this setting has on every server, since none reports it; 8MiB is "
             "recommended (not set)"},
};
static const struct config_map link_map = {"link", link_keys, ARRAY_COUNT(link_keys),
                                           sizeof(struct config_link)};

static const struct config_key lock_keys[] = {
    {.name = "region",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_lock, region),
     .help = "region of the lock and state buckets (the standby)"},
};
static const struct config_map lock_map = {"lock", lock_keys, ARRAY_COUNT(lock_keys),
                                           sizeof(struct config_lock)};

static const struct config_key verify_keys[] = {
    {.name = "publish_subject",
     .kind = KIND_SUBJECT,
     .offset = AT(config_verify, publish_subject),
     .help = "accepted, and has no effect"},
};
static const struct config_map verify_map = {"verify", verify_keys, ARRAY_COUNT(verify_keys),
                                             sizeof(struct config_verify)};

static const struct config_key recording_keys[] = {
    {.name = "folder",
     .kind = KIND_PATH,
     .offset = AT(config_recording, folder),
     .help = "directory of the recordings ($XDG_STATE_HOME/farshore/recordings)"},
    {.name = "keep",
     .kind = KIND_DURATION,
     .offset = AT(config_recording, keep_ns),
     .least = 60 * NS_PER_MINUTE,
     .help = "recordings older than this are deleted (30d)"},
    {.name = "size",
     .kind = KIND_SIZE,
     .offset = AT(config_recording, size_bytes),
     .least = 16 << 20,
     .help = "limit of their total size; the oldest are deleted first (4GiB)"},
};
static const struct config_map recording_map = {
    "recording", recording_keys, ARRAY_COUNT(recording_keys), sizeof(struct config_recording)};

static const struct config_key endpoint_keys[] = {
    {.name = "url",
     .kind = KIND_WEB_URL,
     .is_required = true,
     .offset = AT(config_endpoint, url),
     .help = "URL of the cluster endpoint"},
    {.name = "aws_region",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_endpoint, aws_region),
     .help = "the endpoint's AWS region"},
};
static const struct config_map endpoint_map = {
    "endpoints", endpoint_keys, ARRAY_COUNT(endpoint_keys), sizeof(struct config_endpoint)};

static const struct config_key routing_control_keys[] = {
    {.name = "region",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_routing_control, region),
     .help = "the region that gets the traffic while the control is On"},
    {.name = "arn",
     .kind = KIND_TEXT,
     .is_required = true,
     .offset = AT(config_routing_control, arn),
     .help = "ARN of the routing control"},
};
static const struct config_map routing_control_map = {"routing_controls", routing_control_keys,
                                                      ARRAY_COUNT(routing_control_keys),
                                                      sizeof(struct config_routing_control)};

#define PROVIDER_FROM(key, member, from, text)                                                     \
    {.name = key,                                                                                  \
     .kind = KIND_SECRET,                                                                          \
     .source = from,                                                                               \
     .offset = AT(config_provider, member),                                                        \
     .help = text}

static const struct config_key provider_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_provider, name),
     .help = "name by which records refer to the provider"},
    {.name = "type",
     .kind = KIND_WORD,
     .is_required = true,
     .offset = AT(config_provider, type),
     .words = &provider_types,
     .help = PROVIDER_LIST(PROVIDER_HELP)},
    {.name = "command",
     .kind = KIND_LIST,
     .item = KIND_TEXT,
     .is_arguments = true,
     .offset = AT(config_provider, command),
     .help = "the program and its arguments, run without a shell (exec)"},
    {.name = "timeout",
     .kind = KIND_DURATION,
     .offset = AT(config_provider, timeout_ns),
     .least = NS_PER_S,
     .most = 5 * NS_PER_MINUTE,
     .help = "how long one run of the program may take (exec; 30s)"},
    {.name = "url",
     .kind = KIND_PROVIDER_URL,
     .offset = AT(config_provider, url),
     .help = "URL of the provider's API; dns://host[:port] for rfc2136"},
    {.name = "peers",
     .kind = KIND_LIST,
     .item = KIND_WEB_URL,
     .offset = AT(config_provider, peers),
     .help = "APIs of other servers on the same database (powerdns)"},
    {.name = "switches",
     .kind = KIND_LIST,
     .item = KIND_TEXT,
     .offset = AT(config_provider, switches),
     .help = "health checks that a flip inverts (route53)"},
    {.name = "endpoints",
     .kind = KIND_ROWS,
     .offset = AT(config_provider, endpoints),
     .map = &endpoint_map,
     .help = "the cluster's endpoints, in the order in which they are tried (arc)"},
    {.name = "routing_controls",
     .kind = KIND_ROWS,
     .offset = AT(config_provider, routing_controls),
     .map = &routing_control_map,
     .help = "one routing control for each region (arc)"},
    {.name = "zone",
     .kind = KIND_TEXT,
     .offset = AT(config_provider, zone),
     .help = "name of the zone, or the provider's id for it"},
    {.name = "servers",
     .kind = KIND_LIST,
     .item = KIND_RESOLVER,
     .offset = AT(config_provider, servers),
     .help = "the zone's authoritative servers, if its NS records do not name them"},
    {.name = "private",
     .kind = KIND_BOOL,
     .offset = AT(config_provider, is_private),
     .help = "true: a private zone, which is watched only through the API and `servers`"},
    {.name = "txt_prefix",
     .kind = KIND_TEXT,
     .offset = AT(config_provider, txt_prefix),
     .help = "the --txt-prefix of an external-dns that manages the zone"},
    {.name = "txt_suffix",
     .kind = KIND_TEXT,
     .offset = AT(config_provider, txt_suffix),
     .help = "the --txt-suffix of that external-dns"},
    {.name = "txt_wildcard_replacement",
     .kind = KIND_TEXT,
     .offset = AT(config_provider, txt_wildcard),
     .help = "the --txt-wildcard-replacement of that external-dns"},
    {.name = "key_name",
     .kind = KIND_TEXT,
     .offset = AT(config_provider, key_name),
     .help = "name of the TSIG key, unless its file has it (rfc2136)"},
    {.name = "key_algorithm",
     .kind = KIND_TEXT,
     .ignores_case = true,
     .offset = AT(config_provider, key_algorithm),
     .help = "algorithm of a bare TSIG secret; default hmac-sha256 (rfc2136)"},
    PROVIDER_FROM("key_file", key, SECRET_FILE, "file with the API key"),
    PROVIDER_FROM("key_env", key, SECRET_ENV, "variable with the API key"),
    PROVIDER_FROM("key_command", key, SECRET_COMMAND, "command that prints the API key"),
    PROVIDER_FROM("secret_file", secret, SECRET_FILE,
                  "file with the key's secret, such as an AWS secret access key"),
    PROVIDER_FROM("secret_env", secret, SECRET_ENV, "variable with that secret"),
    PROVIDER_FROM("secret_command", secret, SECRET_COMMAND, "command that prints that secret"),
    {.name = "ca_file",
     .kind = KIND_PATH,
     .offset = AT(config_provider, ca_file),
     .help = "PEM file with the CAs to trust for the API, instead of the system's"},
    {.name = "aws_profile",
     .kind = KIND_TEXT,
     .offset = AT(config_provider, aws_profile),
     .help = "AWS CLI profile to use when no key is given"},
    {.name = "aws_credentials",
     .kind = KIND_NAME,
     .ignores_case = true,
     .offset = AT(config_provider, aws_credentials),
     .help = "container or instance: use the role of the task, pod or EC2 instance"},
    {.name = "aws_region",
     .kind = KIND_NAME,
     .offset = AT(config_provider, aws_region),
     .help = "AWS region for STS; it also selects the partition, such as GovCloud"},
};
static const struct config_map provider_map = {
    "providers", provider_keys, ARRAY_COUNT(provider_keys), sizeof(struct config_provider)};

static const struct config_key record_keys[] = {
    {.name = "name",
     .kind = KIND_DOMAIN,
     .is_required = true,
     .offset = AT(config_record, name),
     .help = "fully qualified name; the trailing dot is optional"},
    {.name = "type",
     .kind = KIND_WORD,
     .is_required = true,
     .offset = AT(config_record, type),
     .words = &config_record_types,
     .help = "A, AAAA or CNAME"},
    {.name = "provider",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_record, provider),
     .place_offset = AT(config_record, provider_place),
     .help = "name of a provider above"},
    {.name = "targets",
     .kind = KIND_TARGETS,
     .is_required = true,
     .offset = AT(config_record, targets),
     .help = "the values for each region; a flip writes no others"},
};
static const struct config_map record_map = {"records", record_keys, ARRAY_COUNT(record_keys),
                                             sizeof(struct config_record)};

static const struct config_key dns_keys[] = {
    {.name = "resolvers",
     .kind = KIND_LIST,
     .item = KIND_RESOLVER,
     .offset = AT(config_dns, resolvers),
     .help = "resolvers to query for what clients see"},
    {.name = "providers",
     .kind = KIND_ROWS,
     .offset = AT(config_dns, providers),
     .map = &provider_map,
     .help = "the DNS providers that serve the records"},
    {.name = "records",
     .kind = KIND_ROWS,
     .offset = AT(config_dns, records),
     .map = &record_map,
     .help = "the records that a flip may change"},
};
static const struct config_map dns_map = {"dns", dns_keys, ARRAY_COUNT(dns_keys),
                                          sizeof(struct config_dns)};

static const struct config_key cluster_keys[] = {
    {.name = "region",
     .kind = KIND_NAME,
     .offset = AT(config_kube_cluster, region),
     .is_required = true,
     .help = "the region that the cluster is in"},
    {.name = "context",
     .kind = KIND_TEXT,
     .offset = AT(config_kube_cluster, context),
     .is_required = true,
     .help = "kubeconfig context with a read-only identity, for watching"},
    {.name = "operate_context",
     .kind = KIND_TEXT,
     .offset = AT(config_kube_cluster, operate_context),
     .help = "kubeconfig context that can make changes; only plans and runs load it"},
    {.name = "kubeconfig",
     .kind = KIND_PATH,
     .offset = AT(config_kube_cluster, kubeconfig),
     .help = "this cluster's kubeconfig, instead of the section's"},
};
static const struct config_map cluster_map = {"clusters", cluster_keys, ARRAY_COUNT(cluster_keys),
                                              sizeof(struct config_kube_cluster)};

static const struct config_key replicas_keys[] = {
    {.name = "workload",
     .kind = KIND_WORKLOAD,
     .offset = AT(config_kube_replicas, workload),
     .is_required = true,
     .help = "NAMESPACE/NAME of a Deployment, StatefulSet or Rollout"},
    {.name = "count",
     .kind = KIND_INT,
     .offset = AT(config_kube_replicas, count),
     .is_required = true,
     .least = 0,
     .most = 100000,
     .help = "its replicas in the region that takes over"},
};
static const struct config_map replicas_map = {
    "replicas", replicas_keys, ARRAY_COUNT(replicas_keys), sizeof(struct config_kube_replicas)};

static const struct config_key velero_keys[] = {
    {.name = "namespace",
     .kind = KIND_NAMESPACE,
     .offset = AT(config_velero, namespace),
     .help = "the namespace that Velero runs in (velero)"},
    {.name = "schedule",
     .kind = KIND_KUBE_NAME,
     .offset = AT(config_velero, schedule),
     .help = "only backups of this Schedule count (any backup)"},
    {.name = "objective",
     .kind = KIND_DURATION,
     .offset = AT(config_velero, objective_ns),
     .least = NS_PER_S,
     .help = "greatest age of the last good backup (25h)"},
};
static const struct config_map velero_map = {"velero", velero_keys, ARRAY_COUNT(velero_keys),
                                             sizeof(struct config_velero)};

static const struct config_key destination_keys[] = {
    {.name = "cluster",
     .kind = KIND_TEXT,
     .offset = AT(config_argocd_destination, cluster),
     .is_required = true,
     .help = "an Application's destination.name or destination.server"},
    {.name = "region",
     .kind = KIND_NAME,
     .offset = AT(config_argocd_destination, region),
     .is_required = true,
     .help = "the region that this cluster is in"},
};
static const struct config_map destination_map = {"destinations", destination_keys,
                                                  ARRAY_COUNT(destination_keys),
                                                  sizeof(struct config_argocd_destination)};

static const struct config_key argocd_keys[] = {
    {.name = "namespace",
     .kind = KIND_NAMESPACE,
     .offset = AT(config_argocd, namespace),
     .help = "the namespace of the Applications (argocd)"},
    {.name = "applications",
     .kind = KIND_LIST,
     .offset = AT(config_argocd, applications),
     .item = KIND_KUBE_NAME,
     .help = "the Applications to watch and act on (all)"},
    {.name = "destinations",
     .kind = KIND_ROWS,
     .offset = AT(config_argocd, destinations),
     .map = &destination_map,
     .help = "the regions of Argo CD's clusters (by the region's name, or its context's URL)"},
    {.name = "context",
     .kind = KIND_TEXT,
     .offset = AT(config_argocd, hub.context),
     .help = "read-only kubeconfig context, if Argo CD runs in a cluster of neither region"},
    {.name = "operate_context",
     .kind = KIND_TEXT,
     .offset = AT(config_argocd, hub.operate_context),
     .help = "kubeconfig context that can change Applications in that cluster"},
    {.name = "kubeconfig",
     .kind = KIND_PATH,
     .offset = AT(config_argocd, hub.kubeconfig),
     .help = "that cluster's kubeconfig, instead of the section's"},
};
static const struct config_map argocd_map = {"argocd", argocd_keys, ARRAY_COUNT(argocd_keys),
                                             sizeof(struct config_argocd)};

static const struct config_key kubernetes_keys[] = {
    {.name = "kubeconfig",
     .kind = KIND_PATH,
     .offset = AT(config_kubernetes, kubeconfig),
     .help = "kubeconfig file, or several separated by colons ($KUBECONFIG, else ~/.kube/config)"},
    {.name = "clusters",
     .kind = KIND_ROWS,
     .offset = AT(config_kubernetes, clusters),
     .is_required = true,
     .place_offset = AT(config_kubernetes, clusters_place),
     .map = &cluster_map,
     .help = "one cluster for each region that has one"},
    {.name = "namespaces",
     .kind = KIND_LIST,
     .offset = AT(config_kubernetes, namespaces),
     .item = KIND_NAMESPACE,
     .place_offset = AT(config_kubernetes, namespaces_place),
     .help = "namespaces whose workloads and ExternalSecrets are watched and acted on"},
    {.name = "interval",
     .kind = KIND_DURATION,
     .offset = AT(config_kubernetes, interval_ns),
     .least = 250 * NS_PER_MS,
     .most = 10 * NS_PER_MINUTE,
     .help = "how often to poll the API servers (10s)"},
    {.name = "timeout",
     .kind = KIND_DURATION,
     .offset = AT(config_kubernetes, timeout_ns),
     .least = 100 * NS_PER_MS,
     .most = NS_PER_MINUTE,
     .help = "how long one request may take (5s)"},
    {.name = "replicas",
     .kind = KIND_ROWS,
     .offset = AT(config_kubernetes, replicas),
     .map = &replicas_map,
     .help = "planned replicas of workloads (the primary's count as last seen)"},
    {.name = "velero",
     .kind = KIND_MAP,
     .offset = AT(config_kubernetes, velero),
     .map = &velero_map,
     .help = "Velero backups"},
    {.name = "argocd",
     .kind = KIND_MAP,
     .offset = AT(config_kubernetes, argocd),
     .map = &argocd_map,
     .help = "Argo CD Applications"},
    {.name = "nack",
     .kind = KIND_WORKLOAD,
     .offset = AT(config_kubernetes, nack),
     .help = "NAMESPACE/NAME of NACK's Deployment, which a move then stops"},
    {.name = "autoscaler_hold",
     .kind = KIND_DURATION,
     .offset = AT(config_kubernetes, autoscaler_hold_ns),
     .least = NS_PER_S,
     .help = "how long after a move an autoscaler keeps the planned replicas as its minimum (5m)"},
    {.name = "steps",
     .kind = KIND_LIST,
     .offset = AT(config_kubernetes, steps),
     .item = KIND_KUBE_STEP,
     .is_always_shown = true,
     .place_offset = AT(config_kubernetes, steps_place),
     .help = "steps of failover, switchover and failback: any of freeze, restore, sync, scale and "
             "secrets (freeze, scale, secrets)"},
    {.name = "ready_timeout",
     .kind = KIND_DURATION,
     .offset = AT(config_kubernetes, ready_timeout_ns),
     .least = NS_PER_S,
     .most = 24 * 60 * NS_PER_MINUTE,
     .help = "how long a step waits for its result, such as Ready pods (5m)"},
};
static const struct config_map kubernetes_map = {
    "kubernetes", kubernetes_keys, ARRAY_COUNT(kubernetes_keys), sizeof(struct config_kubernetes)};

static const char *const write_mode_words[] = {
    [WRITE_AUTO] = "auto", [WRITE_ALWAYS] = "always", [WRITE_NEVER] = "never"};
static const struct name_table write_modes = {write_mode_words, ARRAY_COUNT(write_mode_words)};

static const char *const webhook_words[] = {"json", "slack", "pagerduty"};
const struct name_table config_webhook_types = {webhook_words, ARRAY_COUNT(webhook_words)};

static const char *const severity_words[] = {"info", "warning", "critical"};
const struct name_table config_webhook_severities = {severity_words, ARRAY_COUNT(severity_words)};

static const char *const event_words[] = {"verdict", "blind", "run",  "return",  "dns",    "queue",
                                          "quorum",  "check", "link", "streams", "problem"};
const struct name_table config_webhook_events = {event_words, ARRAY_COUNT(event_words)};

#define SECRET_IN(type, key, member, from, text)                                                   \
    {.name = key, .kind = KIND_SECRET, .source = from, .offset = AT(type, member), .help = text}

static const struct config_key webhook_header_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_webhook_header, name),
     .help = "name of the HTTP header"},
    SECRET_IN(config_webhook_header, "value", value, SECRET_INLINE,
              "its value; only in a file of mode 0600"),
    SECRET_IN(config_webhook_header, "value_file", value, SECRET_FILE, "file that holds the value"),
    SECRET_IN(config_webhook_header, "value_env", value, SECRET_ENV,
              "variable that holds the value"),
    SECRET_IN(config_webhook_header, "value_command", value, SECRET_COMMAND,
              "command that prints the value"),
};
static const struct config_map webhook_header_map = {"a webhook's header", webhook_header_keys,
                                                     ARRAY_COUNT(webhook_header_keys),
                                                     sizeof(struct config_webhook_header)};

static const struct config_key webhook_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_webhook, name),
     .help = "name of the webhook in the log and the metrics"},
    {.name = "type",
     .kind = KIND_WORD,
     .is_required = true,
     .offset = AT(config_webhook, type),
     .words = &config_webhook_types,
     .help = "json, slack or pagerduty"},
    SECRET_IN(config_webhook, "url", url, SECRET_INLINE,
              "URL to post to; only in a file of mode 0600"),
    SECRET_IN(config_webhook, "url_file", url, SECRET_FILE, "file that holds the URL"),
    SECRET_IN(config_webhook, "url_env", url, SECRET_ENV, "variable that holds the URL"),
    SECRET_IN(config_webhook, "url_command", url, SECRET_COMMAND, "command that prints the URL"),
    SECRET_IN(config_webhook, "routing_key_file", routing_key, SECRET_FILE,
              "file that holds the integration key (pagerduty)"),
    SECRET_IN(config_webhook, "routing_key_env", routing_key, SECRET_ENV,
              "variable that holds that key"),
    SECRET_IN(config_webhook, "routing_key_command", routing_key, SECRET_COMMAND,
              "command that prints that key"),
    {.name = "headers",
     .kind = KIND_ROWS,
     .offset = AT(config_webhook, headers),
     .map = &webhook_header_map,
     .help = "further HTTP headers, at most 16"},
    {.name = "events",
     .kind = KIND_LIST,
     .item = KIND_NAME,
     .offset = AT(config_webhook, events),
     .place_offset = AT(config_webhook, events_place),
     .help = "what is posted: any of verdict, blind, run, return, dns, queue, quorum, check, "
             "link, streams and problem (all)"},
    {.name = "min_severity",
     .kind = KIND_WORD,
     .offset = AT(config_webhook, min_severity),
     .place_offset = AT(config_webhook, min_severity_place),
     .words = &config_webhook_severities,
     .help = "info, warning or critical (json: info; slack: warning; pagerduty: critical)"},
    {.name = "timeout",
     .kind = KIND_DURATION,
     .offset = AT(config_webhook, timeout_ns),
     .least = 100 * NS_PER_MS,
     .most = 5 * NS_PER_MINUTE,
     .help = "how long one request may take (10s)"},
    {.name = "ca_file",
     .kind = KIND_PATH,
     .offset = AT(config_webhook, ca_file),
     .help = "PEM file with the CAs to trust, instead of the system's"},
};
static const struct config_map webhook_map = {"a webhook", webhook_keys, ARRAY_COUNT(webhook_keys),
                                              sizeof(struct config_webhook)};

static const struct config_key notifications_keys[] = {
    {.name = "webhooks",
     .kind = KIND_ROWS,
     .offset = AT(config_notifications, webhooks),
     .map = &webhook_map,
     .help = "the webhooks, at most 16"},
};
static const struct config_map notifications_map = {"notifications", notifications_keys,
                                                    ARRAY_COUNT(notifications_keys),
                                                    sizeof(struct config_notifications)};

static const struct config_key cost_keys[] = {
    {.name = "per_gb",
     .kind = KIND_PRICE,
     .offset = AT(config_cost, per_gb),
     .help = "the price of sending 1 GB (10^9 bytes) to another region; without it, only bytes are "
             "shown"},
    {.name = "currency",
     .kind = KIND_NAME,
     .offset = AT(config_cost, currency),
     .help = "a label for the price, such as USD"},
};
static const struct config_map cost_map = {"cost", cost_keys, ARRAY_COUNT(cost_keys),
                                           sizeof(struct config_cost)};

#define SECTION(key, member, table, text)                                                          \
    {.name = key, .kind = KIND_MAP, .offset = AT(config, member), .map = &(table), .help = text}

static const struct config_key top_keys[] = {
    {.name = "version",
     .kind = KIND_INT,
     .is_required = true,
     .offset = AT(config, version),
     .least = 1,
     .most = 1,
     .help = "version of this file's format: 1"},
    {.name = "name",
     .kind = KIND_TEXT,
     .offset = AT(config, name),
     .help = "the deployment's name on screens (the file's name), and in phrases (none)"},
    {.name = "expand_env",
     .kind = KIND_BOOL,
     .offset = AT(config, expands_env),
     .help = "true: ${NAME} in a value is replaced by that environment variable (false)"},
    {.name = "on_call",
     .kind = KIND_TEXT,
     .offset = AT(config, on_call),
     .help = "who is on call, for the wallboard"},
    {.name = "mouse",
     .kind = KIND_BOOL,
     .offset = AT(config, has_mouse),
     .help = "true: the console uses the mouse, as with --mouse (false)"},
    {.name = "no_bell",
     .kind = KIND_BOOL,
     .offset = AT(config, has_no_bell),
     .help = "true: no bell, as with --no-bell (false)"},
    {.name = "interval",
     .kind = KIND_DURATION,
     .offset = AT(config, interval_ns),
     .least = 250 * NS_PER_MS,
     .most = NS_PER_MINUTE,
     .help = "how often to poll the servers (1s)"},
    {.name = "write_probes",
     .kind = KIND_WORD,
     .offset = AT(config, write_probes),
     .words = &write_modes,
     .help = "auto: unless an MQTT client could receive one; always; or never (auto)"},
    {.name = "no_system_account",
     .kind = KIND_BOOL,
     .offset = AT(config, has_no_system_account),
     .help = "true: watch through the application accounts' own JetStream API (false)"},
    SECTION("nats", nats, shared_nats_map,
            "TLS settings and logins of every region without its own"),
    {.name = "regions",
     .kind = KIND_ROWS,
     .is_required = true,
     .offset = AT(config, regions),
     .map = &region_map,
     .help = "the regions, at most 16"},
    {.name = "controls",
     .kind = KIND_ROWS,
     .offset = AT(config, controls),
     .map = &control_map,
     .help = "checks of this machine's own network, at most 16"},
    SECTION("verdict", verdict, verdict_map, "waiting times before a verdict changes"),
    SECTION("gate", gate, gate_map, "what the watcher beside each server does"),
    SECTION("objectives", objectives, objectives_map, "the recovery objectives"),
    SECTION("failover", failover, failover_map, "how streams change region"),
    SECTION("switchover", switchover, switchover_map,
            "what a switchover does beside moving streams"),
    SECTION("failback", failback, failback_map, "what a failback does beside moving streams"),
    SECTION("copies", copies, copies_map,
            "how mirrors follow their origins' limits, purges and deletes"),
    SECTION("link", link, link_map, "the network between the regions"),
    SECTION("lock", lock, lock_map, "the lock that allows one run at a time"),
    SECTION("verify", verify, verify_map, "how a promotion is verified"),
    SECTION("recording", recording, recording_map,
            "what consoles, wallboards and observers record"),
    SECTION("notifications", notifications, notifications_map,
            "where the observer posts verdict changes and runs"),
    SECTION("cost", cost, cost_map, "the price of data transfer between regions"),
    SECTION("dns", dns, dns_map, "DNS providers, records and resolvers"),
    {.name = "kubernetes",
     .kind = KIND_MAP,
     .only_with = "clusters",
     .map = &kubernetes_map,
     .offset = AT(config, kubernetes),
     .help = "the regions' Kubernetes clusters; ignored without `clusters`"},
};
const struct config_map config_schema = {"the file", top_keys, ARRAY_COUNT(top_keys),
                                         sizeof(struct config)};
