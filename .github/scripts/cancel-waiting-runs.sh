#!/usr/bin/env bash
# Cancels the runs of `up` that are waiting. It spares a run with a job in progress, because a killed `pulumi up` leaves
# a lock and a half-applied change.
#
# usage: cancel-waiting-runs.sh [RUN]
#   With RUN, it cancels only older runs that wait for a reviewer or for another run. Without it, as in an incident, it
#   also cancels those that wait for a runner.
#   GH_REPO  the repository; by default the remote `origin`
set -euo pipefail

# In a fork, gh would otherwise ask for a default repository, or use the upstream one.
GH_REPO=${GH_REPO:-$(git remote get-url origin)}
export GH_REPO

if (($# > 0)); then
  wanted=".databaseId < $1 and (.status == \"waiting\" or .status == \"pending\")"
else
  wanted='.status != "completed"'
fi

# Older versions of gh reject `--status pending`. The newest run comes first, so a queued run is cancelled before the
# one that holds it back.
runs=$(gh run list --workflow up.yml --limit 200 --json databaseId,status --jq ".[] | select($wanted) | .databaseId")
for run in $runs; do
  # The run may have been approved since it was listed. It may also wait for one stack while it deploys another.
  is_idle=$(gh run view "$run" --json databaseId,status,jobs --jq "$wanted and all(.jobs[]; .status != \"in_progress\")") ||
    is_idle=false
  # Cancelling fails if the run has just finished, which must not keep the others from being cancelled.
  if [[ $is_idle != true ]] || ! gh run cancel "$run"; then
    echo "Run $run was not cancelled. To see what it is doing: gh run view $run --repo \"\$(git remote get-url origin)\""
  fi
done
