/** The first screens of a campaign's page and of a finding's report, in Chromium. */

import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { notRunReasons, type TestRow, whyTooFewResults } from '../../analysis/coverage/suite-rows.ts'
import { freshRoot, makeRun } from '../../catalog/runs.fixture.ts'
import { html } from '../../format/html.ts'
import { writeOutcome } from '../../headline/outcome-file.ts'
import { crashNamed, failedWith, illegalRun } from '../../store/examples.fixture.ts'
import { type CampaignFacts, campaignSummary } from '../../text/campaign/of-campaign.ts'
import { browserPath, launchBrowser, reportReady, watchedPage } from '../browser/browser.fixture.ts'
import { trailPanel } from '../run/panels/trail.ts'
import { writeReport } from '../write-report.ts'
import { standalone } from './frame.ts'
import { SiteWriter } from './write.ts'

const missing = browserPath === undefined ? ' (skipped: no chromium on the PATH)' : ''

describe.skipIf(browserPath === undefined)(`the first screen${missing}`, { tags: ['slow'] }, () => {
  const top = freshRoot()
  const root = join(top, 'runs')
  let browser: Browser
  beforeAll(async () => {
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser.close()
    rmSync(top, { recursive: true })
  })

  function pageOf(name: string, facts: Partial<CampaignFacts>): string {
    const dir = join(top, 'campaigns', name)
    mkdirSync(dir, { recursive: true })
    const kinds = ['partition', 'kill', 'pause', 'weather', 'clock', 'disk', 'hold', 'restart']
    const rows = [...kinds, 'power'].map((name, at) => ({ kind: 'fault', name, times: 80 - 10 * at }) as const)
    const sim = { runs: 40, operations: 9000, faults: 360, seconds: 600, faultsPerMinute: 36 }
    const earlier = [9000, 1000, 9500].map((operations, at) => ({ name: `n${at}`, exitCode: 0, runs: 40, operations }))
    const coverage = { operations: 9000, sim, rows, checkedRules: [] }
    const all = { name, system: 'kv.yaml', exitCode: 0, planned: 40, onlyCounted: 40, runs: [], coverage, earlier }
    new SiteWriter({ dir, root }).write(campaignSummary({ ...all, ...facts }), [], 'ended')
    return pathToFileURL(join(dir, 'index.html')).href
  }

  test.each([
    [1280, 800, 'light'],
    [800, 1000, 'light'],
    [390, 844, 'dark'],
  ] as const)(
    'of a pass has the four answers and a passed run, at %i by %i in %s',
    async (width, height, colorScheme) => {
      const { dir } = makeRun(root, { name: `passed-${width}`, outcome: 'valid' })
      writeReport(dir)
      const { page, complaints } = await watchedPage(browser, {
        viewport: { width, height },
        colorScheme,
        offline: true,
      })
      await page.goto(
        pageOf(`at-${width}`, { passedRuns: [{ id: 'seed 1', mode: 'sim', dir }], untestedInHost: ['read'] }),
      )
      const answers = {
        '#tested': /kv\.yaml: 40 simulated runs with 9,000 successful operations/,
        '#faults-met': /Survived 360 faults.*network partitions/s,
        '#gaps': /audit of messages checked no rule.*No power cuts.*--faults power/s,
        '#earlier .columns': /▾/,
      }
      for (const [part, text] of Object.entries(answers)) {
        const box = await page.locator(part).boundingBox()
        expect([await page.textContent(part), box!.y + box!.height <= height], part).toEqual([
          expect.stringMatching(text),
          true,
        ])
      }
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
      await page.press('#gaps summary', 'Enter')
      expect(await page.locator('#gaps li:visible').count()).toBeGreaterThan(3)
      await page.click('text=Open a passed simulated run')
      expect(await page.textContent('#outcome h1')).toBe('No anomaly found')
      expect(complaints).toEqual([])
    },
  )

  const passedTests = Array.from({ length: 150 }, (_none, at): TestRow => {
    return { kind: 'failpoint', name: `write ${at} fails`, failpoint: `write ${at}`, mode: 'sim', state: 'passed' }
  })

  test('of a suite with tests that were not reached names them, and its table begins with their reasons', async () => {
    const missed = { kind: 'scenario', mode: 'sim', state: 'not reached', why: 'no node took a snapshot' } as const
    const tests: TestRow[] = [
      ...passedTests,
      { kind: 'fault', name: 'kill', mode: 'sim', state: 'passed' },
      { ...missed, name: 'failed-compaction' },
      { ...missed, name: 'long-log' },
      { kind: 'fault', name: 'pause', mode: 'real', state: 'not run', why: notRunReasons.waiting },
    ]
    const { page, complaints } = await watchedPage(browser, { viewport: { width: 1280, height: 800 }, offline: true })
    await page.goto(pageOf('unreached', { exitCode: 2, tests, tooFewResults: whyTooFewResults(tests) ?? '' }))
    expect(await page.innerText('.verdict')).toMatch(/NOT PASSED.*tested too little.*2 of 4 tests were not reached/s)
    expect(await page.locator('#gaps li:visible b').allInnerTexts()).toEqual([
      '1 of 1 test on real processes was not run: fault pause.',
      expect.any(String),
      expect.any(String),
    ])
    expect(await page.textContent('#gaps')).toContain(
      '2 of 3 tests in simulation were not reached: failed-compaction, long-log.',
    )
    const [simulated, real] = await page.locator('details:has(.tested):has-text("The suite")').all()
    expect(await simulated!.innerText()).toMatch(
      /^The suite in simulation: 151 passed, 2 not reached.*aim\s+failed-compaction\s+not reached\s+no node took a snapshot/is,
    )
    await real!.locator('summary').click()
    expect(await real!.innerText()).toMatch(/fault pause\s+not run\s+its turn had not come/)
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(1280)
    expect(complaints).toEqual([])
  })

  test('of a narrowed pass says so in its badge, its headline and its table', async () => {
    const tests: TestRow[] = [
      { kind: 'fault', name: 'pause', mode: 'sim', state: 'passed' },
      { kind: 'fault', name: 'kill', mode: 'sim', state: 'does not apply', why: 'not in --faults' },
    ]
    const { page } = await watchedPage(browser, { offline: true })
    await page.goto(
      pageOf('narrowed', { tests, command: "npx faultline test --faults=pause --nodes 3 --set 'a=--workload'" }),
    )
    expect(await page.innerText('.verdict.tone-warn .badge')).toBe('✓ PASSED IN PART')
    expect(await page.innerText('h1')).toBe('The suite was narrowed by --faults, --nodes. No findings in kv.yaml')
    await page.click('text=The suite in simulation: 1 passed, 1 left out')
    expect(await page.innerText('.tested')).toMatch(/fault kill\s+left out\s+not in --faults/)
  })

  test('of a finding has the headings of its trail on a phone', async () => {
    const write = { node: 'n1', result: 'ok', timeUs: 1 } as const
    const copies = [{ node: 'n1', received: 'client', synced: { timeUs: 1 } }] as const
    const trail = trailPanel([{ type: 'value', value: '1', write, entries: [], toUs: 2, copies, rows: [] }], undefined)
    const { page } = await watchedPage(browser, { viewport: { width: 390, height: 844 } })
    await page.setContent(standalone({ title: '', body: html`<section class="panel">${trail}</section>` }, ''))
    expect(await page.locator('thead th:visible').allInnerTexts()).toEqual(['node', 'received', 'synced'])
  })

  test('of a report shows the finding whose link was followed, and not a worse failure of its run', async () => {
    const illegal = illegalRun({ ops: 10 }).outcome!
    const crash = {
      outcome: 'node-crash',
      title: 'Node crash: n1',
      cause: 'n1 exited',
    } as const
    const stored = makeRun(root, { name: 'both', outcome: 'illegal' })
    writeOutcome(stored.dir, failedWith(illegal, ...illegal.failures, crashNamed('boom', 9e6)))
    writeReport(stored.dir)
    const seen = {
      campaign: 'b',
      since: 'b',
      status: 'new',
      hits: 1,
      runs: 40,
      groups: {},
      workloads: [],
      bugs: {},
    } as const
    const row = { ...seen, ...crash, signature: 'raft-kv/node-crash/boom', dir: stored.dir }
    const { page } = await watchedPage(browser, { offline: true })
    await page.goto(pageOf('failed', { exitCode: 1, findings: [row] }))
    const [card, coverage] = await Promise.all(
      ['.finding', '.overview'].map((part) => page.locator(part).boundingBox()),
    )
    expect(card!.y).toBeLessThan(coverage!.y)
    await page.click('.finding >> text=report')
    await page.waitForURL(/#failure-boom$/)
    await reportReady(page)
    expect(await page.locator('h1:visible').allTextContents()).toEqual(['Node crash: n1'])
    expect(await page.innerText('.other-failure')).toMatch(
      /Repeat this run.*faultline shrink both --root \S+ --finding raft-kv\/node-crash\/boom/s,
    )
    expect(await page.textContent('#moment-panel')).toContain('9.000 s, when n1 crashed')
    await page.evaluate("location.hash = 't=1&failure=failure-boom'")
    await page.click('.contents >> text=Faults')
    await page.waitForURL(/#t=1&tab=faults&failure=failure-boom$/)
    await page.reload()
    await reportReady(page)
    expect(await page.locator('h1:visible').allTextContents()).toEqual(['Node crash: n1'])
    await page.click('.contents >> text=Outcome')
    await page.click('.other-failure .evidence > .note a')
    await page.waitForSelector('#outcome h1:has-text("Stale read")')
    await reportReady(page)
    expect(await page.textContent('#moment-panel')).not.toContain('when n1 crashed')
    await page.click('#problems a')
    expect(await page.locator('h1:visible').allTextContents()).toEqual(['Node crash: n1'])
    expect(await page.textContent('#moment-panel')).toContain('9.000 s, when n1 crashed')
  })
})
