/*
 * scope.h - let a scope release what it owns, so that a function can return from anywhere.
 *
 *   AUTO_FREE struct row *rows = calloc(count, sizeof(*rows));
 *   AUTO(seq_set_end) struct seq_set holes = {0};
 *   AUTO(plan_destroy_at) struct plan *plan = NULL;
 *
 * Rules: such a variable has an initializer, and its function accepts that value.
 *        Variables are released in the reverse order of their declarations, after the result of
 *        the `return` has been computed. What outlives the scope is handed over with TAKE().
 * See:   TRY() in base/status.h, TEXT_BUF() in base/strbuf.h, API_REPLY() in actions/api.h
 */
#ifndef FARSHORE_BASE_SCOPE_H
#define FARSHORE_BASE_SCOPE_H

#include <stdlib.h>
#include <string.h>

/* Call `release` with the variable's address when its scope ends. */
#define AUTO(release) [[gnu::cleanup(release)]]

/* Define `release_at` for AUTO(), from a function that takes a pointer. It is not called with NULL. */
#define DEFINE_AUTO(release, type)                                                                 \
    static inline void release##_at(type *variable)                                                \
    {                                                                                              \
        if (*variable != NULL) {                                                                   \
            (void)release(*variable);                                                              \
        }                                                                                          \
    }

/* free(3) for a variable of any pointer type. */
static inline void free_at(void *variable)
{
    void *block = NULL;
    memcpy((void *)&block, variable, sizeof(block));
    free(block);
}
#define AUTO_FREE AUTO(free_at)

static inline void *scope_take(void *variable)
{
    void *block = NULL, *const none = NULL;
    memcpy((void *)&block, variable, sizeof(block));
    memcpy(variable, (const void *)&none, sizeof(none));
    return block;
}
/* The value of a pointer variable, which becomes NULL, so that its scope releases nothing. */
#define TAKE(variable) ((typeof(variable))scope_take((void *)&(variable)))

#endif
