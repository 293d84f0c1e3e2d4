// Real helm lints and renders the chart, from the guide's values for keys that `stele keygen` made.
// The releases printed the same values. pods.interop.ts runs the containers.
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { parse } from 'yaml'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { loadConfig } from '../../node/config/config.ts'
import { testDirectory } from '../helpers/directory.ts'
import { CHART, helmIn, printedFile, renderIn } from './chart.ts'

t.setTimeout(600_000)
const folder = testDirectory(t)
const GENESIS = '{\n  "v": 2\n}\n'
const VALUES = ['-f', 'values.yaml', '--set-file', 'genesis=genesis.json']
writeFileSync(join(folder, 'values.yaml'), printedFile('manual.yaml'))
writeFileSync(join(folder, 'genesis.json'), GENESIS)

/** Each setting is a text for --set, or an object of values. */
function render(name, ...settings) {
  const flags = settings.map((each) => {
    if (typeof each === 'string') return `--set=${each}`
    writeFileSync(join(folder, 'more.json'), JSON.stringify(each))
    return '--values=more.json'
  })
  const of = renderIn(folder, [...VALUES, ...flags])
  const [{ data }] = of('ConfigMap')
  mkdirSync(join(folder, name))
  for (const [file, text] of Object.entries(data)) writeFileSync(join(folder, name, file), text)
  const pod = of('StatefulSet')[0].spec.template.spec
  return { of, data, pod, services: of('Service'), path: (file) => join(folder, name, file) }
}

t.test('the chart passes lint, and names a missing value', async (t) => {
  t.match(helmIn(folder, ['lint', '--strict', CHART, ...VALUES]), '0 chart(s) failed')
  for (const key of ['image', 'member', 'keysSecret', 'tlsSecret', 'node.hostname'])
    t.throws(() => render('none', `${key}=`), new RegExp(`${key} is required`))
})

t.test("the volumes hold a large hospital's first year, unless a value sets them", async (t) => {
  const { of } = render('sizes', 'custodian.storage=20Gi')
  const claims = of('StatefulSet')[0].spec.volumeClaimTemplates
  t.strictSame(
    claims.map(({ spec }) => spec.resources.requests.storage),
    ['3Ti', '20Gi', '20Gi'],
  )
})

t.test('the configuration loads, and agrees with the pod and the services', async (t) => {
  const { data, pod, services, path } = render(
    'full',
    'node.config.vault.bytesMax=500000000000,node.config.rpc.allowedOrigins={https://a.example,https://b.example}',
  )
  const node = loadConfig(path('config.yaml'))
  const custodian = loadCustodianConfig(path('custodian.yaml'))
  const gateway = loadGatewayConfig(path('gateway.yaml'))
  t.equal(data['genesis.json'], GENESIS)
  t.match(node, { node: 1, vault: { bytesMax: 5e11 }, rpc: { allowedOrigins: { length: 2 } } })
  t.match(custodian.announce, { node: custodian.rpc, portal: gateway.portal.url })
  t.equal(custodian.rpc, `https://${pod.hostAliases[0].hostnames[0]}:${node.rpc.port}`)

  const { statusTokenFile, socket } = custodian
  const expected = {
    node: {
      ports: [node.admin.port, Number(node.p2p.listen[0].split('/').at(-1)), node.rpc.port],
      files: [node.statusTokenFile, ...Object.values(node.rpc.tls), node.admin.tls.key],
      key: node.keystore,
      folders: [node.dataDir],
      passphrases: ['node'],
    },
    custodian: {
      ports: [custodian.admin.port],
      files: [statusTokenFile, custodian.admin.tls.key],
      key: custodian.operator,
      folders: [custodian.dataDir, custodian.keystore, socket],
      passphrases: ['operator', 'master'],
    },
    gateway: {
      ports: [gateway.admin.port, gateway.fhir.port, gateway.portal.port],
      files: [statusTokenFile, ...Object.values(gateway.tls)],
      key: custodian.operator,
      folders: [gateway.dataDir, socket],
      passphrases: ['operator'],
    },
  }
  t.same(pod.containers.map(({ name }) => name).sort(), Object.keys(expected).sort())
  for (const { name, ports, volumeMounts, command, env } of pod.containers) {
    const { files, key, folders, passphrases } = expected[name]
    const mountOf = (file) => volumeMounts.find(({ mountPath }) => mountPath === dirname(file))
    const secretAt = (file) => {
      const { secret } = pod.volumes.find((volume) => volume.name === mountOf(file).name)
      return secret.items?.map((item) => item.path) ?? ['tls.crt', 'tls.key']
    }
    t.same(
      ports.map(({ containerPort }) => containerPort),
      expected[name].ports,
    )
    const [, source, copy] = /install -m 600 (\S+) (\S+)/.exec(command[2])
    t.equal(copy, key)
    for (const file of [...files, source]) t.ok(secretAt(file).includes(basename(file)), file)
    for (const file of [...folders, key]) t.notOk(mountOf(file).readOnly, file)
    t.same(
      secretAt(`${env[0].value}/any`).filter((file) => file.endsWith('-passphrase')),
      passphrases.map((each) => `${each}-passphrase`),
      `the ${name} gets only its own passphrases`,
    )
    const [, config] = /--config (\S+)/.exec(command[2])
    t.ok(mountOf(config).name === 'config' && basename(config) in data)
    execFileSync('sh', ['-n', '-c', command[2]])
  }

  const ports = pod.containers.flatMap((each) => each.ports.map(({ name }) => name))
  const targets = services.flatMap(({ spec }) => spec.ports.map(({ targetPort }) => targetPort))
  t.same(targets.sort(), ports.sort())
  const peers = services.find(({ metadata }) => metadata.name === 'city-peers')
  t.ok(peers.spec.publishNotReadyAddresses, 'peers reach a node that has no quorum yet')
})

