/** All commands, grouped by task in the order of the help. Each is loaded only when it is needed, to start faster. */
import type { Command } from 'commander'
import type { HeartbeatTraits } from './waiting.ts'

export interface Entry extends HeartbeatTraits {
  /** One short line for the list of commands. */
  readonly summary: string
  /** The flags that its help shows first, separated by spaces. A command with only a few flags needs no such list. */
  readonly common?: string
  /** Arguments that follow the name of the command, shown at the end of its help. */
  readonly examples?: readonly string[]
  /** The command has a result also after an early Ctrl-C, so it catches signals before it is loaded. */
  readonly catchesSignals?: true
  /** The command runs in `withJson`, so with `--json` it also prints its errors as an object. */
  readonly hasJsonErrors?: true
  load(): Promise<Command>
}

export const tasks: Readonly<Record<string, Readonly<Record<string, Entry>>>> = {
  'Find and fix bugs': {
    test: {
      summary: 'find a failure, and run again after each edit',
      common: '--for --watch --json --set',
      examples: ['./my-store.yaml', '--watch'],
      catchesSignals: true,
      hasJsonErrors: true,
      load: async () => (await import('./test/command.ts')).testCommand(),
    },
    nightly: {
      summary: 'run a nightly campaign from cron or CI',
      common: '--system --for --set --limit --jobs',
      examples: ['--system etcd --for 6h'],
      load: async () => (await import('./run/nightly.ts')).nightlyCommand(),
    },
    report: {
      summary: 'show the report of a run or a finding',
      printsData: true,
      hasJsonErrors: true,
      load: async () => (await import('./results/report.ts')).reportCommand(),
    },
    verify: {
      summary: 'confirm that a bug is fixed',
      examples: ['raft-kv/illegal/stale-read', 'latest --set sync=true --for 10m'],
      hasJsonErrors: true,
      load: async () => (await import('./investigate/verify.ts')).verifyCommand(),
    },
  },
  'Choose your own runs': {
    run: {
      summary: 'test a system once, on real processes',
      common: '--system --workload --faults --time --nodes --set --seed',
      examples: ['--bug leader-local-read', '--system etcd --faults partition,kill --time 60'],
      load: async () => (await import('./run/run.ts')).runCommand(),
    },
    simulate: {
      summary: 'run many seeds in a deterministic simulation',
      common: '--system --for --runs --keep-going --seed --set',
      examples: ['--runs 1000', '--seed v6-7 --trace'],
      hasJsonErrors: true,
      load: async () => (await import('./run/simulate.ts')).simulateCommand(),
    },
    campaign: {
      summary: 'test a system many times, and group the failures',
      common: '--system --for --workloads --faults --set --jobs',
      examples: ['--system etcd --for 1h', '--workloads register,append --faults kill,partition+pause'],
      load: async () => (await import('./run/campaign.ts')).campaignCommand(),
    },
    worker: {
      summary: 'execute runs for a campaign on another machine',
      isServer: true,
      load: async () => (await import('./run/worker.ts')).workerCommand(),
    },
  },
  'Set up your system': {
    init: {
      summary: 'create a system definition from a template',
      examples: ['my-store.yaml', '--host'],
      load: async () => (await import('./setup/init.ts')).initCommand(),
    },
    'check-system': {
      summary: 'check that a system definition works',
      examples: ['./my-store.yaml'],
      hasJsonErrors: true,
      load: async () => (await import('./check-system/command.ts')).checkSystemCommand(),
    },
    list: {
      summary: 'list systems, workloads, faults and their options',
      printsData: true,
      load: async () => (await import('./setup/list.ts')).listCommand(),
    },
    heal: {
      summary: 'undo faults that a run left on a running cluster',
      load: async () => (await import('./setup/heal.ts')).healCommand(),
    },
  },
  'Investigate a failure': {
    replay: {
      summary: 'repeat a stored run',
      common: '--times --set --inspect',
      examples: ['latest --times 10', 'latest --simulate'],
      load: async () => (await import('./investigate/replay.ts')).replayCommand(),
    },
    shrink: {
      summary: 'reduce a failed run to a small reproducer',
      load: async () => (await import('./investigate/shrink.ts')).shrinkCommand(),
    },
    save: {
      summary: 'keep a reproducer as a regression test',
      examples: ['raft-kv/illegal/stale-read test/stale-read.yaml'],
      load: async () => (await import('./investigate/save.ts')).saveCommand(),
    },
    issue: {
      summary: 'print a bug report in Markdown',
      printsData: true,
      load: async () => (await import('./investigate/issue.ts')).issueCommand(),
    },
  },
  'Check recorded data': {
    check: {
      summary: 'check histories from faultline or other tools',
      delaysHeartbeat: true,
      printsData: true,
      load: async () => (await import('./recorded/check.ts')).checkCommand(),
    },
    audit: {
      summary: "check Raft's invariants in traces or logs",
      examples: ['latest', 'n1.log n2.log n3.log'],
      printsData: true,
      load: async () => (await import('./recorded/audit.ts')).auditCommand(),
    },
  },
  'Manage results': {
    findings: {
      summary: 'list the open findings',
      printsData: true,
      hasJsonErrors: true,
      load: async () => (await import('./results/findings.ts')).findingsCommand(),
    },
    runs: {
      summary: 'list stored runs',
      common: '--outcome --system --since --json',
      examples: ['--outcome illegal,stuck --since 7d'],
      printsData: true,
      load: async () => (await import('./results/runs.ts')).runsCommand(),
    },
    serve: {
      summary: 'browse runs and campaigns in a web browser',
      isServer: true,
      load: async () => (await import('./results/serve.ts')).serveCommand(),
    },
    prune: {
      summary: 'delete old runs to free disk space',
      examples: ['--limit 2GB --dry-run'],
      load: async () => (await import('./results/prune.ts')).pruneCommand(),
    },
  },
  'Work with the built-in Raft store': {
    node: {
      summary: 'start a single node',
      common: '--id --client --peer --peers',
      isServer: true,
      load: async () => (await import('./built-in-store/node.ts')).nodeCommand(),
    },
    zoo: {
      summary: 'measure how often each known bug is found',
      common: '--runs --simulated --blind',
      load: async () => (await import('./built-in-store/zoo.ts')).zooCommand(),
    },
  },
}

export const commands: Readonly<Record<string, Entry>> = Object.assign({}, ...Object.values(tasks))
