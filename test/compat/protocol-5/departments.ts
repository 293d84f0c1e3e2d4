/**
 * Reads the records that release 0.5.0 made of the departments' messages, and sends more. These
 * readings pin what is stored, and neither its labels nor how a summary words it.
 */
import { sendAll } from '../../helpers/clients/feed.ts'
import type { Fixture } from '../full/open.ts'
import { omit, pick, reading, type Readings } from '../full/reading.ts'
import { readChart } from '../protocol-3/requests.ts'
import { controlIdOf, DEPARTMENTS, ERASED, NOT_ERASED, PATIENT, STOP } from './messages.ts'
import { naming, originalOf } from './requests.ts'

const ORDERS_AND_REPORTS = ['MedicationRequest', 'MedicationAdministration', 'DiagnosticReport']

const chart = async (f: Fixture) => (await readChart(f, PATIENT, PATIENT)).resources

/** Returns the patient's records of these types, in the order of their ids on the ledger. */
async function recordsOf(f: Fixture, ...types: string[]) {
  return (await chart(f))
    .filter(({ resourceType }) => types.includes(resourceType))
    .map((each) => omit(each, 'meta'))
    .sort((a, b) => (a.record < b.record ? -1 : 1))
}

/** Sends the messages, and returns the codes of their acknowledgements without any warning. */
const acknowledge = async (f: Fixture, ...messages: string[]) =>
  (await sendAll(f.mllpPort, ...messages)).map((answer) => answer.split(' ')[0])

const withNewControlId = (text: string): string =>
  text.replace(`|${controlIdOf(text)}|P|`, `|${controlIdOf(text)}-AGAIN|P|`)

/** Sends each erased prescription again, and counts the records that then name its drug. */
async function resendErased(f: Fixture, change: (number: string) => [id: string, number: string]) {
  const messages = ERASED.map(({ build, number }) => build(...change(number)))
  const answers = await sendAll(f.mllpPort, ...messages)
  const resources = await chart(f)
  return { answers, found: ERASED.map(({ drug }) => naming(resources, drug).length) }
}

export const DEPARTMENT_READINGS: Readings = {
  'pharmacy records': reading(['Methotrexate', 'Ceftriaxone', 'MedicationAdministration'], (f) =>
    recordsOf(f, 'MedicationRequest', 'MedicationAdministration'),
  ),
  'cultures and radiology reports': reading(['Pseudomonas', 'Vancomycin', 'subdural'], (f) =>
    recordsOf(f, 'DiagnosticReport', 'Observation'),
  ),
  'original messages': reading(['"WEEKLY"', '"BLOOD"', '"CHEST"', '"others":[]'], async (f) => {
    const originals = (await chart(f)).flatMap((each) => originalOf(each)?.trim() ?? [])
    return {
      asSent: DEPARTMENTS.filter((each) => originals.includes(each)).map(controlIdOf),
      others: originals.filter((each) => !DEPARTMENTS.includes(each)),
    }
  }),
  'a resent message makes no second order or report': reading(['"AA"'], async (f) => ({
    answers: await acknowledge(f, ...DEPARTMENTS, ...DEPARTMENTS.map(withNewControlId)),
    records: (await recordsOf(f, ...ORDERS_AND_REPORTS)).map(({ record }) => record),
  })),
  'a stop reaches a stored order': reading(['"stopped"'], async (f) => ({
    answers: await acknowledge(f, STOP),
    orders: naming(await recordsOf(f, 'MedicationRequest'), 'Colchicine').map((each) =>
      pick(each, 'record', 'status'),
    ),
  })),
  'an erased prescription stays out under another control id': reading(['"found":[0,0]'], (f) =>
    resendErased(f, (number) => [`${number}-AGAIN`, number]),
  ),
  'an erased prescription stays out under another order number': reading(['"found":[0,0]'], (f) =>
    resendErased(f, (number) => [`${number}-RENUMBERED`, `${number}00`]),
  ),
  'the same prescription of another drug is stored': reading(['"found":1'], async (f) => ({
    answers: await acknowledge(f, NOT_ERASED),
    found: naming(await recordsOf(f, 'MedicationRequest'), 'Ibandronate').length,
  })),
}
