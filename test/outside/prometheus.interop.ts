// A real Prometheus scrapes three node processes, a custodian and a gateway, with the shipped rules.
import { spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { examine } from '../../cli/commands/doctor/examine.ts'
import { configureGateways } from '../../cli/demo/sample-gateways.ts'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { startChild } from '../../cli/devnet/children.ts'
import { startDevNetwork, MEMBER_NAMES } from '../../cli/devnet/dev-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { allReady } from '../../cli/devnet/ready.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { gatewayKeyOf } from '../../gateway/gateway.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { callRpc, eventually } from '../helpers/dev.ts'
import { storeFirstPack } from '../helpers/scenes/first-pack.ts'
import { OPS, queries, readOps, rules } from '../helpers/checks/monitoring-files.ts'
import { installPrometheus } from './prometheus.ts'

t.setTimeout(0)
const SLOW = { timeout: 600_000 }
const PROVOKED = ['SteleClockWrong', 'SteleTooFewShareHolders', 'SteleNoLeader']
/** These series appear with the first copy to another member and the first damaged blob. */
const ONLY_AFTER_EVENTS = /stele_vault_(?:copies|damage)_total/
const bin = await installPrometheus()

function promtool(t, args, input) {
  const options = { input, encoding: 'utf8' }
  const { status, stdout, stderr } = spawnSync(join(bin, 'promtool'), args, options)
  t.equal(status, 0, `promtool ${args.slice(0, 2).join(' ')}`, { stdout, stderr })
}

t.test('promtool accepts the configuration and the rules, and their unit tests pass', SLOW, (t) => {
  promtool(t, ['check', 'config', join(OPS, 'prometheus/prometheus.yaml')])
  promtool(t, ['check', 'rules', join(OPS, 'alerts.yaml')])
  promtool(t, ['test', 'rules', join(OPS, 'prometheus/alerts.test.yaml')])
  t.end()
})

/** Every listener wants the token in `token`. `running` collects what must be stopped. */
async function startNetwork(directory, running) {
  const folders = MEMBER_NAMES.slice(0, 3).map((name) => join(directory, name))
  const [own] = folders
  writeFileSync(join(directory, 'token'), randomBytes(24).toString('hex'))
  process.env['STELE_NODE_FLAGS'] +=
    ` --import=${import.meta.resolve('../helpers/time/shifted-clock.ts')}`
  const network = await startDevNetwork({
    nodes: 3,
    directory,
    tied: true,
    async beforeStart() {
      await configureGateways(folders, undefined)
      await setYamlValue(join(own, 'custodian.yaml'), ['statusTokenFile'], '../token')
      for (const folder of folders)
        await setYamlValue(join(folder, 'config.yaml'), ['statusTokenFile'], '../token')
    },
  })
  running.push(network)
  await allReady(network.nodes, SLOW.timeout)
  const custodian = await startCustodian(own)
  running.push(custodian)
  const passphrase = readFileSync(join(own, 'passphrase'), 'utf8').trim()
  const config = loadCustodianConfig(join(own, 'custodian.yaml'))
  const hospital = await openInstitution(config, passphrase)
  await storeFirstPack(hospital).finally(() => hospital.close())
  // The portal would need its build.
  const path = join(own, 'fhir.yaml')
  const { portal: _, ...rest } = loadGatewayConfig(join(own, 'gateway.yaml'))
  writeFileSync(path, JSON.stringify(rest))
  await gatewayKeyOf(loadGatewayConfig(path), passphrase, KEYSTORE_TEST_COST)
  const gateway = await startChild('gateway', ['gateway', '--config', path, '--json'], own)
  running.push(gateway)
  await fetch(`${gateway.ready.fhir}/Patient`)
  return { nodes: network.nodes, custodian, gateway }
}

/** The shipped files with other targets, and seconds in place of their waiting times. */
async function startPrometheus(directory, urls, running) {
  const scaled = rules.map((rule) => ({ ...rule, ...(rule.for && { for: '2s' }) }))
  const write = (name, value) => writeFileSync(join(directory, name), JSON.stringify(value))
  write('rules.yaml', { groups: [{ name: 'stele', rules: scaled }] })
  write('prometheus.yaml', {
    global: { scrape_interval: '2s', evaluation_interval: '1s' },
    rule_files: ['rules.yaml'],
    scrape_configs: readOps('prometheus/prometheus.yaml').scrape_configs.map((job) => ({
      ...job,
      authorization: { credentials_file: 'token' },
      static_configs: [{ targets: urls[job.job_name].map((url) => new URL(url).host) }],
    })),
  })
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const args = ['--config.file=prometheus.yaml', '--storage.tsdb.path=tsdb', '--log.level=error']
  const child = spawn(join(bin, 'prometheus'), [...args, `--web.listen-address=${address}`], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const exited = once(child, 'exit')
  running.push({ stop: () => (child.kill(), exited) })
  return async (query) => {
    const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`)
    const { data, error } = await response.json()
    if (error !== undefined) throw new Error(`${query}: ${error}`)
    return data.result
  }
}

t.test('the alerts are absent on a healthy network, and fire when provoked', SLOW, async (t) => {
  const directory = shortFolder(t)
  const running = []
  t.teardown(() => Promise.all(running.map((each) => each.stop())))
  const { nodes, custodian, gateway } = await startNetwork(directory, running)
  const urls = {
    'stele-node': nodes.map(({ metrics }) => metrics),
    'stele-custodian': [custodian.ready.metrics],
    'stele-gateway': [gateway.ready.metrics],
  }
  const query = await startPrometheus(directory, urls, running)
  const hostOf = ({ metrics }) => new URL(metrics).host
  const alerts = async (name, state = 'firing|pending') =>
    (await query(`ALERTS{alertname=~"${name}",alertstate=~"${state}"}`)).map(
      ({ metric }) => metric.instance,
    )
  const some = (ask) => eventually(ask, (found) => found.length > 0)
  const none = (ask) => eventually(ask, (found) => found.length === 0)

  await some(() => query('count(up == 1) == 5 and sum(stele_packs) == 1'))
  const headers = { authorization: `Bearer ${readFileSync(join(directory, 'token'), 'utf8')}` }
  for (const [url] of Object.values(urls)) {
    t.equal((await fetch(`${url}/metrics`)).status, 401, 'metrics need the token')
    const text = await (await fetch(`${url}/metrics`, { headers })).text()
    promtool(t, ['check', 'metrics'], text)
  }
  for (const { title, expr } of queries) {
    const ask = () => query(expr)
    t.ok(await (ONLY_AFTER_EVENTS.test(expr) ? ask() : some(ask)), `the panel "${title}" works`)
  }
  t.ok(await some(() => query('sum(stele_chain_transactions_total) > 0')))
  await none(() => alerts(PROVOKED.join('|')))
  t.pass('none of the three alerts is pending or firing')

  const [own, ...others] = nodes
  const { leader } = await callRpc(own.rpc, 'node_info')
  const wrong = others.find(({ id }) => id !== leader)
  wrong.child.process.kill('SIGUSR2')
  t.same(await some(() => alerts('SteleClockWrong', 'firing')), [hostOf(wrong)], 'wrong clock')
  const findings = await examine([wrong.folder])
  const of = (name) => findings.find(({ check }) => check === name)
  t.match(of('clock'), { status: /^fail$/, text: /^1\d\d\.\d s ahead of/ }, 'the doctor agrees')
  t.match(of('versions'), { status: /^ok$/ }, 'and sends the token for the status')
  wrong.child.process.kill('SIGUSR2')
  await none(() => alerts(PROVOKED.join('|')))

  // Two of three nodes keep a leader, but a pack needs all three shares.
  await others[0].child.stop()
  const fewer = await some(() => alerts('SteleTooFewShareHolders', 'firing'))
  t.same(fewer, [hostOf(own)], 'too few share holders')
  await none(() => alerts('SteleNoLeader'))

  await others[1].child.stop()
  t.same(await some(() => alerts('SteleNoLeader', 'firing')), [hostOf(own)], 'no leader')
})
