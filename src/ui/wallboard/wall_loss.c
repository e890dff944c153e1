/*
 * wall_loss.c - the middle of the wallboard: where DNS points, and what a promotion would lose.
 *
 * How:   two halves, each with a title, block letters and a note. Without DNS monitoring the loss
 *        takes the whole width. A small screen shows only the notes.
 * Rules: the big number is the loss range, or "?" if any mirror has no upper bound. After a
 *        failover that left no mirror it is UNPROTECTED.
 * See:   loss.c of core; the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "ui/widgets/top.h"
#include "wall.h"

#define NOTE_BYTES 256
#define RANGE_BYTES (2 * NUMBER_TEXT_BYTES)

static bool is_known(const struct wall_facts *facts)
{
    return facts->has_data && facts->loss_silent == NULL &&
           (facts->loss.unknown < facts->loss.mirrors || facts->loss.low > 0 ||
            (facts->loss.mirrors == 0 && facts->loss.high >= 0));
}

/* Why there is no number. */
static void unknown_note(const struct wall_facts *facts, char *out)
{
    if (!facts->has_data) {
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: no data");
    } else if (facts->loss_silent != NULL) {
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: %.60s does not answer", facts->loss_silent);
    } else if (facts->loss.mirrors == 0 && facts->unprotected > 0) {
        (void)snprintf(out, NOTE_BYTES, "UNPROTECTED: no mirror is in another region");
    } else if (facts->loss.mirrors == 0 && facts->loss.is_unbounded) {
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: a stream has no mirror");
    } else if (facts->loss.mirrors == 0) {
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: no mirror is known");
    } else {
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: %u of %u mirrors", facts->loss.unknown,
                       facts->loss.mirrors);
    }
}

/* True if the total loss has an upper bound. */
static bool is_all_known(const struct wall_facts *facts)
{
    return is_known(facts) && facts->loss.unknown == 0 && facts->loss.high >= 0;
}

/* "1,204-1,814", or brief "1.2k-1.8k". */
static void range_text(const struct total_loss_view *loss, bool is_brief, char *out)
{
    char low[NUMBER_TEXT_BYTES];
    char high[NUMBER_TEXT_BYTES];

    (void)(is_brief ? number_print_short : number_print_grouped)(low, loss->low);
    (void)(is_brief ? number_print_short : number_print_grouped)(high, loss->high);
    (void)snprintf(out, RANGE_BYTES, loss->low == loss->high ? "%s" : "%s-%s", low, high);
}

/* "1,204-1,814 messages, +320/s, 1 stream has no mirror", "at least 80 messages; 1 of 12 mirrors UNKNOWN". */
static void known_note(const struct wall_facts *facts, char *out)
{
    const struct total_loss_view *loss = &facts->loss;
    char number[RANGE_BYTES];
    int length = 0;

    if (is_all_known(facts)) {
        range_text(loss, false, number);
        length =
            snprintf(out, NOTE_BYTES, "%s message%s%s", number, strcmp(number, "1") == 0 ? "" : "s",
                     loss->is_own_estimate ? OWN_ESTIMATE : "");
    } else {
        (void)number_print_grouped(number, loss->low);
        length = loss->unknown > 0
                     ? snprintf(out, NOTE_BYTES, "UNKNOWN: %u of %u mirrors; %s or more",
                                loss->unknown, loss->mirrors, number)
                     : snprintf(out, NOTE_BYTES, "UNKNOWN: %s or more", number);
    }
    if (loss->growing_per_s > 0) {
        (void)number_print_short(number, loss->growing_per_s);
        length += snprintf(out + length, NOTE_BYTES - (size_t)length, ", +%s/s", number);
    } else if (loss->may_grow_per_s > 0) {
        length += snprintf(out + length, NOTE_BYTES - (size_t)length, ", rising");
    }
    if (loss->bare > 0) {
        length += snprintf(out + length, NOTE_BYTES - (size_t)length, ", %u %s no mirror",
                           loss->bare, loss->bare == 1 ? "stream has" : "streams have");
    }
    if (loss->holes > 0) {
        (void)number_print_short(number, loss->holes);
        (void)snprintf(out + length, NOTE_BYTES - (size_t)length, ", %s in HOLES", number);
    }
}

