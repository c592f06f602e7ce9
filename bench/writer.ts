// Writes events to one run sequentially: `node writer.js STORE RUN NAME [COUNT]`. Prints the ID of each acknowledged
// event. Without COUNT, it writes until it is killed.
import { writeSync } from 'node:fs'
import process from 'node:process'
import { openStore } from '../audit/record/open.ts'
import { commandDone } from './events.ts'

const [place = '', run = '', name = '', count] = process.argv.slice(2)
const most = count === undefined ? Number.POSITIVE_INFINITY : Number(count)
const store = await openStore(place)
for (let number = 1; number <= most; number++) {
  const id = `${name}/${number}`
  await store.append([commandDone(run, id)])
  // Write synchronously, so that a kill cannot lose a buffered acknowledgement.
  writeSync(1, `${id}\n`)
}
await store.close()
