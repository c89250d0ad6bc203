/** Simulates the script in its argument on one machine, and passes on its output and exit code. It needs the guest's flags. */
import { Machines } from '../guest/machines.ts'

const machines = new Machines()
const started = machines.start(process.argv[2] ?? '')
await machines.run(60)
process.stdout.write(started.output, () => process.exit(started.exitCode ?? 124))
