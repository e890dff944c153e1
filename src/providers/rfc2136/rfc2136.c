/*
 * rfc2136.c - any DNS server that accepts TSIG-signed updates: BIND, PowerDNS, Knot …
 *
 * How:   an update has the old values as prerequisites, so the server compares and writes all sets
 *        atomically. Reads query the same server, signed and without recursion, so that the answer
 *        that resolves a lost reply cannot be forged.
 * Rules: an update uses TCP, which shows whether it was sent. A short one falls back to UDP if TCP
 *        cannot connect. Queries are retried, but an update never is.
 * See:   dns_write.c, tsig.c, dns_call.c; docs/reference/dns-providers.md "RFC 2136";
 *        tests/integration/dns/provider_rfc2136.py
 */
#include <stdio.h>
#include <string.h>

#include <openssl/rand.h>

#include "dns_call.h"
#include "dns_write.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/wall_clock.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"
#include "providers/zone_text.h"
#include "tsig.h"

#define CONNECT_NS (2 * NS_PER_S)
#define ANSWER_NS (10 * NS_PER_S)
#define QUERY_NS (1500 * NS_PER_MS) /* until a query is retried */
#define QUERY_TRIES 3
#define DATAGRAM_MOST_BYTES 512
#define SNAPSHOT_MOST_BYTES ((size_t)64 << 20)

/* One request and what came back. */
struct exchange {
    struct strbuf message, answer;
    struct tsig tsig;
    struct dns_line line;
    uint16_t id;
    uint16_t tsig_error;
    enum tsig_result signature;
    struct wire_reader header;
    bool is_sent;           /* something of it may have reached the server */
    enum dns_transport way; /* the transport of the last answered query */
};

static enum fs_status check(const struct provider_options *options, struct err *err)
{
    char host[256];
    char port[8];
    struct err why = {0};
    const char *what = NULL;
    if (dns_host_of(options->url, host, port, &why) != ST_OK) {
        what = why.text;
    } else if (options->zone == NULL || options->zone[0] == '\0') {
        what = "zone is missing";
    } else if (options->key.fetch == NULL) {
        what = "key is missing";
    }
    return what == NULL ? ST_OK : err_set(err, ST_INVALID, "provider %s: %s", options->name, what);
}

/* ---- one exchange ---- */

static void begin_exchange(struct exchange *exchange)
{
    *exchange = (struct exchange){.line = {.fd = -1}};
    strbuf_init(&exchange->message, alloc_heap());
    strbuf_init(&exchange->answer, alloc_heap());
    (void)RAND_bytes((unsigned char *)&exchange->id, sizeof(exchange->id));
}

static void end_exchange(struct exchange *exchange)
{
    dns_close(&exchange->line);
    strbuf_destroy(&exchange->message);
    strbuf_destroy(&exchange->answer);
    tsig_end(&exchange->tsig);
}

/* Sign the message; the key is fetched, and then wiped. */
static enum fs_status sign(struct provider *provider, struct exchange *exchange, struct err *err)
{
    AUTO(strbuf_destroy) struct strbuf key = {0};
    enum fs_status status = provider_fetch(provider, &provider->options.key, "key", &key, err);
    tsig_end(&exchange->tsig);
    TRY(status);
    const struct tsig_settings wish = {provider->options.key_name, provider->options.key_algorithm};
    TRY(tsig_begin(&exchange->tsig, &wish, key.text, err));
    if (!tsig_sign(&exchange->tsig, &exchange->message, wall_clock_local_ns() / NS_PER_S)) {
        return err_set(err, ST_INVALID, "provider %s: key_name is not a valid DNS name",
                       provider->options.name);
    }
    return ST_OK;
}

static enum fs_status send_message(struct provider *provider, struct exchange *exchange,
                                   enum dns_transport way, int64_t answer_ns, struct err *err)
{
    const struct provider_options *options = &provider->options;
    dns_close(&exchange->line);
    TRY(dns_open(&exchange->line, options->url, way, provider_left_ns(provider, CONNECT_NS),
                 options->is_stopping, err));
    exchange->is_sent = true;
    exchange->line.mono_end_ns = clock_mono_ns() + provider_left_ns(provider, answer_ns);
    return dns_send(&exchange->line, &exchange->message, err);
}

