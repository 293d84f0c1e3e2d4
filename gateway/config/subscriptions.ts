/** The addresses to which a client's subscriptions may send. */
import { Type } from 'typebox'

export const endpointsSchema = Type.Array(Type.String({ minLength: 1 }), {
  maxItems: 64,
  default: [],
  description:
    'Origins or URL prefixes to which its subscriptions may send. Any but loopback needs https. On a development network, `loopback` allows every loopback address.',
})
