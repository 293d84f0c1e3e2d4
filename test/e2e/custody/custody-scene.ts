// Four members with two custodians, three patients and a physician. Its functions run commands,
// stop and start custodians, and read what a custodian knows.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startChild } from '../../../cli/devnet/children.ts'
import { getChartLog } from '../../../client/actions/index.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { CustodianKeys, masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importChart } from '../../../institution/ingest/fhir-import.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { shortFolder } from '../../helpers/custodian-door.ts'
import { startCustodianHere } from '../../helpers/networks/custodian-here.ts'
import { callRpc, eventually } from '../../helpers/dev.ts'
import { passphraseOf } from '../../helpers/institutions.ts'
import { QuietTown } from '../../helpers/networks/quiet-town.ts'

export async function startCustodyScene(t) {
  const custodians = new Map()
  const desks = []
  const directory = shortFolder(t)
  // The node of a member that is removed ends its process.
  const town = new QuietTown(directory, { stele, apart: [2] })
  const cli = new CommandLine(directory)
  t.teardown(async () => {
    await Promise.all([cli.stop(), ...desks.map((desk) => desk.close())])
    await Promise.all([...custodians.values()].map((child) => child.stop()))
    await town.stop()
  })
  await town.start(4)

  const configOf = (member) => loadCustodianConfig(town.post(member).custodian)
  const as = (member) => ['--config', town.post(member).custodian]
  const governing = (member) => [...as(member), '--governance', town.post(member).governance]
  const holding = (name) => [
    ...['--wallet', `${name}.json`, '--passphrase-file', join(town.post(1).folder, 'passphrase')],
  ]
  const asPerson = (name) => [...holding(name), '--genesis', town.genesis, '--rpc', ...town.urls]

  async function attempt(...args) {
    const { code, stdout, stderr } = await cli.run(...args, '--json')
    const lines = stdout.split('\n').filter(Boolean).map(JSON.parse)
    return { code, lines, json: lines.at(-1), said: stdout + stderr }
  }

  async function stele(...args) {
    const { code, json, said } = await attempt(...args)
    if (code !== 0) throw new Error(`stele ${args.join(' ')} exited with ${code}: ${said}`)
    return json
  }

  async function startCustodian(member) {
    custodians.set(member, await startCustodianHere(town.post(member).folder))
  }

  const stopCustodian = (member) => custodians.get(member).stop()

  /** Only such a custodian can be killed. */
  async function startCustodianApart(member) {
    const { folder } = town.post(member)
    custodians.set(
      member,
      await startChild('custodian', ['custodian', ...as(member), '--json'], folder),
    )
  }

  async function killCustodian(member) {
    custodians.get(member).process.kill('SIGKILL')
    await custodians.get(member).exited
  }

  async function enrol(name, kind, member) {
    const card = ['--card', `${name}.card`]
    await stele('wallet', 'new', ...asPerson(name), '--member', String(member), ...card)
    const known = kind === 'patient' ? ['--identifier', `urn:mrn|${name}`] : []
    const { account } = await stele(
      'identity',
      'enrol',
      ...as(member),
      '--kind',
      kind,
      ...card,
      ...known,
    )
    await cli.run('wallet', 'enrolled', ...holding(name), '--account', account)
    return account
  }

  let files = 0

  /** Imports without `--subject`, so the identifier index must find the account. */
  async function put(member, name, ids, ...flags) {
    const patient = {
      resourceType: 'Patient',
      id: name,
      identifier: [{ system: 'urn:mrn', value: name }],
    }
    const resources = ids.map((id) =>
      id === 'practitioner'
        ? { resourceType: 'Practitioner', id }
        : {
            resourceType: 'Observation',
            note: [{ text: id }],
            id,
            status: 'final',
            code: { coding: [{ system: 'http://loinc.org', code: '718-7' }] },
            subject: { reference: `Patient/${name}` },
          },
    )
    const path = join(directory, `bundle-${++files}.json`)
    const entry = [patient, ...resources].map((resource) => ({ resource }))
    writeFileSync(path, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
    const { code, lines, said } = await attempt(
      'record',
      'put',
      ...as(member),
      '--fhir',
      path,
      ...flags,
    )
    if (code !== 0) throw new Error(said)
    return lines.filter(({ record }) => record !== undefined)
  }

  /** Stores a restricted Condition of Ana's as the gateway does, with no flush after it. */
  async function write(id) {
    const path = join(directory, `${id}.ndjson`)
    const about = { subject: { reference: 'Patient/ana' }, encounter: { reference: 'Encounter/7' } }
    const meta = { security: [{ code: 'R' }] }
    writeFileSync(path, JSON.stringify({ resourceType: 'Condition', id, meta, ...about }))
    const route = { subject: fromHex(ana), tagKey: await hospital.door.tagKey(fromHex(ana)) }
    await withImportPlan([path], { labeller: createLabeller() }, (plan) =>
      importChart(hospital, route, plan.allResources(), { source: IMPORTER }),
    )
  }

  /** The ids of the resources that `reader` gets. */
  async function chartOf(reader, subject) {
    const out = join(directory, `chart-${++files}.json`)
    await stele(
      'chart',
      ...asPerson(reader),
      '--subject',
      subject,
      '--details',
      'why.json',
      '--out',
      out,
    )
    return JSON.parse(readFileSync(out, 'utf8'))
      .entry.map(({ resource }) => resource.id)
      .sort()
  }

  const statusNow = () =>
    hospital.client.callSigned('custody_status', { consistency: 'linearizable' })
  const revisionOf = async (subject) =>
    (await getChartLog(hospital.client, fromHex(subject))).head.revision

  /** Waits until all these nodes, and no others, hold every pack. */
  const heldBy = (nodes, threshold) =>
    eventually(statusNow, ({ groups, checking }) => {
      const isDealt = (group) =>
        group.threshold === threshold &&
        `${group.holders}` === `${nodes}` &&
        `${group.live}` === `${nodes}`
      return checking.length === 0 && groups.length > 0 && groups.every(isDealt)
    })

  const problemsOfFirst = async () =>
    (await callRpc(town.post(1).rpc, 'cluster_status')).nodes[0].problems.join()
  const metrics = async () => (await fetch(`${town.post(1).child.ready.metrics}/metrics`)).text()

  async function keysOf(member) {
    const config = configOf(member)
    const master = await masterKeyOf(
      config,
      passphraseOf(town.post(member).folder),
      KEYSTORE_TEST_COST,
    )
    return new CustodianKeys({ directory: config.dataDir }, master)
  }

  /** What the custodian knows, read from its folder. */
  async function knowledge(member, subjects) {
    const keys = await keysOf(member)
    const packs = {}
    for await (const { pack, entries } of keys.packs.all()) packs[toHex(pack)] = entries
    const ids = subjects.map((subject) => fromHex(subject))
    const tagKeys = await Promise.all(ids.map((id) => keys.tagKey(id)))
    return { packs, tagKeys, files: await Promise.all(ids.map((id) => keys.patients.read(id))) }
  }

  const hospital = await openInstitution(configOf(1), passphraseOf(town.post(1).folder))
  desks.push(hospital)
  await Promise.all([1, 2].map(startCustodian))
  writeFileSync(
    join(directory, 'why.json'),
    JSON.stringify({ who: 'Dr Rao', device: 'ward', reason: 'care' }),
  )
  const ana = await enrol('ana', 'patient', 1)
  const cy = await enrol('cy', 'patient', 1)
  const bo = await enrol('bo', 'patient', 2)
  const rao = await enrol('rao', 'clinician', 2)
  await stele(
    'identity',
    'certify',
    ...as(2),
    '--account',
    rao,
    '--attribute',
    'role',
    '--value',
    'physician',
  )

  await put(1, 'ana', ['a0'], '--format', '1')
  await stele('record', 'repack', ...as(1), '--subject', ana)

  return {
    town,
    cli,
    configOf,
    as,
    governing,
    asPerson,
    attempt,
    stele,
    startCustodian,
    stopCustodian,
    startCustodianApart,
    killCustodian,
    put,
    write,
    chartOf,
    statusNow,
    revisionOf,
    heldBy,
    problemsOfFirst,
    metrics,
    keysOf,
    knowledge,
    hospital,
    ana,
    cy,
    bo,
    rao,
  }
}
