import type { RunSnapshot } from '../../client/run.ts'
import type { UpdateName } from '../../workflows/contract/ports.ts'
import type { UpdateAnswer, UpdateArgument } from '../../workflows/contract/run-api.ts'
import {
  type PromptEffect,
  forPerson,
  idle,
  keysIn,
  press,
  type PromptUser,
  type Prompt,
  withResponse,
  withRun,
} from './prompt.ts'
import type { RecentOutput } from '../recent-output.ts'
import { rateMeter } from './rates.ts'
import { openScreen } from './screen.ts'
import { fittedStyled, styled, type Terminal } from './terminal.ts'
import { promptLines } from './view-prompt.ts'
import { waitingLines } from './view-waiting.ts'
import { runLayout } from '../../views/run/layout.ts'
import { headlineView, renderView } from './view.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** Shows the state of a run. */
export interface RunRenderer {
  /** Called after each poll. `unreachableSinceMs` is set while Temporal is unreachable. */
  see(run: RunSnapshot | undefined, unreachableSinceMs: number | undefined): void
  /** Called before `see` for a finished run, whose view is not redrawn. */
  catchUp?(run: RunSnapshot): Promise<void>
  end?(): void
}

/** Handlers for keypresses. */
export interface Controls {
  decide(decision: UpdateName, argument: UpdateArgument): Promise<UpdateAnswer>
  /** Closes the view. The run continues. */
  leave(): void
  /** The user at the keyboard, and whether they have a signing key. Only decisions they can make are offered. */
  readonly person?: PromptUser
}

/**
 * Shows a run in a terminal. Redraws ten times a second, so that durations keep counting between polls. If `controls`
 * is set, the user can type decisions.
 */
export function liveRenderer(
  terminal: Terminal,
  controls?: Controls,
  output?: RecentOutput,
  verbose?: boolean,
): RunRenderer {
  const screen = openScreen(terminal)
  const rates = rateMeter()
  let seen: RunSnapshot | undefined
  let silentSinceMs: number | undefined
  let prompt: Prompt = idle
  const keys = controls === undefined ? undefined : terminal.keys

  /** The first visible line of a long question. */
  let scroll = { ask: 0, top: 0 }

  const draw = (): void => {
    if (seen === undefined) return
    const { columns, rows } = terminal.size()
    const printed = seen.status && output?.of(seen.status.run.key)
    const options = {
      columns,
      colour: terminal.colour,
      now: Date.now(),
      unreachableSinceMs: silentSinceMs,
      verbose,
    }
    // A finished run is shown in full, because it is not redrawn.
    if (!seen.open) return screen.draw(renderView(seen, options, printed), columns)
    const asked = keys === undefined ? [] : promptLines(prompt, seen, options)
    const view = renderView(seen, { ...options, rows: rows - asked.length }, printed)
    const ask = seen.status?.view.waiting?.ask
    const headline = headlineView(seen, runLayout(seen), options)
    const pinned = rows - asked.length - headline.length > LEAST_QUESTION_ROWS ? headline : []
    const room = rows - 1 - asked.length - pinned.length
    let lines = [...view.slice(pinned.length), ...asked]
    if (
      view.length - pinned.length > room &&
      keys !== undefined &&
      ask !== undefined &&
      room >= LEAST_QUESTION_ROWS
    ) {
      const question = waitingLines(seen, options).slice(1)
      const top = Math.max(0, Math.min(scroll.ask === ask ? scroll.top : 0, question.length - room + 1))
      scroll = { ask, top }
      if (question.length > room) lines = [...windowOf(question, top, room, terminal.colour), ...asked]
    }
    // If the lines do not fit, drop the first ones, because the question is at the end. Members that are down stay.
    const fits = [...pinned, ...lines.slice(-Math.max(1, rows - 1 - pinned.length))].map((line) =>
      fittedStyled(line, columns),
    )
    screen.draw(fits, columns)
  }
  const send = async ({ decision, argument }: Extract<PromptEffect, { kind: 'decide' }>): Promise<void> => {
    if (controls === undefined) return
    const said = await controls.decide(decision, argument).then(
      ({ brief, message }) => ({ text: brief ?? message, bad: false }),
      (error: unknown) => ({ text: messageOf(error), bad: true }),
    )
    prompt = withResponse(prompt, { ...said, atMs: Date.now() }, argument.ask)
    draw()
  }
  const stopListening = keys?.listen((chunk) => {
    if (prompt.text === '') scroll.top += scrollKeys.get(chunk) ?? 0
    for (const key of keysIn(chunk)) {
      if (seen === undefined) {
        if (key === 'ctrl-c' || key === 'q') controls?.leave()
        continue
      }
      const { prompt: next, effect } = press(prompt, key, seen, Date.now())
      prompt = next
      if (effect?.kind === 'leave') controls?.leave()
      else if (effect) void send(effect)
    }
    draw()
  })
  const timer = setInterval(draw, 100)
  return {
    see(run, unreachableSinceMs) {
      seen = run && { ...forPerson(run, controls?.person), progress: rates(run.progress, Date.now()) }
      silentSinceMs = unreachableSinceMs
      if (seen !== undefined) prompt = withRun(prompt, seen, Date.now())
      draw()
    },
    async catchUp({ status }) {
      if (status) output?.of(status.run.key)
      await output?.close()
    },
    end() {
      void output?.close()
      clearInterval(timer)
      stopListening?.()
      screen.end()
    },
  }
}

const LEAST_QUESTION_ROWS = 4

/** The number of lines scrolled by the arrow keys, the page keys and the space bar. */
const scrollKeys: ReadonlyMap<string, number> = new Map([
  ['\u001b[A', -1],
  ['\u001b[B', 1],
  ['\u001b[5~', -10],
  ['\u001b[6~', 10],
  [' ', 10],
])

/** Returns `rows` lines: the visible part of a question, followed by a scrolling hint. */
function windowOf(lines: readonly string[], top: number, rows: number, colour: boolean): readonly string[] {
  const shown = lines.slice(top, top + rows - 1)
  const where = `── lines ${top + 1} to ${top + shown.length} of ${lines.length}: scroll with ↑ ↓ or space ──`
  return [...shown, styled(where, 'yellow', colour)]
}
