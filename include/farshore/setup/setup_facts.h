/*
 * setup_facts.h - what `farshore setup` knows about a deployment: servers, accounts and streams.
 *
 * A summary of the inventory (feeds/survey.h), which holds the streams. The setup_take_*() functions
 * accept any bytes. Zero-initialise the struct and set the three region names; setup_facts_end()
 * frees it. Text is cleaned (base/text.h), except for the raw configs.
 *
 * The facts describe one JetStream. Across domains each region therefore has its own.
 */
#ifndef FARSHORE_SETUP_SETUP_FACTS_H
#define FARSHORE_SETUP_SETUP_FACTS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/config/config_login.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/guards/readiness_facts.h"

#define SETUP_NAME_BYTES 256 /* a stream name has at most 255 bytes */

struct setup_account {
    char key[ACCOUNT_BYTES], name[ACCOUNT_BYTES];
    bool has_login;               /* an operator.app login is proven to be in it */
    bool is_first;                /* of the first login: it stores farshore's own streams */
    bool has_streams;             /* according to JSZ */
    bool has_lock;                /* according to JSZ, it has farshore's lock bucket */
    struct ready_stream *streams; /* its part of the inventory */
    size_t stream_count;
    const char *info; /* its reply to $JS.API.INFO; NULL none */
    bool is_tiered;
    enum tri
        has_quiet_import; /* on every server that has loaded it; see core/formats/quiet_mirror.h */
    int64_t snapshot_bytes;          /* of its deleted streams, in the observer's files */
    char list_error[ERR_TEXT_BYTES]; /* why the streams are not all known; "" they are */
    bool lacks_subjects;             /* an application's stream may be among the unknown ones */
};

/* A JetStream server. The inventory owns the texts. */
struct setup_store {
    const char *name, *region;
    const char *tags;      /* a JSON array; may be NULL */
    int64_t free_bytes[2]; /* on disk and in memory; -1 unknown */
    int64_t limit_bytes[2];
};

struct setup_facts {
    const char *primary, *standby, *lock_region; /* borrowed; the first two may be NULL */
    bool has_no_system_account; /* set with the names: the numbers of servers are then estimates */
    const char *region,
        *domain; /* across domains, set with the names: of this JetStream; else NULL */
    struct config_list read_from_mirrors; /* set with the names: copies.read_from_mirrors */
    const struct setup_facts *far;        /* after setup_facts_join(): the other domain's */
    struct ready_facts inventory;         /* the streams of the accounts that have a login */
    const char *moves; /* the unfinished ones, as move_store_read() has them; NULL none */
    struct setup_account *accounts;
    size_t account_count;
    struct setup_store *stores;
    size_t store_count;
    struct account_id system;           /* "" if unknown */
    unsigned servers, expected_servers; /* with JetStream: responded; in the meta group */
    unsigned primary_servers, standby_servers, lock_servers; /* that responded */
    char primary_domain[SETUP_NAME_BYTES], standby_domain[SETUP_NAME_BYTES];
    char lowest_version[64], highest_version[64];  /* "" if unknown */
    char primary_version[64], standby_version[64]; /* the lowest of each; likewise */
    char login_error[ERR_TEXT_BYTES]; /* why a login's account is unknown; "" all are known */
    bool copies_queues; /* a failover keeps names, so queues can have copies instead of mirrors */
    bool is_out_of_memory;
    bool primary_has_gates, standby_has_gates; /* and, once they were asked, working watchers */
    bool primary_is_tagged; /* each of its servers declares a gate, whatever the watchers report */
};

/* Find or add an account; its name is its key until JSZ reports one. NULL without memory. */
struct setup_account *setup_account_of(struct setup_facts *facts, const char *key);

/* Take the replies to $SYS.REQ.SERVER.PING.JSZ with accounts and streams, one in each line. */
void setup_take_jsz(struct setup_facts *facts, const char *text, size_t length);

/* The decision of core/model/names_mode.h, for a command that has no model. */
bool setup_keeps_names(const struct setup_facts *facts, enum tri wanted);

/* Take a reply to $SYS.REQ.SERVER.PING.ACCOUNTZ: the system account's key, or then its name. */
void setup_take_accountz(struct setup_facts *facts, const char *reply, size_t length);

/* Take the servers' replies to ACCOUNTZ for this account, one in each line. */
void setup_take_imports(struct setup_account *account, const char *replies);

/* Take an account's reply to $JS.API.INFO. */
void setup_take_info(struct setup_facts *facts, struct setup_account *account,
                     struct json_span reply);

/* Take a page of the account's STREAM.LIST. Returns the number of its entries. */
size_t setup_take_page(struct setup_facts *facts, struct setup_account *account,
                       struct json_span page);

/* Settle the inventory, and give each account its streams. Call it again after adding one. */
void setup_facts_settle(struct setup_facts *facts);

/* Across domains: let the facts refer to the other region's, whose versions then count too. */
void setup_facts_join(struct setup_facts *facts, const struct setup_facts *far);

/* Has a JetStream server of the primary, or of the standby, responded? */
bool setup_responds(const struct setup_facts *facts, const char *region);

/* The account with a login that has the key, or else the name, of another domain's; NULL none. */
const struct setup_account *setup_find_twin(const struct setup_facts *facts,
                                            const struct setup_account *other);

bool setup_is_work_queue(const struct ready_stream *stream);

/* Is it a work queue or an interest stream? */
bool setup_is_queue(const struct ready_stream *stream);

/* Take the watchers' replies, one on each line. A region's gates count only if all its servers have one. */
void setup_take_watchers(struct setup_facts *facts, const char *replies);

/* Would gates and watchers save the origin's unreplicated messages, so that a tail mirror is optional? */
bool setup_is_gated(const struct setup_facts *facts, const struct ready_stream *origin);

/* Does the stream mirror the stream of its own account that has this name? */
bool setup_is_mirror_of(const struct ready_stream *stream, const char *name);

/* Does the stream mirror the stream that has this name in that JetStream domain? NULL: in its own. */
bool setup_is_mirror_in(const struct ready_stream *stream, const char *name, const char *domain);

/* The stream that it mirrors in another region; NULL none. */
const struct ready_stream *setup_find_origin(const struct setup_facts *facts,
                                             const struct setup_account *account,
                                             const struct ready_stream *mirror);

/* An account that has a lock bucket while the first login's has none; else NULL. */
const struct setup_account *setup_other_lock(const struct setup_facts *facts);

/* Is it a super-cluster whose version and system account allow mirrors that answer no gets? */
bool setup_supports_quiet_mirrors(const struct setup_facts *facts);

/* Are the accounts JWTs that nsc manages? */
bool setup_is_operator_mode(const struct setup_facts *facts);

void setup_facts_end(struct setup_facts *facts);

#endif
