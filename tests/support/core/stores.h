/*
 * stores.h - a standby's servers for plan_room, from a JSON array of JSZ data.
 */
#ifndef FARSHORE_TESTS_STORES_H
#define FARSHORE_TESTS_STORES_H

#include <stdio.h>

#include "farshore/core/formats/server_space.h"

/* An object may also have "cluster" and "tags". The result is valid until the next call. */
static inline struct server_stores stores_of(const char *json)
{
    static struct server_store rows[8];
    static char texts[8][2][128];
    size_t count = 0;
    for (struct json_list list = json_list(json_span_text(json), "");
         count < 8 && json_list_object(&list); count++) {
        struct json_span tags = json_get(list.item, "tags");
        bool has_cluster =
            json_get_text(list.item, "cluster", texts[count][0], sizeof(texts[count][0]));
        (void)snprintf(texts[count][1], sizeof(texts[count][1]), "%.*s", (int)tags.length,
                       tags.length > 0 ? tags.text : "");
        rows[count] = (struct server_store){
            has_cluster ? texts[count][0] : NULL,
            texts[count][1],
            {server_space_read(list.item, false), server_space_read(list.item, true)}};
    }
    return (struct server_stores){json != NULL ? rows : NULL, count};
}

#endif
