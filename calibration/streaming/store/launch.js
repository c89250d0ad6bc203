/** Starts a node with a cache of compiled code. Otherwise stripping the types would slow down each restart. */
import module from 'node:module'

const { directory } = module.enableCompileCache()
await import('./server.ts')
// Node.js writes the cache only at a normal exit, but nodes are killed.
if (directory !== undefined) module.flushCompileCache()
