/*
 * plan_request.c - parse the command lines of `plan` and `run`, and gather the local facts.
 *
 * Rules: a misspelt argument fails before any request is sent. Only the servers know the streams,
 *        so stream names are checked against the model later.
 * See:   command_plan.c
 */
#include "farshore/failover/plan_request.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/option.h"
#include "farshore/config/config.h"
#include "farshore/config/config_kube.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/formats/self_fence.h"
#include "farshore/core/util/stream_ref.h"

#define OBSERVE_NS (3 * NS_PER_S)
#define OBSERVE_DEATH_NS (11 * NS_PER_S) /* a sign of life must have had time to grow old (G3) */

static enum fs_status parse_name(const char *what, const char *word, const struct name_table *names,
                                 unsigned *out, struct err *err)
{
    return name_value(names, word, out)
               ? ST_OK
               : option_unknown_word(what, word, names->words, names->count, err);
}

static enum fs_status take_region(const struct config *config, const char *name, struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    const char *names[CONFIG_MAX_REGIONS];
    for (size_t i = 0; i < config->regions.count; i++) {
        names[i] = regions[i].name;
        if (name == NULL || strcmp(regions[i].name, name) == 0) {
            return ST_OK;
        }
    }
    return option_unknown_word("region", name, names, config->regions.count, err);
}

/* Where the names of --streams or --except go. */
struct name_list {
    const char *option;
    const char **rows;
    size_t *count;
};

/* Split one value in place. `given` is its unchanged text, for messages. */
static enum fs_status take_list(char *rest, const char *given, struct name_list list,
                                struct err *err)
{
    for (char *ref = stream_ref_next(&rest, ","); ref != NULL; ref = stream_ref_next(&rest, ",")) {
        if (ref[0] == '\0') {
            return err_set(err, ST_INVALID, "%s needs names separated by commas: %s", list.option,
                           given);
        }
        if (*list.count == PLAN_STREAMS_MOST) {
            return err_set(err, ST_INVALID, "%s takes at most %d names", list.option,
                           PLAN_STREAMS_MOST);
        }
        list.rows[(*list.count)++] = ref;
    }
    return ST_OK;
}

static enum fs_status take_streams(const struct option_list *lists, struct name_list list,
                                   struct plan_asked *out, struct err *err)
{
    if (out->names != NULL) {
        return err_set(err, ST_INVALID, "give either --streams or --except, not both");
    }
    size_t bytes = 1;
    for (size_t i = 0; i < lists->count; i++) {
        bytes += strlen(lists->rows[i]) + 1;
    }
    out->names = malloc(bytes);
    if (out->names == NULL) {
        return err_set(err, ST_INVALID, "out of memory");
    }
    char *copy = out->names;
    for (size_t i = 0; i < lists->count; i++) {
        bytes = strlen(lists->rows[i]) + 1;
        memcpy(copy, lists->rows[i], bytes);
        TRY(take_list(copy, lists->rows[i], list, err));
        copy += bytes;
    }
    return ST_OK;
}

struct stream_priority plan_priority_of(const struct config *config)
{
    return (struct stream_priority){config->failover.priority.rows,
                                    config->failover.priority.count};
}

struct link_settings plan_link_settings_of(const struct config *config)
{
    return (struct link_settings){.bytes_per_s = config->link.mbit_per_s * BYTES_PER_MBIT,
                                  .catchup_bytes = config->link.catchup_bytes};
}

struct plan_kube_settings plan_kube_settings_of(const struct config *config)
{
    const struct config_kube_cluster *cluster = NULL;
    struct plan_kube_settings out = {.ready_timeout_ns = config->kubernetes.ready_timeout_ns,
                                     .autoscaler_hold_ns = config->kubernetes.autoscaler_hold_ns};
    if (!config_kube_is_used(config)) {
        return out;
    }
    out.steps = (config_kube_has_step(config, "freeze") ? KUBE_DO_FREEZE : 0U) |
                (config_kube_has_step(config, "restore") ? KUBE_DO_RESTORE : 0U) |
                (config_kube_has_step(config, "sync") ? KUBE_DO_SYNC : 0U) |
                (config_kube_has_step(config, "secrets") ? KUBE_DO_SECRETS : 0U) |
                (config_kube_has_step(config, "scale") ? KUBE_DO_SCALE : 0U);
    for (size_t i = 0;
         i < PLAN_CLUSTERS_MOST && (cluster = config_kube_cluster_at(config, i)) != NULL; i++) {
        if (cluster->operate_context != NULL) {
            out.operable[out.operable_count++] = cluster->region;
        }
    }
    return out;
}

