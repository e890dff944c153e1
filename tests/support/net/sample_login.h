/*
 * sample_login.h - keys for tests, and a folder to write them to. They open no real server.
 */
#ifndef FARSHORE_TESTS_SAMPLE_LOGIN_H
#define FARSHORE_TESTS_SAMPLE_LOGIN_H

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* The example pair of the NATS documentation. */
#define SEED "SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY"
#define PUBLIC "UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4"
/* SEED and a line feed. */
#define SEED_BASE64                                                                                \
    "U1VBQ1NTTDNVQUhVRFhLRlNOVlVaUkY1VUhQTVdaNkJGRFRKN002VVNEWElFRE5QUFFZWVlDVTNWWQo="
/* Unsigned; its "sub" is PUBLIC. */
#define JWT                                                                                        \
    "eyJ0eXAiOiJKV1QifQ.eyJzdWIiOiJVRFhVNFJDU0pOWk9JUUhaTldYSFhPUkRQUlRHTkpBSEFIRlJHWk5FRUpDU"     \
    "FFUVDJNN05MQ05GNCJ9.c2ln"
/* The same with "exp": 1000. */
#define JWT_EXPIRED                                                                                \
    "eyJ0eXAiOiJKV1QifQ.eyJzdWIiOiJVRFhVNFJDU0pOWk9JUUhaTldYSFhPUkRQUlRHTkpBSEFIRlJHWk5FRUpDU"     \
    "FFUVDJNN05MQ05GNCIsImV4cCI6MTAwMH0.c2ln"
/* The same as a bearer token. */
#define JWT_BEARER                                                                                 \
    "eyJ0eXAiOiJKV1QifQ.eyJzdWIiOiJVRFhVNFJDU0pOWk9JUUhaTldYSFhPUkRQUlRHTkpBSEFIRlJHWk5FRUpDU"     \
    "FFUVDJNN05MQ05GNCIsIm5hdHMiOnsiYmVhcmVyX3Rva2VuIjp0cnVlfX0.c2ln"
/* Another user's. */
#define JWT_OTHER "eyJ0eXAiOiJKV1QifQ.eyJzdWIiOiJVT1RIRVIifQ.c2ln"

#define CREDS(jwt, end)                                                                            \
    "-----BEGIN NATS USER JWT-----" end jwt end "------END NATS USER JWT------" end end            \
    "-----BEGIN USER NKEY SEED-----" end SEED end "------END USER NKEY SEED------" end

static char sample_folder[] = "/tmp/farshore-test-XXXXXX";

/* A cmocka group's setup: the folder becomes the current one, the home and $XDG_CONFIG_HOME. */
static inline int sample_begin(void **state)
{
    (void)state;
    return mkdtemp(sample_folder) == NULL || chdir(sample_folder) != 0 ||
           setenv("XDG_CONFIG_HOME", sample_folder, 1) != 0 ||
           setenv("HOME", sample_folder, 1) != 0 || mkdir("nats", 0700) != 0 ||
           mkdir("nats/context", 0700) != 0;
}

static inline int sample_remove(const char *path, const struct stat *info, int kind, struct FTW *at)
{
    (void)info;
    (void)kind;
    (void)at;
    return remove(path);
}

static inline int sample_end(void **state)
{
    (void)state;
    return nftw(sample_folder, sample_remove, 8, FTW_DEPTH | FTW_PHYS);
}

static inline void sample_write(const char *path, const char *text)
{
    (void)unlink(path);
    FILE *file = fopen(path, "w");
    if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0 || chmod(path, 0600) != 0) {
        abort();
    }
}

#endif
