/*
 * transfer_overhead.c - the bytes on a gateway connection that the servers' counters leave out.
 *
 * Gateways do not compress. A message crosses as "RMSG ACCOUNT SUBJECT [REPLY] SIZE\r\n", its
 * headers and payload, and "\r\n"; only the headers and payload are counted. For a delivery to a
 * mirror or a source, the line follows from the origin stream:
 *
 *     RMSG APP $JS.M.xxxxxxxx $JS.ACK.ORDERS.CONSUMER.1.SEQ.SEQ.TIMESTAMP.0@orders.new 16
 *
 * The origins' sequences say how many messages were such deliveries. The rest is mostly Raft and
 * system traffic.
 *
 * See: docs/tasks/monitoring.md; tests/bench/transfer_accuracy.py
 */
#include "transfer_overhead.h"

#include <string.h>

#include "core/health/sourcing/sourcing_rows.h"
#include "core/util/versions.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define LENGTH(text) ((int64_t)sizeof(text) - 1)
#define FRAME_BYTES LENGTH("RMSG   \r\n\r\n") /* without the account, subjects and size */
#define DELIVERY_BYTES LENGTH("$JS.M.xxxxxxxx $JS.ACK...1...1234567890123456789.0@")
#define ACCOUNT_KEY_BYTES 56 /* in operator mode */
#define TLS_RECORD_BYTES 16384

/* What no server reports is assumed. */
#define WILDCARD_BYTES 8 /* of the text that a wildcard matches */
#define UNKNOWN_SUBJECT_BYTES 16
#define OTHER_SUBJECTS_BYTES 32 /* subject and reply: 15 to 30 for Raft, 50 to 80 for requests */

/* The deliveries of a window. */
struct deliveries {
    int64_t msgs;
    int64_t line_bytes; /* of all of them, without the sizes */
};

static int64_t digits_of(uint64_t number)
{
    int64_t digits = 1;
    for (; number >= 10; number /= 10) {
        digits++;
    }
    return digits;
}

/* The mean length of the origin's configured subjects. */
static int64_t subject_bytes(const struct stream_row *origin)
{
    struct json_reader in = json_reader(json_get(json_span_text(origin->raw_config), "subjects"));
    char subject[256];
    int64_t bytes = 0;
    int64_t count = 0;
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        if (!json_read_text(&in, subject, sizeof(subject))) {
            break;
        }
        for (const char *at = subject; *at != '\0'; at++) {
            bytes += *at == '*' || *at == '>' ? WILDCARD_BYTES : 1;
        }
        count++;
    }
    return count > 0 ? bytes / count : UNKNOWN_SUBJECT_BYTES;
}

/* Before its first sample, an origin is taken to have grown evenly since it was created. */
static int64_t stored_since(const struct model *model, const struct stream_row *origin,
                            int64_t start_mono_ns)
{
    const struct history *history = &origin->history;
    struct history_sample first = history->count > 0
                                      ? history->samples[0]
                                      : (struct history_sample){model->mono_ns, origin->last_seq};
    int64_t last = wide_signed(origin->last_seq);
    if (history->count > 0 && start_mono_ns >= first.mono_ns) {
        return wide_count(last - wide_signed(history_seq_at(history, start_mono_ns)));
    }
    int64_t age_ns = wide_count(wide_count(model->at_ns) - wide_count(origin->created_ns));
    int64_t before_start_ns = wide_add(age_ns, -wide_count(model->mono_ns - start_mono_ns));
    int64_t before_first_ns = wide_add(age_ns, -wide_count(model->mono_ns - first.mono_ns));
    return wide_count(last - wide_scale(wide_signed(first.seq), before_start_ns, before_first_ns));
}

