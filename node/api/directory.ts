/** The `directory` methods: any account reads, and each institution publishes through its own node. */
import { readerOf, readNode } from '../../contracts/index.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { PART_COUNT } from '../../primitives/staff-directory/staff-directory-parts.ts'
import { DIRECTORY_LIMITS } from '../../primitives/staff-directory/staff-directory.ts'
import type { DirectoryPort } from '../../rpc/methods/directory.ts'
import type { Caller } from '../../rpc/ports.ts'
import { PARTS, slotOf } from '../directory/directory-formats.ts'
import type { Directories, DirectoryService } from '../directory/directory-service.ts'
import type { HeldDirectory } from '../directory/directory-store.ts'
import type { NodeView } from './node-view.ts'

type DirectoryNode = NodeView<'config' | 'rules' | 'world'>

export class NodeDirectory implements DirectoryPort {
  readonly #node: DirectoryNode
  readonly #services: Directories

  constructor(node: DirectoryNode, services: Directories) {
    this.#node = node
    this.#services = services
  }

  async get(member: number): ReturnType<DirectoryPort['get']> {
    const held = this.#services.main.store.get(member)
    const parts = Array.from({ length: PART_COUNT }, (_, part) => part).flatMap((part) => {
      const sequence = this.#part(member, part)?.directory.sequence
      return sequence === undefined ? [] : [{ part, sequence }]
    })
    const directory = held === undefined ? null : toHex(held.bytes)
    return { directory, parts }
  }

  async parts(member: number, parts: readonly number[]): ReturnType<DirectoryPort['parts']> {
    const items: (string | null)[] = []
    let size = 0
    for (const part of parts) {
      const bytes = this.#part(member, part)?.bytes
      size += bytes?.length ?? 0
      if (size > DIRECTORY_LIMITS.bytesMax) break
      items.push(bytes === undefined ? null : toHex(bytes))
    }
    return { items }
  }

  async changes(member: number, accounts: readonly string[]): ReturnType<DirectoryPort['changes']> {
    return this.#services.history.findChanges(member, [...new Set(accounts)])
  }

  publish(directory: string, caller: Caller): Promise<{ copies: number }> {
    return this.#publish(this.#services.main, directory, caller)
  }

  publishPart(part: string, caller: Caller): Promise<{ copies: number }> {
    return this.#publish(this.#services.parts, part, caller)
  }

  #part(member: number, part: number): HeldDirectory | undefined {
    return this.#services.parts.store.get(slotOf(PARTS, { member, part }))
  }

  /** One node orders all of a member's changes, so two at once cannot both succeed. */
  async #publish(
    service: DirectoryService,
    directory: string,
    caller: Caller,
  ): Promise<{ copies: number }> {
    const { config, rules, world } = this.#node.parts
    const own = readNode(readerOf(world.view()), config.node)?.member
    const bytes = fromHex(directory)
    const isOwn = caller.kind === 'institution' && caller.member === own
    if (!isOwn || service.store.format.open(rules.chain, bytes).directory.member !== own) {
      throw new SteleError({
        code: 'RPC_FORBIDDEN',
        message: 'an institution publishes its staff directory through its own node',
      })
    }
    return { copies: await service.publish(bytes) }
  }
}
