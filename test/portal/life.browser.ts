// One whole life in Chromium against a real network, which shows that the parts are connected. Its
// variants are in life-variants.long.test.ts, and their screens in family-screens.browser.ts.
import t from 'tap'
import { startBrowser } from '../helpers/clients/browser.ts'
import { startOwnNetwork } from '../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'
import { startSmtp } from '../outside/smtp.ts'
import { playOneLife } from './life/one-life.ts'

t.setTimeout(0)
const net = await startOwnNetwork(t, { members: 2, hosts: new ServiceHosts([]) })
const smtp = await startSmtp(t)
await net.reopenGateway(1, { mail: smtp.settings })

await t.test('one life', { timeout: 900_000 }, async (t) => {
  await playOneLife(t, { net, smtp, openDevice: await startBrowser(t) })
})
