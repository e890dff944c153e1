/*
 * plain_out.c - non-blocking line output for a reader that may stop reading.
 *
 * Why:   a stopped terminal, a pager or a hung log must not block monitoring.
 * How:   a writable pipe accepts PIPE_BUF bytes without blocking, but a terminal may not. A
 *        terminal is reopened with O_NONBLOCK, because setting that flag on stdout would affect the
 *        shell too.
 * Rules: writes end at a line boundary, so two writers on one pipe do not interleave lines.
 */
#include "farshore/report/plain_out.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/system.h"

#define REST_WAIT_MS 1000

void plain_out_begin(struct plain_out *out)
{
    int fd =
        isatty(STDOUT_FILENO) ? system_reopen_terminal(STDOUT_FILENO, O_WRONLY | O_NONBLOCK) : -1;
    *out = (struct plain_out){.fd = fd >= 0 ? fd : STDOUT_FILENO};
    strbuf_init(&out->text, alloc_heap());
}

bool plain_out_is_free(const struct plain_out *out)
{
    return out->sent == out->text.length;
}

/* The length of the whole lines that fit in PIPE_BUF, or of the start of a longer line. */
static size_t next_bytes(const char *text, size_t length)
{
    size_t most = length < PIPE_BUF ? length : PIPE_BUF;
    const char *end = memrchr(text, '\n', most);
    return end != NULL ? (size_t)(end - text) + 1 : most;
}

static enum fs_status send_within(struct plain_out *out, int wait_ms)
{
    while (!plain_out_is_free(out)) {
        struct pollfd reader = {.fd = out->fd, .events = POLLOUT};
        const char *text = out->text.text + out->sent;
        if (poll(&reader, 1, wait_ms) <= 0) {
            return ST_AGAIN;
        }
        ssize_t count = write(out->fd, text, next_bytes(text, out->text.length - out->sent));
        if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
            return ST_AGAIN;
        }
        if (count < 0) {
            return ST_IO;
        }
        out->sent += (size_t)count;
    }
    return ST_OK;
}

static enum fs_status send_all(struct plain_out *out, int wait_ms)
{
    enum fs_status status = send_within(out, wait_ms);
    if (status == ST_IO && !ferror(stdout)) { /* sets the error flag that main() checks */
        (void)fputc('\n', stdout);
        (void)fflush(stdout);
    }
    if (status != ST_AGAIN) {
        strbuf_reset(&out->text);
        out->sent = 0;
    }
    return status;
}

enum fs_status plain_out_send(struct plain_out *out)
{
    return send_all(out, 0);
}

void plain_out_end(struct plain_out *out, bool is_patient)
{
    while (send_all(out, REST_WAIT_MS) == ST_AGAIN && is_patient) {
    }
    if (out->fd != STDOUT_FILENO) {
        (void)close(out->fd);
    }
    strbuf_destroy(&out->text);
}
