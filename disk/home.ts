import { homedir } from 'node:os'
import { isAbsolute, join } from 'node:path'

/** Returns Quorate's directory on this machine: `$QUORATE_HOME`, `$XDG_STATE_HOME/quorate` or `~/.quorate`. */
export function quorateHome(variables: Readonly<Partial<Record<string, string | undefined>>>): string {
  const { QUORATE_HOME: own, XDG_STATE_HOME: xdg } = variables
  if (own) return own
  return xdg !== undefined && isAbsolute(xdg) ? join(xdg, 'quorate') : join(homedir(), '.quorate')
}
