/** Probes of files, for `like-node.guest.test.ts`. */
import type { Main } from '../programs.fixture.ts'

export const fileProbes: Record<string, Main> = {
  'files keep what blocking calls write'(require) {
    const fs = require('node:fs')
    console.log(fs.mkdirSync('a/b', { recursive: true }) !== undefined, fs.existsSync('a/b'), fs.existsSync('c'))
    fs.writeFileSync('a/log', 'one\n')
    fs.appendFileSync('a/log', Buffer.from('two\n'), { flush: true })
    const fd = fs.openSync('a/log', 'r+')
    fs.writeSync(fd, 'O', 0)
    fs.writevSync(fd, [Buffer.from('x'), Buffer.from('y')], 10)
    for (const position of [1.5, '0', 1n]) Reflect.apply(fs.writeSync, fs, [fd, 'p', position])
    const buffer = Buffer.alloc(4)
    console.log(fs.readSync(fd, buffer, 1, 2, 4), buffer, fs.fstatSync(fd).size, fs.readFileSync('a/log'))
    fs.ftruncateSync(fd, 2)
    fs.ftruncateSync(fd, 4)
    fs.renameSync('a/log', 'a/new')
    fs.copyFileSync('a/new', 'a/b/copy')
    fs.linkSync('a/new', 'link')
    fs.writeSync(fd, 'z', 3)
    fs.closeSync(fd)
    console.log(
      fs.readFileSync('link', 'utf8'),
      fs.readFileSync('a/b/copy'),
      fs.readdirSync('a', { recursive: true }).sort(),
    )
    console.log(fs.readdirSync('a', { withFileTypes: true }).map((each) => [each.name, each.isFile()]))
    console.log(fs.statSync('none', { throwIfNoEntry: false }), fs.statSync('link', { bigint: true }).size)
    console.log(fs.realpathSync('link') === `${process.cwd()}/link`, fs.statfsSync('.').bavail > 0)
    fs.rmSync('a', { recursive: true })
    fs.writeFileSync('config.json', '{"a":1}')
    console.log(fs.readdirSync('.').sort(), require(`${process.cwd()}/config.json`))
  },

  'wrong calls on files fail with their codes'(require) {
    const fs = require('node:fs')
    fs.mkdirSync('full/inner', { recursive: true })
    fs.writeFileSync('file', '')
    const calls = [
      () => fs.readFileSync('none'),
      () => fs.readFileSync('full', 'utf8'),
      () => fs.writeFileSync('none/file', ''),
      () => fs.writeFileSync('file/file', ''),
      () => fs.openSync('file', 'wx'),
      () => fs.writeSync(fs.openSync('file', 'r'), 'a'),
      () => fs.mkdirSync('full'),
      () => fs.mkdirSync('file', { recursive: true }),
      () => fs.rmdirSync('full'),
      () => fs.renameSync('file', 'full'),
      () => fs.unlinkSync('none'),
      () => fs.readdirSync('file'),
      () => fs.closeSync(999),
      () => fs.mkdirSync('file/a/b', { recursive: true }),
      () => fs.statSync('file/a/b'),
      () => fs.linkSync('file', 'full'),
      () => fs.copyFileSync('none', 'copy'),
      () => fs.openSync('file', fs.constants.O_DIRECTORY),
      () => fs.utimesSync('none', 1, 1),
      () => fs.fsyncSync(-1),
      () => fs.existsSync(''),
      () => fs.writeFileSync('', ''),
    ]
    for (const call of calls) {
      try {
        console.log(call())
      } catch (error) {
        const { code, syscall, dest } = error as Record<string, string>
        console.log(code, syscall, dest)
      }
    }
  },

  async 'files keep what callbacks, promises and streams write'(require) {
    const fs = require('node:fs')
    const { promises } = fs
    const { promisify } = require('node:util')
    await promisify(fs.writeFile)('a', 'one', { flush: true })
    await promisify(fs.appendFile)('a', 'two')
    await promises.appendFile('a', 'three', { flush: true })
    console.log(
      await promisify(fs.readFile)('a', 'utf8'),
      await promises.readFile('none').catch(({ message }) => message),
    )
    const handle = await promises.open('a', 'a+')
    await handle.write('four\nfive')
    await handle.datasync()
    console.log((await handle.stat()).size, (await handle.read(Buffer.alloc(3), 0, 3, 3)).buffer)
    await handle.close()
    const { pipeline } = require('node:stream/promises')
    const zlib = require('node:zlib')
    await pipeline(fs.createReadStream('a'), zlib.createGzip(), fs.createWriteStream('a.gz'))
    const input = fs.createReadStream('a.gz').pipe(zlib.createGunzip())
    for await (const line of require('node:readline').createInterface({ input })) console.log(line)
    await promises.mkdir('d/e', { recursive: true })
    await promises.writeFile('d/f', '')
    await promises.rm('d/e', { recursive: true })
    for await (const entry of await promises.opendir('d')) console.log(entry.name, entry.isFile())
  },

  'files and directories have their times, modes and links'(require) {
    const fs = require('node:fs')
    const show = (path: string): void => {
      const { mode, mtimeMs, ctimeMs } = fs.statSync(path)
      console.log(mode.toString(8), Date.now() - mtimeMs < 60_000, Date.now() - ctimeMs < 60_000)
    }
    process.umask(0o027)
    fs.mkdirSync('a/b', { recursive: true })
    fs.writeFileSync('key', 'x', { mode: 0o600 })
    fs.writeFileSync('plain', '')
    fs.copyFileSync('key', 'copy')
    for (const path of ['a', 'a/b', 'key', 'plain', 'copy', fs.mkdtempSync('t')]) show(path)
    for (const change of [
      () => 0,
      () => fs.linkSync('key', 'a/k'),
      () => fs.renameSync('a/k', 'a/l'),
      () => fs.unlinkSync('a/l'),
    ]) {
      fs.utimesSync('a', 1, 2)
      change()
      show('a')
      console.log(fs.statSync('key').nlink)
    }
  },

  async 'a rejected write keeps the file'(require) {
    const fs = require('node:fs')
    for (const write of [fs.promises.writeFile, require('node:util').promisify(fs.writeFile)]) {
      await write('file', 'old', { mode: 0o600 })
      for (const given of [[undefined], [{}], ['new', { signal: AbortSignal.abort() }], ['new', 'no encoding']]) {
        await Reflect.apply(write, fs, ['file', ...given]).catch(({ code }: { code: string }) => console.log(code))
        console.log(fs.readFileSync('file', 'utf8'), fs.statSync('file').mode)
      }
      fs.rmSync('file')
    }
  },

  async 'directories are copied and listed with all their entries'(require) {
    const fs = require('node:fs')
    const recursive = { recursive: true }
    fs.mkdirSync('data/inner', recursive)
    for (const [at, copy] of [
      fs.promises.cp,
      async (...given: Parameters<typeof fs.cpSync>) => fs.cpSync(...given),
    ].entries()) {
      for (const text of ['first', 'second']) {
        fs.writeFileSync('data/inner/state', text)
        await copy('data', `snapshots/${at}`, recursive)
        console.log(fs.readFileSync(`snapshots/${at}/inner/state`, 'utf8'))
      }
      for (const [from = '', to = ''] of [
        ['data', 'other'],
        ['none', 'other'],
        ['data/inner/state', 'snapshots'],
      ])
        await copy(from, to).catch(({ code }) => console.log(code))
    }
    const entries = fs.readdirSync('snapshots', { recursive: true, withFileTypes: true })
    console.log(entries.map((each) => [each.parentPath, each.name, each.isFile()].join()).sort())
  },
}
