/*
 * setup_nack.c - print mirrors as Stream objects of NACK (jetstream.nats.io/v1beta2).
 *
 * Why:   an update by NACK would make a promoted stream a mirror again, or move a mirror back, and the
 *        deletion of an object would delete a stream that has the only copy. preventUpdate and
 *        preventDelete stop both, with and without --control-loop.
 * Facts: no field stops NACK from creating a stream that a run has deleted; only stopping NACK does. The
 *        CRD's default storage is memory. With --control-loop, a missing maxAge means one year.
 * Rules: a setting that the CRD lacks is named in a comment. The output is printable ASCII.
 * See:   setup_nack.h; NACK's deploy/crds.yml, internal/controller/stream_controller.go and
 *        controllers/jetstream/stream.go; tests/unit/setup/test_setup.c
 */
#include "farshore/setup/setup_nack.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/stream_info.h"

#define KUBE_NAME_BYTES 64 /* a DNS label */
#define HASH_DIGITS 10

enum field_kind {
    FIELD_PLAIN,    /* the same value, if it is not empty, 0 or false */
    FIELD_DURATION, /* nanoseconds, as a Go duration */
    FIELD_OBJECT,   /* an object, or an array of objects, with `fields` */
    FIELD_INLINE,   /* an object whose `fields` belong to its parent */
    FIELD_METADATA,
    FIELD_WRITTEN, /* put_object() writes it */
};

/* A member of a stream's config, and its name in the CRD. */
struct field {
    const char *member, *name;
    enum field_kind kind;
    const struct field *fields;
};

#define FIELD(from, to) {.member = (from), .name = (to)}
#define FIELD_AS(from, to, as) {.member = (from), .name = (to), .kind = (as)}
#define FIELD_WITH(from, to, as, table)                                                            \
    {.member = (from), .name = (to), .kind = (as), .fields = (table)}

static const struct field transform_fields[] = {FIELD("src", "source"), FIELD("dest", "dest"), {0}};
static const struct field external_fields[] = {
    FIELD("api", "externalApiPrefix"), FIELD("deliver", "externalDeliverPrefix"), {0}};
static const struct field mirror_fields[] = {
    FIELD("name", "name"),
    FIELD("opt_start_seq", "optStartSeq"),
    FIELD("opt_start_time", "optStartTime"),
    FIELD("filter_subject", "filterSubject"),
    FIELD_WITH("subject_transforms", "subjectTransforms", FIELD_OBJECT, transform_fields),
    FIELD_WITH("external", NULL, FIELD_INLINE, external_fields),
    {0}};
static const struct field placement_fields[] = {
    FIELD("cluster", "cluster"), FIELD("tags", "tags"), {0}};
static const struct field consumer_fields[] = {
    FIELD_AS("inactive_threshold", "inactiveThreshold", FIELD_DURATION),
    FIELD("max_ack_pending", "maxAckPending"),
    {0}};
static const struct field republish_fields[] = {
    FIELD("src", "source"), FIELD("dest", "destination"), {0}};
static const struct field stream_fields[] = {
    FIELD("name", "name"),
    FIELD("description", "description"),
    FIELD_WITH("mirror", "mirror", FIELD_OBJECT, mirror_fields),
    FIELD_WITH("placement", "placement", FIELD_OBJECT, placement_fields),
    FIELD("num_replicas", "replicas"),
    FIELD_AS("storage", "storage", FIELD_WRITTEN),
    FIELD_AS("max_age", "maxAge", FIELD_WRITTEN),
    FIELD("retention", "retention"),
    FIELD("discard", "discard"),
    FIELD("discard_new_per_subject", "discardPerSubject"),
    FIELD("max_consumers", "maxConsumers"),
    FIELD("max_msgs", "maxMsgs"),
    FIELD("max_bytes", "maxBytes"),
    FIELD("max_msgs_per_subject", "maxMsgsPerSubject"),
    FIELD("max_msg_size", "maxMsgSize"),
    FIELD("compression", "compression"),
    FIELD("no_ack", "noAck"),
    FIELD_AS("duplicate_window", "duplicateWindow", FIELD_DURATION),
    FIELD("deny_delete", "denyDelete"),
    FIELD("deny_purge", "denyPurge"),
    FIELD("allow_rollup_hdrs", "allowRollup"),
    FIELD("allow_direct", "allowDirect"),
    FIELD("mirror_direct", "mirrorDirect"),
    FIELD("allow_msg_ttl", "allowMsgTtl"),
    FIELD("persist_mode", "persistMode"),
    FIELD_WITH("republish", "republish", FIELD_OBJECT, republish_fields),
    FIELD_WITH("consumer_limits", "consumerLimits", FIELD_OBJECT, consumer_fields),
    FIELD_AS("metadata", "metadata", FIELD_METADATA),
    {0}};

