/** The calibration suite: correct systems that must never be a finding, and their broken twins that must be one. */
import type { OutcomeName } from '../results/store/outcome.ts'

export interface Case {
  readonly isCorrect: boolean
  /** The options of `faultline run`, separated by spaces. Paths are relative to the project. */
  readonly options: string
  /** Whether the short form runs it, which is part of `.ci/run --all`. */
  readonly isShort: boolean
  /** Whether the tests run it in simulation, although the short form leaves it out. */
  readonly isSimulated?: boolean
  /** The rule that a broken twin must be reported for, if its clients see nothing wrong. */
  readonly rule?: string
  /** Whether the bug of a broken twin is a crash, and its clients see nothing wrong. */
  readonly isCrash?: boolean
  /** A part of the name of a true crash that a correct case may show, because its system has a known bug. */
  readonly knownCrash?: string
}

const correct = (options: string, isShort = false): Case => ({ isCorrect: true, options, isShort })
const broken = (options: string, isShort = false): Case => ({ isCorrect: false, options, isShort })
const short = true
const simulated = (each: Case): Case => ({ ...each, isSimulated: true })

/** The same run of a correct system, and of its twin with a setting that breaks it. */
function twins(options: string, breaking: string, isShort = false): Case[] {
  return [correct(options, isShort), broken(`${options} --set ${breaking}`, isShort)]
}

const store = '--system calibration/systems/store.ts'
const storeWithFault = '--system calibration/systems/store-with-fault.ts'
const redis = '--system calibration/systems/redis.ts'
const diskStore = '--system calibration/systems/disk-store.yaml'
const brief = '--time 6 --fault-length 0.7 --calm 0.5'
const paced = '--time 12 --fault-length 1.5 --calm 1'
const powerCuts = '--faults power:all --time 14 --fault-length 0.3 --calm 4'

/** Each kind of fault, with the bug that it exposes. */
const faults = [
  ...twins(`${store} ${brief} --faults partition:isolate-leader`, 'bug=stale-reads', short),
  ...twins(`${store} ${brief} --faults pause:leader`, 'bug=retries', short),
  ...twins(`${store} ${brief} --faults kill:all --nodes 1`, 'bug=no-log', short),
  ...twins(`${store} ${paced} --faults power:all --nodes 1`, 'bug=no-fsync'),
  ...twins(`${store} ${brief} --faults clock:back --nodes 1`, 'bug=wall-clock', short),
  ...twins(`${store} ${paced} --faults weather:crawling`, 'bug=stale-reads'),
  ...twins(`${store} ${paced} --faults disk:error,kill:all --nodes 1`, 'bug=ignores-errors'),
  ...twins(`${store} ${paced} --faults disk:full,kill:all --nodes 1`, 'bug=ignores-errors'),
  ...twins(`${store} ${paced} --faults disk:slow`, 'bug=retries'),
  ...twins(`${store} ${paced} --faults disk:flip --set layout=shards`, 'bug=one-copy'),
  ...twins(`${store} ${paced} --faults disk:truncate --set layout=shards`, 'bug=one-copy'),
  ...twins(`${store} --time 4 --fault-length 0.5 --faults restart --nodes 1`, 'bug=lossy-shutdown', short),
  ...twins(`${store} --time 4 --faults upgrade --nodes 1`, 'bug=misreads-old-log', short),
  correct(`${store} ${paced} --faults kill:all --nodes 1 --set bug=lossy-shutdown`),
  correct(`${store} ${paced} --faults restart --set bug=ignores-sigterm`),
  correct(`${store} --time 4 --fault-length 0.5 --faults restart --nodes 1 --set bug=throws-at-shutdown`, short),
  {
    ...broken(`${store} --time 4 --fault-length 0.5 --faults restart --nodes 1 --set bug=asserts-at-shutdown`, short),
    isCrash: true,
  },
  correct(`${store} ${paced} --faults restart,kill --nodes 1 --set bug=misreads-old-log`),
  correct(`${store} --time 25 --faults restart,upgrade,kill,pause,power --scenarios`),
  correct(`${store} --time 25 --faults restart,upgrade,power,crash-point,disk:slow`),
  ...twins(`${storeWithFault} ${brief} --faults lose-log --nodes 1`, 'bug=one-copy', short),
]

