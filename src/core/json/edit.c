/*
 * edit.c - change named members of a JSON object and nothing else of its text.
 *
 * Why:   a config that is read into values and printed again loses what this program does not know,
 *        and servers refuse "2.592e+15".
 * How:   one walk over the members. Text is copied in the largest pieces that nothing changes;
 *        `from` is the first byte that was not copied yet.
 * Rules: servers take member names without regard to case, so two that differ in case alone are
 *        the same member twice, which is refused.
 * See:   include/farshore/core/edit.h; tests/unit/core/json/test_edit.c; tests/fuzz/fuzz_core_edit.c
 */
#include "farshore/core/edit.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/hash.h"
#include "farshore/core/json.h"

#define NAME_BYTES 128 /* longer ones are told apart by their length and what of them fits */
#define EDITS_MOST 32  /* bits of `done` */

struct editing {
    struct json_reader in;
    const struct edit *edits;
    size_t edit_count;
    uint32_t done;      /* edits whose member was there */
    struct strbuf seen; /* a hash of each member's name */
    struct strbuf *out;
    size_t from;     /* not copied yet */
    size_t end;      /* of the last member, or behind the opening brace */
    bool has_member; /* in what is kept so far */
    bool is_cut;     /* the members before this one went: what follows begins at its key */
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

/* Notes the current key; false when it stood there before. */
static bool note_name(struct editing *editing, const struct key_name *name)
{
    uint64_t hash = hash_finish(hash_u64(hash_text(HASH_SEED, name->text), name->length));
    for (size_t at = 0; at < editing->seen.length; at += sizeof(hash)) {
        if (memcmp(editing->seen.text + at, &hash, sizeof(hash)) == 0) {
            return false;
        }
    }
    strbuf_put_bytes(&editing->seen, (const char *)&hash, sizeof(hash));
    return true;
}

static void copy_to(struct editing *editing, size_t end)
{
    if (end > editing->from) {
        strbuf_put_bytes(editing->out, editing->in.text + editing->from, end - editing->from);
    }
    editing->from = end;
}

/* The edit of the current key, or edit_count; one that differs in case alone is refused. */
static size_t find_edit(const struct editing *editing, const struct key_name *name,
                        bool *is_refused)
{
    for (size_t i = 0; i < editing->edit_count; i++) {
        if (json_key_is(&editing->in, editing->edits[i].name)) {
            return i;
        }
        *is_refused |=
            name->length < sizeof(name->text) && is_same_name(name->text, editing->edits[i].name);
    }
    return editing->edit_count;
}

static void remove_member(struct editing *editing)
{
    if (editing->has_member) {
        copy_to(editing, editing->end); /* the comma before it goes */
    } else {
        editing->is_cut = true; /* the one behind it does */
    }
}

/* One member, whose key was just read; key_at is its opening quote. */
static bool edit_member(struct editing *editing, size_t key_at, struct err *err)
{
    const char *value = NULL;
    size_t value_bytes = 0;
    struct key_name name;
    read_name(&editing->in, &name);
    bool is_refused = !note_name(editing, &name);
    size_t which = find_edit(editing, &name, &is_refused);
    if (is_refused) {
        err_set(err, ST_INVALID, "a member stands there twice: %.*s",
                (int)(editing->in.token_length < 64 ? editing->in.token_length : 64),
                editing->in.token);
        return false;
    }
    if (!json_read_raw(&editing->in, &value, &value_bytes)) {
        return false;
    }
    size_t value_at = (size_t)(value - editing->in.text);
    const struct edit *edit = which < editing->edit_count ? &editing->edits[which] : NULL;
    editing->done |= edit != NULL ? UINT32_C(1) << which : 0;
    if (edit != NULL && edit->value == NULL) {
        remove_member(editing);
        editing->from = editing->has_member ? value_at + value_bytes : editing->from;
    } else {
        if (editing->is_cut) {
            editing->from = key_at;
            editing->is_cut = false;
        }
        if (edit != NULL) {
            copy_to(editing, value_at);
            strbuf_put(editing->out, edit->value);
            editing->from = value_at + value_bytes;
        }
        editing->has_member = true;
    }
    editing->end = value_at + value_bytes;
    return true;
}

/* Those whose member was not there, behind the last one. */
static void add_missing(struct editing *editing)
{
    if (editing->is_cut) {
        editing->from = editing->end; /* nothing of it is left */
    }
    for (size_t i = 0; i < editing->edit_count; i++) {
        const struct edit *edit = &editing->edits[i];
        if (edit->value == NULL || (editing->done >> i & 1) != 0) {
            continue;
        }
        copy_to(editing, editing->end);
        strbuf_put(editing->out, editing->has_member ? "," : "");
        strbuf_put_json(editing->out, edit->name);
        strbuf_put_char(editing->out, ':');
        strbuf_put(editing->out, edit->value);
        editing->has_member = true;
    }
}

static bool edit_members(struct editing *editing, struct err *err)
{
    struct json_reader *in = &editing->in;
    if (json_next(in) != JSON_OBJECT) {
        return false;
    }
    editing->end = in->at;
    copy_to(editing, in->at);
    while (json_key(in)) {
        size_t key_at = (size_t)(in->token - in->text) - 1;
        if (!editing->has_member && !editing->is_cut) {
            copy_to(editing, key_at); /* white space before the first one stays */
        }
        if (!edit_member(editing, key_at, err)) {
            return false;
        }
    }
    if (in->has_failed || json_next(in) != JSON_END) {
        return false;
    }
    add_missing(editing);
    copy_to(editing, in->length);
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
    struct editing editing = {.edits = edits, .edit_count = edit_count, .out = out};
    size_t length = out->length;
    json_begin(&editing.in, raw, raw_bytes);
    strbuf_init(&editing.seen, out->alloc);
    bool is_good = edit_members(&editing, err);
    bool has_failed = out->has_failed || editing.seen.has_failed;
    strbuf_destroy(&editing.seen);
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
