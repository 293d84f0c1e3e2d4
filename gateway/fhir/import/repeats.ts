/** Decides between the lines of one chart that have the same type and id. */
import { asList, asObject, asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { badRequest, Refusal } from '../../core/refusal.ts'
import type { Line } from './lines.ts'

function readDetails(json: JsonObject): { timeMs: number; birth: string; family: string } {
  const timeMs = Date.parse(asText(asObject(json['meta'])?.['lastUpdated']) ?? '')
  return {
    timeMs: Number.isNaN(timeMs) ? -Infinity : timeMs,
    birth: asText(json['birthDate']) ?? '',
    family: asText(asObject(asList(json['name'])[0])?.['family'])?.toLowerCase() ?? '',
  }
}

const differ = (texts: readonly string[]): boolean => new Set(texts.filter(Boolean)).size > 1

/**
 * Refuses each line that has a newer repeat, or all lines if different people have the Patient's
 * id. Of repeats that have no order, the write takes the first.
 */
export function refusedRepeats(
  lines: readonly Line[],
  read: (line: Line) => JsonObject,
): Map<Line, Refusal> {
  const refused = new Map<Line, Refusal>()
  for (const [name, same] of Map.groupBy(lines, (line) => line.name)) {
    if (name === undefined || same.length === 1) continue
    const all = same.map((line) => ({ line, ...readDetails(read(line)) }))
    // Two Patients with one id are different people if both birth date and family name differ.
    const areStrangers =
      name === same[0]!.patient &&
      differ(all.map(({ birth }) => birth)) &&
      differ(all.map(({ family }) => family))
    if (areStrangers) {
      const message = `different people have the id of the Patient in line ${same[0]!.number}`
      const refusal = new Refusal(409, 'PATIENT_MISMATCH', message)
      return new Map(lines.map((line) => [line, refusal]))
    }
    const newestMs = all.reduce((most, { timeMs }) => Math.max(most, timeMs), -Infinity)
    for (const { line, timeMs } of all)
      if (timeMs < newestMs)
        refused.set(line, badRequest('another line has a newer version of this resource'))
  }
  return refused
}
