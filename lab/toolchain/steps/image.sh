#!/usr/bin/env bash
# The hosts' base image: Debian with systemd, sshd, and Google's guest agent and OS Login modules.
# Usage: `image.sh ready|make [debian-13]`. Hosts run Debian 12 by default; another release is built only on request.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

RECIPE=$ROOT/lab/hosts/image
case ${2:-debian-12} in
  debian-12) RELEASE=bookworm ;;
  debian-13) RELEASE=trixie ;;
  *) die "image: got $2; use debian-12 or debian-13" ;;
esac

# Where lab/hosts/baseImage.ts looks for the image of this recipe.
path() {
  printf '%s/images/%s-%s\n' "$CACHE" "$RELEASE" "$(content_key "$RECIPE"/{packages.txt,customize.sh})"
}

ready() {
  [[ -d $(path) ]]
}

# Use a separate mount namespace, so that a killed mmdebstrap leaves no mounts behind.
bootstrap() {
  rm -rf "$1"
  # shellcheck disable=SC2016 # mmdebstrap's shell expands it
  unshare --mount mmdebstrap --variant=minbase --include="$(paste -sd, "$RECIPE/packages.txt")" \
    --customize-hook="'$RECIPE/customize.sh'"' "$1"' "$RELEASE" "$1"
}

make_step() {
  local target
  target=$(path)
  mkdir -p "$CACHE/images"
  fetch bootstrap "$target.new"
  publish "$target.new" "$target"
}

run_step_script "$@"
