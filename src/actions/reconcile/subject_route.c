/*
 * subject_route.c - invert a stream's subject transform.
 *
 * How:   the stored subject is cut into one piece for each token of the destination, in every
 *        possible way. The pieces determine the source's wildcards, or their ends. The rest is
 *        taken from the stream's subjects, or is tried out until the partitions fit. A candidate
 *        counts only if the transform, applied as the server does, gives those pieces.
 * Facts: a server applies the transform to sourced messages too, and leaves a subject alone that
 *        does not match its source (subject_transform.go, 2.10 to 2.15).
 * See:   subject_route.h; tests/unit/actions/reconcile/test_subject_route.c
 */
#include "subject_route.h"

#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/permission.h"

#define TOKENS_MOST 32
#define TEXT_BYTES 1024
#define TRIES_MOST 200000 /* for one subject; n partitions take about n */

enum function {
    LITERAL,
    REST,
    WILDCARD,
    PARTITION,
    RANDOM,
    LEFT,
    RIGHT,
    SPLIT_LEFT, /* this and the following give one or more tokens */
    SPLIT_RIGHT,
    SLICE_LEFT,
    SLICE_RIGHT,
    SPLIT,
};

static const char *const function_names[] = {[WILDCARD] = "wildcard",
                                             [PARTITION] = "partition",
                                             [RANDOM] = "random",
                                             [LEFT] = "left",
                                             [RIGHT] = "right",
                                             [SPLIT_LEFT] = "splitfromleft",
                                             [SPLIT_RIGHT] = "splitfromright",
                                             [SLICE_LEFT] = "slicefromleft",
                                             [SLICE_RIGHT] = "slicefromright",
                                             [SPLIT] = "split"};

/* One token of the destination. */
struct part {
    enum function function;
    const char *text; /* the literal, or the delimiter of SPLIT */
    uint64_t number;
    size_t inputs[TOKENS_MOST], input_count; /* positions in the source */
    const char *piece;                       /* of the stored subject */
    size_t length;
};

struct route {
    char source[TEXT_BYTES], destination[TEXT_BYTES], listened[TEXT_BYTES];
    char *tokens[TOKENS_MOST], *listened_tokens[TOKENS_MOST];
    struct part parts[TOKENS_MOST];
    size_t token_count, listened_count, part_count, tries;
    bool has_partition, has_random, has_free;
    struct json_span config;
    struct strbuf *out, scratch;
    size_t starts[TOKENS_MOST + 1]; /* of the candidate's tokens in out */
};

/* ---- parsing ---- */

/* Cut text in place. 0 if it has too many pieces. */
static size_t cut(char *text, const char *separator, char *out[TOKENS_MOST])
{
    size_t count = 0;
    for (char *piece = NULL; (piece = strsep(&text, separator)) != NULL; out[count++] = piece) {
        if (count == TOKENS_MOST) {
            return 0;
        }
    }
    return count;
}

static char *trim(char *text)
{
    text += strspn(text, " ");
    text[strcspn(text, " ")] = '\0';
    return text;
}

/* Add the position of the source's n-th `*`. */
static bool add_input(const struct route *route, const char *text, struct part *part)
{
    uint64_t left = 0;
    bool is_number = number_parse_u64(text, strlen(text), &left);
    for (size_t i = 0; is_number && left > 0 && i < route->token_count; i++) {
        if (strcmp(route->tokens[i], "*") == 0 && --left == 0) {
            part->inputs[part->input_count++] = i;
            return true;
        }
    }
    return false;
}

static bool parse_call(struct route *route, char *name, char *list, struct part *part)
{
    char *arguments[TOKENS_MOST] = {0};
    size_t count = cut(list, ",", arguments);
    for (size_t i = WILDCARD; i < ARRAY_COUNT(function_names); i++) {
        part->function =
            strcasecmp(name, function_names[i]) == 0 ? (enum function)i : part->function;
    }
    bool is_counted = part->function == PARTITION || part->function == RANDOM;
    if (part->function == LITERAL || count < (is_counted || part->function == WILDCARD ? 1U : 2U)) {
        return false;
    }
    part->text = trim(arguments[is_counted ? 0 : count - 1]);
    (void)number_parse_u64(part->text, strlen(part->text), &part->number);
    route->has_partition = route->has_partition || part->function == PARTITION;
    route->has_random = route->has_random || part->function == RANDOM;
    bool is_valid = part->text[0] != '\0';
    for (size_t i = is_counted ? 1 : 0; i < (is_counted ? count : 1); i++) {
        is_valid = is_valid && add_input(route, trim(arguments[i]), part);
    }
    return is_valid;
}

