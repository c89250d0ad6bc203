/**
 * Stops a simulation in the user's own code, and waits for a debugger. Virtual time stands still meanwhile.
 *
 * Each statement of that code gets a breakpoint, and the first hit removes them all. Stepping there would take minutes: a
 * callback runs thousands of statements of Node.js first, and V8 cannot blackbox the scripts in the snapshot of Node.js.
 */
import type Inspector from 'node:inspector'
import type { Clock } from '../../../base/clock.ts'
import type { Inspection } from '../../../interfaces/runtime.ts'
import { builtin } from './internals.ts'
import { isInPackage, pathOfUrl } from './own-code.ts'
import { Process } from './process.ts'
import { outside } from './replace.ts'
import { codeOf, SourceMaps } from './source-maps.ts'

type Position = Inspector.Debugger.ScriptPosition
type Script = Inspector.Debugger.ScriptParsedEventDataType

export class DebuggerStop {
  isReached = false
  readonly #inspector = builtin<typeof Inspector>('node:inspector')
  /** A session in this thread responds at once. */
  readonly #session = new this.#inspector.Session()
  readonly #clock: Clock
  readonly #inspection: Inspection
  readonly #setWatched: (isWatched: boolean) => void
  readonly #breakpointIds: string[] = []
  /** By URL, because each start of a node loads its ES modules again. */
  readonly #statements = new Map<string, readonly Position[]>()
  #isConnected = false
  #isActive = false

  /** `setWatched` switches the watchdog for endless loops. */
  constructor(clock: Clock, inspection: Inspection, setWatched: (isWatched: boolean) => void) {
    this.#clock = clock
    this.#inspection = inspection
    this.#setWatched = setWatched
    Process.beforeCallback = (self) => {
      if (this.#isDue(self) === this.#isActive) return
      this.#isActive = !this.#isActive
      if (!this.#isConnected) outside(() => this.#connect(self))
      this.#session.post('Debugger.setBreakpointsActive', { active: this.#isActive })
    }
  }

  close(): void {
    Process.beforeCallback = undefined
    this.#session.disconnect()
    this.#inspector.close()
  }

  #isDue(self: Process | undefined): boolean {
    const { from, node, untilUs } = this.#inspection
    if (self?.options.program === undefined || (node !== undefined && self.machine.id !== node)) return false
    if (self.options.program.go) {
      self.refuse('no debugger can attach to a simulated Go program', 'add log lines, and replay without --inspect')
      return false
    }
    const nowUs = this.#clock.monotonicUs()
    return nowUs === from.timeUs ? self.callbacks >= from.number : nowUs > from.timeUs && nowUs <= untilUs
  }

  #connect(self: Process): void {
    const session = this.#session
    this.#isConnected = true
    session.on('Debugger.scriptParsed', ({ params }) => this.isReached || outside(() => this.#breakIn(params, self)))
    session.on('Debugger.paused', () => this.#onPaused())
    session.on('Debugger.resumed', () => this.#setWatched(true))
    session.connect()
    session.post('Debugger.enable')
  }

  #breakIn(script: Script, self: Process): void {
    const { scriptId, url } = script
    this.#setWatched(false)
    const statements = this.#statements.getOrInsertComputed(url, () => ownStatements(this.#session, script, self))
    for (const position of statements) {
      this.#session.post('Debugger.setBreakpoint', { location: { ...position, scriptId } }, (error, result) => {
        if (!error) this.#breakpointIds.push(result.breakpointId)
      })
    }
    this.#setWatched(true)
  }

  /** Also called at each breakpoint and step of the user's debugger. */
  #onPaused(): void {
    this.#setWatched(false)
    if (this.isReached) return
    if (!this.#isDue(Process.current)) return this.#session.post('Debugger.resume')
    this.isReached = true
    Process.beforeCallback = undefined
    for (const breakpointId of this.#breakpointIds) this.#session.post('Debugger.removeBreakpoint', { breakpointId })
    // Otherwise a `debugger` statement would still pause after the user has switched breakpoints off.
    this.#session.post('Debugger.setBreakpointsActive', { active: false })
    outside(() => this.#inspector.open(this.#inspection.port, '127.0.0.1'))
    this.#inspector.waitForDebugger()
  }
}

/** The user's code is in the files that programs have opened, apart from packages and the helpers of compilers. */
function ownStatements(
  session: Inspector.Session,
  { scriptId, url }: Script,
  { machine, options }: Process,
): Position[] {
  const file = pathOfUrl(url)
  // The store itself may be a package.
  const [ownPackage = ''] = /^.*\/node_modules\/(@[^/]+\/)?[^/]+(?=\/)/.exec(options.program?.script ?? '') ?? []
  const isOwn = (path: string): boolean => !isInPackage(path.replace(`${ownPackage}/`, '/'))
  if (!machine.files.opened.has(file) || !isOwn(file)) return []
  const lines = codeOf(file).split('\n')
  const maps = new SourceMaps()
  return breakPositions(session, scriptId).filter(({ columnNumber, lineNumber }, at, all) => {
    const previous = all[at - 1]
    const between = lines[lineNumber]?.slice(previous?.columnNumber, columnNumber) ?? ''
    // Further calls within one statement would only double the number of breakpoints.
    if (previous?.lineNumber === lineNumber && !/[{;]|=>/.test(between)) return false
    const source = maps.original({ file, line: lineNumber + 1, column: columnNumber + 1 })
    return source !== undefined && isOwn(source.file)
  })
}

/** V8 returns at most 1,000 positions at a time. */
function breakPositions(session: Inspector.Session, scriptId: string): Position[] {
  const positions: Position[] = []
  for (let known = -1; positions.length > known;) {
    known = positions.length
    const last = positions.at(-1) ?? { lineNumber: 0, columnNumber: -1 }
    const start = { scriptId, lineNumber: last.lineNumber, columnNumber: last.columnNumber + 1 }
    session.post('Debugger.getPossibleBreakpoints', { start }, (error, result) => {
      for (const { lineNumber, columnNumber = 0 } of error ? [] : result.locations) {
        // V8 moves a start beyond the end of its line back to that end.
        if (lineNumber > last.lineNumber || columnNumber > last.columnNumber)
          positions.push({ lineNumber, columnNumber })
      }
    })
  }
  return positions
}
