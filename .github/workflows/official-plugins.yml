# The other tests use the lab's stand-ins for Pulumi's plugins. This runs a cluster in the lab with the official ones,
# which needs no cloud account. It does not run on pull requests, so it never blocks a merge.
name: official-plugins
on:
  schedule:
    - cron: "13 6 * * 1"
  workflow_dispatch:
permissions: {}
# Set explicitly: this turns on `pipefail`.
defaults:
  run:
    shell: bash
jobs:
  official-plugins:
    # This test is for the maintainers, so a copy that deploys clusters runs it only on request.
    if: github.event_name != 'schedule' || !contains(toJSON(vars), '"GCP_WORKLOAD_IDENTITY_PROVIDER_')
    # This job runs downloaded programs as root, so it gets a disposable machine and a read-only token.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    env:
      ETCD_LAB_PLUGINS: official
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 26
          package-manager-cache: false
      # The lab would otherwise use whichever Pulumi the runner comes with.
      - uses: pulumi/actions@8e5e406f4007fca908480587cb9893c07090f58d # v7.0.0
        with:
          pulumi-version: 3.281.0
      # The lab's hosts need root for mounts and namespaces.
      - name: Install the locked packages and their plugins
        run: sudo env "PATH=$PATH" "ETCD_LAB_PLUGINS=$ETCD_LAB_PLUGINS" lab/bin/setup --without-tests
      - name: Create a cluster, change its machine type, and destroy it
        run: >-
          sudo env "PATH=$PATH" "ETCD_LAB_PLUGINS=$ETCD_LAB_PLUGINS"
          npx --no -- jest --verbose --selectProjects versions -- tests/versions/locked.test.ts
      # This also runs after a failure, to show which plugins were in use.
      - name: Check that no plugin is a stand-in
        if: ${{ !cancelled() }}
        run: sudo env "PATH=$PATH" .github/scripts/check-official-plugins.sh
