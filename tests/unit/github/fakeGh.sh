#!/usr/bin/env bash
# Stands in for gh. It answers from the JSON file $FAKE_GITHUB, and records the calls that change something beside it.
set -euo pipefail

fail() {
  echo "gh: $1" >&2
  exit 1
}
[[ ${GH_TOKEN:-} ]] || fail "set the GH_TOKEN environment variable"

# In a fork, gh refuses to guess the repository. Only `gh api` has it in its path.
[[ $1 == api || ${GH_REPO:-} == *us/etcd ]] || fail "No default remote repository has been set"

call=$* words=() filter=. fields='' status='' state=open app='' limit=20
while (($# > 0)); do
  case $1 in
    --jq) filter=$2 ;;
    --json) fields=$2 ;;
    --status) status=$2 ;;
    --state) state=$2 ;;
    --app) app=$2 ;;
    --limit) limit=$2 ;;
    --workflow) [[ $2 == up.yml ]] || fail "no workflow $2" ;;
    --title | --body | --comment | -F) ;;
    --method) words+=("$2") ;;
    --paginate | --silent)
      shift
      continue
      ;;
    -*) fail "unknown flag $1" ;;
    *)
      words+=("$1")
      shift
      continue
      ;;
  esac
  shift 2
done

answer() { jq -r "$1 | $filter" "$FAKE_GITHUB"; }
record() { echo "$call" >>"$FAKE_GITHUB.changes"; }
run_now=".runs[] | select(.databaseId == ${words[2]:-0}) | {jobs: []} + . + .afterListing"

case ${words[*]} in
  "api repos/us/etcd/git/ref/heads/main") answer '{object: {sha: (.tip // error("HTTP 502"))}}' ;;
  "api repos/us/etcd/actions/workflows/up.yml") answer '{state: .upState}' ;;
  "api repos/us/etcd/environments/"*)
    error=$(jq -r '.environmentError // empty' "$FAKE_GITHUB")
    [[ -z $error ]] || fail "$error"
    answer '{protection_rules: [{type: "branch_policy"}, (select(.hasReviewers) | {type: "required_reviewers"})]}'
    ;;
  "api repos/us/etcd/commits/ours/pulls") answer '[{body: .description}]' ;;
  "api repos/us/etcd/pulls/7") answer '{body: .description}' ;;
  "api repos/us/etcd/issues/7/comments") answer '[]' ;;
  "api POST repos/us/etcd/issues/7/comments") record ;;
  "run list")
    answer ".runs | sort_by(-.databaseId) | map(select(\"$status\" == (\"\", .status)) | {$fields})[:$limit]"
    ;;
  "run view "*) answer "$run_now | if .fails == \"view\" then error(\"HTTP 502\") else {$fields} end" ;;
  "run cancel "*)
    [[ $(answer "$run_now | .fails") != cancel ]] || fail "Cannot cancel a workflow run that is completed"
    record
    ;;
  "issue list")
    # GitHub matches no issue for --app: https://github.com/cli/cli/issues/5888.
    answer ".issues | sort_by(-.number) | map(select(\"$app\" == \"\" and \"$state\" == (\"all\", .state)) | {$fields})[:$limit]"
    ;;
  "issue create" | "issue comment "* | "issue close "*) record ;;
  *) fail "unknown call: $call" ;;
esac