/* The next message that answers this one. */
static enum fs_status receive(struct exchange *exchange, struct err *err)
{
    for (;;) {
        TRY(dns_receive(&exchange->line, &exchange->answer, err));
        const struct strbuf *answer = &exchange->answer;
        if (wire_begin(&exchange->header, answer->text, answer->length) &&
            exchange->header.is_reply && exchange->header.id == exchange->id) {
            exchange->signature =
                tsig_verify(&exchange->tsig, answer->text, answer->length,
                            wall_clock_local_ns() / NS_PER_S, &exchange->tsig_error);
            return ST_OK;
        }
    }
}

/* The response code, with any TSIG problem: "NOTAUTH (BADKEY)". */
static void describe_rcode(const struct exchange *exchange, char out[64])
{
    static const char *const errors[] = {"BADSIG", "BADKEY", "BADTIME: the clocks differ"};
    char room[16];
    unsigned error = exchange->tsig_error;
    const char *word = wire_rcode_word(exchange->header.rcode, room);
    const char *more = error >= 16 && error <= 18          ? errors[error - 16]
                       : exchange->signature == TSIG_WRONG ? "the response has a wrong signature"
                       : exchange->signature == TSIG_NONE  ? "not signed"
                                                           : NULL;
    snprintf(out, 64, more != NULL ? "%s (%s)" : "%s", word, more);
}

/* Does the server reject the key? It then sets a TSIG error, or sends an unsigned refusal. */
static bool is_key_rejected(const struct exchange *exchange)
{
    return exchange->tsig_error != 0 ||
           (exchange->signature == TSIG_NONE &&
            (exchange->header.rcode == WIRE_NOTAUTH || exchange->header.rcode == WIRE_REFUSED));
}

/* ---- reading ---- */

/* Query over UDP, and over TCP after a truncated answer or for the last try. */
static enum fs_status query_server(struct provider *provider, struct exchange *exchange,
                                   const char *name, uint16_t type, struct err *err)
{
    struct err why = {0};
    TRY(provider_pause(provider, err));
    enum dns_transport way = exchange->way;
    enum fs_status status = ST_OK;
    for (int i = 0; i < QUERY_TRIES; i++) {
        err_reset(&why);
        if (!dns_begin(&exchange->message, exchange->id, DNS_QUERY, name, type)) {
            return err_set(err, ST_INVALID, "%s is not a valid DNS name", name);
        }
        status = sign(provider, exchange, err);
        TRY(status);
        status = send_message(provider, exchange, way, QUERY_NS, &why);
        if (status == ST_OK) {
            status = receive(exchange, &why);
        }
        if (status == ST_AGAIN || (status == ST_OK && !exchange->header.is_cut)) {
            break;
        }
        way = status == ST_OK || i == QUERY_TRIES - 2 ? DNS_BY_TCP : way;
    }
    if (status != ST_OK) {
        return err_set(err, status == ST_AGAIN ? ST_AGAIN : ST_TIMEOUT, "provider %s: %s",
                       provider->options.name, why.text);
    }
    exchange->way = way; /* later queries skip UDP if it failed */
    return ST_OK;
}

/* Is the answer signed and authoritative? */
static enum fs_status check_answer(const struct provider *provider, const struct exchange *exchange,
                                   const char *name, struct err *err)
{
    char words[64];
    unsigned rcode = exchange->header.rcode;
    bool is_result = rcode == WIRE_NOERROR || rcode == WIRE_NXDOMAIN;
    enum fs_status status = ST_TIMEOUT;
    if (is_key_rejected(exchange)) {
        status = ST_REFUSED;
    } else if (exchange->signature == TSIG_FINE) {
        if (is_result && exchange->header.is_authoritative) {
            return ST_OK;
        }
        status =
            is_result || rcode == WIRE_REFUSED || rcode == WIRE_NOTAUTH ? ST_NOT_FOUND : status;
    }
    describe_rcode(exchange, words);
    return err_set(err, status, "provider %s: %s: %s%s", provider->options.name, name, words,
                   status == ST_NOT_FOUND ? ", the server is not authoritative for the zone" : "");
}

