/**
 * Histories that are not part of the project, in the folder that FAULTLINE_DATA names. Without them, each of their tests
 * still exists and is reported as skipped.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

export const data = process.env.FAULTLINE_DATA ?? join(import.meta.dirname, '../../shared/data')
export const isAbsent = !existsSync(data)
/** For the title of a suite, where the summary finds it. */
export const needsData = '(needs the recorded histories in FAULTLINE_DATA)'

const fileCounts = {
  'porcupine/etcd': 50,
  'porcupine/kv': 4,
  'knossos/cas-register/good': 8,
  'knossos/cas-register/bad': 3,
}

/** The paths of the files in a folder of the data. */
export function recordedFiles(folder: keyof typeof fileCounts): readonly string[] {
  const path = join(data, folder)
  return recordedCases(folder, fileCounts[folder], () => readdirSync(path).map((name) => join(path, name)))
}

/** Cases that the data lists, or as many placeholders if it is absent. Throws if the data has another number. */
export function recordedCases(name: string, count: number, read: () => readonly string[]): readonly string[] {
  if (isAbsent) return Array.from({ length: count }, (_, at) => `${name} ${at + 1}`)
  const cases = read()
  if (cases.length !== count)
    throw new Error(`${name} in ${data} has ${cases.length} cases, but the tests expect ${count}`)
  return cases
}
