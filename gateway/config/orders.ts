/** Who may give which orders through the FHIR API. The law on this differs between countries. */
import { Type, type Static } from 'typebox'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { CLOSED } from '../../primitives/closed-object.ts'

export type OrderKind = 'medicines' | 'services' | 'codeStatus'

export const DEFAULT_ORDER_ROLES: Readonly<Record<OrderKind, readonly Role[]>> = {
  medicines: ['physician', 'dentist', 'midwife'],
  services: ['physician', 'dentist', 'midwife', 'therapist'],
  codeStatus: ['physician'],
}

const roles = (kind: OrderKind, action: string) =>
  Type.Optional(
    Type.Array(Type.Enum(Object.keys(ROLES) as Role[]), {
      maxItems: 32,
      description: `The roles that may ${action}. Default: ${DEFAULT_ORDER_ROLES[kind].join(', ')}.`,
    }),
  )

export const ordersSchema = Type.Object(
  {
    refuseUnconfirmed: Type.Optional(
      Type.Boolean({
        description:
          "Refuses an order that a person writes in another's name or beyond her role. Without it, the order is stored as unconfirmed.",
      }),
    ),
    medicines: roles('medicines', 'prescribe'),
    services: roles('services', 'order tests, procedures and other services'),
    codeStatus: roles('codeStatus', 'set a code status'),
  },
  CLOSED,
)
export type OrdersConfig = Static<typeof ordersSchema>
