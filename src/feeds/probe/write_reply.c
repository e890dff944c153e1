/*
 * write_reply.c - from an answer to an event that says who takes writes.
 *
 * Why:   answers and complaints come on nats.c's threads, in any order and minutes late.
 * How:   there they are decoded and put into the bridge; on the loop each finds its probe by the
 *        number in its inbox token.
 * Rules: an answer is told once; one that a later probe's answer overtook is only counted, since it
 *        would say what was so before. The callbacks touch nothing of the loop thread's.
 * See:   src/feeds/probe/write_impl.h "Bridge"; src/feeds/probe/write_decode.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "write_decode.h"
#include "write_impl.h"

#define DENIED_AGAIN_NS NS_PER_MINUTE
#define SOURCE_BYTES (WRITE_NAME_BYTES + 48)
#define LINE_BYTES 512

/* ---- things to say ---- */

void write_tell(const struct write_conn *conn, int slot, struct evt_write found)
{
    const struct write_probe *probe = conn->probe;
    bool is_own = strcmp(conn->account_key, probe->slots[slot].account_key) == 0;
    found.via = conn->name;
    found.subject = probe->slots[slot].subject;
    found.account_key = is_own ? conn->account_key : NULL;
    probe->sink.put(probe->sink.context, &(struct event){.type = EVT_WRITE, .u.write = found});
}

void write_note(struct write_conn *conn, enum severity severity, const char *text)
{
    char source[SOURCE_BYTES];
    uint64_t hash = hash_finish(hash_text(HASH_SEED, text)) | 1;
    if (conn->note == hash || conn->is_view) { /* the feed reports the faults of the view login */
        return;
    }
    conn->note = hash;
    if (conn->login_count > 1) {
        (void)snprintf(source, sizeof(source), "write probe %s observe[%zu]", conn->name,
                       conn->login);
    } else {
        (void)snprintf(source, sizeof(source), "write probe %s", conn->name);
    }
    conn->probe->sink.put(
        conn->probe->sink.context,
        &(struct event){.type = EVT_NOTE,
                        .u.note = {.severity = severity, .source = source, .text = text}});
}

/* Is one of the account's subjects proven on this connection? */
static bool is_account_proven(const struct write_conn *conn, const char *account)
{
    for (size_t s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        if (conn->states[s].is_proven && strcmp(conn->probe->slots[s].account, account) == 0) {
            return true;
        }
    }
    return false;
}

bool write_is_proven(struct write_conn *conn, int slot, const char *finding)
{
    struct write_state *state = &conn->states[slot];
    const struct write_slot *subject = &conn->probe->slots[slot];
    char line[LINE_BYTES];
    state->is_proven = state->is_proven || strcmp(conn->account_key, subject->account_key) == 0 ||
                       is_account_proven(conn, subject->account);
    if (!state->is_proven && !state->is_told) {
        state->is_told = true;
        (void)snprintf(line, sizeof(line),
                       "%s for %s, but no stream of account %.64s has answered this login yet: it "
                       "may be of another account",
                       finding, subject->subject, subject->account);
        write_note(conn, SEV_WARN, line);
    }
    return state->is_proven;
}

/* ---- on the loop ---- */

static void conn_changed(void *context, const struct bridge_message *message)
{
    struct write_conn *conn = context;
    bool is_refused = message->words[1] != 0;
    conn->is_up = message->words[0] != 0;
    if (conn->is_up && conn->was_refused) {
        write_note(conn, SEV_INFO, "its login is accepted now");
    }
    if (!conn->is_up) {
        conn->is_deaf = false;
    }
    if (is_refused) { /* the next login may be of another account */
        conn->is_request_denied = false;
        conn->account_key[0] = '\0';
        for (size_t s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
            conn->states[s].is_proven = false;
            conn->states[s].is_told = false;
            conn->states[s].denied_until_ns = 0;
        }
    }
    conn->was_refused = conn->is_up ? false : conn->was_refused || is_refused;
    if (conn->is_up) {
        write_account_begin(conn);
    }
}

static void went_deaf(void *context, const struct bridge_message *message)
{
    struct write_conn *conn = context;
    (void)message;
    conn->is_deaf = true;
    for (size_t s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        write_close_one(conn->probe, &conn->states[s]);
    }
    write_note(conn, SEV_WARN,
               "its login may not listen to its inbox, so no answer can come: nothing is probed");
}

static struct write_conn *conn_of(struct write_probe *probe, const char *inbox)
{
    for (int c = 0; c < probe->conn_count; c++) {
        if (strcmp(probe->conns[c].inbox, inbox) == 0) {
            return &probe->conns[c];
        }
    }
    return NULL;
}

