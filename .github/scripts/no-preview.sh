#!/usr/bin/env bash
# Prints the comment for a stack that pull requests cannot preview. It begins like the guard's report, so that it
# replaces an older one.
#
# usage: no-preview.sh
#   STACK     the job's stack
#   GITHUB_*  as GitHub Actions sets them
set -euo pipefail

manual=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA/docs/operate
cat <<EOF
<!-- etcd-preview-guard -->

### etcd preview guard: \`$STACK\`

⚠️ **Not previewed.** This repository's plan has no required reviewers, so no branch may read the keys of \`$STACK\`.

After the merge, the workflow \`up\` deploys \`$STACK\` only if the guard finds the change \`Safe\`, and takes no overrides. Otherwise it fails without changing anything, and says whether you can [approve the change]($manual/github-actions.md#approve-a-change-on-pro-or-team) or have to [deploy by hand]($manual/github-actions.md#deploy-prod-by-hand).
EOF
