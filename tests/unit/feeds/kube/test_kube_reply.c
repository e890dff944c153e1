/*
 * test_kube_reply.c - the Kubernetes decoders, on replies of a real API server and on odd objects.
 *
 * tests/integration/kubernetes/capture_replies.py captures the replies.
 */
#include "feeds/kube/kube_reply.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"

#include "support/cmocka_all.h"

#define SAMPLE_AT_NS (INT64_C(1767322800) * NS_PER_S) /* 2026-01-02T03:00:00Z */

static struct strbuf body;
static struct kube_reply reply;
static struct kube_object object;

static struct json_span load(const char *name)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/%s", FS_CORPUS, name);
    strbuf_reset(&body);
    assert_int_equal(file_read(path, FILE_REGULAR, 1 << 20, &body, NULL), ST_OK);
    return json_span_buf(&body);
}

static const struct event *next_object(void)
{
    assert_int_equal(kube_reply_next(&reply, &object), KUBE_ITEM_OBJECT);
    return &object.event;
}

/* The first object of the captured list of that kind. */
static const struct event *first_of(enum kube_kind kind)
{
    char name[64];
    snprintf(name, sizeof(name), "list-%s", name_of(&names_kube_kind, kind));
    kube_reply_begin(&reply, kind, false, load(name));
    return next_object();
}

/* An object with a name, further metadata, and these members. An apostrophe stands for a quote. */
static const struct event *decode(enum kube_kind kind, const char *metadata, const char *members)
{
    strbuf_reset(&body);
    strbuf_printf(&body, "{\"items\":[{\"metadata\":{\"name\":\"a\",\"namespace\":\"b\"%s},%s}]}",
                  metadata, members);
    for (char *at = strchr(body.text, '\''); at != NULL; at = strchr(at, '\'')) {
        *at = '"';
    }
    kube_reply_begin(&reply, kind, false, json_span_buf(&body));
    return next_object();
}

static enum kube_item last_item(struct json_span text, bool is_watch)
{
    enum kube_item item = KUBE_ITEM_OBJECT;
    kube_reply_begin(&reply, KUBE_DEPLOYMENT, is_watch, text);
    while (item != KUBE_ITEM_END && item != KUBE_ITEM_MALFORMED) {
        item = kube_reply_next(&reply, &object);
    }
    return item;
}

static void every_kind_has_a_captured_list(void **state)
{
    (void)state;
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        assert_int_equal(first_of(kind)->type, kube_resource(kind)->type);
        assert_int_equal(kube_object_ref(&object)->kind, kind);
        assert_int_equal(kube_object_ref(&object)->namespace == NULL,
                         kube_resource(kind)->scope == KUBE_SCOPE_CLUSTER);
        assert_string_not_equal(kube_resource(kind)->plural, "secrets");
        while (kube_reply_next(&reply, &object) == KUBE_ITEM_OBJECT) {
        }
        assert_string_not_equal(reply.version, "");
        assert_string_equal(reply.next_page, "");
    }
}

static void nodes_and_workloads_are_decoded(void **state)
{
    (void)state;
    const struct evt_kube_node *node = &first_of(KUBE_NODE)->u.kube_node;
    assert_true(node->is_ready && !node->is_unschedulable && node->reason == NULL);
    assert_string_equal(node->zone, "zone-a");
    node = &next_object()->u.kube_node;
    assert_true(!node->is_ready && node->is_unschedulable && node->zone == NULL);
    assert_string_equal(node->reason, "NodeStatusUnknown");

    const struct evt_kube_workload *workload = &first_of(KUBE_DEPLOYMENT)->u.kube_workload;
    assert_string_equal(workload->ref.namespace, "shop");
    assert_string_equal(workload->ref.name, "api");
    assert_true(workload->replicas == 3 && workload->ready == 2 && workload->problem == NULL);
    assert_string_equal(workload->images, "shop/api:2");
    assert_string_equal(workload->application, "shop");
    workload = &next_object()->u.kube_workload;
    assert_true(workload->replicas == 0 && workload->ready == 0 && workload->application == NULL);
    assert_string_equal(workload->problem, "ProgressDeadlineExceeded");
    assert_string_equal(first_of(KUBE_STATEFULSET)->u.kube_workload.application, "cache");
}

