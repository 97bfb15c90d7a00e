# Which of Google Cloud's predefined roles have the permissions that this project uses.
# Do not edit the brackets by hand: scripts/googleRoles.ts refreshes them.
source: the dump of 2026-08-22 in https://github.com/iann0036/iam-dataset (MIT licence)
roles:
  - owner
  - editor
  - viewer
  - cloudkms.admin
  - cloudkms.cryptoKeyDecrypter
  - cloudkms.cryptoKeyEncrypterDecrypter
  - compute.admin
  - compute.networkUser
  - compute.osAdminLogin
  - compute.securityAdmin
  - compute.viewer
  - iam.serviceAccountAdmin
  - iam.serviceAccountTokenCreator
  - iam.serviceAccountUser
  - iam.serviceAccountViewer
  - iam.workloadIdentityPoolAdmin
  - iam.workloadIdentityUser
  - iap.tunnelResourceAccessor
  - monitoring.editor
  - monitoring.metricWriter
  - monitoring.snoozeEditor
  - monitoring.viewer
  - resourcemanager.projectIamAdmin
  - serviceusage.serviceUsageAdmin
  - storage.admin
  - storage.legacyBucketOwner
  - storage.legacyBucketReader
  - storage.legacyObjectOwner
  - storage.legacyObjectReader
  - storage.objectAdmin
  - storage.objectCreator
  - storage.objectViewer
