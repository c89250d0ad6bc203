/** Simulates the `Program` in its argument on one machine, and passes on its output and exit code. It needs the guest's flags. */
import { runGo } from '../go/host.ts'
import { Machines } from '../guest/machines.ts'
import type { Program } from '../guest/process.ts'

const program: Partial<Program> = JSON.parse(process.argv[2] ?? '{}')
const machines = new Machines()
const started = machines.start('', program, program.go && runGo)
await machines.run(60)
process.stdout.write(started.output, () => process.exit(started.exitCode ?? 124))