/* The next value in the answer that has this name and type. */
static bool next_value(struct exchange *exchange, const char *name, const char *type,
                       struct wire_record *record, char value[WIRE_NAME_BYTES])
{
    while (wire_next(&exchange->header, record)) {
        if (record->section == WIRE_ANSWER && record->type == wire_type_of(type) &&
            strcmp(record->name, name) == 0 && wire_value(&exchange->header, record, value)) {
            return true;
        }
    }
    return false;
}

/* Returns whether the set has a value. */
static bool take_set(struct exchange *exchange, const struct record_set *wanted,
                     struct set_draft *draft, size_t set)
{
    struct wire_record record;
    char value[WIRE_NAME_BYTES];
    int64_t ttl_s = -1;
    while (next_value(exchange, wanted->name, wanted->type, &record, value)) {
        draft_put(draft, set, value, strlen(value));
        ttl_s = ttl_s < 0 || record.ttl_s < ttl_s ? record.ttl_s : ttl_s;
    }
    draft_describe(draft, set, &(struct record_set){.ttl_s = ttl_s > 0 ? ttl_s : 0});
    return ttl_s >= 0;
}

/*
 * An answer from a wildcard looks like any other, but an update's prerequisites match only real records. "x.*.NAME" gets an
 * answer only if NAME does not exist: NAME hides the wildcards above it, and "*.NAME" does not match below itself (RFC 4592,
 * 2.2.1). If this query fails, the prerequisites still protect the update.
 */
static enum fs_status refuse_wildcard(struct provider *provider, struct exchange *exchange,
                                      const struct record_set *wanted, struct err *err)
{
    struct wire_record record;
    char below[WIRE_NAME_BYTES + 4];
    char value[WIRE_NAME_BYTES];
    (void)snprintf(below, sizeof(below), "x.*.%s", wanted->name);
    bool is_wildcard =
        query_server(provider, exchange, below, wire_type_of(wanted->type), NULL) == ST_OK &&
        check_answer(provider, exchange, below, NULL) == ST_OK &&
        next_value(exchange, below, wanted->type, &record, value);
    return is_wildcard ? err_set(err, ST_UNSUPPORTED,
                                 "%s: only a wildcard answers for this name. Give it a record of "
                                 "its own, or list the wildcard in `dns.records`",
                                 wanted->name)
                       : ST_OK;
}

static enum fs_status rfc2136_read(struct provider *provider, const struct record_set *wanted,
                                   size_t count, struct provider_sets *out, struct err *err)
{
    struct set_draft draft;
    struct exchange exchange;
    begin_exchange(&exchange);
    draft_begin(&draft, wanted, count);
    enum fs_status status =
        query_server(provider, &exchange, provider->options.zone, WIRE_SOA, err);
    if (status == ST_OK) {
        status = check_answer(provider, &exchange, provider->options.zone, err);
    }
    for (size_t i = 0; i < count && status == ST_OK; i++) {
        status =
            query_server(provider, &exchange, wanted[i].name, wire_type_of(wanted[i].type), err);
        if (status == ST_OK) {
            status = check_answer(provider, &exchange, wanted[i].name, err);
        }
        if (status == ST_OK) {
            provider_note_progress(provider);
        }
        if (status == ST_OK && take_set(&exchange, &wanted[i], &draft, i)) {
            status = refuse_wildcard(provider, &exchange, &wanted[i], err);
        }
    }
    end_exchange(&exchange);
    if (status == ST_OK) {
        return draft_end(&draft, out, err);
    }
    draft_drop(&draft);
    return status;
}

/* ---- the whole zone ---- */

/* The records of one message; the zone's SOA is its first and its last. */
static void put_zone(struct exchange *exchange, unsigned *soas, struct strbuf *out)
{
    struct wire_record record;
    while (*soas < 2 && wire_next(&exchange->header, &record)) {
        if (record.section == WIRE_ANSWER) {
            *soas += record.type == WIRE_SOA ? 1 : 0;
            if (*soas < 2) {
                zone_text_put(out, &exchange->header, &record);
            }
        }
    }
}

