/*
 * listed.c - the configs of streams in a server's own list of them.
 *
 * See: include/farshore/core/listed.h; tests/unit/core/advice/test_return_shown.c
 */
#include "farshore/core/listed.h"

#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "farshore/core/view_subjects.h"

#define NAME_BYTES 256

struct listing {
    char account[NAME_BYTES], key[NAME_BYTES];
    void (*take)(void *context, const struct listed_config *row);
    void *context;
};

static void read_stream(struct listing *listing, struct json_reader *in)
{
    char name[NAME_BYTES] = "";
    struct listed_config row = {.account = listing->account,
                                .account_key =
                                    listing->key[0] != '\0' ? listing->key : listing->account,
                                .stream = name};
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            (void)json_read_text(in, name, sizeof(name));
        } else if (json_key_is(in, "config")) {
            (void)json_read_raw(in, &row.config, &row.length);
        } else if (json_key_is(in, "state")) {
            (void)json_read_raw(in, &row.state, &row.state_length);
        } else {
            (void)json_skip(in);
        }
    }
    if (row.config != NULL && !in->has_failed) {
        listing->take(listing->context, &row);
    }
}

/* Each object of an array; what is none is passed over. */
static void read_objects(const char *array, size_t length, struct listing *listing,
                         void (*read)(struct listing *listing, struct json_reader *in))
{
    struct json_reader in;
    enum json_token token;
    json_begin(&in, array, length);
    if (array == NULL || !json_enter_array(&in)) {
        return;
    }
    while (json_element(&in, &token)) {
        if (token == JSON_OBJECT) {
            read(listing, &in);
        } else {
            json_skip_rest(&in, token);
        }
    }
}

/* The account's name may stand behind its streams. */
static void read_account(struct listing *listing, struct json_reader *in)
{
    const char *streams = NULL;
    size_t length = 0;
    listing->account[0] = listing->key[0] = '\0';
    while (json_key(in)) {
        if (json_key_is(in, "name")) {
            (void)json_read_text(in, listing->account, sizeof(listing->account));
        } else if (json_key_is(in, "id")) {
            (void)json_read_text(in, listing->key, sizeof(listing->key));
        } else if (json_key_is(in, "stream_detail")) {
            (void)json_read_raw(in, &streams, &length);
        } else {
            (void)json_skip(in);
        }
    }
    read_objects(streams, length, listing, read_stream);
}

void listed_configs(const char *data, size_t length,
                    void (*take)(void *context, const struct listed_config *row), void *context)
{
    struct listing listing = {.take = take, .context = context};
    const char *accounts = NULL;
    size_t bytes = 0;
    if (edit_find(data, length, "account_details", &accounts, &bytes)) {
        read_objects(accounts, bytes, &listing, read_account);
    }
}

bool listed_is_stream(const struct listed_config *row, const char *key, const char *account,
                      const char *stream)
{
    return text_equal(row->stream, stream) &&
           (key != NULL ? text_equal(row->account_key, key) : text_equal(row->account, account));
}

bool config_is_fenced(const char *config, size_t length)
{
    const char *value = NULL;
    size_t bytes = 0;
    size_t count = 0;
    struct json_reader in;
    if (!edit_find(config, length, "subjects", &value, &bytes)) {
        return false;
    }
    json_begin(&in, value, bytes);
    if (!json_enter_array(&in)) {
        return false;
    }
    for (; json_text_element(&in); count++) {
        if (!subject_is_parking(in.token, in.token_length)) {
            return false;
        }
    }
    return count > 0;
}
