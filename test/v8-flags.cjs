// Loaded into every Node process of a test run. Most of them end before V8's optimizing compiler and its parallel
// garbage collector have paid for themselves. Source of the flags: `node --v8-options`.
if (process.versions.node.startsWith('20.'))
  require('node:v8').setFlagsFromString(
    '--interrupt-budget=2000000 --no-parallel-scavenge --semi-space-growth-factor=16',
  )
