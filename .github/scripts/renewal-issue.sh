#!/usr/bin/env bash
# Opens an issue when `pulumi up` has replaced a certificate of the API servers and the old one has yet to expire,
# or stopped working less than a day ago. With a new CA, it stops working during the run itself.
# There is one issue per stack and replacement, so closing it ends the reminders.
#
# usage: renewal-issue.sh STACK
#   GH_REPO, GH_TOKEN  for the GitHub CLI
set -euo pipefail

stack=$1
# core/etcd/renewalDeadline.ts has the same rules.
renewal=$(pulumi stack output --json --stack "$stack" | jq -r '
  [.. | objects | select(.replacedCertificateExpiry) | . as $cluster
    | .replacedCertificateExpiry | to_entries[] | select(.value > (now - 86400 | todate))
    | ($cluster.settings.caActive // 1) as $ca
    | [.value, $cluster.certificateExpiry[.key],
        if .value <= (now | todate) then "renewal"
        elif any($cluster.settings.caTrusted[]?; . < $ca) then "rotation"
        elif ($cluster.certificateExpiry["ca-\($ca)"] // "never") <= .value then "ca-ends"
        else "renewal" end]]
  | min // empty | join(" ")')
[[ $renewal ]] || exit 0
read -r deadline new_expiry kind <<<"$renewal"

deliver="'npx --no etcd-on-gce status --stack $stack' names the certificates, and says which API servers use them. Deliver the new ones as docs/operate/certificates.md describes, then close this issue. If caActive has changed, each certificate has a new key, so the API servers need the key too. An ordinary renewal keeps the keys."
# The new certificates' expiry tells one replacement from the next.
give="$stack: give the API servers their new certificates (valid until $new_expiry)"
case $kind in
  rotation)
    title="$give before step 3 of the CA rotation"
    body="Step 3 locks out every API server that still uses the old certificates. $deliver"
    [[ $deadline > $(jq -nr 'now + 365 * 86400 | todate') ]] || body="The old certificates stop working at $deadline even without step 3. $body"
    ;;
  ca-ends)
    title="$stack: rotate the CA before $deadline"
    body="The certificates have been renewed, but the new ones also stop working when their CA expires at $deadline, and so does the cluster. Rotate the CA as docs/operate/certificates.md describes, then close this issue."
    ;;
  *)
    title="$give before $deadline"
    body="API servers that still use the old certificates at $deadline will be locked out of etcd. $deliver"
    ;;
esac
echo "::warning::$title"
# Anyone can open an issue with this title, so only consider the bot's own. `--app` would find none of them.
known=$(gh issue list --state all --limit 1000 --json author,title \
  --jq '.[] | select(.author.login == "app/github-actions") | .title')
grep -qxF "$title" <<<"$known" || gh issue create --title "$title" --body "$body"
