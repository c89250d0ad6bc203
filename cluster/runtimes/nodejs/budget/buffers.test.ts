import { compileFunction } from 'node:vm'
import { expect, test } from 'vitest'
import { watchBuffers } from './buffers.ts'

/** The sizes that are shown while a program runs this code. */
function shown(code: string): number[] {
  const sizes: number[] = []
  const unwatch = watchBuffers((_buffer, bytes) => sizes.push(bytes))
  try {
    compileFunction(code, [], { filename: '/project/store.js' })()
  } finally {
    unwatch()
  }
  return sizes
}

test.each([
  ['a large buffer', 'Buffer.alloc(1e5)', [1e5]],
  ['a typed array', 'new Float64Array(1e4)', [8e4]],
  ['small buffers together', 'for (let at = 0; at < 5; at++) Buffer.alloc(4e4)', [8e4, 8e4]],
  ['a buffer, and not its view', 'new Uint8Array(new ArrayBuffer(1e5))', [1e5]],
  ['a function that calls another', 'Buffer.concat([Buffer.alloc(0)], 1e5)', [1e5]],
])('each byte counts once: %s', (_what, code, sizes) => {
  expect(shown(code)).toEqual(sizes)
})

test('the built-in functions return afterwards', () => {
  const before = [Buffer.alloc, Uint8Array]
  shown('')
  expect([Buffer.alloc, Uint8Array]).toEqual(before)
})
