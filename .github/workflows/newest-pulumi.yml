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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
      - run: npm run test:versions -- newest
