const process = require('node:process')

/** Reports each test as it ends. Jest reports only whole files, and a file of the campaign can take half an hour. */
module.exports = class {
  onTestCaseResult(_file, { status, fullName, duration, failureMessages }) {
    const line = `  ${status} in ${Math.round((duration ?? 0) / 1000)} s: ${fullName}`
    if (status === 'failed' || duration >= 10_000)
      process.stderr.write(`${[line, ...failureMessages].join('\n')}\n`)
  }
}
