// Patients erase one record, a record with those linked to it, and a whole chart.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { listErasures, toHex } from '../../client/index.ts'
import { checkScreen, goTo, handOn, see } from '../helpers/clients/browser.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { LETTER, WHOLE_COUNT } from './long-chart-steps.ts'
import { button, heading, NAME, shown, tab } from './records-page.ts'

const LONG = { timeout: 600_000 }

const LAB_NUMBER = { system: 'https://lab.example/mrn', value: 'L-4711' }
const labMessage = (id, ...results) =>
  [
    `MSH|^~\\&|LAB|CITY|STELE|CITY|20240301090000+0000||ORU^R01|${id}|P|2.5`,
    `PID|1||${LAB_NUMBER.value}^^^&${LAB_NUMBER.system}&URI||Silva^Ana||19840602|F`,
    `OBR|1||${id}|24323-8^Chemistry^LN|||20240301080000+0000${'|'.repeat(18)}F`,
    ...results.map((test, at) => `OBX|${at + 1}|NM|${test}^LN||2|mmol/L|||||F`),
  ].join('\r')

export async function erasureSteps(t, scene) {
  const { fhir, folderOf, network, ana, folder, store, open, patient } = scene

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

  await t.test('a long chart loses one record, and is then erased', LONG, async (t) => {
    const page = await open('Ben Okafor', 1, '/records')
    await see(page, 'This chart is long')
    await tab(page, 'Documents')
    await button(page, LETTER).click()
    await button(page, 'Erase this record').click()
    await page.getByLabel('Type ERASE').fill('ERASE')
    await button(page, 'Erase for good').click()
    await see(page, 'The record is erased.')
    t.equal(await button(page, LETTER).count(), 0)
    await tab(page, 'All records')
    await see(page, WHOLE_COUNT)

    await goTo(page, '/erase')
    await button(page, 'Erase everything').click()
    await page.getByLabel('Type ERASE').fill('ERASE')
    await button(page, 'Erase for good').click()
    await page.getByText('All hospitals have confirmed.').nth(1).waitFor()
    t.equal(await page.getByText('Confirmed', { exact: true }).count(), 8, 'four for each erasure')
    await checkScreen(t, page, 'erase')
    await goTo(page, '/records')
    await see(page, 'Your records at City Hospital were erased.')
    t.match(await shown(page), 'No records to show')
  })
}
