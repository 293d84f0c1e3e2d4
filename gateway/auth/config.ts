/** The systems that may call the FHIR API. */
import { Type } from 'typebox'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'

export const clientsSchema = Type.Array(
  Type.Object(
    {
      id: Type.String({ pattern: '^[\\w.:-]{1,100}$', description: 'The OAuth client id.' }),
      name: Type.String({
        minLength: 1,
        maxLength: 100,
        description: 'What patients see in their audit trail.',
      }),
      scopes: Type.String({
        description: 'The most that it can be granted, such as `system/Observation.crs`.',
      }),
      role: Type.Optional(
        Type.Enum(Object.keys(ROLES) as Role[], {
          description: 'Certified for its account, with an active licence. Policy judges by it.',
        }),
      ),
      readBack: Type.Boolean({
        default: false,
        description: "Lets it read this institution's own patients without a consent.",
      }),
      tokenFile: Type.Optional(
        Type.String({ description: 'File with a fixed token. A production network refuses it.' }),
      ),
    },
    { additionalProperties: false },
  ),
  { maxItems: 256, default: [], description: 'The systems that may call the FHIR API.' },
)
