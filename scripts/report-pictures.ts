/** Takes all pictures of the README and the manual, after the commands that they show: `npm run pictures`. It needs Chromium. */

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { execa } from 'execa'
import type { Page } from 'playwright-core'
import { keptCodeOf } from '../controller/run/simulate/kept-code/excerpts.ts'
import { launchBrowser, reportReady, watchedPage } from '../results/html/browser/browser.fixture.ts'
import { serving } from '../results/html/server/serving.fixture.ts'
import { cluesIn } from '../results/store/failure.ts'
import { readRun } from '../results/store/load.ts'
import { ManualPage } from './manual-page.ts'

const root = join(import.meta.dirname, '..')

/** Writes the pictures into `dir`. Throws if the report no longer shows what the page says. */
export function takePictures(dir: string): Promise<void> {
  const text = readFileSync(join(root, 'docs/reading-a-report.md'), 'utf8')
  return afterCommands(new ManualPage(text).commands(), async (page) => {
    const run = realpathSync('results/runs/latest')
    await page.getByRole('link', { name: basename(run) }).click()
    await reportReady(page)
    checkQuotes(text, run)
    await walkThrough(page, run, dir)
  })
}

/** The pages of the README's first campaign. It runs on real processes, so they differ each time. */
export function takeReadmePictures(dir: string): Promise<void> {
  const commands = new ManualPage(readFileSync(join(root, 'README.md'), 'utf8')).commands()
  const first = commands.find(({ command }) => command.startsWith('npx faultline campaign'))
  assert(first, 'the README has no campaign')
  return afterCommands([{ ...first, exitCode: 1 }], async (page) => {
    await openNewestCampaign(page)
    await page.screenshot({ path: join(dir, 'campaign.png') })
    await page.locator('.finding').getByRole('link', { name: 'report', exact: true }).first().click()
    await reportReady(page)
    await page.locator('.is-shown .trail li a[href^="#message-"]').last().click()
    await page.screenshot({ path: join(dir, 'illegal-run.png') })
  })
}

/** The last of three passed campaigns, for docs/nightly.md. */
export function takePassedPicture(dir: string): Promise<void> {
  const commands = [1, 11, 21].map((seed) => ({
    command: `npx faultline simulate --runs 10 --first-seed v6-${seed}`,
    exitCode: 0,
  }))
  return afterCommands(commands, async (page) => {
    await openNewestCampaign(page)
    const { y = 0, height = 0 } = (await page.locator('.overview').boundingBox()) ?? {}
    await page.screenshot({ path: join(dir, 'passed.png'), clip: { x: 0, y: 0, width: 1366, height: y + height + 8 } })
  })
}

async function openNewestCampaign(page: Page): Promise<void> {
  await page.click('.top >> text=campaigns')
  await page.click('td a')
  await page.waitForSelector('.overview')
}

type Commands = readonly Pick<ReturnType<ManualPage['commands']>[number], 'command' | 'exitCode'>[]

/** Runs the commands in a new working directory, and opens `serve` there. */
async function afterCommands(commands: Commands, look: (page: Page) => Promise<void>): Promise<void> {
  const [before, cwd] = [process.cwd(), mkdtempSync(join(tmpdir(), 'faultline-pictures-'))]
  const browser = await launchBrowser()
  const site = await serving('results/runs', 'results/campaigns', { codeOf: keptCodeOf })
  try {
    process.chdir(cwd)
    await runCommands(commands, cwd)
    const { page, complaints } = await watchedPage(browser, { viewport: { width: 1366, height: 768 } })
    await page.goto(site.serving.url)
    await look(page)
    assert.deepEqual(complaints, [])
  } finally {
    process.chdir(before)
    await Promise.all([browser.close(), site.close()])
    rmSync(cwd, { recursive: true })
  }
}

/** The directory stands in for the clone. */
async function runCommands(commands: Commands, cwd: string): Promise<void> {
  writeFileSync(join(cwd, 'package.json'), '{}')
  symlinkSync(join(root, 'docs'), join(cwd, 'docs'))
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  symlinkSync(join(root, 'controller/launch.js'), join(cwd, 'node_modules/.bin/faultline'))
  for (const { command, exitCode } of commands) {
    const result = await execa(command, { shell: true, cwd, env: { npm_config_offline: 'true' }, reject: false })
    assert.equal(result.exitCode, exitCode, `${command}\n${result.stderr}`)
  }
}

/** The blocks of the numbered steps quote this run. */
function checkQuotes(text: string, run: string): void {
  const report = readFileSync(join(run, 'report.txt'), 'utf8')
  const steps = text
    .split(/^(?=## )/m)
    .filter((section) => /^## \d/.test(section))
    .join('')
  for (const [, quote = ''] of steps.matchAll(/```text\n(.*?)```/gs))
    assert(report.includes(quote), `the report lacks\n${quote}\nIt is:\n${report}`)
}

async function walkThrough(page: Page, run: string, dir: string): Promise<void> {
  const { messages = [], outcome } = readRun(run)
  const { node, timeUs = 0 } = cluesIn(outcome)?.sources[0] ?? {}
  const appends = messages.filter(({ raft }) => raft?.entries !== undefined)
  const held = appends.findLast(({ from, sentUs }) => from === node && sentUs < timeUs)
  const replacing = appends.find(
    ({ to, receivedUs, sentUs }) => to === node && receivedUs !== undefined && sentUs >= timeUs,
  )
  assert(held && replacing, 'the run has no append of the old leader, or none of the new one')
  await page.waitForSelector('.frames [aria-current] >> text=respond(200, {})')
  await page.screenshot({ path: join(dir, 'reading-headline.png') })
  await page.click('.contents >> text=Messages')
  await page.click(`.flow-row.is-departure[title^="${held.from} → ${held.to}: ${held.text}"]`)
  await page.waitForSelector('.message-details')
  await page.screenshot({ path: join(dir, 'reading-messages.png') })
  await page.evaluate(`location.hash = 'message-${replacing.id}'`)
  await page.waitForSelector(`#inspector >> text=from ${replacing.from} reached ${replacing.to}`)
  await page.click('.contents >> text=Nodes')
  await page.screenshot({ path: join(dir, 'reading-logs.png') })
}

if (import.meta.main)
  for (const take of [takePictures, takeReadmePictures, takePassedPicture]) await take(join(root, 'docs'))
