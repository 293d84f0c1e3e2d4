// Converts a message as a gateway with default settings does for a client with some scopes.
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { convertToParts } from '../../../gateway/feed/convert-and-chart.ts'

export const NARROW = 'system/Patient.c system/DocumentReference.c'
export const WIDE = 'system/*.c'

export const partsWith = (scope, message) =>
  convertToParts({ institution: {} }, Buffer.from(message), 'engine', new Scopes(scope))