static void velero_is_decoded(void **state)
{
    (void)state;
    const struct evt_kube_backup *backup = &first_of(KUBE_BACKUP)->u.kube_backup;
    assert_string_equal(backup->phase, "PartiallyFailed");
    assert_string_equal(backup->schedule, "daily");
    assert_string_equal(backup->location, "default");
    assert_int_equal(backup->started_at_ns, SAMPLE_AT_NS);
    assert_int_equal(backup->completed_at_ns, SAMPLE_AT_NS + NS_PER_MINUTE);
    assert_int_equal(backup->expires_at_ns, SAMPLE_AT_NS + NS_PER_MINUTE * 60 * 24 * 30);
    assert_int_equal(backup->errors, 2);

    const struct evt_kube_location *location = &first_of(KUBE_BACKUP_LOCATION)->u.kube_location;
    assert_string_equal(location->phase, "Unavailable");
    assert_string_equal(location->message, "no such bucket");
    assert_true(location->is_default && location->is_read_only);
    assert_int_equal(location->synced_at_ns, SAMPLE_AT_NS);

    const struct evt_kube_schedule *schedule = &first_of(KUBE_SCHEDULE)->u.kube_schedule;
    assert_string_equal(schedule->phase, "Enabled");
    assert_string_equal(schedule->cron, "0 3 * * *");
    assert_true(schedule->is_paused && schedule->last_backup_at_ns == SAMPLE_AT_NS);

    const struct evt_kube_restore *restore = &first_of(KUBE_RESTORE)->u.kube_restore;
    assert_string_equal(restore->phase, "PartiallyFailed");
    assert_string_equal(restore->backup, "daily-1");
    assert_true(restore->errors == 1 && restore->completed_at_ns == SAMPLE_AT_NS);
}

static void applications_are_decoded(void **state)
{
    (void)state;
    const struct evt_kube_app *app = &first_of(KUBE_APPLICATION)->u.kube_app;
    assert_string_equal(app->sync, "Synced");
    assert_string_equal(app->health, "Healthy");
    assert_string_equal(app->revision, "4f1c2d9e8b7a6c5d4e3f2a1b0c9d8e7f6a5b4c3d");
    assert_string_equal(app->operation, "Succeeded");
    assert_string_equal(app->target_namespace, "shop");
    assert_string_equal(app->owner, "ApplicationSet/regions");
    assert_true(app->is_automated && app->self_heals);
    assert_false(app->prunes || app->is_paused || app->ignores_replicas);

    app =
        &decode(KUBE_APPLICATION,
                ",\"annotations\":{\"farshore/paused-automation\":\"{}\","
                "\"argocd.argoproj.io/tracking-id\":\"root:argoproj.io/Application:b/a\"}",
                "\"spec\":{\"syncPolicy\":{\"automated\":{\"enabled\":false,\"selfHeal\":true}},"
                "\"ignoreDifferences\":[{\"name\":\"api\",\"jsonPointers\":[\"/spec/replicas\"]}]},"
                "\"status\":{\"sync\":{\"revisions\":[\"abc\",\"1.2.3\"]}}")
             ->u.kube_app;
    assert_string_equal(app->owner, "Application/root");
    assert_string_equal(app->revision, "abc 1.2.3");
    assert_true(app->is_paused);
    assert_false(app->is_automated || app->self_heals || app->ignores_replicas);
}

static void assert_text(const char *text, const char *expected)
{
    assert_string_equal(text != NULL ? text : "(none)", expected != NULL ? expected : "(none)");
}

#define REPLICAS "'jsonPointers':['/spec/replicas']"
#define DEPLOYMENTS "'group':'apps','kind':'Deployment',"

