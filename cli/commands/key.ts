import { join, resolve } from 'node:path'
import { argvText } from '../../dsl/util/argv-text.ts'
import { personOf } from '../../dsl/policy/person.ts'
import { type Command, setting } from '../command.ts'
import { signerName, currentUser } from '../identity.ts'
import { homeDirectory } from '../home.ts'

export const key: Command = {
  name: 'key',
  summary: 'print your public key for signing runs and decisions; generates it on first use',
  details: `The private key is stored in $QUORATE_KEY (default: key.pem in $QUORATE_HOME), readable only by you. A policy with \`signers\`
accepts only signed decisions (see docs/how-to/permissions.md). The key's name in the policy is $QUORATE_SIGNER (default: your user name without the machine).`,
  async run({ print, environment }) {
    const { openSigningKey } = await import('../../client/signing.ts')
    const file = resolve(setting(environment, 'QUORATE_KEY') ?? join(homeDirectory(environment), 'key.pem'))
    const { signer, publicKey } = openSigningKey(file, signerName(environment))
    const person = personOf(currentUser(environment))
    const lines = [
      "# Add this to the workers' policy (QUORATE_POLICY):",
      'signers:',
      `  ${signer}: { key: '${publicKey}', people: [${JSON.stringify(person)}] }`,
      '# Set this in your shell to sign the runs you start and your decisions:',
      `#   export QUORATE_KEY=${argvText([file])}`,
    ]
    print({ signer, key: publicKey, people: [person], file }, lines.join('\n'))
  },
}
