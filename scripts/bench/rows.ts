/** The cases of the benchmark. A hard case stays in this list, also when it has become fast. */
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeMixedReport, writePlainReport } from './etcd-reports.ts'
import { type Generated, generate, type Shape, writeEvents, writeLogLines, writeOperations } from './histories.ts'
import { writeKafkaLog, writeLog } from './log-histories.ts'
import { randomHistory } from './random-history.ts'
import { appendTransactions, registerTransactions } from './transactions.ts'
import { writeRecords } from './user-records.ts'

export interface Row {
  readonly name: string
  readonly title: string
  /** Writes the history to `path`. Returns `undefined` if the row needs recorded histories that are absent. */
  prepare(path: string, sources: Sources): Job | undefined
}

/** The folders with histories that others recorded. */
export interface Sources {
  readonly porcupine: string | undefined
  readonly data: string
}

export interface Job {
  /** The command `porcupine-ts` with or without `--brief`, or a program of this folder that uses the library. */
  readonly program: 'command' | 'explained' | 'own-models' | 'random' | 'log-speed'
  readonly arguments: readonly string[]
  /** The arguments of a peer: a model and its files. Absent if the row is not compared with one. */
  readonly peer?: readonly string[]
  /** The number of histories with each verdict. */
  readonly expected: { readonly valid?: number; readonly illegal?: number }
}

export const rows: readonly Row[] = [
  {
    name: 'one-key',
    title: 'one key, 100 clients, 20 % lost responses, 200,000 operations',
    prepare(path) {
      const history = generate({ object: 'register', operations: 200_000, clients: 100, lost: 0.2 })
      writeEvents(path, history)
      writeOperations(`${path}.json`, history)
      return { ...command(path), peer: ['register', `${path}.json`] }
    },
  },
  written('one-key-calm', 'one key, 20 clients, 1 % lost, 200,000 operations', (path) => {
    const shape = { operations: 200_000, clients: 20, idle: 0, indeterminate: 1, deletes: 0, corrupted: 0 }
    const history = randomHistory({ ...shape, values: 'unique', aims: 'seen' }, 1).map((each) => {
      return { ...each, output: each.output && { ...each.output }, return: each.output ? each.return : each.call }
    })
    writeEvents(path, history)
  }),
  written('etcd-plain', 'etcd report, 100,000 requests, 2 % of the changes lost', (path) =>
    writePlainReport(path, 100_000),
  ),
  written('etcd-mixed', 'etcd report, 100,000 requests of all kinds', (path) => writeMixedReport(path, 100_000)),
  ownModel('own-register', 'own register model, 2,000 operations, 2 % lost, illegal', {
    object: 'register',
    operations: 2000,
    clients: 5,
    lost: 0.02,
    isCorrupted: true,
  }),
  ownModel('own-bank-lost', 'own bank model, 5,000 operations, 2 % lost', {
    object: 'bank',
    operations: 5000,
    clients: 5,
    lost: 0.02,
  }),
  ownModel('own-bank', 'own bank model, 10,000 operations', { object: 'bank', operations: 10_000, clients: 10 }),
  ownModel('own-queue', 'own queue model, 10,000 operations', { object: 'queue', operations: 10_000, clients: 4 }),
  {
    name: 'many-keys',
    title: '1,000,000 operations on 10,000 keys',
    prepare(path) {
      writeOperations(path, generate({ object: 'register', operations: 1_000_000, clients: 10, keys: 10_000 }))
      return { ...command(path), peer: ['register', path] }
    },
  },
  ...records('short', 10_000),
  ...records('medium', 100_000),
  ...records('large', 1_000_000),
  nested('medium', 100_000),
  nested('large', 1_000_000),
  ...(['faultline', 'jepsen', 'jepsen-json'] as const).map((format) =>
    ofFormat(format, 100, (path, history) => writeEvents(path, history, format)),
  ),
  ofFormat('jepsen-text', 1, writeLogLines),
  ofFormat('etcd-log', 1, (path, history) => writeLogLines(path, history, 'INFO  jepsen.util - ')),
  explained('explain-short', 100_000),
  explained('explain-long', 1_000_000),
  registersAt('strict-serializable', 'strict'),
  registersAt('strong-session-serializable', 'strict'),
  registersAt('serializable', 'strict'),
  registersAt('repeatable-read', 'strict'),
  registersAt('strong-session-snapshot-isolation', 'snapshot'),
  registersAt('snapshot-isolation', 'snapshot'),
  registersAt('read-committed', 'snapshot'),
  registersAt('read-uncommitted', 'snapshot'),
  written('txn-appends', '200,000 transactions on lists', (path) => writeFileSync(path, appendTransactions(200_000))),
  logSpeed(
    'entries-valid',
    'a log of 1,000,000 entries, each polled twice',
    (path) => writeLog(path, 1_000_000),
    'valid',
  ),
  logSpeed(
    'entries-lost',
    'the same with 1 % of the entries lost',
    (path) => writeLog(path, 1_000_000, 100),
    'illegal',
  ),
  logSpeed(
    'entries-kafka',
    "1,000,000 entries in Jepsen's Kafka format",
    (path) => writeKafkaLog(path, 1_000_000),
    'valid',
  ),
  ...porcupineLogs('etcd', "Porcupine's 102 etcd logs", { valid: 23, illegal: 79 }),
  ...porcupineLogs('kv', "Porcupine's 6 key-value logs", { valid: 3, illegal: 3 }),
  {
    name: 'logs-knossos',
    title: "Knossos's register histories",
    prepare(_, { data }) {
      const folder = join(data, 'knossos/cas-register')
      if (!existsSync(folder)) return undefined
      const [good, bad] = [filesIn(join(folder, 'good')), filesIn(join(folder, 'bad'))]
      return { program: 'command', arguments: [...good, ...bad], expected: { valid: good.length, illegal: bad.length } }
    },
  },
  random('random-short', { operations: 1000, count: 1000 }),
  random('random-long', { operations: 10_000, count: 150 }),
]