static void ignored_replicas_need_the_option_the_group_and_the_kind(void **state)
{
    static const char *const rows[][2] = {
        {DEPLOYMENTS REPLICAS, "Deployment/*/*"},
        {DEPLOYMENTS "'namespace':'shop','name':'api'," REPLICAS, "Deployment/shop/api"},
        {DEPLOYMENTS "'jqPathExpressions':['.spec.replicas']", "Deployment/*/*"},
        {"'group':'apps','kind':'*'," REPLICAS, "Deployment/*/* StatefulSet/*/*"},
        {"'group':'*','kind':'Rollout'," REPLICAS, "Rollout/*/*"},
        {"'kind':'Deployment'," REPLICAS, NULL},
        {"'group':'apps','kind':'Rollout'," REPLICAS, NULL},
        {DEPLOYMENTS "'jsonPointers':['/spec/template']", NULL},
        {DEPLOYMENTS "'managedFieldsManagers':['kube-controller-manager']", NULL},
        /* Argo CD takes patterns only for the group and the kind. */
        {DEPLOYMENTS "'name':'*'," REPLICAS, NULL},
        {DEPLOYMENTS "'namespace':'sh*'," REPLICAS, NULL},
    };
    char spec[512];
    (void)state;
    for (size_t i = 0; i < 2 * sizeof(rows) / sizeof(rows[0]); i++) {
        bool is_respected = i % 2 == 0;
        snprintf(spec, sizeof(spec),
                 "'spec':{'ignoreDifferences':[{%s}],"
                 "'syncPolicy':{'syncOptions':['RespectIgnoreDifferences=%s']}}",
                 rows[i / 2][0], is_respected ? "true" : "false");
        const struct evt_kube_app *app = &decode(KUBE_APPLICATION, "", spec)->u.kube_app;
        assert_text(app->ignored, is_respected ? rows[i / 2][1] : NULL);
        assert_int_equal(app->ignores_replicas, app->ignored != NULL);
    }
}

static const struct evt_kube_app *app_of(enum kube_kind kind, const char *metadata,
                                         const char *spec)
{
    return &decode(kind, metadata, spec)->u.kube_app;
}