enum tri plan_wants_names(enum plan_verb verb, const struct config *config,
                          const struct options *options)
{
    if (!verb_has(verb, VERB_TAKES_KEEP_NAMES) || options->no_keep_names) {
        return TRI_NO;
    }
    return options->keep_names ? TRI_YES : config_keep_names(config);
}

enum fs_status plan_query_config(const struct options *options, const struct config *config,
                                 struct plan_asked *asked, struct err *err)
{
    asked->request.deployment = config->has_name ? config->name : NULL;
    asked->request.priority = plan_priority_of(config);
    asked->request.repair = (struct repair_request){
        .archives = {config->copies.archives.rows, config->copies.archives.count},
        .has_limit = options->max_erase.is_given,
        .limit = options->max_erase.value};
    asked->request.accept = config_accept_list(config);
    asked->request.self_fence_ns =
        self_fence_lease_ns(config->gate.self_fence_ns, config->regions.count);
    asked->request.max_sequence_gap = config->failover.max_sequence_gap;
    asked->request.link = plan_link_settings_of(config);
    asked->request.kube = plan_kube_settings_of(config);
    asked->request.custom = custom_steps_check(config, asked->request.verb, &asked->problems);
    if (asked->request.backup != NULL && asked->request.verb != VERB_RESTORE &&
        (asked->request.kube.steps & KUBE_DO_RESTORE) == 0) {
        return err_set(err, ST_INVALID, "--backup has no effect: kubernetes.steps has no restore");
    }
    enum tri wants_names = plan_wants_names(asked->request.verb, config, options);
    asked->request.keeps_names = wants_names == TRI_YES;
    asked->request.leaves_names_open = wants_names == TRI_UNKNOWN;
    TRY(take_region(config, options->from, err));
    return take_region(config, options->to, err);
}

static enum fs_status needs_verb(const struct options *options, struct err *err)
{
    TEXT_BUF(verbs);
    for (unsigned verb = 0; verb < VERBS; verb++) {
        strbuf_printf(&verbs, "%s%s", verb > 0 ? ", " : "", name_of(&names_plan_verb, verb));
    }
    (void)err_set(err, ST_INVALID, "%s needs one verb: %s or return", options->command, verbs.text);
    return ST_INVALID;
}

/* `flip NAME…` and `relieve SERVER` */
static enum fs_status take_records(const struct options *options, struct plan_asked *out,
                                   struct err *err)
{
    if (options->stream_names.count > 0) {
        return err_set(err, ST_INVALID, "%s takes %s, not --streams", options->operands[0],
                       strcmp(options->operands[0], "flip") == 0 ? "record names as arguments"
                                                                 : "a server's name");
    }
    for (size_t i = 1; i < options->operand_count; i++) {
        out->streams[out->request.stream_count++] = options->operands[i];
    }
    return ST_OK;
}

/* `scale NAME…`, and the options about Kubernetes and custom steps. */
static enum fs_status take_kube(const struct options *options, enum plan_verb verb,
                                struct plan_asked *out, struct err *err)
{
    bool is_alone = verb_has(verb, VERB_ONLY_KUBERNETES);
    if (options->backup != NULL && (options->without_kubernetes || options->without_workloads)) {
        return err_set(err, ST_INVALID, "--backup has no effect with %s",
                       options->without_kubernetes ? "--without-kubernetes"
                                                   : "--without-workloads");
    }
    if (verb == VERB_RESTORE && options->operand_count > 1) {
        return err_set(err, ST_INVALID, "restore takes the backup's name as --backup NAME");
    }
    if (is_alone && options->stream_names.count > 0) {
        return err_set(err, ST_INVALID, "%s acts on Kubernetes objects, and takes no --streams",
                       options->operands[0]);
    }
    for (size_t i = 1; is_alone && i < options->operand_count; i++) {
        out->streams[out->request.stream_count++] = options->operands[i];
    }
    out->request.is_without_kubernetes = options->without_kubernetes;
    out->request.is_without_workloads = options->without_workloads;
    out->request.is_without_steps = options->without_steps;
    out->request.backup = options->backup;
    return ST_OK;
}