/* Append the next message of a transfer. Many servers refuse transfers to a key that may update. */
static enum fs_status take_part(const struct provider *provider, struct exchange *exchange,
                                unsigned *soas, struct strbuf *out, struct err *err)
{
    TRY(receive(exchange, err));
    if (exchange->header.rcode != WIRE_NOERROR) {
        char words[64];
        describe_rcode(exchange, words);
        return err_set(err, ST_REFUSED, "the server refuses this key a transfer of %s: %s",
                       provider->options.zone, words);
    }
    if (exchange->signature == TSIG_WRONG) {
        return check_answer(provider, exchange, "a transfer of the zone", err);
    }
    put_zone(exchange, soas, out);
    if (out->length > SNAPSHOT_MOST_BYTES) {
        return err_set(err, ST_TIMEOUT, "the zone's transfer is larger than the limit of %zu MiB",
                       SNAPSHOT_MOST_BYTES >> 20);
    }
    if (exchange->header.is_damaged || (*soas == 2 && exchange->signature != TSIG_FINE)) {
        return err_set(err, ST_TIMEOUT, "the zone's transfer is damaged or not signed");
    }
    return ST_OK;
}

static enum fs_status transfer_zone(struct provider *provider, struct strbuf *out,
                                    struct exchange *exchange, struct err *err)
{
    unsigned soas = 0;
    TRY(provider_pause(provider, err));
    (void)dns_begin(&exchange->message, exchange->id, DNS_QUERY, provider->options.zone, WIRE_AXFR);
    TRY(sign(provider, exchange, err));
    TRY(send_message(provider, exchange, DNS_BY_TCP, PROVIDER_SNAPSHOT_NS, err));
    while (soas < 2) {
        TRY(take_part(provider, exchange, &soas, out, err));
    }
    return ST_OK;
}

static enum fs_status rfc2136_snapshot(struct provider *provider, struct strbuf *out,
                                       struct err *err)
{
    struct exchange exchange;
    begin_exchange(&exchange);
    enum fs_status status = transfer_zone(provider, out, &exchange, err);
    end_exchange(&exchange);
    return status;
}

/* ---- changing ---- */

/* The prerequisites (RFC 2136, 2.4): these values; or no such set, and nothing that conflicts. */
static bool put_before(struct strbuf *out, const struct record_set *before)
{
    uint16_t type = wire_type_of(before->type);
    bool is_fine = true;
    for (size_t i = 0; i < before->value_count; i++) {
        is_fine = dns_put_record(out, WIRE_ANSWER, before->name, type, DNS_CLASS_IN, 0,
                                 before->values[i]) &&
                  is_fine;
    }
    if (before->value_count > 0) {
        return is_fine;
    }
    if (type == WIRE_CNAME) { /* a CNAME excludes all other records */
        return dns_put_record(out, WIRE_ANSWER, before->name, WIRE_ANY, DNS_CLASS_NONE, 0, NULL);
    }
    return dns_put_record(out, WIRE_ANSWER, before->name, type, DNS_CLASS_NONE, 0, NULL) &&
           dns_put_record(out, WIRE_ANSWER, before->name, WIRE_CNAME, DNS_CLASS_NONE, 0, NULL);
}

static bool put_after(struct strbuf *out, const struct record_set *after)
{
    uint16_t type = wire_type_of(after->type);
    bool is_fine = dns_put_record(out, WIRE_AUTHORITY, after->name, type, DNS_CLASS_ANY, 0, NULL);
    for (size_t i = 0; i < after->value_count; i++) {
        is_fine = dns_put_record(out, WIRE_AUTHORITY, after->name, type, DNS_CLASS_IN,
                                 (uint32_t)after->ttl_s, after->values[i]) &&
                  is_fine;
    }
    return is_fine;
}

static enum fs_status put_update(const struct provider *provider, struct exchange *exchange,
                                 const struct record_change *changes, size_t count, struct err *err)
{
    struct strbuf *out = &exchange->message;
    bool is_fine = dns_begin(out, exchange->id, DNS_UPDATE, provider->options.zone, WIRE_SOA);
    for (size_t i = 0; i < count; i++) {
        is_fine = put_before(out, &changes[i].before) && is_fine;
    }
    for (size_t i = 0; i < count; i++) {
        is_fine = put_after(out, &changes[i].after) && is_fine;
    }
    return is_fine ? ST_OK : err_set(err, ST_INVALID, "a name or value is not valid in DNS");
}

