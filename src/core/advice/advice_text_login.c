/*
 * advice_text_login.c - advice for a region that cannot be queried, or has not responded yet.
 *
 * Rules: as in advice_text.c. Error texts from outside may be long, and are truncated at a word
 *        boundary.
 */
#include <string.h>

#include "advice_text.h"
#include "core/util/line.h"

static void text(struct step_view *out, const char *words)
{
    line_add(out->text, sizeof(out->text), words);
}

static void cost(struct step_view *out, const char *words)
{
    line_add(out->cost, sizeof(out->cost), words);
}

/* Append the text, or as many whole words as fit. */
static void text_words(struct step_view *out, const char *words)
{
    static const char more[] = " ...";
    size_t used = strlen(out->text);
    size_t room = sizeof(out->text) - used - 1;
    text(out, words);
    if (strlen(words) <= room || room < sizeof(more)) {
        return;
    }
    size_t at = sizeof(out->text) - sizeof(more);
    while (at > used && out->text[at] != ' ') {
        at--;
    }
    if (at > used) {
        out->text[at] = '\0';
        text(out, more);
    }
}

void step_text_login(const struct situation *now, const struct step_region *region,
                     struct step_view *out)
{
    (void)now;
    text(out, "fix nats.view of ");
    text(out, region->name);
    text(out, ": ");
    text(out, region->login_fault);
    cost(out, "until then the region's servers and streams are unknown");
}

void step_text_no_login(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    text(out, "fix the credentials of ");
    text(out, region->name);
    text(out, ": ");
    text_words(out, region->conn_fault + strlen(STEP_NO_LOGIN));
    cost(out, "waiting does not help; `farshore config check` shows the line to fix");
}

void step_text_unjudged(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    bool is_region = region->verdict == VERDICT_UNKNOWN || region->verdict == VERDICT_BLIND;
    text(out, "wait: ");
    text(out, is_region ? region->name : "the meta group");
    text(out, is_region ? " has not responded yet" : "'s leader is not known yet");
    if (is_region && region->conn_fault != NULL) {
        text(out, ": ");
        text_words(out, region->conn_fault);
        cost(out, "if this lasts, check the region's nats.urls or context");
    }
}
