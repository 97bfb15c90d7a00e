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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # Some tests run released commits, so they need the full history.
          fetch-depth: 0
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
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
        uses: pulumi/actions@0ce33695f880624d4f27bd6db25e680c7df4d551 # v7.2.0
        with:
          pulumi-version: 3.281.0
      # The lab's hosts need root for mounts and namespaces.
      - if: steps.changes.outputs.needs-lab != 'false'
        run: sudo env "PATH=$PATH" .ci/run
