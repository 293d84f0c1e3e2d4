// Break-glass, its review, a patient's choices and notices, by command on the network of `stele up`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { saveContext } from '../../cli/demo/sample-context.ts'
import { revokeConsent } from '../../client/actions/consent.ts'
import { listDirectives, setDirective } from '../../client/actions/directives.ts'
import {
  getEmergencyChoices,
  setEmergencyChoices,
} from '../../client/actions/emergency/emergency-choices.ts'
import { compileDirective } from '../../client/directives/choices.ts'
import {
  EMERGENCY_CAUTION,
  MEDICINES_CAUTION,
  SUMMARY_CAUTION,
} from '../../client/emergency/caution.ts'
import { openBreakGlass } from '../../client/emergency/index.ts'
import { appointRepresentative } from '../../client/family/index.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { eventually } from '../helpers/dev.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'

t.setTimeout(290_000)
const SLOW = { timeout: 280_000 }

const folder = shortFolder(t)
const env = { STELE_CONTEXTS: join(folder, 'contexts.json'), NO_COLOR: '1' }
const { network, person } = await startSampleNetwork(t)
const { people, directory } = network
await saveContext(network, env.STELE_CONTEXTS)
const cli = new CommandLine(folder, env)
t.teardown(() => cli.stop())

async function stele(...args) {
  const { code, stdout, stderr } = await cli.run(...args)
  if (code !== 0) throw new Error(`stele ${args.join(' ')}: ${stderr}${stdout}`)
  return stdout
}
const json = async (...args) => JSON.parse(await stele(...args, '--json'))
const step = (name, patient, as = 'rao') => [
  'emergency',
  name,
  patient,
  '--as',
  as,
  '--reason',
  'a fall',
]
const ben = people.find(({ name }) => name === 'ben').accounts[0].account

const bensBundle = JSON.parse(readFileSync(join(directory, 'people/ben/city-hospital.fhir.json')))
const allergy = (id, security) => ({
  resourceType: 'AllergyIntolerance',
  id,
  ...(security && {
    meta: {
      security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
    },
  }),
  code: { text: id },
  patient: { reference: bensBundle.entry[0].fullUrl },
})
async function put(resource, ...options) {
  writeFileSync(join(folder, `${resource.id}.json`), JSON.stringify(resource))
  await stele('record', 'put', '--fhir', `${resource.id}.json`, '--subject', 'ben', ...options)
}

t.test(
  'the card opens the summary at both hospitals, and a retry declares nothing',
  SLOW,
  async (t) => {
    const { text } = await json('emergency', 'card', '--as', 'ana', '--out', 'card.svg')
    t.match(readFileSync(join(folder, 'card.svg'), 'utf8'), 'Ana Silva')
    t.match(await cli.run(...step('extend', text)), { code: 1, stderr: /CLIENT_NO_EMERGENCY/ })
    const shown = await stele(...step('open', text))
    t.match(shown, /Record of Ana Silva, born 1984-06-02, at city-hospital/)
    t.match(shown, `${MEDICINES_CAUTION} ${EMERGENCY_CAUTION} ${SUMMARY_CAUTION}`)
    t.notMatch(shown, 'format 1')
    const again = await json(...step('open', 'ana'))
    t.match(again.emergencies, { length: 2, 0: { isNew: false }, 1: { isNew: false, full: false } })
    t.equal(again.identityConflict, null)
    t.match(again.summary.allergies, [{ text: /penicillin/ }])
    t.match(shown, `Allergies\n  ${again.summary.allergies[0].text}`)
    t.match(
      await stele('chart', '--as', 'ana'),
      /^Ana Silva[^]*\nAllergies\n.*penicillin[^]*\nLatest results\n[^]*\nAll records\nDATE/,
    )
    t.equal((await json('chart', '--as', 'ana', '--latest')).summary, null, 'not of a part')
    const types = again.resources.map(({ descriptor }) => descriptor.resourceType)
    t.ok(types.includes('AllergyIntolerance'), 'the sample patient has something to find')
    t.same(
      types.filter(
        (type) =>
          !/^(?:Patient|Allergy|Medication|Condition|Immunization|Procedure|Device|Flag|Consent)/.test(
            type,
          ),
      ),
      Array(4).fill('Observation'),
      'of her results, only the organism and its three susceptibilities',
    )
    t.match(again.summary.cultures, [{ name: 'Escherichia coli', susceptibilities: { length: 3 } }])
    t.match(await stele('emergency', 'status', '--as', 'rao'), /summary +3 h 5\d min +due by/)
    const notices = await stele('notices', '--as', 'ana')
    for (const hospital of ['city-hospital', 'st-brigid'])
      t.match(notices, `[${hospital}] Dr Rao, physician at Lakeside Clinic, used break-glass`)
  },
)

