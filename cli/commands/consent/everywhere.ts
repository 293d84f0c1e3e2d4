/** The parts of `stele consent` that concern several hospitals, and the note for the grantee. */
import { Option } from 'commander'
import {
  findConsents,
  grantConsentEverywhere,
  revokeConsentEverywhere,
} from '../../../client/actions/consent-everywhere.ts'
import type { Everywhere, RevocationTarget } from '../../../client/actions/consent-everywhere.ts'
import { sendPatientNote } from '../../../client/actions/send-patient-note.ts'
import { attempt } from '../../../client/charts/own-accounts.ts'
import { asListed } from '../../../client/charts/same-consent.ts'
import { compileConsent } from '../../../client/consent-choices.ts'
import type { ConsentChoices } from '../../../client/consent-choices.ts'
import { grantAsDirective } from '../../../client/directives/stored.ts'
import type { Holder } from '../../../client/wallet-holder.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { counted } from '../../support/text/chart-text.ts'
import type { Person, PersonOptions } from '../../support/command-options.ts'
import { ownAccountsOf } from '../../support/consent-accounts.ts'
import { warningsAbout } from './consent-text.ts'
import { noteLeftOut } from './left-out.ts'
import { EXIT, explain, print, printJson, say, suggest, table } from '../../support/output.ts'
import { hospitalName } from '../../support/patient-accounts.ts'

const NO_NOTE_FOR_MEMBERS =
  'note: an institution is not sent your name; its staff open your chart by your account id'

export const allHospitalsOption = (help: string): Option =>
  new Option('--all-hospitals', help).conflicts('relation')

const hasSeveral = ({ wallet }: Person): boolean =>
  wallet.relations.filter(({ account, acting }) => account && !acting).length > 1

export async function grantEverywhere(
  person: Person,
  choices: ConsentChoices,
  holder: Holder | undefined,
  options: PersonOptions,
): Promise<void> {
  const { client, wallet } = person
  const tagged = wallet.relations.filter(({ tagKey }) => tagKey !== undefined)
  const known = tagged.map(({ index }) => wallet.tags(index).meanings().length)
  try {
    const result = await grantConsentEverywhere(client, wallet, choices, holder && { holder })
    await report(person, result, options, (count, failed) =>
      count === 0 ? 'NOT granted' : failed ? 'granted, but the note was not sent' : 'granted',
    )
    for (const [i, { index }] of tagged.entries())
      await person.remember(wallet.tags(index).meanings().slice(known[i]), index)
    for (const { relation, consents } of result.accounts)
      for (const id of consents) await warnOfRefusals(person, relation, id, choices)
    if ('member' in choices.grantee) say(NO_NOTE_FOR_MEMBERS)
    else if ((holder ?? wallet.holder) === undefined)
      say('note: the grantee sees no name for you; to add one, run this again with --name')
    const [first] = result.accounts.flatMap(({ consents }) => consents)
    suggest(
      `to revoke it later: stele consent revoke ${toHex(first!)} --all-hospitals --wallet ${options.wallet}`,
    )
  } finally {
    await client.transport.close()
  }
}

/** Returns what it revoked. */
export async function revokeEverywhere(
  person: Person,
  target: RevocationTarget,
  options: PersonOptions,
): Promise<Uint8Array[]> {
  const { client, wallet } = person
  const result = await revokeConsentEverywhere(client, wallet, target).catch((error: unknown) => {
    if (!(error instanceof SteleError) || error.code !== 'CLIENT_CONSENT_INVALID') throw error
    const message = 'no account of this wallet has a consent with this id'
    throw new SteleError({ code: 'CONSENT_NOT_FOUND', message, cause: error })
  })
  await report(person, result, options, revocationStatus)
  if (result.complete && 'consent' in target) await noteOtherConsents(person, target.consent)
  return result.accounts.flatMap(({ consents }) => consents)
}

export const revocationStatus = (count: number, failed: boolean): string =>
  failed ? 'NOT fully revoked' : count === 0 ? 'nothing left to revoke' : 'revoked'

