/**
 * Keeps the visit of a patient's death from the readers of her Patient. The update rules store it as
 * an unkeyed digest, and release 0.5.0 took her social security number for it if there was no PV1.
 */
import { utf8Bytes } from '../../primitives/bytes.ts'
import type { Descriptor } from '../packs/descriptor.ts'

/** The stamp of a death, as interop/updates/patient-stamps.ts writes it. Its last word is the visit. */
const DEATH_STAMP = /("valueString"\s*:\s*"deceased (?:registration|other) -?\d+ \d* [\d,]*) \d+"/g
/** No Patient is this long, so a larger file is not decoded. */
const PATIENT_BYTES_MAX = 2 ** 24

/** Returns stored content without that digest. Without a descriptor, any JSON may be a Patient. */
export function withoutVisitOfDeath(bytes: Uint8Array, descriptor?: Descriptor): Uint8Array {
  const mayBePatient = descriptor === undefined || descriptor.resourceType === 'Patient'
  if (!mayBePatient || bytes[0] !== 0x7b || bytes.length > PATIENT_BYTES_MAX) return bytes
  const text = new TextDecoder().decode(bytes)
  const cleaned = text.replace(DEATH_STAMP, (_, kept: string) => `${kept.trimEnd()}"`)
  return cleaned === text ? bytes : utf8Bytes(cleaned)
}
