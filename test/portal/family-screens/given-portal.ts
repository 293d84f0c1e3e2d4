// Shows the whole portal in Chromium with no network. The test gives the SDK's answers, and learns
// what the screens have asked.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { exportWallet, toHex } from '../../../client/index.ts'
import { contentPolicy } from '../../../gateway/portal/pages.ts'
import {
  checkIn,
  checkScreen,
  goTo,
  PHONE,
  see,
  startBrowser,
} from '../../helpers/clients/browser.ts'
import { addPasskeyDevice } from '../../helpers/clients/portal-join.ts'
import { eventually } from '../../helpers/dev.ts'
import { bundlePortal } from './bundles.ts'
import { openChannel } from './channel.js'
import { CHAIN, QUIET_ANSWERS } from './people.ts'

const TYPES = { js: 'text/javascript', css: 'text/css', svg: 'image/svg+xml' }

class Refusal extends Error {}

/** An answer that rejects with this code. */
export const refusal = (code, details) => () => {
  throw Object.assign(new Refusal(code), { code, details })
}

async function serve(t) {
  const files = await bundlePortal()
  const server = createServer(({ url }, reply) => {
    reply.statusCode = files.has(url) ? 200 : 404
    reply.setHeader('content-security-policy', contentPolicy([]))
    reply.setHeader('cache-control', 'max-age=3600')
    reply.setHeader('content-type', TYPES[url.split('.').at(-1)] ?? 'text/html')
    reply.end(files.get(url))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  // A passkey needs a name, and not an address.
  const origin = `http://localhost:${server.address().port}`
  const institutions = ['City Hospital', 'Lakeside Clinic'].map((name, at) => ({
    member: at + 1,
    name,
    node: origin,
    portal: `${origin}/en`,
  }))
  const contact = { phone: '+1 202 555 0101' }
  const settings = { chain: toHex(CHAIN), member: 1, institutions, contact, childPrivacyAge: 12 }
  for (const language of ['en', 'es'])
    files.set(`/${language}/settings.json`, JSON.stringify({ ...settings, hasSamples: true }))
  files.set('/en/samples', '[]').set('/es/samples', '[]')
  return origin
}

export async function startGivenPortal(t) {
  const origin = await serve(t)
  const openDevice = await startBrowser(t)
  const pages = {}
  /** A name stays here, so that a late call of an earlier scene never runs the real function. */
  const names = new Set()
  let scene

  async function openPage(language) {
    const page = await openDevice(`${origin}/${language}/`, PHONE, { timezoneId: 'Asia/Tokyo' })
    const channel = openChannel((id, args) =>
      page.evaluate((call) => window.callPage(...call), [id, channel.pack(args)]),
    )
    await page.exposeFunction('askTest', async (name, packed) => {
      const { answers, calls } = scene
      const args = channel.unpack(packed)
      calls.push({ name, args })
      const isGiven = typeof name === 'number' || name in answers
      if (!isGiven) scene.unanswered.add(name)
      const given = typeof name === 'number' ? channel.functionOf(name) : answers[name]
      try {
        if (!isGiven) refusal('RPC_INTERNAL')()
        return { value: channel.pack(typeof given === 'function' ? await given(...args) : given) }
      } catch (error) {
        if (!(error instanceof Refusal)) throw error
        return { refusal: { code: error.code, message: error.message, details: error.details } }
      }
    })
    await addPasskeyDevice(page)
    return page
  }

  /** Changes some answers. Each is a value, or a function of the call's arguments. */
  async function answer(changes) {
    Object.assign(scene.answers, changes)
    for (const name of Object.keys(scene.answers)) names.add(name)
    await scene.page.evaluate((all) => void (window.answered = new Set(all)), [...names])
  }

  /**
   * Opens the screen at `path` for a person of people.ts, or for a visitor without one. A person
   * with a `ward` acts for her. `keepsStorage` keeps what the device has stored, as a lock does.
   */
  async function show(person, path, answers = {}, { language = 'en', keepsStorage = false } = {}) {
    await scene?.page.evaluate(() => window.closePortal())
    const page = (pages[language] ??= await openPage(language))
    // Only a new page forgets which wallet a visitor has opened.
    if (person === undefined) await page.reload()
    await page.waitForFunction(() => window.openPortal)
    const all = { ...QUIET_ANSWERS, ...person?.answers }
    scene = { page, answers: all, calls: [], unanswered: scene?.unanswered ?? new Set() }
    await answer(answers)
    const { name, wallet, keyring, ward } = person ?? {}
    const given = person && { name, wallet: exportWallet(wallet), keyring }
    await page.evaluate((options) => window.openPortal(options), { person: given, keepsStorage })
    if (person !== undefined) await page.locator('.with-menu').waitFor()
    if (ward !== undefined) await page.locator('.switch').getByRole('button').waitFor()
    if (ward !== undefined) await page.locator('nav a[href="#/records"]').waitFor()
    await goTo(page, path)
    return page
  }

  const callsOf = (name) => scene.calls.filter((each) => each.name === name).map(({ args }) => args)

  /** Waits until this scene has called the function. Returns the arguments of its last call. */
  const asked = async (name) =>
    (
      await eventually(
        async () => callsOf(name),
        ({ length }) => length > 0,
      )
    ).at(-1)

  /** Shows a screen in each language of `words`, finds them there, and checks it. English comes last. */
  async function check(t, name, words, ...shown) {
    const [person, path, answers] = shown
    for (const language of ['es', 'en'].filter((each) => each in words)) {
      const page = await show(person, path, answers, { language })
      for (const each of [words[language]].flat()) await see(page, each)
      const checkIt = 'en' in words ? checkIn(language) : checkScreen
      await checkIt(t, page, language === 'en' ? name : `${name}-${language}`)
    }
    return scene.page
  }

  /** Tells every screen that watches for notices that one has arrived. */
  async function announceNotice() {
    await asked('watchNotices')
    for (const [, { onEvent }] of callsOf('watchNotices')) await onEvent()
  }

  /** Runs a case. If it fails, this tells what the page shows and which calls had no answer. */
  async function play(t, work) {
    scene?.unanswered.clear()
    t.teardown(() => {
      if (!t.passing()) console.error('These calls had no answer:', [...scene.unanswered])
    })
    await work(t, { show, answer, asked, callsOf, check, announceNotice })
    t.strictSame(
      Object.values(pages).flatMap(({ faults }) => faults.splice(0)),
      [],
    )
  }

  return play
}
