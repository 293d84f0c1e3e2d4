// A patient's refusal of the successor, and her consent to the leaver, through FHIR and the command line.
import assert from 'node:assert/strict'
import { revokeConsent, setDirective } from '../../../client/actions/index.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'

const CONFIDENTIALITY = 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality'

/** Returns the test to run after the departure. */
export async function chooseBeforeLeaving(t, { net, LEAVER, SUCCESSOR }) {
  /** She has an ordinary and a restricted result, and a consent to the leaver. */
  async function patientWith(refusal) {
    const patient = await enrolPatient(net, LEAVER, null)
    for (const level of ['N', 'R']) {
      const { status, text } = await net.fhir(LEAVER, 'POST', 'Observation', {
        resourceType: 'Observation',
        meta: { security: [{ system: CONFIDENTIALITY, code: level }] },
        status: 'final',
        code: { coding: [{ system: 'urn:example:tests', code: 'choices' }] },
        subject: { reference: `Patient/${patient.id}` },
        valueString: level,
      })
      assert.equal(status, 201, text)
    }
    if (refusal === undefined) return patient
    const rule = { effect: 'deny', actors: [{ member: SUCCESSOR }], ...refusal }
    const terms = compileDirective(rule, patient.tags, Date.now())
    return { ...patient, refusal: (await setDirective(patient.client, terms)).consent }
  }
  const [plain, partial, whole] = await Promise.all(
    [undefined, { levels: ['R'] }, {}].map(patientWith),
  )
  const cli = new CommandLine(net.network.directory)
  t.teardown(() => cli.stop())
  const { wallet, passphraseFile } = net.network.people.find(({ name }) => name === 'ben')
  async function consent(...args) {
    const asBen = ['--wallet', wallet, '--passphrase-file', passphraseFile]
    const outcome = await cli.run('consent', ...args, ...asBen, '--rpc', net.network.nodes[0].rpc)
    assert.equal(outcome.code, 0, outcome.stderr)
    return outcome
  }
  const terms = ['--member', String(LEAVER), '--purpose', 'TREAT', '--days', '2']
  const granted = (await consent('grant', ...terms)).stdout.trim()

  async function levelsOf(query) {
    const { status, json, text } = await net.fhir(SUCCESSOR, 'GET', `Observation?${query}`)
    assert.equal(status, 200, text)
    const levels = (json.entry ?? []).flatMap(({ resource }) => resource.valueString ?? [])
    return levels.sort().join('')
  }
  const readBack = ({ id }) => levelsOf(`patient=${id}`)

  return async function testChoices(t) {
    t.same(await Promise.all([plain, partial, whole].map(readBack)), ['NR', 'N', ''])
    await eventually(
      () => net.institution(SUCCESSOR).door.index('flush'),
      ({ busy, waiting }) => !busy && waiting === 0,
    )
    t.equal(await levelsOf('code=urn:example:tests|choices'), 'NNR', 'across patients too')
    for (const { client, refusal } of [partial, whole]) await revokeConsent(client, refusal)
    t.same(await Promise.all([partial, whole].map(readBack)), ['NR', 'NR'], 'she has lifted it')

    const { json } = await net.fhir(SUCCESSOR, 'GET', `Consent?patient=${plain.id}`)
    t.same(
      json.entry.map(({ resource }) => resource.status),
      ['inactive'],
    )
    const listed = await consent('list')
    t.match(listed.stdout, new RegExp(`${granted} +ended +member ${LEAVER}`))
    t.match(listed.stderr, /has left the network; to share with its successor .* --member 1/)
    const item = JSON.parse((await consent('list', '--json')).stdout).find(
      ({ id }) => id === granted,
    )
    t.has(item, { status: 'active', ended: { member: LEAVER, successor: SUCCESSOR } })
  }
}
