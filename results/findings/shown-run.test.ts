import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot } from '../catalog/runs.fixture.ts'
import { writeOutcome } from '../headline/outcome-file.ts'
import { crashNamed, failedWith, validRun } from '../store/examples.fixture.ts'
import { files } from '../store/run.ts'
import type { Example, Finding } from './finding.ts'
import { withoutHits } from './findings.ts'
import { shownRunOf } from './shown-run.ts'

/** The fingerprint of its code, the day on which it ran, and whether it lacks its trail. */
type Run = readonly [code: string | undefined, day: number, lacksTrail?: true]

test.each<[string, Run, Run | undefined, boolean, string]>([
  ['the newest failure has edited code', ['old', 1], ['new', 2], true, 'newest'],
  ['the shrunk reproducer has the same code', ['new', 1], ['new', 2], true, 'reproducer'],
  ['the reproducer has the same code, and is no smaller', ['new', 1], ['new', 2], false, 'newest'],
  ['the reproducer was made later from the kept code', ['old', 3], ['new', 2], true, 'newest'],
  ['the reproducer was made after a further edit', ['newer', 3], ['new', 2], true, 'reproducer'],
  ['the reproducer has the same code, and is later', ['new', 3], ['new', 2], false, 'reproducer'],
  ['the shrunk reproducer lacks its trail', ['new', 3, true], ['new', 2], true, 'newest'],
  ['the newest run lacks its trail', ['new', 1], ['new', 2, true], false, 'reproducer'],
  ['the code is unknown', [undefined, 1], [undefined, 2], true, 'newest'],
  ['the newest run is removed', ['old', 1], undefined, true, 'reproducer'],
])('the run that describes a finding if %s', (_title, reproducer, newest, isShrunk, expected) => {
  const root = freshRoot()
  onTestFinished(() => rmSync(root, { recursive: true }))
  const { environment, outcome, plan } = validRun()
  const stored = (run: string, facts: Run | undefined): Example => {
    if (facts) {
      const [codeFingerprint, day, lacksTrail] = facts
      const own = { ...environment, codeFingerprint, startedAt: `2027-01-0${day}T00:00:00.000Z` }
      const clues = { quoted: [], sources: [], ...(!lacksTrail && { trail: [] }) }
      mkdirSync(join(root, run))
      const crash = { ...crashNamed('boom', 1), origin: { kind: 'unknown', facts: [], clues } } as const
      writeOutcome(join(root, run), failedWith(outcome, crash))
      writeFileSync(join(root, run, files.plan), JSON.stringify(plan))
      writeFileSync(join(root, run, files.environment), JSON.stringify(own))
    }
    return { mode: 'sim', cause: '', run }
  }
  const finding: Finding = {
    signature: 'x/stuck',
    outcome: 'stuck',
    sightings: [{ ...withoutHits({ campaign: 'first', runs: 1 }, 'new'), hits: 1, failedCode: 'old' }],
    example: { ...stored('reproducer', reproducer), isShrunk },
    recent: [stored('newest', newest)],
  }
  expect(shownRunOf(finding, root).run).toBe(expected)
})