/** Each workload, with a store that forgets its data. */
const workloads = [
  'register',
  'g-set',
  'queue',
  'transactions',
  'counter --set sums=true',
  'pn-counter --set sums=true',
  'bank',
  'lock --with fencing=true',
  'unique-ids',
  'log',
  'watch',
]
  .map((workload) => `${store} ${paced} --faults partition,pause,kill:all --workload ${workload}`)
  .flatMap((options) => twins(options, 'bug=no-log'))

/** The checks of `bank` and `lock`, each with the bug that only it finds. */
const briefLocks = '--workload lock --with leaseMs=300 --with stalls=0.3 --with locks=1'
const applications = [
  ...twins(`${store} --time 2 --faults none --nodes 1 --workload bank`, 'bug=torn-reads', short),
  ...twins(`${store} --time 3 --faults none --nodes 1 ${briefLocks} --with fencing=true`, 'bug=reused-tokens', short),
  ...twins(`${store} ${paced} --faults pause ${briefLocks}`, 'bug=any-releases'),
  ...twins(`${store} ${paced} --faults pause:leader --workload bank`, 'bug=retries'),
  correct(`${store} ${paced} --faults clock --nodes 1 --workload lock --with fencing=true`),
  correct(`${store} ${paced} --faults partition:isolate-leader --workload bank --set bug=stale-reads`),
]

/** Each client waits for its first op, so even a busy machine answers more ops than a valid run needs. */
const briefly = '--time 2 --faults none --clients 60 --with rate=5 --op-timeout 10000'

/** Programs for Maelstrom. Their nodes talk only to a service, so a partition must change nothing. */
const maelstrom = [
  ['unique-ids', 'same-ids'],
  ['g-counter', 'own-sum'],
  ['kafka', 'skips'],
].flatMap(([workload, bug]) => {
  const program = `--system calibration/systems/maelstrom.yaml --workload ${workload}`
  return [
    correct(`${program} ${briefly} --nodes 2`, short),
    broken(`${program} ${briefly} --nodes 2 --recovery 3000 --set bug=${bug}`, short),
    ...twins(`${program} ${paced} --with rate=20 --faults partition,pause`, `bug=${bug}`),
  ]
})

/** Maelstrom's transactions and the check of availability. A node that forwards requests is correct, but not available. */
const txnNodes = '--system calibration/systems/txn-store.ts'
const lists = `${txnNodes} --workload txn-list-append --set layout=primary`
const registers = `${txnNodes} --workload txn-rw-register`
const committed = `${registers} --with isolation=read-committed`
const busy = `${paced} --with rate=40`
const available =
  '--availability total --with rate=40 --op-timeout 3000 --time 5 --fault-length 2 --faults partition:isolate-one'
const maelstromTransactions = [
  ...twins(`${lists} ${briefly}`, 'bug=no-replication', short),
  ...twins(`${committed} ${briefly}`, 'bug=keeps-aborted', short),
  ...twins(
    `${registers} --time 2 --faults none --with rate=40 --with isolation=read-uncommitted --with keys=2 --with reads=0.1`,
    'bug=mixes-writes',
  ),
  correct(`${lists} ${busy} --faults partition,pause`),
  correct(`${registers} ${busy} --faults partition,pause --set layout=primary`),
  ...twins(`${committed} ${available}`, 'layout=primary', short),
  correct(`${committed} ${busy} --faults partition,pause,weather --availability total`),
  correct(`${store} ${paced} --faults kill,pause,restart --nodes 1 --availability total`),
  broken(`${store} ${paced} --faults partition:isolate-leader --availability total`),
]

/** Logs and watches. A replica that lags is legal in both. */
const logs = [
  ...twins(`${store} --time 2 --faults none --nodes 1 --workload log`, 'bug=skips-entries', short),
  ...twins(`${store} ${paced} --faults pause:leader --workload log`, 'bug=retries'),
  correct(`${store} ${paced} --faults partition:isolate-leader --workload log --set bug=stale-reads`),
  correct(`${store} ${paced} --faults partition,kill --workload log --set layout=refusing`),
  correct(`${store} ${paced} --faults partition,kill --workload log --set layout=shards`),
  ...twins(`${store} --time 4 --faults none --nodes 1 --workload watch`, 'bug=drops-deletes', short),
  broken(`${store} ${paced} --faults partition --workload watch --set bug=skips-entries`),
  correct(`${store} ${paced} --faults partition:isolate-leader --workload watch --set bug=stale-reads`),
  correct(`${store} ${paced} --faults partition,kill --workload watch --set layout=refusing`),
  correct('--system redis-sentinel --time 10 --faults none --workload log'),
  broken('--system redis-sentinel --time 20 --faults partition:isolate-leader --workload log'),
]

