/** The faults that do not work on the processes of foreign systems, and why. */

import { whyNoTracing } from '../disk/tracer/traced-disk.ts'
import type { UnsupportedFaults } from '../system-kind.ts'

/** For systems whose messages travel over TCP. */
export const hiddenByTcp: UnsupportedFaults = {
  'weather:duplicating': 'TCP hides duplicates from programs',
  'weather:reordering': 'TCP hides the order of packets from programs',
}

/** Functions that find out why a fault does not work, which takes a moment. */
interface Trials {
  readonly clock: () => string | undefined
  readonly power: () => string | undefined
}

const onlyFiles = 'faultline sees only the writes, syncs and renames of a third-party program'
const noFiles = 'most of these programs keep nothing on disk'

const none: Trials = {
  clock: () => 'many programs read the clock without a system call, so faultline cannot change it',
  power: () => 'faultline does not track what these programs sync',
}

/** `more`: faults that do not work with this system. */
export function unsupportedFaults(more: UnsupportedFaults = {}, trials = none): UnsupportedFaults {
  return {
    'crash-point:before-send': onlyFiles,
    'crash-point:after-send': onlyFiles,
    'crash-point:before-snapshot': onlyFiles,
    'crash-point:after-snapshot': onlyFiles,
    'disk:flip': noFiles,
    'disk:truncate': noFiles,
    ...more,
    // Getters run only if a plan needs these faults.
    get disk() {
      return more.disk ?? whyNoTracing()
    },
    get 'crash-point'() {
      return more.kill ?? whyNoTracing()
    },
    get clock() {
      return trials.clock()
    },
    get power() {
      return trials.power()
    },
  }
}
