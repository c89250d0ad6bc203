/**
 * Explains illegal histories from other projects and compares the sentences with a golden file, whose contents were
 * reviewed by hand. Also tests the size of the cores. `UPDATE_GOLDEN=1` writes the file again; review its diff.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { kvCheckInput } from '../api/check-input.ts'
import { diagnose } from '../api/diagnose.ts'
import { check } from '../check/check.ts'
import { readHistory } from '../formats/index.ts'

const data = process.env.FAULTLINE_DATA ?? join(import.meta.dirname, '../../../shared/data')
const isAbsent = !existsSync(data)
if (isAbsent) console.log(`skipped: no recorded histories at ${data}; set FAULTLINE_DATA to their folder`)
const golden = join(import.meta.dirname, '../fixtures', 'recorded-sentences.txt')

const folders = ['porcupine/etcd', 'porcupine/kv', 'knossos/cas-register/bad']

function explained(file: string) {
  const { events, model, initial } = readHistory(readFileSync(file, 'utf8'))
  const input = kvCheckInput(model, initial, events)
  const illegal = check(input.model, input.operations).partitions.find(({ verdict }) => verdict === 'illegal')
  if (illegal === undefined) return undefined
  const { core, confirmed, kind, text } = diagnose(input, illegal)
  return { name: basename(file), size: core.length, confirmed, line: `${basename(file)}: ${kind}\n  ${text}\n` }
}

describe.skipIf(isAbsent)('illegal histories from other projects (skipped if FAULTLINE_DATA has none)', () => {
  const found = isAbsent
    ? []
    : folders
        .flatMap((folder) => readdirSync(join(data, folder)).map((name) => join(data, folder, name)))
        .flatMap((file) => explained(file) ?? [])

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
