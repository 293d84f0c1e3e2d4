// The chart for patients and clinicians, search, break-glass and erasure, on a real network.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { labellerOf } from '../../cli/support/options/import-options.ts'
import {
  emergencyCardText,
  listEmergencyReviews,
  reviewEmergency,
} from '../../client/emergency/index.ts'
import { grantConsentEverywhere, revokeConsentEverywhere } from '../../client/index.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import {
  checkScreen,
  goTo,
  handOn,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { erasureSteps } from './erasure-steps.ts'
import { search } from './find-steps.ts'
import { longChartSteps } from './long-chart-steps.ts'
import { newsSteps } from './news-steps.ts'
import { button, card, checkHostile, heading, HOSTILE, shown, tab } from './records-page.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const potassium = (at) => ({
  resourceType: 'Observation',
  id: `potassium-${at}`,
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
  effectiveDateTime: new Date(Date.UTC(2023, 0, 1 + at)).toISOString(),
  valueQuantity: { value: 3.4 + (at % 20) / 10, unit: 'mmol/L' },
  referenceRange: [{ low: { value: 3.5 }, high: { value: 5.1 } }],
})

t.test('records', { timeout: 6 * LONG.timeout }, async (t) => {
  const net = await startSampleNetwork(t)
  const { chain, fhir, folderOf, network, gateway, institution, person } = net
  const openDevice = await startBrowser(t)
  const [ana, ben, rao, weber] = await Promise.all(['ana', 'ben', 'rao', 'weber'].map(person))
  const folder = t.testdir()
  async function store(subject, ...resources) {
    const file = join(folder, 'bundle.json')
    const entry = resources.map((resource) => ({ resource }))
    writeFileSync(file, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
    const source = { system: 'urn:stele:importer', value: 'test' }
    await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
      importFhir(institution(1), plan, { subject, source }),
    )
  }
  async function open(name, member, path) {
    const page = await openDevice(gateway(member).portal)
    await signInAs(page, name, path)
    return page
  }
  await store(ana.id, HOSTILE)
  await store(ben.id, ...Array.from({ length: 40 }, (_, at) => potassium(at)))
  const patient = await open('Ana Silva', 1, '/records')
  const doctor = await open('Dr Rao', 2, '/patients')

  await t.test(
    'a patient reads, filters and downloads the chart of two hospitals',
    LONG,
    async (t) => {
      await heading(patient, 'Health problems').waitFor()
      t.match(await patient.locator('.patient').innerText(), /Ana Silva[^]*MRN-1001[^]*penicillin/)
      await checkScreen(t, patient, 'own-summary')
      await tab(patient, 'All records')
      t.match(
        await card(patient, 'Allergies').innerText(),
        /Allergy to penicillin\s+Anaphylaxis\s+Active\s+High risk\s+City Hospital/,
      )
      t.match(
        await card(patient, 'Conditions').innerText(),
        /Acute bronchitis\n[^]*?St Brigid Hospital/,
      )
      await tab(patient, 'Results')
      await patient.getByTitle('Haemoglobin over time').click()
      await checkScreen(t, patient, 'records')
      await patient
        .locator('.card', { hasText: 'Haemoglobin over time' })
        .getByText('Show as a table')
        .click()
      await patient.locator('figure tbody tr').first().waitFor()
      t.equal(
        await patient.locator('figure tbody tr').count(),
        4,
        'three results of one hospital, and one of the other',
      )

      await tab(patient, 'All records')
      const [saved] = await Promise.all([
        patient.waitForEvent('download'),
        button(patient, 'Download all records').click(),
      ])
      const { resourceType, entry } = JSON.parse(readFileSync(await saved.path(), 'utf8'))
      t.equal(resourceType, 'Bundle')
      t.equal(entry.filter(({ resource }) => resource.resourceType === 'Patient').length, 2)
      await see(patient, `${entry.length} records`)

      await button(patient, 'Naproxen').first().click()
      await button(patient, 'Osteoarthritis of knee').waitFor()
      await checkScreen(t, patient, 'record')
      await patient.goBack()
      await checkHostile(t, patient)
      await checkScreen(t, patient, 'record-with-files')

      const requests = () => patient.sent.filter((each) => each.includes('chart_entries')).length
      const before = requests()
      await goTo(patient, '/erase')
      await heading(patient, 'What goes').waitFor()
      await goTo(patient, '/records')
      await heading(patient, 'Allergies').waitFor()
      t.ok(before > 0)
      t.equal(requests(), before, 'coming back does not read the chart again')
    },
  )

  await t.test(
    'a clinician reads under a consent, and loses the chart with it',
    LONG,
    async (t) => {
      await see(doctor, 'Nobody is on this list yet')
      const choices = { grantee: { account: rao.id }, purposes: ['TREAT'], days: 30 }
      await grantConsentEverywhere(ana.client, ana.wallet, choices, {
        holder: { name: 'Eva Silva', birthDate: '1984-06-02' },
      })

      // The importer closes a document that it cannot scan.
      const documents = {
        ...choices,
        days: 5,
        types: ['DocumentReference'],
        confidentialityMax: 'V',
      }
      await grantConsentEverywhere(ana.client, ana.wallet, documents)

      t.match(await search(doctor, 'mrn 1001'), /Ana Silva\nBorn .*City Hospital.*St Brigid/)
      await checkScreen(t, doctor, 'find')

      await goTo(doctor, '/search')
      await doctor.getByLabel('Code', { exact: true }).fill('718*')
      await button(doctor, 'Search').click()
      await see(doctor, 'takes no wildcard')
      await doctor.getByLabel('Test by name').selectOption({ label: 'Haemoglobin' })
      await button(doctor, 'Search').click()
      await heading(doctor, '4 records of 1 patient').waitFor()
      await checkScreen(t, doctor, 'search')
      await button(doctor, 'Open these records').click()
      await heading(doctor, 'Open the chart').waitFor()
      await button(doctor, 'Open').click()
      t.equal(
        await card(doctor, 'Test results')
          .innerText()
          .then((text) => text.match(/g\/dL/g).length),
        4,
      )

      t.match(await shown(doctor), 'Not checked against its report')

      await goTo(doctor, '/patients')
      await button(doctor, 'Eva Silva').waitFor()
      await checkScreen(t, doctor, 'patients')
      await button(doctor, 'Eva Silva').click()
      await doctor.getByLabel('Reason').fill('follow-up')
      await checkScreen(t, doctor, 'purpose')
      await button(doctor, 'Open').click()
      await heading(doctor, 'Ana Silva').waitFor()
      t.match(await shown(doctor), 'The patient gave you “Eva Silva')
      await tab(doctor, 'All records')
      t.notMatch(await shown(doctor), 'immunodeficiency', 'a sensitive record is not shared')
      await checkHostile(t, doctor)
      await button(doctor, 'Back').click()

      await tab(doctor, 'All records')
      await doctor.getByText('Filter by kind').click()
      await doctor.getByLabel('Kind', { exact: true }).selectOption('Conditions')
      await doctor.getByLabel('Hospital', { exact: true }).selectOption('St Brigid Hospital')
      await doctor.getByLabel('Find in these records').fill('ankle')
      await see(doctor, /^1 of \d+ records/)
      t.match(await card(doctor, 'Conditions').innerText(), /Sprain of ankle[^]*St Brigid/)
      await checkScreen(t, doctor, 'clinician-chart')
      await button(doctor, 'Clear the filters').click()

      const name = `Gout ${Date.now()}`
      const verificationStatus = { coding: [{ code: 'refuted' }] }
      await store(ana.id, {
        resourceType: 'Condition',
        id: name.replace(' ', '-'),
        code: { text: name },
        verificationStatus,
      })
      await see(doctor, 'This chart has changed')
      await button(doctor, 'Refresh').click()
      for (const place of ['.chart-news', '.chart-tab'])
        t.match(await button(doctor.locator(place), name).innerText(), 'Ruled out')

      await revokeConsentEverywhere(ana.client, ana.wallet, { grantee: { account: rao.id } })
      await heading(doctor, 'Your access has ended').waitFor()
      t.notMatch(await shown(doctor), /penicillin|Gout/)
      await button(doctor, 'Try to open it again').click()
      await heading(doctor, 'Open the chart').waitFor()
      await button(doctor, 'Open').click()
      await heading(doctor, 'You cannot open this chart').waitFor()
      t.equal(
        await doctor
          .locator('main')
          .getByRole('link', { name: 'Ask for access' })
          .getAttribute('href'),
        '#/ask',
      )
      await checkScreen(t, doctor, 'refused')
      await goTo(doctor, '/search')
      await see(doctor, 'No records found')
    },
  )

  await t.test('break-glass', LONG, async (t) => {
    async function declare() {
      await doctor.getByLabel('Why is this an emergency?').fill('unconscious after a fall')
      await button(doctor, 'Continue').click()
      await see(doctor, 'The patient and the privacy officer will be told')
    }
    await goTo(doctor, '/break-glass')
    await button(doctor, 'Continue').click()
    await see(doctor, 'Say why this is an emergency.')
    await doctor.getByLabel('Look up by name and date of birth').check()
    await doctor.getByLabel('Patient’s full name').fill('silva, ana')
    await doctor.getByLabel('Date of birth', { exact: true }).fill('1984-06-02')
    await doctor.getByLabel('Why is this an emergency?').fill('unconscious after a fall')
    await button(doctor, 'Continue').click()
    await see(doctor, 'Chart 2, at St Brigid Hospital')
    await checkScreen(t, doctor, 'break-glass-namesakes')
    await doctor.getByLabel('Look up by number').check()
    await doctor.getByLabel('Kind of number').selectOption('Record number at City Hospital')
    await doctor.getByLabel('Patient’s number').fill('MRN-1001')
    await declare()
    await see(doctor, 'This opens the patient’s summary at City Hospital.')
    await button(doctor, 'Cancel').click()
    await doctor.getByLabel('Kind of number').selectOption({ index: 0 })
    await declare()
    await checkScreen(t, doctor, 'break-glass-confirm')
    await button(doctor, 'Open the summary').click()
    await heading(doctor, 'Ana Silva').waitFor()
    t.match(
      await shown(doctor),
      /0[34]:\d\d:\d\d left[^]*such as methadone[^]*may be incomplete[^]*Allergy to penicillin/,
    )
    await see(doctor, 'Results open with the full chart')
    t.notMatch(await shown(doctor), 'format 1')
    await checkScreen(t, doctor, 'emergency-summary')
    await tab(doctor, 'All records')
    t.equal(await heading(doctor, 'Test results').count(), 0)
    // The full chart then asks for reviews every second, instead of every 15 seconds.
    await doctor.evaluate(() => {
      const { setInterval } = window
      window.setInterval = (work, ms) => {
        if (ms !== 15_000) return setInterval(work, ms)
        window.setInterval = setInterval
        return setInterval(work, 1000)
      }
    })
    await button(doctor, 'Open the full chart').click()
    await button(doctor.getByRole('dialog'), 'Open the full chart').click()
    await heading(doctor, 'Test results').waitFor()

    const { emergencies } = await listEmergencyReviews(weber.client)
    t.match(JSON.stringify(emergencies.at(-1).reasons), 'unconscious after a fall')
    await reviewEmergency(weber.client, {
      emergency: emergencies.at(-1).id,
      outcome: 'unjustified',
    })
    await heading(doctor, 'Emergency access has ended').waitFor()

    // A card that names two people's accounts.
    await goTo(doctor, '/break-glass')
    const accounts = [ana.wallet.account(1).id, ben.id]
    await doctor
      .getByLabel('Text of the card')
      .fill(emergencyCardText({ chain: chain.id, accounts }))
    await declare()
    await button(doctor, 'Open the summary').click()
    await see(doctor, 'may belong to different people: ')
    await tab(doctor, 'All records')
    t.match(await shown(doctor), 'Complete heart block')
    await doctor.getByLabel('Ben Okafor').check()
    await heading(doctor, 'Ben Okafor').waitFor()
    t.notMatch(await card(doctor, 'Other').innerText(), 'Silva')
    await checkScreen(t, doctor, 'emergency-conflict')
    await goTo(doctor, '/break-glass')
    await button(doctor, /Ana Silva · Born .*, at St Brigid Hospital/).waitFor()
    await checkScreen(t, doctor, 'break-glass')
    await button(doctor, /Ana Silva · Born .*, at St Brigid Hospital/).click()
    await heading(doctor, 'Ana Silva').waitFor()
    // Four hours pass. A key is pressed every five minutes, or the portal would lock instead.
    await doctor.evaluate(() => {
      const realNow = Date.now
      for (let minutes = 5; minutes <= 245; minutes += 5) {
        Date.now = () => realNow() + minutes * 60_000
        dispatchEvent(new Event('keydown'))
      }
    })
    await heading(doctor, 'Emergency access has ended').waitFor()
    t.notMatch(await shown(doctor), /Silva|Okafor|penicillin/)
    t.strictSame(doctor.faults, [])
    await handOn(doctor)
  })

  await t.test('a researcher gets only the search', LONG, async (t) => {
    const page = await open('Prof Lindqvist', 4, '/break-glass')
    await heading(page, 'Search records').waitFor()
    t.notMatch(await page.getByRole('navigation').textContent(), /patient|Emergency/)
    t.equal(await page.getByLabel('Purpose').inputValue(), 'Research')
    await page.context().close()
  })

  await t.test('a list of many records shows more of them on request', LONG, async (t) => {
    const page = await open('Ben Okafor', 1, '/records')
    await tab(page, 'Results')
    t.match(await shown(page), 'usual range: 3.5 to 5.1 mmol/L')
    await tab(page, 'All records')
    await see(page, /^[67]\d records$/)
    await button(page, 'Show more: Test results').click()
    await see(page, /^30 of \d\d records/)
    t.equal(await card(page, 'Test results').getByRole('listitem').count(), 30)
    await handOn(page)
  })

  await newsSteps(t, net, openDevice)
  await longChartSteps(t, { net, ben, rao, store, openDevice })
  await erasureSteps(t, { fhir, folderOf, network, ana, folder, store, open, patient })
})