static void an_application_has_a_destination_and_a_way_to_sync(void **state)
{
    static const char *const rows[][2] = {
        {"'spec':{'destination':{'server':'https://kubernetes.default.svc'}}", NULL},
        {"'spec':{'destination':{'name':'in-cluster'}}", NULL},
        {"'spec':{'destination':{'name':'west'}}", "west"},
        {"'spec':{'destination':{'name':'','server':'https://west'}}", "https://west"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_text(app_of(KUBE_APPLICATION, "", rows[i][0])->destination, rows[i][1]);
        assert_false(object.event.u.kube_app.rewrites);
    }
    assert_true(
        app_of(KUBE_APPLICATION, "", "'spec':{'syncPolicy':{'syncOptions':['Replace=true']}}")
            ->rewrites);
}

#define PAUSED(saved) ",'annotations':{'farshore/paused-automation':'" saved "'}"
#define LABEL(name, value) ",'labels':{'" name "':'" value "'}"
#define FLUX_LABELS(group)                                                                         \
    ",'labels':{'" group ".toolkit.fluxcd.io/name':'apps','" group                                 \
    ".toolkit.fluxcd.io/namespace':'flux'}"
#define IGNORES_POLICY "'ignoreApplicationDifferences':[{'jsonPointers':['/spec/syncPolicy']}]"

static void an_application_set_allows_a_pause_only_if_it_keeps_the_annotation(void **state)
{
    (void)state;
    assert_true(app_of(KUBE_APPLICATION_SET, "", "'spec':{" IGNORES_POLICY "}")->is_automated);
    const struct evt_kube_app *set =
        app_of(KUBE_APPLICATION_SET, PAUSED("{}") LABEL("app.kubernetes.io/instance", "root"),
               "'spec':{" IGNORES_POLICY
               ",'preservedFields':{'annotations':['farshore/paused-automation']}}");
    assert_true(set->is_paused && !set->is_automated);
    assert_text(set->owner, "Application/root");
}

static void a_flux_parent_counts_only_if_it_declares_suspend(void **state)
{
    (void)state;
    const struct evt_kube_app *app =
        app_of(KUBE_HELM_RELEASE, FLUX_LABELS("kustomize"),
               "'spec':{},'status':{'conditions':[{'type':'Ready','status':'True'}]}");
    assert_true(app->is_automated && app->rewrites && !app->is_paused);
    assert_true(app->owner == NULL && app->destination == NULL);
    assert_text(app->sync, "Synced");
    app = app_of(KUBE_HELM_RELEASE, FLUX_LABELS("kustomize"), "'spec':{'suspend':false}");
    assert_text(app->owner, "Kustomization/flux/apps");
    assert_text(app->sync, "Unknown");
    app = app_of(KUBE_KUSTOMIZATION, FLUX_LABELS("kustomize") PAUSED("{\\'suspend\\':false}"),
                 "'spec':{'suspend':true,'kubeConfig':{'secretRef':{'name':'west'}}}");
    assert_true(!app->is_automated && app->is_paused && app->destination != NULL);
    assert_text(app->owner, "Kustomization/flux/apps");
}

#define MANAGER(name, field)                                                                       \
    ",'managedFields':[{'manager':'" name "','fieldsV1':{'f:spec':{'f:" field "':{}}}}]"
#define APPLIED(spec)                                                                              \
    ",'annotations':{'kubectl.kubernetes.io/last-applied-configuration':'{\\'spec\\':{" spec "}}'" \
    "}"

static void a_workload_names_what_may_change_its_replicas(void **state)
{
    static const struct {
        const char *metadata, *deployer, *controller;
        bool omits_replicas;
    } rows[] = {
        {",'annotations':{'argocd.argoproj.io/tracking-id':'team_shop:apps/Deployment:b/a'}",
         .deployer = "Application/team_shop"},
        {LABEL("argocd.argoproj.io/instance", "shop"), .deployer = "Application/shop"},
        {LABEL("app.kubernetes.io/instance", "shop"), .deployer = NULL}, /* Helm sets it too */
        {FLUX_LABELS("kustomize"), .deployer = "Kustomization/flux/apps"},
        {FLUX_LABELS("helm"), .deployer = "HelmRelease/flux/apps"},
        {",'ownerReferences':[{'kind':'A','name':'a'},{'kind':'Kafka','name':'k','controller':true}"
         "]",
         .controller = "Kafka/k"},
        {MANAGER("kube-downscaler", "replicas"), .controller = "kube-downscaler"},
        {MANAGER("manager", "replicas"), .controller = "manager"}, /* Kubebuilder's default */
        {MANAGER("vault-operator", "template"), .controller = NULL},
        {MANAGER("kubectl", "replicas"), .controller = NULL},
        {MANAGER("farshore", "replicas"), .controller = NULL},
        {MANAGER("argocd-controller", "replicas"), .controller = NULL},
        {MANAGER("kube-controller-manager", "replicas"), .controller = NULL},
        {MANAGER("keda-operator", "replicas"), .controller = NULL},
        {APPLIED("\\'template\\':{}"), .omits_replicas = true},
        {APPLIED("\\'replicas\\':0"), .omits_replicas = false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct evt_kube_workload *workload =
            &decode(KUBE_ROLLOUT, rows[i].metadata, "'spec':{'replicas':2}")->u.kube_workload;
        assert_text(workload->deployer, rows[i].deployer);
        assert_text(workload->controller, rows[i].controller);
        assert_int_equal(workload->omits_replicas, rows[i].omits_replicas);
    }
}

#define TARGET "'scaleTargetRef':{'name':'api'}"

static void autoscalers_and_nack_are_decoded_with_their_defaults(void **state)
{
    static const struct {
        enum kube_kind kind;
        const char *spec, *targets;
        int64_t least, most;
    } rows[] = {
        {KUBE_HPA, "'spec':{'scaleTargetRef':{'kind':'Rollout','name':'api'},'maxReplicas':5}",
         "Rollout/api", 1, 5},
        {KUBE_SCALED_OBJECT, "'spec':{" TARGET "}", "Deployment/api", 0, 100},
        {KUBE_SCALED_OBJECT, "'spec':{" TARGET ",'minReplicaCount':4,'maxReplicaCount':6}",
         "Deployment/api", 4, 6},
        {KUBE_SCALED_OBJECT, "'spec':{" TARGET ",'minReplicaCount':4,'idleReplicaCount':0}",
         "Deployment/api", 0, 100},
        {KUBE_NACK_CONSUMER, "'spec':{'streamName':'ORDERS','durableName':'d'}", "ORDERS", 0, 0},
        {KUBE_NACK_KEY_VALUE, "'spec':{'bucket':'carts'}", "KV_carts", 0, 0},
        {KUBE_NACK_OBJECT_STORE, "'spec':{'bucket':'files'}", "OBJ_files", 0, 0},
        {KUBE_NACK_DEPLOYMENT, "'spec':{'replicas':2}", NULL, 2, 2},
    };
    const struct evt_kube_managed *managed = &object.event.u.kube_managed;
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        (void)decode(rows[i].kind, "", rows[i].spec);
        assert_text(managed->targets, rows[i].targets);
        assert_int_equal(managed->least, rows[i].least);
        assert_int_equal(managed->most, rows[i].most);
        assert_false(managed->is_passive || managed->is_pinned || managed->is_paused);
    }
    (void)decode(KUBE_HPA, ",'ownerReferences':[{'kind':'ScaledObject','name':'a'}]", "'spec':{}");
    assert_true(managed->is_passive);
    (void)decode(KUBE_SCALED_OBJECT, ",'annotations':{'autoscaling.keda.sh/paused-replicas':'2'}",
                 "'spec':{}");
    assert_true(managed->is_pinned && managed->most == 2 && managed->unpinned_most == 100);
    assert_true(managed->has_keda_pause && !managed->has_saved_pause);
    (void)decode(
        KUBE_SCALED_OBJECT,
        ",'annotations':{'autoscaling.keda.sh/paused':'False','farshore/saved-keda-pause':'{}'}",
        "'spec':{}");
    assert_true(!managed->has_keda_pause && managed->has_saved_pause);
    (void)decode(KUBE_NACK_DEPLOYMENT, PAUSED("{}") FLUX_LABELS("helm"), "'spec':{'replicas':0}");
    assert_true(managed->is_paused && managed->least == 0);
    assert_text(managed->deployer, "HelmRelease/flux/apps");
}

static void a_backup_says_what_it_leaves_out(void **state)
{
    static const char *const filters[] = {
        "'spec':{'labelSelector':{'matchLabels':{'a':'b'}}}",
        "'spec':{'labelSelector':{'matchExpressions':[{'key':'a','operator':'Exists'}]}}",
        "'spec':{'orLabelSelectors':[{'matchLabels':{'a':'b'}}]}",
        "'spec':{'includedResources':['configmaps']}"};
    const struct evt_kube_backup *backup =
        &decode(KUBE_BACKUP, "",
                "'spec':{'includedNamespaces':['shop','pay'],'excludedNamespaces':['kube-*'],"
                "'includedResources':['*'],'labelSelector':{}}")
             ->u.kube_backup;
    (void)state;
    assert_text(backup->included, "shop pay");
    assert_text(backup->excluded, "kube-*");
    assert_false(backup->is_filtered);
    for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
        assert_true(decode(KUBE_BACKUP, "", filters[i])->u.kube_backup.is_filtered);
        assert_null(backup->included);
    }
}

