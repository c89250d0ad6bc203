/** Runs the commands of docs/reading-a-report.md, and takes its pictures again: `npm run pictures`. It needs Chromium. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import type { Page } from 'playwright-core'
import { launchBrowser, reportReady, watchedPage } from '../results/html/browser/browser.fixture.ts'
import { readRun } from '../results/store/load.ts'
import { ManualPage } from './manual-page.ts'

const root = join(import.meta.dirname, '..')

/** Writes the pictures into `dir`. Throws if the report no longer shows what the page says. */
export async function takePictures(dir: string): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-pictures-'))
  const browser = await launchBrowser()
  try {
    const text = readFileSync(join(root, 'docs/reading-a-report.md'), 'utf8')
    await runCommands(text, cwd)
    const run = join(cwd, 'results/runs/latest')
    const { page, complaints } = await watchedPage(browser, { viewport: { width: 1200, height: 1000 } })
    await page.goto(pathToFileURL(join(run, 'report.html')).href)
    await reportReady(page)
    checkQuotes(text, run)
    await walkThrough(page, run, dir)
    assert.deepEqual(complaints, [])
  } finally {
    await browser.close()
    rmSync(cwd, { recursive: true })
  }
}

/** The directory stands in for the clone. */
async function runCommands(text: string, cwd: string): Promise<void> {
  writeFileSync(join(cwd, 'package.json'), '{}')
  symlinkSync(join(root, 'docs'), join(cwd, 'docs'))
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  symlinkSync(join(root, 'controller/launch.js'), join(cwd, 'node_modules/.bin/faultline'))
  for (const { command, exitCode } of new ManualPage(text).commands()) {
    const result = await execa(command, { shell: true, cwd, env: { npm_config_offline: 'true' }, reject: false })
    assert.equal(result.exitCode, exitCode, `${command}\n${result.stderr}`)
  }
}

/** The blocks of the numbered steps quote this run. */
function checkQuotes(text: string, run: string): void {
  const report = readFileSync(join(run, 'report.txt'), 'utf8')
  const [steps = ''] = text.split('\n## The five views')
  for (const [, quote = ''] of steps.matchAll(/```text\n(.*?)```/gs))
    assert(report.includes(quote), `the report lacks\n${quote}\nIt is:\n${report}`)
}

async function walkThrough(page: Page, run: string, dir: string): Promise<void> {
  const { messages = [], outcome } = readRun(run)
  const { node, timeUs = 0 } = outcome?.clues?.sources[0] ?? {}
  const appends = messages.filter(({ raft, sentUs }) => raft?.entries !== undefined && sentUs >= timeUs)
  const held = appends.find(({ from }) => from === node)
  const replacing = appends.find(({ to, receivedUs }) => to === node && receivedUs !== undefined)
  assert(held && replacing, 'the run has no append of the old leader, or none of the new one')
  await capture(
    page,
    { from: '#outcome', until: '#outcome details:not(#circumstances)' },
    join(dir, 'reading-headline.png'),
  )
  await page.click(`.flow-row.is-departure[title^="${held.from} → ${held.to}: ${held.text}"]`)
  await page.waitForSelector('.message-details .stack')
  await capture(page, { from: '#messages', until: '#moment-panel' }, join(dir, 'reading-messages.png'))
  await page.evaluate(`location.hash = 'message-${replacing.id}'`)
  await page.waitForSelector(`#moment >> text=from ${replacing.from} reached ${replacing.to}`)
  await capture(page, { from: '#moment-panel', until: '#moment table' }, join(dir, 'reading-logs.png'))
}

/** From the top of one element to the top of another. */
async function capture(page: Page, { from, until }: { from: string; until: string }, path: string): Promise<void> {
  await page.evaluate('scrollTo(0, 0)')
  const [first, next] = [await page.locator(from).boundingBox(), await page.locator(until).first().boundingBox()]
  assert(first && next, `the page lacks ${from} or ${until}`)
  await page.screenshot({ path, fullPage: true, clip: { ...first, height: next.y - first.y } })
}

if (import.meta.main) await takePictures(join(root, 'docs'))
