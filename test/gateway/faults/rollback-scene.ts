// What people and systems do at hospital 1 before and after a copy of its gateway's data is made,
// and what must hold once that copy is back.
import assert from 'node:assert/strict'
import { createClient } from '../../../client/create-client.ts'
import { callPortalSigned } from '../../../client/gateway/call.ts'
import * as portal from '../../../main/sdk/portal.ts'
import { createWallet, exportWallet, fromHex } from '../../../client/index.ts'
import { eventually } from '../../helpers/dev.ts'
import { registerClient } from '../../helpers/clients/fhir-clients.ts'

const birthDate = '1960-03-04'
const NDJSON = { 'content-type': 'application/fhir+ndjson' }

export class RollbackScene {
  /** How many patients it enrols. */
  patients = 0

  /** `name` keeps the scenes of one network apart. */
  constructor(net, name) {
    Object.assign(this, { net, name, at: net.gateway(1), operator: net.institution(1).client })
  }

  async before() {
    const { net, at } = this
    // Together, so that their writes share blocks.
    const [staff, kept, cancelled, used, ...joining] = await Promise.all([
      this.#invite('staff', { kind: 'staff', name: this.name, role: 'nurse' }),
      ...['kept', 'cancelled', 'used', 'idle', 'busy'].map((kind) => this.#invite(kind)),
    ])
    const [idle, busy] = await Promise.all(joining.map((invitation) => this.#join(invitation)))
    Object.assign(this, { idle, busy, invitations: { kept, cancelled, used, staff } })
    await Promise.all([idle, busy].map((person) => this.#newCode(person)))
    const link = { file: 'a..b.c.d', salt: '00'.repeat(32), passcode: 'passcode', validMs: 3e6 }
    this.link = await callPortalSigned(this.busy.client, at, 'healthLink_create', link)
    assert.equal(await this.#openLink(), 200)
    this.removed = await registerClient(net, 1)
    const endpoint = `${at.fhir}/unused`
    this.subscriber = await registerClient(net, 1, { role: 'nurse', endpoints: [endpoint] })
    const terms = { status: 'off', reason: 'Care', criteria: 'Condition' }
    const body = {
      resourceType: 'Subscription',
      ...terms,
      channel: { type: 'rest-hook', endpoint },
    }
    const { json } = await this.#send('POST', 'Subscription', body, await this.subscriber.signIn())
    this.subscription = `Subscription/${json.id}`
  }

  async since() {
    const { operator, at, name, invitations } = this
    await portal.cancelInvitation(operator, at, invitations.cancelled.id)
    await Promise.all([this.#join(invitations.used), this.#join(invitations.staff)])
    await this.#newCode(this.busy)
    await this.#newCode(this.busy)
    await callPortalSigned(this.busy.client, at, 'healthLink_revoke', { id: this.link.id })
    await this.#send('DELETE', this.subscription, undefined, await this.subscriber.signIn())
    await this.removed.remove()
    this.added = await registerClient(this.net, 1, { role: 'nurse' })
    await this.#send('GET', 'Organization', undefined, await this.added.signIn())
    this.accounts = await this.#accounts()

    const patient = this.#patient(`${name}-a`)
    const resources = [
      patient,
      // The same content under a second id makes no new version.
      { ...patient, id: `${name}-b` },
      { resourceType: 'Organization', id: name, name },
    ]
    for (const each of resources) await this.#send('PUT', `${each.resourceType}/${each.id}`, each)
    const imported = this.#pulse(`${name}-imported`, patient.id)
    await this.#send('POST', '$import', JSON.stringify(imported), NDJSON)
    this.paths = [...resources, imported].map(({ resourceType, id }) => `${resourceType}/${id}`)
    await this.writeLate()
  }

  async writeLate() {
    const { name } = this
    await this.#send('PUT', `Patient/${name}`, this.#patient(name))
    await this.#send('PUT', `Observation/${name}`, this.#pulse(name, name))
  }

  /** It waits for no probe: the first answer that is not a 503 must be right. */
  async checkLate(t) {
    const { json } = await eventually(
      () => this.net.fhir(1, 'GET', `Observation?patient=${this.name}`),
      ({ status }) => status !== 503,
      120_000,
    )
    t.match(json.entry, { length: 1, 0: { resource: this.#pulse(this.name, this.name) } })
    t.match((await this.net.ready(1, 'gateway')).text, /data ok .*went back in time/)
  }

  async check(t) {
    const { net, operator, at, invitations } = this
    await this.checkLate(t)
    for (const path of this.paths) t.equal((await net.fhir(1, 'GET', path)).status, 200, path)
    const preview = (kind) => portal.previewInvitation(at, invitations[kind].secret)
    for (const kind of ['cancelled', 'used', 'staff'])
      await t.rejects(preview(kind), { code: 'INVITATION_UNKNOWN' }, `the ${kind} invitation`)
    await t.resolves(preview('kept'))
    const recover = (code) => portal.recoverWallet(operator, at, code)
    for (const { codes } of [this.idle, this.busy]) {
      t.equal((await recover(codes.at(-1))).recovery.generation, codes.length, 'the newest code')
      for (const code of codes.slice(0, -1))
        await t.rejects(recover(code), { code: 'WALLET_COPY_UNKNOWN' }, 'a replaced code')
    }
    t.equal(await this.#openLink(), 404, 'the stopped link')
    await t.rejects(this.removed.signIn(), /invalid_client/)
    await this.#send('GET', 'Organization', undefined, await this.added.signIn())
    t.same(await this.#accounts(), this.accounts, 'nobody has a second account')
    const headers = await this.subscriber.signIn()
    await eventually(
      () => net.fhir(1, 'GET', this.subscription, undefined, headers),
      ({ status }) => status === 404,
    )
  }

  async #send(...request) {
    const answer = await this.net.fhir(1, ...request)
    assert.ok(answer.status < 300, answer.text)
    return answer
  }

  #patient(id) {
    this.patients++
    const identifier = [{ system: 'urn:example:mrn', value: id }]
    return { resourceType: 'Patient', id, birthDate, name: [{ family: id }], identifier }
  }

  #pulse(id, patient) {
    const subject = { reference: `Patient/${patient}` }
    return { resourceType: 'Observation', id, status: 'final', code: { text: 'Pulse' }, subject }
  }

  async #invite(kind, staff) {
    const name = `${this.name}-${kind}`
    const [identifier] = staff ? [] : this.#patient(name).identifier
    const invitee = staff ?? { kind: 'patient', name, birthDate, identifier }
    const { id, link } = await portal.createInvitation(this.operator, this.at, invitee)
    return { id, secret: { token: portal.parsePortalLink(link).token, birthDate } }
  }

  async #join({ secret }) {
    const { chain, transport } = this.net
    const wallet = createWallet({ chain: chain.id })
    const { index } = wallet.addRelation(1)
    wallet.setAccount(index, await portal.redeemInvitation(this.at, secret, wallet.keys(index)))
    const client = createClient({ chain, transport, account: wallet.account(index) })
    return { client, wallet: exportWallet(wallet), codes: [] }
  }

  #newCode({ client, wallet, codes }) {
    const code = portal.newRecoveryCode()
    const recovery = { code, generation: codes.push(code) }
    const owner = { client, at: this.at, seed: fromHex(wallet.relations[0].seed) }
    return portal.putWalletCopy(owner, { wallet, name: 'Ida', recovery }, codes.length - 1)
  }

  async #openLink() {
    const body = JSON.stringify({ recipient: 'Dr Roe', passcode: 'passcode' })
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body }
    return (await fetch(`${this.at.portal}/shl/${this.link.id}`, request)).status
  }

  async #accounts() {
    const clients = await portal.listFhirClients(this.operator, this.at)
    return Object.fromEntries(clients.map(({ settings, account }) => [settings.id, account]))
  }
}
