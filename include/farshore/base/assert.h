/*
 * assert.h - checks for our own bugs; on in every build, NDEBUG or not.
 *
 * Outside data is validated, never asserted (CONTRIBUTING.md). A failed assertion prints one line
 * and aborts. The terminal's owner sets a hook that first leaves the alternate screen.
 */
#ifndef FARSHORE_BASE_ASSERT_H
#define FARSHORE_BASE_ASSERT_H

#define FS_ASSERT(condition)                                                                       \
    ((condition) ? (void)0 : fs_assert_failed(#condition, __FILE__, __LINE__))

/* Print the failed condition with its place on standard error and abort. Does not return. */
[[noreturn]] void fs_assert_failed(const char *condition, const char *file, int line);

/*
 * Have something done before a failed assertion is printed; NULL for nothing.
 *
 * hook     async-signal-safe; called on the thread that fails.
 * Thread   the main thread, before there are others.
 */
void fs_assert_before_print(void (*hook)(void));

#endif
