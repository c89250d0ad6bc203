/** The cause of a stall on the page, in Chromium. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import { afterAll, describe, expect, test } from 'vitest'
import { browserPath, launchBrowser, reportReady, watchedPage } from './browser.fixture.ts'

const root = join(import.meta.dirname, '..', '..', '..')
const dir = mkdtempSync(join(tmpdir(), 'faultline-clues-'))
afterAll(() => rmSync(dir, { recursive: true, force: true }))
const missing = browserPath === undefined ? ' (skipped: no chromium on the PATH)' : ''

describe.skipIf(browserPath === undefined)(`the first screen of a report${missing}`, { tags: ['slow'] }, () => {
  test('names the loop of a stall, opens the diagram there, and leads to the code that sent it', async () => {
    const plan = JSON.parse(
      readFileSync(join(root, 'calibration/streaming/plans/compacted-position-refused.json'), 'utf8'),
    )
    writeFileSync(join(dir, 'plan.json'), JSON.stringify(plan))
    const command = ['controller/launch.js', 'simulate', '--plan', join(dir, 'plan.json'), '--root', join(dir, 'runs')]
    await execa(process.execPath, command, { cwd: root, reject: false })
    const browser = await launchBrowser()
    try {
      const { page, complaints } = await watchedPage(browser, { offline: true })
      await page.goto(pathToFileURL(join(dir, 'runs', readdirSync(join(dir, 'runs'))[0]!, 'report.html')).href)
      await reportReady(page)
      expect(await page.textContent('#cause')).toMatch(
        /^Cause\. From .* appends after entry \d+, and n\d kept refusing them\./,
      )
      const box = await page.locator('#clues').boundingBox()
      expect(box!.y + box!.height).toBeLessThan(700)
      expect(await page.locator('.flow-scroller .flow-row.is-quoted').count()).toBe(2)

      expect(await page.isVisible('#circumstances li')).toBe(false)
      await page.click('#circumstances summary')
      expect(await page.textContent('#circumstances li')).toContain('entries applied')

      await page.click('#clues a >> nth=1')
      await page.waitForSelector('.message-details section:first-child[data-type=append-reply]')
      expect(await page.textContent('.message-details section')).toMatch(
        /Sent from transmit \(calibration\/streaming\/store\/transport.ts:\d+\) ← .*"success": false/s,
      )
      expect(complaints).toEqual([])
    } finally {
      await browser.close()
    }
  })
})
