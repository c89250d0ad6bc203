/** The bugs that have false fixes, in the order of their layers. */
import { brokenRules } from './broken-rules.ts'
import { crashes } from './crashes.ts'
import { lostWrites } from './lost-writes.ts'
import type { Bug } from './project.ts'
import { stalls } from './stalls.ts'
import { wrongReads } from './wrong-reads.ts'

export const bugs: readonly Bug[] = [...wrongReads, ...lostWrites, ...brokenRules, ...crashes, ...stalls]
