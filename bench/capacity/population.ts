// The patients of a site: loads them with `stele record put --first-load`, and checks them.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { LAUNCHER } from '../../cli/devnet/children.ts'
import * as stele from '../../client/index.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { claimAccount } from '../../institution/enrolment/unclaimed.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { ASKED } from '../charts/chart-hospital.ts'
import type { Cleanup } from '../cleanup.ts'
import { timeMs } from '../measure.ts'
import { chartOf, loincOf, writeExport, type Resource } from './export.ts'
import type { Site } from './site.ts'
import { ownMiB } from './usage.ts'

export class Population {
  count = 0
  /** The most that a load has needed since this was last reset. */
  importerMiB = 0
  /** A rare code, by patient. Set it before she is loaded. */
  readonly planted = new Map<number, string>()
  readonly erased = new Set<number>()
  readonly #clients = new Map<number, stele.Client>()
  readonly #site: Site
  readonly #cleanup: Cleanup
  readonly #resources: number

  constructor(resources: number, site: Site, cleanup: Cleanup) {
    this.#resources = resources
    this.#site = site
    this.#cleanup = cleanup
  }

  /** Adds patients, and waits until they can be searched. Only the usual charts can be checked. */
  async load(patients: number, resources = this.#resources): Promise<void> {
    const { network, custodian } = this.#site
    const folder = join(network.directory, 'export')
    writeExport(folder, patients, (i) => this.#chartOf(this.count + i, resources))
    const args = ['record', 'put', '--first-load', '--json', '--config', custodian.config]
    if (this.erased.size > 0) args.push('--without-erased')
    const env = { ...process.env, XDG_STATE_HOME: network.directory }
    const child = spawn(LAUNCHER, [...args, '--fhir', folder], {
      env,
      stdio: ['ignore', 2, 'pipe'],
    })
    this.#cleanup.add(async () => void child.kill())
    const watch = setInterval(() => {
      this.importerMiB = Math.max(this.importerMiB, ownMiB(child.pid!) || 0)
    }, 200)
    child.once('exit', () => clearInterval(watch))
    const said: string[] = []
    createInterface(child.stderr!).on('line', (line) => said.push(line))
    const [code] = await once(child, 'close')
    assert.equal(code, 0, said.slice(-20).join('\n'))
    const { stored, alreadyStored } = JSON.parse(said.at(-1)!)
    assert.equal(stored + alreadyStored, patients * resources, 'the load has missed resources')
    rmSync(folder, { recursive: true })
    this.count += patients
    await this.#site.flush()
  }

  /** The first time, she claims her account and gives the physician a consent. */
  async clientOf(patient: number): Promise<stele.Client> {
    if (this.#clients.has(patient)) return this.#clients.get(patient)!
    const {
      hospital: { client, custodian },
      physician,
    } = this.#site
    const identifiers = this.#chartOf(patient)[0]!.identifier!
    const accounts = await custodian.findAccounts(toIdentity({ identifiers }))
    assert.equal(accounts.length, 1, `the accounts of patient ${patient}`)
    const account = accounts[0]!
    const keys = stele.keysFromSeeds(randomBytes(32), randomBytes(32))
    const signKey = ed25519KeyId(keys.signer.publicKey)
    await claimAccount(client, { account, signKey, sealKey: keys.sealKeys.publicKey })
    const { chain, transport } = client
    const own = stele.createClient({ chain, transport, account: { id: account, ...keys } })
    const terms = {
      grantee: { account: physician.signer().id },
      purposes: ['TREAT'],
      days: 30,
    } as const
    await stele.grantConsent(
      own,
      terms,
      stele.createTagDictionary((await custodian.tagKey(account))!),
    )
    this.#clients.set(patient, own)
    return own
  }

  /** Returns the time of the read. Throws unless the chart equals its source, byte for byte. */
  async readChart(patient: number): Promise<number> {
    const subject = (await this.clientOf(patient)).signer().id
    let found: string[] = []
    const ms = await timeMs(async () => {
      const { resources } = await stele.readChart(this.#site.physician, { ...ASKED, subject })
      found = resources.map(({ bytes }) => Buffer.from(bytes!).toString())
    })
    const source = this.#chartOf(patient).map((each) => JSON.stringify(each))
    assert.deepEqual(found.sort(), source.sort(), `chart ${patient} differs from its source`)
    return ms
  }

  /** Returns the time of the search. Throws unless it finds exactly the consenting patients' records. */
  async search(code: string): Promise<number> {
    const holders = [...this.planted.keys()].filter((each) => this.planted.get(each) === code)
    for (const patient of holders) await this.clientOf(patient)
    let found: unknown[] = []
    const ms = await timeMs(async () => {
      const where = [{ code: `http://loinc.org|${code}` }]
      const asked = { ...ASKED, where, limit: 5000 }
      const { hits, failed, faults } = await stele.search(this.#site.physician, asked)
      assert.deepEqual([...failed, ...faults], [])
      found = hits.map(({ descriptor }) => descriptor?.id)
    })
    const source = [...this.#clients.keys()]
      .flatMap((patient) => (this.erased.has(patient) ? [] : this.#chartOf(patient)))
      .flatMap((each) => (loincOf(each) === code ? each.id : []))
    assert.notEqual(source.length, 0)
    assert.deepEqual(found.sort(), source.sort())
    return ms
  }

  /** Returns the time from when it is due until all have confirmed it. A new wallet's must wait. */
  async erase(patient: number): Promise<number> {
    const client = await this.clientOf(patient)
    this.erased.add(patient)
    const askedMs = Date.now()
    const { id } = (await stele.erasePatient(client)).erasures[0]!
    const { dueMs } = await stele.getErasureStatus(client, id)
    const { complete } = await stele.getErasureStatus(client, id, { waitMs: 900_000 })
    assert.ok(complete, 'the erasure was not confirmed')
    return Date.now() - (dueMs ?? askedMs)
  }

  /** Up to `size` patients, spread from the last to the first. */
  sample(size: number, isWanted = (_patient: number) => true): number[] {
    const all = [...Array(this.count).keys()].filter(
      (each) => !this.erased.has(each) && isWanted(each),
    )
    const step = (all.length - 1) / Math.max(size - 1, 1)
    return [
      ...new Set(
        Array.from({ length: size }, (_, i) => all.at(-1 - Math.round(i * step)) ?? []).flat(),
      ),
    ]
  }

  #chartOf(patient: number, resources = this.#resources): Resource[] {
    return chartOf(patient, resources, this.planted.get(patient))
  }
}
