import { UsageError } from '../command.ts'
import { edited, keysIn, quietMs } from './prompt.ts'
import { type Terminal, widthOf } from './terminal.ts'

/**
 * Asks a yes/no question. Only the line `y` or `yes` means yes; without a keyboard, the answer is no. Keys from before
 * the question are dropped. Ctrl-C aborts the command.
 */
export async function askToConfirm({ keys, write, out }: Terminal, question: string): Promise<boolean> {
  if (keys === undefined) return false
  const answer = await new Promise<string | undefined>((resolve) => {
    let line: string | undefined
    const timer = setTimeout(() => {
      line = ''
      write(`${question} [y/N] `)
    }, quietMs)
    const end = (result: string | undefined): void => {
      clearTimeout(timer)
      stop()
      resolve(result)
    }
    const stop = keys.listen((chunk) => {
      for (const key of keysIn(chunk)) {
        if (key === 'ctrl-c') return end(undefined)
        if (line === undefined) timer.refresh()
        else if (key === 'enter') return end(line)
        else {
          const erased = '\b \b'.repeat(widthOf(line))
          line = edited(line, key)
          write(`${erased}${line}`)
        }
      }
    })
  })
  out('')
  if (answer === undefined) throw new UsageError('Nothing was changed.')
  return /^y(es)?$/i.test(answer.trim())
}
