#!/usr/bin/env node
// The `quorate` command of the package. It installs and builds the package if necessary, then runs
// dist/command/main.js. It is plain JavaScript without dependencies, so that an old Node can report its version.

const [major, minor] = process.versions.node.split('.').map(Number)
if (major < 20 || (major === 20 && minor < 19)) {
  console.error(
    `Quorate needs Node 20.19 or newer, and this is ${process.versions.node}: install a newer version from https://nodejs.org or with your version manager, then try again.`,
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
// After Ctrl-C a download may still be running. Everything else has ended.
if (code === 130) process.exit(code)
process.exitCode = code
// gRPC keeps the socket of an unanswered TLS handshake open, for example to a member without a quorum. Node would wait
// for the socket, so the process exits here, after all output is written.
const end = () => {
  if (process.stdout.writableLength + process.stderr.writableLength > 0) setTimeout(end, 100)
  else process.exit()
}
setTimeout(end, 500).unref()
