import type { Program } from '../../dsl/program/program.ts'
import { mapIn } from '../../dsl/util/json.ts'
import { requestOf } from '../../views/run/request.ts'
import type { RequestSummary } from '../../workflows/contract/ports.ts'
import type { Archive } from './archive.ts'
import { parseStored } from './sql.ts'
import { StoreError } from './store.ts'

/** Returns the request for which a worker admitted a run, or undefined if there is no admission. Throws `StoreError`. */
export async function readAdmittedRequest(store: Archive, key: string): Promise<RequestSummary | undefined> {
  const events = await store.eventsNamed(key, ['run.began', 'run.admitted'])
  const began = events.find((event) => event.name === 'run.began')?.data
  const admitted = events.find((event) => event.name === 'run.admitted')?.data
  if (began === undefined || admitted === undefined) return undefined
  const program = await readRecordedProgram(store, began.program)
  return requestOf({
    ...began,
    program,
    inputs: mapIn(began.inputs),
    by: admitted.by,
    signer: admitted.signer,
  })
}

/** Returns the program with this digest. Throws `StoreError`. */
export async function readRecordedProgram(store: Archive, digest: string): Promise<Program> {
  const blob = await store.blob(digest)
  if (blob === undefined) throw new StoreError(`The program ${digest} is missing from ${store.name}.`)
  return parseStored<Program>(store.name, Buffer.from(blob).toString())
}
