/** Finds the accounts that make up the chart of a named patient, or the reader's own. */
import { listPatients } from '../../client/actions/list-patients.ts'
import type { MergedChartInput } from '../../client/actions/read-chart.ts'
import { ownAccounts } from '../../client/charts/own-accounts.ts'
import type { Client } from '../../client/create-client.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { counted } from './text/chart-text.ts'
import type { Person, PersonOptions } from './command-options.ts'
import { selectedContext } from './contexts/context-selection.ts'
import { plain, say } from './output.ts'
import { hospitalName, patientsTable } from './patient-accounts.ts'

export type ChartPart = MergedChartInput['accounts'][number] & { readonly hospital?: string }

/** A short name of the context is the user's own, so no patient's note can take it over. */
export async function partsOfPatient(
  person: Person,
  match: string,
  options: PersonOptions,
): Promise<ChartPart[]> {
  const { client } = person
  const context = selectedContext(options)
  const people = context && equalBytes(context.chain, client.chain.id) ? context.people : []
  const saved = people.find(({ name }) => name === match.toLowerCase())?.accounts ?? []
  if (saved.length === 0) return partsOfNotes(client, match)
  if (saved.some(({ account }) => equalBytes(account, client.signer().id)))
    return ownParts(person, false)
  // Also where no consent is expected, so that the patient sees every attempt.
  return Promise.all(
    saved.map(async ({ account: subject, member }) => ({
      subject,
      hospital: await hospitalName(client, member),
    })),
  )
}

/** Throws `USAGE_PATIENT` unless exactly one patient matches. It never picks the closest. */
export async function partsOfNotes(
  client: Client,
  match: string,
  otherwise = 'give an account id with --subject',
): Promise<ChartPart[]> {
  const { patients } = await listPatients(client, { match })
  const [patient] = patients
  if (patient === undefined || patients.length > 1) {
    const message =
      patient === undefined
        ? `none of your patients matches "${plain(match)}"; see \`stele patients\`, or ${otherwise}`
        : `${patients.length} of your patients match "${plain(match)}"; give the ID instead:\n${patientsTable(patients)}`
    throw new SteleError({ code: 'USAGE_PATIENT', message })
  }
  const { name, birthDate, accounts, unconfirmed } = patient
  const who = `${name || 'a patient without a name'}${birthDate && `, born ${birthDate}`}`
  say(plain(`chart of ${who}, at ${accounts.map(({ source }) => source.name).join(', ')}`))
  if (unconfirmed > 0) {
    say(
      `note: the patient named ${counted(unconfirmed, 'more account')}, which no current consent to you confirms`,
    )
  }
  return accounts.map(({ subject, source }) => ({ subject, hospital: source.name }))
}

/** An account that cannot be proven now is still tried, so that its failure is reported. */
export async function ownParts(person: Person, isChosen: boolean): Promise<ChartPart[]> {
  const { client, wallet, relation } = person
  if (isChosen) return [{ subject: wallet.account(relation).id }]
  const own = await ownAccounts(client, wallet, { withoutErased: true, attempts: 1 }).catch(
    (error: unknown) => {
      if (errorCode(error) !== 'CLIENT_WALLET_INVALID') throw error
      const message =
        'name a patient (see `stele patients`); this wallet has no chart of its own, or that chart is closed or erased (see `stele patient erasures`)'
      throw new SteleError({ code: 'USAGE_PATIENT', message, cause: error })
    },
  )
  const foreign = own.find(({ error }) => error?.code === 'CLIENT_ACCOUNT_NOT_OWN')
  if (foreign !== undefined) throw foreign.error
  return Promise.all(
    own.map(async ({ account, member }) => ({
      subject: account.id,
      account,
      hospital: await hospitalName(client, member),
    })),
  )
}