permissions:
  cloudkms.cryptoKeyVersions.useToDecrypt:
    [owner, cloudkms.cryptoKeyDecrypter, cloudkms.cryptoKeyEncrypterDecrypter]
  cloudkms.cryptoKeyVersions.useToEncrypt: [owner, cloudkms.cryptoKeyEncrypterDecrypter]
  cloudkms.cryptoKeys.create: [owner, editor, cloudkms.admin]
  cloudkms.cryptoKeys.get: [owner, editor, viewer, cloudkms.admin]
  cloudkms.cryptoKeys.getIamPolicy: [owner, editor, viewer, cloudkms.admin]
  cloudkms.cryptoKeys.list: [owner, editor, viewer, cloudkms.admin]
  cloudkms.cryptoKeys.setIamPolicy: [owner, cloudkms.admin]
  cloudkms.keyRings.create: [owner, editor, cloudkms.admin]
  cloudkms.keyRings.list: [owner, editor, viewer, cloudkms.admin]
  compute.addresses.create: [owner, editor, compute.admin]
  compute.addresses.createInternal: [owner, editor, compute.admin, compute.networkUser]
  compute.addresses.delete: [owner, editor, compute.admin]
  compute.addresses.deleteInternal: [owner, editor, compute.admin, compute.networkUser]
  compute.addresses.get: [owner, editor, viewer, compute.admin, compute.networkUser, compute.viewer]
  compute.addresses.list: [owner, editor, viewer, compute.admin, compute.networkUser, compute.viewer]
  compute.addresses.setLabels: [owner, editor, compute.admin]
  compute.addresses.use: [owner, editor, compute.admin]
  compute.addresses.useInternal: [owner, editor, compute.admin, compute.networkUser]
  compute.disks.create: [owner, editor, compute.admin]
  compute.disks.delete: [owner, editor, compute.admin]
  compute.disks.get: [owner, editor, viewer, compute.admin, compute.viewer]
  compute.disks.list: [owner, editor, viewer, compute.admin, compute.viewer]
  compute.disks.resize: [owner, editor, compute.admin]
  compute.disks.setLabels: [owner, editor, compute.admin]
  compute.disks.use: [owner, editor, compute.admin]
  compute.firewalls.create: [owner, editor, compute.admin, compute.securityAdmin]
  compute.firewalls.delete: [owner, editor, compute.admin, compute.securityAdmin]
  compute.firewalls.get:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.firewalls.list:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.firewalls.update: [owner, editor, compute.admin, compute.securityAdmin]
  compute.globalOperations.get: [owner, editor, viewer, compute.admin, compute.securityAdmin, compute.viewer]
  compute.images.get: [owner, editor, viewer, compute.admin, compute.viewer]
  compute.images.getFromFamily: [owner, editor, viewer, compute.admin, compute.viewer]
  compute.images.useReadOnly: [owner, editor, viewer, compute.admin]
  compute.instances.addAccessConfig: [owner, editor, compute.admin]
  compute.instances.attachDisk: [owner, editor, compute.admin]
  compute.instances.create: [owner, editor, compute.admin]
  compute.instances.delete: [owner, editor, compute.admin]
  compute.instances.deleteAccessConfig: [owner, editor, compute.admin]
  compute.instances.detachDisk: [owner, editor, compute.admin]
  compute.instances.get: [owner, editor, viewer, compute.admin, compute.osAdminLogin, compute.viewer]
  compute.instances.getSerialPortOutput: [owner, editor, viewer, compute.admin, compute.viewer]
  compute.instances.list:
    [owner, editor, viewer, compute.admin, compute.osAdminLogin, compute.securityAdmin, compute.viewer]
  compute.instances.osAdminLogin: [owner, editor, compute.admin, compute.osAdminLogin]
  compute.instances.setDeletionProtection: [owner, editor, compute.admin]
  compute.instances.setLabels: [owner, editor, compute.admin]
  compute.instances.setMachineType: [owner, editor, compute.admin]
  compute.instances.setMetadata: [owner, editor, compute.admin]
  compute.instances.setSecurityPolicy: [owner, editor, compute.admin]
  compute.instances.setServiceAccount: [owner, editor, compute.admin]
  compute.instances.setTags: [owner, editor, compute.admin]
  compute.instances.start: [owner, editor, compute.admin]
  compute.instances.startWithEncryptionKey: [owner, editor, compute.admin]
  compute.instances.stop: [owner, editor, compute.admin]
  compute.instances.update: [owner, editor, compute.admin]
  compute.instances.updateShieldedInstanceConfig: [owner, editor, compute.admin, compute.securityAdmin]
  compute.machineTypes.list: [owner, editor, viewer, compute.admin, compute.viewer]
  compute.networks.create: [owner, editor, compute.admin]
  compute.networks.delete: [owner, editor, compute.admin]
  compute.networks.get:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.networks.list:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.networks.updatePolicy: [owner, editor, compute.admin, compute.securityAdmin]
  compute.projects.get:
    [
      owner,
      editor,
      viewer,
      compute.admin,
      compute.networkUser,
      compute.osAdminLogin,
      compute.securityAdmin,
      compute.viewer,
    ]
  compute.regionOperations.get: [owner, editor, viewer, compute.admin, compute.securityAdmin, compute.viewer]
  compute.regions.list:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.routers.create: [owner, editor, compute.admin]
  compute.routers.delete: [owner, editor, compute.admin]
  compute.routers.get:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.routers.list:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.routers.update: [owner, editor, compute.admin]
  compute.subnetworks.create: [owner, editor, compute.admin]
  compute.subnetworks.delete: [owner, editor, compute.admin]
  compute.subnetworks.expandIpCidrRange: [owner, editor, compute.admin]
  compute.subnetworks.get:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.subnetworks.getIamPolicy: [owner, editor, viewer, compute.admin, compute.viewer]
  compute.subnetworks.list:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.subnetworks.setIamPolicy: [owner, compute.admin]
  compute.subnetworks.update: [owner, editor, compute.admin]
  compute.subnetworks.use: [owner, editor, compute.admin, compute.networkUser]
  compute.subnetworks.useExternalIp: [owner, editor, compute.admin, compute.networkUser]
  compute.zones.list:
    [owner, editor, viewer, compute.admin, compute.networkUser, compute.securityAdmin, compute.viewer]
  compute.zoneOperations.get: [owner, editor, viewer, compute.admin, compute.securityAdmin, compute.viewer]
  iam.googleapis.com/workloadIdentityPoolProviders.create: [owner, iam.workloadIdentityPoolAdmin]
  iam.googleapis.com/workloadIdentityPoolProviders.delete: [owner, iam.workloadIdentityPoolAdmin]
  iam.googleapis.com/workloadIdentityPoolProviders.list:
    [owner, editor, viewer, iam.workloadIdentityPoolAdmin]
  iam.googleapis.com/workloadIdentityPoolProviders.undelete: [owner, iam.workloadIdentityPoolAdmin]
  iam.googleapis.com/workloadIdentityPoolProviders.update: [owner, iam.workloadIdentityPoolAdmin]
  iam.googleapis.com/workloadIdentityPools.create: [owner, iam.workloadIdentityPoolAdmin]
  iam.googleapis.com/workloadIdentityPools.get: [owner, editor, viewer, iam.workloadIdentityPoolAdmin]
  iam.serviceAccounts.actAs: [owner, editor, iam.serviceAccountUser]
  iam.serviceAccounts.create: [owner, editor, iam.serviceAccountAdmin]
  iam.serviceAccounts.delete: [owner, editor, iam.serviceAccountAdmin]
  iam.serviceAccounts.get:
    [
      owner,
      editor,
      viewer,
      iam.serviceAccountAdmin,
      iam.serviceAccountTokenCreator,
      iam.serviceAccountUser,
      iam.serviceAccountViewer,
      iam.workloadIdentityUser,
    ]
  iam.serviceAccounts.getAccessToken: [iam.serviceAccountTokenCreator, iam.workloadIdentityUser]
  iam.serviceAccounts.getIamPolicy: [owner, editor, viewer, iam.serviceAccountAdmin, iam.serviceAccountViewer]
  iam.serviceAccounts.list:
    [
      owner,
      editor,
      viewer,
      iam.serviceAccountAdmin,
      iam.serviceAccountTokenCreator,
      iam.serviceAccountUser,
      iam.serviceAccountViewer,
      iam.workloadIdentityUser,
    ]
  iam.serviceAccounts.setIamPolicy: [owner, iam.serviceAccountAdmin]
  iap.tunnelInstances.accessViaIAP: [owner, iap.tunnelResourceAccessor]
  monitoring.alertPolicies.create: [owner, editor, monitoring.editor]
  monitoring.alertPolicies.delete: [owner, editor, monitoring.editor]
  monitoring.alertPolicies.list: [owner, editor, viewer, monitoring.editor, monitoring.viewer]
  monitoring.alertPolicies.update: [owner, editor, monitoring.editor]
  monitoring.notificationChannels.create: [owner, editor, monitoring.editor]
  monitoring.notificationChannels.list: [owner, editor, viewer, monitoring.editor, monitoring.viewer]
  monitoring.snoozes.create: [owner, editor, monitoring.editor, monitoring.snoozeEditor]
  monitoring.timeSeries.create: [owner, editor, monitoring.editor, monitoring.metricWriter]
  monitoring.timeSeries.list: [owner, editor, viewer, monitoring.editor, monitoring.viewer]
  orgpolicy.policy.get: [owner, editor, viewer, storage.admin, storage.objectAdmin, storage.objectCreator]
  resourcemanager.projects.get:
    [
      owner,
      editor,
      viewer,
      cloudkms.admin,
      cloudkms.cryptoKeyDecrypter,
      cloudkms.cryptoKeyEncrypterDecrypter,
      compute.admin,
      compute.networkUser,
      compute.osAdminLogin,
      compute.securityAdmin,
      compute.viewer,
      iam.serviceAccountAdmin,
      iam.serviceAccountTokenCreator,
      iam.serviceAccountUser,
      iam.serviceAccountViewer,
      iam.workloadIdentityPoolAdmin,
      monitoring.editor,
      monitoring.viewer,
      resourcemanager.projectIamAdmin,
      storage.admin,
      storage.objectAdmin,
      storage.objectCreator,
      storage.objectViewer,
    ]
  resourcemanager.projects.getIamPolicy: [owner, editor, viewer, resourcemanager.projectIamAdmin]
  resourcemanager.projects.setIamPolicy: [owner, resourcemanager.projectIamAdmin]
  serviceusage.services.enable: [owner, editor, monitoring.editor, serviceusage.serviceUsageAdmin]
  serviceusage.services.list:
    [
      owner,
      editor,
      viewer,
      compute.admin,
      compute.networkUser,
      compute.osAdminLogin,
      compute.securityAdmin,
      compute.viewer,
      serviceusage.serviceUsageAdmin,
    ]
  storage.buckets.create: [owner, editor, storage.admin]
  storage.buckets.delete: [owner, editor, storage.admin]
  storage.buckets.get: [storage.admin, storage.legacyBucketOwner, storage.legacyBucketReader]
  storage.buckets.getIamPolicy: [storage.admin, storage.legacyBucketOwner]
  storage.buckets.list: [owner, editor, viewer, storage.admin]
  storage.buckets.setIamPolicy: [storage.admin, storage.legacyBucketOwner]
  storage.buckets.update: [storage.admin, storage.legacyBucketOwner]
  storage.objects.create:
    [storage.admin, storage.legacyBucketOwner, storage.objectAdmin, storage.objectCreator]
  storage.objects.delete: [storage.admin, storage.legacyBucketOwner, storage.objectAdmin]
  storage.objects.get:
    [
      storage.admin,
      storage.legacyObjectOwner,
      storage.legacyObjectReader,
      storage.objectAdmin,
      storage.objectViewer,
    ]
  storage.objects.list:
    [
      storage.admin,
      storage.legacyBucketOwner,
      storage.legacyBucketReader,
      storage.objectAdmin,
      storage.objectViewer,
    ]
