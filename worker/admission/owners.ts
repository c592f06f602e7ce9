import type { Archive } from '../../audit/record/archive.ts'
import { digestOf } from '../../audit/record/chain.ts'
import { StoreError } from '../../audit/record/store.ts'
import { ownerKeyFiles } from '../../client/owner-key.ts'
import { openSigningKey } from '../../client/signing.ts'
import { ownerSigner, type CallerTrust } from '../../dsl/policy/owner.ts'
import type { Audience, Signature, SignedStatement } from '../../dsl/policy/signed.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { isSignedWith } from '../../workflows/decisions/signature.ts'
import { answered } from '../record/answered.ts'
import type { WorkerVariables } from '../settings/configuration.ts'

/** The keys of the owners of all workers on a task queue. */
export type Owners = Awaited<ReturnType<typeof openOwners>>

interface OwnersOptions {
  readonly variables: WorkerVariables
  readonly audience: Audience
  readonly trust: CallerTrust | undefined
  readonly archive: () => Promise<Archive>
  readonly breakGlass: boolean
}

/**
 * Creates this machine's owner keys if necessary, and lists them in the audit log, which only workers can write. Throws
 * `StoreError`, and `Rejected` if the key in the state directory is unusable.
 */
export async function openOwners({ variables, audience, trust, archive, breakGlass }: OwnersOptions) {
  const [inState = '', ...inHome] = ownerKeyFiles(variables)
  const keyIn = (file: string): string => openSigningKey(file, ownerSigner).publicKey
  // A service may have no home directory. An unusable key there is not trusted, and commands say what is wrong with it.
  const keysInHome = () => inHome.flatMap((file) => orElse(() => keyIn(file)) ?? [])
  const own = [keyIn(inState), ...keysInHome()]
  const topic = `owners/${digestOf(audience)}` as const
  const readKeys = async () => (await (await archive()).notes.read(topic)).map(({ text }) => text)
  const register = async (added: readonly string[]) => {
    const before = await readKeys()
    for (const key of added.filter((one) => !before.includes(one)))
      await (await archive()).notes.add(topic, key)
    return readKeys()
  }
  const orNone = (reading: Promise<readonly string[]>) =>
    answered(reading).catch((error: Error) =>
      breakGlass && error instanceof StoreError ? [] : Promise.reject(error),
    )
  const listed = await orNone(register(own))
  const keys = new Set([...own, ...listed])
  return {
    trust,
    file: inState,
    /** The same for all workers that share the audit log. Undefined if it could not be read. */
    group: listed[0] && digestOf({ key: listed[0] }).slice(0, 8),
    /** Replaces a key file that has been deleted, so that the owner can confirm what arrived unsigned. Throws `StoreError`. */
    async replaceLostKeys(): Promise<void> {
      const fresh = [orElse(() => keyIn(inState)) ?? [], keysInHome()].flat().filter((key) => !keys.has(key))
      if (fresh.length > 0) for (const key of [...fresh, ...(await orNone(register(fresh)))]) keys.add(key)
    },
    /** Throws `StoreError` only for a key that this worker has not seen. */
    async haveSigned(statement: SignedStatement, signature: Signature | undefined): Promise<boolean> {
      if (signature === undefined) return false
      const isAmong = (some: readonly string[]) =>
        some.some((key) => isSignedWith({ key }, statement, signature))
      if (isAmong([...keys])) return true
      const added = (await orNone(readKeys())).filter((key) => !keys.has(key))
      for (const key of added) keys.add(key)
      return isAmong(added)
    },
  }
}