static bool parse_part(struct route *route, char *token, struct part *part)
{
    char *open = strchr(token, '('), *close = strrchr(token, ')');
    *part = (struct part){.function = strcmp(token, ">") == 0 ? REST : LITERAL, .text = token};
    if (token[0] == '$' && add_input(route, token + 1, part)) {
        part->function = WILDCARD;
    } else if (strncmp(token, "{{", 2) == 0 && open != NULL && close != NULL && close > open) {
        *open = *close = '\0';
        return parse_call(route, trim(token + 2), open + 1, part);
    }
    return true;
}

static bool parse(struct route *route)
{
    char *tokens[TOKENS_MOST] = {0};
    route->token_count = cut(route->source, ".", route->tokens);
    size_t count = cut(route->destination, ".", tokens);
    route->part_count = count;
    bool is_valid = route->token_count > 0 && count > 0;
    for (size_t i = 0; is_valid && i < count; i++) {
        is_valid = parse_part(route, tokens[i], &route->parts[i]);
    }
    return is_valid;
}

/* ---- the transform, as the server applies it ---- */

static const char *input_of(const struct route *route, const struct part *part, size_t i,
                            size_t *length)
{
    size_t at = part->inputs[i];
    *length = route->starts[at + 1] - route->starts[at] - 1;
    return route->out->text + route->starts[at];
}

/* FNV-1a of the named wildcards, or of the whole subject. */
static uint64_t partition_of(const struct route *route, const struct part *part)
{
    uint32_t hash = 2166136261U;
    for (size_t i = 0; i == 0 || i < part->input_count; i++) {
        size_t length = route->out->length;
        const char *text =
            part->input_count > 0 ? input_of(route, part, i, &length) : route->out->text;
        for (size_t k = 0; k < length; k++) {
            hash = (uint32_t)((uint64_t)(hash ^ (unsigned char)text[k]) * 16777619U);
        }
    }
    return part->number > 0 ? hash % part->number : 0;
}

/* True if the function puts a dot before the character at this index. */
static bool cuts_at(const struct part *part, size_t at, size_t length)
{
    size_t size = (size_t)part->number;
    bool is_from_right = part->function == SPLIT_RIGHT || part->function == SLICE_RIGHT;
    bool is_split = part->function == SPLIT_LEFT || part->function == SPLIT_RIGHT;
    bool is_slice = part->function == SLICE_LEFT || part->function == SLICE_RIGHT;
    if (at == 0 || size == 0) {
        return false;
    }
    size_t distance = is_from_right ? length - at : at;
    return is_split ? distance == size : is_slice && distance % size == 0;
}

static void apply(const struct route *route, const struct part *part, struct strbuf *out)
{
    size_t length = 0, delimiter = strlen(part->text);
    if (part->function == PARTITION) {
        strbuf_put_u64(out, partition_of(route, part));
        return;
    }
    const char *text = input_of(route, part, 0, &length);
    if ((part->function == LEFT || part->function == RIGHT) && part->number > 0 &&
        part->number < length) {
        text += part->function == RIGHT ? length - (size_t)part->number : 0;
        length = (size_t)part->number;
    }
    for (size_t at = 0; at < length; at++) {
        bool is_delimiter = part->function == SPLIT && length - at >= delimiter &&
                            memcmp(text + at, part->text, delimiter) == 0;
        strbuf_put(out, is_delimiter || cuts_at(part, at, length) ? "." : "");
        strbuf_put_bytes(out, text + at, is_delimiter ? 0 : 1);
        at += is_delimiter ? delimiter - 1 : 0;
    }
}

static bool gives_pieces(struct route *route)
{
    for (size_t i = 0; i < route->part_count; i++) {
        const struct part *part = &route->parts[i];
        if (part->function == LITERAL || part->function == REST || part->function == RANDOM) {
            continue;
        }
        strbuf_reset(&route->scratch);
        apply(route, part, &route->scratch);
        if (route->scratch.length != part->length ||
            memcmp(route->scratch.text, part->piece, part->length) != 0) {
            return false;
        }
    }
    return true;
}

/* ---- candidates ---- */

/* Append the token that a piece was made from. */
static void put_joined(const struct part *part, struct strbuf *out)
{
    for (size_t at = 0; part != NULL && at < part->length; at++) {
        if (part->piece[at] != '.') {
            strbuf_put_char(out, part->piece[at]);
        } else if (part->function == SPLIT) {
            strbuf_put(out, part->text);
        }
    }
}

static void put_wildcard(struct route *route, size_t position, size_t attempt)
{
    const struct part *whole = NULL, *left = NULL, *right = NULL;
    for (const struct part *part = route->parts; part < route->parts + route->part_count; part++) {
        if (part->function == PARTITION || part->input_count == 0 || part->inputs[0] != position) {
            continue;
        }
        bool is_end =
            (part->function == LEFT || part->function == RIGHT) && part->length == part->number;
        const struct part **slot = !is_end ? &whole : part->function == LEFT ? &left : &right;
        if (*slot == NULL || (is_end ? part->length > (*slot)->length : part->function != SPLIT)) {
            *slot = part;
        }
    }
    const char *listened =
        position < route->listened_count ? route->listened_tokens[position] : "*";
    if (whole != NULL) {
        put_joined(whole, route->out);
    } else if (strcmp(listened, "*") != 0 && strcmp(listened, ">") != 0) {
        strbuf_put(route->out, listened);
    } else {
        put_joined(left, route->out);
        strbuf_printf(route->out, "_%zu", attempt);
        put_joined(right, route->out);
        route->has_free = true;
    }
}

