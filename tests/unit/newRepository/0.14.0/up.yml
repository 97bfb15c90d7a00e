# Deploys main to each environment in turn. The environments' settings define who may approve.
name: up
on:
  push:
    branches: [main]
  # Only an `up` renews short-lived certificates, so run it weekly and on demand, even if nothing else has changed.
  schedule:
    - cron: "23 4 * * 2"
  workflow_dispatch:
    inputs:
      approve:
        description: To approve a change on Pro or Team, the STACK@COMMIT that its failed job printed. Otherwise leave it empty.
        type: string
permissions: {}
# Set explicitly: this turns on `pipefail`.
defaults:
  run:
    shell: bash
jobs:
  dev:
    uses: ./.github/workflows/up-stack.yml
    permissions:
      contents: read
      id-token: write
      issues: write
      pull-requests: read
    with:
      stack: dev
  # A run that is waiting for approval holds prod's concurrency group for up to 30 days. Cancel it and the run
  # queued behind it, because this run includes all of their changes.
  supersede:
    needs: dev
    if: needs.dev.outputs.never_set_up != 'true'
    runs-on: ubuntu-24.04
    permissions:
      actions: write
      contents: read
      issues: write
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      # An outdated run ends here, so that it neither asks for an approval nor takes a newer run's place in prod's queue.
      - env:
          GH_TOKEN: ${{ github.token }}
        run: .github/scripts/check-tip.sh
      - env:
          GH_TOKEN: ${{ github.token }}
        run: .github/scripts/check-enabled.sh
      # A weekly or manual run has no overrides, so it must not cancel a merge that has some.
      - if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: .github/scripts/cancel-waiting-runs.sh "$GITHUB_RUN_ID"
      # If this job fails, prod's job never starts, and so cannot open its issue.
      - if: failure()
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: .github/scripts/deployment-issue.sh prod failure
  prod:
    needs: [dev, supersede]
    uses: ./.github/workflows/up-stack.yml
    permissions:
      contents: read
      id-token: write
      issues: write
      pull-requests: read
    with:
      stack: prod
