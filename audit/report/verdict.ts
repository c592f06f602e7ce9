import { type Integrity, isTampered, tamperedText } from '../verify/integrity.ts'
import {
  type Blocks,
  box,
  codePart,
  label,
  limited,
  listBlock,
  ownText,
  paragraph,
  phrase,
} from './content.ts'
import type { ListVerdict } from './listed.ts'
import type { DoubtfulSource, Report } from './model.ts'
import { counted } from './times.ts'
import { verificationLabel } from './words.ts'

/** The messages on tampering, which precede everything else. */

export const verifyAdvice = 'Run `quorate audit verify`.'

const mostNamed = 10

/** Returns a sentence for each run of a list that was tampered with. */
export const tamperedLines = ({
  tampered,
}: {
  readonly tampered: readonly DoubtfulSource[]
}): readonly string[] => [
  ...tampered.slice(0, mostNamed).map(({ workflow, integrity }) => tamperedText(workflow, integrity)),
  ...(tampered.length > mostNamed
    ? [`${counted(tampered.length - mostNamed, 'more run was', 'more runs were')} tampered with.`]
    : []),
]

export const uncheckedText = ({ unchecked }: Pick<ListVerdict, 'unchecked'>): string | false =>
  unchecked > 0 &&
  `Not checked for tampering: ${counted(unchecked, 'run')} with no seal, or with one from version 0.4.0 or earlier. ${verifyAdvice}`

const states: Readonly<Partial<Record<Integrity, string>>> = {
  modified: 'was modified in the audit log',
  missing: 'is missing from the audit log',
  'unknown-key': 'is signed by an unknown key',
}

const stateOf = ({ integrity }: DoubtfulSource): string => states[integrity] ?? 'is not sealed yet'

const effectOf = ({ integrity }: DoubtfulSource): string =>
  isTampered(integrity) ? 'The figures leave out what other runs recorded.' : 'The figures rely on it.'

export const doubtText = (source: DoubtfulSource): string =>
  `${source.workflow} ${stateOf(source)}. ${effectOf(source)}`

export const doubtBlocks = ({ doubts = [] }: Report): Blocks =>
  limited(doubts, 3, (first) =>
    first.map((one) =>
      box(
        isTampered(one.integrity) ? 'bad' : 'warn',
        paragraph(phrase`${codePart(one.workflow)} ${ownText(stateOf(one))}. ${ownText(effectOf(one))}`),
      ),
    ),
  )

/** Opens the report on a run that was tampered with. It quotes none of the run's claims. */
export const tamperedBlocks = ({ integrity, verification }: Report): Blocks => [
  box(
    'bad',
    paragraph(label(verificationLabel(verification))),
    paragraph(
      integrity === 'missing'
        ? phrase`The audit log proves that this run existed, but its events are gone.`
        : phrase`This run’s record was changed after it was written. Anything below may be forged.`,
      'lead',
    ),
    paragraph(phrase`Keep a copy of the audit log, and run ${codePart('quorate audit verify')}.`),
  ),
  ...limited(verification?.wrong ?? [], mostNamed, (first) => [
    listBlock(first.map(({ message }) => message)),
  ]),
]
