/** What a pass in the host of a Raft library does not cover. Runs and campaigns say it in the same words. */
import type { HostFunction } from '../../cluster/interfaces/system.ts'

const titles: Record<HostFunction, string> = { read: 'own reads', members: 'membership changes' }

export function hostGap(untested: readonly HostFunction[] = []): { text: string; fix: string } | undefined {
  if (untested.length === 0) return undefined
  return {
    text: `The library's ${untested.map((name) => titles[name]).join(' and ')} were not tested.`,
    fix: `Give the host ${untested.map((name) => `\`${name}\``).join(' and ')} (docs/raft-library.md)`,
  }
}
