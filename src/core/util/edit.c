/*
 * edit.c - change named members of a JSON object and nothing else of its text.
 *
 * Why:   a config that is read into values and printed again loses what this program does not know,
 *        and servers refuse "2.592e+15".
 * How:   one walk over the members. Text is copied in the largest pieces that nothing changes;
 *        `from` is the first byte that was not copied yet.
 * Rules: servers take member names without regard to case, so two that differ in case alone are
 *        the same member twice, which is refused.
 * See:   include/farshore/core/util/edit.h; tests/unit/core/json/test_edit.c; tests/fuzz/fuzz_core_edit.c
 */
#include "farshore/core/util/edit.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/hash.h"
#include "farshore/core/util/json_decode.h"

#define NAME_BYTES 128   /* longer names are compared by length and prefix */
#define EDITS_MOST 32    /* bits of `done` */
#define USUAL_MEMBERS 40 /* of a stream's config, at most */

struct edit_ctx {
    struct json_reader in;
    const struct edit *edits;
    size_t edit_count;
    uint32_t done;      /* edits whose member was there */
    struct strbuf seen; /* a hash of each member's name */
    struct strbuf *out;
    size_t from;     /* not copied yet */
    size_t end;      /* end of the last member, or of the opening brace */
    bool has_member; /* in the output so far */
    bool is_cut;     /* all earlier members were removed */
};

