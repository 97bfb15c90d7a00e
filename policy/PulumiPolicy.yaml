description: Per-resource safety checks, for an `up` that runs outside CI.
main: index.js
runtime:
  name: nodejs
  options:
    typescript: false
