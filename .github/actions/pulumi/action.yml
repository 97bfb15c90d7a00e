name: pulumi
description: Installs Node.js, the project's packages and Pulumi, selects the backend of $STACK, and logs in to Google Cloud without a key.
inputs:
  workload_identity_provider:
    description: The provider's full name, projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
    required: true
  service_account:
    description: The email address of the service account to impersonate.
    required: true
  account_kind:
    description: PREVIEW, VERIFY or UP, as in the name of the account's variable. If set, missing variables are reported by name.
    required: false
runs:
  using: composite
  steps:
    - if: inputs.account_kind
      env:
        ACCOUNT_KIND: ${{ inputs.account_kind }}
        PROVIDER: ${{ inputs.workload_identity_provider }}
        SERVICE_ACCOUNT: ${{ inputs.service_account }}
      run: bash .github/scripts/check-variables.sh
      shell: bash
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
      with:
        node-version: 26
        # Any job on the branch can write its cache, including one that runs unreviewed packages. Unpacking that cache
        # here would let them run code with this job's login.
        package-manager-cache: false
    # Skip install scripts. Although they run before the login, they could request the job's token themselves.
    - run: npm ci --ignore-scripts
      shell: bash
    - run: node scripts/stackBackend.ts "$STACK" >>"$GITHUB_ENV"
      shell: bash
    - uses: google-github-actions/auth@9f7340860df7cdfaba9f643d21e26ff0024a5e77 # v3.1.0
      with:
        workload_identity_provider: ${{ inputs.workload_identity_provider }}
        service_account: ${{ inputs.service_account }}
    # gcloud creates its configuration on first use. Do that now, or the gclouds that `verify` starts in parallel
    # would overwrite each other's files.
    - run: gcloud auth print-access-token >/dev/null || true
      shell: bash
    # The CLI has the version of the SDK in the lock file, which belongs to the team.
    - id: sdk
      run: >-
        jq -r '"version=" + .packages["node_modules/@pulumi/pulumi"].version' package-lock.json |
        grep -Ex 'version=[0-9]+\.[0-9]+\.[0-9]+' >>"$GITHUB_OUTPUT"
      shell: bash
    - uses: pulumi/actions@0ce33695f880624d4f27bd6db25e680c7df4d551 # v7.2.0
      with:
        pulumi-version: ${{ steps.sdk.outputs.version }}
