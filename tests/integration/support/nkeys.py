"""NATS keys and JWTs for tests, signed by libcrypto: an operator, accounts, users.

The formats are those of the nkeys and jwt specifications of nats.io: base32 of a prefix, an Ed25519 key
and its CRC-16; a JWT of the algorithm ed25519-nkey whose id is a hash of its own claims.
"""
import base64
import ctypes
import ctypes.util
import functools
import hashlib
import json
import os
import subprocess
import time

PREFIX = {"operator": 14, "account": 0, "user": 20}
SEED = 18
EVP_PKEY_ED25519 = 1087


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def crc16(data):
    crc = 0
    for byte in data:
        crc ^= byte << 8
        for _ in range(8):
            crc = (crc << 1 ^ 0x1021 if crc & 0x8000 else crc << 1) & 0xffff
    return crc.to_bytes(2, "little")


def base32(data):
    return base64.b32encode(data + crc16(data)).rstrip(b"=").decode()


class Key:
    """One Ed25519 pair of a kind: operator, account or user."""

    def __init__(self, kind):
        self.kind, secret = kind, os.urandom(32)
        public, _ = ed25519(secret, b"")
        self.public = base32(bytes([PREFIX[kind] << 3]) + public)
        prefix = PREFIX[kind] << 3
        first, second = SEED << 3 | prefix >> 5, (prefix & 31) << 3
        self.seed = base32(bytes([first, second]) + secret)

    def sign(self, data):
        return sign(self.seed, data)

    def claim(self, subject, name, nats, **dates):
        """A JWT about another key (or the own), signed by this one. dates are iat and exp."""
        claims = {"iat": int(time.time()), "iss": self.public, "name": name, "sub": subject.public,
                  "nats": {**nats, "type": subject.kind, "version": 2}, **dates}
        text = json.dumps(claims, separators=(",", ":"))
        digest = hashlib.sha256(text.encode()).digest()
        claims["jti"] = base64.b32encode(digest).rstrip(b"=").decode()
        head = b64(json.dumps({"typ": "JWT", "alg": "ed25519-nkey"}).encode())
        body = head + "." + b64(json.dumps(claims, separators=(",", ":")).encode())
        return body + "." + b64(self.sign(body.encode()))


def openssl(*words):
    return subprocess.run(["openssl", *words], check=True, capture_output=True).stdout


@functools.cache
def libcrypto():
    library = ctypes.CDLL(ctypes.util.find_library("crypto"))
    library.EVP_PKEY_new_raw_private_key.restype = library.EVP_MD_CTX_new.restype = ctypes.c_void_p
    return library


def ed25519(secret, data):
    """The public key of the 32 secret bytes, and their signature of the data. Every login needs one, so it starts no process."""
    crypto, size = libcrypto(), ctypes.c_size_t
    key = ctypes.c_void_p(crypto.EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, None, secret, size(len(secret))))
    context = ctypes.c_void_p(crypto.EVP_MD_CTX_new())
    public, signature = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
    is_signed = (key and crypto.EVP_PKEY_get_raw_public_key(key, public, ctypes.byref(size(32))) == 1
                 and crypto.EVP_DigestSignInit(context, None, None, None, key) == 1
                 and crypto.EVP_DigestSign(context, signature, ctypes.byref(size(64)), data, size(len(data))) == 1)
    crypto.EVP_MD_CTX_free(context)
    crypto.EVP_PKEY_free(key)
    if not is_signed:
        raise ValueError("libcrypto cannot sign with this key")
    return public.raw, signature.raw


def sign(seed, data):
    """The signature of the data by the key with this seed."""
    return ed25519(base64.b32decode(seed + "=" * (-len(seed) % 8))[2:34], data)[1]


def read_creds(path):
    """The JWT and the seed of a creds file."""
    with open(path, encoding="ascii") as file:
        lines = file.read().splitlines()
    token, seed = (lines[number + 1] for number, line in enumerate(lines) if line.startswith("-----BEGIN"))
    return token, seed


def creds(token, seed):
    """The text of a creds file."""
    return ("-----BEGIN NATS USER JWT-----\n%s\n------END NATS USER JWT------\n\n"
            "-----BEGIN USER NKEY SEED-----\n%s\n------END USER NKEY SEED------\n" % (token, seed))
