/*
 * write_impl.h - the parts of the write probe. Private to feeds.
 *
 * Bridge   everything travels to the loop with its connection's inbox as `via` or `source`. An answer
 *          is an EVT_WRITE whose subject is its probe's number and whose rtt_ns is the moment it came;
 *          a denial one whose subject is the denied one; a connection's account one whose subject is
 *          WRITE_ACCOUNT_TOKEN.
 */
#ifndef FARSHORE_SRC_FEEDS_WRITE_IMPL_H
#define FARSHORE_SRC_FEEDS_WRITE_IMPL_H

#include "write_state.h"

#define WRITE_ACCOUNT_TOKEN "account" /* in an inbox it is followed by a connection's index */

/* ---- write_account.c ---- */

/* The connection is up: establish its account. */
void write_account_begin(struct write_conn *conn);

/* Repeat the requests that are unanswered. */
void write_account_tick(struct write_probe *probe, int64_t now_ns);

/*
 * Read a reply to USER.INFO or CONNZ. Thread: nats.c's.
 *
 * number   what follows WRITE_ACCOUNT_TOKEN in the reply's subject.
 * Returns  the connection that it is about; NULL none. out's key is "" when USER.INFO names none.
 */
struct write_conn *write_account_read(struct write_conn *conn, const char *number,
                                      const struct nats_message *message, struct account_id *out);

/* key NULL: the server does not answer USER.INFO. */
void write_account_answered(struct write_conn *conn, const char *key);

/* The connection may not publish USER.INFO, or as a view CONNZ. */
void write_account_denied(struct write_conn *conn);

/* Is the slot's subject this connection's to probe? */
bool write_may_probe(const struct write_conn *conn, int slot);

/* ---- write_ask.c ---- */

uint64_t write_hash(const char *account_key, const char *subject);

/* Was a probe of this subject stored, or of so many that no subject is probed any more? */
bool write_is_stopped(const struct write_probe *probe, uint64_t hash);

/* Send what is due in this step. */
void write_ask_due(struct write_probe *probe);

/* Close the windows that are over. */
void write_close_windows(struct write_probe *probe);

/* A probe is open no more; 0 is fine. */
void write_close_one(struct write_probe *probe, struct write_state *state);

/* A probe did not leave: no sample. Said once while the connection seems to be up. */
void write_note_unsent(struct write_conn *conn);

/* ---- write_reply.c ---- */

struct nats_conn_handler write_handler(struct write_conn *conn);

/* The bridge's sink: answers become what they say, the rest passes. */
void write_pass(void *context, const struct event *event);

/* Report a result with the connection's region and account; rtt_ns -1 none, texts NULL none. */
void write_tell(const struct write_conn *conn, int slot, struct evt_write found);

/*
 * Is the connection's login known to be of the subject's account? Else the finding says nothing,
 * and that is noted once.
 */
bool write_is_proven(struct write_conn *conn, int slot, const char *finding);

/* Say it, unless it was the last that this connection said. */
void write_note(struct write_conn *conn, enum severity severity, const char *text);

#endif
