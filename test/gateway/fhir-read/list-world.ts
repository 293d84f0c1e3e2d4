// A hospital's charts for withheld-lists.long.test.ts, with a log of every version written to them.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import * as stele from '../../../client/index.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'

export const RESTRICTED = {
  meta: {
    security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
  },
}
export const DAYS = ['1971-03-01', '1971-03-02', '1971-03-03']
export const STATUSES = {
  Encounter: ['triaged', 'onleave'],
  Appointment: ['booked', 'arrived'],
  Task: ['ready', 'on-hold'],
  Observation: ['amended', 'corrected'],
}
export const nameOf = ({ resourceType, id }) => `${resourceType}/${id}`

/** `provider` is a ward for a visit, and otherwise a doctor. */
export function resourceOf(type, patient, { status, day, provider }) {
  const subject = { reference: `Patient/${patient.id}` }
  const cited = { reference: provider }
  const period = { start: `${day}T09:00:00Z`, end: `${day}T10:00:00Z` }
  const elements = {
    Encounter: { subject, class: { code: 'AMB' }, period, location: [{ location: cited }] },
    Appointment: {
      ...period,
      participant: [subject, cited].map((actor) => ({ actor, status: 'accepted' })),
    },
    Task: { for: subject, intent: 'order', owner: cited },
    Observation: { subject, code: { text: 'Pulse' }, effectivePeriod: period },
  }
  const identifier = [{ system: 'urn:example:lists', value: randomUUID() }]
  return { resourceType: type, identifier, status, ...elements[type] }
}

export class ListWorld {
  /** Oldest first. Each has its `resource`, its fields, and `isWithheld`. */
  versions = []
  #drawn = 0

  constructor(net, readers) {
    this.net = net
    this.readers = readers
  }

  async send(method, path, body, token) {
    const headers = { ...token, prefer: 'return=representation' }
    const { status, text, json } = await this.net.fhir(1, method, path, body, headers)
    assert.ok(status < 300, `${method} ${path}: ${status} ${text}`)
    return json
  }

  async addProviders() {
    const two = (type, more) =>
      Array.fromAsync([1, 2], async () =>
        nameOf(await this.send('POST', type, { resourceType: type, ...more })),
      )
    this.wards = await two('Location', { name: 'Listed ward' })
    this.doctors = await two('Practitioner', { name: [{ family: 'Lister' }] })
  }

  providersOf = (type) => (type === 'Encounter' ? this.wards : this.doctors)

  /** She shares the ordinary records of `types` with the readers. */
  async addPatient(types) {
    const { chain, transport } = this.net
    const wallet = stele.createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(1)
    const { signer, sealKeys } = wallet.keys(0)
    const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
    const { account } = await enrol(this.net.institution(1), 'patient', card)
    wallet.setAccount(0, account)
    const client = stele.createClient({ chain, transport, account: wallet.account(0) })
    const granting = (types.length > 0 ? this.readers : []).map((reader) => {
      const terms = { grantee: { account: reader }, purposes: ['TREAT'], days: 2, types }
      return stele.grantConsent(client, terms, wallet.tags(0))
    })
    const id = stele.toHex(account)
    const patient = {
      id,
      wallet,
      client,
      relations: [0],
      types,
      grants: await Promise.all(granting),
    }
    const identifier = [{ system: 'urn:example:mrn', value: id }]
    await this.#store(patient, [{ resource: { resourceType: 'Patient', id, identifier } }])
    return patient
  }

  /** Two records of each type, which differ in every field. */
  add(patient, types, more = {}, token = {}) {
    const turn = this.#drawn++
    const drafts = types.flatMap((type) =>
      [0, 1].map((at) => {
        const fields = {
          status: STATUSES[type][at],
          day: DAYS[(turn + at) % DAYS.length],
          provider: this.providersOf(type)[(turn + at) % 2],
        }
        return { ...fields, resource: { ...resourceOf(type, patient, fields), ...more } }
      }),
    )
    return this.#store(patient, drafts, token)
  }

  /** Gives records of one patient the other status, which moves them to another worklist. */
  correct(versions, more = {}, token = {}) {
    const drafts = versions.map((old) => {
      const status = STATUSES[old.resource.resourceType].find((each) => each !== old.status)
      return { ...old, status, resource: { ...old.resource, status, ...more } }
    })
    return this.#store(versions[0].patient, drafts, token)
  }

  async revoke(patient) {
    for (const { consent } of patient.grants) await stele.revokeConsent(patient.client, consent)
    for (const each of this.versions) each.isWithheld ||= each.patient === patient
  }

  async #store(patient, drafts, token) {
    const entry = drafts.map(({ resource }) => ({
      resource,
      request: resource.id
        ? { method: 'PUT', url: nameOf(resource) }
        : { method: 'POST', url: resource.resourceType },
    }))
    const answer = await this.send(
      'POST',
      '',
      { resourceType: 'Bundle', type: 'transaction', entry },
      token,
    )
    // Only a read has the time of the block.
    const { meta } = await this.send('GET', nameOf(answer.entry[0].resource))
    const timeMs = Date.parse(meta.lastUpdated)
    return drafts.map((draft, at) => {
      const { resource } = answer.entry[at]
      const isRestricted = draft.resource.meta?.security?.some(({ code }) => code === 'R')
      const isWithheld = isRestricted || !patient.types.includes(resource.resourceType)
      // A higher level closes the earlier versions too.
      for (const old of this.versions.filter((each) => each.resource.id === resource.id))
        Object.assign(old, { isWithheld, isReplaced: true })
      const version = { ...draft, patient, resource, timeMs, isWithheld }
      this.versions.push(version)
      return version
    })
  }
}