static int64_t refresh_interval_of(const char *members)
{
    return decode(KUBE_EXTERNAL_SECRET, "", members)->u.kube_secret.refresh_interval_ns;
}

static void external_secrets_are_decoded(void **state)
{
    (void)state;
    const struct evt_kube_secret *secret = &first_of(KUBE_EXTERNAL_SECRET)->u.kube_secret;
    assert_true(secret->is_ready);
    assert_string_equal(secret->reason, "SecretSynced");
    assert_string_equal(secret->store, "vault");
    assert_int_equal(secret->refreshed_at_ns, SAMPLE_AT_NS);
    assert_int_equal(secret->refresh_interval_ns, 15 * NS_PER_MINUTE);
    assert_int_equal(refresh_interval_of("\"spec\":{}"), 60 * NS_PER_MINUTE);
    assert_int_equal(refresh_interval_of("\"spec\":{\"refreshInterval\":\"0\"}"), 0);
    assert_int_equal(refresh_interval_of("\"spec\":{\"refreshInterval\":\"0h1m0s\"}"),
                     NS_PER_MINUTE);
    assert_int_equal(refresh_interval_of("\"spec\":{\"refreshPolicy\":\"OnChange\"}"), 0);

    const struct evt_kube_secret_store *store = &first_of(KUBE_SECRET_STORE)->u.kube_secret_store;
    assert_false(store->is_ready);
    assert_string_equal(store->reason, "InvalidProviderConfig");
    assert_true(first_of(KUBE_CLUSTER_SECRET_STORE)->u.kube_secret_store.is_ready);
}

