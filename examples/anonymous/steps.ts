/** The steps of the anonymous demo. Each throws if the network does anything else than it says. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { switchOnFeatures } from '../../cli/demo/features.ts'
import { INSTITUTIONS } from '../../cli/demo/people.ts'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { createClient, type Client } from '../../client/create-client.ts'
import { chainFromGenesis, fallback, http, listSearches, search } from '../../client/index.ts'
import { anonymousClient, renewCredentials } from '../../main/sdk/credentials.ts'
import { certifyStaff, type PortalAddress } from '../../main/sdk/portal.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import { toHex } from '../../primitives/bytes.ts'
import { poll } from '../../primitives/async/retry.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { commandsOn, type NetworkScene } from '../shared/sample-scene.ts'
import type { Say, Step } from '../shared/run-demo.ts'
import { PROOF_STEPS } from './proof-steps.ts'
import { ADD_ONS } from '../../main/add-ons.ts'

const RESEARCH = ['--purpose', 'HRESCH']
const ANONYMOUSLY = [...RESEARCH, '--anonymous', '--as', 'lindqvist']
const DETAILS = { who: 'Anonymous', device: '', reason: '' }

export interface Scene extends NetworkScene {
  person(name: string): Promise<Client>
  at(member: number): PortalAddress
}

export async function setScene(network: SampleNetwork, say: Say): Promise<Scene> {
  await switchOnFeatures(network.directory, ['credentials'], ADD_ONS)
  const chain = chainFromGenesis(readGenesis(network.genesis))
  const transport = fallback(network.nodes.map(({ rpc }) => http(rpc)))
  return {
    network,
    stele: await commandsOn(network, import.meta.dirname, say),
    at: (member) => network.gateways[member - 1]!,
    async person(name) {
      const { wallet: path, passphraseFile } = network.people.find((each) => each.name === name)!
      const wallet = await openWallet(path, readFileSync(passphraseFile, 'utf8').trim())
      return createClient({ chain, transport, account: wallet.account(0) })
    },
  }
}

interface Found {
  readonly hits: readonly { readonly subject: string }[]
  readonly remaining: number
}

const searchFor = async ({ stele }: Scene, type: string): Promise<Found> =>
  (await stele.json('search', '--type', type, ...ANONYMOUSLY)) as unknown as Found

/** The accounts of the researcher's permitted searches, as the auditor of a hospital sees them. */
async function loggedAccounts(scene: Scene): Promise<string[]> {
  const { searches } = await listSearches(await scene.person('weber'))
  return searches
    .filter(({ outcome, person }) => outcome === 'permit' && person?.kind === 'anonymous')
    .map(({ requester }) => toHex(requester))
}

/** A hospital indexes new records within seconds. Ben's doctor looks for them until then. */
async function untilIndexed(scene: Scene): Promise<void> {
  const doctor = await scene.person('rao')
  const asked = { where: [{ type: ['Observation'] }], purpose: 'TREAT', details: DETAILS } as const
  const toRao = ['--account', 'rao', '--purpose', 'TREAT', '--days', '2']
  await scene.stele.run('consent', 'grant', ...toRao, '--as', 'ben')
  const { hits } = await poll(() => search(doctor, { ...asked, limit: 1 }), {
    until: (found) => found.hits.length > 0,
    attempts: 240,
    pauseMs: 500,
  })
  assert.ok(hits.length > 0, "the hospital has not indexed Ben's records")
}

