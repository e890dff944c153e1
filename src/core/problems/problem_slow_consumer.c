/*
 * problem_slow_consumer.c - servers disconnect a client that does not read its messages fast enough.
 */
#include "causes.h"
#include "farshore/core/views/view_account.h"

static void find(const struct model *model, struct problem_search *search)
{
    for (size_t i = 0; i < view_closed_clients(model); i++) {
        struct closed_client_view client;
        char subject[VIEW_QUALIFIED_BYTES];
        if (!view_closed_client(model, i, &client) || !client.is_slow) {
            continue;
        }
        struct problem *problem =
            problem_add(search, SEV_WARN, view_qualified(client.account, client.name, subject));
        PROBLEM_PRINT(problem->text, "client %s was disconnected as a slow consumer", client.name);
        PROBLEM_PRINT(problem->cause, "The servers have reported \"%s\" %s %s", client.reason,
                      COUNT_TEXT(client.count), client.count == 1 ? "time" : "times");
        PROBLEM_PRINT(problem->hurts, "Client %s misses messages", client.name);
        PROBLEM_PRINT(problem->remedy,
                      "Make %s read faster, or share its subscriptions in a queue group",
                      client.name);
    }
}

const struct problem_kind problem_slow_consumer = {
    .id = "slow-consumer",
    .state = "SLOW CONSUMER",
    .help = "A server has disconnected a client as a slow consumer within 30 s.",
    .harms = HARMS_APPLICATION,
    .moving_helps = TRI_NO,
    .find = find,
    .is_shared = true,
};
