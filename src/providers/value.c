/*
 * value.c - one spelling for names and values.
 *
 * Why:   records are compared as texts, and "2001:DB8::1" is "2001:db8::1", "API.example.org" is
 *        "api.example.org.".
 * See:   tests/unit/providers/test_value.c
 */
#include <arpa/inet.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/alias.h"
#include "provider_impl.h"

#define CLEAN_GROWTH 4 /* "\xNN" for a byte */
#define VALUE_MOST_BYTES 4096

static void put_clean(struct strbuf *out, const char *text, size_t length)
{
    length = length < VALUE_MOST_BYTES ? length : VALUE_MOST_BYTES;
    if (strbuf_reserve(out, CLEAN_GROWTH * length + 1)) {
        out->length += text_clean(out->text + out->length, CLEAN_GROWTH * length + 1, text, length);
    }
}

static void put_name(struct strbuf *out, const char *name, size_t length)
{
    size_t begin = out->length;
    put_clean(out, name, length);
    for (size_t i = begin; i < out->length; i++) {
        char c = out->text[i];
        out->text[i] = c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
    }
    if (out->length == begin || out->text[out->length - 1] != '.') {
        strbuf_put_char(out, '.');
    }
}

void provider_put_name(struct strbuf *out, const char *name)
{
    put_name(out, name, strlen(name));
}

static bool put_address(struct strbuf *out, int family, const char *value, size_t length)
{
    unsigned char address[sizeof(struct in6_addr)];
    char text[INET6_ADDRSTRLEN] = "";
    if (length >= sizeof(text)) {
        return false;
    }
    memcpy(text, value, length);
    if (inet_pton(family, text, address) != 1) {
        return false;
    }
    strbuf_put(out, inet_ntop(family, address, text, sizeof(text)));
    return true;
}

bool provider_put_value(struct strbuf *out, const char *type, const char *value, size_t length)
{
    bool is_v6 = strcmp(type, "AAAA") == 0;
    if (alias_put(out, value, length)) {
        return false;
    }
    if (is_v6 || strcmp(type, "A") == 0) {
        if (put_address(out, is_v6 ? AF_INET6 : AF_INET, value, length)) {
            return true;
        }
    } else if (length > 0) {
        put_name(out, value, length);
        return true;
    }
    put_clean(out, value, length);
    return false;
}
