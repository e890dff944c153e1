/*
 * test_credentials.c - the keys, JWTs, certificates and client files of a lab, for each of its modes.
 *
 * Whether real servers accept them is tested by tests/integration/lab/test_lab.py.
 */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cjson/cJSON.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "farshore/base/file.h"
#include "lab/auth/certificates.h"
#include "lab/auth/jwt.h"
#include "lab/control/clean.h"
#include "lab/control/up.h"
#include "lab/workload/worker.h"
#include "support/cmocka_all.h"

#define TEXT_BYTES 32768

static struct lab_layout layout;
static char text[TEXT_BYTES];

static int make_dir(void **state)
{
    (void)state;
    layout = (struct lab_layout){.dir = "/tmp/farshore-credentials-XXXXXX", .base_port = 20000};
    return mkdtemp(layout.dir) == NULL;
}

static int drop_dir(void **state)
{
    (void)state;
    return dir_remove_tree("/tmp", layout.dir + strlen("/tmp/"), NULL) == ST_OK ? 0 : 1;
}

static void prepare(const char *auth, bool has_tls, int accounts)
{
    const struct lab_options options = {.topology = "3+3+1",
                                        .auth = auth,
                                        .has_tls = has_tls,
                                        .accounts = {accounts, true},
                                        .has_no_dns = true};
    assert_int_equal(up_take_options(&options, &layout, NULL), ST_OK);
    assert_int_equal(up_write_files(&layout, NULL), ST_OK);
}

/* Valid until the next call. */
static const char *read_file(const char *name)
{
    size_t length = 0;
    assert_int_equal(dir_read(layout.dir, name, text, sizeof(text), &length, NULL), ST_OK);
    return text;
}

static const char *after(const char *whole, const char *marker)
{
    const char *at = strstr(whole, marker);
    assert_non_null(at);
    return at + strlen(marker);
}

static size_t decode_base64url(unsigned char *out, const char *from, size_t length)
{
    unsigned char padded[TEXT_BYTES];
    memset(padded, '=', sizeof(padded));
    for (size_t i = 0; i < length; i++) {
        assert_null(strchr("+/=", from[i]));
        padded[i] = (unsigned char)(from[i] == '-' ? '+' : from[i] == '_' ? '/' : from[i]);
    }
    assert_true(EVP_DecodeBlock(out, padded, (int)((length + 3) / 4 * 4)) > 0);
    return length * 3 / 4;
}

static const cJSON *member(const cJSON *object, const char *key)
{
    return cJSON_GetObjectItemCaseSensitive(object, key);
}

static const char *string(const cJSON *object, const char *key)
{
    assert_true(cJSON_IsString(member(object, key)));
    return cJSON_GetStringValue(member(object, key));
}

/* The claims of the JWT at the start of jwt, after checking that its issuer signed it. */
static cJSON *verified_claims(const char *jwt)
{
    unsigned char bytes[TEXT_BYTES];
    uint8_t issuer[1 + JWT_KEY_BYTES];
    const char *claims = after(jwt, ".");
    const char *signature = after(claims, ".");
    size_t length = decode_base64url(bytes, claims, (size_t)(signature - 1 - claims));
    cJSON *json = cJSON_ParseWithLength((const char *)bytes, length);
    assert_true(key_text_decode(issuer, sizeof(issuer), string(json, "iss")));
    length = decode_base64url(bytes, signature, strcspn(signature, "\"\n"));
    EVP_PKEY *key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, issuer + 1, JWT_KEY_BYTES);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    assert_int_equal(EVP_DigestVerifyInit(context, NULL, NULL, NULL, key), 1);
    assert_int_equal(EVP_DigestVerify(context, bytes, length, (const unsigned char *)jwt,
                                      (size_t)(signature - 1 - jwt)),
                     1);
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    return json;
}

static const char *signing_key(const cJSON *claims)
{
    return cJSON_GetStringValue(
        cJSON_GetArrayItem(member(member(claims, "nats"), "signing_keys"), 0));
}

