/** The requests of clients, the contents of the log, and the RPCs between nodes. Fields are named as in the Raft paper. */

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

/** The HTTP response for a client. */
export interface Outcome {
  readonly status: number
  readonly body: object
}

/** The request had no effect. */
export const notLeader: Outcome = { status: 409, body: { error: 'not the leader' } }
export const unknownOutcome: Outcome = { status: 503, body: { error: 'outcome unknown' } }

export interface Position {
  readonly index: number
  readonly term: number
}

export interface Entry extends Position {
  /** Absent in the no-op of a new leader. */
  readonly command?: Write
}

/** The latest write of a client. */
export interface Session {
  readonly serial: number
  readonly result: object
}

export interface State {
  readonly keys: readonly (readonly [string, Value])[]
  readonly sessions: readonly (readonly [string, Session])[]
}

export interface Snapshot extends Position {
  readonly data: State
}

export interface VoteRequest {
  readonly term: number
  readonly candidateId: string
  readonly lastLogIndex: number
  readonly lastLogTerm: number
}

export interface VoteResponse {
  readonly term: number
  readonly voteGranted: boolean
}

export interface LeaderRequest {
  readonly term: number
  readonly leaderId: string
}

export interface FollowerResponse {
  readonly term: number
  readonly success: boolean
}

export interface AppendRequest extends LeaderRequest {
  readonly prevLogIndex: number
  readonly prevLogTerm: number
  readonly entries: readonly Entry[]
  readonly leaderCommit: number
}

export interface AppendResponse extends FollowerResponse {
  /** After a success, the highest index that is known to match. */
  readonly matchIndex?: number
  /** After a rejection, the highest index at which the leader should try again. */
  readonly retryFrom?: number
}

export interface SnapshotRequest extends LeaderRequest {
  readonly lastIncludedIndex: number
  readonly lastIncludedTerm: number
  readonly data: State
}

/** The follower could not write its log. This says nothing about the log's contents. */
export interface StorageError {
  readonly error: string
}

export interface Rpcs {
  readonly RequestPreVote: { request: VoteRequest; response: VoteResponse }
  readonly RequestVote: { request: VoteRequest; response: VoteResponse }
  readonly Heartbeat: { request: LeaderRequest; response: FollowerResponse }
  readonly AppendEntries: { request: AppendRequest; response: AppendResponse | StorageError }
  readonly InstallSnapshot: { request: SnapshotRequest; response: FollowerResponse | StorageError }
  readonly Forward: { request: { readonly operation: Read | Write }; response: Outcome }
}

export type Method = keyof Rpcs
export type RequestOf<M extends Method> = Rpcs[M]['request']
export type ResponseOf<M extends Method> = Rpcs[M]['response']
