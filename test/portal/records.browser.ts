// The chart for patients and clinicians, search, break-glass and erasure, on a real network.
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { labellerOf } from '../../cli/support/options/import-options.ts'
import {
  emergencyCardText,
  listEmergencyReviews,
  reviewEmergency,
} from '../../client/emergency/index.ts'
import {
  grantConsentEverywhere,
  listErasures,
  revokeConsentEverywhere,
  toHex,
} from '../../client/index.ts'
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
import { CommandLine } from '../helpers/command-lines.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const SCRIPT = '<script>window.ran = 1</script>'
const IMAGE = '<img src="x" onerror="window.ran = 1"/>'
const SVG = `<svg xmlns="http://www.w3.org/2000/svg" onload="window.ran = 1">${SCRIPT}</svg>`
const NAME = `Letter ${SCRIPT}${IMAGE}`

const HOSTILE = {
  resourceType: 'DocumentReference',
  id: `letter-${Date.now()}`,
  status: 'current',
  description: NAME,
  date: new Date().toISOString(),
  text: {
    status: 'generated',
    div: `<div xmlns="http://www.w3.org/1999/xhtml"><p>Narrative ${SCRIPT}${IMAGE}</p></div>`,
  },
  content: [
    {
      attachment: {
        contentType: 'text/html',
        title: `Page ${IMAGE}`,
        data: btoa(`<p>Body ${SCRIPT}${IMAGE}</p>`),
      },
    },
    { attachment: { contentType: 'image/svg+xml', data: btoa(SVG) } },
  ],
}
const potassium = (at) => ({
  resourceType: 'Observation',
  id: `potassium-${at}`,
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
  effectiveDateTime: new Date(Date.UTC(2023, 0, 1 + at)).toISOString(),
  valueQuantity: { value: 3.4 + (at % 20) / 10, unit: 'mmol/L' },
  referenceRange: [{ low: { value: 3.5 }, high: { value: 5.1 } }],
})

const LAB_NUMBER = { system: 'https://lab.example/mrn', value: 'L-4711' }
const labMessage = (id, ...results) =>
  [
    `MSH|^~\\&|LAB|CITY|STELE|CITY|20240301090000+0000||ORU^R01|${id}|P|2.5`,
    `PID|1||${LAB_NUMBER.value}^^^&${LAB_NUMBER.system}&URI||Silva^Ana||19840602|F`,
    `OBR|1||${id}|24323-8^Chemistry^LN|||20240301080000+0000${'|'.repeat(18)}F`,
    ...results.map((test, at) => `OBX|${at + 1}|NM|${test}^LN||2|mmol/L|||||F`),
  ].join('\r')

const button = (page, name) => page.getByRole('button', { name })
const heading = (page, name) => page.getByRole('heading', { name, exact: true })
const card = (page, name) => page.locator('section', { has: heading(page, name) })
const tab = (page, name) => page.getByRole('button', { name, exact: true }).click()
const shown = (page) => page.locator('main').innerText()

async function checkHostile(t, page) {
  await tab(page, 'Documents')
  await button(page, NAME).first().click()
  await heading(page, NAME).waitFor()
  for (const words of ['Narrative [picture]', `Page ${IMAGE}`, 'Body [picture]'])
    await page.getByText(words, { exact: true }).waitFor()
  await page.waitForFunction(() => document.querySelector('.picture img')?.naturalWidth)
  const active = 'script, img:not([src^="blob:"]), iframe, object, [onload], [onerror]'
  t.equal(await page.locator('main').locator(active).count(), 0)
  t.equal(await page.evaluate(() => window.ran), undefined)
  t.notMatch(`${page.url()} ${await page.title()}`, /Letter|Silva/)
}

