/**
 * The links from a run's report to its findings and its campaign. A report is written before its run is assigned to a
 * finding, so the links are added to the finished page. That needs no history, and works for any stored report.
 * The patterns match only our own markup, because the strings of a run are escaped.
 */
import { unescape as unescapeUrl } from 'node:querystring'
import { html } from '../../format/html.ts'

export interface ReportLink {
  readonly href: string
  readonly text: string
}

const navigation = /<nav id="belongs-to".*?<\/nav>/s

/** The id of a failure's section. A link with it opens the report with that failure. */
export function anchorOf(failureId: string): string {
  return `failure-${failureId}`
}

export function campaignLink(href: string, name: string): ReportLink {
  return { href, text: `Campaign ${name}` }
}

/** The name of the campaign to which a stored report links. */
export function linkedCampaign(report: string): string | undefined {
  const [, name] = /([^/"]+)\/index\.html"/.exec(navigation.exec(report)?.[0] ?? '') ?? []
  return name && unescapeUrl(name)
}

/** Replaces the links at the top of a report. */
export function withLinks(report: string, links: readonly ReportLink[]): string {
  if (links.length === 0) return withNavigation(report, '')
  const anchors = links.map(({ href, text }) => html`<a href="${href}">${text}</a>`)
  const style = 'display: flex; flex-wrap: wrap; gap: 4px 20px'
  return withNavigation(
    report,
    html`<nav id="belongs-to" aria-label="Related pages" style="${style}"><b>faultline</b>${anchors}</nav>`.markup,
  )
}

/** Gives a regenerated report the links of the page that it replaces. */
export function withLinksKept({ report, replaced }: { report: string; replaced: string }): string {
  return withNavigation(report, navigation.exec(replaced)?.[0] ?? '')
}

function withNavigation(report: string, markup: string): string {
  return report.replace(navigation, '').replace(/<main[^>]*>/, (start) => start + markup)
}

/** The page's script links to the logs. */
const plainLogs = '<style>a[href^="logs/"] { pointer-events: none; color: inherit; text-decoration: none }</style>'

/** Turns the links to the files of the run into plain text, for a copy that does not have these files. */
export function withoutFileLinks(report: string): string {
  return report.replace(/<main.*?<\/main>/s, (main) => main.replace(/<a href="[^"#:]+">(.*?)<\/a>/g, '$1') + plainLogs)
}
