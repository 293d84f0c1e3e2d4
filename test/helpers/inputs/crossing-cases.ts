// The feeds of test/cases/crossing, and what their charts must have.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const FOLDER = join(import.meta.dirname, '../../cases/crossing')
const INVALID = /^(?:cancelled|superseded|inactive|entered-in-error)$/

export const patientOf = (message: string) => /\rPID\|[^|]*\|[^|]*\|([^|^]*)/.exec(message)[1]

export const CROSSING_CASES = readdirSync(FOLDER)
  .filter((file) => file.endsWith('.hl7'))
  .map((file) => {
    const name = file.slice(0, -'.hl7'.length)
    const read = (ending) => readFileSync(join(FOLDER, name + ending), 'utf8')
    const messages = read('.hl7')
      .replaceAll(/[\r\n]+/g, '\r')
      .split(/(?<=\r)(?=MSH)/)
    const patient = patientOf(messages[0])
    const expectations = JSON.parse(read('.expect.json')).map((each) => ({ patient, ...each }))
    return { name, messages, expectations }
  })

const isValid = ({ status, clinicalStatus, verificationStatus, type }) =>
  type?.text !== 'HL7 v2 message' &&
  ![status, clinicalStatus?.coding[0].code, verificationStatus?.coding[0].code].some((code) =>
    INVALID.test(code),
  )

export function isMet({ has, lacks, words, attachment, search }, resources): boolean {
  const valid = resources.filter(isValid)
  if (attachment) return valid.some(({ content }) => content?.[0].attachment.data === attachment)
  if (search) {
    const [type, element, code] = search.split(/[?=]/)
    return valid.some(
      (each) =>
        each.resourceType === type && JSON.stringify(each[element] ?? '').includes(`"${code}"`),
    )
  }
  const isFound = valid
    .filter(({ resourceType }) => ['text', resourceType].includes(has ?? lacks))
    .some((each) =>
      words.every((word) => new RegExp(word, 'i').test(JSON.stringify(each, undefined, 1))),
    )
  return has ? isFound : !isFound
}