/* ---- text ---- */

/* YAML folds or refuses some characters that JSON and text_clean() allow, so all but ASCII is escaped. */
static void put_escaped(struct strbuf *out, const char *text, size_t length, bool is_quoted)
{
    for (size_t at = 0; at < length;) {
        uint32_t point = 0;
        size_t bytes = text_decode(text + at, length - at, &point);
        at += bytes > 0 ? bytes : 1;
        point = bytes > 0 ? point : 0xfffd;
        if (point < ' ' || point > '~') {
            strbuf_printf(out, point > 0xffff ? "\\U%08" PRIx32 : "\\u%04" PRIx32, point);
        } else {
            strbuf_put(out, is_quoted && (point == '"' || point == '\\') ? "\\" : "");
            strbuf_put_char(out, (char)point);
        }
    }
}

static void put_quoted(struct strbuf *out, const char *text, size_t length)
{
    strbuf_put_char(out, '"');
    put_escaped(out, text, length, true);
    strbuf_put_char(out, '"');
}

/* The string or key that the reader has just read. */
static void put_token(struct strbuf *out, const struct json_reader *in)
{
    AUTO_FREE char *text = malloc(in->token_length + 1);
    if (text == NULL) {
        out->has_failed = true;
        return;
    }
    put_quoted(out, text, json_token_exact(in, text));
}

static void put_comment(struct strbuf *out, const char *const *parts)
{
    strbuf_put(out, "# ");
    for (; *parts != NULL; parts++) {
        put_escaped(out, *parts, strlen(*parts), false);
    }
    strbuf_put_char(out, '\n');
}

/* A DNS label: the text in lower case, and the hash unless it is 0. */
static void make_label(char out[KUBE_NAME_BYTES], const char *text, uint64_t hash)
{
    size_t length = 0;
    FS_ASSERT(text != NULL);
    for (; *text != '\0' && length < KUBE_NAME_BYTES - HASH_DIGITS - 2; text++) {
        if (isascii((unsigned char)*text) && isalnum((unsigned char)*text)) {
            out[length++] = (char)tolower((unsigned char)*text);
        } else if (length > 0 && out[length - 1] != '-') {
            out[length++] = '-';
        }
    }
    length -= length > 0 && out[length - 1] == '-' ? 1 : 0;
    out[length] = '\0';
    if (hash != 0 || length == 0) {
        (void)snprintf(out + length, KUBE_NAME_BYTES - length, "%s%0*" PRIx64,
                       length > 0 ? "-" : "", HASH_DIGITS, hash >> (64 - 4 * HASH_DIGITS));
    }
}

/* ---- a config as a spec ---- */

struct spec {
    struct strbuf *out;
    struct strbuf lacking; /* the members that the CRD has no field for */
};

static bool is_unset(struct json_span value)
{
    struct json_reader in = json_reader(value);
    enum json_token first = json_next(&in);
    bool is_zero = first == JSON_NUMBER && in.token_length == 1 && in.token[0] == '0';
    if (first == JSON_OBJECT || first == JSON_ARRAY) {
        enum json_token second = json_next(&in);
        return second == JSON_OBJECT_END || second == JSON_ARRAY_END;
    }
    return is_zero || first == JSON_FALSE || first == JSON_NULL || first == JSON_ERROR ||
           (first == JSON_STRING && in.token_length == 0);
}

static void put_scalar(struct strbuf *out, struct json_span value)
{
    struct json_reader in = json_reader(value);
    enum json_token token = json_next(&in);
    if (token == JSON_STRING) {
        put_token(out, &in);
    } else if (token == JSON_NUMBER) {
        strbuf_put_bytes(out, in.token, in.token_length);
    } else {
        strbuf_put(out, token == JSON_TRUE ? "true" : "null");
    }
}

static void put_plain(struct strbuf *out, struct json_span value)
{
    const char *separator = "";
    if (json_type(value, "") != JSON_ARRAY) {
        put_scalar(out, value);
        return;
    }
    strbuf_put_char(out, '[');
    for (struct json_list list = json_list(value, ""); json_list_next(&list); separator = ", ") {
        strbuf_put(out, separator);
        put_scalar(out, list.item);
    }
    strbuf_put_char(out, ']');
}

static void put_duration(struct strbuf *out, uint64_t ns)
{
    bool is_seconds = ns % 1000000000 == 0;
    strbuf_printf(out, "%" PRIu64 "%s", is_seconds ? ns / 1000000000 : ns, is_seconds ? "s" : "ns");
}