t.test('the gateway and each of its listeners can be left out', async (t) => {
  const { pod, services } = render('without', 'gateway.enabled=false')
  t.same([pod.containers.length, services.length], [2, 3])
  const { path } = render('portal', 'gateway.fhirUrl=')
  t.equal(loadGatewayConfig(path('gateway.yaml')).fhir, undefined)
  t.throws(() => render('none', 'gateway.fhirUrl=', 'gateway.portalUrl='), /fhirUrl is required/)
})

t.test('scheduled backups get a container, without the passphrase of any key', async (t) => {
  const to = 'node.config.backup.to=s3://backups/city'
  const { pod, path } = render('backup', to, 'backupSecret=b')
  t.equal(loadConfig(path('config.yaml')).backup.to, 's3://backups/city')
  const { command, volumeMounts } = pod.containers.find(({ name }) => name === 'backup')
  execFileSync('sh', ['-n', '-c', command[2]])
  const mounted = pod.volumes.filter(({ name }) => volumeMounts.some((each) => each.name === name))
  const keys = mounted.flatMap(({ secret }) => secret?.items ?? []).map(({ key }) => key)
  t.same(keys, ['node.json', 'operator.json'])
  t.throws(() => render('none', to), /backupSecret is required/)
})

const SEVERAL = [
  'gateway.replicas=2,linkSecret=link',
  ...['host=db', 'name=n', 'user=u'].map((each) => `gateway.config.database.${each}`),
].join()
const portsByService = (services) =>
  Object.fromEntries(
    services
      .filter(({ spec }) => spec.clusterIP !== 'None')
      .map(({ metadata, spec }) => [metadata.name, spec.ports.map(({ port }) => port)]),
  )

t.test('gateways get pods of their own, and each Service finds its pod', async (t) => {
  const { of, pod, services, path } = render('several', SEVERAL, 'services.rpc.port=443')
  t.same(
    pod.containers.map(({ name }) => name),
    ['custodian', 'node'],
  )
  const pods = [...of('StatefulSet'), ...of('Deployment')].map(({ spec }) => spec.template)
  for (const { metadata, spec } of services) {
    const chosen = pods.filter((each) => isDeepStrictEqual(each.metadata.labels, spec.selector))
    const offered = chosen[0].spec.containers.flatMap(({ ports }) => ports.map(({ name }) => name))
    const isOffered = ({ targetPort }) => offered.includes(targetPort)
    t.ok(chosen.length === 1 && spec.ports.every(isOffered), metadata.name)
  }
  const specOf = (name) => services.find(({ metadata }) => metadata.name === name).spec
  t.equal(specOf('city-fhir').publishNotReadyAddresses, false)
  t.match(specOf('city-custodian'), { type: 'ClusterIP', ports: [{ port: 8549 }] })
  t.match(loadCustodianConfig(path('remote-custodian.yaml')), {
    rpc: 'https://node.city.example:443',
    remote: { urls: ['https://city-custodian:8549'] },
  })

  const changed = render('changed', SEVERAL, 'gateway.config.readCacheMiB=1,gateway.replicas=0')
  t.same(changed.of('StatefulSet'), of('StatefulSet'), 'the node runs on')
  t.notSame(changed.of('Deployment')[0].spec.template, pods[1], 'while the gateways restart')
  const fixed = (of) => ({ ...of('StatefulSet')[0].spec, template: undefined })
  t.same(fixed(of), fixed(render('single').of), 'an upgrade may change only the template')
})

