// Builds the Dockerfile with Buildah, and runs commands in the image. It needs no registry and no
// container engine: the base image is a stand-in, and a container is a chroot with its own mounts.
import { execFile, execFileSync, spawn } from 'node:child_process'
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

/** All that Buildah stores lies in `folder`. It mounts nothing outside a container. */
export async function buildImage(folder) {
  const store = [`--root=${folder}/store`, `--runroot=${folder}/run`, '--storage-driver=vfs']
  mkdirSync(join(folder, 'tmp'), { recursive: true })
  // Nothing of the test's own environment may reach a container.
  const env = { PATH: process.env.PATH, HOME: folder, TMPDIR: join(folder, 'tmp') }
  async function buildah(...args) {
    const options = { env, maxBuffer: 2 ** 26 }
    return (await promisify(execFile)('buildah', [...store, ...args], options)).stdout.trim()
  }

  const base = await buildah('from', 'scratch')
  execFileSync('cp', ['-a', `${await installBaseImage()}/.`, await buildah('mount', base)])
  await buildah('config', '--env=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin', base)
  await buildah('commit', '--format=docker', '--rm', base, (await baseImage()).name)

  const options = [...CHROOT, '--format=docker', '--pull-never', ...npmMounts(folder).map(volume)]
  await buildah('build', ...options, '--tag=stele', ROOT)
  // The driver copies the whole tree for each container, so all commands share one.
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
    const child = spawn('buildah', [...store, 'run', ...args, container, '--', ...command], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const pid = () => commandPid(child.pid)
    /** Signals the command itself, as an engine does. */
    function kill(signal = config.StopSignal) {
      if (child.exitCode === null && child.signalCode === null) process.kill(pid(), signal)
    }
    return { ...watch(child), pid, kill }
  }
  return { config, run, root: await buildah('mount', container) }
}

/**
 * The same image, whose processes save time as those of other tests do: they share derived keys
 * through `folder`, their nodes beat slowly, and V8 does less work in the background.
 */
export function thrifty(image, folder) {
  chmodSync(folder, 0o777)
  const added = [
    { source: join(ROOT, 'test/helpers'), target: '/helpers', isReadOnly: true },
    { source: folder, target: '/derived-keys' },
  ]
  const flags = [
    '--import=/helpers/preloads/remember-keys.js',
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
