/** Reads a study that arrives over the network, where anyone may send one. */
import type { Study } from '../client/study-types.ts'
import { CODES_MAX } from '../datasets/check-criteria.ts'
import { studyError } from '../datasets/errors.ts'
import { parseStudy } from '../datasets/study-file.ts'

/** The YAML parser takes quadratic time in the keys of a map, so only codes may go beyond this. */
const OTHER_CHARACTERS_MAX = 100_000

export function parseSentStudy(text: string): Study {
  if (text.length <= OTHER_CHARACTERS_MAX) return parseStudy(text)
  const refuse = (rule: string): Error =>
    studyError('STUDY_INVALID', `a study of more than ${OTHER_CHARACTERS_MAX} characters ${rule}`)
  let codes = 0
  const withoutCodes = (key: string, value: unknown): unknown => {
    if ((key !== 'codes' && key !== 'except') || !Array.isArray(value)) return value
    codes += value.length
    return value.filter((code) => typeof code !== 'string')
  }
  let json: unknown
  let rest: string
  try {
    json = JSON.parse(text)
    rest = JSON.stringify(json, withoutCodes)
  } catch {
    throw refuse('must be sent as JSON, as `stele study` does')
  }
  if (rest.length > OTHER_CHARACTERS_MAX || codes > CODES_MAX)
    throw refuse(`may exceed them only by its codes, of which it may have ${CODES_MAX}`)
  // Written again, because the text may repeat keys.
  return parseStudy(JSON.stringify(json))
}
