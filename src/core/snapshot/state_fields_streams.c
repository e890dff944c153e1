/*
 * state_fields_streams.c - the fields of streams, mirrors, probes, write probes and the log.
 *
 * See: state_table.h for what a line means
 */
#include "farshore/core/view_mirror.h"
#include "state_fields.h"

#define LIST(fields)                                                                               \
    {                                                                                              \
        fields, sizeof(fields) / sizeof((fields)[0])                                               \
    }
#define AT(of) ((of)-STATE_STREAM)

static const char *const lack_words[] = {
    [SUBJECT_KNOWN] = "known",
    [SUBJECT_UNSEEN] = "unseen",
    [SUBJECT_PARKED] = "parked",
    [SUBJECT_UNFIT] = "unfit",
};
static const struct name_table names_lack = {lack_words,
                                             sizeof(lack_words) / sizeof(lack_words[0])};

#define S(name, member, kind) PLAIN(name, struct stream_row, member, kind)
static const struct state_field stream_fields[] = {
    BELOW("next_free", struct stream_row, next_free, STATE_ROW, STATE_STREAM),
    S("gone_mono_ns", gone_mono_ns, STATE_TIME),
    S("account", account, STATE_TEXT),
    S("stream", stream, STATE_TEXT),
    BELOW("region", struct stream_row, region, STATE_ROW, STATE_REGION),
    BELOW("mirror", struct stream_row, mirror, STATE_ROW, STATE_MIRROR),
    BELOW("first_mirror", struct stream_row, first_mirror, STATE_ROW, STATE_MIRROR),
    S("created_ns", created_ns, STATE_I64),
    S("seen_mono_ns", seen_mono_ns, STATE_TIME),
    S("sample_mono_ns", sample_mono_ns, STATE_TIME),
    S("prev_mono_ns", prev_mono_ns, STATE_TIME),
    S("prev_seq", prev_seq, STATE_U64),
    S("is_from_leader", is_from_leader, STATE_BOOL),
    S("is_past", is_past, STATE_BOOL),
    S("past_mono_ns", past_mono_ns, STATE_TIME),
    BELOW("sample_server", struct stream_row, sample_server, STATE_ROW, STATE_SERVER),
    S("msgs", msgs, STATE_I64),
    S("bytes", bytes, STATE_I64),
    S("last_ts_ns", last_ts_ns, STATE_I64),
    S("deleted", deleted, STATE_I64),
    S("consumers", consumers, STATE_I64),
    S("first_seq", first_seq, STATE_U64),
    S("last_seq", last_seq, STATE_U64),
    S("history", history, STATE_HISTORY),
    S("peak_per_s", peak_per_s, STATE_I64),
    WORD("origin_break", struct stream_row, origin_break, names_origin_break),
    S("thrown_mono_ns", thrown_mono_ns, STATE_TIME),
    S("thrown_from_seq", thrown_from_seq, STATE_U64),
    S("replica_seq", replica_seq, STATE_U64),
    S("replica_mono_ns", replica_mono_ns, STATE_TIME),
    S("applying_mono_ns", applying_mono_ns, STATE_TIME),
    S("thrown_seq", thrown_seq, STATE_U64),
    S("drops_on_purge_only", drops_on_purge_only, STATE_BOOL),
    S("drops_on_age", drops_on_age, STATE_BOOL),
    S("raw_config", raw_config, STATE_RAW),
    S("raw_before", raw_before, STATE_RAW),
    S("heir", heir, STATE_TEXT),
    S("heir_seq", heir_seq, STATE_U64),
    S("heir_at_ns", heir_at_ns, STATE_I64),
    S("end_seq", end.seq, STATE_U64),
    S("away_at_ns", end.away_at_ns, STATE_I64),
    S("is_end_unsure", end.is_unsure, STATE_BOOL),
    S("end_before_seq", end.before_seq, STATE_U64),
    S("end_after_seq", end.after_seq, STATE_U64),
    S("end_before_ns", end.before_ns, STATE_I64),
    S("end_after_ns", end.after_ns, STATE_I64),
    BELOW("replicas", struct stream_row, replicas, STATE_BYTE, 256),
    S("config_mono_ns", config_mono_ns, STATE_TIME),
    S("sources", sources, STATE_RAW),
    S("is_copied", is_copied, STATE_BOOL),
    S("is_restored", is_restored, STATE_BOOL),
    S("bare_mono_ns", bare_mono_ns, STATE_TIME),
    S("subjects_hash", subjects_hash, STATE_U64),
    BELOW("subjects_reports", struct stream_row, subjects_reports, STATE_BYTE, 256),
    S("wants_probe", wants_probe, STATE_BOOL),
    WORD("subject_lack", struct stream_row, subject_lack, names_lack),
    S("subject", subject, STATE_TEXT),
};
#undef S

#define M(name, member, kind) PLAIN(name, struct mirror_row, member, kind)
static const struct state_field mirror_fields[] = {
    BELOW("next_free", struct mirror_row, next_free, STATE_ROW, STATE_MIRROR),
    BELOW("stream", struct mirror_row, stream, STATE_ROW, STATE_STREAM),
    BELOW("origin", struct mirror_row, origin, STATE_ROW, STATE_STREAM),
    BELOW("sibling", struct mirror_row, sibling, STATE_ROW, STATE_MIRROR),
    M("external", external, STATE_TEXT),
    M("error", error, STATE_TEXT),
    M("report_mono_ns", report_mono_ns, STATE_TIME),
    M("lag", lag, STATE_I64),
    M("active_ns", active_ns, STATE_TIME),
    M("contact_mono_ns", contact_mono_ns, STATE_TIME),
    M("gap_end_mono_ns", gap_end_mono_ns, STATE_TIME),
    M("lag_critical", limits.lag_critical, STATE_I64),
    M("seen_critical_ns", limits.seen_critical_ns, STATE_TIME),
    M("peer_expect", limits.peer_expect, STATE_I64),
    M("is_bad", limits.is_bad, STATE_BOOL),
    M("is_partial", is_partial, STATE_BOOL),
    WORD("state", struct mirror_row, state, names_mirror_state),
    SINCE(struct mirror_row, since),
    M("thrown_held_seq", thrown_held_seq, STATE_U64),
    M("held_seq", held_seq, STATE_U64),
    MANY("lags", struct mirror_row, lags, STATE_I64, STEPS),
    M("lag_step", lag_step, STATE_TIME),
    M("is_gone", is_gone, STATE_BOOL),
};
#undef M

