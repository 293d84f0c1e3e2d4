/** A health check: nobody can be added to a staff directory that a former operator key signed. */
import { readOwnDirectory } from '../../client/staff/own-directory.ts'
import { PROBE_MS } from '../../institution/core/health-checks.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { OwnNode } from '../core/own-node.ts'

export class DirectorySignature {
  readonly #context: GatewayContext
  #signedBy: Uint8Array | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Returns the problem, if there is one. A directory is large, so it is not read again once it was
   * seen with the present key.
   */
  async fault(): Promise<string | undefined> {
    const { client, member } = this.#context.institution
    const isCurrent = (key: Uint8Array) => equalBytes(key, client.signer().signer.publicKey)
    if (this.#signedBy && isCurrent(this.#signedBy)) return undefined
    try {
      const node = this.#context.service(OwnNode).client ?? client
      const { main } = await readOwnDirectory(node, member, [], { timeoutMs: PROBE_MS, retries: 0 })
      this.#signedBy = main?.key
    } catch (error) {
      // Other checks report a node that does not answer, so this one keeps its last result.
      if (!(error instanceof SteleError)) throw error
    }
    if (this.#signedBy === undefined || isCurrent(this.#signedBy)) return undefined
    return 'new callers are refused since the operator key was rotated; run `stele staff publish`'
  }
}
