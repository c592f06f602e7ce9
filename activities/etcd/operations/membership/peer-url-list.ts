import { z } from 'zod'

/** The input field for the peer URLs of one member. */
export const peerUrlList = z
  .array(
    z
      .string()
      .max(300)
      .regex(/^(https?|unixs?):\/\/[^\s,=]+$/),
  )
  .max(16)
  .default([])
