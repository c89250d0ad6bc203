/** The little that the tests of this folder need of a workload. The built-in ones are tested in `workloads/`. */
import type { WorkloadSpec } from './workload-spec.ts'

const unchanged = (given: unknown): unknown => given

export const workload: WorkloadSpec = {
  name: 'register',
  operations: {
    read: { returns: unchanged, readOnly: true },
    cas: { returns: unchanged },
    dequeue: { returns: unchanged },
  },
  trial: (key, operations) =>
    operations.includes('write')
      ? [{ request: { f: 'write', key, value: 1 } }, { request: { f: 'read', key }, expected: [1] }]
      : [],
  scratch: (key, value) => ({ changes: [{ f: 'write', key, value }], read: { f: 'read', key } }),
}
