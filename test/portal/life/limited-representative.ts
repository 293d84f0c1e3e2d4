// A patient shares her HIV records, and her carer at the level of ordinary records learns nothing of it.
import * as emergency from '../../../client/emergency/index.ts'
import { appointRepresentative as appoint, fetchTagKey } from '../../../client/family/index.ts'
import { fromHex, toHex } from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey, press } from '../../helpers/clients/portal-join.ts'
import { newPerson } from '../apps/scene.ts'
import { appointRepresentative, switchTo } from './switch-steps.ts'

const HER = {
  name: 'Hana Lindgren',
  birthDate: '1955-04-12',
  identifier: { system: 'urn:example:mrn', value: 'MRN-5512' },
}
const MESSAGE = 'For your visit on Tuesday'
const { signal } = new AbortController()

const shownOn = (page) => page.locator('main').innerText()

export async function hideAboveLevel(t, { net, openDevice }) {
  const at = { member: 1, portal: net.gateway(1).portal }
  const rao = await net.person('rao')
  await throughTheSdk(t, net, at, rao)
  await onTheScreens(t, { net, openDevice }, at, rao)
}

async function throughTheSdk(t, net, at, rao) {
  const [her, him] = await Promise.all([1, 1].map((member) => newPerson(net, 'patient', [member])))
  const subject = her.client.signer().id
  await appoint(her.client, { representative: him.client.signer().id, level: 'N' })
  const tagKey = await fetchTagKey(him.client, { subject })
  him.wallet.wards.set({ label: 'Hana', account: subject, member: 1, relation: 0, tagKey })
  const forHer = { ...him, wards: [{ subject, member: 1, relation: 0 }] }
  const until = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10)
  const grantee = { account: rao.client.signer().id }
  const plain = { grantee, types: undefined, withUnsorted: false, purpose: 'TREAT', until }
  const saving = { holder: undefined, saveWallet: async () => {} }
  const save = async (sharer, topics) => {
    const [{ error }] = await sdk.saveSharing(sharer, { ...plain, topics }, saving)
    t.error(error)
  }
  const listed = async (sharer) =>
    (await sdk.listSharing(sharer)).groups.flatMap(({ terms }) =>
      terms.map(({ choices, copies }) => [choices.topics, copies[0].consent.version]),
    )

  await save(her, ['hiv'])
  t.same(await listed(forHer), [])
  await save(forHer, ['genetics'])
  t.same(await listed(forHer), [[[], 1]], 'his rules name nothing above his level')
  await sdk.stopSharing(forHer, (await sdk.listSharing(forHer)).groups[0])
  t.same(await listed(forHer), [])
  t.same(await listed(her), [[['hiv'], 1]], 'what he saved and stopped has left hers as it was')

  const [stale] = (await sdk.listSharing(her)).groups
  await sdk.stopSharing(her, stale)
  t.match(await sdk.extendSharing(her, stale.terms[0], saving), [
    { error: { code: 'CLIENT_CONSENT_INVALID' } },
  ])
  t.same(await listed(her), [], 'extending an outdated list gives no stopped sharing back')

  await emergency.setEmergencyChoices(her.client, { level: 'V', currentAllowed: true })
  t.same(
    await emergency.setEmergencyChoices(him.client, { optedOut: true }, { patient: subject }),
    {
      optedOut: true,
      level: 'N',
      currentAllowed: true,
      isPartial: true,
      others: [],
    },
  )
  t.same(await sdk.listPaperSteps(him.client, subject), [])
  t.same(await sdk.listAccessRequests(him.client, at, signal, subject), [])
  await sdk.closeAccessRequest(him.client, at, {
    id: 'any',
    declined: true,
    subject: toHex(subject),
  })
}

async function share(page, topic) {
  await goTo(page, '/sharing/new')
  await page.getByRole('searchbox').fill('rao')
  await page.getByRole('button', { name: 'Dr Rao' }).click()
  if (topic !== undefined) await page.getByRole('checkbox', { name: topic }).check()
  for (const step of [2, 3, 4]) {
    await see(page, new RegExp(`(?:Step|Paso) ${step} `))
    await press(page, /^(?:Next|Siguiente)$/)
  }
  await page
    .getByRole('button', { name: /^(?:Confirm and share|Confirmar y compartir)$/ })
    .waitFor()
}

