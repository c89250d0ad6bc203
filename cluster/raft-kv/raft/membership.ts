/**
 * The configurations that a node knows: that of its snapshot, and those in its log. The newest one is in force,
 * committed or not. It must follow every append, truncation and installation of a snapshot. Thesis section 4.1.
 */
import { configurationsIn, foundingConfiguration, isVoter, memberOf } from './configuration.ts'
import type { Configuration, Entry, Member, MemberId, SnapshotHead } from './message.ts'
import type { RaftOptions, Restored } from './ready.ts'
import type { Rules } from './rules.ts'

export class Membership {
  readonly #self: MemberId
  readonly #rules: Rules
  readonly #founding: Configuration
  /** The configuration before those in `#logged`. */
  #base: Configuration
  #logged: readonly Configuration[]
  /** The configuration of the last snapshot that was read from disk or installed. */
  #loaded: Configuration | undefined
  /** Whether a member has said that this node's removal is committed. After a restart, the node is told again. */
  #isDismissed = false

  constructor({ id, voters }: RaftOptions, { snapshot, entries }: Restored, rules: Rules) {
    this.#self = id
    this.#rules = rules
    this.#founding = foundingConfiguration(voters)
    this.#base = snapshot.configuration ?? this.#founding
    this.#logged = configurationsIn(entries)
    if (snapshot.index > 0) this.#loaded = this.#base
  }

  /** The configuration in force. */
  get current(): Configuration {
    return this.#logged.at(-1) ?? this.#base
  }

  /** The configuration as of an index that is not compacted. */
  at(index: number): Configuration {
    return this.#logged.findLast((configuration) => configuration.index <= index) ?? this.#base
  }

  /** A member of the configuration in force, or of an earlier one that is not compacted. */
  find(id: MemberId): Member | undefined {
    return memberOf(this.#logged.findLast((configuration) => memberOf(configuration, id)) ?? this.#base, id)
  }

  mayCampaign(commit: number): boolean {
    if (this.#isDismissed) return false
    const { current } = this
    return this.#rules.mayCampaign({
      isVoter: isVoter(current, this.#self),
      wasVoter: isVoter(this.#logged.at(-2) ?? this.#base, this.#self),
      isCommitted: current.index <= commit,
    })
  }

  /** What a snapshot stores of a configuration. `undefined` stands for the founding one. */
  forSnapshot(configuration: Configuration): Configuration | undefined {
    const isLoaded = configuration === this.#loaded
    const members = configuration.members.filter(({ id }) =>
      this.#rules.isInSnapshot({ isSelf: id === this.#self, isLoaded }),
    )
    if (members.length < configuration.members.length) return { ...configuration, members }
    return configuration === this.#founding ? undefined : configuration
  }

  dismissed(): void {
    this.#isDismissed = true
  }

  appended(entries: readonly Entry[]): void {
    if (entries.some((entry) => entry.kind === 'configuration')) {
      this.#logged = [...this.#logged, ...configurationsIn(entries)]
    }
  }

  /** The entries from index `from` on were dropped. */
  truncated(from: number): void {
    this.#logged = this.#logged.filter(({ index }) => this.#rules.survivesTruncation(index, from))
  }

  /** A snapshot has replaced the log. */
  installed(snapshot: SnapshotHead): void {
    this.#base = snapshot.configuration ?? this.#founding
    this.#loaded = this.#base
    this.#logged = this.#logged.filter(({ index }) => this.#rules.survivesSnapshot(index, snapshot.index))
  }

  /** The entries up to index `to` were compacted. */
  compacted(to: number): void {
    this.#base = this.at(to)
    this.#logged = this.#logged.filter(({ index }) => index > to)
  }
}
