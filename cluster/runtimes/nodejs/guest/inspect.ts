/** Stops a simulation in the code of a node, and waits for a debugger. Virtual time passes only while code runs. */
import type Inspector from 'node:inspector'
import type { Clock } from '../../../base/clock.ts'
import type { Inspection } from '../../../interfaces/runtime.ts'
import { builtin } from './internals.ts'
import { ownCode, patternOf } from './own-code.ts'
import { Process } from './process.ts'
import { outside } from './replace.ts'

/** Returns a function that detaches the debugger. */
export function inspectAt(clock: Clock, { atUs, node, port }: Inspection): () => void {
  const inspector = builtin<typeof Inspector>('node:inspector')
  const session = new inspector.Session()
  const isWanted = (self: Process | undefined): boolean =>
    self?.options.program !== undefined && (node === undefined || self.machine.id === node)
  const urls = new Map<string, string>()
  /** Exists once the moment has come. */
  let foreign: RegExp | undefined
  session.on('Debugger.scriptParsed', ({ params }) => urls.set(params.scriptId, params.url))
  // Steps from the event loop of the node to the first statement of its program.
  session.on('Debugger.paused', ({ params: { callFrames } }) => {
    if (Process.beforeStep === undefined) return // The user's debugger has stopped.
    if (!isWanted(Process.current)) return session.post('Debugger.resume')
    if (foreign?.test(urls.get(callFrames[0]?.location.scriptId ?? '') ?? '')) return session.post('Debugger.stepInto')
    Process.beforeStep = undefined
    outside(() => inspector.open(port, '127.0.0.1'))
    inspector.waitForDebugger()
  })
  Process.beforeStep = (self) => {
    if (clock.monotonicUs() < atUs || !isWanted(self)) return
    if (foreign === undefined) {
      foreign = foreignScripts(self.options.program?.script ?? '')
      outside(() => {
        session.connect()
        session.post('Debugger.enable')
      })
    }
    session.post('Debugger.pause')
  }
  return () => {
    Process.beforeStep = undefined
    session.disconnect()
    inspector.close()
  }
}

/** Matches the scripts of Node.js, faultline and packages. The store itself may be a package. */
function foreignScripts(script: string): RegExp {
  const [own] = /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(script) ?? []
  const packages = own === undefined ? '/node_modules/' : `^(?!.*${patternOf(own)}/(?!node_modules/)).*/node_modules/`
  return new RegExp(['^(?!file:|/)', ownCode.source, packages].join('|'))
}
