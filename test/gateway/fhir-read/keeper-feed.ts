// The HL7 v2 feed of one patient's account, and the form in which two summaries can be compared.
import assert from 'node:assert/strict'

const HL7 = { 'content-type': 'x-application/hl7-v2+er7' }

/** Noon of the nth day of 2024, as HL7 writes it. */
const stamp = (n: number): string =>
  new Date(Date.UTC(2024, 0, 1 + n, 12)).toISOString().replaceAll(/\D/g, '').slice(0, 12)

/** Numbers the generated ids in their order, and takes out the date. */
export function comparable(bundle): string {
  const ids = []
  return JSON.stringify(bundle, null, 1)
    .replaceAll(bundle.timestamp, '')
    .replaceAll(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g, (id) =>
      ids.includes(id) ? ids.indexOf(id) : ids.push(id) - 1,
    )
}

/** Gives the account a record number and Ada Long's details, so that messages find it. */
export async function startFeed({ net, send }, { id }, member: number) {
  const number = `L${id.slice(0, 12)}`
  const person = {
    identifier: [{ system: 'urn:oid:2.999.95', value: number }],
    name: [{ family: 'Long', given: ['Ada'] }],
    birthDate: '1950-01-01',
  }
  await send('PUT', `Patient/${id}`, { resourceType: 'Patient', id, ...person }, member)

  let sent = 0
  const message = (type: string, ...segments: string[]): string =>
    [
      `MSH|^~\\&|EHR|Main|||${stamp(100 + ++sent)}||${type}|${number}-${sent}|P|2.5.1`,
      `PID|1||${number}^^^&2.999.95&ISO^MR||Long^Ada||19500101`,
      `PV1|1|I${'|'.repeat(17)}V${number}`,
      ...segments,
    ].join('\r')
  return {
    message,
    /** The potassium of one day. */
    result: (day: number, value = 4, status = 'F'): string =>
      message(
        'ORU^R01',
        `OBR|1||F${number}-${day}|2823-3^Potassium^LN|||${stamp(day)}${'|'.repeat(15)}${stamp(100 + sent)}|||${status}`,
        `OBX|1|NM|2823-3^Potassium^LN||${value}|mmol/L|||||${status}`,
      ),
    order: (control: string, order: number, drug: string): string =>
      message('OMP^O09', `ORC|${control}|${number}-${order}`, `RXO|${drug}^${drug}^L|5||mg`),
    async feed(...messages: string[]): Promise<void> {
      const { status, text } = await net.fhir(member, 'POST', '$ingest', messages.join('\r'), HL7)
      assert.ok(status < 300, text)
    },
  }
}