/** Clusters in which not every node serves every request. */
const layouts = [
  'layout=refusing --workload transactions',
  'layout=refusing --workload register',
  'arbiter=true --workload g-set',
  'arbiter=true --set declared=false --workload g-set --recovery 4000',
  'layout=shards',
  'layout=shards --set declared=false',
].flatMap((layout, at) => [
  correct(`${store} --time 2 --faults none --set ${layout}`, at % 2 === 0),
  correct(`${store} ${paced} --faults partition,kill,pause --set ${layout}`),
  correct(`${store} ${paced} --faults power,weather,clock --set ${layout}`),
])

/** Ways to make data durable, and ways that only seem to. On a busy machine, a traced node needs seconds to restart. */
const disk = `${diskStore} --faults power:all --time 14 --fault-length 0.2 --calm 5`
const durability = [
  ...'fsync prealloc sync dsync rwf-dsync syncfs other-fd thread scratch mmap rename chdir-rename folder link sqlite-wal sqlite-journal'
    .split(' ')
    .map((mode) => correct(`${disk} --set mode=ok-${mode}`, mode === 'folder')),
  ...'no-fsync prealloc overwrite sync-file-range mmap rename-no-fsync sqlite-wal sqlite-journal'
    .split(' ')
    .map((mode) => broken(`${disk} --set mode=bad-${mode}`, mode === 'prealloc')),
]

/** Stores that are wrong only for a moment. The plans cut the power while a sync is slow, or after a crash point. */
const moments = `${diskStore} --time 6 --fault-length 1 --calm 1.5`
const crashPoints = [
  ['before-write', 'ok-writer', 'bad-late-write'],
  ['before-sync', 'ok-writer', 'bad-late-write'],
  ['after-sync', 'ok-writer', 'bad-late-write'],
  ['before-rename', 'ok-rename', 'bad-remove-rename'],
].flatMap(([point, right, wrong]) => [
  correct(`${moments} --faults crash-point:${point} --set mode=${right}`, point === 'before-write'),
  broken(`${moments} --faults crash-point:${point} --set mode=${wrong}`, point === 'before-write'),
])
const combined = '--faults crash-point,disk:slow,power'
const combinations = [
  ...['slow-power', 'crash-point-power'].flatMap((name) => [
    correct(`--plan calibration/plans/${name}.ok.json`),
    broken(`--plan calibration/plans/${name}.bad.json`),
  ]),
  ...['writer', 'link', 'sqlite-wal'].map((mode) =>
    correct(`${diskStore} --time 15 --calm 2 ${combined} --set mode=ok-${mode}`),
  ),
  correct(`${diskStore} --time 15 --calm 2 --faults crash-point:before-write,disk:slow,power --set mode=ok-dsync`),
  correct(`${redis} --time 20 ${combined} --workload append`),
  correct(`--system etcd --time 25 ${combined}`),
  correct(`--system postgresql --time 25 --calm 3 ${combined}`),
]

/** The plans ask an isolated leader to remove all other members. */
const changing = '--faults membership,partition,kill --time 40'
const membership = [
  correct('--plan calibration/plans/purge.ok.json'),
  broken('--plan calibration/plans/purge.bad.json'),
  correct(`--system raft-kv-blind ${changing} --nodes 5 --scenarios`),
  // A removed member of etcd may panic on a request for its status.
  ...[
    `--system etcd ${changing}`,
    `--system etcd ${changing} --nodes 5 --set strict-reconfig-check=false`,
    `--system calibration/systems/etcd-learners.yaml ${changing}`,
    '--system etcd --faults membership,power,disk --time 40 --set strict-reconfig-check=false',
  ].map((options) => ({ ...correct(options), knownCrash: 'IsLocalMemberLearner' })),
  correct(`--system mongodb ${changing}`),
]

