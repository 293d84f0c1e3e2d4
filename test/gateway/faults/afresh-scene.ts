// Staff sign in before and after a gateway loses its key. What held for their old accounts must hold on.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import * as stele from '../../../client/index.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { person, ruleOf } from '../../helpers/worlds/consent-world.ts'

const ISSUER = 'https://login.afresh.example'
const RETURNING = ['Dr Fine', 'Dr Refused', 'Dr Suspended', 'Dr Gone']
const { privateKey, publicKey } = await generateKeyPair('ES384')

export async function configureSignIn(net) {
  const keys = [await exportJWK(publicKey)]
  writeFileSync(join(net.folderOf(1), 'people.json'), JSON.stringify({ keys }))
  const roles = [{ claim: 'physician', role: 'physician' }]
  const openId = { issuer: ISSUER, audience: 'stele', keys: 'people.json', roles }
  await setYamlValue(net.configOf(1, 'gateway'), ['openId'], openId)
}

export class AfreshScene {
  #net
  #operator
  #patient
  #old = {}

  constructor(net) {
    this.#net = net
    this.#operator = net.institution().client
  }

  /** Searches the patient's results. Returns `reads`, `nothing`, or the status and its reason. */
  async #outcomeOf(name) {
    const token = await new SignJWT({ sub: name, name, roles: ['physician'], scope: 'user/*.rs' })
      .setProtectedHeader({ alg: 'ES384' })
      .setIssuer(ISSUER)
      .setAudience('stele')
      .setExpirationTime('1h')
      .sign(privateKey)
    const url = `${this.#net.site().fhir}/Observation?patient=${toHex(this.#patient.signer().id)}`
    const response = await fetch(url, { headers: { authorization: `Bearer ${token}` } })
    const text = await response.text()
    if (response.status !== 200) return `${response.status} ${text}`
    return text.includes('Weight') ? 'reads' : 'nothing'
  }

  async #newPatient() {
    const { chain, transport } = this.#net
    const wallet = stele.createWallet({ chain: chain.id })
    const { index } = wallet.addRelation(1)
    const { signer, sealKeys } = wallet.keys(index)
    const signKey = ed25519KeyId(signer.publicKey)
    const card = { signKey, sealKey: sealKeys.publicKey, tagKey: wallet.relations[index].tagKey }
    const { account } = await enrol(this.#net.institution(), 'patient', card)
    wallet.setAccount(index, account)
    const client = stele.createClient({ chain, transport, account: wallet.account(index) })
    await this.#net.fhir(1, 'POST', 'Observation', {
      resourceType: 'Observation',
      status: 'final',
      code: { text: 'Weight' },
      subject: { reference: `Patient/${toHex(account)}` },
    })
    const terms = { grantee: { member: 1 }, purposes: ['TREAT'], days: 30 }
    await stele.grantConsentEverywhere(client, wallet, terms)
    return client
  }

  async before(t) {
    const operator = this.#operator
    const old = this.#old
    this.#patient = await this.#newPatient()
    for (const name of RETURNING) {
      t.equal(await this.#outcomeOf(name), 'reads', `${name} needs no matching before the loss`)
      old[name] = (await stele.findStaff(operator, name))[0].account
    }
    const rules = [ruleOf('deny', { actors: [person({ account: old['Dr Refused'] })] })]
    const refusal = { active: true, exclusive: false, document: null, rules }
    await stele.setDirective(this.#patient, refusal)
    const args = { account: old['Dr Suspended'] }
    await stele.sendAndWait(operator, { contract: 'identity', call: 'suspend', args })
    await stele.recordDeparture(operator, { account: old['Dr Gone'] })
  }

  /** `run` takes a command line, and returns its JSON. `restart` starts the gateway again. */
  async check(t, run, restart) {
    const staff = (line) => run(`staff ${line} --config custodian.yaml`)
    for (const name of [...RETURNING, 'Dr New'])
      t.match(await this.#outcomeOf(name), /^403 .*must first link/s, `${name} waits`)

    const { unmatched } = await staff('accounts')
    const oldIds = Object.values(this.#old).map((account) => toHex(account))
    const rowOf = (name) =>
      unmatched.find((row) => row.name === name && !oldIds.includes(row.account))
    for (const name of RETURNING) {
      const { account, namesakes } = rowOf(name)
      t.same(namesakes, [toHex(this.#old[name])], `the list offers the old account of ${name}`)
      await staff(`link --account ${account} --with ${namesakes[0]}`)
    }
    await staff(`link --account ${rowOf('Dr New').account} --only`)
    t.equal(await this.#outcomeOf('Dr Fine'), 'reads')
    t.equal(await this.#outcomeOf('Dr New'), 'reads')
    t.equal(await this.#outcomeOf('Dr Refused'), 'nothing', "the patient's refusal holds")
    for (const name of ['Dr Suspended', 'Dr Gone'])
      t.match(await this.#outcomeOf(name), /^403 .*is suspended/s, name)

    const args = { account: fromHex(rowOf('Dr Suspended').account), without: [] }
    await stele.sendAndWait(this.#operator, { contract: 'identity', call: 'resume', args })
    await restart()
    t.equal(await this.#outcomeOf('Dr Suspended'), 'reads', 'a bar passes on only once')
    t.match(await this.#outcomeOf('Dr Gone'), /^403 .*is suspended/s)
  }
}
