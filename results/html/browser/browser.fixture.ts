/** Starts a real browser, and pages that record errors and warnings. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core'

/** Path of the installed Chromium; `undefined` if there is none on the PATH. */
export const browserPath = (process.env.PATH ?? '')
  .split(delimiter)
  .flatMap((folder) => ['chromium', 'chromium-browser', 'google-chrome'].map((name) => join(folder, name)))
  .find((path) => existsSync(path))

export function launchBrowser(): Promise<Browser> {
  if (browserPath === undefined) throw new Error('there is no chromium on the PATH')
  return chromium.launch({
    executablePath: browserPath,
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-extensions',
      '--no-first-run',
      // Each context is a window, and loading the popups of its address bar took half of the time of most tests.
      '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup',
    ],
  })
}

export interface WatchedPage {
  readonly page: Page
  /** Messages of the console, and uncaught errors. */
  readonly complaints: string[]
}

/** Opens an empty page. Tests share it where they can, as a new one takes longer than loading a report. */
export async function watchedPage(browser: Browser, options: BrowserContextOptions = {}): Promise<WatchedPage> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 1000 }, colorScheme: 'light', ...options })
  const complaints: string[] = []
  page.on('console', (message) => complaints.push(`${message.type()}: ${message.text()}`))
  page.on('pageerror', (error) => complaints.push(`error: ${error.stack ?? error.message}`))
  return { page, complaints }
}

/** Waits until the page of a report is drawn. */
export async function reportReady(page: Page): Promise<void> {
  await page.waitForSelector('html[data-drawn=yes]', { timeout: 30_000 })
}
