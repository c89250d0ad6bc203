/** A PostgreSQL server of a test's own. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'

export interface PostgresServer {
  readonly url: string
  restart(): Promise<void>
  stop(): Promise<void>
}

const packages = '/usr/lib/postgresql'

/** The directory of the server's programs; `undefined` if it is not installed. */
export const postgresPrograms = existsSync(packages)
  ? readdirSync(packages)
      .map((version) => join(packages, version, 'bin'))
      .findLast((bin) => existsSync(join(bin, 'initdb')))
  : undefined

export async function startPostgres(programs: string): Promise<PostgresServer> {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-postgres-'))
  const user = await serverUser()
  if (user !== undefined) chownSync(dir, user.uid, user.gid)
  const data = join(dir, 'data')
  await execa(join(programs, 'initdb'), ['-D', data, '-A', 'trust', '-U', 'postgres', '--no-sync'], {
    ...user,
    cwd: dir,
  })
  // A socket in its own directory, as another test could take a free port before the server does.
  const args = ['-D', data, '-F', '-k', dir, '-c', 'listen_addresses=']
  const start = async (): Promise<ChildProcess> => {
    const server = spawn(join(programs, 'postgres'), args, { ...user, cwd: dir, stdio: ['ignore', 'ignore', 'pipe'] })
    for await (const text of server.stderr) if (String(text).includes('ready to accept connections')) break
    return server
  }
  let server = await start()
  const end = async (): Promise<void> => {
    server.kill('SIGINT') // Ends all connections.
    if (server.exitCode === null) await once(server, 'exit')
  }
  return {
    url: `postgres://postgres@localhost/postgres?host=${dir}`,
    async restart() {
      await end()
      server = await start()
    },
    async stop() {
      await end()
      rmSync(dir, { recursive: true })
    },
  }
}

/** PostgreSQL does not run as root. */
async function serverUser(): Promise<{ uid: number; gid: number } | undefined> {
  if (process.getuid?.() !== 0) return undefined
  const idOf = async (flag: string): Promise<number> => Number((await execa('id', [flag, 'postgres'])).stdout)
  return { uid: await idOf('-u'), gid: await idOf('-g') }
}
