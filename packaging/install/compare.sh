#!/bin/sh
# A push replaces an account's whole JWT, so an outdated nsc store would undo revocations and other
# changes. compare_account stops this script unless the servers have what the store has.
# A resolver also saves a JWT whoever signed it, and its server then refuses the account after a restart.
# check_signer prevents that.
refuse() {
    echo "users.sh: $*" >&2
    exit 1
}

# From 2.16 on, nsc makes post-quantum keys unless it is told otherwise. nats-server 2.15 rejects an account that has one.
ed25519=$(nsc generate nkey --help 2>&1 | sed -n 's/^ *--alg .*/--alg=ed25519/p')

cannot_compare() {
    refuse "cannot read the servers' accounts, so nothing was changed: $1. If you have compared them" \
        "with your nsc store yourself, repeat this with FARSHORE_ACCOUNTS_COMPARED=yes."
}

operator_field() {
    nsc describe operator --field "nats.$1" 2>/dev/null | tr -d '"'
}

# name_of KEY NSC: the table has the current account in bold.
name_of() {
    "$2" list accounts 2>&1 | sed "s/$(printf '\033')\[[0-9;]*m//g" | sed -n "s/^| *\(.*[^ ]\) *| *$1 .*/\1/p"
}

# The temporary store. Each folder is named, because the layout of --all-dirs depends on the version of nsc.
nsc_with_your_keys() {
    nsc --config-dir "$pulled" --data-dir "$pulled/stores" "$@"
}

nsc_scratch() {
    nsc_with_your_keys --keystore-dir "$pulled/keys" "$@"
}

scratch() {
    nsc_scratch "$@" >>"$pulled/log" 2>&1
}

# This alone uses your keys, to log in as "nsc push" does. An incomplete pull must not pass for missing accounts.
# From 2.16 on, nsc only names the accounts, as errors, because the temporary store's operator has not signed them.
pull() {
    status=0 unsigned='is signed by a key the local operator JWT'
    nsc_with_your_keys pull --all --overwrite-newer "$@" >"$pulled/log" 2>&1 || status=$?
    grep -F "$unsigned" "$pulled/log" >"$pulled/named" || [ $status = 0 ] || return 1
    ! grep -F '[ERR' "$pulled/log" | grep -qvF -e "$unsigned" -e 'pull from cluster using system account:'
}

# pull_accounts PUSH-OPTION...: "nsc pull" overwrites its store, and takes the URL from the operator.
# So it gets a temporary store, with an operator of its own.
pull_accounts() {
    [ "${FARSHORE_ACCOUNTS_COMPARED:-}" != yes ] || return 0
    pulled=$(mktemp -d)
    trap 'rm -rf "$pulled"' EXIT
    url=$(operator_field account_server_url) system_key=$(operator_field system_account) user='' option=''
    system=$(name_of "${system_key:-none}" nsc)
    for word in "$@"; do
        shift
        case $option$word in
        -u | --account-jwt-server-url | --system-account | --system-user | --timeout) option=$word= && continue ;;
        -u=* | --account-jwt-server-url=*) word=$option$word url=${word#*=} ;;
        --system-account=*) word=$option$word system=${word#*=} ;;
        --system-user=*) word=$option$word user=${word#*=} ;;
        --timeout=*) ;;
        *) set -- "$@" "$word" ;;
        esac
        option=
    done
    case $url in
    nats://* | ws://* | wss://*) ;;
    *) cannot_compare "no NATS resolver is named, as by -u nats://HOST:4222" ;;
    esac
    [ -n "$system" ] || cannot_compare "nsc has no system account"
    nsc describe account --name "$system" --raw >"$pulled/system.jwt"
    [ -z "$user" ] || nsc describe user --account "$system" --name "$user" --raw >"$pulled/user.jwt"
    {
        scratch add operator --name farshore-scratch --generate-signing-key ${ed25519:+"$ed25519"} &&
            scratch edit operator --require-signing-keys &&
            scratch import account --file "$pulled/system.jwt" --force &&
            scratch edit operator --system-account "$system" &&
            { [ -z "$user" ] || scratch import user --file "$pulled/user.jwt"; } &&
            pull_from_any "$@" ${user:+--system-user "$user"}
    } || cannot_compare "$(first_errors)"
    printf '%s\n' --nats "$one" "$@" >"$pulled/options"
    log_in || cannot_compare "no server reports its operator to the system account. $(first_errors)"
}

