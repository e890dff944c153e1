/*
 * resolve.c - a minimal DNS client: one UDP query and its response.
 *
 * Why:   the system's resolver cannot use another port, and does not return the TTL.
 * See:   include/farshore/net/dns_wire.h parses the response
 */
#include "resolve.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/net/dns_wire.h"

#define QUESTION_BYTES 272 /* header, a name of 255, type and class */
#define ANSWER_BYTES 512   /* without EDNS no server sends more */
#define LABEL_MAX 63

/* Write one recursive query for A IN. Returns its length, or 0 if host is not a valid name. */
static size_t put_question(uint8_t out[QUESTION_BYTES], uint16_t id, const char *host)
{
    const uint8_t header[WIRE_HEADER_BYTES] = {(uint8_t)(id >> 8), (uint8_t)id, 1, 0, 0, 1};
    const uint8_t tail[] = {0, 0, WIRE_A, 0, 1};
    size_t used = sizeof(header);

    memcpy(out, header, sizeof(header));
    for (const char *label = host; *label != '\0';) {
        size_t length = strcspn(label, ".");
        if (length == 0 || length > LABEL_MAX ||
            used + 1 + length + sizeof(tail) > QUESTION_BYTES) {
            return 0;
        }
        out[used++] = (uint8_t)length;
        memcpy(out + used, label, length);
        used += length;
        label += length + (label[length] == '.' ? 1 : 0);
    }
    memcpy(out + used, tail, sizeof(tail));
    return used + sizeof(tail);
}

static bool parse_answer(const uint8_t *bytes, size_t length, uint16_t id, const char *host,
                         struct resolved *out)
{
    struct wire_answer answer;
    struct strbuf values;
    char name[RESOLVE_BYTES];
    size_t host_length = strlen(host);

    if (host_length + 2 > sizeof(name)) {
        return false;
    }
    memcpy(name, host, host_length);
    memcpy(name + host_length, ".", 2);
    strbuf_init(&values, alloc_heap());
    bool is_good = wire_answer_read(bytes, length, name, WIRE_A, &answer, &values) &&
                   answer.header.id == id && answer.value_count > 0 &&
                   values.length < sizeof(out->addresses);
    if (is_good) {
        text_copy(out->addresses, sizeof(out->addresses), values.text);
        out->ttl_ms = (int64_t)answer.ttl_s * 1000;
    }
    strbuf_destroy(&values);
    return is_good;
}

bool resolve_host(int port, const char *host, int timeout_ms, struct resolved *out)
{
    struct sockaddr_in server = {.sin_family = AF_INET,
                                 .sin_port = htons((uint16_t)port),
                                 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    uint8_t question[QUESTION_BYTES];
    uint8_t answer[ANSWER_BYTES];
    uint16_t id = (uint16_t)(clock_mono_ns() / 1000);
    size_t length = put_question(question, id, host);
    int fd = length > 0 ? system_socket(AF_INET, SOCK_DGRAM, 0) : -1;
    struct pollfd wait = {.fd = fd, .events = POLLIN};

    /* A connected socket ignores other senders, and reports a closed port at once. */
    bool is_good = fd >= 0 && connect(fd, (const struct sockaddr *)&server, sizeof(server)) == 0 &&
                   send(fd, question, length, 0) == (ssize_t)length &&
                   poll(&wait, 1, timeout_ms) == 1;
    if (is_good) {
        ssize_t count = recv(fd, answer, sizeof(answer), MSG_DONTWAIT);
        is_good = count > 0 && parse_answer(answer, (size_t)count, id, host, out);
    }
    if (fd >= 0) {
        close(fd);
    }
    return is_good;
}

bool resolved_has(const struct resolved *resolved, const char *address)
{
    size_t length = strlen(address);

    for (const char *at = resolved->addresses; *at != '\0';) {
        size_t word = strcspn(at, " ");
        if (word == length && strncmp(at, address, length) == 0) {
            return true;
        }
        at += word + (at[word] == ' ' ? 1 : 0);
    }
    return false;
}