t.test('records', { timeout: 6 * LONG.timeout }, async (t) => {
  const { chain, fhir, folderOf, network, gateway, institution, person } =
    await startSampleNetwork(t)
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
  await store(ben.id, ...Array.from({ length: 300 }, (_, at) => potassium(at)))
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
      await see(doctor, 'Nobody shares records with you yet')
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

      await goTo(doctor, '/find')
      await doctor.getByLabel('Patient’s number').fill('mrn 1001')
      await button(doctor, 'Look up').click()
      await button(doctor, 'Records at City Hospital').waitFor()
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
      t.match(await button(doctor, name).innerText(), 'Ruled out')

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

  await t.test('a patient erases one record', LONG, async (t) => {
    const before = await listErasures(ana.client)
    await tab(patient, 'All records')
    await button(patient, NAME).first().click()
    await button(patient, 'Erase this record').click()
    await button(patient, 'Erase for good').click()
    await see(patient, 'Nothing has been erased.')
    t.equal((await listErasures(ana.client)).length, before.length)
    await patient.getByLabel('Type ERASE').fill('erase')
    await checkScreen(t, patient, 'erase-record')
    await button(patient, 'Erase for good').click()
    await see(patient, 'The record is erased.')
    await heading(patient, 'Allergies').waitFor()
    t.equal(await button(patient, NAME).count(), 0)
    await button(patient, 'Refresh').click()
    await button(patient, 'Gout').first().waitFor()
    t.equal(await button(patient, NAME).count(), 0, 'it is gone from the network too')
  })

  async function post(path, body, headers) {
    const { status, json, text } = await fhir(1, 'POST', path, body, headers)
    if (status >= 300) throw new Error(text)
    return json.id
  }
  /** The ids of a new letter and of its Binary. */
  async function postLetter(description) {
    const subject = { reference: `Patient/${toHex(ana.id)}` }
    const contentType = 'text/plain'
    const data = btoa(`${description}: all is well`)
    const file = await post('Binary', {
      resourceType: 'Binary',
      contentType,
      data,
      securityContext: subject,
    })
    const content = [{ attachment: { contentType, url: `Binary/${file}` } }]
    const letter = {
      resourceType: 'DocumentReference',
      status: 'current',
      description,
      subject,
      content,
    }
    return [await post('DocumentReference', letter), file]
  }
  const lastErased = async () => (await listErasures(ana.client)).at(-1).records.map(toHex)

  await t.test('she sees what goes with a result and with a letter', LONG, async (t) => {
    await store(ana.id, {
      resourceType: 'Patient',
      id: 'at-the-lab',
      identifier: [{ system: 'urn:example:mrn', value: 'MRN-1001' }, LAB_NUMBER],
      name: [{ family: 'Silva', given: ['Ana'] }],
      birthDate: '1984-06-02',
      gender: 'female',
    })
    const message = labMessage('linked', '2601-3^Magnesium', '14879-1^Phosphate')
    await post('$ingest', message, { 'content-type': 'x-application/hl7-v2+er7' })
    const letter = await postLetter('Letter on the knee')
    await button(patient, 'Refresh').click()
    const listed = (name) => patient.getByRole('dialog').getByRole('list', { name }).innerText()
    const find = (name) => patient.getByLabel('Find in these records').fill(name)
    async function askToErase(name) {
      await find(name)
      await button(patient, new RegExp(`^${name}`))
        .first()
        .click()
      await button(patient, 'Erase this record').click()
      await patient.getByLabel('Type ERASE').fill('erase')
    }
    async function confirm() {
      await button(patient, 'Erase for good').click()
      await patient.getByRole('dialog').waitFor({ state: 'detached' })
    }

    await askToErase('HL7 v2 message')
    t.match(await listed('will stay'), 'Magnesium')
    await button(patient, 'Cancel').click()
    await patient.goBack()

    await askToErase('Magnesium')
    t.match(await listed('that hold it will go too'), /^HL7 v2 message \(.*2024.*\)$/)
    t.match(await listed('will stay'), 'Phosphate')
    await checkScreen(t, patient, 'erase-linked')
    await confirm()
    t.equal((await lastErased()).length, 2, 'her own erasure names the message')
    await find('HL7 v2 message')
    await see(patient, /^0 of \d+ records/)

    await askToErase('Letter on the knee')
    t.ok(await listed('that belong to it will go too'))
    await confirm()
    t.same(await lastErased(), letter)
    await handOn(patient)
  })

  await t.test('the commands list what goes with a letter', LONG, async (t) => {
    const { wallet, passphraseFile } = network.people.find(({ name }) => name === 'ana')
    const asAna = ['--wallet', wallet, '--passphrase-file', passphraseFile]
    const asHospital = ['--config', join(folderOf(1), 'custodian.yaml'), '--subject', toHex(ana.id)]
    const rpc = ['--rpc', network.nodes[0].rpc]
    const program = join(import.meta.dirname, '../../node/stele')
    const run = promisify(execFile)
    const commands = new CommandLine(folder)
    t.teardown(() => commands.stop())
    async function record(...args) {
      const { code, stdout, stderr } = await commands.run('record', ...args, ...rpc)
      if (code !== 0) throw new Error(stderr)
      return stdout
    }

    const [letter, file] = await postLetter('Misfiled letter')
    t.match(
      await record('withdraw', ...asHospital, '--record', letter, '--reason', 'duplicate'),
      new RegExp(`closed too.*\n  ${file}  attached file`),
    )
    t.match(await record('list', ...asAna), new RegExp(`${file}.* closed with a linked record`))
    const { linked, erasures } = JSON.parse(
      await record('erase', ...asAna, '--record', letter, '--yes', '--json'),
    )
    t.same(linked.erased, [{ subject: toHex(ana.id), record: file, kind: 'file' }])
    t.same(erasures[0].records, [letter], 'she signs for nothing that she has not seen')

    // `script` gives the command a terminal.
    const second = await postLetter('Second letter')
    const words = [program, 'record', 'erase', ...asAna, ...rpc, '--record', second[0]]
    const asking = run('script', ['-qec', words.map((each) => `'${each}'`).join(' '), '/dev/null'])
    asking.child.stdin.write('erase\n')
    t.match((await asking).stdout, new RegExp(`erased too:\\s+${second[1]}[^]*Type "erase"`))
    const all = (await listErasures(ana.client)).map(({ records }) => records.map(toHex))
    t.same(
      all.find((each) => each.includes(second[0])),
      second,
    )
  })

  await t.test('a long chart comes in pages, and is then erased', LONG, async (t) => {
    const page = await open('Ben Okafor', 1, '/erase')
    await button(page, 'Erase everything').waitFor()
    await goTo(page, '/records')
    await tab(page, 'Results')
    t.match(await shown(page), 'usual range: 3.5 to 5.1 mmol/L')
    await tab(page, 'All records')
    await see(page, /^3\d\d records$/)
    await button(page, 'Show more: Test results').click()
    await see(page, /^30 of 3\d\d records/)
    t.equal(await card(page, 'Test results').getByRole('listitem').count(), 30)

    await goTo(page, '/erase')
    await button(page, 'Erase everything').click()
    await page.getByLabel('Type ERASE').fill('ERASE')
    await button(page, 'Erase for good').click()
    await see(page, 'All hospitals have confirmed.')
    t.equal(await page.getByText('Confirmed', { exact: true }).count(), 4)
    await checkScreen(t, page, 'erase')
    await goTo(page, '/records')
    await see(page, 'Your records at City Hospital were erased.')
    t.match(await shown(page), 'No records to show')
  })
})