static void gateways_and_managed_objects_are_decoded(void **state)
{
    (void)state;
    const struct evt_kube_gateway *gateway = &first_of(KUBE_GATEWAY)->u.kube_gateway;
    assert_string_equal(gateway->hosts, "shop.example.com api.example.com *");
    assert_string_equal(gateway->ports, "443/HTTPS 80/HTTP");
    gateway = &decode(KUBE_API_GATEWAY, "",
                      "'spec':{'listeners':[{'hostname':'a.org','port':443,'protocol':'HTTPS'},"
                      "{'port':4222,'protocol':'TCP'}]}")
                   ->u.kube_gateway;
    assert_string_equal(gateway->hosts, "a.org");
    assert_string_equal(gateway->ports, "443/HTTPS 4222/TCP");
    const struct evt_kube_managed *managed = &first_of(KUBE_NACK_STREAM)->u.kube_managed;
    assert_string_equal(managed->targets, "ORDERS");
    assert_true(managed->is_passive);
    assert_string_equal(first_of(KUBE_DNS_ENDPOINT)->u.kube_managed.targets,
                        "shop.example.com api.example.com");
}

static void odd_members_are_cleaned_or_absent(void **state)
{
    (void)state;
    const struct evt_kube_backup *backup =
        &decode(KUBE_BACKUP, ",\"labels\":[]",
                "\"spec\":7,\"status\":{\"phase\":\"\\u001b[2J\",\"errors\":-4,\"expiration\":1}")
             ->u.kube_backup;
    assert_string_equal(backup->phase, "\\x1b[2J");
    assert_true(backup->schedule == NULL && backup->location == NULL);
    assert_true(backup->errors == 0 && backup->expires_at_ns == 0);

    kube_reply_begin(&reply, KUBE_BACKUP, false,
                     json_span_text("{\"items\":[7,{\"metadata\":{\"name\":\"a\"}}]}"));
    assert_int_equal(kube_reply_next(&reply, &object), KUBE_ITEM_SKIPPED);
    assert_int_equal(kube_reply_next(&reply, &object), KUBE_ITEM_SKIPPED);
    assert_int_equal(kube_reply_next(&reply, &object), KUBE_ITEM_END);
}