t.test('the pods run as user 1000, unless the cluster is to choose one', async (t) => {
  const hardened = {
    runAsNonRoot: true,
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  }
  const ids = { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
  for (const [name, values, expected] of [
    ['subchart', { global: { a: 1 }, enabled: true, 'x-anchors': {} }, ids],
    ['reused-values', { podSecurityContext: null, services: { mllp: null } }, ids],
    ['own-user', 'podSecurityContext.runAsUser=1000680000', { ...ids, runAsUser: 1000680000 }],
    ['openshift', parse(printedFile('openshift.yaml')), {}],
  ]) {
    const { pod, of } = render(name, SEVERAL, values)
    for (const { securityContext } of [pod, of('Deployment')[0].spec.template.spec])
      t.strictSame(securityContext, { ...hardened, ...expected }, name)
  }
})

t.test('MLLP gets a Service that leads to the gateways, unless it is on loopback', async (t) => {
  const values = parse(printedFile('mllp.yaml'))
  const find = (services) => services.find(({ metadata }) => metadata.name === 'city-mllp-listener')
  for (const [name, kind, setting, type, port] of [
    ['mllp', 'StatefulSet', 'services.mllp.port=6661', 'LoadBalancer', 6661],
    ['mllp-several', 'Deployment', SEVERAL, 'LoadBalancer', 2575],
    ['mllp-reused', 'StatefulSet', 'services.mllp=null', 'ClusterIP', 2575],
  ]) {
    const { of, services, path } = render(name, values, setting)
    const { metadata, spec } = of(kind)[0].spec.template
    const ports = [{ port, targetPort: 'mllp' }]
    t.has(find(services).spec, { type, ports, selector: metadata.labels }, name)
    const offered = spec.containers.find((each) => each.name === 'gateway').ports
    t.equal(offered.find((each) => each.name === 'mllp').containerPort, 2575)
    t.has(loadGatewayConfig(path('gateway.yaml')).mllp, { host: '0.0.0.0', port: 2575 })
  }
  for (const [name, setting] of [
    ['mllp-plain', 'gateway.config.mllp.port=2575,gateway.config.mllp.client=engine'],
    [
      'mllp-loopback',
      { gateway: { config: { mllp: { ...values.gateway.config.mllp, host: '127.0.0.1' } } } },
    ],
  ]) {
    const { services, path } = render(name, setting)
    t.equal(find(services), undefined, name)
    t.equal(loadGatewayConfig(path('gateway.yaml')).mllp.host, '127.0.0.1')
  }
})

t.test('values that cannot work are refused by name', async (t) => {
  for (const [settings, cause] of [
    ['gateway.replicas=2', /database is required with gateway.replicas/],
    ['gateway.move=true', /database is required with gateway.move/],
    [`${SEVERAL},linkSecret=`, /linkSecret is required/],
    [`${SEVERAL},gateway.move=true`, /finish gateway.move/],
    [`${SEVERAL},gateway.replicas=two`, /must be a whole number/],
    ['node.config.passphraseFile=/run/credentials/a/..', /SECRET\/KEY/],
    ['node.config.passphraseFile=/run/credentials/a', /SECRET\/KEY/],
    ['gatway.replicas=3', /gatway/],
    ['gateway.replica=3', /replica\b/],
    ['services.mllp.typ=NodePort', /typ\b/],
    ['services.mllp.type=LoadBalancer', /needs gateway.config.mllp/],
    ['gateway.config.mllp.clientCa=ca.pem', /mllp.port is required/],
    ['setup.site=site.json', /pass --set-file setup.site/],
  ])
    t.throws(() => render('none', settings), cause)
})

t.test('every container gets the proxy, and only its own credentials', async (t) => {
  const s3 = { endpoint: 'http://minio.storage.svc:9000', allowInsecure: true, virtualHosted: true }
  const { env } = parse(printedFile('proxy.yaml'))
  const own = { name: 'NO_PROXY', value: '*' }
  const values = {
    env,
    backupSecret: 'b',
    backup: { env: [own] },
    node: { config: { backup: { to: 's3://backups/city', s3 } } },
    custodian: { config: { masterPassphraseFile: '/run/credentials/master/passphrase' } },
  }
  const { pod, path } = render('proxy', values)
  t.match(loadConfig(path('config.yaml')).backup.s3, s3)
  for (const { name, env: given } of pod.containers)
    t.same(given.slice(1), name === 'backup' ? env.with(2, own) : env, name)
  const projected = pod.volumes.filter((volume) => volume.projected).map(({ name }) => name)
  t.same(projected, ['custodian-credentials'])
})

t.test("a newcomer's set-up decides numbers and ports, with one Service for a name", async (t) => {
  const urls = {
    node: 'https://stele.bay.example:8602',
    portal: 'https://my.bay.example',
    fhir: 'https://stele.bay.example:8601/api',
  }
  const setup = {
    site: JSON.stringify({ urls, address: '/dns4/stele.bay.example/tcp/8603' }),
    node: 'node: 7\np2p: { peers: peers.json }',
    custodian: 'member: 5',
  }
  t.throws(() => render('none', { setup }), /setup.peers is required/)
  const withFhir = (type) => ({ setup: { ...setup, peers: '[]' }, services: { fhir: { type } } })
  t.throws(() => render('none', withFhir('ClusterIP')), /peers and services.fhir share a host name/)
  const { services, path, data } = render('setup', withFhir('LoadBalancer'))
  t.match(parse(data['config.yaml']), { node: 7, p2p: { peers: 'peers.json' } })
  t.equal(data['peers.json'], '[]')
  t.match(loadCustodianConfig(path('custodian.yaml')), { member: 5, rpc: urls.node })
  t.same(portsByService(services), { 'city-peers': [8603, 8602, 8601], 'city-portal': [443] })
})
