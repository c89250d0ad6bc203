/**
 * Finds where a program has caught the error of a disk call. It changes neither the error nor the program.
 *
 * - A thrown error reaches the innermost `catch` around the calls on its stack. The syntax of their scripts shows that one.
 * - An error that has rejected a promise stops at the last `await` or `.catch` that got it, and rejected no other promise.
 *
 * The site is unknown if that code is not the program's own, or if the error is only passed to a callback or a listener.
 */
import Inspector from 'node:inspector'
import { promiseHooks } from 'node:v8'
import type { SourceLine } from '../../../interfaces/stacks.ts'
import { binding, builtin } from './internals.ts'
import { ownCode } from './own-code.ts'
import { Process } from './process.ts'
import { outside } from './replace.ts'
import { callSites, laterCallSites, positionOf, type UserFrames } from './user-frames.ts'

type Site = () => SourceLine | undefined

/** The parts of acorn's nodes that matter here. `block` and `handler` are those of a `try`. */
interface Syntax {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly loc: { readonly start: { readonly line: number; readonly column: number } }
  readonly block?: Syntax
  readonly handler?: Syntax | null
}

/** The hooks of Node.js and native functions such as `then` lie above the code that waits for a promise. */
const reactionDepth = 5
const rejected = 2
const unknown: Site = () => undefined

export class CatchSites {
  readonly #frames: UserFrames
  /** By error. */
  readonly #sites = new Map<unknown, Site>()
  /** By the promise that `await` or `then` has made. */
  readonly #reactions = new WeakMap<object, { readonly awaited: object; readonly callers: () => NodeJS.CallSite[] }>()
  /** The hook comes before a promise has its result, so that is read later. */
  #lastSettled: object | undefined
  /** By the hash of their scripts. */
  readonly #trees = new Map<string, Syntax | undefined>()
  readonly close: () => void

  constructor(frames: UserFrames) {
    this.#frames = frames
    const init = (promise: object, awaited: object | undefined): void => {
      const { disk, failpoints } = Process.current?.machine ?? {}
      if (awaited && (failpoints || disk?.isBroken))
        this.#reactions.set(promise, { awaited, callers: laterCallSites(init, reactionDepth) })
    }
    const stop = promiseHooks.createHook({
      init,
      before: (promise) => this.#reacting(promise),
      settled: (promise) => this.#settling(promise),
    })
    this.close = () => stop()
  }

  /** Must be called where the error is made. The returned function is slow, and belongs after the run. */
  follow(error: Error, isThrown: boolean): Site {
    const callers = isThrown ? callSites() : []
    this.#sites.set(error, () => this.#catchAround(callers))
    return () => {
      this.#settling(undefined)
      return outside(this.#sites.get(error) ?? unknown)
    }
  }

  #settling(promise: object | undefined): void {
    if (this.#sites.size === 0) return
    if (this.#lastSettled) this.#moveError(this.#lastSettled, unknown)
    this.#lastSettled = promise
  }

  #reacting(promise: object): void {
    const reaction = this.#sites.size > 0 ? this.#reactions.get(promise) : undefined
    if (reaction === undefined) return
    this.#settling(undefined)
    this.#moveError(reaction.awaited, () => {
      const caller = reaction.callers().find((site) => !/^$|^node:internal\/promise_hooks$/.test(fileOf(site)))
      return caller && this.#frames.at(positionOf(caller))
    })
  }

  /** Does nothing unless a followed error has rejected this promise. */
  #moveError(promise: object, site: Site): void {
    const [state, reason] = binding<{ getPromiseDetails(of: object): unknown[] }>('util').getPromiseDetails(promise)
    if (state === rejected && this.#sites.has(reason)) this.#sites.set(reason, site)
  }

  #catchAround(sites: readonly NodeJS.CallSite[]): SourceLine | undefined {
    const callers = sites.filter((site) => fileOf(site) !== '' && !site.isAsync())
    // The simulator has thrown the error.
    for (const site of callers.slice(callers.findIndex((each) => !ownCode.test(fileOf(each))))) {
      const tree = this.#trees.getOrInsertComputed(site.getScriptHash(), treeOf)
      if (tree === undefined) return undefined
      const start = catchIn(tree, site.getPosition())?.loc.start
      if (start) return this.#frames.at({ ...positionOf(site), line: start.line, column: start.column + 1 })
    }
    return undefined
  }
}

function fileOf(site: NodeJS.CallSite): string {
  return site.getFileName() ?? ''
}

/** The innermost `catch` of the same function whose `try` contains this offset. */
function catchIn(node: Syntax, offset: number, outer?: Syntax): Syntax | undefined {
  const children: Syntax[] = Object.values(node).flat()
  const child = children.find((each) => each?.type && each.start <= offset && offset < each.end)
  if (child === undefined) return outer
  if (/Function|PropertyDefinition/.test(node.type)) return catchIn(child, offset)
  return catchIn(child, offset, (child === node.block && node.handler) || outer)
}

/** V8 has the code as it runs, which for TypeScript is not that of the file. */
function treeOf(hash: string): Syntax | undefined {
  const session = new Inspector.Session()
  let scriptId = ''
  let source: string | undefined
  session.connect()
  session.on('Debugger.scriptParsed', ({ params }) => {
    if (params.hash === hash) scriptId = params.scriptId
  })
  // A session in this thread responds at once.
  session.post('Debugger.enable')
  session.post('Debugger.getScriptSource', { scriptId }, (_error, result) => {
    source = result?.scriptSource
  })
  session.disconnect()
  if (source === undefined) return undefined
  const acorn = builtin<{ parse(source: string, options: object): Syntax }>('internal/deps/acorn/acorn/dist/acorn')
  try {
    return acorn.parse(source, {
      ecmaVersion: 'latest',
      locations: true,
      allowImportExportEverywhere: true,
      allowAwaitOutsideFunction: true,
      allowReturnOutsideFunction: true,
    })
  } catch {
    return undefined // V8 may know a newer syntax.
  }
}
