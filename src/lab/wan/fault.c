/*
 * fault.c - the one parser of faults for the shell, the console's `:lab` and the drills.
 *
 * Rules: pure. The error for an unknown name suggests the nearest valid one in the lab's layout.
 * See:   docs/tasks/lab.md; tests/unit/lab/wan/test_fault.c
 */
#include "fault.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/suggest.h"
#include "farshore/base/text.h"
#include "wan.h"

enum fault_form {
    FORM_TARGET,  /* REGION[/NODE] */
    FORM_SERVERS, /* the same, but only NATS servers */
    FORM_PAIRED,  /* rg1|rg2 */
    FORM_LINK,    /* A-B */
    FORM_DELAY,   /* A-B MS */
    FORM_RATE,    /* A-B BYTES */
    FORM_APP,     /* 503|down|ok REGION */
    FORM_CONTROL,
    FORM_DISK,
    FORM_MESSAGES, /* N */
    FORM_SLOW,     /* NODE MS */
    FORM_LOSE,
};

struct fault_verb {
    const char *name;
    enum fault_kind kind;
    enum fault_form form;
    bool has_new_names;
};

static const struct fault_verb fault_table[] = {
    {.name = "kill", .kind = FAULT_KILL, .form = FORM_TARGET},
    {.name = "crash", .kind = FAULT_KILL, .form = FORM_PAIRED}, /* lab_fault() does the rest */
    {.name = "term", .kind = FAULT_TERM, .form = FORM_TARGET},
    {.name = "stop", .kind = FAULT_STOP, .form = FORM_TARGET},
    {.name = "cont", .kind = FAULT_CONT, .form = FORM_TARGET},
    {.name = "start", .kind = FAULT_START, .form = FORM_TARGET},
    {.name = "rebuild", .kind = FAULT_REBUILD, .form = FORM_SERVERS},
    {.name = "replace", .kind = FAULT_REBUILD, .form = FORM_SERVERS, .has_new_names = true},
    {.name = "cut", .kind = FAULT_CUT, .form = FORM_LINK},
    {.name = "stall", .kind = FAULT_STALL, .form = FORM_LINK},
    {.name = "heal", .kind = FAULT_HEAL, .form = FORM_LINK},
    {.name = "delay", .kind = FAULT_DELAY, .form = FORM_DELAY},
    {.name = "bandwidth", .kind = FAULT_BANDWIDTH, .form = FORM_RATE},
    {.name = "app", .kind = FAULT_APP, .form = FORM_APP},
    {.name = "control", .kind = FAULT_CONTROL, .form = FORM_CONTROL},
    {.name = "disk", .kind = FAULT_DISK, .form = FORM_DISK},
    {.name = "slow", .kind = FAULT_SLOW, .form = FORM_SLOW},
    {.name = "lose", .kind = FAULT_LOSE, .form = FORM_LOSE},
    {.name = "rate", .kind = FAULT_RATE, .form = FORM_MESSAGES},
};

#define FAULT_VERBS ARRAY_COUNT(fault_table)
#define NAMES_MAX (LAB_REGIONS_MAX + 1 + LAB_SERVERS_MAX)

static const char *const verb_names[FAULT_VERBS + 1] = {
    "kill", "crash", "term",      "stop", "cont",    "start", "rebuild", "replace", "cut",  "stall",
    "heal", "delay", "bandwidth", "app",  "control", "disk",  "slow",    "lose",    "rate", NULL,
};

const char *const *fault_verbs(void)
{
    return verb_names;
}

static enum fs_status refuse_unknown(const char *what, const char *word, const char *const *names,
                                     size_t count, struct err *err)
{
    char shown[64];
    const char *nearest = suggest_nearest(word, names, count);

    (void)text_clean(shown, sizeof(shown), word, strlen(word));
    if (nearest != NULL) {
        return err_set(err, ST_INVALID, "unknown %s \"%s\"; did you mean \"%s\"?", what, shown,
                       nearest);
    }
    char list[ERR_TEXT_BYTES];
    size_t used = 0;
    list[0] = '\0';
    for (size_t i = 0; i < count && used < sizeof(list); i++) {
        used +=
            (size_t)snprintf(list + used, sizeof(list) - used, "%s%s", i > 0 ? ", " : "", names[i]);
    }
    return err_set(err, ST_INVALID, "unknown %s \"%s\"; expected %s", what, shown, list);
}

static enum fs_status parse_region(const struct lab_layout *layout, const char *word, int count,
                                   int *out, struct err *err)
{
    const char *names[LAB_REGIONS_MAX + 1];

    for (int i = 0; i < count; i++) {
        names[i] = layout->regions[i].name;
        if (strcmp(names[i], word) == 0) {
            *out = i;
            return ST_OK;
        }
    }
    return refuse_unknown("region", word, names, (size_t)count, err);
}

