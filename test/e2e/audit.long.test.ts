// Staff directories and the audit trail on four nodes, through the SDK and the commands.
import { copyFileSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import {
  describeAudit,
  getDirectories,
  listAudit,
  publishDirectory,
  registerRecord,
  requestAccess,
  requestChart,
  verifyAuditEntry,
  watchAudit,
} from '../../client/actions/index.ts'
import { listWholeVisits } from '../../client/audit/visits.ts'
import { withTransport } from '../../client/create-client.ts'
import { packLabelsOf } from '../../client/packs/plan-packs.ts'
import { webSocket } from '../../client/transports/web-socket.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { openedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { DETAILS } from '../helpers/networks/chart-network.ts'
import { eventually } from '../helpers/dev.ts'
import { settled, watchTasksHere } from '../helpers/time/settled.ts'
import { random, SENTENCE, startAuditScene, typeOf } from './audit-scene.ts'
import { directorySteps } from './directory-steps.ts'

t.setTimeout(290_000)
watchTasksHere(t)

const scene = await startAuditScene(t)
const { folder, cluster, institutions, enrol, hospital, commands, stele, config } = scene
const { atNode, through, tagKey, patient, rao, revision, store, charts, erase } = scene
const { asAna, asAuditor, opening, entryOf, okafor, permitted, asked, typed, whole } = scene

await directorySteps(t, scene)

await t.test('the trail names the reader and counts what was read', async (t) => {
  await requestChart(rao.client, { ...asked, action: 'query' })
  await requestChart(rao.client, { ...asked, purpose: 'HRESCH' })
  await requestAccess(rao.client, {
    ...asked,
    action: 'read',
    record: permitted[70].record,
    sections: [1],
  })
  await requestChart(patient.client, { ...asked, purpose: 'PATRQT' })
  await requestChart((await enrol(3, 'clinician')).client, asked)
  // The trail comes from all nodes, but only the first proves the new clinician and the role.
  await cluster.catchUp()

  const visits = (await stele('audit', ...asAna)).split('\n\n')
  t.equal(visits.length, 5)
  t.match(visits[2], /read 1 condition for treatment, and listed 70 more\.\n +2 requests since/)
  t.match(visits[4], SENTENCE, 'a request with other details is another visit')
  const alone = await listWholeVisits(patient.client, { limit: 2 })
  t.match(alone, { entries: { length: 2 }, next: Number })
  const rest = await listWholeVisits(patient.client, { limit: 1, atHeight: alone.next })
  t.match(rest, { entries: { length: 3 }, next: Number }, 'a page does not end within a visit')

  const text = await stele('audit', ...asAna, '--each')
  t.same(
    [...text.matchAll(/UTC {2}(.*)/g)].map(([, sentence]) => sentence),
    [
      `An unnamed physician at ${cluster.nodes[2].name} asked to read your chart for treatment, and was refused.`,
      'You read 73 records (52 test results, 12 medications, 9 conditions).',
      'Dr Rao, physician at Lakeside Clinic, read 1 condition for treatment.',
      'Dr Rao, physician at Lakeside Clinic, asked to read your chart for research, and was refused.',
      SENTENCE.replace('read', 'listed'),
      SENTENCE,
    ],
  )
  t.match(text, 'own words: name "Prof. Somebody Else", device "ward 3", reason "check [2J up"')

  const json = await stele('audit', ...asAna, '--json')
  t.notMatch(json.trim(), /\p{Cc}/u)
  t.equal(JSON.parse(json).length, 6, 'reading the trail made no request')
  t.match(JSON.parse(json).at(-1), {
    final: true,
    institution: cluster.nodes[1].name,
    detailsState: 'open',
    details: typed,
    decision: { request: toHex(whole.request), decision: 'permit' },
    requester: { name: 'Dr Rao', title: 'Head of cardiology', role: 'physician' },
    count: 71,
    sentence: SENTENCE,
  })
  t.match(await entryOf(asAuditor, whole), {
    sentence:
      'Dr Rao, physician at Lakeside Clinic, read 71 clinical records at level N for treatment.',
    details: typed,
  })
})

await t.test('an entry opens to its records, whatever became of them', async (t) => {
  const [corrected, withdrawn, erased, raised] = permitted
  await store([{ ...corrected, version: 2 }])
  await charts('withdraw', { records: [withdrawn.record], reason: 'wrong-patient' })
  await erase(erased.record)
  const labels = packLabelsOf([{ ...raised, confidentiality: 'R' }], ['type'], { bytes: random })
  await charts('relabel', { revision: await revision(), labels })
  await stele('staff', 'remove', ...config(2), '--account', toHex(rao.id))

  const text = await stele('audit', ...asAna, ...opening(whole))
  t.match(text, SENTENCE)
  t.match(text, 'Dr Rao, Head of cardiology (has left)')
  const rows = text.split('\n').filter((line) => /^[0-9a-f]{64} /.test(line))
  t.same(
    rows.map((row) => row.slice(0, 64)).sort(),
    permitted.map(({ record }) => toHex(record)).sort(),
  )
  const rowOf = ({ record }) => rows.find((row) => row.startsWith(toHex(record)))
  t.match(rowOf(corrected), / 1 +test result .* replaced$/)
  t.match(rowOf(withdrawn), /test result .* withdrawn \(wrong-patient\)$/)
  t.match(rowOf(erased), /test result .* erased$/)
  t.match(rowOf(raised), /clinical +N .* current$/, 'with the level that it had when it was read')
  t.match(await commands.run('audit', ...asAna, '--request', '0'.repeat(16)), {
    code: 2,
    stderr: /no request with this id/,
  })
})

await t.test('what was opened is proven by the receipt, and outlasts a pruned block', async (t) => {
  const changing = (change) =>
    through(patient.client, 'access_audit', (page) => ({ ...page, items: page.items.map(change) }))
  const understated = changing((item) => {
    const opened = { ...decode(openedEvent, fromHex(item.opened)), packs: [] }
    return { ...item, opened: toHex(encode(openedEvent, opened)) }
  })
  await t.rejects(listAudit(understated), { code: 'CLIENT_PROOF_MISMATCH' })
  for (const change of [
    ({ opened: _, ...item }) => item,
    (item) => ({ ...item, bundle: null, timeMs: null }),
  ]) {
    const { entries } = await listAudit(changing(change))
    const described = await describeAudit(patient.client, entries, { tagKey })
    t.same([described.entries.at(-1).sentence, described.gaps], [SENTENCE, []])
  }

  const { entries } = await listAudit(patient.client)
  const failing = through(patient.client, 'directory_get', () => {
    throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: 'an older node' })
  })
  const { entries: nameless, gaps } = await describeAudit(failing, entries, { tagKey })
  t.match(nameless.at(-1).sentence, `An unnamed physician at ${cluster.nodes[1].name} read 71`)
  t.match(gaps, [{ missing: 'names' }])
})

