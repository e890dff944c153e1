/*
 * dns.c - texts about DNS records, shared by the panel, the page and the wallboard.
 *
 * See:   core/views/view_dns.h
 */
#include "dns.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view.h"

#include "screen.h"

void dns_rows_read(const struct model *model, struct dns_rows *out)
{
    struct dns_record_view record;

    out->count = 0;
    out->all = view_dns_count(model);
    for (int severity = SEV_CRIT; severity >= SEV_OK; severity--) {
        for (uint32_t i = 0; i < out->all && out->count < DNS_ROWS; i++) {
            view_dns_record(model, i, &record);
            if (record.severity == (enum severity)severity) {
                out->order[out->count++] = i;
            }
        }
    }
}

void dns_bare_text(const char *name, char *out, size_t out_bytes)
{
    size_t length = strlen(name);

    (void)snprintf(out, out_bytes, "%.*s",
                   (int)(length > 1 && name[length - 1] == '.' ? length - 1 : length), name);
}

void dns_name_text(const struct dns_record_view *record, char *out, size_t out_bytes)
{
    dns_bare_text(record->name, out, out_bytes);
    if (strcmp(record->type, "A") != 0) {
        size_t length = strlen(out);
        (void)snprintf(out + length, out_bytes - length, " %s", record->type);
    }
}

/* The target region's verdict if it is unhealthy; otherwise NULL. */
static const char *region_trouble(const struct model *model, const char *name)
{
    struct region_view region;

    for (size_t i = 0; name != NULL && i < view_regions(model); i++) {
        view_region(model, i, &region);
        if (text_equal(region.name, name) && severity_of_verdict(region.verdict) >= SEV_WARN) {
            return verdict_word(region.verdict);
        }
    }
    return NULL;
}

const char *dns_state_word(const struct model *model, const struct dns_record_view *record)
{
    const char *region = record->region != NULL ? record->region : record->to;
    const char *trouble = region_trouble(model, region);

    if (record->is_moving || (record->to != NULL && record->severity != SEV_CRIT)) {
        return "MOVING";
    }
    if (record->severity == SEV_OK || region == NULL) {
        return record->severity == SEV_OK ? "OK" : name_of(&names_dns_verdict, record->verdict);
    }
    return trouble != NULL                     ? trouble
           : record->is_unpinned               ? "NOT PINNED"
           : record->is_detour                 ? "STANDBY"
           : record->is_unresolved             ? "UNRESOLVED"
           : record->trust == TRUST_LAST_KNOWN ? "LAST KNOWN"
                                               : DNS_NO_WRITES;
}

/* The parts of "<count><of><total><what><time>". The tables list the longest form first. */
struct form {
    const char *of, *what;
};

static const struct form zone_forms[] = {
    {" of ", " name servers updated"},
    {"/", " name servers updated"},
    {"/", " name servers"},
    {"/", " servers"},
};

static const struct form cache_forms[] = {
    {" of ", " resolvers updated, old answers expire in "},
    {" of ", " resolvers, old answers expire in "},
    {" of ", " resolvers, all in "},
    {"/", " resolvers, all in "},
    {"/", ", all in "},
};

void dns_progress_text(const struct dns_record_view *record, int cols, char *out, size_t out_bytes)
{
    bool is_of_zone = record->old_gone_ns < 0;
    const struct form *forms = is_of_zone ? zone_forms : cache_forms;
    size_t count = is_of_zone ? ARRAY_COUNT(zone_forms) : ARRAY_COUNT(cache_forms);
    char left[DURATION_TEXT_BYTES] = "";

    if (!is_of_zone) {
        (void)duration_print_age(left, record->old_gone_ns);
    }
    for (size_t i = 0; i < count; i++) {
        int length = snprintf(out, out_bytes, "%u%s%u%s%s",
                              is_of_zone ? record->auth_agree : record->cache_agree, forms[i].of,
                              is_of_zone ? record->auth_of : record->cache_of, forms[i].what, left);
        if (length <= cols) {
            return;
        }
    }
}
