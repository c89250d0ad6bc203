/** @module-tag slow */
import { expect, test } from 'vitest'
import type { Json, Reply, Request } from '../../../cluster/interfaces/operation.ts'
import type { Connection } from '../../../cluster/interfaces/system.ts'
import { type OwnCluster, trySamples } from './payload-samples.ts'

type Create = ((value: string) => string) | undefined

/** One node whose reads remove quotes, as `unjson` does. `create` encodes the value of a compare-and-set from an absent key. */
function clusterWith(create: Create): OwnCluster {
  const data = new Map<string, Json | undefined>()
  const replyTo = ({ f, key, value }: Request): Reply => {
    const found = data.get(key) ?? null
    if (f === 'read') return { type: 'ok', output: { value: String(found).replaceAll('"', '') } }
    const [from, to] = Array.isArray(value) ? value : [found, value]
    const encode = f === 'cas' && from === null ? create : String
    if (encode === undefined) return { type: 'fail', error: 'fromAbsent is false', contact: 'not-sent' }
    if (from === found) data.set(key, encode(String(to)))
    return { type: 'ok', output: { swapped: from === found } }
  }
  const connection: Connection = { call: (request, _ms, done) => done(replyTo(request)), close: () => undefined }
  return {
    plan: { opTimeoutMs: 1000, workload: { options: {} } },
    system: { nodes: ['n1'], connect: () => connection },
    events: [],
    clock: { monotonicUs: () => 0 },
  } as unknown as OwnCluster
}

test.for<[string, Create, string | undefined]>([
  ['stores its value like a write', String, undefined],
  ['is never sent', undefined, undefined],
  ['quotes its value', JSON.stringify, 'a compare-and-set had the wrong result'],
])('the probe tries a compare-and-set from an absent key that %s', async ([, create, refusal]) => {
  const sample = { kind: 'letters', bytes: 60 } as const
  expect(await trySamples(clusterWith(create), [sample])).toEqual([{ ...sample, refusal }])
})
