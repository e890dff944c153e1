/*
 * nats_secret.c - read secret files, decode embedded secrets, and keep both out of messages.
 *
 * Rules: every temporary copy is overwritten. No message holds a file's content.
 * See:   include/farshore/net/nats_secret.h
 */
#include "farshore/net/nats_secret.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "farshore/base/text.h"
#include "farshore/base/text_file.h"

#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define ALNUM UPPER "abcdefghijklmnopqrstuvwxyz0123456789"
#define KEY_LIKE_CHARS 40   /* seeds and base64 have runs this long; file names rarely do */
#define PUBLIC_KEY_CHARS 56 /* nsc names a seed's file after its public key */

enum fs_status nats_secret_read(struct strbuf *out, const char *path, struct err *err)
{
    struct err cause = {0};
    enum fs_status status =
        text_file_read(path, FILE_REGULAR, NATS_SECRET_BYTES - 1, out, NULL, &cause);
    if (status != ST_OK) {
        return err_set(err, status == ST_FULL ? ST_INVALID : status, "%s: %s",
                       nats_secret_name(path), cause.text);
    }
    return nats_secret_trim(out, err);
}

enum fs_status nats_secret_trim(struct strbuf *text, struct err *err)
{
    enum fs_status status = text_file_decode(text, err);
    while (text->length > 0 && strchr("\r\n", text->text[text->length - 1]) != NULL) {
        text->text[--text->length] = '\0';
    }
    return status;
}

bool nats_secret_decode(struct strbuf *out, const char *text, size_t length)
{
    unsigned char group[4];
    unsigned char bytes[3];
    while (length > 0 && text[length - 1] == '=') {
        length--;
    }
    bool is_valid = length % 4 != 1;
    for (size_t at = 0; is_valid && at < length; at += 4) {
        size_t count = length - at < 4 ? length - at : 4;
        memset(group, 'A', sizeof(group));
        for (size_t i = 0; i < count; i++) {
            unsigned char c = (unsigned char)text[at + i];
            group[i] = c == '-' ? '+' : c == '_' ? '/' : c;
        }
        is_valid = EVP_DecodeBlock(bytes, group, 4) == 3;
        strbuf_put_bytes(out, (const char *)bytes, is_valid ? count - 1 : 0);
    }
    explicit_bzero(group, sizeof(group));
    explicit_bzero(bytes, sizeof(bytes));
    return is_valid && !out->has_failed;
}

const char *nats_secret_name(const char *name)
{
    bool is_secret = !text_is_clean(name, strlen(name)) || strstr(name, "-----BEGIN") != NULL ||
                     strstr(name, "base64,") != NULL;
    for (const char *at = name; !is_secret && *at != '\0';) {
        size_t run = strspn(at, ALNUM);
        bool is_public_key = run == PUBLIC_KEY_CHARS && at[0] == 'U';
        is_secret = run >= KEY_LIKE_CHARS && strcspn(at, UPPER) < run && !is_public_key;
        at += run > 0 ? run : 1;
    }
    return is_secret ? "(not shown: it looks like a secret, not a name)" : name;
}

void nats_secret_free(const char *text)
{
    if (text != NULL) {
        AUTO_FREE char *own = (char *)(uintptr_t)text;
        explicit_bzero(own, strlen(own));
    }
}
