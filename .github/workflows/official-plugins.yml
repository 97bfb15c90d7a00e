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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      # The lab would otherwise use whichever Pulumi the runner comes with.
      - uses: pulumi/actions@0ce33695f880624d4f27bd6db25e680c7df4d551 # v7.2.0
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
