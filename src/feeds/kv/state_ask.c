/*
 * state_ask.c - questions to the bucket: get a value, put one.
 *
 * Why:   in an outage the meta group may have no leader: only what a stream's own servers answer
 *        works, which are direct gets and publishes.
 * How:   the inbox token is the question's number.
 * See:   docs/OBSERVER.md "Permissions"
 */
#include "state_ask.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "state_impl.h"

#define BUCKET "FARSHORE_STATE"
#define KEY_BYTES 64
#define SOURCE "state bucket"

const char *state_key_name(enum state_key key)
{
    static const char *const names[STATE_KEYS] = {
        [STATE_OBSERVER] = "observer",   [STATE_STREAMS] = "streams",
        [STATE_CONSUMERS] = "consumers", [STATE_SERVERS] = "servers",
        [STATE_VERDICTS] = "verdicts",   [STATE_STANDBY] = "standby",
    };
    return names[key];
}

/* "streams", then "streams.2". */
static void print_key(char out[KEY_BYTES], enum state_key key, int part)
{
    if (part <= 1) {
        (void)snprintf(out, KEY_BYTES, "%s", state_key_name(key));
    } else {
        (void)snprintf(out, KEY_BYTES, "%s.%d", state_key_name(key), part);
    }
}

static struct state_ask *remember(struct state_store *store, enum state_key key, int part,
                                  bool is_put)
{
    pthread_mutex_lock(&store->mutex);
    struct state_ask *ask = &store->asks[store->next_id % STATE_ASKS];
    bool is_free = ask->id == 0;
    if (is_free) {
        *ask = (struct state_ask){.id = store->next_id++,
                                  .key = key,
                                  .part = part,
                                  .is_put = is_put,
                                  .sent_ns = clock_mono_ns()};
    }
    pthread_mutex_unlock(&store->mutex);
    return is_free ? ask : NULL;
}

static bool send(struct state_store *store, const struct state_ask *ask,
                 struct nats_outgoing message)
{
    if (own_way_publish(&store->ways, message, ask->id) == ST_OK) {
        return true;
    }
    pthread_mutex_lock(&store->mutex);
    store->asks[ask->id % STATE_ASKS].id = 0;
    pthread_mutex_unlock(&store->mutex);
    return false;
}

bool state_get(struct state_store *store, enum state_key key, int part)
{
    char name[KEY_BYTES];
    char subject[NATS_SUBJECT_BYTES];
    struct state_ask *ask = store->is_up ? remember(store, key, part, false) : NULL;
    print_key(name, key, part);
    (void)snprintf(subject, sizeof(subject), "$JS.API.DIRECT.GET.KV_" BUCKET ".$KV." BUCKET ".%s",
                   name);
    return ask != NULL && send(store, ask, (struct nats_outgoing){.subject = subject});
}

bool state_put(struct state_store *store, enum state_key key, int part, const char *text,
               int64_t expected)
{
    char name[KEY_BYTES];
    char subject[NATS_SUBJECT_BYTES];
    char number[NUMBER_TEXT_BYTES];
    struct state_ask *ask = store->is_up ? remember(store, key, part, true) : NULL;
    struct nats_header header = {"Nats-Expected-Last-Subject-Sequence", number};
    print_key(name, key, part);
    number_print_i64(number, expected);
    (void)snprintf(subject, sizeof(subject), "$KV." BUCKET ".%s", name);
    struct nats_outgoing message = {.subject = subject,
                                    .body = text,
                                    .headers = &header,
                                    .header_count = expected >= 0 ? 1 : 0};
    return ask != NULL && send(store, ask, message);
}

size_t state_open(const struct state_store *store)
{
    size_t count = 0;
    for (size_t i = 0; i < STATE_ASKS; i++) { /* written by this thread alone */
        count += store->asks[i].id != 0 ? 1 : 0;
    }
    return count;
}

bool state_is_open(const struct state_store *store, enum state_key key, int part)
{
    for (size_t i = 0; i < STATE_ASKS; i++) {
        const struct state_ask *ask = &store->asks[i];
        if (ask->id != 0 && ask->key == key && ask->part == part) {
            return true;
        }
    }
    return false;
}

void state_close_asks(struct state_store *store, int64_t now_ns)
{
    for (size_t i = 0; i < STATE_ASKS; i++) {
        struct state_answer answer = {.ask = store->asks[i], .result = STATE_SILENCE};
        if (answer.ask.id != 0 && now_ns - answer.ask.sent_ns > STATE_ANSWER_NS) {
            state_answered(store, &answer);
        }
    }
}

void state_say(struct state_store *store, enum severity severity, const char *text)
{
    uint64_t hash = text != NULL ? hash_finish(hash_text(HASH_SEED, text)) | 1 : 0;
    if (hash != 0 && hash != store->trouble) {
        store->sink.put(
            store->sink.context,
            &(struct event){.type = EVT_NOTE,
                            .u.note = {.severity = severity, .source = SOURCE, .text = text}});
    }
    store->trouble = hash;
}
