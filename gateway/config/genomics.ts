/** The Beacon's part of the gateway's configuration. */
import { Type } from 'typebox'
import { CONFIRMABLE } from '../../interop/genomes/data-use.ts'
import { CLOSED } from '../../primitives/closed-object.ts'

const epsilon = (value: number, maximum: number, description: string) =>
  Type.Number({ minimum: 0.001, maximum, default: value, description })

export const beaconSchema = Type.Object(
  {
    epsilon: epsilon(0.5, 10, 'The ε that each new Beacon question costs. Less means more noise.'),
    clientBudget: epsilon(10, 1e6, 'The ε that one client may ever spend.'),
    totalBudget: epsilon(20, 1e6, 'The ε that all clients together may ever spend.'),
    noise: Type.Boolean({
      default: true,
      description: 'False gives exact counts without a budget. A production network refuses it.',
    }),
  },
  { ...CLOSED, default: {} },
)

export const beaconClientSchema = Type.Object(
  {
    commercial: Type.Boolean({ description: 'Whether its Beacon questions are commercial use.' }),
    meets: Type.Array(Type.Enum([...CONFIRMABLE]), {
      maxItems: CONFIRMABLE.length,
      default: [],
      description: 'The DUO conditions that the institution has confirmed for it.',
    }),
    regions: Type.Array(Type.String({ pattern: '^[A-Z]{2}$' }), {
      maxItems: 16,
      default: [],
      description: 'Where it uses the answers, such as `DE` and `EU`.',
    }),
  },
  CLOSED,
)