/* The servers write their own keys. farshore's describe a past run, and must not return with a new mirror. */
static void put_metadata(struct strbuf *out, struct json_span metadata)
{
    struct json_reader in = json_reader(metadata);
    const char *separator = "";
    strbuf_put_char(out, '{');
    for (bool is_object = json_enter_object(&in); is_object && json_key(&in);) {
        char start[16];
        const struct json_reader key = in;
        (void)json_token_text(&in, start, sizeof(start));
        struct json_span value = json_read_span(&in);
        if (strncmp(start, "_nats.", 6) != 0 && strncmp(start, "farshore.", 9) != 0) {
            strbuf_put(out, separator);
            put_token(out, &key);
            strbuf_put(out, ": ");
            put_scalar(out, value);
            separator = ", ";
        }
    }
    strbuf_put_char(out, '}');
}

static void note_lacking(struct spec *spec, struct json_span object, const struct field *fields)
{
    struct json_reader in = json_reader(object);
    for (bool is_object = json_enter_object(&in); is_object && json_key(&in);) {
        char member[KUBE_NAME_BYTES];
        const struct field *field = fields;
        json_token_name(&in, member, sizeof(member));
        while (field->member != NULL && strcmp(field->member, member) != 0) {
            field++;
        }
        if (!is_unset(json_read_span(&in)) && field->member == NULL) {
            STRBUF_PUT(&spec->lacking, spec->lacking.length > 0 ? ", " : "", member);
        }
    }
}

/* Each field begins a line with this indentation. The depth is that of the tables. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void put_fields(struct spec *spec, struct json_span object, const struct field *fields,
                       int indent)
{
    struct strbuf *out = spec->out;
    note_lacking(spec, object, fields);
    for (const struct field *field = fields; field->member != NULL; field++) {
        struct json_span value = json_member(object, field->member);
        if (is_unset(value) || field->kind == FIELD_WRITTEN) {
            continue;
        }
        if (field->kind == FIELD_INLINE) {
            put_fields(spec, value, field->fields, indent);
            continue;
        }
        strbuf_printf(out, "\n%*s%s:%s", indent, "", field->name,
                      field->kind == FIELD_OBJECT ? "" : " ");
        if (field->kind == FIELD_PLAIN) {
            put_plain(out, value);
        } else if (field->kind == FIELD_DURATION) {
            put_duration(out, json_u64(value, ""));
        } else if (field->kind == FIELD_METADATA) {
            put_metadata(out, value);
        } else if (json_type(value, "") == JSON_OBJECT) {
            put_fields(spec, value, field->fields, indent + 2);
        } else {
            for (struct json_list list = json_list(value, ""); json_list_object(&list);) {
                strbuf_printf(out, "\n%*s-", indent + 2, "");
                put_fields(spec, list.item, field->fields, indent + 4);
            }
        }
    }
}

/* ---- objects ---- */

/* With one account, NACK's own login is taken to be in it. */
static void put_account(const struct setup_facts *facts, const struct setup_account *account,
                        struct strbuf *out)
{
    char label[KUBE_NAME_BYTES], other[KUBE_NAME_BYTES];
    size_t accounts = 0, namesakes = 0;
    make_label(label, account->name, 0);
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *one = &facts->accounts[i];
        make_label(other, one->name, 0);
        accounts += one->has_login || one->has_streams ? 1 : 0;
        namesakes += strcmp(label, other) == 0 ? 1 : 0;
    }
    if (namesakes > 1) {
        make_label(label, account->name, hash_finish(hash_text(HASH_SEED, account->key)));
    }
    if (accounts > 1) {
        strbuf_printf(
            out, "  account: \"%s\" # an Account object; needs --control-loop or --crd-connect\n",
            label);
    }
}

static void put_object(const struct setup_mirror *mirror, struct json_span config,
                       struct strbuf *out)
{
    char text[ACCOUNT_BYTES + sizeof(mirror->name)], label[KUBE_NAME_BYTES];
    const struct stream_config view = stream_config_of(config);
    struct spec spec = {.out = out};
    uint64_t hash = hash_text(hash_text(HASH_SEED, mirror->account->key), mirror->name);
    (void)snprintf(text, sizeof(text), "%.16s-%s", mirror->account->name, mirror->name);
    make_label(label, text, hash_finish(hash_text(hash, mirror->region)) | 1);
    strbuf_put(out, "---\n");
    put_comment(out, TEXT_PARTS(mirror->account->name, "/", mirror->name, " in ", mirror->region,
                                mirror->why[0] != '\0' ? ": " : "", mirror->why));
    strbuf_printf(out,
                  "apiVersion: jetstream.nats.io/v1beta2\nkind: Stream\nmetadata:\n  name: \"%s\"\n"
                  "spec:\n  preventUpdate: true\n  preventDelete: true\n",
                  label);
    put_account(mirror->facts, mirror->account, out);
    strbuf_printf(out, "  storage: %s\n  maxAge: ", view.is_in_memory ? "memory" : "file");
    put_duration(out, view.max_age_ns);
    strbuf_init(&spec.lacking, out->alloc);
    put_fields(&spec, config, stream_fields, 2);
    strbuf_put_char(out, '\n');
    if (spec.lacking.length > 0) {
        put_comment(out, TEXT_PARTS("NACK has no field for these settings, so a mirror that it "
                                    "creates lacks them: ",
                                    spec.lacking.text));
    }
    if (!is_unset(view.consumer_limits)) {
        strbuf_put(out, "# NACK ignores consumerLimits without --control-loop.\n");
    }
    strbuf_destroy(&spec.lacking);
}

