// Clients and a validator that share no code with ours, against the gateways of a real network.
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { parse } from 'yaml'
import { saveContext } from '../../cli/demo/sample-context.ts'
import { LAUNCHER } from '../../cli/devnet/children.ts'
import { breakGlass } from '../../client/emergency/index.ts'
import * as stele from '../../client/index.ts'
import { ROOT } from '../../docs/generate/sources.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { claimAccount } from '../../institution/enrolment/unclaimed.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { bySize } from '../helpers/runner/size.ts'
import { validateWithHapi } from './hapi.ts'
import { healthLinkSteps } from './health-link-steps.ts'
import { pythonWithClients } from './python.ts'

t.setTimeout(0)
const LONG = { timeout: 800_000 }
const SYNTHEA = corpusPath('fhir/synthea')
const DIRECTORY = ['Practitioner', 'Organization', 'Location', 'PractitionerRole']

/** In a page's output, "…" stands for any text. */
const patternOf = (line) =>
  new RegExp(line.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&').replaceAll('…', '.*'))

function countsOf(bundle) {
  const types = bundle.entry.map(({ resource }) => resource.resourceType)
  const groups = Object.groupBy(
    types.filter((type) => !DIRECTORY.includes(type)),
    String,
  )
  return Object.fromEntries(Object.entries(groups).map(([type, list]) => [type, list.length]))
}

/** The smallest of the corpus's bundles that together hold each of its resource types. */
function coveringAllTypes(names) {
  const bundles = names.map((name) => ({ name, bytes: readFileSync(join(SYNTHEA, name)) }))
  const covered = new Set()
  const chosen = new Set()
  for (const { name, bytes } of bundles.toSorted((a, b) => a.bytes.length - b.bytes.length)) {
    for (const { resource } of JSON.parse(bytes).entry) {
      if (!covered.has(resource.resourceType)) chosen.add(name)
      covered.add(resource.resourceType)
    }
  }
  return names.filter((name) => chosen.has(name))
}

t.test('the gateway', LONG, async (t) => {
  const folder = shortFolder(t)
  const net = await startSampleNetwork(t, { members: 2 })
  const { fhir, chain, transport } = net
  const addClient = async (client) => {
    const { clients } = loadGatewayConfig(net.gateway(1).config)
    await net.restartGateway(1, { clients: [...clients, client] })
  }
  /** JSON texts for HAPI, by name. */
  const toJudge = {}

  await t.test('the guide runs as written, with curl, fhirpy and smart-fetch', LONG, async (t) => {
    const bin = await pythonWithClients()
    const contexts = join(folder, 'contexts.json')
    await saveContext(net.network, contexts)
    const gateways = net.network.gateways.map(({ fhir, token }) => ({ fhir, token }))
    writeFileSync(join(folder, 'up.json'), JSON.stringify({ gateways }))
    const { NODE_OPTIONS: _preloads, ...inherited } = process.env
    const PATH = [bin, join(LAUNCHER, '..'), inherited.PATH].join(':')
    const env = { ...inherited, PATH, STELE_CONTEXTS: contexts, NO_PROXY: '127.0.0.1' }

    const page = readFileSync(new URL('docs/integrators/integrating.md', ROOT), 'utf8')
    const [[, , setUp], ...blocks] = page.matchAll(/^```(\w+)\n(.*?)^```$/gms)
    t.ok(blocks.length >= 10)
    let output = ''
    for (const [, language, body] of blocks) {
      if (language === 'text') {
        const lines = body.trimEnd().split('\n')
        t.match(output, new RegExp(lines.map((line) => patternOf(line).source).join('[^]*')))
      } else if (language === 'yaml') {
        copyFileSync(join(folder, 'public.jwks'), join(net.folderOf(1), 'public.jwks'))
        await addClient(parse(body)[0])
      } else {
        const command = language === 'sh' ? body : `python - <<'END'\n${body}END`
        const args = ['-euo', 'pipefail', '-c', `${setUp}\n${command}`]
        const ran = await promisify(execFile)('bash', args, { cwd: folder, env }).catch((error) => {
          throw new Error(`${error.message}\n${error.stdout}`)
        })
        output = ran.stdout
      }
    }
    const exported = readdirSync(join(folder, 'export')).filter((name) =>
      name.startsWith('Observation'),
    )
    const lines = exported
      .map((name) => readFileSync(join(folder, 'export', name), 'utf8'))
      .join('')
    t.match(lines, /"value": ?13\.50?\b/, 'the export holds what curl stored')
  })

  const skip = SYNTHEA === undefined && CORPUS_ABSENT
  await t.test(
    'Synthea bundles go from A to B, with consent only',
    { ...LONG, skip },
    async (t) => {
      const names = readdirSync(SYNTHEA).filter((name) => name.endsWith('.json'))
      t.ok(names.length > 10)
      for (const name of bySize({ usual: coveringAllTypes(names), full: names })) {
        const bytes = readFileSync(join(SYNTHEA, name))
        const sent = JSON.parse(bytes)
        const stored = await fhir(1, 'POST', '', bytes)
        if (!t.equal(stored.status, 200, name, { text: stored.text.slice(0, 2000) })) continue
        const at = sent.entry.findIndex(({ resource }) => resource.resourceType === 'Patient')
        if (at === -1) continue
        const [, id] = /Patient\/([^/]+)/.exec(stored.json.entry[at].response.location)
        const everything = () => fhir(2, 'GET', `Patient/${id}/$everything`)
        const before = await everything()
        t.equal(before.status, 404)

        const account = stele.fromHex(id)
        const keys = stele.keysFromSeeds(randomBytes(32), randomBytes(32))
        const signKey = ed25519KeyId(keys.signer.publicKey)
        const sealKey = keys.sealKeys.publicKey
        await claimAccount(net.institution(1).client, { account, signKey, sealKey })
        const patient = stele.createClient({ chain, transport, account: { id: account, ...keys } })
        const tags = stele.createTagDictionary(await net.institution(1).door.tagKey(account))
        const terms = {
          grantee: { member: 2 },
          purposes: ['TREAT'],
          days: 2,
          confidentialityMax: 'V',
        }
        const { consent } = await stele.grantConsent(patient, terms, tags)
        const read = await everything()
        t.strictSame(countsOf(read.json), countsOf(sent), 'B gets every resource')
        const served = new Set(
          read.json.entry.map(({ resource }) => `${resource.resourceType}/${resource.id}`),
        )
        const cited = [...read.text.matchAll(/"reference":"([^#"][^"]*)"/g)].map(
          ([, target]) => target,
        )
        t.strictSame(
          cited.filter((target) => !served.has(target)),
          [],
          'and every reference resolves',
        )
        await stele.revokeConsent(patient, consent)
        const after = await everything()
        t.strictSame([after.status, after.text], [before.status, before.text], 'and then nothing')

        if (read.text.length > (toJudge.everything?.length ?? Infinity)) continue
        Object.assign(toJudge, { everything: read.text, transaction: stored.text })
      }
    },
  )

  await t.test("HAPI's validator accepts what the gateway serves", LONG, async (t) => {
    const [ana, rao] = await Promise.all(['ana', 'rao'].map(net.person))
    const id = stele.toHex(ana.id)
    const terms = {
      grantee: { account: rao.id },
      purposes: ['TREAT'],
      days: 2,
      types: ['Observation'],
    }
    await stele.grantConsent(ana.client, terms, ana.wallet.tags(0))
    const refusal = ['consent', 'deny', '--as', 'ana', '--account', 'adler']
    const env = { ...process.env, STELE_CONTEXTS: join(folder, 'contexts.json') }
    await promisify(execFile)(LAUNCHER, refusal, { env })
    const details = { who: 'Dr Rao', device: 'ward 3', reason: 'unconscious' }
    await breakGlass(rao.client, { subjects: [ana.id], details })

    const match = {
      resourceType: 'Patient',
      identifier: [{ system: 'urn:example:mrn', value: 'MRN-1001' }],
    }
    const parameters = {
      resourceType: 'Parameters',
      parameter: [{ name: 'resource', resource: match }],
    }
    const batch = {
      resourceType: 'Bundle',
      type: 'batch',
      entry: ['Patient/eva', 'Patient/none'].map((url) => ({ request: { method: 'GET', url } })),
    }
    const requests = {
      metadata: [undefined, 'GET', 'metadata'],
      search: [
        'Encounter',
        'GET',
        `Observation?patient=${id}&_count=2&_include=Observation:encounter`,
      ],
      history: ['Patient', 'GET', 'Patient/eva/_history'],
      match: ['Patient', 'POST', 'Patient/$match', parameters],
      batch: ['Patient', 'POST', '', batch],
      consents: ['Consent', 'GET', `Consent?patient=${id}`],
      audit: ['AuditEvent', 'GET', `AuditEvent?patient=${id}`],
    }
    for (const [name, [type, ...request]] of Object.entries(requests)) {
      const { status, text, json } = await fhir(1, ...request)
      t.equal(status, 200, name, { text })
      if (type)
        t.ok(
          json.entry?.some(({ resource }) => resource?.resourceType === type),
          `with ${type}`,
        )
      toJudge[name] = text
    }
    toJudge.refusal = (await fhir(1, 'POST', 'Observation', { resourceType: 'Observation' })).text
    const errors = await validateWithHapi(t, toJudge)
    for (const name of Object.keys(toJudge)) t.strictSame(errors[name], [], name)
  })

  await t.test('a published client opens a health link', LONG, (t) => healthLinkSteps(t, net))
})
