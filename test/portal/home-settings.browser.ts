// What Home says of a hospital's contact and of the network's consent rule, in Chromium with no network.
import { join } from 'node:path'
import { build } from 'esbuild'
import t from 'tap'
import { PHONE, startBrowser } from '../helpers/clients/browser.ts'

const PORTAL = join(import.meta.dirname, '../../portal')
const ENTRY = `
import { render } from 'preact'
import { SteleError } from '../primitives/error.ts'
import { PortalContext } from './app/session.ts'
import { HospitalContacts } from './home/contacts.tsx'
import { ConsentRule } from './sharing/consent-rule.tsx'

window.show = ({ contact, implicit, code }) => {
  const client = {
    async policy() {
      if (code) throw new SteleError({ code, message: 'no policy' })
      return { implicit }
    },
  }
  const network = {
    settings: { member: 1, contact },
    institution: (member) => ({ member, name: 'City Hospital' }),
  }
  const main = document.querySelector('main')
  render(null, main)
  render(
    <PortalContext.Provider value={{ network, session: { patientAccounts: [{ member: 1, client }] } }}>
      <div id="contact"><HospitalContacts /></div>
      <div id="rule"><ConsentRule /></div>
    </PortalContext.Provider>,
    main,
  )
}`

/** Gives the consent rule the policy of the page's client. On a network, each would need a vote. */
const givenPolicy = {
  name: 'given-policy',
  setup(bundler) {
    bundler.onResolve({ filter: /^stele$/ }, ({ importer }) =>
      importer.endsWith('consent-rule.tsx') ? { path: 'policy', namespace: 'given' } : undefined,
    )
    bundler.onLoad({ filter: /^policy$/, namespace: 'given' }, () => ({
      contents: 'export const getPolicy = (client) => client.policy()',
    }))
  },
}

t.setTimeout(0)
const { outputFiles } = await build({
  stdin: { contents: ENTRY, loader: 'tsx', resolveDir: PORTAL },
  bundle: true,
  write: false,
  outdir: 'out',
  format: 'esm',
  conditions: ['stele-source'],
  external: ['*?worker&url'],
  jsx: 'automatic',
  jsxImportSource: 'preact',
  plugins: [givenPolicy],
  logLevel: 'error',
})
const openDevice = await startBrowser(t)
const page = await openDevice('about:blank', PHONE)
const body = '<!doctype html><html lang="en"><title>Home</title><main></main>'
await page.route('**', (route) => route.fulfill({ contentType: 'text/html', body }))
await page.goto('http://localhost/')
const script = outputFiles.find(({ path }) => path.endsWith('.js'))
await page.addScriptTag({ content: script.text, type: 'module' })
await page.waitForFunction(() => window.show)
const show = (given) => page.evaluate((each) => window.show(each), given)

t.test('without a contact, she is referred to a letter or the front desk', async (t) => {
  const links = page.locator('#contact a')
  for (const contact of [undefined, {}]) {
    await show({ contact, implicit: 'deny' })
    t.match(await page.locator('#contact .muted').innerText(), /no number here.*front desk/)
    t.equal(await links.count(), 0)
  }
  await show({ contact: { url: 'https://city.example/patients' }, implicit: 'deny' })
  t.equal(await links.getAttribute('href'), 'https://city.example/patients')
  t.notMatch(await page.locator('#contact').innerText(), /no number here/)
})

t.test('the consent rule is that of the network', async (t) => {
  const NEEDS_CONSENT = /^A doctor needs your consent/
  for (const [given, words] of [
    [{ implicit: 'deny' }, NEEDS_CONSENT],
    [{ implicit: 'break-glass-only' }, NEEDS_CONSENT],
    [{ implicit: 'basic-normal' }, /^Care staff at any hospital .* for your care/],
    [{ implicit: 'all-normal' }, /^The staff and systems of any hospital .* for any reason/],
    [{ code: 'UPGRADE_VOTE_MISSING' }, NEEDS_CONSENT],
    [{ code: 'NO_LEADER' }, /^We could not check whether doctors need consent/],
  ]) {
    await show(given)
    t.match(await page.locator('#rule p').innerText(), words, JSON.stringify(given))
  }
})
