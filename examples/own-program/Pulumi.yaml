name: own-program
description: An etcd cluster as one component of your own program.
main: index.ts
runtime:
  name: nodejs
  options:
    typescript: false
config:
  own-program:team:
    type: string
    default: platform
    description: The team that owns the cluster; a label on its VMs and disks.
