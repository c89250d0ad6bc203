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
const viewport = { width: 1366, height: 768 }
const missing = browserPath === undefined ? ' (skipped: no chromium on the PATH)' : ''

describe.skipIf(browserPath === undefined)(`the first screen of a report${missing}`, { tags: ['slow'] }, () => {
  test('names the loop of a stall, opens the diagram there, and leads to the code that sent it', async () => {
    const report = await reportOf('streaming/plans/compacted-position-refused')
    const browser = await launchBrowser()
    try {
      const { page, complaints } = await watchedPage(browser, { offline: true, viewport })
      await page.goto(report)
      await reportReady(page)
      expect(await page.textContent('#cause')).toMatch(
        /^Facts\. Between .* appends after entry \d+, and n\d kept refusing them\./,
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
      expect(await page.textContent('.message-details section')).toContain('"success": false')
      expect(await page.textContent('.frames')).toMatch(/transmit calibration\/streaming\/store\/transport.ts:\d+← /)
      expect(complaints).toEqual([])
    } finally {
      await browser.close()
    }
  })

  test('has the wrong operation and the whole trail, whose rows show their details beside it', async () => {
    const report = await reportOf('pipelined/plans/leader-counts-unsynced-entries')
    const browser = await launchBrowser()
    try {
      const { page, complaints } = await watchedPage(browser, { offline: true, viewport })
      await page.goto(report)
      await reportReady(page)
      const trail = page.locator('#outcome .trail')
      const expectInView = async (...parts: string[]) => {
        for (const part of parts) {
          const { y, height } = (await page.locator(part).boundingBox())!
          expect([y >= 0, y + height <= viewport.height + 1, await page.isVisible(part)], part).toEqual([
            true,
            true,
            true,
          ])
        }
      }
      await expectInView('#outcome h1', '#outcome .row.wrong', '#outcome .trail')
      expect(await page.innerText('body')).not.toMatch(/\d\.\d{4}/)
      expect(await trail.getByRole('rowheader').count()).toBe(3)
      for (const part of ['td', 'li']) expect(await trail.locator(`${part} a`).count()).toBeGreaterThan(0)
      await page.keyboard.press('Home')
      for (const row of await trail.locator('li a').all()) {
        expect(await row.evaluate((each) => each.matches(':focus[aria-current]'))).toBe(true)
        expect(await page.textContent('#inspector header')).toContain(await row.locator('div > span').textContent())
        const hasMessage = (await row.getAttribute('href'))!.startsWith('#message-')
        await expectInView('#outcome .trail', '.of-nodes', '.of-logs', ...(hasMessage ? ['.of-message'] : []))
        await page.keyboard.press('ArrowDown')
      }
      for (const link of await trail.locator('td a').all()) {
        await link.click()
        await page.waitForURL(`${report}${await link.getAttribute('href')}&tab=outcome`)
        await expectInView('#outcome .trail', '.of-message')
      }

      // Enter keeps the focus in view, both on a row and on the way to another panel.
      const row = trail.locator('li a[href^="#message-"]').first()
      await row.press('Enter')
      await expectInView('.trail :focus[aria-current]', '.of-message')
      await page.waitForURL(/#row=\d+$/)
      await page.reload()
      await reportReady(page)
      expect(await row.getAttribute('aria-current')).toBe('true')
      await page.getByText('Show in the diagram').press('Enter')
      await expectInView('.flow-scroller:focus', `${await row.getAttribute('href')}.is-selected`)
      await page.goBack()
      await trail.waitFor()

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