/* "rg1", "rg1/rg1-n1", "dns/ns1"; the node alone is understood too. */
static enum fs_status parse_target(const struct lab_layout *layout, const char *word,
                                   struct fault *out, struct err *err)
{
    char region[64];
    const char *names[NAMES_MAX];
    size_t count = 0;
    const char *slash = strchr(word, '/');
    int groups = layout->region_count + (layout_has_dns(layout) ? 1 : 0);

    out->node = layout_find_node(layout, slash != NULL ? slash + 1 : word);
    if (slash == NULL && out->node >= 0) {
        out->region = layout->nodes[out->node].region;
        return ST_OK;
    }
    text_copy(region, sizeof(region), word);
    if (slash != NULL && (size_t)(slash - word) < sizeof(region)) {
        region[slash - word] = '\0';
    }
    enum fs_status status = parse_region(layout, region, groups, &out->region, err);
    if (slash == NULL && status != ST_OK) {
        for (int i = 0; i < groups; i++) {
            names[count++] = layout->regions[i].name;
        }
        for (int i = 0; i < layout_process_count(layout); i++) {
            names[count++] = layout->nodes[i].name;
        }
        return refuse_unknown("region or node", word, names, count, err);
    }
    if (slash == NULL || status != ST_OK) {
        return status;
    }
    if (out->node >= 0 && layout->nodes[out->node].region == out->region) {
        return ST_OK;
    }
    for (int i = 0; i < layout_process_count(layout); i++) {
        if (layout->nodes[i].region == out->region) {
            names[count++] = layout->nodes[i].name;
        }
    }
    return refuse_unknown("node", slash + 1, names, count, err);
}

static enum fs_status parse_site(const struct lab_layout *layout, const char *word, int *out,
                                 struct err *err)
{
    const char *names[LAB_PLACES_MAX];

    for (int i = 0; i <= layout->region_count; i++) {
        names[i] = layout_place_name(layout, i);
    }
    *out = layout_find_place(layout, word);
    if (*out < 0) {
        return refuse_unknown("site", word, names, (size_t)layout->region_count + 1, err);
    }
    return ST_OK;
}

static enum fs_status parse_link(const struct lab_layout *layout, const char *word,
                                 struct fault *out, struct err *err)
{
    char first[64];
    const char *dash = strchr(word, '-');

    if (dash == NULL || (size_t)(dash - word) >= sizeof(first)) {
        return err_set(err, ST_INVALID,
                       "a link is two sites joined by \"-\", such as rg1-rg2 or here-rg1");
    }
    text_copy(first, sizeof(first), word);
    first[dash - word] = '\0';
    TRY(parse_site(layout, first, &out->place_a, err));
    TRY(parse_site(layout, dash + 1, &out->place_b, err));
    if (out->place_a == out->place_b) {
        return err_set(
            err, ST_INVALID,
            "a link joins two different sites; the servers inside a region are connected directly");
    }
    return ST_OK;
}

static enum fs_status parse_value(const char *word, int64_t least, int64_t most, const char *unit,
                                  int64_t *out, struct err *err)
{
    if (!number_parse_i64(word, strlen(word), out) || *out < least || *out > most) {
        return err_set(err, ST_INVALID, "expected a whole number of %s from %lld to %lld", unit,
                       (long long)least, (long long)most);
    }
    return ST_OK;
}

static enum fs_status parse_mode(const char *word, const char *const *names, int count,
                                 const enum fault_mode *modes, struct fault *out, struct err *err)
{
    for (int i = 0; i < count; i++) {
        if (strcmp(word, names[i]) == 0) {
            out->mode = modes[i];
            return ST_OK;
        }
    }
    return refuse_unknown("state", word, names, (size_t)count, err);
}

static enum fs_status parse_state(const struct lab_layout *layout, enum fault_form form,
                                  const char *const *words, struct fault *out, struct err *err)
{
    static const char *const app_names[] = {"503", "down", "ok"};
    static const enum fault_mode app_modes[] = {FAULT_MODE_503, FAULT_MODE_DOWN, FAULT_MODE_OK};
    static const char *const control_names[] = {"down", "up"};
    static const enum fault_mode control_modes[] = {FAULT_MODE_DOWN, FAULT_MODE_OK};
    static const char *const disk_names[] = {"full", "ok"};
    static const enum fault_mode disk_modes[] = {FAULT_MODE_FULL, FAULT_MODE_OK};
    static const char *const lose_names[] = {"quorum", "nats"};
    static const enum fault_mode lose_modes[] = {FAULT_MODE_OK, FAULT_MODE_503};

    if (form == FORM_CONTROL) {
        return parse_mode(words[0], control_names, 2, control_modes, out, err);
    }
    TRY(form == FORM_APP    ? parse_mode(words[0], app_names, 3, app_modes, out, err)
        : form == FORM_LOSE ? parse_mode(words[0], lose_names, 2, lose_modes, out, err)
                            : parse_mode(words[0], disk_names, 2, disk_modes, out, err));
    int regions = form != FORM_DISK ? LAB_ENDPOINTS : layout->region_count;
    return parse_region(layout, words[1], regions, &out->region, err);
}

