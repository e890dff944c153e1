#!/bin/sh
# What an application's account gets. "nsc edit account" is not used, because it rewrites other limits too.

# add_observer ACCOUNT USER PERMISSION...: the observer's permissions name every mirror. In its own JWT they
# would exceed the servers' max_control_line, so they are those of a scoped signing key, in the account's JWT.
# That key signs this one user, and its seed is not stored, so nsc cannot pick it for a user of yours.
add_observer() {
    account=$1 user=$2
    shift 2
    key=$(nsc describe user --account "$account" --name "$user" --field iss 2>/dev/null | tr -d '"')
    seed=
    if ! nsc describe account --name "$account" --json | tr -d ' \n' |
        grep -q "\"key\":\"${key:-none}\",[^{}]*\"role\":\"farshore-observe\""; then
        seed=$(nsc generate nkey --account ${ed25519:+"$ed25519"} 2>&1)
        key=$(printf '%s\n' "$seed" | grep '^A')
    fi
    report=$(nsc edit signing-key --account "$account" --sk "$key" --role farshore-observe "$@" 2>&1) ||
        refuse "cannot give $account the observer's signing key: $(printf '%s\n' "$report" | grep -v '^\[ OK' | head -n 3)"
    [ -n "$seed" ] || return 0
    identity=$(nsc describe user --account "$account" --name "$user" --field sub 2>/dev/null | tr -d '"')
    [ -z "$identity" ] || nsc delete user --account "$account" --name "$user"
    printf '%s\n' "$seed" | grep '^S' >farshore-signer.nk
    status=0
    nsc add user --account "$account" --name "$user" --private-key farshore-signer.nk ${identity:+--public-key "$identity"} || status=$?
    rm farshore-signer.nk
    return $status
}

# add_mirror_import ACCOUNT SYSTEM SUBJECT LOCAL-SUBJECT: the account may import the same subject from another one.
add_mirror_import() {
    nsc describe account --name "$1" --json | grep -qF "\"local_subject\": \"${4%>}" ||
        nsc add import --account "$1" --name farshore-mirrors --service --remote-subject "$3" --local-subject "$4" \
            --src-account "$(nsc describe account --name "$2" --field sub | tr -d '"')" ||
        echo "users.sh: $1 cannot import $3, so its mirrors will answer its applications' direct gets" >&2
}
