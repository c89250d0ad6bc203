/** Converts the summary of a campaign. Releases up to 0.6.0 kept many facts only in sentences. Fields that are present stay. */
import { resolve } from 'node:path'
import type { StoredSighting } from './duplicates.ts'
import { currentCommand, withoutOldFingerprints } from './fields.ts'
import { type Headed, migratedSighting, partsIn, whileShrinking, withIsShrunk, workloadInGroup } from './findings.ts'
import { traitsIn } from './outcome.ts'

interface StoredSummary {
  readonly command?: string
  readonly finished: number
  readonly runs: readonly StoredRun[]
  readonly findings?: readonly StoredRow[]
  readonly hints?: readonly WithCommands[]
  readonly openWaits?: readonly WithCommands[]
  readonly blindSpots?: readonly { readonly note: string; readonly runs: number; readonly why?: string }[]
  readonly coverage?: { readonly rows: readonly Advised[]; readonly checkedRules?: readonly string[] }
  readonly situations?: readonly Advised[]
}

interface StoredRun extends Headed, WithCommands {
  readonly id: string
  readonly group: string
  readonly traits?: unknown
  readonly failures?: readonly (Pick<Headed, 'outcome' | 'signature'> & {
    readonly headline?: Omit<Headed, 'outcome'>
  })[]
}

type StoredRow = StoredSighting & Headed & WithCommands & { readonly rate?: unknown }
type WithCommands = Partial<Record<'dir' | 'repeat' | 'wholeRepeat', string>> & {
  readonly otherRepeats?: readonly string[]
}
type Advised = { readonly advice?: string }

/** 0.7.0 listed the rules that it had checked, but not how many it had. */
const formerRuleCount = 14

/** `dir` is the directory of the campaign. */
export function migratedSummary<Summary extends StoredSummary>(summary: Summary, dir: string): Summary {
  const { blindSpots, coverage, findings, finished, hints, openWaits, runs, situations: coveragePoints } = summary
  const isBlind = blindSpots?.some(({ note, runs }) => runs >= finished && note.includes('did not check any rule'))
  // Only its command tells that a simulated run is stored as the reproducer of a finding.
  const dirs = new Map([...runs, ...(findings ?? [])].flatMap((row) => (row.dir ? [[row.repeat, row.dir]] : [])))
  const current = (command: string): string => {
    const stored = dirs.get(command)
    return currentCommand(command, stored && resolve(dir, stored))
  }
  const repeated = <Row extends WithCommands>(row: Row): Row => ({
    ...row,
    ...(row.repeat && { repeat: current(row.repeat) }),
    ...(row.wholeRepeat && { wholeRepeat: current(row.wholeRepeat) }),
    ...(row.otherRepeats && { otherRepeats: row.otherRepeats.map(current) }),
  })
  return {
    ...systemIn(summary.command),
    ...summary,
    runs: runs.map(migratedRun).map(repeated),
    ...(findings && { findings: findings.map(migratedFindingRow).map(repeated) }),
    ...(hints && { hints: hints.map(repeated) }),
    ...(openWaits && { openWaits: openWaits.map(repeated) }),
    ...(blindSpots && { blindSpots: blindSpots.map((row) => (row.why ? row : { ...row, ...limitIn(row.note) })) }),
    ...(coverage && {
      coverage: {
        ...(isBlind && { checkedRules: [] }),
        ...(coverage.checkedRules && { ruleCount: formerRuleCount }),
        ...coverage,
        rows: coverage.rows.map(migratedRow),
      },
    }),
    ...(coveragePoints && { situations: coveragePoints.map(migratedMiss) }),
  }
}

/** Early releases stored the system only as a flag of their command. */
function systemIn(command: string | undefined): { system?: string } {
  if (typeof command !== 'string' || command.includes(' --resume')) return {}
  const [, inQuotes, plain = 'raft-kv'] = / --system[= ](?:'([^']*)'|(\S+))/.exec(command) ?? []
  return { system: inQuotes ?? plain }
}

export function migratedFindingRow<Row extends StoredRow>(row: Row): Row {
  return { ...withIsShrunk(migratedSighting(row)), ...partsIn(row) }
}

export function migratedRun<Run extends StoredRun>(stored: Run): Run {
  const { cause, group, id, outcome, repeat, signature } = stored
  // Releases up to 0.2.0 stored only the signature of the headline.
  const failures =
    stored.failures?.map(({ headline, ...failure }) =>
      headline ? { ...failure, headline: { ...headline, ...partsIn({ ...failure, ...headline }) } } : failure,
    ) ?? (signature === undefined ? [] : [{ signature, outcome, symptoms: [], explains: [] }])
  return {
    // Exactly the planned runs had a command, and their ids end with their seeds.
    ...(repeat !== undefined && { seedNumber: Number(/\d+$/.exec(id)?.[0] ?? 0) }),
    ...(outcome !== 'valid' && { traits: outcome === 'illegal' ? traitsIn(cause) : [] }),
    ...(id.startsWith(whileShrinking) && { isFromShrinking: true }),
    workload: workloadInGroup(group),
    ...withoutOldFingerprints(stored),
    ...partsIn(stored),
    failures,
  }
}

function limitIn(note: string): { why: string; advice?: string } | undefined {
  if (/^(for some time|from some moment)/.test(note)) return undefined
  const [, why, advice] =
    /because (.*?)(?:\. (.*))?$/s.exec(note.replace(/\. The audit (did not|checked) .*/s, '')) ?? []
  return why === undefined ? undefined : { why, ...(advice && { advice }) }
}

function migratedRow<Row extends Advised>(row: Row): Row {
  const { advice = '' } = row
  if (/^(Excluded|Not in `vary)/.test(advice)) return { unavailable: 'excluded', ...row }
  return /^(Not supported|A cluster that already runs|The nodes sent)/.test(advice)
    ? { unavailable: 'unsupported', ...row }
    : row
}

function migratedMiss<Miss extends Advised>(miss: Miss): Miss {
  const lack = /^(These nodes|The leader of this system|The fault \S+ is not supported) |has only one node\.$/
  return lack.test(miss.advice ?? '') ? { ...miss, hasNoRemedy: true } : miss
}
