import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { type Command, type Invocation, exitCodes } from '../../command.ts'
import { homeDirectory } from '../../home.ts'
import { withInterrupt } from '../../interrupt.ts'
import { takeDirectory } from '../up.ts'
import { directoryFlag, findRunningLab } from './running-lab.ts'

export const shell: Command = {
  name: 'lab hosts shell',
  usage: '[--directory DIR]',
  summary: 'open a shell where every command targets the hosts lab',
  details: `Starts a Temporal dev server and a worker for the lab, then opens bash configured to use them. The shell ignores your own server, worker,
inventory, audit log, policy and notification settings, but does use your custom runbooks and actions. When you exit, the server and worker stop, and the lab
keeps running.`,
  flags: { directory: directoryFlag },
  async run(invocation) {
    const lab = await findRunningLab(invocation)
    const directory = takeDirectory(homeDirectory(invocation.environment), 'hosts-lab-shell')
    return withInterrupt(async (signal) => {
      await runShell(invocation, lab, directory, signal).catch((error: unknown) => {
        if (!signal.aborted) throw error
      })
      return signal.aborted ? exitCodes.interrupted : exitCodes.done
    })
  },
}

async function runShell(
  { environment: given, terminal }: Invocation,
  lab: HostsLab,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  const { createBinaryFinder } = await import('../../../lab/programs/binaries.ts')
  const { startTemporal } = await import('../../../lab/temporal.ts')
  const { attributeNames } = await import('../../../worker/monitoring/search-attributes.ts')
  const { onlyServer, startWorkerProcess } = await import('../../stack/worker-process.ts')
  const home = join(directory, 'home')
  rmSync(home, { recursive: true, force: true })
  mkdirSync(home)
  // Commands look for the lab under this name in Quorate's home directory.
  symlinkSync(lab.directory, join(home, 'hosts-lab'))
  const temporal = await startTemporal({
    binary: (await createBinaryFinder({ onProgress: terminal.err }).temporal()).path,
    logFile: join(home, 'temporal.log'),
    searchAttributes: attributeNames,
  })
  try {
    const { address, uiUrl } = temporal
    const { inventory, kubernetes } = lab
    const environment = {
      ...onlyServer(withoutSettings(given), address),
      QUORATE_HOME: home,
      QUORATE_INVENTORY: inventory,
      QUORATE_TEMPORAL_UI: uiUrl,
      QUORATE_TRUST: 'lab',
      KUBECONFIG: kubernetes?.kubeconfig ?? '/dev/null',
    }
    const mark = { lab: randomUUID(), host: 'worker' }
    const options = { directory: home, address, inventory, mark, environment, say: terminal.err, signal }
    const worker = await startWorkerProcess(options)
    try {
      terminal.err(
        `This shell targets only the lab cluster ${lab.cluster}. View runs at ${uiUrl}. Type \`exit\` to leave.`,
      )
      // Skip bash's startup files, which could point the variables back at the real installation.
      const env = { ...environment, PS1: '(lab) \\$ ' }
      const bash = spawn('bash', ['--noprofile', '--norc'], { env, stdio: 'inherit' })
      const hangUp = (): void => void bash.kill('SIGHUP')
      signal.addEventListener('abort', hangUp, { once: true })
      if (signal.aborted) hangUp()
      await once(bash, 'exit')
    } finally {
      await worker.stop()
    }
  } finally {
    await temporal.stop()
  }
}

const kept = /^QUORATE_(RUNBOOKS|ACTIONS|KUBERNETES|DEBUG)$/

function withoutSettings(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isSetting = (name: string) => name === 'BASH_ENV' || (name.startsWith('QUORATE_') && !kept.test(name))
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !isSetting(name)))
}
