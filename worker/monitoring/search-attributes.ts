import type { NativeConnection } from '@temporalio/worker'
import { unlessAborted } from '../../activities/common/unless-aborted.ts'
import { cloudUi } from '../../views/pages/run-page.ts'
import { keepRepeating } from '../repeat.ts'
import type { TemporalSettings } from '../settings/configuration.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** `INDEXED_VALUE_TYPE_KEYWORD` of Temporal's API, temporal/api/enums/v1/common.proto. */
const keyword = 2

export const attributeNames = ['QuorateCluster', 'QuorateRunbook', 'QuorateState', 'QuorateBy']

/** A query that every server rejects unless it has all of the attributes. */
export const attributesQuery = attributeNames.map((name) => `${name} = "-"`).join(' AND ')

const everyMs = 10_000

/** Manages the search attributes used to list runs. They are optional: runs work without them. */
export function searchAttributes(
  connection: NativeConnection,
  { namespace, address }: Pick<TemporalSettings, 'namespace' | 'address'>,
) {
  const missing = (): Promise<readonly string[]> =>
    connection.operatorService.listSearchAttributes({ namespace }).then(
      ({ customAttributes }) => attributeNames.filter((name) => Number(customAttributes?.[name]) !== keyword),
      // Temporal Cloud denies workers the operator service.
      () =>
        connection.workflowService.countWorkflowExecutions({ namespace, query: attributesQuery }).then(
          () => [],
          () => attributeNames,
        ),
    )
  /** Creates the missing attributes. If that fails, returns advice for the operator. */
  const register = async (): Promise<string | undefined> => {
    try {
      const wanted = await missing()
      if (wanted.length === 0) return undefined
      const searchAttributes = Object.fromEntries(wanted.map((name) => [name, keyword]))
      await connection.operatorService.addSearchAttributes({ namespace, searchAttributes })
      return undefined
    } catch (error) {
      return advice(namespace, address, error)
    }
  }
  return {
    /** Returns true if the server has all search attributes. Asks every time, because a server can lose them. */
    known: async (): Promise<boolean> => (await missing()).length === 0,
    register,
    /** Creates the attributes again whenever they are lost. A run that uses them cannot continue until then. */
    keep(onAdvice: (advice: string | undefined) => void) {
      const renew = async () => {
        const text = await register()
        // A server that is down needs no advice.
        if (text !== undefined) await connection.workflowService.describeNamespace({ namespace })
        onAdvice(text)
      }
      return keepRepeating(
        everyMs,
        (signal) => unlessAborted(renew(), signal, () => new Error('The worker is stopping.')),
        () => undefined,
      )
    },
  }
}

/** Returns a message with the command that creates the search attributes. */
export function advice(namespace: string, address: string, error: unknown): string {
  const reason = messageOf(error)
  return (
    `Runs cannot be searched by cluster, runbook, state or user yet, because the worker could not create the search attributes (${reason}). ` +
    `A Temporal administrator can create them: ${commandFor(namespace, address)}`
  )
}

/**
 * Returns the command for this server. Temporal Cloud has its own tool:
 * https://docs.temporal.io/self-hosted-guide/visibility/custom-search-attributes.
 */
export function commandFor(namespace: string, address: string): string {
  const cloud = cloudUi(address)
  if (cloud === undefined) {
    const flags = attributeNames.map((name) => `--name ${name} --type Keyword`).join(' ')
    return `temporal operator search-attribute create --namespace ${namespace} ${flags}`
  }
  const flags = attributeNames.map((name) => `--search-attribute ${name}=Keyword`).join(' ')
  return `tcld namespace search-attributes add --namespace ${namespace} ${flags} (or on the namespace's page on ${cloud})`
}
