/** Builds a Go program with `go run`, which keeps even the linked program in Go's own cache, unlike `go build`. */
import { scratchFile } from '../../../base/scratch.ts'
import { type Recording, record } from '../scripts/recorder.ts'
import type { GoBuild } from './go-run.ts'

/** Copies the program to `path` instead of running it. */
export function linkGo({ directory, env, flags, go, targets }: GoBuild, path: string): Recording {
  const copy = scratchFile('copy-program', 'cp -f "$1" "$FAULTLINE_PROGRAM"\n')
  return record({
    words: [go, 'run', ...flags, `-exec=/bin/sh '${copy}'`, ...targets],
    env: { ...env, FAULTLINE_PROGRAM: path },
    directory,
  })
}
