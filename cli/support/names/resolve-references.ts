/** Replaces the names and id prefixes among a command's options and arguments by ids. */
import type { Command } from 'commander'
import { listRecords } from '../../../client/actions/index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { errorCode } from '../../../primitives/error.ts'
import { unlockWallet } from '../command-options.ts'
import type { PersonOptions } from '../command-options.ts'
import { listAt, ownAccountsOf, wardAccountsOf } from '../consent-accounts.ts'
import type { AccountsOptions } from '../consent-accounts.ts'
import type { ContextNeeds } from '../contexts/context-selection.ts'
import { findAccount } from './find-account.ts'
import { Lookup } from './lookup.ts'
import { onlyMatch, prefixOf, Reference } from './references.ts'
import type { Candidate, ReferenceKind } from './references.ts'
import { summaryOf } from '../text/chart-text.ts'
import { say } from '../output.ts'
import { recordsUnderConsent } from '../records-under-consent.ts'
import type { ConsentListOptions } from '../records-under-consent.ts'
import { dayText, usage } from '../usage.ts'

/** The relation decides who signs the lookups, and records are looked up by their subject. */
const ORDER: readonly ReferenceKind[] = [
  'relation',
  'member',
  'account',
  'own account',
  'patient account',
  'staff account',
  'staff person',
  'consent',
  'record',
  'proposal',
]

export async function resolveReferences(command: Command, needs: ContextNeeds): Promise<void> {
  const holders = [command.opts(), command.processedArgs] as Record<string, unknown>[]
  const lookup = new Lookup(command.opts(), needs)
  try {
    for (const kind of ORDER) for (const holder of holders) await resolveIn(holder, kind, lookup)
  } finally {
    await lookup.close()
  }
}

async function resolveIn(
  holder: Record<string, unknown>,
  kind: ReferenceKind,
  lookup: Lookup,
): Promise<void> {
  for (const [key, value] of Object.entries(holder)) {
    if (Array.isArray(value)) await resolveIn(value as never, kind, lookup)
    if (value instanceof Reference && value.kind === kind) holder[key] = await idOf(value, lookup)
  }
}

async function idOf(reference: Reference, lookup: Lookup): Promise<Uint8Array | number> {
  const byPrefix = (candidates: readonly Candidate[], list: string): Uint8Array => {
    const matches = candidates.filter(({ id }) => id.startsWith(prefixOf(reference.text)!))
    return fromHex(onlyMatch(reference, matches, `\`${list}\` shows the ids`).id)
  }
  // The lookup would be signed with the person's own account, just before the anonymous request.
  if (reference.kind === 'patient account' && lookup.options.anonymous === true) {
    throw usage('--anonymous needs the whole id, which an anonymous search prints after "to read"')
  }
  switch (reference.kind) {
    case 'relation':
      return relationOf(reference, lookup)
    case 'member':
      return lookup.member(reference.text)
    case 'consent':
      return byPrefix(await consents(lookup), 'stele consent list')
    case 'record':
      return byPrefix(await records(lookup), 'stele record list')
    case 'proposal':
      return byPrefix(await proposals(lookup), 'stele member list')
    default:
      return findAccount(reference, lookup)
  }
}

async function relationOf(reference: Reference, lookup: Lookup): Promise<number> {
  const member = await lookup.member(reference.text)
  const { wallet } = await unlockWallet(lookup.options as PersonOptions)
  const atMember = wallet.relations.filter((relation) => relation.member === member)
  const own = atMember.filter(({ acting }) => !acting)
  const matches = (own.length > 0 ? own : atMember).map(({ index }) => ({
    id: String(index),
    label: `account at ${reference.text}`,
  }))
  return Number(onlyMatch(reference, matches, '`stele wallet show` lists your accounts').id)
}

/** The consents of all the wallet's accounts, so that a prefix means the same with each. */
async function consents(lookup: Lookup): Promise<Candidate[]> {
  const person = await lookup.person()
  const { for: ward } = lookup.options as AccountsOptions
  const accounts =
    ward === undefined ? ownAccountsOf(person.wallet) : (await wardAccountsOf(person, ward)).known
  return (await listAt({ person }, accounts))
    .flatMap(({ stored }) => stored)
    .map(({ id, kind, status, terms }) => {
      const { effect, purposes, until } = terms.rules[0]!
      const end = until === NO_END ? 'revoked' : dayText(Number(until))
      const what = purposes.join(',') || 'any purpose'
      const label = `${status}, ${what}, until ${end}`
      return { id: toHex(id), label: kind === 'grant' ? label : `${label} (directive: ${effect})` }
    })
}

async function records(lookup: Lookup): Promise<Candidate[]> {
  const client = await lookup.signer()
  if (client === undefined) {
    throw usage('give the full record id')
  }
  const { subject } = lookup.options
  try {
    const listed = await listRecords(client, subject === undefined ? {} : { subject })
    return listed.map(({ record, version }) => ({ id: record, label: `version ${version}` }))
  } catch (error) {
    const options = lookup.options as ConsentListOptions
    if (errorCode(error) !== 'RPC_NOT_FOUND' || options.purpose === undefined) throw error
    const { resources, missing } = await recordsUnderConsent(client, options, error)
    say("note: the search for this id prefix is an entry in the patient's audit trail")
    return [
      ...resources.map((each) => ({ id: toHex(each.record), label: summaryOf(each).title ?? '' })),
      ...missing.map(({ record }) => ({ id: toHex(record), label: '' })),
    ]
  }
}

async function proposals(lookup: Lookup): Promise<Candidate[]> {
  const { proposals: all } = await (await lookup.nodes()).call('cluster_membership', {})
  return all.map(({ proposal, state }) => ({ id: proposal, label: state }))
}
