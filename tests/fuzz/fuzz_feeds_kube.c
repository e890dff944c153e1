/*
 * fuzz_feeds_kube.c - any bytes, read as each reply of a Kubernetes API server, give clean and bounded events.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/events/event_table.h"
#include "feeds/kube/kube_reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_text(const char *text)
{
    FS_ASSERT(text == NULL || text_is_clean(text, strlen(text)));
}

static void check_object(struct kube_object *object, enum kube_kind kind)
{
    const struct event_info *info = event_info(object->event.type);
    FS_ASSERT(kube_object_ref(object)->kind == kind && kube_object_ref(object)->name[0] != '\0');
    FS_ASSERT(object->text_bytes <= sizeof(object->texts));
    for (size_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].kind == FIELD_TEXT) {
            const char *text = NULL;
            memcpy(&text, (const char *)&object->event + info->fields[i].offset, sizeof(text));
            check_text(text);
        }
    }
    if (object->event.type == EVT_KUBE_MANAGED) {
        const struct evt_kube_managed *managed = &object->event.u.kube_managed;
        FS_ASSERT(managed->least >= 0 && managed->most >= 0 && managed->most <= INT32_MAX);
    }
    (void)kube_object_digest(object);
}

static void read_reply(struct json_span body, enum kube_kind kind, bool is_watch)
{
    struct kube_reply reply;
    struct kube_object object;
    enum kube_item item = KUBE_ITEM_OBJECT;
    kube_reply_begin(&reply, kind, is_watch, body);
    for (size_t count = 0; item != KUBE_ITEM_END && item != KUBE_ITEM_MALFORMED; count++) {
        FS_ASSERT(count <= body.length);
        item = kube_reply_next(&reply, &object);
        if (item == KUBE_ITEM_OBJECT || item == KUBE_ITEM_DELETED) {
            check_object(&object, kind);
        }
    }
    FS_ASSERT(is_watch || item != KUBE_ITEM_END || json_is_valid(body));
    check_text(reply.version);
    check_text(reply.next_page);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span body = json_span((const char *)data, size);
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        read_reply(body, kind, false);
    }
    read_reply(body, KUBE_DEPLOYMENT, true);

    unsigned served[KUBE_KINDS];
    (void)kube_decode_groups(body, served);
    kube_decode_resources(body, "argoproj.io", served);
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        for (unsigned i = 0; served[kind] >> i != 0; i++) {
            FS_ASSERT(i < KUBE_API_VERSIONS && kube_resource(kind)->versions[i] != NULL);
        }
    }

    char detail[KUBE_MESSAGE_BYTES];
    struct kube_response response = {.outcome = KUBE_SERVER_ERROR, .status = 500};
    strbuf_init(&response.body, alloc_heap());
    strbuf_put_bytes(&response.body, body.text, size);
    FS_ASSERT(kube_decode_health(&response, detail) == KUBE_API_NOT_READY);
    check_text(detail);
    strbuf_destroy(&response.body);
    return 0;
}