static void pass_denial(struct write_probe *probe, const struct evt_write *raw)
{
    struct write_conn *conn = conn_of(probe, raw->via);
    if (conn != NULL && (conn->is_view || strcmp(raw->subject, ACCOUNT_USER_INFO) == 0)) {
        write_account_denied(conn);
        return;
    }
    probe->figures.answers++;
    for (int s = 0; conn != NULL && s < WRITE_PROBE_SUBJECTS; s++) {
        struct write_state *state = &conn->states[s];
        if (strcmp(probe->slots[s].subject, raw->subject) == 0 && write_may_probe(conn, s)) {
            write_close_one(probe, state);
            state->answered_id = probe->next_id - 1; /* what was sent until now is settled */
            state->denied_until_ns = clock_mono_ns() + DENIED_AGAIN_NS;
            write_tell(conn, s, *raw);
            return;
        }
    }
    probe->figures.unknown++;
}

/* It must never happen; what makes it happen once would do so each second. */
static void stop_subject(struct write_conn *conn, int slot, const char *stream)
{
    struct write_probe *probe = conn->probe;
    char line[LINE_BYTES];
    if (!write_is_stopped(probe, probe->slots[slot].hash)) {
        probe->stopped[probe->stopped_count++] = probe->slots[slot].hash;
    }
    (void)snprintf(line, sizeof(line),
                   "a probe of %s was STORED by %.128s: its server ignores the header; it is not "
                   "probed any more",
                   probe->slots[slot].subject, stream == NULL ? "?" : stream);
    write_note(conn, SEV_CRIT, line);
}

static void pass_answer(struct write_probe *probe, const struct evt_write *raw)
{
    uint64_t id = 0;
    probe->figures.answers++;
    if (!number_parse_u64(raw->subject, strlen(raw->subject), &id) || id == 0 ||
        probe->sent[id % WRITE_SENT].id != id) {
        probe->figures.unknown++;
        return;
    }
    const struct write_sent *sent = &probe->sent[id % WRITE_SENT];
    struct write_conn *conn = &probe->conns[sent->conn];
    struct write_state *state = &conn->states[sent->slot];
    if (probe->slots[sent->slot].hash != sent->subject || strcmp(conn->inbox, raw->via) != 0) {
        probe->figures.unknown++; /* not probed any more, or somebody else's answer */
        return;
    }
    struct evt_write found = *raw;
    found.rtt_ns = raw->rtt_ns > sent->sent_ns ? raw->rtt_ns - sent->sent_ns : 0;
    conn->rtts[conn->rtt_count++ % WRITE_RTTS] = found.rtt_ns;
    if (state->open_id == id) {
        write_close_one(probe, state);
    } else {
        probe->figures.late++;
    }
    if (found.result == WRITE_STORED) {
        stop_subject(conn, sent->slot, found.stream);
    } else if (id < state->answered_id || id < conn->first_id) {
        probe->figures.overtaken++;
        return;
    }
    state->answered_id = id > state->answered_id ? id : state->answered_id;
    conn->has_unsent = false;
    state->is_proven = state->is_proven || found.stream != NULL;
    if (found.result != WRITE_NO_RESPONDERS || write_is_proven(conn, sent->slot, "no responders")) {
        write_tell(conn, sent->slot, found);
    }
}

void write_pass(void *context, const struct event *event)
{
    struct write_probe *probe = context;
    if (probe->is_stopped) {
        return;
    }
    if (event->type == EVT_NOTE) {
        struct write_conn *conn = conn_of(probe, event->u.note.source);
        if (conn != NULL) {
            write_note(conn, event->u.note.severity, event->u.note.text);
        }
    } else if (event->type != EVT_WRITE) {
        probe->sink.put(probe->sink.context, event);
    } else if (event->u.write.result == WRITE_DENIED) {
        pass_denial(probe, &event->u.write);
    } else if (strcmp(event->u.write.subject, WRITE_ACCOUNT_TOKEN) == 0) {
        struct write_conn *conn = conn_of(probe, event->u.write.via);
        if (conn != NULL) {
            write_account_answered(conn, event->u.write.account_key);
        }
    } else {
        pass_answer(probe, &event->u.write);
    }
}

/* ---- on nats.c's threads ---- */

static void post(struct write_conn *conn, const struct event *event,
                 void (*call)(void *context, const struct bridge_message *message), int64_t first,
                 int64_t second)
{
    struct bridge_writer writer;
    bridge_writer_begin(&writer, conn->probe->bridge);
    if (event != NULL) {
        bridge_put(&writer, event);
    }
    if (call != NULL) {
        bridge_call(&writer, &(struct bridge_message){
                                 .call = call, .context = conn, .words = {first, second}});
    }
    bridge_writer_end(&writer);
}

