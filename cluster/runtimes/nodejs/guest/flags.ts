import { fileURLToPath } from 'node:url'

/** The flags of a Node.js process that can simulate programs. */
export const guestFlags = ['--expose-internals', '--require', fileURLToPath(new URL('./install.ts', import.meta.url))]
