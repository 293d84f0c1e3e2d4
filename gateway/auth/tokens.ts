/** Turns a bearer token into a grant. */
import { createHash } from 'node:crypto'
import { readText } from '../../host/yaml.ts'
import { invalidConfig, type GatewayConfig } from '../config.ts'
import type { GatewayContext } from '../context.ts'
import { unauthenticated } from '../refusal.ts'
import type { Profile } from './accounts.ts'
import type { Grant } from './caller.ts'

type ClientConfig = GatewayConfig['clients'][number]

export const profileOf = ({ id, name, role, readBack }: ClientConfig): Profile => ({
  id: `client ${id}`,
  kind: 'service',
  name,
  role,
  readBack,
})

const digestOf = (token: string): string => createHash('sha256').update(token).digest('hex')

export class Tokens {
  readonly #context: GatewayContext
  /** By digest, so that the time of a lookup tells nothing about a token. */
  readonly #fixed = new Map<string, ClientConfig>()

  constructor(context: GatewayContext) {
    this.#context = context
    const { config, isDevelopment } = context
    for (const [at, client] of config.clients.entries()) {
      if (client.tokenFile === undefined) continue
      if (!isDevelopment)
        throw invalidConfig(`clients.${at}.tokenFile`, 'is only for development networks')
      this.#fixed.set(digestOf(readText(config.file(client.tokenFile)).trim()), client)
    }
  }

  /** `header` is the value of `Authorization`. Throws `GATEWAY_UNAUTHENTICATED`. */
  async verify(header: string | undefined): Promise<Grant> {
    const token = /^Bearer +(\S+)$/i.exec(header ?? '')?.[1]
    if (token === undefined) throw unauthenticated('the request needs a bearer token')
    const client = this.#fixed.get(digestOf(token))
    if (client === undefined) throw unauthenticated('the token is not valid')
    return { profile: profileOf(client), scope: client.scopes }
  }

  /** A stored grant under today's configuration. Undefined once its client has been removed. */
  renewGrant(grant: Grant): Grant | undefined {
    const profiles = this.#context.config.clients.map(profileOf)
    const profile = profiles.find(({ id }) => id === grant.profile.id)
    return profile && { ...grant, profile }
  }
}
