import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { plainText } from '../message/message.ts'
import type { Gateway } from './gateway-parts.ts'
import { handleEvent } from './handle-event.ts'
import { Messenger } from './messenger.ts'
import { createMetrics } from './metrics.ts'
import type { Platform } from './platform.ts'
import { openChatStore } from './store.ts'

test.each(['cancel', 'no'])(
  '"%s" gives up the request that the bot asks about in this thread, and cancels no run',
  async (text) => {
    const directory = mkdtempSync(join(tmpdir(), 'quorate-events-'))
    const store = openChatStore(join(directory, 'chatops.db'))
    const platformStore = store.platform('matrix')
    const said: string[] = []
    const platform: Platform = {
      name: 'matrix',
      rate: { burst: 1000, everyMs: 1 },
      capacity: { most: 1000, sizeOf: () => 1 },
      rooms: async () => [],
      listen: async () => undefined,
      post: async ({ message }) => `$${said.push(plainText(message))}`,
      edit: async () => undefined,
    }
    const { signal } = new AbortController()
    const metrics = createMetrics('matrix')
    const log = (): void => undefined
    const drafts = platformStore.kept('draft')
    // Abandoning a request does not need Temporal or any files.
    const gateway = {
      platform,
      store,
      platformStore,
      drafts,
      metrics,
      log,
      signal,
      answerWithinMs: 60_000,
      messenger: new Messenger({ platform, platformStore, metrics, log, signal, changeEveryMs: 0 }),
      follower: { runIn: () => undefined },
    } as unknown as Gateway
    const place = { room: 'ops', thread: '$0' }
    const account = 'matrix:@ada:x'
    store.people.enrol(store.people.offer('ada', Date.now() + 60_000), account)
    const request = { kind: 'run', runbook: 'etcd-restart', inputs: {}, by: 'ada', account, place } as const
    drafts.put('$request', { ...request, asked: 'member' })
    const by = { id: '@ada:x' }
    await handleEvent(gateway, { kind: 'text', id: '$1', place, by, atMs: Date.now(), text, addressed: true })
    expect(said).toEqual(['Nothing was started.'])
    expect(drafts.all()).toEqual([])
    store.close()
    rmSync(directory, { recursive: true })
  },
)
