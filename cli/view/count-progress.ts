/**
 * Returns a function to call after each of `total` items is checked. It reports every tenth of them, but not fewer than
 * `fewest` at a time, so a short job prints nothing.
 */
export function countProgress(say: (line: string) => void, total: number, noun: string, fewest = 50) {
  const step = Math.max(fewest, Math.ceil(total / 10))
  let done = 0
  return (): void => {
    if (++done % step === 0) say(`Checked ${done} of ${total} ${noun}.`)
  }
}