static void key_text_matches_a_key_of_the_nats_tools(void **state)
{
    static const char known[] = "UAADY76GCAZ2U7SHBE763M6TVU2LP774IIQLO7UXDTP34Y5X2CDIMCVE";
    uint8_t bytes[1 + JWT_KEY_BYTES];
    char again[JWT_PUBLIC_BYTES];
    (void)state;
    assert_true(key_text_decode(bytes, sizeof(bytes), known));
    assert_int_equal(bytes[0], JWT_USER);
    key_text_encode(again, bytes, sizeof(bytes));
    assert_string_equal(again, known);
    again[10] = again[10] == 'A' ? 'B' : 'A';
    assert_false(key_text_decode(bytes, sizeof(bytes), again));
    assert_false(key_text_decode(bytes, sizeof(bytes), known + 1));
    assert_false(key_text_decode(bytes, sizeof(bytes), "U1"));
}

static void a_key_begins_with_the_letter_of_its_kind(void **state)
{
    struct jwt_key operator_key, account, user;
    (void)state;
    assert_true(jwt_key_create(&operator_key, JWT_OPERATOR));
    assert_true(jwt_key_create(&account, JWT_ACCOUNT));
    assert_true(jwt_key_create(&user, JWT_USER));
    assert_int_equal(operator_key.public[0], 'O');
    assert_int_equal(account.public[0], 'A');
    assert_int_equal(user.public[0], 'U');
    assert_memory_equal(operator_key.seed, "SO", 2);
    assert_memory_equal(user.seed, "SU", 2);
    assert_int_equal(strlen(user.seed), 58);
    assert_memory_not_equal(user.secret, account.secret, JWT_KEY_BYTES);
}

static void a_user_is_signed_by_its_account_and_that_by_the_operator(void **state)
{
    char marker[LAB_KEY_BYTES + 8];
    (void)state;
    prepare("operator", false, 2);
    (void)snprintf(marker, sizeof(marker), "%s: \"", layout_account_key(&layout, 1));
    cJSON *operator_claims = verified_claims(after(read_file("accounts.conf"), "operator: \""));
    cJSON *account = verified_claims(after(text, marker));
    cJSON *user = verified_claims(after(read_file("creds/observe2.creds"), "USER JWT-----\n"));
    const cJSON *nats = member(user, "nats");
    assert_string_equal(string(account, "name"), "APP2");
    assert_string_equal(string(account, "iss"), signing_key(operator_claims));
    assert_string_equal(string(user, "iss"), signing_key(account));
    assert_string_equal(string(nats, "issuer_account"), string(account, "sub"));
    char *allowed = cJSON_PrintUnformatted(member(nats, "pub"));
    assert_string_equal(
        allowed, "{\"allow\":[\"app2.farshore-probe\",\"farshore.trace\",\"$JS.API.INFO\",\"$JS."
                 "API.STREAM.NAMES\",\"$JS.API.STREAM.INFO.*\",\"$SYS.REQ.USER.INFO\"]}");
    cJSON_free(allowed);
    cJSON_Delete(user);
    cJSON_Delete(account);
    cJSON_Delete(operator_claims);
    assert_false(dir_has(layout.dir, "password.app"));
}

static X509 *read_certificate(const char *name)
{
    BIO *memory = BIO_new_mem_buf(read_file(name), -1);
    X509 *certificate = PEM_read_bio_X509(memory, NULL, NULL, NULL);
    BIO_free(memory);
    assert_non_null(certificate);
    return certificate;
}

static void the_certificate_is_valid_for_the_labs_addresses_only(void **state)
{
    char address[LAB_NAME_BYTES];
    (void)state;
    prepare("password", true, 1);
    X509 *ca = read_certificate(CERTIFICATES_CA);
    X509 *server = read_certificate(CERTIFICATES_CERT);
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    assert_int_equal(X509_STORE_add_cert(store, ca), 1);
    assert_int_equal(X509_STORE_CTX_init(context, store, server, NULL), 1);
    assert_int_equal(X509_STORE_CTX_set_purpose(context, X509_PURPOSE_SSL_SERVER), 1);
    X509_STORE_CTX_set_flags(context, X509_V_FLAG_X509_STRICT);
    assert_int_equal(X509_verify_cert(context), 1);
    for (int region = 0; region < LAB_ENDPOINTS; region++) {
        layout_address(region, address);
        assert_int_equal(X509_check_ip_asc(server, address, 0), 1);
    }
    assert_int_equal(X509_check_ip_asc(server, "127.0.0.1", 0), 1);
    assert_int_equal(X509_check_ip_asc(server, "192.0.2.1", 0), 0);
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    X509_free(server);
    X509_free(ca);
}

