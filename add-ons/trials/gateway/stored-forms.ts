/** Finds a participant's forms at the site, each in the revision that the ledger names. */
import type { ParticipantForms, StoredTrialForm, TrialEntry } from '../client/types.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { slotRow, trialKeys } from '../../../primitives/calls/trials.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { closedAmong, prove } from '../../../gateway/core/contract-calls.ts'
import type { Trial } from './catalogue.ts'
import { idsOf, Participants, stateOf } from './participants.ts'
import { bodyHash, commitmentOf, entryKey, SiteStore, type Link } from './site-store.ts'

export interface Enrolled {
  readonly trial: Trial
  readonly patient: string
  readonly participant: number
  readonly link: Link
  /** The names of the participant's forms. */
  readonly forms: readonly string[]
  addForm(name: string): Promise<void>
}

export type NotEnrolled = Exclude<ParticipantForms, { state: 'enrolled' }>

/** Runs `work` only for a participant whose forms the staff member `by` may now enter and read. */
export async function withEnrolled<T>(
  context: GatewayContext,
  names: Pick<TrialEntry, 'trial' | 'patient'>,
  by: string,
  work: (enrolled: Enrolled) => Promise<T>,
): Promise<T | NotEnrolled> {
  const participants = context.service(Participants)
  const { trial, patient } = await participants.resolve(names.trial, names.patient, by)
  return context.service(SiteStore).withPatient(patient, async ({ links, set }) => {
    const link = links.find((each) => each.trial === toHex(trial.id))
    if (link === undefined) return { state: 'invited' }
    const [row] = await participants.rowsOf([link])
    const state = stateOf(trial, link, row)
    if (state !== 'enrolled') return { state }
    const forms = link.forms ?? (await searchForms(context, link, patient))
    if (link.forms === undefined) await set(link.trial, { ...link, forms })
    const addForm = async (name: string): Promise<void> => {
      if (!forms.includes(name)) await set(link.trial, { ...link, forms: [...forms, name] })
    }
    return work({ trial, patient, participant: row!.number, link, forms, addForm })
  })
}

/** Reads every entry of the site, for a link that an earlier release made. */
async function searchForms(
  context: GatewayContext,
  link: Link,
  patient: string,
): Promise<string[]> {
  const names = new Set<string>()
  for await (const [key, entry] of (await context.service(SiteStore).entries()).entries())
    if (key.startsWith(link.trial) && entry.patient === patient) names.add(entry.header.form)
  return [...names].sort()
}

export const slotOf = (context: GatewayContext, link: Link, form: string): Uint8Array =>
  context.secret(`trial slot ${link.participant} ${form}`)

/** Leaves out the forms that the ledger does not have. */
export async function newestOf(
  context: GatewayContext,
  link: Link,
  forms: readonly string[],
): Promise<StoredTrialForm[]> {
  const { trial, participant } = idsOf(link)
  const keys = forms.map((form) => trialKeys.slots(trial, participant, slotOf(context, link, form)))
  const rows = await prove(context, slotRow, keys, 'final')
  const entries = await context.service(SiteStore).entries()
  const stored: StoredTrialForm[] = []
  for (const [at, row] of rows.entries()) {
    if (row === undefined) continue
    const kept = await entries.get(entryKey(trial, row.commitment))
    const isIntact =
      kept !== undefined &&
      equalBytes(commitmentOf(kept), row.commitment) &&
      bodyHash(kept.body) === kept.header.body
    const content = isIntact ? { visitMs: kept.header.visitMs, values: kept.body.values } : null
    stored.push({ form: forms[at]!, revision: row.revision, content })
  }
  return stored
}

/** Gives the forms to whoever may correct them. An erasure stops that before it is final. */
export function readForms(
  context: GatewayContext,
  names: Pick<TrialEntry, 'trial' | 'patient'>,
  reader: string,
): Promise<ParticipantForms> {
  return withEnrolled<ParticipantForms>(context, names, reader, async (enrolled) => {
    const { patient, participant, link, forms } = enrolled
    if ((await closedAmong(context, [patient])).has(patient)) return { state: 'invited' }
    return { state: 'enrolled', participant, forms: await newestOf(context, link, forms) }
  })
}
