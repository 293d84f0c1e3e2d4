/** Turns the options of `stele setup` into a plan, and asks a person for those that are missing. */
import { resolve } from 'node:path'
import { URL_PATH } from '../../gateway/config/url-path.ts'
import { displayText } from '../../primitives/staff-directory/staff-directory.ts'
import { usage } from '../support/usage.ts'
import type { GivenTls } from './certificates.ts'
import type { SitePlan } from './create.ts'
import { portOf, portsOf } from './site.ts'

type Asked = 'name' | 'host' | 'administrator' | 'backups'

export interface SetupOptions
  extends GivenTls, Partial<Record<Asked | 'portalUrl' | 'fhirUrl' | 'offline', string>> {
  readonly dir: string
  readonly portBase: string
  readonly privateAuthority?: boolean
}

/** The last label starts with a letter: passkeys do not work at an IP address. */
const HOST = /^(?=.{1,200}$)([a-z\d]([a-z\d-]{0,61}[a-z\d])?\.)*[a-z]([a-z\d-]{0,61}[a-z\d])?$/i

/** Each returns what is wrong with an answer, if anything. */
type Rule = (text: string) => string | undefined
const nameRule: Rule = (text) =>
  /^[a-z\d][a-z\d-]{0,63}$/.test(text) ? undefined : 'use 1 to 64 of a-z, 0-9 and hyphens'
const hostRule: Rule = (text) =>
  HOST.test(text) && URL.canParse(`https://${text}`)
    ? undefined
    : 'give a host name, not an IP address, a URL or a port'
const personRule: Rule = (text) =>
  text.trim() !== '' && displayText.check(text) === undefined
    ? undefined
    : 'give a name, in one short line'
const pathRule: Rule = (text) =>
  /\p{Cc}|^\w+:\/\//u.test(text) ? 'give a local path, without control characters' : undefined

const canAsk = (): boolean => process.stdin.isTTY && process.stderr.isTTY

async function answer(flag: string, given: string | undefined, message: string, rule: Rule) {
  if (given === undefined && canAsk()) {
    const { text } = await import('@clack/prompts')
    const validate = (typed = '') => rule(typed.trim())
    const typed = await text({ message, validate, output: process.stderr })
    if (typeof typed === 'symbol') throw usage('the set-up was cancelled; nothing was written')
    return typed.trim()
  }
  const fault = rule(given ?? '')
  if (fault === undefined) return given ?? ''
  throw usage(given === undefined ? `--${flag} is missing: ${message}` : `--${flag}: ${fault}`)
}

function urlOf(flag: string, text: string): URL {
  const url = URL.parse(text)
  const plain = `https://${url?.host}${url?.pathname}`
  if (url?.href === plain && HOST.test(url.hostname) && url.port !== '0') return url
  throw usage(`--${flag}: give https://HOST or https://HOST:PORT, with a host name and no query`)
}

function portalUrlOf(text: string): string {
  const { origin, pathname } = urlOf('portal-url', text)
  if (pathname !== '/') throw usage('--portal-url: the portal cannot have a path')
  return origin
}

function fhirUrlOf(text: string): string {
  const { origin, pathname } = urlOf('fhir-url', text)
  const path = pathname.replace(/\/$/, '')
  if (!new RegExp(`^${URL_PATH}$`).test(path))
    throw usage('--fhir-url: give a path such as /stele/v1, of letters, digits, - and _')
  if (path.endsWith('/fhir')) throw usage('--fhir-url: omit the last /fhir, which the gateway adds')
  return origin + path
}

async function tlsOf(options: SetupOptions): Promise<GivenTls | undefined> {
  if (options.privateAuthority === true) return undefined
  if ((options.certificate ?? options.key ?? options.ca) !== undefined) return options
  if (!canAsk()) throw usage('give --certificate and --key, or --private-authority for a pilot')
  const ask = async (flag: string, message: string) =>
    (await answer(flag, undefined, message, pathRule)) || undefined
  const certificate = await ask('certificate', 'Certificate file (empty: a private authority)')
  if (certificate === undefined) return undefined
  const key = await ask('key', 'Its key file')
  return { certificate, key, ca: await ask('ca', "Its authority's file (empty: a public one)") }
}

export async function planOf(options: SetupOptions): Promise<SitePlan> {
  const ask = (flag: Asked | 'dir', message: string, rule: Rule) =>
    answer(flag, options[flag], message, rule)
  const portBase = Number(options.portBase)
  if (!Number.isInteger(portBase) || portBase < 1024 || portBase > 65_526)
    throw usage('--port-base: give a port from 1024 to 65526')
  const { portal, fhir, ...ports } = portsOf({ portBase })
  const dir = resolve(await ask('dir', 'Folder', pathRule))
  const name = await ask('name', "The institution's short name, such as city-hospital", nameRule)
  const host = (await ask('host', "This machine's name in DNS", hostRule)).toLowerCase()
  const urls = {
    node: `https://${host}:${ports.rpc}`,
    portal: portalUrlOf(options.portalUrl ?? `https://${host}:${portal}`),
    fhir: fhirUrlOf(options.fhirUrl ?? `https://${host}:${fhir}`),
  }
  const used = [portOf(urls.portal), portOf(urls.fhir), ...Object.values(ports)]
  const twice = used.find((port, at) => used.indexOf(port) !== at)
  if (twice !== undefined) throw usage(`two listeners would use port ${twice}; change a URL's port`)
  const administrator = await ask('administrator', "The first administrator's name", personRule)
  const backups = await ask('backups', `Folder for backups (empty: ${dir}/backups)`, pathRule)
  const site = {
    version: 1 as const,
    name,
    urls,
    address: `${host === 'localhost' ? '/ip4/127.0.0.1' : `/dns4/${host}`}/tcp/${ports.peers}`,
    portBase,
    offline: resolve(options.offline ?? `${dir}/offline`),
    // A folder of its own, because the backup's user comes to own it.
    backups: backups === '' ? 'backups' : resolve(backups, `stele-${name}`),
  }
  return { dir, site, administrator, tls: await tlsOf(options) }
}
