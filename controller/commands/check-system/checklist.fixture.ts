/** A checklist whose lines a test can read. */
import { stripVTControlCharacters } from 'node:util'
import { Checklist } from './checklist.ts'

export function recordingChecklist(): { readonly checklist: Checklist; readonly lines: string[] } {
  const lines: string[] = []
  return { lines, checklist: new Checklist((line) => lines.push(stripVTControlCharacters(line))) }
}