/** A counterpart that was amended no longer looks the same, so the patient is told what remains. */
async function noteOtherConsents({ client, wallet }: Person, id: Uint8Array): Promise<void> {
  const others = await findConsents(client, wallet, { granteeOf: id })
  const count = others.flatMap(({ consents }) => consents).length
  if (count === 0) return
  say(
    `note: the same grantee still holds ${counted(count, 'other consent')}; see \`stele consent list --all-hospitals\``,
  )
}

export async function report(
  { client }: Person,
  { complete, accounts, unamended = [] }: Everywhere & { unamended?: readonly Uint8Array[] },
  { json }: PersonOptions,
  statusOf: (consents: number, failed: boolean) => string,
): Promise<void> {
  const names = await Promise.all(accounts.map(({ member }) => hospitalName(client, member)))
  if (json === true) {
    const rows = accounts.map(({ error, ...rest }, i) => ({
      ...rest,
      hospital: names[i],
      error: error === undefined ? null : { code: error.code, retryable: error.retryable },
    }))
    printJson({
      complete,
      accounts: rows,
      ...(unamended.length > 0 && { complete: false, unamended }),
    })
  } else {
    const rows = accounts.map(({ consents, error }, i) => [
      names[i]!,
      statusOf(consents.length, error !== undefined),
      consents.map(toHex).join(' '),
    ])
    print(table([['HOSPITAL', 'RESULT', 'CONSENT'], ...rows]))
  }
  if (unamended.length > 0) process.exitCode = EXIT.incomplete
  if (complete) return
  accounts.forEach(({ error }, i) => error && say(`${names[i]}: ${explain(error).split('\n')[0]}`))
  say('incomplete: run the same command again to finish; it repeats nothing that is done')
  process.exitCode = EXIT.incomplete
}

/** After a grant: a standing refusal wins over it. */
export async function warnOfRefusals(
  { client, wallet }: Person,
  relation: number,
  id: Uint8Array,
  choices: ConsentChoices,
): Promise<void> {
  const at = ownAccountsOf(wallet).find((each) => each.relation === relation)!
  const grant = asListed(compileConsent(choices, wallet.tags(relation), client.nowMs(), () => true))
  const terms = grantAsDirective(grant, at.tags)
  for (const warning of await warningsAbout(client, at, { id, terms })) say(`warning: ${warning}`)
  await noteLeftOut(client, at, terms)
}

/** After a grant at one account. The consent stands, so a note that fails is only a warning. */
export async function afterSingleGrant(
  person: Person,
  { consent, grantee }: { consent: Uint8Array; grantee: ConsentChoices['grantee'] },
  { holder, isChosen }: { holder: Holder | undefined; isChosen: boolean },
): Promise<void> {
  const { client, wallet, relation } = person
  if (!isChosen && hasSeveral(person)) {
    const name = await hospitalName(client, wallet.relations[relation]!.member)
    say(`note: this consent covers only your account at ${name}; --all-hospitals covers them all`)
  }
  const named = holder ?? wallet.holder
  if (named === undefined) return
  if (!('account' in grantee)) return say(NO_NOTE_FOR_MEMBERS)
  const note = { consent, grantee: grantee.account, holder: named }
  const sent = await attempt(() => sendPatientNote(client, note), {})
  if (sent instanceof SteleError)
    say(`warning: the consent is granted, but the grantee was not sent your name (${sent.code})`)
}

/** After a revocation at one account: the patient may believe that it has ended everywhere. */
export async function warnOfCounterparts(person: Person, consent: Uint8Array): Promise<void> {
  if (!hasSeveral(person)) return
  const once = { attempts: 1 }
  const { client, wallet } = person
  const found = await attempt(() => findConsents(client, wallet, { consent }, once), once)
  const command = `stele consent revoke ${toHex(consent)} --all-hospitals`
  if (found instanceof SteleError) {
    if (found.code !== 'CLIENT_CONSENT_INVALID')
      say(`note: your other accounts could not be checked; to revoke there too: ${command}`)
    return
  }
  const count = found.filter(
    ({ relation, consents }) => relation !== person.relation && consents.length > 0,
  ).length
  if (count > 0)
    say(
      `warning: the same consent is still in force at ${counted(count, 'other hospital')}; to end it: ${command}`,
    )
}
