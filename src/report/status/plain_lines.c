/*
 * plain_lines.c - the model's changes as timestamped lines, for `--plain` both live and in replay.
 *
 * See:   plain.c, replay_plain.c
 */
#include "farshore/report/plain_lines.h"

#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_dns.h"

void plain_line_print(struct strbuf *out, int64_t at_ns, enum severity severity, const char *text)
{
    static const char *const glyphs[] = {"=", ".", "?", "!", "!!"};
    char when[DURATION_TEXT_BYTES];
    time_print_iso(when, at_ns);
    strbuf_printf(out, "%s %-2s %s\n", when, glyphs[severity], text);
}

static void print_new_lines(struct plain_lines *lines, const struct model *model,
                            struct strbuf *out)
{
    uint64_t all = model_lines(model);
    uint64_t unprinted = view_changes_after(model, lines->printed);
    if (all > lines->printed + unprinted) {
        unsigned long long dropped = all - lines->printed - unprinted;
        strbuf_printf(out, "(%llu %s dropped)\n", dropped,
                      dropped == 1 ? "line was" : "lines were");
    }
    for (uint64_t i = unprinted; i > 0; i--) {
        struct change_view change;
        view_change(model, (size_t)i - 1, &change);
        plain_line_print(out, change.at_ns, change.severity, change.text);
    }
    lines->printed = all;
}

static void print_verdicts(struct plain_lines *lines, const struct model *model, struct strbuf *out)
{
    enum severity severity;
    char text[PLAIN_LINE_BYTES];
    if (model_mono_ns(model) == lines->said_mono_ns) {
        return; /* no event since */
    }
    lines->said_mono_ns = model_mono_ns(model);
    while (plain_verdict_next(&lines->said, model, &severity, text)) {
        plain_line_print(out, model_at_ns(model), severity, text);
    }
}

void plain_lines_print(struct plain_lines *lines, const struct model *model, struct strbuf *out)
{
    print_new_lines(lines, model, out);
    print_verdicts(lines, model, out);
}

static void print_regions(const struct model *model, int64_t at_ns, struct strbuf *out)
{
    char text[VIEW_REASON_BYTES * 2 + 64];
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view row;
        view_region(model, i, &row);
        char servers[32] = "n/a";
        if (view_has_system_account(model)) {
            snprintf(servers, sizeof(servers), "%u/%u", row.servers_up, row.servers);
        }
        snprintf(text, sizeof(text), "region %s %s %s, servers %s: %s", row.name,
                 name_of(&names_region_role, row.role), name_of(&names_verdict, row.verdict),
                 servers, row.reason);
        plain_line_print(out, at_ns, severity_of_verdict(row.verdict), text);
    }
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view row;
        view_link(model, i, &row);
        snprintf(text, sizeof(text), "link %s->%s %s, %u of %u servers", row.from, row.to,
                 link_label(&row), row.servers_up, row.servers);
        plain_line_print(out, at_ns, link_severity(&row), text);
    }
}

static void print_mirrors(const struct model *model, int64_t at_ns, struct strbuf *out)
{
    size_t counts[MIRROR_CAUGHT_UP + 1] = {0};
    char text[128];
    for (size_t i = 0; i < view_mirrors(model); i++) {
        counts[view_mirror_state(model, i)]++;
    }
    for (unsigned state = 0; state <= MIRROR_CAUGHT_UP; state++) {
        if (counts[state] > 0) {
            snprintf(text, sizeof(text), "mirrors %s: %zu of %zu",
                     name_of(&names_mirror_state, state), counts[state], view_mirrors(model));
            plain_line_print(out, at_ns, severity_of_mirror((enum mirror_state)state), text);
        }
    }
}

static void print_dns(const struct model *model, int64_t at_ns, struct strbuf *out)
{
    char text[VIEW_REASON_BYTES * 4];
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view row;
        view_dns_record(model, i, &row);
        snprintf(text, sizeof(text),
                 "dns %s %s %s%s%s, %u of %u name servers, %u of %u resolvers%s%s%s%s", row.name,
                 row.type, name_of(&names_dns_verdict, row.verdict),
                 row.region != NULL ? ": points to " : "", row.region != NULL ? row.region : "",
                 row.auth_agree, row.auth_of, row.cache_agree, row.cache_of,
                 row.remark != NULL ? "; " : "", row.remark != NULL ? row.remark : "",
                 row.note[0] != '\0' ? "; " : "", row.note);
        plain_line_print(out, at_ns, row.severity, text);
    }
}

static void print_kubernetes(const struct model *model, int64_t at_ns, struct strbuf *out)
{
    char text[KUBE_TEXT_BYTES + 128];
    struct kube_view view;
    for (size_t i = 0; i < view_regions(model); i++) {
        if (view_kube(model, i, &view)) {
            snprintf(text, sizeof(text), "kubernetes %.64s: %s", view.region, view.summary);
            plain_line_print(out, at_ns, view.severity, text);
        }
    }
}

void plain_state_print(const struct model *model, struct strbuf *out)
{
    print_regions(model, model_at_ns(model), out);
    print_mirrors(model, model_at_ns(model), out);
    print_dns(model, model_at_ns(model), out);
    print_kubernetes(model, model_at_ns(model), out);
}
