// Stands in for `level` and `classic-level` in simulation. See docs/node-simulation.md#leveldb.
// It keeps the data in `memory-level`, and logs each batch to a file. Like LevelDB, it syncs only with `{ sync: true }`.
const { constants } = require('node:fs')
const { mkdir, open } = require('node:fs/promises')
const { dirname, join, resolve } = require('node:path')
const { callbackify, promisify } = require('node:util')
const { crc32 } = require('node:zlib')
const { MemoryLevel } = require('memory-level')

// Version 1 of memory-level belongs to level 8, and has callbacks.
const { _batch } = MemoryLevel.prototype
const hasCallbacks = _batch.length === 3
const apply = hasCallbacks ? promisify(_batch) : _batch

class Level extends MemoryLevel {
  #file
  #size = 0
  #queue = Promise.resolve()

  constructor(location, options) {
    super({ ...options, storeEncoding: 'buffer' })
    this.location = location
  }

  async _open() {
    await mkdir(this.location, { recursive: true })
    const path = join(this.location, 'batches')
    this.#file = await open(path, constants.O_RDWR | constants.O_CREAT)
    this.#size = 0
    for (const line of (await this.#file.readFile('latin1')).split('\n').slice(0, -1)) {
      const [checksum, json = ''] = line.split(' ')
      if (checksum !== String(crc32(json))) break // A crash has torn this batch.
      await apply.call(this, JSON.parse(json).map(decode), {})
      this.#size += line.length + 1
    }
    await this.#file.truncate(this.#size)
    await syncWithFolders(resolve(path))
  }

  async _close() {
    await this.#queue
    await this.#file.close()
  }

  _put(key, value, options) {
    return this.#write([{ type: 'put', key, value }], options)
  }

  _del(key, options) {
    return this.#write([{ type: 'del', key }], options)
  }

  _batch(operations, options) {
    return this.#write(operations, options)
  }

  async _clear(options) {
    const keys = await this.keys({ ...options, keyEncoding: 'buffer' }).all()
    const operations = keys.map((key) => ({ type: 'del', key }))
    await this.#write(operations, { sync: false })
  }

  #write(operations, { sync }) {
    const json = JSON.stringify(operations.map(encode))
    const line = `${crc32(json)} ${json}\n`
    const written = this.#queue.then(async () => {
      const { bytesWritten } = await this.#file.write(line, this.#size)
      if (bytesWritten < line.length) throw new Error(`${this.location}: the disk is full`)
      if (sync) await this.#file.datasync()
      this.#size += line.length
      await apply.call(this, JSON.parse(json).map(decode), {})
    })
    this.#queue = written.catch(() => undefined) // The caller gets the error.
    return written
  }
}

if (hasCallbacks)
  for (const name of ['_open', '_close', '_put', '_del', '_batch', '_clear'])
    Level.prototype[name] = callbackify(Level.prototype[name])

function encode({ type, key, value }) {
  return (type === 'put' ? [key, value] : [key]).map((bytes) => bytes.toString('base64'))
}

function decode(strings) {
  const [key, value] = strings.map((string) => Buffer.from(string, 'base64'))
  return { type: value ? 'put' : 'del', key, value }
}

async function syncWithFolders(path) {
  const handle = await open(path)
  await handle.sync().finally(() => handle.close())
  if (path !== process.cwd() && path !== dirname(path)) await syncWithFolders(dirname(path))
}

exports.Level = Level
exports.ClassicLevel = Level
