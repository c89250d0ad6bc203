/** The web interface in Chromium. */
// @module-tag slow

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { freshRoot, makeRun } from '../../catalog/runs.fixture.ts'
import { storeFindings, withFailures } from '../../findings/findings.fixture.ts'
import { lockDirectory } from '../../store/disk.ts'
import { illegalRun } from '../../store/examples.fixture.ts'
import { writeCampaignSummaries } from '../../text/campaign/campaign-files.ts'
import { junitXml } from '../../text/formats/junit.ts'
import { browserPath, launchBrowser, reportReady, type WatchedPage, watchedPage } from '../browser/browser.fixture.ts'
import { reportHtml } from '../run/page.ts'
import { type Site, serving } from './serving.fixture.ts'

const missing = browserPath === undefined ? ' (skipped: no chromium on the PATH)' : ''
const script = '<script>document.title="taken"</script>'

describe.skipIf(browserPath === undefined)(`in a browser${missing}`, () => {
  let root = ''
  let campaigns = ''
  let site: Site
  let browser: Browser
  let withScript: WatchedPage
  let withoutScript: WatchedPage
  beforeAll(async () => {
    root = freshRoot()
    campaigns = freshRoot()
    makeRun(root, { name: 'calm', outcome: 'valid', system: 'etcd', startedAt: '2026-02-01T10:00:00.000Z' })
    const { dir } = makeRun(root, { name: 'broken', outcome: 'illegal', cause: script, seed: script, bug: script })
    writeFileSync(join(dir, 'report.html'), reportHtml(illegalRun({ ops: 400 })))
    const campaign = join(campaigns, 'night')
    mkdirSync(campaign)
    const run = {
      id: 'register none 1',
      group: 'register none',
      outcome: 'illegal',
      title: script,
      cause: script,
      seconds: 3,
      repeat: 'npx faultline run',
    } as const
    const runs = [{ ...run, dir: join(root, 'broken') }]
    writeCampaignSummaries(campaign, {
      name: 'night',
      command: 'npx faultline nightly',
      mode: 'real',
      exitCode: 1,
      findings: [],
      runs: runs.map(withFailures),
      planned: 1,
    })
    site = await serving(root, campaigns)
    browser = await launchBrowser()
    withScript = await watchedPage(browser)
    withoutScript = await watchedPage(browser, { javaScriptEnabled: false })
  })
  afterAll(async () => {
    await browser.close()
    await site.close()
    rmSync(root, { recursive: true })
    rmSync(campaigns, { recursive: true })
  })
  afterEach(() => {
    for (const { complaints } of [withScript, withoutScript]) expect(complaints.splice(0)).toEqual([])
    expect(site.problems).toEqual([])
  })

  async function open(path: string, { hasScript = true } = {}): Promise<Page> {
    const { page } = hasScript ? withScript : withoutScript
    await page.goto(site.serving.url + path)
    return page
  }

  const names = (page: Page): Promise<string[]> => page.locator('td:first-child > a').allInnerTexts()

  test('runs are searched, filtered by outcome and sorted by clicks', async () => {
    const page = await open('')
    await expect.poll(() => names(page)).toEqual(['calm', 'broken'])
    await page.getByLabel('search').fill('illegal')
    await page.getByText('Search', { exact: true }).click()
    await expect.poll(() => names(page)).toEqual(['broken'])
    await open('')
    await page.locator('.chips').getByText('passed').click()
    await expect.poll(() => names(page)).toEqual(['calm'])
    await open('')
    await page.locator('th').getByText('name').click()
    await expect.poll(() => names(page)).toEqual(['calm', 'broken'])
    await page.locator('th').getByText('name').click()
    await expect.poll(() => names(page)).toEqual(['broken', 'calm'])
  })

  test('the first screen has last night, five findings with their systems, and the filter of the runs', async () => {
    const sighting = {
      campaign: 'night',
      status: 'new',
      hits: 1,
      runs: 9,
      groups: {},
      workloads: [],
      bugs: {},
    } as const
    const finding = { outcome: 'illegal', sightings: [sighting], example: { mode: 'sim', cause: '' } } as const
    storeFindings(
      root,
      ['a', 'b', 'c', 'd', 'e'].map((system) => ({ ...finding, signature: `${system}/illegal/stale-read` })),
    )
    onTestFinished(() => rmSync(join(root, 'findings.json')))
    await withScript.page.setViewportSize({ width: 1280, height: 900 })
    const page = await open('')
    expect(await page.locator('.panel').first().innerText()).toMatch(/^✕ FAILED.*Last nightly campaign: night/s)
    expect(new Set(await page.locator('.finding h2').allInnerTexts()).size).toBe(5)
    const search = await page.getByLabel('search').boundingBox()
    expect(search!.y + search!.height).toBeLessThan(900)
  })

  test('the chip "failed" filters the runs, and the link of a report leads back to that filter', async () => {
    const page = await open('')
    await page.getByRole('link', { name: 'failed 1' }).click()
    await page.getByRole('link', { name: 'broken' }).click()
    await reportReady(page)
    await page.getByRole('link', { name: 'findings and runs' }).click()
    await page.waitForURL(/\/\?outcome=failed$/)
    await expect.poll(() => names(page)).toEqual(['broken'])
  })

  test.each([390, 800, 1280])('the lists fit %i px, and are filtered and compared by keyboard', async (width) => {
    const name = '20270105-204651-append-append-no-prev-check-v6-20270105748107'
    const { dir } = makeRun(root, {
      name,
      outcome: 'valid',
      faults: ['crash-point', 'partition', 'weather'],
      bug: 'append-no-prev-check',
    })
    onTestFinished(() => rmSync(dir, { recursive: true }))
    await withScript.page.setViewportSize({ width, height: 800 })
    for (const path of ['campaigns/', 'campaigns/night/', '']) {
      const page = await open(path)
      const overflows =
        "[document.documentElement, ...document.querySelectorAll('.wide')].some((each) => each.scrollWidth > each.clientWidth)"
      expect(await page.evaluate(overflows), path).toBe(false)
    }
    const { page } = withScript
    expect((await page.getByRole('link', { name }).boundingBox())?.height).toBeLessThan(40)
    await page.getByRole('link', { name: 'raft-kv 2' }).press('Enter')
    await expect.poll(() => names(page)).toHaveLength(2)
    for (const box of await page.getByRole('checkbox').all()) await box.press('Space')
    await page.getByText('Compare two').press('Enter')
    await page.waitForSelector('text=Two runs compared')
  })

  test('at 1280 px, the list has room for a long title, and breaks a path only at its slashes', async () => {
    const { dir } = makeRun(root, { name: 'far', outcome: 'valid', system: 'documentation/example/raft.yaml' })
    onTestFinished(() => rmSync(dir, { recursive: true }))
    await withScript.page.setViewportSize({ width: 1280, height: 800 })
    const page = await open('?q=far')
    expect((await page.locator('td > div').boundingBox())?.width).toBeGreaterThan(350)
    const linesOfParts = `[...document.querySelector('[data-name=system]').childNodes]
      .filter((node) => node.data)
      .map((node) => { const range = new Range(); range.selectNode(node); return range.getClientRects().length })`
    expect(await page.evaluate(linesOfParts)).toEqual([1, 1, 1])
  })

  test('a running campaign reloads with its sections as the reader left them, and has Copy buttons', async () => {
    onTestFinished(lockDirectory(join(campaigns, 'night')) ?? (() => {}))
    const page = await open('campaigns/night/')
    await page.locator('td summary').click()
    await page.waitForEvent('load')
    await page.getByRole('button', { name: 'Copy' }).click()
    await page.waitForSelector('text=Copied')
    await page.goto('about:blank')
  })

  test('a report works although it is sandboxed in a separate origin', async () => {
    const page = await open('runs/broken/')
    await reportReady(page)
    expect(await page.evaluate('origin')).toBe('null')
    await page.getByRole('link', { name: 'History' }).click()
    await page.locator('.op-number[href]').first().click()
    await page.waitForURL(/#op=\d+/)
  })

  const withoutClipboard = "Object.defineProperty(navigator, 'clipboard', { value: undefined })"
  const withoutCommand = 'document.execCommand = () => false'
  test.each([
    ['', 'Copied'],
    [withoutClipboard, 'Copied'],
    [`${withoutClipboard}; ${withoutCommand}`, 'Press Ctrl+C'],
  ])(
    'the copy button of a report copies the command, or selects it if the browser forbids that (%j)',
    async (before, label) => {
      const page = await open('runs/broken/report.html')
      await reportReady(page)
      await page.evaluate(before)
      const command = await page.locator('.repeat pre').last().innerText()
      await page.locator('.repeat button').last().click()
      await expect.poll(() => page.locator('.repeat button').last().innerText()).toBe(label)
      if (label !== 'Copied') await page.keyboard.press('Control+C')
      await page.getByRole('link', { name: 'History' }).click()
      const search = page.getByLabel('search operations')
      await search.focus()
      await page.keyboard.press('Control+V')
      await expect.poll(() => search.inputValue()).toBe(command)
      // Changes the clipboard, so that the next case cannot pass with this one's content.
      await search.fill('another text')
      await page.keyboard.press('Control+A')
      await page.keyboard.press('Control+C')
    },
  )

  test('the list links to the campaigns, and a campaign to its runs, without JavaScript', async () => {
    const page = await open('', { hasScript: false })
    await page.getByText('campaigns', { exact: true }).click()
    await expect.poll(() => page.locator('h1').innerText()).toBe('1 campaign')
    await page.locator('td').getByText('night', { exact: true }).click()
    await expect.poll(() => page.locator('.verdict').innerText()).toMatch(/✕ FAILED\s+nightly night/)
    await expect.poll(() => page.locator('td .badge').allInnerTexts()).toEqual(['✕\nILLEGAL'])
    await expect.poll(() => page.locator('td summary').getByText(script).count()).toBe(1)
    await page.getByText('register none 1').click()
    await expect.poll(() => page.url()).toMatch(/\/runs\/broken\/$/)
  })

  test('each outcome has a word and a symbol in light and in dark mode', async () => {
    const grounds: string[] = []
    const page = await open('')
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme })
      grounds.push(await page.evaluate<string>('getComputedStyle(document.body).backgroundColor'))
      const outcomes = await page.locator('td .badge').allInnerTexts()
      expect(outcomes.map((text) => text.replace(/\s+/g, ' '))).toEqual(['✓ PASSED', '✕ ILLEGAL'])
    }
    expect(grounds[0]).not.toBe(grounds[1])
  })

  test('a JUnit file with markup and control characters in its texts is well-formed XML', async () => {
    const page = await open('')
    const unsafe = `${script}]]>&"'\0\u001b\ud800\ufffe é`
    const cases = [{ name: unsafe, group: unsafe, outcome: 'illegal', title: unsafe, details: [unsafe] }] as const
    const xml = junitXml(unsafe, [{ name: unsafe, cases }])
    const found = await page.evaluate(`(() => {
      const parsed = new DOMParser().parseFromString(${JSON.stringify(xml)}, 'text/xml')
      const failure = parsed.querySelector('failure')
      return [parsed.querySelectorAll('parsererror, script').length, failure?.getAttribute('message'), failure?.textContent]
    })()`)
    const shown = `${script}]]>&"'␀␛�� é`
    expect(found).toEqual([0, shown, `${shown}\n${shown}`])
  })
})
