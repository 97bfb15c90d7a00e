name: plugins
description: The benchmark's yardstick for a no-op `pulumi up`, a program that starts the three plugins and declares nothing else.
main: index.ts
runtime:
  name: nodejs
  options:
    typescript: false