first_errors() {
    grep -E '\[ERR|^Error' "$pulled/log" | sed -n '1,2p' | tr -s '\n ' ' ' | cut -c 1-300
}

# request SUBJECT: print the reply of the server that was pulled from.
request() {
    while read -r word; do set -- "$@" "$word"; done <"$pulled/options"
    nsc_scratch tool req --account "$system" --user "${user:-farshore-query}" "$@" 2>>"$pulled/log" |
        sed -n "s/^received reply: [^ ]* : '\(.*\)'\$/\1/p"
}

# Finds the keys that the server trusts. With strict usage, the operator's identity key is not one.
read_trusted_keys() {
    varz=$(request "\$SYS.REQ.SERVER.PING.VARZ" | sed -n 's/.*"trusted_operators_claim"://p')
    case $varz in
    *'"strict_signing_key_usage":true'*) varz=$(printf '%s\n' "$varz" | grep -o '"signing_keys":[^]]*') ;;
    esac
    trusted=$(printf '%s\n' "$varz" | grep -oE '"O[A-Z2-7]{55,}"')
}

# "nsc tool" needs creds. Unless a user is named, it gets one that lasts for minutes, in the temporary store.
log_in() {
    creds=$pulled/keys/creds/farshore-scratch/$system/${user:-farshore-query}.creds
    # The pull may have replaced the system account with an abandoned one of its name.
    tr -d '\n' <"$pulled/system.jwt" >"$pulled/stores/farshore-scratch/accounts/$system/$system.jwt"
    mkdir -p "${creds%/*}"
    if [ -n "$user" ]; then
        nsc generate creds --account "$system" --name "$user" >"$creds" && read_trusted_keys
        return
    fi
    scratch edit operator --require-signing-keys=false
    identity=$(nsc_scratch generate nkey --user --store ${ed25519:+"$ed25519"} 2>&1 | grep '^U')
    # Scoped signing keys are left out: those lines begin with "key".
    for signer in $(nsc describe account --name "$system" --json | sed -n 's/^ *\("sub": \)\{0,1\}"\(A[A-Z2-7]*\)",\{0,1\}$/\2/p'); do
        scratch delete user --account "$system" --name farshore-query
        nsc_with_your_keys add user --account "$system" --name farshore-query --public-key "$identity" \
            --private-key "$signer" --expiry 30m >"$pulled/log" 2>&1 &&
            nsc_scratch generate creds --account "$system" --name farshore-query >"$creds" 2>>"$pulled/log" &&
            read_trusted_keys && return
    done
    return 1
}

# check_signer NAME
check_signer() {
    [ "${FARSHORE_ACCOUNTS_COMPARED:-}" != yes ] || return 0
    signer=$(nsc describe account --name "$1" --field iss)
    printf '%s\n' "$trusted" | grep -qFx "$signer" ||
        refuse "the account $1 is signed with the key $signer, which the servers do not trust, so nothing was pushed." \
            "Get your team's current nsc store and the operator's current signing key, and repeat this."
}

# Each server is tried with a signing key of the system account, and then with its identity key.
pull_from_any() {
    for one in $(echo "$url" | tr , ' '); do
        for is_strict in true false; do
            scratch edit operator --require-signing-keys=$is_strict --account-jwt-server-url "$one" && pull "$@" && return
        done
    done
    return 1
}

