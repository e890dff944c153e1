/*
 * setup_account.c - what `farshore setup` can learn about the servers without the system account.
 *
 * Servers cannot be counted, so each region's size is estimated as the highest replica count of any
 * listed stream. If that is too high, the servers refuse the new stream, and setup reports it.
 */
#include "setup_account.h"

#include <string.h>

#include "farshore/actions/own_streams.h"
#include "farshore/base/text.h"
#include "farshore/core/jsz.h"

static void query_user(struct api *api, struct setup_facts *facts, struct setup_account *account)
{
    struct api_reply reply = {0};
    struct jsz_reply envelope;
    struct account_id id;
    const struct api_request request = {.region = facts->lock_region, .subject = ACCOUNT_USER_INFO};
    if (api_read(api_in_account(api, account->key), &request, &reply, NULL) == ST_OK &&
        jsz_decode_reply(json_span_buf(&reply.body), &envelope) &&
        account_read_user_info(reply.body.text, reply.body.length, &id)) {
        text_copy(facts->lowest_version, sizeof(facts->lowest_version), envelope.server.version);
        if (id.name[0] != '\0') {
            text_copy(account->name, sizeof(account->name), id.name);
        }
    }
    api_reply_end(&reply);
}

enum fs_status setup_estimate_servers(struct api *api, struct setup_facts *facts, struct err *err)
{
    uint64_t most = 1;
    if (facts->account_count == 0) {
        return err_set(err, ST_TIMEOUT, "%s", facts->login_error);
    }
    for (size_t i = 0; i < facts->account_count; i++) {
        struct setup_account *account = &facts->accounts[i];
        query_user(api, facts, account);
        account->has_streams = account->stream_count > 0;
        account->has_lock = setup_find_stream(account, own_stream_table[OWN_LOCK].stream) != NULL;
        for (size_t k = 0; k < account->stream_count; k++) {
            uint64_t replicas =
                json_u64(json_span_text(account->streams[k].config), "num_replicas");
            most = replicas > most && replicas <= UINT8_MAX ? replicas : most;
        }
    }
    facts->primary_servers = facts->standby_servers = facts->lock_servers = (unsigned)most;
    return ST_OK;
}
