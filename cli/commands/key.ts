import { join, resolve } from 'node:path'
import { argvText } from '../../dsl/util/argv-text.ts'
import { personOf } from '../../dsl/policy/person.ts'
import type { Command } from '../command.ts'
import { signerName, whoAsks } from '../identity.ts'
import { exitCodes } from '../exit-codes.ts'
import { homeDirectory } from '../home.ts'
import { setting } from '../setting.ts'

export const key: Command = {
  name: 'key',
  usage: '',
  summary: 'print the public key of your starts and decisions; creates the key at the first call',
  details: `The private key is in $QUORATE_KEY, else in key.pem in $QUORATE_HOME. Only you can read it. A policy with \`signers\`
accepts only signed decisions (docs/permissions.md). The key's name there is $QUORATE_SIGNER, else your name without the machine.`,
  flags: {},
  positionals: { min: 0, max: 0 },
  async run({ flags, terminal, environment }) {
    const { openSigningKey } = await import('../../client/signing.ts')
    const file = resolve(setting(environment, 'QUORATE_KEY') ?? join(homeDirectory(environment), 'key.pem'))
    const { signer, publicKey } = openSigningKey(file, signerName(environment))
    const person = personOf(whoAsks(environment))
    if (flags.on('json')) {
      terminal.out(JSON.stringify({ signer, key: publicKey, people: [person], file }))
      return exitCodes.done
    }
    terminal.out(
      [
        '# Add this to the policy of the workers (QUORATE_POLICY):',
        'signers:',
        `  ${signer}: { key: '${publicKey}', people: [${JSON.stringify(person)}] }`,
        '# Set this where you work, to sign your starts and decisions:',
        `#   export QUORATE_KEY=${argvText([file])}`,
      ].join('\n'),
    )
    return exitCodes.done
  },
}
