import { randomUUID } from 'node:crypto'
import { plainMessage } from '../message/message.ts'
import { Misconfigured } from '../core/platform.ts'
import type { MatrixClient } from './client.ts'
import { renderForMatrix } from './render.ts'

/**
 * Detects encrypted rooms, which the bot cannot read. The bot ignores these rooms and posts an explanation once per
 * startup.
 */
export type Encryption = ReturnType<typeof watchEncryption>

export function watchEncryption(client: MatrixClient) {
  const start = randomUUID()
  const known = new Map<string, boolean>()

  async function isOn(room: string): Promise<boolean> {
    const on = known.get(room) ?? (await client.state(room, 'm.room.encryption')) !== undefined
    // `turnedOn` may have been called in the meantime.
    if (!known.has(room)) known.set(room, on)
    return known.get(room) ?? on
  }

  return {
    isOn,
    /** Records that encryption was just enabled in a room. It cannot be disabled again. */
    turnedOn: (room: string) => void known.set(room, true),
    async assertOff(room: string): Promise<void> {
      if (await isOn(room))
        throw new Misconfigured(`${room} is encrypted, so the bot cannot post there: ${ADVICE}`)
    },
    /** If the room is encrypted, posts a message that explains why the bot ignores it. */
    async explainIfOn(room: string): Promise<void> {
      if (!(await isOn(room))) return
      const message = plainMessage(`This room is encrypted, so I cannot read its messages: ${ADVICE}`)
      await client.send(room, 'm.room.message', `quorate-encrypted-${start}`, renderForMatrix(message))
    },
  }
}

const ADVICE = 'use an unencrypted room and add it to QUORATE_MATRIX_ROOMS.'