static const struct state_field shown_fields[] = {
    {"mirror", STATE_ROW, 1, false, 0, STATE_MIRROR, NULL},
};

#define P(name, member, kind) PLAIN(name, struct probe_row, member, kind)
static const struct state_field probe_fields[] = {
    P("name", name, STATE_TEXT),
    BELOW("region", struct probe_row, region, STATE_ROW, STATE_REGION),
    WORD("kind", struct probe_row, kind, names_probe_kind),
    P("target", target, STATE_TEXT),
    P("pin", pin, STATE_TEXT),
    P("is_third_party", is_third_party, STATE_BOOL),
    P("interval_ns", interval_ns, STATE_TIME),
    WORD("result", struct probe_row, result, names_probe_result),
    P("status", status, STATE_I64),
    P("rtt_ns", rtt_ns, STATE_TIME),
    P("detail", detail, STATE_TEXT),
    P("result_mono_ns", mono_ns, STATE_TIME),
    P("life_mono_ns", life_mono_ns, STATE_TIME),
};
#undef P

#define W(name, member, kind) PLAIN(name, struct write_row, member, kind)
static const struct state_field write_fields[] = {
    BELOW("via", struct write_row, via, STATE_ROW, STATE_REGION),
    W("subject", subject, STATE_TEXT),
    WORD("result", struct write_row, result, names_write_result),
    W("stream", stream, STATE_TEXT),
    W("detail", detail, STATE_TEXT),
    W("code", code, STATE_I64),
    W("rtt_ns", rtt_ns, STATE_TIME),
    W("result_mono_ns", mono_ns, STATE_TIME),
    BELOW("owner_region", struct write_row, owner_region, STATE_ROW, STATE_REGION),
    ADDED_TEXT("account_key", struct write_row, account_key),
};
#undef W

static const struct state_field split_fields[] = {
    BELOW("stream", struct split_row, stream, STATE_ROW, STATE_STREAM),
    BELOW("count", struct split_row, count, STATE_NUMBER, SPLIT_SERVERS + 1),
    PLAIN("old_hash", struct split_row, old_hash, STATE_U64),
    PLAIN("is_said", struct split_row, is_said, STATE_BOOL),
};

#define E(name, member, kind) PLAIN(name, struct split_entry, member, kind)
static const struct state_field split_entry_fields[] = {
    BELOW("server", struct split_entry, server, STATE_ROW, STATE_SERVER),
    E("reports", reports, STATE_NUMBER),
    E("hash", hash, STATE_U64),
    E("process", process, STATE_U64),
    E("report_mono_ns", mono_ns, STATE_TIME),
    MANY("before_mono_ns", struct split_entry, before_mono_ns, STATE_TIME, 2),
    E("changed_mono_ns", changed_mono_ns, STATE_TIME),
};
#undef E

#define C(name, member, kind) PLAIN(name, struct consumer_row, member, kind)
static const struct state_field consumer_fields[] = {
    C("name", name, STATE_TEXT),
    BELOW("stream", struct consumer_row, stream, STATE_ROW, STATE_STREAM),
    C("is_from_leader", is_from_leader, STATE_BOOL),
    BELOW("lists", struct consumer_row, lists, STATE_BYTE, 256),
    C("created_ns", created_ns, STATE_I64),
    C("unacked", unacked, STATE_I64),
    C("pending", pending, STATE_I64),
    C("sample_mono_ns", mono_ns, STATE_TIME),
    C("ack_seq", ack_seq, STATE_U64),
    C("delivered_seq", delivered_seq, STATE_U64),
    C("raw", raw, STATE_RAW),
};
#undef C

static const struct state_field log_fields[] = {
    PLAIN("said_at_ns", struct change_row, at_ns, STATE_I64),
    WORD("severity", struct change_row, severity, names_severity),
    MANY("text", struct change_row, text, STATE_CHARS, CHANGE_TEXT_BYTES - 1),
};

const struct state_list state_lists_streams[] = {
    [AT(STATE_STREAM)] = LIST(stream_fields),
    [AT(STATE_MIRROR)] = LIST(mirror_fields),
    [AT(STATE_SHOWN)] = LIST(shown_fields),
    [AT(STATE_PROBE)] = LIST(probe_fields),
    [AT(STATE_WRITE)] = LIST(write_fields),
    [AT(STATE_SPLIT)] = LIST(split_fields),
    [AT(STATE_SPLIT_ENTRY)] = LIST(split_entry_fields),
    [AT(STATE_CONSUMER)] = LIST(consumer_fields),
    [AT(STATE_LOG)] = LIST(log_fields),
};

static const struct state_field account_fields[] = {
    PLAIN("key", struct account_row, key, STATE_TEXT),
    PLAIN("name", struct account_row, name, STATE_TEXT),
    PLAIN("is_ambiguous", struct account_row, is_ambiguous, STATE_BOOL),
};
const struct state_list state_list_account = LIST(account_fields);
