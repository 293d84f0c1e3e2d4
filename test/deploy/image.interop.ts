// Builds the Dockerfile, and runs the services of the Compose files from the image.
// docs/reference/operations/containers.md says what this leaves untested.
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { lines, pdfOf } from '../helpers/inputs/pdf.ts'
import { runManualFolder } from './compose-manual.ts'
import { output, runSetupFolder } from './compose-setup.ts'
import { composeProject, giveToUser, readCompose } from './compose.ts'
import { buildImage, thrifty } from './image.ts'
import { ROOT } from './processes.ts'

t.setTimeout(0)
const SLOW = { timeout: 1_200_000 }
// The image's user must be able to enter it, so it is not below the checkout.
const folder = fs.mkdtempSync(join(tmpdir(), 'st-image-'))
fs.chmodSync(folder, 0o755)
process.once('exit', () => fs.rmSync(folder, { recursive: true, force: true }))

function subfolder(name) {
  fs.mkdirSync(join(folder, name))
  return join(folder, name)
}

const composeFile = (name, variables) =>
  readCompose(name, { HOME: folder, STELE_HOME: folder, STELE_DIR: folder, ...variables })

t.test('each service gets the proxy, and a temporary folder on disk', SLOW, async (t) => {
  const proxy = { NODE_USE_ENV_PROXY: '1', HTTPS_PROXY: 'http://proxy.example', NO_PROXY: 'own' }
  const derived = {
    https_proxy: proxy.HTTPS_PROXY,
    no_proxy: 'own',
    HTTP_PROXY: '',
    http_proxy: '',
  }
  const stray = { HTTP_PROXY: 'http://other.example', no_proxy: 'other' }
  const variables = { ...proxy, ...stray, COMPOSE_PROFILES: 'backup', STELE_BACKUPS: '/mnt/far' }
  for (const file of ['compose.yaml', 'compose-setup.yaml']) {
    const { services } = await composeFile(file, variables)
    const mountAt = (name, path) => services[name].volumes.find(({ target }) => target === path)
    for (const name of ['node', 'custodian', 'gateway', 'backup']) {
      t.hasStrict(services[name].environment, { ...proxy, ...derived })
      t.has(mountAt(name, '/tmp'), { type: 'volume', source: `${name}-tmp` })
    }
    t.match(services.backup.tmpfs.at(-1), /^\/data\/custodian:/, 'the socket is hidden')
    if (file === 'compose-setup.yaml') t.has(mountAt('backup', '/mnt/far'), { source: '/mnt/far' })
  }
})

t.test("each service's health check reads that service's file", SLOW, async (t) => {
  for (const file of ['compose.yaml', 'compose-setup.yaml', 'compose-trial.yaml']) {
    const { services } = await composeFile(file, { COMPOSE_PROFILES: 'backup' })
    const { init: _ends, ...lasting } = services
    t.equal(Object.keys(lasting).length, 4)
    for (const [name, { command, healthcheck }] of Object.entries(lasting)) {
      const service = name === 'backup' ? [name] : []
      t.same(healthcheck, { test: ['CMD', 'stele', 'health', ...service, ...command.slice(-2)] })
    }
  }
})

t.test('the image', SLOW, async (t) => {
  const image = await buildImage(t, subfolder('buildah'))

  await t.test('has no build tools, and keeps the licences', async (t) => {
    const app = join(image.root, 'app')
    const megabytes = Number.parseInt(execFileSync('du', ['-s', '--block-size=MB', app]))
    t.comment(`the image has ${megabytes} MB without its base`)
    t.notOk(fs.existsSync(join(app, 'node_modules/vite')))
    const notices = ['LICENSE', 'NOTICE', 'dist/program/licenses.txt', 'dist/portal/licenses.txt']
    for (const path of [...notices, 'node_modules/@medplum/definitions/LICENSE.txt'])
      t.ok(fs.existsSync(join(app, path)), path)
    const written = await output(image.run(['find', '/app', '-writable']))
    t.equal(written, '', 'its user cannot change the program')
  })

  await t.test('has the libraries that the bundle leaves out', SLOW, async (t) => {
    const desk = subfolder('desk')
    const pdf = pdfOf([lines('She was treated for schizophrenia.')])
    const attachment = { contentType: 'application/pdf', data: Buffer.from(pdf).toString('base64') }
    const bundle = JSON.parse(fs.readFileSync(join(ROOT, 'examples/patient.json')))
    const subject = { reference: bundle.entry[0].fullUrl }
    const letter = { resourceType: 'DocumentReference', subject, content: [{ attachment }] }
    bundle.entry.push({ resource: { ...letter, id: 'letter', status: 'no-such-status' } })
    fs.writeFileSync(join(desk, 'bundle.json'), JSON.stringify(bundle))
    fs.copyFileSync(join(ROOT, 'examples/policy/psychiatry.cedar'), join(desk, 'policy.cedar'))
    giveToUser(desk)
    const mounts = [{ source: desk, target: '/data' }]
    const stele = (line) => output(image.run(['stele', ...line.split(' ')], { mounts }))

    t.match(await stele('--version'), /^\d+\.\d+\.\d+.*\+src\./)
    const checked = JSON.parse(await stele('record check /data/bundle.json --json'))
    t.has(checked.resources.at(-1), { topics: ['mental-health'] }, 'it reads a PDF')
    t.match(checked.warningGroups[0].examples[0].text, 'status must be a code of', 'validates FHIR')
    t.has(JSON.parse(await stele('policy check /data/policy.cedar --json')), { valid: true })
    await stele('credential ceremony --members 1 2 3 --threshold 2 --out /data/ceremony')
    t.ok(fs.existsSync(join(desk, 'ceremony/opening-share-3.txt')), 'and deals credential keys')
  })

  // Only the next two steps are thrifty. The others show that the image works with nothing added.
  const cheaper = thrifty(image, subfolder('keys'))
  await t.test('prepares the trial network', SLOW, async (t) => {
    const compose = await composeFile('compose-trial.yaml')
    const project = composeProject(t, cheaper, subfolder('trial'), compose)
    await output(project.start('init'))
    const owners = project.exec('node4', ['sh', '-c', 'stat -c "%U %n" /network/*/genesis.json'])
    t.equal(await output(owners), 'node /network/node4/genesis.json')
  })

  await t.test('runs the folder of `stele setup`', SLOW, (t) =>
    runSetupFolder(t, cheaper, subfolder('setup')),
  )
  await t.test('runs the folder of `stele keygen`', SLOW, (t) =>
    runManualFolder(t, image, subfolder('manual')),
  )
})