function command(...words: readonly string[]): Job {
  return { program: 'command', arguments: words, expected: { valid: 1 } }
}

/** A legal history for the command. */
function written(name: string, title: string, write: (path: string) => void): Row {
  return {
    name,
    title,
    prepare(path) {
      write(path)
      return command(path)
    },
  }
}

/** Flat records with a user's own field names, as JSON Lines and as CSV. */
function records(size: string, operations: number): readonly Row[] {
  return (['jsonl', 'csv'] as const).map((format) => ({
    name: `${size}-${format}`,
    title: `${operations.toLocaleString('en-US')} operations on 100 keys, as ${format === 'csv' ? 'CSV' : 'JSON Lines'} with a user's fields`,
    prepare(path) {
      writeRecords(path, format, { operations, keys: 100 })
      return { ...command(path), peer: ['records', path] }
    },
  }))
}

/** Porcupine's own format, whose requests and responses are objects. */
function nested(size: string, operations: number): Row {
  return {
    name: `${size}-porcupine`,
    title: `${operations.toLocaleString('en-US')} operations on 100 keys, in Porcupine's format`,
    prepare(path) {
      writeOperations(path, generate({ object: 'register', operations, clients: 10, keys: 100 }))
      return { ...command(path), peer: ['register', path] }
    },
  }
}

/** With the rows above and those of etcd's reports, each format has a row. */
function ofFormat(format: string, keys: number, write: (path: string, history: readonly Generated[]) => void): Row {
  const title = `100,000 operations on ${keys === 1 ? 'one key' : `${keys} keys`}, in the format ${format}`
  return written(`format-${format}`, title, (path) =>
    write(path, generate({ object: 'register', operations: 100_000, clients: 10, keys })),
  )
}

function explained(name: string, operations: number): Row {
  return {
    name,
    title: `one key with a stale read, ${operations.toLocaleString('en-US')} operations as CSV, explained`,
    prepare(path) {
      writeRecords(path, 'csv', { operations, keys: 1, hasStaleRead: true })
      return { program: 'explained', arguments: [path], expected: { illegal: 1 } }
    },
  }
}

function logSpeed(name: string, title: string, write: (path: string) => void, verdict: 'valid' | 'illegal'): Row {
  return {
    name,
    title,
    prepare(path) {
      write(path)
      return { program: 'log-speed', arguments: [path], expected: { [verdict]: 1 } }
    },
  }
}

function ownModel(name: string, title: string, shape: Shape): Row {
  return {
    name,
    title,
    prepare(path) {
      writeOperations(path, generate(shape))
      const words = [shape.object, path]
      const expected = shape.isCorrupted ? { illegal: 1 } : { valid: 1 }
      return { program: 'own-models', arguments: words, peer: words, expected }
    },
  }
}

function registersAt(level: string, store: 'strict' | 'snapshot'): Row {
  return {
    name: `txn-${level}`,
    title: `50,000 transactions on registers, ${level}`,
    prepare(path) {
      writeFileSync(path, registerTransactions(50_000, store))
      return command('--isolation', level, path)
    },
  }
}

/** The histories of Porcupine's tests, with the built-in model and with a plain step function. */
function porcupineLogs(model: 'etcd' | 'kv', title: string, expected: Job['expected']): readonly Row[] {
  const rowOf = (name: string, title: string, program: Job['program'], options: readonly string[]): Row => ({
    name,
    title,
    prepare(_, { porcupine }) {
      if (porcupine === undefined) return undefined
      const files = filesIn(join(porcupine, 'test_data', model === 'etcd' ? 'jepsen' : 'kv'))
      return { program, arguments: [...options, ...files], peer: [model, ...files], expected }
    },
  })
  return [
    rowOf(`logs-${model}`, title, 'command', model === 'etcd' ? ['--failed-cas-observes'] : []),
    rowOf(`own-${model}`, `${title}, own model`, 'own-models', [model]),
  ]
}

/** The files that are not empty. */
function filesIn(folder: string): readonly string[] {
  return readdirSync(folder)
    .map((name) => join(folder, name))
    .filter((path) => statSync(path).size > 0)
}

function random(name: string, { operations, count }: { readonly operations: number; readonly count: number }): Row {
  return {
    name,
    title: `${count.toLocaleString('en')} random histories of ${operations.toLocaleString('en')} operations, 3 s each`,
    prepare: () => ({ program: 'random', arguments: [`${operations}`, `${count}`], expected: {} }),
  }
}
