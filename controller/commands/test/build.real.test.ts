/**
 * Follows the edit loop with a store in C, which its definition builds.
 * @module-tag slow
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { findProgram } from '../../../cluster/definitions/programs.ts'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { eventually, killAll, launch } from '../../tests/fixtures/launch.ts'

const bug = 'if (writes++ < 20)'

/** One line for each connection: `set KEY VALUE` or `get KEY`. */
const store = String.raw`#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *version = __TIME__;
char keys[4096][128], values[4096][128];
int writes;

int main(int count, char **arguments) {
  struct sockaddr_in address = { AF_INET, htons(atoi(arguments[2])), { inet_addr(arguments[1]) } };
  int server = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
  signal(SIGPIPE, SIG_IGN);
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(server, (struct sockaddr *) &address, sizeof address) || listen(server, 64)) return 1;
  for (;;) {
    char line[256] = "", key[128], value[128];
    int client = accept(server, 0, 0), at = 0;
    read(client, line, 255);
    int words = sscanf(line, "%*s %127s %127s", key, value);
    while (words > 0 && *keys[at] && strcmp(keys[at], key)) at++;
    if (words == 2) {
      strcpy(keys[at], key);
      ${bug} strcpy(values[at], value);
      dprintf(client, "OK\n");
    }
    if (words == 1) dprintf(client, "%s\n", *values[at] ? values[at] : "null");
    close(client);
  }
}
`

function project() {
  const cwd = projectWith({
    'kv.c': store,
    'kv.yaml': `nodes: 1
ports: { api: clients }
build: echo >>builds; rm -f kv; cc -o kv kv.c
start: ./kv {host} {port.api}
operations:
  read: { line: 'get {key}' }
  write: { line: 'set {key} {value}', ok: { $body: OK } }
payloads: none
vary: { faults: [pause] }`,
  })
  onTestFinished(() => killAll(cwd))
  return {
    cwd,
    builds: (): number => readFileSync(join(cwd, 'builds')).length,
    replaceBug: (text: string): void => writeFileSync(join(cwd, 'kv.c'), store.replace(bug, text)),
  }
}

const shortRun = ['run', '--system', './kv.yaml', '--faults', 'none', '--time', '5']

describe.skipIf(!findProgram('cc'))('a store in C (needs cc)', { timeout: 400_000 }, () => {
  test('each command builds it once, but none that only reads a run', async () => {
    const { builds, cwd, replaceBug } = project()
    expect(await launch(shortRun, { cwd })).toMatchObject({ exitCode: 1 })
    rmSync(join(cwd, 'kv'))
    for (const command of [['report', 'latest'], ['findings']]) await launch(command, { cwd })
    expect([builds(), existsSync(join(cwd, 'kv'))]).toEqual([1, false])
    replaceBug('')
    expect(await launch(['replay', 'latest'], { cwd })).toMatchObject({ exitCode: 0 })
    expect(builds()).toBe(2)
  })

  test('--watch builds it after each edit, shows a failed build, and ignores what the build writes', async () => {
    const { builds, cwd, replaceBug } = project()
    const watcher = launch(['test', './kv.yaml', '--watch', '--jobs', '1'], { cwd, ownGroup: true })
    let output = ''
    for (const stream of [watcher.stdout, watcher.stderr])
      stream.on('data', (text) => {
        output += text
      })
    const nextScreen = async (): Promise<string> => {
      output = ''
      await eventually('the end of a test', () => output.includes('Waiting for a change'), 150_000)
      return output
    }
    expect(await nextScreen()).toMatch(/new +kv\/illegal\//)
    replaceBug('no C')
    expect(await nextScreen()).toMatch(/kv\.c has changed.*the build has failed \(exit 1\):.*kv\.c:\d+/s)
    replaceBug('if (writes++ > 20) abort();')
    expect(await nextScreen()).toMatch(/kv\.c has changed.*SIGABRT/s)
    process.kill(-(watcher.pid ?? Number.NaN), 'SIGINT')
    await watcher
    expect(builds()).toBe(3)
  })
})
