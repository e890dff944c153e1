/*
 * forms_words.c - parse the arguments of a console command such as `:failover`.
 *
 * How:   [waive IDS] [create-empty STREAMS] [except STREAMS] [import FILES] [[from] REGION]
 *        [without-kubernetes] [without-steps] [append-conflicts] [skip-finished] [keep-removed]
 *        [dead REASON | STREAMS | OBJECTS | BACKUP].
 *        Without "from", REGION is the one that the confirmation phrase names.
 *        Before all that may come the marked streams, ended by a line feed.
 * See:   docs/guide/console.md "Acting from the console"; tests/unit/console/forms/test_plan_form.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view.h"
#include "forms_impl.h"

static_assert(sizeof(((struct ask *)NULL)->given) >= (size_t)ACTION_WORDS_BYTES,
              "the marked streams must fit");
static_assert(ACTION_STREAMS_MOST <= PLAN_STREAMS_MOST, "a plan must take every marked stream");

/* Parse a leading "WORD A,B " in place, if there is one. Returns the remaining text. */
static char *take_list(const char *word, const char **rows, size_t *count, size_t most, char *words)
{
    char *rest = words;
    size_t length = strlen(word);

    if (strncmp(words, word, length) != 0 || words[length] != ' ') {
        return words;
    }
    (void)strsep(&rest, " ");
    char *list = strsep(&rest, " ");
    for (char *item = stream_ref_next(&list, ","); item != NULL;
         item = stream_ref_next(&list, ",")) {
        if (item[0] != '\0' && *count < most) {
            rows[(*count)++] = item;
        }
    }
    return rest != NULL ? rest : words + strlen(words);
}

/* The lists may come in any order, and may be repeated. */
static char *take_lists(struct ask *out, enum plan_verb verb, char *words)
{
    struct plan_request *request = &out->asked.request;
    out->waived_count = out->import_count = 0;
    request->empties = out->empties;
    request->excepted = out->asked.excepted;
    for (const char *before = NULL; before != words;) {
        before = words;
        words = take_list("waive", out->waived, &out->waived_count, OPTIONS_LIST, words);
        if (verb_has(verb, VERB_FAILS_OVER)) {
            words =
                take_list("create-empty", out->empties, &request->empty_count, OPTIONS_LIST, words);
        }
        if (verb_takes_except(verb)) {
            words = take_list("except", out->asked.excepted, &request->excepted_count,
                              PLAN_STREAMS_MOST, words);
        }
        if (verb_has(verb, VERB_AFTER_FAILOVER)) {
            words = take_list("import", out->imports, &out->import_count, OPTIONS_LIST, words);
        }
    }
    return words;
}

/* Parse a leading region name, if there is one. Returns the remaining text. */
static char *take_region(struct plan_request *request, const struct model *model, char *words)
{
    bool is_from = strncmp(words, "from ", strlen("from ")) == 0;
    char *name = words + (is_from ? strlen("from ") : 0);
    size_t length = strcspn(name, " ");
    for (size_t i = 0; model != NULL && i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (strlen(region.name) != length || strncmp(region.name, name, length) != 0) {
            continue;
        }
        char *rest = name + length + strspn(name + length, " ");
        name[length] = '\0';
        *(is_from || verb_has(request->verb, VERB_NAMES_FROM) ? &request->from : &request->to) =
            name;
        return rest;
    }
    return words;
}

/* If the text starts with `word` and the verb takes that flag, set *is_given and skip the word. */
static char *take_flag(bool is_taken, const char *word, bool *is_given, char *words)
{
    size_t length = strcspn(words, " ");
    if (!is_taken || length != strlen(word) || memcmp(words, word, length) != 0) {
        return words;
    }
    *is_given = true;
    return words + length + strspn(words + length, " ");
}

/* One pass for each flag, so that they may come in any order. */
static char *take_flags(struct plan_request *request, char *words)
{
    bool moves = verb_has(request->verb, VERB_MOVES_WORKLOADS);
    bool reconciles = verb_has(request->verb, VERB_AFTER_FAILOVER);
    bool erases = verb_has(request->verb, VERB_FAILS_OVER | VERB_RECLAIMS);
    for (int i = 0; i < 4; i++) {
        words = take_flag(erases, "keep-removed", &request->keeps_removed, words);
        words = take_flag(moves, "without-kubernetes", &request->is_without_kubernetes, words);
        words = take_flag(moves, "without-steps", &request->is_without_steps, words);
        words = take_flag(reconciles, "append-conflicts", &request->appends_conflicts, words);
        words = take_flag(reconciles, "skip-finished", &request->skips_finished, words);
    }
    return words;
}

/* The others act on DNS records, Kubernetes objects, servers or a whole region. */
static bool takes_streams(enum plan_verb verb)
{
    return !verb_has(verb, VERB_ONLY_DNS | VERB_ONLY_KUBERNETES | VERB_ONLY_FLAGS | VERB_RETIRES) &&
           (!verb_has(verb, VERB_ONLY_ELECTS) || verb_has(verb, VERB_LISTS_MIRRORS));
}

/* `list` may be NULL. */
static void take_streams(struct plan_asked *out, char *list, const char *separators)
{
    for (char *word = stream_ref_next(&list, separators); word != NULL;
         word = stream_ref_next(&list, separators)) {
        if (word[0] != '\0' && out->request.stream_count < PLAN_STREAMS_MOST) {
            out->streams[out->request.stream_count++] = word;
        }
    }
}

void ask_words(struct ask *out, enum plan_verb verb, const struct model *model, const char *words)
{
    struct plan_request *request = &out->asked.request;
    char *rest = out->words;

    memmove(out->given, words, strlen(words) + 1);
    memset(&out->asked, 0, sizeof(out->asked));
    text_copy(out->words, sizeof(out->words), out->given);
    char *marked = strchr(rest, '\n') != NULL ? strsep(&rest, "\n") : NULL;
    rest = take_lists(out, verb, rest);
    out->death = NULL;
    request->verb = verb;
    request->streams = out->asked.streams;
    rest = take_flags(request, take_region(request, model, rest));
    if (verb == VERB_RESTORE) {
        request->backup = rest[0] != '\0' ? strsep(&rest, " ") : NULL;
    } else if (strncmp(rest, "dead ", 5) == 0) {
        out->death = rest + 5;
    } else {
        take_streams(&out->asked, rest, ", ");
    }
    if (request->stream_count == 0 && takes_streams(verb)) {
        take_streams(&out->asked, marked, ",");
    }
}
