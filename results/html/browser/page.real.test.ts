/** Reports in Chromium: a simulated run from the command line, and generated runs with up to 100,000 ops. */

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { timestamp } from '../../format/figures.ts'
import { bigRun } from '../../store/big-run.fixture.ts'
import { withFurther } from '../../store/examples.fixture.ts'
import { ruleFailure } from '../../store/failure.ts'
import { readRun } from '../../store/load.ts'
import { migratedMessage } from '../../store/migrations/messages.ts'
import { matchedOperations } from '../../store/operations.ts'
import { reportHtml } from '../run/page.ts'
import { browserPath, launchBrowser, reportReady, watchedPage } from './browser.fixture.ts'

const root = join(import.meta.dirname, '..', '..', '..')
const missing = browserPath === undefined ? ' (skipped: no chromium on the PATH)' : ''

describe.skipIf(browserPath === undefined)(`a report in a browser${missing}`, { tags: ['slow'] }, () => {
  let dir: string
  let browser: Browser
  let page: Page
  let complaints: string[] = []

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'faultline-page-'))
    browser = await launchBrowser()
    const watched = await watchedPage(browser, { offline: true })
    page = watched.page
    complaints = watched.complaints
    page.on('request', (request) => {
      if (!request.isNavigationRequest()) complaints.push(`request: ${request.url()}`)
    })
  })
  afterAll(async () => {
    await browser.close()
    rmSync(dir, { recursive: true, force: true })
  })
  afterEach(() => expect(complaints.splice(0)).toEqual([]))

  async function open(file: string, hash = '#explorer-panel'): Promise<void> {
    await page.goto('about:blank') // Otherwise the browser would not load the same file again.
    await page.goto(pathToFileURL(file).href + hash)
    await reportReady(page)
  }

  /** Simulates a plan with the command line and returns the path of its report. */
  async function simulated(name: string, args: readonly string[]): Promise<string> {
    const runs = join(dir, name)
    const command = ['controller/launch.js', 'simulate', ...args, '--root', runs]
    await execa(process.execPath, command, { cwd: root, reject: false })
    const [run = ''] = existsSync(runs) ? readdirSync(runs) : []
    return join(runs, run, 'report.html')
  }

  function written(name: string, html: string): string {
    const file = join(dir, name)
    writeFileSync(file, html)
    return file
  }

  const tab = (name: string): Promise<void> => page.locator('.contents').getByText(name).click()
  const detail = (): Promise<string> => page.locator('.details').innerText()
  const shown = (): Promise<string> => page.locator('.tools output').innerText()
  const times = (): Promise<string> => page.locator('.ends').innerText()

  describe('of an illegal run', () => {
    let file: string
    beforeAll(async () => {
      file = await simulated('illegal', ['--plan', 'regressions/bug-leader-local-read.json'])
    })

    test('the message diagram opens at the failure, moves in time, and shows the body of a message', async () => {
      await open(file, '#messages')
      const [selected, details] = [page.locator('.flow-row.is-selected'), page.locator('.message-details')]
      const heartbeats = page.locator('.flow-row', { hasText: 'heartbeat prev' })
      const opening = await selected.innerText()
      await page.getByRole('button', { name: 'Previous election' }).click()
      await expect.poll(() => selected.innerText()).toContain('vote for me?')
      expect(await details.innerText()).toContain('"type": "vote-request"')
      expect(await heartbeats.count()).toBe(0)
      await page.getByRole('searchbox', { name: 'Filter the messages' }).fill('heartbeat')
      await page.getByRole('button', { name: 'Heartbeats' }).focus()
      await page.keyboard.press('h')
      await heartbeats.first().click()
      await expect.poll(() => details.innerText()).toContain('"entries": []')
      await page.keyboard.press('0')
      await expect.poll(() => selected.innerText()).toBe(opening)
      await open(file, '#message-0')
      expect(await selected.getAttribute('id')).toBe('message-0')
    })

    test('a click chooses its message also while the diagram is still scrolling', async () => {
      await open(file, '#messages')
      const [selected, status] = [page.locator('.flow-row.is-selected'), page.locator('.flow-status')]
      const [opening, before] = [await selected.innerText(), await status.innerText()]
      await selected.hover()
      await page.mouse.down()
      await page.locator('.flow-scroller').evaluate((scroller) => scroller.scrollBy(0, -100))
      await expect.poll(() => status.innerText()).not.toBe(before)
      await page.mouse.up()
      await expect.poll(() => selected.innerText()).not.toBe(opening)
    })

    test('a message or an op moves all panels, and the URL keeps the moment', async () => {
      await open(file, '#messages')
      const panels = () =>
        Promise.all(['.flow-row.is-selected', '#moment .raft', '.ends'].map((part) => page.locator(part).textContent()))
      const opening = await panels()
      await page.locator('.flow-scroller').press('Home')
      await page.keyboard.press('e')
      await page.waitForURL(/#message-\d+$/)
      for (const [at, text] of opening.entries()) await expect.poll(async () => (await panels())[at]).not.toBe(text)
      const election = (await panels()).slice(0, 2)
      expect(election[1]).toContain('candidate')
      await page.getByRole('link', { name: 'Faults' }).click()
      await open(file, new URL(page.url()).hash)
      expect((await panels()).slice(0, 2)).toEqual(election)
      await tab('History')
      await page.locator('.tools .op-number').last().click()
      await expect.poll(async () => (await panels())[0]).toMatch(/anomaly|op \d|served/)
      expect(await page.locator('#moment .raft .is-leader').count()).toBe(2)
      await page.goBack()
      await expect.poll(async () => (await panels()).slice(0, 2)).toEqual(election)
      await page.getByRole('button', { name: 'Reset' }).click()
      await expect.poll(panels).toEqual(opening)
    })

    test.each([390, 800, 1280])(
      'works by keyboard at %i px, and a reload keeps the tab and the moment',
      async (width) => {
        onTestFinished(() => page.setViewportSize({ width: 1280, height: 1000 }))
        await page.setViewportSize({ width, height: 800 })
        await open(file, '')
        const [row, inspector] = [page.locator('.picture .wrong a'), page.locator('#inspector')]
        expect(await page.locator('.picture .copy small').textContent()).toMatch(/^[^…]+ after only/)
        await row.press('Enter')
        await page.keyboard.press('Tab')
        const responseUs = Math.max(
          ...readRun(dirname(file)).outcome!.failures[0]!.anomaly!.core.map(({ returnUs = 0 }) => returnUs),
        )
        expect(await page.locator('#inspector:focus header').innerText()).toContain(timestamp(responseUs))
        await page.keyboard.press('Escape')
        expect(await page.locator('.picture :focus[aria-current]').count()).toBe(1)
        expect(await inspector.isVisible()).toBe(width === 1280)
        await page.locator('.contents').getByText('Faults').press('Enter')
        const moment = await inspector.locator('header').textContent()
        await page.reload()
        await reportReady(page)
        expect(await page.locator('#faults:focus').isVisible()).toBe(true)
        expect(await inspector.locator('header').textContent()).toBe(moment)
        expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width)
      },
    )

    test('a broken rule opens with its entry marked in each log', async () => {
      const run = readRun(dirname(file))
      const invariant = { name: 'log-matching', node: 'n2', timeUs: 500_000, term: 1, index: 1, sentence: 'it broke' }
      await open(written('rule.html', reportHtml(withFurther(run, ruleFailure(invariant)))), '#moment-panel')
      expect(await page.locator('.rule.is-chosen').innerText()).toBe('A rule broke at 0.500 s: it broke.')
      expect(await page.locator('#moment .index.is-marked').innerText()).toBe('1')
      expect(await page.locator('#moment .raft .is-held.is-marked').count()).toBe(run.plan.system.nodes)
    })

    test('shows outcome, core and proof, and links to the ops of the anomaly', async () => {
      await open(file, '')
      expect(await page.locator('#outcome').innerText()).toContain('ILLEGAL')
      expect(await page.locator('.proof').innerText()).toMatch(/step by step[\s\S]*expected .*, got /)
      const core = await page.locator('.picture .core .says').allInnerTexts()
      await tab('History')
      const links = page.locator('.tools .op-number')
      expect(await links.allInnerTexts()).toEqual(core.map((_, at) => String(at + 1)))
      for (const [at, text] of core.entries()) {
        await links.nth(at).click()
        await expect.poll(detail).toContain(text)
        expect(await page.locator('.op.selected').innerText()).toContain(`${at + 1} ·`)
      }
      const around = await times()
      await page.getByLabel('whole run').click()
      await expect.poll(times).not.toBe(around)
      await links.last().click()
      await expect.poll(times).toBe(around)
      await tab('Nodes')
      expect(await page.locator('#moment').innerText()).toMatch(/when operation #\d+ ended/)
      const [row = ''] = await page.locator('#moment tbody tr', { hasText: 'leader' }).allInnerTexts()
      expect(row).toMatch(/^n\d\tleader of term \d+\nisolated\n/)
    })

    test('has an address for each op, which selects it in a new page and in an open one', async () => {
      await open(file)
      await page.locator('.op.core').first().click()
      const hash = await page.evaluate(() => location.hash)
      expect(hash).toMatch(/^#op=\d+$/)
      const selected = await detail()
      await page.evaluate(() => location.assign('#op=999999999'))
      await expect.poll(() => page.locator('.details').count()).toBe(0)
      // Earlier versions wrote the time range into the address, too.
      await open(file, `${hash}&from=1&to=2`)
      expect(await detail()).toBe(selected)
      await open(file, '#op=<img src=x>')
      expect(await page.locator('.details, img').count()).toBe(0)
    })

    test('shows outcome, core, proof and faults without JavaScript', async () => {
      const plain = await watchedPage(browser, { javaScriptEnabled: false })
      await plain.page.goto(pathToFileURL(file).href)
      for (const part of ['#outcome h1', '.picture .bar', '.proof li', '#faults tbody tr'])
        expect(await plain.page.locator(part).first().isVisible()).toBe(true)
      expect(await plain.page.locator('#explorer').innerText()).toContain('needs JavaScript')
      await plain.page.close()
    })

    test('has dark colours in dark mode, and is printed on white', async () => {
      await page.emulateMedia({ colorScheme: 'dark' })
      await open(file)
      const ground = await page.evaluate(() => getComputedStyle(document.body).backgroundColor)
      expect(ground).toBe('rgb(18, 20, 23)')
      await page.emulateMedia({ media: 'print' })
      expect(await page.evaluate(() => getComputedStyle(document.body).color)).toBe('rgb(29, 32, 36)')
      expect((await page.pdf({ format: 'A4' })).byteLength).toBeGreaterThan(50_000)
      await page.emulateMedia({ media: null, colorScheme: 'light' })
    })
  })

  test('of a valid run shows the whole run and no anomaly', async () => {
    await open(written('valid.html', reportHtml(bigRun(1_200, { keys: 5 }))), '')
    expect(await page.locator('#outcome').innerText()).toContain('PASSED')
    expect(await page.locator('.tools .op-number').count()).toBe(0)
    expect(await page.locator('.op[href]').count()).toBe(1_200)
    await page.locator('.repeat button').click()
    for (const text of ['Copied', 'Copy']) await page.waitForSelector(`.repeat button:text-is("${text}")`)
  })

  test('shows a node that is still down when the run ends as down', async () => {
    const death = { timeUs: 1, type: 'node-dead', node: 'n1', wanted: true, how: 'SIGKILL' } as const
    await open(written('down.html', reportHtml({ ...bigRun(10), events: [death] })), '#moment-panel')
    expect(await page.locator('#moment tbody td').first().innerText()).toBe('down (SIGKILL)')
  })

  test('shows the state of a node by the time of sending, although a message was held or left late', async () => {
    const sent = (sentS: number, from: string, term: number, text: string, receivedS = sentS) => {
      const [sentUs, receivedUs] = [sentS * 1e6, receivedS * 1e6]
      const to = from === 'n1' ? 'n3' : 'n1'
      return migratedMessage({ from, to, term, text, type: '', body: { entries: [{ term }] }, sentUs, receivedUs })
    }
    const messages = [
      sent(2, 'n1', 8, 'vote for me? last 9/5'),
      sent(2.1, 'n1', 8, 'append 10 prev 9/5 commit 9'),
      sent(2.2, 'n3', 8, 'append ok match 10'),
      sent(1, 'n3', 5, 'heartbeat prev 9/5 commit 9', 2.3),
      sent(2.4, 'n1', 8, 'vote for me? last 9/5'),
    ]
    const file = written('held.html', reportHtml({ ...bigRun(300), events: [], messages }))
    const valuesAt = async (seconds: number): Promise<string[]> => {
      await open(file, `#t=${seconds}`)
      const rows = await page.locator('#moment .raft-node .raft-values').allInnerTexts()
      return rows.map((text) => text.replace(/\s+/g, ' '))
    }
    expect((await valuesAt(1.5))[2]).toMatch(/^n3 leader 5 .* seen 500 ms earlier$/)
    const [n1, , n3] = await valuesAt(2.5)
    expect([n1, n3]).toEqual([expect.stringMatching(/^n1 leader 8 n1 9 /), expect.stringMatching(/^n3 follower 8 /)])
    expect(await page.locator('#moment .raft .is-absent').count()).toBe(0)
  })

  test('of 100,000 ops can be searched and zoomed', { tags: ['long'] }, async () => {
    await open(written('big.html', reportHtml(bigRun(100_000, { stale: true }))))
    await page.getByLabel('whole run').click()
    await expect.poll(shown).toBe('100,000 of 100,000 operations in this range, the first 2,000 are drawn')
    const whole = await times()
    const chart = (await page.locator('.chart .u-over').boundingBox())!
    await page.mouse.move(chart.x + 200, chart.y + 50)
    await page.mouse.down()
    await page.mouse.move(chart.x + 210, chart.y + 50)
    await page.mouse.up()
    const chosen = await times()
    expect(chosen).not.toBe(whole)
    await page.getByLabel('zoom in').click()
    await page.getByLabel('later').click()
    await expect.poll(times).not.toBe(chosen)
    await page.getByLabel('search operations').fill('99999 WRITE')
    await expect.poll(shown).toBe('1 of 1 matches in this range')
    expect(await page.locator('.op[href]').allInnerTexts()).toEqual([expect.stringMatching(/^write 99999/)])
  })

  describe('of 10,000 ops, the first of them late', () => {
    const valid = bigRun(10_000)
    const history = valid.history.map((event) => ({ ...event, timeUs: event.timeUs + 2_000_000 }))
    const operations = matchedOperations(history)
    let file: string
    beforeAll(() => {
      file = written('late.html', reportHtml({ ...valid, history, operations }))
    })

    test('first shows a time in which all ops are drawn', async () => {
      await open(file)
      expect(await shown()).toBe('2,000 of 10,000 operations in this range')
      expect(await times()).toMatch(/^2\.000/)
      expect(await page.locator('.op[href]').count()).toBe(2_000)
    })

    test('a link to an op shows it, in a new page and in an open one', async () => {
      const [one, other] = [operations[7_000]!, operations[9_000]!].map(({ invocation }) => `#op=${invocation.index}`)
      const isSeen = () =>
        page.locator('.op.selected').evaluate((bar) => {
          const { top, bottom, width } = bar.getBoundingClientRect()
          return top >= 0 && bottom <= innerHeight && width > 20
        })
      await open(file, one)
      await expect.poll(isSeen).toBe(true)
      await page.getByLabel('whole run').click()
      await page.getByLabel('search operations').fill('no such op')
      await page.evaluate((hash) => {
        scrollTo(0, 0)
        location.assign(hash!)
      }, other)
      await expect.poll(isSeen).toBe(true)
      expect(await page.locator('.op.selected').getAttribute('href')).toBe(other)
    })

    test('a search finds whole names, and keeps the chosen time if it can', async () => {
      await open(file)
      const chosen = await times()
      const search = page.getByLabel('search operations')
      const first = operations.slice(0, 2_000).map(({ invocation }) => invocation)
      for (const [text, matches] of [
        ['k1', first.filter(({ key }) => key === 'k1')],
        ['C1 n2', first.filter(({ client, node }) => client === 1 && node === 'n2')],
        ['#0', first.slice(0, 1)],
        ['rit', first.filter(({ f }) => f === 'write')],
      ] as const) {
        await search.fill(text)
        await expect
          .poll(shown)
          .toMatch(new RegExp(`^${matches.length.toLocaleString('en')} of [\\d,]+ matches in this range$`))
        expect(await times()).toBe(chosen)
      }
      await search.fill(`#${operations[7_000]!.invocation.index}`)
      await expect.poll(shown).toBe('1 of 1 matches in this range')
      expect(await times()).not.toBe(chosen)
      await search.fill('')
      await expect.poll(times).toBe(chosen)
    })

    test('the chosen time stays within the chart', async () => {
      await open(file)
      await page.getByLabel('whole run').click()
      const sides = (part: string) =>
        page.locator(part).evaluate((element) => {
          const { left, right } = element.getBoundingClientRect()
          return [Math.round(left), Math.round(right)]
        })
      await expect.poll(() => sides('.u-select')).toEqual(await sides('.u-over'))
    })
  })

  test('lists the logs of all nodes by time, filters them, and fits a phone', async () => {
    const run = bigRun(300, { keys: 3, stale: true })
    mkdirSync(join(dir, 'logs'))
    const early = Array.from({ length: 30 }, (_, at) => `09:59:58.${100 + at} starting\n`).join('')
    writeFileSync(join(dir, 'logs/n1.log'), `${early}09:59:59.1 one\n09:59:59.3 three ${'x'.repeat(300)}\n`)
    writeFileSync(join(dir, 'logs/n2.log'), '09:59:59.2 two <img src=x>\n')
    const outcome = { ...run.outcome!, clientsBeganAt: '2026-12-23T10:00:00.000Z' }
    await open(
      written('logs.html', reportHtml({ ...run, dir, outcome, files: ['logs/n1.log', 'logs/n2.log'] })),
      '#logs-panel',
    )
    const nodes = () => page.locator('#logs .line b').allInnerTexts()
    expect((await nodes()).slice(-3)).toEqual(['n1', 'n2', 'n1'])
    await page.locator('#logs').getByText('Show 13 earlier lines').click()
    await expect.poll(nodes).toHaveLength(33)
    await page.locator('#logs .line', { hasText: 'two' }).click()
    await page.waitForURL(/#log=31$/)
    expect(await page.locator('#moment').textContent()).toContain('At -0.800 s, when n2 logged')
    expect(await nodes()).toHaveLength(33)
    await page.setViewportSize({ width: 390, height: 800 })
    await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(390)
    await tab('Logs')
    const isOnTop = (line: Element): boolean => {
      const { left, top } = line.getBoundingClientRect()
      return line.contains(document.elementFromPoint(left + 20, top + 5))
    }
    expect(await page.locator('#logs .is-chosen').evaluate(isOnTop)).toBe(true)
    await page.locator('#inspector').evaluate((inspector) => inspector.scrollTo(0, inspector.scrollHeight))
    expect(await page.locator('#inspector .moment').evaluate(isOnTop)).toBe(true)
    await page.setViewportSize({ width: 1280, height: 1000 })
    await page.getByRole('button', { name: 'n2' }).click()
    await expect.poll(nodes).toEqual(['n2'])
    await page.getByRole('button', { name: 'all nodes' }).click()
    await page.getByLabel('filter log lines').fill('THREE')
    await expect.poll(nodes).toEqual(['n1'])
  })

  test('cannot be changed by markup or code in the texts of a run', async () => {
    const attack = '</script><img src=x onerror="document.title=1"><!-- \u2028 $1 $& {{x}}'
    const run = bigRun(300, { keys: 3 })
    const history = run.history.map((event) => ({ ...event, key: event.key + attack, error: attack, node: attack }))
    await open(written('attack.html', reportHtml({ ...run, name: attack, operations: matchedOperations(history) })))
    await page.getByLabel('search operations').fill('#0')
    await page.locator('.op[href]').last().click()
    expect(await detail()).toContain('<img')
    expect(await page.locator('img').count()).toBe(0)
  })
})
