/** The commands that start, approve and complete a petition, which they call a request. */
import type { Command } from 'commander'
import type { FamilyOutcome } from '../../../client/actions/family/family-everywhere.ts'
import { getFamily } from '../../../client/actions/family/get-family.ts'
import type { PetitionView } from '../../../client/actions/family/get-family.ts'
import {
  approvePetition,
  completePetition,
  startPetition,
} from '../../../client/actions/family/petitions.ts'
import type { Client } from '../../../client/create-client.ts'
import { clientError } from '../../../client/errors.ts'
import {
  KEY_REQUEST_LIMITS,
  KEY_REQUEST_PREFIX,
  parseKeyRequest,
} from '../../../client/family/key-request.ts'
import type { RequestedKeys } from '../../../client/family/key-request.ts'
import type { Ward } from '../../../client/wallet-wards.ts'
import { readInput } from '../../../host/input-file.ts'
import { decodeText } from '../../../host/text.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { collect, signingAs } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { Person, PersonOptions } from '../../support/command-options.ts'
import { atWards, fingerprint, report, withWallet } from '../../support/options/family-options.ts'
import { petitionText, shortId } from '../../support/text/family-text.ts'
import { print, printJson, say } from '../../support/output.ts'
import { hospitalName } from '../../support/patient-accounts.ts'
import { warnOfMissing } from '../../support/names/listed-wards.ts'
import { onlyMatch, prefixOf, Reference } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { findWards, forOption } from '../../support/names/wards.ts'
import { confirm } from '../../support/confirm.ts'

interface RequestOptions extends PersonOptions {
  readonly for: string
  readonly fingerprint?: readonly string[]
}

/** A petition, and the account that it is about. */
interface Found extends Ward {
  readonly petition: PetitionView
}

const BY_TELEPHONE =
  'Call the patient, and have them read out the fingerprint from their new wallet. Are all digits the same?'
const WITH_FLAG = 'give the digits that the patient reads out to you with --fingerprint'

const forCommand = (parent: Command, name: string): Command =>
  personOptions(parent.command(name)).addOption(forOption().makeOptionMandatory())

const fingerprintOption = (command: Command): Command =>
  command.option(
    '--fingerprint <digits...>',
    'as the patient reads them out, one for each hospital (default: compare at the terminal)',
    collect(fingerprint),
  )

export function registerAsk(parent: Command, aim: 'access' | 'takeover'): Command {
  return forCommand(parent, aim).action((options: RequestOptions, command: Command) =>
    withWallet(command, async (person) => {
      const wards = await findWards(person, options.for, options)
      const outcomes = await atWards(person, wards, (signer, { account }) =>
        startPetition(signer, { subject: account, aim }),
      )
      await reportPetitions(person, outcomes, options)
    }),
  )
}

export function registerNewKeys(parent: Command, name: 'recover' | 'handover'): Command {
  const aim = name === 'recover' ? 'recovery' : name
  return fingerprintOption(forCommand(parent, name))
    .requiredOption('--request <file or code>', 'from `stele wallet recover request`')
    .action((options: RequestOptions & { request: string }, command: Command) =>
      withWallet(command, async (person) => {
        const requested = await readRequest(options.request, person.client)
        const all = await findWards(person, options.for, options)
        const wards = await requestedOf(person, all, requested)
        const keysOf = ({ member }: Ward): RequestedKeys =>
          requested.find((each) => each.member === member)!
        for (const ward of wards) await compareKeys(person, ward, keysOf(ward), requested, options)
        const outcomes = await atWards(person, wards, (signer, ward) =>
          startPetition(signer, { subject: ward.account, aim, keys: keysOf(ward) }),
        )
        await reportPetitions(person, outcomes, options)
        await tellHowToFinish(person, outcomes, 'once it is complete')
      }),
    )
}

export function registerApprove(parent: Command): Command {
  return fingerprintOption(forCommand(parent, 'approve'))
    .argument('[request...]', 'ids or id prefixes (default: those with the fingerprints, or ask)')
    .action((ids: string[], options: RequestOptions, command: Command) =>
      withWallet(command, async (person) => {
        const chosen = await chooseToApprove(person, ids, options)
        const outcomes = await atWards(person, chosen, (signer, ward) => {
          const { id, fingerprint: compared } = ward.petition
          return approvePetition(signer, { petition: id, fingerprint: compared ?? undefined })
        })
        await reportPetitions(person, outcomes, options)
      }),
    )
}

