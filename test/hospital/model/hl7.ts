// Writes HL7 v2.5.1. Times are milliseconds, and the hospital is five hours behind UTC.
export const AUTHORITIES = { MAIN: '2.999.7.1.1', CLINIC: '2.999.7.1.2', REGION: '2.999.7.1.3' }

export const iso = (time) => new Date(time).toISOString()
export const stamp = (time) =>
  time &&
  `${iso(time - 5 * 3_600_000)
    .replaceAll(/\D/g, '')
    .slice(0, 14)}-0500`
export const codeOf = (coded) => coded.split('^')[0]

/** `fields` is keyed by position. */
export const segment = (name, fields) => Object.assign([name], fields).join('|')

/** A patient's number starts with its authority, as in `MAIN-17`. */
export const systemOf = (number) => `urn:oid:${AUTHORITIES[number.split('-')[0]]}`

export function cx(number) {
  const [name] = number.split('-')
  return `${number}^^^${name}&${AUTHORITIES[name]}&ISO^${name === 'REGION' ? 'PI' : 'MR'}`
}

const basics = ({ name, born, sex }) => ({ 1: 1, 5: name, 7: born?.replaceAll('-', ''), 8: sex })

/** What a department knows of the patient. */
export const shortPid = (patient) =>
  segment('PID', { ...basics(patient), 3: [patient.number].flat().map(cx).join('~') })

/** A phone of null was deleted. */
export function fullPid(patient) {
  const { number, regional, shared, street, phone, ssn, died } = patient
  return segment('PID', {
    ...basics(patient),
    3: [cx(number), regional && cx(regional), shared].filter(Boolean).join('~'),
    11: street && `${street}^^Larkfield^OH^44101`,
    13: phone === null ? '""' : phone,
    19: ssn,
    ...(died && { 29: stamp(died), 30: 'Y' }),
  })
}
