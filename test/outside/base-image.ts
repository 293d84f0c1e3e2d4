// Makes a stand-in for the Dockerfile's base image, so that the image's test needs no registry. Like
// the real one, it is a minimal Debian with Node, npm and the user `node`.
import { execFileSync } from 'node:child_process'
import { cp, readFile, realpath, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { installed, run } from './cache.ts'

const output = (program: string, args: readonly string[]): string =>
  execFileSync(program, args, { encoding: 'utf8' }).trim()

/** The base image that the Dockerfile names, and the release of Debian in that name. */
export async function baseImage(): Promise<{ name: string; suite: string }> {
  const dockerfile = await readFile(new URL('../../Dockerfile', import.meta.url), 'utf8')
  const [, name, suite] = /^FROM (node:[\d.]+-(\w+)-slim)/m.exec(dockerfile)!
  return { name: name!, suite: suite! }
}

/** The address from which this machine installs Debian's own packages. */
function debianMirror(): string {
  const query = ['indextargets', '--format', '$(REPO_URI)', 'Label: Debian', 'Created-By: Packages']
  const [mirror] = output('apt-get', query).split('\n')
  if (!mirror) throw new Error('apt knows no mirror of Debian. Run `apt-get update` first.')
  return mirror
}

/** Returns the folder with the stand-in's root file system. */
export async function installBaseImage(): Promise<string> {
  if (process.getuid!() !== 0) throw new Error("The image's test needs root, as debootstrap does.")
  const { name, suite } = await baseImage()
  const folder = await installed('base-image', `${name} ${process.version}`, async (folder) => {
    const root = join(folder, 'root')
    const packages = ['--variant=minbase', '--include=libatomic1']
    await run('debootstrap', [...packages, suite, root, debianMirror()])
    // A slim image lacks these too, and the test copies the whole tree several times.
    const unused = ['var/cache/apt', 'var/lib/apt/lists', 'usr/share/doc', 'usr/share/locale']
    for (const path of unused) await rm(join(root, path), { recursive: true, force: true })
    await run('useradd', ['--prefix', root, '--uid', '1000', '--create-home', 'node'])

    await cp(process.execPath, join(root, 'usr/local/bin/node'))
    const npm = join(await realpath(output('sh', ['-c', 'command -v npm'])), '../..')
    await cp(npm, join(root, 'usr/local/lib/node_modules/npm'), {
      recursive: true,
      dereference: true,
    })
    await symlink('../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'))
  })
  return join(folder, 'root')
}
