// A claim through the portal: the hospital submits, the patient consents and disputes, the payer pays.
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { readClaimFile } from '../../../add-ons/claims/interop/read.ts'

const EXAMPLES = resolve(import.meta.dirname, '../../../examples/claims')
const press = (page, name) => page.getByRole('button', { name }).click()

async function open(page, link) {
  await goTo(page, '/more')
  await page.getByRole('link', { name: link }).first().click()
}

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function claimSteps(t, network, openDevice) {
  const [phone, hospital, payer] = await Promise.all([
    openDevice(network.gateway(1).portal),
    openDevice(network.gateway(1).portal, DESKTOP),
    openDevice(network.gateway(4).portal, DESKTOP),
  ])
  await Promise.all([
    signInAs(phone, 'Ana Silva', '/more'),
    signInAs(hospital, 'Kim Adler', '/more'),
    signInAs(payer, 'Lou Diaz', '/more'),
  ])
  await open(phone, 'Bills')
  await see(phone, 'You have no bills')

  const text = readFileSync(`${EXAMPLES}/ana.837`, 'utf8')
  const submit = async (content) => {
    const file = { name: 'claim.837', mimeType: 'text/plain', buffer: Buffer.from(content) }
    await hospital.getByLabel('Claim file').setInputFiles(file)
    await press(hospital, 'Submit claims')
  }
  await open(hospital, 'Claims')
  await submit(text.replace('172.5', '172.6'))
  await see(hospital, 'CLM02')
  await submit(text)
  await see(hospital, 'ANA-1001 is submitted')
  await submit(text.replace('ANA-1001', 'ANA-1002'))
  await see(hospital, 'has the same services')
  await checkScreen(t, hospital, 'claims')

  await open(payer, 'Claims')
  await payer.getByLabel('Plan file').setInputFiles(`${EXAMPLES}/plan.yaml`)
  await press(payer, 'Load the plan')
  await see(payer, 'Loaded 4 fees and 2 members')
  await press(payer, 'Claim from City Hospital')
  await press(payer, 'Adjudicate')
  await see(payer, 'the patient consents under Bills')

  await open(phone, 'Bills')
  await press(phone, 'Let North University check my bills')
  await see(phone, 'can now check your bills')
  await press(payer, 'Adjudicate')
  await see(payer, 'Accepted, not paid yet')

  await open(phone, 'Bills')
  await see(phone, 'This is part of another service on the same day')
  await press(phone, 'Report a problem')
  await phone.getByLabel('The amount is wrong').check()
  await checkScreen(t, phone, 'bills')
  await press(phone, 'Send my report')
  await see(phone, 'must answer before it pays')

  await press(payer, 'Mark as settled elsewhere')
  await see(payer, 'the patient disputes the claim')
  await open(payer, 'Claims')
  await press(payer, 'Ana Silva, ANA-1001')
  await see(payer, 'The patient said: “The amount is wrong”')
  await checkScreen(t, payer, 'claim')
  await press(payer, 'Reject the dispute')
  await press(payer, 'Mark as settled elsewhere')
  await payer.getByText('Settled elsewhere', { exact: true }).waitFor()

  await press(hospital, 'Ana Silva, ANA-1001')
  const [saved] = await Promise.all([
    hospital.waitForEvent('download'),
    press(hospital, 'Save the 835'),
  ])
  t.equal(readClaimFile(readFileSync(await saved.path())).remittances[0].total, 75_15)
  await open(phone, 'Bills')
  await see(phone, 'says that the bill is right')

  // A correction with a modifier that the plan lacks waits for a person, who allows less than was paid.
  await open(hospital, 'Claims')
  await submit(
    text
      .replace(':B:1', ':B:7')
      .replace('ANA-1001', 'ANA-1003')
      .replace('99213:25', '99213:52')
      .replace('SE*30', 'SE*31')
      .replace('HI*', 'REF*F8*ANA-1001~HI*'),
  )
  await see(hospital, 'ANA-1003 is submitted')
  await open(payer, 'Claims')
  await press(payer, 'Claim from City Hospital')
  await press(payer, 'Adjudicate')
  await see(payer, 'no price for 99213 with the modifier 52')
  await payer.getByLabel('Price of line 1').fill('50')
  await checkScreen(t, payer, 'claim-review')
  await press(payer, 'Allow line 1')
  await see(payer, 'City Hospital owes North University $36.00')
  await checkScreen(t, payer, 'claim-overpaid')
  await press(payer, 'Mark $36.00 as paid back elsewhere')
  await payer.getByText('City Hospital owes').waitFor({ state: 'detached' })
  await open(phone, 'Bills')
  await see(phone, 'A newer bill corrects this one')
  await handOn(phone, hospital, payer)
}
