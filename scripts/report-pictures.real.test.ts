import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { browserPath } from '../results/html/browser/browser.fixture.ts'
import { takePictures } from './report-pictures.ts'

const missing = browserPath === undefined ? ' (skipped: no chromium on the PATH)' : ''

test.skipIf(browserPath === undefined)(
  `the commands and clicks of docs/reading-a-report.md give its stack and its pictures${missing}`,
  { tags: ['long'] },
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'faultline-pictures-'))
    onTestFinished(() => rmSync(dir, { recursive: true }))
    await takePictures(dir)
    const text = readFileSync(join(import.meta.dirname, '../docs/reading-a-report.md'), 'utf8')
    expect(readdirSync(dir).sort()).toEqual(text.match(/reading-\w+\.png/g)?.sort())
  },
)
