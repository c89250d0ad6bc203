// Copy this file into your project, and load it in place of better-sqlite3, node:sqlite or sqlite3.
const fs = require('node:fs')
const { dirname } = require('node:path')
const wasm = require('node-sqlite3-wasm')

/** The common calls of better-sqlite3 and node:sqlite. */
class DatabaseSync {
  #database

  constructor(file = ':memory:') {
    // The lock is a directory, which survives a kill. Only this node uses the file.
    fs.rmSync(`${file}.lock`, { recursive: true, force: true })
    this.#database = new wasm.Database(file)
    // After a crash, the package recovers from a write-ahead log, but not from a rollback journal.
    this.#database.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; SELECT 1 FROM sqlite_master')
    // Native SQLite also syncs the names of its files.
    const directory = fs.openSync(dirname(file), 'r')
    fs.fsyncSync(directory)
    fs.closeSync(directory)
  }

  exec(sql) {
    this.#database.exec(withWal(sql))
    return this
  }

  pragma(text, { simple = false } = {}) {
    const rows = this.prepare(`PRAGMA ${text}`).all()
    return simple ? Object.values(rows[0] ?? {})[0] : rows
  }

  prepare(given) {
    const sql = withWal(given)
    return {
      run: (...values) => this.#database.run(sql, bound(sql, values)),
      get: (...values) => this.#database.get(sql, bound(sql, values)) ?? undefined,
      all: (...values) => this.#database.all(sql, bound(sql, values)),
      iterate: (...values) => this.#database.all(sql, bound(sql, values)).values(),
    }
  }

  transaction(work) {
    return (...values) => {
      this.exec('SAVEPOINT work')
      try {
        const result = work(...values)
        this.exec('RELEASE work')
        return result
      } catch (error) {
        if (this.#database.inTransaction) this.exec('ROLLBACK TO work; RELEASE work')
        throw error
      }
    }
  }

  close() {
    this.#database.close()
  }
}

/** The common calls of sqlite3. They run in order, and their callbacks follow later. */
class Database {
  #database

  constructor(file, ...rest) {
    this.#call(rest, () => {
      this.#database = new DatabaseSync(file)
    })
  }

  run(sql, ...rest) {
    return this.#call(rest, (values, context) => {
      const { changes, lastInsertRowid } = this.#database.prepare(sql).run(...values)
      Object.assign(context, { changes, lastID: lastInsertRowid })
    })
  }

  get(sql, ...rest) {
    return this.#call(rest, (values) => this.#database.prepare(sql).get(...values))
  }

  all(sql, ...rest) {
    return this.#call(rest, (values) => this.#database.prepare(sql).all(...values))
  }

  exec(sql, ...rest) {
    return this.#call(rest, () => void this.#database.exec(sql))
  }

  close(...rest) {
    return this.#call(rest, () => this.#database.close())
  }

  serialize(work) {
    work?.()
  }

  #call(values, work) {
    const done = typeof values.at(-1) === 'function' ? values.pop() : undefined
    const context = {}
    try {
      const result = work(values, context)
      setImmediate(() => done?.call(context, null, result))
    } catch (error) {
      if (done === undefined) throw error
      setImmediate(done, error)
    }
    return this
  }
}

function withWal(sql) {
  return sql.replace(/(pragma\s+journal_mode\s*=\s*)\w+/gi, '$1WAL')
}

/** The package takes one list of values, or an object whose keys have the prefixes that they have in the statement. */
function bound(sql, values) {
  const [first] = values
  if (first?.constructor !== Object) return values.flat()
  const names = (sql.match(/[@:$]\w+/g) ?? []).filter((name) => name in first || name.slice(1) in first)
  return Object.fromEntries(names.map((name) => [name, name in first ? first[name] : first[name.slice(1)]]))
}

module.exports = DatabaseSync
module.exports.DatabaseSync = DatabaseSync
module.exports.Database = Database
module.exports.verbose = () => module.exports