const wipes = '--system calibration/library/members.yaml --nodes 3 --time 6 --with rate=10 --faults wipe:idle'
/** The plans pause a successor until the leader has given its transfer up, and then isolate that leader. */
const transfersAndWipes = [
  correct('--plan calibration/plans/late-transfer.ok.json'),
  broken('--plan calibration/plans/late-transfer.bad.json'),
  ...twins(wipes, 'bug=heartbeat-misses-wipe').map(simulated),
]

/** Steps after each start, and compare-and-set by version. */
const sealed = '--system calibration/systems/sealed-store.yaml'
const contended = '--time 4 --faults none --with keys=1 --with rate=50'
const stepsAndVersions = [
  ...twins(`${sealed} ${brief} --faults kill:all --with rate=20`, 'bug=unseal-skips-tail').map(simulated),
  ...twins(`${sealed} ${contended}`, 'bug=compares-early').map(simulated),
  correct(`--system calibration/systems/etcd-learners.yaml ${paced} --faults partition,kill,pause --with keys=1`),
]

/** Elections and member lists. The bugs of these nodes show only in what they report. */
const coordinator = '--system calibration/systems/coordinator.ts --with rate=10'
const failovers = `${coordinator} --faults kill:leader --time 6 --fault-length 2 --calm 1`
const removals = `${coordinator} --faults membership:remove --time 12 --fault-length 1 --calm 6`
const replacements = `${coordinator} --faults membership:replace --time 6 --fault-length 4 --calm 1`
const breaking = (rule: string, options: string, isShort = false): Case => ({ ...broken(options, isShort), rule })
const rules = [
  correct(failovers, short),
  breaking('election-safety', `${failovers} --set bug=same-term`, short),
  correct(`${failovers} --nodes 1`),
  breaking('term-went-back', `${failovers} --nodes 1 --set bug=falling-term`),
  correct(removals),
  breaking('member-vanished', `${removals} --set bug=loses-member`),
  correct(replacements, short),
  // The lost learner also keeps the cluster from recovering, which must not hide the violation.
  breaking('member-vanished', `${replacements} --recovery 6000 --set bug=loses-learner`, short),
  breaking('removed-member-returned', `${removals} --set bug=revives-member`),
]

/** The audit of messages. The store's habits are legal, and its twin truncates its log for a late request. */
const oddRaft = '--system calibration/systems/odd-raft.yaml --time 12 --fault-length 1.5 --calm 0.7'
const elections = `${oddRaft} --faults partition,kill,pause`
const audits = [
  ...[
    'zero+regrant+prevote',
    'zero+lengths+blind+proto',
    'pings+compact+everywhere+rpc',
    'prevote+unmarked+termless+learner',
    'grpc+zero+prevote',
  ].map((habits) => correct(`${elections} --set habits=${habits}`)),
  breaking(
    'acknowledged-entry-forgotten',
    `${oddRaft} --faults weather:reordering,weather:duplicating --set bug=truncates`,
  ),
]

/** Fixed ports on localhost. With elections of 5 to 10 s, the settings are those that `check-system` recommends. */
const fixedPorts = '--system calibration/systems/fixed-ports.yaml'
const slowPace = '--time 96 --fault-length 16 --calm 8 --recovery 48000 --prefer-leader'
const localhost = [
  ...twins(`${fixedPorts} --faults partition:n1 --time 5 --fault-length 2.5 --calm 1`, 'bug=local-read', short),
  ...twins(`${fixedPorts} ${paced} --set host=::1`, 'bug=local-read'),
  ...twins(`${fixedPorts} ${slowPace} --set electionMs=5000`, 'bug=local-read'),
]

/** Late requests, which only the audit of messages notices. */
function lateTwins(flags: string, seconds = 6): Case[] {
  const options = `--system calibration/systems/late-requests.yaml --time ${seconds} --with rate=5 ${flags}`
  return [correct(options), breaking('acknowledged-entry-forgotten', `${options} --set bug=truncates`)]
}
const lateRequests = [
  ...lateTwins('--faults weather:duplicating').map(simulated),
  // A mild draw holds back only a few requests, so the run needs several.
  ...lateTwins('--faults weather:reordering --fault-length 2 --calm 0.5', 15),
  ...lateTwins('--faults hold:entries --fault-length 1 --calm 0.5').map(simulated),
]

