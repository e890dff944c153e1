/*
 * guard_words.c - guard numbers and the tokens of a confirmation phrase, in words for people.
 *
 * How:   a phrase is explained from its text alone, because a resumed run has no plan or findings.
 * See:   plan_phrase() in core/plan/plan_text.c; tests/unit/report/plan/test_guard_words.c
 */
#include "farshore/report/guard_words.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/guards/short_phrase.h"

#define UNKNOWN_LOSS "the loss of an UNKNOWN number of messages"

/* The length of "G23" at the start of the text if one of `ends` or the text's end follows; else 0. */
static size_t number_bytes(const char *text, const char *ends)
{
    size_t digits = text[0] == 'G' ? strspn(text + 1, "0123456789") : 0;
    return digits > 0 && strchr(ends, text[1 + digits]) != NULL ? 1 + digits : 0;
}

/* The length of the id if the text begins like "G23:JOBS Redelivery: "; else 0. A stream may be named
 * G23 too, but no capital follows its name: a guard's title has one. */
static size_t leading_id_bytes(const char *text)
{
    size_t id = strcspn(text, " ");
    return number_bytes(text, " :") > 0 && text[id] == ' ' && text[id - 1] != ':' &&
                   text[id + 1] >= 'A' && text[id + 1] <= 'Z'
               ? id
               : 0;
}

void guard_put_number_last(const char *text, struct strbuf *out)
{
    size_t word = strcspn(text, " ");
    size_t step = word > 0 && text[word - 1] == ':' && text[word] == ' ' ? word + 1 : 0;
    size_t id = leading_id_bytes(text + step);
    if (id == 0) {
        strbuf_put(out, text);
        return;
    }
    strbuf_printf(out, "%.*s%s (%.*s)", (int)step, text, text + step + id + 1, (int)id,
                  text + step);
}

size_t phrase_waiver_bytes(const char *list)
{
    size_t length = strcspn(list, ",");
    while (list[length] == ',' && number_bytes(list + length + 1, ",:") == 0) {
        length += 1 + strcspn(list + length + 1, ",");
    }
    return length;
}

/* Explain the first guard of a sorted list of waivers, and return the rest of the list. */
static const char *put_waivers(const char *list, struct strbuf *out)
{
    size_t number = number_bytes(list, ",:");
    const char *accepts = guard_waiver_accepts(list, number);
    const char *rest = list;
    unsigned count = 0;
    do {
        rest += phrase_waiver_bytes(rest);
        rest += rest[0] == ',' ? 1 : 0;
        count++;
    } while (number > 0 && number_bytes(rest, ",:") == number && memcmp(rest, list, number) == 0);
    strbuf_put(out, accepts != NULL ? accepts : "the finding of a guard");
    if (count == 1) {
        strbuf_printf(out, " (%.*s)", (int)phrase_waiver_bytes(list), list);
    } else {
        strbuf_printf(out, " (%.*s, %u waivers)", (int)number, list, count);
    }
    return rest;
}

const char *phrase_risks(const char *phrase)
{
    const char *accept = phrase != NULL ? strstr(phrase, SHORT_PHRASE_ACCEPT) : NULL;
    return accept != NULL ? accept + strlen(SHORT_PHRASE_ACCEPT) : "";
}

bool phrase_next_risk(const char **list, struct phrase_risk *out)
{
    if (**list == '\0' || **list == ' ') {
        return false;
    }
    out->word = *list;
    out->length = strcspn(*list, ", ");
    out->guard = short_phrase_guard(out->word, out->length);
    *list += out->length + (out->word[out->length] == ',' ? 1 : 0);
    return true;
}

bool phrase_names_guard(const char *phrase, const char *id)
{
    struct phrase_risk risk;
    for (const char *list = phrase_risks(phrase); phrase_next_risk(&list, &risk);) {
        if (risk.guard != NULL && strcmp(risk.guard, id) == 0) {
            return true;
        }
    }
    return false;
}

static void put_risk(const struct phrase_risk *risk, struct strbuf *out)
{
    const char *accepts = "the finding of a guard";
    if (risk->guard != NULL) {
        bool is_unknown = strncmp(risk->word, SHORT_PHRASE_UNKNOWN_LOSS, risk->length) == 0;
        accepts =
            is_unknown ? UNKNOWN_LOSS : guard_waiver_accepts(risk->guard, strlen(risk->guard));
    }
    strbuf_printf(out, "%s (%.*s)", accepts, (int)risk->length, risk->word);
}

void phrase_explain(const char *phrase, phrase_token_fn *add, void *context)
{
    static const struct {
        const char *token, *text;
    } tokens[] = {
        {" accept-unknown", UNKNOWN_LOSS},
        {" delete-origins", "that the old origin streams are DELETED"},
        {" accept-data-loss", "that all data which only a removed server has is LOST"},
    };
    static const struct {
        const char *token, *text;
    } limits[] = {
        {" erase-up-to ", "messages are ERASED from copies (erase-up-to)"},
        {" skip-up-to ", "finished messages are NOT restored (skip-up-to)"},
    };
    const char *waivers = phrase_waivers(phrase);
    const char *end = waivers != NULL ? waivers - strlen(PHRASE_WAIVE) : phrase + strlen(phrase);

    TEXT_BUF(text);
    for (size_t i = 0; i < ARRAY_COUNT(tokens); i++) {
        const char *found = strstr(phrase, tokens[i].token);
        if (found != NULL && found < end) {
            strbuf_reset(&text);
            strbuf_printf(&text, "%s (%s)", tokens[i].text, tokens[i].token + 1);
            add(context, text.text);
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        const char *found = strstr(phrase, limits[i].token);
        if (found != NULL && found < end) {
            const char *number = found + strlen(limits[i].token);
            strbuf_reset(&text);
            strbuf_printf(&text, "that up to %.*s %s", (int)strcspn(number, " "), number,
                          limits[i].text);
            add(context, text.text);
        }
    }
    for (const char *list = waivers != NULL ? waivers : ""; list[0] != '\0';) {
        strbuf_reset(&text);
        list = put_waivers(list, &text);
        add(context, text.text);
    }
    struct phrase_risk risk;
    for (const char *list = phrase_risks(phrase); phrase_next_risk(&list, &risk);) {
        strbuf_reset(&text);
        put_risk(&risk, &text);
        add(context, text.text);
    }
}
