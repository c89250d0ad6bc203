/** @module-tag slow */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { type Block, parseTranscript, printTranscript, Script } from '../raft/fixtures/script.ts'
import { runUnchecked } from '../raft/fixtures/world.ts'
import { rules } from '../raft/rules.ts'
import { bugs, rulesWith } from './index.ts'

/** The transcripts run only the core, so there is none for the bugs of the steps around it. */
const ofCore = Object.entries(bugs).filter(([, { steps }]) => steps === undefined)
const folder = new URL('transcripts/', import.meta.url)

it('every bug of the core has a transcript', () => {
  expect(readdirSync(folder).sort()).toEqual(ofCore.map(([name]) => `${name}.txt`).sort())
})

describe('a bug changes the outcome of its transcript', () => {
  it.each(ofCore)('%s', (name, bug) => {
    const path = new URL(`${name}.txt`, folder)
    const text = readFileSync(path, 'utf8')
    const blocks = parseTranscript(text)
    const right = results(blocks, rules)
    const wrong = results(blocks, rulesWith(bug))
    expect(wrong).not.toEqual(right)
    const printed = printTranscript(
      blocks.map((block, i) => ({ ...block, result: beside(right[i] ?? '', wrong[i] ?? '') })),
    )
    if (process.env.UPDATE_TRANSCRIPTS === '1') writeFileSync(path, printed)
    else expect(printed).toBe(text)
  })
})

describe('a core with a bug keeps running, so that clients can observe the damage', () => {
  it.each(ofCore)('%s', (_, bug) => {
    for (let seed = 0; seed < caseCount(150); seed++) runUnchecked(seed, rulesWith(bug))
    for (let seed = 0; seed < caseCount(16); seed++) runUnchecked(seed, rulesWith(bug), 'changes')
  })
})

function results(blocks: readonly Block[], table: typeof rules): readonly string[] {
  const script = new Script(table)
  return blocks.map((block) => script.run(block.commands))
}

/** Returns equal results once, and different ones below each other. */
function beside(right: string, wrong: string): string {
  return right === wrong ? right : `correct:\n${right}\nwith the bug:\n${wrong}`
}
