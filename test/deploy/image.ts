// Builds the Dockerfile with Buildah, and runs commands in the image. It needs no registry and no
// container engine: the base image is a stand-in, and a container is a chroot with its own mounts.
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { NODE_FLAGS } from '../helpers/home.ts'
import { baseImage, installBaseImage } from '../outside/base-image.ts'
import { ROOT, watch } from './processes.ts'

const CHROOT = ['--isolation', 'chroot']
const volume = ({ source, target, isReadOnly }) =>
  `--volume=${source}:${target}:${isReadOnly ? 'ro' : 'rw'}`

/** The mounts that give the build's npm this machine's registry, authorities and cache. */
function npmMounts(folder) {
  const setting = (name) =>
    execFileSync('npm', ['config', 'get', name], { encoding: 'utf8' }).trim()
  const cache = setting('cache')
  mkdirSync(cache, { recursive: true })
  const npmrc = join(folder, 'npmrc')
  const lines = [`registry=${setting('registry')}`, 'prefer-offline=true', 'update-notifier=false']
  const mounts = [
    { source: npmrc, target: '/root/.npmrc', isReadOnly: true },
    { source: cache, target: '/root/.npm' },
  ]
  const authorities = setting('cafile').replace(/^null$/, '') || process.env.NODE_EXTRA_CA_CERTS
  if (authorities) {
    lines.push('cafile=/root/npm-ca.pem')
    mounts.push({ source: authorities, target: '/root/npm-ca.pem', isReadOnly: true })
  }
  writeFileSync(npmrc, `${lines.join('\n')}\n`)
  return mounts
}

/** The process that runs a container's command. Buildah starts it through helpers of its own. */
function commandPid(pid) {
  const isBuildah = readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith('buildah')
  if (!isBuildah) return pid
  return commandPid(Number(execFileSync('pgrep', ['--newest', '--parent', String(pid)])))
}

/** Runs `command` with the mounts, the user and the variables of a container's process, as `docker exec` does. */
function enter(pid, command) {
  const read = (name) => readFileSync(`/proc/${pid}/${name}`, 'utf8')
  const [, uid, gid] = /^Uid:\t(\d+).*\nGid:\t(\d+)/m.exec(read('status'))
  const variables = read('environ').matchAll(/([^=]+)=([^\0]*)\0/g)
  const env = Object.fromEntries(variables.map(([, name, value]) => [name, value]))
  const inside = ['--mount', '--root', '--wd', `--setuid=${uid}`, `--setgid=${gid}`]
  const args = [`--target=${pid}`, ...inside, '--', ...command]
  return watch(spawn('nsenter', args, { env, stdio: ['ignore', 'pipe', 'pipe'] }))
}

/** Returns the id of a process in a new mount namespace. Both end with `t`, or with this process. */
async function holdNamespace(t) {
  const holder = watch(spawn('unshare', ['--mount', 'sh', '-c', 'echo; read -r _']))
  t.teardown(() => {
    holder.child.stdin.end()
    return holder.ended
  })
  await holder.ready()
  return holder.child.pid
}

/** All that Buildah stores lies in `folder`. Its mounts have a namespace of their own, so none is left behind. */
export async function buildImage(t, folder) {
  mkdirSync(join(folder, 'tmp'), { recursive: true })
  // Nothing of the test's own environment may reach a container.
  const env = { PATH: process.env.PATH, HOME: folder, TMPDIR: join(folder, 'tmp') }
  const holder = await holdNamespace(t)
  const withDriver = (name) => [
    ...[`--target=${holder}`, '--mount', 'buildah', `--storage-driver=${name}`],
    ...[`--root=${folder}/${name}`, `--runroot=${folder}/${name}-run`],
  ]
  // `vfs` copies the whole tree for each layer, but it works on every file system.
  const hasOverlay = spawnSync('nsenter', [...withDriver('overlay'), 'info'], { env }).status === 0
  const start = withDriver(hasOverlay ? 'overlay' : 'vfs')
  async function buildah(...args) {
    const options = { env, maxBuffer: 2 ** 26 }
    return (await promisify(execFile)('nsenter', [...start, ...args], options)).stdout.trim()
  }
  const mount = async (container) => `/proc/${holder}/root${await buildah('mount', container)}`

  const base = await buildah('from', 'scratch')
  execFileSync('cp', ['-a', `${await installBaseImage()}/.`, await mount(base)])
  await buildah('config', '--env=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin', base)
  await buildah('commit', '--format=docker', '--rm', base, (await baseImage()).name)

  const options = [...CHROOT, '--format=docker', '--pull-never', ...npmMounts(folder).map(volume)]
  await buildah('build', ...options, '--tag=stele', ROOT)
  // All commands share one container, and with it the compile cache in its /tmp.
  const container = await buildah('from', '--pull-never', 'stele')
  const { config } = JSON.parse(await buildah('inspect', '--type=image', 'stele')).Docker
  // Buildah would mount the image's anonymous volume over a folder at the same place.
  await buildah(
    'config',
    ...Object.keys(config.Volumes).map((path) => `--volume=${path}-`),
    container,
  )

  /** Runs `command` as the image's user, unless `user` names another. */
  function run(command, { mounts = [], environment = {}, user, droppedCapabilities = [] } = {}) {
    const variables = Object.entries(environment).filter(([, value]) => value !== null)
    const args = [
      ...CHROOT,
      ...(user === undefined ? [] : [`--user=${user}`]),
      ...droppedCapabilities.map((name) => `--cap-drop=${name}`),
      ...variables.map(([name, value]) => `--env=${name}=${value}`),
      // An engine mounts a folder before the folders inside it.
      ...mounts.toSorted((a, b) => a.target.length - b.target.length).map(volume),
    ]
    const child = spawn('nsenter', [...start, 'run', ...args, container, '--', ...command], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const pid = () => commandPid(child.pid)
    const isRunning = () => child.exitCode === null && child.signalCode === null
    /** Signals the command itself, as an engine does. */
    function kill(signal = config.StopSignal) {
      if (isRunning()) process.kill(pid(), signal)
    }
    // A new container costs half a second, which is more than most commands do.
    const exec = (other) => enter(pid(), other)
    return { ...watch(child), pid, isRunning, kill, exec }
  }
  return { config, run, root: await mount(container) }
}

/**
 * The same image, whose processes save time as those of other tests do: they share derived keys
 * through `folder`, make cheap key files, beat slowly, and V8 does less work in the background.
 */
export function thrifty(image, folder) {
  chmodSync(folder, 0o777)
  const added = [
    { source: join(ROOT, 'test/helpers'), target: '/helpers', isReadOnly: true },
    { source: folder, target: '/derived-keys' },
  ]
  const flags = [
    '--import=/helpers/preloads/remember-keys.js',
    '--import=/helpers/preloads/short-life.js',
    '--import=/helpers/time/slow-heartbeat.js',
    ...NODE_FLAGS.filter((flag) => !flag.startsWith('--import')),
  ]
  const variables = { STELE_NODE_FLAGS: flags.join(' '), STELE_TEST_KEYS: '/derived-keys' }
  const run = (command, { mounts = [], environment, ...options } = {}) =>
    image.run(command, {
      ...options,
      mounts: [...mounts, ...added],
      environment: { ...variables, ...environment },
    })
  return { ...image, run }
}