/* Requires a response from the standby, because a mirror may have been created since. */
static bool is_unprotected(const struct wall_facts *facts)
{
    return facts->failover.is_unprotected && facts->has_data && facts->loss_silent == NULL;
}

static enum theme_role loss_role(const struct wall_facts *facts)
{
    return !is_known(facts) || facts->loss.unknown > 0 ? ROLE_UNKNOWN : ROLE_TEXT;
}

/* Draw a title, block letters and a note. `half` is as for wall_area(). */
static void draw_part(const struct wall *wall, int half, const char *title,
                      const struct wall_word *word, enum theme_role role, const char *note)
{
    bool is_wide = wall->layout.is_wide;
    struct area titles = wall_area(wall, BAND_TITLES, half);
    struct area numbers = wall_area(wall, BAND_NUMBERS, half);
    struct area notes = wall_area(wall, BAND_NOTES, half);
    struct line line = line_begin(&titles, 0);

    line_to(&line, is_wide ? 3 : 1);
    line_words(&line, ROLE_TITLE, line_left(&line), title);
    wall_put_word(wall, &numbers, is_wide ? 3 : 1, word);
    line = line_begin(&notes, 0);
    line_to(&line, is_wide ? 3 : 1);
    line_words(&line, role, line_left(&line), note);
}

static void draw_users(const struct wall *wall)
{
    static const enum theme_role bigs[] = {
        [SEV_OK] = ROLE_BIG_OK,     [SEV_INFO] = ROLE_BIG_OK,   [SEV_UNKNOWN] = ROLE_BIG_UNKNOWN,
        [SEV_WARN] = ROLE_BIG_WARN, [SEV_CRIT] = ROLE_BIG_CRIT,
    };
    const struct wall_users *users = &wall->facts.users;
    bool is_known_place = users->where != NULL;
    bool is_bad = users->severity >= SEV_WARN;
    struct wall_word word = {.word = is_known_place ? users->where : "?",
                             .big = is_known_place ? bigs[users->severity] : ROLE_BIG_UNKNOWN,
                             .plain = is_bad           ? role_of_severity(users->severity)
                                      : is_known_place ? ROLE_OK
                                                       : ROLE_UNKNOWN};
    char title[64];

    (void)snprintf(title, sizeof(title), "DNS POINTS TO %.40s",
                   is_known_place ? users->where : "?");
    draw_part(wall, 0, title, &word,
              is_bad           ? role_of_severity(users->severity)
              : is_known_place ? ROLE_TEXT
                               : ROLE_UNKNOWN,
              users->note);
}

static void draw_unprotected(const struct wall *wall, int half)
{
    const struct wall_word word = {
        .word = "UNPROTECTED", .brief = "NO COPY", .big = ROLE_BIG_WARN, .plain = ROLE_WARN};
    const struct wall_failover *failover = &wall->facts.failover;
    struct area notes = wall_area(wall, BAND_NOTES, half);
    char title[NOTE_BYTES];
    bool has_room = grid_text_cols(failover->stranded, notes.grid->is_ascii) < notes.cols - 1;

    (void)snprintf(title, sizeof(title), "FAILED OVER TO %.60s, UNPROTECTED", failover->to);
    draw_part(wall, half, title, &word, ROLE_WARN,
              failover->stranded[0] == '\0' ? "no other region has a mirror"
              : has_room                    ? failover->stranded
                                            : failover->stranded_brief);
}