static uint64_t digest_with_last_image(const char *image)
{
    struct strbuf spec;
    strbuf_init(&spec, alloc_heap());
    strbuf_put(&spec, "\"spec\":{\"template\":{\"spec\":{\"containers\":[");
    for (int i = 0; i < 200; i++) {
        strbuf_put(&spec, "{\"image\":\"registry.example.com/sidecar:1\"},");
    }
    strbuf_printf(&spec, "{\"image\":\"%s\"}]}}}", image);
    assert_non_null(strstr(decode(KUBE_DEPLOYMENT, "", spec.text)->u.kube_workload.images, "…"));
    strbuf_destroy(&spec);
    return kube_object_digest(&object);
}

static void images_that_are_cut_still_differ(void **state)
{
    (void)state;
    assert_true(digest_with_last_image("app:1") == digest_with_last_image("app:1"));
    assert_true(digest_with_last_image("app:1") != digest_with_last_image("app:2"));
}

static void only_a_whole_list_is_complete(void **state)
{
    (void)state;
    assert_int_equal(last_item(load("list-empty"), false), KUBE_ITEM_END);
    assert_int_equal(last_item(json_span_text("{\"items\":null}"), false), KUBE_ITEM_END);
    struct json_span page = load("list-first-page");
    assert_int_equal(last_item(page, false), KUBE_ITEM_END);
    assert_true(strlen(reply.next_page) > 20);
    for (size_t length = 0; length + 1 < page.length; length++) {
        assert_int_equal(last_item(json_span(page.text, length), false), KUBE_ITEM_MALFORMED);
    }
    static const char *const others[] = {
        "<html>", "[]", "{}", "{\"kind\":\"Status\"}", "{\"items\":{}}", "{\"items\":[]}x"};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_int_equal(last_item(json_span_text(others[i]), false), KUBE_ITEM_MALFORMED);
    }
    strbuf_reset(&body);
    strbuf_printf(&body, "{\"items\":[],\"metadata\":{\"continue\":\"%0*d\"}}", KUBE_CONTINUE_BYTES,
                  0);
    assert_int_equal(last_item(json_span_buf(&body), false), KUBE_ITEM_MALFORMED);
}

static void a_watch_has_changes_and_bookmarks(void **state)
{
    (void)state;
    struct json_span watch = load("watch");
    kube_reply_begin(&reply, KUBE_DEPLOYMENT, true, watch);
    assert_int_equal(next_object()->u.kube_workload.replicas, 5);
    assert_int_equal(kube_reply_next(&reply, &object), KUBE_ITEM_DELETED);
    assert_string_equal(object.name, "web");
    assert_int_equal(kube_reply_next(&reply, &object), KUBE_ITEM_BOOKMARK);
    assert_string_not_equal(object.version, "");
    assert_int_equal(last_item(watch, true), KUBE_ITEM_END);
    assert_int_equal(last_item(json_span(watch.text, watch.length - 5), true), KUBE_ITEM_MALFORMED);
    assert_int_equal(last_item(json_span_text(""), true), KUBE_ITEM_END);
    assert_int_equal(last_item(load("watch-expired"), true), KUBE_ITEM_MALFORMED);
    assert_non_null(strstr(body.text, "410"));
}

static void discovery_finds_the_served_versions(void **state)
{
    unsigned served[KUBE_KINDS];
    (void)state;
    assert_true(kube_decode_groups(load("groups"), served));
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        assert_int_equal(served[kind], kube_resource(kind)->is_custom);
    }
    kube_decode_resources(json_span_text("<html>"), "argoproj.io", served);
    assert_int_equal(served[KUBE_APPLICATION], 1);
    kube_decode_resources(json_span_text("{\"resources\":[{\"name\":\"rollouts\"}]}"),
                          "argoproj.io", served);
    assert_true(served[KUBE_APPLICATION] == 0 && served[KUBE_ROLLOUT] == 1 &&
                served[KUBE_BACKUP] == 1);
    assert_true(kube_decode_groups(
        json_span_text("{\"groups\":[{\"name\":\"external-secrets.io\",\"versions\":"
                       "[{\"version\":\"v1beta1\"},{\"version\":\"v1alpha1\"}]}]}"),
        served));
    assert_int_equal(served[KUBE_EXTERNAL_SECRET], 2);
    assert_int_equal(served[KUBE_BACKUP], 0);
    assert_false(kube_decode_groups(json_span_text("{}"), served));
    assert_false(kube_decode_groups(json_span_text("{\"groups\":[{}"), served));
}

