import { once } from 'node:events'
import { McpServer } from '@modelcontextprotocol/server'
import { serveStdio } from '@modelcontextprotocol/server/stdio'
import { packageVersion } from '../../activities/common/package-root.ts'
import { Forbidden } from '../../console/visit.ts'
import { exitCodes, type Invocation, setting, UsageError } from '../command.ts'
import { consoleFiles } from '../console.ts'
import { explainError } from '../errors.ts'
import { keysOf } from '../identity.ts'
import { readAccess } from './access.ts'
import { notice, resultSchema, toolResult } from './result.ts'
import { tools } from './tools.ts'

const instructions = `Quorate runs procedures on clusters that must not lose quorum. Inspect a cluster, plan the remedy of its first finding, and give the proposal to a person. You cannot start or approve a change. ${notice}`

const mostCalls = 8

/** Serves one client until it closes standard input. */
export async function serveAssistant(invocation: Invocation): Promise<void> {
  const { environment, flags, terminal } = invocation
  if (keysOf(environment).key && setting(environment, 'QUORATE_POLICY') === undefined)
    throw new UsageError("Set QUORATE_POLICY to the workers' policy, which decides what this key may see.")
  const files = consoleFiles(environment)
  // An error in a file quotes its lines, which can contain a secret.
  const open = () =>
    readAccess(invocation, files).catch((error: unknown) => {
      if (error instanceof Forbidden) throw error
      terminal.err(explainError(error, environment).text)
      throw new UsageError(
        "The inventory, the policy or the runbooks cannot be read. A person can find the reason in this server's log, or with `quorate doctor`.",
      )
    })
  let calls = 0
  const answer = async (call: (typeof tools)[keyof typeof tools]['call'], input: unknown) => {
    try {
      if (++calls > mostCalls) return failure('busy', `At most ${mostCalls} calls can be in progress.`)
      return toolResult(await call(input, open))
    } catch (error) {
      const { text, code } = explainError(error, environment)
      return failure(error instanceof Forbidden ? 'forbidden' : (errorCodes[code] ?? 'failed'), text)
    } finally {
      calls--
    }
  }
  const served = serveStdio(() => {
    const server = new McpServer({ name: 'quorate', version: packageVersion() }, { instructions })
    for (const [name, { call, ...described }] of Object.entries(tools)) {
      const annotations = { readOnlyHint: name !== 'plan_runbook' || !flags.on('custom-runbooks') }
      server.registerTool(name, { ...described, outputSchema: resultSchema, annotations }, (input) =>
        answer(call, input),
      )
    }
    return server
  })
  await once(process.stdin, 'end')
  await served.close()
}

const errorCodes: Readonly<Record<number, string>> = {
  [exitCodes.usage]: 'invalid',
  [exitCodes.unreachable]: 'unreachable',
}

const failure = (error: string, message: string) => ({
  ...toolResult({ error, untrusted: { message } }),
  isError: true,
})