# settings_of [OWN...]: turn the JSON of an account into a line for each setting. Left out are the
# date and the signer, the observer's permissions, and each OWN export, import or mapping that is as this script adds it.
settings_of() {
    OWN=$(printf '\n%s' "$@" .) awk '
        function is_own(subject) { return index(ENVIRON["OWN"], "\n" section " " subject "\n") }
        function is_addition(  part) {
            split(item, part, "\"")
            if (section == "mappings")
                return item !~ /[}],/ && item !~ /"cluster"/ && is_own(part[2] " " part[6])
            if (section == "imports" && match(item, /"local_subject": "[^"]*"/) && is_own(substr(item, RSTART + 18, RLENGTH - 19)))
                return 1
            if (section == "exports" && item ~ /^[{]("(name|subject|type|response_type)": "[^"]*",?)*[}]$/)
                return match(item, /"subject": "[^"]*"/) && is_own(substr(item, RSTART + 12, RLENGTH - 13) " public")
            if (!match(item, /"subject": "[^"]*"/) || !is_own(substr(item, RSTART + 12, RLENGTH - 13)))
                return 0
            return section == "imports" ||
                item ~ /^[{]("(name|subject|type|response_type)": "[^"]*",?|"token_req": true,?)*[}]$/ && item ~ /"token_req"/
        }
        { sub(/^[ \t]+/, ""); gsub(/\\u003e/, ">") }
        /^[]}]/ { depth-- }
        depth == 2 { section = $1; gsub(/[":]/, "", section) }
        { item = item $0 }
        /[[{]$/ { if (++depth <= 3) item = ""; next }
        depth <= 3 {
            sub(/,$/, "", item)
            if (section == "signing_keys" && item ~ /"role": "farshore-observe"/ && match(item, /"key": "[^"]*"/))
                item = "farshore-observe " substr(item, RSTART + 8, RLENGTH - 9)
            if (item !~ /^([]}]|"(jti|iat|iss)": .*|"[a-z_]*": [{][}])$/ && !(depth == 3 && is_addition()))
                print (depth == 3 ? section " " : "") item
            item = ""
        }' | sort
}

# compare_account NAME [OWN...]
compare_account() {
    [ "${FARSHORE_ACCOUNTS_COMPARED:-}" != yes ] || return 0
    account=$1
    shift
    key=$(nsc describe account --name "$account" --field sub 2>/dev/null | tr -d '"')
    theirs=$(name_of "${key:-none}" nsc_scratch)
    # A pull keeps one account of each name, and that may be an abandoned one.
    { [ -z "$key" ] || request "\$SYS.REQ.ACCOUNT.$key.CLAIMS.LOOKUP"; } | sed -n '/^ey/p' >"$pulled/servers.jwt"
    [ -s "$pulled/servers.jwt" ] || [ -n "$theirs" ] || [ -d "$pulled/stores/farshore-scratch/accounts/$account" ] ||
        grep -qF "account \"$account\" " "$pulled/named" || return 0
    [ -n "$key" ] || refuse "the servers have an account $account that your nsc store lacks, so nothing was changed." \
        "Get the current store and its keys, and repeat this."
    check_signer "$account"
    if [ -s "$pulled/servers.jwt" ]; then
        nsc describe jwt --file "$pulled/servers.jwt" --json
    elif [ "$account" = "$system" ]; then
        cannot_compare "the resolver does not return the system account"
    else
        nsc_scratch describe account --name "${theirs:-$account}" --json 2>/dev/null ||
            refuse "the account $account differs between the servers and your nsc store, so nothing was changed." \
                "The servers have an account of that name, but did not return one with its key."
    fi >"$pulled/servers.json"
    nsc describe account --name "$account" --json >"$pulled/store.json"
    settings_of "$@" <"$pulled/servers.json" >"$pulled/servers"
    settings_of "$@" <"$pulled/store.json" >"$pulled/store"
    grep -q '^"sub"' "$pulled/store" || cannot_compare "the output of \"nsc describe\" has an unknown form"
    # An observer's key that only the servers have would be revoked by a push.
    {
        comm -23 "$pulled/servers" "$pulled/store" | sed -n '1,3s/^/only on the servers: /p'
        comm -13 "$pulled/servers" "$pulled/store" | grep -v '^signing_keys farshore-observe ' | sed -n '1,3s/^/only in your store:  /p'
    } >"$pulled/differences"
    [ -s "$pulled/differences" ] || return 0
    cut -c 1-160 "$pulled/differences" >&2
    refuse "the account $account differs between the servers and your nsc store, so nothing was changed." \
        "Update the store, as with \"nsc pull --all\", or push your own changes. Then repeat this."
}