t.test('the officer sees the name and the reason, and can end the access', SLOW, async (t) => {
  const queue = await stele('emergency', 'reviews', '--as', 'weber')
  t.match(queue, /Dr Rao, physician at Lakeside Clinic\n[^]*reason +"a fall"\n +due .* in 71 h/)
  const id = queue.slice(0, 12)
  t.match(await cli.run('emergency', 'review', id, 'justified', '--as', 'rao'), {
    code: 1,
    stderr: /EMERGENCY_UNKNOWN/,
  })
  await stele('emergency', 'review', id, 'unjustified', '--as', 'weber')
  t.same(await json('emergency', 'reviews', '--as', 'weber'), [])
  const [other] = await json('emergency', 'reviews', '--as', 'novak')
  await stele('emergency', 'review', other.id, 'justified', '--as', 'novak')

  const { client } = await person('rao')
  const details = { who: 'Dr Rao', device: 'ward 3', reason: 'a fall' }
  const resume = (subjects) => openBreakGlass(client, { subjects, step: 'resume', details })
  const { accounts } = people.find(({ name }) => name === 'ana')
  const { chart } = await resume(accounts.map(({ account }) => fromHex(account)))
  t.match(chart.emergencies, { length: 1, 0: { isNew: false } }, 'resuming declares nothing')
  t.match(chart.failed, { length: 1, 0: { error: { code: 'CLIENT_NO_EMERGENCY' } } })
  await t.rejects(resume([fromHex(ben)]), { code: 'CLIENT_NO_EMERGENCY' })
  const mistyped = { subjects: [fromHex(ben)], step: 'Resume', details }
  await t.rejects(openBreakGlass(client, mistyped), { code: 'CLIENT_CALL_INVALID' })

  const partly = await cli.run(...step('extend', 'ana'), '--json')
  t.equal(partly.code, 5)
  t.match(JSON.parse(partly.stdout), {
    failed: [{ code: 'CLIENT_NO_EMERGENCY' }],
    emergencies: { length: 1, 0: { isNew: true, full: true } },
  })
})

t.test('the first step opens a current medicine, and the patient is told', SLOW, async (t) => {
  const common = { subject: allergy('').patient, status: 'active', intent: 'order' }
  const resources = [
    { resourceType: 'MedicationRequest', medicationCodeableConcept: { text: 'Lithium carbonate' } },
    { resourceType: 'CarePlan', description: 'Full code. His brother no longer visits.' },
  ]
  const entry = resources.map((each, at) => ({ resource: { ...common, ...each, id: `now-${at}` } }))
  await put({ resourceType: 'Bundle', id: 'current', type: 'collection', entry })
  const shown = () => stele(...step('open', ben))
  await eventually(shown, (text) => text.includes('Lithium'))
  t.match(await stele('notices', '--as', 'ben'), 'Sensitive records were opened.')
  await stele(...step('open', ben), '--out', 'first.json')
  t.notMatch(readFileSync(join(folder, 'first.json'), 'utf8'), 'brother')
  t.match(await json('emergency', 'deny-current', '--as', 'ben'), [{ currentAllowed: false }])
  const refused = await shown()
  t.notMatch(refused, 'Lithium')
  t.match(refused, /^Code status: Full code/m)
  t.match(await stele('emergency', 'allow-current', '--as', 'ben'), 'current medicines')
})

t.test('older records need the second step, and allergies can be refused', SLOW, async (t) => {
  const caution = async () => (await json(...step('open', ben))).caution
  const { patient: subject, ...restricted } = allergy('private', 'R')
  await put({ ...restricted, resourceType: 'Condition', subject }, '--format', '1')
  t.notMatch(await caution(), 'format 1', 'a restricted one is not given away')
  await put(allergy('latex'), '--format', '1')
  t.match(await caution(), 'format 1')
  await put(allergy('iodine', 'R'))
  let files = 0
  const opened = async (name) => {
    const { out } = await json(...step(name, ben), '--out', `bundle-${++files}.json`)
    const bundle = readFileSync(join(folder, out), 'utf8')
    t.match(JSON.parse(bundle).meta.tag, [{ code: 'break-glass', display: EMERGENCY_CAUTION }])
    return ['latex', 'iodine'].filter((id) => bundle.includes(`"id":"${id}"`))
  }
  t.same(await opened('open'), ['iodine'], 'a restricted allergy opens by default')
  await stele('emergency', 'deny-restricted', '--as', 'ben')
  t.same(await opened('open'), [])
  await stele('emergency', 'allow-restricted', '--as', 'ben')
  t.same(await opened('open'), ['iodine'])
  t.match(await json('emergency', 'deny-restricted', '--as', 'ben'), [{ level: 'N' }])
  t.same(await opened('extend'), ['latex'])
  await stele('emergency', 'allow-restricted-allergies', '--as', 'ben')
  t.same(await opened('extend'), ['latex', 'iodine'])

  // Release 0.2.0 recorded `deny-restricted` only as this revocation.
  const { client } = await person('ben')
  await setEmergencyChoices(client, { level: 'R' })
  await revokeConsent(client, (await listDirectives(client))[0].id)
  t.match(await getEmergencyChoices(client), { level: 'N', allergiesRefused: true })
  t.same(await opened('extend'), ['latex'])
  t.notOk((await setEmergencyChoices(client, { allergiesRefused: false })).allergiesRefused)
  t.same(await opened('extend'), ['latex', 'iodine'])
})

