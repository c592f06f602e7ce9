import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { labNames, labNetwork } from '../../lab/hosts/names.ts'
import { runCommand } from '../../lab/programs/run-command.ts'

/** Returns all traces of a lab on this machine: links, routes, firewall tables, cgroups, processes and mounts. */
export async function traces(number: number): Promise<string[]> {
  const { bridge, machinePrefix, group } = labNames(number)
  const networks = [false, true].map((ipv6) => labNetwork({ number, ipv6 }).network)
  const outputs = await Promise.all([
    runCommand('ip', ['-brief', 'link'], { timeoutMs: 9000 }),
    runCommand('ip', ['route', 'show', 'table', 'all'], { timeoutMs: 9000 }),
    runCommand('ip', ['-6', 'route', 'show', 'table', 'all'], { timeoutMs: 9000 }),
    runCommand('nft', ['list', 'tables'], { timeoutMs: 9000 }),
    runCommand('find', ['/sys/fs/cgroup', '-maxdepth', '2', '-name', group], { timeoutMs: 9000 }),
    new Promise<string>((resolve) => {
      execFile('ps', ['-eo', 'args'], (_error, stdout) => resolve(stdout))
    }),
    Promise.resolve(readFileSync('/proc/self/mountinfo', 'utf8')),
  ])
  const marks = [bridge, machinePrefix, ...networks]
  return outputs
    .flatMap((text) => text.split('\n'))
    .filter((line) =>
      marks.some((mark) => new RegExp(`${mark.replaceAll('.', String.raw`\.`)}(?!\\d)`).test(line)),
    )
}
