// Converts a message as a gateway with default settings does for a client with some scopes.
import { Scopes } from '../../gateway/auth/scopes.ts'
import { partsOf } from '../../gateway/feed/steps.ts'

export const NARROW = 'system/Patient.c system/DocumentReference.c'
export const WIDE = 'system/*.c'

const services = new Map()
const context = {
  institution: {},
  config: { labelLists: [] },
  service(Service) {
    if (!services.has(Service)) services.set(Service, new Service(context))
    return services.get(Service)
  },
}

export const partsWith = (scope, message) =>
  partsOf(context, Buffer.from(message), 'engine', new Scopes(scope))
