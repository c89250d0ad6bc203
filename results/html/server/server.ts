/**
 * The web interface of `faultline serve`: the runs, the campaigns with their findings, and the files of both. Run
 * directories may come from elsewhere. So an address only selects from the files that a directory has, without following
 * links, and these files cannot run scripts in the origin of the web interface.
 */
import { spawn } from 'node:child_process'
import { createReadStream, existsSync, readdirSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { type AddressInfo, isIP } from 'node:net'
import { join } from 'node:path'
import { pipeline, type Readable } from 'node:stream'
import { UsageError } from '../../../cluster/base/usage.ts'
import { listed, readRow, readRows, runsJson } from '../../catalog/run-list.ts'
import { DamagedRunError, readRun } from '../../store/load.ts'
import { olderCodeFile } from '../../store/migrations/run.ts'
import { files } from '../../store/run.ts'
import { lcovFile } from '../../text/campaign/functions.ts'
import { summaryFiles, summaryOf } from '../../text/run/of-run.ts'
import { siteFiles } from '../campaign/files.ts'
import { standalonePolicy } from '../campaign/frame.ts'
import { icon, siteStyle } from '../campaign/style.ts'
import { campaignFindingPage, campaignsPage, latestCampaigns, servedCampaignPage } from './campaigns.ts'
import { type Compared, comparePage } from './compare.ts'
import { currentFindingPage, findingsPanel } from './findings.ts'
import { framedPolicy, problemPage, type Served } from './frame.ts'
import { sendLive } from './live.ts'
import { servedReport } from './report.ts'
import { filterOf, listPage, unreportedPage } from './runs.ts'

export interface ServeOptions extends Served {
  readonly host: string
  /** The port to listen on; 0 takes a free one. */
  readonly port: number
  /** Writes the outcome of a run whose controller was killed. Does nothing if it is still running. */
  readonly judgeInterrupted?: (dir: string) => void
  /** Called with the text of each internal error. */
  readonly onProblem: (text: string) => void
}

export interface Serving {
  readonly url: string
  readonly port: number
  /** Stops the server and closes all connections. */
  close(done: () => void): void
}

/** Starts the server. Calls `done` with an error if it cannot listen, for example because the port is in use. */
export function serve(options: ServeOptions, done: (error: Error | undefined, serving?: Serving) => void): void {
  const { host, port, onProblem } = options
  // The code stays on this machine.
  const codeOf = isLoopback(host) ? options.codeOf : undefined
  const server = createServer((request, response) => {
    try {
      answer(request, response, { ...options, codeOf })
    } catch (error) {
      if (error instanceof URIError) return sendProblem(response, 400, 'This address is malformed.')
      if (error instanceof UsageError) return sendProblem(response, 409, error.message)
      // An error in one page must not stop the server.
      onProblem(error instanceof Error ? (error.stack ?? error.message) : String(error))
      sendProblem(response, 500, 'This page could not be created. The terminal shows the error.')
    }
  })
  server.once('error', done)
  server.listen(port, host, () => {
    server.off('error', done)
    server.on('error', (error) => onProblem(error.message))
    const { port: bound } = server.address() as AddressInfo // A listening TCP server always has an `AddressInfo`.
    done(undefined, {
      url: `http://${isIP(host) === 6 ? `[${host}]` : host}:${bound}/`,
      port: bound,
      close: (closed) => {
        server.close(closed)
        server.closeAllConnections()
      },
    })
  })
}

/** Whether a server on this host can only be reached from this machine. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\./.test(host)
}

function answer({ headers, method = '', url = '' }: IncomingMessage, response: ServerResponse, options: ServeOptions) {
  const { root, campaigns, onProblem } = options
  for (const [name, value] of Object.entries(commonHeaders)) response.setHeader(name, value)
  if (!isOurHost(headers.host, options.host)) {
    const why = `This server does not answer requests for the host ${headers.host}. Use localhost or an IP address.`
    return sendProblem(response, 421, why)
  }
  if (method !== 'GET' && method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD')
    return sendProblem(response, 405, 'This server answers only GET and HEAD requests.')
  }
  const [path = ''] = url.split('?', 1)
  const query = new URLSearchParams(url.slice(path.length))
  switch (path) {
    case '/': {
      const first = [...query.values()].some(Boolean) ? undefined : [latestCampaigns(campaigns), findingsPanel(options)]
      return send(response, 'text/html', listPage(root, readRows(root), query, first))
    }
    case '/compare':
      return sendComparison(response, root, query.getAll('run'))
    case '/runs.json':
      return send(response, 'application/json', runsJson(root, listed(readRows(root), filterOf(query))))
    case '/campaigns':
      return redirect(response, '/campaigns/')
    case '/campaigns/':
      return send(response, 'text/html', campaignsPage(campaigns))
    case '/assets/style.css':
      return send(response, 'text/css', siteStyle)
    case '/assets/icon.svg':
      return send(response, 'image/svg+xml', icon)
  }
  const [, finding] = /^\/findings\/(.+)/.exec(path) ?? []
  if (finding !== undefined) return sendFinding(response, currentFindingPage(options, decodeURIComponent(finding)))
  const [, kind, encoded = '', rest] = /^\/(runs|campaigns)\/([^/]+)(?:\/(.*))?$/.exec(path) ?? []
  const [name, file] = [decodeURIComponent(encoded), decodeURIComponent(rest ?? '')]
  const parent = kind === 'runs' ? root : campaigns
  const shown = kind === undefined ? [] : shownFiles(parent, name)
  if (shown.length === 0) return sendProblem(response, 404, 'There is no such page.')
  if (kind === 'runs' && file === 'live') return sendLive(join(root, name), response, onProblem)
  if (rest === undefined) return redirect(response, `/${kind}/${encoded}/`)
  const dir = join(parent, name)
  if (file === files.page && shown.includes(file)) return sendReport(response, servedReport(options, dir, query))
  if (shown.includes(file)) return sendFile(response, dir, file, onProblem)
  if (file === 'archive.tar.gz') return sendArchive(response, parent, name, onProblem)
  if (kind === 'campaigns' && ['', siteFiles.index].includes(file))
    return send(response, 'text/html', servedCampaignPage(options, name))
  if (kind === 'campaigns' && file.startsWith(`${siteFiles.folder}/`))
    return sendFinding(response, campaignFindingPage(options, { name, file }))
  if (file !== '') return sendProblem(response, 404, 'There is no such file, or it is only in the archive.')
  options.judgeInterrupted?.(dir)
  if (shownFiles(root, name).includes(files.page)) return sendReport(response, servedReport(options, dir, query))
  return send(response, 'text/html', unreportedPage(root, readRow(root, name)))
}

function sendComparison(response: ServerResponse, root: string, names: readonly string[]): void {
  const [left, right] = names
  if (left === undefined || right === undefined || names.length > 2)
    return sendProblem(response, 400, `Tick two runs to compare them. You have ticked ${names.length}.`)
  if (names.some((name) => shownFiles(root, name).length === 0))
    return sendProblem(response, 404, 'One of these runs does not exist.')
  send(response, 'text/html', comparePage(compared(root, left), compared(root, right)))
}

function compared(root: string, name: string): Compared {
  const dir = join(root, name)
  const shown = shownFiles(root, name)
  const isLinked = Object.values(files).some((file) => existsSync(join(dir, file)) && !shown.includes(file))
  try {
    const run = isLinked || readRow(root, name).state === 'damaged' ? undefined : readRun(dir)
    return { name, plan: run?.plan ?? {}, summary: run && summaryOf(run) }
  } catch (error) {
    if (error instanceof DamagedRunError) return { name, plan: {}, summary: undefined }
    throw error
  }
}

/**
 * Only requests for an IP address, for `localhost` and for the name given by `--host` are answered. Otherwise a foreign
 * web page could point its own domain name to this machine and read the responses (DNS rebinding). The port is not
 * checked, as requests may come through a tunnel.
 */
function isOurHost(header = '', bound: string): boolean {
  const name = header.toLowerCase().replace(/:\d{1,5}$/, '')
  return (
    name !== '' && (['localhost', bound.toLowerCase()].includes(name) || isIP(name.replace(/^\[(.*)\]$/, '$1')) > 0)
  )
}

const shownNames: readonly string[] = [
  ...Object.values(files),
  ...Object.values(summaryFiles),
  lcovFile,
  'campaign.json',
  'finished.jsonl',
  'regression.json',
]

/** The files of a run or a campaign that can be opened; empty if there is no such directory. */
function shownFiles(parent: string, name: string): string[] {
  const entriesOf = (dir: string) => (existsSync(dir) ? readdirSync(dir, { withFileTypes: true }) : [])
  const has = (dir: string, child: string) => entriesOf(dir).some((each) => each.name === child && each.isDirectory())
  const filesOf = (dir: string) => entriesOf(dir).flatMap((each) => (each.isFile() ? [each.name] : []))
  if (!has(parent, name)) return []
  const dir = join(parent, name)
  const logs = has(dir, 'logs') ? filesOf(join(dir, 'logs')) : []
  return [...filesOf(dir).filter((file) => shownNames.includes(file)), ...logs.map((file) => `logs/${file}`)].sort()
}

function send(response: ServerResponse, type: string, text: string): void {
  response.setHeader('content-type', `${type}; charset=utf-8`)
  response.end(text)
}

function sendProblem(response: ServerResponse, status: number, why: string): void {
  response.statusCode = status
  send(response, 'text/html', problemPage(why))
}

function redirect(response: ServerResponse, to: string): void {
  response.writeHead(308, { location: to }).end()
}

/** The picture of a failure has inline styles, which the policy of the other pages forbids. */
function sendFinding(response: ServerResponse, page: string | undefined): void {
  if (page === undefined) return sendProblem(response, 404, 'There is no such finding.')
  response.setHeader(
    'content-security-policy',
    `${standalonePolicy}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
  )
  send(response, 'text/html', page)
}

function sendReport(response: ServerResponse, report: string): void {
  response.setHeader('content-security-policy', reportPolicy)
  send(response, 'text/html', report)
}

type OnProblem = ServeOptions['onProblem']

function sendFile(response: ServerResponse, dir: string, file: string, onProblem: OnProblem): void {
  const type = /^\w+\.json$/.test(file) ? 'application/json' : 'text/plain'
  response.setHeader('content-type', `${type}; charset=utf-8`)
  response.setHeader('content-security-policy', filePolicy)
  stream(createReadStream(join(dir, file)), response, onProblem)
}

function sendArchive(response: ServerResponse, parent: string, name: string, onProblem: OnProblem): void {
  const tar = spawn('tar', ['-cz', `--exclude=${olderCodeFile}`, '-C', parent, '--', name], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  tar.on('error', (error) => onProblem(error.message))
  response.setHeader('content-type', 'application/gzip')
  response.setHeader('content-disposition', `attachment; filename*=UTF-8''${encodeURIComponent(name)}.tar.gz`)
  stream(tar.stdout, response, onProblem)
}

/** Closes the connection if reading fails, so that the client notices it. */
function stream(from: Readable, response: ServerResponse, onProblem: OnProblem): void {
  pipeline(from, response, (error) => {
    if (error && error.code !== 'ERR_STREAM_PREMATURE_CLOSE') onProblem(error.message)
  })
}

const commonHeaders = {
  'cache-control': 'no-store',
  'content-security-policy': framedPolicy,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
}

/**
 * A report contains its own script, whose hash is in its own policy. The sandbox also gives it a separate origin, so
 * that a forged report can neither read other pages nor send data anywhere.
 */
const reportPolicy =
  "sandbox allow-scripts; default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

const filePolicy = "sandbox; default-src 'none'; frame-ancestors 'none'"
