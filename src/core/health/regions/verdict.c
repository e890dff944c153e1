/*
 * verdict.c - the verdict that follows from the witnesses at one moment.
 *
 * Why:   "unreachable from here" is not "down"; other sources must confirm it.
 * How:   sum up class A (our own signals) and each other source (a region or a third party), then
 *        apply the first rule that fits. The order of witnesses cannot matter.
 * Rules: a sign of life counts while it is younger than fresh_ns. If another source saw life after
 *        class A lost contact, our own link is at fault. Each source has one vote.
 * See:   docs/develop/architecture.md; docs/reference/concepts.md "Verdicts"; tests/unit/core/health/test_verdict.c
 */
#include "farshore/core/health/witness.h"

#define SOURCES_MOST 64 /* regions, then one for each third party without a region */

struct sums {
    uint32_t words; /* witnesses with a result */
    bool is_alive, is_silent, is_sick, is_main_fresh, is_main_known;
    bool is_alive_outside;     /* by a probe, which is_alive leaves out */
    int64_t life_age_ns;       /* of class A; -1 never */
    int64_t other_life_age_ns; /* of all other sources, at its oldest; -1 never */
    uint64_t up, silent, sick; /* a bit for each source */
    uint64_t present;          /* regions with a witness, even one without a result */
};

static int64_t younger(int64_t a_ns, int64_t b_ns)
{
    return a_ns < 0 ? b_ns : b_ns < 0 || a_ns < b_ns ? a_ns : b_ns;
}

static bool is_young(const struct witness_word *word, int64_t fresh_ns)
{
    fresh_ns = word->fresh_ns > fresh_ns ? word->fresh_ns : fresh_ns;
    return word->life_age_ns >= 0 && word->life_age_ns <= fresh_ns;
}

static void add_own(struct sums *sums, const struct witness_word *word, int64_t fresh_ns)
{
    bool lives = word->says == SAYS_UP || word->says == SAYS_SICK;
    sums->life_age_ns = younger(sums->life_age_ns, word->life_age_ns);
    bool is_fresh = lives && is_young(word, fresh_ns);
    sums->is_alive = sums->is_alive || (is_fresh && !word->is_outside);
    sums->is_alive_outside = sums->is_alive_outside || (is_fresh && word->is_outside);
    sums->is_silent = sums->is_silent || word->says == SAYS_SILENT;
    sums->is_sick = sums->is_sick || word->says == SAYS_SICK;
    sums->is_main_known = sums->is_main_known || (word->is_main && word->life_age_ns >= 0);
    sums->is_main_fresh = sums->is_main_fresh || (word->is_main && is_fresh);
}

static void add_other(struct sums *sums, const struct witness_word *word, int64_t fresh_ns)
{
    uint64_t bit = UINT64_C(1) << (word->source % SOURCES_MOST);
    bool lives = word->says == SAYS_UP || word->says == SAYS_SICK;
    bool is_fresh = lives && is_young(word, fresh_ns);
    sums->present |= word->source < WITNESS_THIRD ? bit : 0;
    sums->up |= is_fresh ? bit : 0;
    sums->silent |= word->says == SAYS_SILENT ? bit : 0;
    sums->sick |= word->says == SAYS_SICK ? bit : 0;
    if (is_fresh) {
        sums->other_life_age_ns =
            younger(sums->other_life_age_ns, word->life_age_ns + word->life_span_ns);
    }
}

static struct sums sum_up(const struct witness_word *words, size_t count, int64_t fresh_ns)
{
    struct sums sums = {.life_age_ns = -1, .other_life_age_ns = -1};
    for (size_t i = 0; i < count; i++) {
        const struct witness_word *word = &words[i];
        if (word->class == CLASS_CONTROL) {
            continue;
        }
        sums.words += word->says != SAYS_NOTHING ? 1 : 0;
        if (word->class == CLASS_A) {
            add_own(&sums, word, fresh_ns);
        } else {
            add_other(&sums, word, fresh_ns);
        }
    }
    return sums;
}

/* The conclusion when class A sees life. */
static struct conclusion conclude_alive(const struct sums *sums)
{
    uint64_t cut = sums->silent & ~sums->up;
    struct conclusion out = {
        .verdict = VERDICT_OK, .is_cut = cut != 0, .is_own = sums->is_silent || sums->is_sick};
    bool is_alone = sums->present != 0 && (cut & sums->present) == sums->present;
    /* Unlike is_alone, this ignores regions without a result. It only affects later verdicts. */
    out.is_apart =
        sums->is_main_fresh && (cut & sums->present) != 0 && (sums->up & sums->present) == 0;
    if (!sums->is_main_known && !sums->is_sick) {
        out.verdict = VERDICT_UNKNOWN; /* a probe responds, but no server ever did */
    } else if (sums->is_main_fresh && is_alone) {
        out.verdict = VERDICT_PARTITION; /* we reach the region, but no other region does */
    } else if (out.is_own || cut != 0 || sums->sick != 0) {
        out.verdict = VERDICT_DEGRADED;
    } else if (!sums->is_main_fresh) {
        out.verdict = VERDICT_UNKNOWN;
    }
    return out;
}

/* True if another source saw life after we lost contact, by more than sampling can explain. */
static bool is_own_link_at_fault(const struct sums *sums, int64_t fresh_ns)
{
    int64_t apart_ns = fresh_ns / 5 * 3; /* one and a half intervals */
    return sums->is_silent && sums->other_life_age_ns >= 0 &&
           (sums->life_age_ns < 0 || sums->life_age_ns - sums->other_life_age_ns > apart_ns);
}

static struct conclusion conclude_silent(const struct sums *sums, int64_t fresh_ns)
{
    struct conclusion out = {.verdict = VERDICT_UNKNOWN};
    if (is_own_link_at_fault(sums, fresh_ns)) {
        out.verdict = VERDICT_UNREACHABLE;
        out.is_cut = true;
    } else if (sums->is_silent && sums->life_age_ns < 0 && sums->silent == 0) {
        out.verdict = VERDICT_UNKNOWN; /* never reached, and no other source reports it silent */
    } else if (sums->is_silent || (sums->silent != 0 && sums->up == 0)) {
        out.verdict = VERDICT_SUSPECT;
        out.is_cut = true;
        out.is_downable = sums->is_silent && sums->silent != 0 && sums->up == 0;
    }
    return out;
}

struct conclusion verdict_conclude(const struct witness_word *words, size_t count, bool is_blind,
                                   int64_t fresh_ns)
{
    struct sums sums = sum_up(words, count, fresh_ns);
    struct conclusion out = {.verdict = VERDICT_UNKNOWN};
    /* A healthy API does not outweigh silence that every source confirms. It only holds off DOWN. */
    bool is_lost_by_all = sums.is_silent && sums.silent != 0 && sums.up == 0;
    if (sums.is_alive || (sums.is_alive_outside && !is_lost_by_all)) {
        out = conclude_alive(&sums);
    } else if (is_blind && !sums.is_alive_outside) {
        out.verdict = VERDICT_BLIND;
    } else if (sums.words > 0) {
        out = conclude_silent(&sums, fresh_ns);
    }
    out.is_seen_elsewhere = (sums.up & sums.present) != 0;
    return out;
}
