// Institutions that `stele setup` has made.
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LAUNCHER } from '../../../cli/devnet/children.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { planOf } from '../../../cli/setup/answers.ts'
import { completeSite, siteKeys } from '../../../cli/setup/complete.ts'
import { createSite } from '../../../cli/setup/create.ts'
import { openOffline } from '../../../cli/setup/offline.ts'
import { readSite } from '../../../cli/setup/site.ts'
import { composeGenesis } from '../../../cli/support/member-file.ts'
import { cardOf } from '../../../keystore/member-card.ts'
import '../home.ts'

export const PASSPHRASE = 'the one passphrase'
export const ANSWERS = {
  name: 'city',
  host: 'localhost',
  administrator: 'Kim Adler',
  portBase: '8600',
  privateAuthority: true,
}

/** The first of `count` consecutive free ports. */
export async function freePortBase(count) {
  const ports = await freePorts(count)
  return ports.at(-1) - ports[0] === count - 1 ? ports[0] : freePortBase(count)
}

/** Short enough for a socket, and open for other users to pass through. */
export function siteParent(t) {
  const folder = mkdtempSync(join(tmpdir(), 'st-site-'))
  chmodSync(folder, 0o711)
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

export function stele(...args) {
  const env = { ...process.env, STELE_PASSPHRASE: PASSPHRASE }
  return spawnSync(LAUNCHER, args, { env, encoding: 'utf8' })
}

export async function setUp(dir, answers = {}) {
  const plan = await planOf({ ...ANSWERS, dir, ...answers })
  await createSite(plan, async () => PASSPHRASE)
  return plan.site
}

/** The only member of its network. */
export async function loneSite(dir, answers) {
  await setUp(dir, answers)
  return foundAlone(dir)
}

export async function foundAlone(dir) {
  const { name, address, offline } = readSite(dir)
  const { operator, node } = await siteKeys(dir)
  const place = { member: 1, node: 1, name, addresses: [address] }
  const card = cardOf(place, await openOffline(offline, PASSPHRASE), operator, node)
  const { genesis } = composeGenesis('alone', 'production', Date.now(), [card])
  const membership = { genesis, member: 1, nodeId: 1 }
  await completeSite(dir, membership)
  return membership
}
