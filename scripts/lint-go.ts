/** Runs `gofmt` and `go vet` on our Go programs, for `.ci/run`. */
import { dirname, join } from 'node:path'
import { $ } from 'zx'

/** These files become part of other packages, such as Go's runtime, and do not compile alone. */
const fragments = ':!cluster/runtimes/nodejs/go/overlay'
/** The gate does not install the libraries of this program. Its test compiles it. */
const withLibraries = 'calibration/hashicorp/main.go'

const sh = $({ cwd: join(import.meta.dirname, '..'), nothrow: true })
const files = (await sh`git ls-files -- '*.go' ${fragments}`).lines()
const modules = (await sh`git ls-files -- '*/go.mod' ${fragments}`).lines().map(dirname)
const singleFiles = files.filter((file) => !modules.some((module) => file.startsWith(`${module}/`)))

report('gofmt would change these files', await sh`gofmt -l ${files}`)
for (const module of modules) report(module, await sh`go -C ${module} vet ./...`)
for (const file of singleFiles) if (file !== withLibraries) report(file, await sh`go vet ${file}`)

/** `gofmt -l` exits with 0 even if it lists files, so any output is a failure. */
function report(subject: string, { ok, stdall }: { readonly ok: boolean; readonly stdall: string }): void {
  if (ok && stdall === '') return
  console.error(`${subject}:\n${stdall}`)
  process.exitCode = 1
}
