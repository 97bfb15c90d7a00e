# shellcheck shell=bash
# Sourced by the fakes that talk to a member. In /fake/cluster, `self` is this node's address, `served@IP` is the
# certificate that another member serves, and `trusts@IP` is the CA bundle that it was started with. This node's own
# member serves the installed certificate, which etcd reads again at every handshake, and trusts the bundle that it was
# started with.
# shellcheck source=common.sh
source /fake/common.sh

CLUSTER=/fake/cluster

# These functions use builtins where possible: a test calls them hundreds of times, and each fork takes milliseconds.

# slurp VARIABLE FILE…: reads the first file that exists, or sets an empty string.
slurp() {
  local file
  for file in "${@:2}"; do
    if [[ -e $file ]]; then
      IFS= read -r -d '' "$1" <"$file" || true
      return 0
    fi
  done
  printf -v "$1" ''
}

# first_line VARIABLE DEFAULT FILE…: reads the first line of the first file that exists.
first_line() {
  local file
  for file in "${@:3}"; do
    if [[ -e $file ]]; then
      IFS= read -r "$1" <"$file" || true
      return 0
    fi
  done
  printf -v "$1" %s "$2"
}

slurp self "$CLUSTER/self"
self=${self%$'\n'}

is_self() { [[ $1 == 127.0.0.1 || $1 == "$self" ]]; }

# member_of VARIABLE ADDRESS: sets the member's address, resolving loopback to this node's.
member_of() { if is_self "$2"; then printf -v "$1" %s "$self"; else printf -v "$1" %s "$2"; fi; }

answers() {
  local state
  if is_self "$1"; then
    slurp state /fake/etcd-state
    [[ $state == active$'\n' ]]
  else
    { : 3<>"/dev/tcp/$1/2379"; } 2>/dev/null
  fi
}

# member_serves VARIABLE ADDRESS: sets the member's certificate, or an empty string if the test has set none.
member_serves() {
  if is_self "$2"; then
    slurp "$1" /etc/etcd/kubernetes.pem
  else
    slurp "$1" "$CLUSTER/served@$2"
  fi
}

# member_trusts VARIABLE ADDRESS
member_trusts() { if is_self "$2"; then slurp "$1" /fake/process-ca.pem; else slurp "$1" "$CLUSTER/trusts@$2"; fi; }

# is_signed BUNDLE CERTIFICATE, both as PEM text. An empty argument passes. Successes are cached.
is_signed() {
  [[ -n $1 && -n $2 ]] || return 0
  local bundle=${1//[^A-Za-z0-9]/} certificate=${2//[^A-Za-z0-9]/}
  local known=/fake/signed-${#bundle}-${bundle: -60:40}-${certificate: -60:40}
  [[ ! -e $known ]] || return 0
  /usr/bin/openssl verify -partial_chain -CAfile <(echo "$1") <(echo "$2") >/dev/null 2>&1 && : >"$known"
}
