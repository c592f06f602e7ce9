// npm runs this after `npm install` in a clone, before it packs a clone, and when it installs from a git URL:
// https://docs.npmjs.com/cli/v11/using-npm/scripts#life-cycle-scripts.
import { existsSync } from 'node:fs'
import { makeBuilt, makeReady } from '../cli/setup.mjs'

const { env } = process

// For a git URL, npm runs a second `npm install` in a temporary clone, to get the build's dependencies. That one
// inherits --global, so it installs no dependencies. Instead, it replaces the installation directory with a link to the
// clone, which is then deleted. With --install-links, it makes a copy instead of the link.
// Source: npm 11.19, `#prepareDir` in pacote/lib/git.js and `args = ['.']` in lib/commands/install.js.
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global'
if (isGlobal && env['_PACOTE_NO_PREPARE_']) {
  if (env.npm_config_install_links !== 'true') {
    console.error(
      'npm cannot install Quorate globally from a git URL without --install-links.\n' +
        'Run: npm install --global --install-links GIT_URL',
    )
    process.exit(1)
  }
  delete env.npm_config_global
  delete env.npm_config_location
  await makeReady()
}
// In a fresh clone `npm link` installs no packages. The first command installs them and builds.
else if (existsSync('node_modules/typescript')) await makeBuilt()