export function registerComplete(parent: Command): Command {
  const name = `stele ${parent.name()} complete`
  return personOptions(parent.command('complete'))
    .description('carry out a recovery, takeover or hand-over after its delay')
    .argument('[request...]', 'ids; without --for, one full id, which any account can complete')
    .addOption(forOption())
    .option('--wait', 'wait until the delay is over; this also works for emergency access')
    .addHelpText('after', `\nExamples:\n  ${name} --for ana\n  ${name} --for ana --wait`)
    .action(complete)
}

export async function readRequest(text: string, { chain }: Client): Promise<RequestedKeys[]> {
  if (text.startsWith(KEY_REQUEST_PREFIX)) return parseKeyRequest(text, chain.id)
  const input = await readInput(text, KEY_REQUEST_LIMITS.charactersMax)
  if ('rule' in input)
    throw clientError('CLIENT_KEY_REQUEST_INVALID', { details: { path: text, rule: input.rule } })
  return parseKeyRequest(decodeText(input.bytes), chain.id)
}

async function requestedOf(
  { client }: Person,
  wards: readonly Ward[],
  requested: readonly RequestedKeys[],
): Promise<Ward[]> {
  const found = wards.filter(({ member }) => requested.some((each) => each.member === member))
  if (new Set(found.map(({ member }) => member)).size < found.length)
    throw usage('this person has two accounts at one hospital; give one account id with --for')
  for (const { member } of wards.filter((ward) => !found.includes(ward)))
    say(`note: the request has no keys for the account at ${await hospitalName(client, member)}`)
  for (const { member } of requested.filter((each) => !wards.some((w) => w.member === each.member)))
    say(`note: you act for no account of this person at ${await hospitalName(client, member)}`)
  if (found.length === 0) throw usage('the request is for other hospitals than this person has')
  return found
}

async function compareKeys(
  { client }: Person,
  { label, member }: Ward,
  keys: { readonly fingerprint: string },
  all: readonly { readonly member: number; readonly fingerprint: string | null }[],
  { fingerprint: heard }: RequestOptions,
): Promise<void> {
  const hospital = await hospitalName(client, member)
  if (heard !== undefined) {
    if (heard.includes(keys.fingerprint)) return
    const isForAnother = (digits: string): boolean =>
      all.some((each) => each.member !== member && each.fingerprint === digits)
    if (heard.every(isForAnother))
      throw usage(
        `the fingerprint for ${hospital} is missing, so nothing was approved; ask the patient to read out one for each hospital, and give them all after --fingerprint`,
      )
    throw clientError('CLIENT_FINGERPRINT_DIFFERS', { details: { hospital } })
  }
  say(`This gives the account of ${label} at ${hospital} to the keys ${keys.fingerprint}.`)
  if (!(await confirm(BY_TELEPHONE, WITH_FLAG))) throw notApproved()
}

const notApproved = (): SteleError =>
  new SteleError({ code: 'USAGE_NOT_CONFIRMED', message: 'nothing was approved' })

async function petitionsOf(person: Person, options: RequestOptions): Promise<Found[]> {
  const found: Found[] = []
  for (const ward of await findWards(person, options.for, options)) {
    const signer = signingAs(person.client, person.wallet, ward.relation)
    const { petitions, incomplete } = await getFamily(signer, { subject: ward.account })
    if (incomplete) warnOfMissing('requests')
    found.push(...petitions.map((petition) => ({ ...ward, petition })))
  }
  return found
}

function byPrefix(all: readonly Found[], text: string): Found {
  const prefix = prefixOf(text)
  const matches = all
    .map((found) => ({ found, id: toHex(found.petition.id), label: found.petition.aim }))
    .filter(({ id }) => prefix !== undefined && id.startsWith(prefix))
  const hint = '`stele guardian status --for NAME` shows the ids'
  return onlyMatch(new Reference('request', text), matches, hint).found
}

