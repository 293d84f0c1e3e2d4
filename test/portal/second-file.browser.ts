// A patient learns of a merge, takes the other account into her wallet, and signs her choices for it.
import { randomInt } from 'node:crypto'
import t from 'tap'
import { listErasures, mergeAccounts, mergedAccounts } from '../../client/index.ts'
import { createInvitation } from '../../main/sdk/portal.ts'
import { fromHex } from '../../primitives/bytes.ts'
import {
  checkScreen,
  goTo,
  handOn,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  identify,
  joinWithPasskey,
  press,
} from '../helpers/clients/portal-join.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { eventually } from '../helpers/dev.ts'

t.setTimeout(0)
const BORN = '1977-09-30'

t.test('a second file', { timeout: 600_000 }, async (t) => {
  const net = await startSampleNetwork(t, { members: 2 })
  const { client } = net.institution()
  const { portal } = net.gateway()
  const invite = (known) =>
    createInvitation(
      client,
      { member: 1, portal },
      { kind: 'patient', name: 'Ida Brandt', birthDate: BORN, ...known },
    )
  const register = () =>
    invite({ identifier: { system: 'urn:example:mrn', value: `M-${randomInt(1e9)}` } })
  const first = await register()
  const second = await register()
  const [from, into] = [first, second].map(({ account }) => fromHex(account))
  const open = await startBrowser(t)
  const page = await open(portal)
  await addPasskeyDevice(page)
  await joinWithPasskey(page, first.link, BORN)

  await mergeAccounts(client, { from, into })
  await goTo(page, '/home')
  const notice = page.getByRole('link', { name: 'news about a second file' })
  await notice.click()
  await see(page, 'Your hospital joined your file')
  await see(page, 'Your sharing does not cover it')
  await checkScreen(t, page, 'second-file')
  await goTo(page, '/home')
  await page.getByRole('heading', { name: 'Contact your hospital' }).waitFor()
  await page.waitForFunction(() => !document.querySelector('.loading'))
  t.equal(await notice.count(), 0, 'the notice counts as seen, since Sharing has shown it')

  const next = await invite({ account: first.account })
  t.equal(next.account, second.account, 'a new invitation is for the account that she lacks')
  await page.goto(next.link)
  await identify(page, BORN)
  await press(page, 'Yes, add it')
  await see(page, 'is now part of your account')
  await goTo(page, '/sharing')
  await press(page, 'Use my choices for all files')
  await see(page, 'Your choices now cover these files')
  await checkScreen(t, page, 'both-files')
  t.same((await mergedAccounts(client, from)).accounts, [into, from])
  await goTo(page, '/activity')
  await see(page, 'Your hospital joined your file')

  const third = fromHex((await register()).account)
  await mergeAccounts(client, { from: third, into })
  const countErasures = async (subject) => (await listErasures(client, { subject })).length
  await goTo(page, '/erase')
  await page.getByRole('button', { name: 'Erase everything' }).first().click()
  await page.getByLabel('Type ERASE').fill('ERASE')
  await press(page, 'Erase for good')
  await see(page, 'Until then, nobody can open it.')
  t.same(await Promise.all([from, into, third].map(countErasures)), [1, 1, 0])
  await handOn(page)

  const { door } = net.institution()
  await eventually(
    () => door.erasureReviews({}),
    (all) => all.length > 0,
  )
  const office = await open(portal)
  await signInAs(office, 'Kim Adler', '/invite')
  await press(office, 'Same person')
  await checkScreen(t, office, 'erasure-review')
  await press(office, 'Erase chart')
  await see(office, 'The erasure has begun.')
  t.equal(await countErasures(third), 1)
  await handOn(office)
})