t.test('a consent counts closed allergies, and relabelling marks them', SLOW, async (t) => {
  const grant = ['consent', 'grant', '--as', 'ben', '--account', 'rao', '--purpose', 'TREAT']
  t.match(await cli.run(...grant, '--days', '1'), {
    code: 0,
    stderr: /this leaves out 1 allergy record\b/,
  })
  writeFileSync(join(folder, 'allergy.txt'), 'A rash')
  const labels = ['--type', 'AllergyIntolerance', '--class', 'clinical', '--confidentiality', 'R']
  await stele('record', 'put', '--file', 'allergy.txt', '--subject', 'ben', ...labels)
  const relabel = () => cli.run('record', 'relabel', '--all', '--yes')
  t.match(await relabel(), { code: 0, stdout: /R, new tags/, stderr: /^Relabelled 1 record\./m })
  t.match(await relabel(), { code: 0, stderr: /Nothing to relabel/ })
})

t.test('an opt-out closes an open emergency until the patient opts in', SLOW, async (t) => {
  await stele('emergency', 'opt-out', '--as', 'ben')
  t.match(await stele('emergency', 'status', '--as', 'ben'), /city-hospital: opted out/)
  const denied = await cli.run(...step('open', 'ben'))
  t.match(denied, { code: 1, stderr: /EMERGENCY_DENIED: .*says nothing about allergies/ })
  t.match(await json('emergency', 'opt-in', '--as', 'ben'), [{ optedOut: false }])
})

t.test(
  "a representative chooses for the patient, but cannot undo the patient's opt-out",
  SLOW,
  async (t) => {
    const { client } = await person('ben')
    await appointRepresentative(client, { representative: fromHex(people[0].accounts[0].account) })
    const forBen = ['--as', 'ana', '--for', 'ben']
    t.match(await json('emergency', 'card', ...forBen), { accounts: { length: 1, 0: ben } })
    t.match(await json('emergency', 'allow-restricted', '--very-restricted', ...forBen), [
      { account: ben, level: 'V' },
    ])
    await stele('emergency', 'opt-out', '--as', 'ben')
    t.match(await cli.run('emergency', 'opt-in', ...forBen), {
      code: 1,
      stderr: /REFUSAL_OF_PATIENT/,
    })
    await stele('emergency', 'opt-in', '--as', 'ben')
    t.match(await json('emergency', 'status', ...forBen), {
      choices: [{ level: 'V', optedOut: false }],
    })
    t.match(await stele('notices', '--as', 'ben'), /wrote consent .* as your representative/)
  },
)

t.test("a review removes the opt-outs inside a thief's sharings", SLOW, async (t) => {
  const { client } = await person('ben')
  const rule = { effect: 'permit', exceptions: [{ effect: 'deny', purposes: ['BTG'] }] }
  const share = async () =>
    (await setDirective(client, compileDirective(rule, undefined, Date.now()))).consent
  const live = await share()
  const stopped = await share()
  await revokeConsent(client, stopped)
  t.match(await getEmergencyChoices(client), { optedOut: true })
  const remove = (id) => stele('wallet', 'review', '--as', 'ben', '--remove', toHex(id))
  t.match(await remove(live), /stopped consent \w+, whose limits still hold/)
  await remove(stopped)
  t.match(await getEmergencyChoices(client), { optedOut: false })
})

t.test('a suspended patient follows notices', SLOW, async (t) => {
  await stele('identity', 'suspend', '--account', 'ben')
  // The next file on this network needs Ben's account.
  t.teardown(() => stele('identity', 'resume', '--account', 'ben'))
  const { NODE_OPTIONS: _preloads, ...inherited } = process.env
  const executable = join(import.meta.dirname, '../../node/stele')
  const child = spawn(executable, ['notices', '--as', 'ben', '--follow'], {
    env: { ...inherited, ...env },
  })
  const closed = once(child, 'close')
  t.teardown(async () => {
    child.kill()
    await closed
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  const printed = (pattern) =>
    eventually(
      async () => output,
      (text) => pattern.test(text),
      120_000,
    )
  // The notices and this line come through two pipes, in either order.
  await printed(/waiting for new notices/)
  t.equal((await printed(/second step/)).match(/used break-glass/g).length, 1)
  await stele(...step('open', 'ben', 'castellano'))
  await printed(/used break-glass[^]*used break-glass.*\n.*stele audit/)
  t.equal(output.match(/used break-glass/g).length, 2, 'no notice is printed twice')
})
