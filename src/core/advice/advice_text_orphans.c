/*
 * advice_text_orphans.c - advice about mirrors that change what applications get.
 *
 * Rules: as in advice_text.c.
 */
#include "advice_text.h"
#include "core/util/shell_word.h"
#include "farshore/base/text.h"

static const char *word_or(const char *word, const char *placeholder)
{
    return shell_word_is_plain(word) ? word : placeholder;
}

void next_text_wrong_reads(const struct next_region *region, struct next_view *out)
{
    const struct alarms_view *alarms = &region->now->alarms;
    const struct alarm_view *alarm = &alarms->first[ALARM_WRONG_READS];
    bool is_short = strlen(alarm->mirror) <= 40;
    const char *mirror = is_short ? word_or(alarm->mirror, "MIRROR") : "MIRROR";
    /* The mirror may be the only copy of a stream that was deleted by mistake, so the restore comes first. */
    if (!alarm->is_auto && text_equal(region->now->orphaned, alarm->stream)) {
        next_text_orphaned(region, out);
        SAY(out, ", and it still answers direct gets");
        if (strlen(out->cost) + strlen(mirror) + sizeof(" (`nats stream rm `)") <= ADVICE_BYTES) {
            COST(out, " (`nats stream rm ", mirror, "`)");
        }
        return;
    }
    SAY(out, "end the wrong reads of ");
    next_say_names(out, alarm->stream, alarms->counts[ALARM_WRONG_READS]);
    SAY(out, ": the mirror of the deleted stream still answers direct gets");
    if (alarm->is_auto) {
        COST(out, "run `farshore orphans --yes`, which keeps its messages; the observer does that "
                  "only if it has the operator's logins");
        return;
    }
    COST(out, "run `nats stream backup ", mirror, " FOLDER`, then `nats stream rm ", mirror, "`",
         "; delete any tail mirror too");
}

void next_text_jobs_taken(const struct next_region *region, struct next_view *out)
{
    const struct alarms_view *alarms = &region->now->alarms;
    const struct alarm_view *alarm = &alarms->first[ALARM_JOBS_TAKEN];
    char number[NUMBER_TEXT_BYTES];
    SAY(out, alarm->subject != NULL ? "create a consumer on " : "requeue the jobs of ");
    next_say_names(out, alarm->stream, alarms->counts[ALARM_JOBS_TAKEN]);
    if (alarm->subject != NULL) {
        SAY(out, ": its mirror takes the jobs on ", alarm->subject);
    } else {
        SAY(out, ": its mirror may have taken some while a consumer was missing");
    }
    COST(out, alarm->subject != NULL ? "then " : "once it has its consumers, ",
         "run `farshore requeue ", word_or(alarm->account, "ACCOUNT"), "/",
         strlen(alarm->stream) <= 48 ? word_or(alarm->stream, "QUEUE") : "QUEUE");
    if (alarm->from_seq > 1) {
        number_print_u64(number, alarm->from_seq);
        COST(out, " --from-seq ", number);
    }
    COST(out, "`, which lists the jobs that only the mirror has, and `farshore acknowledge`");
}
