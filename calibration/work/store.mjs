// One node with a log, snapshots and sessions. It is correct unless BUG names one of these:
//   drops-late-writes   after 1,500 writes, it acknowledges each write and drops it
//   empties-log         it empties its log even if the snapshot has failed
//   hasty-retry         it acknowledges a repeated write while the first attempt still waits for its sync
// usage: node store.mjs PORT BUG SNAPSHOT_EVERY
import fs from 'node:fs'
import { open } from 'node:fs/promises'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'

const [port, bug, snapshotEvery] = process.argv.slice(2)
const log = await open('log', 'a+')
const text = await log.readFile('latin1')
await log.truncate(text.lastIndexOf('\n') + 1)
await log.sync()

const saved = fs.existsSync('snapshot') ? JSON.parse(fs.readFileSync('snapshot', 'utf8')) : {}
const data = new Map(saved.data)
/** The last serial of each client that has been applied, and the last one that has arrived. */
const serials = new Map(saved.serials)
const arrived = new Map()
const records = text.split('\n').slice(0, -1)
for (const line of records) apply(JSON.parse(line))
let count = records.length
let writes = 0
let queue = Promise.resolve()

createServer(async (request, response) => {
  const command = await json(request).catch(() => undefined)
  if (command === undefined) return response.destroy()
  if (command.f === 'write') await write(command)
  response.end(JSON.stringify({ value: data.get(command.key) }))
}).listen(Number(port))

/** A disk error rejects the promise, and the process exits. */
function write(command) {
  if (bug === 'drops-late-writes' && ++writes > 1500) return
  if (bug === 'hasty-retry' && arrived.get(command.client) === command.serial) return
  arrived.set(command.client, command.serial)
  queue = queue.then(async () => {
    await log.appendFile(`${JSON.stringify(command)}\n`)
    await log.sync()
    apply(command)
    if (++count >= Number(snapshotEvery)) await compact()
  })
  return queue
}

function apply({ key, value, client, serial }) {
  if (serials.get(client) >= serial) return
  serials.set(client, serial)
  data.set(key, value)
}

async function compact() {
  try {
    fs.writeFileSync('snapshot.new', JSON.stringify({ data: [...data], serials: [...serials] }), { flush: true })
    fs.renameSync('snapshot.new', 'snapshot')
    console.log('took a snapshot')
  } catch (error) {
    if (bug !== 'empties-log') throw error
  }
  await log.truncate(0)
  await log.sync()
  count = 0
}