static void draw_promotion(const struct wall *wall, int half)
{
    const struct wall_facts *facts = &wall->facts;
    char digits[RANGE_BYTES] = "?";
    char brief[RANGE_BYTES] = "?";
    char note[NOTE_BYTES];
    bool is_bad = facts->has_loss_risk && facts->loss.high > 0;

    if (is_all_known(facts)) {
        range_text(&facts->loss, false, digits);
        range_text(&facts->loss, true, brief);
    }
    if (is_known(facts)) {
        known_note(facts, note);
    } else {
        unknown_note(facts, note);
    }
    struct wall_word word = {.word = digits,
                             .brief = brief,
                             .big = !is_all_known(facts) ? ROLE_BIG_UNKNOWN
                                    : is_bad             ? ROLE_BIG_WARN
                                                         : ROLE_BIG_OK,
                             .plain = ROLE_TITLE};
    draw_part(wall, half,
              facts->has_loss_risk ? "AT RISK IF WE FAIL OVER NOW" : "AT RISK IN A SUDDEN OUTAGE",
              &word, loss_role(facts), note);
}

static void draw_users_words(const struct wall *wall, const struct area *area)
{
    const struct wall_users *users = &wall->facts.users;
    struct line line = line_begin(area, 0);
    bool is_known_place = users->where != NULL;
    bool is_bad = users->severity >= SEV_WARN;

    line_to(&line, area->cols > 20 ? 1 : 0);
    line_printf(&line,
                is_bad           ? role_of_severity(users->severity)
                : is_known_place ? ROLE_TEXT
                                 : ROLE_UNKNOWN,
                "DNS -> %.40s", is_known_place ? users->where : "?");
    if (is_bad || !is_known_place) {
        line_put(&line, ROLE_DIM, "  ");
        line_words(&line, ROLE_DIM, line_left(&line), users->note);
    }
}

static void draw_failover_note(struct line *line, const struct wall_failover *failover)
{
    struct segment parts[2];
    char text[SEGMENT_BYTES];
    bool has_stranded = failover->stranded[0] != '\0';

    (void)snprintf(text, sizeof(text), "failed over to %.200s, unprotected", failover->to);
    segment_set(&parts[0], ROLE_WARN, has_stranded ? 1 : 0, text);
    segment_set_brief(&parts[0], 2, has_stranded ? "failed over" : "");
    segment_set(&parts[1], ROLE_WARN, 0, failover->stranded);
    segment_set_brief(&parts[1], 3, failover->stranded_brief);
    line_segments(line, parts, 2, 3);
}

/* The text-only form of the loss and the DNS target. */
static void draw_words(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    bool has_halves = wall->layout.is_split && wall->layout.has_users;
    struct area area = wall_area(wall, BAND_NOTES, -1);
    struct area loss =
        has_halves ? wall_area(wall, BAND_NOTES, 1) : area_part(&area, 0, 0, area.cols, 1);
    struct line line = line_begin(&loss, 0);
    char text[NOTE_BYTES];
    char brief[NOTE_BYTES];

    if (wall->layout.has_users) {
        struct area users =
            has_halves ? wall_area(wall, BAND_NOTES, 0) : area_part(&area, 0, 1, area.cols, 1);
        draw_users_words(wall, &users);
    }
    line_to(&line, area.cols > 20 ? 1 : 0);
    if (is_unprotected(facts)) {
        draw_failover_note(&line, &facts->failover);
        return;
    }
    if (is_known(facts)) {
        (void)total_loss_text(&facts->loss, text, sizeof(text));
        total_loss_brief(&facts->loss, area.cols, brief, sizeof(brief));
    } else {
        unknown_note(facts, brief);
        (void)snprintf(text, sizeof(text), "loss %.120s", brief);
        (void)snprintf(brief, sizeof(brief), "loss ?");
    }
    bool has_room = grid_text_cols(text, area.grid->is_ascii) <= line_left(&line);
    line_field(&line, loss_role(facts), line_left(&line), has_room ? text : brief);
}

void wall_draw_loss(const struct wall *wall)
{
    if (wall->layout.rows[BAND_NUMBERS] == 0) {
        draw_words(wall);
        return;
    }
    if (wall->layout.has_users) {
        draw_users(wall);
    }
    (is_unprotected(&wall->facts) ? draw_unprotected
                                  : draw_promotion)(wall, wall->layout.has_users ? 1 : -1);
}
