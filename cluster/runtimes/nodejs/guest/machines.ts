/** Simulated machines without a system around them. */
import { seededRandom } from '../../../base/random.ts'
import { hostnamesOf, hostTable } from '../../../definitions/host-names.ts'
import type { DefinedNode } from '../../../interfaces/defined-node.ts'
import { Disk } from '../machine/disk.ts'
import { FileTree } from '../machine/files.ts'
import { Network } from '../machine/network.ts'
import { mkdir } from './file-names.ts'
import { realFiles } from './fs.ts'
import { Loop } from './loop.ts'
import type { Process, Program } from './process.ts'

type Node = Pick<DefinedNode, 'host' | 'hostname' | 'id'>

export interface Started {
  readonly process: Process
  output: string
  exitCode?: number
  signal?: string
}

export class Machines {
  readonly loop = new Loop()
  readonly #random
  readonly files = new FileTree(realFiles)
  readonly #network: Network
  readonly #started: Started[] = []

  readonly #nodes: readonly Node[]

  /** Only the machines in `nodes` have an address and a name. */
  constructor(seed = '1', nodes: readonly Node[] = []) {
    this.#nodes = nodes
    this.#random = seededRandom(seed)
    this.#network = new Network({ clock: this.loop.clock, random: this.#random, world: {}, emit: () => undefined })
  }

  /** Starts a program on a new machine. Its name is its only argument. */
  start(script: string, more: Partial<Program> = {}, run?: Parameters<Loop['spawn']>[2]): Started {
    const id = `n${this.#started.length + 1}`
    const { clock } = this.loop
    const node = this.#nodes.find((each) => each.id === id)
    const names = { addresses: hostTable(this.#nodes), hostnames: hostnamesOf(this.#nodes) }
    const named = node && { hostname: node.hostname, names }
    if (node) this.#network.addMachine(id, node.host, [])
    const disk = new Disk(clock, this.#random.fork(`${id} disk`))
    const options: Parameters<Loop['spawn']>[0] = {
      machine: { id, clock, disk, files: this.files, network: this.#network, ...named, pass: () => undefined },
      program: { script, args: [id], env: {}, preloads: [], ...more },
      cwd: `/faultline/${id}`,
      pid: this.#started.length + 100,
      random: this.#random.fork(id),
      onOutput: (_fd, bytes) => Object.assign(started, { output: started.output + Buffer.from(bytes) }),
      onExit: (end) => Object.assign(started, typeof end === 'number' ? { exitCode: end } : { signal: end }),
    }
    const process = this.loop.spawn(options, 0, run)
    mkdir(process, '.', 0o777, true)
    const started: Started = { process, output: '' }
    this.#started.push(started)
    return started
  }

  /** Returns when all programs have exited, or after this many virtual seconds. */
  async run(limitS = 100_000): Promise<void> {
    let isLate = false
    const cancel = this.loop.clock.after(limitS * 1e6, () => {
      isLate = true
    })
    await this.loop.runUntil(() => isLate || this.#started.every(({ process }) => process.isDead))
    cancel()
  }
}
