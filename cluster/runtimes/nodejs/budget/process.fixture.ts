/** A process without a program. The test makes the calls that its code would cause. */
import type { Runaway } from '../guest/meter.ts'
import type { Process } from '../guest/process.ts'

/** `runaways` receives what the budget reports about the process. Only a guest can create a whole `Process`. */
export function bareProcess(id: string, runaways: (Runaway & { readonly node: string })[] = []): Process {
  const self = {
    machine: { id },
    options: { pid: id, onRunaway: (runaway: Runaway) => runaways.push({ node: id, ...runaway }) },
    causes: [],
    callbacks: 0,
    isDead: false,
    uptimeUs: 0,
    block(us: number): void {
      self.uptimeUs += us
    },
  }
  return self as unknown as Process
}