static void health_separates_the_server_from_local_faults(void **state)
{
    static const struct {
        enum kube_outcome outcome;
        enum kube_failure failure;
        int status;
        enum kube_api_state state;
        const char *body;
    } rows[] = {
        {KUBE_OK, KUBE_FAILURE_NONE, 200, KUBE_API_OK, "ok"},
        {KUBE_OK, KUBE_FAILURE_NONE, 200, KUBE_API_ERROR, "<html>Sign in</html>"},
        {KUBE_SERVER_ERROR, KUBE_FAILURE_NONE, 503, KUBE_API_NOT_READY, ""},
        {KUBE_REJECTED, KUBE_FAILURE_NONE, 401, KUBE_API_UNAUTHORIZED, ""},
        {KUBE_REJECTED, KUBE_FAILURE_NONE, 403, KUBE_API_UNAUTHORIZED, ""},
        {KUBE_REJECTED, KUBE_FAILURE_NONE, 429, KUBE_API_ERROR, ""},
        {KUBE_NOT_SENT, KUBE_FAILURE_REFUSED, 0, KUBE_API_UNREACHABLE, ""},
        {KUBE_NO_RESPONSE, KUBE_FAILURE_TIMEOUT, 0, KUBE_API_UNREACHABLE, ""},
        {KUBE_NOT_SENT, KUBE_FAILURE_CREDENTIALS, 0, KUBE_API_ERROR, ""},
        {KUBE_NOT_SENT, KUBE_FAILURE_TLS, 0, KUBE_API_ERROR, ""},
    };
    char detail[KUBE_MESSAGE_BYTES];
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        strbuf_reset(&body);
        strbuf_put(&body, rows[i].body);
        struct kube_response response = {.outcome = rows[i].outcome,
                                         .failure = rows[i].failure,
                                         .status = rows[i].status,
                                         .body = body};
        assert_int_equal(kube_decode_health(&response, detail), rows[i].state);
    }
    (void)load("readyz-without-etcd");
    struct kube_response response = {.outcome = KUBE_SERVER_ERROR, .status = 500, .body = body};
    assert_int_equal(kube_decode_health(&response, detail), KUBE_API_NOT_READY);
    assert_string_equal(detail, "failed checks: etcd, etcd-readiness");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_has_a_captured_list),
        cmocka_unit_test(nodes_and_workloads_are_decoded),
        cmocka_unit_test(velero_is_decoded),
        cmocka_unit_test(applications_are_decoded),
        cmocka_unit_test(ignored_replicas_need_the_option_the_group_and_the_kind),
        cmocka_unit_test(an_application_has_a_destination_and_a_way_to_sync),
        cmocka_unit_test(an_application_set_allows_a_pause_only_if_it_keeps_the_annotation),
        cmocka_unit_test(a_flux_parent_counts_only_if_it_declares_suspend),
        cmocka_unit_test(a_workload_names_what_may_change_its_replicas),
        cmocka_unit_test(autoscalers_and_nack_are_decoded_with_their_defaults),
        cmocka_unit_test(a_backup_says_what_it_leaves_out),
        cmocka_unit_test(external_secrets_are_decoded),
        cmocka_unit_test(gateways_and_managed_objects_are_decoded),
        cmocka_unit_test(odd_members_are_cleaned_or_absent),
        cmocka_unit_test(images_that_are_cut_still_differ),
        cmocka_unit_test(only_a_whole_list_is_complete),
        cmocka_unit_test(a_watch_has_changes_and_bookmarks),
        cmocka_unit_test(discovery_finds_the_served_versions),
        cmocka_unit_test(health_separates_the_server_from_local_faults),
    };
    strbuf_init(&body, alloc_heap());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    strbuf_destroy(&body);
    return failed;
}