static void put_missing(const struct setup_mirror *row, struct strbuf *out)
{
    const struct stream_config config = stream_config_of(json_span_buf(&row->config));
    int64_t replicas = (int64_t)config.num_replicas;
    TEXT_BUF_IN(limited, out->alloc);
    strbuf_put(&limited, row->config.text);
    /* As setup_create.c does once the servers have refused a mirror without the limit. */
    if (config.max_bytes == 0 &&
        account_tier_of(json_span_text(row->account->info), replicas).needs_max_bytes) {
        out->has_failed |= !setup_put_limit(&limited, row->origin->limits.bytes);
    }
    put_object(row, json_span_buf(&limited), out);
    if (row->origin->first_seq > 1 && replicas > 1) {
        strbuf_put(out, "# The origin has dropped messages, which can stop the replicas of a new "
                        "mirror.\n# Create this one with `farshore setup --mirrors` first.\n");
    }
}

static bool is_in_region(const struct setup_nack *nack, const char *region)
{
    return nack->region == NULL || text_equal(nack->region, region);
}

/* The mirrors in one of the two regions whose origins are in the other. */
static void put_existing(const struct setup_nack *nack, const struct setup_state *state,
                         const struct setup_account *account, struct strbuf *out)
{
    const struct setup_facts *facts = &state->facts;
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct ready_stream *stream = &account->streams[i];
        const struct ready_stream *origin = setup_find_origin(facts, account, stream);
        struct setup_mirror mirror = {.facts = facts, .account = account, .region = stream->region};
        if (origin != NULL && !setup_is_own(stream->name) && is_in_region(nack, stream->region) &&
            (text_equal(stream->region, facts->primary) ||
             text_equal(stream->region, facts->standby)) &&
            (state->patterns.count == 0 ||
             setup_is_listed(&state->patterns, account, origin->name))) {
            text_copy(mirror.name, sizeof(mirror.name), stream->name);
            put_object(&mirror, json_span_text(stream->config), out);
        }
    }
}

static void put_head(const struct setup_nack *nack, struct strbuf *out)
{
    strbuf_put(out,
               "# Mirrors, from `farshore setup nack`. Keep preventUpdate and preventDelete: a run "
               "promotes\n# and moves these streams. No field keeps NACK from creating one that a "
               "run has deleted,\n");
    strbuf_put(out, nack->is_stopped_by_runs
                        ? "# so a run stops NACK (kubernetes.nack).\n"
                        : "# so set kubernetes.nack in farshore's configuration. It is not set.\n");
    strbuf_put(out, nack->state->far != NULL
                        ? "# Once NACK has created them, `farshore setup` reserves their origins' "
                          "subjects.\n"
                    : nack->state->erases_origins
                        ? "# Runs replace tail mirrors, so create those with `farshore setup "
                          "--tail-mirrors`.\n"
                        : "");
}

void setup_nack_put(const struct setup_nack *nack, struct strbuf *out)
{
    put_head(nack, out);
    for (const struct setup_state *state = nack->state; state != NULL; state = state->far) {
        for (size_t i = 0; i < state->mirrors.count; i++) {
            const struct setup_mirror *row = &state->mirrors.rows[i];
            if (row->state != SETUP_MIRROR_MISSING && is_in_region(nack, row->region)) {
                put_comment(out, TEXT_PARTS(row->account->name, "/", row->origin->name,
                                            " gets no object: ", row->why));
            }
        }
    }
    for (const struct setup_state *state = nack->state; state != NULL; state = state->far) {
        for (size_t i = 0; nack->has_existing && i < state->facts.account_count; i++) {
            put_existing(nack, state, &state->facts.accounts[i], out);
        }
        for (size_t i = 0; i < state->mirrors.count; i++) {
            const struct setup_mirror *row = &state->mirrors.rows[i];
            if (row->state == SETUP_MIRROR_MISSING && is_in_region(nack, row->region)) {
                put_missing(row, out);
            }
        }
    }
}