const WORDS = {
  en: {
    nothing: 'There is no sharing that you may see',
    note: 'This list shows only what your level of access allows',
    requests: 'There are no requests that you may see',
    activity: 'through a sharing that you can see',
    save: 'it stays in force too',
    confirm: 'Confirm and share',
    shared: 'records are shared',
    stop: 'Stop sharing with Dr Rao',
    yes: 'Yes, stop sharing',
    stopped: 'You have stopped this sharing with Dr Rao',
    goesOn: 'If there is a sharing above your level, it goes on',
    close: 'Close',
  },
  es: {
    nothing: 'No hay nada compartido que usted pueda ver',
    note: 'Esta lista muestra solo lo que permite su nivel',
    requests: 'No hay solicitudes que usted pueda ver',
    activity: 'mediante algo compartido que usted puede ver',
    save: 'también sigue vigente',
    confirm: 'Confirmar y compartir',
    shared: 'están compartidos',
    stop: 'Dejar de compartir con Dr Rao',
    yes: 'Sí, dejar de compartir',
    stopped: 'Ha dejado de compartir esto con Dr Rao',
    goesOn: 'eso continúa',
    close: 'Cerrar',
  },
}

async function visitAsCarer(t, page, language) {
  const words = WORDS[language]
  for (const [path, name, expected] of [
    ['/home', 'home', [words.nothing, words.note]],
    ['/sharing', 'sharing', [words.nothing, words.note]],
    ['/home/requests', 'requests', [words.requests]],
    ['/activity', 'activity', [words.activity]],
  ]) {
    await goTo(page, path)
    for (const each of expected) await see(page, each)
    await checkScreen(t, page, `limited-${name}-${language}`)
    t.notMatch(await shownOn(page), /HIV|VIH|Rao|Tuesday|could not|no pudimos/i, path)
  }
  await share(page)
  await see(page, words.save)
  await checkScreen(t, page, `limited-review-${language}`)
  await press(page, words.confirm)
  await see(page, words.shared)
  await goTo(page, '/sharing')
  await press(page, words.stop)
  await press(page, words.yes)
  await Promise.all([see(page, words.stopped), see(page, words.goesOn)])
  await checkScreen(t, page, `limited-stop-${language}`)
  await press(page, words.close)
}

/** The page that marks the steps of an emergency as seen shows each. The carer reads Spanish by now. */
async function showBothSteps(t, page, { client }, subject) {
  const input = { subjects: [subject], details: { who: 'Dr Rao', device: '', reason: 'a fall' } }
  await emergency.breakGlass(client, input)
  await emergency.extendBreakGlass(client, input)
  await goTo(page, '/home')
  await page.getByRole('link', { name: 'Se abrieron los registros de' }).click()
  await see(page, 'pidió el resto de los registros')
  await checkScreen(t, page, 'limited-emergency')
}

async function onTheScreens(t, { net, openDevice }, at, rao) {
  const invitee = { kind: 'patient', ...HER }
  const { link, account } = await sdk.createInvitation(net.institution(1).client, at, invitee)
  const [hana, paul] = await Promise.all([openDevice(at.portal), openDevice(at.portal)])
  await addPasskeyDevice(hana)
  await joinWithPasskey(hana, link, HER.birthDate)
  await share(hana, 'HIV')
  await press(hana, 'Confirm and share')
  await see(hana, 'records are shared')
  await appointRepresentative(hana, paul, 'Paul Lindgren', 'Ordinary records only')
  const terms = { identifier: HER.identifier, purpose: 'TREAT', days: 7, message: MESSAGE }
  await sdk.sendAccessRequest(rao.client, at, terms)
  await goTo(hana, '/home/requests')
  await see(hana, MESSAGE)
  await switchTo(paul, HER.name)

  await visitAsCarer(t, paul, 'en')
  await goTo(paul, '/account')
  await press(paul, 'Español')
  await paul.getByRole('button', { name: /^Desbloquear/ }).click()
  await paul.getByRole('navigation').waitFor()
  await goTo(paul, '/helping')
  await switchTo(paul, HER.name)
  await visitAsCarer(t, paul, 'es')
  await goTo(hana, '/sharing')
  await see(hana, /Dr Rao can read .*HIV/)
  await see(hana, 'Paul Lindgren stopped a sharing for you.')
  await checkScreen(t, hana, 'sharing-changed')

  const desk = await openDevice(net.gateway(2).portal, DESKTOP)
  await signInAs(desk, 'Dr Rao', '/ask')
  await see(desk, 'such as the parent of a teenager, sees no request')
  await checkScreen(t, desk, 'limited-ask')
  await showBothSteps(t, paul, rao, fromHex(account))
  await handOn(hana)
}
