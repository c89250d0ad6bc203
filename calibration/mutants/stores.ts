/** The correct stores from which mutants are drawn. Each is written as a user's project, with its definition in `kv.yaml`. */
import assert from 'node:assert'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { definition, writeProject } from '../false-fixes/project.ts'

interface Store {
  /** The files with its Raft and its storage. */
  readonly files: readonly string[]
  write(directory: string): void
}

const docs = join(import.meta.dirname, '../../docs')

export const stores = {
  example: { files: ['none.mjs'], write: (directory) => writeProject({ store: 'beginner' }, directory) },
  host: { files: ['core.mts'], write: writeHost },
  streaming: {
    files: ['raft', 'leader', 'log', 'disk'].map((name) => `store/${name}.ts`),
    write: (directory) => writeProject({ store: 'streaming' }, directory),
  },
  pipelined: {
    files: ['election', 'follower', 'leader', 'replicator', 'log', 'segments', 'files', 'state-machine'].map(
      (name) => `store/${name}.ts`,
    ),
    write: (directory) => writeProject({ store: 'pipelined' }, directory),
  },
  library: {
    files: ['follower', 'leader', 'storage'].map((name) => `store/${name}.ts`),
    write: (directory) => writeProject({ store: 'library' }, directory),
  },
} as const satisfies Record<string, Store>

export type StoreName = keyof typeof stores

/** Follows `docs/raft-library.md`: connects the core, and allows the faults that end a node. */
function writeHost(directory: string): void {
  cpSync(join(import.meta.dirname, '../../cluster/runtimes/raft-host'), directory, { recursive: true })
  cpSync(join(docs, 'example/host/core.mts'), join(directory, 'core.mts'))
  const [adapter] = /^import \{ createRaft.*?(?=^```)/ms.exec(readFileSync(join(docs, 'raft-library.md'), 'utf8')) ?? []
  assert(adapter, 'the guide must connect the core')
  writeFileSync(join(directory, 'my-raft.mts'), adapter)
  const yaml = readFileSync(join(directory, 'my-raft.yaml'), 'utf8')
  writeFileSync(join(directory, definition), yaml.replace(/^# No fault ends a node.*/ms, ''))
}
