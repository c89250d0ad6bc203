/** Watches the functions that create buffers, whose contents the heap profiler does not see. */
import crypto from 'node:crypto'
import { ownCode } from '../guest/own-code.ts'
import { standIns } from '../guest/properties.ts'
import { outside } from '../guest/replace.ts'

const sampleBytes = 65_536

type Create = (...given: unknown[]) => { readonly byteLength: number }
type Trap = (...given: never[]) => unknown

/** The simulator's buffers are the files of a node, and the bytes on their way. */
function isCalledBySimulator(trap: Trap): boolean {
  const holder = { stack: '' }
  return outside(() => {
    Error.captureStackTrace(holder, trap)
    return ownCode.test(holder.stack.split('\n').find((line) => /[ (](file:)?\//.test(line)) ?? '')
  })
}

/**
 * Shows a sample of the buffers that programs create, until the returned function is called. Each one stands for `bytes`,
 * which include the small ones before it.
 */
export function watchBuffers(onBuffer: (buffer: object, bytes: number) => void): () => void {
  let unshownBytes = 0
  let depth = 0
  const created = (create: () => ReturnType<Create>, [source]: readonly unknown[], trap: Trap): object => {
    // One of these functions may call another.
    depth++
    try {
      const buffer = create()
      // A view of an existing buffer takes no memory.
      const isView = typeof source === 'object' && Object.prototype.toString.call(source).endsWith('ArrayBuffer]')
      if (depth === 1 && !isView) unshownBytes += buffer.byteLength
      if (unshownBytes < sampleBytes) return buffer
      if (!isCalledBySimulator(trap)) onBuffer(buffer, unshownBytes)
      unshownBytes = 0
      return buffer
    } finally {
      depth--
    }
  }
  const applyTrap = (create: Create, receiver: unknown, given: unknown[]): object =>
    created(() => Reflect.apply(create, receiver, given), given, applyTrap)
  const constructTrap = (create: Create, given: unknown[], target: Create): object =>
    created(() => Reflect.construct(create, given, target), given, constructTrap)
  const types = Object.getOwnPropertyNames(globalThis).filter((name) => /^(ArrayBuffer|\w+\d+\w*Array)$/.test(name))
  const originals = [
    ...['alloc', 'allocUnsafe', 'allocUnsafeSlow', 'from', 'concat'].map((name) => [Buffer, name] as const),
    [crypto, 'randomBytes'] as const,
    ...types.map((name) => [globalThis, name] as const),
  ].map(([owner, name]) => ({ owner, name, original: Reflect.get(owner, name) }))
  for (const { owner, name, original } of originals) {
    const standIn = new Proxy(original, { apply: applyTrap, construct: constructTrap })
    standIns.add(standIn)
    Reflect.set(owner, name, standIn)
  }
  return () => {
    for (const { owner, name, original } of originals) Reflect.set(owner, name, original)
  }
}
