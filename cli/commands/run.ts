/** `stele run`: starts the institution that `stele setup` made. */
import { existsSync, mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Option, type Command } from 'commander'
import { mustOwnData } from '../../host/files.ts'
import { takeLock } from '../../host/lock.ts'
import { retry } from '../../primitives/async/retry.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { inviteAdministrator, untilReady } from '../setup/first-start.ts'
import { offlinePaths } from '../setup/offline.ts'
import { argumentsOf, loadConfigs, servicesOf, type Configs } from '../setup/services.ts'
import { readSite, sitePaths, type Site } from '../setup/site.ts'
import { Supervisor } from '../setup/supervisor.ts'
import { installUnits } from '../setup/systemd.ts'
import { EXIT, explain, print, printJson, say } from '../support/output.ts'

interface Options {
  readonly dir: string
  readonly systemd?: boolean
  readonly root?: string
  readonly json?: boolean
}

type Report = (event: string, fields: object, text: string) => void

const HELP = `
Examples:
  stele run --dir /srv/stele --systemd
  stele run --dir trial/city --json

In the foreground, all services run as you, and log to the folder logs. One that ends or freezes
is started again. SIGHUP reloads certificates and log levels, and Ctrl-C stops all.

With --systemd, the services use the Node that runs this command. Repeat it after you install a new
version of Stele or Node. It restarts the services that run the old one.
See docs/operators/installation.md.`

export function register(program: Command): void {
  const root = new Option(
    '--root <dir>',
    'install into this tree, whose users get the files; start nothing',
  )
  program
    .command('run')
    .description("start an institution's node, custodian, gateway and scheduled backups")
    .option('--dir <dir>', "the institution's folder", '/srv/stele')
    .option('--systemd', 'install, enable and start units, with one user for each service')
    .addOption(root.implies({ systemd: true }))
    .option('--json', 'print one line of JSON for each event')
    .addHelpText('after', HELP)
    .action(run)
}

/** Held until the process ends. The garbage collector would release a lock that nothing keeps. */
let unlock: () => Promise<void>

async function run(options: Options): Promise<void> {
  const dir = resolve(options.dir)
  const site = readSite(dir)
  const configs = loadConfigs(dir)
  const report: Report = (event, fields, text) =>
    options.json === true ? printJson({ event, ...fields }) : print(text)
  unlock = await takeLock(join(dir, 'run.lock'))
  warnOfGovernanceKey(dir, site)
  setInterval(() => warnOfGovernanceKey(dir, site), DAY_MS).unref()
  if (options.systemd === true) {
    const units = await installUnits(dir, site, configs, options.root)
    report('installed', { units }, `enabled ${units.join(', ')}`)
    if (options.root !== undefined) return
  } else await supervise(dir, configs, report)

  await untilReady(configs)
  const invitation = await retry(() => inviteAdministrator(dir, configs), {
    pauseMs: (attempt) => Math.min(1000 * attempt, 60_000),
    when(error) {
      say(`the first administrator cannot be invited yet: ${explain(error)}`)
      return true
    },
  })
  if (invitation !== undefined) {
    // Anything but a terminal may be a log.
    const link = process.stdout.isTTY ? `\n${invitation.link}` : ''
    const { file } = invitation
    report('invited', { file }, `the first administrator's invitation is in ${file}${link}`)
  }
  const portal = configs.gateway.portal?.url
  const fhir = configs.gateway.fhir?.url.concat('/fhir')
  const text = `${site.name} is ready: ${[portal, fhir].filter(Boolean).join(', ')}`
  report('ready', { name: site.name, portal, fhir, pid: process.pid }, text)
}

function warnOfGovernanceKey(dir: string, site: Site): void {
  for (const folder of new Set([site.offline, join(dir, 'offline')]))
    if (existsSync(offlinePaths(folder).governance))
      say(`warning: the governance key is still on this machine; take ${folder} offline`)
}

async function supervise(dir: string, configs: Configs, report: Report): Promise<void> {
  // After --systemd, the services' users could not open what root writes.
  mustOwnData(configs.node.dataDir)
  const { logs } = sitePaths(dir)
  mkdirSync(logs, { recursive: true, mode: 0o700 })
  const supervisors = servicesOf(configs).map((service) => {
    const log = join(logs, `${service}.log`)
    const started = (pid: number) =>
      report('started', { service, pid }, `${service} started, pid ${pid}`)
    const ended = (cause: string, restartMs: number): void => {
      const text = `${service} ended: ${cause}; restarting in ${restartMs / 1000} s; see ${log}`
      report('ended', { service, cause, restartMs, log }, text)
    }
    return new Supervisor({ args: argumentsOf(dir, service), log }, { started, ended })
  })
  // The services must outlive a closed terminal or pipe. They have their own logs.
  for (const stream of [process.stdout, process.stderr])
    stream.removeAllListeners('error').on('error', () => stream.destroy())
  let isStopping = false
  async function stop(): Promise<void> {
    // The services end with this process.
    if (isStopping) process.exit(EXIT.failure)
    isStopping = true
    say('stopping')
    for (const each of supervisors.toReversed()) await each.stop()
    await unlock()
    process.exit(EXIT.ok)
  }
  process.on('SIGINT', stop).on('SIGTERM', stop)
  process.on('SIGHUP', () => supervisors.forEach((each) => each.reload()))
  for (const each of supervisors) await each.start()
}