static enum provider_outcome outcome_of(const struct exchange *exchange)
{
    unsigned rcode = exchange->header.rcode;
    if (is_key_rejected(exchange)) {
        return PROVIDER_REFUSED;
    }
    if (exchange->signature != TSIG_FINE || rcode == WIRE_SERVFAIL) {
        return PROVIDER_UNKNOWN;
    }
    bool is_stale = rcode == WIRE_NXDOMAIN || rcode == WIRE_NXRRSET || rcode == WIRE_YXDOMAIN ||
                    rcode == WIRE_YXRRSET;
    return rcode == WIRE_NOERROR ? PROVIDER_OK : is_stale ? PROVIDER_STALE : PROVIDER_REFUSED;
}

/* Send over TCP; over UDP if no connection can be made. */
static enum fs_status send_update(struct provider *provider, struct exchange *exchange,
                                  struct err *err)
{
    struct err why = {0};
    enum fs_status status = send_message(provider, exchange, DNS_BY_TCP, ANSWER_NS, &why);
    if (status == ST_TIMEOUT && !exchange->is_sent &&
        exchange->message.length <= DATAGRAM_MOST_BYTES) {
        err_reset(&why);
        status = send_message(provider, exchange, DNS_BY_UDP, ANSWER_NS, &why);
    }
    if (status == ST_OK) {
        status = receive(exchange, &why);
    }
    exchange->is_sent = exchange->is_sent && status != ST_REFUSED; /* the UDP port is closed */
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", why.text);
}

static enum fs_status prepare_update(struct provider *provider, const struct record_change *changes,
                                     size_t count, struct exchange *exchange, struct err *err)
{
    TRY(put_update(provider, exchange, changes, count, err));
    TRY(provider_pause(provider, err));
    return sign(provider, exchange, err);
}

static enum fs_status rfc2136_write(struct provider *provider, const struct record_change *changes,
                                    size_t count, const char *note, struct provider_reply *reply,
                                    struct err *err)
{
    struct exchange exchange;
    struct err why = {0};
    char words[64];
    (void)note; /* DNS has no field for it */
    begin_exchange(&exchange);
    enum fs_status status = prepare_update(provider, changes, count, &exchange, err);
    if (status == ST_OK) {
        bool is_answered = send_update(provider, &exchange, &why) == ST_OK;
        reply->is_unsent = !exchange.is_sent;
        snprintf(reply->request, sizeof(reply->request), "%u", exchange.id);
        if (is_answered) {
            reply->outcome = outcome_of(&exchange);
            describe_rcode(&exchange, words);
            if (reply->outcome != PROVIDER_OK) {
                (void)snprintf(reply->text, sizeof(reply->text),
                               "the server answered the update of %.200s%s with %s%s",
                               changes[0].after.name, count > 1 ? " and others" : "", words,
                               reply->outcome == PROVIDER_REFUSED
                                   ? ": check the key and the server's update policy"
                                   : "");
            }
        } else {
            reply->outcome = exchange.is_sent ? PROVIDER_UNKNOWN : PROVIDER_REFUSED;
            snprintf(reply->text, sizeof(reply->text), "%s", why.text);
        }
    }
    end_exchange(&exchange);
    return status;
}

/* ---- permission ---- */

static const char *absent_value(const char *type)
{
    return strcmp(type, "A") == 0      ? "192.0.2.0"
           : strcmp(type, "AAAA") == 0 ? "2001:db8::"
                                       : "absent.invalid.";
}

/* Delete from each set a value that it does not have, on condition that it is as it was read. */
static bool put_noop_update(const struct provider *provider, struct exchange *exchange,
                            const struct record_change *changes, size_t count)
{
    struct strbuf *out = &exchange->message;
    bool is_fine = dns_begin(out, exchange->id, DNS_UPDATE, provider->options.zone, WIRE_SOA);
    for (size_t i = 0; i < count; i++) {
        is_fine = put_before(out, &changes[i].before) && is_fine;
    }
    for (size_t i = 0; i < count; i++) {
        const struct record_set *set = &changes[i].before;
        const char *value = absent_value(set->type);
        for (size_t k = 0; k < set->value_count; k++) {
            is_fine = is_fine && strcmp(set->values[k], value) != 0;
        }
        is_fine = dns_put_record(out, WIRE_AUTHORITY, set->name, wire_type_of(set->type),
                                 DNS_CLASS_NONE, 0, value) &&
                  is_fine;
    }
    return is_fine;
}

