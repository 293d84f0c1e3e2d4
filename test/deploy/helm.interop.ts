// Real helm lints and renders the chart with the values of docs/operators/deployment.md. No cluster runs it.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import t from 'tap'
import { parseAllDocuments } from 'yaml'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { loadConfig } from '../../node/config/config.ts'
import { testDirectory } from '../helpers/directory.ts'
import { deployTool } from '../outside/deploy-tools.ts'
import { ROOT } from './image.ts'

t.setTimeout(600_000)
const folder = testDirectory(t)
const program = await deployTool('helm')
const CHART = join(ROOT, 'ops/helm/stele')
const GENESIS = '{\n  "v": 2\n}\n'
const page = readFileSync(join(ROOT, 'docs/operators/deployment.md'), 'utf8')
writeFileSync(join(folder, 'values.yaml'), /# city\.yaml\n(.*?)```/s.exec(page)[1])
writeFileSync(join(folder, 'genesis.json'), GENESIS)

function helm(...args) {
  const values = ['-f', 'values.yaml', '--set-file', 'genesis=genesis.json']
  const env = { ...process.env, KUBECONFIG: join(folder, 'none') }
  return String(execFileSync(program, [...args, ...values], { cwd: folder, env, stdio: 'pipe' }))
}

function render(name, ...settings) {
  const output = helm('template', 'city', CHART, ...settings.flatMap((each) => ['--set', each]))
  const all = parseAllDocuments(output).map((document) => document.toJS())
  const of = (kind) => all.filter((each) => each.kind === kind)
  const [{ data }] = of('ConfigMap')
  mkdirSync(join(folder, name))
  for (const [file, text] of Object.entries(data)) writeFileSync(join(folder, name, file), text)
  const pod = of('StatefulSet')[0].spec.template.spec
  return { data, pod, services: of('Service'), path: (file) => join(folder, name, file) }
}

t.test('the chart passes lint, and names a missing value', async (t) => {
  t.match(helm('lint', '--strict', CHART), '0 chart(s) failed')
  for (const key of ['image', 'member', 'keysSecret', 'tlsSecret', 'node.hostname'])
    t.throws(() => render('none', `${key}=`), new RegExp(`${key} is required`))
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
