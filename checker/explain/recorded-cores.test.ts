/**
 * Explains illegal histories from other projects and compares the sentences with a golden file.
 * Also tests the size of the cores. `UPDATE_GOLDEN=1` writes the file again; review its diff.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { isAbsent, needsData, recordedFiles } from '../../scripts/recorded-data.ts'
import { kvCheckInput } from '../api/check-input.ts'
import { diagnose } from '../api/diagnose.ts'
import { check } from '../engines/check/check.ts'
import { readHistory } from '../formats/index.ts'

const golden = join(import.meta.dirname, '../tests/fixtures', 'recorded-sentences.txt')

const folders = ['porcupine/etcd', 'porcupine/kv', 'knossos/cas-register/bad'] as const

function explained(file: string) {
  const { events, model, initial } = readHistory(readFileSync(file, 'utf8'))
  const input = kvCheckInput(model, initial, events)
  const illegal = check(input.model, input.operations).partitions.find(({ verdict }) => verdict === 'illegal')
  if (illegal === undefined) return undefined
  const { core, confirmed, kind, text } = diagnose(input, illegal)
  return { name: basename(file), size: core.length, confirmed, line: `${basename(file)}: ${kind}\n  ${text}\n` }
}

describe.skipIf(isAbsent)(`illegal histories from other projects ${needsData}`, { tags: ['slow'] }, () => {
  let found: NonNullable<ReturnType<typeof explained>>[] = []
  beforeAll(() => {
    found = folders.flatMap(recordedFiles).flatMap((file) => explained(file) ?? [])
  })

  test('are explained as in the golden file', () => {
    const sentences = found.map(({ line }) => line).join('')
    if (process.env.UPDATE_GOLDEN === '1') writeFileSync(golden, sentences)
    expect(sentences).toBe(readFileSync(golden, 'utf8'))
  })

  test('have confirmed cores, with a median of at most 4 operations', () => {
    expect(found).toHaveLength(45)
    expect(found.filter(({ confirmed }) => !confirmed)).toEqual([])
    const sizes = found.map(({ size }) => size).sort((a, b) => a - b)
    const counts = Map.groupBy(sizes, (size) => size)
    console.log(`operations in a core: ${[...counts].map(([size, { length }]) => `${size} in ${length}`).join(', ')}`)
    expect(sizes[sizes.length >> 1]).toBeLessThanOrEqual(4)
  })
})
