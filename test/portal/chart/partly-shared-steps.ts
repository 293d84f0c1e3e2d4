// The confirmation of a sharing tells a medicine that is left out from one that other records name.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { createInvitation } from '../../../main/sdk/portal.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { checkScreen, goTo, handOn } from '../../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  identify,
  keepRecoveryCode,
  press,
} from '../../helpers/clients/portal-join.ts'

export async function partlySharedSteps(t, net, openDevice) {
  const { portal } = net.gateway()
  const invitee = { kind: 'patient', name: 'Eva Horak', birthDate: '1974-05-21' }
  const invited = await createInvitation(net.institution(1).client, { member: 1, portal }, invitee)
  const drug = (id, text, more) => ({
    resourceType: 'MedicationRequest',
    id,
    status: 'active',
    intent: 'order',
    subject: { reference: `Patient/${invited.account}` },
    medicationCodeableConcept: { text },
    ...more,
  })
  const resources = [
    drug('closed', 'Duloxetine'),
    drug('now', 'Propranolol', { reasonCode: [{ text: 'Anxiety' }] }),
    drug('past', 'Propranolol', { status: 'stopped' }),
  ]
  const file = join(net.network.directory, 'partly-shared.ndjson')
  writeFileSync(file, resources.map((each) => JSON.stringify(each)).join('\n'))
  await withImportPlan([file], { labeller: createLabeller() }, (plan) =>
    importFhir(net.institution(1), plan, { subject: fromHex(invited.account), source: IMPORTER }),
  )

  const page = await openDevice(portal)
  const see = (words) => page.getByText(words, { exact: true }).first().waitFor()
  await addPasskeyDevice(page)
  await page.goto(invited.link)
  await identify(page, invitee.birthDate)
  await press(page, 'Use a passkey')
  await keepRecoveryCode(page)

  await goTo(page, '/sharing/new')
  await page.getByRole('searchbox').fill('rao')
  await page.getByRole('button', { name: 'Dr Rao' }).click()
  for (const step of [2, 3, 4]) {
    await page.getByText(new RegExp(`\\b${step} of 5`)).waitFor()
    await press(page, 'Next')
  }
  await see(
    'This leaves out 1 current medicine. This shares only some of the records of 1 current medicine.',
  )
  const labelsIn = (name) => page.getByRole('group', { name }).locator('label').allInnerTexts()
  t.strictSame(await labelsIn('Current medicines'), ['Duloxetine'])
  t.strictSame(await labelsIn('Shared only in part'), ['Propranolol'])
  await checkScreen(t, page, 'partly-shared')
  await page.getByLabel('Propranolol').check()
  await see('This leaves out 1 current medicine.')
  await handOn(page)
}