/** New keys are approved only after their fingerprint was compared, also if they are named by id. */
async function chooseToApprove(
  person: Person,
  ids: readonly string[],
  options: RequestOptions,
): Promise<Found[]> {
  const all = await petitionsOf(person, options)
  const open = all.filter(({ petition }) => petition.open)
  if (ids.length > 0) {
    const named = ids.map((id) => byPrefix(all, id))
    const keys = named.map(({ member, petition }) => ({
      member,
      fingerprint: petition.fingerprint,
    }))
    for (const each of named) {
      const { fingerprint: shown } = each.petition
      if (shown !== null) await compareKeys(person, each, { fingerprint: shown }, keys, options)
    }
    return named
  }
  if (open.length === 0) throw usage('there is no open request for this person')
  if (options.fingerprint !== undefined) {
    return options.fingerprint.flatMap((heard) => {
      const same = open.filter(({ petition }) => petition.fingerprint === heard)
      if (same.length > 0) return same
      throw clientError('CLIENT_FINGERPRINT_DIFFERS', { details: { fingerprint: heard } })
    })
  }
  const chosen: Found[] = []
  for (const each of open) {
    const { petition, member, relation } = each
    const own = person.wallet.account(relation).id
    const isApproved = petition.approvals.some((account) => equalBytes(account, own))
    if (!isApproved)
      say(`At ${await hospitalName(person.client, member)}, ${petitionText(petition)}`)
    const [question, instead] =
      petition.fingerprint === null
        ? ['Do you approve this?', `give the id of the request, ${shortId(petition.id)}`]
        : [BY_TELEPHONE, WITH_FLAG]
    if (isApproved || (await confirm(question, instead))) chosen.push(each)
  }
  if (chosen.length === 0) throw notApproved()
  return chosen
}

/** For each account: its approved petition, or else the newest, whose state then tells what is wrong. */
function chooseToComplete(all: readonly Found[]): Found[] {
  if (all.length === 0) throw usage('there is no request for this person')
  return [...Map.groupBy(all, ({ account }) => toHex(account)).values()].map((same) => {
    const open = same.filter(({ petition }) => petition.open)
    const approved = open.filter(({ petition }) => petition.readyMs !== null)
    const [first, second] = approved.filter(({ petition }) => petition.aim !== 'access')
    if (second === undefined)
      return (
        first ?? open.find(({ petition }) => petition.aim !== 'access') ?? approved[0] ?? same[0]!
      )
    const texts = approved.map(({ petition }) => petitionText(petition)).join('\n')
    throw usage(`several requests are approved; give the id of one:\n${texts}`)
  })
}

const DONE = {
  access: 'you can read the chart now, if you approved this',
  recovery: 'the account has its new keys',
  takeover: 'the guardians who approved are now representatives',
  handover: 'the account has its new keys, and all representation has ended',
  appointment: 'the representative can now act for the patient',
} as const

function complete(
  ids: readonly string[],
  options: Partial<RequestOptions> & PersonOptions & { readonly wait?: boolean },
  command: Command,
): Promise<void> {
  const { for: name, wait = false } = options
  if (name === undefined && !(ids.length === 1 && /^[0-9a-f]{64}$/.test(ids[0]!)))
    throw usage('give --for NAME, or the full id of one request')
  return withWallet(command, async (person) => {
    if (name === undefined) {
      await completePetition(person.client, fromHex(ids[0]!), { wait })
      return options.json === true ? printJson({ complete: true }) : print('completed')
    }
    const all = await petitionsOf(person, { ...options, for: name })
    const chosen = ids.length > 0 ? ids.map((id) => byPrefix(all, id)) : chooseToComplete(all)
    const outcomes = await atWards(person, chosen, async (signer, ward) => {
      const { petition } = ward
      if (wait && petition.state === 'waiting') say(`waiting for ${petitionText(petition)}`)
      await completePetition(signer, petition.id, { wait })
      if (petition.aim === 'handover') await person.change((now) => now.wards.remove(ward.account))
      return petition.aim
    })
    await report(person.client, outcomes, { ...options, field: 'aim' }, (aim) => DONE[aim])
    const withAim = (...aims: string[]): typeof outcomes =>
      outcomes.filter((each) => !each.error && aims.includes(each.value))
    await tellHowToFinish(person, withAim('recovery', 'handover'), 'now')
    if (withAim('takeover').length > 0)
      say('to write consents, each of them runs: stele representative accept NAME')
  })
}

function reportPetitions(
  { client }: Person,
  outcomes: readonly FamilyOutcome<PetitionView>[],
  options: PersonOptions,
): Promise<void> {
  return report(client, outcomes, { ...options, field: 'request' }, petitionText)
}

/** A patient who has lost the wallet has lost the account ids too. */
async function tellHowToFinish(
  { client }: Person,
  outcomes: readonly FamilyOutcome<unknown>[],
  when: string,
): Promise<void> {
  const accounts: string[] = []
  for (const { account, member, error } of outcomes) {
    const hospital = await hospitalName(client, member)
    if (!error) accounts.push(`${toHex(account)}@${hospital.replace(/^member /, '')}`)
  }
  if (accounts.length > 0)
    say(`tell the patient to run ${when}: stele wallet recover finish ${accounts.join(' ')}`)
}
