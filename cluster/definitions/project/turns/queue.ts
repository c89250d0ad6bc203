/**
 * The queue of the commands that want a project: a readers-writer lock with tickets, as in Lamport's bakery. A claim waits
 * for the conflicting claims with lower tickets. Each claim is the name of a lock, so it disappears with its process.
 */
import { randomBytes } from 'node:crypto'
import { heldLocks, tryLock } from '../../../base/lock.ts'
import { nameFor, scratchPath } from '../../../base/scratch.ts'

/**
 * | `read`    | nodes run the files of the project         | shared with all readers     |
 * | `managed` | a package manager may build at each start  | shared within one command   |
 * | `build`   | a build replaces files                     | not shared                  |
 */
export type Access = (typeof accesses)[number]
const accesses = ['read', 'managed', 'build'] as const

export interface Entry {
  readonly ticket: number
  readonly access: Access
  readonly command: string
  readonly pid: string
  readonly id: string
}

export class Claim {
  readonly project: string
  #entry: Entry
  #unlock: (() => void) | undefined

  constructor(project: string, access: Access) {
    this.project = project
    const [command, id] = [nameFor(scratchPath()).slice(0, 12), randomBytes(6).toString('hex')]
    this.#entry = { ticket: 0, access, command, pid: String(process.pid), id }
    // A claim that has drawn the same or a higher ticket meanwhile may have missed this one.
    let others = this.#others()
    do {
      this.#publish({ ticket: Math.max(0, ...others.map(({ ticket }) => ticket)) + 1 })
      others = this.#others()
    } while (others.some(({ ticket }) => ticket >= this.#entry.ticket))
  }

  /** An entry for which this claim must still wait. */
  obstacle(): Entry | undefined {
    return this.#others().find((other) => mustWait(this.#entry, other))
  }

  /** The same for a caller that blocks its thread. Its command's runs cannot end, so it passes all that waits for those. */
  obstacleOfBlocked(): Entry | undefined {
    const { command } = this.#entry
    const others = this.#others().sort((a, b) => a.ticket - b.ticket)
    const stuck: Entry[] = []
    for (const each of others)
      if (each.command === command || stuck.some((other) => mustWait(each, other))) stuck.push(each)
    // A command that waits for its build is blocked too.
    const blocked = stuck.filter(({ access }) => access === 'build').map((each) => each.command)
    return others.find(
      (each) => mustWait(this.#entry, each) && !stuck.includes(each) && !blocked.includes(each.command),
    )
  }

  isBesideOtherCommand(): boolean {
    return this.#others().some(({ command }) => command !== this.#entry.command)
  }

  /** Whether this command has no other claim in the queue. */
  isOnlyOfCommand(): boolean {
    return this.#others().every(({ command }) => command !== this.#entry.command)
  }

  /** Keeps the place in the queue, so no other build comes between a build and its use. */
  reduceTo(access: Access): void {
    if (access !== this.#entry.access) this.#publish({ access })
  }

  release(): void {
    this.#unlock?.()
    this.#unlock = undefined
  }

  #publish(changes: Partial<Entry>): void {
    this.#entry = { ...this.#entry, ...changes }
    const { access, command, id, pid, ticket } = this.#entry
    const unlock = tryLock(`${nameFor(this.project)}-${ticket}-${access}-${command}-${pid}-${id}`)
    this.release()
    this.#unlock = unlock
  }

  #others(): Entry[] {
    return heldLocks(`${nameFor(this.project)}-`).flatMap((name) => {
      const [, ticket, word, command = '', pid = '', id = ''] = name.split('-')
      const access = accesses.find((each) => each === word)
      return access === undefined || id === this.#entry.id ? [] : { ticket: Number(ticket), access, command, pid, id }
    })
  }
}

function mustWait(entry: Entry, other: Entry): boolean {
  const both = [entry.access, other.access]
  const conflicts = both.includes('build') || (both.includes('managed') && entry.command !== other.command)
  return conflicts && other.ticket < entry.ticket
}
