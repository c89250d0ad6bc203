/** Generates legal reports in the layout of etcd's robustness tests: `client-N/operations.json`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { simulated } from '../../checker/engines/etcd/simulated-store.fixture.ts'
import { chances } from '../../checker/tests/chances.fixture.ts'

/** Ten clients send all kinds of requests about ten keys. 0.5 % of the responses are lost. */
export function writeMixedReport(folder: string, requests: number): void {
  const clients: object[][] = Array.from({ length: 10 }, () => [])
  for (const each of simulated(chances(1), { requests, clients: clients.length, keys: 10, lost: 0.005 })) {
    clients[each.ClientId % clients.length]?.push(each)
  }
  writeReport(folder, clients)
}

/**
 * Four clients get, put, delete and compare-and-set five keys. Each request takes effect at its call. 2 % of the
 * responses to changes are lost, and half of these changes take effect.
 */
export function writePlainReport(folder: string, requests: number): void {
  const below = chances(1)
  const clients = Array.from({ length: 4 }, (_, id) => ({ id, at: below(1e6), records: [] as object[] }))
  const store = new Map<string, { readonly Value: object; readonly ModRevision: number; readonly Version: number }>()
  const seen = new Map<string, number>()
  let revision = 1

  function get(Key: string) {
    const found = store.get(Key)
    if (found !== undefined) seen.set(Key, found.ModRevision)
    const KVs = found === undefined ? [] : [{ Key, ...found }]
    const Input = { ...noRequest, Type: 'range', Range: { ...noAction.Range, Start: Key, Revision: 0 } }
    return { Input, Output: { ...noResponse, Range: { KVs, Count: KVs.length }, Revision: revision } }
  }

  function change(kind: 'put' | 'delete' | 'cas', Key: string, Value: object, takesEffect: boolean) {
    const before = store.get(Key)
    const ExpectedRevision = seen.get(Key) ?? 0
    const Failure = kind === 'cas' && ExpectedRevision !== (before?.ModRevision ?? 0)
    const Deleted = kind === 'delete' && before !== undefined ? 1 : 0
    if (takesEffect && kind === 'delete' && store.delete(Key)) revision++
    if (takesEffect && kind !== 'delete' && !Failure) {
      store.set(Key, { Value, ModRevision: ++revision, Version: (before?.Version ?? 0) + 1 })
    }
    const action =
      kind === 'delete'
        ? { ...noAction, Type: 'delete-operation', Delete: { Key } }
        : { ...noAction, Type: 'put-operation', Put: { Key, Value, LeaseID: 0 } }
    const Conditions = kind === 'cas' ? [{ Key, ExpectedRevision, ExpectedVersion: 0 }] : null
    const Txn = { Conditions, OperationsOnSuccess: [action], OperationsOnFailure: null }
    const Results = Failure ? [] : [{ KVs: null, Count: 0, Deleted }]
    const Output = { ...noResponse, Txn: { Failure, Results }, Revision: revision }
    return { Input: { ...noRequest, Type: 'txn', Txn }, Output }
  }

  for (let id = 0; id < requests; id++) {
    const client = clients.reduce((first, each) => (each.at < first.at ? each : first))
    const kind = mix[below(mix.length)] ?? 'get'
    const key = `k${below(5)}`
    const isLost = kind !== 'get' && below(50) === 0
    const done = kind === 'get' ? get(key) : change(kind, key, { Value: `${id}` }, !isLost || below(2) === 0)
    const Output = isLost ? { ...noResponse, Error: 'context deadline exceeded' } : done.Output
    const Return = client.at + 1e5 + below(5e6)
    client.records.push({ ClientId: client.id, Input: done.Input, Call: client.at, Output, Return, Metadata: Output })
    client.at = Return + 1e5 + below(1e6)
    if (isLost) client.id += clients.length
  }
  writeReport(
    folder,
    clients.map(({ records }) => records),
  )
}

const mix = ['get', 'get', 'get', 'get', 'put', 'put', 'put', 'put', 'delete', 'cas'] as const

// Go writes all fields of a struct, also the empty ones.
const noRequest = { LeaseGrant: null, LeaseRevoke: null, Range: null, Txn: null, Defragment: null, Compact: null }
const noResponse = { ...noRequest, ClientError: '', Revision: 0, Persisted: false, PersistedRevision: 0, Error: '' }
const noAction = {
  Range: { Start: '', End: '', Limit: 0, KeysOnly: false },
  Put: { Key: '', Value: {}, LeaseID: 0 },
  Delete: { Key: '' },
}

function writeReport(folder: string, clients: readonly (readonly object[])[]): void {
  for (const [i, records] of clients.entries()) {
    mkdirSync(join(folder, `client-${i}`), { recursive: true })
    const text = records.map((each) => JSON.stringify(each, undefined, 2)).join('\n')
    writeFileSync(join(folder, `client-${i}`, 'operations.json'), text)
  }
}
