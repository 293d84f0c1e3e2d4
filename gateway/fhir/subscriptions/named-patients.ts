/**
 * Finds the patients whom a subscription's criteria name, and takes erased ones out of them.
 * An erasure also destroys the way from a record number to the account, so that is looked up before.
 */
import type { GatewayContext } from '../../core/context.ts'
import { findPatientAccount } from '../../core/own-patients.ts'
import { Aliases } from '../aliases.ts'
import { splitAt, unescaped } from '../search/matching.ts'
import { BY_PATIENT } from '../search/query.ts'
import type { Subscription } from './subscription.ts'

/** `PARAMETER=VALUE` → account, for each single value that names a patient. */
export type NamedPatients = Readonly<Record<string, string>>

/**
 * Whether a search parameter's values name a patient: `_id` and `identifier` in a search for
 * Patient, and the forms of `patient` and `subject` in any other.
 */
function isPatientParameter(type: string, name: string): boolean {
  if (type === 'Patient') return name === '_id' || name === 'identifier'
  return BY_PATIENT.test(name)
}

/** Returns the id in `Patient/ID`, or in a URL that ends so. */
const idInPatientReference = (value: string): string | undefined =>
  /(?:^|\/)Patient\/([^/]+)$/.exec(value)?.[1]

interface SplitCriteria {
  readonly type: string
  readonly params: readonly { readonly name: string; readonly values: string[] }[]
}

function splitCriteria(criteria: string): SplitCriteria {
  const [type = '', ...query] = criteria.replace(/^\//, '').split('?')
  const params = [...new URLSearchParams(query.join('?'))]
  return { type, params: params.map(([name, text]) => ({ name, values: splitAt(text, ',') })) }
}

/**
 * Finds the account behind each value of the criteria that names a patient, unless an earlier call
 * has found it. Identifiers find only this institution's patients.
 */
export async function namedPatients(
  context: GatewayContext,
  { criteria, grant }: Subscription,
  foundBefore: NamedPatients,
): Promise<NamedPatients> {
  const { type, params } = splitCriteria(criteria)
  async function findAccount(name: string, value: string): Promise<string | undefined> {
    const isPatient = isPatientParameter(type, name)
    if (isPatient && name.endsWith('identifier')) {
      // `|VALUE` has no system, so it is looked up as a plain record number.
      const identifier = value.replace(/^\|/, '').slice(0, 200).toWellFormed()
      return (await findPatientAccount(context.institution, identifier))?.patient
    }
    // `Patient/ID` names her in any parameter, and a bare id only in a patient parameter.
    const id = idInPatientReference(value) ?? (isPatient ? value : undefined)
    return id && context.service(Aliases).resolve({ grant }, 'Patient', id)
  }
  const named: Record<string, string> = {}
  for (const { name, values } of params) {
    for (const value of values) {
      const account = foundBefore[`${name}=${value}`] ?? (await findAccount(name, unescaped(value)))
      if (account) named[`${name}=${value}`] = account
    }
  }
  return named
}

/** Returns criteria of the same type that match nothing. */
export const criteriaForNobody = (criteria: string): string =>
  `${splitCriteria(criteria).type}?_id=erased`

/**
 * Removes the values that name erased patients. Returns undefined if a parameter loses all its
 * values, since leaving it out would match more.
 */
export function criteriaWithout(
  criteria: string,
  isErased: (criteriaValue: string) => boolean,
): string | undefined {
  const { type, params } = splitCriteria(criteria)
  const remainingParams = new URLSearchParams()
  let hasChanged = false
  for (const { name, values } of params) {
    const remainingValues = values.filter((value) => !isErased(`${name}=${value}`))
    if (remainingValues.length === 0) return undefined
    hasChanged ||= remainingValues.length < values.length
    remainingParams.append(name, remainingValues.join(','))
  }
  return hasChanged ? `${type}?${remainingParams}` : criteria
}
