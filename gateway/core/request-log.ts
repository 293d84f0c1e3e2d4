/**
 * Logs the requests to the portal's API. The gateway acts with the operator key, so the ledger
 * shows only the institution, and this line says who asked. No method has to call it.
 */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { toHex } from '../../primitives/bytes.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Signer } from './signatures.ts'

type Fields = Readonly<Record<string, string | boolean>>

const PREFIX = '/api/'
const added = new WeakMap<Signer, Fields>()

/** Adds to the line of the signer's request. Give ids and fixed words, never a name or free text. */
export function addToLog(signer: Signer, fields: Fields): void {
  added.set(signer, fields)
}

/**
 * Builds the log fields for a signer. A patient is not named: a method such as `trial_consent`
 * would tell something about her health.
 */
function fieldsOf(signer: Signer): object {
  const { account, kind, member } = signer
  if (kind === 'patient') return { kind }
  return { ...added.get(signer), account: toHex(account), kind, member }
}

export class RequestLog {
  readonly #signers = new WeakMap<FastifyRequest, Signer>()

  constructor(app: FastifyInstance, logger: Logger) {
    // Unlike `onResponse`, this hook also runs when the caller has hung up.
    app.addHook('onSend', async (request, { statusCode: status }) => {
      const { url } = request.routeOptions
      if (request.method !== 'POST' || !url?.startsWith(PREFIX)) return
      const signer = this.#signers.get(request)
      // Failed requests without a signer are not logged: anyone can cause them, and they change
      // nothing.
      if (signer === undefined && status >= 400) return
      const fields = { method: url.slice(PREFIX.length), status, ...(signer && fieldsOf(signer)) }
      logger.info(fields, 'answered a request')
    })
  }

  signed(request: FastifyRequest, signer: Signer): void {
    this.#signers.set(request, signer)
  }
}
