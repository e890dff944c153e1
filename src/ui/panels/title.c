/*
 * title.c - the terminal's title: what is wrong although every region is OK.
 *
 * Why:   the title is all that is seen of a console behind other windows; regions that are well
 *        make neither mirrors nor the quorum well.
 * How:   what line 2 and line 3 of the screen warn of, the worst of it in few words.
 * See:   panel_top.c
 */
#include <stdio.h>

#include "ui/widgets/dns.h"
#include "ui/widgets/screen.h"

/* The worst state of mirrors, in the order of line 2. */
static enum severity mirrors_trouble(const struct model *model, char *out, size_t out_bytes)
{
    static const enum mirror_state worst_first[] = {MIRROR_STALLED, MIRROR_LAST_KNOWN,
                                                    MIRROR_BEHIND, MIRROR_UNKNOWN, MIRROR_ASLEEP};
    size_t counts[MIRROR_CAUGHT_UP + 1] = {0};

    for (size_t i = 0; i < view_mirrors(model); i++) {
        counts[view_mirror_state(model, i)]++;
    }
    for (size_t i = 0; i < sizeof(worst_first) / sizeof(worst_first[0]); i++) {
        size_t count = counts[worst_first[i]];
        if (count > 0) {
            (void)snprintf(out, out_bytes, "%zu %s %s", count, count == 1 ? "mirror" : "mirrors",
                           name_of(&names_mirror_state, worst_first[i]));
            return SEV_WARN;
        }
    }
    return SEV_OK;
}

enum severity title_trouble(const struct model *model, char *out, size_t out_bytes)
{
    struct meta_view meta;
    struct region_view region;
    struct dns_total_view dns;

    view_meta(model, &meta);
    view_dns_total(model, &dns);
    if (meta.has_quorum == TRI_NO) {
        (void)snprintf(out, out_bytes, "NO META QUORUM");
        return SEV_CRIT;
    }
    if (dns.severity == SEV_CRIT) {
        return dns_trouble_text(&dns, out, out_bytes);
    }
    if (mirrors_trouble(model, out, out_bytes) != SEV_OK) {
        return SEV_WARN;
    }
    if (meta.alive.trust == TRUST_OK && meta.alive.number < meta.size.number) {
        (void)snprintf(out, out_bytes, "%lld of %lld JetStream peers silent",
                       (long long)(meta.size.number - meta.alive.number),
                       (long long)meta.size.number);
        return SEV_WARN;
    }
    for (size_t i = 0; i < view_regions(model); i++) {
        if (view_meta_survives(model, i) == TRI_NO) {
            view_region(model, i, &region);
            (void)snprintf(out, out_bytes, "quorum would NOT survive %.40s", region.name);
            return SEV_WARN;
        }
    }
    return dns_trouble_text(&dns, out, out_bytes);
}
