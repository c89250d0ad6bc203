/** The cause and the trail on the page, in Chromium. */
import { mkdtempSync, rmSync } from 'node:fs'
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
    const report = await reportOf('streaming/plans/compacted-position-refused')
    const browser = await launchBrowser()
    try {
      const { page, complaints } = await watchedPage(browser, { offline: true })
      await page.goto(report)
      await reportReady(page)
      expect(await page.textContent('#cause')).toMatch(
        /^Facts\. From .* appends after entry \d+, and n\d kept refusing them\./,
      )
      const box = await page.locator('#outcome .trail').boundingBox()
      expect(box!.y + box!.height).toBeLessThan(700)
      expect(await page.locator('.flow-scroller .flow-row.is-quoted').count()).toBe(2)

      expect(await page.isVisible('#circumstances li')).toBe(false)
      await page.click('#circumstances summary')
      expect(await page.textContent('#circumstances li')).toContain('entries applied')

      await page
        .locator('#outcome .trail a', { hasText: /success:false.*repeated/ })
        .first()
        .click()
      await page.waitForSelector('.message-details section:first-child[data-type=append-reply]')
      expect(await page.textContent('.message-details section')).toMatch(
        /Sent from transmit \(calibration\/streaming\/store\/transport.ts:\d+\) ← .*"success": false/s,
      )
      expect(complaints).toEqual([])
    } finally {
      await browser.close()
    }
  })

  test('has the whole trail of a value, whose rows and cells open their messages', async () => {
    const report = await reportOf('pipelined/plans/leader-counts-unsynced-entries')
    const browser = await launchBrowser()
    try {
      const { page, complaints } = await watchedPage(browser, { offline: true, viewport: { width: 1280, height: 800 } })
      await page.goto(report)
      await reportReady(page)
      const trail = page.locator('#outcome .trail')
      const box = await trail.boundingBox()
      expect(box!.y + box!.height).toBeLessThan(800)
      expect(await trail.getByRole('rowheader').count()).toBe(3)
      for (const part of ['td', 'li']) expect(await trail.locator(`${part} a`).count()).toBeGreaterThan(0)
      // The page puts a fragment into its address only if it has that message.
      for (const link of await trail.locator('a').all()) {
        await link.click()
        expect(await page.evaluate('location.hash')).toBe(await link.getAttribute('href'))
        await page.waitForSelector('.message-details section')
      }
      await page.setViewportSize({ width: 375, height: 700 })
      expect(await trail.evaluate((each) => each.scrollWidth - each.clientWidth)).toBe(0)
      expect(complaints).toEqual([])
    } finally {
      await browser.close()
    }
  })
})

/** Simulates a plan of the calibration, and returns the address of its report. */
async function reportOf(plan: string): Promise<string> {
  const runs = join(dir, plan)
  const command = ['controller/launch.js', 'simulate', '--plan', `calibration/${plan}.json`, '--root', runs]
  await execa(process.execPath, command, { cwd: root, reject: false })
  return pathToFileURL(join(runs, 'latest', 'report.html')).href
}
