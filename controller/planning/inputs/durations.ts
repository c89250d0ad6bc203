/** The flags whose duration may be a bare number. Those of a time limit, such as `--for`, always need a unit. */
import { type BareDuration, readDuration } from 'porcupine-ts/base'

export const bareDurations = {
  '--time': { unit: 's', plausible: 3600 },
  '--fault-length': { unit: 's', plausible: 180 },
  '--calm': { unit: 's', plausible: 180 },
  '--op-timeout': { unit: 'ms', plausible: 100 },
  '--recovery': { unit: 'ms', plausible: 1000 },
  '--at': { unit: 's', plausible: 900 },
  '--from': { unit: 's', plausible: 900 },
  '--until': { unit: 's', plausible: 900 },
} as const satisfies Record<string, BareDuration>

export type DurationFlag = keyof typeof bareDurations

/** The value of a flag in a printed command. It has a unit if the bare number would get a hint. */
export function durationWord(flag: DurationFlag, durationMs: number): string {
  const bare = bareDurations[flag]
  const number = String(bare.unit === 's' ? durationMs / 1000 : durationMs)
  return readDuration(number, bare)?.hint === undefined ? number : number + bare.unit
}