export const STEPS: readonly Step<Scene>[] = [
  [
    'a researcher searches twice anonymously, before and after a patient allows it',
    async (scene, say) => {
      const { stele } = scene
      await untilIndexed(scene)
      say((await stele.run('credential', 'renew', '--as', 'lindqvist')).trim())
      assert.deepEqual((await searchFor(scene, 'Observation')).hits, [])
      const terms = ['--role', 'researcher', ...RESEARCH, '--type', 'Observation', '--days', '30']
      await stele.run('consent', 'anonymous', ...terms, '--as', 'ben')
      const { hits } = await searchFor(scene, 'Observation')
      const ben = toHex((await scene.person('ben')).signer().id)
      assert.deepEqual([...new Set(hits.map(({ subject }) => subject))], [ben])
      say(`no hit at first, and then ${hits.length} of Ben's observations`)

      const accounts = await loggedAccounts(scene)
      const own = toHex((await scene.person('lindqvist')).signer().id)
      assert.equal(new Set([...accounts, own]).size, 3)
      say(
        `the log shows two unrelated accounts: ${accounts.map((id) => id.slice(0, 8)).join(', ')}`,
      )
    },
  ],
  [
    'the researcher reads what the consent covers, and the patient sees it',
    async ({ stele, person }, say) => {
      const subject = toHex((await person('ben')).signer().id)
      const asked = ['--subject', subject, '--reason', 'blood pressure', '--out', '-']
      const bundle = JSON.parse(await stele.run('chart', ...asked, ...ANONYMOUSLY))
      const types = new Set(JSON.stringify(bundle.entry).match(/(?<="resourceType":")\w+/g))
      assert.deepEqual([...types], ['Observation'])
      const trail = await stele.run('audit', '--as', 'ben')
      assert.match(trail, /An anonymous researcher at North University/)
      assert.doesNotMatch(trail, /Lindqvist/i)
      say(trail.match(/An anonymous researcher.*/)![0])
    },
  ],
  [
    "the policy refuses a clerk's credential",
    async ({ person, at }, say) => {
      const administrator = await person('adler')
      const clerk = await person('weber')
      const account = toHex(clerk.signer().id)
      const certify = (value: string) => {
        const certified = { value, untilMs: Date.now() + 30 * DAY_MS }
        return certifyStaff(administrator, at(1), { account, attribute: 'role', certified })
      }
      await certify('clerk')
      const asked = { kind: 'search', purpose: 'HRESCH' } as const
      const anonymous = await anonymousClient(clerk, asked, { own: at(1), relay: at(2) })
      const searching = search(anonymous, { ...asked, where: [{ code: ['x'] }], details: DETAILS })
      await assert.rejects(searching, { code: 'CLIENT_SEARCH_FORBIDDEN' })
      say('the proof holds, but a clerk may not search for research')
      // A clerk reads no search log, and a later step needs Jo Weber to.
      await certify('privacy-officer')
    },
  ],
  [
    'the budget of one scope runs out, although the account is hidden',
    async ({ person, at }, say) => {
      const researcher = await person('lindqvist')
      const credentials = await renewCredentials(researcher, at(4))
      const where = [{ code: Array.from({ length: 16 }, (_, i) => `urn:example|${i}`) }]
      async function searchOnce(relay: number): Promise<number | null> {
        const options = { own: at(4), relay: at(1 + (relay % 3)), credentials }
        const client = await anonymousClient(
          researcher,
          { kind: 'search', purpose: 'HRESCH' },
          options,
        )
        return (await search(client, { where, purpose: 'HRESCH', details: DETAILS })).remaining
      }
      const left = [await searchOnce(0)]
      while (left.at(-1)! >= 16) left.push(await searchOnce(left.length))
      await assert.rejects(searchOnce(0), { code: 'CLIENT_SEARCH_BUDGET_SPENT' })
      say(`terms left after each search, each from a new account: ${left.join(', ')}; then refused`)
    },
  ],
  [
    'three members vote to open one request, and two cannot',
    async (scene, say) => {
      const [account] = await loggedAccounts(scene)
      const open = (member: number) => {
        const file = (name: string): string =>
          scene.stele.at(`${INSTITUTIONS[member - 1]!.slug}/${name}`)
        const keys = ['--share', file('opening-share.txt'), '--governance', file('governance.json')]
        return scene.stele.json(
          'credential',
          'open',
          account!,
          ...keys,
          '--config',
          file('custodian.yaml'),
        )
      }
      await open(1)
      assert.partialDeepStrictEqual(await open(2), { passed: false, holder: null })
      assert.partialDeepStrictEqual(await open(3), { passed: true, holder: null })
      assert.equal((await open(1))['holder'], null)
      const own = toHex((await scene.person('lindqvist')).signer().id)
      assert.deepEqual((await open(2))['holder'], { account: own, name: 'Prof Lindqvist' })
      const config = scene.stele.at(`${INSTITUTIONS[3]!.slug}/custodian.yaml`)
      const listed = await scene.stele.run('credential', 'openings', '--config', config)
      assert.equal(listed.match(/opened: Prof Lindqvist/g)?.length, 1)
      for (const line of listed.trimEnd().split('\n')) say(line)
    },
  ],
  ...PROOF_STEPS,
]