await t.test('a watched entry is described in the same way', async (t) => {
  const socket = webSocket(`${cluster.nodes[0].rpc.replace('http', 'ws')}/ws`)
  t.teardown(() => socket.close())
  const { promise, resolve: onEvent, reject: onError } = Promise.withResolvers()
  await watchAudit(withTransport(patient.client, socket), { onEvent, onError })
  await requestChart(rao.client, { ...asked, records: [permitted[70].record] })
  const entry = await verifyAuditEntry(patient.client, await promise)
  const { entries } = await describeAudit(patient.client, [entry], { tagKey })
  t.match(entries, [
    { sentence: /^Dr Rao.* read 1 condition/, records: [{ record: permitted[70].record }] },
  ])
})

await t.test('listed auditors get the details of format 1 requests and of denials', async (t) => {
  const source = { system: 'urn:test', value: 'test' }
  const { record } = await registerRecord(
    hospital,
    {
      subject: patient.id,
      tags: patient.tags,
      descriptor: utf8Bytes('old'),
      sections: [
        {
          plaintext: random(20),
          class: 'clinical',
          confidentiality: 'N',
          meanings: [typeOf('Immunization')],
        },
      ],
      custodians: [1],
      provenance: { activity: 'create', author: source, source, recordedAtMs: Date.now() },
    },
    { keep: async () => {} },
  )
  const old = await requestAccess(rao.client, { ...asked, action: 'read', record, sections: [1] })
  const deny = () => requestChart(rao.client, { ...asked, purpose: 'HMARKT' })
  t.match(await entryOf(asAuditor, old), {
    details: DETAILS,
    sentence: /1 clinical record at level N/,
  })
  t.match(await entryOf(asAuditor, await deny()), { details: DETAILS, sentence: /was refused/ })
  await erase(record)
  t.match(await entryOf(asAna, old), {
    sentence: /read 1 vaccination for treatment/,
    records: [{ record: toHex(record), state: 'erased' }],
  })

  const auditors = ['staff', 'auditors', ...config(1)]
  t.match(await stele(...auditors), /Ms Okafor +active/)
  t.match(await stele(...auditors, '--none'), /no auditors/)
  t.match(await stele('audit', ...asAuditor, ...opening(await deny())), /sealed to other keys/)
  t.match(await commands.run(...auditors, '--set', toHex(rao.id)), {
    code: 1,
    stderr: /AUDITOR_INVALID/,
  })
  t.same(JSON.parse(await stele(...auditors, '--set', 'okafor', '--json')), {
    auditors: [{ account: toHex(okafor.id), name: 'Ms Okafor', suspended: false }],
  })
})

