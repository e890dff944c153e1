/*
 * meta_members.c - peer ids, the record of a removed server, and the lists of sole durables.
 *
 * See: include/farshore/core/formats/meta_members.h; tests/unit/core/plan/regions/test_plan_remove_peer.c
 */
#include "farshore/core/formats/meta_members.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/util/wide.h"

#define EVERY_STREAM "*"
#define ITEM_BYTES (1 + REPLACED_ENTRY_BYTES + 1) /* a blank, the hash, and a NUL */

void peer_id_of_digest(const unsigned char *digest, char out[PEER_ID_LENGTH + 1])
{
    static const char digits[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    for (size_t i = 0; i < PEER_ID_LENGTH; i++) {
        out[i] = digits[digest[i] % (sizeof(digits) - 1)];
    }
    out[PEER_ID_LENGTH] = '\0';
}

bool removed_server_find(struct json_span config, char out[REMOVED_RECORD_BYTES])
{
    struct json_span value = json_member(json_get(config, "metadata"), REMOVED_KEY);
    return json_get_text(value, "", out, REMOVED_RECORD_BYTES);
}

bool removed_server_read(const char *record, struct removed_server *out)
{
    struct json_span json = json_span_text(record);
    *out = (struct removed_server){.members = wide_signed(json_u64(json, "members")),
                                   .at_ns = wide_signed(json_u64(json, "at"))};
    return json_get_text(json, "server", out->server, sizeof(out->server)) &&
           json_get_text(json, "region", out->region, sizeof(out->region)) &&
           out->server[0] != '\0' && out->members > 0;
}

static void print_item(const char *account_key, const char *stream, char out[ITEM_BYTES])
{
    struct replaced_entry entry = replaced_entry_of(account_key, stream, "");
    out[0] = ' ';
    memcpy(out + 1, entry.text, sizeof(entry.text));
    out[ITEM_BYTES - 1] = '\0';
}

void sole_durables_add(char list[SOLE_DURABLES_BYTES], const char *account_key, const char *stream)
{
    size_t used = strlen(list);
    if (sole_durables_have(list, account_key, stream)) {
        return;
    }
    if (used + ITEM_BYTES <= SOLE_DURABLES_BYTES) {
        print_item(account_key, stream, list + used);
    } else {
        text_copy(list, SOLE_DURABLES_BYTES, EVERY_STREAM);
    }
}

bool sole_durables_have(const char *list, const char *account_key, const char *stream)
{
    char item[ITEM_BYTES];
    print_item(account_key, stream, item);
    return strcmp(list, EVERY_STREAM) == 0 || strstr(list, item) != NULL;
}

size_t sole_durables_count(const char *list)
{
    return strcmp(list, EVERY_STREAM) == 0 ? SIZE_MAX : strlen(list) / (ITEM_BYTES - 1);
}
