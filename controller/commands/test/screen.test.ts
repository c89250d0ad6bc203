import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot, makeRun } from '../../../results/catalog/runs.fixture.ts'
import type { FindingRow } from '../../../results/findings/rows.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { crashNamed, failedWith, validRun } from '../../../results/store/examples.fixture.ts'
import { failureView } from './screen.ts'

test('the report of a further failure of a run is a link to its section', () => {
  const root = freshRoot()
  onTestFinished(() => rmSync(root, { recursive: true }))
  const { dir } = makeRun(root, { name: 'two-crashes' })
  const failures = [crashNamed('bad record', 1e6), crashNamed('no snapshot', 2e6)]
  writeOutcome(dir, failedWith(validRun({ ops: 8 }).outcome, ...failures))
  const reports = failures.map(({ id }) => failureView.factsOf({ dir, failureId: id } as FindingRow).report)
  const page = join(dir, 'report.html')
  expect(reports).toMatchObject([{ text: page }, { text: `${pathToFileURL(page)}#failure-${failures[1]?.id}` }])
})
