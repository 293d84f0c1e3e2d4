// Uses the installed program on the network of `npx stele up`, until each kind of thread has run.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { upThroughNpx, useByName } from '../cli/up-cases.ts'
import { eventually } from '../helpers/dev.ts'
import { startPostgres } from '../helpers/networks/postgres.ts'
import { processesOf } from '../helpers/networks/up.ts'
import { runIn } from './run-in.ts'
import { installSdk } from './sdk-project.ts'
import { checkSdkPackage, runSdkProgram } from './sdk-steps.ts'
import { JOBS, LETTER, threadsOfSources } from './threads.ts'

const IMPORTED_LINES = 10

/** One patient with her readings, as NDJSON. */
function exportOf(id, length) {
  const identifier = [{ system: 'urn:example:mrn', value: id }]
  const patient = { resourceType: 'Patient', id, identifier, name: [{ family: id }] }
  const readings = Array.from({ length: length - 1 }, (_, i) => ({
    resourceType: 'Observation',
    id: `${id}-${i}`,
    status: 'final',
    code: { text: 'Steps' },
    subject: { reference: `Patient/${id}` },
    valueInteger: i,
  }))
  return [patient, ...readings].map((each) => JSON.stringify(each)).join('\n')
}

/** Resolves with the line of JSON that a service prints when it is ready. */
async function serve(t, command, args, options) {
  const child = spawn(command, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] })
  let log = ''
  child.stderr.on('data', (text) => (log += text))
  const closed = once(child, 'close')
  t.teardown(async () => {
    child.kill()
    await closed
  })
  const failed = closed.then(([code]) => [JSON.stringify({ error: { code, log } })])
  const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), failed])
  const ready = JSON.parse(line)
  if (ready.error !== undefined) throw new Error(`${args.join(' ')}: ${line}`)
  return ready
}

/** Returns the network's folder, the address and the custodian of its first member, and `stop`. */
export async function useProgram(t, project, inherited) {
  const threadsLog = join(project, 'threads.log')
  const preload = `--import=${import.meta.resolve('./record-threads.js')}`
  const flags = `${inherited.STELE_NODE_FLAGS} ${preload}`
  const env = {
    ...inherited,
    STELE_NODE_FLAGS: flags,
    STELE_CONTEXTS: join(project, 'contexts.json'),
    THREADS_LOG: threadsLog,
  }
  const launcher = join(project, 'node_modules/.bin/stele')
  const stele = (line) => runIn(project, env, launcher, ...line.split(' '))

  // This comes before the network, because even an idle one takes processor time.
  const sdkProject = await installSdk(t, inherited)
  await t.test('the package stele-sdk', (t) => checkSdkPackage(t, sdkProject, inherited))

  const { ready, stop } = await upThroughNpx(t, project, env)
  await t.test('the sample people are used by name', (t) => useByName(t, ready, project, env))
  const net = ready.keys
  const [{ name, rpc }] = ready.nodes
  const folder = join(net, name)
  const custodian = join(folder, 'custodian.yaml')

  await t.test('`npx stele up` shares a chart', async (t) => {
    await stele('consent grant --as ana --account rao --all-hospitals --purpose TREAT --days 30')
    const chart = await stele('chart ana --as rao --reason visit')
    for (const hospital of ['city-hospital', 'st-brigid'])
      t.match(chart, new RegExp(`Observation .* ${hospital}`))
  })

  // It needs the first gateway, which a later step stops.
  await t.test("the program in stele-sdk's README", async (t) => {
    const [, chainId] = /^chain +(\w+)$/m.exec(await stele('status'))
    await runSdkProgram(t, sdkProject, inherited, { node: rpc, portal: ready.portal, chainId })
  })

  await t.test('commands run a first load, and read a PDF', async (t) => {
    writeFileSync(join(project, 'export.ndjson'), exportOf('loaded', 3))
    await stele(`record put --config ${custodian} --fhir export.ndjson --first-load`)
    writeFileSync(join(project, 'letter.json'), JSON.stringify(LETTER))
    const [{ account }] = ready.people.find((person) => person.name === 'ana').accounts
    const put = `record put --config ${custodian} --subject ${account} --fhir letter.json --json`
    t.equal(JSON.parse(await stele(put)).confidentiality, 'N')
  })

  await t.test('a gateway moves to PostgreSQL, and takes a bulk import there', async (t) => {
    const [{ pid, config, fhir, token }] = ready.gateways
    // It starts first, or it could choose a port that the gateway has just given up.
    const { database } = await startPostgres(t)
    process.kill(pid)
    await eventually(
      async () => processesOf(config),
      ({ length }) => length === 0,
    )
    await setYamlValue(config, ['database'], database)
    await stele(`gateway move --config ${config}`)
    const args = ['gateway', '--config', config, '--json']
    await serve(t, launcher, args, { env })
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+ndjson' }
    const metadata = () => fetch(`${fhir}/metadata`, { signal: AbortSignal.timeout(10_000) })
    await eventually(metadata, ({ ok }) => ok)
    const body = exportOf('imported', IMPORTED_LINES)
    const request = { method: 'POST', headers, body, signal: AbortSignal.timeout(300_000) }
    const answer = await (await fetch(`${fhir}/$import`, request)).json()
    t.same(answer.parameter?.[0], { name: 'created', valueInteger: IMPORTED_LINES }, { answer })
  })

  for (const [file, job] of Object.entries(JOBS)) {
    const module = join(project, 'node_modules/stele/dist/program', file)
    await t.test(file, (t) => job(t, module, { folder, rpc }))
  }
  const started = readFileSync(threadsLog, 'utf8').trim().split('\n')
  t.strictSame(
    [...new Set([...started, ...Object.keys(JOBS)])].sort(),
    threadsOfSources(),
    'each kind of thread has run, and none has failed',
  )
  return { net, rpc, custodian, stop }
}
