import { z } from 'zod'

/** Common value types of inventory keys. */

export const text = z.string().min(1)
export const port = z.int().min(1).max(65_535)
export const absolute = z.string().regex(/^\//, { error: 'A path on a host must be absolute.' })
export const file = (content: string) => text.describe(`${content}, relative to the inventory.`)