enum fs_status plan_ask(const struct options *options, struct plan_asked *out, struct err *err)
{
    unsigned verb = 0;
    unsigned recipe = RECIPE_BY_VERSION;
    memset(out, 0, sizeof(*out));
    if (options->operand_count < 1) {
        return needs_verb(options, err);
    }
    enum fs_status status = parse_name("verb", options->operands[0], &names_plan_verb, &verb, err);
    if (status == ST_OK) {
        status = take_kube(options, verb, out, err);
    }
    if (status == ST_OK && options->operand_count > 1 && !verb_has(verb, VERB_ONLY_KUBERNETES)) {
        status = verb_has(verb, VERB_ONLY_DNS | VERB_NAMES_SERVER) ? take_records(options, out, err)
                                                                   : needs_verb(options, err);
    }
    if (status == ST_OK && options->keep_names && options->no_keep_names) {
        return err_set(err, ST_INVALID, "give either --keep-names or --no-keep-names, not both");
    }
    if (status == ST_OK && options->recipe != NULL) {
        status = parse_name("recipe", options->recipe, &names_plan_recipe, &recipe, err);
    }
    if (status == ST_OK && options->stream_names.count > 0) {
        const struct name_list list = {"--streams", out->streams, &out->request.stream_count};
        status = take_streams(&options->stream_names, list, out, err);
    }
    if (status == ST_OK && options->excepted.count > 0) {
        const struct name_list list = {"--except", out->excepted, &out->request.excepted_count};
        status = take_streams(&options->excepted, list, out, err);
    }
    out->request.verb = (enum plan_verb)verb;
    out->request.recipe = (enum plan_recipe)recipe;
    out->request.is_without_dns = options->without_dns;
    out->request.removed_server = options->remove_server;
    out->request.from = options->from;
    out->request.to = options->to;
    out->request.streams = out->streams;
    out->request.excepted = out->excepted;
    for (size_t i = 0; i < options->waive.count; i++) {
        out->waivers[i].id = options->waive.rows[i];
    }
    TRY(status);
    return plan_files_read(options, &out->request, &out->files, err);
}

int64_t plan_look_ns(const struct options *options)
{
    int64_t look_ns = options->assert_death != NULL ? OBSERVE_DEATH_NS : OBSERVE_NS;
    return options->for_ns > 0 ? options->for_ns : look_ns;
}

enum agreement_use plan_look_use(const struct plan_request *request)
{
    return request->verb == VERB_RECONCILE ? AGREE_FOR_RECONCILE : AGREE_FOR_PLAN;
}

void plan_ask_end(struct plan_asked *asked)
{
    free(asked->names);
    asked->names = NULL;
    plan_files_free(asked->files);
    asked->files = NULL;
}

void plan_here_end(struct plan_here *here)
{
    plan_past_end(&here->past);
}

void plan_take_facts(const struct options *options, const struct plan_asked *asked, int64_t at_ns,
                     struct plan_here *here, struct plan_facts *out)
{
    char folder[PLACE_BYTES];
    bool has_home = state_folder("runs", folder, sizeof(folder));
    place_look(has_home ? folder : "", &here->journal);
    bool is_writable = here->journal.why[0] == '\0';
    *out = (struct plan_facts){
        .death_reason = options->assert_death,
        .waivers = asked->waivers,
        .waiver_count = options->waive.count,
        .lock = {.age_ns = -1},
        .journal = {.is_writable = is_writable ? TRI_YES : TRI_NO,
                    .why = is_writable ? NULL : here->journal.why,
                    .free_bytes = here->journal.free_bytes},
        .last_run = {.age_ns = -1},
    };
    if (has_home) {
        plan_past_end(&here->past);
        plan_past_read(folder, here->cluster, &here->past);
        plan_take_past(&here->past, at_ns, out);
    }
}