await t.test('an old entry keeps its name, or says what became of it', async (t) => {
  const { id: account, client } = await enrol(3, 'clinician')
  async function publish(change) {
    await cluster.catchUp()
    await publishDirectory(institutions[2], change)
  }
  const rename = (name) => publish({ add: [{ account, name }] })
  async function readers() {
    const text = await stele('audit', ...asAna)
    return [...text.matchAll(/UTC {2}(.*?)(?:, physician)? at /g)].slice(0, 2).map(([, who]) => who)
  }
  for (const name of ['Dr Vik', 'Dr Aas']) {
    await rename(name)
    await requestChart(client, asked)
  }
  t.same(await readers(), ['Dr Aas', 'Dr Vik'])
  await publish({ forget: [account] })
  t.equal((await readers())[0], 'An unnamed physician (name deleted later)')
  await rename('Dr Aas')
  t.same(await readers(), ['Dr Aas', 'Dr Aas (name changed later)'])
  t.match(await stele('audit', 'export', ...asAna), /"name": ?"Dr Aas \(name changed later\)"/)
  await publish({ name: 'South Lab' })
  t.match(await stele('audit', ...asAna), 'at South Lab (renamed later)')
})

await t.test('after a rotation of the operator key, one command publishes again', async (t) => {
  const { folder: own, name } = cluster.nodes[1]
  const governing = (member) => [
    ...config(member),
    '--governance',
    join(cluster.nodes[member - 1].folder, 'governance.json'),
  ]
  const renewal = [
    '--renew',
    'member',
    '--from',
    own,
    '--out',
    'new',
    '--passphrase-file',
    join(own, 'passphrase'),
  ]
  await stele('member', 'card', ...renewal, '--member', '2', '--name', name, '--node', '2')
  const { proposal } = JSON.parse(
    await stele(
      'member',
      'propose',
      'rotate',
      '--card',
      'new/member.json',
      ...governing(2),
      '--json',
    ),
  )
  for (const member of [1, 3]) await stele('member', 'vote', proposal, ...governing(member))
  for (const i of [0, 1, 2, 3]) {
    await eventually(
      () => getDirectories(atNode(patient.client, i), { members: [2] }),
      ([{ state }]) => state === 'other-key',
    )
  }
  t.match(await stele('audit', ...asAna, ...opening(whole)), /^An unnamed physician.*present key/s)

  copyFileSync(join(folder, 'new', 'operator.json'), join(own, 'operator.json'))
  await eventually(
    () => commands.run('staff', 'list', ...config(2)),
    ({ code }) => code === 0,
  )
  t.match(
    await commands.run(
      'staff',
      'add',
      ...config(2),
      '--account',
      toHex(rao.id),
      '--name',
      'Dr Rao',
    ),
    { code: 1, stderr: /DIRECTORY_KEY_CHANGED/ },
  )
  t.match(await stele('staff', 'publish', ...config(2)), /^Lakeside Clinic, directory 1\n/)
  t.equal((await entryOf(asAna, whole)).sentence, SENTENCE)
})

await t.test('no name is readable in the files of a node', async (t) => {
  await settled()
  await cluster.stop()
  const files = cluster.nodes
    .flatMap((node) => readdirSync(node.folder, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
  t.ok(files.some((path) => path.includes('/directories/files/')))
  function leaks(path) {
    const bytes = readFileSync(path)
    return ['Dr Rao', 'Lakeside Clinic', 'Pat Lindqvist'].some((name) => bytes.includes(name))
  }
  t.same(files.filter(leaks), [])
})
