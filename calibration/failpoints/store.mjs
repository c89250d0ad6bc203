// One node that appends each write to a journal, and compacts it into a snapshot. Each bug lies on one path of its disk work.
// usage: node store.mjs HOST:PORT DIRECTORY BUG
import * as fs from 'node:fs'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'

const [address, directory, bug] = process.argv.slice(2)
const [journalPath, snapshotPath] = [`${directory}/journal`, `${directory}/snapshot`]
const data = new Map()
const journal = fs.openSync(journalPath, 'a')
let records = 0

function readIfAny(path) {
  try {
    return fs.readFileSync(path, 'utf8')
  } catch (error) {
    if (error.code === 'ENOENT' || bug === 'unreadable-is-empty') return undefined
    throw error
  }
}

function recover() {
  for (const [key, value] of JSON.parse(readIfAny(snapshotPath) ?? '[]')) data.set(key, value)
  const text = readIfAny(journalPath) ?? ''
  const whole = text.slice(0, text.lastIndexOf('\n') + 1)
  for (const line of whole.split('\n').slice(0, -1)) data.set(...JSON.parse(line))
  fs.ftruncateSync(journal, Buffer.byteLength(whole))
  fs.fsyncSync(journal)
}

function append(record) {
  const line = `${JSON.stringify(record)}\n`
  if (fs.writeSync(journal, line) < line.length && bug !== 'short-write-ignored') throw new Error('the disk is full')
  try {
    fs.fsyncSync(journal)
  } catch (error) {
    if (bug !== 'failed-sync-ignored') throw error
  }
}

function saveSnapshot() {
  const path = bug === 'snapshot-in-place' ? snapshotPath : `${snapshotPath}.new`
  const file = fs.openSync(path, 'w')
  fs.writeFileSync(file, JSON.stringify([...data]))
  fs.fsyncSync(file)
  fs.closeSync(file)
  if (path !== snapshotPath) fs.renameSync(path, snapshotPath)
}

/** A snapshot that fails is tried again later. The journal still has all writes. */
function compact() {
  records = 0
  try {
    saveSnapshot()
  } catch {
    return giveUpSnapshot()
  }
  fs.ftruncateSync(journal, 0)
  fs.fsyncSync(journal)
}

/** Only an error leads here. */
function giveUpSnapshot() {
  try {
    fs.rmSync(`${snapshotPath}.new`, { force: true })
  } catch {
    if (bug === 'second-error-empties-journal') fs.ftruncateSync(journal, 0)
    fs.fsyncSync(journal)
  }
}

function serve({ key, value }) {
  if (value === undefined) return { value: data.get(key) }
  append([key, value])
  data.set(key, value)
  if (++records === 100) compact()
  return {}
}

recover()
const [host, port] = address.split(':')
createServer(async (request, response) => response.end(JSON.stringify(serve(await json(request))))).listen(port, host)
