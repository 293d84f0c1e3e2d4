// A hospital's doctor and privacy officer, and the break-glass reads that they make in an outage.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import * as emergencies from '../../../client/emergency/index.ts'
import * as stele from '../../../client/index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/attributes.ts'
import { eventually } from '../../helpers/dev.ts'
import { claimAndConsent } from '../../hospital/compare.ts'

const PATIENCE_MS = 120_000
export const ALLERGEN = 'Penicillin G'

export const textOf = ({ resources }) =>
  resources.map(({ bytes }) => Buffer.from(bytes).toString()).join()

export class Bedside {
  /** Each read that was answered: its patient, its reason, and between which times it was made. */
  #reads = []

  /** `transport` has the nodes that the staff can reach. */
  static async open(net, member, transport = net.transport) {
    const bedside = Object.assign(new Bedside(), { net, member, transport })
    bedside.doctor = await bedside.hire('physician')
    bedside.officer = await bedside.hire('privacy-officer')
    return bedside
  }

  async hire(role) {
    const { client } = this.net.institution(this.member)
    const keys = stele.keysFromSeeds(randomBytes(32), randomBytes(32))
    const { account } = await stele.enrolAccount(client, { kind: 'clinician', keys })
    const untilMs = Date.now() + 86_400_000
    const attributes = { role: ROLES[role], licence: LICENCES.active }
    for (const [attribute, value] of Object.entries(attributes))
      await stele.certifyAttribute(client, { account, attribute, value, untilMs })
    const { chain } = this.net
    return stele.createClient({
      chain,
      transport: this.transport,
      account: { id: account, ...keys },
    })
  }

  /** Stores a patient with an allergy and a result, and returns her own client. */
  async admit(family) {
    const post = async (resource) => {
      const answer = await this.net.fhir(this.member, 'POST', resource.resourceType, resource)
      assert.equal(answer.status, 201, answer.text)
      return answer.json.id
    }
    const identifier = [{ system: 'urn:example:mrn', value: `MRN-${family}` }]
    const name = [{ family, given: ['Bea'] }]
    const id = await post({ resourceType: 'Patient', identifier, name, birthDate: '1961-04-05' })
    const patient = { reference: `Patient/${id}` }
    const system = 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical'
    const allergy = {
      clinicalStatus: { coding: [{ system, code: 'active' }] },
      code: { text: ALLERGEN },
    }
    await post({ resourceType: 'AllergyIntolerance', patient, ...allergy })
    const request = {
      status: 'completed',
      intent: 'order',
      code: { text: 'Haircut' },
      subject: patient,
    }
    await post({ resourceType: 'ServiceRequest', ...request })
    const both = { keeper: this.member, reader: this.member }
    return claimAndConsent(this.net, fromHex(id), both)
  }

  /** Takes a step of break-glass under a reason that no other read has. */
  async breakGlass(patient, { step = emergencies.breakGlass, by = this.doctor } = {}) {
    const reason = `unconscious ${toHex(randomBytes(8))}`
    const input = { subjects: [patient.signer().id], details: { who: '', device: '', reason } }
    const fromMs = Date.now()
    const note = (decision) =>
      this.#reads.push({ patient, reason, decision, fromMs, toMs: Date.now() })
    try {
      const chart = await step(by, input)
      note('permit')
      return chart
    } catch (error) {
      if (error.code === 'CLIENT_ACCESS_DENIED') note('deny')
      throw error
    }
  }

  /** Waits until each read is in its patient's trail, and throws unless it is there exactly once. */
  async verifyTrails() {
    const found = []
    for (const { patient, reason, decision, fromMs, toMs } of this.#reads) {
      const list = async () =>
        (await stele.listAudit(patient)).entries.filter(({ details }) => details?.reason === reason)
      const entries = await eventually(list, ({ length }) => length > 0, PATIENCE_MS)
      assert.equal(entries.length, 1, `the read "${reason}" is in the trail once`)
      const [entry] = entries
      const { until } = entry.decision
      assert.equal(entry.decision.decision, decision)
      assert.ok(fromMs <= until && until <= toMs, 'it has its true time')
      found.push(entry)
    }
    return found
  }
}