static void add_origin(const struct model *model, const struct stream_row *origin,
                       int64_t consumer_bytes, int64_t start_mono_ns, struct deliveries *sum)
{
    int64_t msgs = stored_since(model, origin, start_mono_ns);
    if (msgs == 0 || origin->account == NULL) {
        return;
    }
    int64_t line = FRAME_BYTES + DELIVERY_BYTES + consumer_bytes + subject_bytes(origin) +
                   (int64_t)strlen(view_account_key(model, origin->account)) +
                   (int64_t)strlen(origin->stream) + 2 * digits_of(origin->last_seq);
    sum->msgs = wide_add(sum->msgs, msgs);
    sum->line_bytes = wide_add(sum->line_bytes, wide_scale(msgs, line, 1));
}

static struct deliveries count_deliveries(const struct model *model, const struct transfer_row *row,
                                          int64_t start_mono_ns)
{
    struct deliveries sum = {0};
    /* Since 2.14 the consumers have longer names. */
    bool is_named = versions_any_from(model, ROW_NONE, 2, 14, 0) == TRI_YES;
    int64_t mirror_bytes = is_named ? LENGTH("JS_MIRROR_xxxxxxxx-xxxxxxxx") : LENGTH("xxxxxxxx");
    int64_t source_bytes = is_named ? LENGTH("JS_SRC_xxxxxxxx-xxxxxxxx") : LENGTH("xxxxxxxx");
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *mirror = &model->mirrors[model->shown[i]];
        if (mirror->origin != ROW_NONE && model->streams[mirror->origin].region == row->from &&
            model->streams[mirror->stream].region == row->to) {
            add_origin(model, &model->streams[mirror->origin], mirror_bytes, start_mono_ns, &sum);
        }
    }
    for (uint32_t i = 0; i < model->sourcing.count; i++) {
        const struct stream_row *origin = sourcing_origin(model, &model->sourcing.rows[i]);
        const struct stream_row *stream = sourcing_stream(model, &model->sourcing.rows[i]);
        if (origin != NULL && stream != NULL && origin->region == row->from &&
            stream->region == row->to) {
            add_origin(model, origin, source_bytes, start_mono_ns, &sum);
        }
    }
    return sum;
}

/* If one account is known by a key, all are. */
static int64_t system_account_bytes(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const char *account = model->streams[i].account;
        if (account != NULL && strlen(view_account_key(model, account)) == ACCOUNT_KEY_BYTES) {
            return ACCOUNT_KEY_BYTES;
        }
    }
    return LENGTH("$SYS");
}

/*
 * A record holds at most 16 KiB, and each write begins a new one. Deliveries share writes the more the
 * faster they come, so the estimate takes the middle between none and one for each.
 */
static int64_t tls_bytes(const char *version, int64_t plain_bytes, int64_t msgs, int64_t delivered)
{
    int64_t record_bytes = strcmp(version, "1.3") == 0 ? 22 : 29; /* header, nonce or type, tag */
    int64_t records = wide_add(plain_bytes / TLS_RECORD_BYTES, msgs - delivered / 2);
    return wide_scale(records, record_bytes, 1);
}

int64_t transfer_overhead(const struct model *model, const struct transfer_row *row,
                          const struct transfer_view *view)
{
    if (view->msgs <= 0) {
        return 0;
    }
    struct deliveries sum = count_deliveries(model, row, row->last_mono_ns - view->window_ns);
    int64_t delivered = sum.msgs < view->msgs ? sum.msgs : view->msgs;
    /* Usage updates and account events, taken as half of the rest, name an account in the subject too. */
    int64_t other_bytes = FRAME_BYTES + system_account_bytes(model) * 3 / 2 + OTHER_SUBJECTS_BYTES;
    int64_t size_bytes = digits_of((uint64_t)(view->payload_bytes / view->msgs));
    int64_t bytes = wide_scale(sum.line_bytes, delivered, sum.msgs);
    bytes = wide_add(bytes, wide_scale(view->msgs - delivered, other_bytes, 1));
    bytes = wide_add(bytes, wide_scale(view->msgs, size_bytes, 1));
    if (row->tls_version == NULL) {
        return bytes;
    }
    return wide_add(bytes, tls_bytes(row->tls_version, wide_add(bytes, view->payload_bytes),
                                     view->msgs, delivered));
}
