/** A node as the functions of a definition, and of a fault, see it. */
export interface DefinedNode {
  /** `n1`, `n2` … */
  readonly id: string
  /** Its number, from 0. */
  readonly index: number
  /** An empty directory for its data. It is the working directory of its processes, and is kept over restarts. */
  readonly dir: string
  /**
   * Its own address. Where namespaces are not allowed, it is `127.0.0.1` for all nodes, unless the definition numbers its
   * ports.
   */
  readonly host: string
  /** The ports on which the node must listen, by the names in `ports`, as numbers and as addresses (`127.0.0.1:21001`). */
  readonly port: Readonly<Record<string, number>>
  readonly listen: Readonly<Record<string, string>>
  /** Where clients connect: `listen` of the first port that is for clients. */
  readonly address: string
  /** The ports at which other nodes must connect. They belong to proxies, which can cut connections between nodes. */
  readonly shownPort: Readonly<Record<string, number>>
  readonly shown: Readonly<Record<string, string>>
  /** `all` includes this node, `others` does not. */
  readonly all: readonly DefinedNode[]
  readonly others: readonly DefinedNode[]
  /** The options of the system, as set by `--set NAME=VALUE`. */
  readonly options: Readonly<Record<string, string | number | boolean>>

  // The tester always sets the following fields. A node that is written by hand, as in a unit test, may leave them out.

  /** Its number, from 1. */
  readonly number?: number
  /** A name at which other nodes find its `host`. Clients cannot resolve it. Default: `id`, which resolves too. */
  readonly hostname?: string
  /** How often it was removed from the cluster and wiped. Default: 0, as for the nodes that bootstrap the cluster. */
  readonly generation?: number
  /** Whether it must join a running cluster. True from its first wipe on, also for restarts. Default: false. */
  readonly joins?: boolean
  /** The nodes that were members in the newest list. Before a joining node starts, they include it. Default: `all`. */
  readonly members?: readonly DefinedNode[]
  /** The results of the definition's `steps` so far, by name. */
  // biome-ignore lint/suspicious/noExplicitAny: only the definition knows what its steps return
  readonly steps?: Readonly<Record<string, any>>
}
