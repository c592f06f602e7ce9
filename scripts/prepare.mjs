// npm runs this after `npm install` in a clone, before it packs a clone, and when it installs from a git URL:
// https://docs.npmjs.com/cli/v11/using-npm/scripts#life-cycle-scripts.
import { existsSync } from 'node:fs'
import { makeBuilt } from '../cli/setup.mjs'

// In a fresh clone `npm link` installs no packages. The first command installs them and builds.
if (existsSync('node_modules/typescript')) await makeBuilt()