static struct event note_of(const struct write_conn *conn, const char *text)
{
    return (struct event){.type = EVT_NOTE,
                          .u.note = {.severity = SEV_WARN, .source = conn->inbox, .text = text}};
}

/* A connection that is lost is its region's affair, which others tell; a refused login is not. */
static void on_state(void *context, const struct nats_conn_report *report)
{
    struct write_conn *conn = context;
    char line[LINE_BYTES];
    (void)snprintf(line, sizeof(line), "its login is refused: %.256s",
                   report->reason == NULL ? "?" : report->reason);
    struct event event = note_of(conn, line);
    pthread_mutex_lock(&conn->probe->mutex);
    text_copy(conn->server_id, sizeof(conn->server_id), report->server_id);
    conn->client_id = report->client_id;
    pthread_mutex_unlock(&conn->probe->mutex);
    post(conn, report->is_refused ? &event : NULL, conn_changed, report->state == CONN_UP ? 1 : 0,
         report->is_refused ? 1 : 0);
}

static void on_account(struct write_conn *conn, const char *number,
                       const struct nats_message *message)
{
    struct account_id account;
    const struct write_conn *about = write_account_read(conn, number, message, &account);
    if (about != NULL) {
        post(conn,
             &(struct event){.type = EVT_WRITE,
                             .u.write = {.via = about->inbox,
                                         .subject = WRITE_ACCOUNT_TOKEN,
                                         .result = WRITE_TAKEN,
                                         .account_key = decode_text_or_null(account.key)}},
             NULL, 0, 0);
    }
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct write_conn *conn = context;
    const char *dot = strrchr(message->subject, '.');
    struct write_answer answer;
    char token[32];
    (void)subscription;
    text_copy(token, sizeof(token), dot == NULL ? "" : dot + 1);
    if (strncmp(token, WRITE_ACCOUNT_TOKEN, strlen(WRITE_ACCOUNT_TOKEN)) == 0) {
        on_account(conn, token + strlen(WRITE_ACCOUNT_TOKEN), message);
        return;
    }
    write_decode(message->data, message->length, message->status, &answer);
    post(conn,
         &(struct event){.type = EVT_WRITE,
                         .u.write = {.via = conn->inbox,
                                     .subject = token,
                                     .result = answer.result,
                                     .stream = decode_text_or_null(answer.stream),
                                     .code = answer.code,
                                     .rtt_ns = message->mono_ns,
                                     .detail = decode_text_or_null(answer.text)}},
         NULL, 0, 0);
}

/* Before its window closes, else nothing is concluded from silence. */
static void on_sent(void *context, const char *reply)
{
    struct write_conn *conn = context;
    const char *dot = strrchr(reply, '.');
    uint64_t id = 0;
    if (dot != NULL && number_parse_u64(dot + 1, strlen(dot + 1), &id)) {
        atomic_store(&conn->probe->left[id % WRITE_SENT], id);
    }
}

static void on_denial(struct write_conn *conn, const char *text)
{
    char subject[SUBJECT_BYTES];
    struct event event = note_of(conn, text);
    switch (write_decode_denial(text, conn->inbox, subject, sizeof(subject))) {
    case DENIAL_INBOX:
        post(conn, NULL, went_deaf, 0, 0);
        break;
    case DENIAL_PUBLISH:
        event = (struct event){.type = EVT_WRITE,
                               .u.write = {.via = conn->inbox,
                                           .subject = subject,
                                           .result = WRITE_DENIED,
                                           .rtt_ns = -1,
                                           .detail = text}};
        post(conn, &event, NULL, 0, 0);
        break;
    case DENIAL_OTHER:
        post(conn, &event, NULL, 0, 0);
        break;
    }
}

static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    struct write_conn *conn = context;
    char where[SOURCE_BYTES];
    struct event event = note_of(conn, text);
    switch (kind) {
    case NATS_TROUBLE_SLOW:
        (void)snprintf(where, sizeof(where), "write probe %s queue", conn->name);
        event = (struct event){.type = EVT_DROP, .u.drop = {.where = where, .count = count}};
        post(conn, &event, NULL, 0, 0);
        break;
    case NATS_TROUBLE_PERMISSION:
        on_denial(conn, text);
        break;
    case NATS_TROUBLE_OTHER:
        post(conn, &event, NULL, 0, 0);
        break;
    }
}

struct nats_conn_handler write_handler(struct write_conn *conn)
{
    return (struct nats_conn_handler){.context = conn,
                                      .on_state = on_state,
                                      .on_message = on_message,
                                      .on_trouble = on_trouble,
                                      .on_sent = on_sent};
}
