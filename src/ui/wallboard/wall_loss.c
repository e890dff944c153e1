/*
 * wall_loss.c - the middle of the wallboard: where users are sent, and what a promotion would lose.
 *
 * How:   two halves with a title, a word or number in big letters, and a note; the loss has both
 *        while nothing watches DNS. Without room for them the notes alone, in words that need no title.
 * Rules: the big number is the most that may be lost, the least stands in the note. A most that is
 *        not known, be it of one mirror, is "?".
 * See:   loss.c of core; the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "ui/widgets/top.h"
#include "wall.h"

#define NOTE_BYTES 160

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
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: the loss of a stream without a mirror");
    } else if (facts->loss.mirrors == 0) {
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: no mirror is known");
    } else {
        (void)snprintf(out, NOTE_BYTES, "UNKNOWN: %u of %u mirrors", facts->loss.unknown,
                       facts->loss.mirrors);
    }
}

/* Only then is there a most that may be lost. */
static bool is_all_known(const struct wall_facts *facts)
{
    return is_known(facts) && facts->loss.unknown == 0 && facts->loss.high >= 0;
}

/*
 * "messages at most, 1,204 at least, +320/s, with 1 whole stream", "UNKNOWN: 1 of 12 mirrors, 1,204 at
 * least"; short "at most; least 1,204; +320/s", "1 UNKNOWN; least 1,204".
 */
static void known_note(const struct wall_facts *facts, bool is_wide, char *out)
{
    const struct total_loss_view *loss = &facts->loss;
    char most[64] = "";
    char low[NUMBER_TEXT_BYTES];
    char grows[NUMBER_TEXT_BYTES + 8] = "";
    char whole[64] = "";
    char holes[NUMBER_TEXT_BYTES];

    if (loss->unknown > 0) {
        (void)snprintf(most, sizeof(most), is_wide ? "UNKNOWN: %u of %u mirrors" : "%u UNKNOWN",
                       loss->unknown, loss->mirrors);
    } else if (loss->high < 0) {
        text_copy(most, sizeof(most), is_wide ? "the most is UNKNOWN" : "most UNKNOWN");
    } else {
        text_copy(most, sizeof(most), is_wide ? "messages at most" : "at most");
    }
    (void)number_print_grouped(low, loss->low);
    if (loss->growing_per_s > 0) {
        (void)strcpy(grows, is_wide ? ", +" : "; +");
        (void)number_print_short(grows + 3, loss->growing_per_s);
        (void)strcat(grows, "/s");
    }
    if (loss->bare > 0) {
        (void)snprintf(whole, sizeof(whole), is_wide ? ", with %u whole stream%s" : "; %u whole",
                       loss->bare, loss->bare == 1 ? "" : "s");
    }
    if (loss->holes > 0) {
        size_t length = strlen(whole);
        (void)number_print_short(holes, loss->holes);
        (void)snprintf(whole + length, sizeof(whole) - length,
                       is_wide ? ", with %s HOLES" : "; %s HOLES", holes);
    }
    (void)snprintf(out, NOTE_BYTES, is_wide ? "%s, %s at least%s%s" : "%s; least %s%s%s", most, low,
                   grows, whole);
}

static enum theme_role loss_role(const struct wall_facts *facts)
{
    return !is_known(facts) || facts->loss.unknown > 0 ? ROLE_UNKNOWN : ROLE_TEXT;
}

/* A title where there is one, the word as large as it goes, and the note. half: as wall_area(). */
static void draw_part(const struct wall *wall, int half, const char *title,
                      const struct wall_word *word, enum theme_role role, const char *note)
{
    bool is_wide = wall->layout.is_wide;
    struct area titles = wall_area(wall, BAND_TITLES, half);
    struct area numbers = wall_area(wall, BAND_NUMBERS, half);
    struct area notes = wall_area(wall, BAND_NOTES, half);
    struct line line = line_begin(&titles, 0);

    line_to(&line, is_wide ? 3 : 1);
    line_put(&line, ROLE_TITLE, title);
    wall_put_word(wall, &numbers, is_wide ? (half == 1 ? 8 : 6) : half == 1 ? 1 : 2, word);
    line = line_begin(&notes, 0);
    line_to(&line, !is_wide ? 1 : half == 1 ? 4 : 3);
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
    struct wall_word word = {.glyphs = users->severity == SEV_CRIT ? "!!" : "",
                             .word = is_known_place ? users->where : "?",
                             .big = is_known_place ? bigs[users->severity] : ROLE_BIG_UNKNOWN,
                             .plain = is_bad ? role_of_severity(users->severity) : ROLE_UNKNOWN};
    char title[64];

    (void)snprintf(title, sizeof(title), "USERS (DNS) -> %.40s",
                   is_known_place ? users->where : "?");
    draw_part(wall, 0, wall->layout.is_wide ? "USERS ARE SENT TO (DNS)" : title, &word,
              is_bad           ? role_of_severity(users->severity)
              : is_known_place ? ROLE_TEXT
                               : ROLE_UNKNOWN,
              users->note);
}

static void draw_promotion(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    bool has_all = !wall->layout.has_users; /* of the width */
    bool is_wide = wall->layout.is_wide || has_all;
    char digits[NUMBER_TEXT_BYTES + 8] = "?";
    char brief[NUMBER_TEXT_BYTES] = "?";
    char note[NOTE_BYTES];
    bool is_bad = facts->has_loss_doubt && facts->loss.high > 0;

    if (is_all_known(facts)) {
        (void)number_print_grouped(digits, facts->loss.high);
        (void)strcat(digits, has_all ? " AT MOST" : "");
        (void)number_print_short(brief, facts->loss.high);
    }
    if (is_known(facts)) {
        known_note(facts, is_wide, note);
    } else {
        unknown_note(facts, note);
    }
    struct wall_word word = {.glyphs = "",
                             .word = digits,
                             .brief = brief,
                             .big = !is_all_known(facts) ? ROLE_BIG_UNKNOWN
                                    : is_bad             ? ROLE_BIG_WARN
                                                         : ROLE_BIG_OK,
                             .plain = ROLE_TITLE};
    draw_part(wall, has_all ? -1 : 1, is_wide ? "IF WE PROMOTE NOW WE LOSE" : "PROMOTE NOW LOSES",
              &word, loss_role(facts), note);
}

static void draw_users_words(const struct wall *wall, const struct area *area)
{
    const struct wall_users *users = &wall->facts.users;
    struct line line = line_begin(area, 0);
    bool is_known_place = users->where != NULL;
    bool is_bad = users->severity >= SEV_WARN;

    line_to(&line, area->cols > 20 ? 1 : 0);
    if (is_bad) {
        line_severity(&line, users->severity);
        line.at++;
    }
    line_printf(&line,
                is_bad           ? role_of_severity(users->severity)
                : is_known_place ? ROLE_TEXT
                                 : ROLE_UNKNOWN,
                "users -> %.40s", is_known_place ? users->where : "?");
    if (is_bad || !is_known_place) {
        line_put(&line, ROLE_DIM, "  ");
        line_words(&line, ROLE_DIM, line_left(&line), users->note);
    }
}

/* In words alone: "lose 1,204..2,210 …", and where users are sent. */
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
    if (is_known(facts)) {
        (void)total_loss_text(&facts->loss, text, sizeof(text));
        total_loss_brief(&facts->loss, brief, sizeof(brief));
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
    draw_promotion(wall);
}
