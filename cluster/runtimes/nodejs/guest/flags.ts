import { fileURLToPath } from 'node:url'

/** The flags of a Node.js process that can simulate programs. */
export const guestFlags = ['--expose-internals', '--require', fileURLToPath(new URL('./install.ts', import.meta.url))]

/** Flags of Node.js that do not change what a program does. */
const harmlessFlag =
  /^--(no-warnings|no-deprecation|disable-warning=.*|trace-[\w-]+|enable-source-maps|max-[\w-]+-size=\d+|experimental-strip-types|transpile-only|no-cache)$|^-T$/

/** Takes flags that are separated by spaces, as in `NODE_OPTIONS`. */
export function areHarmless(flags = ''): boolean {
  return flags.split(' ').every((flag) => flag === '' || harmlessFlag.test(flag))
}
