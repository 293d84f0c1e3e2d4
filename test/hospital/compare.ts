// Each patient claims her accounts and consents. Another hospital then reads her chart and its summary.
import { hash } from 'node:crypto'
import { keysFromSeeds } from '../../client/account.ts'
import { grantConsent } from '../../client/actions/consent.ts'
import { agreeToMerge, getMergeStatus, mergedAccounts } from '../../client/actions/merges.ts'
import { readChart as readWithSdk } from '../../client/actions/read-chart.ts'
import { createClient } from '../../client/create-client.ts'
import { claimAccount } from '../../institution/enrolment/unclaimed.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { differences, linesOf, originalsOf } from './chart-lines.ts'
import { HOSPITAL, inLanes, persist, request } from './engine.ts'
import { summaryDifferences, summaryLinesOf } from './summary-lines.ts'

const READER = 2
const LANES = Array.from({ length: 14 })

/** The keys follow from the account, so that a kept network can be compared again. */
export async function claimAndConsent(
  { chain, transport, institution },
  account,
  { keeper = HOSPITAL, reader = READER } = {},
) {
  const { client, door } = institution(keeper)
  const keys = keysFromSeeds(
    ...['sign', 'seal'].map((use) => hash('sha256', use + toHex(account), 'buffer')),
  )
  const signKey = ed25519KeyId(keys.signer.publicKey)
  await claimAccount(client, { account, signKey, sealKey: keys.sealKeys.publicKey })
  const patient = createClient({ chain, transport, account: { id: account, ...keys } })
  const terms = { grantee: { member: reader }, purposes: ['TREAT'], days: 2 }
  await grantConsent(patient, terms, createTagDictionary(await door.tagKey(account)))
  return patient
}

/** Once two merged accounts are both claimed, they are one only if both wallets agree. */
async function agree(patient) {
  const { questions } = await getMergeStatus(patient, patient.signer().id, {
    consistency: 'linearizable',
  })
  for (const { other } of questions) await agreeToMerge(patient, { other: fromHex(other) })
}

export async function readAll(net, member, first, fault) {
  const resources = []
  for (let path = first; path !== undefined;) {
    const { status, json, text } = await persist(() => request(net, member, 'GET', path))
    if (status !== 200) fault(`${path} gave ${status}: ${text}`)
    resources.push(...(json.entry ?? []).map(({ resource }) => resource))
    path = json.link?.find(({ relation }) => relation === 'next')?.url
  }
  return resources
}

async function readSummary(net, patient, fault) {
  const path = `Patient/${patient}/$summary`
  const { status, json, text } = await persist(() => request(net, READER, 'GET', path))
  if (status === 200) return summaryLinesOf(json)
  fault(`${path} gave ${status}: ${text}`)
  return []
}

/** A number without its system is looked up only at this hospital, which has no daily limit. */
async function readChart(net, truth, fault) {
  const groups = new Map()
  for (const number of truth.numbers) {
    const found = await readAll(net, HOSPITAL, `Patient?identifier=${number}`, fault)
    if (found.length !== 1) fault(`${number} finds ${found.length} patients`)
    for (const { id } of found) {
      const group = await persist(() =>
        mergedAccounts(net.institution(HOSPITAL).client, fromHex(id)),
      )
      groups.set(toHex(group.survivor), group.accounts)
    }
  }
  if (groups.size !== 1) fault(`the patient has ${groups.size} charts`)
  if (groups.size === 0) return { resources: [], summary: [], wallets: [] }
  const [[survivor, accounts]] = groups
  if (accounts.length !== truth.accounts)
    fault(`${accounts.length} accounts, not ${truth.accounts}`)
  const wallets = await Promise.all(
    accounts.map((account) => persist(() => claimAndConsent(net, account))),
  )
  for (const wallet of wallets) await persist(() => agree(wallet))
  return {
    wallets,
    resources: await readAll(net, READER, `Patient/${survivor}/$everything`, fault),
    summary: await readSummary(net, survivor, fault),
  }
}

/** The messages of her own chart that list a record which is not in it. Only she opens those. */
async function dividedOriginals(wallet) {
  const input = {
    subject: wallet.signer().id,
    purpose: 'PATRQT',
    details: { who: 'Patient', device: 'phone', reason: '' },
  }
  const { resources } = await persist(() => readWithSdk(wallet, input))
  const own = resources.map(({ bytes }) => JSON.parse(Buffer.from(bytes)))
  const names = new Set(own.map(({ id }) => `urn:uuid:${id}`))
  return originalsOf(
    own.filter(({ context }) => context?.related?.some(({ reference }) => !names.has(reference))),
  )
}

const hasUnmerge = ({ messages }) => messages.some(({ text }) => text?.includes('|ADT^A37'))

const isKept = ({ route, isTraining, decision }) =>
  route !== 'fhir' && !isTraining && decision?.choice !== 'discard'

export const compare = ({ net, stories, counts, fault }) =>
  inLanes(LANES, stories, async (story) => {
    const originals = []
    for (const truth of story.charts()) {
      const inChart = (text) => fault(story, `${truth.numbers[0]} ${text}`)
      const { resources, summary, wallets } = await readChart(net, truth, inChart)
      differences(truth.lines, linesOf(resources)).forEach(inChart)
      summaryDifferences(truth.summary, summary).forEach(inChart)
      originals.push(...originalsOf(resources))
      for (const wallet of hasUnmerge(story) ? wallets : [])
        originals.push(...(await dividedOriginals(wallet)))
      counts.charts++
      counts.facts += truth.lines.length
    }
    const sent = new Set(story.messages.filter(isKept).map(({ id }) => id))
    for (const text of differences(sent, new Set(originals))) fault(story, `original ${text}`)
  })
