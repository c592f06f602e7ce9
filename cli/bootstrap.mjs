#!/usr/bin/env node
// The package's `quorate` command. Installs and builds the package if necessary, then runs dist/command/main.js.
// Written in plain JavaScript with no dependencies, so that the version check also works on old Node versions.

const [major, minor] = process.versions.node.split('.').map(Number)
if (major < 20 || (major === 20 && minor < 19)) {
  console.error(
    `Quorate requires Node 20.19 or newer (found ${process.versions.node}). Install a newer version from https://nodejs.org or with your version manager, then try again.`,
  )
  process.exit(2)
}

const { makeReady } = await import('./setup.mjs')
try {
  await makeReady()
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error))
  process.exit(1)
}
const { main } = await import('../dist/command/main.js')
const code = await main(process.argv.slice(2))
// After Ctrl-C, a download may still be running. Everything else has stopped.
if (code === 130) process.exit(code)
process.exitCode = code
// gRPC keeps the socket open when a TLS handshake gets no response, for example from a member without quorum. That
// would keep Node running, so exit explicitly once all output is flushed.
const end = () => {
  if (process.stdout.writableLength + process.stderr.writableLength > 0) setTimeout(end, 100)
  else process.exit()
}
setTimeout(end, 500).unref()
