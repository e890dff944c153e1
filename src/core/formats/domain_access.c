/*
 * domain_access.c - the NATS permissions that a deployment of two JetStream domains needs.
 *
 * Facts: a mirror creates a consumer on its origin, and gets the reply on $JSC.R, the messages on $JS.M
 *        and answers flow control on $JS.FC. From nats-server 2.15 on it also deletes that consumer.
 *        The rest of CONSUMER.> would let a client pull messages from the other region's consumers.
 * See:   include/farshore/core/formats/domain_access.h; nats-server stream.go setupMirrorConsumer
 */
#include "farshore/core/formats/domain_access.h"

#include <stddef.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/js_api.h"

#define UPDATE_PLAIN JS_STREAM_UPDATE ">"
#define UPDATE_BY_DOMAIN "$JS.*.API.STREAM.UPDATE.>"

void domain_put_update_denial(bool is_nsc, const char *account, const char *user,
                              struct strbuf *out)
{
    if (!is_nsc) {
        strbuf_put(out, "permissions: { publish: { deny: [\"" UPDATE_PLAIN "\", \"" UPDATE_BY_DOMAIN
                        "\"] } }");
        return;
    }
    strbuf_put(out, "nsc edit user --account ");
    strbuf_put_shell(out, account != NULL ? account : "ACCOUNT");
    strbuf_put(out, " --name ");
    strbuf_put_shell(out, user != NULL ? user : "USER");
    strbuf_put(out, " --deny-pub '" UPDATE_PLAIN "," UPDATE_BY_DOMAIN "'");
}

void domain_put_link_subjects(const char *domain, const char *other, struct strbuf *out)
{
    const char *const domains[] = {domain, other};
    for (size_t i = 0; i < ARRAY_COUNT(domains); i++) {
        const char *api = JS_DOMAIN_API(domains[i]);
        STRBUF_PUT(out, api, ".CONSUMER.CREATE.>\n", api, ".CONSUMER.DELETE.>\n");
    }
    strbuf_put(out, "$JSC.R.>\n$JS.M.>\n$JS.FC.>\n");
}
