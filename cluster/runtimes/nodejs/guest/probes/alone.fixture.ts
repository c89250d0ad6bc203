/** Simulates one script in a process without a test runner, and passes on its output and exit code. */
import { Machines } from '../machines.fixture.ts'

const machines = new Machines()
const started = machines.start(process.argv[2] ?? '')
await machines.run(60)
process.stdout.write(started.output, () => process.exit(started.exitCode ?? 124))
