/** Stores a directive at one or all of a patient's hospitals, and reports what it means. */
import { Option } from 'commander'
import type { Command } from 'commander'
import type { AccountOutcome } from '../../../client/actions/consent-everywhere.ts'
import { ensureDirective, replaceConsent } from '../../../client/actions/patient-consents.ts'
import type { SavedConsent } from '../../../client/actions/patient-consents.ts'
import { sendPatientNote } from '../../../client/actions/send-patient-note.ts'
import { attempt } from '../../../client/charts/own-accounts.ts'
import { restateRefusals } from '../../../client/directives/restate.ts'
import type { StoredConsent } from '../../../client/directives/stored.ts'
import type { Holder } from '../../../client/wallet-holder.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { soleGrantee } from '../../../primitives/calls/directives/directive-grantee.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { SteleError } from '../../../primitives/error.ts'
import { explainUnlisted } from '../../support/consent-accounts.ts'
import type { AccountsOptions, ConsentAccount, Patient } from '../../support/consent-accounts.ts'
import { meaningOf, warningsAbout } from './consent-text.ts'
import { noteLeftOut } from './left-out.ts'
import { EXIT, print, printJson, say, suggest } from '../../support/output.ts'
import { hospitalName } from '../../support/patient-accounts.ts'
import { report } from './everywhere.ts'

export interface SaveOptions extends AccountsOptions {
  readonly dryRun?: boolean
}

/** A new directive at one account, or with `replaces`, new terms for a consent there. */
export interface Change {
  readonly at: ConsentAccount
  readonly terms: DirectiveTerms
  readonly replaces?: StoredConsent | undefined
}

export interface Saving {
  readonly changes: readonly Change[]
  /** Known before anything is sent. */
  readonly warnings?: readonly string[]
  /** Consents of the same grantee that an amendment leaves. They make it incomplete. */
  readonly unamended?: readonly Uint8Array[]
  readonly holder?: Holder | undefined
}

export const dryRunOption = (command: Command): Command =>
  command.addOption(new Option('--dry-run', 'show what it would mean, and change nothing'))

export async function saveChanges(
  patient: Patient,
  saving: Saving,
  options: SaveOptions,
): Promise<void> {
  const { client } = patient.person
  const { changes, unamended = [] } = saving
  const meaning = await meaningOf(client, changes[0]!.at, changes[0]!.terms)
  const found = await Promise.all(
    changes.map(async ({ at, terms, replaces }) => {
      if (at.error !== undefined) return []
      const own = await warningsAbout(client, at, { id: replaces?.id ?? new Uint8Array(32), terms })
      const hospital = await hospitalName(client, at.member)
      return changes.length > 1 ? own.map((warning) => `${hospital}: ${warning}`) : own
    }),
  )
  const warnings = [...(saving.warnings ?? []), ...found.flat()]
  const isDry = options.dryRun === true
  if (options.json !== true) (isDry ? print : say)(meaning.join('\n'))
  for (const warning of warnings) say(`warning: ${warning}`)
  for (const { at, terms } of changes) if (!at.error) await noteLeftOut(client, at, terms)
  if (isDry) {
    if (options.json === true) printJson({ dryRun: true, meaning, warnings })
    return say('note: this was a dry run, and nothing was changed')
  }
  // First, so that no directive is on the ledger whose tags or document the wallet has lost.
  await patient.remember()
  if (options.allHospitals === true || changes.length > 1)
    return saveEverywhere(patient, saving, options)

  const { at, replaces } = changes[0]!
  const { consent, version, height } = await save(patient, changes[0]!)
  const unsent = await sendNote(patient, changes[0]!, consent, saving.holder, [])
  if (unsent !== undefined)
    say(`warning: the consent is stored, but the grantee was not sent your name (${unsent.code})`)
  if (height === undefined) say('note: the ledger already says this, so nothing was changed')
  if (replaces !== undefined && !equalBytes(replaces.id, consent))
    say(`note: a directive with a new id has replaced the grant ${toHex(replaces.id)}`)
  if (patient.isOneOfSeveral) {
    const name = await hospitalName(client, at.member)
    say(`note: this covers only the account at ${name}; --all-hospitals covers them all`)
  }
  const complete = unamended.length === 0
  if (!complete) process.exitCode = EXIT.incomplete
  const result = { consent, version, height: height ?? null, meaning, warnings }
  if (options.json === true)
    return printJson({ ...result, ...(!complete && { complete, unamended }) })
  print(toHex(consent))
  suggest('`stele consent list` shows it, and `stele consent revoke` ends it')
}

function save({ person }: Patient, { at, terms, replaces }: Change): Promise<SavedConsent> {
  if (replaces === undefined)
    return ensureDirective(person.client, at, terms).catch(explainUnlisted)
  return replaceConsent(person.client, at, { consent: replaces, terms })
}

async function saveEverywhere(
  patient: Patient,
  { changes, holder, unamended = [] }: Saving,
  options: SaveOptions,
): Promise<void> {
  const linked = changes.flatMap(({ at }) => (at.error === undefined ? [at.patient] : []))
  const saveOne = async (change: Change, blocked?: SteleError): Promise<AccountOutcome> => {
    const { relation, member, patient: account, error: unproven = blocked } = change.at
    const place = { relation, member, account }
    const saved = unproven ?? (await attempt(() => save(patient, change), { attempts: 1 }))
    if (saved instanceof SteleError) return { ...place, consents: [], error: saved }
    const error = await sendNote(patient, change, saved.consent, holder, linked)
    return { ...place, consents: [saved.consent], ...(error && { error }) }
  }
  const outcomes: AccountOutcome[] = []
  // One after another, because one account of a representative may sign for several.
  for (const change of changes) {
    // A repeat finds the counterparts by the terms of the last one, so it changes only after them.
    const waits = change.replaces !== undefined && change === changes.at(-1)
    const failed = outcomes.find(({ consents }) => waits && consents.length === 0)?.error
    outcomes.push(await saveOne(change, failed))
  }
  if (outcomes.every(({ consents }) => consents.length === 0)) throw outcomes[0]!.error
  const held = changes.map(({ at }) => at)
  for (const at of held) {
    const failed = await attempt(() => restateRefusals(patient.person.client, at, held), {})
    if (failed instanceof SteleError)
      say(
        `warning: a merged account may stay closed (${failed.code}); run \`stele wallet merges --apply\``,
      )
  }
  const complete = outcomes.every(({ error }) => error === undefined)
  await report(
    patient.person,
    { complete, accounts: outcomes, unamended },
    options,
    (count, failed) =>
      count === 0 ? 'NOT stored' : failed ? 'stored, but the note was not sent' : 'stored',
  )
}

/** Returns the error if the note is due and fails. Only the patient's own key can sign one. */
async function sendNote(
  { person, holder: saved }: Patient,
  { at, terms, replaces }: Change,
  consent: Uint8Array,
  holder: Holder | undefined,
  accounts: readonly Uint8Array[],
): Promise<SteleError | undefined> {
  const grantee = soleGrantee(terms)
  if (grantee === undefined || !equalBytes(at.patient, at.account.id)) return undefined
  if ((holder ?? saved) === undefined && accounts.length === 0) return undefined
  const before = replaces && equalBytes(replaces.id, consent) && soleGrantee(replaces.terms)
  if (before && equalBytes(before, grantee) && holder === undefined) return undefined
  const note = { consent, grantee, holder: holder ?? saved, accounts }
  const signed = { account: at.account }
  const sent = await attempt(() => sendPatientNote(person.client, note, signed), {})
  return sent instanceof SteleError ? sent : undefined
}
