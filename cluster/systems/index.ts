/** The systems under test, by name. A new system needs a file and a line here. */

import type { SystemKind } from '../interfaces/system-kind.ts'
import { maelstromPrograms } from '../runtimes/maelstrom/system.ts'
import { builtInDefinitions } from '../runtimes/third-party/node-writes.ts'
import { antietcdSystem } from './antietcd.ts'
import { cowsqlSystem, dqliteSystem } from './dqlite.ts'
import { etcdSystem } from './etcd.ts'
import { galeraSystem, mariadbSystem } from './mariadb.ts'
import { mongodbSystem } from './mongodb.ts'
import { natsSystem } from './nats.ts'
import { patroniSystem } from './patroni.ts'
import { postgresqlSystem } from './postgresql.ts'
import { rabbitmqSystem } from './rabbitmq.ts'
import { raftKvSystem, singleCopySystem, staleReplicaSystem } from './raft-kv.ts'
import { raftKvBlindSystem } from './raft-kv-blind.ts'
import { redisSentinelSystem } from './redis-sentinel.ts'
import { zookeeperSystem } from './zookeeper.ts'

export const systems = {
  'raft-kv': raftKvSystem,
  'single-copy': singleCopySystem,
  'stale-replica': staleReplicaSystem,
  'raft-kv-blind': raftKvBlindSystem,
  antietcd: antietcdSystem,
  cowsql: cowsqlSystem,
  dqlite: dqliteSystem,
  etcd: etcdSystem,
  galera: galeraSystem,
  maelstrom: maelstromPrograms,
  mariadb: mariadbSystem,
  mongodb: mongodbSystem,
  nats: natsSystem,
  patroni: patroniSystem,
  postgresql: postgresqlSystem,
  rabbitmq: rabbitmqSystem,
  'redis-sentinel': redisSentinelSystem,
  zookeeper: zookeeperSystem,
} satisfies Record<string, SystemKind>

for (const kind of Object.values(systems)) if ('definition' in kind) builtInDefinitions.add(kind.definition)

/** The system of a command that names none. */
export const defaultSystem = 'raft-kv'

/** Runs that must be illegal. A nightly campaign that misses its canary proves nothing. */
export function canaryFor(system: string): { readonly system?: string; readonly bug?: string; durationMs?: number } {
  return system === defaultSystem ? { bug: 'leader-local-read' } : { system: 'stale-replica', durationMs: 5_000 }
}