/** The twin overwrites its snapshot in place, and cannot start after a death between two steps of that. */
const compacting =
  '--system controller/tests/fixtures/stores/compacting.yaml --time 20 --with rate=3 --faults disk-step:kill --fault-length 18'
const diskSteps = [correct(compacting), { ...broken(`${compacting} --set bug=in-place`), isCrash: true }].map(simulated)

/** After the fault, the twin leaves a log with which it cannot start. */
function diskTwins(flags: string, bug: string, seconds = 15): Case[] {
  const options = `--system calibration/pipelined/kv.yaml --nodes 3 --time ${seconds} --with rate=3 ${flags}`
  return [correct(options), { ...broken(`${options} --set bug=${bug}`), isCrash: true }].map(simulated)
}
const failingDisks = [
  ...diskTwins('--faults disk:full,kill --scenario short-write', 'short-write-kept'),
  ...diskTwins('--faults disk:sync,kill,power --scenario failed-sync', 'failed-sync-repeated'),
  // A stall lasts six seconds, and a full segment or a compaction can hide its damage, so the run needs time for several.
  ...diskTwins('--faults disk:stall,kill --scenario stalled-disk', 'timed-out-write-counted-twice', 45),
]

const thirdParty = [
  correct(`${redis} --time 8 --fault-length 2.5 --faults pause:all`, short),
  correct(`${redis} ${paced} --faults kill,pause,clock --workload append`),
  correct(`${redis} ${paced} --faults disk:slow,disk:full,disk:error`),
  ...twins(`${redis} ${powerCuts} --workload append`, 'appendfsync=no'),
  ...twins(`--system etcd ${paced} --faults partition:isolate-leader`, 'reads=serializable'),
  correct('--system etcd --time 20 --calm 1'),
  correct('--system etcd --time 20 --faults restart,pause,power --audit'),
  correct('--system postgresql --time 15 --calm 3 --faults restart,power'),
  correct('--system etcd --time 20 --calm 1 --faults power,weather'),
  correct('--system etcd --time 20 --calm 1 --faults disk'),
  correct('--system etcd --time 20 --faults compact,defrag,move-leader,kill,pause --scenarios'),
  ...['bank', 'lock --with fencing=true', 'unique-ids'].map((workload) =>
    correct(`--system etcd --time 20 --calm 1 --workload ${workload}`),
  ),
  correct(`--system etcd --nodes 1 ${powerCuts}`),
  ...twins(`--system postgresql ${powerCuts}`, 'fsync=off'),
  correct('--system postgresql --time 15 --calm 3 --faults kill,pause,clock'),
  correct('--system postgresql --time 15 --calm 3 --faults kill,pause --workload bank'),
  correct('--system postgresql --time 15 --calm 3 --faults disk:slow,disk:full,disk:error'),
  ...twins('--system mongodb --workload append --faults partition:isolate-leader --time 25', 'w=1'),
  ...twins('--system mongodb --workload bank --faults partition:isolate-leader --time 25', 'w=1'),
  correct('--system mongodb --time 25'),
  correct('--system mongodb --time 25 --faults step-down'),
  correct('--system mongodb --time 25 --set arbiter=true --workload append'),
  correct('--system mongodb --time 25 --workload transactions'),
  correct('--system mongodb --time 25 --faults power,clock'),
]

export const cases: readonly Case[] = [
  ...faults,
  ...workloads,
  ...applications,
  ...maelstrom,
  ...maelstromTransactions,
  ...logs,
  ...layouts,
  ...durability,
  ...crashPoints,
  ...diskSteps,
  ...failingDisks,
  ...combinations,
  ...membership,
  ...transfersAndWipes,
  ...stepsAndVersions,
  ...rules,
  ...audits,
  ...localhost,
  ...lateRequests,
  ...thirdParty,
]

export function expectedOutcomeOf({ isCorrect, isCrash, rule }: Case): OutcomeName {
  if (isCorrect) return 'valid'
  return isCrash ? 'node-crash' : rule ? 'invariant' : 'illegal'
}

/** Whether the tests also run this case in simulation, which needs nodes that are Node.js programs. */
export function isAlsoSimulated({ isShort, isSimulated, options }: Case): boolean {
  if (isSimulated) return true
  return isShort && /systems\/(store.ts|txn-store.ts|maelstrom.yaml)/.test(options)
}
