/*
 * resume_journal.c - read a journal, print what was read as JSON lines, then resume and end its run.
 *
 * Usage: resume_journal FILE    the file is changed; exit 1 when it cannot be read or resumed
 */
#include <inttypes.h>
#include <stdio.h>

#include "farshore/actions/journal_state.h"

static void put_text(struct strbuf *out, const char *key, const char *text)
{
    strbuf_printf(out, ",\"%s\":", key);
    strbuf_put_json(out, text);
}

static void put_step(struct strbuf *out, const struct journal_step *step)
{
    const struct plan_step *plan = &step->plan;
    strbuf_printf(out, "{\"sent\":%zu,\"is_read\":%s", step->sent, plan->is_read ? "true" : "null");
    strbuf_printf(out, ",\"messages\":%" PRId64 ",\"bytes\":%" PRId64 ",\"replicas\":%" PRId64,
                  plan->copy.messages, plan->copy.bytes, plan->copy.replicas);
    strbuf_printf(out, ",\"link_bytes\":%" PRId64, plan->link_bytes);
    put_text(out, "link_to", plan->link_to);
    put_text(out, "state", names_step_state.words[step->state]);
    put_text(out, "kind", names_plan_kind.words[plan->kind]);
    put_text(out, "id", plan->id);
    put_text(out, "title", plan->title);
    put_text(out, "account", plan->account);
    put_text(out, "account_key", plan->account_key);
    put_text(out, "stream", plan->stream);
    put_text(out, "consumer", plan->consumer);
    put_text(out, "region", plan->region);
    put_text(out, "subject", plan->subject);
    put_text(out, "body", plan->body);
    put_text(out, "expect", plan->expect);
    put_text(out, "undo", plan->undo);
    put_text(out, "undo_subject", plan->undo_subject);
    put_text(out, "undo_body", plan->undo_body);
    put_text(out, "counts", step->counts);
    strbuf_put(out, ",\"values\":{\"\":null");
    for (size_t i = 0; i < plan->value_count; i++) {
        put_text(out, plan->values[i].name, plan->values[i].json);
    }
    strbuf_put(out, "},\"read_values\":{\"\":null");
    for (size_t i = 0; i < step->value_count; i++) {
        put_text(out, step->values[i].name, step->values[i].json);
    }
    strbuf_put(out, "}}\n");
}

static void print_journal(const struct journal_state *journal)
{
    const struct journal_head *head = &journal->head;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    strbuf_printf(&out, "{\"lines\":%" PRIu64 ",\"broken_line\":%" PRIu64 ",\"torn_bytes\":%zu",
                  journal->lines, journal->broken_line, journal->torn_bytes);
    put_text(&out, "chain", journal->chain);
    put_text(&out, "run", head->run);
    put_text(&out, "verb", head->verb);
    put_text(&out, "from", head->from);
    put_text(&out, "to", head->to);
    put_text(&out, "hash", head->hash);
    put_text(&out, "sentence", head->sentence);
    put_text(&out, "reason", head->reason);
    put_text(&out, "operator", head->operator_);
    put_text(&out, "host", head->host);
    put_text(&out, "cluster", head->cluster);
    put_text(&out, "copy", head->copy);
    put_text(&out, "planned_outcome", head->outcome);
    put_text(&out, "planned_counts", head->outcome_counts);
    put_text(&out, "accepted", head->accepted);
    put_text(&out, "text", journal->text);
    put_text(&out, "counts", journal->counts);
    strbuf_put(&out, "}\n");
    for (size_t i = 0; i < journal->step_count; i++) {
        put_step(&out, &journal->steps[i]);
    }
    (void)fputs(out.text, stdout);
    strbuf_destroy(&out);
}

int main(int argc, char **argv)
{
    const struct journal_head resumer = {.operator_ = "next", .host = "ops-2", .reason = "test"};
    struct journal_state *read = NULL;
    struct journal *journal = NULL;
    struct err err = {.text = "usage: resume_journal FILE"};
    enum fs_status status = argc == 2 ? journal_read(argv[1], &read, &err) : ST_INVALID;
    if (status == ST_OK) {
        print_journal(read);
        status = journal_resume(&journal, argv[1], &resumer, &err);
    }
    for (size_t i = 0; status == ST_OK && i < read->step_count; i++) {
        if (read->steps[i].state != STEP_DONE) {
            status = journal_outcome(journal, read->steps[i].plan.id,
                                     &(struct journal_answer){.outcome = OUTCOME_OK}, &err);
        }
    }
    status = status == ST_OK ? journal_end(journal, true, "done", NULL, &err) : status;
    if (status != ST_OK) {
        (void)fprintf(stderr, "%s\n", err.text);
    }
    journal_close(journal);
    journal_state_free(read);
    return status == ST_OK ? 0 : 1;
}
