// Stands in for a container engine: performs the Dockerfile in a folder, and runs what results.
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { lstatSync, readdirSync, realpathSync, symlinkSync, unlinkSync } from 'node:fs'
import { dirname, join, matchesGlob, relative, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'

export const ROOT = resolve(import.meta.dirname, '../..')
/** The image's user. Only root can become another user. */
const USER = process.getuid() === 0 ? { uid: 65_534, gid: 65_534 } : {}
const OWNER = `${USER.uid ?? process.getuid()}:${USER.gid ?? process.getgid()}`

export const giveToUser = (path) => execFileSync('chown', ['-R', OWNER, path])

/** Moves the container's absolute paths in `text` below `root`. */
export const below = (root, text) =>
  text.replaceAll(/(?<=^|[\s="])\/(?=(?:app|data|etc|run|tmp|usr\/local|volumes)\b)/g, `${root}/`)

/** Links `source` in at `target`. A linked folder above it becomes a folder of links. */
export function mount(root, target, source) {
  let path = root
  for (const part of target.split('/').slice(1)) {
    if (existsSync(path) && lstatSync(path).isSymbolicLink()) {
      const linked = realpathSync(path)
      unlinkSync(path)
      mkdirSync(path)
      for (const name of readdirSync(linked)) symlinkSync(join(linked, name), join(path, name))
    }
    mkdirSync(path, { recursive: true })
    path = join(path, part)
  }
  if (existsSync(path)) unlinkSync(path)
  symlinkSync(realpathSync(source), path)
}

const lines = (name) =>
  readFileSync(join(ROOT, name), 'utf8')
    .replaceAll('\\\n', ' ')
    .split('\n')
    .filter((line) => /^[^#]/.test(line))

/** Returns whether a path is sent. As in Docker, the last rule that matches it or a parent decides. */
function senderOf(rules) {
  // Each match compiles its pattern, which takes seconds over all the files.
  const matches = (path, pattern) =>
    /[*?[\\]/.test(pattern) ? matchesGlob(path, pattern) : path === pattern
  const decided = new Map([['.', -1]])
  function lastRuleOf(path) {
    if (!decided.has(path)) {
      const own = rules.findLastIndex((rule) => matches(path, rule.replace(/^!/, '')))
      decided.set(path, Math.max(own, lastRuleOf(dirname(path))))
    }
    return decided.get(path)
  }
  return (path) => rules[lastRuleOf(path)]?.startsWith('!') ?? true
}

/** Hard links where the file system allows them. */
const link = (from, to) =>
  execFileSync('sh', ['-c', 'cp -al "$0" "$1" || { rm -rf "$1"; cp -a "$0" "$1"; }', from, to])

/**
 * Unlike in a real build, `npm ci` only checks the lock file, and the
 * checkout's modules, which come from that file, stand in for the download.
 */
async function install(shell, command, app) {
  await shell(`${command} --dry-run`)
  link(join(ROOT, 'node_modules'), join(app, 'node_modules'))
  // npm would write through the link.
  for (const name of ['.package-lock.json', '.cache'])
    rmSync(join(app, 'node_modules', name), { recursive: true, force: true })
}

/** The build keeps this portal only if the files that the Dockerfile copied are its very sources. */
function offerPortal(app) {
  const built = join(ROOT, 'dist/portal')
  if (existsSync(built)) cpSync(built, join(app, 'dist/portal'), { recursive: true })
}

/** Returns the last stage: its folder, and what the Dockerfile says about running it. */
export async function buildImage(folder, { reusesPortal }) {
  const bin = join(folder, 'bin')
  mkdirSync(bin)
  link(process.execPath, join(bin, 'node'))
  const isSent = senderOf(lines('.dockerignore'))
  const { NODE_OPTIONS: _preloads, npm_config_local_prefix: _prefix, ...inherited } = process.env
  const stages = {}
  let stage
  for (const line of lines('Dockerfile')) {
    const [, word, rest] = /^(\S+) +(.*)$/.exec(line)
    const words = rest.split(/ +/)
    if (word === 'FROM') {
      const name = words[2] ?? 'image'
      const root = join(folder, name)
      mkdirSync(join(root, 'usr/local/bin'), { recursive: true })
      stage = stages[name] = { root, env: { PATH: `${root}/usr/local/bin:${bin}:/usr/bin:/bin` } }
    } else if (word === 'WORKDIR') {
      mkdirSync((stage.cwd = join(stage.root, rest)))
    } else if (word === 'ENV') {
      Object.assign(stage.env, Object.fromEntries(words.map((pair) => pair.split('='))))
    } else if (word === 'COPY' && rest.startsWith('--from=')) {
      const target = join(stage.cwd, words[2])
      mkdirSync(dirname(target), { recursive: true })
      link(join(stages[words[0].slice('--from='.length)].root, words[1]), target)
    } else if (word === 'COPY') {
      const target = words.pop()
      const filter = (path) => isSent(relative(ROOT, path))
      for (const source of words) {
        if (!isSent(source)) throw new Error(`.dockerignore hides ${source}`)
        const to = join(stage.cwd, target, target.endsWith('/') ? source : '')
        cpSync(join(ROOT, source), to, { recursive: true, filter })
      }
    } else if (word === 'RUN') {
      const env = { ...inherited, PATH: `${bin}:${inherited.PATH}`, npm_config_offline: 'true' }
      const shell = (text) => promisify(execFile)('sh', ['-c', text], { cwd: stage.cwd, env })
      const command = below(stage.root, rest).replace('node:node', OWNER)
      if (reusesPortal && command === 'node scripts/build.js') offerPortal(stage.cwd)
      await (command.startsWith('npm ci ') ? install(shell, command, stage.cwd) : shell(command))
    } else if (['ENTRYPOINT', 'CMD', 'HEALTHCHECK'].includes(word)) {
      stage[word] = JSON.parse(rest.slice(rest.indexOf('[')))
    } else if (!['USER', 'VOLUME', 'EXPOSE', 'STOPSIGNAL'].includes(word)) {
      throw new Error(`this test cannot perform ${word}`)
    }
  }
  return stage
}

/** Runs a program of the image as its user. The container's own files are below `root`. */
export function runIn(image, root, [program, ...args], environment = {}) {
  const moved = (text) => below(root, text)
  const { PATH, ...rest } = { ...image.env, ...environment }
  const set = Object.entries(rest).filter(([, value]) => value !== null)
  const env = Object.fromEntries(set.map(([name, value]) => [name, moved(value)]))
  const options = { cwd: image.cwd, env: { ...env, PATH }, stdio: ['ignore', 'pipe', 'pipe'] }
  return watch(spawn(below(image.root, program), args.map(moved), { ...options, ...USER }))
}

/** Collects a process's output. */
export function watch(child) {
  const stdout = []
  const stderr = []
  createInterface(child.stdout).on('line', (line) => stdout.push(line))
  createInterface(child.stderr).on('line', (line) => stderr.push(line))
  const ended = once(child, 'close').then(([code]) => ({
    code,
    stdout: stdout.join('\n'),
    stderr: stderr.join('\n'),
  }))
  const printed = once(child.stdout, 'data').then(() => undefined)
  /** Resolves on the first output, which a service prints when it is ready. */
  async function ready() {
    const failure = await Promise.race([printed, ended])
    if (failure !== undefined) throw new Error(`ended with ${failure.code}: ${failure.stderr}`)
  }
  return { child, stderr, ended, ready }
}
