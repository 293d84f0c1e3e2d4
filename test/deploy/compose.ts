// Runs the services of a Compose file from the image, with the commands, users, variables, mounts,
// secrets and health checks that docker-compose reads from that file.
import { execFileSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../helpers/dev.ts'
import { deployTool } from '../outside/deploy-tools.ts'
import { ROOT } from './processes.ts'

/** The guides tell operators to give their folders to this user. */
export const giveToUser = (path) => execFileSync('chown', ['-R', '1000:1000', path])

export async function readCompose(name, variables) {
  const args = ['-f', join(ROOT, 'ops', name), 'config', '--format', 'json']
  const env = { PATH: process.env.PATH, ...variables }
  return JSON.parse(execFileSync(await deployTool('docker-compose'), args, { env }))
}

/** Volumes, and the empty folders that stand in for tmpfs, lie in `folder`. */
export function composeProject(t, image, folder, { services, secrets: secretFiles }) {
  function volumeFolder(name, target) {
    const path = join(folder, 'volumes', name)
    const isNew = mkdirSync(path, { recursive: true }) !== undefined
    // A new volume takes its mode from the image's folder.
    if (isNew && target === '/tmp') chmodSync(path, 0o1777)
    return path
  }

  function tmpfsMount(entry) {
    const [target, options = ''] = entry.split(':')
    const settings = Object.fromEntries(options.split(',').map((each) => each.split('=')))
    const { uid = 0, gid = 0, mode = '1777' } = settings
    const source = mkdtempSync(join(folder, 'tmpfs-'))
    chownSync(source, Number(uid), Number(gid))
    chmodSync(source, Number.parseInt(mode, 8))
    return { source, target }
  }

  function mountsOf({ volumes = [], tmpfs = [], secrets = [] }) {
    return [
      ...volumes.map(({ type, source, target, read_only: isReadOnly }) => ({
        source: type === 'bind' ? source : volumeFolder(source, target),
        target,
        isReadOnly,
      })),
      ...tmpfs.map(tmpfsMount),
      ...secrets.map(({ source, target }) => ({
        source: secretFiles[source].file,
        target,
        isReadOnly: true,
      })),
    ]
  }

  /** Like `docker compose run`: the command gets a new container with the service's settings. */
  function run(name, command) {
    const { user, environment, cap_drop: droppedCapabilities } = services[name]
    const options = { user, droppedCapabilities, environment }
    return image.run(command, { ...options, mounts: mountsOf(services[name]) })
  }

  const running = {}
  t.teardown(async () => {
    for (const { kill } of Object.values(running)) kill('SIGKILL')
    await Promise.all(Object.values(running).map(({ ended }) => ended))
  })

  function start(name) {
    const { entrypoint, command } = services[name]
    running[name] = run(name, [...(entrypoint ?? image.config.Entrypoint), ...command])
    return running[name]
  }

  /** Like `docker compose exec`, but the service need not run. */
  const exec = (name, command) =>
    running[name]?.isRunning() ? running[name].exec(command) : run(name, command)

  /** Runs the service's health check, with further arguments. */
  const check = (name, ...more) =>
    exec(name, [...services[name].healthcheck.test.slice(1), ...more]).ended

  async function up(...names) {
    await Promise.all(names.map((name) => start(name).ready()))
    const isHealthy = ({ code }) => code === 0
    await Promise.all(names.map((name) => eventually(() => check(name), isHealthy)))
  }

  /** Stops every service with the image's signal. */
  async function down() {
    for (const { kill } of Object.values(running)) kill()
    for (const [name, { ended }] of Object.entries(running)) {
      t.match(await ended, { code: 0 }, `the ${name} stops cleanly`)
      t.match(await check(name), { code: 1, stdout: `${name} is down` })
    }
  }
  return { running, exec, start, check, up, down }
}
