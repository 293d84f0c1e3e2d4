// A second gateway's write path, in this process, where its calls can be counted.
import { join } from 'node:path'
import { withTransport } from '../../../client/create-client.ts'
import { callerOf } from '../../../gateway/auth/caller.ts'
import { profileOf } from '../../../gateway/auth/tokens.ts'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { ChartWriteQueue } from '../../../gateway/fhir/write/chart-write-queue.ts'
import { chartLock } from '../../../gateway/core/locks.ts'
import { transact } from '../../../gateway/fhir/write/transact.ts'
import { parseWrite } from '../../../gateway/fhir/write/parse/parse-write.ts'
import { createListener } from '../../../gateway/core/listener.ts'
import { OwnNode } from '../../../gateway/core/own-node.ts'
import { refusalOf } from '../../../gateway/core/refusal.ts'
import { gatewayKeyOf } from '../../../gateway/database/key.ts'
import { sendRefusal } from '../../../gateway/fhir/http.ts'
import { serveWrites } from '../../../gateway/fhir/write/http/routes.ts'
import { readText } from '../../../host/yaml.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'

export function createCountedGateway(t, { net, hospital }) {
  const cost = { calls: 0, transactions: 0, rows: 0, custodian: 0 }
  const methods = []
  /** The custodian's requests as they leave, and the node's calls as they return. */
  const steps = []
  const counted = (transport) => ({
    name: transport.name,
    nodes: () => transport.nodes().map(counted),
    bytes: (...args) => {
      cost.calls++
      return transport.bytes(...args)
    },
    async request(method, ...rest) {
      const answer = await transport.request(method, ...rest)
      cost.calls++
      if (method === 'tx_send' || method === 'chart_commit') cost.transactions++
      methods.push(method)
      steps.push(method)
      for (const chart of answer.charts ?? []) cost.rows += chart?.rows.length ?? 0
      if (method === 'chart_changes') cost.rows += answer.rows.length
      return answer
    },
  })
  const client = withTransport(hospital.client, counted(hospital.client.transport))
  const door = new Proxy(hospital.door, {
    get:
      (target, name) =>
      (...args) => {
        cost.custodian++
        steps.push(name)
        return target[name](...args)
      },
  })
  const rpc = hospital.client.transport.nodes()[0].name
  const context = new GatewayContext(
    { ...loadGatewayConfig(net.gateway(1).config), dataDir: testDirectory(t) },
    {
      institution: { ...hospital, client, custodian: door, door },
      rpc,
      masterKey: new Uint8Array(32),
      logger: console,
    },
  )
  context.service(OwnNode)

  async function writeHere(resource, { who = 'Ward', ifMatch } = {}) {
    const caller = {
      client,
      scopes: new Scopes('system/*.cu'),
      details: { who },
      grant: { profile: { id: who } },
    }
    const request =
      resource.id === undefined
        ? { method: 'POST', url: 'Observation' }
        : { method: 'PUT', url: `Observation/${resource.id}`, ifMatch }
    const write = parseWrite(caller, request, resource, [])
    const [outcome] = await transact(context, caller, [write], { isAtomic: true })
    return outcome.written ?? outcome.refusal
  }

  /** Holds the chart's lock until all writes wait for it. */
  async function together(t, { id }, start) {
    const joins = t.capture(
      context.service(ChartWriteQueue),
      'submit',
      ChartWriteQueue.prototype.submit,
    )
    const writes = await context.locks.run(chartLock(id), async () => {
      const started = start().map((write) => write.catch((error) => error))
      await eventually(async () => joins.calls.length === started.length, Boolean)
      return started
    })
    joins.restore()
    return Promise.all(writes)
  }

  /** The write routes of the first gateway, with its callers, and without background work. */
  async function countedRoutes(t) {
    const { config: path, fhir, token } = net.gateway(1)
    const config = loadGatewayConfig(path)
    const masterKey = await gatewayKeyOf(
      config,
      readText(join(net.folderOf(1), 'passphrase')).trim(),
    )
    const institution = {
      ...hospital,
      custodian: door,
      door,
      client: withTransport(client, client.transport),
    }
    const own = new GatewayContext(config, { institution, rpc, masterKey, logger: console })
    own.every = () => {}
    const app = createListener(config, config.fhir)
    t.teardown(() => app.close())
    app.addContentTypeParser('*', { parseAs: 'buffer' }, (_, body, done) => done(null, body))
    app.setErrorHandler((error, _, reply) => sendRefusal(reply, refusalOf(error, console)))
    await serveWrites(app, own, {})
    const headers = {
      host: new URL(fhir).host,
      authorization: `Bearer ${token}`,
      'content-type': 'application/fhir+json',
    }
    const caller = await callerOf(own, { profile: profileOf(config.clients[0]), scope: '' })
    const post = (resource) =>
      app.inject({
        method: 'POST',
        url: '/fhir/Observation',
        headers,
        body: JSON.stringify(resource),
      })
    return { own, post, grant: caller.grant, account: caller.client.signer().id }
  }

  return { cost, methods, steps, client, writeHere, together, countedRoutes }
}