static void the_description_keeps_the_mode_and_the_keys(void **state)
{
    struct lab_layout loaded;
    (void)state;
    prepare("operator", true, LAB_ACCOUNTS_MAX);
    assert_int_equal(layout_load(layout.dir, &loaded, NULL), ST_OK);
    assert_true(loaded.has_operator && loaded.has_tls);
    assert_int_equal(layout_account_count(&loaded), LAB_ACCOUNTS_MAX);
    for (int i = LAB_SYSTEM_ACCOUNT; i < LAB_ACCOUNTS_MAX; i++) {
        assert_int_equal(strlen(layout_account_key(&loaded, i)), 56);
        assert_string_equal(layout_account_key(&loaded, i), layout_account_key(&layout, i));
    }
}

static void logins_are_listed_once_for_all_regions(void **state)
{
    char wanted[3 * LAB_PATH_BYTES];
    (void)state;
    prepare("operator", true, 2);
    (void)snprintf(wanted, sizeof(wanted),
                   "    app:\n      - {creds_file: \"%s/creds/app.creds\"}\n"
                   "      - {creds_file: \"%s/creds/app2.creds\"}\nregions:\n",
                   layout.dir, layout.dir);
    assert_null(strstr(after(read_file("farshore.yaml"), wanted), "creds"));
    assert_non_null(strstr(text, "\nnats:\n  tls: {ca: "));
    assert_null(strstr(text, "nats://"));
    cJSON *context = cJSON_Parse(read_file("nats/context/app2-rg3.json"));
    assert_string_equal(string(context, "url"), "tls://127.0.0.1:20053");
    assert_non_null(strstr(string(context, "creds"), "/creds/app2.creds"));
    assert_non_null(strstr(string(context, "ca"), CERTIFICATES_CA));
    cJSON_Delete(context);
}

static int expect_private(const char *path, const struct stat *info, int kind, struct FTW *at)
{
    (void)path;
    (void)at;
    return (info->st_mode & 0777) == (kind == FTW_D ? 0700 : 0600) ? 0 : 1;
}

static void every_file_is_private_and_is_removed(void **state)
{
    static const char *const modes[] = {"operator", "password"};
    (void)state;
    for (size_t i = 0; i < sizeof(modes) / sizeof(modes[0]); i++) {
        prepare(modes[i], true, LAB_ACCOUNTS_MAX);
        for (int account = 0; account < LAB_ACCOUNTS_MAX; account++) {
            struct lab_worker worker;
            lab_worker_of_account(&layout, account, &worker);
            assert_int_equal(dir_make_private(worker.ledger_dir, NULL), ST_OK);
        }
        assert_int_equal(nftw(layout.dir, expect_private, 8, FTW_PHYS), 0);
        assert_int_equal(clean_dir(layout.dir, NULL), ST_OK);
        assert_true(dir_is_empty_but(layout.dir, NULL));
    }
}

static void wrong_options_are_named(void **state)
{
    static const struct {
        struct lab_options options;
        const char *text;
    } rows[] = {
        {{.auth = "jwt"}, "--auth: expected password or operator"},
        {{.has_no_names = true, .has_single_replica = true},
         "--no-keep-names excludes --keep-names, --single-replica and JetStream domains"},
        {{.accounts = {0, true}}, "--accounts: expected 1 to 8"},
        {{.accounts = {LAB_ACCOUNTS_MAX + 1, true}}, "--accounts: expected 1 to 8"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct err err = {.status = ST_OK};
        assert_int_equal(up_take_options(&rows[i].options, &layout, &err), ST_INVALID);
        assert_string_equal(err.text, rows[i].text);
    }
}

#define IN_DIR(test) cmocka_unit_test_setup_teardown(test, make_dir, drop_dir)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(key_text_matches_a_key_of_the_nats_tools),
        cmocka_unit_test(a_key_begins_with_the_letter_of_its_kind),
        IN_DIR(a_user_is_signed_by_its_account_and_that_by_the_operator),
        IN_DIR(the_certificate_is_valid_for_the_labs_addresses_only),
        IN_DIR(the_description_keeps_the_mode_and_the_keys),
        IN_DIR(logins_are_listed_once_for_all_regions),
        IN_DIR(every_file_is_private_and_is_removed),
        IN_DIR(wrong_options_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
