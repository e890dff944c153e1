/*
 * advice_text_dns.c - what to do where DNS leads users to the wrong place.
 *
 * Rules: as in advice_text.c.
 */
#include <string.h>

#include "advice_text.h"
#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define VALUE_SHOWN 40 /* bytes: any address */

#define TEXT(out, words) line_add((out)->text, sizeof((out)->text), (words))
#define COST(out, words) line_add((out)->cost, sizeof((out)->cost), (words))

/* A name as people write it: without the last dot. */
static void text_name(struct step_view *out, const char *name)
{
    TEXT(out, name);
    size_t length = strlen(out->text);
    if (length > 0 && out->text[length - 1] == '.') {
        out->text[length - 1] = '\0';
    }
}

/* "api.example.org still sends", "3 names still send". */
static void text_names(struct step_view *out, uint32_t count, const char *name)
{
    if (count == 1) {
        text_name(out, name);
        TEXT(out, " still sends");
        return;
    }
    line_count(out->text, sizeof(out->text), count);
    TEXT(out, " names still send");
}

void step_say_flip(const struct situation *now, const struct step_region *region,
                   struct step_view *out)
{
    bool is_down = region->verdict == VERDICT_DOWN;
    TEXT(out, "flip DNS to ");
    TEXT(out, now->dns_home->name);
    TEXT(out, ": ");
    text_names(out, region->dns_names, region->dns_name);
    TEXT(out, " users to ");
    TEXT(out, region->name);
    TEXT(out, is_down ? ", which is DOWN" : ", which does not take their writes");
    if (region->dns_ttl_s >= 0) {
        COST(out, "old answers live on for up to ");
        line_count(out->cost, sizeof(out->cost), region->dns_ttl_s);
        COST(out, " s");
    }
}

/* The first of the values: "203.0.113.9 and others". */
static void text_value(struct step_view *out, const char *values)
{
    char first[VALUE_SHOWN + 1];
    size_t length = strcspn(values, " ");
    text_copy(first, (length < VALUE_SHOWN ? length : VALUE_SHOWN) + 1, values);
    TEXT(out, first);
    TEXT(out, length > VALUE_SHOWN ? "..." : values[length] != '\0' ? " and others" : "");
}

void step_say_foreign(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    (void)region;
    TEXT(out, "flip DNS to ");
    TEXT(out, now->dns_home->name);
    TEXT(out, ": ");
    text_name(out, now->dns_foreign);
    TEXT(out, " sends users to ");
    text_value(out, now->dns_foreign_values);
    TEXT(out, ", which is no region's");
    COST(out, "find out first who changed it, and why: it may come back");
}

void step_say_spreading(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    char left[DURATION_TEXT_BYTES];
    (void)region;
    out->left_ns = now->dns_left_ns;
    (void)duration_print_age(left, now->dns_left_ns);
    TEXT(out, "wait ");
    TEXT(out, left);
    TEXT(out, ": until then old answers of DNS live on");
}

void step_say_nowhere(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    (void)region;
    TEXT(out, "put ");
    text_name(out, now->dns_empty);
    TEXT(out, " back into its zone: a server of it has no such record");
    COST(out, "until then DNS sends its users nowhere");
}