static void put_candidate(struct route *route, size_t attempt)
{
    const struct part *last = &route->parts[route->part_count - 1];
    strbuf_reset(route->out);
    route->has_free = false;
    for (size_t i = 0; i < route->token_count; i++) {
        strbuf_put(route->out, i > 0 ? "." : "");
        route->starts[i] = route->out->length;
        if (strcmp(route->tokens[i], "*") == 0) {
            put_wildcard(route, i, attempt);
        } else if (strcmp(route->tokens[i], ">") == 0) {
            strbuf_put_bytes(route->out, last->piece, last->length);
        } else {
            strbuf_put(route->out, route->tokens[i]);
        }
    }
    route->starts[route->token_count] = route->out->length + 1;
}

/* Try candidates for the current pieces, within each subject that the stream listens on. */
static bool find_candidate(struct route *route)
{
    char pattern[TEXT_BYTES];
    for (struct json_list list = json_list(route->config, "subjects"); json_list_string(&list);) {
        bool may_fit = json_get_text(list.item, "", pattern, sizeof(pattern));
        memcpy(route->listened, pattern, sizeof(pattern));
        route->listened_count = may_fit ? cut(route->listened, ".", route->listened_tokens) : 0;
        for (size_t attempt = 0; may_fit && attempt < TRIES_MOST / 4 && route->tries++ < TRIES_MOST;
             attempt++) {
            put_candidate(route, attempt);
            may_fit = !route->out->has_failed && permission_covers(pattern, route->out->text);
            if (may_fit && gives_pieces(route)) {
                return true;
            }
            may_fit = may_fit && route->has_partition && route->has_free;
        }
    }
    return false;
}

/* Give the parts from this one on their pieces of the rest of the stored subject. */
/* NOLINTNEXTLINE(misc-no-recursion): at most TOKENS_MOST deep */
static bool cut_pieces(struct route *route, size_t index, const char *rest)
{
    struct part *part = &route->parts[index];
    bool is_last = index + 1 == route->part_count;
    size_t length = strcspn(rest, part->function == REST ? "" : ".");
    while (length > 0 && route->tries++ < TRIES_MOST) {
        bool is_end = rest[length] == '\0';
        part->piece = rest;
        part->length = length;
        if (part->function == LITERAL &&
            (strlen(part->text) != length || memcmp(part->text, rest, length) != 0)) {
            return false;
        }
        if (is_last ? is_end && find_candidate(route)
                    : !is_end && cut_pieces(route, index + 1, rest + length + 1)) {
            return true;
        }
        if (is_end || part->function < SPLIT_LEFT) {
            return false;
        }
        length += 1 + strcspn(rest + length + 1, ".");
    }
    return false;
}

static bool listens_on(struct json_span config, const char *subject)
{
    char pattern[TEXT_BYTES];
    for (struct json_list list = json_list(config, "subjects"); json_list_string(&list);) {
        if (json_get_text(list.item, "", pattern, sizeof(pattern)) &&
            permission_covers(pattern, subject)) {
            return true;
        }
    }
    return false;
}

enum route_result subject_route(struct json_span config, const char *stored, struct strbuf *out)
{
    struct json_span transform = json_get(config, "subject_transform");
    strbuf_reset(out);
    if (!json_has(transform, "dest") || json_is_text(transform, "dest", "")) {
        strbuf_put(out, stored);
        return listens_on(config, stored) ? ROUTE_EXACT : ROUTE_NONE;
    }
    struct route route = {.config = config, .out = out};
    (void)json_get_text(transform, "dest", route.destination, sizeof(route.destination));
    if (!json_get_text(transform, "src", route.source, sizeof(route.source)) ||
        route.source[0] == '\0') {
        memcpy(route.source, ">", 2);
    }
    if (!permission_covers(route.source, stored) && listens_on(config, stored)) {
        strbuf_put(out, stored);
        return ROUTE_EXACT;
    }
    strbuf_init(&route.scratch, out->alloc);
    bool is_found = parse(&route) && cut_pieces(&route, 0, stored);
    strbuf_destroy(&route.scratch);
    return !is_found ? ROUTE_NONE : route.has_random ? ROUTE_RANDOM : ROUTE_EXACT;
}

bool subject_is_published(struct json_span config, const char *stored)
{
    TEXT_BUF(subject);
    return subject_route(config, stored, &subject) != ROUTE_NONE;
}
