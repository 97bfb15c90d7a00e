#!/usr/bin/env bash
# Opens an issue when `pulumi up` has replaced a certificate of the API servers and the old one has yet to expire,
# or stopped working less than a day ago. With a new CA, it stops working during the run itself.
# There is one issue per stack and deadline, so closing it ends the reminders.
#
# usage: renewal-issue.sh STACK
#   GH_REPO, GH_TOKEN  for the GitHub CLI
set -euo pipefail

stack=$1
deadline=$(pulumi stack output --json --stack "$stack" |
  jq -r '[.. | .replacedCertificateExpiry? | objects | .[] | select(. > (now - 86400 | todate))] | min // empty')
[[ $deadline ]] || exit 0

title="$stack: give the API servers their new certificates before $deadline"
echo "::warning::$title"
# Anyone can open an issue with this title, so only consider the bot's own. `--app` would find none of them.
known=$(gh issue list --state all --limit 1000 --json author,title \
  --jq '.[] | select(.author.login == "app/github-actions") | .title')
grep -qxF "$title" <<<"$known" || gh issue create --title "$title" --body \
  "API servers that still use the old certificates at $deadline will be locked out of etcd. 'npx --no etcd-on-gce status' names the certificates, and says which API servers use them. Deliver the new ones as docs/operate/certificates.md describes, then close this issue."