static enum fs_status send_noop_update(struct provider *provider,
                                       const struct record_change *changes, size_t count,
                                       struct exchange *exchange, struct err *err)
{
    if (!put_noop_update(provider, exchange, changes, count)) {
        return err_set(err, ST_INVALID, "no harmless update can be made for these records");
    }
    TRY(provider_pause(provider, err));
    TRY(sign(provider, exchange, err));
    return send_update(provider, exchange, err);
}

/* Servers check their update policy for each name and type, and keep the serial if nothing changes. */
static enum provider_access rfc2136_check_access(struct provider *provider,
                                                 const struct record_change *changes, size_t count,
                                                 char text[ERR_TEXT_BYTES])
{
    struct exchange exchange;
    struct err err = {0};
    char words[64];
    enum provider_access access = ACCESS_NOT_CHECKED;
    begin_exchange(&exchange);
    enum fs_status status = send_noop_update(provider, changes, count, &exchange, &err);
    if (status == ST_OK) {
        enum provider_outcome outcome = outcome_of(&exchange);
        access = outcome == PROVIDER_OK        ? ACCESS_GRANTED
                 : outcome == PROVIDER_REFUSED ? ACCESS_DENIED
                                               : ACCESS_NOT_CHECKED;
        describe_rcode(&exchange, words);
    }
    if (status != ST_OK) {
        (void)snprintf(text, ERR_TEXT_BYTES, "%s", err.text);
    } else if (access == ACCESS_GRANTED) {
        (void)snprintf(text, ERR_TEXT_BYTES, "the server accepted an update that changes nothing");
    } else {
        (void)snprintf(text, ERR_TEXT_BYTES,
                       "the server answered an update that changes nothing with %s", words);
    }
    end_exchange(&exchange);
    return access;
}

/* ---- the update as nsupdate input ---- */

static void print_before(struct strbuf *out, const struct record_set *before)
{
    for (size_t i = 0; i < before->value_count; i++) {
        strbuf_printf(out, "prereq yxrrset %s %s %s\n", before->name, before->type,
                      before->values[i]);
    }
    if (before->value_count == 0 && strcmp(before->type, "CNAME") == 0) {
        strbuf_printf(out, "prereq nxdomain %s\n", before->name);
    } else if (before->value_count == 0) {
        strbuf_printf(out, "prereq nxrrset %s %s\nprereq nxrrset %s CNAME\n", before->name,
                      before->type, before->name);
    }
}

static enum fs_status rfc2136_print(const struct provider *provider,
                                    const struct record_change *changes, size_t count, const char *,
                                    struct strbuf *out, struct err *err)
{
    char host[256];
    char port[8];
    enum fs_status status = dns_host_of(provider->options.url, host, port, err);
    strbuf_printf(out, "UPDATE %s\nserver %s %s\nzone %s\n", provider->options.url, host, port,
                  provider->options.zone);
    for (size_t i = 0; i < count; i++) {
        print_before(out, &changes[i].before);
    }
    for (size_t i = 0; i < count; i++) {
        const struct record_set *after = &changes[i].after;
        strbuf_printf(out, "update delete %s %s\n", after->name, after->type);
        for (size_t k = 0; k < after->value_count; k++) {
            strbuf_printf(out, "update add %s %lld %s %s\n", after->name, (long long)after->ttl_s,
                          after->type, after->values[k]);
        }
    }
    strbuf_put(out, "send\n");
    TRY(status);
    return strbuf_check(out, err);
}

const struct provider_driver provider_rfc2136 = {
    .traits = {.type = "rfc2136",
               .needs_url = true,
               .needs_zone = true,
               .is_zone_name = true,
               .has_tsig_key = true,
               .cas = CAS_ATOMIC,
               .settling = SETTLE_OBSERVE,
               .is_atomic = true},
    .check_options = check,
    .read = rfc2136_read,
    .snapshot = rfc2136_snapshot,
    .print = rfc2136_print,
    .write = rfc2136_write,
    .check_access = rfc2136_check_access,
};
