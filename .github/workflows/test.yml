# Runs the checks and tests on main and on every pull request, including those from forks.
name: test
on:
  pull_request:
  push:
    branches: [main]
permissions: {}
# Set explicitly: this turns on `pipefail`.
defaults:
  run:
    shell: bash
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    # This job runs unreviewed code, so it gets a disposable machine and a read-only token.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
          # Some tests run released commits, so they need the full history.
          fetch-depth: 0
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 26
      # Decide here and not with a `paths` filter, because a required check whose workflow is skipped never reports.
      - id: changes
        env:
          DEPLOYS_CLUSTERS: ${{ contains(toJSON(vars), '"GCP_WORKLOAD_IDENTITY_PROVIDER_') }}
        run: echo "needs-lab=$(.github/scripts/needs-lab.sh)" >>"$GITHUB_OUTPUT"
      # As root, `npm test` installs the linters that the runner lacks.
      - if: steps.changes.outputs.needs-lab == 'false'
        run: sudo env "PATH=$PATH" npm test
      # The lab would otherwise use whichever Pulumi the runner comes with.
      - if: steps.changes.outputs.needs-lab != 'false'
        uses: pulumi/actions@8e5e406f4007fca908480587cb9893c07090f58d # v7.0.0
        with:
          pulumi-version: 3.281.0
      # The lab's hosts need root for mounts and namespaces.
      - if: steps.changes.outputs.needs-lab != 'false'
        run: sudo env "PATH=$PATH" .ci/run
