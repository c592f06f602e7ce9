import { UsageError } from '../command.ts'
import { keysIn } from './prompt.ts'
import type { Terminal } from './terminal.ts'

/** Asks a yes/no question. Only `y` means yes; without a keyboard, the answer is no. Ctrl-C aborts the command. */
export async function askToConfirm({ keys, write, out }: Terminal, question: string): Promise<boolean> {
  if (keys === undefined) return false
  write(`${question} [y/N] `)
  const key = await new Promise<string>((resolve) => {
    const stop = keys.listen((chunk) => {
      const [first] = keysIn(chunk)
      if (first === undefined) return
      stop()
      resolve(first.toLowerCase())
    })
  })
  out(key === 'y' ? 'yes' : 'no')
  if (key === 'ctrl-c') throw new UsageError('Nothing was changed.')
  return key === 'y'
}
