/*
 * nats_command.c - write a command of the nats CLI for a shell.
 *
 * See: tests/unit/ui/screen/test_list_keys.c
 */
#include "nats_command.h"

#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view_topology.h"

void command_option(struct strbuf *out, const char *name, const char *value)
{
    STRBUF_PUT(out, " --", name, "=");
    strbuf_put_shell(out, value);
}

void command_operands(struct strbuf *out, const char *const *operands)
{
    bool has_dash = false;

    for (size_t i = 0; operands[i] != NULL; i++) {
        has_dash = has_dash || operands[i][0] == '-';
    }
    strbuf_put(out, has_dash ? " --" : "");
    for (size_t i = 0; operands[i] != NULL; i++) {
        strbuf_put_char(out, ' ');
        strbuf_put_shell(out, operands[i]);
    }
}

void nats_command(struct strbuf *out, const char *domain, const char *subcommand,
                  const char *const *operands)
{
    for (size_t i = 0; operands[i] != NULL; i++) {
        if (!stream_name_is_intact(operands[i])) {
            return;
        }
    }
    strbuf_put(out, "nats");
    if (domain != NULL) {
        command_option(out, "js-domain", domain);
    }
    STRBUF_PUT(out, " ", subcommand);
    command_operands(out, operands);
}

const char *nats_domain_of(const struct model *model, const char *region)
{
    struct domain_view domain;

    for (size_t i = 0; region != NULL && i < view_domains(model); i++) {
        view_domain(model, i, &domain);
        if (text_equal(domain.region, region)) {
            return domain.name;
        }
    }
    return NULL;
}
