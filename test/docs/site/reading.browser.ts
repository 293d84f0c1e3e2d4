// A reader searches and browses the manual in Chromium, from `stele docs` and from a gateway.
import t from 'tap'
import { serveManual } from '../../../cli/support/manual-server.ts'
import { checkScreen, DESKTOP, PHONE, startBrowser } from '../../helpers/clients/browser.ts'
import { listenWithGuides } from './served.ts'

t.setTimeout(0)

const stopping = new AbortController()
t.teardown(() => stopping.abort())
const site = await serveManual({ port: 0, signal: stopping.signal })

/** Opens a page, and notes each request that fails or leaves its origin in `page.faults`. */
async function openWatched(t, url, viewport) {
  const { origin } = new URL(url)
  const page = await (await startBrowser(t))('about:blank', viewport, {})
  page.context().on('request', (request) => {
    if (new URL(request.url()).origin !== origin) page.faults.push(request.url())
  })
  page.context().on('response', (response) => {
    if (response.status() >= 400) page.faults.push(response.url())
  })
  await page.goto(url)
  return page
}

/** Types a query, and returns the addresses of the hits within the site. */
async function search(page, query) {
  await page.getByRole('searchbox').fill(query)
  await page.getByRole('status').getByText(`“${query}”`).waitFor()
  const links = await page.locator('.results a').evaluateAll((all) => all.map(({ href }) => href))
  return links.map((link) => link.slice(site.length + 1))
}

const pagesOf = (hits) => hits.map((hit) => hit.split('#')[0])

await t.test('the right page is among the first three hits', { timeout: 300_000 }, async (t) => {
  const page = await openWatched(t, `${site}/reference/spec/bytes.html`, DESKTOP)
  for (const [query, wanted] of Object.entries({
    'restore a backup': 'operators/backup.html',
    'lost phone': 'patients/join.html',
    'HL7 feed': 'integrators/hl7v2-feed.html',
    'How do I stop sharing my records?': 'patients/share.html',
    'delete my data': 'patients/erase.html',
    'forgot password': 'patients/join.html',
    'stele health': 'operators/monitoring.html',
    'break the glass': 'clinicians/emergency.html',
    'merge duplicate patients': 'staff/merging.html',
    deidentification: 'researchers/deidentification.html',
    'Patient/$everything': 'integrators/fhir-api.html',
  })) {
    const first = pagesOf(await search(page, query)).slice(0, 3)
    t.ok(first.includes(wanted), `${query}: ${first}`)
  }
  for (const code of ['CLIENT_UNREACHABLE', 'NO_LEADER', 'backup_damaged'])
    t.equal((await search(page, code))[0], `errors.html#${code.toLowerCase()}`)
  t.equal((await search(page, 'tx_send'))[0], 'reference/rpc.html#tx_send')
  await page.getByRole('searchbox').press('Enter')
  await page.locator('.results li:first-child a:focus').waitFor()
  t.strictSame(await search(page, 'zzqqxx'), [], 'a word that no page has finds nothing')

  const backups = pagesOf(await search(page, 'backups'))
  t.equal(backups[0], 'operators/backup.html', 'a guide comes first')
  t.ok(backups.includes('reference/operations/backups.html'), 'and its reference follows')

  const isDecision = (hit) => hit.startsWith('contributors/adr/')
  t.strictSame((await search(page, 'roundest')).filter(isDecision), [])
  await page.getByLabel('Include decision records').check()
  await t.resolves(page.locator('.results a[href*="/adr/0004-"]').waitFor())
  t.strictSame(page.faults, [])
})

await t.test('the keyboard leads from the box to a hit', { timeout: 300_000 }, async (t) => {
  const page = await openWatched(t, site, PHONE)
  const shown = (await search(page, 'consent')).length
  await page.getByRole('button', { name: 'Show more' }).click()
  await page.locator('.results a:focus').waitFor()
  t.equal(await page.locator('.results a').count(), 2 * shown)
  await checkScreen(t, page, 'manual-search')
  await search(page, 'NO_QUORUM')
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('Enter')
  await page.waitForURL(`${site}/errors.html#no_quorum`)
  const row = await page.locator('tr:has(:target) td').last().boundingBox()
  t.ok(row.y >= 0 && row.x + row.width <= PHONE.width, "the code's meaning is in view")
})

await t.test('each kind of page is accessible', { timeout: 300_000 }, async (t) => {
  const page = await openWatched(t, site, PHONE)
  for (const name of [
    'index',
    'quick-start',
    'operators/backup',
    'reference/sizing',
    'contributors/architecture',
    'repository/index',
  ]) {
    await page.goto(`${site}/${name}.html`)
    await checkScreen(t, page, `manual-${name.replace('/', '-')}`)
  }
})

await t.test("a gateway's guides work without scripts", { timeout: 300_000 }, async (t) => {
  const origin = await listenWithGuides(t)
  const page = await openWatched(t, `${origin}/docs/patients/join.html`, PHONE)
  t.equal(await page.locator('script, input').count(), 0)
  await page.getByRole('link', { name: 'Menu', exact: true }).click()
  const link = page.locator('#site-menu a[href="share.html"]')
  t.ok((await link.boundingBox()).y < PHONE.height, 'the menu is in view')
  await link.click()
  await page.waitForURL(`${origin}/docs/patients/share.html`)
  await checkScreen(t, page, 'manual-guide')
})
