import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openSigningKey } from '../client/signing.ts'

/**
 * Writes a policy that requires signatures and permissions, and the key of the user `bench`. That user can approve
 * their own runs, so that no measurement includes a second user's response.
 */
export function writePolicy(directory: string): { readonly policy: string; readonly keyFile: string } {
  const [policy, keyFile] = [join(directory, 'policy.yaml'), join(directory, 'bench.pem')]
  const rules = {
    roles: { operator: ['bench'] },
    signers: { bench: { key: openSigningKey(keyFile, 'bench').publicKey } },
    requesterApproves: true,
    allow: [
      { name: 'operators', roles: 'operator', may: ['look', 'plan', 'run', 'decide'] },
      { name: 'alerts', standing: 'alert', may: ['look', 'plan'] },
    ],
  }
  writeFileSync(policy, JSON.stringify(rules))
  return { policy, keyFile }
}
