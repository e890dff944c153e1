/*
 * js_errors.h - the `err_code` of the JetStream API's replies. No other file spells them.
 *
 * Source  nats-server, server/errors.json
 */
#ifndef FARSHORE_CORE_JS_ERRORS_H
#define FARSHORE_CORE_JS_ERRORS_H

/* The meta group and placement. */
constexpr int JS_ERR_NO_PEERS = 10005;       /* no servers are suitable for the stream */
constexpr int JS_ERR_NO_META_LEADER = 10008; /* this server knows no meta leader */
constexpr int JS_ERR_NOT_LEADER = 10009;     /* this server is not the leader */
constexpr int JS_ERR_PEERS_CHANGING = 10202; /* a change of the members is in progress */

/* Limits. */
constexpr int JS_ERR_ACCOUNT_FULL = 10002; /* the account's resources are used up */
constexpr int JS_ERR_NO_RESOURCES = 10023; /* a server's resources are used up */
constexpr int JS_ERR_MAX_CONSUMERS = 10026;
constexpr int JS_ERR_MAX_STREAMS = 10027;
constexpr int JS_ERR_NO_MEMORY = 10028;
constexpr int JS_ERR_NOT_ENABLED = 10039; /* the account has no JetStream */
constexpr int JS_ERR_NO_STORAGE = 10047;
constexpr int JS_ERR_NEEDS_MAX_BYTES = 10113; /* the account allows no stream without it */
constexpr int JS_ERR_NO_TIER = 10120;         /* the account has no limits for so many replicas */
constexpr int JS_ERR_MAX_BYTES_TOO_LARGE = 10122;

/* Streams. */
constexpr int JS_ERR_MIRROR_MSG_SIZE = 10030; /* its max_msg_size is below its origin's */
constexpr int JS_ERR_INVALID_CONFIG = 10052;
constexpr int JS_ERR_NAME_IN_USE = 10058; /* a stream of that name has another config */
constexpr int JS_ERR_NO_STREAM = 10059;
constexpr int JS_ERR_SUBJECTS_OVERLAP = 10065; /* another stream has one of the subjects */
constexpr int JS_ERR_SEALED = 10109;
constexpr int JS_ERR_PURGE_FAILED = 10110;   /* also if the stream denies purges */
constexpr int JS_ERR_STREAM_OFFLINE = 10118; /* all its replicas are offline */
constexpr int JS_ERR_MOVE_AND_SCALE = 10123; /* a move also changes retention or replicas */
constexpr int JS_ERR_MOVE_IN_PROGRESS = 10124;
constexpr int JS_ERR_RESTORE_NAME_IN_USE = 10130;
constexpr int JS_ERR_RECONFIGURING = 10226; /* the previous update is still being applied */

/* Messages. */
constexpr int JS_ERR_NO_MESSAGE = 10037;
constexpr int JS_ERR_NO_SEQUENCE = 10043;
constexpr int JS_ERR_MESSAGE_TOO_LARGE = 10054; /* the headers alone can exceed max_msg_size */
constexpr int JS_ERR_DELETE_FAILED = 10057;     /* it is gone, or the stream denies deletes */
constexpr int JS_ERR_WRONG_LAST_SEQ = 10071;    /* another write came first */
constexpr int JS_ERR_STORE_FAILED = 10077;
constexpr int JS_ERR_ID_IN_PROCESS = 10158;   /* proposed, and it may never be stored */
constexpr int JS_ERR_WRITE_IN_FLIGHT = 10164; /* as 10071, while that write is not stored */
constexpr int JS_ERR_NO_INCREMENT = 10169;    /* a counter's message lacks its header */

/* Consumers. */
constexpr int JS_ERR_NO_CONSUMER = 10014;
constexpr int JS_ERR_CONSUMER_REPLICAS = 10134; /* they differ from an interest stream's */
constexpr int JS_ERR_CONSUMER_EXISTS = 10148;
constexpr int JS_ERR_INACTIVE_THRESHOLD = 10153; /* it exceeds the stream's limit */

#endif
