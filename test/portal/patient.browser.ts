// A patient's Home, Sharing, Activity and requests, in Chromium against a real network.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { breakGlass } from '../../client/emergency/index.ts'
import { compileDirective, grantConsent, listPatients, readChart } from '../../client/index.ts'
import { setDirective } from '../../client/index.ts'
import { listAccessRequests, listSharing, sendAccessRequest } from '../../main/sdk/portal.ts'
import { stopSharing } from '../../main/sdk/portal.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { toHex } from '../../primitives/bytes.ts'
import {
  checkScreen,
  goTo,
  handOn,
  optionalMenuItems,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { eventually } from '../helpers/dev.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { spawnStele } from '../helpers/stele.ts'
import { backlogSteps } from './backlog-steps.ts'
import { ledgerSteps } from './ledger-steps.ts'
import { homeScriptBytes } from './loaded-scripts.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const MARKUP = '<img src=x onerror=alert(1)>'
const { signal } = new AbortController()

t.test('a patient', { timeout: 1_800_000 }, async (t) => {
  const net = await startSampleNetwork(t)
  const openDevice = await startBrowser(t)
  const folder = mkdtempSync(join(tmpdir(), 'stele-patient-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const [ana, rao, castellano, lindqvist] = await Promise.all(
    ['ana', 'rao', 'castellano', 'lindqvist'].map(net.person),
  )
  const sharer = { client: ana.client, wallet: ana.wallet, relations: [0, 1] }
  const groups = async () => (await listSharing(sharer, signal)).groups
  const stopAll = async () => {
    for (const group of await groups()) await stopSharing(sharer, group)
  }
  await stopAll()
  const details = { who: MARKUP, device: 'ward 3', reason: 'follow-up' }
  const read = (relation = 0) => {
    const subject = ana.wallet.account(relation).id
    return readChart(rao.client, { subject, purpose: 'TREAT', details })
  }
  const open = async (name, member = 1, path) => {
    const opened = await openDevice(net.gateway(member).portal)
    await signInAs(opened, name, path)
    return opened
  }

  let page
  const button = (name) => page.getByRole('button', { name })
  const link = (name) => page.getByRole('link', { name }).first()
  const see = (words) => page.getByText(words).first().waitFor()
  /** A heading takes the focus when its screen is ready. */
  const arrive = (name) => page.locator('h1:focus', { hasText: name }).waitFor()
  /** Reaches the control with the Tab key alone, and presses a key on it. */
  async function press(control, key = 'Enter') {
    await control.waitFor()
    const focused = control.and(page.locator(':focus'))
    for (let n = 0; (await focused.count()) === 0; n++) {
      if (n > 150) throw new Error(`the keyboard cannot reach ${control}`)
      await page.keyboard.press('Tab')
    }
    await page.keyboard.press(key)
  }
  async function next(...headings) {
    for (const heading of headings) {
      await press(button('Next'))
      await arrive(heading)
    }
  }
  const TO_REVIEW = ['Why are you sharing?', 'For how long?', 'Check and confirm']
  async function confirm() {
    await press(button('Confirm and share'))
    await arrive('Your records are shared')
  }
  async function saved(name) {
    const [file] = await Promise.all([page.waitForEvent('download'), press(button(name))])
    const path = join(folder, file.suggestedFilename())
    await file.saveAs(path)
    return path
  }

  // This comes first, because Ben's trail is empty only until a Home has read his summary.
  await t.test('who is new gets Home from little script', LONG, async (t) => {
    for (const language of ['en', 'es']) {
      const bytes = await homeScriptBytes(openDevice, net.gateway(1).portal, 'Ben Okafor', language)
      t.ok(bytes <= 150_000, `Home loads ${bytes} bytes of compressed script (${language})`)
    }
  })

  await t.test('who has shared nothing sees empty screens', LONG, async (t) => {
    page = await open('Ben Okafor')
    await see('You are not sharing with anyone')
    await see('Nobody else has asked for your records')
    await see('Health problems')
    await see('A doctor needs your consent to read your records in Stele')
    await checkScreen(t, page, 'home-empty')
    t.same(await optionalMenuItems(page), [], 'the menu hides the features that are off')
    for (const [path, heading, words] of [
      ['/sharing', 'Sharing', 'You are not sharing with anyone'],
      ['/activity', 'Activity', 'Nobody else has asked for your records'],
      ['/home/requests', 'Requests', 'Nobody is waiting for an answer'],
    ]) {
      await goTo(page, path)
      await arrive(heading)
      await see(words)
    }
    await handOn(page)
  })

  await t.test('shares, sees the read, changes and stops, by keyboard alone', LONG, async (t) => {
    page = await openDevice(net.gateway().portal)
    await press(button('Ana Silva'))
    await press(link('Share my records'))
    await arrive('Who do you want to share with?')
    await press(page.getByRole('searchbox'), 'r')
    await page.keyboard.type('a')
    await see('Physician at Lakeside Clinic')
    await checkScreen(t, page, 'who')
    await press(button('Dr Rao'))
    await arrive('What can they see?')
    await next('Why are you sharing?')
    t.equal(await page.getByRole('radio').count(), 1, 'a physician reads only for care')
    await checkScreen(t, page, 'why')
    await next('For how long?')
    t.ok(await page.getByRole('radio', { name: '1 week' }).isChecked())
    await checkScreen(t, page, 'how-long')
    await next('Check and confirm')
    await see('Dr Rao can read all kinds of record.')
    await checkScreen(t, page, 'review')
    t.strictSame(await groups(), [], 'nothing is shared before the confirmation')
    await confirm()
    await checkScreen(t, page, 'shared')
    const receipt = readFileSync(await saved('Save a receipt'), 'utf8')
    const [{ terms }] = await groups()
    for (const { consent } of terms[0].copies) t.match(receipt, toHex(consent.id))
    t.match(receipt, 'Sensitive topics stay closed.')
    const { patients } = await listPatients(rao.client)
    t.match(patients, [{ name: 'Ana Silva', accounts: { length: 2 } }])

    await press(link('Activity'))
    await arrive('Activity')
    await page.locator('.loading').waitFor({ state: 'detached' })
    const { resources } = await read()
    const sentence = `Dr Rao (Lakeside Clinic) read ${resources.length} records for treatment.`
    await read()
    await link(sentence).getByText('2 requests').waitFor()
    await link(sentence).getByText('Entry proven genuine', { exact: true }).waitFor()
    await press(link(sentence))
    await arrive('About this activity')
    await see(MARKUP)
    await page.getByLabel('Request', { exact: true }).selectOption({ index: 1 })
    await see('opened, because you chose to share.')
    await checkScreen(t, page, 'entry')
    await press(button('Show each record'))
    await see('Allergy to penicillin')
    const genesis = join(net.network.directory, 'genesis.json')
    const proof = await saved('Save the proof')
    const verified = await spawnStele(['verify', 'proof', proof, '--genesis', genesis])
    t.equal(verified.code, 0, verified.stderr)
    t.match(verified.stdout, toHex(rao.id))
    await t.test('a visitor sees the ledger', LONG, (t) => ledgerSteps(t, net, openDevice, proof))

    await press(link('Sharing'))
    await press(link('Change what Dr Rao can see'))
    await arrive('What can they see?')
    await press(page.getByRole('radio', { name: 'All kinds' }), 'ArrowDown')
    await press(button('Next'))
    await see('Tick at least one kind of record.')
    await press(page.getByRole('checkbox', { name: 'Conditions' }), 'Space')
    await checkScreen(t, page, 'what')
    await next(...TO_REVIEW)
    await see('This replaces what you share with them now')
    await confirm()
    const types = (await read(1)).resources.map(({ descriptor }) => descriptor.resourceType)
    t.strictSame([...new Set(types)], ['Condition'], 'the change holds at the second hospital')

    await press(link('Home'))
    await link(/read \d+ conditions? for treatment/).waitFor()
    await press(button('Stop sharing with Dr Rao'))
    await see('cannot be taken back')
    await checkScreen(t, page, 'stop')
    await press(button('Yes, stop sharing'))
    await see('You have stopped sharing with Dr Rao.')
    await press(button('Close'))
    await see('You are not sharing with anyone')
    for (const relation of [0, 1]) await t.rejects(read(relation), { code: 'CLIENT_ACCESS_DENIED' })
    await link('and got nothing').getByText('Refused').waitFor()
    t.strictSame((await listPatients(rao.client)).patients, [])
  })

  await t.test('is asked for access, and opens one sensitive topic', LONG, async (t) => {
    const SNOMED = { depression: '370143000', hiv: '86406008', alcohol: '7200002' }
    const conditions = [['depression'], ['hiv'], ['alcohol'], ['depression', 'hiv']].map(
      (names) => ({
        resourceType: 'Condition',
        id: `topic-${names.join('-')}`,
        subject: { identifier: { system: 'urn:example:mrn', value: 'MRN-1001' } },
        code: {
          coding: names.map((name) => ({ system: 'http://snomed.info/sct', code: SNOMED[name] })),
        },
      }),
    )
    const file = join(folder, 'topics.ndjson')
    writeFileSync(file, conditions.map((each) => JSON.stringify(each)).join('\n'))
    const source = { system: 'urn:stele:importer', value: 'test' }
    await withImportPlan([file], { labeller: createLabeller() }, (plan) =>
      importFhir(net.institution(1), plan, { subject: ana.id, source }),
    )

    const own = await open('Ana Silva', 1, '/records')
    const closed = own.locator('.line', { hasText: 'Closed unless you share it' })
    await closed.first().waitFor()
    t.notMatch(
      (await closed.allInnerTexts()).join(),
      /penicillin/i,
      'the summary marks only the sensitive',
    )
    await handOn(own)

    const at = { member: 1, portal: net.gateway(1).portal }
    const terms = { identifier: { value: 'MRN-1001' }, purpose: 'TREAT', days: 7, message: '' }
    for (const { client } of [lindqvist, ana])
      await t.rejects(sendAccessRequest(client, at, terms), { code: 'GATEWAY_FORBIDDEN' })
    await t.rejects(listAccessRequests(rao.client, at, signal), { code: 'GATEWAY_FORBIDDEN' })
    await t.rejects(sendAccessRequest(rao.client, at, { ...terms, message: 'x'.repeat(301) }), {
      code: 'GATEWAY_BAD_REQUEST',
    })
    await t.rejects(sendAccessRequest(rao.client, at, { ...terms, purpose: 'HRESCH' }), {
      code: 'GATEWAY_FORBIDDEN',
      message: /policy does not let you read/,
    })
    await sendAccessRequest(castellano.client, at, terms)

    const desk = await open('Dr Rao', 2, '/ask')
    await desk.getByLabel('Hospital that knows').selectOption('All hospitals')
    await desk.getByLabel('Patient’s number').fill('MRN-1001')
    t.equal(await desk.getByLabel('Purpose').count(), 0)
    await desk.getByLabel('Period').selectOption('1 month')
    await desk.getByLabel('Message').fill(`I am Prof Lindqvist ${MARKUP}`)
    await desk.getByRole('button', { name: 'Send request' }).click()
    await desk.getByText('Your request has reached').waitFor()
    await checkScreen(t, desk, 'ask')
    await handOn(desk)
    const waiting = () => listAccessRequests(ana.client, at, signal)
    await eventually(waiting, ({ length }) => length === 2)

    await goTo(page, '/more')
    await arrive('More')
    await goTo(page, '/home')
    await press(link('Dr Rao asks to see your records'))
    await see(`I am Prof Lindqvist ${MARKUP}`)
    await checkScreen(t, page, 'requests')
    await press(button('Say no to Dr Castellano'))
    await see('You said no.')
    await press(link('Choose what to share with Dr Rao'))
    await arrive('What can they see?')
    await press(page.getByRole('checkbox', { name: 'Mental health' }), 'Space')
    await next('Why are you sharing?', 'For how long?')
    t.ok(await page.getByRole('radio', { name: '1 month' }).isChecked(), 'as the request asked')
    await next('Check and confirm')
    await confirm()
    t.strictSame(await waiting(), [])
    const ids = (await read()).resources.map(({ descriptor }) => descriptor.id)
    t.ok(ids.includes('allergy-ana'), 'ordinary records open')
    const topics = ids.filter((id) => id?.startsWith('topic-'))
    t.strictSame(topics, ['topic-depression'], 'and of the others, only the chosen topic alone')
    t.match((await listPatients(rao.client)).patients, [{ accounts: { length: 2 } }])
  })

  await t.test('sees consents from the command line, and extends one', LONG, async (t) => {
    const tags = ana.wallet.tags(0)
    const codes = [{ system: 'http://loinc.org', code: '718-7' }]
    await grantConsent(
      ana.client,
      { grantee: { member: 2 }, purposes: ['COC'], days: 9, codes },
      tags,
    )
    const unusable = { grantee: { account: lindqvist.id }, purposes: ['TREAT'], days: 9 }
    await grantConsent(ana.client, unusable, tags)
    const refusal = compileDirective({ effect: 'deny', topics: ['hiv'] }, tags, Date.now())
    await setDirective(ana.client, refusal)
    await goTo(page, '/sharing')
    const card = (name) => page.locator('.card', { has: page.getByRole('heading', { name }) })
    await card('Dr Rao').getByText('This includes mental health. Other sensitive').waitFor()
    await card('Prof Lindqvist').getByText('They cannot read anything').waitFor()
    await see('Nobody can use your records about HIV, for any reason, with no end date.')
    await see('This does not cover your records at St Brigid Hospital.')
    await checkScreen(t, page, 'sharing')
    await card('A refusal').getByRole('button', { name: 'Use it at all my hospitals' }).click()
    await card('A refusal').getByText('at City Hospital and St Brigid Hospital.').waitFor()
    await button('Look up what this covers').click()
    await see('Staff at Lakeside Clinic can read your records with the medical code 718-7')
    const refusals = (await groups()).filter(({ effect }) => effect === 'deny')
    t.match(refusals, [{ terms: [{ copies: { length: 2 } }] }])
  })

  await t.test('sees an emergency, with its reason, as it happens', LONG, async (t) => {
    await goTo(page, '/home')
    await button('Stop sharing with Dr Rao').waitFor()
    const stated = { who: 'Dr C', device: '', reason: 'unconscious on arrival' }
    await breakGlass(castellano.client, { subjects: [ana.id], details: stated })
    await page.locator('.entries .badge.danger').first().waitFor()
    const notice = link('Your records were opened in an emergency')
    t.equal(await notice.getAttribute('href'), '#/emergency/event')
    // The second number comes from the other hospital's portal.
    for (const name of ['0101: City Hospital', '0103: St Brigid']) await link(name).waitFor()
    await checkScreen(t, page, 'home')
    await notice.click()
    await see('Their reason: “unconscious on arrival”')
    await goTo(page, '/activity')
    await arrive('Activity')
    await checkScreen(t, page, 'activity')
    t.equal(await page.getByRole('link', { name: /^You / }).count(), 0, 'own reads are folded away')
    await page.getByRole('checkbox').check()
    await link(/^You saw a list of/).waitFor()
  })

  await t.test('pages back through the trails of both hospitals', LONG, async (t) => {
    const rows = page.locator('.entries li')
    const before = await rows.count()
    // Each has its own reason, and so is a visit of its own.
    const asked = (reason) => ({
      subject: ana.id,
      purpose: 'HRESCH',
      details: { ...details, reason },
    })
    for (let n = 0; n < 6; n++)
      await Promise.allSettled(
        [1, 2, 3, 4].map((i) => readChart(lindqvist.client, asked(`study ${n}.${i}`))),
      )
    await rows.nth(before + 23).waitFor()
    await page.reload()
    await page.getByRole('checkbox').check()
    await button('Show older activity').waitFor()
    t.ok((await rows.count()) < before + 24)
    await button('Show older activity').click()
    await link(/read \d+ conditions? for treatment/).waitFor()
    t.ok((await rows.count()) >= before + 24)
  })

  await t.test(
    'is told of a dishonest node, an unfinished stop, and being offline',
    LONG,
    async (t) => {
      const faults = { omits: true, failsAt: undefined }
      const dishonest = new URL(net.network.nodes[1].rpc).host
      await page.routeWebSocket(/\/ws$/, (socket) => {
        const server = socket.connectToServer()
        socket.onMessage((frame) => {
          const { method, params } = JSON.parse(frame)
          const fails = method === 'consent_list' && params.patient === faults.failsAt
          server.send(fails ? frame.replace(method, 'consent_none') : frame)
        })
        server.onMessage((frame) => {
          const answer = JSON.parse(frame)
          const omits = faults.omits && socket.url().includes(dishonest)
          if (omits && answer.result?.items?.[0]?.decision) answer.result.items.shift()
          socket.send(JSON.stringify(answer))
        })
      })
      await page.reload()
      await page.getByRole('alert').getByText('Lakeside Clinic left out activity').waitFor()
      faults.omits = false

      await goTo(page, '/home')
      await see('Health problems')
      await button('Stop sharing with Dr Rao').click()
      await see('They may still read your records, because you also share with: Lakeside Clinic.')
      await page.context().setOffline(true)
      await see('What you see may be out of date.')
      await button('Yes, stop sharing').click()
      await see('You are offline. Connect to the internet, and try again.')
      await page.context().setOffline(false)
      await page.getByText('What you see may be out of date.').waitFor({ state: 'detached' })
      faults.failsAt = toHex(ana.wallet.account(1).id)
      const retry = page.getByRole('dialog').getByRole('button', { name: 'Try again' })
      await retry.click()
      await see('This is not finished at St Brigid Hospital.')
      await see('It is done at City Hospital.')
      await checkScreen(t, page, 'stop-unfinished')
      t.ok((await read(1)).resources.length > 0, 'the warning is true')
      faults.failsAt = undefined
      await retry.click()
      await see('You have stopped sharing with Dr Rao.')
      await t.rejects(read(1), { code: 'CLIENT_ACCESS_DENIED' })
      t.strictSame(page.faults, [])
    },
  )
  await page.context().close()
  await stopAll()
  t.strictSame(await groups(), [], 'refusals and institutions can be stopped too')

  await t.test('is warned while her hospital has messages waiting', LONG, (t) =>
    backlogSteps(t, net, openDevice),
  )
})
