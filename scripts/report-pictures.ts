/** Takes all pictures of the README and the manual, after the commands that they show: `npm run pictures`. It needs Chromium. */

import assert from 'node:assert/strict'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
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
/** The first seed of the test that the README and docs/screens.md quote. */
const quotedSeed = 'v6-20270105790897'

/** Writes the pictures into `dir`. Throws if the report no longer shows what the page says. */
export function takePictures(dir: string): Promise<void> {
  const text = readFileSync(join(root, 'docs/reading-a-report.md'), 'utf8')
  return afterCommands(new ManualPage(text).commands(), async (page) => {
    const run = await openLatestRun(page)
    checkQuotes(text, run)
    await walkThrough(page, run, dir)
  })
}

/** The report of the README's failed test. Throws if the README or docs/screens.md misquotes its screen. */
export function takeReadmePicture(dir: string): Promise<void> {
  const readme = manualPage('README.md')
  const command = `cp docs/example/raft.* . && ${readme.command('test ./raft.yaml')} --jobs 1 --first-seed ${quotedSeed}`
  const explained = manualPage('docs/screens.md').section('## A failure').blocks('text').slice(0, 2)
  return afterCommands([{ command, exitCode: 1 }], async (page, screen) => {
    const pieces = [...readme.blocks('text'), ...explained].flatMap((block) => block.split(/[\n…]/))
    for (const piece of pieces) assert(screen.includes(piece.trim()), `the screen lacks\n${piece}\nIt is:\n${screen}`)
    await openLatestRun(page)
    await page.waitForSelector('.frames [aria-current] >> text=command.f ===')
    await screenshot(page, join(dir, 'illegal-run.png'))
  })
}

function manualPage(file: string): ManualPage {
  return new ManualPage(readFileSync(join(root, file), 'utf8'))
}

/** Returns the run's directory. */
async function openLatestRun(page: Page): Promise<string> {
  const run = realpathSync('results/runs/latest')
  await page.getByRole('link', { name: basename(run) }).click()
  await reportReady(page)
  return run
}

/** Leaves out the panel of log lines, which has the path of the temporary directory. */
function screenshot(page: Page, path: string): Promise<Buffer> {
  return page.screenshot({ path, style: '#inspector .of-logs { display: none }' })
}

type Commands = readonly Pick<ReturnType<ManualPage['commands']>[number], 'command' | 'exitCode'>[]

/** Runs the commands in a new working directory, and opens `serve` there. `screen` is what they have printed. */
async function afterCommands(commands: Commands, look: (page: Page, screen: string) => Promise<void>): Promise<void> {
  const [before, cwd] = [process.cwd(), mkdtempSync(join(tmpdir(), 'faultline-pictures-'))]
  const browser = await launchBrowser()
  const site = await serving('results/runs', 'results/campaigns', { codeOf: keptCodeOf })
  try {
    process.chdir(cwd)
    const screen = await runCommands(commands, cwd)
    const { page, complaints } = await watchedPage(browser, { viewport: { width: 1366, height: 768 } })
    await page.goto(site.serving.url)
    await look(page, screen)
    assert.deepEqual(complaints, [])
  } finally {
    process.chdir(before)
    await Promise.all([browser.close(), site.close()])
    rmSync(cwd, { recursive: true })
  }
}

/** The directory stands in for the clone. */
async function runCommands(commands: Commands, cwd: string): Promise<string> {
  writeFileSync(join(cwd, 'package.json'), '{}')
  cpSync(join(root, 'docs/example'), join(cwd, 'docs/example'), { recursive: true })
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  symlinkSync(join(root, 'controller/launch.js'), join(cwd, 'node_modules/.bin/faultline'))
  let screen = ''
  for (const { command, exitCode } of commands) {
    const result = await execa(command, { shell: true, cwd, env: { npm_config_offline: 'true' }, reject: false })
    assert.equal(result.exitCode, exitCode, `${command}\n${result.stderr}`)
    screen += result.stdout
  }
  return screen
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
  const { evidence, messages = [], outcome } = readRun(run)
  const { node, timeUs = 0 } = cluesIn(outcome)?.sources[0] ?? {}
  const { endedUs: healedUs = 0 } = evidence.find(({ endedUs = 0 }) => endedUs > timeUs) ?? {}
  const appends = messages.filter(({ from, raft }) => from === node && raft?.entries !== undefined)
  const [held, last] = [timeUs, healedUs].map((untilUs) => appends.findLast(({ sentUs }) => sentUs < untilUs))
  assert(held && last, 'the run has no append of the old leader')
  await page.waitForSelector('.frames [aria-current] >> text=respond(200, {})')
  await screenshot(page, join(dir, 'reading-headline.png'))
  await page.click('.contents >> text=Messages')
  await page.click(`.flow-row.is-departure[title^="${held.from} → ${held.to}: ${held.text}"]`)
  await page.waitForSelector('.message-details')
  await screenshot(page, join(dir, 'reading-messages.png'))
  await page.evaluate(`location.hash = 'message-${last.id}'`)
  await page.waitForSelector(`#inspector header >> text=${last.text}`)
  await page.click('.contents >> text=Nodes')
  await screenshot(page, join(dir, 'reading-logs.png'))
}

if (import.meta.main) for (const take of [takePictures, takeReadmePicture]) await take(join(root, 'docs'))
