/*
 * story.c - one incident from begin to end.
 */
#include "story.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "support/cmocka_all.h"
#include "support/dns_names.h"

static void listen(void *context, const struct model *model, const struct event *event)
{
    struct logged *story = context;
    if (story->has_review) {
        review_take(&story->review, model, event);
    }
    if (story->job != NULL) {
        assert_int_equal(story->job->format->take(story->job, model, event, NULL), ST_OK);
    }
}

static void put_services(struct logged *story)
{
    bool is_dead = story->world.is_rg1_dead;
    world_put(&story->world,
              (struct event){
                  .type = EVT_WRITE,
                  .u.write = {.via = "rg2",
                              .subject = "agentese.farshore-probe",
                              .result = story->writer != NULL ? WRITE_TAKEN : WRITE_NO_RESPONDERS,
                              .stream = story->writer,
                              .code = story->writer != NULL ? 10071 : 0,
                              .rtt_ns = NS_PER_MS}});
    world_put(&story->world,
              (struct event){.type = EVT_PROBE,
                             .u.probe = {.name = "api",
                                         .region = "rg1",
                                         .result = is_dead ? PROBE_REFUSED : PROBE_OK,
                                         .status = is_dead ? 0 : 200,
                                         .rtt_ns = is_dead ? -1 : NS_PER_MS}});
}

void story_run(struct logged *story, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        put_services(story);
        world_run(&story->world, 1);
    }
}

static void set_up(struct logged *story)
{
    memset(story, 0, sizeof(*story));
    story->writer = "AGENTESE";
    world_begin(&story->world);
    story->world.listen = listen;
    story->world.listener = story;
    world_put(&story->world, (struct event){.type = EVT_PROBE_CONFIG,
                                            .u.probe_config = {.name = "api",
                                                               .region = "rg1",
                                                               .kind = PROBE_HTTP,
                                                               .target = "http://192.0.2.1/",
                                                               .interval_ns = NS_PER_S}});
}

void story_begin_dead(struct logged *story)
{
    set_up(story);
    assert_int_equal(review_begin(&story->review, story->world.model), ST_OK);
    story->has_review = true;
    story_kill(story);
}

void story_begin(struct logged *story)
{
    set_up(story);
    story_run(story, 20);
    assert_int_equal(review_begin(&story->review, story->world.model), ST_OK);
    story->has_review = true;
    story_run(story, 5);
}

void story_end(struct logged *story)
{
    review_destroy(&story->review);
    world_end(&story->world);
}

void story_kill(struct logged *story)
{
    story->world.is_rg1_dead = true;
    story->writer = NULL;
}

void story_return(struct logged *story)
{
    story->world.is_rg1_dead = false;
    story->writer = "AGENTESE";
}

void story_fault(struct logged *story, const char *words)
{
    world_put(&story->world,
              (struct event){.type = EVT_FAULT,
                             .u.fault = {.words = words, .outcome = "done", .is_ok = true}});
}

void story_mark(struct logged *story, const char *text)
{
    world_put(&story->world, (struct event){.type = EVT_MARK, .u.mark = {.text = text}});
}

static void tell_run(struct logged *story, enum act_state state, const char *text)
{
    world_put(&story->world,
              (struct event){.type = EVT_RUN,
                             .u.run = {.run = "20261123T031244Z-promote-9f3a",
                                       .verb = "promote",
                                       .from = "rg1",
                                       .to = "rg2",
                                       .operator_name = "ana",
                                       .host = "bastion-2",
                                       .state = state,
                                       .is_here = true,
                                       .steps = 2,
                                       .text = text,
                                       .reason = "INC-1042 | rg1 is dead",
                                       .sentence = "promote rg2 1 waive G4,G18:JOBS"}});
}

static void tell_step(struct logged *story, int64_t index, enum act_step_state state,
                      const char *text)
{
    static const char *const ids[] = {"promote.AGENTESE", "verify.AGENTESE"};
    bool has_ended = state > ACT_STEP_RUNNING;
    world_put(&story->world, (struct event){.type = EVT_STEP,
                                            .u.step = {.run = "20261123T031244Z-promote-9f3a",
                                                       .id = ids[index],
                                                       .index = index,
                                                       .title = "a step",
                                                       .state = state,
                                                       .code = state == ACT_STEP_UNSURE ? 10008 : 0,
                                                       .took_ns = has_ended ? 38 * NS_PER_MS : 0,
                                                       .text = text}});
}

/* A promotion that stops at its last step. */
static void story_act(struct logged *story)
{
    tell_run(story, ACT_RUNNING, NULL);
    tell_step(story, 0, ACT_STEP_NOT_STARTED, NULL);
    tell_step(story, 1, ACT_STEP_NOT_STARTED, NULL);
    tell_step(story, 0, ACT_STEP_RUNNING, NULL);
    tell_step(story, 0, ACT_STEP_DONE, "AGENTESE_MIRROR takes agentese.>");
    tell_step(story, 1, ACT_STEP_UNSURE, "no answer");
    tell_run(story, ACT_STOPPED, "verify.AGENTESE: it may still be made: no answer");
}

static void put_in_world(void *world, struct event event)
{
    world_put(world, event);
}

/* Everybody who answers for the name of the users says so. */
static void lead_users(struct logged *story, const char *values)
{
    const struct dns_teller teller = {put_in_world, &story->world};
    dns_configure(&teller, "api.example.org.");
    dns_agree(&teller, "api.example.org.", values, 20);
}

void story_tell(struct logged *story)
{
    lead_users(story, DNS_OF_RG1);
    story_mark(story, "drill | begins <b>now</b> @oncall");
    story_fault(story, "kill rg1");
    story_kill(story);
    story_run(story, 15);
    world_put(&story->world,
              (struct event){.type = EVT_KEY, .u.key = {.key = "P", .action = "promote"}});
    story_act(story);
    story->writer = "AGENTESE_MIRROR";
    story_run(story, 2);
    lead_users(story, DNS_OF_RG2);
    story_run(story, 3);
    story_fault(story, "start rg1");
    story->world.is_rg1_dead = false;
    story_run(story, 60);
    story_mark(story, "");
    story->has_review = false;
    review_end(&story->review, story->world.model);
}
