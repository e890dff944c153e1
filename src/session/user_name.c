/*
 * user_name.c - look up the user's name without waiting for a directory service.
 *
 * Why:   getpwuid_r() may query LDAP, which can be in the region that is down. So it runs on a thread,
 *        which is left behind if it is slow.
 */
#include "farshore/session/user_name.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"

#define LOOKUP_WAIT_NS (250 * NS_PER_MS)

struct lookup {
    struct passwd entry, *found;
    char texts[4096];
};

static void *look_up(void *context)
{
    struct lookup *lookup = context;
    (void)getpwuid_r(getuid(), &lookup->entry, lookup->texts, sizeof(lookup->texts),
                     &lookup->found);
    return NULL;
}

static bool take_name(const char *name, char *out, size_t out_bytes)
{
    if (name == NULL || name[0] == '\0') {
        return false;
    }
    (void)text_clean(out, out_bytes, name, strlen(name));
    return true;
}

static bool read_database(char *out, size_t out_bytes)
{
    struct lookup *lookup = calloc(1, sizeof(*lookup));
    pthread_t thread;
    if (lookup == NULL || thread_start(&thread, look_up, lookup, NULL) != ST_OK) {
        free(lookup);
        return false;
    }
    if (!thread_join_until(thread, clock_mono_ns() + LOOKUP_WAIT_NS)) {
        (void)pthread_detach(thread); /* it may still write to lookup */
        return false;
    }
    bool is_found = lookup->found != NULL && take_name(lookup->found->pw_name, out, out_bytes);
    free(lookup);
    return is_found;
}

void user_name_read(char *out, size_t out_bytes)
{
    if (!read_database(out, out_bytes) && !take_name(getenv("USER"), out, out_bytes) &&
        !take_name(getenv("LOGNAME"), out, out_bytes)) {
        (void)snprintf(out, out_bytes, "uid %u", (unsigned)getuid());
    }
}
