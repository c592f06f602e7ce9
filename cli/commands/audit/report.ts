import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Archive } from '../../../audit/record/archive.ts'
import { type Command, unknownName, NotInAuditLog, UsageError } from '../../command.ts'
import { findRecorded, recordFlag, withRecord } from '../../record.ts'
import { checkedOf, reportChecked } from '../../trust.ts'
import { trustFlags, readTrust } from './verify.ts'
import { plainLine, type Terminal } from '../../view/terminal.ts'
import { overwriteFile } from '../../../disk/durable.ts'

const formats = ['html', 'md', 'json', 'bundle'] as const

export const report: Command = {
  name: 'audit report',
  usage: 'RUN [--format html|md|json|bundle] [--full] [--out FILE] [--key FILE] [--anchors FILE]',
  summary: 'verify a run and write a report about it',
  details: `html is a single file without scripts, for email and printing. md starts with a one-page summary for a ticket. json is machine-readable. A bundle contains
everything in the audit log about the run, and can be checked anywhere with \`quorate audit verify FILE --key seal.pem.pub\`. Without --out, md and json go
to stdout, html to RUN.html and a bundle to RUN.quorate-audit. Exits with code 1 if the run's audit log was tampered with.`,
  flags: {
    format: { value: 'html|md|json|bundle', help: 'the format (default md)' },
    full: { help: 'for md: also show the commands of steps that succeeded' },
    out: { short: 'o', value: 'FILE', help: 'write the report to this file' },
    ...trustFlags,
    ...recordFlag,
  },
  positionals: { min: 1, max: 1 },
  async run(invocation) {
    const { flags, positionals, terminal } = invocation
    const asked = flags.on('json') ? 'json' : (flags.text('format') ?? 'md')
    const format = formats.find((one) => one === asked)
    if (format === undefined) throw unknownName('format', asked, formats)
    const trust = await readTrust(invocation)
    return withRecord(invocation, async (store) => {
      const row = await findRecorded(store, positionals[0] ?? '')
      const { run } = row
      const { reportFormats } = await import('../../../audit/report/formats.ts')
      const { readVerifiedReport } = await import('../../../audit/report/verified.ts')
      const { withAuditor } = await import('../../../audit/verify/auditor.ts')
      const { tampered, verification, read } = await withAuditor(store, trust, async (auditor) => ({
        read:
          format === 'bundle'
            ? undefined
            : await readVerifiedReport(auditor, run, reportFormats[format].limits),
        verification: await auditor.verify(run),
        tampered: await auditor.tampered(run),
      }))
      const { workflow } = tampered ?? row
      const code = reportChecked(invocation, trust, checkedOf(workflow, verification))
      if (format === 'bundle') {
        const { noBundleText } = await import('../../../audit/verify/bundle.ts')
        if (tampered) terminal.err(plainLine(noBundleText(tampered)))
        else await bundle(store, run, flags.text('out') ?? fileOf(workflow, 'quorate-audit'), terminal)
        return code
      }
      if (read === undefined) throw new NotInAuditLog(`Run ${run} not found in the audit log.`)
      const { write } = reportFormats[format]
      const text = write(read, Date.now(), { full: flags.on('full') })
      const out = flags.text('out') ?? (format === 'html' ? fileOf(workflow, 'html') : undefined)
      if (out === undefined) terminal.out(text.trimEnd())
      else {
        overwriteFile(out, text, { mode: 0o600 })
        terminal.err(`Written to ${resolve(out)}.`)
      }
      return code
    })
  },
}

const fileOf = (workflow: string, extension: string): string =>
  `${workflow.replace(/[^A-Za-z0-9._-]/g, '_')}.${extension}`

async function bundle(store: Archive, run: string, out: string, terminal: Terminal) {
  if (existsSync(out)) throw new UsageError(`${out} already exists. Choose another file with --out.`)
  const { writeBundle } = await import('../../../audit/verify/bundle.ts')
  await writeBundle(store, run, out)
  terminal.err(
    `Written to ${resolve(out)}. Check it with \`quorate audit verify ${out}\`, and on another machine add --key.`,
  )
}
