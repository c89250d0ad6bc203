/** The data that nodes store and send. */

export type Value = string | number | null

export interface Read {
  readonly f: 'read'
  readonly key: string
}

export interface Write {
  readonly f: 'write' | 'cas' | 'delete' | 'append'
  readonly key: string
  readonly value?: Value
  readonly from?: Value
  readonly client: string
  readonly serial: number
}

/** The member ids of the cluster. */
export interface Configuration {
  /** The index of its entry. */
  readonly index: number
  readonly voters: readonly string[]
  /** Learners receive the log, but count in no majority and never campaign. */
  readonly learners: readonly string[]
  /** The ids of former members, which are never used again. */
  readonly removed: readonly string[]
}

/** A write or a new configuration. A leader begins its term with an empty command. */
export type Command = (Write | { readonly f?: undefined }) & { readonly configuration?: Configuration }

export interface Result {
  readonly swapped?: boolean
}

/** The latest write of a client. */
export type Session = readonly [serial: number, result: Result]

export interface Position {
  readonly index: number
  readonly term: number
}

export interface Entry extends Position {
  readonly command: Command
}

export type Item = readonly ['data', string, Value] | readonly ['session', string, Session]

export interface Snapshot extends Position {
  readonly items: readonly Item[]
  /** Absent until the members have changed. */
  readonly configuration?: Configuration | undefined
}

export interface VoteRequest {
  readonly term: number
  readonly candidateId: string
  readonly lastLogIndex: number
  readonly lastLogTerm: number
  /** The leader has asked the candidate to campaign. */
  readonly isTransfer?: true
}

export interface VoteReply {
  readonly term: number
  readonly voteGranted: boolean
  /** The removal of the candidate is committed. */
  readonly isRemoved?: true
}

export interface AppendRequest {
  readonly term: number
  readonly leaderId: string
  readonly prevLogIndex: number
  readonly prevLogTerm: number | undefined
  readonly entries: readonly Entry[]
  readonly leaderCommit: number
}

export type AppendReply =
  | { readonly term: number; readonly success: true }
  | { readonly term: number; readonly success: false; readonly conflictIndex: number }

export interface SnapshotRequest {
  readonly term: number
  readonly leaderId: string
  readonly lastIncludedIndex: number
  readonly lastIncludedTerm: number
  readonly configuration: Configuration | undefined
  /** The number of the chunk. */
  readonly offset: number
  readonly data: readonly Item[]
  readonly done: boolean
}

export interface SnapshotReply {
  readonly term: number
  readonly success: boolean
}

export interface TimeoutNowRequest {
  readonly term: number
  readonly leaderId: string
}

export interface TransferRequest {
  /** The name of a node. Default: the voter with the longest log. */
  readonly to?: string | null
}

export interface MemberRequest {
  readonly id?: unknown
}

export interface Routes {
  '/pre-vote': { request: VoteRequest; reply: VoteReply }
  '/vote': { request: VoteRequest; reply: VoteReply }
  '/append': { request: AppendRequest; reply: AppendReply }
  '/snapshot': { request: SnapshotRequest; reply: SnapshotReply }
  '/timeout-now': { request: TimeoutNowRequest; reply: object }
  '/read-index': { request: object; reply: { readonly readIndex?: number } }
  '/relayed': { request: Write; reply: Result }
  '/kv': { request: Read | Write; reply: object }
  '/status': { request: object; reply: object }
  '/transfer': { request: TransferRequest; reply: object }
  '/members': { request: object; reply: object }
  '/members/add': { request: MemberRequest; reply: object }
  '/members/promote': { request: MemberRequest; reply: object }
  '/members/remove': { request: MemberRequest; reply: object }
}

/** The statuses 409 and 413 mean that the request had no effect, and 503 that it may have had one. */
export type Respond = (status: 200 | 409 | 413 | 503, body: object) => void
