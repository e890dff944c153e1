/*
 * advice_text_login.c - advice for a region that cannot be queried, or has not responded yet.
 *
 * Rules: as in advice_text.c. Error texts from outside may be long, and are truncated at a word
 *        boundary.
 */
#include <string.h>

#include "advice_text.h"
#include "core/util/line.h"
#include "farshore/core/formats/login_refusal.h"

/* Append the text, or as many whole words as fit. */
static void text_words(struct next_view *out, const char *words)
{
    static const char more[] = " ...";
    size_t used = strlen(out->text);
    size_t room = sizeof(out->text) - used - 1;
    SAY(out, words);
    if (strlen(words) <= room || room < sizeof(more)) {
        return;
    }
    size_t at = sizeof(out->text) - sizeof(more);
    while (at > used && out->text[at] != ' ') {
        at--;
    }
    if (at > used) {
        out->text[at] = '\0';
        SAY(out, more);
    }
}

void next_text_login(const struct next_region *region, struct next_view *out)
{
    const char *remedy = login_refusal_remedy(region->login_fault);
    SAY(out, remedy != NULL ? remedy : "fix nats.view", remedy != NULL ? " for " : " of ",
        region->name, ": ");
    text_words(out, region->login_fault);
    COST(out, "until then the region's servers and streams are unknown");
}

void next_text_no_login(const struct next_region *region, struct next_view *out)
{
    SAY(out, "fix the credentials of ", region->name, ": ");
    text_words(out, login_unreadable_cause(region->conn_fault));
    COST(out, "waiting does not help; `farshore config check` shows the line to fix");
}

void next_text_unjudged(const struct next_region *region, struct next_view *out)
{
    bool is_region = region->verdict == VERDICT_UNKNOWN || region->verdict == VERDICT_BLIND;
    SAY(out, "wait: ", is_region ? region->name : "the meta group",
        is_region ? " has not responded yet" : "'s leader is not known yet");
    if (is_region && region->conn_fault != NULL) {
        SAY(out, ": ");
        text_words(out, region->conn_fault);
        COST(out, "if this lasts, check the region's nats.urls or context");
    }
}
