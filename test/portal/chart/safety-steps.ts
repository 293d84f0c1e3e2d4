// A new patient includes what her sharing leaves out, chooses for emergencies, and has a note relabelled.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { breakGlass } from '../../../client/emergency/index.ts'
import { readChart } from '../../../client/index.ts'
import { createInvitation } from '../../../main/sdk/portal.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { checkScreen, goTo, handOn } from '../../helpers/clients/browser.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { enrolPhysician } from '../../helpers/scenes/physician.ts'
import {
  addPasskeyDevice,
  identify,
  keepRecoveryCode,
  press,
} from '../../helpers/clients/portal-join.ts'
import { eventually } from '../../helpers/dev.ts'

const note = (id, contentType, text) => ({
  resourceType: 'DocumentReference',
  id,
  status: 'current',
  description: `Letter ${id}`,
  content: [{ attachment: { contentType, data: btoa(text) } }],
})
const drug = (id, text, status) => ({
  resourceType: 'MedicationRequest',
  id,
  status,
  intent: 'order',
  medicationCodeableConcept: { text },
})

export async function safetySteps(t, net, openDevice) {
  const [rao, stranger] = await Promise.all([net.person('rao'), enrolPhysician(net, 2)])
  const { portal } = net.gateway()
  const invitee = { kind: 'patient', name: 'Una Vesely', birthDate: '1969-02-11' }
  const invited = await createInvitation(net.institution(1).client, { member: 1, portal }, invitee)
  const subject = fromHex(invited.account)
  const owner = { reference: `Patient/${invited.account}` }
  const allergy = (id, text) => ({
    resourceType: 'AllergyIntolerance',
    id,
    code: { text },
    patient: owner,
  })
  async function store(name, resources, labeller = createLabeller(), format = 2) {
    const file = join(net.network.directory, `${name}.ndjson`)
    const owned = resources.map((each) => (each.patient ? each : { ...each, subject: owner }))
    writeFileSync(file, owned.map((each) => JSON.stringify(each)).join('\n'))
    await withImportPlan([file], { labeller }, (plan) =>
      importFhir(net.institution(1), plan, { subject, source: IMPORTER, format }),
    )
    return file
  }
  const details = { who: 'a doctor', device: '', reason: 'follow-up' }
  async function reads({ client } = rao, use = { purpose: 'TREAT' }) {
    const { resources } = await readChart(client, { subject, details, ...use })
    const ids = resources.map(({ bytes }) => /"id":"x-(\w+)"/.exec(Buffer.from(bytes))?.[1])
    return ids.filter(Boolean).sort().join(' ')
  }
  await store('closed', [
    allergy('x-ssri', 'Sertraline'),
    drug('x-now', 'Clozapine', 'active'),
    drug('x-past', 'Fluoxetine', 'completed'),
    note('x-scan', 'image/png', 'dots'),
  ])
  await store('older', [allergy('x-old', 'Nevirapine')], undefined, 1)

  const page = await openDevice(portal)
  const see = (words) => page.getByText(words).first().waitFor()
  async function toReview() {
    for (const hasText of ['What can they see?', 'Why are you sharing?', 'For how long?']) {
      await page.locator('h1:focus', { hasText }).waitFor()
      await press(page, 'Next')
    }
  }
  async function confirm() {
    await press(page, 'Confirm and share')
    await see('Your records are shared')
  }
  const allergies = page.getByLabel('Include allergies that are sensitive')
  await addPasskeyDevice(page)
  await page.goto(invited.link)
  await identify(page, invitee.birthDate)
  await press(page, 'Use a passkey')
  await allergies.uncheck()
  await checkScreen(t, page, 'join-emergency')
  await keepRecoveryCode(page)
  await goTo(page, '/sharing/new')
  await page.getByRole('searchbox').fill('rao')
  await page.getByRole('button', { name: 'Dr Rao' }).click()
  await toReview()
  await see(/This leaves out 2 allergies, 1 current medicine,? and 1 document/)
  t.equal(await page.getByText('could not check').count(), 0)
  await checkScreen(t, page, 'left-out')
  await page.getByRole('button', { name: /^Include 2 allergies/ }).click()
  await see('This leaves out 1 document.')
  await confirm()
  t.equal(await reads(), 'now old ssri', 'one tap opens them in both formats, and nothing else')

  await goTo(page, '/sharing')
  await see(/they can read \d records that you chose/)
  await see(/A renewed prescription is a new record/)
  await page.getByRole('link', { name: 'Change what Dr Rao can see' }).click()
  await toReview()
  await page.getByLabel('Nevirapine').uncheck()
  await page.getByLabel('Letter x-scan').check()
  await confirm()
  t.equal(await reads(), 'now scan ssri', 'a change starts from what was included')

  await breakGlass(stranger.client, { subjects: [subject], details })
  const inEmergency = () => reads(stranger, { purpose: 'BTG', capacity: 'emergency' })
  t.equal(await inEmergency(), '', 'she refused when she joined')
  await goTo(page, '/emergency')
  await allergies.check()
  await press(page, 'Save my choices')
  await see('Saved at all your hospitals')
  t.equal(
    await eventually(inEmergency, (ids) => ids !== 'ssri'),
    'now ssri',
    'and her current medicine',
  )

  // A labeller that takes a note for any other resource understands no negative answer.
  const present = createLabeller()
  const stricter = { ...present, judge: (_type, resource) => present.judge('Media', resource) }
  const screening = (id) => note(id, 'text/plain', 'Denies depression.')
  const citing = (id, target) => ({
    ...screening(id),
    context: { related: [{ reference: target }] },
  })
  const files = [
    await store(
      'notes',
      [
        screening('x-routine'),
        citing('x-follows', 'DocumentReference/x-routine'),
        citing('x-cites', 'MedicationRequest/x-past'),
        { ...screening('x-labelled'), meta: { security: [{ code: 'R' }] } },
      ],
      stricter,
    ),
    await store('minimum', [screening('x-minimum')], createLabeller({ minimum: 'R' })),
  ]
  const config = join(net.folderOf(1), 'custodian.yaml')
  const asked = ['--config', config, '--subject', invited.account, '--fhir', ...files]
  const commands = new CommandLine(net.network.directory)
  t.teardown(() => commands.stop())
  const relabel = (...more) => commands.run('record', 'relabel', ...asked, ...more)
  t.match(await relabel(), {
    stdout: /DocumentReference +R to N/,
    stderr: /1 record closed without a topic[^]*add --yes/,
  })
  t.equal(await reads(), 'now scan ssri', 'a preview changes nothing')
  t.match(await relabel('--yes'), { code: 0 })
  await store('later', [citing('x-later', 'DocumentReference/x-routine')])
  t.equal(await reads(), 'follows later now routine scan ssri', 'the old verdict is forgotten')

  await goTo(page, '/sharing')
  await press(page, 'Stop sharing with Dr Rao')
  await press(page, 'Yes, stop sharing')
  await see('You have stopped sharing with Dr Rao')
  await t.rejects(reads(), { code: 'CLIENT_ACCESS_DENIED' })
  await handOn(page)
}