static const char *form_usage(enum fault_form form)
{
    switch (form) {
    case FORM_TARGET:
    case FORM_SERVERS:
        return "REGION[/NODE]";
    case FORM_PAIRED:
        return "rg1|rg2";
    case FORM_LINK:
        return "A-B";
    case FORM_DELAY:
        return "A-B MS";
    case FORM_RATE:
        return "A-B BYTES";
    case FORM_APP:
        return "503|down|ok REGION";
    case FORM_CONTROL:
        return "down|up";
    case FORM_DISK:
        return "full|ok REGION";
    case FORM_MESSAGES:
        return "N";
    case FORM_SLOW:
        return "NODE MS";
    case FORM_LOSE:
        return "quorum|nats REGION";
    }
    return "";
}

static int form_words(enum fault_form form)
{
    return form == FORM_TARGET || form == FORM_SERVERS || form == FORM_PAIRED ||
                   form == FORM_LINK || form == FORM_CONTROL || form == FORM_MESSAGES
               ? 1
               : 2;
}

static enum fs_status parse_form(const struct lab_layout *layout, enum fault_form form,
                                 const char *const *words, struct fault *out, struct err *err)
{
    switch (form) {
    case FORM_TARGET:
        return parse_target(layout, words[0], out, err);
    case FORM_SERVERS:
        TRY(parse_target(layout, words[0], out, err));
        return out->node >= layout->node_count || out->region >= layout->region_count
                   ? err_set(err, ST_INVALID, "only a region or a NATS server can be rebuilt")
                   : ST_OK;
    case FORM_PAIRED:
        return parse_region(layout, words[0], LAB_ENDPOINTS, &out->region, err);
    case FORM_LINK:
        return parse_link(layout, words[0], out, err);
    case FORM_DELAY:
        TRY(parse_link(layout, words[0], out, err));
        return parse_value(words[1], 0, WAN_DELAY_MAX_MS, "milliseconds", &out->value, err);
    case FORM_RATE:
        TRY(parse_link(layout, words[0], out, err));
        return parse_value(words[1], 0, WAN_BANDWIDTH_MAX, "bytes per second", &out->value, err);
    case FORM_APP:
    case FORM_CONTROL:
    case FORM_DISK:
    case FORM_LOSE:
        return parse_state(layout, form, words, out, err);
    case FORM_SLOW:
        TRY(parse_target(layout, words[0], out, err));
        if (out->node < 0 || out->node >= layout->node_count) {
            return err_set(err, ST_INVALID, "only one NATS server can be slowed, such as rg1-n1");
        }
        return parse_value(words[1], 0, WAN_DELAY_MAX_MS, "milliseconds", &out->value, err);
    case FORM_MESSAGES:
        return parse_value(words[0], 1, FAULT_RATE_MAX, "messages per second", &out->value, err);
    }
    return ST_OK;
}

enum fs_status fault_parse(const struct lab_layout *layout, int count, const char *const *words,
                           struct fault *out, struct err *err)
{
    memset(out, 0, sizeof(*out));
    out->node = -1;
    if (count < 1) {
        return err_set(err, ST_INVALID,
                       "a fault is needed: kill, crash, term, stop, cont, start, rebuild, replace, "
                       "cut, stall, heal, delay, "
                       "bandwidth, app, control, disk, slow, lose or rate");
    }
    for (size_t i = 0; i < FAULT_VERBS; i++) {
        if (strcmp(words[0], fault_table[i].name) != 0) {
            continue;
        }
        if (count - 1 != form_words(fault_table[i].form)) {
            return err_set(err, ST_INVALID, "usage: fault %s %s", fault_table[i].name,
                           form_usage(fault_table[i].form));
        }
        out->kind = fault_table[i].kind;
        out->has_new_names = fault_table[i].has_new_names;
        return parse_form(layout, fault_table[i].form, words + 1, out, err);
    }
    return refuse_unknown("fault", words[0], verb_names, FAULT_VERBS, err);
}
