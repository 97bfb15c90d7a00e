#!/usr/bin/env bash
# The resource plugins: the lab's stand-ins, or on request the official ones.
# `kinds` prints a line for each plugin: its name, its version, and `official` or `stand-in`.
# `add NAME VERSION` gets another version of a plugin, of the same kind as the pinned version.
# Set ETCD_LAB_PLUGINS to official or stand-in to choose. With auto, a plugin that the cache lacks is the official one
# if that is available. Without the variable, an earlier choice is kept. terraform leaves the cache as it is: that choice
# belongs to one lab, see lab/commands/shared/providers.ts.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

NAMES=(command tls gcp)
USUAL_PLUGINS=${PULUMI_HOME:-$HOME/.pulumi}/plugins

# The functions below take a plugin's NAME and an optional VERSION, which defaults to the pinned one.
version() {
  printf '%s\n' "${2:-$(npm_version "@pulumi/$1")}"
}

plugin_dir() {
  printf 'resource-%s-v%s\n' "$1" "$(version "$@")"
}

kind() {
  local dir
  dir=$PULUMI_PLUGINS/$(plugin_dir "$1")
  if [[ -f $dir/STAND-IN ]]; then
    printf 'stand-in\n'
  elif [[ -x $dir/pulumi-resource-$1 ]]; then
    printf 'official\n'
  else
    printf 'none\n'
  fi
}

kinds() {
  local name
  for name in "${NAMES[@]}"; do
    printf '%s %s %s\n' "$name" "$(version "$name")" "$(kind "$name")"
  done
}

# The test suites have only run with the stand-ins, so only a cache that already has an official plugin gets more.
default_choice() {
  if [[ $(kinds) == *official* ]]; then log auto; else log stand-in; fi
}

ready() {
  local name kind
  for name in "${NAMES[@]}"; do
    kind=$(kind "$name")
    [[ $kind == "$CHOICE" || ($CHOICE == auto && $kind != none) ]] || return 1
  done
}

# Copies the official plugin if it is installed, and otherwise downloads it.
take_official() {
  local dir engine
  dir=$(plugin_dir "$@")
  if [[ -x $USUAL_PLUGINS/$dir/pulumi-resource-$1 ]]; then
    log "$1: copying the plugin installed in $USUAL_PLUGINS"
    cp -a "$USUAL_PLUGINS/$dir" "$PULUMI_PLUGINS/"
    return 0
  fi
  engine=$("$TOOLCHAIN/steps/engine.sh" path)
  log "$1: downloading the official plugin"
  PULUMI_HOME=$CACHE/pulumi-home timeout 120 "$engine/pulumi" plugin install resource "$1" "$(version "$@")" &&
    [[ -x $PULUMI_PLUGINS/$dir/pulumi-resource-$1 ]]
}

# The script finds the checkout at run time, so that one cache serves every checkout.
make_stand_in() {
  local dir
  dir=$PULUMI_PLUGINS/$(plugin_dir "$@")
  log "$1: using the lab's stand-in"
  mkdir -p "$dir"
  cat >"$dir/pulumi-resource-$1" <<SCRIPT
#!/bin/sh
# Stand-in of the lab for Pulumi's own plugin, see lab/plugins in the checkout.
export ETCD_LAB_PLUGIN_VERSION=$(version "$@")
exec "\${ETCD_LAB_ROOT:?set by lab/bin/lab: run the engine as lab/bin/lab pulumi}/lab/plugins/bin/pulumi-resource-$1" "\$@"
SCRIPT
  chmod 0755 "$dir/pulumi-resource-$1"
  touch "$dir/STAND-IN"
}

make_step() {
  [[ $CHOICE =~ ^(auto|official|stand-in)$ ]] || die "ETCD_LAB_PLUGINS=$CHOICE: use official, stand-in, auto or terraform"
  mkdir -p "$PULUMI_PLUGINS"
  local name reachable=true
  for name in "${NAMES[@]}"; do
    [[ $(kind "$name") != "$CHOICE" && ($CHOICE != auto || $(kind "$name") == none) ]] || continue
    rm -rf "${PULUMI_PLUGINS:?}/$(plugin_dir "$name")"
    if [[ $CHOICE != stand-in && ($reachable == true || $CHOICE == official) ]] && take_official "$name"; then
      continue
    fi
    [[ $CHOICE != official ]] || die "the official $name plugin is not available; set ETCD_LAB_PLUGINS=stand-in to use the stand-ins"
    # After one failed download, do not wait for the others to time out.
    reachable=false
    make_stand_in "$name"
  done
}

add() {
  if [[ $(kind "$1") == official ]]; then take_official "$@"; else make_stand_in "$@"; fi
}

CHOICE=${ETCD_LAB_PLUGINS:-}
[[ -n $CHOICE && $CHOICE != terraform ]] || CHOICE=$(default_choice)
case ${1:-} in
  kinds) kinds ;;
  add) add "$2" "$3" ;;
  *) run_step_script "$@" ;;
esac
