import { argvText } from '../util/argv-text.ts'
import type { Policy } from './policy.ts'

/** The owner of a worker is whoever can read its `owner.pem`. See "The owner" in docs/how-to/permissions.md. */

/** The values of QUORATE_TRUST. */
export const trustLevels = ['owner', 'lab', 'everyone'] as const

export type CallerTrust = (typeof trustLevels)[number]

export const ownerSigner = 'owner'

/** True if a policy itself says who can start runs, and how their names are verified or that they are not. */
export const identifiesCallers = (policy: Policy | undefined): boolean =>
  policy?.allow !== undefined && policy.unsigned !== undefined

/** True if the owner's signature verifies a name. A policy with signers or rules has its own terms for that. */
export const ownerVouches = (policy: Policy | undefined): boolean =>
  policy?.allow === undefined && policy?.signers === undefined

export const ownerStep = 'See "Workers act only for their owner" in CHANGELOG.md.'

/** How the owner runs a command. */
export const asOwner = "as the worker's user on its machine"

export const confirmCommand = (run: string, flag: '--ask' | '--decision', number: number): string =>
  argvText(['quorate', 'confirm', run, flag, String(number)])

export const trustsEveryoneText =
  'QUORATE_TRUST is "everyone": anyone who reaches Temporal can start any run and run commands on the hosts.'
