/*
 * account.c - read the account of a connection from the replies to USER.INFO and CONNZ.
 *
 * Facts: in operator mode USER.INFO has the key in `account` and, from 2.10 on with some releases, the
 *        name in `account_name`. CONNZ leaves `account` out for the global account.
 * See:   include/farshore/core/formats/account.h; tests/unit/core/formats/test_account.c
 */
#include "farshore/core/formats/account.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/core/util/small_json.h"

#define NKEY_ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
#define NKEY_CHARS 56

/* A text that is too long is none. */
static bool find_text(struct json_span from, const char *path, char out[ACCOUNT_BYTES])
{
    if (!json_get_text(from, path, out, ACCOUNT_BYTES)) {
        out[0] = '\0';
    }
    return out[0] != '\0';
}

static bool does_server_trace(struct json_span reply)
{
    char version[ACCOUNT_BYTES];
    return find_text(reply, "server.ver", version) && write_probe_version_traces(version);
}

bool account_is_from_other_server(const char *bytes, size_t length, const char *server_id)
{
    struct json_span reply = json_span(bytes, length);
    return json_has(reply, "server.id") && !json_is_text(reply, "server.id", server_id);
}

bool account_read_user_info(const char *body, size_t length, struct account_id *out)
{
    struct json_span data = json_get(json_span(body, length), "data");
    memset(out, 0, sizeof(*out));
    if (!find_text(data, "account", out->key)) {
        return false;
    }
    (void)find_text(data, "account_name", out->name);
    out->server_traces = does_server_trace(json_span(body, length));
    return true;
}

const char *account_short_user(const char *user, char out[USER_KEY_SHORT_BYTES])
{
    if (user[0] != 'U' || strspn(user, NKEY_ALPHABET) != NKEY_CHARS || user[NKEY_CHARS] != '\0') {
        return user;
    }
    text_copy(out, sizeof("UABCDE"), user);
    LINE_ADD(out, USER_KEY_SHORT_BYTES, "...", user + NKEY_CHARS - strlen("WXYZ"));
    return out;
}

void account_connz_request(uint64_t client_id, struct strbuf *out)
{
    JSON_PUT(out, JSON_BOOL("auth", true), JSON_UINT("cid", client_id));
}

bool account_read_connz(const char *body, size_t length, const char *server_id, uint64_t client_id,
                        struct account_id *out)
{
    struct json_span reply = json_span(body, length);
    char id[ACCOUNT_BYTES];
    memset(out, 0, sizeof(*out));
    if (client_id == 0 || !find_text(reply, "server.id", id) || strcmp(id, server_id) != 0) {
        return false;
    }
    for (struct json_list list = json_list(reply, "data.connections"); json_list_object(&list);) {
        if (json_u64(list.item, "cid") != client_id) {
            continue;
        }
        if (!json_has(list.item, "account")) {
            memcpy(out->key, ACCOUNT_GLOBAL, sizeof(ACCOUNT_GLOBAL));
        } else if (!find_text(list.item, "account", out->key)) {
            return false;
        }
        out->server_traces = does_server_trace(reply);
        return true;
    }
    return false;
}
