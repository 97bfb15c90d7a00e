#!/usr/bin/env bash
# Tests the ends of the version ranges that the package supports. See `usage` and docs/develop/release.md.
set -euo pipefail
# shellcheck source=../lab/toolchain/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lab/toolchain/common.sh"
cd "$ROOT"

usage() {
  cat <<'HELP'
Usage: npm run test:versions -- [OPTION…]       clusters in the lab, from the installed package
       npm run test:versions -- newest|oldest   only the types and the components' unit tests

Without options, every combination of the first three runs. An option selects one of its values.
  --packages oldest|newest           the SDK and the providers' packages
  --engine oldest|newest|lab         the Pulumi CLI; `lab`, the one that lab/bin/setup chose, runs only on request
  --network own|subnetwork           the cluster's own network, or a subnet that the same program creates
  --from tarball|git                 how the package is installed; by default git with its own network, else a tarball

Each engine takes about ten minutes of CPU time to build, once.
HELP
}

ENGINE_STEP=lab/toolchain/steps/engine.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# packages_at oldest|newest: prints NAME@VERSION for each peer dependency, at that end of its range.
packages_at() {
  local name range
  node -p 'Object.entries(require("./package.json").peerDependencies).map((one) => one.join(" ")).join("\n")' |
    while read -r name range; do
      if [[ $1 == oldest ]]; then
        range=${range%% *}
        printf '%s@%s\n' "$name" "${range#^}"
      else
        printf '%s@%s\n' "$name" "$(npm view "$name@${range##* }" version --json | tr -d '[]", ' | sort -V | tail -n1)"
      fi
    done
}

# engine_at oldest|newest|lab: builds that engine if it is missing, and prints its directory.
engine_at() {
  local version
  case $1 in
    oldest) version=$(packages_at oldest | sed -n 's|^@pulumi/pulumi@||p') ;;
    newest) version=$("$ENGINE_STEP" newest) ;;
    lab) version="" ;;
  esac
  "$ENGINE_STEP" ready "$version" || "$ENGINE_STEP" make "$version" >&2
  "$ENGINE_STEP" path "$version"
}

# copy_checkout DIR: copies the files of the checkout, with the changes that have not been committed.
copy_checkout() {
  mkdir "$1"
  git ls-files -z --cached --others --exclude-standard |
    tar --null --files-from - --ignore-failed-read --create | tar --extract --directory "$1"
}

# test_with_mocks oldest|newest
test_with_mocks() {
  local packages package
  packages=$(packages_at "$1")
  copy_checkout "$work/copy"
  cd "$work/copy"
  for package in $packages; do npm pkg set "devDependencies.${package%@*}=${package##*@}"; done
  npm install --ignore-scripts --no-audit --no-fund
  printf 'Node.js %s\n%s\n' "$(node --version)" "$packages"
  node node_modules/typescript-7/bin/tsc --project tsconfig.package.json --noEmit
  npx --no -- jest --ci --runInBand --selectProjects unit -- tests/unit/components tests/unit/released/cluster
}

# package_from tarball|git: prints what a user would pass to `npm install`.
package_from() {
  if [[ $1 == tarball ]]; then
    lab/toolchain/steps/tarball.sh make
    lab/toolchain/steps/tarball.sh path
    return
  fi
  if [[ ! -d $work/repository ]]; then
    copy_checkout "$work/repository"
    git -C "$work/repository" init --quiet
    git -C "$work/repository" add --all
    git -C "$work/repository" -c user.name=test -c user.email=test@example.org commit --quiet --message "The checkout"
  fi
  printf 'git+file://%s\n' "$work/repository"
}

# test_in_lab PACKAGES_END ENGINE_END NETWORK FROM: runs one combination, and adds its row to the table.
test_in_lab() {
  local packages engine_dir package result=passed
  packages=$(packages_at "$1")
  engine_dir=$(engine_at "$2")
  package=$(package_from "$4")
  ETCD_LAB_ENGINE_DIR=$engine_dir VERSIONS_INSTALL="$package"$'\n'"$packages" VERSIONS_NETWORK=$3 \
    node_modules/.bin/jest --runInBand --verbose --selectProjects versions -- tests/versions/installed.test.ts ||
    result=failed
  # shellcheck disable=SC2046 # one cell for each package
  table+=$(printf '| %s ' "$("$engine_dir/pulumi" version | tr -d v)" $(cut -d@ -f3 <<<"$packages") \
    "$(node -p process.versions.node)" "$3" "$4" "$result")$'|\n'
}

case $* in
  -h | --help) usage && exit 0 ;;
  newest | oldest)
    test_with_mocks "$1"
    exit
    ;;
esac

package_ends=(oldest newest) engine_ends=(oldest newest) networks=(own subnetwork) from=""
while (($# > 0)); do
  case "$1 ${2-}" in
    "--packages oldest" | "--packages newest") package_ends=("$2") ;;
    "--engine oldest" | "--engine newest" | "--engine lab") engine_ends=("$2") ;;
    "--network own" | "--network subnetwork") networks=("$2") ;;
    "--from tarball" | "--from git") from=$2 ;;
    *) printf 'error: unknown argument %s\n\n%s\n' "$1 ${2-}" "$(usage)" >&2 && exit 2 ;;
  esac
  shift 2
done

# Without this, a failure inside `$(…)` would not end the script.
shopt -s inherit_errexit
[[ -f node_modules/.cache/etcd-lab/toolchain.json ]] || lab/bin/setup
# shellcheck disable=SC2046 # one column for each package
table=$(printf '| %s ' CLI $(packages_at oldest | sed 's/@[^@]*$//') Node.js network "installed from" result)$'|\n'
table+=$(printf %s "$table" | sed 's/[^|]\+/---/g')$'\n'
for engine in "${engine_ends[@]}"; do
  for packages in "${package_ends[@]}"; do
    for network in "${networks[@]}"; do
      source=tarball
      [[ $network != own ]] || source=git
      test_in_lab "$packages" "$engine" "$network" "${from:-$source}"
    done
  done
done
printf '\n%s' "$table"
[[ $table != *"| failed |"* ]]
