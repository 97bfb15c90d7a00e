# The program relies on internals of Pulumi's SDK, and its version range admits releases that do not exist yet. This
# tells the maintainer when one of them breaks it. It does not run on pull requests, so it never blocks a merge.
name: newest-pulumi
on:
  schedule:
    - cron: "43 5 * * 1"
  workflow_dispatch:
permissions: {}
# Set explicitly: this turns on `pipefail`.
defaults:
  run:
    shell: bash
jobs:
  newest-pulumi:
    # This test is for the maintainers, so a copy that deploys clusters runs it only on request.
    if: github.event_name != 'schedule' || !contains(toJSON(vars), '"GCP_WORKLOAD_IDENTITY_PROVIDER_')
    # This job runs packages that nobody has reviewed, so it gets a disposable machine and a read-only token.
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 26
      - run: npm run test:versions -- newest