static char lower(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/* The current key's name, in lower case. */
struct key_name {
    char text[NAME_BYTES];
    size_t length; /* of the whole */
};

static void read_name(const struct json_reader *in, struct key_name *out)
{
    out->length = json_token_text(in, out->text, sizeof(out->text));
    for (char *c = out->text; *c != '\0'; c++) {
        *c = lower(*c);
    }
}

static bool is_same_name(const char *a, const char *b)
{
    while (*a != '\0' && *a == lower(*b)) {
        a++;
        b++;
    }
    return *a == lower(*b);
}

/* Records the current key; false if it is a duplicate. */
static bool note_name(struct edit_ctx *edit_ctx, const struct key_name *name)
{
    uint64_t hash = hash_finish(hash_u64(hash_text(HASH_SEED, name->text), name->length));
    for (size_t at = 0; at < edit_ctx->seen.length; at += sizeof(hash)) {
        if (memcmp(edit_ctx->seen.text + at, &hash, sizeof(hash)) == 0) {
            return false;
        }
    }
    strbuf_put_bytes(&edit_ctx->seen, (const char *)&hash, sizeof(hash));
    return true;
}

static void copy_to(struct edit_ctx *edit_ctx, size_t end)
{
    if (end > edit_ctx->from) {
        strbuf_put_bytes(edit_ctx->out, edit_ctx->in.text + edit_ctx->from, end - edit_ctx->from);
    }
    edit_ctx->from = end;
}

/* The edit of the current key, or edit_count; one that differs in case alone is refused. */
static size_t find_edit(const struct edit_ctx *edit_ctx, const struct key_name *name,
                        bool *is_refused)
{
    for (size_t i = 0; i < edit_ctx->edit_count; i++) {
        if (json_key_is(&edit_ctx->in, edit_ctx->edits[i].name)) {
            return i;
        }
        *is_refused |=
            name->length < sizeof(name->text) && is_same_name(name->text, edit_ctx->edits[i].name);
    }
    return edit_ctx->edit_count;
}

static void remove_member(struct edit_ctx *edit_ctx)
{
    if (edit_ctx->has_member) {
        copy_to(edit_ctx, edit_ctx->end); /* drop the comma before the member */
    } else {
        edit_ctx->is_cut = true; /* drop the comma after the member */
    }
}

/* One member, whose key was just read; key_at is its opening quote. */
static bool edit_member(struct edit_ctx *edit_ctx, size_t key_at, struct err *err)
{
    const char *value = NULL;
    size_t value_bytes = 0;
    struct key_name name;
    read_name(&edit_ctx->in, &name);
    bool is_refused = !note_name(edit_ctx, &name);
    size_t which = find_edit(edit_ctx, &name, &is_refused);
    if (is_refused) {
        (void)err_set(err, ST_INVALID, "a member stands there twice: %.*s",
                      (int)(edit_ctx->in.token_length < 64 ? edit_ctx->in.token_length : 64),
                      edit_ctx->in.token);
        return false;
    }
    if (!json_read_raw(&edit_ctx->in, &value, &value_bytes)) {
        return false;
    }
    size_t value_at = (size_t)(value - edit_ctx->in.text);
    const struct edit *edit = which < edit_ctx->edit_count ? &edit_ctx->edits[which] : NULL;
    edit_ctx->done |= edit != NULL ? UINT32_C(1) << which : 0;
    if (edit != NULL && edit->value == NULL) {
        remove_member(edit_ctx);
        edit_ctx->from = edit_ctx->has_member ? value_at + value_bytes : edit_ctx->from;
    } else {
        if (edit_ctx->is_cut) {
            edit_ctx->from = key_at;
            edit_ctx->is_cut = false;
        }
        if (edit != NULL) {
            copy_to(edit_ctx, value_at);
            strbuf_put(edit_ctx->out, edit->value);
            edit_ctx->from = value_at + value_bytes;
        }
        edit_ctx->has_member = true;
    }
    edit_ctx->end = value_at + value_bytes;
    return true;
}

/* Append the members that the object did not have. */
static void add_missing(struct edit_ctx *edit_ctx)
{
    if (edit_ctx->is_cut) {
        edit_ctx->from = edit_ctx->end; /* all members were removed */
    }
    for (size_t i = 0; i < edit_ctx->edit_count; i++) {
        const struct edit *edit = &edit_ctx->edits[i];
        if (edit->value == NULL || (edit_ctx->done >> i & 1) != 0) {
            continue;
        }
        copy_to(edit_ctx, edit_ctx->end);
        strbuf_put(edit_ctx->out, edit_ctx->has_member ? "," : "");
        strbuf_put_json(edit_ctx->out, edit->name);
        strbuf_put_char(edit_ctx->out, ':');
        strbuf_put(edit_ctx->out, edit->value);
        edit_ctx->has_member = true;
    }
}

static bool edit_members(struct edit_ctx *edit_ctx, struct err *err)
{
    struct json_reader *in = &edit_ctx->in;
    if (json_next(in) != JSON_OBJECT) {
        return false;
    }
    edit_ctx->end = in->at;
    copy_to(edit_ctx, in->at);
    while (json_key(in)) {
        size_t key_at = (size_t)(in->token - in->text) - 1;
        if (!edit_ctx->has_member && !edit_ctx->is_cut) {
            copy_to(edit_ctx, key_at); /* white space before the first one stays */
        }
        if (!edit_member(edit_ctx, key_at, err)) {
            return false;
        }
    }
    if (in->has_failed || json_next(in) != JSON_END) {
        return false;
    }
    add_missing(edit_ctx);
    copy_to(edit_ctx, in->length);
    return true;
}

static bool is_value(const char *text)
{
    struct json_reader in;
    json_begin(&in, text, strlen(text));
    return json_skip(&in) && json_next(&in) == JSON_END;
}

enum fs_status edit_object(const char *raw, size_t raw_bytes, const struct edit *edits,
                           size_t edit_count, struct strbuf *out, struct err *err)
{
    FS_ASSERT(edit_count <= EDITS_MOST);
    for (size_t i = 0; i < edit_count; i++) {
        if (edits[i].value != NULL && !is_value(edits[i].value)) {
            return err_set(err, ST_INVALID, "the new value of %s is no JSON", edits[i].name);
        }
    }
    struct edit_ctx edit_ctx = {.edits = edits, .edit_count = edit_count, .out = out};
    size_t length = out->length;
    json_begin(&edit_ctx.in, raw, raw_bytes);
    strbuf_init(&edit_ctx.seen, out->alloc);
    (void)strbuf_reserve(&edit_ctx.seen, USUAL_MEMBERS * sizeof(uint64_t));
    bool is_good = edit_members(&edit_ctx, err);
    bool has_failed = out->has_failed || edit_ctx.seen.has_failed;
    strbuf_destroy(&edit_ctx.seen);
    if (is_good && !has_failed) {
        return ST_OK;
    }
    if (out->length > length) {
        out->length = length;
        out->text[length] = '\0';
    }
    return has_failed ? err_set(err, ST_NO_MEMORY, "no memory")
                      : err_set(err, ST_INVALID, "the text is no JSON object");
}

static bool is_empty(const char *object)
{
    struct json_reader in;
    json_begin(&in, object, strlen(object));
    return json_next(&in) == JSON_OBJECT && !json_key(&in) && !in.has_failed;
}

enum fs_status edit_metadata(const char *config, size_t config_bytes, const struct edit *edits,
                             size_t count, struct strbuf *out, struct err *err)
{
    struct edit edit = {"metadata", NULL};
    struct json_span metadata = json_get(json_span(config, config_bytes), edit.name);
    TEXT_BUF_IN(rest, out->alloc);
    metadata = metadata.length > 0 ? metadata : json_span_text("{}");
    TRY(edit_object(metadata.text, metadata.length, edits, count, &rest, err));
    edit.value = !is_empty(rest.text) ? rest.text : NULL;
    return edit_object(config, config_bytes, &edit, 1, out, err);
}

enum fs_status edit_with_note(const char *config, size_t config_bytes, const struct edit *edit,
                              const char *key, const char *text, struct strbuf *out,
                              struct err *err)
{
    TEXT_BUF_IN(quoted, out->alloc);
    TEXT_BUF_IN(noted, out->alloc);
    strbuf_put_json(&quoted, text != NULL ? text : "");
    const struct edit note = {key, text != NULL ? quoted.text : NULL};
    TRY(strbuf_check(&quoted, err));
    TRY(edit_metadata(config, config_bytes, &note, 1, &noted, err));
    return edit_object(noted.text, noted.length, edit, edit != NULL ? 1 : 0, out, err);
}
