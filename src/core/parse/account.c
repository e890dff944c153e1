/*
 * account.c - read the account of a connection from the replies to USER.INFO and CONNZ.
 *
 * Facts: in operator mode USER.INFO has the key in `account` and, from 2.10 on with some releases, the
 *        name in `account_name`. CONNZ leaves `account` out for the global account.
 * See:   include/farshore/core/account.h; tests/unit/core/parse/test_account.c
 */
#include "farshore/core/account.h"

#include <string.h>

#include "farshore/core/edit.h"
#include "farshore/core/json.h"

struct span {
    const char *bytes;
    size_t length;
};

static bool find(struct span object, const char *name, struct span *out)
{
    return edit_find(object.bytes, object.length, name, &out->bytes, &out->length);
}

static bool find_text(struct span object, const char *name, char out[ACCOUNT_BYTES])
{
    struct span value = {0};
    bool is_read = find(object, name, &value) &&
                   json_value_text(value.bytes, value.length, out, ACCOUNT_BYTES);
    if (!is_read) {
        out[0] = '\0';
    }
    return out[0] != '\0';
}

bool account_read_user_info(const char *body, size_t length, struct account_id *out)
{
    struct span data = {0};
    memset(out, 0, sizeof(*out));
    if (!find((struct span){body, length}, "data", &data) ||
        !find_text(data, "account", out->key)) {
        return false;
    }
    (void)find_text(data, "account_name", out->name);
    return true;
}

void account_connz_request(uint64_t client_id, struct strbuf *out)
{
    strbuf_put(out, "{\"auth\":true,\"cid\":");
    strbuf_put_u64(out, client_id);
    strbuf_put_char(out, '}');
}

static bool read_connection(struct span connection, struct account_id *out)
{
    struct span value = {0};
    if (find(connection, "account", &value)) {
        return find_text(connection, "account", out->key);
    }
    memcpy(out->key, ACCOUNT_GLOBAL, sizeof(ACCOUNT_GLOBAL));
    return true;
}

bool account_read_connz(const char *body, size_t length, const char *server_id, uint64_t client_id,
                        struct account_id *out)
{
    const struct span reply = {body, length};
    struct span server = {0}, data = {0}, list = {0}, connection = {0};
    char id[ACCOUNT_BYTES];
    struct json_reader in;
    memset(out, 0, sizeof(*out));
    if (client_id == 0 || !find(reply, "server", &server) || !find_text(server, "id", id) ||
        strcmp(id, server_id) != 0 || !find(reply, "data", &data) ||
        !find(data, "connections", &list)) {
        return false;
    }
    json_begin(&in, list.bytes, list.length);
    bool is_list = json_next(&in) == JSON_ARRAY;
    while (is_list && json_object_element(&in, &connection.bytes, &connection.length)) {
        if (json_member_u64(connection.bytes, connection.length, "cid") == client_id) {
            return read_connection(connection, out);
        }
    }
    return false;
}
